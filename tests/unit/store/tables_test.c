/*
 * Goal: the steps of a compaction advance until its end, divide no file of the last level, and
 *     exceed their size only by the files that overlap their last one. The widest merge is found.
 * Method: seeded layouts of files, whose keys are single bytes.
 */
#include "support/test.h"

#include <stdlib.h>

#include "rocks/tables.h"
#include "support/seed.h"

enum { KEYS = 250, LAST = ROCKS_LEVELS - 1, FILE_BYTES = 100 };

static uint8_t keys[KEYS];

static int
compare_first(const void *left, const void *right)
{
    const struct table *a = left, *b = right;
    int order = bytes_compare(a->first, b->first);
    return order != 0 ? order : b->level - a->level;
}

/* Files of higher levels span more keys. Those of level 0 overlap. */
static uint32_t
make_layout(uint64_t *seed, struct table *list)
{
    uint32_t count = 0;
    for (int level = 0; level <= LAST; level++) {
        uint64_t span = level == 0 ? KEYS : UINT64_C(4) << (LAST - level);
        for (uint64_t first = seed_below(seed, span); first < KEYS;) {
            uint64_t last = first + seed_below(seed, span);
            last = last < KEYS ? last : KEYS - 1;
            list[count++] = (struct table){bytes_make(&keys[first], 1), bytes_make(&keys[last], 1),
                                           FILE_BYTES, level};
            first = (level == 0 ? first : last) + 1 + seed_below(seed, span);
        }
    }
    qsort(list, count, sizeof list[0], compare_first);
    return count;
}

static void
check_step(const struct tables *tables, uint32_t from, uint32_t next, uint64_t bytes,
           uint64_t bytes_max)
{
    uint64_t overlapping = 0, last_level = 0;
    assert_true(next > from);
    for (const struct table *table = tables->list; table < tables->list + tables->count; table++) {
        bool overlaps = table->first.data[0] < next && table->last.data[0] >= from;
        overlapping += overlaps ? table->bytes : 0;
        last_level += overlaps && table->level == LAST ? table->bytes : 0;
        assert_false(overlaps && table->level == LAST && table->last.data[0] >= next);
    }
    assert_int_equal(bytes, overlapping);
    assert_true(last_level <= bytes_max + FILE_BYTES);
}

static void
steps_cover_all_files(void **state)
{
    static struct table list[ROCKS_LEVELS * KEYS];
    uint64_t seed = seed_init();
    (void)state;
    for (uint32_t round = 0; round < 1000; round++) {
        const struct tables tables = {.list = list, .count = make_layout(&seed, list)};
        uint64_t bytes_max = seed_below(&seed, UINT64_C(30) * FILE_BYTES);
        for (uint32_t from = 0, next; from < KEYS; from = next) {
            struct tables_step step =
                tables_step(&tables, bytes_make(&keys[from], 1), BYTES_NONE, bytes_max);
            next = step.next.size > 0 ? step.next.bytes[0] : KEYS;
            check_step(&tables, from, next, step.bytes, bytes_max);
        }
    }
}

static uint64_t
merge_bytes(const struct tables *tables, const struct table *upper)
{
    uint64_t bytes = upper->bytes;
    for (const struct table *table = tables->list; table < tables->list + tables->count; table++) {
        bool overlaps = table->first.data[0] <= upper->last.data[0] &&
                        table->last.data[0] >= upper->first.data[0];
        bytes += overlaps && table->level == upper->level + 1 ? table->bytes : 0;
    }
    return bytes;
}

static void
finds_the_widest_merge(void **state)
{
    static struct table list[ROCKS_LEVELS * KEYS];
    uint64_t seed = seed_init();
    (void)state;
    for (uint32_t round = 0; round < 1000; round++) {
        const struct tables tables = {.list = list, .count = make_layout(&seed, list)};
        uint64_t widest = 0;
        for (uint32_t i = 0; i < tables.count; i++) {
            list[i].bytes = 1 + seed_below(&seed, FILE_BYTES);
        }
        for (uint32_t i = 0; i < tables.count; i++) {
            uint64_t bytes = list[i].level > 0 ? merge_bytes(&tables, &list[i]) : 0;
            widest = bytes > widest ? bytes : widest;
        }
        assert_int_equal(tables_widest_merge_bytes(&tables), widest);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(steps_cover_all_files),
                                       cmocka_unit_test(finds_the_widest_merge)};
    for (uint32_t i = 0; i < KEYS; i++) {
        keys[i] = (uint8_t)i;
    }
    return cmocka_run_group_tests_name("store/tables", tests, NULL, NULL);
}
