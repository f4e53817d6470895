/*
 * mirror: a local copy of those parts of the cluster on which some commands depend.
 *
 * The copy is a rehearsal (rehearsal/rehearsal.h), and starts empty. The caller names the orders,
 * unique values and resources that it needs, and mirror_fetch() reads them together. Each is read
 * only once, so the changes that the caller's commands make in the rehearsal remain. The mirror
 * only reads from the cluster.
 *
 * Thread: main. Memory: grows with the number of orders, values and resources that were named.
 */
#ifndef CTL_FILES_MIRROR_H
#define CTL_FILES_MIRROR_H

#include <jansson.h>

#include "ctl.h"
#include "machine/rules.h"
#include "rehearsal/rehearsal.h"
#include "tools/seen.h"

struct mirror {
    struct ctl *ctl;
    struct rehearsal *rehearsal;
    /* The reason why the copy is incomplete, as a JSON string. Once it is set, nothing more is
     * read, and the rehearsal must not be used. */
    json_t *problem;
    int status; /* Not EXIT_OK if a read got no answer. The error is printed, `problem` is set. */

    /* The other members are private. */
    struct seen named;     /* Keys of all machines, orders, values and resources that were named. */
    struct seen copied;    /* Ids of copied orders. */
    json_t *machines;      /* The cluster's answer to machine.list. */
    json_t *wanted_ids;    /* A list. */
    json_t *wanted_values; /* A list of parameters for order.list. */
    json_t *wanted_names;  /* A list of names for each kind of resources. */
    /* By `kind/name`: the number of units that are held by orders outside the copy. */
    json_t *held_outside;
    /* By `kind/name`: the first holder of a resource that has several. The cluster does not name
     * the others. */
    json_t *first_holders;
};

/* Sets `problem` if the rehearsal cannot be opened. The client must be open. */
void mirror_open(struct mirror *mirror, struct ctl *ctl);
void mirror_close(struct mirror *mirror);

/* Copies all versions of a machine at once. Returns the version, or the latest one for 0. Returns
 * NULL if it does not exist, or after a problem. */
const struct machine *mirror_machine(struct mirror *mirror, struct bytes name, uint32_t version);

/* Notes that the cluster has no order with this id, which saves a read. */
void mirror_skip_order(struct mirror *mirror, struct bytes id);
void mirror_want_order(struct mirror *mirror, struct bytes id);
/* Wants the orders that have the same unique values as an order with these attributes. */
void mirror_want_uniques(struct mirror *mirror, const struct machine *machine,
                         struct bytes attributes);
void mirror_want_resources(struct mirror *mirror, const struct machine *machine,
                           struct machine_uses uses);

/* Copies everything that is wanted. Returns true if orders were added, which may refer to further
 * orders and resources. */
bool mirror_fetch(struct mirror *mirror);

/* Reports whether the cluster would also name `holder` as the first holder of `resource`, which has
 * the form `kind/name`. */
bool mirror_knows_holder(const struct mirror *mirror, struct bytes resource, struct bytes holder);

#endif
