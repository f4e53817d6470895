/*
 * hash: the hash functions of the project, each with its purposes. Thread: any; pure.
 *
 *   XXH64    Assigns each order to a shard, a part of the feed. Also computes fingerprints of
 *            request ids, which help to detect repeated requests. The results are part of the
 *            protocol and of stored data, so the function and its seed (0) must never change.
 *   CRC-32C  Detects incomplete and changed log entries and metadata on disk.
 *   SHA-256  Compares requests and definitions. Chains the versions of an order: the hash of each
 *            version includes the hash of the previous one.
 *   XXH3     Detects that members have executed the log differently (struct digest). Also
 *            checks the blocks of RocksDB's tables.
 *   HMAC     Proves the knowledge of a secret.
 */
#ifndef COMMON_HASH_H
#define COMMON_HASH_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

uint64_t hash_xxh64(struct bytes bytes);
uint64_t hash_xxh3(struct bytes bytes);
uint32_t hash_crc32c(struct bytes bytes);
/* Continues a CRC-32C over more bytes. */
uint32_t hash_crc32c_more(uint32_t crc, struct bytes bytes);

struct sha256 {
    uint8_t bytes[32];
};
struct sha256 hash_sha256(struct bytes bytes);
/* Returns the hash of the concatenated parts, without copying them. */
struct sha256 hash_sha256_parts(const struct bytes *parts, size_t count);
/* Computes the hash of data that arrives in pieces. hash_stream_end() frees the stream. */
struct sha256_stream;
struct sha256_stream *hash_stream_begin(void);
void hash_stream_add(struct sha256_stream *stream, struct bytes bytes);
struct sha256 hash_stream_end(struct sha256_stream *stream);

/* HMAC-SHA-256 (RFC 2104) of the concatenated parts. The key must not be empty. */
struct sha256 hash_hmac_sha256(struct bytes key, const struct bytes *parts, size_t count);
/* Compares in constant time. */
bool hash_equal_secret(const struct sha256 *a, const struct sha256 *b);

/* Returns the shard of an order, which is the partition of the event feed that has the order's
 * events (docs/reference/types.md): XXH64(id, seed 0) modulo `shards`. */
static inline uint32_t
hash_shard(struct bytes id, uint32_t shards)
{
    return (uint32_t)(hash_xxh64(id) % shards);
}

/* A hash of a sequence of inputs, such as the results of all log entries. Members compare their
 * digests. XXH3 with 128 bits detects bugs and faulty memory, but not deliberate changes. */
struct digest {
    uint8_t bytes[16];
};
/* Adds `bytes` to a sequence of inputs whose digest so far is `previous`. Returns the new
 * digest. */
struct digest hash_digest(struct digest previous, struct bytes bytes);

/* Writes lower-case hexadecimal and a NUL to `out`: 2 * bytes.size + 1 bytes. */
void hash_hex(struct bytes bytes, char *out);
/* Decodes hexadecimal text into `size` bytes. Returns false unless the text consists of exactly two
 * hexadecimal digits per byte. */
bool hash_from_hex(struct bytes text, uint8_t *out, size_t size);

#endif
