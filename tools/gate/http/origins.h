/*
 * origins: decides which web pages may send requests.
 *
 * A browser sends the origin of the page in the header `Origin`; other programs do not send it. The
 * gateway allows its own page and the origins given with --allow-origin. The origin of its own page
 * is derived from --listen. It is not taken from the header `Host`, because an attacker could
 * choose that header.
 *
 * Thread: any.
 */
#ifndef GATE_HTTP_ORIGINS_H
#define GATE_HTTP_ORIGINS_H

#include "gate.h"

/* Sets gate->own_origin. */
void origin_set_own(struct gate *gate);

/* Reports whether a request is allowed. `origin` is its header `Origin`, or NULL if it has none. */
bool origin_allowed(const struct gate *gate, const char *origin);

/* Reports whether `text` is an origin as browsers send it: http(s)://host[:port]. */
bool origin_is_valid(const char *text);

#endif
