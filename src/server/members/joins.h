/*
 * joins: brings a new member into the cluster.
 *
 *   1. `quorderd join` sends member.join (join.h). The leader adds the member as a spare, which has
 *      no vote and receives no entries.
 *   2. The member copies the state of another member (rebuild/rebuild.h) and restarts with it.
 *   3. The member asks the leader for its role (join_role.h) with a message PARCEL_JOIN, whose body
 *      is the role as one byte. It repeats the message until it has that role. The leader first
 *      makes it a standby, which replicates without a vote, and then, if requested, a voter.
 *
 * Thread: loop.
 */
#ifndef SERVER_MEMBERS_JOINS_H
#define SERVER_MEMBERS_JOINS_H

#include "node.h"

struct joins;
struct joins *joins_open(struct node *node);

void joins_parcel(struct node *node, uint32_t from, struct bytes body);
void joins_tick(struct node *node, int64_t now_us);

#endif
