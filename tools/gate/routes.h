/* routes: the table of all HTTP routes of the gateway. Thread: any; the table is constant. */
#ifndef GATE_ROUTES_H
#define GATE_ROUTES_H

#include "http/route.h"

extern const struct route routes[]; /* Ends with an entry whose `path` is NULL. */

#endif
