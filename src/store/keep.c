/* See store/keep.h. Thread: the header names it for each function. */
#include "store/keep.h"

#include "batch.h"
#include "common/assert.h"
#include "common/clock.h"
#include "machine/machine.h"
#include "rows.h"
#include "store_state.h"

/* -- The row ------------------------------------------------------------------------------- */

uint64_t
keep_first(const struct store_keep *keep, uint16_t machine)
{
    return machine < keep->machines_count ? keep->first[machine] : 0;
}

void
keep_set_first(struct store_keep *keep, uint16_t machine, uint64_t first)
{
    QO_PRE(first >= keep_first(keep, machine));
    if (machine >= keep->machines_count) {
        uint32_t count = machine + 1u;
        keep->first = mem_realloc(keep->first, count * sizeof keep->first[0]);
        memset(keep->first + keep->machines_count, 0,
               (count - keep->machines_count) * sizeof keep->first[0]);
        keep->machines_count = count;
    }
    keep->first[machine] = first;
}

void
keep_lower_first(struct store_keep *keep, uint16_t machine, uint64_t first)
{
    QO_PRE(first >= 1 && first < keep_first(keep, machine));
    keep->first[machine] = first;
}

uint64_t
keep_limit(const struct store_keep *keep, uint16_t machine)
{
    uint64_t limit = UINT64_MAX;
    for (uint32_t i = 0; i < keep->holds_count; i++) {
        const struct store_hold *hold = &keep->holds[i];
        if (!hold->one_machine || hold->machine == machine) {
            uint64_t of_hold = hold->everything          ? keep_first(keep, machine)
                               : hold->seq == UINT64_MAX ? UINT64_MAX
                                                         : hold->seq + 1;
            limit = of_hold < limit ? of_hold : limit;
        }
    }
    return limit;
}

void
keep_free(struct store_keep *keep)
{
    mem_free(keep->first);
    *keep = (struct store_keep){0};
}

/*
 * The value of the row 'K' of the family `meta`, after its format byte:
 *
 *   machines:le16, for each  first:le64
 *   holds:u8, for each       name:bytes8 flags:u8 machine:le16 seq:le64
 *
 * Flags: 1 for `one_machine`, 2 for `everything`.
 */
void
store_put_keep(struct store *store, const struct store_keep *keep)
{
    struct key key = key_meta(META_KEEP);
    struct buf *value = &store->scratch;
    QO_PRE(keep->holds_count <= QO_HOLDS_MAX && keep->machines_count <= QO_DEFINITIONS_MAX);
    buf_clear(value);
    buf_put_u8(value, KEY_FORMAT);
    buf_put_le16(value, (uint16_t)keep->machines_count);
    for (uint32_t i = 0; i < keep->machines_count; i++) {
        buf_put_le64(value, keep->first[i]);
    }
    buf_put_u8(value, (uint8_t)keep->holds_count);
    for (uint32_t i = 0; i < keep->holds_count; i++) {
        const struct store_hold *hold = &keep->holds[i];
        buf_put_bytes8(value, bytes_text(hold->name));
        buf_put_u8(value, (uint8_t)((hold->one_machine ? 1 : 0) | (hold->everything ? 2 : 0)));
        buf_put_le16(value, hold->machine);
        buf_put_le64(value, hold->seq);
    }
    row_put(store, FAMILY_META, &key, buf_bytes(value));
    store->keep_put = true;
    for (uint32_t i = 0; i < keep->machines_count; i++) {
        store->removes_more =
            store->removes_more || keep->first[i] > atomic_load(&store->first_kept[i]);
    }
    /* Other threads must learn of the removal before the batch is written. Otherwise a reader could
     * find that an order is missing, and treat that as corruption. */
    keep_publish(store, keep);
}

void
keep_publish(struct store *store, const struct store_keep *keep)
{
    uint64_t highest = 0;
    for (uint32_t i = 0; i < keep->machines_count; i++) {
        atomic_store(&store->first_kept[i], keep->first[i]);
        highest = keep->first[i] > highest ? keep->first[i] : highest;
    }
    atomic_store(&store->highest_first, highest);
    atomic_store(&store->removes, keep->machines_count > 0);
}

uint64_t
store_first_kept(const struct store *store, uint16_t machine)
{
    QO_PRE(machine < QO_DEFINITIONS_MAX || machine == UINT16_MAX);
    return atomic_load(machine == UINT16_MAX ? &store->highest_first : &store->first_kept[machine]);
}

static bool
read_hold(struct cursor *cursor, struct store_hold *hold)
{
    struct bytes name = cursor_bytes8(cursor);
    uint8_t flags = cursor_u8(cursor);
    if (cursor->failed || name.size > QO_NAME_MAX || flags > 3) {
        return false;
    }
    memcpy(hold->name, name.data, name.size);
    hold->name[name.size] = '\0';
    hold->one_machine = (flags & 1) != 0;
    hold->everything = (flags & 2) != 0;
    hold->machine = cursor_le16(cursor);
    hold->seq = cursor_le64(cursor);
    return !cursor->failed;
}

static bool
decode_keep(struct bytes value, struct store_keep *keep)
{
    struct cursor cursor = cursor_of(value);
    uint16_t machines = cursor_le16(&cursor);
    if (cursor.failed || machines > QO_DEFINITIONS_MAX) {
        return false;
    }
    keep->machines_count = machines;
    keep->first = mem_zalloc(machines * sizeof keep->first[0]);
    for (uint32_t i = 0; i < machines; i++) {
        keep->first[i] = cursor_le64(&cursor);
    }
    keep->holds_count = cursor_u8(&cursor);
    bool right = !cursor.failed && keep->holds_count <= QO_HOLDS_MAX;
    for (uint32_t i = 0; right && i < keep->holds_count; i++) {
        right = read_hold(&cursor, &keep->holds[i]);
    }
    return right && cursor_done(&cursor);
}

static void
decode_row(bool found, struct buf *value, struct store_keep *keep)
{
    *keep = (struct store_keep){0};
    if (found && !decode_keep(buf_bytes(value), keep)) {
        qo_fatal(FATAL_CORRUPT, "store: the row of removed data does not decode");
    }
    buf_free(value);
}

static void
read_keep(struct rocks *rocks, const struct rocks_snapshot *snapshot, struct store_keep *keep)
{
    struct key key = key_meta(META_KEEP);
    struct buf value = {0};
    decode_row(row_get(rocks, snapshot, FAMILY_META, &key, &value), &value, keep);
}

void
keep_get_durable(struct store *store, struct store_keep *keep)
{
    struct key key = key_meta(META_KEEP);
    struct buf value = {0};
    decode_row(row_get_durable(store->rocks, FAMILY_META, &key, &value), &value, keep);
}

bool
keep_removes(struct rocks *rocks, uint64_t seq)
{
    struct store_keep keep;
    bool removes = false;
    read_keep(rocks, NULL, &keep);
    for (uint32_t i = 0; i < keep.machines_count; i++) {
        removes = removes || seq < keep.first[i];
    }
    keep_free(&keep);
    return removes;
}

void
store_get_keep(struct store *store, struct store_keep *keep)
{
    read_keep(store->rocks, NULL, keep);
}

const struct store_keep *
store_view_keep(struct store_view *view)
{
    if (!view->keep_known) {
        view->keep_known = true;
        read_keep(view->store->rocks, view->snapshot, &view->keep);
    }
    return &view->keep;
}

/* -- Ended orders -------------------------------------------------------------------------- */

/* Deletes the rows with an order's old request ids ('R' in keys.h). The range of keys that is
 * scanned also has the rows of other orders whose ids begin with this id. Their keys are longer, so
 * the loop skips them. */
static void
delete_spilled(struct store *store, struct bytes id, uint32_t shard)
{
    struct key first = key_spilled(shard, id, 0);
    struct key end = key_behind_prefix(&first, first.size - 8);
    const struct rocks_range range = {.family = FAMILY_INDEX, .end = &end};
    struct rocks_walk *rows = rocks_walk(store->rocks, &range);
    for (bool at_row = rocks_seek(rows, &first); at_row; at_row = rocks_next(rows)) {
        struct bytes found = rocks_row(rows).key;
        if (found.size == first.size) {
            struct key key = {.size = (uint32_t)found.size};
            memcpy(key.bytes, found.data, found.size);
            row_delete(store, &key);
        }
    }
    rocks_walk_end(rows);
}

void
store_delete_order(struct store *store, struct bytes id, uint32_t shard, uint32_t pages,
                   bool spilled)
{
    struct key key = key_order(shard, id);
    read_cache_changes(store->read_cache, hash_xxh64(id), store->applied.index + 1);
    batch_delete(&store->batch, FAMILY_ORDERS, &key);
    store->counters.deletes++;
    store->counters.bytes += key.size;
    for (uint32_t place = 0; place < pages; place++) {
        key = key_page(shard, id, (uint8_t)place);
        row_delete(store, &key);
    }
    if (spilled) {
        delete_spilled(store, id, shard);
    }
}

/* Lists the states that are final in at least one version of the machine. The caller frees the
 * list. */
static uint16_t *
list_final_states(const struct registry *registry, enum registry_view view, uint16_t machine,
                  uint32_t *count_out)
{
    uint32_t definitions = registry_count(registry, view), count = 0;
    uint32_t states = registry_states_count(registry, view, machine);
    bool *final = mem_zalloc(states + 1);
    for (uint32_t i = 0; i < definitions; i++) {
        const struct definition *definition = registry_get(registry, view, i);
        uint16_t of_definition =
            definition->machine_number == machine ? machine_state_count(definition->machine) : 0;
        for (uint16_t state = 0; state < of_definition; state++) {
            if (machine_state_final(definition->machine, state) &&
                definition->state_numbers[state] < states) {
                final[definition->state_numbers[state]] = true;
            }
        }
    }
    uint16_t *list = mem_alloc((states + 1) * sizeof list[0]);
    for (uint32_t state = 0; state < states; state++) {
        if (final[state]) {
            list[count++] = (uint16_t)state;
        }
    }
    mem_free(final);
    *count_out = count;
    return list;
}

struct store_list *
store_ended_begin(struct store *store, uint16_t machine, uint64_t from)
{
    uint32_t count;
    uint16_t *states = list_final_states(store->registry, REGISTRY_STATE, machine, &count);
    const struct store_listing listing = {.machine = machine,
                                          .states = states,
                                          .states_count = count,
                                          .behind_seq = from == 0 ? 0 : from - 1};
    struct store_list *list = list_open_committed(store, &listing);
    mem_free(states);
    return list;
}

void
store_prefetch_ended(struct store *store, uint16_t machine, uint64_t from, uint64_t end)
{
    struct store_order_key keys[KEEP_RANGE_ORDERS];
    struct bytes records[KEEP_RANGE_ORDERS];
    struct arena arena = {0};
    struct store_list *list = store_ended_begin(store, machine, from);
    struct store_listed row;
    uint32_t count = 0;
    while (count < KEEP_RANGE_ORDERS && store_list_next_row(list, &row) && row.entered_seq < end) {
        keys[count++] =
            (struct store_order_key){arena_copy(&arena, row.id), hash_shard(row.id, store->shards)};
    }
    store_list_end(list);
    (void)store_get_orders(store, keys, count, &arena, records);
    arena_free(&arena);
}

/* -- Periods ------------------------------------------------------------------------------- */

int64_t
keep_period(const struct registry *registry, enum registry_view view, uint16_t machine,
            int64_t time)
{
    return period_at(registry, view, machine, time, machine_keep).us;
}

static int64_t
period_delay(int64_t period_us)
{
    const int64_t day_us = INT64_C(24) * 60 * 60 * 1000 * 1000;
    return period_us < day_us ? period_us : day_us;
}

struct period
period_at(const struct registry *registry, enum registry_view view, uint16_t machine, int64_t time,
          int64_t (*declared)(const struct machine *machine, struct bytes *text_out))
{
    const int64_t forever = INT64_MAX;
    int64_t current = forever, next = forever, next_at = forever;
    uint32_t definitions = registry_count(registry, view);
    for (uint32_t i = 0; i < definitions; i++) {
        const struct definition *definition = registry_get(registry, view, i);
        struct bytes text;
        if (definition->machine_number != machine || definition->at > time) {
            continue;
        }
        int64_t period = declared(definition->machine, &text);
        period = period == 0 ? forever : period;
        current = definition->at >= next_at ? next : current;
        if (period >= current) {
            current = period;
            next_at = forever;
        } else if (period != next || next_at == forever || definition->at >= next_at) {
            next = period;
            next_at = definition->at + period_delay(period);
        }
    }
    current = time >= next_at ? next : current;
    return (struct period){current == forever ? 0 : current, time >= next_at ? forever : next_at};
}

uint64_t
keep_find_time(struct store_view *view, uint64_t from, int64_t time, int64_t *oldest_out)
{
    uint64_t low = from == 0 ? 1 : from, high = view->applied.seq + 1;
    *oldest_out = view->applied.time;
    /* The binary search tries the oldest event first. Usually even this event is not older than
     * `time`, which ends the search at once. */
    struct store_events *events = store_events_begin(view, low, false);
    for (bool at_low = true; low < high; at_low = false) {
        uint64_t middle = at_low ? low : low + (high - low) / 2;
        struct event_record event;
        if (!at_low) {
            view_seek_event(events, middle);
        }
        bool found = view_next_event(events, &event);
        *oldest_out = found && at_low ? event.at : *oldest_out;
        if (found && event.at < time) {
            low = event.seq + 1;
        } else {
            high = middle; /* The events from `middle` up to the found one no longer exist. */
        }
    }
    store_events_end(events);
    return low;
}

int64_t
keep_find_oldest(struct store_view *view, uint16_t machine, uint64_t *from, uint64_t end,
                 uint32_t *looks)
{
    const struct registry *registry = view->store->registry;
    struct store_events *events = store_events_begin(view, *from == 0 ? 1 : *from, false);
    struct event_record event;
    int64_t oldest = INT64_MAX;
    while (*looks > 0 && oldest == INT64_MAX && view_next_event(events, &event) &&
           event.seq < end) {
        const struct definition *definition =
            registry_get(registry, REGISTRY_PUBLISHED, event.definition);
        if (definition->machine_number == machine) {
            oldest = event.at;
        } else {
            *from = event.seq + 1;
            --*looks;
        }
    }
    store_events_end(events);
    return oldest;
}

/* Returns the seq after the machine's last event in [from, end), or `from` if there is none. */
static uint64_t
end_of_events(struct store_view *view, uint16_t machine, bool missing_count, uint64_t from,
              uint64_t end)
{
    struct store_events *events = store_events_begin(view, from, true);
    uint64_t found = from, expected = from, seq;
    struct bytes event;
    while (store_events_next(events, &seq, &event) && seq < end) {
        const struct definition *definition =
            registry_get(view->store->registry, REGISTRY_PUBLISHED, event_record_definition(event));
        if (definition == NULL) {
            qo_fatal(FATAL_CORRUPT, "event %llu does not decode", (unsigned long long)seq);
        }
        if (definition->machine_number == machine ||
            (missing_count &&
             seq < keep_first(store_view_keep(view), definition->machine_number))) {
            found = seq + 1;
        } else if (missing_count && seq > expected) {
            found = seq;
        }
        expected = seq + 1;
    }
    store_events_end(events);
    return missing_count && expected < end ? end : found;
}

bool
keep_find_last(struct store_view *view, uint16_t machine, bool missing_count, uint64_t from,
               uint64_t *end, uint64_t *looks)
{
    /* Events can only be read forwards, so the search goes back in steps. The first step is short,
     * because it is the only one for a busy machine. */
    enum { FIRST_STEP = 64, LONGEST_STEP = 16384 };
    QO_PRE(from >= 1);
    uint64_t step = FIRST_STEP;
    while (*looks > 0 && *end > from) {
        uint64_t count = *end - from < step ? *end - from : step;
        count = count < *looks ? count : *looks;
        uint64_t start = *end - count;
        *end = end_of_events(view, machine, missing_count, start, *end);
        *looks -= count;
        if (*end > start) {
            return true;
        }
        step = step < LONGEST_STEP ? step * 2 : step;
    }
    return false;
}

/* Like store_ended_begin(), for the orders that a view has not removed. */
static struct store_list *
list_ended(struct store_view *view, uint16_t machine)
{
    uint32_t states_count;
    uint64_t from = keep_first(store_view_keep(view), machine);
    uint16_t *states =
        list_final_states(view->store->registry, REGISTRY_PUBLISHED, machine, &states_count);
    const struct store_listing listing = {.machine = machine,
                                          .states = states,
                                          .states_count = states_count,
                                          .behind_seq = from == 0 ? 0 : from - 1};
    struct store_list *list = store_list_open(view, &listing);
    mem_free(states);
    return list;
}

uint32_t
keep_count_ended(struct store_view *view, uint16_t machine, uint64_t first, uint32_t max,
                 int64_t until_us, bool *complete_out)
{
    enum { READS_PER_CLOCK_CHECK = 16 };
    struct store_list *list = list_ended(view, machine);
    struct bytes id, encoded;
    struct order_record record = {.entered_seq = 0};
    uint32_t count = 0, reads = 0;
    while (count < max && record.entered_seq < first && store_list_next(list, &id, &encoded)) {
        bool decoded = order_record_decode(encoded, &record);
        QO_ASSERT(decoded);
        const struct definition *definition =
            registry_get(view->store->registry, REGISTRY_PUBLISHED, record.definition);
        count +=
            record.entered_seq < first && machine_state_final(definition->machine, record.state);
        if (++reads % READS_PER_CLOCK_CHECK == 0 && clock_monotonic_us() >= until_us) {
            break;
        }
    }
    struct store_listed next;
    *complete_out = !store_list_next_row(list, &next) || next.entered_seq >= first;
    store_list_end(list);
    return count;
}

uint32_t
keep_split_ended(struct store_view *view, uint16_t machine, uint64_t end, uint64_t *ends_out,
                 uint32_t max)
{
    QO_PRE(max >= 1);
    struct store_list *list = list_ended(view, machine);
    struct store_listed row;
    struct buf record = {0};
    uint32_t count = 0, rows = 0;
    /* Stale rows count too, because the removal reads their orders as well. */
    while (count < max && store_list_next_row(list, &row) && row.entered_seq < end) {
        buf_clear(&record);
        (void)store_view_get_order(view, row.id, &record);
        if (++rows % KEEP_RANGE_ORDERS == 0) {
            ends_out[count++] = row.entered_seq + 1;
        }
    }
    if (count < max && (count == 0 || ends_out[count - 1] < end)) {
        ends_out[count++] = end;
    }
    buf_free(&record);
    store_list_end(list);
    return count;
}
