/* postgres: keeps a copy of all orders and events in PostgreSQL. */
#ifndef RELAY_POSTGRES_POSTGRES_H
#define RELAY_POSTGRES_POSTGRES_H

#include "relay.h"

/* Returns NULL, or the reason why the relay cannot use `uri`. The reason does not quote `uri`,
 * which may have a password. May set PGSSLMODE, so call it before any other thread starts. */
const char *postgres_prepare(const char *uri);

/* Returns the exit status. Thread: the worker. */
int postgres_run(struct relay *relay, bool may_start_over);

#endif
