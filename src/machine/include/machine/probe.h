/*
 * probe: conditions from outside a definition, and the facts that a search through the orders of a
 * machine needs (tools/ctl/flows/explore). A node does not use this module.
 *
 * Words    code: a compiled expression. A *way* is explained in machine/outline.h.
 * Thread   any; pure.
 */
#ifndef MACHINE_PROBE_H
#define MACHINE_PROBE_H

#include "common/arena.h"
#include "common/attributes.h"
#include "machine/machine.h"

/* Compiles a condition on the attributes of the machine, as under `when`. Returns code in the
 * arena, or BYTES_NONE and fills `error_out`. */
struct bytes probe_compile(const struct machine *machine, struct bytes text, struct arena *arena,
                           struct machine_error *error_out);
/* Reports whether the condition holds for the order in `command`, of which it reads `id`, `held`,
 * `now` and `arena`. A condition that cannot be computed is false. */
bool probe_holds(const struct machine *machine, struct bytes code,
                 const struct machine_command *command);

/* Whether the type of the attribute allows the value, which must not be nil. */
bool probe_fits(const struct machine *machine, uint16_t attribute, const struct attribute *value);

/* The operands of an expression. */
struct probe_terms {
    bool reads[QO_DECLARED_ATTRIBUTES_MAX]; /* By attribute: the expression uses its value. */
    bool tests[QO_DECLARED_ATTRIBUTES_MAX]; /* By attribute: it is compared with nil. */
    bool has_id, has_actor;
    bool only_adds;     /* It has no operators except + and -. */
    bool has_threshold; /* It subtracts or compares, also by min() or max(). */
    uint32_t reads_count, nows_count;
};
/* Unless `constants` is NULL, appends each number and string in the code to it, as MessagePack. */
struct probe_terms probe_terms(struct bytes code, struct buf *constants);

struct probe_way {
    uint16_t rule;     /* As in struct machine_step. */
    struct bytes when; /* The code of the condition; may be empty. */
    struct bytes when_text;
    bool has_effects;
    bool reads_actor; /* In its condition, in `set` or in `with`. */
};
struct probe_way probe_way(const struct machine *machine, uint32_t way);
/* Returns the code of the condition of an entry of `create`; may be empty. */
struct bytes probe_creation_when(const struct machine *machine, uint32_t creation);
/* Whether any expression of the definition reads `actor`. */
bool probe_reads_actor(const struct machine *machine);

/* An item of `set`, or of `with` in an effect. */
struct probe_assignment {
    struct bytes target; /* The name of the attribute that gets the value. */
    struct bytes code;
    struct bytes event, machine; /* For `with`, one has data: the effect's event or new order. */
};
typedef void probe_assignment_fn(void *context, const struct probe_assignment *assignment);
void probe_each_assignment(const struct machine *machine, probe_assignment_fn *each, void *context);

/* Returns `code` with `formula` in place of the attribute's value, in the arena. Returns BYTES_NONE
 * if the result has too many operands. */
struct bytes probe_substitute(struct bytes code, uint16_t attribute, struct bytes formula,
                              struct arena *arena);
/* Computes each integer with which the code compares the attribute alone, such as `net + tax` in
 * `amount = net + tax`, and appends it to `out` as MessagePack. Omits formulas that read the
 * attribute or `now`. Reads `command` as probe_holds() does. */
void probe_compared_integers(const struct machine *machine, struct bytes code, uint16_t attribute,
                             const struct machine_command *command, struct buf *out);

/* A *clock* is a comparison that reads `now`. */
struct probe_clock {
    struct bytes operands; /* The code of the left operand, and then that of the right one. */
    size_t left_size;      /* 0 for `x in [1, 2]`. */
};
typedef void probe_clock_fn(void *context, struct probe_clock clock);
void probe_each_clock(struct bytes code, probe_clock_fn *each, void *context);
/* Reports whether time moves two operands in one direction, unlike the hour of the day. */
bool probe_clock_is_steady(struct probe_clock clock);

enum probe_side { PROBE_NO_SIDE, PROBE_LESS, PROBE_EQUAL, PROBE_GREATER };
struct probe_turn {
    enum probe_side side; /* The left operand, compared with the right one. */
    int64_t after_us;     /* Until `side` changes, in whole milliseconds; 0 if it never does. */
};
/* Examines a steady clock. Reads `command` as probe_holds() does. */
struct probe_turn probe_next_turn(const struct machine *machine, struct probe_clock clock,
                                  const struct machine_command *command);

struct probe_order {
    const struct machine *machine;
    struct bytes id, attributes;
    uint16_t state;
};
/* Returns false only if no events for these orders can end the live order `orders[subject]`,
 * whatever their values and times are. Each examined way costs 1 of `*budget`. If that is used up,
 * the result is true. */
bool probe_may_end(const struct probe_order *orders, uint32_t count, uint32_t subject, int64_t now,
                   int64_t *budget);

/* How much of an attribute can influence the result of a command. */
enum probe_weight { PROBE_NOTHING, PROBE_PRESENCE, PROBE_VALUE };
struct probe_weights {
    enum probe_weight of[QO_DECLARED_ATTRIBUTES_MAX];
    /* For a timestamp: how long its age matters, such as 3 days for `paid_at + 3d`. */
    int64_t age_us[QO_DECLARED_ATTRIBUTES_MAX];
};
/* Raises the weights of the attributes in an expression. */
void probe_weigh_code(struct bytes code, struct probe_weights *weights);
/* Raises the weights of all attributes that influence the machine's decisions, or that are used to
 * compute an attribute with a weight. Two limits are disregarded: the size of an order, and the
 * overflow of a counter that only the definition changes, by adding constants. */
void probe_weigh_machine(const struct machine *machine, struct probe_weights *weights);
/* Removes the weights of sums, such as `tips: tips + tip`, that decide nothing until they overflow.
 * Returns false if there are none. */
bool probe_ignore_sums(const struct machine *machine, struct probe_weights *weights);

#endif
