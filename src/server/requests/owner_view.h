/*
 * owner_view: limits a read with the parameter `owner` to the orders of this owner, and to the
 * attributes and events of its roles (machine/owners.h).
 *
 * The node does this, and not the gateway, because only the node has the order, the latest
 * definition and the principal's roles at the same moment.
 *
 * Thread: reader.
 */
#ifndef SERVER_REQUESTS_OWNER_VIEW_H
#define SERVER_REQUESTS_OWNER_VIEW_H

#include "requests/reading.h"

/* Returns the owner's roles that the client has in a machine. The machine need not exist. */
struct ownership owner_view_client_roles(const struct reading *reading, struct bytes machine);

/* Reports whether the request's `owner` owns the order, and sets `reading->ownership` for the
 * order and its events. */
bool owner_view_owns(struct reading *reading, struct bytes id, const struct order_record *record);

/* These functions remove everything that `reading->ownership` does not open. */
void owner_view_limit_order(const struct reading *reading, const struct order_record *record,
                            struct wire_order *order, struct arena *arena);
void owner_view_limit_event(const struct reading *reading, struct wire_event *event,
                            struct arena *arena);

/* Sets `owners` and `former_owners` of an event for a subscription, if it has any. */
void owner_view_add_owners(const struct reading *reading, const struct event_record *event,
                           struct wire_event *rendered, struct arena *arena);

#endif
