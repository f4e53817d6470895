/*
 * database: one connection to PostgreSQL.
 *
 * A pool may give each transaction another connection, so all statements run in transactions, and
 * no setting or lock outlasts one.
 *
 * In all statements, `@.` stands for the schema. The search path stays as it is, so that users'
 * triggers work, and so that a statement never reaches a table of another schema. A function that
 * fails logs the reason. Thread: the worker.
 */
#ifndef RELAY_POSTGRES_DATABASE_H
#define RELAY_POSTGRES_DATABASE_H

#include <libpq-fe.h>

#include "postgres/columns.h"
#include "relay.h"

enum { IDENTIFIER_MAX = 63 }; /* Bytes. PostgreSQL cuts longer names. */

/* Time limits. The server applies them too, so that an abandoned transaction releases its lock. */
#define DATABASE_STATEMENT_MS 30000
#define DATABASE_SCAN_MS 3600000 /* A statement that reads a whole table. */
#define DATABASE_IDLE_MS 20000   /* Between two statements of a transaction. */

struct database {
    struct relay *relay;
    PGconn *connection;
    bool is_writing; /* The result of database_write() is pending. */
    bool has_values; /* The transaction has sent values of orders. */
    int limit_ms;    /* Of the next statement. */
    char schema[IDENTIFIER_MAX + 1];
};

/* Makes the identifier NAME + SUFFIX. If this is too long, the end of NAME is replaced by `$` and a
 * hash. Names in Quorder have no `$`, so the result differs from all other names. */
void database_identifier(const char *name, const char *suffix, char out[IDENTIFIER_MAX + 1]);

struct number {
    char text[24];
};
struct number database_number(uint64_t value);

/* Connects, unless the connection is open. */
bool database_open(struct database *database, struct relay *relay);
void database_close(struct database *database);

/* Runs one or more statements. */
bool database_run(struct database *database, const char *sql);
/* Runs one statement. `parameters` ends with NULL. Release the result with PQclear(). */
PGresult *database_query(struct database *database, const char *sql, const char *const *parameters);
/* Like database_query(), with the limit DATABASE_SCAN_MS. */
PGresult *database_scan(struct database *database, const char *sql, const char *const *parameters);
/* Starts one statement with the columns as its parameters, unless they have no rows. The relay
 * reads from the cluster meanwhile. If the statement fails, the next call fails. */
bool database_write(struct database *database, const char *sql, struct columns *columns);

/* Like database_run(), but an error is not logged, and leaves the transaction usable. Fills `error`
 * with the reason, or with "" after a success. Returns false only if the connection is unusable. */
bool database_attempt(struct database *database, const char *sql, char error[RELAY_LOG_SIZE]);

/* Begins a transaction, and tries to get the schema's lock for it. */
bool database_begin(struct database *database, bool *has_lock_out);
/* Restarts DATABASE_IDLE_MS. Fails if the transaction has expired. */
bool database_keep_alive(struct database *database);
bool database_is_idle(const struct database *database);
/* Does nothing if no transaction is open. */
bool database_commit(struct database *database);

#endif
