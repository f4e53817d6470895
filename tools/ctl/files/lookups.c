/* See lookups.h. Thread: main. */
#include "files/lookups.h"

#include "calls.h"
#include "cli/failures.h"
#include "common/assert.h"
#include "common/clock.h"
#include "tools/json.h"
#include "tools/pending.h"
#include "tools/results.h"

enum { IN_FLIGHT_MAX = 256 };

static void
send_lookup(struct ctl *ctl, const char *method, json_t *parameters, struct pending *pending)
{
    struct qo_request *request = qo_request_new(method, QO_EFFECT_NONE);
    struct buf raw = {0};
    const char *key = NULL;
    json_t *value = NULL;
    request->node = ctl->node;
    request->deadline_ms = ctl->timeout_ms;
    json_object_foreach(parameters, key, value)
    {
        buf_clear(&raw);
        (void)json_to_messagepack(value, &raw);
        (void)qo_request_set_raw(request, key, raw.data, raw.size);
    }
    *pending = (struct pending){.result = NULL};
    if (qo_call_async(ctl->client, request, pending_complete, pending) != QO_CODE_OK) {
        /* Unlike qo_call_async(), qo_call() waits if the client has too many calls in progress. */
        pending_complete(qo_call(ctl->client, request), pending);
    }
    buf_free(&raw);
    qo_request_free(request);
}

static json_t *
read_answer(const struct qo_result *result, const char *const *keys)
{
    json_t *answer = json_object();
    for (; *keys != NULL; keys++) {
        json_set(answer, *keys, json_of_key(result, *keys));
    }
    return answer;
}

struct qo_result *
lookups_run(struct ctl *ctl, const char *method, json_t *requests, const char *const *keys,
            json_t *answers)
{
    QO_PRE(ctl->client != NULL);
    struct pending pendings[IN_FLIGHT_MAX];
    struct qo_result *failed = NULL;
    size_t count = json_array_size(requests), sent = 0;
    for (size_t done = 0; done < (failed == NULL ? count : sent); done++) {
        for (; failed == NULL && sent < count && sent - done < IN_FLIGHT_MAX; sent++) {
            send_lookup(ctl, method, json_array_get(requests, sent),
                        &pendings[sent % IN_FLIGHT_MAX]);
        }
        struct qo_result *result = pending_wait(&pendings[done % IN_FLIGHT_MAX]);
        if (failed == NULL && qo_result_outcome(result) != QO_OUTCOME_OK) {
            failed = result;
            continue;
        }
        if (failed == NULL) {
            json_add(answers, read_answer(result, keys));
        }
        qo_result_free(result);
    }
    return failed;
}

int
lookups_read_clock(struct ctl *ctl, int64_t *offset_us_out)
{
    struct qo_request *request = qo_request_new("ping", QO_EFFECT_NONE);
    int64_t asked_us = clock_wall_us();
    struct qo_result *result = ctl_call(ctl, request);
    int status = ctl_check_result(ctl, result);
    if (status == EXIT_OK) {
        json_t *times = json_of_result(result);
        int64_t log_us = json_integer_at(times, "at"), clock_us = json_integer_at(times, "clock");
        *offset_us_out = (log_us > clock_us ? log_us : clock_us) - asked_us;
        json_decref(times);
    }
    qo_result_free(result);
    qo_request_free(request);
    return status;
}
