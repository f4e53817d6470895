/*
 * catalog: a local copy of the cluster's definitions, to which files can be added on trial. It is a
 * node's registry, so it accepts and refuses the same files as the cluster.
 *
 * Thread: main. Memory: machines are valid until catalog_close().
 */
#ifndef CTL_VERSIONS_CATALOG_H
#define CTL_VERSIONS_CATALOG_H

#include "ctl.h"
#include "machine/machine.h"
#include "store/registry.h"

struct catalog {
    struct ctl *ctl;
    struct registry *registry;
    uint32_t stored;           /* The definitions from this number on come from files. */
    struct qo_result *failure; /* The request on which catalog_open() has failed, or NULL. */
};

/* Fetches all versions of the machine `only`, or of all machines if it is NULL. Returns false if
 * that fails. Close the catalog in both cases. */
bool catalog_open(struct catalog *catalog, struct ctl *ctl, const char *only);
/* Prints why catalog_open() has failed, and returns the exit status. */
int catalog_report_failure(const struct catalog *catalog);
void catalog_close(struct catalog *catalog);

/* Adds a compiled file, unless the catalog has it. Returns false if the cluster would refuse it. */
bool catalog_add(struct catalog *catalog, const struct machine *machine, struct bytes source,
                 struct machine_error *error_out);

/* Return the latest version of a machine, with or without the files; or NULL. */
const struct machine *catalog_latest(const struct catalog *catalog, struct bytes name);
const struct machine *catalog_latest_stored(const struct catalog *catalog, struct bytes name);

/* Like catalog_open() for all machines, but prints a failure. Returns the exit status. */
int catalog_open_all(struct catalog *catalog, struct ctl *ctl);

/* Limits a request for order.list to the live states of `newest` and all earlier versions, if a
 * filter has room for them. `newest` may be NULL. */
void catalog_select_live_states(struct qo_request *list, const struct machine *newest);

#endif
