/* Counts the orders in each state; see census.h. Thread: the state thread changes the counters, and
 * any thread may read them. */
#include "census.h"

#include "common/assert.h"
#include "common/log.h"
#include "rows.h"
#include "store_state.h"

static struct census_machine *
census_machine(struct census *census, uint16_t machine)
{
    QO_PRE(machine < QO_DEFINITIONS_MAX);
    struct census_machine *found =
        atomic_load_explicit(&census->machines[machine], memory_order_acquire);
    if (found == NULL) {
        found = mem_zalloc(sizeof *found);
        atomic_store_explicit(&census->machines[machine], found, memory_order_release);
    }
    return found;
}

static struct census_page *
census_page(struct census_machine *machine, uint16_t state)
{
    _Atomic(struct census_page *) *place = &machine->pages[state / CENSUS_PAGE];
    struct census_page *page = atomic_load_explicit(place, memory_order_acquire);
    if (page == NULL) {
        page = mem_zalloc(sizeof *page);
        atomic_store_explicit(place, page, memory_order_release);
    }
    return page;
}

void
census_add(struct store *store, uint16_t machine, uint16_t state, int64_t more)
{
    struct census_machine *counted =
        atomic_load_explicit(&store->census.machines[machine], memory_order_relaxed);
    struct census_page *page =
        counted == NULL
            ? NULL
            : atomic_load_explicit(&counted->pages[state / CENSUS_PAGE], memory_order_relaxed);
    if (page == NULL) {
        counted = census_machine(&store->census, machine);
        page = census_page(counted, state);
    }
    counted->changed = true;
    /* Only one thread writes, so the addition need not be atomic. */
    _Atomic int64_t *count = &page->counts[state % CENSUS_PAGE];
    int64_t now = atomic_load_explicit(count, memory_order_relaxed) + more;
    QO_ASSERT(now >= 0); /* An order enters a state before it leaves it. */
    atomic_store_explicit(count, now, memory_order_relaxed);
    if (more > 0) {
        _Atomic uint64_t *entered = &page->entered[state % CENSUS_PAGE];
        uint64_t before = atomic_load_explicit(entered, memory_order_relaxed);
        /* Release order: a thread that reads the new `entered` also sees the new count. */
        atomic_store_explicit(entered, before + (uint64_t)more, memory_order_release);
    }
}

/* Returns the page that has the counters of this state. A page covers CENSUS_PAGE consecutive
 * states. Returns NULL if no order has been in any of them since the store was opened. */
static const struct census_page *
find_census_page(const struct store *store, uint16_t machine, uint16_t state)
{
    const struct census_machine *counted =
        atomic_load_explicit(&store->census.machines[machine], memory_order_acquire);
    return counted == NULL
               ? NULL
               : atomic_load_explicit(&counted->pages[state / CENSUS_PAGE], memory_order_acquire);
}

int64_t
store_state_count(const struct store *store, uint16_t machine, uint16_t state)
{
    const struct census_page *page = find_census_page(store, machine, state);
    return page == NULL
               ? 0
               : atomic_load_explicit(&page->counts[state % CENSUS_PAGE], memory_order_relaxed);
}

uint64_t
store_state_entered(const struct store *store, uint16_t machine, uint16_t state)
{
    const struct census_page *page = find_census_page(store, machine, state);
    return page == NULL
               ? 0
               : atomic_load_explicit(&page->entered[state % CENSUS_PAGE], memory_order_acquire);
}

/* -- Rows ---------------------------------------------------------------------------------- */

static void
put_census_row(struct store *store, struct batch *batch, uint16_t machine,
               const struct census_machine *counted)
{
    struct key key = key_census(machine);
    struct buf *value = &store->scratch;
    buf_clear(value);
    buf_put_u8(value, KEY_FORMAT);
    for (uint32_t state = 0; state < CENSUS_PAGES * CENSUS_PAGE; state++) {
        const struct census_page *page =
            atomic_load_explicit(&counted->pages[state / CENSUS_PAGE], memory_order_relaxed);
        if (page == NULL) {
            state += CENSUS_PAGE - 1;
            continue;
        }
        int64_t count =
            atomic_load_explicit(&page->counts[state % CENSUS_PAGE], memory_order_relaxed);
        if (count != 0) {
            QO_ASSERT(count > 0);
            buf_put_le16(value, (uint16_t)state);
            buf_put_le64(value, (uint64_t)count);
        }
    }
    batch_put(batch, FAMILY_META, &key, buf_bytes(value));
}

void
census_put(struct store *store, uint64_t seq)
{
    struct batch *batch = &store->batch;
    struct census *census = &store->census;
    uint32_t machines = registry_machines_count(store->registry, REGISTRY_STATE);
    for (uint32_t i = 0; i < machines; i++) {
        struct census_machine *counted =
            atomic_load_explicit(&census->machines[i], memory_order_relaxed);
        if (counted != NULL && counted->changed) {
            put_census_row(store, batch, (uint16_t)i, counted);
            counted->changed = false;
        }
    }
    struct key key = key_meta(META_CENSUS);
    uint8_t value[9] = {KEY_FORMAT};
    put_le64(value + 1, seq);
    batch_put(batch, FAMILY_META, &key, bytes_make(value, sizeof value));
    census->written_seq = seq;
}

bool
census_due(const struct store *store, uint64_t seq)
{
    return seq / CENSUS_EVERY != store->census.written_seq / CENSUS_EVERY;
}

/* Reads the stored counts of the machine, and calls `add` with the count of each state. */
static void
read_census_row(struct rocks *rocks, const struct rocks_snapshot *snapshot, uint16_t machine,
                void (*add)(void *context, uint16_t machine, uint16_t state, int64_t more),
                void *context)
{
    struct key key = key_census(machine);
    struct buf value = {0};
    if (row_get(rocks, snapshot, FAMILY_META, &key, &value)) {
        struct cursor cursor = cursor_of(buf_bytes(&value));
        while (!cursor_done(&cursor)) {
            uint16_t state = cursor_le16(&cursor);
            int64_t count = (int64_t)cursor_le64(&cursor);
            if (cursor.failed) {
                qo_fatal(FATAL_CORRUPT, "store: the census of machine %u does not decode", machine);
            }
            add(context, machine, state, count);
        }
    }
    buf_free(&value);
}

static uint64_t
read_census_seq(struct rocks *rocks, const struct rocks_snapshot *snapshot)
{
    struct key key = key_meta(META_CENSUS);
    struct buf value = {0};
    uint64_t seq = 0;
    if (row_get(rocks, snapshot, FAMILY_META, &key, &value)) {
        struct cursor cursor = cursor_of(buf_bytes(&value));
        seq = cursor_le64(&cursor);
    }
    buf_free(&value);
    return seq;
}

uint64_t
census_seq(const struct store_view *view)
{
    return read_census_seq(view->store->rocks, view->snapshot);
}

/* -- Events since the census --------------------------------------------------------------- */

/* Reads the events after `seq`, and calls `add` for each state that an order has left or
 * entered. */
static void
count_events_since(struct store_view *view, uint64_t seq,
                   void (*add)(void *context, uint16_t machine, uint16_t state, int64_t more),
                   void *context)
{
    const struct registry *registry = view->store->registry;
    struct store_events *events = store_events_begin(view, seq + 1, true);
    struct event_record event;
    while (view_next_event(events, &event)) {
        const struct definition *left = registry_get(registry, REGISTRY_PUBLISHED, event.left);
        const struct definition *definition =
            registry_get(registry, REGISTRY_PUBLISHED, event.definition);
        QO_ASSERT(definition != NULL && left != NULL);
        if (event.from != RECORD_NONE) {
            add(context, left->machine_number, left->state_numbers[event.from], -1);
        }
        add(context, definition->machine_number, definition->state_numbers[event.to], 1);
    }
    store_events_end(events);
}

static void
add_to_store(void *context, uint16_t machine, uint16_t state, int64_t more)
{
    census_add(context, machine, state, more);
}

bool
census_open(struct store *store)
{
    uint64_t seq = read_census_seq(store->rocks, NULL);
    uint32_t machines = registry_machines_count(store->registry, REGISTRY_PUBLISHED);
    for (uint32_t i = 0; i < machines; i++) {
        read_census_row(store->rocks, NULL, (uint16_t)i, add_to_store, store);
    }
    store->census.written_seq = seq;
    if (store->applied.seq - seq > CENSUS_EVERY) {
        log_line(LOG_INFO, "orders_counted_anew", "events=%llu",
                 (unsigned long long)(store->applied.seq - seq));
    }
    if (machines > 0) { /* Otherwise there are no orders. */
        struct store_view *view = store_view_begin(store);
        count_events_since(view, seq, add_to_store, store);
        store_view_end(view);
    }
    return store->applied.seq - seq > CENSUS_EVERY;
}

void
census_close(struct store *store)
{
    for (uint32_t i = 0; i < QO_DEFINITIONS_MAX; i++) {
        struct census_machine *counted = atomic_load(&store->census.machines[i]);
        for (uint32_t page = 0; counted != NULL && page < CENSUS_PAGES; page++) {
            mem_free(atomic_load(&counted->pages[page]));
        }
        mem_free(counted);
    }
}

/* -- Counts of a view ---------------------------------------------------------------------- */

struct wanted {
    uint16_t machine;
    int64_t *counts;
};

static void
add_to_wanted(void *context, uint16_t machine, uint16_t state, int64_t more)
{
    const struct wanted *wanted = context;
    if (machine == wanted->machine) {
        wanted->counts[state] += more;
    }
}

void
store_view_count(struct store_view *view, uint16_t machine, int64_t *counts_out)
{
    struct wanted wanted = {machine, counts_out};
    read_census_row(view->store->rocks, view->snapshot, machine, add_to_wanted, &wanted);
    count_events_since(view, read_census_seq(view->store->rocks, view->snapshot), add_to_wanted,
                       &wanted);
}
