/*
 * grace_format: encodes a struct grace for other members (PARCEL_OUTAGE) and for the next start.
 *
 *   parcel  head tail
 *   record  CRC-32C:le32 wall_us:le64 head tail CRC-32C:le32
 *   head    term:le64 age_us:le64 left_us:le64 0:le64
 *   tail    probed_at:le64 phase_began_at:le64 phase_us:le64 released_until:le64 took_us:le64
 *
 * Release 0.5.0 reads and writes only up to the end of the head, as far as the first checksum
 * reaches. An age is only an estimate, because a parcel may wait in a socket for a whole outage. An
 * estimate is passed on without a tail. The second checksum also covers the head, so a tail is
 * ignored once 0.5.0 has overwritten the head.
 *
 * `now_us` is on the monotonic clock. Thread: any; pure.
 */
#ifndef ENGINE_GRACE_FORMAT_H
#define ENGINE_GRACE_FORMAT_H

#include "engine/engine.h"
#include "grace.h"

enum { GRACE_HEAD_BYTES = 32, GRACE_PARCEL_BYTES = 72 };

struct grace_clocks {
    int64_t monotonic_us, wall_us;
};

/* Converts a past time of the wall clock, which may have been set back since. */
int64_t grace_to_monotonic(struct grace_clocks now, int64_t wall_us);

/* Returns the part of `out` that it has filled. */
struct bytes grace_encode_parcel(const struct grace *grace, int64_t now_us,
                                 uint8_t out[GRACE_PARCEL_BYTES]);
struct engine_grace_record grace_encode_record(const struct grace *grace, struct grace_clocks now);

/* These return false, and leave `grace_out` unchanged, if the input is invalid. */
bool grace_decode_parcel(struct bytes parcel, int64_t now_us, struct grace *grace_out);
bool grace_decode_record(const struct engine_grace_record *record, struct grace_clocks now,
                         struct grace *grace_out);

#endif
