/*
 * Sends the rows of a file in batches, in the sequence of sequence.h. See sending.h.
 *
 * A batch normally has one row of each order. But a row with a past time can leave its order with a
 * timeout that is already due. The order's next rows then follow in the same batch, as a *chain*,
 * because no timeout fires within a log entry. The batch is not atomic, so that each row has its
 * own request id. If a row of a chain is refused, `expect_version` stops the rest, which is planned
 * again.
 *
 * Thread: main.
 */
#include <string.h>

#include "calls.h"
#include "cli/failures.h"
#include "common/assert.h"
#include "send/sending.h"
#include "tools/json.h"

struct batch {
    struct sending *sending;
    struct step steps[BATCH_ROWS_MAX];
    uint32_t count;
    size_t bytes;
};

/* -- Planning -------------------------------------------------------------------------------- */

/* Returns the next row of the same order that has no result yet, or NULL. */
static struct row *
next_pending(const struct row *row)
{
    struct row *next = row->next;
    while (next != NULL && next->is_done) {
        next = next->next;
    }
    return next;
}

/* Selects the next rows, up to the second one of any order. Returns their number. */
static uint32_t
select_rows(const struct rows *rows, struct row *first, struct row *out[BATCH_ROWS_MAX])
{
    const struct row *end = rows->list + rows->count;
    uint32_t count = 0;
    size_t bytes = 0;
    for (struct row *row = first; row < end && row->match != MATCH_UNKNOWN &&
                                  count < BATCH_ROWS_MAX && bytes < BATCH_BYTES_MAX;
         row++) {
        if (!row->is_done) {
            out[count++] = row;
            bytes += row->size;
            const struct row *next = next_pending(row);
            end = next != NULL && next < end ? next : end;
        }
    }
    return count;
}

static void
truncate_batch(struct batch *batch, uint32_t count)
{
    while (batch->count > count) {
        struct step *step = &batch->steps[--batch->count];
        batch->bytes -= step->row->size;
        qo_attributes_free(step->attributes);
        record_release(&step->record);
    }
}

/* Adds the step of a row, and its chain. Returns false if the batch is full before the end. */
static bool
plan_chain(struct batch *batch, struct row *first, json_t *order)
{
    struct sending *sending = batch->sending;
    bool entered[QO_STATES_MAX] = {false};
    bool is_racing = false;
    for (struct row *row = first; row != NULL; row = is_racing ? next_pending(row) : NULL) {
        if (batch->count == BATCH_ROWS_MAX ||
            (batch->count > 0 && batch->bytes + row->size > BATCH_BYTES_MAX)) {
            return false;
        }
        struct step *step = &batch->steps[batch->count++];
        batch->bytes += row->size;
        *step = (struct step){
            .row = row,
            .record = rows_record(&sending->rows, row),
            .has_passed = row->has_passed || (row->is_valid && entered[row->state]),
            .expect_version = row != first ? (uint64_t)json_integer_at(order, "version") : 0};
        step_plan(sending, step, order);
        if (step->attributes != NULL && row->next != NULL) {
            entered[row->state] = true;
            is_racing = (is_racing || step->since_us != 0) && step_predict(sending, step, order);
        }
        is_racing = is_racing && !step->blocks_order;
    }
    return true;
}

/* Returns an exit status. */
static int
plan_batch(struct batch *batch, struct row *first)
{
    struct sending *sending = batch->sending;
    struct row *rows[BATCH_ROWS_MAX];
    uint32_t count = select_rows(&sending->rows, first, rows);
    json_t *orders = json_array();
    int status = sending_read_orders(sending, rows, count, orders);
    bool fits = status == EXIT_OK;
    for (uint32_t i = 0; i < count && fits; i++) {
        json_t *stored = json_array_get(orders, i), *order = NULL;
        uint32_t before = batch->count;
        if (sending->forecast != NULL && json_is_object(stored)) {
            forecast_note_deadline(sending->forecast, stored);
            order = forecast_order(sending->forecast, rows_order(&sending->rows, rows[i]));
        }
        fits = plan_chain(batch, rows[i], order != NULL ? order : stored);
        if (!fits && before > 0) {
            truncate_batch(batch, before);
        } else if (!fits) {
            sending_warn(sending, rows[i]->line,
                         "the rows of this order need several requests, and a timeout may fire "
                         "between them");
        }
        json_decref(order);
    }
    json_decref(orders);
    return status;
}

/* -- Results --------------------------------------------------------------------------------- */

static void
count_moved(struct sending *sending, const struct step *step)
{
    json_int_t before = json_integer_at(sending->events, step->event);
    json_set(sending->events, step->event, json_integer(before + 1));
    sending->moved++;
    sending->early += step->is_early ? 1 : 0;
    for (struct row *later = step->row->next; later != NULL; later = later->next) {
        later->has_passed = later->has_passed || later->state == step->row->state;
    }
}

static void
block_later_rows(const struct row *row)
{
    for (struct row *later = row->next; later != NULL; later = later->next) {
        if (later->match != MATCH_APPLIED || !row_is_dated(later)) {
            later->match = MATCH_BLOCKED;
        }
    }
}

static void
finish_step(struct sending *sending, struct step *step, bool has_moved)
{
    step->row->is_done = true;
    if (step->is_outdated) {
        bool is_first = sending->outdated++ == 0 || step->row->line < sending->outdated_line;
        sending->outdated_line = is_first ? step->row->line : sending->outdated_line;
    }
    if (step->record.problem != NULL) {
        row_carry_id(step->row, &step->record);
        refused_add(&sending->refused, &step->record);
    } else if (has_moved) {
        count_moved(sending, step);
    } else {
        sending->unchanged++;
        if (step->row->has_values && step->row->match != MATCH_APPLIED) {
            sending_warn(sending, step->row->line,
                         "the values of rows whose order is in or past their state are not stored");
        }
    }
    if (step->blocks_order) {
        block_later_rows(step->row);
    }
}

/* Finishes the steps that have a final result. `items` has the results of those with an event. */
static void
finish_batch(struct batch *batch, const struct qo_item *items, size_t count)
{
    bool is_broken = false; /* An earlier step of this chain has failed. */
    size_t next = 0;
    for (struct step *step = batch->steps; step < batch->steps + batch->count; step++) {
        const struct qo_item *item =
            step->attributes != NULL && next < count ? &items[next++] : NULL;
        is_broken = is_broken && step->expect_version != 0;
        if (step->attributes == NULL) {
            if (!is_broken) {
                finish_step(batch->sending, step, false);
            }
        } else if (item != NULL && item->outcome == QO_OUTCOME_OK) {
            finish_step(batch->sending, step, true);
        } else {
            if (item != NULL && item->outcome == QO_OUTCOME_REFUSED && !is_broken &&
                (step->expect_version == 0 || item->failure->code != QO_CODE_VERSION_CONFLICT)) {
                refused_set_reason(&step->record, item->failure->message);
                finish_step(batch->sending, step, false);
            }
            is_broken = true;
        }
    }
}

/* -- Sending --------------------------------------------------------------------------------- */

/* Returns an exit status. */
static int
send_batch(struct batch *batch)
{
    static struct qo_operation operations[BATCH_ROWS_MAX];
    struct ctl *ctl = batch->sending->ctl;
    uint32_t count = 0;
    for (const struct step *step = batch->steps; step < batch->steps + batch->count; step++) {
        if (step->attributes != NULL) {
            operations[count++] = (struct qo_operation){.method = QO_METHOD_TRANSITION,
                                                        .id = step->record.id,
                                                        .event = step->event,
                                                        .expect_state = step->from,
                                                        .expect_version = step->expect_version,
                                                        .attributes = step->attributes,
                                                        .request_id = step->request_id,
                                                        .actor = ctl->actor,
                                                        .reason = ctl->reason};
        }
    }
    if (count == 0) {
        finish_batch(batch, NULL, 0);
        return EXIT_OK;
    }
    struct qo_request request = {
        .method = QO_METHOD_BATCH, .operations = operations, .operations_count = count};
    struct qo_result *result = ctl_call(ctl, &request);
    int status = ctl_check_result(ctl, result);
    size_t items_count = 0;
    const struct qo_item *items = qo_result_items(result, &items_count);
    finish_batch(batch, items, items_count);
    qo_result_free(result);
    return status;
}

static json_t *
make_write(const struct ctl *ctl, const struct step *step)
{
    json_t *operation = json_pack("{s:s,s:s,s:s,s:s,s:O,s:o,s:o}", "op", "transition", "id",
                                  step->record.id, "event", step->event, "expect_state", step->from,
                                  "attributes", step->record.attributes, "actor",
                                  json_text(ctl->actor), "reason", json_text(ctl->reason));
    if (step->since_us != 0) {
        json_set(operation, "since", json_integer(step->since_us));
    }
    return json_pack("[o]", operation);
}

/* Like send_batch(), for a dry run. */
static int
predict_batch(struct batch *batch)
{
    struct sending *sending = batch->sending;
    const struct step *end = batch->steps + batch->count;
    json_t *writes = json_array();
    for (const struct step *step = batch->steps; step < end; step++) {
        if (step->attributes != NULL) {
            json_add(writes, make_write(sending->ctl, step));
        }
    }
    int status = forecast_prepare(sending->forecast, writes);
    bool is_broken = false;
    size_t next = 0;
    for (struct step *step = batch->steps; step < end && status == EXIT_OK; step++) {
        json_t *write = step->attributes != NULL ? json_array_get(writes, next++) : NULL;
        if (is_broken && step->expect_version != 0) {
            continue;
        }
        const struct prediction prediction = write != NULL
                                                 ? forecast_decide(sending->forecast, write)
                                                 : (struct prediction){.code = QO_CODE_OK};
        status = prediction.status;
        is_broken = prediction.code != QO_CODE_OK;
        if (is_broken) {
            refused_set_reason(&step->record, prediction.message);
        }
        if (status == EXIT_OK) {
            finish_step(sending, step, write != NULL);
        }
    }
    json_decref(writes);
    return status;
}

int
sending_run(struct sending *sending)
{
    struct batch *batch = mem_zalloc(sizeof *batch);
    const struct rows *rows = &sending->rows;
    int64_t printed_us = 0;
    int status = EXIT_OK;
    batch->sending = sending;
    for (size_t i = 0; i < rows->count && status == EXIT_OK; i++) {
        struct row *row = &rows->list[i];
        status = row->match == MATCH_UNKNOWN ? sending_look_up(sending, row) : EXIT_OK;
        if (row->is_done || status != EXIT_OK) {
            continue;
        }
        bulk_progress(&printed_us, "%zu %%: %zu of %zu rows", i * 100 / rows->count, i,
                      rows->count);
        if (row->match == MATCH_APPLIED && row_is_dated(row)) {
            row->is_done = true; /* Saves reading the order again. */
            sending->unchanged++;
            continue;
        }
        status = plan_batch(batch, row);
        if (status == EXIT_OK) {
            status = sending->forecast != NULL ? predict_batch(batch) : send_batch(batch);
        }
        truncate_batch(batch, 0);
        status = status == EXIT_OK && !row->is_done ? EXIT_ERROR : status;
    }
    mem_free(batch);
    return status;
}
