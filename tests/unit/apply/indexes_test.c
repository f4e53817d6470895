/*
 * Goal: an order is found by the value of an indexed attribute immediately after each change. It
 *     appears in the results exactly once, sorted by time of creation. The store writes index rows
 *     in batches, up to a few thousand events late (store/lists/late.h). Neither this delay nor a
 *     restart changes the result.
 * Method: random creations and changes on a real store, enough for several such batches. The
 *     results of searches are compared with an array of the expected values.
 */
#include "support/test.h"

#include "common/level.h"
#include "store/index.h"
#include "support.h"
#include "support/seed.h"

enum { ORDERS = 700, COMMANDS = 13000, ZONES = 5, PAGE = 64, LOOK_EVERY = 1500 };

static const char *const source = "machine: parcel\n"
                                  "version: 1\n"
                                  "initial: HERE\n"
                                  "attributes:\n"
                                  "  zone: {type: integer, indexed: true}\n"
                                  "states:\n"
                                  "  HERE: {}\n"
                                  "  GONE: {final: true}\n"
                                  "events:\n"
                                  "  move: {from: HERE, to: HERE, accepts: [zone]}\n"
                                  "  leave: {from: HERE, to: GONE}\n";

static int zones[ORDERS]; /* The zone of each order, in order of creation; -1 if not created. */

static struct bytes
order_id(uint32_t order, char out[16])
{
    (void)snprintf(out, 16, "o-%04u", order);
    return bytes_text(out);
}

/* Checks that the index finds the orders with this `zone`, sorted by time of creation. Reads the
 * result in pages. Each page starts where the previous one ended. */
static void
find_all(struct store_view *view, uint8_t zone, bool descending)
{
    const struct machine_indexes *indexes =
        registry_indexes(store_registry(store_view_store(view)), REGISTRY_PUBLISHED, 0);
    struct store_indexed place = {.attribute = indexes->items[0].number,
                                  .value = bytes_make(&zone, 1)};
    uint8_t last[QO_ID_MAX];
    uint32_t found = 0;
    int at = descending ? ORDERS : -1;
    for (bool more = true; more;) {
        uint32_t looks = PAGE;
        struct bytes id, record;
        struct store_matches *matches = store_matches_begin(view, &place, descending);
        while (store_matches_next(matches, &looks, &id, &record)) {
            char wanted[16];
            do {
                at += descending ? -1 : 1;
                assert_true(at >= 0 && at < ORDERS);
            } while (zones[at] != zone);
            assert_true(bytes_equal(id, order_id((uint32_t)at, wanted)));
            found++;
        }
        more = store_matches_place(matches, &place);
        if (place.id.data != NULL) {
            memcpy(last, place.id.data, place.id.size);
            place.id = bytes_make(last, place.id.size);
        }
        store_matches_end(matches);
    }
    for (uint32_t i = 0; i < ORDERS; i++) {
        found -= zones[i] == zone;
    }
    assert_int_equal(found, 0);
}

static void
look(struct world *world)
{
    struct store_view *view = store_view_begin(world->store);
    for (uint8_t zone = 0; zone < ZONES; zone++) {
        find_all(view, zone, false);
        find_all(view, zone, true);
    }
    store_view_end(view);
}

/* Creates the next order or changes the `zone` of an existing one. */
static void
do_one(struct world *world, uint64_t *seed, uint32_t *made)
{
    char id[16], attributes[16];
    bool creates = *made < ORDERS && (*made == 0 || seed_below(seed, 12) == 0);
    uint32_t order = creates ? (*made)++ : (uint32_t)seed_below(seed, *made);
    zones[order] = (int)seed_below(seed, ZONES);
    (void)order_id(order, id);
    (void)snprintf(attributes, sizeof attributes, "zone=%d", zones[order]);
    world->time++;
    assert_applied(creates ? world_create(world, id, "parcel", attributes, NULL)
                           : world_send(world, id, "move", attributes, NULL));
}

static void
finds_each_order_once(void **state)
{
    struct world world;
    const struct command raise = {.kind = COMMAND_LEVEL, .level = LEVEL_4};
    uint64_t seed = seed_init();
    uint32_t made = 0;
    (void)state;
    memset(zones, -1, sizeof zones);
    world_open(&world, 0);
    assert_true(world_outcome(&world, &raise)->changed);
    assert_true(world_define(&world, source)->changed);
    for (int i = 1; i <= COMMANDS; i++) {
        do_one(&world, &seed, &made);
        if (i % LOOK_EVERY == 0) {
            look(&world);
            world_reopen(&world);
            look(&world);
        }
    }
    world_close(&world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(finds_each_order_once)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
