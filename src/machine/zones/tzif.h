/* tzif: translates the host's file of a time zone (RFC 9636) into a line of machine/zones.h.
 * Thread: any that may block on disk. */
#ifndef MACHINE_ZONES_TZIF_H
#define MACHINE_ZONES_TZIF_H

#include "common/bytes.h"
#include "common/limits.h"

enum { TZIF_WHY_SIZE = QO_ERROR_MESSAGE_MAX + 1 };

/* `name` must pass definition_zone_valid(). The caller checks the line with decode_zone(). After a
 * failure, `out` may have a part of it. */
bool tzif_append_line(struct bytes name, struct buf *out, char why[TZIF_WHY_SIZE]);

/* Writes that the zone's file is invalid, and returns false. */
bool tzif_reject(struct bytes name, char why[TZIF_WHY_SIZE]);

#endif
