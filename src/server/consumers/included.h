/*
 * included: builds the key `order` of a leased event, for a consumer with `include`.
 *
 * Thread: reader.
 */
#ifndef SERVER_CONSUMERS_INCLUDED_H
#define SERVER_CONSUMERS_INCLUDED_H

#include "requests/reading.h"
#include "store/consumer.h"

/* Buffers that are reused for each event. A zeroed struct is ready for use. */
struct included {
    struct buf attributes, order;
};

/* Returns the present state of the event's order in MessagePack, which is nil if the order was
 * removed. Returns BYTES_NONE if `include` is not present. The result is valid until the next call.
 */
struct bytes included_order(struct included *included, struct reading *reading,
                            const struct consumer_names *include, const struct event_record *event);
void included_free(struct included *included);

#endif
