/*
 * log_record: the format of an entry in a segment. Little-endian, aligned to 8 bytes. log/log.h
 * explains segments, writes and sequences.
 *
 *   offset  bytes
 *   0       4      checksum: CRC-32C of everything from 4 to the end of the entry; the initial
 *                  value is the segment's seed (log_record_seed())
 *   4       4      size of the entry
 *   8       4      checksum of the record before this one
 *   12      1      type
 *   13      1      flags
 *   14      2      zero
 *   16      8      sequence: the number of the record
 *   24      8      index
 *   32      8      term
 *   40      8      durable: the last sequence that was durable when this record was written
 *   48      size   the entry, then zeros up to a multiple of 8
 *
 * The next record follows immediately. If it belongs to another write, it starts at the next block
 * boundary instead.
 *
 * `durable` is a sequence and not an index, because an index is used again after a truncation, so
 * it would not identify a record.
 *
 * Thread: any. No side effects.
 */
#ifndef CONSENSUS_LOG_LOG_RECORD_H
#define CONSENSUS_LOG_LOG_RECORD_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

enum { LOG_RECORD_HEADER = 48 };

/* Flag: the log already has an entry with this index. The record removes it and all later ones. */
enum { LOG_TRUNCATES = 1 };

struct log_record {
    uint32_t checksum, previous;
    uint64_t sequence, index, term, durable;
    uint8_t type, flags;
    struct bytes data;
};

/* Returns the seed of all checksums in a segment. The seed depends on the segment's serial number,
 * so the old records of a recycled segment are invalid. It also depends on the log's random salt,
 * so a client cannot craft data that would be read as a record. */
uint32_t log_record_seed(uint64_t salt, uint64_t serial);

/* Returns the size of a record whose entry has `size` bytes. */
static inline uint64_t
log_record_bytes(uint64_t size)
{
    return (LOG_RECORD_HEADER + size + 7) / 8 * 8;
}

/* Writes log_record_bytes(record->data.size) bytes and sets record->checksum. */
void log_record_encode(uint32_t seed, struct log_record *record, uint8_t *at);

/* Reads the record at `from`. The record's data points into `from`. Returns false if there is no
 * valid record. */
bool log_record_decode(uint32_t seed, struct bytes from, struct log_record *record_out);

/* Returns whether the bytes at `from` look like the header of a record whose sequence is greater
 * than `above`. Does not calculate the checksum. */
bool log_record_plausible(struct bytes from, uint64_t above);

#endif
