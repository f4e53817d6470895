/*
 * values: chooses the values that a search sends for an attribute.
 *
 * An attribute under `accepts` is also omitted, and sent as nil. If its value can influence a
 * decision or a `never` rule, an attribute gets:
 *   - the values that the flows send for an attribute of this name;
 *   - all values of an enum or a boolean; the numbers -1, 0 and 1; a past time;
 *   - the constants and the order's other values in the conditions, bounds and rules that name it,
 *     and in formulas that subtract or compare. Numbers are also tried plus and minus 1, and times
 *     plus and minus a second, or a duration in the condition;
 *   - the same for each attribute that it reaches through `set` and `with`, in any machine.
 *     This includes the conditions of `create`, and their operands that the same effect brings;
 *   - for an integer alone on one side of a comparison, as in `amount = net + tax`: the result of
 *     the other side, plus and minus 1;
 *   - for a list, counts or amounts: one item with such a string or number. Counts and amounts also
 *     get one unit of each name in the order, and one more than the counts they are compared with;
 *   - one unit of each resource that a flow has `put`, if it names resources and no flow sends it;
 *   - an unused value such as `code-1`, if it is `unique` or has too few other values.
 *
 * Thread: main. Memory: everything is in the arena that each call is given.
 */
#ifndef CTL_EXPLORE_VALUES_H
#define CTL_EXPLORE_VALUES_H

#include "flows/explore/samples.h"
#include "rehearsal/situation.h"

/* A list without duplicates. A zeroed struct is empty. */
struct values {
    struct attribute *list; /* The names are not set. */
    uint32_t count, capacity;
};

struct value_condition {
    const struct value_condition *next;
    struct bytes code;
};

/* The sources of the values of one attribute. */
struct value_sources {
    const struct machine *machine;
    uint16_t attribute;
    struct values constants;
    struct values delays;  /* For a timestamp: integers that are added to the present time. */
    struct values offsets; /* The same, but added to the order's related times. */
    const struct value_condition *conditions; /* The conditions and rules that read the value. */
    bool has_samples;
    bool is_compared;                            /* A condition or a rule reads the value. */
    bool has_id;                                 /* The order's id is a value. */
    bool is_related[QO_DECLARED_ATTRIBUTES_MAX]; /* The order's value of this attribute is one. */
    /* Unless it is NULL, `is_related` means the attributes of all orders of this machine. */
    const struct machine *related_machine;
    /* A list of indirect sources. Their values may all be refused, so they are sent in addition to
     * a made-up value. */
    struct value_sources *next;
};

/* Returns the sources from the flows, the type and the bounds of the attribute. */
struct value_sources values_find_sources(const struct machine *machine, uint16_t attribute,
                                         const struct samples *samples, struct arena *arena);
/* Adds the operands of a condition, if it names the attribute. */
void values_add_condition(struct value_sources *sources, struct bytes code,
                          const struct samples *samples, struct arena *arena);
/* Adds the operands of a formula in `set` or `with` that reads the attribute. */
void values_add_formula(struct value_sources *sources, struct bytes code,
                        const struct samples *samples, struct arena *arena);

/* An attribute that a sent value reaches through `set` and `with`. */
struct value_target {
    const struct machine *machine;
    uint16_t attribute;
    bool is_remote;                           /* It belongs to another order. */
    const struct value_condition *conditions; /* The conditions and rules that read it. */
};
/* Adds the limits of the target, and the operands of its conditions. */
void values_add_target(struct value_sources *sources, const struct value_target *target,
                       const struct samples *samples, struct arena *arena);

/* Returns the values for one order. The list is not empty, and does not have nil. */
struct values values_for_order(const struct value_sources *sources,
                               const struct situation *situation,
                               const struct situation_order *order, struct arena *arena);

#endif
