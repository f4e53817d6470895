/*
 * movements: converts the movements of an event (store/movement.h) to the MessagePack maps of the
 * protocol. Thread: any; pure.
 */
#ifndef APPLY_MOVEMENTS_H
#define APPLY_MOVEMENTS_H

#include <stdint.h>

#include "common/bytes.h"

enum movements_key {
    MOVEMENTS_RESOURCES, /* {stock: {soup: -2}} */
    MOVEMENTS_LEVELS,    /* {stock: {soup: {capacity: 9, held: 2, ...}}} */
};

/* Appends the value of the key for the event `seq`, or nothing if the event does not have it. */
void movements_put(struct buf *out, enum movements_key key, struct bytes list, uint64_t seq);

#endif
