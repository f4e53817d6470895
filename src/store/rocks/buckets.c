/* See buckets.h. Thread: any; pure. */
#include "buckets.h"

#include <stddef.h>
#include <string.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "common/limits.h"
#include "rocks.h"

/* The constants of RocksDB's hash function, an early XXH3. */
static const uint64_t secret = UINT64_C(0xbe4ba423396cfeb8);
static const uint64_t prime_1 = UINT64_C(0x9e3779b1);
static const uint64_t prime_2 = UINT64_C(0xc2b2ae3d27d4eb4f);
static const uint64_t prime_3 = UINT64_C(0x165667b19e3779f9);
/* The multiplicative inverses of the three primes, modulo 2^64. */
static const uint64_t inverse_1 = UINT64_C(0xcfa4a56b0e8b2f51);
static const uint64_t inverse_2 = UINT64_C(0x0ba79078168d4baf);
static const uint64_t inverse_3 = UINT64_C(0xe9e9f4c41d6df849);
enum { PREFIX_BYTES = 8 };

uint64_t
bucket_hash(uint64_t prefix)
{
    uint64_t mixed = prefix ^ secret;
    mixed = PREFIX_BYTES + (mixed ^ (mixed >> 51)) * prime_1;
    mixed = (mixed ^ (mixed >> 47)) * prime_2;
    mixed = (mixed ^ (mixed >> 37)) * prime_3;
    return mixed ^ (mixed >> 32);
}

/* Inverts x ^ (x >> n) for n of at least 32. */
static uint64_t
unshift(uint64_t value, unsigned n)
{
    return value ^ (value >> n);
}

uint64_t
bucket_prefix(uint64_t hash)
{
    uint64_t mixed = unshift(hash, 32) * inverse_3;
    mixed = unshift(mixed, 37) * inverse_2;
    mixed = (unshift(mixed, 47) - PREFIX_BYTES) * inverse_1;
    return unshift(mixed, 51) ^ secret;
}

/* The prefix extractor reads the first eight bytes of a key as a number, and multiplies it by
 * `factor`. The first byte is the order's shard, which may have only a few values. The factor
 * spreads the numbers over the whole range of 64 bits. */
struct extractor {
    uint64_t factor;
};

static void
free_extractor(void *state)
{
    mem_free(state);
}

static unsigned char
has_prefix(void *state, const char *key, size_t size)
{
    (void)state, (void)key;
    return size >= PREFIX_BYTES;
}

static char *
extract_prefix(void *state, const char *key, size_t size, size_t *size_out)
{
    /* RocksDB does not copy the returned prefix. When it reads many keys in one call, it first
     * collects all their prefixes, and then looks them up in a Bloom filter. So each thread has a
     * ring of buffers, in which all prefixes of such a call stay valid. */
    static _Thread_local char prefixes[2 * ROCKS_GET_ORDERS_MAX][PREFIX_BYTES];
    static _Thread_local uint32_t next;
    char *prefix = prefixes[next++ % (2 * ROCKS_GET_ORDERS_MAX)];
    const struct extractor *extractor = state;
    QO_PRE(size >= PREFIX_BYTES);
    uint64_t hash = get_be64((const uint8_t *)key) * extractor->factor;
    put_le64((uint8_t *)prefix, bucket_prefix(hash));
    *size_out = PREFIX_BYTES;
    return prefix;
}

static const char *
bucket_extractor_name(void *state)
{
    (void)state;
    return "quorder.buckets.1";
}

rocksdb_slicetransform_t *
bucket_extractor(uint32_t shards)
{
    QO_PRE(shards >= 1 && shards <= QO_SHARDS_MAX);
    struct extractor *extractor = mem_alloc(sizeof *extractor);
    extractor->factor = QO_SHARDS_MAX / shards;
    return EXTRACTOR_CREATE(extractor, free_extractor, extract_prefix, has_prefix,
                            bucket_extractor_name);
}
