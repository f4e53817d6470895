/*
 * parent: decides which trace a request continues, by W3C Trace Context.
 *
 * The flag `sampled` of a traceparent makes this gateway and the receivers of webhooks record
 * spans. On a gateway for owners, any client on the internet can set it. So such a gateway keeps
 * the flag only within GATE_OWNER_TRACES_PER_MINUTE, and otherwise continues the trace unsampled.
 *
 * Thread: that of the HTTP request.
 */
#ifndef GATE_TRACES_PARENT_H
#define GATE_TRACES_PARENT_H

#include "http/exchange.h"
#include "otlp.h"

/* Reports whether the header traceparent, with the value `text`, is not used as the parameter
 * `trace`. An invalid header never fails a request. It is still stored if nothing prevents that,
 * because programs use it for ids of their own. */
bool parent_header_is_ignored(const struct exchange *exchange, const char *text);

/* Sets the parameter `trace` of an owner's request from its traceparent, if that is valid. */
void parent_set_for_owner(struct exchange *exchange);

/* Returns the valid traceparent of a request, or NULL. The result may point to `copy`. Call it once
 * for a request, because it counts a sample. */
const char *parent_find(const struct exchange *exchange, char copy[TRACEPARENT_SIZE]);
/* `traceparent` must be valid. */
bool parent_is_sampled(const char *traceparent);

#endif
