target_sources(quorder-relay PRIVATE leases.c out.c ../metrics.c ../amqp/sink.c ../kafka/sink.c)
