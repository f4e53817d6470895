/* postgres: keeps a copy of all orders and events in PostgreSQL. */
#ifndef RELAY_POSTGRES_POSTGRES_H
#define RELAY_POSTGRES_POSTGRES_H

#include "relay.h"

/* Returns NULL, or the reason why the relay cannot use `uri`. The reason does not quote `uri`,
 * which may have a password. Thread: main. */
const char *postgres_check_uri(const char *uri);

/* Returns the exit status. Thread: the worker. */
int postgres_run(struct relay *relay, bool may_start_over);

#endif
