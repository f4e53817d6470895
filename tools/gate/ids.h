/* ids: generates the id of a new order if the client gives none. Thread: any. */
#ifndef GATE_IDS_H
#define GATE_IDS_H

#include <stdint.h>

struct order_id {
    char text[37]; /* A UUID. */
};

/* Derives an id from an idempotency key, so that a retry gets the same id on every gateway. The id
 * is a version 8 UUID made from the SHA-256 of the key. */
struct order_id id_from_key(const char *key);
/* Returns a new id that sorts by time: a UUID of version 7. */
struct order_id id_new(int64_t now_us);

#endif
