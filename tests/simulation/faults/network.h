/*
 * network: messages between members. Each direction between two members has its own faults.
 * Thread: the simulator has only one.
 */
#ifndef SIMULATION_NETWORK_H
#define SIMULATION_NETWORK_H

#include <raft.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "links/transport.h"
#include "member.h"

struct way {
    bool cut; /* Nothing arrives, including messages already in flight. */
    uint32_t loss_permille, repeat_permille;
    int64_t delay_us_min, delay_us_max; /* Different delays reorder messages. */
};

/* ways[from][to], by the ids of the sender and the receiver. */
extern struct way ways[MEMBERS_MAX + 1][MEMBERS_MAX + 1];

/* While `lost` is true, the network drops requests for votes, but delivers requests for pre-votes.
 * So the term rises although no leader is elected. */
void network_lose_votes(bool lost);

/* Returns how many AppendEntries messages without entries the members have sent. */
uint64_t network_heartbeats(void);

/* Breaks and replaces all links, which fails the forwarded requests whose parcels were lost. From
 * now on, parcels arrive in sequence as on a real link, and links no longer break at random. */
void network_renew_links(void);

/* Returns the transport of member `id` (links/transport.h), which stays the same when the member
 * restarts. */
const struct transport *network_transport(unsigned id);

/* Call it when member `id` starts. No message arrives until the member calls start() of its
 * transport. */
void network_begin(unsigned id);

/* Call it when member `id` has ended. Calls network_hint() with a probability of 70 % for each
 * member whose connection to `id` is not cut. */
void network_gone(unsigned id);
/* Reports to member `to` that `id` has ended, whether or not that is true. */
void network_hint(unsigned to, unsigned id);

#endif
