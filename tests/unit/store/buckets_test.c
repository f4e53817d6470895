/*
 * Goal: RocksDB's hash table for new rows of orders has its buckets in the order of the keys, so
 * that a flush reads sorted rows (rocks/buckets.h).
 * Method: this holds if bucket_prefix() is the inverse of the hash function of the installed
 * RocksDB. Random numbers are passed through both functions.
 */
#include "support/test.h"

#include "common/bytes.h"
#include "rocks/buckets.h"
#include "support/seed.h"

/* rocksdb::Hash64(), which selects the bucket. The C API does not have it. */
uint64_t hash_of_rocksdb(const char *data, size_t size) __asm__("_ZN7rocksdb6Hash64EPKcm");

static void
rocksdb_hashes_a_prefix_to_its_number(void **state)
{
    uint64_t prng = seed_init();
    (void)state;
    for (int i = 0; i < 100000; i++) {
        uint64_t number = seed_next(&prng);
        uint8_t prefix[8];
        put_le64(prefix, bucket_prefix(number));
        assert_int_equal(hash_of_rocksdb((const char *)prefix, sizeof prefix), number);
    }
}

static void
prefix_and_hash_invert_each_other(void **state)
{
    uint64_t prng = seed_init();
    (void)state;
    for (int i = 0; i < 100000; i++) {
        uint64_t hash = seed_next(&prng);
        assert_true(bucket_hash(bucket_prefix(hash)) == hash);
        assert_true(bucket_prefix(bucket_hash(hash)) == hash);
    }
    assert_true(bucket_hash(bucket_prefix(0)) == 0);
    assert_true(bucket_hash(bucket_prefix(UINT64_MAX)) == UINT64_MAX);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rocksdb_hashes_a_prefix_to_its_number),
        cmocka_unit_test(prefix_and_hash_invert_each_other),
    };
    return cmocka_run_group_tests_name("store/buckets", tests, NULL, NULL);
}
