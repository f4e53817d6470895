/*
 * mirror: a local copy of the part of the cluster's data that a dry run needs.
 *
 * The copy is a *rehearsal*: a temporary store in which this process executes commands as a node
 * would (rehearsal/rehearsal.h). It starts empty. The caller requests orders, values of unique
 * attributes, and resources with the mirror_want_*() functions, and mirror_fetch() reads them
 * together. No item is fetched twice, so a later fetch never overwrites the changes that the
 * caller's commands have made. The mirror never writes to the cluster.
 *
 * Thread: main. Memory: grows with the number of requested orders, values and resources.
 */
#ifndef CTL_FILES_MIRROR_H
#define CTL_FILES_MIRROR_H

#include <jansson.h>

#include "ctl.h"
#include "machine/rules.h"
#include "rehearsal/rehearsal.h"
#include "tables/seen.h"

struct mirror {
    struct ctl *ctl;
    struct rehearsal *rehearsal;
    /* The reason why the copy is incomplete, as a JSON string. Once it is set, nothing more is
     * read, and the rehearsal must not be used. */
    json_t *problem;
    /* An exit status other than EXIT_OK if a read got no answer. The error has then been printed,
     * and `problem` is set. */
    int status;

    /* The other members are private. */
    uint32_t level;        /* The level of the rehearsal. */
    struct seen named;     /* Keys of all requested machines, orders, values and resources. */
    struct seen copied;    /* Ids of copied orders. */
    json_t *machines;      /* The cluster's answer to machine.list. */
    json_t *wanted_ids;    /* A list of order ids for the next mirror_fetch(). */
    json_t *wanted_values; /* A list of parameters for order.list. */
    json_t *wanted_names;  /* Maps each kind of resource to a list of names. */
    /* Maps `kind/name` to the number of units that are held by orders outside the copy. */
    json_t *held_outside;
    /* Maps `kind/name` to the first holder, for resources that several orders hold. The cluster
     * reports only the first holder of a resource. */
    json_t *first_holders;
};

/* Sets `problem` if the rehearsal cannot be opened. `ctl->client` must already be open.
 * `level` is the cluster's level. */
void mirror_open(struct mirror *mirror, struct ctl *ctl, uint32_t level);
void mirror_close(struct mirror *mirror);

/* Returns a version of a machine, or the latest version if `version` is 0. The first call for a
 * machine immediately copies all its versions. Returns NULL if the version does not exist, or if
 * `problem` is set. */
const struct machine *mirror_machine(struct mirror *mirror, struct bytes name, uint32_t version);

/* Tells the mirror that the cluster has no order with this id, so that it does not try to read
 * one. */
void mirror_skip_order(struct mirror *mirror, struct bytes id);
void mirror_want_order(struct mirror *mirror, struct bytes id);
/* Requests the orders that have the same unique values as an order with these attributes. */
void mirror_want_uniques(struct mirror *mirror, const struct machine *machine,
                         struct bytes attributes);
void mirror_want_resources(struct mirror *mirror, const struct machine *machine,
                           struct machine_uses uses);

/* Copies everything that has been requested. Returns true if orders were added to the copy. These
 * may refer to further orders and resources, which the caller can request next. */
bool mirror_fetch(struct mirror *mirror);

/* Call this when the rehearsal has refused a command because the order `holder` holds `resource`,
 * which has the form `kind/name`. Returns whether the cluster's error would name the same holder.
 * This is not certain if several orders hold the resource, because the mirror knows only the
 * first. */
bool mirror_knows_holder(const struct mirror *mirror, struct bytes resource, struct bytes holder);

#endif
