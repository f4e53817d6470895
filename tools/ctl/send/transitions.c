/*
 * Sends each row as one transition with the request id of --request-id-column. See sending.h.
 *
 * A transition has only the event and its attributes. Parameters such as `since` are part of a
 * command's content, so the node would refuse a service that reports the same payment later.
 *
 * Thread: main.
 */
#include <stdlib.h>
#include <string.h>

#include "calls.h"
#include "cli/failures.h"
#include "common/assert.h"
#include "files/lookups.h"
#include "machine/outline.h"
#include "send/sending.h"
#include "send/stored.h"
#include "tools/json.h"

/* If retention may remove an event within this time, its row is not sent again: the node could
 * forget the request id just before the row arrives. */
#define EXPIRY_MARGIN_US (INT64_C(3600) * 1000000)

struct transition {
    struct row *row;
    struct record record; /* The row is refused if this has a problem. */
    /* The version whose attribute names are sent. NULL once the row has its result. */
    const struct machine *names;
    bool adds_immutable; /* The row gives its order an immutable attribute, such as a currency. */
    bool is_replayed;
};

struct transitions {
    struct sending *sending;
    struct transition list[BATCH_ROWS_MAX];
    uint32_t count;
    struct seen ids;      /* The order and request id of each accepted row. */
    struct seen commands; /* The same with its attributes, in a dry run. */
};

/* -- Planning -------------------------------------------------------------------------------- */

static void
reject_reused(struct record *record)
{
    (void)record_reject(record,
                        "order '%s' has used the request id '%s' for another event or other "
                        "values; compare the row with `order history`, and keep its id",
                        record->id, record->request_id);
}

/* The column of the request id may also fill an attribute, which must keep the bank's id. */
static void
reject_undone(const struct row *row, struct record *record)
{
    (void)record_reject(
        record,
        "the event with the request id '%s' was undone (version %llu of order "
        "'%s'); to apply the row after all, keep its cells, add a column with '%.58s.redo', and "
        "send only this row with that column as --request-id-column",
        record->request_id, (unsigned long long)row->use.version, record->id, record->request_id);
}

static void
reject_hidden(const struct row *row, struct record *record)
{
    if (row->use.status == ID_HIDDEN_BY_FORMAT) {
        (void)record_reject(
            record,
            "order '%s' has the request id '%s' in another form, such as with other "
            "leading zeros; use the bank's original file, or if the ids really "
            "differ, send only this row with --assume-new",
            record->id, record->request_id);
        return;
    }
    char time[TIME_TEXT_SIZE] = "";
    const char *cause = "retention may have removed its event";
    if (row->use.status != ID_HIDDEN_BY_RETENTION) {
        time_to_short_text(row->use.at_us, time);
        cause = row->use.status == ID_HIDDEN_BY_IMPORT ? "it was imported at "
                                                       : "it got this event without such an id at ";
    }
    (void)record_reject(record,
                        "order '%s' may already include this row, because %s%s. %s the row against "
                        "your books, and send only the missing rows with --assume-new",
                        record->id, cause, time,
                        row->id.time_us == 0 ? "Add --map COLUMN=entered_at for its date, or check"
                                             : "Check");
}

/* A row needs no state. But a file that has states may mix payments with refunds. */
static void
check_state(const struct sending *sending, struct record *record)
{
    const struct machine *machine = sending->versions.latest;
    int32_t event = machine_event_find(machine, bytes_text(sending->ctl->events[0]));
    bool is_possible = record->state < 0;
    for (uint32_t i = 0; i < machine_ways_count(machine) && !is_possible; i++) {
        struct machine_way way = machine_way(machine, i);
        is_possible = way.event == event && way.to == record->state;
    }
    if (!is_possible) {
        (void)record_reject(record, "`%s` never leads to %.*s; send this row with its own --event",
                            sending->ctl->events[0],
                            BYTES_FORMAT(machine_state_name(machine, (uint16_t)record->state)));
    }
}

static void
plan_transition(struct sending *sending, struct transition *one, json_t *order)
{
    const struct id_use *use = &one->row->use;
    struct record *record = &one->record;
    if (json_is_object(order) && !versions_own(&sending->versions, order)) {
        (void)record_reject(
            record, "order '%s' belongs to another machine; send its rows with --machine %s",
            record->id, json_string_value(json_object_get(order, "machine")));
    } else if (use->status == ID_WITHOUT_ORDER || !json_is_object(order)) {
        (void)record_reject(record, "there is no order '%s'", record->id);
    }
    check_state(sending, record);
    if (record->problem != NULL ||
        !record_convert_money(record, json_object_get(order, "attributes"))) {
        return;
    }
    one->adds_immutable =
        stored_remove_immutable(&sending->versions, sending->ctl->events[0], record, order,
                                use->status == ID_USED ? &use->sent : NULL);
    if (!record_check_sizes(record)) {
        return;
    }
    bool is_expiring = use->at_us <= sending_expired_us(sending) + EXPIRY_MARGIN_US;
    bool is_predicted = use->status == ID_USED && (sending->forecast != NULL || is_expiring);
    if (use->status == ID_UNDONE) {
        reject_undone(one->row, record);
    } else if (use->status == ID_OF_OTHER_EVENT ||
               (is_predicted && use->replay == REPLAY_REFUSED)) {
        reject_reused(record);
    } else if (is_predicted && is_expiring && use->replay == REPLAY_UNKNOWN) {
        (void)record_reject(record,
                            "order '%s' has used the request id '%s', but too long ago to compare "
                            "the values; check them in your books, and delete the row",
                            record->id, record->request_id);
    } else if (is_predicted) {
        one->is_replayed = true;
    } else if (id_is_hidden(use) && !sending->ctl->given[KEY_ASSUME_NEW]) {
        reject_hidden(one->row, record);
    } else {
        one->names = sending->versions.latest;
    }
}

/* `stored` is the row's order in the cluster. */
static const struct transition *
add_transition(struct transitions *batch, struct row *row, json_t *stored)
{
    struct sending *sending = batch->sending;
    struct transition *one = &batch->list[batch->count++];
    json_t *predicted = NULL;
    *one = (struct transition){.row = row, .record = rows_record(&sending->rows, row)};
    if (sending->forecast != NULL && json_is_object(stored)) {
        forecast_note_deadline(sending->forecast, stored);
        predicted = forecast_order(sending->forecast, one->record.id);
    }
    plan_transition(sending, one, predicted != NULL ? predicted : stored);
    json_decref(predicted);
    return one;
}

/* Fills the batch with the rows from `first` on. Returns an exit status. */
static int
plan_transitions(struct transitions *batch, struct row *first)
{
    struct sending *sending = batch->sending;
    const struct row *end = sending->rows.list + sending->rows.count;
    struct row *rows[BATCH_ROWS_MAX];
    uint32_t count = 0;
    size_t bytes = 0;
    /* After a batch that ended early, most orders of a full one would be read in vain. */
    uint32_t limit =
        batch->count > 0 && batch->count < BATCH_ROWS_MAX / 2 ? 2 * batch->count : BATCH_ROWS_MAX;
    int status = first->match == MATCH_UNKNOWN ? sending_look_up(sending, first) : EXIT_OK;
    for (struct row *row = first; row < end && row->match != MATCH_UNKNOWN && count < limit &&
                                  (count == 0 || bytes + row->size <= BATCH_BYTES_MAX);
         row++) {
        rows[count++] = row;
        bytes += row->size;
    }
    json_t *orders = json_array();
    status = status == EXIT_OK ? sending_read_orders(sending, rows, count, orders) : status;
    batch->count = 0;
    for (uint32_t i = 0; i < count && rows[i] < end && status == EXIT_OK; i++) {
        const struct transition *one = add_transition(batch, rows[i], json_array_get(orders, i));
        if (one->adds_immutable && one->record.problem == NULL && rows[i]->next != NULL &&
            rows[i]->next < end) {
            end = rows[i]->next; /* The content of that row depends on the result of this one. */
        }
    }
    json_decref(orders);
    return status;
}

/* -- Results --------------------------------------------------------------------------------- */

enum { KEY_SIZE = (int)QO_ID_MAX + (int)QO_REQUEST_ID_MAX + 2 };

static const char *
format_key(const struct record *record, char out[KEY_SIZE])
{
    (void)snprintf(out, KEY_SIZE, "%s\n%s", record->id, record->request_id);
    return out;
}

static void
count_result(struct transitions *batch, const struct transition *one)
{
    struct sending *sending = batch->sending;
    const struct record *record = &one->record;
    char key[KEY_SIZE];
    if (record->problem != NULL) {
        refused_add(&sending->refused, record);
        return;
    }
    if (seen_add(&batch->ids, format_key(record, key), record->line) != 0) {
        sending_warn(sending, record->line,
                     "an earlier row has the same order and request id; such rows count once");
    }
    if (one->is_replayed) {
        sending->unchanged++;
    } else {
        json_set(sending->events, sending->ctl->events[0], json_natural(++sending->moved));
        sending->assumed += id_is_hidden(&one->row->use) ? 1 : 0;
    }
}

/* -- Sending --------------------------------------------------------------------------------- */

/* Names are part of a command's content, so a request id that was used before a rename is replayed
 * only with the old ones. Returns the next older version with other names for the row, or NULL. */
static const struct machine *
find_older_names(const struct versions *versions, const struct transition *one)
{
    const struct machine *found = NULL;
    json_t *tried = versions_translate(versions, one->names, one->record.attributes);
    for (uint32_t i = machine_version(one->names) - versions->first; i > 0 && found == NULL; i--) {
        json_t *older = versions_translate(versions, versions->list[i - 1], one->record.attributes);
        if (json_object_size(older) == json_object_size(tried) && !json_equal(older, tried)) {
            found = versions->list[i - 1];
        }
        json_decref(older);
    }
    json_decref(tried);
    return found;
}

/* Returns false if the item is neither a receipt nor a refusal. */
static bool
read_item(const struct versions *versions, struct transition *one, const struct qo_item *item)
{
    if (item->outcome == QO_OUTCOME_OK) {
        one->is_replayed = item->receipt->replayed;
        one->names = NULL;
    } else if (item->outcome != QO_OUTCOME_REFUSED) {
        return false;
    } else if (item->failure->code != QO_CODE_REQUEST_ID_REUSED || item->failure->reason != NULL) {
        refused_set_reason(&one->record, item->failure->message);
        one->names = NULL;
    } else {
        one->names = find_older_names(versions, one);
        if (one->names == NULL) {
            reject_reused(&one->record);
        }
    }
    return true;
}

/* Sends the rows without a result in one request, and sets `count_out` to their number. Returns an
 * exit status. */
static int
send_pending(struct transitions *batch, uint32_t *count_out)
{
    static struct qo_operation operations[BATCH_ROWS_MAX];
    struct qo_attributes *attributes[BATCH_ROWS_MAX];
    struct transition *sent[BATCH_ROWS_MAX];
    const struct versions *versions = &batch->sending->versions;
    struct ctl *ctl = batch->sending->ctl;
    uint32_t count = 0;
    for (struct transition *one = batch->list; one < batch->list + batch->count; one++) {
        attributes[count] =
            one->names != NULL ? versions_attributes(versions, one->names, &one->record) : NULL;
        if (attributes[count] != NULL) {
            operations[count] = (struct qo_operation){.method = QO_METHOD_TRANSITION,
                                                      .id = one->record.id,
                                                      .event = ctl->events[0],
                                                      .attributes = attributes[count],
                                                      .request_id = one->record.request_id,
                                                      .actor = ctl->actor,
                                                      .reason = ctl->reason};
            sent[count++] = one;
        } else {
            one->names = NULL;
        }
    }
    *count_out = count;
    if (count == 0) {
        return EXIT_OK;
    }
    struct qo_request request = {
        .method = QO_METHOD_BATCH, .operations = operations, .operations_count = count};
    struct qo_result *result = ctl_call(ctl, &request);
    int status = ctl_check_result(ctl, result);
    size_t items_count = 0;
    const struct qo_item *items = qo_result_items(result, &items_count);
    for (uint32_t i = 0; i < count; i++) {
        if ((i >= items_count || !read_item(versions, sent[i], &items[i])) && status == EXIT_OK) {
            status = EXIT_UNKNOWN;
        }
        qo_attributes_free(attributes[i]);
    }
    qo_result_free(result);
    return status;
}

/* Needs at most one request for each version of the machine. Returns an exit status. */
static int
send_transitions(struct transitions *batch)
{
    int status = EXIT_OK;
    for (uint32_t sent = 1; sent > 0 && status == EXIT_OK;) {
        status = send_pending(batch, &sent);
    }
    for (const struct transition *one = batch->list; one < batch->list + batch->count; one++) {
        if (one->names == NULL) {
            count_result(batch, one);
        }
    }
    return status;
}

/* -- Dry runs -------------------------------------------------------------------------------- */

static json_t *
make_write(const struct ctl *ctl, const struct record *record)
{
    return json_pack("[{s:s,s:s,s:s,s:O,s:o,s:o}]", "op", "transition", "id", record->id, "event",
                     ctl->events[0], "attributes", record->attributes, "actor",
                     json_text(ctl->actor), "reason", json_text(ctl->reason));
}

/* The forecast knows no request ids, so this detects those of earlier rows. Returns an exit
 * status. */
static int
predict_transition(struct transitions *batch, struct transition *one, json_t *write)
{
    struct record *record = &one->record;
    struct prediction prediction = {.status = EXIT_OK};
    struct buf command = {0};
    char key[KEY_SIZE], *values = json_dumps(record->attributes, JSON_COMPACT | JSON_SORT_KEYS);
    buf_format(&command, "%s\n%s", format_key(record, key), values);
    buf_put_u8(&command, '\0');
    if (seen_find(&batch->commands, (const char *)command.data) != 0) {
        one->is_replayed = true;
    } else if (seen_find(&batch->ids, key) != 0) {
        reject_reused(record);
    } else {
        prediction = forecast_decide(batch->sending->forecast, write);
        if (prediction.code == QO_CODE_OK) {
            (void)seen_add(&batch->commands, (const char *)command.data, record->line);
        } else {
            refused_set_reason(record, prediction.message);
        }
    }
    buf_free(&command);
    free(values);
    return prediction.status;
}

/* Like send_transitions(), for a dry run. */
static int
predict_transitions(struct transitions *batch)
{
    const struct transition *end = batch->list + batch->count;
    json_t *writes = json_array();
    for (const struct transition *one = batch->list; one < end; one++) {
        if (one->names != NULL) {
            json_add(writes, make_write(batch->sending->ctl, &one->record));
        }
    }
    int status = forecast_prepare(batch->sending->forecast, writes);
    size_t next = 0;
    for (struct transition *one = batch->list; one < end && status == EXIT_OK; one++) {
        if (one->names != NULL) {
            status = predict_transition(batch, one, json_array_get(writes, next++));
        }
        if (status == EXIT_OK) {
            count_result(batch, one);
        }
    }
    json_decref(writes);
    return status;
}

int
sending_run_transitions(struct sending *sending)
{
    struct transitions *batch = mem_zalloc(sizeof *batch);
    const struct rows *rows = &sending->rows;
    int64_t printed_us = 0;
    int status = lookups_read_clock(sending->ctl, &sending->clock_offset_us);
    batch->sending = sending;
    for (size_t done = 0; done < rows->count && status == EXIT_OK; done += batch->count) {
        bulk_progress(&printed_us, "%zu %%: %zu of %zu rows", done * 100 / rows->count, done,
                      rows->count);
        status = plan_transitions(batch, &rows->list[done]);
        if (status == EXIT_OK) {
            QO_ASSERT(batch->count > 0);
            status =
                sending->forecast != NULL ? predict_transitions(batch) : send_transitions(batch);
        }
        for (uint32_t i = 0; i < batch->count; i++) {
            record_release(&batch->list[i].record);
        }
    }
    seen_free(&batch->ids);
    seen_free(&batch->commands);
    mem_free(batch);
    return status;
}
