/* See call.h and judge.h. A *copy* is one transmission of a call's request. Thread: I/O, except as
 * noted in call.h. */
#include "call.h"

#include <string.h>

#include "common/assert.h"
#include "judge.h"
#include "nodes/learnt.h"
#include "nodes/node.h"
#include "results/result.h"
#include "wire/reader.h"

void
calls_init(struct calls *calls, struct cluster *cluster, struct inbox *inbox)
{
    calls->cluster = cluster;
    calls->inbox = inbox;
    calls->due_us = INT64_MAX;
    list_init(&calls->all);
    list_init(&calls->queue);
}

struct call *
call_new(const struct qo_request *request, const struct request_defaults *defaults)
{
    struct call *call = mem_zalloc(sizeof *call);
    request_prepare(request, defaults, &call->request);
    if (call->request.encoded_bytes == 0) {
        call->result = result_of_invalid_request(&call->request);
    }
    return call;
}

void
call_free(struct call *call)
{
    qo_result_free(call->result);
    struct arena arena = call->request.arena;
    arena_free(&arena);
    mem_free(call);
}

/* Checks the invariants of a call. A call is in one of three states: it is in the queue of calls to
 * send, it has a copy in flight, or it *rests*, which means that it waits until `not_before_us`. */
static bool
is_valid(const struct call *call)
{
    bool queued = list_has(&call->place), in_flight = call->node != NULL;
    return !(queued && in_flight) && call->copy_timeout_ms <= call->request.timeout_ms &&
           QO_IMPLIES(call->doubt || call->live_until_us > 0, call->request.is_write);
}

/* -- Ends -------------------------------------------------------------------------------------- */

/* Passes the result to the call's owner and frees the call. */
static void
end_call(struct call *call, enum qo_outcome outcome)
{
    struct calls *calls = call->calls;
    struct cluster *cluster = calls->cluster;
    QO_PRE(call->result != NULL && call->node == NULL && cluster->calls_count > 0);
    QO_ASSERT(is_valid(call));
    list_remove(&call->all);
    if (list_has(&call->place)) {
        list_remove(&call->place);
    }
    cluster->calls_count--;
    result_complete(call->result, outcome, call->copies, call->doubt);
    if (outcome == QO_OUTCOME_UNKNOWN && call->live_until_us > cluster->now_us) {
        late_add(&calls->late, &call->request, call->live_until_us);
    }
    inbox_end_call(calls->inbox, call->request.encoded_bytes);
    struct qo_result *result = call->result;
    call->result = NULL;
    call->callback(result, call->context);
    call_free(call);
}

/* The outcome of a call that received no final answer. */
static enum qo_outcome
outcome_without_answer(const struct call *call)
{
    return judge_end(call->request.is_write, call->doubt || call->done_in_part);
}

/* Ends a call whose deadline has passed. */
static void
expire_call(struct call *call)
{
    const struct cluster *cluster = call->calls->cluster;
    char other[CLUSTER_ID_MESSAGE_SIZE];
    if (call->result == NULL && cluster_is_reached(cluster)) {
        call->result = result_of_failure(&call->request, NULL, QO_CODE_TIMEOUT,
                                         "The call timed out before a node responded.");
    } else if (call->result == NULL && cluster_id_describe_other(cluster, other)) {
        call->result = result_of_failure(&call->request, NULL, QO_CODE_UNREACHABLE, other);
    } else if (call->result == NULL) {
        enum qo_code code = cluster->trouble_code;
        bool is_denied = code == QO_CODE_FORBIDDEN || code == QO_CODE_UNAUTHORIZED;
        call->result = result_of_failure(
            &call->request, NULL, is_denied ? code : QO_CODE_UNREACHABLE,
            cluster->trouble[0] == '\0' ? "The call timed out before a node was reached."
                                        : cluster->trouble);
    }
    end_call(call, outcome_without_answer(call));
}

/* -- Waiting ----------------------------------------------------------------------------------- */

static void
set_timer(struct calls *calls, int64_t at_us)
{
    if (at_us < calls->due_us) {
        calls->due_us = at_us;
    }
}

static void
queue_call(struct call *call)
{
    QO_PRE(call->node == NULL);
    list_append(&call->calls->queue, &call->place);
}

/* Lets the call rest until `at_us`, when it sends another copy. If `at_us` is at or after the
 * call's deadline, ends the call now. */
static void
rest_until(struct call *call, int64_t at_us)
{
    QO_PRE(call->node == NULL);
    if (at_us >= call->request.deadline_us) {
        expire_call(call);
        return;
    }
    call->not_before_us = at_us;
    set_timer(call->calls, at_us);
}

/* Lets the call rest for `retry_after_ms`, the delay that the node has asked for. If that is 0,
 * uses exponential back-off. */
static void
rest_a_while(struct call *call, uint32_t retry_after_ms)
{
    struct cluster *cluster = call->calls->cluster;
    int64_t wait_us;
    if (retry_after_ms > 0) {
        uint32_t wait_ms = retry_after_ms < QO_CLIENT_RETRY_AFTER_MS_MAX
                               ? retry_after_ms
                               : QO_CLIENT_RETRY_AFTER_MS_MAX;
        /* Adds up to 25% of jitter, so that the calls are not all repeated at the same moment. */
        wait_us = (int64_t)wait_ms * 1000 +
                  (int64_t)(cluster_chance(cluster) % ((uint64_t)wait_ms * 250 + 1));
    } else {
        wait_us = judge_backoff_us(call->attempts, QO_CLIENT_RETRY_MS_MIN, QO_CLIENT_RETRY_MS_MAX,
                                   cluster_chance(cluster));
    }
    call->attempts++;
    rest_until(call, cluster->now_us + wait_us);
}

void
call_begin(struct calls *calls, struct call *call)
{
    struct cluster *cluster = calls->cluster;
    call->calls = calls;
    list_append(&calls->all, &call->all);
    cluster->calls_count++;
    if (call->request.encoded_bytes == 0) {
        end_call(call, QO_OUTCOME_FAILED);
        return;
    }
    if (call->request.is_write) {
        call->live_until_us = late_until(&calls->late, &call->request, cluster->now_us);
        call->doubt = call->live_until_us > cluster->now_us;
    }
    set_timer(calls, call->request.deadline_us);
    queue_call(call);
}

/* -- Answers ----------------------------------------------------------------------------------- */

/* Records that the effect of the last copy is unknown. A node may still execute the copy until the
 * copy's timeout has passed. The timeout starts when the node reads the copy. This may have
 * happened only just now, so the client counts the timeout from now. */
static void
doubt_copy(struct call *call)
{
    if (!call->request.is_write) {
        return;
    }
    int64_t until_us = judge_live_until(call->calls->cluster->now_us, call->copy_timeout_ms);
    call->doubt = true;
    if (until_us > call->live_until_us) {
        call->live_until_us = until_us;
    }
}

/* Replaces the call's result by the new one. As an exception, the old result stays if it has the
 * results of a batch's operations and the new one does not. Frees the result that is not kept. */
static void
keep_result(struct call *call, struct qo_result *result)
{
    bool has_less =
        call->result != NULL && call->result->items_count > 0 && result->items_count == 0;
    qo_result_free(has_less ? result : call->result);
    call->result = has_less ? call->result : result;
}

/* Returns whether the previous answer reported success for this operation of a batch. */
static bool
was_done(const struct call *call, size_t index)
{
    return call->result != NULL && index < call->result->items_count &&
           call->result->items_facts[index].code == QO_CODE_OK;
}

/* Judges the answer to a copy. In a batch that is not atomic, each operation is judged.
 *
 * `state.live` is true if a node could still execute an earlier copy when this copy was sent. The
 * time of sending matters here, not the time of the answer: the cluster may have refused this copy
 * first and executed the earlier one afterwards, before the answer arrived. */
static enum verdict
judge_result(struct call *call, const struct qo_result *result)
{
    for (size_t i = 0; i < result->items_count; i++) {
        if (result->items_facts[i].code == QO_CODE_OK) {
            call->done_in_part = true;
        } else if (was_done(call, i)) {
            call->doubt = true; /* An earlier answer reported success for this operation. */
        }
    }
    const struct call_facts state = {.is_write = call->request.is_write,
                                     .is_deduplicated = call->request.is_deduplicated,
                                     .doubt = call->doubt,
                                     .live = call->sent_live};
    enum verdict verdict = judge_answer(result->facts, state);
    bool doubtful = judge_doubtful(result->facts);
    for (size_t i = 0; i < result->items_count; i++) {
        struct answer_facts facts = result->items_facts[i];
        verdict = judge_worse(verdict, judge_answer(facts, state));
        doubtful = doubtful || judge_doubtful(facts);
    }
    if (doubtful) {
        doubt_copy(call);
    }
    bool final = verdict == VERDICT_REFUSED || verdict == VERDICT_BROKEN;
    return final && result->items_count > 0 ? VERDICT_DONE : verdict;
}

static bool
suggests_other_leader(enum qo_code code)
{
    return code == QO_CODE_NOT_LEADER || code == QO_CODE_UNAVAILABLE ||
           code == QO_CODE_UNKNOWN_OUTCOME || code == QO_CODE_TIMEOUT;
}

/* Sends the next copy to the leader that `node` has named. After QO_CLIENT_REDIRECTS_MAX redirects
 * in a row, waits before the next copy, because two nodes may each name the other as the leader. */
static void
follow_redirect(struct call *call, const struct node *node)
{
    const struct node *leader = call->calls->cluster->leader;
    bool elsewhere = leader != NULL && leader != node;
    if (elsewhere && call->request.node_address[0] == '\0' &&
        call->redirects < QO_CLIENT_REDIRECTS_MAX) {
        call->redirects++;
        queue_call(call);
        return;
    }
    call->redirects = 0;
    rest_a_while(call, 0);
}

/* Continues or ends the call after an answer from `node`. `retry_after_ms` is the delay that the
 * node has asked for, or 0. */
static void
act_on(enum verdict verdict, struct call *call, const struct node *node, uint32_t retry_after_ms)
{
    switch (verdict) {
    case VERDICT_DONE:
        end_call(call, QO_OUTCOME_OK);
        break;
    case VERDICT_REFUSED:
    case VERDICT_BROKEN:
        if (call->result->items_count > 0) { /* An earlier copy of the batch was partly executed. */
            rest_a_while(call, retry_after_ms);
            break;
        }
        end_call(call, verdict == VERDICT_REFUSED ? QO_OUTCOME_REFUSED : QO_OUTCOME_FAILED);
        break;
    case VERDICT_REDIRECTED:
        follow_redirect(call, node);
        break;
    case VERDICT_AGAIN:
        rest_a_while(call, retry_after_ms);
        break;
    case VERDICT_AGAIN_LATE:
        rest_until(call, call->live_until_us);
        break;
    case VERDICT_UNKNOWN:
        end_call(call, QO_OUTCOME_UNKNOWN);
        break;
    }
}

/* The operations of a batch have this error if the token is revoked during their replication. */
static bool
is_unauthorized(const struct qo_result *result)
{
    bool found = result->facts.code == QO_CODE_UNAUTHORIZED;
    for (size_t i = 0; i < result->items_count && !found; i++) {
        found = result->items_facts[i].code == QO_CODE_UNAUTHORIZED;
    }
    return found;
}

/* With a revoked token, hello succeeds, but lists no rights. */
static bool
is_hello_without_rights(const struct call *call, const struct qo_result *result)
{
    struct qo_value may;
    if (call->request.wire.method != WIRE_HELLO || result->facts.code != QO_CODE_OK ||
        !qo_result_value(result, "may", &may) || may.type != QO_TYPE_LIST) {
        return false;
    }
    struct wire_reader reader = wire_reader_of(bytes_make(may.raw, may.raw_size));
    return wire_read_array(&reader) == 0;
}

/* A cleaning has a time limit of hours, and the operator who must make room is waiting for it. */
static bool
is_cleaning_without_room(const struct call *call, const struct qo_result *result)
{
    return call->request.wire.method == WIRE_KEEP_CLEAN &&
           result->facts.code == QO_CODE_OVERLOADED && result->failure->reason != NULL &&
           strcmp(result->failure->reason, "disk") == 0;
}

/* Repeats the call if its token is being replaced. In that case, takes ownership of the result and
 * returns true. */
static bool
retry_for_token(struct call *call, const struct node *node, struct qo_result *result)
{
    bool is_denied = is_unauthorized(result);
    if (!is_denied && !is_hello_without_rights(call, result)) {
        return false;
    }
    int64_t at_us = new_token_retry_us(node, &call->token_retries, call->request.deadline_us);
    if (at_us == 0) {
        return false;
    }
    if (is_denied) {
        keep_result(call, result);
    } else {
        qo_result_free(result); /* A call that expires must not have the result of a success. */
    }
    rest_until(call, at_us);
    return true;
}

static bool
is_unfinished_scan(const struct qo_result *result)
{
    return result->failure != NULL && result->failure->reason != NULL &&
           strcmp(result->failure->reason, "scanning") == 0;
}

static const char *
take_answer(void *context, struct node *node, const struct wire_answer *answer)
{
    struct call *call = context;
    QO_PRE(call->node == node);
    struct qo_result *result = result_of_answer(&call->request, node->address, answer);
    if (result == NULL) {
        return node_malformed;
    }
    call->node = NULL;
    call->copies++;
    enum verdict verdict = judge_result(call, result);
    if (result->facts.code == QO_CODE_POSITION_LOST && !cluster_knows_epoch(call->calls->cluster)) {
        verdict = VERDICT_AGAIN;
    }
    if (is_cleaning_without_room(call, result)) {
        verdict = VERDICT_BROKEN;
    }
    bool is_scanning = is_unfinished_scan(result);
    if (suggests_other_leader(result->facts.code) && !is_scanning) {
        cluster_suspect(node);
    }
    if (verdict == VERDICT_REDIRECTED) {
        cluster_learn_leader(call->calls->cluster, bytes_text(result->failure->leader));
    }
    uint32_t retry_after_ms = result->failure == NULL ? 0 : result->failure->retry_after_ms;
    if (retry_for_token(call, node, result)) {
        return NULL;
    }
    if (verdict == VERDICT_UNKNOWN && result->failure == NULL) {
        result_fail_as_unknown(result);
    }
    keep_result(call, result);
    int64_t left_ms = (call->request.deadline_us - call->calls->cluster->now_us) / 1000;
    if (is_scanning && left_ms < (int64_t)retry_after_ms + call->request.timeout_ms) {
        expire_call(call); /* A shortened last copy could end with an unknown outcome. */
    } else {
        act_on(verdict, call, node, retry_after_ms);
    }
    return NULL;
}

/* Called when a copy will get no answer, because its connection has ended. `sent` is true if the
 * copy was sent completely. Only then can it have an effect, because nodes ignore incomplete
 * requests. */
static void
lose_copy(void *context, struct node *node, bool sent, enum qo_code code)
{
    struct call *call = context;
    QO_PRE(call->node == node);
    call->node = NULL;
    if (sent) {
        call->copies++;
        doubt_copy(call);
    }
    keep_result(call, result_of_failure(&call->request, node->address, code,
                                        call->calls->cluster->trouble));
    rest_a_while(call, 0);
}

/* -- Sending ----------------------------------------------------------------------------------- */

/* Shortens `wait_ms`, the time for which a node may wait for orders or events, if the call's
 * deadline comes first. Otherwise the node could assign an order to a caller that has already given
 * up. */
static void
shorten_wait(struct prepared *request, int64_t left_us)
{
    if (left_us <= (int64_t)request->wire.wait_ms * 1000) {
        prepared_set_wait(request, left_us > 0 ? (uint32_t)(left_us / 2000) : 0);
    }
}

static void
send_copy(struct call *call, struct node *node)
{
    static const struct sender sender = {
        .answered = take_answer, .lost = lose_copy, .sends_calls = true};
    struct prepared *request = &call->request;
    int64_t now_us = call->calls->cluster->now_us;
    QO_PRE(call->node == NULL);
    shorten_wait(request, request->deadline_us - now_us);
    int64_t wait_us = (int64_t)request->wire.wait_ms * 1000;
    uint32_t timeout_ms =
        judge_copy_timeout_ms(request->timeout_ms, request->deadline_us - wait_us - now_us);
    int64_t answer_by_us =
        now_us + wait_us + ((int64_t)timeout_ms + QO_CLIENT_ANSWER_GRACE_MS) * 1000;
    request->wire.timeout_ms = timeout_ms;
    call->msgid = node_send(node, &request->wire, &request->named, &sender, call, answer_by_us);
    call->node = node;
    call->copy_timeout_ms = timeout_ms;
    call->sent_live = now_us < call->live_until_us;
    QO_POST(is_valid(call));
}

void
call_dispatch(struct calls *calls)
{
    char message[CLUSTER_ID_MESSAGE_SIZE];
    struct link *after;
    for (struct link *link = calls->queue.after; link != &calls->queue; link = after) {
        struct call *call = LIST_ITEM(link, struct call, place);
        after = link->after;
        struct node *node =
            cluster_choose(calls->cluster, call->request.node_address, call->request.wants_leader);
        QO_ASSERT(node == NULL || node->state == NODE_READY);
        if (call->is_cancelled || (node != NULL && !learnt_admits(node))) {
            expire_call(call);
        } else if (node != NULL && node_has_room(node)) {
            list_remove(link);
            send_copy(call, node);
        } else if (node == NULL &&
                   cluster_id_rejects(calls->cluster, call->request.node_address, message)) {
            keep_result(call,
                        result_of_failure(&call->request, NULL, QO_CODE_WRONG_CLUSTER, message));
            end_call(call, outcome_without_answer(call));
        }
    }
}

/* -- Cancelling -------------------------------------------------------------------------------- */

void
call_cancel_waits(struct link *all, const void *context)
{
    for (struct link *link = all->after; link != all; link = link->after) {
        struct call *call = LIST_ITEM(link, struct call, all);
        if (call->context == context && call->request.is_write && call->request.wire.wait_ms > 0) {
            call->is_cancelled = true;
        }
    }
}

/* An error only means that the node does not know the method. */
static const char *
ignore_answer(void *context, struct node *node, const struct wire_answer *answer)
{
    (void)context;
    (void)node;
    (void)answer;
    return NULL;
}

static void
send_cancel(struct call *call)
{
    static const struct sender sender = {.answered = ignore_answer, .sends_calls = true};
    struct wire_request request = {.method = WIRE_WAIT_CANCEL, .cancelled = call->msgid};
    if (!node_has_room(call->node)) {
        set_timer(call->calls,
                  call->calls->cluster->now_us + QO_CLIENT_RETRY_MS_MIN * INT64_C(1000));
        return;
    }
    (void)node_send(call->node, &request, NULL, &sender, NULL, INT64_MAX);
    call->has_sent_cancel = true;
}

/* -- Time -------------------------------------------------------------------------------------- */

/* Stops waiting for the answer to the copy in flight, if there is one. */
static void
abandon_copy(struct call *call)
{
    if (call->node == NULL) {
        return;
    }
    call->copies += node_abandon(call->node, call->msgid);
    call->node = NULL;
    /* The effect is unknown even if only a part of the copy was sent, because its remaining bytes
     * may still be sent. */
    doubt_copy(call);
}

void
call_timers(struct calls *calls)
{
    int64_t now_us = calls->cluster->now_us;
    if (now_us < calls->due_us) {
        return;
    }
    struct link *after;
    calls->due_us = INT64_MAX;
    for (struct link *link = calls->all.after; link != &calls->all; link = after) {
        struct call *call = LIST_ITEM(link, struct call, all);
        after = link->after;
        QO_ASSERT(is_valid(call));
        if (call->request.deadline_us <= now_us) {
            abandon_copy(call);
            expire_call(call);
            continue;
        }
        set_timer(calls, call->request.deadline_us);
        if (call->is_cancelled && !call->has_sent_cancel && call->node != NULL) {
            send_cancel(call);
        }
        bool rests = call->node == NULL && !list_has(&call->place);
        if (rests && call->not_before_us <= now_us) {
            queue_call(call);
        } else if (rests) {
            set_timer(calls, call->not_before_us);
        }
    }
}

void
call_end_all(struct calls *calls)
{
    while (!list_empty(&calls->all)) {
        struct call *call = LIST_ITEM(calls->all.after, struct call, all);
        abandon_copy(call);
        keep_result(call, result_of_failure(&call->request, NULL, QO_CODE_CLOSED,
                                            "The client was closed before the response arrived."));
        end_call(call, outcome_without_answer(call));
    }
}
