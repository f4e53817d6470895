/* versions: summarizes all versions of a machine. Thread: that of the HTTP request. */
#ifndef GATE_VERSIONS_H
#define GATE_VERSIONS_H

#include "http/exchange.h"

/* `exchange->result` must have the latest version. Reads the others one by one, but only for the
 * first request after each new version. Then sets `exchange->kept` to an object with these keys,
 * and calls `then`. If a call fails, responds with the error instead.
 *
 *   forms      the form (machine/match.h) of each attribute's index in any version, unless it is 0
 *   renames    see tools/renames.h
 *   old_names  see tools/old_names.h; absent if this gateway is too old for one of the versions */
enum MHD_Result versions_summarize(struct exchange *exchange, exchange_fn then);

#endif
