/*
 * routes: the routes of a gateway with --owners, which faces the internet.
 *
 * It is closed by default. A route exists only if it is in this table, a parameter only if the
 * route opens it, and a key of an answer only if answers.c lists it. The nodes decide which orders
 * and attributes an owner sees (src/decisions/0025-owners.md).
 *
 * Thread: any; the table is constant.
 */
#ifndef GATE_OWNERS_ROUTES_H
#define GATE_OWNERS_ROUTES_H

#include "http/route.h"

/* The last route has no path. */
extern const struct route owner_routes[];

#endif
