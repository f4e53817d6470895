/*
 * Creates an order for each row, with --event create. See sending.h.
 *
 * The command has the same content and request id as that of a webhook handler, so the second of
 * them is a retry. Imported orders do not have that request id, and retention removes it, so the
 * values of existing orders are compared here.
 *
 * Thread: main.
 */
#include <string.h>

#include "calls.h"
#include "cli/failures.h"
#include "common/assert.h"
#include "machine/outline.h"
#include "send/sending.h"
#include "send/stored.h"
#include "tools/json.h"
#include "tools/text.h"

#define WEBHOOK_REQUEST_ID "webhook"

struct creation {
    struct row *row;
    struct record record; /* The row is refused if this has a problem. */
    enum { CREATION_PENDING, CREATION_SENT, CREATION_EXISTS } result;
};

struct creations {
    struct sending *sending;
    char machine[QO_NAME_MAX + 1];
    struct creation list[BATCH_ROWS_MAX];
    uint32_t count;
    struct seen ids; /* The orders of accepted rows. */
};

static bool
is_pending(const struct creation *one)
{
    return one->result == CREATION_PENDING && one->record.problem == NULL;
}

/* -- Existing orders ------------------------------------------------------------------------- */

static bool
has_string(json_t *object, const char *key, const char *expected)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL && strcmp(text, expected) == 0;
}

/* Staff may have corrected or erased a value since the order was created. */
static bool
had_values(const struct versions *versions, const struct record *record, json_t *order,
           json_t *history)
{
    json_t *first = json_array_get(history, 0);
    bool is_erased = false;
    for (size_t i = 0; i < json_array_size(history); i++) {
        is_erased = is_erased || has_string(json_array_get(history, i), "event", "@forget");
    }
    return stored_find_difference(versions, record, order, is_erased) < 0 ||
           (json_integer_at(first, "version") == 1 &&
            stored_find_difference(versions, record, first, is_erased) < 0);
}

/* Reports whether `order undo` has ended the order, and no amendment has revived it. */
static bool
is_undone(json_t *history)
{
    json_t *first = json_array_get(history, 0);
    for (size_t i = json_array_size(history); i > 0; i--) {
        json_t *event = json_array_get(history, i - 1);
        json_int_t undoes = json_integer_at(event, "undoes");
        if (!json_equal(json_object_get(event, "from"), json_object_get(event, "to"))) {
            return undoes != 0 && json_integer_at(first, "version") == 1 &&
                   undoes <= json_integer_at(first, "seq");
        }
    }
    return false;
}

static void
reject_undone_creation(struct record *record)
{
    struct buf id = {0};
    text_quote(&id, record->id);
    (void)record_reject(record,
                        "the creation of this order was undone; if the row is right, revive it "
                        "with `order amend %.*s --state STATE --reason TEXT`",
                        BYTES_FORMAT(id));
    buf_free(&id);
}

static bool
needs_history(const struct versions *versions, const struct record *record, json_t *order)
{
    return versions_own(versions, order) &&
           (json_is_true(json_object_get(order, "final")) ||
            stored_find_difference(versions, record, order, false) >= 0);
}

/* Counts the row as already sent, or rejects it. With `may_retry`, a row stays pending if the node
 * knows its request id: `set` may have overwritten the values. `history` may be NULL. */
static void
compare_with_order(const struct versions *versions, struct creation *one, json_t *order,
                   json_t *history, bool may_retry)
{
    struct record *record = &one->record;
    if (!versions_own(versions, order)) {
        (void)record_reject(record,
                            "the id '%s' belongs to an order of machine '%s'; check --machine and "
                            "the column of the id",
                            record->id, json_string_value(json_object_get(order, "machine")));
    } else if (is_undone(history)) {
        reject_undone_creation(record);
    } else if (had_values(versions, record, order, history)) {
        one->result = CREATION_EXISTS;
    } else if (!may_retry ||
               !has_string(json_array_get(history, 0), "request_id", WEBHOOK_REQUEST_ID)) {
        stored_reject(versions, record, order,
                      (uint16_t)stored_find_difference(versions, record, order, false));
    }
}

struct comparison {
    const struct versions *versions;
    struct creation *pending[BATCH_ROWS_MAX];
    json_t *orders;
    bool may_retry;
};

static void
compare_with_history(void *context, uint32_t index, json_t *history)
{
    const struct comparison *all = context;
    json_t *order = json_array_get(all->orders, index);
    if (json_is_object(order)) {
        compare_with_order(all->versions, all->pending[index], order, history, all->may_retry);
    }
}

/* Compares the pending rows whose orders exist. Returns an exit status. */
static int
compare_pending(struct creations *batch, bool may_retry)
{
    struct comparison all = {
        .versions = &batch->sending->versions, .orders = json_array(), .may_retry = may_retry};
    struct row *rows[BATCH_ROWS_MAX] = {NULL};
    uint32_t count = 0;
    for (struct creation *one = batch->list; one < batch->list + batch->count; one++) {
        if (is_pending(one)) {
            rows[count] = one->row;
            all.pending[count++] = one;
        }
    }
    int status = sending_read_orders(batch->sending, rows, count, all.orders);
    for (uint32_t i = 0; i < count && status == EXIT_OK; i++) {
        if (!needs_history(all.versions, &all.pending[i]->record, json_array_get(all.orders, i))) {
            compare_with_history(&all, i, NULL);
            rows[i] = NULL;
        }
    }
    if (status == EXIT_OK) {
        status = sending_read_histories(batch->sending, rows, count, compare_with_history, &all);
    }
    json_decref(all.orders);
    return status;
}

/* -- Sending --------------------------------------------------------------------------------- */

/* `items` has the results of the rows in `sent`. Returns an exit status. */
static int
read_results(struct creations *batch, struct creation *const *sent, const struct qo_item *items,
             uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (items[i].outcome == QO_OUTCOME_OK) {
            sent[i]->result = items[i].receipt->replayed ? CREATION_EXISTS : CREATION_SENT;
        }
    }
    /* A webhook or an earlier row may have created the order since it was looked up. */
    int status = compare_pending(batch, false);
    for (uint32_t i = 0; i < count && status == EXIT_OK; i++) {
        if (is_pending(sent[i]) && items[i].outcome == QO_OUTCOME_REFUSED) {
            refused_set_reason(&sent[i]->record, items[i].failure->message);
        }
        status = is_pending(sent[i]) ? EXIT_UNKNOWN : EXIT_OK;
    }
    return status;
}

/* Sends the pending rows in one request. Returns an exit status. */
static int
send_creations(struct creations *batch)
{
    static struct qo_operation operations[BATCH_ROWS_MAX];
    struct qo_attributes *attributes[BATCH_ROWS_MAX];
    struct creation *sent[BATCH_ROWS_MAX];
    const struct versions *versions = &batch->sending->versions;
    struct ctl *ctl = batch->sending->ctl;
    uint32_t count = 0;
    for (struct creation *one = batch->list; one < batch->list + batch->count; one++) {
        attributes[count] =
            is_pending(one) ? versions_attributes(versions, versions->latest, &one->record) : NULL;
        if (attributes[count] != NULL) {
            operations[count] = (struct qo_operation){.method = QO_METHOD_CREATE,
                                                      .id = one->record.id,
                                                      .machine = batch->machine,
                                                      .attributes = attributes[count],
                                                      .request_id = WEBHOOK_REQUEST_ID,
                                                      .actor = ctl->actor,
                                                      .reason = ctl->reason};
            sent[count++] = one;
        }
    }
    if (count == 0) {
        return EXIT_OK;
    }
    struct qo_request request = {
        .method = QO_METHOD_BATCH, .operations = operations, .operations_count = count};
    struct qo_result *result = ctl_call(ctl, &request);
    int status = ctl_check_result(ctl, result);
    if (status == EXIT_OK) {
        size_t items_count = 0;
        const struct qo_item *items = qo_result_items(result, &items_count);
        status = items_count == count ? read_results(batch, sent, items, count) : EXIT_UNKNOWN;
    }
    for (uint32_t i = 0; i < count; i++) {
        qo_attributes_free(attributes[i]);
    }
    qo_result_free(result);
    return status;
}

/* -- Dry runs -------------------------------------------------------------------------------- */

/* Returns an exit status. */
static int
predict_creation(struct sending *sending, struct creation *one, json_t *write)
{
    json_t *order = forecast_order(sending->forecast, one->record.id);
    if (order != NULL) { /* An earlier row has created it. */
        compare_with_order(&sending->versions, one, order, NULL, false);
        json_decref(order);
        return EXIT_OK;
    }
    const struct prediction prediction = forecast_decide(sending->forecast, write);
    if (prediction.code != QO_CODE_OK) {
        refused_set_reason(&one->record, prediction.message);
    } else if (prediction.status == EXIT_OK) {
        one->result = CREATION_SENT;
    }
    return prediction.status;
}

/* Like send_creations(), for a dry run. */
static int
predict_creations(struct creations *batch)
{
    const struct ctl *ctl = batch->sending->ctl;
    const struct creation *end = batch->list + batch->count;
    json_t *writes = json_array();
    for (const struct creation *one = batch->list; one < end; one++) {
        if (is_pending(one)) {
            json_add(writes,
                     json_pack("[{s:s,s:s,s:s,s:O,s:o,s:o}]", "op", "create", "id", one->record.id,
                               "machine", batch->machine, "attributes", one->record.attributes,
                               "actor", json_text(ctl->actor), "reason", json_text(ctl->reason)));
        }
    }
    int status = forecast_prepare(batch->sending->forecast, writes);
    size_t next = 0;
    for (struct creation *one = batch->list; one < end && status == EXIT_OK; one++) {
        if (is_pending(one)) {
            status = predict_creation(batch->sending, one, json_array_get(writes, next++));
        }
    }
    json_decref(writes);
    return status;
}

/* -- Batches --------------------------------------------------------------------------------- */

static void
fill_creations(struct creations *batch, struct row *first)
{
    const struct rows *rows = &batch->sending->rows;
    size_t bytes = 0;
    batch->count = 0;
    for (struct row *row = first; row < rows->list + rows->count && batch->count < BATCH_ROWS_MAX &&
                                  (row == first || bytes + row->size <= BATCH_BYTES_MAX);
         row++) {
        struct creation *one = &batch->list[batch->count++];
        *one = (struct creation){.row = row, .record = rows_record(rows, row)};
        bytes += row->size;
        if (row->state >= 0 && row->state != machine_initial(rows->machine)) {
            (void)record_reject(
                &one->record,
                "%.*s is not the initial state; use `order import` for orders in other states",
                BYTES_FORMAT(machine_state_name(rows->machine, (uint16_t)row->state)));
        } else if (is_pending(one) && record_convert_money(&one->record, NULL)) {
            (void)record_check_sizes(&one->record);
        }
    }
}

static void
count_creation(struct creations *batch, const struct creation *one)
{
    struct sending *sending = batch->sending;
    if (one->record.problem != NULL) {
        refused_add(&sending->refused, &one->record);
        return;
    }
    if (seen_add(&batch->ids, one->record.id, one->record.line) != 0) {
        sending_warn(sending, one->record.line,
                     "an earlier row has the same id; such rows count once");
    }
    if (one->result == CREATION_EXISTS) {
        sending->unchanged++;
    } else if (one->result == CREATION_SENT) {
        json_set(sending->events, "create", json_natural(++sending->moved));
    }
}

int
sending_run_creations(struct sending *sending)
{
    struct creations *batch = mem_zalloc(sizeof *batch);
    const struct rows *rows = &sending->rows;
    int64_t printed_us = 0;
    int status = EXIT_OK;
    batch->sending = sending;
    (void)snprintf(batch->machine, sizeof batch->machine, "%.*s",
                   BYTES_FORMAT(machine_name(sending->versions.latest)));
    for (size_t done = 0; done < rows->count && status == EXIT_OK; done += batch->count) {
        bulk_progress(&printed_us, "%zu %%: %zu of %zu rows", done * 100 / rows->count, done,
                      rows->count);
        fill_creations(batch, &rows->list[done]);
        status = compare_pending(batch, sending->forecast == NULL);
        if (status == EXIT_OK) {
            status = sending->forecast != NULL ? predict_creations(batch) : send_creations(batch);
        }
        for (uint32_t i = 0; i < batch->count; i++) {
            count_creation(batch, &batch->list[i]);
            record_release(&batch->list[i].record);
        }
    }
    seen_free(&batch->ids);
    mem_free(batch);
    return status;
}
