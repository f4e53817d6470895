/*
 * waiting: knows the workers that wait for events on any member, for consumer.list.
 *
 * A worker waits on the node to which it is connected (leases.h). Each member
 * sends its waiting workers to the other members in a parcel of the kind PARCEL_WAITING: when they
 * change, and every second while there are any. The format:
 *
 *   (consumer:bytes8 actor:bytes16)*
 *
 * Thread: loop, except waiting_actors().
 */
#ifndef SERVER_CONSUMERS_WAITING_H
#define SERVER_CONSUMERS_WAITING_H

#include "node.h"
#include "wire/types.h"

struct waiting_workers;
struct waiting_workers *waiting_open(void);

void waiting_parcel(struct node *node, uint32_t from, struct bytes body);
void waiting_tick(struct node *node, int64_t now_us);

/* Returns the waiting workers of all members, in the format above. */
struct bytes waiting_collect(struct node *node, struct arena *arena);
/* Returns the sorted, distinct actors of one consumer in a result of waiting_collect(), up to
 * QO_CONSUMER_WAITING_MAX. Thread: any. */
struct wire_texts waiting_actors(struct bytes collected, struct bytes consumer,
                                 struct arena *arena);

#endif
