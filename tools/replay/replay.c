/* See replay.h. Thread: main. */
#include "replay.h"

#include <jansson.h>
#include <string.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "common/clock.h"
#include "tools/json.h"
#include "tools/pending.h"

enum { REQUEST_ID_SIZE = 96, SECOND_US = 1000000 };

/* A request in flight. */
struct call {
    struct pending pending; /* Must be first: next_result() casts its address to the call. */
    uint32_t number;        /* The number of a step, or of a row while orders are read. */
    struct call *next_free;
};

struct replay {
    const struct replay_options *options;
    const struct rows *rows;
    struct steps *steps;
    struct order_state *states;

    struct call calls[WORKERS_MAX];
    struct call *free;
    struct arrivals arrivals;
    uint32_t in_flight;

    uint32_t next; /* The next step to send, or the next row while orders are read. */
    uint32_t done, refused, failed;
    uint32_t failures_in_sequence;
    bool has_given_up; /* Nothing more is sent. */
    int64_t start_us, progress_us;
};

static void
make_id(const struct replay *replay, uint32_t row, char out[QO_ID_MAX + 1])
{
    int size =
        snprintf(out, QO_ID_MAX + 1, "%s%s", replay->options->prefix, replay->rows->items[row].id);
    QO_ASSERT(size <= (int)QO_ID_MAX);
}

/* The request id is the same in each run, so that a repeated replay has no second effect. It need
 * not contain the order's id, because the cluster compares request ids only within one order. */
static void
make_request_id(const struct replay *replay, const struct step *step, char out[REQUEST_ID_SIZE])
{
    (void)snprintf(out, REQUEST_ID_SIZE, "replay-%u-%.*s", step->rank,
                   BYTES_FORMAT(step_event(replay->rows->machine, step)));
}

static void
copy_truncated(char *out, size_t size, const char *text)
{
    (void)snprintf(out, size, "%s", text != NULL ? text : "");
}

/* -- Calls ----------------------------------------------------------------------------------- */

static void
send_numbered_request(struct replay *replay, const struct qo_request *request, uint32_t number)
{
    struct call *call = replay->free;
    QO_PRE(call != NULL);
    replay->free = call->next_free;
    *call = (struct call){.pending = {.arrivals = &replay->arrivals}, .number = number};
    replay->in_flight++;
    enum qo_code code =
        qo_call_async(replay->options->client, request, pending_complete, &call->pending);
    QO_ASSERT(code == QO_CODE_OK); /* libquorder's limit of requests is above WORKERS_MAX. */
}

/* Waits for a result, at most until `until_us`. Returns NULL if none has arrived. The caller frees
 * the result. */
static struct qo_result *
next_result(struct replay *replay, int64_t until_us, uint32_t *number_out)
{
    struct call *call = (struct call *)pending_next(&replay->arrivals, until_us);
    if (call == NULL) {
        return NULL;
    }
    *number_out = call->number;
    call->next_free = replay->free;
    replay->free = call;
    replay->in_flight--;
    return call->pending.result;
}

/* Gives up once the number of consecutive failures exceeds --workers (the number of requests in
 * flight). Each failed request was repeated for the whole --timeout, so further requests would fail
 * too. */
static void
count_failures(struct replay *replay, bool is_decided, const struct qo_failure *failure)
{
    replay->failures_in_sequence = is_decided ? 0 : replay->failures_in_sequence + 1;
    if (replay->failures_in_sequence > replay->options->workers && !replay->has_given_up) {
        replay->has_given_up = true;
        fprintf(stderr, "quorder-replay: gave up after %u consecutive failures: %s: %s\n",
                replay->failures_in_sequence, qo_code_name(failure->code), failure->message);
    }
}

/* -- Sending steps --------------------------------------------------------------------------- */

static void
send_step(struct replay *replay, uint32_t number)
{
    struct step *step = &replay->steps->items[number];
    const struct machine *machine = replay->rows->machine;
    bool is_creation = step->plan.event == PLAN_CREATION;
    char id[QO_ID_MAX + 1], request_id[REQUEST_ID_SIZE];
    char name[QO_NAME_MAX + 1], event[QO_NAME_MAX + 1];
    char why[PLAN_WHY_SIZE];
    make_id(replay, step->row, id);
    make_request_id(replay, step, request_id);
    (void)snprintf(name, sizeof name, "%.*s", BYTES_FORMAT(machine_name(machine)));
    (void)snprintf(event, sizeof event, "%.*s", BYTES_FORMAT(step_event(machine, step)));
    struct qo_attributes *attributes = plan_step_attributes(
        machine, &step->plan, replay->rows->items[step->row].attributes, 0, why);
    QO_ASSERT(attributes != NULL); /* Cannot fail: these are short strings and times. */
    const struct qo_request request = {.method =
                                           is_creation ? QO_METHOD_CREATE : QO_METHOD_TRANSITION,
                                       .id = id,
                                       .machine = name,
                                       .event = event,
                                       .attributes = attributes,
                                       .actor = "quorder-replay",
                                       .request_id = request_id};
    send_numbered_request(replay, &request, number);
    qo_attributes_free(attributes);
}

/* Sends the next step, or lets it wait for the step of its order that is in flight. */
static void
start_next_step(struct replay *replay)
{
    uint32_t number = replay->next++;
    struct order_state *state = &replay->states[replay->steps->items[number].row];
    if (!state->is_busy) {
        state->is_busy = true;
        send_step(replay, number);
    } else if (state->first == STEP_NONE) {
        state->first = number;
        state->last = number;
    } else {
        replay->steps->items[state->last].next = number;
        state->last = number;
    }
}

/* Called when a step of this order has ended: sends the order's next waiting step, if any. */
static void
start_waiting_step(struct replay *replay, struct order_state *state)
{
    uint32_t number = state->first;
    if (number == STEP_NONE || replay->has_given_up) {
        state->is_busy = false;
        return;
    }
    state->first = replay->steps->items[number].next;
    send_step(replay, number);
}

static void
write_acknowledged(FILE *file, const char *request_id, const struct qo_receipt *receipt)
{
    json_t *line = json_pack("{s:s,s:s,s:s,s:s,s:I,s:I,s:b}", "id", receipt->id, "request_id",
                             request_id, "event", receipt->event, "to", receipt->to, "version",
                             (json_int_t)receipt->version, "seq", (json_int_t)receipt->seq,
                             "replayed", receipt->replayed ? 1 : 0);
    QO_ASSERT(line != NULL);
    (void)json_dumpf(line, file, JSON_COMPACT);
    fputc('\n', file);
    json_decref(line);
}

/* Checks that the version and seq of a receipt follow those of the order's previous receipt. */
static void
check_receipt(struct order_state *state, const struct qo_receipt *receipt, const char *id,
              struct bytes event)
{
    const char *fault = NULL;
    if (strcmp(receipt->id, id) != 0 || !bytes_equal(bytes_text(receipt->event), event)) {
        fault = "is for another order or event";
    } else if (state->existed) {
        fault = NULL; /* Events of an earlier run may lie between the two receipts. */
    } else if (receipt->version != state->version + 1) {
        fault = "does not follow the previous version";
    } else if (receipt->seq <= state->seq) {
        fault = "does not have a higher seq than the previous one";
    }
    if (fault != NULL && !state->is_wrong) {
        state->is_wrong = true;
        (void)snprintf(state->why, sizeof state->why,
                       "the receipt of %.*s (version %llu, seq %llu) %s (version %llu, seq %llu)",
                       BYTES_FORMAT(event), (unsigned long long)receipt->version,
                       (unsigned long long)receipt->seq, fault, (unsigned long long)state->version,
                       (unsigned long long)state->seq);
    }
}

static void
handle_receipt(struct replay *replay, struct step *step, const struct qo_receipt *receipt)
{
    struct order_state *state = &replay->states[step->row];
    char id[QO_ID_MAX + 1], request_id[REQUEST_ID_SIZE];
    make_id(replay, step->row, id);
    make_request_id(replay, step, request_id);
    step->outcome = STEP_ACKNOWLEDGED;
    step->replayed = receipt->replayed;
    state->existed =
        state->existed || (state->version == 0 && (receipt->replayed || receipt->version > 1));
    check_receipt(state, receipt, id, step_event(replay->rows->machine, step));
    state->version = receipt->version;
    state->seq = receipt->seq;
    copy_truncated(state->state, sizeof state->state, receipt->to);
    if (replay->options->acknowledged != NULL) {
        write_acknowledged(replay->options->acknowledged, request_id, receipt);
    }
}

static void
handle_step_result(struct replay *replay, uint32_t number, const struct qo_result *result)
{
    struct step *step = &replay->steps->items[number];
    const struct qo_failure *failure = qo_result_failure(result);
    enum qo_outcome outcome = qo_result_outcome(result);
    QO_PRE(step->outcome == STEP_OPEN);
    step->code = qo_result_code(result);
    replay->done++;
    count_failures(replay, outcome == QO_OUTCOME_OK || outcome == QO_OUTCOME_REFUSED, failure);
    switch (outcome) {
    case QO_OUTCOME_OK:
        handle_receipt(replay, step, qo_result_receipt(result));
        break;
    case QO_OUTCOME_REFUSED:
        step->outcome = STEP_REFUSED;
        replay->refused++;
        break;
    case QO_OUTCOME_FAILED:
        step->outcome = STEP_FAILED;
        replay->failed++;
        break;
    case QO_OUTCOME_UNKNOWN:
        step->outcome = STEP_UNKNOWN;
        replay->failed++;
        break;
    }
    if (outcome != QO_OUTCOME_OK) {
        copy_truncated(step->why, sizeof step->why, failure->message);
    }
    start_waiting_step(replay, &replay->states[step->row]);
}

/* Prints a line each second. */
static void
print_replay_progress(struct replay *replay)
{
    if (clock_monotonic_us() >= replay->progress_us) {
        replay->progress_us += SECOND_US;
        if (!replay->options->is_quiet && replay->done < replay->steps->count) {
            fprintf(stderr, "%u of %u events, refused %u, failed %u\n", replay->done,
                    replay->steps->count, replay->refused, replay->failed);
        }
    }
}

/* Returns the earliest time at which --rate allows the next step to be sent, or 0 if there is no
 * limit. */
static int64_t
next_step_us(const struct replay *replay)
{
    uint32_t rate = replay->options->rate;
    return rate > 0 ? replay->start_us + replay->next * INT64_C(1000000) / rate : 0;
}

static void
send_steps(struct replay *replay)
{
    for (;;) {
        bool has_more = !replay->has_given_up && replay->next < replay->steps->count;
        bool can_send = has_more && replay->free != NULL;
        if (!has_more && replay->in_flight == 0) {
            return;
        }
        if (can_send && next_step_us(replay) <= clock_monotonic_us()) {
            start_next_step(replay);
            continue;
        }
        int64_t until_us = replay->progress_us;
        if (can_send && next_step_us(replay) < until_us) {
            until_us = next_step_us(replay);
        }
        uint32_t number = 0;
        struct qo_result *result = next_result(replay, until_us, &number);
        if (result != NULL) {
            handle_step_result(replay, number, result);
            qo_result_free(result);
        }
        print_replay_progress(replay);
    }
}

/* -- Reading orders -------------------------------------------------------------------------- */

static void
handle_order(struct replay *replay, uint32_t row, const struct qo_result *result)
{
    struct order_state *state = &replay->states[row];
    size_t count = 0;
    const struct qo_order *order = qo_result_orders(result, &count);
    state->is_read = count == 1 || qo_result_code(result) == QO_CODE_NOT_FOUND;
    if (count == 1) {
        state->final_version = order->version;
        copy_truncated(state->final_state, sizeof state->final_state, order->state);
    } else if (!state->is_read) {
        copy_truncated(state->why, sizeof state->why, qo_result_failure(result)->message);
    }
    count_failures(replay, state->is_read, qo_result_failure(result));
}

static void
read_replayed_orders(struct replay *replay)
{
    for (;;) {
        bool has_more = !replay->has_given_up && replay->next < replay->rows->count;
        if (!has_more && replay->in_flight == 0) {
            return;
        }
        if (has_more && replay->free != NULL) {
            uint32_t row = replay->next++;
            char id[QO_ID_MAX + 1];
            if (replay->rows->items[row].problem == NULL) {
                make_id(replay, row, id);
                const struct qo_request request = {.method = QO_METHOD_GET, .id = id};
                send_numbered_request(replay, &request, row);
            }
            continue;
        }
        uint32_t row = 0;
        struct qo_result *result = next_result(replay, clock_monotonic_us() + SECOND_US, &row);
        if (result != NULL) {
            handle_order(replay, row, result);
            qo_result_free(result);
        }
    }
}

/* Checks that the order has the state and version of its last acknowledgement. */
static void
check_final(struct order_state *state, bool has_unknown)
{
    if (state->is_wrong || !state->is_read) {
        return;
    }
    const char *fault = NULL;
    if (state->final_version < state->version) {
        fault = "acknowledged events are missing";
    } else if (state->final_version > state->version) {
        fault = has_unknown || state->existed ? NULL : "there are events without acknowledgement";
    } else if (strcmp(state->final_state, state->state) != 0) {
        fault = "the state differs from the acknowledged one";
    }
    state->is_wrong = fault != NULL;
    if (state->is_wrong) {
        (void)snprintf(state->why, sizeof state->why,
                       "%s: version %llu in state '%s', acknowledged was %llu in '%s'", fault,
                       (unsigned long long)state->final_version, state->final_state,
                       (unsigned long long)state->version, state->state);
    }
}

/* -------------------------------------------------------------------------------------------- */

void
replay_run(const struct replay_options *options, const struct rows *rows, struct steps *steps,
           struct order_state *states)
{
    QO_PRE(options->workers > 0 && options->workers <= WORKERS_MAX);
    struct replay *replay = mem_zalloc(sizeof *replay);
    bool *has_unknown = mem_zalloc(rows->count + (size_t)1);
    replay->options = options;
    replay->rows = rows;
    replay->steps = steps;
    replay->states = states;
    for (uint32_t i = 0; i < options->workers; i++) {
        replay->calls[i].next_free = replay->free;
        replay->free = &replay->calls[i];
    }
    for (uint32_t i = 0; i < rows->count; i++) {
        states[i].first = STEP_NONE;
        states[i].last = STEP_NONE;
    }
    replay->start_us = clock_monotonic_us();
    replay->progress_us = replay->start_us + SECOND_US;
    send_steps(replay);
    replay->next = 0;
    read_replayed_orders(replay);
    for (uint32_t i = 0; i < steps->count; i++) {
        QO_POST(steps->items[i].outcome != STEP_OPEN || replay->has_given_up);
        has_unknown[steps->items[i].row] =
            has_unknown[steps->items[i].row] || steps->items[i].outcome == STEP_UNKNOWN;
    }
    for (uint32_t i = 0; i < rows->count; i++) {
        check_final(&states[i], has_unknown[i]);
    }
    mem_free(has_unknown);
    mem_free(replay);
}
