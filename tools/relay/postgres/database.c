/* See database.h. Thread: the worker. */
#include "postgres/database.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "common/hash.h"

enum { HASH_BYTES = 4 };

/* These override the settings of the server, the database and the user.
 * - A commit must be durable before the hold moves.
 * - A first copy is one long transaction. PostgreSQL has a timeout for those from version 17 on.
 * - The timeout for locks lets the relay report them.
 * - The server must notice a relay that dies while it sends a statement.
 * - Statements find their rows by a key, even if the statistics show an empty table. For the same
 *   reason, joins use `= ANY (ARRAY[x])` or OFFSET 0: with a plain `=`, the planner may read a
 *   whole index instead. */
static const char settings[] =
    "SELECT set_config('synchronous_commit', 'local', true)"
    "  WHERE current_setting('synchronous_commit') = 'off';"
    "SELECT set_config('transaction_timeout', '0', true)"
    "  WHERE current_setting('transaction_timeout', true) <> '0';"
    "SET LOCAL lock_timeout = '2s';"
    "SET LOCAL tcp_keepalives_idle = 5; SET LOCAL tcp_keepalives_interval = 5;"
    "SET LOCAL tcp_keepalives_count = 3; SET LOCAL tcp_user_timeout = 20000;"
    "SET LOCAL enable_seqscan = off; SET LOCAL jit = off";

struct number
database_number(uint64_t value)
{
    struct number number;
    (void)snprintf(number.text, sizeof number.text, "%" PRIu64, value);
    return number;
}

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
    out[0] = '\0';
    /* libpq reports each address that it has tried on separate lines. */
    for (size_t used = 0; *text != '\0' && used < RELAY_LOG_SIZE; text += strspn(text, "\n\t")) {
        int size = (int)strcspn(text, "\n");
        used += (size_t)snprintf(out + used, RELAY_LOG_SIZE - used, "%s%.*s", used > 0 ? "; " : "",
                                 size, text);
        text += size;
    }
}

/* A cast in a user's index, or a trigger, can put a value into the message itself. PostgreSQL's own
 * messages about connections, constraints, transactions, rights and resources have only names. */
static bool
may_quote_value(const PGresult *result)
{
    static const char *const safe[] = {"08", "23", "25", "40", "42501", "5"};
    const char *state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    const char *origin = PQresultErrorField(result, PG_DIAG_SOURCE_FUNCTION);
    for (size_t i = 0; state != NULL && i < sizeof safe / sizeof safe[0]; i++) {
        if (strncmp(state, safe[i], strlen(safe[i])) == 0) {
            return origin != NULL && strcmp(origin, "exec_stmt_raise") == 0;
        }
    }
    return state != NULL;
}

static void
report_error(const struct database *database, const PGresult *result)
{
    char text[RELAY_LOG_SIZE];
    describe_error(database, result, text);
    if (database->has_values && may_quote_value(result)) {
        relay_problem(SUBJECT_BROKER,
                      "waiting for PostgreSQL: error %s, possibly from your index or trigger; the "
                      "server's log has the message, which may quote an order",
                      PQresultErrorField(result, PG_DIAG_SQLSTATE));
    } else if (strstr(text, "SSL was required") != NULL) {
        relay_problem(SUBJECT_BROKER,
                      "waiting for PostgreSQL: %s; turn on TLS in the server, or add "
                      "?sslmode=disable to --to",
                      text);
    } else if (text[0] != '\0') { /* Otherwise await_server() has given up. */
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

bool
database_open(struct database *database, struct relay *relay)
{
    if (database->connection != NULL) {
        return true;
    }
    const char *target = getenv("PGTARGETSESSIONATTRS") != NULL ? NULL : "read-write";
    const char *timeout = getenv("PGCONNECT_TIMEOUT") != NULL ? NULL : "5";
    /* The URI overrides the settings before it. */
    const char *const names[] = {"fallback_application_name",
                                 "connect_timeout",
                                 "keepalives_idle",
                                 "keepalives_interval",
                                 "tcp_user_timeout",
                                 "target_session_attrs",
                                 "dbname",
                                 "client_encoding",
                                 NULL};
    const char *const values[] = {"quorder-relay",    timeout, "5", "5", "20000", target,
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
    /* Keeps the server's messages out of PQerrorMessage(). */
    (void)PQsetErrorVerbosity(database->connection, PQERRORS_SQLSTATE);
    return true;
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
    int64_t began_us = clock_monotonic_us();
    int unsent = PQflush(connection);
    while (unsent > 0 || (unsent == 0 && needs_result && PQisBusy(connection))) {
        struct pollfd socket = {.fd = PQsocket(connection),
                                .events = unsent > 0 ? POLLIN | POLLOUT : POLLIN};
        bool is_ready = poll(&socket, 1, RELAY_TICK_MS) > 0;
        if (!PQconsumeInput(connection) || (!is_ready && relay_is_overdue(database->relay))) {
            return false;
        }
        int64_t waited_ms = (clock_monotonic_us() - began_us) / 1000;
        if (!is_ready && waited_ms > database->limit_ms) {
            relay_problem(SUBJECT_BROKER,
                          "waiting for PostgreSQL: no response in %d s; reconnecting",
                          database->limit_ms / 1000);
            return false;
        }
        if (!is_ready && waited_ms > RELAY_CALL_MS) {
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
        buf_format(&text, "\"%s\"", database->schema);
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

static bool
set_limit(struct database *database, int limit_ms)
{
    char sql[sizeof "SET LOCAL statement_timeout = " + sizeof(struct number)];
    (void)snprintf(sql, sizeof sql, "SET LOCAL statement_timeout = %d", limit_ms);
    database->limit_ms = DATABASE_STATEMENT_MS;
    bool is_set = database_run(database, sql);
    database->limit_ms = limit_ms;
    return is_set;
}

PGresult *
database_scan(struct database *database, const char *sql, const char *const *parameters)
{
    PGresult *result =
        set_limit(database, DATABASE_SCAN_MS) ? database_query(database, sql, parameters) : NULL;
    if (result != NULL && !set_limit(database, DATABASE_STATEMENT_MS)) {
        PQclear(result);
        return NULL;
    }
    return result;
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
    database->has_values = true;
    database->is_writing = send_statement(database, sql, arrays);
    return database->is_writing;
}

bool
database_attempt(struct database *database, const char *sql, char error[RELAY_LOG_SIZE])
{
    error[0] = '\0';
    if (!database_run(database, "SAVEPOINT attempt") ||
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

/* A relay of release 0.3.0 holds the same lock for its whole connection. */
bool
database_begin(struct database *database, bool *has_lock_out)
{
    char name[sizeof "quorder-relay " + IDENTIFIER_MAX];
    struct buf sql = {0};
    (void)snprintf(name, sizeof name, "quorder-relay %s", database->schema);
    database->limit_ms = DATABASE_STATEMENT_MS;
    database->has_values = false;
    buf_format(&sql,
               "BEGIN ISOLATION LEVEL READ COMMITTED; %s; SET LOCAL statement_timeout = %d;"
               "SET LOCAL idle_in_transaction_session_timeout = %d;"
               "SELECT WHERE pg_try_advisory_xact_lock(%" PRIu64 ")%c",
               settings, DATABASE_STATEMENT_MS, DATABASE_IDLE_MS, hash_xxh64(bytes_text(name)) >> 1,
               '\0');
    PGresult *result = database_query(database, (const char *)sql.data, (const char *[]){NULL});
    bool has_begun = result != NULL;
    *has_lock_out = PQntuples(result) > 0;
    PQclear(result);
    buf_free(&sql);
    return has_begun;
}

bool
database_keep_alive(struct database *database)
{
    return database_run(database, "SELECT");
}

bool
database_is_idle(const struct database *database)
{
    return !database->is_writing && PQtransactionStatus(database->connection) == PQTRANS_IDLE;
}

bool
database_commit(struct database *database)
{
    return database_is_idle(database) || database_run(database, "COMMIT");
}
