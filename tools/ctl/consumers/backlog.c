/* See backlog.h. Thread: main. */
#include "consumers/backlog.h"

#include <stdio.h>

#include "calls.h"
#include "consumers/consumers.h"
#include "tools/json.h"
#include "tools/results.h"
#include "tools/times.h"

enum { FAILED_SHOWN_MAX = 20 };

static json_t *
fetch_oldest_failed(struct ctl *ctl)
{
    struct qo_request *request = consumer_request(ctl, "consumer.parked", QO_EFFECT_NONE);
    (void)qo_request_set_integer(request, "limit", FAILED_SHOWN_MAX);
    struct qo_result *result = ctl_look_up(ctl, request);
    json_t *failed = result != NULL ? json_of_key(result, "parked") : NULL;
    qo_result_free(result);
    qo_request_free(request);
    return failed;
}

struct backlog
backlog_fetch(struct ctl *ctl)
{
    struct qo_request *request = consumer_request(ctl, "consumer.list", QO_EFFECT_NONE);
    struct backlog backlog = {.result = ctl_call(ctl, request)};
    qo_request_free(request);
    backlog.consumer = consumer_of_result(backlog.result);
    if (backlog_failed_count(&backlog) > 0) {
        backlog.failed = fetch_oldest_failed(ctl);
    }
    return backlog;
}

void
backlog_free(struct backlog *backlog)
{
    qo_result_free(backlog->result);
    json_decref(backlog->consumer);
    json_decref(backlog->failed);
}

json_int_t
backlog_failed_count(const struct backlog *backlog)
{
    return json_integer_at(backlog->consumer, "parked") +
           json_integer_at(backlog->consumer, "dead");
}

bool
backlog_is_incomplete(const struct backlog *backlog)
{
    return json_is_true(json_object_get(backlog->consumer, "lag_incomplete"));
}

bool
backlog_is_empty(const struct backlog *backlog)
{
    return json_integer_at(backlog->consumer, "lag") == 0 && !backlog_is_incomplete(backlog) &&
           backlog_failed_count(backlog) == 0;
}

void
backlog_print(const struct backlog *backlog)
{
    const json_t *consumer = backlog->consumer;
    if (json_integer_at(consumer, "pending_seq") != 0) {
        fprintf(stderr, "  first unprocessed event: %lld%s\n",
                json_integer_at(consumer, "pending_seq"),
                backlog_is_incomplete(backlog) ? " or later" : "");
    }
    fprintf(stderr, "  lag: %lld%s, parked: %lld, dead: %lld\n", json_integer_at(consumer, "lag"),
            backlog_is_incomplete(backlog) ? "+" : "", json_integer_at(consumer, "parked"),
            json_integer_at(consumer, "dead"));
    if (json_integer_at(consumer, "oldest_at") != 0) {
        char time[TIME_TEXT_SIZE];
        time_to_text(json_integer_at(consumer, "oldest_at"), time);
        fprintf(stderr, "  oldest: %s\n", time);
    }
    /* A worker's error is omitted, because it may contain personal data. */
    const size_t shown = json_array_size(backlog->failed);
    for (size_t i = 0; i < shown; i++) {
        const json_t *event = json_array_get(backlog->failed, i);
        fprintf(stderr, "  failed: event %lld of order '%s'\n", json_integer_at(event, "seq"),
                json_string_value(json_object_get(event, "id")));
    }
    if (shown > 0 && backlog_failed_count(backlog) > (json_int_t)shown) {
        fprintf(stderr, "  failed: %lld more\n", backlog_failed_count(backlog) - (json_int_t)shown);
    }
}
