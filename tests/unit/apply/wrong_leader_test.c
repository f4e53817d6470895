/*
 * Goal: commands that a leader has derived from a wrong state stop no other member, and from level
 *     8 on remove or erase nothing early. An erasure hides no difference between members.
 * Method: scenarios and random commands on a real store.
 */
#include "support/test.h"

#include "consumers/state.h"
#include "keep_support.h"
#include "store/forget.h"
#include "support/seed.h"
#include "unit/consumers/worker.h"

enum { VISIT = 1 }; /* The number of the machine, and of its definition. */

static void
raise_level(struct world *world, uint8_t level)
{
    (void)world_outcome(world, &(struct command){.kind = COMMAND_LEVEL, .level = level});
}

static void
open_visits(struct world *world, uint8_t level)
{
    const struct consumer_definition definition = definition_of_consumer();
    open_world(world);
    raise_level(world, level);
    assert_true(world_define(world, "machine: visit\nversion: 1\nkeep: 10s\nforget: 5s\n"
                                    "initial: OPEN\nattributes:\n"
                                    "  phone: {type: string, personal: true}\n"
                                    "  room: {type: string}\n"
                                    "states: {OPEN: {}, DONE: {final: true}}\n"
                                    "events: {stay: {from: OPEN}, end: {from: OPEN, to: DONE}}\n")
                    ->changed);
    assert_false(world_put_consumer(world, "mail", &definition, NULL).failed);
}

static void
visit(struct world *world, const char *id, const char *attributes)
{
    assert_applied(world_create(world, id, "visit", attributes, NULL));
    assert_applied(world_send(world, id, "end", "", NULL));
}

static void
submit_keep(struct world *world, uint8_t action, uint64_t from, uint64_t seq)
{
    const struct keep keep = {.action = action,
                              .machine = bytes_text("visit"),
                              .definition = VISIT,
                              .has_seq = true,
                              .seq = seq,
                              .from = from};
    (void)world_outcome(world, &(struct command){.kind = COMMAND_KEEP, .keep = &keep});
}

static uint8_t
shard_of(const char *id)
{
    return (uint8_t)(hash_xxh64(bytes_text(id)) % 4);
}

/* -- Leases ------------------------------------------------------------------------------------ */

/* Leases event `seq` with a command that is not outdated, and reports its failure. `move` may be
 * NULL. Returns whether the lease was granted. */
static bool
lease_and_fail(struct world *world, struct consumer_command lease, uint64_t seq,
               struct consumer_move *move)
{
    struct buf events = {0}, moves = {0};
    struct consumer_state state;
    struct consumer_order order;
    struct store_view *view = store_view_begin(world->store);
    lease.action = CONSUMER_LEASE;
    lease.name = bytes_text("mail");
    assert_true(consumer_state_begin(&state, view, &world->arena, lease.name));
    (void)consumer_state_lag(&state, &CONSUMER_LAG_BUDGET); /* Reads the rows of earlier leases. */
    lease.consumer = state.record.number;
    lease.changes = lease.shard < state.shards_count ? state.shards[lease.shard].changes : 0;
    if (move != NULL && consumer_state_order(&state, move->id, &order)) {
        move->after = order.seq;
        consumer_move_put(&moves, move);
    }
    consumer_state_end(&state);
    store_view_end(view);
    consumer_seq_put(&events, 0, seq);
    lease.events = buf_bytes(&events);
    lease.events_count = 1;
    lease.moves = buf_bytes(&moves);
    const struct consumer_result result = *world_consume(world, &lease, NULL, 0).consumer;
    assert_true(result.again || !world_done(world, "mail", result.lease, seq).failed);
    buf_free(&events);
    buf_free(&moves);
    return !result.again;
}

static void
the_failure_of_an_unknown_event_is_ignored_below_level_8(void **state)
{
    struct world world;
    (void)state;
    open_visits(&world, LEVEL_7);
    assert_true(lease_and_fail(&world, (struct consumer_command){.next = 2}, 1, NULL));
    assert_true(lease_and_fail(&world, (struct consumer_command){.next = 2}, 0, NULL));
    assert_false(lease_and_fail(&world, (struct consumer_command){.shard = 4}, 1, NULL));
    assert_int_equal(world_consumer(&world, "mail").waiting, 0);
    world_close(&world);
}

static void
an_impossible_lease_skips_no_event(void **state)
{
    struct world world;
    struct consumer_command lease = {.shard = shard_of("o"), .next = 3};
    (void)state;
    open_visits(&world, LEVEL_8);
    visit(&world, "o", "");
    assert_false(lease_and_fail(&world, lease, 3, NULL));
    lease.next = 4;
    assert_false(lease_and_fail(&world, lease, 2, NULL));
    lease = (struct consumer_command){.shard = shard_of("o") ^ 1, .next = 3};
    assert_false(lease_and_fail(&world, lease, 2, NULL));

    lease.shard = shard_of("o");
    assert_true(lease_and_fail(&world, lease, 1, NULL));
    assert_false(world_act(&world, CONSUMER_SKIP, "mail").failed);
    struct consumer_move move = {.id = bytes_text("o"), .seq = 2, .version = 3};
    assert_false(lease_and_fail(&world, lease, 2, &move));
    ASSERT_TAKEN(world_take(&world, "mail", 10), "o/2*1");
    world_close(&world);
}

/* -- Retention and erasure --------------------------------------------------------------------- */

static void
nothing_is_removed_or_erased_early(void **state)
{
    struct world world;
    (void)state;
    open_visits(&world, LEVEL_8);
    assert_applied(world_create(&world, "job", "job", "", NULL));
    assert_applied(world_send(&world, "job", "lose", "", NULL));
    visit(&world, "old", "phone=x");
    world.time += 11 * SECOND;
    visit(&world, "new", "phone=x");
    submit_keep(&world, KEEP_FORGET, 2, 3);
    submit_keep(&world, KEEP_FORGET, 6, 7);
    submit_keep(&world, KEEP_FORGET, 9, 10);
    submit_keep(&world, KEEP_REMOVE, 0, 7);
    submit_keep(&world, KEEP_REMOVE, 0, 99);
    assert_int_equal(store_applied(world.store)->seq, 6);
    assert_int_equal(store_first_kept(world.store, VISIT), 0);
    submit_keep(&world, KEEP_FORGET, 4, 5);
    assert_int_equal(world_numbers(&world, "old").seq, 7);
    submit_keep(&world, KEEP_REMOVE, 0, 5);
    assert_false(exists(&world, "old"));
    assert_true(exists(&world, "new"));
    world_close(&world);
}

static void
removed_events_do_not_return(void **state)
{
    struct world world;
    (void)state;
    open_visits(&world, LEVEL_8);
    visit(&world, "o", "");
    assert_applied(world_create(&world, "job", "job", "", NULL));
    world.time += 11 * SECOND;
    submit_keep(&world, KEEP_REMOVE, 0, 4);
    submit_keep(&world, KEEP_LOWER, 2, 4);
    assert_int_equal(store_first_kept(world.store, VISIT), 4);
    submit_keep(&world, KEEP_LOWER, 3, 4);
    assert_int_equal(store_first_kept(world.store, VISIT), 3);
    world_close(&world);
}

static void
a_repair_spares_the_events_of_existing_orders(void **state)
{
    struct world world;
    struct event_record event;
    struct buf bytes = {0};
    (void)state;
    open_visits(&world, LEVEL_5);
    visit(&world, "old", "");
    visit(&world, "new", "phone=x");
    submit_keep(&world, KEEP_REMOVE, 0, 3);
    raise_level(&world, LEVEL_8);
    submit_keep(&world, KEEP_REPAIR, 3, 4);
    world_event(&world, 3, &bytes, &event);
    assert_int_equal(attributes_count(event.attributes), 1);
    buf_free(&bytes);
    world_close(&world);
}

/* -- Random commands --------------------------------------------------------------------------- */

static uint64_t random_state;

static uint64_t
below(uint64_t end)
{
    return seed_next(&random_state) % end;
}

/* Returns 0, any seq, or one around the newest event. */
static uint64_t
some_seq(const struct world *world)
{
    uint64_t end = store_applied(world->store)->seq + 4;
    return below(10) == 0 ? 0 : end - below(below(2) == 0 || end < 12 ? end : 12);
}

/* Executes the first command that a right leader would propose for a worker. */
static void
work_once(struct world *world)
{
    struct arena arena = {0};
    struct taken taken = {0};
    struct choice choice;
    const struct choice_request request = {
        .name = bytes_text("mail"), .limit = 3, .now = world->time};
    struct store_view *view = store_view_begin(world->store);
    consumers_choose(view, &request, &arena, note_taken_event, &taken, &choice);
    store_view_end(view);
    if (choice.kind == CHOICE_STOPPED) {
        (void)world_act(world, CONSUMER_RESET, "mail");
        (void)world_act(world, CONSUMER_START, "mail");
    } else if (choice.kind == CHOICE_COMMANDS) {
        const struct consumer_result result =
            *world_consume(world, choice.commands, NULL, 0).consumer;
        assert_int_equal(result.again, !choice.leases);
        (void)world_done(world, "mail", result.lease, below(2) * taken.events[0].seq);
    }
    arena_free(&arena);
}

static void
submit_random(struct world *world, const char *id)
{
    uint64_t choice = below(20), seq = some_seq(world), other = some_seq(world);
    if (choice < 6) {
        (void)world_create(world, id, "visit", "phone=x", NULL);
        (void)world_send(world, id, choice == 0 ? "end" : "stay", "", NULL);
    } else if (choice < 11) {
        struct consumer_move move = {.id = bytes_text(id), .seq = seq, .version = below(4)};
        struct consumer_command lease = {.next = other, .parked = (uint32_t)below(2)};
        move.resumes = below(2) == 0;
        lease.shard = choice == 6 ? (uint8_t)below(6) : shard_of(id);
        (void)lease_and_fail(world, lease, seq, &move);
    } else if (choice < 15) {
        work_once(world);
    } else if (choice < 17) {
        (void)world_act(world, choice == 15 ? CONSUMER_SKIP : CONSUMER_RETRY, "mail");
    } else if (choice < 19) {
        submit_keep(world, choice == 17 && below(4) == 0 ? KEEP_REMOVE : KEEP_FORGET, seq, other);
    } else {
        const struct forget forget = {.id = bytes_text(id)};
        const struct command commands[] = {timer_of(id, seq + 1, world->time),
                                           {.kind = COMMAND_FORGET, .forget = &forget}};
        (void)world_submit(world, commands, 2);
    }
}

static void
no_command_stops_the_member(void **state)
{
    (void)state;
    random_state = seed_init();
    for (uint8_t level = LEVEL_6; level <= LEVEL_NEWEST; level++) {
        struct world world;
        open_visits(&world, level);
        for (unsigned step = 0; step < 3000; step++) {
            char id[16];
            (void)snprintf(id, sizeof id, "o-%u", step / 50 + (unsigned)below(4));
            world.time += (int64_t)below(SECOND / 2);
            submit_random(&world, id);
        }
        visit(&world, "last", "");
        world_close(&world);
    }
}

/* -- Digests ----------------------------------------------------------------------------------- */

/* Returns the digest of a member that has created an order at `level`, and has erased it at level 8
 * after a restart. `other` has the attributes of another order in the same shard. */
static struct digest
digest_after_erasure(uint8_t level, const char *erased, const char *other)
{
    struct world world;
    char id[] = "a";
    while (shard_of(id) != shard_of("erased")) {
        id[0]++;
    }
    open_visits(&world, level);
    assert_applied(world_create(&world, "erased", "visit", erased, NULL));
    raise_level(&world, LEVEL_8);
    world_reopen(&world);
    assert_applied(world_send(&world, "erased", "end", "", NULL));
    visit(&world, id, other);
    assert_int_equal(forget(&world, "erased", "request").forget, FORGET_DONE);
    struct digest digest = apply_digest(world.apply);
    world_close(&world);
    return digest;
}

static void
an_erasure_removes_only_the_erased_values_from_the_digest(void **state)
{
    (void)state;
    for (uint8_t level = LEVEL_7; level <= LEVEL_8; level++) {
        const struct digest right = digest_after_erasure(level, "phone=x room=x", "phone=x");
        struct digest other = digest_after_erasure(level, "phone=y room=x", "phone=x");
        assert_memory_equal(&right, &other, sizeof right);
        other = digest_after_erasure(level, "phone=x room=y", "phone=x");
        assert_memory_not_equal(&right, &other, sizeof right);
        other = digest_after_erasure(level, "phone=x room=x", "phone=y");
        assert_memory_not_equal(&right, &other, sizeof right);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_failure_of_an_unknown_event_is_ignored_below_level_8),
        cmocka_unit_test(an_impossible_lease_skips_no_event),
        cmocka_unit_test(nothing_is_removed_or_erased_early),
        cmocka_unit_test(removed_events_do_not_return),
        cmocka_unit_test(a_repair_spares_the_events_of_existing_orders),
        cmocka_unit_test(no_command_stops_the_member),
        cmocka_unit_test(an_erasure_removes_only_the_erased_values_from_the_digest),
    };
    return cmocka_run_group_tests_name("apply/wrong_leader", tests, NULL, NULL);
}
