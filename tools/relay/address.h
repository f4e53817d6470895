/* address: parses the values of --to and --from. Thread: main. */
#ifndef RELAY_ADDRESS_H
#define RELAY_ADDRESS_H

#include <stdbool.h>

#include "common/host_port.h"

enum address_kind { ADDRESS_KAFKA, ADDRESS_AMQP, ADDRESS_DIRECTORY, ADDRESS_POSTGRES };

enum { ADDRESS_NAME_SIZE = 256, ADDRESS_SIZE = 2048 };

struct address {
    enum address_kind kind;
    const char *path;             /* dir: */
    const char *uri;              /* postgres://, as libpq reads it. May have a password. */
    char brokers[ADDRESS_SIZE];   /* HOST:PORT; with Kafka, a comma-separated list. */
    char name[ADDRESS_NAME_SIZE]; /* The topic, exchange or queue. */

    /* AMQP */
    bool tls;
    struct host_port server;
    char user[ADDRESS_NAME_SIZE], vhost[ADDRESS_NAME_SIZE];
    char password[ADDRESS_SIZE];
};

/* Returns NULL, or the problem if `text` is invalid. The problem does not quote `text`, which may
 * have a password. */
const char *address_parse_option(const char *text, bool is_source, struct address *address_out);

bool address_is_topic(const char *name);

#endif
