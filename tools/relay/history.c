/* See history.h. Thread: the worker. */
#include "history.h"

#include <inttypes.h>

#include "common/clock.h"
#include "tools/options.h"
#include "tools/results.h"

#define NO_SEQ UINT64_MAX

/* Gets the end of the feed with a linearizable read, so within an epoch it never decreases. Sets
 * NO_SEQ if the cluster is too old or refuses the request. Returns false if the cluster is
 * unavailable or has another epoch. */
static bool
read_leader_seq(const struct history *history, struct relay *relay, uint64_t *seq_out)
{
    struct qo_request *request = qo_request_new("backup.point", QO_EFFECT_NONE);
    struct qo_result *result = relay_keep_final(qo_call(relay->client, request));
    qo_request_free(request);
    if (result == NULL) {
        return false;
    }
    bool is_ok = qo_result_code(result) == QO_CODE_OK;
    uint64_t epoch = is_ok ? (uint64_t)integer_of_key(result, "epoch") : 0;
    *seq_out = epoch != 0 ? (uint64_t)integer_of_key(result, "seq") : NO_SEQ;
    qo_result_free(result);
    return epoch == 0 || epoch == history->epoch;
}

/* -- Reverts --------------------------------------------------------------------------------- */

/* Decides by the leader's feed, after a node has shown another event or too few events. A node that
 * was just restored may still show the old epoch, so the leader must confirm that too. */
static enum history_result
ask_leader(const struct history *history, struct relay *relay, bool has_other_event)
{
    uint64_t seq = 0;
    if (!read_leader_seq(history, relay, &seq)) {
        relay_pause(relay, RELAY_RETRY_MS);
        return HISTORY_UNKNOWN;
    }
    if (has_other_event || seq < history->last.seq || seq < history->end_seq) {
        return HISTORY_REVERTED;
    }
    /* The node lags, or the feed has grown since the read. */
    relay_problem(SUBJECT_CLUSTER,
                  "waiting for the cluster: a follower is missing events that "
                  "the relay has copied; check that the relay can reach the leader");
    relay_pause(relay, RELAY_TICK_MS);
    return HISTORY_UNKNOWN;
}

static enum history_result
compare_page(const struct history *history, struct relay *relay, const struct qo_result *page)
{
    const struct event_mark *last = &history->last;
    uint64_t high_seq = qo_result_page(page)->high_seq;
    size_t count = 0;
    const struct qo_event *events = qo_result_events(page, &count);
    bool has_other_event = count > 0 && events[0].seq == last->seq &&
                           (events[0].epoch != history->epoch || events[0].at_us != last->at_us);
    return has_other_event || high_seq < last->seq || high_seq < history->end_seq
               ? ask_leader(history, relay, has_other_event)
               : HISTORY_INTACT;
}

enum history_result
history_check(const struct history *history, struct relay *relay)
{
    if (history->last.seq == 0 && history->end_seq == 0) {
        return HISTORY_INTACT;
    }
    const struct qo_request read = {.method = QO_METHOD_FEED_READ,
                                    .from_seq =
                                        history->last.seq != 0 ? history->last.seq : QO_SEQ_NEXT,
                                    .epoch = history->epoch,
                                    .limit = 1};
    struct qo_result *page = relay_try(relay, &read);
    if (page == NULL) {
        return HISTORY_UNKNOWN;
    }
    /* The caller's own reads report a removal or a refusal that matters. */
    const struct qo_failure *failure = qo_result_failure(page);
    enum history_result result = failure == NULL ? compare_page(history, relay, page)
                                 : failure->epoch != 0 && failure->epoch != history->epoch
                                     ? HISTORY_UNKNOWN
                                     : HISTORY_INTACT;
    qo_result_free(page);
    return result;
}

bool
history_require(const struct history *history, struct relay *relay, int *status)
{
    enum history_result result = history_check(history, relay);
    if (result == HISTORY_REVERTED) {
        bool is_archive = relay->address.kind == ADDRESS_DIRECTORY;
        relay_log("the cluster has lost events that are in the %s '%s', which ends at seq %" PRIu64
                  "; the cluster may have been reverted to a disk snapshot. Keep this copy, and "
                  "follow docs/operate/runbooks/reverted-cluster.md",
                  is_archive ? "directory" : "schema",
                  is_archive ? relay->address.path : relay->name,
                  history->last.seq > history->end_seq ? history->last.seq : history->end_seq);
        *status = EXIT_ERROR;
    }
    return result == HISTORY_INTACT;
}

void
history_add(struct history *history, const struct qo_event *event)
{
    if (event->epoch == history->epoch) {
        history->last = (struct event_mark){.seq = event->seq, .at_us = event->at_us};
    }
}

/* -- Lag ------------------------------------------------------------------------------------- */

static bool
is_before_leader(const struct history *history, const struct qo_page *page)
{
    return history->leader_seq != NO_SEQ && page->high_seq < history->leader_seq;
}

/* A node lags if it is missing events that the leader had at the previous request. The first page
 * has no such request, so it counts only if it is complete. */
void
history_add_page(struct history *history, struct relay *relay, const struct qo_page *page)
{
    uint64_t seq = page->next_seq <= page->high_seq ? page->next_seq - 1 : page->high_seq;
    history->end_seq = seq > history->end_seq ? seq : history->end_seq;
    if (clock_monotonic_us() - history->asked_us < RELAY_LAG_MS * INT64_C(1000) ||
        relay_is_stopping(relay)) {
        return;
    }
    bool is_behind = is_before_leader(history, page);
    if (is_behind) {
        relay_problem(SUBJECT_CLUSTER, "waiting for the cluster: the relay reads from a follower "
                                       "that lags; check that it can reach the leader");
    }
    history->is_lagging = !read_leader_seq(history, relay, &history->leader_seq) || is_behind;
    if (history->asked_us == 0) {
        history->is_lagging = history->is_lagging || is_before_leader(history, page);
    }
    history->asked_us = clock_monotonic_us();
}
