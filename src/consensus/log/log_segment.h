/*
 * log_segment: prepares, recycles and removes segments, the files that contain the log's records.
 * Each segment has a serial number (`serial`), which rises by one from segment to segment.
 *
 * The first block of a segment contains its header; records follow. The header is stored twice, at
 * 0 and at 2048, so that one flipped bit does no harm. If one copy is damaged, or outdated after a
 * crash, log_open() writes both again. Without this repair, a crash during the next write of the
 * header could leave the outdated copy as the only valid one, and the segment would claim a serial
 * that another segment may have by then.
 *
 *   offset  bytes
 *   0       8      "QOLOGSEG"
 *   8       4      format, 1
 *   12      4      CRC-32C of the bytes 16 to 39
 *   16      8      serial
 *   24      8      salt: a random number that identifies this log
 *   32      8      size of the file
 *
 * A segment goes through these states: free (a new file, or one whose entries are in a snapshot),
 * prepared (its header has the next serial), active (records are written to it), full, and free
 * again. Only one segment is prepared or removed at a time, and the lowest serial goes first. So
 * the serials on the disk are contiguous, and at most one file has no valid header. Records are
 * written to a segment only after the next one has been prepared, so a segment with records never
 * has the highest serial. If the header of such a segment is damaged, log_open() therefore detects
 * a gap in the serials.
 *
 * log_clean() erases old records from the disk. While any such record remains, prepared segments
 * are overwritten with zeros, and free segments with old records are removed instead of recycled.
 *
 * Thread: the loop. Never blocks.
 */
#ifndef CONSENSUS_LOG_LOG_SEGMENT_H
#define CONSENSUS_LOG_LOG_SEGMENT_H

#include <stdbool.h>
#include <stdint.h>

#include "log/log_disk.h"

struct log;

struct log_segment {
    int file;
    uint32_t number; /* The number in the file's name. */
    uint64_t serial;
    uint64_t first_index; /* The index of the first durable record, or 0 if there is none. */
    bool half;            /* One copy of the header is damaged or outdated. */
    bool emptied;         /* Contains no records from before log_clean(). */
};

void log_segment_name(uint32_t number, char name_out[LOG_NAME_MAX]);

/* Writes a segment's first block, with both copies of the header, to `block`. */
void log_header_encode(uint8_t *block, uint64_t salt, uint64_t serial, uint64_t size);
/* Returns the serial in the header at `block`, or 0 if the header does not belong to this log.
 * Sets `*whole_out` to whether both copies have the same serial. If one copy is damaged, or
 * outdated after a crash, the serial in the other one is returned. */
uint64_t log_header_decode(const uint8_t *block, uint64_t salt, uint64_t size, bool *whole_out);

/* Starts the next preparation or removal, if there is one to do and none in progress. */
void log_segments_work(struct log *log);

/* Frees segments whose entries are no longer needed. Does so only if the log is larger than
 * options.keep_bytes, or if log_clean() has to erase these entries. */
void log_segments_release(struct log *log);

/* Returns the number of prepared segments after the active one. */
uint32_t log_segments_ahead(const struct log *log);

#endif
