/*
 * Goal: the repair (repair.h) runs once after each time that an earlier release has written to the
 *     store, survives restarts, and deletes only stale index rows.
 * Method: the test writes the rows that an earlier release would leave into a real store.
 *     tests/compat/check-data has stores of the release itself.
 */
#include "support/test.h"

#include "cleaning.h"

static struct markers markers;

static void
write_number(struct world *world, enum meta_key kind, uint64_t number)
{
    struct key key = key_meta(kind);
    struct batch batch = {0};
    batch_put_number(&batch, &key, number);
    rocks_write(world->store->rocks, &batch);
    batch_free(&batch);
}

/* Restarts as if an earlier release had executed the last entry. */
static void
update_release(struct world *world)
{
    write_number(world, META_TRUSTED, world->index - 1);
    world_reopen(world);
}

static struct key
key_of_phone(const struct marker *phone, int64_t created_at, const char *id)
{
    uint8_t value[1 + MARKER_SIZE] = {0xa0 | MARKER_SIZE};
    memcpy(value + 1, phone->text, MARKER_SIZE);
    return key_indexed(&(struct store_indexed){
        .value = bytes_make(value, sizeof value), .created_at = created_at, .id = bytes_text(id)});
}

static void
write_row(struct world *world, const struct key *key)
{
    static const uint8_t format = KEY_FORMAT;
    struct batch batch = {0};
    batch_put(&batch, FAMILY_INDEX, key, bytes_make(&format, 1));
    rocks_write(world->store->rocks, &batch);
    batch_free(&batch);
}

static bool
has_row(struct world *world, const struct key *key)
{
    struct buf value = {0};
    bool found = rocks_get(world->store->rocks, NULL, FAMILY_INDEX, key, &value);
    buf_free(&value);
    return found;
}

static void
deletes_only_stale_rows_and_needs_no_cleaning_without_erasures(void **state)
{
    enum { MISSING = 5000 }; /* More than one iterator reads. */
    struct world world;
    uint64_t seed = seed_init();
    (void)state;
    open_visits(&world, LEVEL_5);
    const struct marker *old = set_phone(&world, &markers, &seed, "o", NULL);
    const struct marker *current = set_phone(&world, &markers, &seed, "o", "change");
    const struct key valid = key_of_phone(current, world.time, "o");
    const struct key stale[] = {key_of_phone(old, world.time, "o"),
                                key_of_phone(current, world.time - 1, "o"),
                                key_of_phone(current, world.time + MISSING, "missing")};
    write_row(&world, &valid);
    for (int64_t i = 0; i < MISSING; i++) {
        const struct key missing = key_of_phone(current, world.time + i, "missing");
        write_row(&world, &missing);
    }
    for (size_t i = 0; i < sizeof stale / sizeof stale[0]; i++) {
        write_row(&world, &stale[i]);
    }
    update_release(&world);
    assert_int_equal(store_unclean_since(world.store), 0);
    store_find_unclean(world.store);
    assert_false(store_needs_repair(world.store));
    assert_true(has_row(&world, &valid));
    for (size_t i = 0; i < sizeof stale / sizeof stale[0]; i++) {
        assert_false(has_row(&world, &stale[i]));
    }
    world_close(&world);
}

static void
checks_only_the_index_whose_filling_was_interrupted(void **state)
{
    struct world world;
    uint64_t seed = seed_init();
    (void)state;
    open_visits(&world, LEVEL_NEWEST);
    const struct marker *phone = set_phone(&world, &markers, &seed, "o", NULL);
    assert_true(world_define(&world, "machine: visit\nversion: 2\ninitial: OPEN\n"
                                     "attributes: {room: {type: integer, indexed: true}}\n"
                                     "states: {OPEN: {}, DONE: {final: true}}\n"
                                     "events: {end: {from: OPEN, to: DONE}}\n")
                    ->changed);
    const struct machine_indexes *indexes =
        registry_indexes(store_registry(world.store), REGISTRY_PUBLISHED, 0);
    const struct key unchecked = key_of_phone(phone, world.time, "missing");
    const struct key stale =
        key_indexed(&(struct store_indexed){.attribute = indexes->items[1].number,
                                            .value = bytes_text("\x01"),
                                            .created_at = world.time,
                                            .id = bytes_text("o")});
    write_row(&world, &unchecked);
    write_row(&world, &stale);
    world_reopen(&world);
    store_find_unclean(world.store);
    assert_false(has_row(&world, &stale));
    assert_true(has_row(&world, &unchecked));
    world_close(&world);
}

static void
repeats_a_cleaning_that_was_wrongly_recorded(void **state)
{
    struct world world;
    uint64_t seed = seed_init();
    (void)state;
    open_visits(&world, LEVEL_5);
    for (uint32_t update = 0; update < 2; update++) {
        const char *id = update == 0 ? "first" : "second";
        const struct marker *phone = set_phone(&world, &markers, &seed, id, NULL);
        assert_applied(world_send(&world, id, "end", "", NULL));
        store_flush(world.store);
        assert_int_equal(forget(&world, id, "request").forget, FORGET_DONE);
        write_number(&world, META_CLEAN, store_applied(world.store)->seq);
        update_release(&world);
        assert_true(store_needs_repair(world.store) && store_unclean_since(world.store) != 0);

        /* Neither new entries nor a restart end the repair. */
        store_find_unclean(world.store);
        (void)set_phone(&world, &markers, &seed, id + 1, NULL);
        world_reopen(&world);
        assert_true(store_needs_repair(world.store) && store_unclean_since(world.store) != 0);
        assert_true(is_in_files(&world, &markers, phone));
        store_find_unclean(world.store);
        clean_store(&world);
        assert_false(is_in_files(&world, &markers, phone));

        world_reopen(&world);
        store_find_unclean(world.store);
        assert_false(store_needs_repair(world.store));
        assert_int_equal(store_unclean_since(world.store), 0);
    }
    world_close(&world);
}

static void
survives_the_upgrade_of_the_level(void **state)
{
    const struct command raise = {.kind = COMMAND_LEVEL, .level = LEVEL_6};
    struct world world;
    uint64_t seed = seed_init();
    (void)state;
    open_visits(&world, LEVEL_5);
    (void)set_phone(&world, &markers, &seed, "o", NULL);
    world.time += 11 * SECOND;
    assert_true(remove_old(&world, "visit"));
    clean_store(&world);
    update_release(&world);
    assert_true(world_outcome(&world, &raise)->changed);
    world_reopen(&world);
    assert_true(store_needs_repair(world.store));
    store_find_unclean(world.store);
    clean_store(&world);
    world_reopen(&world);
    assert_false(store_needs_repair(world.store));
    world_close(&world);
}

/* An attribute can have had any type before it was indexed. */
static void
finds_the_id_after_every_kind_of_value(void **state)
{
    static const char *const values[] = {
        "\x01",
        "\xc3",
        "\xff",
        "\xcc\x80",
        "\xcd\x01\x02",
        "\xd2\x80\x01\x02\x03",
        "\xd3\x80\x01\x02\x03\x04\x05\x06\x07",
        "\xcb\x40\x01\x02\x03\x04\x05\x06\x07",
        "\xa0",
        "\xa3one",
        "\xd9\x20 thirty-two bytes of this string",
        "\xd9\x41 sixty-five bytes of this string, which a key has as a hash value",
        "\x92\x01\xa1x",
        "\x81\xa1x\x91\xc2",
    };
    (void)state;
    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
        const struct store_indexed row = {1, 2, bytes_text(values[i]), 3, bytes_text("id")};
        struct store_indexed decoded;
        struct key key = key_indexed(&row);
        assert_true(key_indexed_decode(bytes_make(key.bytes, key.size), &decoded));
        assert_true(decoded.machine == 1 && decoded.attribute == 2 && decoded.created_at == 3);
        assert_true(bytes_equal(decoded.id, row.id));
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(deletes_only_stale_rows_and_needs_no_cleaning_without_erasures),
        cmocka_unit_test(checks_only_the_index_whose_filling_was_interrupted),
        cmocka_unit_test(repeats_a_cleaning_that_was_wrongly_recorded),
        cmocka_unit_test(survives_the_upgrade_of_the_level),
        cmocka_unit_test(finds_the_id_after_every_kind_of_value),
    };
    return cmocka_run_group_tests_name("store/repair", tests, NULL, NULL);
}
