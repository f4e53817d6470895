/*
 * walk: reads the events of one order, starting from its record, without an index.
 *
 * The event of version v contains the seqs of two earlier events: `prev` leads to version v - 1.
 * `jump` leads to the version that results from clearing the lowest set bit of v, for example from
 * version 12 to version 8. To find version t from v, follow `jump` if it leads to t or above,
 * otherwise `prev`. Every 64th event contains all attributes of the order, so the attributes of any
 * version can be computed from such an event and the changes in at most 63 later events.
 *
 * Thread: readers.
 */
#ifndef FEED_WALK_H
#define FEED_WALK_H

#include "feed/feed.h"

struct walk {
    struct store_view *view;
    struct bytes id;
    struct buf record_bytes, event_bytes;
    struct order_record record; /* Points into record_bytes. */
    uint64_t first;             /* Events below this seq were removed. */
    struct event_record event;  /* The event that was read last; points into event_bytes. */
};

/* Returns false if the order does not exist. Then walk_end() is not necessary. Ends the node if the
 * record does not decode. */
bool walk_begin(struct walk *walk, struct store_view *view, struct bytes id);
void walk_end(struct walk *walk);

/* Reads event `seq` into walk->event. Returns false if it does not exist, does not decode, or is
 * not version `version` of the order. */
bool walk_try(struct walk *walk, uint64_t seq, uint64_t version);
/* Like walk_try(), but ends the node on failure. Use it for events that must exist, because the
 * order's record or another of its events refers to them. */
void walk_read(struct walk *walk, uint64_t seq, uint64_t version);
/* Reads the event of `version`, which must be between 1 and the order's current version. */
void walk_to(struct walk *walk, uint64_t version);
/* Returns the oldest version whose event still exists, or 0 if all events were removed. For most
 * orders this is version 1. Changes walk->event. */
uint64_t walk_oldest(struct walk *walk);
/* Appends all attributes of the order after version `version`, whose event is `seq`, to `out`. They
 * are computed from the nearest earlier event that contains all attributes, and the changes in the
 * events after it. Returns false if walk_try() fails for one of these events. */
bool walk_fold(struct walk *walk, uint64_t seq, uint64_t version, struct buf *out);

#endif
