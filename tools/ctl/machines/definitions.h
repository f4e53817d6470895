/*
 * definitions: reads and checks the definitions of machines in users' files.
 *
 * Thread: main.
 */
#ifndef CTL_MACHINES_DEFINITIONS_H
#define CTL_MACHINES_DEFINITIONS_H

#include <jansson.h>
#include <stdbool.h>

#include "common/bytes.h"
#include "machine/machine.h"

/* Reads a file, or standard input if `path` is "-", as UTF-8. `encoding` is the value of
 * --encoding, or NULL for UTF-8. Returns false after printing why the file is unreadable. */
bool definition_read(const char *path, const char *encoding, struct buf *out);

/* Compiles a definition and returns its machine, or NULL if the definition has errors. `others`
 * gives access to the machines that the cluster already has, which some warnings need (see
 * machine_check()). It may be NULL. */
struct machine *definition_open(struct bytes source, const struct machine_others *others,
                                struct machine_findings *findings_out);
/* The same, with this host's rules for its time zones (machine/zones.h). */
struct machine *definition_open_with_zones(struct bytes source, const struct machine_others *others,
                                           struct machine_findings *findings_out);

/* Prints errors and warnings as compilers do: `path:line:column: message`. */
void definition_print_findings(const char *path, const struct machine_findings *findings);
/* Returns the warnings as a list of objects with `line`, `column` and `why`. */
json_t *definition_warnings(const struct machine_findings *findings);

#endif
