/*
 * Goal: the store writes several small rows as one, called a run (lists/runs.h). Events and rows of
 * lists are read one by one as they were put, from any starting point, no matter how they are
 * grouped in runs.
 * Method: log entries with one or many events, whose sizes are close to the limit of a run; a list
 * of long ids, which takes many runs. Both are read from every position.
 */
#include "support/test.h"

#include "common/log.h"
#include "lists/runs.h"
#include "store_state.h"
#include "world.h"

/* -- Events -------------------------------------------------------------------------------- */

enum { EVENTS = 1200, EVENT_SIZE_MAX = 5 * RUN_BYTES };

/* The size and the bytes of an event follow from its seq, so that they can be checked. */
static size_t
event_size(uint64_t seq)
{
    uint64_t prng = seq * 1000003;
    static const size_t wholes[] = {RUN_BYTES, RUN_BYTES / 2, RUN_BYTES / 3, 2 * RUN_BYTES};
    switch (seed_below(&prng, 8)) {
    /* Sizes just below, at and above the largest one that fits into a run, either alone or together
     * with one or two other events. */
    case 0:
        return wholes[seed_below(&prng, 4)] - 12 + seed_below(&prng, 24);
    case 1:
        return 1 + seed_below(&prng, EVENT_SIZE_MAX);
    case 2:
        return 1;
    default:
        return 1 + seed_below(&prng, 400);
    }
}

static struct bytes
event_bytes(uint64_t seq, uint8_t out[EVENT_SIZE_MAX])
{
    uint64_t prng = seq;
    size_t size = event_size(seq);
    for (size_t i = 0; i < size; i++) {
        out[i] = (uint8_t)(i % 64 == 0 ? seed_next(&prng) : seq + i);
    }
    return bytes_make(out, size);
}

static void
assert_event(struct bytes event, uint64_t seq)
{
    static uint8_t expected[EVENT_SIZE_MAX];
    assert_true(bytes_equal(event, event_bytes(seq, expected)));
}

/* Puts entries with one event, with some events, with more than a run can hold, and sometimes with
 * none. */
static void
put_events(struct store *store)
{
    static uint8_t bytes[EVENT_SIZE_MAX];
    static const uint32_t counts[] = {1, 0, 2, 7, 1, 90};
    struct applied_point applied = {0};
    while (applied.seq < EVENTS) {
        uint32_t count = counts[applied.index % 6];
        for (uint32_t i = 0; i < count && applied.seq < EVENTS; i++) {
            applied.seq++;
            store_put_event(store, applied.seq, event_bytes(applied.seq, bytes));
        }
        applied.index++;
        store_commit(store, &applied);
    }
}

static void
check_events(struct store *store)
{
    struct store_view *view = store_view_begin(store);
    struct buf one = {0};
    for (uint64_t from = 0; from <= EVENTS + 2; from++) {
        struct store_events *events = store_events_begin(view, from, false);
        uint64_t expected = from == 0 ? 1 : from, seq;
        struct bytes event;
        while (expected <= EVENTS && expected < from + 8) {
            assert_true(store_events_next(events, &seq, &event));
            assert_int_equal(seq, expected);
            assert_event(event, seq);
            expected++;
        }
        if (expected > EVENTS) {
            assert_false(store_events_next(events, &seq, &event));
            assert_false(store_events_next(events, &seq, &event));
        }
        store_events_end(events);

        bool there = from >= 1 && from <= EVENTS;
        buf_clear(&one);
        assert_true(store_view_get_event(view, from, &one) == there);
        if (there) {
            assert_event(buf_bytes(&one), from);
        }
        buf_clear(&one);
        assert_true(store_get_event(store, from, &one) == there);
        if (there) {
            assert_event(buf_bytes(&one), from);
        }
    }
    buf_free(&one);
    store_view_end(view);
}

static void
reads_events_of_any_size_from_any_position(void **state)
{
    char directory[256];
    (void)state;
    world_directory(directory);
    struct store *store = world_store(directory, 0);
    put_events(store);
    check_events(store);
    store_close(store);
    store = world_store(directory, 0); /* Reads from files now instead of memory. */
    check_events(store);
    store_close(store);
    world_copy(directory, NULL);
}

static void
runs_are_filled_up_to_their_limit(void **state)
{
    char directory[256];
    uint64_t at, before = 0;
    size_t size_before = 0;
    (void)state;
    world_directory(directory);
    struct store *store = world_store(directory, 0);
    static uint8_t bytes[EVENT_SIZE_MAX];
    struct applied_point applied = {.index = 1};
    for (; applied.seq < EVENTS; applied.seq++) {
        store_put_event(store, applied.seq + 1, event_bytes(applied.seq + 1, bytes));
    }
    store_commit(store, &applied);
    struct key first = key_event(0);
    struct rocks_walk *rows =
        rocks_walk(store->rocks, &(struct rocks_range){.family = FAMILY_EVENTS});
    for (bool stands = rocks_seek(rows, &first); stands; stands = rocks_next(rows)) {
        struct rocks_row row = rocks_row(rows);
        struct bytes event;
        struct cursor run = run_open(row.value);
        assert_true(key_event_decode(row.key, &at));
        assert_true(run_next_event(&run, &event));
        /* The event did not fit into the previous run. */
        assert_true(before == 0 || size_before + event.size > RUN_BYTES);
        assert_true(at > before);
        before = at;
        size_before = row.value.size;
        /* A run may exceed the limit by the four bytes of an event's size, or if it has only one
         * event. */
        assert_true(size_before <= RUN_BYTES + 4 || !run_next_event(&run, &event));
    }
    rocks_walk_end(rows);
    store_close(store);
    world_copy(directory, NULL);
}

/* -- Lists --------------------------------------------------------------------------------- */

enum { LISTED = 1500, GONE_EVERY = 7 };

static struct bytes
long_id(uint64_t seq, char out[QO_ID_MAX + 1])
{
    size_t size = seq % 3 == 0 ? 20 : QO_ID_MAX - seq % 2;
    (void)snprintf(out, QO_ID_MAX + 1, "%020llu%0*d", (unsigned long long)seq, QO_ID_MAX - 20, 0);
    return bytes_make(out, size);
}

/* Orders that enter one state in a few large entries. Then each GONE_EVERY-th moves to another
 * state. */
static uint16_t
put_listed(struct store *store)
{
    char id[QO_ID_MAX + 1];
    struct applied_point applied = {0};
    const struct definition *definition = world_put_definition(store);
    while (applied.seq < LISTED) {
        applied.seq++;
        world_put_record(store, long_id(applied.seq, id), applied.seq, 0, 0);
        store_put_list(store, 0, definition->state_numbers[0], applied.seq,
                       long_id(applied.seq, id));
        if (applied.seq % 500 == 0) {
            applied.index++;
            store_commit(store, &applied);
        }
    }
    for (uint64_t gone = GONE_EVERY; gone <= LISTED; gone += GONE_EVERY) {
        applied.seq++;
        world_put_record(store, long_id(gone, id), applied.seq, 1, 0);
        store_put_list(store, 0, definition->state_numbers[1], applied.seq, long_id(gone, id));
        store_leave_list(store, 0, definition->state_numbers[0], gone);
    }
    applied.index++;
    store_commit(store, &applied);
    return definition->state_numbers[0];
}

static void
check_listed(struct store *store, uint16_t state)
{
    struct store_view *view = store_view_begin(store);
    char expected_id[QO_ID_MAX + 1];
    for (uint64_t after = 0; after <= LISTED; after++) {
        struct store_list *list = store_list_begin(view, 0, state, after);
        uint64_t expected = after + 1;
        struct bytes id, record;
        for (uint32_t i = 0; i < 5; i++) {
            expected += expected % GONE_EVERY == 0 ? 1 : 0;
            if (expected > LISTED) {
                assert_false(store_list_next(list, &id, &record));
                break;
            }
            assert_true(store_list_next(list, &id, &record));
            assert_true(bytes_equal(id, long_id(expected, expected_id)));
            bool end;
            assert_int_equal(store_list_position(list, &end), expected);
            expected++;
        }
        store_list_end(list);
    }
    store_view_end(view);
}

/* The same as check_listed(), but reads the newest orders first. */
static void
check_listed_back(struct store *store, uint16_t state)
{
    struct store_view *view = store_view_begin(store);
    char expected_id[QO_ID_MAX + 1];
    for (uint64_t before = LISTED + 1; before > 0; before--) {
        const struct store_listing listing = {
            .states = &state, .states_count = 1, .descending = true, .behind_seq = before};
        struct store_list *list = store_list_open(view, &listing);
        uint64_t expected = before - 1;
        struct bytes id, record;
        for (uint32_t i = 0; i < 5; i++) {
            expected -= expected > 0 && expected % GONE_EVERY == 0 ? 1 : 0;
            if (expected == 0) {
                assert_false(store_list_next(list, &id, &record));
                break;
            }
            assert_true(store_list_next(list, &id, &record));
            assert_true(bytes_equal(id, long_id(expected, expected_id)));
            bool end;
            assert_int_equal(store_list_position(list, &end), expected);
            expected--;
        }
        store_list_end(list);
    }
    store_view_end(view);
}

/* Lists the orders of both states together, newest first. Checks their number and their
 * sequence. */
static void
check_merged_back(struct store *store, const struct definition *definition)
{
    const uint16_t states[] = {definition->state_numbers[1], definition->state_numbers[0]};
    struct store_view *view = store_view_begin(store);
    const struct store_listing listing = {
        .states = states, .states_count = 2, .descending = true, .behind_seq = UINT64_MAX};
    struct store_list *list = store_list_open(view, &listing);
    struct bytes id, record;
    uint64_t last = UINT64_MAX;
    uint32_t count = 0;
    while (store_list_next(list, &id, &record)) {
        bool end;
        uint64_t position = store_list_position(list, &end);
        assert_true(position < last);
        last = position;
        count++;
    }
    assert_int_equal(count, LISTED);
    store_list_end(list);
    store_view_end(view);
}

static void
reads_a_list_from_any_position(void **state)
{
    char directory[256];
    (void)state;
    world_directory(directory);
    struct store *store = world_store(directory, 0);
    uint16_t listed = put_listed(store);
    check_listed(store, listed);
    check_listed_back(store, listed);
    check_merged_back(store, registry_get(store_registry(store), REGISTRY_STATE, 0));
    store_close(store);
    store = world_store(directory, 0);
    check_listed(store, listed);
    /* The sweep deletes the rows of the orders that have moved, which shortens the runs. */
    assert_int_equal(store_sweep(store, 100000), LISTED / GONE_EVERY);
    check_listed(store, listed);
    check_listed_back(store, listed);
    assert_int_equal(store_sweep(store, 100000), 0);
    store_close(store);
    world_copy(directory, NULL);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reads_events_of_any_size_from_any_position),
        cmocka_unit_test(runs_are_filled_up_to_their_limit),
        cmocka_unit_test(reads_a_list_from_any_position),
    };
    log_set_level(LOG_ERROR);
    return cmocka_run_group_tests_name("store/runs", tests, NULL, NULL);
}
