/*
 * trial: decides a transition or a timeout as apply_execute() does, but writes nothing.
 *
 * The caller supplies rows that take the place of the store's rows, and gets the rows that the
 * command would write. So it can follow many alternative sequences of commands from one store. Only
 * rehearsals use trials (rehearsal/situation.h).
 *
 * Thread: state, between two entries. Memory: a result is valid until the next trial or entry.
 */
#ifndef APPLY_TRIAL_H
#define APPLY_TRIAL_H

#include "apply/apply.h"

enum trial_table { TRIAL_ORDERS, TRIAL_UNIQUES, TRIAL_RESOURCES };

struct trial_row {
    enum trial_table table;
    struct bytes key, value; /* `value` has no data if the row is deleted. */
    int64_t added_capacity;  /* For a resource: its capacity, minus its capacity in the store. */
};

struct trial_command {
    struct bytes id;
    struct bytes event; /* Without data, the order's next timeout fires, which must be due. */
    struct bytes attributes, actor;
    const struct machine_sender *sender; /* If NULL, `roles` are not checked. */
};

/* An optional effect that was refused. */
struct trial_refusal {
    struct bytes event;
    enum qo_error error;
};

/* The change of one order. A command changes an order at most once. */
struct trial_change {
    struct bytes id, record;
    const struct definition *definition;
    uint16_t from, event; /* Both are RECORD_NONE for a creation. */
    uint16_t to, rule;    /* As in struct machine_step. */
    uint64_t version, seq;
    bool sets_deadline; /* The order would get a new row among the store's deadlines. */
    const struct trial_refusal *refusals;
    uint32_t refusals_count;
};

struct trial_result {
    struct outcome refusal; /* Valid if the command is refused. */
    /* The command's own order comes first, then the orders that its effects reach. */
    const struct trial_change *changes;
    /* The rows of unique values and resources. A later row replaces an earlier one. */
    const struct trial_row *rows;
    uint32_t changes_count, rows_count;
};

/* Begins a trial at the time `now`, after the event `seq`. */
void trial_begin(struct apply *apply, int64_t now, uint64_t seq);
/* Hides a row of the store behind `row`, whose bytes are borrowed until the trial ends. */
void trial_put(struct apply *apply, const struct trial_row *row);
/* Decides the command and ends the trial. Returns false if the command is refused. The order must
 * exist. */
bool trial_decide(struct apply *apply, const struct trial_command *command,
                  struct trial_result *result_out);

#endif
