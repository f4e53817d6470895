/*
 * window: a ring buffer with the latest events of the feed, formatted as server-sent events.
 *
 * A stream is a client's open request for the feed (streams.h). All streams with the same token
 * read the newest events from one window, so the cluster sends each event to the gateway only once,
 * however many of these streams there are.
 *
 * Sequence numbers have no gaps, so the index of an event is `seq` modulo the size of the ring.
 *
 * Thread: any, one at a time (under the mutex of streams.c). Memory: the window owns its frames,
 * which are the formatted events.
 */
#ifndef GATE_FEED_WINDOW_H
#define GATE_FEED_WINDOW_H

#include <jansson.h>
#include <stdbool.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "gate_limits.h"
#include "quorder.h"

/* An event as browsers receive it: the lines `id:`, `event:` and `data:`. */
struct frame {
    uint64_t seq;
    uint64_t earlier_seq; /* In a window: the next frame in its chain (`struct window`). */
    uint32_t size;        /* The length of `text` or `owners`, in bytes. */
    uint32_t times_count;
    const char *text;
    const char *id, *machine, *to, *shard; /* Fields of the event that filters compare. */
    /* Each kind and each `kind/name` in the event's `levels`, with a NUL after it. An empty string
     * ends the list. */
    const char *resources;
    bool is_shortened; /* The event has no `levels`, so it may have changed any resource. */
    /* In a gateway for owners, this replaces `text`: for each owner and former owner, its id and
     * then its server-sent event, both with a NUL after them. An empty id ends the list. */
    const char *owners;
    uint32_t time_offsets[]; /* Where the times begin in `text`, for streams with `?times=iso`. */
};

/* Stands for an event that the token of the window may not see. */
extern const struct frame frame_hidden;

/* Returns a frame, which the caller releases with mem_free(). */
struct frame *frame_make(const struct qo_event *event);
/* The same for a gateway for owners. `owner` is that of the read, or NULL for a subscription. */
struct frame *frame_make_owned(const struct qo_event *event, const char *owner);
/* Returns the id that follows `owner` in `frame->owners`. */
const char *frame_next_owner(const char *owner);
/* Returns the server-sent event for an owner, or NULL if the order is not its own. */
const char *frame_text_for(const struct frame *frame, const char *owner);
/* Returns the attributes that the event changed. The caller releases them with json_decref(). */
json_t *frame_read_attributes(const struct frame *frame);

struct window {
    const struct frame *frames[GATE_WINDOW_EVENTS];
    /* Frames whose order ids have the same hash form a chain, from the newest to the oldest. Each
     * bucket has the seq of the newest. A seq below `first_seq`, or 0, ends a chain, so evicting a
     * frame changes no link. */
    uint64_t buckets[GATE_WINDOW_BUCKETS];
    uint64_t first_seq, next_seq; /* The first event, and the one after the last. */
    uint64_t bytes, bytes_max;
    uint64_t epoch; /* The cluster's epoch (PROTOCOL.md), or 0 until it is known. */
};

/* Removes all events. The next event that is added must have the sequence number `seq`. */
void window_reset(struct window *window, uint64_t seq);
/* Adds the next event, which the window then owns. Evicts the oldest events if the window is
 * full. */
void window_add(struct window *window, struct frame *frame);
/* Fills the window up to `seq` with `frame_hidden`. */
void window_hide_until(struct window *window, uint64_t seq);
/* Removes the events before `seq`. */
void window_remove_before(struct window *window, uint64_t seq);
/* Deletes the frames of an order after the cluster has erased personal data from its events. */
void window_erase(struct window *window, const char *id);

/* Returns the frame of event `seq`, or NULL if window_erase() has deleted it. In that case the
 * cluster still has the event, without the erased values. */
static inline const struct frame *
window_at(const struct window *window, uint64_t seq)
{
    QO_PRE(seq >= window->first_seq && seq < window->next_seq);
    return window->frames[seq % GATE_WINDOW_EVENTS];
}

#endif
