target_sources(quorder-relay PRIVATE leases.c out.c ../amqp/sink.c ../kafka/sink.c)
