/*
 * probing: hash tables with open addressing, linear probing and no tombstones.
 *
 * The user of a table owns its slots, whose number is a power of two. The user also counts the used
 * slots, and enlarges the table before more than half of all slots are used. A slot begins with its
 * key. A slot is free if its last eight bytes are all 0, so they must never be all 0 in a used
 * slot.
 *
 * Thread: any, one at a time. The functions are inline, so that the compiler can optimize for a
 * constant `struct probing`.
 */
#ifndef COMMON_PROBING_H
#define COMMON_PROBING_H

#include <stdbool.h>

#include "common/bytes.h"

struct probing {
    size_t slot_size, key_size;
    uint64_t (*hash)(const void *key); /* The low bits select the slot where a search begins. */
};

/* A hash for numbers. Spreads them over the slots even if they are evenly spaced, as long as the
 * distance between them is less than 2^32. */
static inline uint64_t
probing_spread(uint64_t key)
{
    return key * UINT64_C(0x9e3779b97f4a7c15) >> 32;
}

static inline bool
probing_free(const struct probing *probing, const void *slot)
{
    return get_le64((const uint8_t *)slot + probing->slot_size - sizeof(uint64_t)) == 0;
}

/* Returns the slot with the key, or the free slot where it belongs. */
static inline void *
probing_find(const struct probing *probing, void *slots, uint64_t capacity, const void *key)
{
    for (uint64_t at = probing->hash(key);; at++) {
        uint8_t *slot = (uint8_t *)slots + (at & (capacity - 1)) * probing->slot_size;
        if (memcmp(slot, key, probing->key_size) == 0 || probing_free(probing, slot)) {
            return slot;
        }
    }
}

/* Frees a slot. A search stops at a free slot, so it could now miss an entry after the gap. Such an
 * entry is moved into the gap (Knuth, TAOCP 3, 6.4, algorithm R). So `slot` may contain another
 * entry afterwards. */
static inline void
probing_remove(const struct probing *probing, void *slots, uint64_t capacity, void *slot)
{
    uint64_t mask = capacity - 1, size = probing->slot_size;
    uint64_t hole = (uint64_t)((uint8_t *)slot - (uint8_t *)slots) / size;
    for (uint64_t at = (hole + 1) & mask;; at = (at + 1) & mask) {
        uint8_t *next = (uint8_t *)slots + at * size;
        if (probing_free(probing, next)) {
            break;
        }
        if (((at - probing->hash(next)) & mask) >= ((at - hole) & mask)) {
            memcpy(slot, next, size);
            slot = next;
            hole = at;
        }
    }
    memset(slot, 0, size);
}

/* Moves all entries to a larger table, frees the old one and returns the new one. */
static inline void *
probing_grow(const struct probing *probing, void *slots, uint64_t from, uint64_t to)
{
    uint8_t *grown = mem_zalloc(to * probing->slot_size);
    for (uint64_t i = 0; i < from; i++) {
        const uint8_t *slot = (const uint8_t *)slots + i * probing->slot_size;
        if (!probing_free(probing, slot)) {
            memcpy(probing_find(probing, grown, to, slot), slot, probing->slot_size);
        }
    }
    mem_free(slots);
    return grown;
}

#endif
