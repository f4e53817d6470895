/*
 * personal: the attributes that order.forget erases. An attribute is personal if any version of its
 * machine marks it so.
 *
 * Thread: any. Memory: the names point into definitions, which are never freed while the store is
 * open. The arrays are in the caller's arena.
 */
#ifndef APPLY_PERSONAL_H
#define APPLY_PERSONAL_H

#include <stdbool.h>
#include <stdint.h>

#include "common/arena.h"
#include "common/bytes.h"
#include "store/registry.h"

struct personal {
    uint32_t count;      /* At most QO_DECLARED_ATTRIBUTES_MAX. */
    struct bytes *names; /* Sorted. */
    bool *found;         /* For each name: an order or one of its events has had a value. */
};

/* Lists the personal attributes of a machine. None is marked as found. */
struct personal personal_list(const struct registry *registry, enum registry_view view,
                              uint16_t machine, struct arena *arena);
bool personal_has(const struct personal *personal, struct bytes name);
/* Marks the personal attributes that have a value in the encoded list (common/attributes.h). */
void personal_find(struct personal *personal, struct bytes attributes);
/* Adds the names and marks of `more` to `sum`, which may be all zero. Both must be of one
 * machine. */
void personal_merge(struct personal *sum, const struct personal *more, struct arena *arena);

/* Reports whether all versions up to `latest`, and the next version `machine`, have at most
 * QO_DECLARED_ATTRIBUTES_MAX names of personal attributes. The event `@forget` lists them all. */
bool personal_fits(const struct registry *registry, const struct definition *latest,
                   const struct machine *machine);

#endif
