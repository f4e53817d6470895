/*
 * outages: measures how long the cluster could not write, and delays timeouts afterwards (grace.h).
 *
 * The log cannot show an outage, because a quiet cluster writes nothing either. Only a leader knows
 * that the cluster can write. So every QO_OUTAGE_TELL_MS, each member sends the latest state of a
 * leader that it knows to all others (PARCEL_OUTAGE), and saves it in DIRECTORY/writable:
 *
 *   state   term:le64 age_us:le64 left_us:le64 spent_us:le64
 *   file    CRC-32C:le32 wall_us:le64 state
 *
 * A member that was away thus learns that the others have continued. Lost parcels and a lost file
 * only make an outage seem longer, so the file is never synced. Without it, the outage counts from
 * the last entry in the store.
 *
 * Thread: loop; the file is written on a thread of libuv's pool.
 */
#ifndef SERVER_TIMEOUTS_OUTAGES_H
#define SERVER_TIMEOUTS_OUTAGES_H

#include "node.h"

/* Call it before the engine starts. Blocks on the disk. */
struct outages *outages_open(struct node *node);
/* Call it before engine_tick(), which would otherwise fire timeouts just after an outage. */
void outages_tick(struct node *node, int64_t now_us);
/* Sends the state to a member. Call it for each new link: that member may lead a moment later. */
void outages_tell(struct node *node, uint32_t member);
void outages_parcel(struct node *node, struct bytes body);

#endif
