/*
 * overlay: the new values of rows that the current log entry, or one of its commands, has changed.
 * The store does not have them yet.
 *
 * A hash table from key to value. overlay_reset() empties it in constant time. The table is never
 * iterated, so no result depends on how its slots are arranged. Thread: state. Memory: keys and
 * values are borrowed until the reset; the table is reused.
 */
#ifndef APPLY_OVERLAY_H
#define APPLY_OVERLAY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

struct overlay_slot {
    uint64_t hash;
    uint64_t generation; /* The slot is in use if this equals the overlay's generation. */
    struct bytes key, value;
};

struct overlay {
    struct overlay_slot *slots; /* NULL before the first put. */
    uint32_t capacity;          /* A power of two. */
    uint32_t count;
    uint64_t generation;
};

/* A zeroed `struct overlay` is an empty one. */
void overlay_reset(struct overlay *overlay);
void overlay_free(struct overlay *overlay);
/* Returns false if the overlay does not have the key. If `value_out` gets BYTES_NONE, the row was
 * deleted. */
bool overlay_get(const struct overlay *overlay, struct bytes key, struct bytes *value_out);
/* Adds or replaces a value. */
void overlay_put(struct overlay *overlay, struct bytes key, struct bytes value);
/* Removes the key, so that overlay_get() returns false again and its memory can be freed. */
void overlay_forget(struct overlay *overlay, struct bytes key);

#endif
