/* addresses: counts the open streams of each client address. Thread: any, one at a time
 * (under `gate->addresses_mutex`). A zeroed struct is empty. */
#ifndef GATE_FEED_ADDRESSES_H
#define GATE_FEED_ADDRESSES_H

#include <stdbool.h>
#include <stdint.h>

struct addresses {
    struct address_count *slots;
    uint64_t capacity, used;
};

/* Counts a stream. Returns false if the address has `max` streams already. `address` is a hash of
 * the client's IP address. */
bool addresses_add(struct addresses *addresses, uint64_t address, uint32_t max);
void addresses_remove(struct addresses *addresses, uint64_t address);
/* Frees the table. All streams must have been removed. */
void addresses_free(struct addresses *addresses);

#endif
