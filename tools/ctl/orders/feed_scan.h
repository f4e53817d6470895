/*
 * feed_scan: reads the events that exist now, for `feed tail --no-follow`.
 *
 * A scan from the first event includes every event that is still kept, even if other machines have
 * lost later ones to retention. A scan from a later position fails if it would miss an event.
 *
 * Thread: main.
 */
#ifndef CTL_ORDERS_FEED_SCAN_H
#define CTL_ORDERS_FEED_SCAN_H

#include "ctl.h"

/* Receives a page, which may be empty. Returns false to end the scan. */
typedef bool (*feed_scan_fn)(void *context, const struct qo_event *events, size_t count);

/* Reads the events that the command line selects, sorted by seq. Returns the exit status. */
int feed_scan(struct ctl *ctl, feed_scan_fn each, void *context);

#endif
