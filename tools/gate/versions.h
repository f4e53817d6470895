/* versions: summarizes all versions of a machine. Thread: that of the HTTP request. */
#ifndef GATE_VERSIONS_H
#define GATE_VERSIONS_H

#include "http/exchange.h"

/* `exchange->result` must have the latest version. Reads the others one by one, but only for the
 * first request after each new version. Then sets `exchange->kept` to an object with these keys,
 * and calls `then`. If a call fails, responds with the error instead.
 *
 *   forms      the form (machine/match.h) of each attribute's index in any version, unless it is 0
 *   types      the type (enum machine_type) to which a query's values for an attribute convert
 *   old_indexes, old_live_states   see the outline in schemas.txt
 *   renames    see tools/renames.h
 *   old_names  see tools/old_names.h; absent if this gateway is too old for one of the versions */
enum MHD_Result versions_summarize(struct exchange *exchange, exchange_fn then);

/* `exchange->result` must have the latest version. Reports whether there are earlier versions, and
 * neither the cache nor this request has summarized them. */
bool versions_are_unread(const struct exchange *exchange);

/* `exchange->result` must have the latest version. Returns its summary, which the caller releases,
 * or NULL if it is not cached. */
json_t *versions_find_summary(const struct exchange *exchange);

#endif
