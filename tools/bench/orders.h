/*
 * orders: the orders that the benchmark changes, with their expected state.
 *
 * They are created before the load begins. Order n has the id `<prefix>-<n as 8 digits>`, so a
 * later run with the same prefix reuses the orders of an earlier run.
 *
 * Thread: main. Memory: 24 bytes for each order.
 */
#ifndef BENCH_ORDERS_H
#define BENCH_ORDERS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/limits.h"
#include "cycle.h"
#include "quorder.h"

enum { ORDERS_MAX = 99999999, ORDERS_DIGITS = 8, PREFIX_MAX = 64 };
static_assert(PREFIX_MAX + 1 + ORDERS_DIGITS <= QO_ID_MAX, "the longest id fits");

struct order {
    uint64_t seq;     /* The seq of the order's last known event. */
    uint64_t version; /* The order's version after that event. */
    uint16_t state;
    bool is_busy; /* A request is in flight. */
};

struct orders {
    const char *prefix;
    size_t prefix_size;
    uint32_t count;
    struct order *items;
};

/* Writes the id of order `number` and returns its size. */
size_t orders_id(const struct orders *orders, uint32_t number, char out[QO_ID_MAX]);

/* Reads the existing orders and creates the missing ones. Returns false after printing a message.
 * `prefix` has at most PREFIX_MAX bytes and must outlive the orders. `quiet` suppresses progress
 * messages. */
bool orders_prepare(struct orders *orders_out, const struct cycle *cycle, struct qo_client *client,
                    const char *prefix, uint32_t count, bool quiet);
void orders_free(struct orders *orders);

#endif
