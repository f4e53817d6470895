/*
 * Goal: a cleaning needs much less free space than a copy of the store. It pauses when a step does
 *     not fit, or when the files that a backup keeps would not, and resumes at the same place. Of
 *     the events, it rewrites only files with erased data. No merge of a wide file escapes the
 *     checks for space.
 * Method: a real store with tiny memtables. The linker's --wrap sets the free space that it sees,
 *     and records its steps.
 */
#include "support/test.h"

#include <sys/statvfs.h>

#include "cleaning.h"
#include "rocks/rocks_private.h"
#include "rocks/tables.h"
#include "store/room.h"

enum { MEMTABLE_BYTES = 64 * 1024, PER_ENTRY = 500, RESERVE_BYTES = 1000 };

static struct markers markers;
static struct world world;
static uint64_t seed;
static struct {
    uint64_t free_bytes;
    uint32_t steps[FAMILIES];
    uint32_t full_after; /* The disk is full after this many steps of `orders`, if not 0. */
    struct key last_order;
    uint64_t last_event_from; /* The seq at which the last step of `events` began. */
} disk;

__typeof__(statvfs) wrap_statvfs __asm__("__wrap_statvfs");
__typeof__(rocks_compact) real_rocks_compact __asm__("__real_rocks_compact");
__typeof__(rocks_compact) wrap_rocks_compact __asm__("__wrap_rocks_compact");

int
wrap_statvfs(const char *path, struct statvfs *out)
{
    (void)path;
    *out = (struct statvfs){.f_frsize = 1, .f_bavail = disk.free_bytes};
    return 0;
}

bool
wrap_rocks_compact(struct rocks *rocks, enum family family, const struct key *from,
                   const struct key *end)
{
    if (family == FAMILY_ORDERS) {
        struct bytes previous = bytes_make(disk.last_order.bytes, disk.last_order.size);
        assert_true(disk.steps[family] == 0 ||
                    bytes_compare(bytes_make(from->bytes, from->size), previous) > 0);
        disk.last_order = *end;
    }
    if (family == FAMILY_EVENTS) {
        disk.last_event_from = get_be64(from->bytes);
    }
    if (++disk.steps[family] == disk.full_after && family == FAMILY_ORDERS) {
        disk.free_bytes = RESERVE_BYTES;
    }
    return real_rocks_compact(rocks, family, from, end);
}

static void
open_store(uint64_t memtable_bytes)
{
    open_visits(&world, LEVEL_NEWEST);
    world_stop(&world);
    const struct store_options options = {.directory = world.directory,
                                          .cluster_id = "apply-test",
                                          .shards = 4,
                                          .memtable_bytes = memtable_bytes};
    world.store = store_open(&options);
    world.apply =
        apply_open(world.store, &(struct apply_options){.cache_bytes = world.cache_bytes});
    memset(&disk, 0, sizeof disk);
    seed = seed_init();
}

static void
create_visits(uint32_t count)
{
    static struct operation operations[PER_ENTRY];
    static char ids[PER_ENTRY][MARKER_SIZE + 1];
    for (uint32_t created = 0; created < count; created += PER_ENTRY) {
        for (uint32_t i = 0; i < PER_ENTRY; i++) {
            random_letters(&seed, ids[i]);
            operations[i] = create_of(ids[i], "visit", BYTES_NONE);
        }
        assert_false(submit_group(&world, operations, PER_ENTRY, NULL).failed);
    }
}

/* Returns the attribute `text`. It is random, so that compression does not shrink it. */
static struct bytes
random_text(struct arena *arena)
{
    enum { HEAD = 3, SIZE = 120 * MARKER_SIZE };
    char value[HEAD + SIZE + 1] = {(char)0xda, SIZE >> 8, (char)(SIZE & 0xff)}; /* MessagePack. */
    struct buf buf = {0};
    for (size_t at = 0; at < SIZE; at += MARKER_SIZE) {
        random_letters(&seed, value + HEAD + at);
    }
    struct attributes_builder builder = attributes_build(&buf);
    attributes_append(&builder, bytes_text("text"), VALUE_TEXT, bytes_make(value, HEAD + SIZE));
    struct bytes list = arena_copy(arena, attributes_built(&builder));
    buf_free(&buf);
    return list;
}

static void
create_letters(void)
{
    enum { LETTERS = 4000, LETTERS_PER_ENTRY = 25 };
    static struct operation operations[LETTERS_PER_ENTRY];
    static char ids[LETTERS_PER_ENTRY][MARKER_SIZE + 1];
    assert_true(world_define(&world,
                             "{machine: letter, version: 1, initial: A, events: {}, "
                             "states: {A: {final: true}}, attributes: {text: {type: string}}}")
                    ->changed);
    for (uint32_t created = 0; created < LETTERS; created += LETTERS_PER_ENTRY) {
        struct arena arena = {0};
        for (uint32_t i = 0; i < LETTERS_PER_ENTRY; i++) {
            random_letters(&seed, ids[i]);
            operations[i] = create_of(ids[i], "letter", random_text(&arena));
        }
        assert_false(submit_group(&world, operations, LETTERS_PER_ENTRY, NULL).failed);
        arena_free(&arena);
    }
}

static struct marker *
create_ended(const char *id)
{
    struct marker *marker = set_phone(&world, &markers, &seed, id, NULL);
    assert_applied(world_send(&world, id, "end", "", NULL));
    return marker;
}

/* Leaves no backlog of compactions, so that the sizes do not depend on the host's speed. */
static void
compact_store(void)
{
    const struct key no_limit = {.size = 0};
    for (enum family family = FAMILY_ORDERS; family < FAMILIES; family++) {
        assert_true(real_rocks_compact(world.store->rocks, family, &no_limit, &no_limit));
    }
}

/* Returns the erased value, and the size of the orders and indexes. */
static struct marker *
fill_and_erase(uint64_t *copy_bytes_out)
{
    open_store(MEMTABLE_BYTES);
    create_letters();
    struct marker *phone = create_ended("o");
    compact_store();
    assert_int_equal(forget(&world, "o", "request").forget, FORGET_DONE);
    *copy_bytes_out = rocks_family_bytes(world.store->rocks, FAMILY_ORDERS) +
                      rocks_family_bytes(world.store->rocks, FAMILY_INDEX);
    return phone;
}

static bool
rewrite_with(uint64_t free_bytes, struct store_clean_room *room_out)
{
    disk.free_bytes = free_bytes;
    *room_out =
        (struct store_clean_room){.reserve_bytes = RESERVE_BYTES, .kept_bytes = RESERVE_BYTES};
    return store_clean(world.store, is_of_no_removed_order, room_out);
}

static void
finish(const struct marker *marker)
{
    while (!store_cleaned(world.store)) {
    }
    assert_false(is_in_files(&world, &markers, marker));
    world_close(&world);
}

static void
pauses_on_a_full_disk_and_resumes(void **state)
{
    struct store_clean_room room;
    uint64_t copy_bytes;
    (void)state;
    const struct marker *phone = fill_and_erase(&copy_bytes);
    assert_false(rewrite_with(RESERVE_BYTES, &room));
    assert_in_range(room.needed_bytes, RESERVE_BYTES + 1, RESERVE_BYTES + copy_bytes);
    assert_int_equal(disk.steps[FAMILY_EVENTS], 0);

    disk.full_after = 2;
    assert_false(rewrite_with(RESERVE_BYTES + copy_bytes, &room));
    assert_int_equal(disk.steps[FAMILY_ORDERS], 2);
    assert_in_range(room.needed_bytes, RESERVE_BYTES + 1, copy_bytes / 2);
    assert_false(room.waits_for_copy);

    uint32_t index_steps = disk.steps[FAMILY_INDEX];
    assert_true(rewrite_with(copy_bytes / 2, &room));
    assert_int_equal(disk.steps[FAMILY_INDEX], index_steps);
    assert_true(disk.steps[FAMILY_ORDERS] > 4);
    finish(phone);
}

static void
pauses_only_if_the_files_of_a_backup_would_not_fit(void **state)
{
    struct store_clean_room room;
    struct applied_point applied;
    char backup[QO_PATH_MAX + 1];
    uint64_t copy_bytes;
    (void)state;
    const struct marker *phone = fill_and_erase(&copy_bytes);
    store_checkpoint_for(world.store, STORE_FOR_BACKUP, &applied, backup);
    assert_false(rewrite_with(RESERVE_BYTES + copy_bytes, &room));
    assert_true(room.waits_for_copy);
    assert_int_equal(disk.steps[FAMILY_EVENTS], 0);

    assert_true(rewrite_with(2 * room.needed_bytes, &room));
    assert_false(store_cleaned(world.store));
    assert_true(files_remove_all(backup));
    finish(phone);
}

/* Leaves one small file that overlaps the whole last level, like a tier of 0.7.0. */
static void
add_wide_file(void)
{
    static const char *const names[] = {"max_bytes_for_level_base", "max_compaction_bytes",
                                        "target_file_size_base",
                                        "level0_file_num_compaction_trigger"};
    static const char *const values[] = {"4194304", "1073741824", "1073741824", "1"};
    struct rocks *rocks = world.store->rocks;
    char *error = NULL;
    rocksdb_set_options_cf(rocks->db, rocks->families[FAMILY_ORDERS], 4, names, values, &error);
    assert_null(error);
    create_visits(PER_ENTRY);
    store_flush(world.store);
    for (bool has_flushed = true; has_flushed;) {
        struct tables tables = tables_open(rocks, FAMILY_ORDERS);
        has_flushed = false;
        for (uint32_t i = 0; i < tables.count; i++) {
            has_flushed |= tables.list[i].level == 0;
        }
        tables_close(&tables);
    }
}

static void
waits_for_room_to_merge_a_wide_file(void **state)
{
    struct store_clean_room room;
    uint64_t copy_bytes;
    (void)state;
    const struct marker *phone = fill_and_erase(&copy_bytes);
    store_check_room(world.store, copy_bytes / 2, RESERVE_BYTES);
    assert_false(store_lacks_room(world.store));
    add_wide_file();
    store_check_room(world.store, copy_bytes / 2, RESERVE_BYTES);
    assert_true(store_lacks_room(world.store));
    assert_false(rewrite_with(copy_bytes / 2, &room));
    assert_int_equal(disk.steps[FAMILY_ORDERS], 0);
    assert_true(rewrite_with(room.needed_bytes, &room));
    finish(phone);
}

/* Adds large events, which all belong to one order. */
static void
edit_draft(uint32_t count)
{
    struct arena arena = {0};
    (void)world_define(&world, "{machine: draft, version: 1, initial: A, "
                               "states: {A: {}, B: {final: true}}, "
                               "events: {edit: {from: A, requires: [text]}, "
                               "send: {from: A, to: B}}, "
                               "attributes: {text: {type: string}}}");
    (void)world_create(&world, "d", "draft", "", NULL);
    for (uint32_t i = 0; i < count; i++) {
        struct operation operation = transition_of("d", "edit", random_text(&arena));
        assert_false(submit_group(&world, &operation, 1, NULL).failed);
    }
    arena_free(&arena);
}

static void
rewrites_many_files_of_events_with_room_for_three(void **state)
{
    struct store_clean_room room;
    (void)state;
    open_store(MEMTABLE_BYTES);
    const struct marker *phone = create_ended("o");
    edit_draft(1000);
    compact_store();
    assert_int_equal(forget(&world, "o", "request").forget, FORGET_DONE);
    assert_true(rewrite_with(UINT64_C(3) * EVENTS_MEMTABLES_PER_FILE * MEMTABLE_BYTES, &room));
    assert_true(disk.steps[FAMILY_EVENTS] > 4);
    finish(phone);
}

/* In one compaction, two erasures would join all files between them. */
static void
drops_removed_events_one_file_at_a_time(void **state)
{
    (void)state;
    open_store(MEMTABLE_BYTES);
    assert_true(world_define(&world, "{machine: job, version: 1, keep: 10s, initial: A, "
                                     "events: {}, states: {A: {final: true}}}")
                    ->changed);
    edit_draft(1000);
    assert_applied(world_create(&world, "j", "job", "", NULL));
    compact_store();
    remove_all_events(&world);
    drop_removed_events(&world);
    assert_true(disk.steps[FAMILY_EVENTS] > 4);
    world_close(&world);
}

static void
waits_for_room_for_events_that_outweigh_the_orders(void **state)
{
    struct store_clean_room room;
    (void)state;
    open_store(MEMTABLE_BYTES);
    edit_draft(200);
    const struct marker *phone = create_ended("o");
    compact_store();
    assert_int_equal(forget(&world, "o", "request").forget, FORGET_DONE);

    uint64_t event_bytes = rocks_family_bytes(world.store->rocks, FAMILY_EVENTS);
    assert_false(rewrite_with(event_bytes / 2, &room));
    assert_int_equal(disk.steps[FAMILY_EVENTS], 0);
    assert_in_range(room.needed_bytes, event_bytes / 2, RESERVE_BYTES + event_bytes);

    room.rejects_writes = true;
    assert_true(store_clean(world.store, is_of_no_removed_order, &room));
    finish(phone);
}

/* The erased orders are in the first and in the third block. */
static void
skips_events_without_erased_data(void **state)
{
    struct store_clean_room room;
    (void)state;
    open_store(UINT64_C(16) * MEMTABLE_BYTES);
    const struct marker *first = create_ended("first");
    create_visits(2 * REWRITTEN_BLOCK_EVENTS + PER_ENTRY);
    const struct marker *third = create_ended("third");
    assert_int_equal(forget(&world, "third", "request").forget, FORGET_DONE);
    assert_true(rewrite_with(UINT64_MAX / 2, &room));
    assert_int_equal(disk.steps[FAMILY_EVENTS], 1);
    assert_int_equal(disk.last_event_from, 2 * REWRITTEN_BLOCK_EVENTS);
    while (!store_cleaned(world.store)) {
    }
    assert_false(is_in_files(&world, &markers, third));
    assert_true(is_in_files(&world, &markers, first));

    memset(disk.steps, 0, sizeof disk.steps);
    assert_int_equal(forget(&world, "first", "request").forget, FORGET_DONE);
    assert_true(rewrite_with(UINT64_MAX / 2, &room));
    assert_int_equal(disk.last_event_from, 0);
    finish(first);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pauses_on_a_full_disk_and_resumes),
        cmocka_unit_test(waits_for_room_to_merge_a_wide_file),
        cmocka_unit_test(pauses_only_if_the_files_of_a_backup_would_not_fit),
        cmocka_unit_test(rewrites_many_files_of_events_with_room_for_three),
        cmocka_unit_test(drops_removed_events_one_file_at_a_time),
        cmocka_unit_test(waits_for_room_for_events_that_outweigh_the_orders),
        cmocka_unit_test(skips_events_without_erased_data),
    };
    return cmocka_run_group_tests_name("store/rewrite", tests, NULL, NULL);
}
