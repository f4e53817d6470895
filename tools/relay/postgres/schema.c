/* Creates the tables, and reads and writes the position. See copy.h. Thread: the worker. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "postgres/copy.h"
#include "tools/options.h"

/* Without IF NOT EXISTS: the relay must never take over a table of another program. */
static const char tables[] =
    "CREATE TABLE @.orders ("
    "  id text PRIMARY KEY, machine text NOT NULL, machine_version bigint NOT NULL,"
    "  state text NOT NULL, final boolean NOT NULL, version bigint NOT NULL,"
    "  created_at timestamptz NOT NULL, entered_at timestamptz NOT NULL,"
    "  updated_at timestamptz NOT NULL, attributes jsonb NOT NULL);"
    "CREATE TABLE @.events ("
    "  epoch bigint, seq bigint, id text NOT NULL, machine text NOT NULL, version bigint NOT NULL,"
    "  event text NOT NULL, from_state text, to_state text NOT NULL, at timestamptz NOT NULL,"
    "  actor text, reason text, attributes jsonb NOT NULL, levels jsonb,"
    "  PRIMARY KEY (epoch, seq));"
    "CREATE INDEX events_id ON @.events (id);"
    "CREATE TABLE @.position ("
    "  cluster text PRIMARY KEY, epoch bigint NOT NULL, seq bigint NOT NULL,"
    "  written_at timestamptz NOT NULL);";

/* The views convert values with these functions, which return null if a value does not fit. Users
 * can have indexes on them, so their results must never change. The cases are nested because SQL
 * has no defined order for AND. Times are split into days because an interval is multiplied as a
 * double. */
#define FUNCTION(name, type, value)                                                                \
    "CREATE OR REPLACE FUNCTION @." name "(jsonb) RETURNS " type                                   \
    " LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$SELECT " value "$$;"
#define IF_TYPE(type, value) "CASE WHEN jsonb_typeof($1) = '" type "' THEN " value " END"
#define IF_INTEGER_FROM(min, value)                                                                \
    IF_TYPE("number", "CASE WHEN $1::numeric % 1 = 0 AND $1::numeric BETWEEN " min                 \
                      " AND 9223372036854775807 THEN " value " END")
/* clang-format off */
static const char functions[] =
    FUNCTION("as_text", "text", IF_TYPE("string", "$1 #>> '{}'"))
    FUNCTION("as_boolean", "boolean", IF_TYPE("boolean", "$1::boolean"))
    FUNCTION("as_double", "double precision", IF_TYPE("number", "$1::double precision"))
    FUNCTION("as_bigint", "bigint", IF_INTEGER_FROM("-9223372036854775808", "$1::bigint"))
    FUNCTION("as_timestamptz", "timestamptz", IF_INTEGER_FROM("-210866803200000000",
        "(timestamp 'epoch' + $1::bigint / 86400000000 * interval '1 day'"
        " + $1::bigint % 86400000000 * interval '1 microsecond') AT TIME ZONE 'UTC'"));
/* clang-format on */

/* A dump creates the key of a table after its rows. Until then, any row may be missing. */
#define HAS_KEYS                                                                                   \
    "(SELECT count(DISTINCT indrelid) = 3 FROM pg_index WHERE indisunique AND indrelid IN"         \
    "  (to_regclass('@.orders'), to_regclass('@.events'), to_regclass('@.position')))"

/* Events are copied in sequence, so the last one of the epoch $1 shows where to resume. */
#define EVENTS_SEQ "(SELECT seq FROM @.events WHERE epoch = $1 ORDER BY seq DESC LIMIT 1)"

/* Returns whether the schema exists, whether the tables do, the id of their cluster, and HAS_KEYS.
 * The id is the default of `position.cluster`, so that it is known before the table has its row. */
static const char inspect[] =
    "SELECT to_regnamespace(quote_ident($1)) IS NOT NULL, to_regclass('@.position') IS NOT NULL,"
    "  (SELECT split_part(pg_get_expr(adbin, adrelid), '''', 2)"
    "   FROM pg_attrdef JOIN pg_attribute ON (attrelid, attnum) = (adrelid, adnum)"
    "   WHERE adrelid = to_regclass('@.position') AND attname = 'cluster')," HAS_KEYS;

static uint64_t
read_number(const PGresult *result, int column)
{
    return strtoull(PQgetvalue(result, 0, column), NULL, 10);
}

static bool
read_boolean(const PGresult *result, int column)
{
    return PQgetvalue(result, 0, column)[0] == 't';
}

/* -- Opening --------------------------------------------------------------------------------- */

static bool
check_encoding(struct copy *copy)
{
    const char *encoding = PQparameterStatus(copy->database.connection, "server_encoding");
    if (encoding != NULL && strcmp(encoding, "UTF8") != 0 && strcmp(encoding, "SQL_ASCII") != 0) {
        relay_log("the database has the encoding %s, which cannot store all values; create one "
                  "with ENCODING 'UTF8'",
                  encoding);
        copy->status = EXIT_ERROR;
    }
    return copy->status == EXIT_OK;
}

bool
schema_open(struct copy *copy)
{
    return database_open(&copy->database, copy->relay) && check_encoding(copy);
}

/* -- The cluster of the tables --------------------------------------------------------------- */

static bool
store_cluster_id(struct copy *copy)
{
    struct buf sql = {0};
    char *id =
        PQescapeLiteral(copy->database.connection, copy->cluster_id, strlen(copy->cluster_id));
    buf_format(&sql, "ALTER TABLE @.position ALTER cluster SET DEFAULT %s%c", id, '\0');
    bool is_stored = database_run(&copy->database, (const char *)sql.data);
    PQfreemem(id);
    buf_free(&sql);
    return is_stored;
}

static bool
create_tables(struct copy *copy, bool has_schema)
{
    /* CREATE SCHEMA IF NOT EXISTS would need a right on the database even if the schema exists. */
    char create[sizeof "CREATE SCHEMA \"\"" + IDENTIFIER_MAX];
    struct database *database = &copy->database;
    (void)snprintf(create, sizeof create, "CREATE SCHEMA \"%s\"", database->schema);
    return (has_schema || database_run(database, create)) && database_run(database, tables) &&
           database_run(database, functions) && store_cluster_id(copy);
}

/* A restore can give the cluster a new id. Its oldest event then shows where it comes from. */
static bool
check_origin(struct copy *copy, const char *cluster_id)
{
    const struct qo_request read = {.method = QO_METHOD_FEED_READ, .from_seq = 1, .limit = 1};
    struct qo_result *page = cluster_call(copy, "read the feed for", &read);
    if (page == NULL) {
        return false;
    }
    size_t count = 0;
    const struct qo_event *events = qo_result_events(page, &count);
    const struct qo_event oldest = count > 0 ? events[0] : (struct qo_event){.id = ""};
    const struct number epoch = database_number(oldest.epoch), seq = database_number(oldest.seq),
                        at = database_number((uint64_t)oldest.at_us);
    PGresult *result = database_query(
        &copy->database,
        "SELECT FROM @.events WHERE (epoch, seq, id, at) = ($1, $2, $3, @.as_timestamptz($4))",
        (const char *[]){epoch.text, seq.text, oldest.id, at.text, NULL});
    bool is_restored = result != NULL && PQntuples(result) > 0 && oldest.epoch != copy->epoch;
    if (result != NULL && !is_restored) {
        relay_log("the schema '%s' is a copy of the cluster '%s', but the endpoints belong to "
                  "'%s'; correct the endpoints, or use another NAME",
                  copy->database.schema, cluster_id, copy->cluster_id);
        copy->status = EXIT_ERROR;
    }
    PQclear(result);
    qo_result_free(page);
    return is_restored;
}

/* -- The position ---------------------------------------------------------------------------- */

/* Before PostgreSQL 14, extract() returns a double, which could round the microseconds. */
static bool
read_last_event(struct copy *copy)
{
    const struct number epoch = database_number(copy->epoch);
    PGresult *row =
        database_query(&copy->database,
                       "SELECT seq, extract(epoch FROM date_trunc('second', at))::bigint * 1000000"
                       "  + extract(microseconds FROM at)::bigint % 1000000 "
                       "FROM @.events WHERE epoch = $1 ORDER BY seq DESC LIMIT 1",
                       (const char *[]){epoch.text, NULL});
    bool is_read = row != NULL;
    if (is_read && PQntuples(row) > 0) {
        copy->history.last =
            (struct event_mark){.seq = read_number(row, 0), .at_us = (int64_t)read_number(row, 1)};
    }
    PQclear(row);
    return is_read;
}

static bool
read_row(struct copy *copy, const char *default_id)
{
    const char *cluster_id = default_id;
    PGresult *row = database_query(&copy->database, "SELECT cluster, epoch, seq FROM @.position",
                                   (const char *[]){NULL});
    if (row == NULL) {
        return false;
    }
    copy->has_position = PQntuples(row) > 0;
    if (copy->has_position) {
        cluster_id = PQgetvalue(row, 0, 0);
        copy->position_seq = read_number(row, 2);
    }
    copy->has_new_id = strcmp(default_id, copy->cluster_id) != 0;
    bool is_ours = strcmp(cluster_id, copy->cluster_id) == 0 || check_origin(copy, cluster_id);
    copy->is_lost = is_ours && copy->has_position && read_number(row, 1) != copy->epoch;
    copy->history.end_seq = copy->has_position && !copy->is_lost ? copy->position_seq : 0;
    PQclear(row);
    return is_ours && read_last_event(copy);
}

bool
schema_read_position(struct copy *copy)
{
    bool has_lock = false;
    if (!database_begin(&copy->database, &has_lock)) {
        return false;
    }
    PGresult *found =
        database_query(&copy->database, inspect, (const char *[]){copy->database.schema, NULL});
    bool is_read = false;
    copy->has_position = false;
    copy->history = (struct history){.epoch = copy->epoch};
    if (found == NULL) {
        return false;
    }
    if (!read_boolean(found, 1)) {
        copy->has_new_tables = has_lock;
        is_read = !has_lock || create_tables(copy, read_boolean(found, 0));
    } else if (PQgetisnull(found, 0, 2)) {
        relay_log("the table `position` in the schema '%s' is not from a relay; use another NAME",
                  copy->database.schema);
        copy->status = EXIT_ERROR;
    } else if (!read_boolean(found, 3)) {
        relay_problem(SUBJECT_BROKER,
                      "waiting for PostgreSQL: a table of the schema '%s' or its primary key is "
                      "missing; finish loading the dump",
                      copy->database.schema);
    } else {
        is_read = read_row(copy, PQgetvalue(found, 0, 2));
    }
    PQclear(found);
    copy->is_overtaken = is_read && !has_lock;
    return is_read;
}

bool
schema_lock(struct copy *copy)
{
    bool has_lock = false;
    if (!database_is_idle(&copy->database)) {
        return true;
    }
    if (!database_begin(&copy->database, &has_lock)) {
        return false;
    }
    /* Behind a pool, this may also be a new server that has lost commits. */
    const struct number epoch = database_number(copy->epoch);
    PGresult *row = database_query(&copy->database,
                                   "SELECT coalesce(max(epoch), 0), coalesce(max(seq), " EVENTS_SEQ
                                   ", 0), " HAS_KEYS " FROM @.position",
                                   (const char *[]){epoch.text, NULL});
    if (row == NULL) {
        return false;
    }
    bool is_same =
        read_number(row, 0) == (copy->has_position ? copy->epoch : 0) &&
        read_number(row, 1) == (copy->has_position ? copy->position_seq : copy->events_seq);
    copy->is_overtaken = !has_lock || !is_same || !read_boolean(row, 2);
    PQclear(row);
    return !copy->is_overtaken;
}

bool
schema_begin_copy(struct copy *copy)
{
    struct database *database = &copy->database;
    const struct number epoch = database_number(copy->epoch);
    if ((copy->has_position && !database_run(database, "DELETE FROM @.position")) ||
        (copy->has_new_id && !store_cluster_id(copy))) {
        return false;
    }
    copy->has_position = false;
    PGresult *result =
        database_query(database,
                       "SELECT coalesce(" EVENTS_SEQ ", 0),"
                       "  (SELECT min(epoch) <> $1 OR max(epoch) <> $1 FROM @.events)",
                       (const char *[]){epoch.text, NULL});
    if (result == NULL) {
        return false;
    }
    copy->events_seq = read_number(result, 0);
    copy->next_seq = copy->events_seq + 1;
    copy->has_old_events = read_boolean(result, 1);
    PQclear(result);
    return database_commit(database);
}

bool
schema_write_position(struct copy *copy, uint64_t seq)
{
    const struct number epoch = database_number(copy->epoch),
                        from = database_number(copy->position_seq), to = database_number(seq);
    struct database *database = &copy->database;
    PGresult *result = NULL;
    if (!copy->has_position) {
        result = database_query(database,
                                "INSERT INTO @.position (cluster, epoch, seq, written_at)"
                                " VALUES ($1, $2, $3, clock_timestamp())",
                                (const char *[]){copy->cluster_id, epoch.text, to.text, NULL});
    } else if (seq != copy->position_seq) {
        result = database_query(database,
                                "UPDATE @.position SET seq = $3, written_at = clock_timestamp()"
                                " WHERE epoch = $1 AND seq = $2",
                                (const char *[]){epoch.text, from.text, to.text, NULL});
    } else {
        return true;
    }
    bool is_written = result != NULL && strcmp(PQcmdTuples(result), "1") == 0;
    if (result != NULL && !is_written) {
        relay_problem(SUBJECT_BROKER, "another program has changed the table `position`");
    }
    PQclear(result);
    return is_written;
}
