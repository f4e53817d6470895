target_sources(quorder-relay PRIVATE in.c ../amqp/source.c ../kafka/source.c)
