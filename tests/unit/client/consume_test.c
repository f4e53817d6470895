/*
 * Goal: a worker receives the events of a consumer and handles them. A worker that starts while no
 * node answers repeats its first request for `wait_ms`, or forever if that is 0. If the request can
 * never be sent, the worker ends at once. Once its client is being closed, it handles no further
 * event.
 *
 * Method: a node whose answers the test writes (peer.h). The worker runs on a thread of its own.
 */
#include "support/test.h"

#include <pthread.h>
#include <string.h>

#include "common/clock.h"
#include "peer.h"

enum { CALL_MS = 200 };

static uint32_t handled;

static bool
ignore_event(const struct qo_event *event, void *context)
{
    (void)event;
    (void)context;
    return true;
}

/* An event handler that blocks until the client is being closed. To block, it sends a request that
 * the test never answers. */
static bool
wait_for_closing(const struct qo_event *event, void *client)
{
    (void)event;
    handled++;
    qo_result_free(qo_call(client, &pay));
    return true;
}

static void *
consume(void *client)
{
    static enum qo_code code;
    code = qo_consume(client, "mail", wait_for_closing, client, 0);
    return &code;
}

static void
waits_for_the_first_answer(void **state)
{
    pthread_t thread;
    void *code;
    (void)state;
    world_open(1, (struct qo_options){.deadline_ms = CALL_MS});
    int64_t begun_us = clock_monotonic_us();
    assert_int_equal(pthread_create(&thread, NULL, consume, world.client), 0);
    const struct arrival *request = peer_next();
    while (request->at_us - begun_us < 3 * CALL_MS * INT64_C(1000)) {
        request = peer_next();
    }
    peer_error(request, QO_NOT_FOUND);
    assert_int_equal(pthread_join(thread, &code), 0);
    assert_int_equal(*(enum qo_code *)code, QO_CODE_NOT_FOUND);
}

static void
ends_if_the_name_does_not_fit_in_a_message(void **state)
{
    static char name[QO_MESSAGE_MAX + 1];
    (void)state;
    memset(name, 'n', sizeof name - 1);
    world_open(1, (struct qo_options){0});
    assert_int_equal(qo_consume(world.client, name, ignore_event, NULL, 0), QO_CODE_BAD_REQUEST);
}

#define EVENT(seq)                                                                                 \
    "{'seq': " #seq ", 'id': 'o-" #seq "', 'version': 1, 'machine': 'm', 'machine_version': 1, "   \
    "'event': 'create', 'from': nil, 'to': 'A', 'at': 1, 'shard': 0, 'attempt': 1}"

static void
ends_after_the_current_event_if_the_client_is_closed(void **state)
{
    pthread_t thread;
    void *code;
    (void)state;
    world_open(1, (struct qo_options){0});
    assert_int_equal(pthread_create(&thread, NULL, consume, world.client), 0);
    peer_say(peer_next(), "[1, $, nil, {'consumers': [{'lease_ms': 3600000}]}]");
    peer_say(peer_next(), "[1, $, nil, {'lease': 'l', 'events': [" EVENT(1) ", " EVENT(2) "]}]");
    (void)peer_next_of(pay.request_id);
    world_close_client();
    assert_int_equal(pthread_join(thread, &code), 0);
    assert_int_equal(*(enum qo_code *)code, QO_CODE_CLOSED);
    assert_int_equal(handled, 1);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(waits_for_the_first_answer),
        cmocka_unit_test(ends_if_the_name_does_not_fit_in_a_message),
        cmocka_unit_test(ends_after_the_current_event_if_the_client_is_closed),
    };
    return cmocka_run_group_tests_name("client/consume", tests, NULL, world_end);
}
