/*
 * machines: HTTP handlers for state machines, and a cache of their compiled definitions.
 *
 * A version of a machine never changes, so its compiled definition stays in the cache. A cluster
 * has at most QO_DEFINITIONS_MAX definitions. If a definition uses features that are newer than
 * this gateway, it has no compiled form, and only its source is available.
 *
 * Thread: any. Functions that take a `struct exchange` run on the thread of that HTTP request.
 */
#ifndef GATE_MACHINES_H
#define GATE_MACHINES_H

#include <jansson.h>
#include <stdbool.h>

#include "http/exchange.h"
#include "http/params.h"
#include "machine/machine.h"

struct machines;

struct machines *machines_new(void);
void machines_free(struct machines *machines);

/* Returns the compiled definition of a machine.get result, or NULL if this gateway is too old for
 * it. The definition is valid as long as `machines`. */
const struct machine *machines_open(struct machines *machines, const struct qo_result *result);

/* Returns a definition that machines_open() has returned before, or NULL. */
const struct machine *machines_find(struct machines *machines, const char *checksum);

/* Caches the summary (versions.h) of a machine under the checksum of its latest version. */
void machines_keep_summary(struct machines *machines, const char *checksum, const json_t *summary);
/* Returns a copy of the cached summary, which the caller releases, or NULL. */
json_t *machines_find_summary(struct machines *machines, const char *checksum);

/* Asks the cluster for the definition of the machine that the HTTP request names. Calls `then`
 * when the result has arrived. */
enum MHD_Result machines_call(struct exchange *exchange, exchange_fn then);

/* The query parameters `match`, `value`, `at_least` and `below` contain values of attributes, as
 * strings. Converts them to the types that the machine declares for these attributes. Before this
 * call, machines_call() must have read the machine's definition. The types of renamed and removed
 * attributes come from the cached summary (versions.h). Values of unknown attributes stay strings;
 * the cluster rejects them. */
bool machines_convert_values(struct exchange *exchange, struct param_error *error_out);
/* Reports whether `match` or `attribute` names an attribute that this definition does not have. */
bool machines_has_unknown_names(struct exchange *exchange);

/* Returns an attribute as the outline describes it. */
json_t *machine_describe_attribute(const struct machine *machine, uint16_t index);

enum MHD_Result machine_get(struct exchange *exchange);
enum MHD_Result machine_picture(struct exchange *exchange);

#endif
