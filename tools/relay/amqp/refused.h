/* refused: publishes copies of messages to the queue --refused. Thread: the worker. */
#ifndef RELAY_AMQP_REFUSED_H
#define RELAY_AMQP_REFUSED_H

#include "amqp/connection.h"
#include "common/bytes.h"

/* Returns whether the broker has confirmed the copy. Calls the relay's `keep_alive` while it waits.
 * If the original's headers leave no room for `code` and `error`, the copy omits them. */
bool rabbit_publish_refused(struct rabbit *rabbit, const amqp_basic_properties_t *original,
                            const struct buf *body, const char *code, const char *error);

#endif
