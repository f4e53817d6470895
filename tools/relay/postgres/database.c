/* See database.h. Thread: the worker. */
#include "postgres/database.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "common/hash.h"
#include "postgres/postgres.h"
#include "tools/text.h"

enum { HASH_BYTES = 4 };

/* These override the settings of the server, the database and the user.
 * - A commit must be durable before the hold moves.
 * - The timeout for locks lets the relay report them. The first copy has long statements.
 * - The server must notice a dead relay, whose session would keep another one waiting.
 * - Each statement finds a few rows by a key, even if the statistics show an empty table. */
static const char settings[] =
    "SELECT set_config('synchronous_commit', 'local', false)"
    "  WHERE current_setting('synchronous_commit') = 'off';"
    "SET default_transaction_isolation = 'read committed';"
    "SET lock_timeout = '2s'; SET statement_timeout = 0;"
    "SET idle_in_transaction_session_timeout = 0;"
    "SET tcp_keepalives_idle = 5; SET tcp_keepalives_interval = 5; SET tcp_keepalives_count = 3;"
    "SET tcp_user_timeout = 20000;"
    "SET enable_seqscan = off; SET enable_hashjoin = off; SET enable_mergejoin = off;"
    "SET jit = off";

void
database_identifier(const char *name, const char *suffix, char out[IDENTIFIER_MAX + 1])
{
    char mark[(2 * HASH_BYTES) + 2] = "";
    size_t room = IDENTIFIER_MAX - strlen(suffix);
    if (strlen(name) > room) {
        struct sha256 hash = hash_sha256(bytes_text(name));
        mark[0] = '$';
        hash_hex(bytes_make(hash.bytes, HASH_BYTES), mark + 1);
        room -= strlen(mark);
    }
    (void)snprintf(out, IDENTIFIER_MAX + 1, "%.*s%s%s", (int)room, name, mark, suffix);
}

/* -- Errors ---------------------------------------------------------------------------------- */

/* Omits the details of the server's errors, which quote whole rows with their personal data. */
static void
describe_error(const struct database *database, const PGresult *result, char out[RELAY_LOG_SIZE])
{
    const char *text = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
    const char *state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    if (state != NULL && strcmp(state, "55P03") == 0) {
        text = "another session holds a lock; pg_locks shows which";
    }
    text = text != NULL ? text : PQerrorMessage(database->connection);
    (void)snprintf(out, RELAY_LOG_SIZE, "%.*s", (int)strcspn(text, "\n"), text);
}

static void
report_error(const struct database *database, const PGresult *result)
{
    char text[RELAY_LOG_SIZE];
    describe_error(database, result, text);
    if (text[0] != '\0') { /* Otherwise the relay has stopped waiting, after a signal. */
        relay_problem(SUBJECT_BROKER, "waiting for PostgreSQL: %s", text);
    }
}

static void
ignore_notice(void *context, const char *message)
{
    (void)context;
    (void)message;
}

/* -- Connecting ------------------------------------------------------------------------------ */

const char *
postgres_check_uri(const char *uri)
{
    PQconninfoOption *options = PQconninfoParse(uri, NULL); /* Its error would quote the URI. */
    bool is_valid = options != NULL;
    PQconninfoFree(options);
    return is_valid ? NULL
                    : "--to has an unknown parameter, or an invalid host or %XX: "
                      "postgres://USER@HOST:PORT/DATABASE?NAME=VALUE";
}

bool
database_open(struct database *database, struct relay *relay)
{
    const char *timeout = getenv("PGCONNECT_TIMEOUT") != NULL ? NULL : "5";
    /* The URI overrides the settings before it. */
    const char *const names[] = {
        "fallback_application_name", "connect_timeout", "keepalives_idle", "keepalives_interval",
        "tcp_user_timeout",          "dbname",          "client_encoding", NULL};
    const char *const values[] = {"quorder-relay",    timeout, "5", "5", "20000",
                                  relay->address.uri, "UTF8",  NULL};
    *database =
        (struct database){.relay = relay, .connection = PQconnectdbParams(names, values, 1)};
    database_identifier(relay->name, "", database->schema);
    if (PQstatus(database->connection) != CONNECTION_OK ||
        PQsetnonblocking(database->connection, 1) != 0) {
        report_error(database, NULL);
        return false;
    }
    (void)PQsetNoticeProcessor(database->connection, ignore_notice, NULL);
    return database_run(database, settings);
}

void
database_close(struct database *database)
{
    PQfinish(database->connection);
    database->connection = NULL;
}

/* -- Statements ------------------------------------------------------------------------------ */

/* Waits until the statement is sent. With `needs_result`, also until PQgetResult() does not block.
 */
static bool
await_server(struct database *database, bool needs_result)
{
    PGconn *connection = database->connection;
    int64_t slow_us = clock_monotonic_us() + (RELAY_CALL_MS * INT64_C(1000));
    int unsent = PQflush(connection);
    while (unsent > 0 || (unsent == 0 && needs_result && PQisBusy(connection))) {
        struct pollfd socket = {.fd = PQsocket(connection),
                                .events = unsent > 0 ? POLLIN | POLLOUT : POLLIN};
        bool is_ready = poll(&socket, 1, RELAY_TICK_MS) > 0;
        if (!PQconsumeInput(connection) || (!is_ready && relay_is_overdue(database->relay))) {
            return false;
        }
        if (!is_ready && clock_monotonic_us() > slow_us) {
            relay_problem(SUBJECT_BROKER, "waiting for PostgreSQL: a statement has not finished");
        }
        unsent = PQflush(connection);
    }
    return unsent == 0;
}

static bool
is_success(const PGresult *result)
{
    return PQresultStatus(result) == PGRES_COMMAND_OK || PQresultStatus(result) == PGRES_TUPLES_OK;
}

/* Returns the first error or the last result, or NULL if there is no answer. */
static PGresult *
receive_result(struct database *database)
{
    PGresult *kept = NULL;
    while (await_server(database, true)) {
        PGresult *next = PQgetResult(database->connection);
        if (next == NULL) {
            return kept;
        }
        bool has_error = kept != NULL && !is_success(kept);
        PQclear(has_error ? next : kept);
        kept = has_error ? kept : next;
    }
    if (is_success(kept)) {
        PQclear(kept);
        return NULL;
    }
    return kept;
}

/* Returns `result` if it is a success. Otherwise logs and frees it. */
static PGresult *
keep_success(const struct database *database, PGresult *result)
{
    if (is_success(result)) {
        return result;
    }
    report_error(database, result);
    PQclear(result);
    return NULL;
}

static bool
check_result(const struct database *database, PGresult *result)
{
    result = keep_success(database, result);
    bool has_succeeded = result != NULL;
    PQclear(result);
    return has_succeeded;
}

/* Receives the result of database_write(), if it is pending. */
static bool
finish_write(struct database *database)
{
    bool is_writing = database->is_writing;
    database->is_writing = false;
    return !is_writing || check_result(database, receive_result(database));
}

struct parameters {
    int count;
    const char *const *values;
    const int *sizes, *formats; /* NULL for strings. */
};

static bool
send_statement(struct database *database, const char *sql, struct parameters parameters)
{
    struct buf text = {0};
    if (!finish_write(database)) {
        return false;
    }
    for (const char *mark = strstr(sql, "@."); mark != NULL; mark = strstr(sql, "@.")) {
        buf_append(&text, sql, (size_t)(mark - sql));
        text_format(&text, "\"%s\"", database->schema);
        sql = mark + 1;
    }
    buf_append(&text, sql, strlen(sql) + 1);
    const char *statement = (const char *)text.data;
    int is_queued =
        parameters.count == 0
            ? PQsendQuery(database->connection, statement)
            : PQsendQueryParams(database->connection, statement, parameters.count, NULL,
                                parameters.values, parameters.sizes, parameters.formats, 0);
    buf_free(&text);
    return (is_queued && await_server(database, false)) || check_result(database, NULL);
}

bool
database_run(struct database *database, const char *sql)
{
    return send_statement(database, sql, (struct parameters){0}) &&
           check_result(database, receive_result(database));
}

PGresult *
database_query(struct database *database, const char *sql, const char *const *parameters)
{
    struct parameters strings = {.values = parameters};
    while (parameters[strings.count] != NULL) {
        strings.count++;
    }
    return send_statement(database, sql, strings) ? keep_success(database, receive_result(database))
                                                  : NULL;
}

bool
database_write(struct database *database, const char *sql, struct columns *columns)
{
    const char *values[COLUMNS_MAX];
    int sizes[COLUMNS_MAX], formats[COLUMNS_MAX];
    if (columns->rows == 0) {
        return true;
    }
    for (uint32_t i = 0; i < columns->count; i++) {
        struct bytes array = columns_array(columns, i);
        values[i] = (const char *)array.data;
        sizes[i] = (int)array.size;
        formats[i] = 1;
    }
    const struct parameters arrays = {(int)columns->count, values, sizes, formats};
    database->is_writing = send_statement(database, sql, arrays);
    return database->is_writing;
}

bool
database_attempt(struct database *database, const char *sql, char error[RELAY_LOG_SIZE])
{
    error[0] = '\0';
    if (!database_begin(database) || !database_run(database, "SAVEPOINT attempt") ||
        !send_statement(database, sql, (struct parameters){0})) {
        return false;
    }
    PGresult *result = receive_result(database);
    if (PQtransactionStatus(database->connection) != PQTRANS_INERROR) {
        return check_result(database, result) && database_run(database, "RELEASE attempt");
    }
    describe_error(database, result, error);
    PQclear(result);
    return database_run(database, "ROLLBACK TO attempt; RELEASE attempt");
}

bool
database_begin(struct database *database)
{
    return finish_write(database) &&
           (PQtransactionStatus(database->connection) == PQTRANS_INTRANS ||
            database_run(database, "BEGIN"));
}

bool
database_commit(struct database *database)
{
    return finish_write(database) && (PQtransactionStatus(database->connection) == PQTRANS_IDLE ||
                                      database_run(database, "COMMIT"));
}
