/*
 * Goal: old log entries that change orders keep their results.
 * Method: scenarios on a real store, below each feature and at its level.
 */
#include "support/test.h"

#include "apply/hazards.h"
#include "old_rules.h"
#include "store/resource.h"
#include "wire/writer.h"

static struct world
world_with_boxes(uint8_t level)
{
    struct world world = world_at(level);
    assert_true(world_define(&world, "machine: box\nversion: 1\ninitial: A\n"
                                     "attributes: {address: {type: map}, note: {type: string}}\n"
                                     "states: {A: {}, B: {final: true}}\n"
                                     "events: {end: {from: A, to: B}}\n")
                    ->changed);
    return world;
}

static void
an_empty_list_is_not_a_map_below_level_4(void **state)
{
    static const uint8_t levels[] = {LEVEL_1, LEVEL_4};
    (void)state;
    for (size_t i = 0; i < sizeof levels; i++) {
        struct world world = world_with_boxes(levels[i]);
        assert_int_equal(world_create(&world, "o", "box", "address=[]", NULL)->error,
                         levels[i] == LEVEL_1 ? QO_INVALID_ATTRIBUTE : QO_OK);
        world_close(&world);
    }
}

static void
refusals_are_not_stored_below_level_4(void **state)
{
    static const uint8_t levels[] = {LEVEL_1, LEVEL_4};
    (void)state;
    for (size_t i = 0; i < sizeof levels; i++) {
        struct world world = world_with_boxes(levels[i]);
        assert_int_equal(world_send(&world, "o", "end", "", NULL)->error, QO_NOT_FOUND);
        assert_int_equal(store_last_refusal(world.store), levels[i] == LEVEL_4);
        world_close(&world);
    }
}

static void
records_are_not_packed_below_level_5(void **state)
{
    (void)state;
    for (uint8_t level = LEVEL_4; level <= LEVEL_5; level++) {
        struct world world = world_with_boxes(level);
        struct buf stored = {0}, unpacked = {0};
        struct order_record record;
        assert_applied(world_create(&world, "o", "box", "", NULL));
        assert_true(world_record(&world, "o", &stored, &record));
        order_record_encode(&record, &unpacked);
        assert_int_equal(bytes_equal(buf_bytes(&stored), buf_bytes(&unpacked)), level == LEVEL_4);
        buf_free(&stored);
        buf_free(&unpacked);
        world_close(&world);
    }
}

static void
an_event_has_the_content_of_its_whole_batch_below_level_5(void **state)
{
    struct operation batch[] = {create_of("o", "box", BYTES_NONE),
                                create_of("p", "box", BYTES_NONE)};
    const struct command command = command_of(batch, 2, "first");
    (void)state;
    for (uint8_t level = LEVEL_4; level <= LEVEL_5; level++) {
        struct world world = world_with_boxes(level);
        struct buf buf = {0};
        struct event_record event;
        assert_false(world_submit(&world, &command, 1).commands[0].failed);
        world_event(&world, 1, &buf, &event);
        assert_int_equal(memcmp(&event.content, &command.content, sizeof event.content) == 0,
                         level == LEVEL_4);
        buf_free(&buf);
        world_close(&world);
    }
}

static void
the_digest_of_a_shard_is_a_hash_chain_below_level_8(void **state)
{
    const uint64_t shard = hash_xxh64(bytes_text("o")) % 4;
    (void)state;
    for (uint8_t level = LEVEL_7; level <= LEVEL_8; level++) {
        struct world world = world_with_boxes(level);
        const struct digest *digest = &apply_applied(world.apply)->shards[shard], before = *digest;
        assert_applied(world_create(&world, "o", "box", "", NULL));
        const struct sha256 chain = world_numbers(&world, "o").chain;
        const struct digest chained =
            hash_digest(before, bytes_make(chain.bytes, sizeof chain.bytes));
        assert_int_equal(memcmp(digest, &chained, sizeof chained) == 0, level == LEVEL_7);
        world_close(&world);
    }
}

/* -- Large orders ------------------------------------------------------------------------------ */

static struct bytes
one_attribute(struct arena *arena, const char *name, enum value_type type, struct buf *value)
{
    struct buf list = {0};
    struct attributes_builder builder = attributes_build(&list);
    attributes_append(&builder, bytes_text(name), type, buf_bytes(value));
    const struct bytes attributes = arena_copy(arena, attributes_built(&builder));
    buf_free(&list);
    buf_free(value);
    return attributes;
}

static void
attributes_have_at_most_16_kib_below_level_13(void **state)
{
    enum { SIZE = QO_ATTRIBUTES_SMALL_MAX / 2 };
    struct arena arena = {0};
    struct buf value = {0};
    const struct bytes half = bytes_make(memset(arena_alloc(&arena, SIZE), 'x', SIZE), SIZE);
    wire_put_text(&value, half);
    const struct bytes note = one_attribute(&arena, "note", VALUE_TEXT, &value);
    wire_put_map(&value, 1);
    wire_put_key(&value, "street");
    wire_put_text(&value, half);
    const struct bytes address = one_attribute(&arena, "address", VALUE_MAP, &value);
    const struct operation amend = {
        .kind = OPERATION_AMEND, .id = bytes_text("o"), .attributes = address};
    (void)state;
    for (uint8_t level = LEVEL_12; level <= LEVEL_13; level++) {
        struct world world = world_with_boxes(level);
        assert_applied(execute(&world, create_of("o", "box", note)));
        assert_int_equal(execute(&world, amend)->error, level == LEVEL_12 ? QO_BAD_REQUEST : QO_OK);
        world_close(&world);
    }
    arena_free(&arena);
}

/* Returns the attribute `name` with `count` names, which begin with `name`. */
static struct bytes
counts_of(struct arena *arena, const char *name, uint32_t count)
{
    struct buf value = {0};
    wire_put_map(&value, count);
    for (uint32_t i = 0; i < count; i++) {
        char key[32];
        (void)snprintf(key, sizeof key, "%s%04u", name, i);
        wire_put_text(&value, bytes_text(key));
        wire_put_integer(&value, 1);
    }
    return one_attribute(arena, name, VALUE_MAP, &value);
}

#define CART                                                                                       \
    "machine: cart\ninitial: A\nattributes: {goods: {type: counts}, more: {type: counts}}\n"       \
    "states: {A: {}, B: {final: true}}\nevents: {end: {from: A, to: B}}\n"

static void
counts_have_few_names_below_level_13(void **state)
{
    struct arena arena = {0};
    const struct bytes many = counts_of(&arena, "goods", QO_NAMES_MAX + 1);
    const struct bytes id = bytes_text("o"), cart = bytes_text("cart");
    const struct operation operations[] = {create_of("new", "cart", many),
                                           {.kind = OPERATION_CREATE,
                                            .id = bytes_text("imported"),
                                            .machine = cart,
                                            .state = bytes_text("B"),
                                            .attributes = many},
                                           {.kind = OPERATION_MIGRATE,
                                            .id = id,
                                            .machine = cart,
                                            .machine_version = 2,
                                            .accepted = 1U << HAZARD_VALUES | 1U << HAZARD_RULES},
                                           {.kind = OPERATION_AMEND, .id = id, .attributes = many}};
    const struct operation add = {
        .kind = OPERATION_AMEND, .id = id, .attributes = counts_of(&arena, "more", 1)};
    (void)state;
    for (uint8_t level = LEVEL_12; level <= LEVEL_13; level++) {
        struct world world = world_at(level);
        assert_true(world_define(&world, CART "version: 1\n")->changed);
        assert_applied(
            execute(&world, create_of("o", "cart", counts_of(&arena, "goods", QO_NAMES_MAX))));
        assert_applied(execute(&world, add));
        assert_true(world_define(&world, CART "version: 2\nmigrate: {set: {goods: goods + more}}\n")
                        ->changed);
        for (size_t i = 0; i < sizeof operations / sizeof operations[0]; i++) {
            const struct outcome *outcome = execute(&world, operations[i]);
            assert_int_equal(outcome->error, level == LEVEL_12 ? QO_INVALID_ATTRIBUTE : QO_OK);
            assert_int_equal(outcome->flaw == FLAW_LEVEL_NAMES, level == LEVEL_12);
        }
        world_close(&world);
    }
    arena_free(&arena);
}

/* -- Resources --------------------------------------------------------------------------------- */

static bool
has_history(struct world *world)
{
    const struct resource_kind kind = {.counts = true};
    struct resource_record record;
    struct buf row = {0};
    assert_true(store_get_resource(world->store, 0, bytes_text("goods0000"), &row));
    assert_true(resource_record_decode(buf_bytes(&row), &kind, &record));
    buf_free(&row);
    return record.history.is_present;
}

static void
resources_have_no_history_below_level_7(void **state)
{
    static const char taken[] = "\201\245stock\201\251goods0000\377"; /* {stock: {goods0000: -1}} */
    const struct command put = {.kind = COMMAND_RESOURCE,
                                .resource_kind = bytes_text("stock"),
                                .resource_name = bytes_text("goods0000"),
                                .capacity = 5};
    (void)state;
    for (uint8_t level = LEVEL_6; level <= LEVEL_7; level++) {
        struct world world = world_at(level);
        struct arena arena = {0};
        struct buf buf = {0};
        struct event_record event;
        assert_true(world_define(&world, "machine: sale\nversion: 1\ninitial: A\n"
                                         "attributes: {goods: {type: counts}}\n"
                                         "resources: {stock: goods}\n"
                                         "states: {A: {holds: [stock]}, B: {final: true}}\n"
                                         "events: {end: {from: A, to: B}}\n")
                        ->changed);
        assert_true(world_outcome(&world, &put)->changed);
        assert_int_equal(has_history(&world), level == LEVEL_7);
        assert_applied(execute(&world, create_of("o", "sale", counts_of(&arena, "goods", 1))));
        assert_int_equal(has_history(&world), level == LEVEL_7);
        world_event(&world, 1, &buf, &event);
        assert_int_equal(event.movements.size > 0, level == LEVEL_7);
        assert_true(bytes_equal(event.resources, bytes_text(level == LEVEL_6 ? taken : "")));
        buf_free(&buf);
        arena_free(&arena);
        world_close(&world);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_empty_list_is_not_a_map_below_level_4),
        cmocka_unit_test(refusals_are_not_stored_below_level_4),
        cmocka_unit_test(records_are_not_packed_below_level_5),
        cmocka_unit_test(an_event_has_the_content_of_its_whole_batch_below_level_5),
        cmocka_unit_test(the_digest_of_a_shard_is_a_hash_chain_below_level_8),
        cmocka_unit_test(attributes_have_at_most_16_kib_below_level_13),
        cmocka_unit_test(counts_have_few_names_below_level_13),
        cmocka_unit_test(resources_have_no_history_below_level_7),
    };
    return cmocka_run_group_tests_name("apply/old_orders", tests, NULL, NULL);
}
