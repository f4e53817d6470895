/* Converts --since to a position, by a binary search in the feed. The times of events never
 * decrease. Thread: main. */
#include "consumers/since.h"

#include <inttypes.h>
#include <stdio.h>

#include "calls.h"
#include "cli/failures.h"
#include "consumers/consumers.h"
#include "tools/results.h"

struct search {
    struct ctl *ctl;
    json_t *machines;   /* The consumer's filter, since other machines may keep fewer events. */
    uint64_t low, high; /* The position is in this range, both included. */
    uint64_t first;     /* The oldest event that retention has left, or 0 if it is not known. */
};

/* Reads the seq of the newest event from the leader, since the node that has the feed may lag. */
static int
read_last_seq(struct ctl *ctl, uint64_t *seq_out)
{
    struct qo_request *request = qo_request_new("backup.point", QO_EFFECT_NONE);
    struct qo_result *result = ctl_call(ctl, request);
    int status = ctl_check_result(ctl, result);
    *seq_out = status == EXIT_OK ? (uint64_t)integer_of_key(result, "seq") : 0;
    qo_result_free(result);
    qo_request_free(request);
    return status;
}

static struct qo_result *
read_event(const struct search *search, uint64_t from_seq, bool waits)
{
    struct qo_request *request = qo_request_new("feed.read", QO_EFFECT_NONE);
    (void)qo_request_set_integer(request, "from_seq", (int64_t)from_seq);
    (void)qo_request_set_integer(request, "limit", 1);
    (void)qo_request_set_integer(request, "wait_ms", waits ? PROBE_TIMEOUT_MS : 0);
    if (json_is_array(search->machines)) {
        consumer_set_json(request, "machines", json_incref(search->machines));
    }
    struct qo_result *result = ctl_call(search->ctl, request);
    qo_request_free(request);
    return result;
}

/* Narrows the range with the first event from `middle` on. Returns false if a page has no event,
 * and the search must continue at `*next`. */
static bool
narrow(struct search *search, const struct qo_result *page, uint64_t middle, uint64_t *next)
{
    json_t *events = json_of_key(page, "events"), *event = json_array_get(events, 0);
    uint64_t seq = (uint64_t)json_integer_value(json_object_get(event, "seq"));
    int64_t at = json_integer_value(json_object_get(event, "at"));
    json_decref(events);
    *next = (uint64_t)integer_of_key(page, "next_seq");
    if (middle == 1 && search->machines == NULL && seq != 1 && *next > 1) {
        /* A read from 1 skips removed events without an error. */
        search->low = search->first = seq != 0 ? seq : *next;
        return true;
    }
    if (seq == 0 && *next < search->high) {
        return false;
    }
    if (seq != 0 && seq < search->high && at < search->ctl->since_us) {
        search->low = seq + 1;
    } else {
        search->high = middle;
    }
    return true;
}

/* Halves the range. Returns the exit status. */
static int
search_step(struct search *search)
{
    const uint64_t middle = search->low + (search->high - search->low) / 2;
    uint64_t next = middle;
    uint32_t waited_ms = 0;
    int status = EXIT_OK;
    for (bool done = false, lags = false; !done && status == EXIT_OK;) {
        const uint64_t from = next;
        struct qo_result *page = read_event(search, from, lags);
        if (page != NULL && qo_result_code(page) == QO_CODE_POSITION_LOST) {
            search->low = search->first = qo_result_failure(page)->first_seq;
            done = true;
        } else {
            status = ctl_check_result(search->ctl, page);
            done = status == EXIT_OK && narrow(search, page, middle, &next);
        }
        qo_result_free(page);
        lags = !done && status == EXIT_OK && next == from;
        waited_ms += lags ? PROBE_TIMEOUT_MS : 0;
        if (waited_ms > search->ctl->timeout_ms + PROBE_TIMEOUT_MS) {
            fprintf(stderr,
                    "quorderctl: the node does not have the newest events yet; try again.\n");
            status = EXIT_ERROR;
        }
    }
    return status;
}

int
since_find(struct ctl *ctl, json_t *machines, uint64_t last_seq, uint64_t *seq_out,
           bool *is_truncated_out)
{
    int status = EXIT_OK;
    struct search search = {.ctl = ctl, .machines = machines, .low = 1, .high = last_seq + 1};
    while (status == EXIT_OK && search.low < search.high) {
        status = search_step(&search);
    }
    *is_truncated_out = status == EXIT_OK && search.low == search.first;
    if (*is_truncated_out) {
        fprintf(stderr,
                "Warning: retention has removed the events before %" PRIu64
                ", and some of them may have been newer than --since.\n",
                search.first);
    }
    *seq_out = search.low;
    return status;
}

int
consumer_find_since(struct ctl *ctl, uint64_t *seq_out)
{
    int status = EXIT_OK;
    uint64_t last = 0;
    bool is_truncated = false;
    json_t *consumers = consumers_fetch_settings(ctl, &status);
    if (status == EXIT_OK) {
        status = read_last_seq(ctl, &last);
    }
    if (status == EXIT_OK) {
        status = since_find(ctl, json_object_get(json_array_get(consumers, 0), "machines"), last,
                            seq_out, &is_truncated);
    }
    json_decref(consumers);
    return status;
}
