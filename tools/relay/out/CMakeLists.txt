target_sources(quorder-relay PRIVATE announce.c leases.c out.c ../amqp/sink.c ../kafka/sink.c)
