/*
 * situation: the orders, unique values and resources of a rehearsal at one moment, as an immutable
 * value. A command leads from one situation to a new one, and leaves the rehearsal unchanged
 * (apply/trial.h). So a search need not save or restore a store.
 *
 * A situation has pointers to all orders, and to the other rows that differ from the rehearsal's
 * store. It shares everything that its command has not changed with the situation before it.
 *
 * Thread: one at a time. Memory: situations are in the caller's arena. They are valid until the
 * rehearsal executes a command.
 */
#ifndef REHEARSAL_SITUATION_H
#define REHEARSAL_SITUATION_H

#include "apply/trial.h"
#include "common/hash.h"
#include "machine/probe.h"
#include "rehearsal/rehearsal.h"

struct situation_order {
    struct bytes id;
    /* Identifies the order across situations. It equals `id`, unless the cluster has generated the
     * id after situation_read(). Such an id contains versions of other orders, which the name
     * replaces by the number of the order among its siblings. */
    struct bytes name;
    bool is_generated;
    uint8_t timeouts_count;
    uint16_t state;
    const struct definition *definition;
    struct bytes record, attributes;
    int64_t deadline;
    uint64_t deadline_rank; /* Of two equal deadlines, the one with the lower rank fires first. */
    const struct order_timeout *timeouts;
};

struct situation {
    int64_t now;
    uint64_t seq;
    const struct situation_order **orders; /* Sorted by name. */
    const struct trial_row **rows;         /* Sorted by table and key. */
    uint32_t orders_count, rows_count;
};

/* Returns the present situation of the rehearsal. */
const struct situation *situation_read(struct rehearsal *rehearsal, struct arena *arena);
/* Like situation_read(), but with only those orders that have one of the ids. It is faster, and not
 * suitable for situation_after(). */
const struct situation *situation_read_some(struct rehearsal *rehearsal, const struct bytes *ids,
                                            uint32_t count, struct arena *arena);

/* Returns the situation after a command at the time `now`, or NULL if the command is refused. */
const struct situation *situation_after(struct rehearsal *rehearsal, const struct situation *before,
                                        int64_t now, const struct trial_command *command,
                                        struct arena *arena, struct trial_result *result_out);

/* Each of these returns NULL if there is no such order. */
const struct situation_order *situation_find_name(const struct situation *situation,
                                                  struct bytes name);
const struct situation_order *situation_find_id(const struct situation *situation, struct bytes id);
const struct situation_order *situation_next_due(const struct situation *situation);

/* Reports whether `id` means this order. Versions do not count in a generated id, so `m-1.trip.2`
 * also means the order `m-1.trip.3`. */
bool situation_order_matches(const struct situation_order *order, struct bytes id);

/* Returns a hash of the orders, the resources and the time until each deadline. It omits versions,
 * and attributes that cannot influence a decision or a rule. Past times are all equal, once they
 * are older than the durations that the definition adds to them. `weights` has an item for each
 * definition, by its number. Overwrites `scratch`. The date is omitted too: see machine/dates.h. */
struct digest situation_digest(const struct situation *situation,
                               const struct probe_weights *weights, struct buf *scratch);

#endif
