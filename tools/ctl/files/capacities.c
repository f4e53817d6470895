/*
 * The command `resource put FILE`. It sets the capacities of the resources in a user's file, such
 * as the stock of a shop.
 *
 * Each row has a kind, a name and a capacity. Sending the same file again has no effect. A row is
 * not sent if its resource has this capacity already (`may_inherit` below is the exception). The
 * whole file is read before anything is sent, because if several rows name the same resource, all
 * of them are rejected. Many requests are in flight at a time; their results are reported in the
 * order of the file. With --book, such rows are added up, and bookings.h sends them.
 *
 * Thread: main. Memory: the file, and about 1 KiB for each row.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "calls.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "cli/repeat.h"
#include "commands.h"
#include "common/assert.h"
#include "ctl.h"
#include "files/bookings.h"
#include "files/capacities.h"
#include "files/new_names.h"
#include "files/reading.h"
#include "files/refused.h"
#include "machines/definitions.h"
#include "tables/operations.h"
#include "tables/records.h"
#include "tables/seen.h"
#include "tools/json.h"
#include "tools/pending.h"
#include "tools/results.h"

enum {
    ROWS_MAX = 200000,       /* An estimate of the number of articles in the largest shops. */
    IN_FLIGHT_MAX = 512,     /* Half of QO_OUTSTANDING_MAX, the limit of a connection. */
    DEADLINE_MS_MIN = 60000, /* Long enough for an election. */
    COMPARED_MAX = (int)QO_IDS_MAX - 1,
};

/* tables/records.h reads files of orders, whose columns are the attributes of a machine. To read a
 * file of resources in the same way, this dummy machine declares the file's columns as its
 * attributes. */
static const char definition[] = "machine: resource\n"
                                 "version: 1\n"
                                 "initial: LISTED\n"
                                 "attributes:\n"
                                 "  kind: {type: string}\n"
                                 "  capacity: {type: integer}\n"
                                 "  expect_capacity: {type: integer}\n"
                                 "states: {LISTED: {final: true}}\n"
                                 "events: {}\n";
static const char *const default_state[] = {"LISTED"};

struct capacity_row {
    struct record record;
    char kind[QO_NAME_MAX + 1];
    const char *name; /* Points into `record`. */
    int64_t capacity;
    int64_t expected; /* The capacity that the resource must have now, or -1 for any. */
    bool is_equal;    /* The resource has this capacity already. */
    /* The resource's current capacity equals the default for its kind (the capacity of the name
     * `*`). So the resource possibly has no capacity of its own, and just inherits the default. To
     * make sure that it gets its own, the row is sent even if `is_equal` is set. */
    bool may_inherit;
    bool is_sent;
    bool is_added; /* An earlier row of the same article includes this quantity. */
    struct pending pending;
};

struct capacity_file {
    struct ctl *ctl;
    struct records *records;
    struct refused_rows refused;
    struct capacity_row *all;
    uint32_t count, capacity;
    uint64_t changed, unchanged;
};

/* -- Reading --------------------------------------------------------------------------------- */

/* Finds the kind of the resource: in the column `kind`, else in the option --kind, else before the
 * slash in a name such as `stock/mug`. */
static void
find_kind(struct capacity_row *row, const char *common_kind)
{
    struct record *record = &row->record;
    const char *kind = json_string_value(json_object_get(record->attributes, "kind"));
    const char *slash = strchr(record->id, '/');
    kind = kind != NULL ? kind : common_kind;
    row->name = record->id;
    size_t size = kind != NULL ? strlen(kind) : slash != NULL ? (size_t)(slash - record->id) : 0;
    if (kind == NULL && size > 0) {
        kind = record->id;
        row->name = slash + 1;
    }
    if (size == 0) {
        (void)record_reject(record, "the kind is missing; --kind KIND sets it for all resources");
    } else if (size > QO_NAME_MAX) {
        (void)record_reject(record, "the kind is longer than %u bytes", QO_NAME_MAX);
    } else if (row->name[0] == '\0') {
        (void)record_reject(record, "the name is missing");
    } else {
        (void)snprintf(row->kind, sizeof row->kind, "%.*s", (int)size, kind);
    }
}

/* Returns the capacity in the column `key`, or -1 if the row has none. Rejects the row if the
 * capacity is out of range. */
static int64_t
find_capacity(struct record *record, const char *key)
{
    json_t *value = json_object_get(record->attributes, key);
    int64_t capacity = value != NULL ? json_integer_value(value) : -1;
    if (value != NULL && (capacity < 0 || capacity > QO_COUNT_MAX)) {
        (void)record_reject(record, "`%s` must be from 0 to %lld, not %lld", key,
                            (long long)QO_COUNT_MAX, (long long)capacity);
    }
    return capacity;
}

/* Finds the kind and the capacities in a row. Rejects a row without a kind or a capacity. */
static void
check_row(struct capacity_row *row, const char *common_kind)
{
    if (row->record.id != NULL) {
        find_kind(row, common_kind);
    }
    row->capacity = find_capacity(&row->record, "capacity");
    row->expected = find_capacity(&row->record, "expect_capacity");
    if (row->capacity < 0) {
        (void)record_reject(&row->record, "the capacity is missing");
    }
}

static void
add_up_rows(struct capacity_row *first, struct capacity_row *row)
{
    if (first->expected >= 0 && row->expected >= 0 && first->expected != row->expected) {
        (void)record_reject(&row->record,
                            "an earlier row of '%s' has a different `expect_capacity`; write the "
                            "capacity of the whole item",
                            row->name);
    } else if (row->capacity > QO_COUNT_MAX - first->capacity) {
        (void)record_reject(&row->record, "the sum of '%s' is too large", row->name);
    } else {
        first->capacity += row->capacity;
        first->expected = first->expected >= 0 ? first->expected : row->expected;
        row->is_added = true;
    }
}

/* If a resource appears in several rows, adds them up for a booking, and otherwise rejects them. */
static void
resolve_repeated(struct capacity_file *file)
{
    struct seen seen = {.count = 0};
    const struct capacity_row *first_added = NULL;
    uint32_t added = 0;
    for (uint32_t i = 0; i < file->count; i++) {
        struct capacity_row *row = &file->all[i];
        char whole[QO_NAME_MAX + QO_ID_MAX + 2];
        if (row->record.problem != NULL) {
            continue;
        }
        (void)snprintf(whole, sizeof whole, "%s/%s", row->kind, row->name);
        uint64_t before = seen_add(&seen, whole, i + 1);
        if (before != 0 && file->ctl->book != NULL) {
            add_up_rows(&file->all[before - 1], row);
            first_added = added++ == 0 ? row : first_added;
        } else if (before != 0) {
            struct capacity_row *both[] = {&file->all[before - 1], row};
            for (size_t j = 0; j < 2; j++) {
                (void)record_reject(&both[j]->record,
                                    "'%s' appears in lines %llu and %llu; write one row for it",
                                    whole, (unsigned long long)both[0]->record.line,
                                    (unsigned long long)both[1]->record.line);
            }
        }
    }
    if (first_added != NULL) {
        fprintf(stderr,
                "Adding %u row%s to an earlier row of the same item, first '%s' in line %llu.\n",
                added, added == 1 ? "" : "s", first_added->name,
                (unsigned long long)first_added->record.line);
    }
    seen_free(&seen);
}

/* A resource has one capacity, so a run for a second location would replace that of the first. */
static void
report_split_resources(const struct capacity_file *file)
{
    const struct record_exclusions *excluded = records_excluded(file->records);
    const char *book = file->ctl->book;
    if (excluded->split > 0 && (book == NULL || strcmp(book, "counted") == 0)) {
        fprintf(stderr,
                "--where excludes other rows of %llu item%s: %.*s. The selected rows replace the "
                "whole capacity. To add up several locations, select them all in a single run with "
                "`--book counted`.\n",
                (unsigned long long)excluded->split, excluded->split == 1 ? "" : "s",
                BYTES_FORMAT(excluded->split_names));
    }
}

/* Reads all rows. Returns an exit status. */
static int
read_capacities(struct capacity_file *file)
{
    const char *path = file->ctl->arguments[0];
    struct record record;
    unsigned long long skipped = 0, first_skipped = 0;
    while (records_next(file->records, &record)) {
        if (record.is_skipped) {
            first_skipped = skipped++ == 0 ? record.line : first_skipped;
            record_release(&record);
            continue;
        }
        if (file->count == ROWS_MAX) {
            record_release(&record);
            fprintf(stderr, "quorderctl: '%s' has more than %d rows; split it.\n", path,
                    (int)ROWS_MAX);
            return EXIT_ERROR;
        }
        if (file->count == file->capacity) {
            file->capacity = 2 * file->capacity + 64;
            file->all = mem_realloc(file->all, file->capacity * sizeof *file->all);
        }
        struct capacity_row *row = &file->all[file->count++];
        *row = (struct capacity_row){.record = record};
        check_row(row, file->ctl->kind);
    }
    const char *failure = records_failure(file->records);
    if (failure != NULL) {
        fprintf(stderr, "quorderctl: '%s' %s. Nothing was changed.\n", path, failure);
        return EXIT_ERROR;
    }
    if (skipped > 0) {
        fprintf(stderr, "Ignoring %llu row%s without a name, first in line %llu.\n", skipped,
                skipped == 1 ? "" : "s", first_skipped);
    }
    resolve_repeated(file);
    report_split_resources(file);
    return EXIT_OK;
}

/* -- Comparing with the cluster -------------------------------------------------------------- */

static int64_t
capacity_at(json_t *resources, uint32_t place)
{
    return json_integer_value(json_object_get(json_array_get(resources, place), "capacity"));
}

/* Returns whether the cluster does not know the kind, or rejects its name as invalid. */
static bool
is_unknown_kind(const struct qo_result *result)
{
    enum qo_code code = qo_result_code(result);
    const struct qo_failure *failure = qo_result_failure(result);
    return code == QO_CODE_NOT_FOUND || (code == QO_CODE_BAD_REQUEST && failure->field != NULL &&
                                         strcmp(failure->field, "kind") == 0);
}

/* Compares rows of one kind with the resources of the cluster. Returns an exit status. */
static int
compare_capacities(struct capacity_file *file, struct capacity_row *const compared[],
                   uint32_t count)
{
    const char *names[QO_IDS_MAX] = {"*"};
    struct ctl *ctl = file->ctl;
    QO_PRE(count > 0 && count <= COMPARED_MAX);
    for (uint32_t i = 0; i < count; i++) {
        names[i + 1] = compared[i]->name;
    }
    struct qo_request *request = qo_request_new("resource.get", QO_EFFECT_NONE);
    (void)qo_request_set_text(request, "kind", compared[0]->kind);
    (void)qo_request_set_texts(request, "names", names, count + 1);
    struct qo_result *result = ctl_call(ctl, request);
    int status = EXIT_OK;
    if (result != NULL && is_unknown_kind(result)) {
        for (uint32_t i = 0; i < count; i++) {
            (void)record_reject(&compared[i]->record, "no machine uses resources of the kind '%s'",
                                compared[i]->kind);
        }
    } else {
        status = ctl_check_result(ctl, result);
    }
    json_t *resources = status == EXIT_OK ? json_of_key(result, "resources") : NULL;
    int64_t of_kind = capacity_at(resources, 0);
    for (uint32_t i = 0; i < count && status == EXIT_OK; i++) {
        int64_t capacity = capacity_at(resources, i + 1);
        compared[i]->is_equal = capacity == compared[i]->capacity;
        compared[i]->may_inherit = capacity == of_kind;
        if (!compared[i]->is_equal && compared[i]->expected >= 0 &&
            compared[i]->expected != capacity) {
            (void)record_reject(&compared[i]->record, "the capacity is %lld, not %lld",
                                (long long)capacity, (long long)compared[i]->expected);
        }
    }
    json_decref(resources);
    qo_result_free(result);
    qo_request_free(request);
    return status;
}

static int
compare_all(struct capacity_file *file)
{
    struct capacity_row *compared[COMPARED_MAX];
    uint32_t count = 0;
    int status = EXIT_OK;
    for (uint32_t i = 0; i < file->count && status == EXIT_OK; i++) {
        struct capacity_row *row = &file->all[i];
        if (row->record.problem != NULL) {
            continue;
        }
        if (count == COMPARED_MAX || (count > 0 && strcmp(compared[0]->kind, row->kind) != 0)) {
            status = compare_capacities(file, compared, count);
            count = 0;
        }
        compared[count++] = row;
    }
    return status == EXIT_OK && count > 0 ? compare_capacities(file, compared, count) : status;
}

static void
report_new_resources(struct capacity_file *file)
{
    json_t *kinds = json_object(), *lines = NULL;
    const char *kind = NULL;
    for (uint32_t i = 0; i < file->count; i++) {
        const struct capacity_row *row = &file->all[i];
        if (row->record.problem == NULL && row->may_inherit) {
            if (json_object_get(kinds, row->kind) == NULL) {
                json_set(kinds, row->kind, json_object());
            }
            json_set(json_object_get(kinds, row->kind), row->name, json_natural(row->record.line));
        }
    }
    json_object_foreach(kinds, kind, lines)
    {
        new_names_report(file->ctl, kind, lines);
    }
    json_decref(kinds);
}

/* -- Sending --------------------------------------------------------------------------------- */

static void
send_capacity(struct capacity_file *file, struct capacity_row *row)
{
    struct ctl *ctl = file->ctl;
    struct qo_request *request = qo_request_new("resource.put", QO_EFFECT_WRITE);
    request->node = ctl->node;
    request->trace = ctl->trace;
    request->deadline_ms = ctl->timeout_ms > DEADLINE_MS_MIN ? ctl->timeout_ms : DEADLINE_MS_MIN;
    (void)qo_request_set_text(request, "kind", row->kind);
    (void)qo_request_set_text(request, "name", row->name);
    (void)qo_request_set_integer(request, "capacity", row->capacity);
    if (row->expected >= 0 && !row->is_equal) {
        (void)qo_request_set_integer(request, "expect_capacity", row->expected);
    }
    enum qo_code code = qo_call_async(ctl->client, request, pending_complete, &row->pending);
    row->is_sent = code == QO_CODE_OK;
    if (!row->is_sent) {
        (void)record_reject(&row->record, "the request cannot be sent: %s", qo_code_name(code));
    }
    qo_request_free(request);
}

/* Handles the result of a row's request: counts the row if it changed a capacity, and rejects it if
 * the cluster refused it. Returns EXIT_OK, unless the request failed for another reason, such as a
 * timeout. */
static int
handle_result(struct capacity_file *file, struct capacity_row *row, const struct qo_result *result)
{
    enum qo_outcome outcome = qo_result_outcome(result);
    if (outcome == QO_OUTCOME_OK) {
        file->changed += row->is_equal ? 0 : 1;
        return EXIT_OK;
    }
    const struct qo_failure *failure = qo_result_failure(result);
    if (outcome == QO_OUTCOME_REFUSED) {
        json_t *message = operations_shorten(failure->message);
        const char *text = json_string_value(message);
        size_t size = strlen(text);
        (void)record_reject(&row->record, "%.*s",
                            (int)(size > 0 && text[size - 1] == '.' ? size - 1 : size), text);
        json_decref(message);
        return EXIT_OK;
    }
    fprintf(stderr,
            "quorderctl: stopped at line %llu: %s: %s\n"
            "Fix the error, then run the command again to continue; capacities that are already "
            "set do not change.\n",
            (unsigned long long)row->record.line, qo_code_name(failure->code), failure->message);
    return ctl_exit_status(outcome, failure->code);
}

/* Waits for the row's request, if it has one, and reports a refused row. */
static int
finish_row(struct capacity_file *file, struct capacity_row *row)
{
    int status = EXIT_OK;
    if (row->is_sent) {
        struct qo_result *result = pending_wait(&row->pending);
        status = handle_result(file, row, result);
        qo_result_free(result);
    }
    if (row->record.problem != NULL) {
        refused_add(&file->refused, &row->record);
    }
    return status;
}

/* Sends all rows that change something. After a failure, sends no more rows, but still waits for
 * the requests in flight. */
static int
send_capacities(struct capacity_file *file)
{
    int status = EXIT_OK;
    uint32_t finished = 0, next = 0;
    while (next < file->count && status == EXIT_OK) {
        struct capacity_row *row = &file->all[next++];
        bool is_valid = row->record.problem == NULL;
        file->unchanged += is_valid && row->is_equal ? 1 : 0;
        if (is_valid && file->ctl->dry_run) {
            file->changed += row->is_equal ? 0 : 1;
        } else if (is_valid && (!row->is_equal || row->may_inherit)) {
            send_capacity(file, row);
        }
        if (next - finished == IN_FLIGHT_MAX) {
            status = finish_row(file, &file->all[finished++]);
        }
    }
    while (finished < next) {
        int last = finish_row(file, &file->all[finished++]);
        status = status == EXIT_OK ? last : status;
    }
    return status;
}

/* -- Booking --------------------------------------------------------------------------------- */

static void
check_booked_row(struct capacity_row *row, const char *kind)
{
    if (strcmp(row->kind, kind) != 0) {
        (void)record_reject(&row->record, "the kind is '%s', but a booking has only the kind '%s'",
                            row->kind, kind);
    } else if (strcmp(row->name, "*") == 0) {
        (void)record_reject(&row->record, "the default `*` cannot be booked");
    }
}

/* Books nothing if a row is invalid, so that the corrected file can have the same --id. */
static int
book_rows(struct capacity_file *file)
{
    struct article *articles = mem_zalloc((file->count + 1) * sizeof *articles);
    const char *kind = NULL;
    bool has_unnamed = false;
    uint32_t count = 0;
    for (uint32_t i = 0; i < file->count; i++) {
        struct capacity_row *row = &file->all[i];
        if (row->record.problem == NULL) {
            kind = kind != NULL ? kind : row->kind;
            check_booked_row(row, kind);
        }
        if (row->record.problem != NULL) {
            refused_add(&file->refused, &row->record);
            has_unnamed = has_unnamed || row->record.id == NULL;
        } else if (!row->is_added && bookings_include(file->ctl, row->capacity)) {
            articles[count++] =
                (struct article){row->name, row->capacity, row->expected, row->record.line};
        }
    }
    int status = EXIT_ERROR;
    if (file->refused.skips.count > 0) {
        fprintf(stderr,
                "quorderctl: nothing was booked. Correct these rows, and send the whole "
                "file again with the same --id.\n%s",
                has_unnamed ? "To skip rows without a name, write --map 'COLUMN=name?'.\n" : "");
    } else {
        status = bookings_send(file->ctl, file->records, kind != NULL ? kind : "", articles, count);
    }
    mem_free(articles);
    return status;
}

/* -- The command ----------------------------------------------------------------------------- */

static void
print_sums(const struct capacity_file *file)
{
    const struct ctl *ctl = file->ctl;
    if (ctl->format != FORMAT_TABLE) {
        json_t *sums = json_object();
        json_set(sums, "resources", json_natural(file->count));
        json_set(sums, "changed", json_natural(file->changed));
        json_set(sums, "unchanged", json_natural(file->unchanged));
        json_set(sums, "refused", json_natural(file->refused.skips.count));
        json_set(sums, "dry_run", json_boolean(ctl->dry_run));
        reading_add_excluded(ctl, file->records, sums);
        ctl_print_json(ctl, sums);
        json_decref(sums);
        return;
    }
    printf("%u resource%s: %llu %s, %llu unchanged, %llu refused", file->count,
           file->count == 1 ? "" : "s", (unsigned long long)file->changed,
           ctl->dry_run ? "would change" : "changed", (unsigned long long)file->unchanged,
           (unsigned long long)file->refused.skips.count);
    reading_end_summary(ctl, file->records);
    if (file->refused.skips.file != NULL && file->refused.skips.count > 0) {
        struct buf again = {0};
        repeat_put_import(ctl, &again);
        printf("Correct the refused rows in %s, then send that file:\n  %.*s\n", ctl->refused_path,
               BYTES_FORMAT(again));
        buf_free(&again);
    }
}

static int
set_capacities(struct capacity_file *file)
{
    int status = compare_all(file);
    if (status == EXIT_OK) {
        report_new_resources(file);
        status = send_capacities(file);
        print_sums(file);
    }
    return status;
}

/* Opens the file, reads it, and sends it. Returns an exit status. */
static int
put_file(struct capacity_file *file, const struct machine *machine,
         const struct record_options *options)
{
    struct ctl *ctl = file->ctl;
    file->records = records_open(options);
    int status = file->records != NULL ? records_begin(file->records, machine) : EXIT_ERROR;
    if (status == EXIT_OK && !refused_open(&file->refused, ctl, file->records, options->path)) {
        status = EXIT_ERROR;
    }
    if (status == EXIT_OK) {
        status = read_capacities(file);
    }
    if (status == EXIT_OK) {
        status = ctl->book != NULL ? book_rows(file) : set_capacities(file);
    }
    if (!refused_close(&file->refused) && status == EXIT_OK) {
        status = EXIT_ERROR;
    }
    return status == EXIT_OK && file->refused.skips.count > 0 ? EXIT_ERROR : status;
}

int
capacities_put(struct ctl *ctl)
{
    struct capacity_file file = {.ctl = ctl};
    struct record_options options = reading_options(ctl);
    options.states = default_state;
    options.states_count = 1;
    options.rows_are_steps = options.rows_are_resources = true;
    if (!records_check_wheres(&options)) {
        return EXIT_USAGE;
    }
    struct machine_findings findings;
    struct machine *machine = definition_open(bytes_text(definition), NULL, &findings);
    QO_ASSERT(machine != NULL);
    int status = put_file(&file, machine, &options);
    for (uint32_t i = 0; i < file.count; i++) {
        record_release(&file.all[i].record);
    }
    mem_free(file.all);
    records_close(file.records);
    machine_close(machine);
    return status;
}
