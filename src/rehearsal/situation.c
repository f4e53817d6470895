/* See rehearsal/situation.h. Thread: one at a time. */
#include "rehearsal/situation.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/assert.h"
#include "inside.h"

/* -- Orders ---------------------------------------------------------------------------------- */

static struct situation_order *
make_order(struct rehearsal *rehearsal, struct bytes id, struct bytes encoded, struct arena *arena)
{
    struct order_record record;
    struct situation_order *order = arena_zalloc(arena, sizeof *order);
    order->id = order->name = arena_copy(arena, id);
    order->record = arena_copy(arena, encoded);
    bool decodes = order_record_decode(order->record, &record);
    QO_ASSERT(decodes);
    order->definition =
        registry_get(store_registry(rehearsal_store(rehearsal)), REGISTRY_STATE, record.definition);
    order->state = record.state;
    order->attributes = record.attributes;
    order->deadline = record.deadline;
    order->timeouts_count = record.timeouts_count;
    size_t size = record.timeouts_count * sizeof record.timeouts[0];
    order->timeouts = memcpy(arena_alloc(arena, size), record.timeouts, size);
    return order;
}

/* Returns the position of the first order whose name is not before `name`. */
static uint32_t
place_of_name(const struct situation *situation, struct bytes name)
{
    uint32_t low = 0, high = situation->orders_count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (bytes_compare(situation->orders[middle]->name, name) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

const struct situation_order *
situation_find_name(const struct situation *situation, struct bytes name)
{
    uint32_t at = place_of_name(situation, name);
    bool is_found = at < situation->orders_count && bytes_equal(situation->orders[at]->name, name);
    return is_found ? situation->orders[at] : NULL;
}

const struct situation_order *
situation_find_id(const struct situation *situation, struct bytes id)
{
    for (uint32_t i = 0; i < situation->orders_count; i++) {
        if (bytes_equal(situation->orders[i]->id, id)) {
            return situation->orders[i];
        }
    }
    return NULL;
}

const struct situation_order *
situation_next_due(const struct situation *situation)
{
    const struct situation_order *first = NULL;
    for (uint32_t i = 0; i < situation->orders_count; i++) {
        const struct situation_order *order = situation->orders[i];
        if (order->deadline != 0 &&
            (first == NULL || order->deadline < first->deadline ||
             (order->deadline == first->deadline && order->deadline_rank < first->deadline_rank))) {
            first = order;
        }
    }
    return first;
}

/* Adds the order, or replaces the one of the same name. The array must have room. */
static void
put_order(struct situation *situation, const struct situation_order *order)
{
    uint32_t at = place_of_name(situation, order->name);
    if (situation_find_name(situation, order->name) == NULL) {
        memmove(&situation->orders[at + 1], &situation->orders[at],
                (situation->orders_count++ - at) * sizeof situation->orders[0]);
    }
    situation->orders[at] = order;
}

/* -- The first situation --------------------------------------------------------------------- */

struct reading {
    struct rehearsal *rehearsal;
    struct arena *arena;
    struct situation_order **orders;
    uint32_t count;
};

static bool
read_stored_order(void *context, struct bytes id, struct bytes record)
{
    struct reading *reading = context;
    reading->orders = mem_realloc(reading->orders, (reading->count + 1) * sizeof *reading->orders);
    reading->orders[reading->count++] = make_order(reading->rehearsal, id, record, reading->arena);
    return true;
}

/* Ranks the deadlines in the sequence in which rehearsal_wait() finds them. The ranks are at most
 * the seq of the last event, so later deadlines can use the seq of their event. */
static void
rank_deadlines(const struct reading *reading)
{
    const struct deadline_place end = {INT64_MAX / 2, 0};
    struct deadline_place place = {0, 0};
    struct store_deadline *due = arena_alloc(reading->arena, reading->count * sizeof *due);
    uint32_t count = 0;
    while (count < reading->count && deadline_place_before(place, end)) {
        count += store_scan_deadlines(rehearsal_store(reading->rehearsal), place, end.deadline - 1,
                                      reading->arena, due + count, reading->count - count, &place);
    }
    for (uint32_t i = 0; i < reading->count; i++) {
        struct situation_order *order = reading->orders[i];
        while (order->deadline_rank < count &&
               !bytes_equal(due[order->deadline_rank].id, order->id)) {
            order->deadline_rank++;
        }
    }
}

/* Returns a situation at the present time, without orders but with room for `count` of them. */
static struct situation *
make_present(struct rehearsal *rehearsal, uint32_t count, struct arena *arena)
{
    struct situation *situation = arena_alloc(arena, sizeof *situation);
    *situation = (struct situation){.now = rehearsal_now(rehearsal),
                                    .seq = apply_applied(rehearsal_apply(rehearsal))->seq,
                                    .orders = arena_alloc(arena, count * sizeof *situation->orders),
                                    .rows = arena_alloc(arena, 0)};
    return situation;
}

const struct situation *
situation_read_some(struct rehearsal *rehearsal, const struct bytes *ids, uint32_t count,
                    struct arena *arena)
{
    struct situation *situation = make_present(rehearsal, count, arena);
    struct buf record = {0};
    for (uint32_t i = 0; i < count; i++) {
        buf_clear(&record);
        if (ids[i].size <= QO_ID_MAX &&
            store_get_order(rehearsal_store(rehearsal), ids[i], 0, &record)) {
            put_order(situation, make_order(rehearsal, ids[i], buf_bytes(&record), arena));
        }
    }
    buf_free(&record);
    return situation;
}

const struct situation *
situation_read(struct rehearsal *rehearsal, struct arena *arena)
{
    struct reading reading = {.rehearsal = rehearsal, .arena = arena};
    store_each_order(rehearsal_store(rehearsal), read_stored_order, &reading);
    rank_deadlines(&reading);
    struct situation *situation = make_present(rehearsal, reading.count, arena);
    for (uint32_t i = 0; i < reading.count; i++) {
        put_order(situation, reading.orders[i]);
    }
    mem_free(reading.orders);
    return situation;
}

/* -- Generated ids --------------------------------------------------------------------------- */

/* If `id` is the id of `parent`, a dot, a name, a dot and the version of `parent`, returns the part
 * between the parent's id and its version. Otherwise returns BYTES_NONE. */
static struct bytes
generated_part(struct bytes id, const struct trial_change *parent)
{
    char version[24];
    size_t size = (size_t)snprintf(version, sizeof version, ".%" PRIu64, parent->version);
    size_t front = parent->id.size;
    bool is_generated = id.size > front + 1 + size &&
                        memcmp(id.data, parent->id.data, front) == 0 && id.data[front] == '.' &&
                        memcmp(id.data + id.size - size, version, size) == 0;
    return is_generated ? bytes_make(id.data + front, id.size - front - size) : BYTES_NONE;
}

/* Names the new order of `result->changes[number]` after the order that has generated its id. */
static void
name_new_order(const struct situation *situation, const struct trial_result *result,
               uint32_t number, struct situation_order *order, struct arena *arena)
{
    struct bytes part = BYTES_NONE;
    while (part.data == NULL && number > 0) {
        part = generated_part(order->id, &result->changes[--number]);
    }
    if (part.data == NULL) {
        return;
    }
    const struct situation_order *parent = situation_find_id(situation, result->changes[number].id);
    struct buf name = {0};
    buf_append(&name, parent->name.data, parent->name.size);
    buf_append(&name, part.data, part.size);
    buf_put_u8(&name, '\0'); /* No id has this byte. */
    buf_put_le32(&name, 0);
    for (uint32_t sibling = 1; situation_find_name(situation, buf_bytes(&name)) != NULL;
         sibling++) {
        put_be32(name.data + name.size - 4, sibling);
    }
    order->name = arena_copy(arena, buf_bytes(&name));
    order->is_generated = true;
    buf_free(&name);
}

/* Skips a dot and digits, if they are the next part of the id. */
static bool
skip_version(struct bytes id, size_t *at)
{
    size_t end = *at + 1;
    while (end < id.size && id.data[end] >= '0' && id.data[end] <= '9') {
        end++;
    }
    bool is_version =
        id.data[*at] == '.' && end > *at + 1 && (end == id.size || id.data[end] == '.');
    *at = is_version ? end : *at;
    return is_version;
}

bool
situation_order_matches(const struct situation_order *order, struct bytes id)
{
    if (!order->is_generated) {
        return bytes_equal(order->id, id);
    }
    /* The name begins with the id of the first ancestor, which must be the same in full. */
    size_t at = 0, other = 0;
    while (at < order->id.size && other < id.size) {
        size_t after = at, other_after = other;
        bool is_fixed = at < order->name.size && memchr(order->name.data, '\0', at + 1) == NULL;
        if (!is_fixed && skip_version(order->id, &after) && skip_version(id, &other_after)) {
            at = after;
            other = other_after;
        } else if (order->id.data[at++] != id.data[other++]) {
            return false;
        }
    }
    return at == order->id.size && other == id.size;
}

/* -- Commands -------------------------------------------------------------------------------- */

static void
put_change(struct rehearsal *rehearsal, struct situation *situation,
           const struct trial_result *result, uint32_t number, struct arena *arena)
{
    const struct trial_change *change = &result->changes[number];
    const struct situation_order *old = situation_find_id(situation, change->id);
    struct situation_order *order = make_order(rehearsal, change->id, change->record, arena);
    if (old != NULL) {
        order->name = old->name;
        order->is_generated = old->is_generated;
    } else {
        name_new_order(situation, result, number, order, arena);
    }
    order->deadline_rank = change->sets_deadline || old == NULL ? change->seq : old->deadline_rank;
    put_order(situation, order);
    situation->seq = change->seq;
}

static int
compare_rows(const struct trial_row *a, const struct trial_row *b)
{
    return a->table != b->table ? (int)a->table - (int)b->table : bytes_compare(a->key, b->key);
}

/* Adds a copy of the row, or replaces the row of the same key. The array must have room. */
static void
put_row(struct situation *situation, const struct trial_row *row, struct arena *arena)
{
    struct trial_row *copy = arena_alloc(arena, sizeof *copy);
    *copy = (struct trial_row){row->table, arena_copy(arena, row->key),
                               arena_copy(arena, row->value), row->added_capacity};
    uint32_t at = 0;
    while (at < situation->rows_count && compare_rows(situation->rows[at], row) < 0) {
        at++;
    }
    if (at == situation->rows_count || compare_rows(situation->rows[at], row) != 0) {
        memmove(&situation->rows[at + 1], &situation->rows[at],
                (situation->rows_count++ - at) * sizeof situation->rows[0]);
    }
    situation->rows[at] = copy;
}

/* Copies an array of pointers, and leaves room for `more`. */
static void *
copy_pointers(const void *pointers, uint32_t count, uint32_t more, struct arena *arena)
{
    return memcpy(arena_alloc(arena, ((size_t)count + more) * sizeof(void *)), pointers,
                  count * sizeof(void *));
}

const struct situation *
situation_after(struct rehearsal *rehearsal, const struct situation *before, int64_t now,
                const struct trial_command *command, struct arena *arena,
                struct trial_result *result_out)
{
    struct apply *apply = rehearsal_apply(rehearsal);
    trial_begin(apply, now, before->seq);
    for (uint32_t i = 0; i < before->orders_count; i++) {
        const struct situation_order *order = before->orders[i];
        trial_put(apply, &(struct trial_row){TRIAL_ORDERS, order->id, order->record, 0});
    }
    for (uint32_t i = 0; i < before->rows_count; i++) {
        trial_put(apply, before->rows[i]);
    }
    if (!trial_decide(apply, command, result_out)) {
        return NULL;
    }
    struct situation *after = arena_alloc(arena, sizeof *after);
    *after = *before;
    after->now = now;
    after->orders =
        copy_pointers(before->orders, before->orders_count, result_out->changes_count, arena);
    if (result_out->rows_count > 0) {
        after->rows =
            copy_pointers(before->rows, before->rows_count, result_out->rows_count, arena);
    }
    for (uint32_t i = 0; i < result_out->changes_count; i++) {
        put_change(rehearsal, after, result_out, i, arena);
    }
    for (uint32_t i = 0; i < result_out->rows_count; i++) {
        put_row(after, &result_out->rows[i], arena);
    }
    return after;
}
