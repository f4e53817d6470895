/* ids: generates the id of a new order if the client gives none. Thread: any. */
#ifndef GATE_IDS_H
#define GATE_IDS_H

#include <stdint.h>

struct order_id {
    char text[37]; /* A UUID. */
};

#define ID_KEY_PREFIX "quorder-gate:"

struct order_key {
    char text[sizeof ID_KEY_PREFIX + 36]; /* ID_KEY_PREFIX and a UUID of version 7. */
};

/* Returns an idempotency key for a request that has none. The key contains a new id (id_new()). */
struct order_key id_new_key(int64_t now_us);
/* Derives an id from an idempotency key, so that a retry gets the same id on every gateway. For a
 * key from id_new_key(), returns the id in the key. For any other key, the id is a version 8 UUID
 * made from the SHA-256 of the key. */
struct order_id id_from_key(const char *key);
/* Returns a new id that sorts by time: a UUID of version 7. */
struct order_id id_new(int64_t now_us);

#endif
