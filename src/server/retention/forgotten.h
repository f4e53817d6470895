/* forgotten: the reads of order.forget (forgets.c), and order.forgotten. Thread: reader. */
#ifndef SERVER_RETENTION_FORGOTTEN_H
#define SERVER_RETENTION_FORGOTTEN_H

#include "requests/reading.h"

/* The `context` of a job that runs read_orders_to_forget(). */
struct found_orders {
    /* If set, the job's `out` is an error. Otherwise it is the response to a dry run, or has the
     * ids of one page of orders, each written with buf_put_bytes8(). */
    bool failed;
    struct bytes cursor; /* The position of the next page, in the arena; BYTES_NONE at the end. */
};

/* Finds the orders that an order.forget selects. */
void read_orders_to_forget(struct reading *reading);

#endif
