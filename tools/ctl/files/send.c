/*
 * The command `order send`. It moves existing orders to the states that are listed in a user's
 * file, such as a carrier's list of shipments.
 *
 * Each row names an order and the state that it has reached. The command sends the event that leads
 * there from the order's present state, with the attributes of the row. An order does not change if
 * it is in the state already, or has passed it and cannot return. So the same file can be sent
 * again, and a later file can repeat its rows. The rows are processed in batches of up to
 * QO_IDS_MAX. A batch never contains two rows of the same order. A dry run passes the events to a
 * local simulation (forecast.h) instead of the cluster.
 *
 * Thread: main.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "calls.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "commands.h"
#include "common/assert.h"
#include "common/level.h"
#include "ctl.h"
#include "files/forecast.h"
#include "files/refused.h"
#include "machines/cache.h"
#include "tables/plan.h"
#include "tables/records.h"
#include "tables/seen.h"
#include "tools/json.h"
#include "tools/results.h"
#include "tools/text.h"

/* The maximum size, as JSON, of the attributes in one batch. It is well below the limit of a
 * message, because `1.0,` has 4 bytes in JSON but 9 in MessagePack, and rows have other fields. */
enum { BATCH_BYTES_MAX = (int)QO_MESSAGE_MAX / 4 };

struct row {
    struct record record;
    char event[QO_NAME_MAX + 1];
    char from[QO_NAME_MAX + 1]; /* In another state, the event could lead somewhere else. */
    int64_t since_us;           /* When the order entered the state of the row, or 0 for now. */
    bool is_early;              /* `since_us` is before the order entered its present state. */
    struct qo_attributes *attributes; /* NULL if no event is sent for this row. */
};

struct sending {
    struct ctl *ctl;
    struct machine_cache cache;
    struct records *records;
    const struct machine *machine;
    json_t *actor; /* The actor that the conditions of events see; a string or null. */
    struct refused_rows refused;
    struct forecast *forecast;  /* NULL unless this is a dry run. */
    struct seen forecast_steps; /* In a dry run: the step_key() of each row that can be moved. */
    struct seen warnings;       /* The choices between events that have been reported. */
    json_t *events;             /* The number of moved rows, by event. */
    struct row rows[QO_IDS_MAX];
    uint32_t count;
    size_t bytes; /* The size of the attributes of `rows`, as JSON. */
    uint64_t total, moved, unchanged;
    uint64_t early;                /* Moved rows with `is_early`. */
    int64_t level;                 /* The cluster's feature level, or 0 if it is not known yet. */
    bool has_created, has_entered; /* A row has had this time. */
};

struct step_key {
    char text[sizeof "65535/" + QO_ID_MAX];
};

static struct step_key
step_key(const struct record *record)
{
    struct step_key key;
    (void)snprintf(key.text, sizeof key.text, "%u/%s", (uint16_t)record->state, record->id);
    return key;
}

/* Returns whether the order was in the row's state earlier. Checks only the newest QO_LIMIT_MAX
 * events of its history. */
static bool
has_passed(const struct sending *sending, const struct record *record, struct bytes state)
{
    if (seen_find(&sending->forecast_steps, step_key(record).text) != 0) {
        return true;
    }
    struct qo_request request = {
        .method = QO_METHOD_HISTORY, .id = record->id, .descending = true, .limit = QO_LIMIT_MAX};
    struct qo_result *result = ctl_look_up(sending->ctl, &request);
    size_t count = 0;
    const struct qo_event *events = result != NULL ? qo_result_events(result, &count) : NULL;
    bool passed = false;
    for (size_t i = 0; i < count && !passed; i++) {
        passed = bytes_equal(bytes_text(events[i].to), state);
    }
    qo_result_free(result);
    return passed;
}

static int64_t
cluster_level(struct sending *sending)
{
    if (sending->level == 0) {
        struct qo_request request = {.method = QO_METHOD_STATUS};
        struct qo_result *result = ctl_look_up(sending->ctl, &request);
        sending->level = result != NULL ? ctl_confirm_level(sending->ctl, result) : LEVEL_NEWEST;
        qo_result_free(result);
    }
    return sending->level;
}

/* Prints the times of the file that have not been stored. */
static void
report_times(struct sending *sending)
{
    if (sending->has_created) {
        fprintf(stderr, "Ignoring `created_at`, which an event cannot change.\n");
    }
    if (sending->has_entered && cluster_level(sending) < FEATURE_IMPORTED_TIMES) {
        fprintf(stderr, "Ignoring `entered_at`: this cluster accepts it only after `quorderctl "
                        "cluster upgrade`.\n");
    }
    if (sending->early > 0) {
        fprintf(stderr,
                "In %llu row%s, `entered_at` is before the order entered its previous state, whose "
                "time is stored instead.\n",
                (unsigned long long)sending->early, sending->early == 1 ? "" : "s");
    }
}

static bool
is_event_allowed(const struct ctl *ctl, struct bytes event)
{
    for (uint32_t i = 0; i < ctl->events_count; i++) {
        if (bytes_equal(event, bytes_text(ctl->events[i]))) {
            return true;
        }
    }
    return ctl->events_count == 0;
}

/* Returns the first event by name that leads the order to `wanted`, or -1. Warns once of each
 * choice, because the events may differ in their effects, such as a refund. */
static int32_t
choose_event(struct sending *sending, const struct machine *machine, const struct record *record,
             json_t *order, struct bytes wanted)
{
    uint16_t events[QO_EVENTS_MAX];
    const char *state = json_string_value(json_object_get(order, "state"));
    uint32_t found =
        plan_events(machine, bytes_text(state), wanted, json_object_get(order, "attributes"),
                    record->attributes, record->id, json_string_value(sending->actor), events);
    uint32_t count = 0;
    for (uint32_t i = 0; i < found; i++) {
        if (is_event_allowed(sending->ctl, machine_event_name(machine, events[i]))) {
            events[count++] = events[i];
        }
    }
    if (count > 1) {
        struct buf choice = {0};
        text_format(&choice, "from %s to %.*s", state, BYTES_FORMAT(wanted));
        for (uint32_t i = 0; i < count; i++) {
            text_format(&choice, "%s `%.*s`",
                        i == 0   ? "; using"
                        : i == 1 ? ", not"
                                 : " or",
                        BYTES_FORMAT(machine_event_name(machine, events[i])));
        }
        buf_put_u8(&choice, '\0');
        if (seen_add(&sending->warnings, (const char *)choice.data, record->line) == 0) {
            fprintf(stderr, "line %llu: warning: several events lead %s. Choose with --event.\n",
                    (unsigned long long)record->line, (const char *)choice.data);
        }
        buf_free(&choice);
    }
    return count > 0 ? events[0] : -1;
}

static void
reject_without_event(const struct ctl *ctl, const struct machine *machine, struct record *record,
                     const char *state, struct bytes wanted)
{
    for (uint32_t i = 0; i < ctl->events_count; i++) {
        if (machine_event_find(machine, bytes_text(ctl->events[i])) < 0) {
            (void)record_reject(record, "version %u of '%.*s' has no event `%s`; correct --event",
                                machine_version(machine), BYTES_FORMAT(machine_name(machine)),
                                ctl->events[i]);
        }
    }
    (void)record_reject(record, "no %s leads from %s to %.*s with these attributes",
                        ctl->events_count > 0 ? "--event" : "event", state, BYTES_FORMAT(wanted));
}

/* Finds the event that brings the order into the state of its row. `order` is JSON null if the
 * order does not exist. */
static void
plan_row(struct sending *sending, struct row *row, json_t *order)
{
    struct record *record = &row->record;
    char why[PLAN_WHY_SIZE];
    struct bytes wanted = machine_state_name(sending->machine, (uint16_t)record->state);
    const char *name = json_string_value(json_object_get(order, "machine"));
    const char *state = json_string_value(json_object_get(order, "state"));
    if (name == NULL || !bytes_equal(bytes_text(name), machine_name(sending->machine))) {
        (void)record_reject(record, "there is no order '%s' of this machine", record->id);
        return;
    }
    if (bytes_equal(bytes_text(state), wanted)) {
        sending->unchanged++;
        return;
    }
    const struct machine *machine =
        machine_cache_get(&sending->cache, name,
                          (uint64_t)json_integer_value(json_object_get(order, "machine_version")));
    if (machine == NULL) {
        (void)record_reject(record, "the machine of order '%s' cannot be read", record->id);
        return;
    }
    if (!record_convert_money(record, json_object_get(order, "attributes"))) {
        return;
    }
    int32_t event = choose_event(sending, machine, record, order, wanted);
    if (event < 0) {
        if (has_passed(sending, record, wanted)) {
            sending->unchanged++;
        } else {
            reject_without_event(sending->ctl, machine, record, state, wanted);
        }
    } else {
        struct plan_step step = {.event = event};
        memset(&step.brings, 0xff, sizeof step.brings);
        row->since_us = record->entered_us > 0 && cluster_level(sending) >= FEATURE_IMPORTED_TIMES
                            ? record->entered_us
                            : 0;
        row->is_early =
            record->entered_us != 0 && cluster_level(sending) >= FEATURE_IMPORTED_TIMES &&
            record->entered_us < json_integer_value(json_object_get(order, "entered_at"));
        row->attributes =
            plan_step_attributes(machine, &step, record->attributes, row->since_us, why);
        (void)snprintf(row->event, sizeof row->event, "%.*s",
                       BYTES_FORMAT(machine_event_name(machine, (uint16_t)event)));
        (void)snprintf(row->from, sizeof row->from, "%s", state);
        if (row->attributes == NULL) {
            (void)record_reject(record, "%s", why);
        }
    }
}

/* Reads the orders that the rows name, and finds the event for each. Returns an exit status. */
static int
plan_rows(struct sending *sending)
{
    const char *ids[QO_IDS_MAX];
    struct row *rows[QO_IDS_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < sending->count; i++) {
        if (sending->rows[i].record.problem == NULL) {
            ids[count] = sending->rows[i].record.id;
            rows[count++] = &sending->rows[i];
        }
    }
    for (uint32_t done = 0; done < count;) {
        struct qo_request request = {
            .method = QO_METHOD_GET_MANY, .ids = ids + done, .ids_count = count - done};
        struct qo_result *result = ctl_call(sending->ctl, &request);
        int status = ctl_check_result(sending->ctl, result);
        size_t got = 0;
        const struct qo_order *orders = status == EXIT_OK ? qo_result_orders(result, &got) : NULL;
        for (size_t i = 0; i < got; i++) {
            /* In a dry run, earlier rows have changed the order only in the forecast. */
            json_t *order =
                sending->forecast != NULL ? forecast_order(sending->forecast, ids[done + i]) : NULL;
            order = order != NULL ? order : json_of_order(&orders[i]);
            plan_row(sending, rows[done + i], order);
            json_decref(order);
        }
        qo_result_free(result);
        if (status != EXIT_OK || got == 0) {
            return status != EXIT_OK ? status : EXIT_ERROR;
        }
        done += (uint32_t)got;
    }
    return EXIT_OK;
}

static void
count_moved(struct sending *sending, const struct row *row)
{
    json_int_t before = json_integer_value(json_object_get(sending->events, row->event));
    json_set(sending->events, row->event, json_integer(before + 1));
    sending->moved++;
    sending->early += row->is_early ? 1 : 0;
}

/* Counts or rejects a row. A row without a final answer is neither moved nor refused. */
static void
handle_item(struct sending *sending, struct row *row, const struct qo_item *item)
{
    if (item->outcome == QO_OUTCOME_OK) {
        count_moved(sending, row);
    } else if (item->outcome == QO_OUTCOME_REFUSED) {
        refused_set_reason(&row->record, item->failure->message);
    }
}

/* Predicts the results of the rows' events. Returns an exit status. */
static int
try_rows(struct sending *sending, struct row **rows, uint32_t count)
{
    json_t *writes = json_array();
    for (uint32_t i = 0; i < count; i++) {
        json_add(writes, json_pack("[{s:s,s:s,s:s,s:s,s:O,s:o,s:o}]", "op", "transition", "id",
                                   rows[i]->record.id, "event", rows[i]->event, "expect_state",
                                   rows[i]->from, "attributes", rows[i]->record.attributes, "actor",
                                   json_text(sending->ctl->actor), "reason",
                                   json_text(sending->ctl->reason)));
        if (rows[i]->since_us != 0) {
            json_set(json_array_get(json_array_get(writes, i), 0), "since",
                     json_integer(rows[i]->since_us));
        }
    }
    int status = forecast_prepare(sending->forecast, writes);
    for (uint32_t i = 0; i < count && status == EXIT_OK; i++) {
        const struct prediction prediction =
            forecast_decide(sending->forecast, json_array_get(writes, i));
        status = prediction.status;
        if (prediction.code != QO_CODE_OK) {
            refused_set_reason(&rows[i]->record, prediction.message);
        } else if (status == EXIT_OK) {
            count_moved(sending, rows[i]);
            (void)seen_add(&sending->forecast_steps, step_key(&rows[i]->record).text, 1);
        }
    }
    json_decref(writes);
    return status;
}

/* Sends the events of all rows. Returns an exit status. */
static int
send_rows(struct sending *sending)
{
    static struct qo_operation operations[QO_IDS_MAX];
    struct row *rows[QO_IDS_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < sending->count; i++) {
        struct row *row = &sending->rows[i];
        if (row->attributes != NULL) {
            rows[count] = row;
            operations[count++] = (struct qo_operation){.method = QO_METHOD_TRANSITION,
                                                        .id = row->record.id,
                                                        .event = row->event,
                                                        .expect_state = row->from,
                                                        .attributes = row->attributes,
                                                        .actor = sending->ctl->actor,
                                                        .reason = sending->ctl->reason};
        }
    }
    if (count == 0) {
        return EXIT_OK;
    }
    if (sending->ctl->dry_run) {
        return try_rows(sending, rows, count);
    }
    struct qo_request request = {
        .method = QO_METHOD_BATCH, .operations = operations, .operations_count = count};
    struct qo_result *result = ctl_call(sending->ctl, &request);
    int status = ctl_check_result(sending->ctl, result);
    size_t items_count = 0;
    const struct qo_item *items = qo_result_items(result, &items_count);
    QO_ASSERT(items_count <= count);
    for (size_t i = 0; i < items_count; i++) {
        handle_item(sending, rows[i], &items[i]);
    }
    qo_result_free(result);
    return status;
}

/* Moves the orders of the rows that have been read, and reports the rows that were refused. */
static int
finish_rows(struct sending *sending)
{
    int status = plan_rows(sending);
    status = status == EXIT_OK ? send_rows(sending) : status;
    for (uint32_t i = 0; i < sending->count; i++) {
        struct row *row = &sending->rows[i];
        if (row->record.problem != NULL) {
            refused_add(&sending->refused, &row->record);
        }
        qo_attributes_free(row->attributes);
        record_release(&row->record);
        *row = (struct row){.attributes = NULL};
    }
    sending->count = 0;
    sending->bytes = 0;
    return status;
}

static bool
has_order(const struct sending *sending, const char *id)
{
    for (uint32_t i = 0; i < sending->count; i++) {
        const char *other = sending->rows[i].record.id;
        if (id != NULL && other != NULL && strcmp(id, other) == 0) {
            return true;
        }
    }
    return false;
}

static int
send_file(struct sending *sending)
{
    int status = EXIT_OK;
    struct record record;
    while (records_next(sending->records, &record)) {
        size_t size = json_dumpb(record.attributes, NULL, 0, JSON_COMPACT);
        if (sending->count == QO_IDS_MAX || sending->bytes + size > BATCH_BYTES_MAX ||
            has_order(sending, record.id)) {
            status = finish_rows(sending);
        }
        if (status != EXIT_OK) { /* This row could overtake an earlier one of the same order. */
            record_release(&record);
            return status;
        }
        sending->total++;
        sending->has_created = sending->has_created || record.created_us != 0;
        sending->has_entered = sending->has_entered || record.entered_us != 0;
        sending->rows[sending->count++].record = record;
        sending->bytes += size;
    }
    status = finish_rows(sending);
    const char *failure = records_failure(sending->records);
    if (failure != NULL) {
        fprintf(stderr, "quorderctl: '%s' %s.\n", sending->ctl->arguments[0], failure);
    }
    return status == EXIT_OK && failure != NULL ? EXIT_ERROR : status;
}

static void
print_sums(const struct sending *sending)
{
    const struct ctl *ctl = sending->ctl;
    if (ctl->format != FORMAT_TABLE) {
        json_t *sums = json_object();
        json_set(sums, "rows", json_natural(sending->total));
        json_set(sums, "moved", json_natural(sending->moved));
        json_set(sums, "unchanged", json_natural(sending->unchanged));
        json_set(sums, "refused", json_natural(sending->refused.skips.count));
        json_set(sums, "events", json_incref(sending->events));
        json_set(sums, "dry_run", json_boolean(ctl->dry_run));
        ctl_print_json(ctl, sums);
        json_decref(sums);
        return;
    }
    printf("%llu row%s: %llu %s, %llu in or past that state already, %llu refused\n",
           (unsigned long long)sending->total, sending->total == 1 ? "" : "s",
           (unsigned long long)sending->moved, ctl->dry_run ? "can be moved" : "moved",
           (unsigned long long)sending->unchanged,
           (unsigned long long)sending->refused.skips.count);
    const char *event = NULL;
    json_t *count = NULL;
    json_object_foreach(sending->events, event, count)
    {
        printf("  %lld by the event `%s`\n", (long long)json_integer_value(count), event);
    }
}

/* Finds the machine of the order in the first row. `out` gets its name, or "" if there is no such
 * order. Returns an exit status. */
static int
find_machine_name(struct sending *sending, char out[QO_NAME_MAX + 1])
{
    char id[QO_ID_MAX + 1];
    const char *const ids[] = {id};
    struct qo_request request = {.method = QO_METHOD_GET_MANY, .ids = ids, .ids_count = 1};
    size_t count = 0;
    records_first_id(sending->records, id);
    out[0] = '\0';
    if (id[0] == '\0') {
        return EXIT_OK;
    }
    struct qo_result *result = ctl_call(sending->ctl, &request);
    int status = ctl_check_result(sending->ctl, result);
    const struct qo_order *orders = status == EXIT_OK ? qo_result_orders(result, &count) : NULL;
    bool is_found = orders != NULL && count > 0 && orders[0].id != NULL;
    (void)snprintf(out, QO_NAME_MAX + 1, "%s", is_found ? orders[0].machine : "");
    qo_result_free(result);
    return status;
}

static int
open_rows(struct sending *sending, const struct record_options *options)
{
    struct ctl *ctl = sending->ctl;
    char found[QO_NAME_MAX + 1];
    sending->records = records_open(options);
    if (sending->records == NULL) {
        return EXIT_ERROR;
    }
    const char *name =
        ctl->machines_count > 0 ? ctl->machines[0] : records_machine_name(sending->records);
    int status = EXIT_OK;
    if (name[0] == '\0') {
        status = find_machine_name(sending, found);
        if (status != EXIT_OK) {
            return status;
        }
        name = found;
    }
    if (name[0] == '\0') {
        fprintf(stderr,
                "quorderctl: '%s' does not name the machine of its orders, and the first one does "
                "not exist; add --machine NAME.\n",
                options->path);
        return EXIT_USAGE;
    }
    sending->machine = machine_cache_get(&sending->cache, name, 0);
    status = sending->machine != NULL ? records_begin(sending->records, sending->machine)
                                      : ctl_report_machine(ctl, name, 0);
    return status == EXIT_OK &&
                   !refused_open(&sending->refused, ctl, sending->records, options->path)
               ? EXIT_ERROR
               : status;
}

/* Like a node, uses the principal if the user has not given an actor. Returns an exit status. */
static int
find_actor(struct sending *sending)
{
    if (sending->ctl->actor != NULL) {
        sending->actor = json_text(sending->ctl->actor);
        return EXIT_OK;
    }
    struct qo_request request = {.method = QO_METHOD_HELLO};
    struct qo_result *hello = ctl_call(sending->ctl, &request);
    int status = ctl_check_result(sending->ctl, hello);
    sending->actor = status == EXIT_OK ? json_of_key(hello, "principal") : NULL;
    qo_result_free(hello);
    return status;
}

/* Like send_file(), for a dry run. */
static int
try_file(struct sending *sending)
{
    sending->forecast = forecast_open(sending->ctl, cluster_level(sending));
    int status = send_file(sending);
    forecast_print_gaps(sending->forecast);
    forecast_close(sending->forecast);
    seen_free(&sending->forecast_steps);
    return status;
}

int
run_order_send(struct ctl *ctl)
{
    struct sending *sending = mem_zalloc(sizeof *sending);
    const struct record_options options = {.program = "quorderctl",
                                           .path = ctl->arguments[0],
                                           .encoding = ctl->encoding,
                                           .decimal_mark = ctl->decimal_mark,
                                           .date_order = (enum date_order)ctl->date_order,
                                           .maps = ctl->maps,
                                           .states = ctl->states,
                                           .maps_count = ctl->maps_count,
                                           .states_count = ctl->states_count,
                                           .rows_are_steps = true};
    if (ctl->dry_run) {
        forecast_limit_log();
    }
    sending->ctl = ctl;
    sending->events = json_object();
    sending->cache.ctl = ctl;
    int status = open_rows(sending, &options);
    status = status == EXIT_OK ? find_actor(sending) : status;
    if (status == EXIT_OK) {
        status = ctl->dry_run ? try_file(sending) : send_file(sending);
        report_times(sending);
        print_sums(sending);
    }
    if (!refused_close(&sending->refused) && status == EXIT_OK) {
        status = EXIT_ERROR;
    }
    status = status == EXIT_OK && sending->refused.skips.count > 0 ? EXIT_ERROR : status;
    records_close(sending->records);
    json_decref(sending->actor);
    json_decref(sending->events);
    seen_free(&sending->warnings);
    machine_cache_free(&sending->cache);
    mem_free(sending);
    return status;
}
