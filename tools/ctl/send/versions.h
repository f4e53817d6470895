/*
 * versions: all versions of one machine, linked (machine/lineage.h). A file has the names of the
 * latest version, but its orders and their events may have older ones.
 *
 * Thread: main.
 */
#ifndef CTL_SEND_VERSIONS_H
#define CTL_SEND_VERSIONS_H

#include "ctl.h"
#include "machine/lineage.h"
#include "tables/records.h"

struct versions {
    struct machine **list; /* From the version `first`, which can be any number. */
    uint32_t first, count;
    const struct machine *latest;
};

/* Returns an exit status. Call versions_free() in either case. */
int versions_fetch(struct versions *versions, struct ctl *ctl, const char *name);
void versions_free(struct versions *versions);

/* Returns the version of an order or an event, or NULL if it was stored after the fetch. */
const struct machine *versions_of(const struct versions *versions, json_t *object);
/* Reports whether `order`, which may be null, belongs to this machine. */
bool versions_own(const struct versions *versions, json_t *order);
/* Returns a new map with those attributes of a row that `machine` has, under its names. */
json_t *versions_translate(const struct versions *versions, const struct machine *machine,
                           json_t *attributes);
/* Like versions_translate(), for a request. Returns NULL after rejecting the row. */
struct qo_attributes *versions_attributes(const struct versions *versions,
                                          const struct machine *machine, struct record *record);
/* Returns the index that a state of any version has in the latest one, or -1. `name` may be NULL.
 */
int32_t versions_state(const struct versions *versions, const char *name);

#endif
