/* See announce.h, which names the threads. */
#include "out/announce.h"

#include <stdio.h>
#include <unistd.h>

#include "common/clock.h"

void
announce_actor(const char *problem, char actor[QO_ACTOR_MAX + 1])
{
    char host[QO_NAME_MAX + 1] = "";
    (void)gethostname(host, sizeof host - 1);
    (void)snprintf(actor, QO_ACTOR_MAX + 1, "quorder-relay %s:%ld%s%.160s", host, (long)getpid(),
                   problem[0] != '\0' ? ": " : "", problem);
    for (char *at = actor; *at != '\0'; at++) { /* A problem may quote any bytes of a broker. */
        if (*at < ' ' || *at > '~') {
            *at = '?';
        }
    }
}

static void
discard_result(struct qo_result *result, void *context)
{
    (void)context;
    qo_result_free(result);
}

void
announce_problem(struct relay *relay)
{
    static int64_t next_us;
    char problem[RELAY_LOG_SIZE], actor[QO_ACTOR_MAX + 1];
    int64_t now_us = clock_monotonic_us();
    if (now_us < next_us || relay_get_problem(SUBJECT_BROKER, problem) == 0) {
        return;
    }
    next_us = now_us + RELAY_ANNOUNCE_MS * INT64_C(1000);
    announce_actor(problem, actor);
    struct qo_request *take = qo_request_new("consumer.take", QO_EFFECT_WRITE);
    (void)qo_request_set_text(take, "name", relay->name);
    (void)qo_request_set_text(take, "actor", actor);
    (void)qo_request_set_integer(take, "limit", 0);
    /* The waits overlap, so that the status has no gap. */
    (void)qo_request_set_integer(take, "wait_ms", 2 * (int64_t)RELAY_ANNOUNCE_MS);
    (void)qo_call_async(relay->client, take, discard_result, NULL);
    qo_request_free(take);
}
