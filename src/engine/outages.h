/*
 * outages: measures whether writes commit, and lets timeouts fire only up to a time when they did.
 *
 * Every QO_TIMER_SCAN_MS, a leader that accepts writes starts a *probe*. It succeeds once a
 * majority has confirmed the leader, as for a linearizable read, and the leader has executed every
 * entry that was in its log at the start. It also succeeds once a later entry is executed, and
 * writes one only if the confirmation is late. Anything that stops writes also stops probes.
 * grace.h turns the gaps between successful probes into grace periods.
 *
 * The next leader needs the time of the last probe. So every QO_OUTAGE_TELL_MS, each member sends
 * the latest state that it knows to the others, and saves it (grace_format.h). A lost parcel or
 * file only makes an outage seem longer. Without a file, it counts from the store's last entry.
 *
 * Thread: loop.
 */
#ifndef ENGINE_OUTAGES_H
#define ENGINE_OUTAGES_H

#include "engine/engine.h"

struct outages *outages_open(const struct engine *engine);
void outages_tick(struct engine *engine);
/* Continues the probe. Called at the end of each turn. */
void outages_turn(struct engine *engine);
/* Sends the state to a member. Called for each new link: that member may lead a moment later. */
void outages_send(struct engine *engine, uint32_t member);
void outages_receive(struct engine *engine, struct bytes parcel);

#endif
