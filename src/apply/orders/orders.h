/*
 * orders: decides the operations on orders, and writes their changes and events.
 *
 * Thread: state.
 */
#ifndef APPLY_ORDERS_H
#define APPLY_ORDERS_H

#include "state.h"

/* -- events.c ------------------------------------------------------------------------------ */

/* Returns the item of `apply->places` for the next event, which has the seq `apply->next_seq`. */
struct event_place *event_next_place(struct apply *apply);
/* Reads an event of this entry or of the store. The event must exist. `*event_out` is valid until
 * the next call. */
void event_read(struct apply *apply, uint64_t seq, struct event_record *event_out);
/* Reads the event that produced `version` of the order. `version` must be between 1 and the order's
 * current version. `*event_out` is valid until the next call. Returns false if the event was
 * removed; then all earlier events of the order were removed, too. */
bool event_of_version(struct apply *apply, struct bytes id, const struct order_record *record,
                      uint64_t version, struct event_record *event_out);
/* Like event_read(), but for an event that may have been removed. Returns false if it was removed,
 * even if RocksDB's files still contain it, or if it has never existed. */
bool event_find(struct apply *apply, uint64_t seq, struct event_record *event_out);
/* Reports whether the events before `end` exist, and the last one is at least `period_us` old. A
 * period of 0 never ends. */
bool events_have_expired(struct apply *apply, uint64_t end, int64_t period_us);
/* Reports whether the event's order still exists, and reads its record. Another order may have
 * taken the id of a removed one. Invalidates the strings of `event`. */
bool event_find_order(struct apply *apply, const struct event_record *event,
                      struct order_record *record_out);
/* Drops the events of a command that was refused or was a dry run. */
void events_drop(struct apply *apply);

/* -- order.c ------------------------------------------------------------------------------- */

/* Appends the encoded record to `out`, in the shortest format that all members understand. */
static inline void
order_encode(const struct apply *apply, const struct order_record *record, struct buf *out)
{
    if (apply->applied.level >= FEATURE_PACKED_RECORDS) {
        order_record_pack(record, out);
    } else {
        order_record_encode(record, out);
    }
}

/* Computes the hash and the shard of an order, without reading the store. The prefetch calls this
 * function first. Other code calls it to get the argument of order_load() for an order that was not
 * prefetched. */
static inline struct prepared_operation
order_prepare(const struct apply *apply, struct bytes id)
{
    uint64_t hash = hash_xxh64(id);
    return (struct prepared_operation){.hash = hash, .shard = (uint32_t)(hash % apply->shards)};
}

/* The orders that a command names: that of a timer, or those of its operations. */
static inline uint32_t
command_orders_count(const struct command *command)
{
    return command->kind == COMMAND_TIMER ? 1 : command->operations_count;
}

static inline struct bytes
command_order_id(const struct command *command, uint32_t number)
{
    return command->kind == COMMAND_TIMER ? command->timer_id : command->operations[number].id;
}

/* Reads the newest record of the order, including changes by the current group and entry. Returns
 * false if there is no such order. */
bool order_load(struct apply *apply, struct bytes id, const struct prepared_operation *prepared,
                struct order_record *record_out);
/* Like order_load(), but ignores the writes of the group, and does not add the order to the cache.
 * Use it instead of order_load() while ended orders are being removed. Until the entry is written,
 * the store still has the removed orders. If one of them got into the cache, it would exist again
 * on this member. */
bool order_peek(struct apply *apply, struct bytes id, const struct prepared_operation *prepared,
                struct order_record *record_out);
/* The definition that the order follows. */
const struct definition *order_definition(const struct apply *apply,
                                          const struct order_record *record);
/* Returns the time of the log entry that set the order's present deadline. The result may be too
 * early, but never too late. */
int64_t order_deadline_given_at(const struct machine *machine, const struct order_record *record);
/* Moves the order's timeout to `deadline` in the record and in the store, without an event. If
 * `deadline` is 0, removes the timeout. */
void order_move_deadline(struct apply *apply, struct bytes id,
                         const struct prepared_operation *prepared, struct order_record *record,
                         int64_t deadline);

/* -- uniques.c ----------------------------------------------------------------------------- */

/* claims_decide() and claims_settled() call these functions to handle unique values. */
bool uniques_decide(struct apply *apply, const struct order_record *record,
                    const struct machine_step *step, struct change *change,
                    struct outcome *outcome);
bool uniques_settled(struct apply *apply, const struct change *change, struct outcome *outcome);

/* -- indexes.c ----------------------------------------------------------------------------- */

/* Decides whether the order gets or loses index rows with this step. `record` is the order before
 * the step, with version 0 for a creation. */
void indexes_decide(struct apply *apply, const struct order_record *record,
                    const struct machine_step *step, struct change *change);
/* Returns the cost (cost.h) of the index rows that differ between two lists of attributes. */
uint64_t indexes_cost(const struct definition *definition, struct bytes before, struct bytes after);
void indexes_write(struct apply *apply, const struct change *change);

/* -- step.c -------------------------------------------------------------------------------- */

/* Asks the machine to decide the command, and fills `change`, whose definitions the caller has set.
 * `record` is the order's record, with version 0 for a creation, and is updated in place. Returns
 * false and fills `outcome` if the command is refused. */
bool step_decide(struct apply *apply, const struct operation *operation,
                 struct machine_command *command, const struct cause *cause,
                 struct order_record *record, struct outcome *outcome, struct change *change);
/* The end of step_decide(), for a step whose claims are decided. */
void step_complete(struct apply *apply, struct order_record *record,
                   const struct machine_step *step, const struct cause *cause,
                   struct change *change);

/* Makes the event, the order's new record and the change from the decided `step`. The caller has
 * set the id, hash, shard and definitions of `change`, and has decided its claims. */
void step_make_change(struct apply *apply, struct order_record *record,
                      const struct machine_step *step, const struct cause *cause,
                      struct change *change);
/* Fills `outcome` with `invalid_transition`: the order's state does not accept the event. Always
 * returns false. */
bool step_refuse_event(struct apply *apply, const struct operation *operation,
                       const struct definition *definition, const struct order_record *record,
                       struct outcome *outcome);

/* -- decide.c ------------------------------------------------------------------------------ */

/* These two fill `outcome`, and return false. */
bool refuse_for_state(enum qo_error error, const struct definition *definition,
                      const struct order_record *record, struct outcome *outcome);
bool refuse_missing(struct outcome *outcome, const char *what);

/* Decides one operation and fills cause->event. If `exists` is true, `record` must contain the
 * order's record. On success it contains the new record. Returns false and fills `outcome` if the
 * operation is refused. */
bool decide_operation(struct apply *apply, const struct operation *operation, struct cause *cause,
                      bool exists, struct order_record *record, struct outcome *outcome,
                      struct change *change);

/* -- change.c ------------------------------------------------------------------------------ */

/* Fills the receipt, except its field `chosen`. Pass the `event` of the change's struct cause as
 * `event`. Allocates in apply->results. */
void change_receipt(struct apply *apply, const struct change *change, uint16_t event,
                    struct receipt *receipt_out);
/* Writes a decided change to the batch, the cache and the overlays. Called in order of seq. */
void change_write(struct apply *apply, const struct change *change);

/* -- effects.c ----------------------------------------------------------------------------- */

/* All changes of one command: its operations in order, then their effects. */
struct changes {
    struct change *first, *last;
    uint32_t count;
    bool some_not_done; /* An optional effect was refused. */
};

/* Clears the overlays of the previous command. Call it before the command loads any order. */
void changes_begin(struct apply *apply, struct changes *changes);
/* Adds a decided change. If `staged` is true, also puts it into the group's overlays, so that later
 * decisions of the command see it. */
void changes_add(struct apply *apply, struct changes *changes, struct change *change, bool staged);
/* Removes the changes of the command from the overlays. */
void changes_unstage(struct apply *apply);
void changes_write(struct apply *apply, struct changes *changes);
/* Returns the events that changes_write() would write, in `apply->results`. */
const struct tried_events *changes_preview(struct apply *apply, const struct changes *changes);
/* Decides the effects of a change, and their own effects. Returns false and fills `outcome` if a
 * mandatory effect is refused. */
bool effects_decide(struct apply *apply, struct changes *changes, struct change *change,
                    const struct cause *cause, struct outcome *outcome);
/* Decides and writes a transition of the order in `apply->record`, with its effects. If it is
 * refused or yields (light.h), returns false, fills `outcome` and changes nothing else. */
bool transition_execute(struct apply *apply, struct changes *changes,
                        const struct operation *operation, struct cause *cause,
                        const struct prepared_operation *prepared, struct outcome *outcome);

/* -- timer.c ------------------------------------------------------------------------------- */

/* Sets the event of `operation` and fills `cause` for the order's next timeout, and marks this
 * timeout as fired in `record`. */
void timer_prepare(const struct apply *apply, struct order_record *record,
                   struct operation *operation, struct cause *cause);
void timer_execute(struct apply *apply, uint32_t number, const struct prepared_command *prepared,
                   struct command_result *result);

/* -- refusals.c ---------------------------------------------------------------------------- */

/* Stores the refusal of an operation or of a timeout's event, so that clients can read it with the
 * method order.refusals. Does nothing below LEVEL_4. */
void refusal_keep(struct apply *apply, const struct operation *operation, struct bytes request_id,
                  const struct outcome *outcome);
/* Stores the refusal of an optional effect of the order `id`. `refused->loss` must be set. Does
 * nothing below LEVEL_7. */
void refusal_keep_effect(struct apply *apply, struct bytes id,
                         const struct refused_effect *refused);

/* -- refused_ids.c ------------------------------------------------------------------------- */

void refused_ids_note(struct apply *apply, uint64_t number, struct bytes id);
/* Reports whether the order has a refusal with a number above `after`. Hashes can collide, and
 * members clean their refusals at different times, so no stored value may depend on the result. */
bool refused_ids_have(struct apply *apply, struct bytes id, uint64_t after);

/* -- group.c ------------------------------------------------------------------------------- */

/* Returns whether the command repeats an earlier one with the same request id. If so, fills
 * `result` with the earlier results. Executes nothing. */
bool group_repeat(struct apply *apply, uint32_t number, const struct prepared_command *prepared,
                  struct command_result *result);
void group_execute(struct apply *apply, uint32_t number, const struct prepared_command *prepared,
                   struct command_result *result);

/* -- take.c ----------------------------------------------------------------------------------- */

void take_execute(struct apply *apply, uint32_t number, const struct command *command,
                  struct command_result *result);

/* The front of a state that order.take uses as a queue (take.c). All orders that entered the state
 * up to the seq `empty_to` have left it, so their list rows need not be read. This only saves time,
 * and no result depends on it. */
struct queue_front {
    uint16_t machine, state;
    uint64_t empty_to;
};
enum { QUEUE_FRONTS = 256 };

#endif
