/*
 * Goal: all members keep the same state, whether or not they have deleted removed data from their
 *     files yet.
 * Method: the same random commands on two stores. One of the stores is repeatedly reopened and
 *     deletes removed data from its files; the other does neither.
 */
#include "support/test.h"

#include "keep_support.h"
#include "support/seed.h"

enum { ROUNDS = 3000, ORDERS = 60 };

/* Sends a random command to an order, which may not exist. */
static void
do_one(struct world *world, uint64_t seed)
{
    static const char *const events[] = {"start", "note", "note", "finish", "lose"};
    char id[16], request_id[16];
    (void)snprintf(id, sizeof id, "o%u", (unsigned)seed_below(&seed, ORDERS));
    (void)snprintf(request_id, sizeof request_id, "r%u", (unsigned)seed_below(&seed, 3 * ORDERS));
    if (seed_below(&seed, 3) == 0) {
        (void)world_create(world, id, "job", "who=2", request_id);
    } else {
        (void)world_send(world, id, events[seed_below(&seed, 5)], "", request_id);
    }
}

/* At random, reopens the store, creates a checkpoint, or deletes outdated rows or removed events.
 * Called for only one of the two members. */
static void
disturb(struct world *world, uint64_t *seed)
{
    struct applied_point point;
    switch (seed_below(seed, 200)) {
    case 0:
        world_reopen(world);
        break;
    case 1:
    case 2:
        (void)store_sweep(world->store, 1000);
        break;
    case 3:
        store_checkpoint(world->store, &point);
        break;
    case 4:
        while (!store_clean_events(world->store, true)) {
        }
        break;
    default:
        break;
    }
}

static void
members_stay_equal(void **state)
{
    struct world one, other;
    uint64_t seed = seed_init();
    uint32_t removals = 0;
    (void)state;
    open_world(&one);
    open_world(&other);
    for (int i = 0; i < SEED_ROUNDS(ROUNDS); i++) {
        uint64_t choice = seed_next(&seed);
        one.time += (int64_t)seed_below(&seed, SECOND / 5);
        other.time = one.time;
        if (i % 50 == 49) {
            bool removed = remove_old(&one, "job");
            assert_int_equal(remove_old(&other, "job"), removed);
            removals += removed;
        } else {
            do_one(&one, choice);
            do_one(&other, choice);
        }
        disturb(&other, &seed);
        struct digest a = apply_digest(one.apply), b = apply_digest(other.apply);
        assert_memory_equal(&a, &b, sizeof a);
    }
    assert_true(removals > 0);
    struct store_view *view = store_view_begin(one.store);
    int64_t counts[8] = {0}, total = 0;
    store_view_count(view, 0, counts);
    store_view_end(view);
    for (size_t i = 0; i < sizeof counts / sizeof counts[0]; i++) {
        total += counts[i];
    }
    assert_found(&one, 2, (uint32_t)total);
    assert_found(&other, 2, (uint32_t)total);
    world_close(&one);
    world_close(&other);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(members_stay_equal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
