/*
 * search: the state of a search for a plan, and the machine's decisions about its steps. A plan is
 * a creation and the events that bring an imported order into its state (plan.h). A step
 * *brings* an attribute if its request contains the attribute.
 *
 * Thread: main.
 */
#ifndef CTL_FILES_SEARCH_H
#define CTL_FILES_SEARCH_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "common/arena.h"
#include "common/attributes.h"
#include "common/bytes.h"
#include "files/plan.h"
#include "machine/machine.h"

struct node; /* plan.c */

struct search {
    const struct machine *machine;
    json_t *attributes;
    struct attribute_set known; /* Attributes that the imported order has. */
    struct attribute_set set;   /* Not in `known`, but set by the machine at creation. */
    /* Attributes that the imported order has, but that a request to create an order must not
     * contain. The machine's rules may still set them at creation. */
    struct attribute_set unaccepted;
    struct buf values; /* Values of attributes as MessagePack, one after the other. */
    struct {
        size_t start, size;
        enum value_type type;
    } spans[QO_DECLARED_ATTRIBUTES_MAX]; /* The position of each attribute's value in `values`. */
    struct buf held, brought, scratch;
    /* The attributes of the order after the steps that search_walk() has decided. An attribute that
     * a step has brought has its value from the imported order. Rules of the machine have set the
     * values of all other attributes. */
    struct buf walked;
    struct arena arena; /* Temporary memory for one call of the machine. */
    struct node *nodes;
    uint32_t count;
    bool may_miss; /* A plan may use attributes that the imported order does not have. */
};

/* -- Sets ------------------------------------------------------------------------------------ */

static inline struct attribute_set
attributes_without(const struct attribute_set *set, const struct attribute_set *other)
{
    struct attribute_set result;
    for (size_t i = 0; i < sizeof set->bits / sizeof set->bits[0]; i++) {
        result.bits[i] = set->bits[i] & ~other->bits[i];
    }
    return result;
}

static inline struct attribute_set
attributes_union(const struct attribute_set *a, const struct attribute_set *b)
{
    struct attribute_set result;
    for (size_t i = 0; i < sizeof a->bits / sizeof a->bits[0]; i++) {
        result.bits[i] = a->bits[i] | b->bits[i];
    }
    return result;
}

static inline uint32_t
count_set(const struct attribute_set *set)
{
    uint32_t size = 0;
    for (size_t i = 0; i < sizeof set->bits / sizeof set->bits[0]; i++) {
        size += (uint32_t)__builtin_popcountll(set->bits[i]);
    }
    return size;
}

static inline bool
sets_are_equal(const struct attribute_set *a, const struct attribute_set *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

/* -- Decisions ------------------------------------------------------------------------------- */

/* Stores the imported order's values in `values`, and adds its attributes to the set `known`. */
void search_put_known(struct search *search);
/* Invents a valid value for each attribute that the imported order does not have, and lets the
 * search use these attributes. */
void search_put_missing(struct search *search);
/* Encodes the attributes in `set` with their values as a list (common/attributes.h) in `out`.
 * Returns the list, which is valid until `out` changes. */
struct bytes search_make_list(const struct search *search, const struct attribute_set *set,
                              struct buf *out);
/* Asks the machine for the result of a creation, or of an event. For an event, the order is in
 * `state` and has the attributes `held`. The request has the attributes `brings`. */
enum qo_error search_decide(struct search *search, uint16_t state, int32_t event,
                            const struct attribute_set *held, const struct attribute_set *brings,
                            struct machine_step *step, struct machine_refusal *refusal);
/* Asks the machine for the result of the next step of a plan. The order is in the state `step->to`
 * and has the attributes `search->walked`. Adds the attributes that the step brings to `brought`,
 * and updates `walked`. */
enum qo_error search_walk(struct search *search, const struct plan_step *next,
                          struct attribute_set *brought, struct machine_step *step,
                          struct machine_refusal *refusal);
/* Stores the values of the attributes that the machine's rules have set at creation and that the
 * imported order does not have. The conditions of later events may depend on these values. */
void search_put_set(struct search *search, const struct machine_step *created,
                    const struct attribute_set *brought);
/* Compares the list `attributes` with the imported order. Adds each attribute that has the same
 * value in both to the set `equal`. */
void search_add_equal(const struct search *search, struct bytes attributes,
                      struct attribute_set *equal);
/* Asks the machine for the result of creating an order with the attributes `brings`. Attributes
 * that the creation does not accept move from `brings` to `search->unaccepted`. */
enum qo_error search_create(struct search *search, struct attribute_set *brings,
                            struct machine_step *step, struct machine_refusal *refusal);

#endif
