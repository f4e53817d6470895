/* in_limits: the sizes and times of `quorder-relay in`. docs/operate/relay-in.md lists those that
 * users notice. */
#ifndef RELAY_IN_LIMITS_H
#define RELAY_IN_LIMITS_H

/* Messages that are received but not acknowledged. */
#define IN_MESSAGES_MAX 256

/* A batch is only sent this long after a check of the epoch and of the relay's claim to its
 * messages. Together with RELAY_CALL_MS, this is less than the time after which a broker gives the
 * messages to another relay. */
#define IN_CHECK_MS 500

/* Longest wait for Kafka to store offsets, or to deliver the next message of --refused. */
#define IN_KAFKA_WAIT_MS 15000
/* A relay that cannot join its group logs this after the first time, and reconnects after the
 * second. */
#define IN_JOIN_MS 5000
#define IN_JOIN_MS_MAX 60000

/* The error of a refusal in the metadata of an offset. Kafka accepts 4,096 bytes by default. */
#define IN_STORED_ERROR_MAX 1024

/* The first size to which a body is shortened if --refused rejects the whole copy. */
#define IN_SHORT_BODY_MAX 65536
#define IN_SHORT_KEY_MAX 256

/* The properties and headers of an AMQP message. RabbitMQ accepts 128 KiB by default. */
#define IN_AMQP_FRAME_MAX 1048576

#endif
