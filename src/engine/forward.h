/*
 * forward: if only the leader can answer a request, passes the request to the leader and returns
 * the leader's answer. This file treats requests and answers as opaque bytes. They travel in
 * parcels, which are messages between members (consensus/parcels.h).
 *
 * Offers: a leader that is ready for requests regularly announces this to the other members with an
 * *offer*. The offer contains the leader's term and its monotonic clock. The members forward
 * requests to the sender of the offer with the highest term. Without an offer, requests fail with
 * `not_leader`. This happens if the leader has just started, or if it has no link to this member.
 *
 * No retries: a request is sent to one member, once. If the link breaks, or if a new leader has led
 * for QO_FORWARD_FORMER_MS, the answer is no longer expected. The request may have been executed,
 * so a write fails with `unknown_outcome`, and a read fails with `unavailable`. If a request cannot
 * be sent, it fails with `overloaded`.
 *
 * One hop: a request contains the term of the offer. Only the leader of that term accepts it. Any
 * other member returns an empty answer, which means that the request was not executed. The request
 * then fails with `unavailable`. A member that may have led that term before a restart does not
 * answer at all, because it may have executed the request.
 *
 * Deadline: a request contains its deadline by the leader's clock, so that a delayed request is not
 * executed after its client has given up. The follower computes this deadline from the clock in an
 * offer. When the offer arrives, this clock reading is already old by the offer's transit time. So
 * the computed deadline is early by the transit time, and never late. To lose little time, the
 * follower uses the offer with the shortest transit time in the last QO_FORWARD_CLOCK_MS.
 *
 * Order: requests are sent and accepted in the order of their arrival. The follower gives each
 * request an id. The leader accepts each id only once, even if a parcel arrives twice. Requests are
 * sent at the end of a loop iteration. Those whose client has disconnected or whose deadline has
 * passed by then are not sent.
 *
 * Cancelling: if the client of a read disconnects after the read was sent, the follower reports the
 * id to the leader, which drops the read without an answer. The leader also drops a member's reads
 * when the link to it breaks. Writes are never cancelled.
 *
 * Limits: QO_FORWARDS_MAX requests in flight, and QO_LINK_PARCELS_BYTES_MAX bytes of requests that
 * are not yet sent. Above that, requests fail with `overloaded`. If the link to a member is full,
 * at most one parcel of answers waits until the link has room.
 *
 * Parcels (integers are little-endian)
 *
 *   offer     term (u64), clock (u64, microseconds)
 *   requests  term (u64), then for each: id (u64), deadline (u64), message (u32 size and bytes)
 *   answers   for each: id (u64), answer (u32 size and bytes)
 *   cancels   for each: id (u64)
 *
 * The ids of a member's requests rise, also across its restarts.
 *
 * Thread: loop.
 */
#ifndef ENGINE_FORWARD_H
#define ENGINE_FORWARD_H

#include "engine/engine.h"

struct forward;

/* Starts forwarding. From now on, this module receives all parcels. It passes those that are not
 * its own to the callback `parcel` of struct engine_client. */
struct forward *forward_open(struct engine *engine);

/* Sends the collected requests and answers. Called at the end of each loop iteration. */
void forward_flush(struct engine *engine);
/* Sends the answers that have been collected so far. */
void forward_flush_answers(struct engine *engine);
/* Releases requests whose deadline has passed on this node, cancels the reads whose client has
 * left, and fails the requests that were sent to a former leader. */
void forward_tick(struct engine *engine);
/* Called when this node has become ready to lead. */
void forward_leads(struct engine *engine);

#endif
