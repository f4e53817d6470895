/*
 * frame: the framing of all data on a link, the connection between two members. links.h explains
 * messages, notes and parcels.
 *
 *   crc:le32     CRC-32C of everything that follows
 *   length:le32  of the payload, at most FRAME_PAYLOAD_MAX
 *   type:u8      then three zero bytes
 *   payload
 *
 * Thread: any. No side effects.
 */
#ifndef CONSENSUS_LINKS_FRAME_H
#define CONSENSUS_LINKS_FRAME_H

#include <stddef.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/limits.h"

enum frame_type {
    /* Frames of the handshake that opens a link (link_hello.h). */
    FRAME_HELLO = 1,
    FRAME_PROOF = 2,
    FRAME_OPEN = 3, /* le64: the link's number, chosen by the member with the lower id. */
    FRAME_REFUSAL = 4,
    /* Frames on an open link. */
    FRAME_MESSAGE = 5, /* A complete message (message.h). */
    FRAME_FIRST = 6,   /* le32: size of the complete message; then its first part. */
    FRAME_PART = 7,    /* The next part. */
    FRAME_NOTE = 8,    /* u8: kind; then the body. */
    /* Like MESSAGE, FIRST and PART, but for a parcel: kind:u8, then the body. The first release
     * does not know these three types. */
    FRAME_PARCEL = 9,
    FRAME_PARCEL_FIRST = 10,
    FRAME_PARCEL_PART = 11,
};

enum {
    FRAME_HEADER = 12,
    FRAME_FIRST_BYTES = 4, /* The size before a first part. */
    FRAME_PAYLOAD_MAX = QO_LINK_PART_BYTES + FRAME_FIRST_BYTES,
};

struct frame {
    uint8_t type; /* An enum frame_type, but frame_read() does not validate it. */
    struct bytes payload;
};

/* Writes the header of a frame whose payload consists of these pieces. */
void frame_seal(uint8_t header[FRAME_HEADER], enum frame_type type, const struct bytes *pieces,
                size_t count);

/* Appends a complete frame. */
void frame_put(struct buf *out, enum frame_type type, struct bytes payload);

enum frame_reading { FRAME_WHOLE, FRAME_INCOMPLETE, FRAME_DAMAGED };

/* Reads the frame at the beginning of `from`. `frame_out` points into it. Detects a length above
 * the maximum immediately, and a wrong checksum when the frame is complete. */
enum frame_reading frame_read(struct bytes from, struct frame *frame_out);

#endif
