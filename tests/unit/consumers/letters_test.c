/*
 * Goal: a dead letter disappears only if there are too many, and is then counted as lost. Each
 *     event that `again` counts is delivered. Level 6 keeps its results.
 * Method: a consumer with `skip_dead` and without retries, on a real store.
 */
#include "support/test.h"

#include "common/level.h"
#include "worker.h"

enum { LETTERS = QO_CONSUMER_LETTERS_MAX, GROUP = 500 };

/* Returns a world with the events 1 to `events`, each of another order. */
static struct world
world_with_events(uint8_t level, uint32_t events)
{
    struct world world = world_with_machines();
    const struct command raise = {.kind = COMMAND_LEVEL, .level = level};
    struct consumer_definition definition = definition_of_consumer();
    definition.skip_dead = true;
    definition.retries_count = 0;
    definition.max_failures = QO_CONSUMER_FAILURES_MAX;
    assert_true(world_outcome(&world, &raise)->changed);
    assert_false(world_put_consumer(&world, "mail", &definition, "loop").failed);
    for (uint32_t made = 0; made < events;) {
        static struct operation operations[GROUP];
        static char ids[GROUP][16];
        uint32_t count = 0;
        for (; count < GROUP && made < events; count++) {
            (void)snprintf(ids[count], sizeof ids[count], "o-%u", ++made);
            operations[count] = create_of(ids[count], "loop", BYTES_NONE);
        }
        assert_false(submit_group(&world, operations, count, NULL).failed);
    }
    return world;
}

/* Reports a lease, in which the events up to `last_failing` fail. */
static void
report(struct world *world, const struct taken *taken, uint64_t last_failing)
{
    struct buf failed = {0};
    for (uint32_t i = 0; i < taken->count; i++) {
        const struct consumer_failure failure = {.seq = taken->events[i].seq};
        if (failure.seq <= last_failing) {
            consumer_failure_put(&failed, &failure);
        }
    }
    const struct consumer_command command = {.action = CONSUMER_DONE,
                                             .name = bytes_text("mail"),
                                             .lease = bytes_text(taken->lease),
                                             .failed = buf_bytes(&failed)};
    assert_false(world_consume(world, &command, NULL, 0).failed);
    buf_free(&failed);
}

/* Reports all events that are due, and returns their number. */
static uint32_t
drain(struct world *world, uint64_t last_failing)
{
    uint32_t count = 0;
    for (;;) {
        world_wait_ms(world, QO_CONSUMER_BLOCKED_MS);
        struct taken taken = world_take(world, "mail", TAKEN_MAX);
        if (taken.count == 0) {
            return count;
        }
        count += taken.count;
        report(world, &taken, last_failing);
    }
}

static struct command_result
send_again(struct world *world, uint64_t first, uint64_t count)
{
    struct buf seqs = {0};
    for (uint64_t seq = first; seq < first + count; seq++) {
        buf_put_le64(&seqs, seq);
    }
    const struct consumer_command command = {.action = CONSUMER_RETRY,
                                             .name = bytes_text("mail"),
                                             .seqs = buf_bytes(&seqs),
                                             .again = true};
    struct command_result result = world_consume(world, &command, NULL, 0);
    buf_free(&seqs);
    return result;
}

static void
fail_new_order(struct world *world, const char *id)
{
    assert_applied(world_create(world, id, "loop", "", NULL));
    assert_int_equal(drain(world, UINT64_MAX), 1);
}

/* Like world_with_events(), but the consumer is past these events. */
static struct world
world_with_done_events(uint8_t level, uint32_t events)
{
    struct world world = world_with_events(level, events);
    const struct consumer_command reset = {
        .action = CONSUMER_RESET, .name = bytes_text("mail"), .from_seq = events + 1};
    assert_false(world_consume(&world, &reset, NULL, 0).failed);
    return world;
}

static void
events_that_are_sent_again_displace_nothing(void **state)
{
    (void)state;
    for (uint8_t level = LEVEL_6; level <= LEVEL_7; level++) {
        struct world world = world_with_done_events(level, LETTERS + 5);
        fail_new_order(&world, "dead");
        assert_int_equal(send_again(&world, 1, LETTERS).consumer->count, LETTERS);
        assert_int_equal(send_again(&world, 1 + LETTERS, 5).consumer->count, 5);
        assert_int_equal(world_consumer(&world, "mail").waiting,
                         level == LEVEL_7 ? LETTERS + 5 : LETTERS);
        assert_int_equal(world_consumer(&world, "mail").dead, level == LEVEL_7);
        assert_int_equal(world_consumer(&world, "mail").lost, 0);
        world_close(&world);
    }
}

static void
only_letters_above_the_limit_are_lost(void **state)
{
    struct world world = world_with_events(LEVEL_7, LETTERS);
    (void)state;
    assert_int_equal(drain(&world, UINT64_MAX), LETTERS);
    assert_int_equal(send_again(&world, LETTERS, 1).consumer->count, 1);
    assert_int_equal(drain(&world, 0), 1);
    fail_new_order(&world, "fills the gap");
    assert_int_equal(world_consumer(&world, "mail").dead, LETTERS);
    assert_int_equal(world_consumer(&world, "mail").lost, 0);
    world_reopen(&world);
    fail_new_order(&world, "one too many");
    assert_int_equal(world_consumer(&world, "mail").dead, LETTERS);
    assert_int_equal(world_consumer(&world, "mail").lost, 1);
    struct buf row = {0};
    struct consumer_key oldest = consumer_key_number(CONSUMER_FAILED, 1, 1);
    assert_false(store_get_consumer_row(world.store, &oldest, &row));
    buf_free(&row);
    world_close(&world);
}

static void
an_event_that_dies_in_its_lease_is_sent_again(void **state)
{
    (void)state;
    for (uint8_t level = LEVEL_6; level <= LEVEL_7; level++) {
        struct world world = world_with_events(level, 1);
        struct taken taken = world_take(&world, "mail", 1);
        assert_int_equal(send_again(&world, 1, 1).consumer->count, 1);
        report(&world, &taken, 1);
        assert_int_equal(drain(&world, 1), level == LEVEL_7);

        assert_applied(world_create(&world, "expires", "loop", "", NULL));
        assert_int_equal(world_take(&world, "mail", 1).count, 1);
        assert_int_equal(send_again(&world, 2, 1).consumer->count, 1);
        world_wait_ms(&world, QO_CONSUMER_LEASE_MS_DEFAULT);
        assert_int_equal(drain(&world, 2), level == LEVEL_7);
        assert_int_equal(world_consumer(&world, "mail").dead, 2);
        world_close(&world);
    }
}

static void
too_many_waiting_events_are_refused(void **state)
{
    enum { WAITING = QO_CONSUMER_AGAIN_MAX - LETTERS + 1 };
    struct world world = world_with_done_events(LEVEL_7, WAITING);
    (void)state;
    for (uint32_t first = 1; first <= WAITING; first += LETTERS) {
        assert_false(send_again(&world, first, LETTERS).failed);
    }
    struct command_result result = send_again(&world, 1, LETTERS);
    assert_true(result.failed);
    assert_int_equal(result.outcomes->error, QO_BAD_REQUEST);
    assert_int_equal(result.outcomes->limit, QO_CONSUMER_AGAIN_MAX);
    assert_int_equal(world_consumer(&world, "mail").waiting, WAITING);
    world_close(&world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(events_that_are_sent_again_displace_nothing),
        cmocka_unit_test(only_letters_above_the_limit_are_lost),
        cmocka_unit_test(an_event_that_dies_in_its_lease_is_sent_again),
        cmocka_unit_test(too_many_waiting_events_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
