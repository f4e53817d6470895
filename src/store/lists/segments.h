/*
 * segments: the keys of an index that lie in a range of integers, or begin with a prefix.
 *
 * An index key has its value as MessagePack, whose bytes sort correctly only within one encoding.
 * So a range of values consists of several *segments* of keys: one for each encoding of integers,
 * or one for each length of strings.
 *
 * Thread: any; pure.
 */
#ifndef STORE_LISTS_SEGMENTS_H
#define STORE_LISTS_SEGMENTS_H

#include "keys.h"

/* Offsets in an index key (keys.h). */
enum { INDEXED_AT_NUMBER = 3, INDEXED_AT_HASHED = 5, INDEXED_AT_VALUE = 6 };

enum {
    /* The longest string that a key has unhashed, after a header of two bytes. */
    SEGMENTS_TEXT_MAX = KEY_INDEXED_VALUE_MAX - 2,
    SEGMENTS_MAX = SEGMENTS_TEXT_MAX + 1, /* Each length from 1 on, and the hashed strings. */
};

struct segments {
    uint16_t machine, index; /* Set these before you add segments. */
    uint32_t count;
    struct segment {
        struct key begin, end; /* Without `end`. */
    } of[SEGMENTS_MAX];        /* Ascending, by segments_compare(). */
};

/* Both bounds are included. */
void segments_add_integers(struct segments *segments, int64_t lowest, int64_t highest);
/* `prefix` must not be empty. The last segment has all hashed strings, whatever their prefix. */
void segments_add_strings(struct segments *segments, struct bytes prefix);

/* Compares two keys of one index by their bytes, except that integers are compared by value. */
int segments_compare(const struct key *a, const struct key *b);

#endif
