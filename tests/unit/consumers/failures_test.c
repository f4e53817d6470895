/*
 * Goal: a failed event delays the later events of its order, and no other order. Retries, dead
 *     letters (events without further retries), outages and expired leases follow the rules. A
 *     lease is a worker's temporary right to some events. No event is lost or overtakes an earlier
 *     one of its order. An order is *parked* while its events wait behind a failed one.
 * Method: fixed scenarios; then random workers that fail, die and repeat, until all events are
 *     done. The test checks each delivery against the order's history.
 */
#include "support/test.h"

#include "support/seed.h"
#include "worker.h"

static struct world
world_with_definition(const struct consumer_definition *definition)
{
    struct world world = world_with_machines();
    assert_false(world_put_consumer(&world, "mail", definition, "loop").failed);
    return world;
}

static struct world
world_with_consumer(void)
{
    const struct consumer_definition definition = definition_of_consumer();
    return world_with_definition(&definition);
}

static void
a_failed_event_parks_its_order(void **state)
{
    struct world world = world_with_consumer();
    (void)state;
    assert_applied(world_create(&world, "a", "loop", "", NULL));
    assert_applied(world_create(&world, "h", "loop", "", NULL));
    assert_applied(world_send(&world, "a", "go", "", NULL));
    struct taken taken = world_take(&world, "mail", 10);
    assert_taken(&taken, "a/1*1 h/1*1 a/2*1");
    assert_false(world_done(&world, "mail", taken.lease, taken.events[0].seq).failed);
    assert_applied(world_send(&world, "a", "back", "", NULL));
    assert_applied(world_send(&world, "h", "go", "", NULL));
    taken = world_take(&world, "mail", 10);
    assert_taken(&taken, "h/2*1");
    assert_false(world_done(&world, "mail", taken.lease, 0).failed);
    taken = world_take(&world, "mail", 10);
    assert_int_equal(taken.kind, CHOICE_NONE);
    assert_int_equal(taken.due, world.time + 1000000);
    world_wait_ms(&world, 1000);
    taken = world_take(&world, "mail", 10);
    assert_taken(&taken, "a/1*2");
    assert_false(world_done(&world, "mail", taken.lease, 0).failed);
    taken = world_take(&world, "mail", 10);
    assert_taken(&taken, "a/2*1");
    assert_false(world_done(&world, "mail", taken.lease, 0).failed);
    taken = world_take(&world, "mail", 10);
    assert_taken(&taken, "a/3*1");
    assert_false(world_done(&world, "mail", taken.lease, 0).failed);
    assert_int_equal(world_take(&world, "mail", 10).kind, CHOICE_NONE);
    assert_int_equal(world_consumer(&world, "mail").orders, 0);
    world_close(&world);
}

/* Fails the next event of the consumer until it is a dead letter. Returns its seq. */
static uint64_t
make_dead_letter(struct world *world)
{
    uint64_t seq = 0;
    for (uint32_t attempt = 1; attempt <= 3; attempt++) {
        struct taken taken = world_take(world, "mail", 1);
        assert_int_equal(taken.count, 1);
        assert_int_equal(taken.events[0].attempt, attempt);
        seq = taken.events[0].seq;
        assert_false(world_done(world, "mail", taken.lease, seq).failed);
        world_wait_ms(world, 10000);
    }
    assert_int_equal(world_consumer(world, "mail").dead, 1);
    return seq;
}

static void
a_dead_letter_waits_for_an_operator(void **state)
{
    struct world world = world_with_consumer();
    (void)state;
    assert_applied(world_create(&world, "a", "loop", "", NULL));
    uint64_t seq = make_dead_letter(&world);
    assert_applied(world_send(&world, "a", "go", "", NULL));
    assert_int_equal(world_take(&world, "mail", 1).kind, CHOICE_NONE);
    assert_int_equal(world_act(&world, CONSUMER_RETRY, "mail").consumer->count, 1);
    struct taken taken = world_take(&world, "mail", 10);
    assert_taken(&taken, "a/1*1");
    assert_false(world_done(&world, "mail", taken.lease, seq).failed);
    assert_int_equal(world_act(&world, CONSUMER_SKIP, "mail").consumer->count, 1);
    ASSERT_TAKEN(world_take(&world, "mail", 10), "a/2*1");
    world_close(&world);
}

static void
orders_pass_dead_letters_if_the_consumer_skips_them(void **state)
{
    struct consumer_definition definition = definition_of_consumer();
    definition.skip_dead = true;
    struct world world = world_with_definition(&definition);
    (void)state;
    assert_applied(world_create(&world, "a", "loop", "", NULL));
    (void)make_dead_letter(&world);
    assert_applied(world_send(&world, "a", "go", "", NULL));
    struct taken taken = world_take(&world, "mail", 10);
    assert_taken(&taken, "a/2*1");
    assert_false(world_done(&world, "mail", taken.lease, 0).failed);
    assert_int_equal(world_act(&world, CONSUMER_RETRY, "mail").consumer->count, 1);
    taken = world_take(&world, "mail", 10);
    assert_taken(&taken, "a/1*1");
    assert_false(world_done(&world, "mail", taken.lease, 0).failed);
    assert_int_equal(world_consumer(&world, "mail").dead, 0);
    assert_int_equal(world_consumer(&world, "mail").orders, 0);
    world_close(&world);
}

/* If an event fails, the worker does not process the later events of the same order. They are
 * delivered again with the next lease. */
static void
events_behind_a_dead_letter_are_delivered_again(void **state)
{
    struct consumer_definition definition = definition_of_consumer();
    definition.skip_dead = true;
    definition.retries_count = 0;
    struct world world = world_with_definition(&definition);
    (void)state;
    assert_applied(world_create(&world, "a", "loop", "", NULL));
    assert_applied(world_send(&world, "a", "go", "", NULL));
    struct taken taken = world_take(&world, "mail", 10);
    assert_taken(&taken, "a/1*1 a/2*1");
    assert_false(world_done(&world, "mail", taken.lease, taken.events[0].seq).failed);
    taken = world_take(&world, "mail", 10);
    assert_taken(&taken, "a/2*1");
    assert_false(world_done(&world, "mail", taken.lease, taken.events[0].seq).failed);
    assert_int_equal(world_take(&world, "mail", 10).kind, CHOICE_NONE);
    assert_int_equal(world_consumer(&world, "mail").dead, 2);
    assert_int_equal(world_consumer(&world, "mail").orders, 0);
    world_close(&world);
}

/* Takes a lease with the expected events, and reports that the first one has failed. */
static void
fail_first(struct world *world, const char *expected)
{
    struct taken taken = world_take(world, "mail", 10);
    assert_taken(&taken, expected);
    assert_false(world_done(world, "mail", taken.lease, taken.events[0].seq).failed);
}

/* If the letter failed again, the worker would skip the other event but count it as done. */
static void
a_retried_dead_letter_is_leased_without_other_events_of_its_order(void **state)
{
    struct consumer_definition definition = definition_of_consumer();
    definition.skip_dead = true;
    definition.retries_count = 0;
    struct world world = world_with_definition(&definition);
    (void)state;
    assert_applied(world_create(&world, "a", "loop", "", NULL));
    assert_applied(world_send(&world, "a", "go", "", NULL));
    fail_first(&world, "a/1*1 a/2*1");
    /* The order is parked, and its next event is due. */
    assert_int_equal(world_act(&world, CONSUMER_RETRY, "mail").consumer->count, 1);
    fail_first(&world, "a/1*1");
    fail_first(&world, "a/2*1");
    /* The order has two letters, and a new event in the stream. */
    assert_int_equal(world_act(&world, CONSUMER_RETRY, "mail").consumer->count, 2);
    assert_applied(world_create(&world, "h", "loop", "", NULL));
    assert_applied(world_send(&world, "a", "back", "", NULL));
    fail_first(&world, "a/1*1 h/1*1");
    fail_first(&world, "a/2*1");
    ASSERT_TAKEN(world_take(&world, "mail", 10), "a/3*1");
    assert_int_equal(world_consumer(&world, "mail").dead, 2);
    world_close(&world);
}

static void
events_of_an_expired_lease_are_delivered_one_by_one(void **state)
{
    struct world world = world_with_consumer();
    (void)state;
    assert_applied(world_create(&world, "a", "loop", "", NULL));
    assert_applied(world_create(&world, "h", "loop", "", NULL));
    struct taken taken = world_take(&world, "mail", 10);
    world_wait_ms(&world, 30001);
    /* A worker can renew an expired lease until another worker gets the shard. */
    const struct consumer_command renew = {
        .action = CONSUMER_RENEW, .name = bytes_text("mail"), .lease = bytes_text(taken.lease)};
    assert_int_equal(world_consume(&world, &renew, NULL, 0).consumer->until, world.time + 30000000);
    world_wait_ms(&world, 30001);
    struct taken single = world_take(&world, "mail", 10);
    assert_taken(&single, "a/1*1");
    assert_true(world_consume(&world, &renew, NULL, 0).failed);
    world_wait_ms(&world, 30001);
    /* The event of `a` was alone in a lease that expired, so it counts as failed. */
    single = world_take(&world, "mail", 10);
    assert_taken(&single, "h/1*1");
    assert_false(world_done(&world, "mail", single.lease, 0).failed);
    world_wait_ms(&world, 1000);
    ASSERT_TAKEN(world_take(&world, "mail", 10), "a/1*2");
    world_close(&world);
}

static void
an_outage_leaves_few_dead_letters(void **state)
{
    struct consumer_definition definition = definition_of_consumer();
    definition.max_failures = 2;
    struct world world = world_with_definition(&definition);
    (void)state;
    assert_applied(world_create(&world, "a", "loop", "", NULL));
    for (uint32_t i = 0; i < 2; i++) {
        struct taken taken = world_take(&world, "mail", 10);
        assert_false(world_done(&world, "mail", taken.lease, taken.events[0].seq).failed);
        world_wait_ms(&world, 1000);
    }
    assert_true(world_consumer(&world, "mail").blocked);
    for (uint32_t i = 0; i < 5; i++) {
        assert_int_equal(world_take(&world, "mail", 10).kind, CHOICE_NONE);
        world_wait_ms(&world, 10000);
        struct taken taken = world_take(&world, "mail", 10);
        assert_taken(&taken, "a/1*3");
        assert_false(world_done(&world, "mail", taken.lease, taken.events[0].seq).failed);
    }
    assert_int_equal(world_consumer(&world, "mail").dead, 0);
    world_wait_ms(&world, 10000);
    struct taken taken = world_take(&world, "mail", 10);
    assert_false(world_done(&world, "mail", taken.lease, 0).failed);
    assert_false(world_consumer(&world, "mail").blocked);
    world_close(&world);
}

static void
an_event_behind_a_failed_one_is_not_a_success(void **state)
{
    struct consumer_definition definition = definition_of_consumer();
    definition.max_failures = 2;
    struct world world = world_with_definition(&definition);
    (void)state;
    assert_applied(world_create(&world, "a", "loop", "", NULL));
    assert_applied(world_send(&world, "a", "go", "", NULL));
    fail_first(&world, "a/1*1 a/2*1");
    assert_int_equal(world_consumer(&world, "mail").failures, 1);
    assert_applied(world_create(&world, "h", "loop", "", NULL));
    assert_applied(world_send(&world, "h", "go", "", NULL));
    fail_first(&world, "h/1*1 h/2*1");
    assert_true(world_consumer(&world, "mail").blocked);
    world_close(&world);
}

/* -- Random workers ------------------------------------------------------------------------ */

enum { ORDERS = 12, STEPS = 3000 };

struct play {
    struct world world;
    uint64_t seed;
    bool skips_dead;           /* Each failed event is a dead letter, and its order continues. */
    uint64_t dead;             /* Number of dead letters, if `skips_dead`. */
    uint64_t versions[ORDERS]; /* Number of events of each order. */
    uint64_t done[ORDERS];     /* How many of them a worker has processed or given up. */
};

static uint32_t
order_number(const char *id)
{
    return (uint32_t)strtoul(id + 1, NULL, 10);
}

static void
send_event(struct play *play)
{
    uint32_t order = (uint32_t)seed_below(&play->seed, ORDERS);
    char id[16];
    (void)snprintf(id, sizeof id, "o%u", order);
    uint64_t version = play->versions[order]++;
    if (version == 0) {
        assert_applied(world_create(&play->world, id, "loop", "", NULL));
    } else {
        assert_applied(world_send(&play->world, id, version % 2 == 1 ? "go" : "back", "", NULL));
    }
}

/* The worker processes some events in order, fails at others, returns the rest, or dies. */
static void
run_worker(struct play *play, bool reliable)
{
    struct taken taken = world_take(&play->world, "mail", 1 + (uint32_t)seed_below(&play->seed, 8));
    struct buf failed = {0};
    bool parked[ORDERS] = {false};
    uint32_t count = taken.count;
    if (!reliable && !play->skips_dead && seed_below(&play->seed, 8) == 0) {
        return; /* Its lease expires. */
    }
    if (taken.count == 0) {
        return;
    }
    if (!reliable && seed_below(&play->seed, 4) == 0) {
        count = (uint32_t)seed_below(&play->seed, taken.count + 1);
    }
    for (uint32_t i = 0; i < count; i++) {
        uint32_t order = order_number(taken.events[i].id);
        if (parked[order]) {
            continue;
        }
        assert_int_equal(taken.events[i].version, play->done[order] + 1);
        if (!reliable && seed_below(&play->seed, 5) == 0) {
            const struct consumer_failure failure = {.seq = taken.events[i].seq};
            consumer_failure_put(&failed, &failure);
            parked[order] = true;
            play->dead += play->skips_dead;
            play->done[order] += play->skips_dead;
        } else {
            play->done[order]++;
        }
    }
    const struct consumer_command command = {.action = CONSUMER_DONE,
                                             .name = bytes_text("mail"),
                                             .lease = bytes_text(taken.lease),
                                             .has_count = true,
                                             .count = count,
                                             .failed = buf_bytes(&failed)};
    assert_false(world_consume(&play->world, &command, NULL, 0).failed);
    buf_free(&failed);
}

static void
events_follow_dead_letters_in_order(void **state)
{
    struct consumer_definition definition = definition_of_consumer();
    definition.skip_dead = true;
    definition.retries_count = 0;
    struct play play = {.seed = seed_init(), .skips_dead = true};
    (void)state;
    play.world = world_with_definition(&definition);
    for (uint32_t step = 0; step < STEPS; step++) {
        if (seed_below(&play.seed, 2) == 0) {
            send_event(&play);
        } else {
            run_worker(&play, false);
        }
    }
    for (uint32_t i = 0; i < STEPS; i++) {
        run_worker(&play, true);
    }
    for (uint32_t order = 0; order < ORDERS; order++) {
        assert_int_equal(play.done[order], play.versions[order]);
    }
    struct consumer_record record = world_consumer(&play.world, "mail");
    assert_int_equal(record.orders + record.waiting, 0);
    assert_int_equal(record.dead, play.dead);
    world_close(&play.world);
}

static void
no_event_is_lost_or_overtakes_another(void **state)
{
    struct play play = {.seed = seed_init()};
    (void)state;
    play.world = world_with_consumer();
    for (uint32_t step = 0; step < STEPS; step++) {
        uint64_t what = seed_below(&play.seed, 16);
        if (what < 8) {
            send_event(&play);
        } else if (what < 14) {
            run_worker(&play, false);
        } else if (what == 14) {
            world_wait_ms(&play.world, (int64_t)seed_below(&play.seed, 40000));
        } else if (seed_below(&play.seed, 8) == 0) {
            (void)world_act(&play.world, CONSUMER_RETRY, "mail");
        }
    }
    for (uint32_t i = 0; i < STEPS; i++) {
        (void)world_act(&play.world, CONSUMER_RETRY, "mail");
        world_wait_ms(&play.world, 31000);
        run_worker(&play, true);
    }
    for (uint32_t order = 0; order < ORDERS; order++) {
        assert_int_equal(play.done[order], play.versions[order]);
    }
    struct consumer_record record = world_consumer(&play.world, "mail");
    assert_int_equal(record.orders + record.waiting + record.dead, 0);
    world_close(&play.world);
}

/* The next two functions encode their commands by hand, because consumer_command_encode() asserts
 * that a command is valid. */
static bool
done_command_is_accepted(size_t error_size)
{
    static const uint8_t error[QO_CONSUMER_ERROR_MAX + 1];
    struct consumer_command command;
    struct buf failed = {0}, out = {0};
    consumer_failure_put(&failed,
                         &(struct consumer_failure){.error = bytes_make(error, error_size)});
    buf_put_u8(&out, CONSUMER_DONE);
    buf_put_bytes8(&out, bytes_text("mail"));
    buf_put_u8(&out, 0);   /* has_count */
    buf_put_le32(&out, 0); /* count */
    buf_put_bytes32(&out, buf_bytes(&failed));
    buf_put_bytes8(&out, bytes_text("lease"));
    bool decodes = consumer_command_decode(buf_bytes(&out), &command);
    buf_free(&failed);
    buf_free(&out);
    return decodes;
}

static bool
lease_command_is_accepted(size_t id_size)
{
    static const uint8_t id[QO_ID_MAX + 1], zeros[4 + 1 + 8 + 8 + 4 + 4 + 2];
    struct consumer_command command;
    struct buf moves = {0}, out = {0};
    consumer_move_put(&moves, &(struct consumer_move){.id = bytes_make(id, id_size)});
    buf_put_u8(&out, CONSUMER_LEASE);
    buf_put_bytes8(&out, bytes_text("mail"));
    buf_append(&out, zeros, sizeof zeros); /* The fields from `consumer` to `events`. */
    buf_put_bytes32(&out, buf_bytes(&moves));
    buf_append(&out, zeros, 1 + 2); /* request_id, actor */
    bool decodes = consumer_command_decode(buf_bytes(&out), &command);
    buf_free(&moves);
    buf_free(&out);
    return decodes;
}

static void
the_last_element_of_a_list_is_checked(void **state)
{
    (void)state;
    assert_true(done_command_is_accepted(QO_CONSUMER_ERROR_MAX));
    assert_false(done_command_is_accepted(QO_CONSUMER_ERROR_MAX + 1));
    assert_true(lease_command_is_accepted(QO_ID_MAX));
    assert_false(lease_command_is_accepted(QO_ID_MAX + 1));
    assert_false(lease_command_is_accepted(0));
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_failed_event_parks_its_order),
        cmocka_unit_test(a_dead_letter_waits_for_an_operator),
        cmocka_unit_test(orders_pass_dead_letters_if_the_consumer_skips_them),
        cmocka_unit_test(events_behind_a_dead_letter_are_delivered_again),
        cmocka_unit_test(a_retried_dead_letter_is_leased_without_other_events_of_its_order),
        cmocka_unit_test(events_of_an_expired_lease_are_delivered_one_by_one),
        cmocka_unit_test(an_outage_leaves_few_dead_letters),
        cmocka_unit_test(an_event_behind_a_failed_one_is_not_a_success),
        cmocka_unit_test(events_follow_dead_letters_in_order),
        cmocka_unit_test(no_event_is_lost_or_overtakes_another),
        cmocka_unit_test(the_last_element_of_a_list_is_checked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
