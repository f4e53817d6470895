/*
 * hazards: the harmful consequences of a command, which its sender must accept explicitly.
 * docs/reference/hazards.md lists them.
 *
 * Only the kinds influence a decision. The messages are never stored, and may change.
 *
 * Thread: any; pure. Memory: in `arena`.
 */
#ifndef APPLY_HAZARDS_H
#define APPLY_HAZARDS_H

#include "machine/machine.h"
#include "machine/rules.h"
#include "store/record.h"

enum hazard_kind {
    /* A migration can accept these. The log has them as bits, so their numbers must not change. */
    HAZARD_TIMEOUT,
    HAZARD_ENTERS,
    HAZARD_STOCK,
    HAZARD_VALUES,
    HAZARD_RULES, /* A part of HAZARD_ENTERS, which also accepts it. */
    HAZARD_REPLACED,

    HAZARD_REFUSED,

    /* These arise with the upload. */
    HAZARD_OUTDATED,
    HAZARD_CONSUMER,
    HAZARD_EFFECT,
    HAZARD_OWNERS,
    HAZARD_ERASURE,
    HAZARD_RETENTION,
    /* Flaws of the uploaded definition itself. */
    HAZARD_STUCK,
    HAZARD_STALE,
    HAZARD_MINUTES,
    HAZARD_SPENDS,

    /* Each of these belongs to one other command. */
    HAZARD_FILTER,
    HAZARD_HOLD,
    HAZARD_BACKLOG,
    HAZARD_EXPIRED,
    HAZARD_OPEN,
    HAZARD_KINDS,
};

/* Sets of kinds, with one bit for each. */
#define HAZARDS_OF_MIGRATION ((1U << HAZARD_REFUSED) - 1)
#define HAZARDS_OF_PLAN ((1U << HAZARD_FILTER) - 1)
/* The kinds for which a node refuses machine.put. */
#define HAZARDS_OF_PUT (1U << HAZARD_OWNERS | 1U << HAZARD_RETENTION | 1U << HAZARD_MINUTES)

const char *hazard_name(enum hazard_kind kind);
/* Returns HAZARD_KINDS for an unknown name. */
enum hazard_kind hazard_find(struct bytes name);

/* Appends the names of the kinds, separated by commas. */
void hazards_put_names(struct buf *out, uint32_t kinds);

/* Returns the kinds that the `accepted` ones allow, one bit for each. */
uint32_t hazards_allowed_by(uint32_t accepted);

struct hazard {
    struct hazard *next;
    enum hazard_kind kind;
    struct bytes message;
};

struct hazards {
    struct arena *arena;
    bool names_resources; /* Otherwise a message names only their kind, and fits many orders. */
    uint32_t kinds;       /* One bit for each. */
    struct hazard *first;
};

/* Adds a hazard. Omits the message if it is a duplicate, or if its kind has more messages than a
 * report can show (QO_HAZARD_REASONS_MAX). */
void hazards_add(struct hazards *hazards, enum hazard_kind kind, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Returns a single hazard. */
const struct hazard *hazard_new(struct arena *arena, enum hazard_kind kind, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Compares two values of `keep` or `forget`, where 0 means forever. */
bool period_is_shorter(int64_t period_us, int64_t before_us);

/* Adds the hazards that the upload of `to`, the linked successor of `from`, has for any existing
 * order. */
void hazards_of_upload(struct hazards *hazards, const struct machine *from,
                       const struct machine *to);

/* Adds the harmful flaws of a definition. `place` precedes the number of their line. */
void hazards_of_source(struct hazards *hazards, struct bytes place,
                       const struct machine_findings *findings);

/* An order before or after a change. */
struct order_side {
    const struct machine *machine;
    uint16_t state;
    struct bytes attributes;
};

/* Adds the values that are dropped or replaced. Returns the number of those that are kept. */
uint32_t hazards_of_values(struct hazards *hazards, struct order_side before,
                           struct order_side after);

/* Adds the resources that are released or newly held. Returns the units that the order needs in
 * addition, in `scratch`. */
struct machine_uses hazards_of_stock(struct hazards *hazards, struct order_side before,
                                     struct order_side after, struct arena *scratch);

/* Adds that a timeout of the order's state fires at once. */
void hazards_add_timeout(struct hazards *hazards, struct order_side after, uint32_t timeout);

#endif
