/*
 * Encodes and decodes the records of orders. store/record.h describes the fields. Thread: any;
 * pure.
 *
 * There are two formats. Both begin with `format:u8 crc:le32`, where `crc` is CRC-32C over all
 * following bytes. It protects the data all the way through memtable, cache, file and compaction.
 * Format 2 stores the bitwise complement of `crc`, so that a damaged `format` byte is detected,
 * too. Both formats end with the attributes, which are the remaining bytes.
 *
 * Format 1 has numbers of fixed size, little-endian:
 *
 *   definition:le16 state:le16 version:le64 seq:le64 created_at:le64 updated_at:le64
 *   entered_seq:le64 entered_version:le64 entered_at:le64 deadline:le64 chain:32
 *   fingerprints_set:le32
 *   prefixes:le64 each, popcount(version) of them
 *   fingerprints:le32 each, only those whose bit in `fingerprints_set` is 1, in order of slot
 *
 * Format 2 takes about half as much space, and is written once the cluster has LEVEL_5. It stores
 * most numbers as small differences. Below, `n` is an unsigned number of 1 to 9 bytes. `z` is such
 * a number in zigzag encoding, in which the lowest bit is the sign.
 *
 *   flags:u8 definition:n state:n version:n seq:n created_at:z (updated_at - created_at):z
 *   (seq - entered_seq):n (version - entered_version):n (entered_at - updated_at):z
 *   if `flags` has FLAG_DEADLINE: (deadline - entered_at):z
 *   if `flags` has FLAG_TIMEOUTS (LEVEL_6): (4 * timeouts_count + next_timeout):n, and for each
 *       timeout: due:n not_before:n
 *   if `flags` has FLAG_NEUTRAL (LEVEL_8): neutral_events:n
 *   prefixes:n each, as differences between neighbours, backwards from the last, which is `seq`
 *   chain:32
 *   if `flags` has FLAG_FINGERPRINTS_SET: fingerprints_set:le32
 *   fingerprints:le32 each, as above
 *
 * Without FLAG_FINGERPRINTS_SET, each of the last 32 versions has a fingerprint.
 *
 * A number below 2^(7*k) takes k bytes, little-endian, for k from 1 to 8. The number is shifted
 * left by k bits. The lowest k - 1 bits are 0 and the next bit is 1, so the trailing zeros of the
 * first byte show the size. A larger number is stored as a zero byte and le64. The numbers come
 * before `chain`, so that every number can be read and written with an access of eight bytes
 * without passing the end of the record. Unlike varint.h, this needs no loop, and both encodings
 * are in released data.
 */
#include "store/record.h"

#include "common/assert.h"
#include "steps.h"

enum {
    RECORD_FORMAT = 1,
    RECORD_FORMAT_PACKED = 2,
    RECORD_FIXED_SIZE = 1 + 4 + 2 * 2 + 8 * 8 + 32 + 4,
    CHECKED_FROM = 5, /* The checksum covers the bytes from here on. */
    FLAG_DEADLINE = 1,
    FLAG_FINGERPRINTS_SET = 2,
    FLAG_TIMEOUTS = 4,
    FLAG_NEUTRAL = 8,
    NUMBER_MAX = 9, /* The size of the largest number. */
    PACKED_NUMBERS = 12 + 2 * RECORD_TIMEOUTS_MAX,
    CHAIN_SIZE = 32,
    /* The maximum size of format 2 without prefixes, fingerprints and attributes. */
    PACKED_SIZE_MAX = CHECKED_FROM + 1 + PACKED_NUMBERS * NUMBER_MAX + CHAIN_SIZE + 4,
};

static_assert(CHAIN_SIZE == sizeof(struct sha256), "the size of a chain hash");

static uint32_t
popcount32(uint32_t value)
{
    value -= (value >> 1) & 0x55555555u;
    value = (value & 0x33333333u) + ((value >> 2) & 0x33333333u);
    return (((value + (value >> 4)) & 0x0f0f0f0fu) * 0x01010101u) >> 24;
}

static uint32_t
popcount64(uint64_t value)
{
    return popcount32((uint32_t)value) + popcount32((uint32_t)(value >> 32));
}

/* Returns a mask with a bit for each slot of `fingerprints` that versions 1 to `version` can have
 * used. */
static uint32_t
fingerprints_possible(uint64_t version)
{
    static_assert(QO_FINGERPRINTS_MAX == 32, "one bit of a uint32_t per slot");
    return version >= QO_FINGERPRINTS_MAX ? UINT32_MAX
                                          : (uint32_t)(((uint64_t)2 << version) - 2) & UINT32_MAX;
}

/* Reports whether the fields are consistent. Encoders assert it, decoders check it. */
static bool
order_record_valid(const struct order_record *record)
{
    if (record->version == 0 || record->seq < record->version || record->entered_version == 0 ||
        record->entered_version > record->version || record->neutral_events >= record->version ||
        record->entered_seq > record->seq ||
        record->prefixes_count != popcount64(record->version) ||
        (record->fingerprints_set & ~fingerprints_possible(record->version)) != 0) {
        return false;
    }
    for (uint32_t i = 1; i < record->prefixes_count; i++) {
        if (record->prefixes[i] <= record->prefixes[i - 1]) {
            return false;
        }
    }
    return record->prefixes[record->prefixes_count - 1] == record->seq;
}

static uint32_t
checksum(uint8_t format, const uint8_t *encoded, size_t size)
{
    uint32_t crc = hash_crc32c(bytes_make(encoded + CHECKED_FROM, size - CHECKED_FROM));
    return format == RECORD_FORMAT ? crc : ~crc;
}

/* Reports whether all fingerprints are set and have the same bytes in memory as in the formats.
 * Then the array can be copied at once. That is usual for an order with many versions. */
static inline bool
is_array_copied(const struct order_record *record)
{
    bool little_endian = htole32(1) == 1;
    return little_endian && record->fingerprints_set == UINT32_MAX;
}

/* Writes the fingerprints that are set. */
static inline uint8_t *
put_fingerprints(uint8_t *at, const struct order_record *record)
{
    if (is_array_copied(record)) {
        return step_put(at, record->fingerprints, sizeof record->fingerprints);
    }
    for (uint32_t set = record->fingerprints_set; set != 0; set &= set - 1) {
        at = step_put32(at, record->fingerprints[__builtin_ctz(set)]);
    }
    return at;
}

/* Reads the fingerprints that are set, and sets the others to 0. Returns the position after
 * them. */
static inline const uint8_t *
get_fingerprints(const uint8_t *at, struct order_record *record)
{
    if (is_array_copied(record)) {
        memcpy(record->fingerprints, at, sizeof record->fingerprints);
        return at + sizeof record->fingerprints;
    }
    memset(record->fingerprints, 0, sizeof record->fingerprints);
    for (uint32_t set = record->fingerprints_set; set != 0; set &= set - 1) {
        record->fingerprints[__builtin_ctz(set)] = step_get32(&at);
    }
    return at;
}

/* -- Format 1 ------------------------------------------------------------------------------ */

void
order_record_encode(const struct order_record *record, struct buf *out)
{
    QO_PRE(order_record_valid(record) && record->timeouts_count == 0 &&
           record->neutral_events == 0);
    size_t size = RECORD_FIXED_SIZE + 8 * (size_t)record->prefixes_count +
                  4 * (size_t)popcount32(record->fingerprints_set) + record->attributes.size;
    uint8_t *start = buf_reserve(out, size);
    uint8_t *at = start + CHECKED_FROM;
    start[0] = RECORD_FORMAT;
    at = step_put16(at, record->definition);
    at = step_put16(at, record->state);
    at = step_put64(at, record->version);
    at = step_put64(at, record->seq);
    at = step_put64(at, (uint64_t)record->created_at);
    at = step_put64(at, (uint64_t)record->updated_at);
    at = step_put64(at, record->entered_seq);
    at = step_put64(at, record->entered_version);
    at = step_put64(at, (uint64_t)record->entered_at);
    at = step_put64(at, (uint64_t)record->deadline);
    at = step_put(at, record->chain.bytes, sizeof record->chain.bytes);
    at = step_put32(at, record->fingerprints_set);
    for (uint32_t i = 0; i < record->prefixes_count; i++) {
        at = step_put64(at, record->prefixes[i]);
    }
    at = put_fingerprints(at, record);
    at = step_put(at, record->attributes.data, record->attributes.size);
    QO_POST(at == start + size);
    put_le32(start + 1, checksum(RECORD_FORMAT, start, size));
    out->size += size;
}

/* Reads the fingerprints in `record->fingerprints_set`, and the attributes. */
static inline bool
decode_rest(const uint8_t *at, const uint8_t *end, struct order_record *record)
{
    size_t left = (size_t)(end - at),
           fingerprints = 4 * (size_t)popcount32(record->fingerprints_set);
    if (left < fingerprints) {
        return false;
    }
    at = get_fingerprints(at, record);
    record->attributes = at == end ? BYTES_NONE : bytes_make(at, (size_t)(end - at));
    return order_record_valid(record);
}

static bool
decode_fixed(struct bytes encoded, struct order_record *record)
{
    const uint8_t *end = encoded.data + encoded.size, *at = encoded.data + CHECKED_FROM;
    if (encoded.size < RECORD_FIXED_SIZE) {
        return false;
    }
    record->definition = step_get16(&at);
    record->state = step_get16(&at);
    record->version = step_get64(&at);
    record->seq = step_get64(&at);
    record->created_at = (int64_t)step_get64(&at);
    record->updated_at = (int64_t)step_get64(&at);
    record->entered_seq = step_get64(&at);
    record->entered_version = step_get64(&at);
    record->entered_at = (int64_t)step_get64(&at);
    record->deadline = (int64_t)step_get64(&at);
    record->neutral_events = 0;
    record->timeouts_count = record->next_timeout = 0;
    memcpy(record->chain.bytes, at, CHAIN_SIZE);
    at += CHAIN_SIZE;
    record->fingerprints_set = step_get32(&at);
    record->prefixes_count = popcount64(record->version);
    if ((size_t)(end - at) < 8 * (size_t)record->prefixes_count) {
        return false;
    }
    for (uint32_t i = 0; i < record->prefixes_count; i++) {
        record->prefixes[i] = step_get64(&at);
    }
    return decode_rest(at, end, record);
}

/* -- Format 2 ------------------------------------------------------------------------------ */

/* Writes a number, and overwrites up to seven bytes after it. */
static inline uint8_t *
put_number(uint8_t *at, uint64_t value)
{
    unsigned bits = 64 - (unsigned)__builtin_clzll(value | 1), size = (bits + 6) / 7;
    if (size > 8) {
        *at = 0;
        put_le64(at + 1, value);
        return at + NUMBER_MAX;
    }
    put_le64(at, value << size | UINT64_C(1) << (size - 1));
    return at + size;
}

/* A cursor over the numbers of a record. `last` is the last position at which the chain hash can
 * begin. The chain hash follows the numbers, so no number begins after `last`. */
struct numbers {
    const uint8_t *at, *last;
};

/* Reads a number. Accesses up to NUMBER_MAX bytes, even if the number is shorter. If `at` is after
 * `last`, returns 0 and does not move. */
static inline uint64_t
get_number(struct numbers *numbers)
{
    if (numbers->at > numbers->last) {
        return 0;
    }
    uint64_t word = get_le64(numbers->at);
    if ((word & 0xff) == 0) {
        word = get_le64(numbers->at + 1);
        numbers->at += NUMBER_MAX;
        return word;
    }
    unsigned size = (unsigned)__builtin_ctzll(word) + 1;
    numbers->at += size;
    return word << (64 - 8 * size) >> (64 - 7 * size);
}

/* Writes the difference between a time and `from`, modulo 2^64, in zigzag encoding. */
static inline uint8_t *
put_time(uint8_t *at, int64_t value, int64_t from)
{
    uint64_t difference = (uint64_t)value - (uint64_t)from;
    return put_number(at, difference << 1 ^ (0 - (difference >> 63)));
}

/* Reads a difference that put_time() has written, and returns the time. */
static inline int64_t
get_time(struct numbers *numbers, int64_t from)
{
    uint64_t number = get_number(numbers);
    return (int64_t)((number >> 1 ^ (0 - (number & 1))) + (uint64_t)from);
}

static uint8_t *
put_timeouts(uint8_t *at, const struct order_record *record)
{
    QO_PRE(record->next_timeout < record->timeouts_count &&
           record->timeouts_count <= RECORD_TIMEOUTS_MAX);
    at = put_number(at,
                    (uint64_t)RECORD_TIMEOUTS_MAX * record->timeouts_count + record->next_timeout);
    for (uint32_t i = 0; i < record->timeouts_count; i++) {
        at = put_number(at, (uint64_t)record->timeouts[i].due);
        at = put_number(at, (uint64_t)record->timeouts[i].not_before);
    }
    return at;
}

/* Takes and returns the cursor by value, so that the caller can keep its own in registers. If the
 * timeouts are invalid, the result is after its `last`. */
static struct numbers
get_timeouts(struct numbers numbers, struct order_record *record)
{
    static_assert(RECORD_TIMEOUTS_MAX == 4, "part of the format");
    uint64_t both = get_number(&numbers), count = both / RECORD_TIMEOUTS_MAX;
    if (count > RECORD_TIMEOUTS_MAX || both % RECORD_TIMEOUTS_MAX >= count) {
        return (struct numbers){numbers.last + 1, numbers.last};
    }
    record->timeouts_count = (uint8_t)count;
    record->next_timeout = (uint8_t)(both % RECORD_TIMEOUTS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        record->timeouts[i].due = (int64_t)get_number(&numbers);
        record->timeouts[i].not_before = (int64_t)get_number(&numbers);
    }
    return numbers;
}

void
order_record_pack(const struct order_record *record, struct buf *out)
{
    QO_PRE(order_record_valid(record));
    size_t size_max = PACKED_SIZE_MAX + NUMBER_MAX * (size_t)record->prefixes_count +
                      sizeof record->fingerprints + record->attributes.size;
    uint8_t *start = buf_reserve(out, size_max), *at = start + CHECKED_FROM + 1;
    bool all_set = record->fingerprints_set == fingerprints_possible(record->version);
    start[0] = RECORD_FORMAT_PACKED;
    start[CHECKED_FROM] = (uint8_t)((record->deadline != 0 ? FLAG_DEADLINE : 0) |
                                    (all_set ? 0 : FLAG_FINGERPRINTS_SET));
    at = put_number(at, record->definition);
    at = put_number(at, record->state);
    at = put_number(at, record->version);
    at = put_number(at, record->seq);
    at = put_time(at, record->created_at, 0);
    at = put_time(at, record->updated_at, record->created_at);
    at = put_number(at, record->seq - record->entered_seq);
    at = put_number(at, record->version - record->entered_version);
    at = put_time(at, record->entered_at, record->updated_at);
    if (record->deadline != 0) {
        at = put_time(at, record->deadline, record->entered_at);
        if (record->timeouts_count > 0) {
            start[CHECKED_FROM] |= FLAG_TIMEOUTS;
            at = put_timeouts(at, record);
        }
    }
    if (record->neutral_events > 0) {
        start[CHECKED_FROM] |= FLAG_NEUTRAL;
        at = put_number(at, record->neutral_events);
    }
    for (uint32_t i = record->prefixes_count - 1; i > 0; i--) {
        at = put_number(at, record->prefixes[i] - record->prefixes[i - 1]);
    }
    at = step_put(at, record->chain.bytes, CHAIN_SIZE);
    if (!all_set) {
        at = step_put32(at, record->fingerprints_set);
    }
    at = put_fingerprints(at, record);
    at = step_put(at, record->attributes.data, record->attributes.size);
    size_t size = (size_t)(at - start);
    QO_POST(size <= size_max);
    put_le32(start + 1, checksum(RECORD_FORMAT_PACKED, start, size));
    out->size += size;
}

/* Reads all numbers and moves past them. Returns false if they cannot belong to a valid record. */
static inline bool
unpack_numbers(struct numbers *numbers, uint8_t flags, struct order_record *record)
{
    record->definition = (uint16_t)get_number(numbers);
    record->state = (uint16_t)get_number(numbers);
    record->version = get_number(numbers);
    record->seq = get_number(numbers);
    record->created_at = get_time(numbers, 0);
    record->updated_at = get_time(numbers, record->created_at);
    record->entered_seq = record->seq - get_number(numbers);
    record->entered_version = record->version - get_number(numbers);
    record->entered_at = get_time(numbers, record->updated_at);
    record->deadline = (flags & FLAG_DEADLINE) != 0 ? get_time(numbers, record->entered_at) : 0;
    record->timeouts_count = record->next_timeout = 0;
    if ((flags & FLAG_TIMEOUTS) != 0) {
        *numbers = get_timeouts(*numbers, record);
    }
    record->neutral_events = (flags & FLAG_NEUTRAL) != 0 ? get_number(numbers) : 0;
    record->prefixes_count = popcount64(record->version);
    if (record->prefixes_count == 0) {
        return false;
    }
    record->prefixes[record->prefixes_count - 1] = record->seq;
    for (uint32_t i = record->prefixes_count - 1; i > 0; i--) {
        record->prefixes[i - 1] = record->prefixes[i] - get_number(numbers);
    }
    return numbers->at <= numbers->last;
}

static bool
unpack(struct bytes encoded, struct order_record *record)
{
    const uint8_t *end = encoded.data + encoded.size;
    if (encoded.size < CHECKED_FROM + 1 + CHAIN_SIZE) {
        return false;
    }
    uint8_t flags = encoded.data[CHECKED_FROM];
    struct numbers numbers = {encoded.data + CHECKED_FROM + 1, end - CHAIN_SIZE};
    if (flags > (FLAG_DEADLINE | FLAG_FINGERPRINTS_SET | FLAG_TIMEOUTS | FLAG_NEUTRAL) ||
        !unpack_numbers(&numbers, flags, record)) {
        return false;
    }
    const uint8_t *at = numbers.at;
    memcpy(record->chain.bytes, at, CHAIN_SIZE);
    at += CHAIN_SIZE;
    record->fingerprints_set = fingerprints_possible(record->version);
    if ((flags & FLAG_FINGERPRINTS_SET) != 0) {
        if (end - at < 4) {
            return false;
        }
        record->fingerprints_set = step_get32(&at);
    }
    return decode_rest(at, end, record);
}

/* -- Both formats -------------------------------------------------------------------------- */

bool
order_record_decode(struct bytes encoded, struct order_record *record)
{
    if (encoded.size <= CHECKED_FROM ||
        get_le32(encoded.data + 1) != checksum(encoded.data[0], encoded.data, encoded.size)) {
        return false;
    }
    switch (encoded.data[0]) {
    case RECORD_FORMAT:
        return decode_fixed(encoded, record);
    case RECORD_FORMAT_PACKED:
        return unpack(encoded, record);
    default:
        return false;
    }
}

struct version_place
order_record_near(const struct order_record *record, uint64_t version)
{
    QO_PRE(version >= 1 && version <= record->version);
    uint64_t at = record->version;
    uint32_t place = record->prefixes_count - 1;
    for (; (at & (at - 1)) >= version; place--) {
        at &= at - 1;
    }
    return (struct version_place){at, record->prefixes[place]};
}
