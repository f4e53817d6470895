/* Runs the background maintenance of a member's store, and checks the store's lists, indexes and
 * counts. See media.h. Thread: the simulator has only one. Called inside member_run(). */
#include "media/media.h"

#include "common/arena.h"
#include "common/assert.h"
#include "events.h"
#include "machine/match.h"
#include "member.h"
#include "store/index.h"
#include "store/keep.h"
#include "store/store.h"
#include "story.h"

enum {
    SWEEP_US_MIN = 20000,
    SWEEP_US_MAX = 2000000,
    SWEEP_ROWS_MAX = 200,
    LOOK_PERMILLE = 200,
    DUE_MAX = 4096,
    STATES_MAX = 8, /* Enough for the machine that the simulation uses (model.c). */
};

/* How many orders the store has, and how many of them have a deadline, according to the orders' own
 * records. */
struct expected {
    uint32_t orders, deadlines;
};

static void
expect_order(void *context, struct bytes bytes)
{
    struct expected *expected = context;
    struct order_record record;
    bool decoded = order_record_decode(bytes, &record);
    QO_ASSERT(decoded);
    expected->orders++;
    expected->deadlines += record.deadline != 0;
}

/* -- Indexes and counts ------------------------------------------------------------------------ */

/* Returns whether the index finds the order exactly once. */
static bool
is_found(struct store_view *view, const struct store_indexed *index, struct bytes order)
{
    uint32_t looks = UINT32_MAX, found = 0;
    struct bytes id, record;
    struct store_matches *matches = store_matches_begin(view, index, false);
    while (store_matches_next(matches, &looks, &id, &record)) {
        found += bytes_equal(id, order);
    }
    store_matches_end(matches);
    return found == 1;
}

/* Checks that the order is found by each of its indexed values. */
static void
look_for_order(struct store_view *view, const struct definition *definition, struct bytes id,
               const struct order_record *record)
{
    const struct machine_indexes *indexes = definition->indexes;
    for (uint32_t i = 0; i < indexes->count; i++) {
        const struct machine_index *index = &indexes->items[i];
        struct match_values values;
        match_values_read(index->form, record->attributes, index->name, &values);
        for (uint32_t v = 0; v < values.count; v++) {
            const struct store_indexed row = {.machine = definition->machine_number,
                                              .attribute = index->number,
                                              .value = values.of[v]};
            EXPECT(is_found(view, &row, id), "order %.*s is not found by `%.*s`", BYTES_FORMAT(id),
                   BYTES_FORMAT(index->name));
        }
        match_values_free(&values);
    }
}

/* Checks the indexes of an order that a list has returned. Returns the number of the order's
 * state. */
static uint16_t
look_at_order(struct store_view *view, struct bytes id, struct bytes bytes)
{
    struct order_record record;
    bool decoded = order_record_decode(bytes, &record);
    QO_ASSERT(decoded);
    const struct definition *definition =
        registry_get(store_registry(store_view_store(view)), REGISTRY_PUBLISHED, record.definition);
    look_for_order(view, definition, id, &record);
    return definition->state_numbers[record.state];
}

/* Compares the store's count of orders in each state with `counted`, the number of orders that the
 * lists have returned. */
static void
compare_counts(struct store *store, uint16_t machine, const int64_t counted[STATES_MAX])
{
    uint32_t states = registry_states_count(store_registry(store), REGISTRY_PUBLISHED, machine);
    for (uint16_t state = 0; state < states; state++) {
        int64_t told = store_state_count(store, machine, state);
        EXPECT(told == counted[state], "the store counts %lld orders in state %u, but lists %lld",
               (long long)told, state, (long long)counted[state]);
    }
}

/* -- The whole store --------------------------------------------------------------------------- */

/* Returns the number of orders in all lists. The list of a state returns only orders whose records
 * have that state, and each of them once. So the lists are complete if the result equals the number
 * of records. */
static uint32_t
count_listed(struct store *store)
{
    uint32_t count = 0;
    struct bytes id, record;
    struct store_view *view = store_view_begin(store);
    uint32_t machines = registry_machines_count(store_registry(store), REGISTRY_PUBLISHED);
    for (uint32_t machine = 0; machine < machines; machine++) {
        uint64_t last = 0;
        int64_t counted[STATES_MAX] = {0};
        for (bool end = false; !end;) {
            struct store_list *list = store_list_begin(view, (uint16_t)machine, RECORD_NONE, last);
            while (store_list_next(list, &id, &record)) {
                EXPECT(store_list_position(list, &end) > last, "a list shows an entry twice");
                last = store_list_position(list, &end);
                counted[look_at_order(view, id, record)]++;
                count++;
            }
            last = store_list_position(list, &end);
            store_list_end(list);
        }
        compare_counts(store, (uint16_t)machine, counted);
    }
    store_view_end(view);
    return count;
}

static uint32_t
count_deadlines(struct store *store)
{
    static struct store_deadline rows[DUE_MAX];
    struct deadline_place next;
    struct arena arena = {0};
    uint32_t count = store_scan_deadlines(store, (struct deadline_place){0}, INT64_MAX, &arena,
                                          rows, DUE_MAX, &next);
    QO_ASSERT(count < DUE_MAX);
    arena_free(&arena);
    return count;
}

void
media_look(unsigned id)
{
    struct store *store = member_store(id);
    struct expected expected = {0};
    media_orders(id, expect_order, &expected);
    uint32_t listed = count_listed(store), due = count_deadlines(store);
    EXPECT(listed == expected.orders, "member %u lists %u of %u orders", id, listed,
           expected.orders);
    EXPECT(due == expected.deadlines, "member %u finds %u of %u deadlines", id, due,
           expected.deadlines);
}

static void
sweep(void *context)
{
    const unsigned *id = context;
    struct store *store = member_store(*id);
    uint64_t removed = store_sweep(store, chance_below(SWEEP_ROWS_MAX));
    if (removed > 0) {
        story_add(*id, "sweeps %llu rows", (unsigned long long)removed);
    }
    (void)store_clean_events(store, chance_permille(100));
    if (chance_permille(LOOK_PERMILLE)) {
        media_look(*id);
    }
    event_plan(chance_between(SWEEP_US_MIN, SWEEP_US_MAX), *id, sweep, context);
}

void
media_care(unsigned id)
{
    static unsigned ids[MEMBERS_MAX + 1];
    ids[id] = id;
    event_plan(chance_between(SWEEP_US_MIN, SWEEP_US_MAX), id, sweep, &ids[id]);
}
