/* See grace_format.h. Thread: any; pure. */
#include "grace_format.h"

#include "common/assert.h"
#include "common/hash.h"

enum {
    AT_WALL = 4,
    AT_HEAD = 12,
    AT_TAIL = AT_HEAD + GRACE_HEAD_BYTES,
    AT_CHECKSUM = AT_HEAD + GRACE_PARCEL_BYTES,
};
static_assert(AT_CHECKSUM + 4 == sizeof(struct engine_grace_record), "the record fits");

static void
put_time(uint8_t *at, int64_t us)
{
    put_le64(at, us > 0 ? (uint64_t)us : 0);
}

/* Limits the value, so that sums cannot overflow. */
static int64_t
get_time(const uint8_t *at)
{
    const uint64_t us = get_le64(at), max = INT64_MAX / 8;
    return (int64_t)(us < max ? us : max);
}

int64_t
grace_to_monotonic(struct grace_clocks now, int64_t wall_us)
{
    return now.monotonic_us - (now.wall_us > wall_us ? now.wall_us - wall_us : 0);
}

struct bytes
grace_encode_parcel(const struct grace *grace, int64_t now_us, uint8_t out[GRACE_PARCEL_BYTES])
{
    put_le64(out, grace->term);
    put_time(out + 8, now_us - grace->probed_us);
    put_time(out + 16, grace->left_us);
    put_time(out + 24, 0);
    put_time(out + 32, grace->probed_at);
    put_time(out + 40, grace->phase_began_at);
    put_time(out + 48, grace->phase_us);
    put_time(out + 56, grace->released_until);
    put_time(out + 64, grace->took_us);
    return bytes_make(out, grace->is_estimate ? GRACE_HEAD_BYTES : GRACE_PARCEL_BYTES);
}

bool
grace_decode_parcel(struct bytes parcel, int64_t now_us, struct grace *grace_out)
{
    if (parcel.size < GRACE_HEAD_BYTES) {
        return false;
    }
    *grace_out = (struct grace){.term = get_le64(parcel.data),
                                .probed_us = now_us - get_time(parcel.data + 8),
                                .left_us = get_time(parcel.data + 16),
                                .is_estimate = parcel.size < GRACE_PARCEL_BYTES};
    if (!grace_out->is_estimate) {
        grace_out->probed_at = get_time(parcel.data + 32);
        grace_out->phase_began_at = get_time(parcel.data + 40);
        grace_out->phase_us = get_time(parcel.data + 48);
        grace_out->released_until = get_time(parcel.data + 56);
        grace_out->took_us = get_time(parcel.data + 64);
    }
    return true;
}

static uint32_t
checksum_until(const struct engine_grace_record *record, size_t end)
{
    return hash_crc32c(bytes_make(record->bytes + AT_WALL, end - AT_WALL));
}

struct engine_grace_record
grace_encode_record(const struct grace *grace, struct grace_clocks now)
{
    struct engine_grace_record record = {0};
    put_time(record.bytes + AT_WALL, now.wall_us);
    (void)grace_encode_parcel(grace, now.monotonic_us, record.bytes + AT_HEAD);
    put_le32(record.bytes, checksum_until(&record, AT_TAIL));
    if (!grace->is_estimate) {
        put_le32(record.bytes + AT_CHECKSUM, checksum_until(&record, AT_CHECKSUM));
    }
    return record;
}

bool
grace_decode_record(const struct engine_grace_record *record, struct grace_clocks now,
                    struct grace *grace_out)
{
    bool has_tail = get_le32(record->bytes + AT_CHECKSUM) == checksum_until(record, AT_CHECKSUM);
    const struct bytes parcel =
        bytes_make(record->bytes + AT_HEAD, has_tail ? GRACE_PARCEL_BYTES : GRACE_HEAD_BYTES);
    const int64_t saved_us = grace_to_monotonic(now, get_time(record->bytes + AT_WALL));
    return get_le32(record->bytes) == checksum_until(record, AT_TAIL) &&
           grace_decode_parcel(parcel, saved_us, grace_out);
}
