/*
 * origins: decides which web pages may send requests.
 *
 * A browser sends the origin of the page in the header `Origin`; other programs do not send it. The
 * gateway allows its own page and the origins given with --allow-origin. A page is its own if the
 * browser reports that, or if the origin has the name in the header `Host`, which hosts.h checks.
 *
 * Thread: any.
 */
#ifndef GATE_HTTP_ORIGINS_H
#define GATE_HTTP_ORIGINS_H

#include <microhttpd.h>

#include "gate.h"

/* Sets gate->own_origin. */
void origin_set_own(struct gate *gate);

/* Reports whether a request is allowed. `origin` is its header `Origin`, or NULL if it has none. */
bool origin_allowed(const struct gate *gate, struct MHD_Connection *connection, const char *origin);

/* Reports whether --allow-origin names the origin. */
bool origin_is_listed(const struct gate *gate, const char *origin);

/* Reports whether the client uses HTTPS, to the gateway or to a proxy in front of it. */
bool origin_uses_https(const struct gate *gate, struct MHD_Connection *connection);

/* Reports whether `text` is an origin as browsers send it: scheme://host[:port]. */
bool origin_is_valid(const char *text);

#endif
