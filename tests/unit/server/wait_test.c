/*
 * Goal: a parked request is resumed exactly once: when its key is woken, its deadline passes or its
 * client leaves. Requests leave in the sequence of their arrival, and unused queues are freed.
 * Method: random steps on requests with a few keys, compared with the expected state of each.
 */
#include "support/test.h"

#include "requests/wait.h"
#include "support/seed.h"

enum { CLIENTS = 30, KEYS = 4, STEPS = 20000 };

struct client {
    struct request request;
    bool parked, gone, half_closed;
    uint32_t key;
    uint64_t arrival;
    int64_t until_us;
};

static struct {
    struct node node;
    struct client clients[CLIENTS];
    uint64_t last_arrival[KEYS]; /* Of the request that was resumed last in this step. */
    uint32_t released;
} test;

bool __wrap_request_awaited(struct node *node, const struct request *request);
bool
__wrap_request_awaited(struct node *node, const struct request *request)
{
    (void)node;
    return !test.clients[request->session.slot].gone;
}

bool __wrap_session_waits_for(struct node *node, struct session_ref ref, uint32_t msgid);
bool
__wrap_session_waits_for(struct node *node, struct session_ref ref, uint32_t msgid)
{
    (void)msgid;
    (void)node;
    return !test.clients[ref.slot].half_closed;
}

void __wrap_request_release(struct node *node, struct request *request);
void
__wrap_request_release(struct node *node, struct request *request)
{
    (void)node;
    assert_null(request->wait.queue);
    test.released++;
}

static void
resume(struct node *node, struct request *request)
{
    struct client *client = &test.clients[request->session.slot];
    (void)node;
    assert_true(client->parked && client->arrival > test.last_arrival[client->key]);
    test.last_arrival[client->key] = client->arrival;
    client->parked = false;
}

/* Odd keys belong to the kind that ends with the client's input. */
static const struct wait_kind kinds[2] = {{.resume = resume},
                                          {.resume = resume, .ends_with_input = true}};

static struct wait_queue *
queue_of_key(uint32_t key)
{
    return wait_queue_of(&test.node, &kinds[key % 2], key < 2 ? BYTES_NONE : bytes_text("other"));
}

static void
park(uint32_t slot, uint32_t key, uint64_t arrival, int64_t until_us)
{
    struct client *client = &test.clients[slot];
    *client = (struct client){.request = {.in_use = true, .session.slot = slot},
                              .parked = true,
                              .key = key,
                              .arrival = arrival,
                              .until_us = until_us};
    wait_park(queue_of_key(key), &client->request, until_us);
}

/* Wakes `key`, or makes a tick if `key` is KEYS. */
static void
check_step(uint32_t key, int64_t now_us)
{
    bool stays[CLIENTS], any = false;
    for (uint32_t i = 0; i < CLIENTS; i++) {
        const struct client *client = &test.clients[i];
        bool ended = now_us >= client->until_us || client->gone ||
                     (client->half_closed && client->key % 2 == 1);
        stays[i] = client->parked && (key == KEYS ? !ended : client->key != key);
        any = any || stays[i];
    }
    memset(test.last_arrival, 0, sizeof test.last_arrival);
    if (key == KEYS) {
        wait_tick(&test.node, now_us);
    } else {
        wait_wake(&test.node, queue_of_key(key));
    }
    for (uint32_t i = 0; i < CLIENTS; i++) {
        assert_int_equal(test.clients[i].parked, stays[i]);
    }
    assert_int_equal(wait_has_requests(&test.node), any);
}

static void
resumes_each_request_once(void **state)
{
    uint64_t prng = seed_init();
    (void)state;
    for (uint32_t step = 1; step <= STEPS; step++) {
        uint32_t slot = (uint32_t)seed_below(&prng, CLIENTS),
                 key = (uint32_t)seed_below(&prng, KEYS);
        struct client *client = &test.clients[slot];
        uint64_t choice = seed_below(&prng, 12);
        if (!client->parked) {
            park(slot, key, step,
                 choice == 0 ? WAIT_FOREVER : step + (int64_t)seed_below(&prng, 200));
        } else if (choice == 0) {
            wait_unpark(&client->request);
            client->parked = false;
        } else if (choice <= 2) {
            *(choice == 1 ? &client->gone : &client->half_closed) = true;
        } else {
            check_step(choice == 3 ? key : KEYS, step);
        }
    }
    check_step(KEYS, WAIT_FOREVER);
    assert_int_equal(test.node.wait_queues.count, 0);
}

static void
keeps_a_queue_that_is_in_use(void **state)
{
    static const struct wait_kind kind = {.queue_size = sizeof(struct wait_queue) + 8};
    (void)state;
    struct wait_queue *queue = wait_queue_of(&test.node, &kind, bytes_text("key"));
    test.clients[0] = (struct client){.request.in_use = true};
    queue->users++;
    wait_park(queue, &test.clients[0].request, WAIT_FOREVER);
    wait_tick(&test.node, 1);
    assert_ptr_equal(wait_first(queue), &test.clients[0].request);
    test.clients[0].gone = true;
    wait_tick(&test.node, 2);
    assert_int_equal(test.released, 1);
    assert_ptr_equal(wait_queue_of(&test.node, &kind, bytes_text("key")), queue);
    assert_int_equal(queue->users--, 1);
    wait_tick(&test.node, 3);
    assert_int_equal(test.node.wait_queues.count, 0);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(resumes_each_request_once),
        cmocka_unit_test(keeps_a_queue_that_is_in_use),
    };
    return cmocka_run_group_tests_name("server/wait", tests, NULL, NULL);
}
