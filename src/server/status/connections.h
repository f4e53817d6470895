/*
 * connections: finds the busiest connections of the whole cluster, for cluster.connections and for
 * the warning `overloaded`.
 *
 * A request counts on the member to which its client is connected, even if that member forwards it.
 * Each member sends its QO_CONNECTIONS_LISTED_MAX busiest connections to the other
 * members every QO_REPORT_MS, as a PARCEL_CONNECTIONS. For each connection, the parcel has:
 *
 *   name:bytes8 principal:bytes8 address:bytes8 numbers:bytes8
 *
 * The numbers are le64, in the order of `number_offsets` in connections.c. A later release may
 * append numbers, and missing ones are 0. Thread: loop.
 */
#ifndef SERVER_STATUS_CONNECTIONS_H
#define SERVER_STATUS_CONNECTIONS_H

#include "node.h"
#include "requests/request.h"

struct connection_reports *connection_reports_open(void);

void connection_reports_parcel(struct node *node, uint32_t from, struct bytes body);
void connection_reports_tick(struct node *node, int64_t now_us);

/* Encodes `older_tools` of cluster.status into the empty buffer `out`, and returns it. Returns
 * BYTES_NONE if there are none, or the client may not see connections. */
struct bytes connections_older_tools(struct node *node, const struct request *request,
                                     struct buf *out);

#endif
