/*
 * buckets: lets a flush of the column family `orders` read the rows in sorted order.
 *
 * The memtable of `orders` is a hash table of short lists, the fastest way to put and get by key.
 * But a flush has to sort it, by inserting each row into a skip list. If the rows come in random
 * order, this takes 2 to 3 us per row, a quarter of a node's work (measured). Inserting is fast if
 * the row sorts directly after the previously inserted one, so rows should come in the order of
 * their keys. A flush reads them bucket by bucket, so the goal is that the buckets are in the order
 * of the keys, too.
 *
 * RocksDB selects the bucket of a key by hashing the key's prefix, and scaling the hash to the
 * number of buckets. We cannot change the hash function, but we supply the function that extracts
 * the prefix (bucket_extractor()). Our function reads the first eight bytes of the key as a number.
 * The first of these bytes is the order's shard, which may have only a few values. Therefore the
 * function multiplies the number by a factor, so that all shards together cover the whole range of
 * 64 bits. Then it applies the inverse of RocksDB's hash function (bucket_prefix()), and returns
 * the result as the prefix. When RocksDB hashes this prefix, it gets the multiplied number back,
 * which rises with the key.
 *
 * bucket_hash() is the hash function that RocksDB 7.8 uses for eight bytes, an early XXH3 (xxHash
 * 0.7.2). If another version uses another hash, flushes are slower, and everything else works.
 *
 * Thread: any; pure.
 */
#ifndef STORE_ROCKS_BUCKETS_H
#define STORE_ROCKS_BUCKETS_H

#include <stdint.h>

#include <rocksdb/c.h>

/* RocksDB's hash of an eight-byte prefix, and its inverse. */
uint64_t bucket_hash(uint64_t prefix);
uint64_t bucket_prefix(uint64_t hash);

/* Creates a prefix extractor. Before version 11, RocksDB takes one more callback, `in_range`, but
 * never calls it. */
#if QO_ROCKSDB_MAJOR < 11
#define EXTRACTOR_CREATE(state, destroy, extract, in_domain, name)                                 \
    rocksdb_slicetransform_create(state, destroy, extract, in_domain, in_domain, name)
#else
#define EXTRACTOR_CREATE rocksdb_slicetransform_create
#endif

/* Creates the prefix extractor for the family `orders`, whose keys begin with a shard below
 * `shards`. RocksDB owns the extractor once it is set as an option. */
rocksdb_slicetransform_t *bucket_extractor(uint32_t shards);

#endif
