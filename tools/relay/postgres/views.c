/*
 * Keeps a view for each machine. See copy.h. Thread: the worker.
 *
 * CREATE OR REPLACE VIEW keeps grants and dependent views, but can only add columns at the end. The
 * existing columns come from PostgreSQL and not from the definitions, because a restored cluster
 * may have lost versions.
 *
 * The column of a renamed attribute also reads its old names. PostgreSQL reformats expressions, so
 * the view records these renames as a digest, in the alias of the table `orders`.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "common/hash.h"
#include "machine/types.h"
#include "postgres/copy.h"
#include "tools/json.h"
#include "tools/old_names.h"

static const char *const order_columns[] = {
    "id",      "machine",    "machine_version", "state",      "final",
    "version", "created_at", "entered_at",      "updated_at", "attributes"};
enum { ORDER_COLUMNS = sizeof order_columns / sizeof order_columns[0] };

/* `name` is that of format_type(). schema.c has the functions. */
static const struct column_type {
    const char *name, *function;
} types[] = {
    [MACHINE_STRING] = {"text", "@.as_text"},
    [MACHINE_INTEGER] = {"bigint", "@.as_bigint"},
    [MACHINE_NUMBER] = {"double precision", "@.as_double"},
    [MACHINE_BOOLEAN] = {"boolean", "@.as_boolean"},
    [MACHINE_TIMESTAMP] = {"timestamp with time zone", "@.as_timestamptz"},
    [MACHINE_ENUM] = {"text", "@.as_text"},
    [MACHINE_LIST] = {"jsonb", ""},
};

/* Also returns the options of the view, such as security_invoker, which replacing would reset,
 * whether its condition is the relay's, and its alias. $2 is the machine. */
static const char existing_columns[] =
    "SELECT attname, format_type(atttypid, NULL), array_to_string(reloptions, ','),"
    "  strpos(pg_get_viewdef(pg_class.oid), 'machine = ' || quote_literal($2::text) || '::text);') "
    "> 0, substring(pg_get_viewdef(pg_class.oid) from 'orders (renames_[0-9a-f]+)')"
    " FROM pg_class JOIN pg_attribute ON attrelid = pg_class.oid"
    " WHERE pg_class.oid = to_regclass('@.' || quote_ident($1)) AND attnum > 0 ORDER BY attnum";

static void
name_column(const char *attribute, char out[IDENTIFIER_MAX + 1])
{
    const char *suffix = "";
    for (size_t i = 0; i < ORDER_COLUMNS; i++) {
        suffix = strcmp(attribute, order_columns[i]) == 0 ? "$" : suffix;
    }
    database_identifier(attribute, suffix, out);
}

static const struct column_type *
find_type(const char *name)
{
    size_t type = MACHINE_STRING;
    while (type < MACHINE_LIST && strcmp(types[type].name, name) != 0) {
        type++;
    }
    return &types[type];
}

/* Names and the values of enums have no character that needs an escape in SQL or JSON. */
static void
append_old_value(struct buf *sql, const struct old_name *row)
{
    const char *old = NULL;
    json_t *renamed = NULL;
    if (json_object_size(row->values) == 0) {
        buf_format(sql, "attributes -> '%s'", row->old);
        return;
    }
    buf_format(sql, "CASE attributes ->> '%s'", row->old);
    json_object_foreach(row->values, old, renamed)
    {
        buf_format(sql, " WHEN '%s' THEN '\"%s\"'", old, json_string_value(renamed));
    }
    buf_format(sql, " ELSE attributes -> '%s' END", row->old);
}

static void
append_value(struct buf *sql, const char *attribute, const json_t *renames)
{
    bool has_cases = false;
    for (size_t i = 0; i < json_array_size(renames); i++) {
        const struct old_name row = old_names_row(renames, i);
        if (strcmp(row.name, attribute) == 0) {
            buf_format(sql, "%sWHEN machine_version BETWEEN %u AND %u THEN ",
                       has_cases ? " " : "CASE ", row.first, row.last);
            append_old_value(sql, &row);
            has_cases = true;
        }
    }
    buf_format(sql, has_cases ? " ELSE attributes -> '%s' END" : "attributes -> '%s'", attribute);
}

/* `attribute` is NULL if no version declares it any more. */
static void
append_column(struct buf *sql, const char *name, const struct column_type *type,
              const char *attribute, const json_t *renames)
{
    buf_format(sql, ", %s(", type->function);
    append_value(sql, attribute != NULL ? attribute : "", renames);
    buf_format(sql, ") AS \"");
    for (; *name != '\0'; name++) { /* A user may have renamed the column. */
        buf_append(sql, *name == '"' ? "\"\"" : name, *name == '"' ? 2 : 1);
    }
    buf_put_u8(sql, '"');
}

/* Appends the existing columns, then the new ones. Returns the number of all of them. */
static int
append_columns(struct buf *sql, const struct copied_machine *machine, const PGresult *existing,
               const json_t *renames)
{
    char column[IDENTIFIER_MAX + 1];
    const char *key = NULL;
    json_t *value = NULL, *missing = json_object(); /* The attribute of each column. */
    json_object_foreach(machine->types, key, value)
    {
        name_column(key, column);
        json_set(missing, column, json_text(key));
    }
    int count = 0;
    for (; count < ORDER_COLUMNS; count++) {
        buf_format(sql, "%s%s", count > 0 ? ", " : "", order_columns[count]);
    }
    for (; count < PQntuples(existing); count++) {
        const char *name = PQgetvalue(existing, count, 0);
        append_column(sql, name, find_type(PQgetvalue(existing, count, 1)),
                      json_string_value(json_object_get(missing, name)), renames);
        (void)json_object_del(missing, name);
    }
    json_object_foreach(missing, key, value)
    {
        const char *attribute = json_string_value(value);
        json_int_t type = json_integer_value(json_object_get(machine->types, attribute));
        if (count == COPY_COLUMNS_MAX) {
            relay_log(
                "warning: the view of the machine '%s' is full; `%s` and later attributes are "
                "only in the column `attributes`",
                machine->name, attribute);
            break;
        }
        append_column(sql, key, &types[type < MACHINE_LIST ? type : MACHINE_LIST], attribute,
                      renames);
        count++;
    }
    json_decref(missing);
    return count;
}

/* Returns a table of tools/old_names.h. A column keeps the values that are stored under its own
 * name, so the table has no rows that only rename values. */
static json_t *
find_renames(const struct copied_machine *machine)
{
    json_t *renames = old_names_find((const struct machine *const *)machine->versions.items,
                                     machine->versions.count, NULL);
    for (size_t i = json_array_size(renames); i > 0; i--) {
        const struct old_name row = old_names_row(renames, i - 1);
        if (strcmp(row.name, row.old) == 0) {
            (void)json_array_remove(renames, i - 1);
        }
    }
    return renames;
}

/* The alias is empty without renames. */
static void
name_alias(json_t *renames, char out[IDENTIFIER_MAX + 1])
{
    char *dumped = json_dumps(renames, JSON_SORT_KEYS); /* json_print() does not sort keys. */
    json_t *sorted = json_loads(dumped, 0, NULL);
    char *text = json_print(sorted, JSON_COMPACT);
    const struct sha256 digest = hash_sha256(bytes_text(text));
    out[0] = '\0';
    if (json_array_size(renames) > 0) {
        (void)snprintf(out, IDENTIFIER_MAX + 1, "renames_%016" PRIx64, get_be64(digest.bytes));
    }
    free(text);
    json_decref(sorted);
    free(dumped);
}

/* Appends the query of the view. Returns whether it differs from that of the existing view. */
static bool
append_query(struct buf *sql, const struct copied_machine *machine, const PGresult *existing)
{
    char alias[IDENTIFIER_MAX + 1];
    json_t *renames = find_renames(machine);
    name_alias(renames, alias);
    buf_format(sql, " AS SELECT ");
    int columns = append_columns(sql, machine, existing, renames);
    buf_format(sql, " FROM @.orders %s WHERE machine = '%s'%c", alias, machine->name, '\0');
    json_decref(renames);
    return columns > PQntuples(existing) || strcmp(alias, PQgetvalue(existing, 0, 4)) != 0;
}

static bool
update_view(struct copy *copy, struct copied_machine *machine)
{
    char name[IDENTIFIER_MAX + 1], error[RELAY_LOG_SIZE] = "";
    database_identifier(machine->name, "_view", name);
    PGresult *existing = database_query(&copy->database, existing_columns,
                                        (const char *[]){name, machine->name, NULL});
    if (existing == NULL) {
        return false;
    }
    struct buf sql = {0};
    /* While the relay waits for a query to end, the copy and all new queries wait too. */
    buf_format(&sql, "SET LOCAL lock_timeout = '100ms'; CREATE OR REPLACE VIEW @.\"%s\"", name);
    if (PQntuples(existing) > 0 && !PQgetisnull(existing, 0, 2)) {
        buf_format(&sql, " WITH (%s)", PQgetvalue(existing, 0, 2));
    }
    bool has_changed = append_query(&sql, machine, existing);
    bool is_foreign = PQntuples(existing) > 0 && PQgetvalue(existing, 0, 3)[0] != 't';
    if (is_foreign) {
        (void)snprintf(error, sizeof error, "another object has this name; rename it");
    }
    bool is_usable = is_foreign || !has_changed ||
                     database_attempt(&copy->database, (const char *)sql.data, error);
    if (error[0] != '\0' && !machine->is_view_reported) {
        relay_log("cannot update the view '%s' yet, but the copy continues: %s", name, error);
    }
    machine->has_view = error[0] == '\0';
    machine->is_view_reported = !machine->has_view;
    buf_free(&sql);
    PQclear(existing);
    return is_usable;
}

bool
views_update(struct copy *copy)
{
    bool may_repeat = clock_monotonic_us() >= copy->views_due_us;
    for (size_t i = 0; i < copy->catalog.count; i++) {
        struct copied_machine *machine = &copy->catalog.machines[i];
        if (machine->has_view || (machine->is_view_reported && !may_repeat)) {
            continue;
        }
        if (!update_view(copy, machine)) {
            return false;
        }
        copy->views_due_us = clock_monotonic_us() + (COPY_VIEWS_MS * INT64_C(1000));
    }
    return true;
}
