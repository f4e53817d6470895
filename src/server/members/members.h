/*
 * members: changes of the cluster's members that operators ask for (member.change).
 *
 * A change is a goal, such as "member 3 is removed". The leader repeatedly compares the goal with
 * the current membership, and takes the next step towards the goal. So a client may repeat its
 * request, to this leader or the next one, and the result is the same.
 *
 * Only one change is in progress at a time. A request for a different change of the same member
 * cancels it. A request to remove another member also cancels it, unless it is itself a removal.
 * Requests for all other changes are rejected until it ends. A change lasts as long as a client
 * waits for it, and for another QO_MEMBERS_KEEP_MS in which the client may repeat its request. Up
 * to QO_MEMBERS_ASKERS_MAX requests may wait for the same change; each of them is answered. A node
 * can join (joins.h) while a change is in progress.
 *
 * Thread: loop.
 */
#ifndef SERVER_MEMBERS_MEMBERS_H
#define SERVER_MEMBERS_MEMBERS_H

#include "node.h"
#include "requests/request.h"

struct members;

struct members *members_open(struct node *node);

void members_tick(struct node *node, int64_t now_us);

/* Appends the pending change as a map for cluster.status. Returns false if there is none, or if
 * this node does not lead. */
bool members_describe_change(struct node *node, struct buf *out);

/* -- Also used by joins.c and status.c --------------------------------------------------------- */

/* These two functions return the member with this id or at this address, or NULL. */
const struct consensus_member_status *members_find(const struct consensus_status *status,
                                                   uint32_t id);
const struct consensus_member_status *members_find_at(const struct consensus_status *status,
                                                      const char *address);
/* Returns whether the store has recorded that this id was used, so that no other member gets it. If
 * not, proposes a command that records it; call again later. A member may be removed only after
 * this function has returned true for its id. */
bool members_id_is_stored(struct node *node, uint32_t id);
/* Returns false while the member abstains. A member that is being rebuilt abstains from voting
 * until it has caught up (consensus/members/abstention.h). It must not become a voter during that
 * time. An abstention ends only after a majority of the voters has confirmed the leader, and
 * members that abstain confirm nothing. So if two of four voters abstained, neither abstention
 * would ever end. */
bool members_may_vote(struct node *node, uint32_t id);
/* If the members cannot be changed, because the node is temporary or the cluster's level is too
 * low, rejects the request and returns true. */
bool members_reject_if_fixed(struct node *node, struct request *request);

#endif
