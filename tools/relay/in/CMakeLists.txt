target_sources(quorder-relay PRIVATE in.c relative_time.c ../amqp/refused.c ../amqp/source.c
    ../kafka/group.c ../kafka/positions.c ../kafka/refused.c ../kafka/rewind.c ../kafka/source.c)
