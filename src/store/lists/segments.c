/* See segments.h. Thread: any; pure. */
#include "segments.h"

#include <string.h>

#include "common/assert.h"

/* The first bytes of MessagePack's encodings. */
enum {
    TAG_FIXSTR = 0xa0,
    TAG_UINT_8 = 0xcc,
    TAG_INT_8 = 0xd0,
    TAG_INT_64 = 0xd3,
    TAG_STR_8 = 0xd9,
    TAG_NEGATIVE_FIXINT = 0xe0,
    FIXSTR_MAX = 31,
};

/* The canonical encodings of integers, in ascending order. A fixint has no tag. */
static const struct encoding {
    int64_t lowest;
    uint8_t tag, size;
} encodings[] = {
    {INT64_MIN, TAG_INT_64, 8},
    {INT32_MIN, TAG_INT_8 + 2, 4},
    {INT16_MIN, TAG_INT_8 + 1, 2},
    {INT8_MIN, TAG_INT_8, 1},
    {-32, 0, 1},
    {0, 0, 1},
    {INT8_MAX + 1, TAG_UINT_8, 1},
    {UINT8_MAX + 1, TAG_UINT_8 + 1, 2},
    {UINT16_MAX + 1, TAG_UINT_8 + 2, 4},
    {(int64_t)UINT32_MAX + 1, TAG_UINT_8 + 3, 8},
};
enum { ENCODINGS = sizeof encodings / sizeof encodings[0] };

static struct key
key_with_value(const struct segments *segments, bool is_hashed, struct bytes start)
{
    struct key key = key_values('V', segments->machine, segments->index);
    QO_PRE(start.size > 0 && start.size <= KEY_INDEXED_VALUE_MAX);
    key.bytes[key.size++] = is_hashed;
    memcpy(key.bytes + key.size, start.data, start.size);
    key.size += (uint32_t)start.size;
    return key;
}

/* Adds the keys from the first whose value begins with `first` to the last that begins with
 * `last`. */
static void
add_segment(struct segments *segments, bool is_hashed, struct bytes first, struct bytes last)
{
    QO_PRE(segments->count < SEGMENTS_MAX);
    const struct key highest = key_with_value(segments, is_hashed, last);
    segments->of[segments->count++] = (struct segment){key_with_value(segments, is_hashed, first),
                                                       key_behind_prefix(&highest, highest.size)};
}

static struct bytes
encode_integer(const struct encoding *encoding, int64_t number, uint8_t memory[1 + 8])
{
    uint8_t *tag = memory + 8 - encoding->size;
    put_be64(memory + 1, (uint64_t)number);
    *tag = encoding->tag;
    return encoding->tag == 0 ? bytes_make(tag + 1, encoding->size)
                              : bytes_make(tag, 1 + (size_t)encoding->size);
}

void
segments_add_integers(struct segments *segments, int64_t lowest, int64_t highest)
{
    for (size_t i = 0; i < ENCODINGS; i++) {
        int64_t low = encodings[i].lowest;
        int64_t high = i + 1 == ENCODINGS ? INT64_MAX : encodings[i + 1].lowest - 1;
        low = lowest > low ? lowest : low;
        high = highest < high ? highest : high;
        if (low <= high) {
            uint8_t first[1 + 8], last[1 + 8];
            add_segment(segments, false, encode_integer(&encodings[i], low, first),
                        encode_integer(&encodings[i], high, last));
        }
    }
}

void
segments_add_strings(struct segments *segments, struct bytes prefix)
{
    QO_PRE(prefix.size > 0);
    for (size_t size = prefix.size; size <= SEGMENTS_TEXT_MAX; size++) {
        const bool is_short = size <= FIXSTR_MAX;
        const size_t header = is_short ? 1 : 2;
        uint8_t memory[KEY_INDEXED_VALUE_MAX] = {
            is_short ? (uint8_t)(TAG_FIXSTR | size) : TAG_STR_8, (uint8_t)size};
        memcpy(memory + header, prefix.data, prefix.size);
        const struct bytes start = bytes_make(memory, header + prefix.size);
        add_segment(segments, false, start, start);
    }
    add_segment(segments, true, bytes_make("\x00", 1), bytes_make("\xff", 1));
}

/* Returns the position of a negative integer's encoding in `encodings`, and a higher number for all
 * other values, whose bytes already sort correctly. */
static int
rank_of(const struct key *key)
{
    enum { RANK_NEGATIVE_FIXINT = TAG_INT_64 - TAG_INT_8 + 1, RANK_OTHER };
    const uint8_t tag = key->bytes[INDEXED_AT_VALUE];
    if (key->bytes[INDEXED_AT_HASHED] != 0) {
        return RANK_OTHER;
    }
    if (tag >= TAG_INT_8 && tag <= TAG_INT_64) {
        return TAG_INT_64 - tag;
    }
    return tag >= TAG_NEGATIVE_FIXINT ? RANK_NEGATIVE_FIXINT : RANK_OTHER;
}

int
segments_compare(const struct key *a, const struct key *b)
{
    const int order = rank_of(a) - rank_of(b);
    return order != 0 ? order
                      : bytes_compare(bytes_make(a->bytes, a->size), bytes_make(b->bytes, b->size));
}
