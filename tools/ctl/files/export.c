/*
 * The command `order export`. It writes all orders of a machine in a form that `order import`
 * reads.
 *
 * The default output is a CSV table, with a column for every attribute that any version of the
 * machine declares. It starts with the byte order mark by which spreadsheets recognise UTF-8, and
 * contains nothing that a spreadsheet would run as a formula. With -o json or jsonl, the orders
 * have the same form as in `order list`.
 *
 * Thread: main.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "bulk/report.h"
#include "calls.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "commands.h"
#include "ctl.h"
#include "files/plan.h"
#include "machines/cache.h"
#include "orders/filters.h"
#include "tables/csv.h"
#include "tables/records.h"
#include "tables/seen.h"
#include "tables/values.h"
#include "tools/json.h"
#include "tools/old_names.h"
#include "tools/renames.h"
#include "tools/results.h"
#include "tools/times.h"

struct export
{
    struct ctl *ctl;
    struct machine_cache cache;
    json_t *columns;            /* Its keys are the names of the attributes, from left to right. */
    json_t *personal, *renames; /* See tools/renames.h. */
    json_t *old_names;          /* Only with --new-names. See tools/old_names.h. */
    bool omits_personal;
    uint64_t unimportable; /* Written orders that are invalid without their personal values. */
    char unimportable_why[PLAN_WHY_SIZE]; /* The reason for one of them. */
    uint64_t latest_version, older; /* `older` counts the written orders of earlier versions. */
    struct seen seen;
    /* `written` is the number of written orders. `moved` counts those that appeared in the list a
     * second time, because they had changed in the meantime. */
    uint64_t written, moved;
    char first_cursor[QO_CURSOR_MAX + 1]; /* The end of the first page, or "" if no page follows. */
    int64_t progress_us;
    struct buf row;
};

/* -- Columns --------------------------------------------------------------------------------- */

/* Adds the attributes of one version. Returns false after printing that it cannot be fetched. */
static bool
add_columns(struct export *export, const char *name, uint64_t version)
{
    const struct machine *machine = machine_cache_get(&export->cache, name, version);
    if (machine == NULL) {
        fprintf(stderr, "quorderctl: cannot fetch version %llu of machine '%s'; try again.\n",
                (unsigned long long)version, name);
        return false;
    }
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        struct bytes attribute = machine_attribute_name(machine, i);
        (void)json_object_setn_new(export->columns, (const char *)attribute.data, attribute.size,
                                   json_true());
    }
    renames_mark_personal(export->personal, export->renames, machine);
    export->latest_version = version > export->latest_version ? version : export->latest_version;
    return true;
}

/* Reports each attribute of --match that finds only live orders. */
static void
warn_about_unique_matches(const struct ctl *ctl, const struct machine *const *versions,
                          size_t count)
{
    for (uint32_t i = 0; i < ctl->matches_count; i++) {
        struct bytes name = bytes_make(ctl->matches[i], strcspn(ctl->matches[i], ":@="));
        bool is_unique = false, is_indexed = false;
        for (size_t k = 0; k < count; k++) {
            int32_t found = machine_attribute_find(versions[k], name);
            is_unique |= found >= 0 && machine_attribute_unique(versions[k], (uint16_t)found);
            is_indexed |= found >= 0 && machine_attribute_indexed(versions[k], (uint16_t)found);
        }
        if (is_unique && !is_indexed) {
            fprintf(stderr,
                    "Warning: --match selects no ended orders, because `%.*s` is unique but not "
                    "indexed.\n",
                    BYTES_FORMAT(name));
        }
    }
}

static int
find_columns(struct export *export)
{
    const char *name = export->ctl->arguments[0];
    struct qo_request request = {.method = QO_METHOD_MACHINE_LIST};
    struct qo_result *result = ctl_call(export->ctl, &request);
    int status = ctl_check_result(export->ctl, result);
    size_t count = 0;
    const struct qo_machine *machines =
        status == EXIT_OK ? qo_result_machines(result, &count) : NULL;
    const struct machine **versions =
        (const struct machine **)mem_zalloc((count + 1) * sizeof *versions);
    size_t found = 0;
    for (size_t i = 0; i < count && status == EXIT_OK; i++) {
        if (strcmp(machines[i].machine, name) == 0) {
            status = add_columns(export, name, machines[i].version) ? EXIT_OK : EXIT_ERROR;
            versions[found++] = machine_cache_get(&export->cache, name, machines[i].version);
        }
    }
    if (status == EXIT_OK && found > 0 && export->ctl->given[KEY_NEW_NAMES]) {
        export->old_names = old_names_find(versions, found, NULL);
    }
    if (status == EXIT_OK) {
        warn_about_unique_matches(export->ctl, versions, found);
    }
    mem_free((void *)versions);
    qo_result_free(result);
    if (status == EXIT_OK && found == 0) {
        fprintf(stderr, "quorderctl: not_found: there is no machine '%s'.\n", name);
        return EXIT_ERROR;
    }
    return status;
}

/* -- Rows ------------------------------------------------------------------------------------ */

/* Removes the personal values from the `attributes` of an order. An attribute without a column is
 * from a version that was stored during the export, so it may be personal too. */
static void
omit_personal(struct export *export, const struct qo_order *order, json_t *attributes)
{
    size_t count = json_object_size(attributes);
    const char *name = NULL;
    json_t *unused = NULL;
    void *next = NULL;
    json_object_foreach_safe(attributes, next, name, unused)
    {
        if (json_object_get(export->personal, name) != NULL ||
            json_object_get(export->columns, name) == NULL) {
            (void)json_object_del(attributes, name);
        }
    }
    const struct machine *machine =
        machine_cache_get(&export->cache, order->machine, order->machine_version);
    int32_t state = machine != NULL ? machine_state_find(machine, bytes_text(order->state)) : -1;
    struct plan_step step;
    if (json_object_size(attributes) < count && state >= 0 &&
        !plan_place(machine, (uint16_t)state, attributes, &step, export->unimportable_why)) {
        export->unimportable++;
    }
}

static void
apply_options(struct export *export, const struct qo_order *order, json_t *attributes)
{
    if (export->omits_personal) {
        omit_personal(export, order, attributes);
    }
    old_names_add_newer(export->old_names, order->machine_version, attributes);
}

static void
put_string(struct buf *out, const char *text)
{
    struct buf harmless = {0};
    value_for_sheet(&harmless, bytes_text(text));
    csv_put(out, buf_bytes(&harmless));
    buf_free(&harmless);
}

/* Returns the name of a column's attribute in the version of the order. */
static const char *
find_held_name(const struct export *export, const struct qo_order *order, const char *column)
{
    for (size_t i = 0; i < json_array_size(export->old_names); i++) {
        const struct old_name row = old_names_row(export->old_names, i);
        if (order->machine_version >= row.first && order->machine_version <= row.last &&
            strcmp(row.name, column) == 0) {
            return row.old;
        }
    }
    return column;
}

static void
put_exported_value(struct export *export, const struct machine *machine, const char *name,
                   json_t *value)
{
    char time[TIME_TEXT_SIZE];
    int32_t attribute = machine != NULL ? machine_attribute_find(machine, bytes_text(name)) : -1;
    bool is_time =
        attribute >= 0 && machine_attribute_type(machine, (uint16_t)attribute) == MACHINE_TIMESTAMP;
    if (value == NULL || json_is_null(value)) {
        return;
    }
    if (json_is_string(value)) {
        put_string(&export->row, json_string_value(value));
    } else if (is_time && json_is_integer(value)) {
        time_to_short_text(json_integer_value(value), time);
        csv_put(&export->row, bytes_text(time));
    } else {
        char *text = json_print(value, JSON_COMPACT);
        csv_put(&export->row, bytes_text(text));
        free(text);
    }
}

/* Appends the name of an attribute, with a prefix if another column has this name. */
static void
put_title(struct buf *out, const char *name)
{
    static const char *const reserved[] = {"id", "machine", "state", RECORD_REFUSED_BECAUSE};
    static const char prefix[] = "attributes.";
    bool is_reserved =
        csv_find_name(bytes_text(name), reserved, sizeof reserved / sizeof reserved[0]) >= 0;
    buf_put_u8(out, ',');
    buf_append(out, prefix, is_reserved ? sizeof prefix - 1 : 0);
    csv_put(out, bytes_text(name));
}

/* The names of the last two columns. Each is omitted if the machine has an attribute with the same
 * name (tables/records.h). */
static const char *const times[] = {"created_at", "entered_at"};

static void
put_column_names(struct export *export)
{
    static const char start[] = CSV_MARK "id,machine,state";
    buf_append(&export->row, start, sizeof start - 1);
    const char *name = NULL;
    json_t *unused = NULL;
    json_object_foreach(export->columns, name, unused)
    {
        (void)unused;
        put_title(&export->row, name);
    }
    for (size_t i = 0; i < sizeof times / sizeof times[0]; i++) {
        if (json_object_get(export->columns, times[i]) == NULL) {
            put_title(&export->row, times[i]);
        }
    }
    buf_put_u8(&export->row, '\n');
}

static void
put_order_row(struct export *export, const struct qo_order *order)
{
    const struct machine *machine =
        machine_cache_get(&export->cache, order->machine, order->machine_version);
    json_t *attributes = json_of_attributes(order);
    const char *name = NULL;
    json_t *unused = NULL;
    apply_options(export, order, attributes);
    put_string(&export->row, order->id);
    buf_put_u8(&export->row, ',');
    put_string(&export->row, order->machine);
    buf_put_u8(&export->row, ',');
    put_string(&export->row, order->state);
    json_object_foreach(export->columns, name, unused)
    {
        (void)unused;
        buf_put_u8(&export->row, ',');
        put_exported_value(export, machine, find_held_name(export, order, name),
                           json_object_get(attributes, name));
    }
    const int64_t at[] = {order->created_at_us, order->entered_at_us};
    for (size_t i = 0; i < sizeof times / sizeof times[0]; i++) {
        if (json_object_get(export->columns, times[i]) == NULL) {
            char time[TIME_TEXT_SIZE];
            time_to_short_text(at[i], time);
            buf_put_u8(&export->row, ',');
            csv_put(&export->row, bytes_text(time));
        }
    }
    buf_put_u8(&export->row, '\n');
    json_decref(attributes);
}

static char *
print_with_options(struct export *export, const struct qo_order *order)
{
    json_t *object = json_of_order(order);
    apply_options(export, order, json_object_get(object, "attributes"));
    char *text = json_print(object, JSON_COMPACT);
    json_decref(object);
    return text;
}

static void
put_order_json(struct export *export, const struct qo_order *order)
{
    bool is_in_list = export->ctl->format == FORMAT_JSON;
    char *text = export->omits_personal || export->old_names != NULL
                     ? print_with_options(export, order)
                     : print_order(order);
    buf_append(&export->row, export->written > 0 ? ",\n" : "[\n", is_in_list ? 2 : 0);
    buf_append(&export->row, text, strlen(text));
    buf_append(&export->row, "\n", is_in_list ? 0 : 1);
    free(text);
}

/* -- Pages ----------------------------------------------------------------------------------- */

/* Fails if the export would drop a value, because its attribute is newer than the columns. */
static int
check_columns(const struct export *export, const struct qo_result *page)
{
    bool uses_columns = export->ctl->format == FORMAT_TABLE || export->omits_personal;
    bool fits = true;
    size_t count = 0;
    const struct qo_order *orders = qo_result_orders(page, &count);
    for (size_t i = 0; uses_columns && fits && i < count; i++) {
        if (orders[i].machine_version > export->latest_version &&
            seen_find(&export->seen, orders[i].id) == 0) {
            json_t *names = json_of_attributes(&orders[i]);
            (void)json_object_update(names, export->columns);
            fits = json_object_size(names) == json_object_size(export->columns);
            json_decref(names);
        }
    }
    if (!fits) {
        fprintf(stderr, "quorderctl: a new version of the machine has added attributes during the "
                        "export; run it again.\n");
    }
    return fits ? EXIT_OK : EXIT_ERROR;
}

/* Writes a page. Returns false if the output cannot be written, which main() reports. */
static bool
write_page(struct export *export, const struct qo_result *result)
{
    size_t count = 0;
    const struct qo_order *orders = qo_result_orders(result, &count);
    for (size_t i = 0; i < count; i++) {
        uint64_t before = seen_add(&export->seen, orders[i].id, orders[i].version);
        if (before != 0) {
            /* The order was written before. It has moved if the list now has a later version. */
            export->moved += before != orders[i].version ? 1 : 0;
            continue;
        }
        if (export->ctl->format == FORMAT_TABLE) {
            put_order_row(export, &orders[i]);
        } else {
            put_order_json(export, &orders[i]);
        }
        export->written++;
        export->older += orders[i].machine_version < export->latest_version ? 1 : 0;
    }
    if (export->row.size > 0) {
        (void)fwrite(export->row.data, 1, export->row.size, stdout);
    }
    bool is_written = ctl_flush_output();
    buf_clear(&export->row);
    if (isatty(STDOUT_FILENO) == 0) {
        bulk_progress(&export->progress_us, "%llu orders so far",
                      (unsigned long long)export->written);
    }
    return is_written;
}

static int
write_all(struct export *export, struct filters *filters)
{
    struct ctl *ctl = export->ctl;
    int status = EXIT_OK;
    bool more = true;
    while (more && status == EXIT_OK) {
        struct qo_result *result = filters_fetch(filters);
        status = filters_check_page(filters, result);
        status = status == EXIT_OK ? check_columns(export, result) : status;
        if (status == EXIT_OK) {
            const char *next = qo_result_page(result)->cursor;
            more = write_page(export, result) && next != NULL;
            if (more && export->first_cursor[0] == '\0') {
                (void)snprintf(export->first_cursor, sizeof export->first_cursor, "%s", next);
            }
            if (more) {
                filters_continue(filters, next);
            }
        }
        qo_result_free(result);
    }
    return status == EXIT_OK && export->written == 0 ? filters_check_state(ctl) : status;
}

/* Writes the orders that an export with --newest has missed. Such an export reads a list of orders
 * that is sorted by the time when they entered their state, newest first. An order that changes its
 * state during the export moves to the front of the list, which has already been read, so this
 * function reads the front again. With --match, the list is sorted by time of creation, so no order
 * moves. With --by, an order can move to any place, so a second pass would not help. */
static int
write_moved(struct export *export, struct filters *filters)
{
    struct ctl *ctl = export->ctl;
    if (!filters_are_descending(filters) || ctl->matches_count > 0 || ctl->by != NULL ||
        export->first_cursor[0] == '\0') {
        return EXIT_OK;
    }
    /* A time would not do as the start: an order whose state is renamed moves, but keeps its time.
     */
    (void)qo_request_set_boolean(filters->request, "descending", false);
    filters_continue(filters, export->first_cursor);
    return write_all(export, filters);
}

static void
report_counts(const struct export *export)
{
    fprintf(stderr, "%llu order%s\n", (unsigned long long)export->written,
            export->written == 1 ? "" : "s");
    if (export->ctl->by != NULL) {
        fprintf(stderr,
                "Warning: the export omits orders without `%s`, and can miss orders whose value "
                "changed while it ran.\n",
                export->ctl->by);
    }
    if (export->moved > 0) {
        fprintf(stderr,
                "%llu of them changed during the export; the output shows each one as it was when "
                "the export first read it.\n",
                (unsigned long long)export->moved);
    }
    if (export->older > 0 && export->ctl->format == FORMAT_TABLE) {
        fprintf(stderr,
                "The table does not show the older machine version of %llu of them. For a copy, "
                "use -o jsonl and `order import --keep-versions`.\n",
                (unsigned long long)export->older);
    }
    if (export->unimportable > 0) {
        fprintf(stderr, "An import will refuse %llu of them unless you add placeholders: %s.\n",
                (unsigned long long)export->unimportable, export->unimportable_why);
    }
}

static int
write_export(struct export *export, struct filters *filters)
{
    int status = find_columns(export);
    if (status == EXIT_OK && export->ctl->format == FORMAT_TABLE) {
        put_column_names(export);
    }
    if (status == EXIT_OK) {
        status = write_all(export, filters);
    }
    if (status == EXIT_OK) {
        status = write_moved(export, filters);
    }
    if (status == EXIT_OK && export->ctl->format == FORMAT_JSON) {
        puts(export->written > 0 ? "\n]" : "[]");
    }
    if (status == EXIT_OK && ctl_flush_output()) {
        report_counts(export);
    }
    return status;
}

int
run_order_export(struct ctl *ctl)
{
    struct export export = {.ctl = ctl,
                            .cache = {.ctl = ctl},
                            .columns = json_object(),
                            .personal = json_object(),
                            .renames = json_object(),
                            .omits_personal = ctl->given[KEY_WITHOUT_PERSONAL]};
    struct filters filters;
    ctl->subject_machine = ctl->arguments[0];
    int status = filters_open(&filters, ctl, QO_LIMIT_MAX);
    status = status == EXIT_OK ? write_export(&export, &filters) : status;
    filters_close(&filters);
    json_decref(export.columns);
    json_decref(export.personal);
    json_decref(export.renames);
    json_decref(export.old_names);
    seen_free(&export.seen);
    machine_cache_free(&export.cache);
    buf_free(&export.row);
    return status;
}
