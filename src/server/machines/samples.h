/*
 * samples: for each attribute and each kind of change to it, the value of one order before and
 * after its migration. Plans end up in the logs of CI, where no erasure reaches them, so a sample
 * never has a personal value.
 *
 * Thread: reader. A zeroed struct is empty.
 */
#ifndef SERVER_MACHINES_SAMPLES_H
#define SERVER_MACHINES_SAMPLES_H

#include "apply/migration.h"
#include "common/arena.h"

struct samples {
    struct sample {
        const char *change;
        struct bytes attribute;
    } seen[QO_PLAN_SAMPLES_MAX];
    uint32_t count;
    struct buf encoded;
    struct arena names;
};

/* Adds the changes of an order that no earlier order has had, up to QO_PLAN_SAMPLES_MAX. */
void plan_samples_add(struct samples *samples, const struct migration_input *input,
                      const struct migration *migration);
/* Appends the protocol's list `samples`. */
void plan_samples_put(struct buf *out, const struct samples *samples);
void plan_samples_free(struct samples *samples);

#endif
