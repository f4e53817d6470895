/*
 * Goal: the metrics of resources are the sums of a complete pass over all resources, even if the
 *     pass takes several steps. A resource is something that orders reserve, such as items in stock
 *     (docs/reference/rules.md).
 * Method: a real store with more resources than one step reads.
 */
#include "support/test.h"

#include "common/level.h"
#include "common/limits.h"
#include "resources/sums.h"
#include "unit/apply/support.h"

static const char *const cups_source =
    "machine: cups\n"
    "version: 1\n"
    "initial: ASKED\n"
    "attributes: {items: {type: counts}, table: {type: string}}\n"
    "resources: {table: table, cup: items}\n"
    "states: {ASKED: {holds: [cup, table]}, OVER: {final: true}}\n"
    "events: {end: {from: ASKED, to: OVER}}\n";

static void
put_resource(struct world *world, const char *kind, uint32_t number, int64_t capacity)
{
    char name[16];
    (void)snprintf(name, sizeof name, "%06u", number);
    const struct command put = {.kind = COMMAND_RESOURCE,
                                .resource_kind = bytes_text(kind),
                                .resource_name = bytes_text(name),
                                .capacity = capacity};
    assert_true(world_outcome(world, &put)->changed);
}

static void
counts_all_resources_in_steps(void **state)
{
    enum { CUPS = QO_RESOURCE_SUMS_ROWS + 5 };
    struct world world;
    uint32_t kinds = 0;
    struct resource_sums *sums = resource_sums_new();
    const struct command raise = {.kind = COMMAND_LEVEL, .level = LEVEL_NEWEST};
    (void)state;
    world_open(&world, 0);
    (void)world_outcome(&world, &raise);
    /* No kind of resource is defined yet. */
    resource_sums_count(sums, world.store);
    resource_sums_publish(sums);
    (void)resource_sums_get(sums, &kinds);
    assert_int_equal(kinds, 0);

    assert_true(world_define(&world, cups_source)->changed);
    for (uint32_t i = 0; i < CUPS; i++) {
        put_resource(&world, "cup", i, 2);
    }
    put_resource(&world, "table", 1, 0);
    resource_sums_count(sums, world.store);
    resource_sums_publish(sums);
    (void)resource_sums_get(sums, &kinds);
    assert_int_equal(kinds, 0); /* The pass is not complete. */
    resource_sums_count(sums, world.store);
    resource_sums_publish(sums);
    const struct resource_sum *found = resource_sums_get(sums, &kinds);
    assert_int_equal(kinds, 2);
    assert_int_equal(found[0].held + found[1].held, 0);
    assert_int_equal(found[0].free + found[1].free, 2 * CUPS);
    assert_int_equal(found[0].exhausted + found[1].exhausted, 1);

    put_resource(&world, "table", 1, 7);
    for (int step = 0; step < 2; step++) {
        resource_sums_count(sums, world.store);
        resource_sums_publish(sums);
    }
    assert_int_equal(found[0].free + found[1].free, 2 * CUPS + 7);
    assert_int_equal(found[0].exhausted + found[1].exhausted, 0);
    mem_free(sums);
    world_close(&world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(counts_all_resources_in_steps)};
    return cmocka_run_group_tests_name("server/resource_sums", tests, NULL, NULL);
}
