/* See store/movement.h. Thread: any; pure.
 *
 *   movement  flags:u8 kind:bytes8? name:bytes8 freed? levels? put?
 *   levels    capacity held capacity_change held_change distance
 *   put       put_change put_at
 *
 * All numbers are varints (varint.h), and the flags show which optional parts follow. `distance` is
 * the event's seq minus that of the resource's previous event, or 0 if there is none.
 */
#include "store/movement.h"

#include <stdlib.h>

#include "common/assert.h"
#include "common/limits.h"
#include "steps.h"
#include "varint.h"

enum {
    HAS_KIND = 1,  /* Otherwise the kind is that of the movement before. */
    HAS_FREED = 2, /* Otherwise it follows from the levels. */
    HAS_LEVELS = 4,
    HAS_PUT = 8,
    IS_CUT = 16,
    ALL_FLAGS = 31,
    MOVEMENT_MAX = 1 + 1 + QO_NAME_MAX + 1 + QO_RESOURCE_NAME_MAX + 8 * VARINT_MAX,
};

static uint8_t *
put_name(uint8_t *at, struct bytes name)
{
    *at = (uint8_t)name.size;
    return step_put(at + 1, name.data, name.size);
}

void
movement_append(struct buf *list, uint64_t seq, const struct movement *movement, bool begins_kind)
{
    const struct history_link *before = &movement->before;
    QO_PRE(movement->kind.size <= QO_NAME_MAX && movement->name.size <= QO_RESOURCE_NAME_MAX);
    QO_PRE(before->seq < seq);
    bool has_freed = movement->freed != movement->capacity_change - movement->held_change;
    uint8_t *at = buf_reserve(list, MOVEMENT_MAX);
    *at++ = (uint8_t)((begins_kind ? HAS_KIND : 0) | (has_freed ? HAS_FREED : 0) |
                      (movement->counts ? HAS_LEVELS : 0) |
                      (before->put_change != 0 ? HAS_PUT : 0) | (before->is_cut ? IS_CUT : 0));
    at = put_name(begins_kind ? put_name(at, movement->kind) : at, movement->name);
    at = has_freed ? varint_put_signed(at, movement->freed) : at;
    if (movement->counts) {
        at = varint_put(at, (uint64_t)movement->capacity);
        at = varint_put(at, (uint64_t)movement->held);
        at = varint_put_signed(at, movement->capacity_change);
        at = varint_put_signed(at, movement->held_change);
        at = varint_put(at, before->seq == 0 ? 0 : seq - before->seq);
    }
    if (before->put_change != 0) {
        at = varint_put_signed(at, before->put_change);
        at = varint_put(at, (uint64_t)before->put_at);
    }
    list->size = (size_t)(at - list->data);
}

struct movements
movements_begin(struct bytes list, uint64_t seq)
{
    return (struct movements){.cursor = cursor_of(list.data != NULL ? list : bytes_text("")),
                              .seq = seq};
}

static void
read_levels(struct cursor *cursor, uint64_t seq, struct movement *movement)
{
    movement->counts = true;
    movement->capacity = (int64_t)varint_read(cursor);
    movement->held = (int64_t)varint_read(cursor);
    movement->capacity_change = varint_read_signed(cursor);
    movement->held_change = varint_read_signed(cursor);
    uint64_t distance = varint_read(cursor);
    movement->before.seq = distance == 0 ? 0 : seq - distance;
    cursor->failed = cursor->failed || distance >= seq;
}

bool
movements_next(struct movements *movements)
{
    struct cursor *cursor = &movements->cursor;
    struct movement *movement = &movements->current;
    if (cursor_done(cursor)) {
        return false;
    }
    uint8_t flags = cursor_u8(cursor);
    movements->begins_kind = (flags & HAS_KIND) != 0;
    struct bytes kind = movements->begins_kind ? cursor_bytes8(cursor) : movement->kind;
    *movement = (struct movement){.kind = kind, .before.is_cut = (flags & IS_CUT) != 0};
    movement->name = cursor_bytes8(cursor);
    int64_t freed = (flags & HAS_FREED) != 0 ? varint_read_signed(cursor) : 0;
    if ((flags & HAS_LEVELS) != 0) {
        read_levels(cursor, movements->seq, movement);
    }
    if ((flags & HAS_PUT) != 0) {
        movement->before.put_change = varint_read_signed(cursor);
        movement->before.put_at = (int64_t)varint_read(cursor);
    }
    if (cursor->failed || flags > ALL_FLAGS || kind.size == 0 || kind.size > QO_NAME_MAX ||
        movement->name.size > QO_RESOURCE_NAME_MAX) {
        qo_fatal(FATAL_CORRUPT, "the resources of event %llu do not decode",
                 (unsigned long long)movements->seq);
    }
    movement->freed =
        (flags & HAS_FREED) != 0 ? freed : movement->capacity_change - movement->held_change;
    return true;
}

static bool
filter_has(const struct bytes *filter, size_t count, struct bytes item)
{
    return bsearch(&item, filter, count, sizeof item, bytes_compare_items) != NULL;
}

bool
movements_match(struct bytes list, uint64_t seq, const struct bytes *filter, size_t count)
{
    uint8_t path[QO_NAME_MAX + 1 + QO_RESOURCE_NAME_MAX];
    struct movements movements = movements_begin(list, seq);
    const struct movement *movement = &movements.current;
    while (count > 0 && movements_next(&movements)) {
        if (!movement->counts) {
            continue;
        }
        uint8_t *end = step_put(path, movement->kind.data, movement->kind.size);
        *end = '/';
        end = step_put(end + 1, movement->name.data, movement->name.size);
        if ((movements.begins_kind && filter_has(filter, count, movement->kind)) ||
            filter_has(filter, count, bytes_make(path, (size_t)(end - path)))) {
            return true;
        }
    }
    return false;
}
