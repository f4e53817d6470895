/* events: reads one page of the feed for feeds.c. The filters are in the job's `wire`, whose
 * `from_seq` must be set. Thread: reader. */
#ifndef SERVER_FEED_EVENTS_H
#define SERVER_FEED_EVENTS_H

#include "feed/feed.h"
#include "requests/reading.h"

/* The `context` of a job. */
struct feed_job {
    struct subscription *subscription; /* NULL for feed.read. Not used on the reader. */
    struct feed_page page;             /* If `lost` is set, the job's `out` has the error. */
};

/* Returns feed_first_seq() for those of a request's `machines` that the principal may see.
 * `principal` may be NULL. Thread: any. */
uint64_t events_first_seq(struct store *store, const struct principal *principal,
                          const struct wire_names *machines);
/* Writes the response to feed.read. */
void events_read(struct reading *reading);
/* Writes the notification with the next events of a subscription. */
void events_notify(struct reading *reading);

#endif
