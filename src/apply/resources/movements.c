/* See apply/movements.h. Thread: any; pure. */
#include "apply/movements.h"

#include "common/assert.h"
#include "common/limits.h"
#include "store/movement.h"
#include "wire/writer.h"

/* An amendment can release the kinds of one definition, and claim those of another. */
enum { EVENT_KINDS_MAX = 2 * QO_KINDS_MAX };

static bool
is_shown(enum movements_key key, const struct movement *movement)
{
    return key == MOVEMENTS_LEVELS ? movement->counts : movement->freed != 0;
}

/* Counts the shown resources of each kind in `names`. Returns the number of kinds that have any. */
static uint32_t
count_shown(enum movements_key key, struct movements movements, uint32_t names[EVENT_KINDS_MAX])
{
    uint32_t kinds = 0, shown_kinds = 0;
    while (movements_next(&movements)) {
        kinds += movements.begins_kind;
        QO_ASSERT(kinds >= 1 && kinds <= EVENT_KINDS_MAX);
        if (is_shown(key, &movements.current)) {
            shown_kinds += names[kinds - 1]++ == 0;
        }
    }
    return shown_kinds;
}

static void
put_levels(struct buf *out, const struct movement *movement)
{
    wire_put_map(out, 4);
    wire_put_key(out, "capacity");
    wire_put_integer(out, movement->capacity);
    wire_put_key(out, "held");
    wire_put_integer(out, movement->held);
    wire_put_key(out, "capacity_change");
    wire_put_integer(out, movement->capacity_change);
    wire_put_key(out, "held_change");
    wire_put_integer(out, movement->held_change);
}

void
movements_put(struct buf *out, enum movements_key key, struct bytes list, uint64_t seq)
{
    uint32_t names[EVENT_KINDS_MAX] = {0};
    struct movements movements = movements_begin(list, seq);
    const struct movement *movement = &movements.current;
    uint32_t shown_kinds = count_shown(key, movements, names), kinds = 0;
    if (shown_kinds == 0) {
        return;
    }
    wire_put_map(out, shown_kinds);
    while (movements_next(&movements)) {
        if (movements.begins_kind && names[kinds++] > 0) {
            wire_put_text(out, movement->kind);
            wire_put_map(out, names[kinds - 1]);
        }
        if (!is_shown(key, movement)) {
            continue;
        }
        wire_put_text(out, movement->name);
        if (key == MOVEMENTS_LEVELS) {
            put_levels(out, movement);
        } else {
            wire_put_integer(out, movement->freed);
        }
    }
}
