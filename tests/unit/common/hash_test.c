/*
 * Goal: checksums and hashes have their standard values, because they are stored on disk.
 * Method: CRC-32C is compared with a bitwise implementation for every input size up to 1,200 bytes.
 *     This covers both implementations in hash.c, which switches at 512 bytes. The other hashes are
 *     compared with published examples.
 */
#include "support/test.h"

#include "common/hash.h"
#include "support/seed.h"

static uint32_t
crc_bit_by_bit(const uint8_t *data, size_t size)
{
    uint32_t crc = UINT32_MAX;
    for (size_t i = 0; i < size; i++) {
        crc ^= data[i];
        for (uint32_t bit = 0; bit < 8; bit++) {
            crc = crc >> 1 ^ ((crc & 1) != 0 ? UINT32_C(0x82f63b78) : 0);
        }
    }
    return ~crc;
}

static void
crc_is_right_for_every_size_and_split(void **state)
{
    uint8_t data[1200];
    uint64_t seed = seed_init();
    (void)state;
    for (size_t i = 0; i < sizeof data; i++) {
        data[i] = (uint8_t)seed_next(&seed);
    }
    assert_int_equal(hash_crc32c(bytes_text("123456789")), 0xe3069283);
    for (size_t size = 0; size <= sizeof data; size++) {
        const uint8_t *start = data + sizeof data - size;
        size_t first = (size_t)seed_below(&seed, size + 1);
        uint32_t expected = crc_bit_by_bit(start, size);
        assert_int_equal(hash_crc32c(bytes_make(start, size)), expected);
        assert_int_equal(hash_crc32c_more(hash_crc32c(bytes_make(start, first)),
                                          bytes_make(start + first, size - first)),
                         expected);
    }
}

static void
hashes_match_the_published_examples(void **state)
{
    const struct bytes parts[] = {bytes_text("a"), BYTES_NONE, bytes_text("bc")};
    struct sha256 hash = hash_sha256_parts(parts, 3);
    char hex[2 * sizeof hash.bytes + 1];
    (void)state;
    hash_hex(bytes_make(hash.bytes, sizeof hash.bytes), hex);
    assert_string_equal(hex, "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
    assert_int_equal(hash_xxh64(bytes_text("")), UINT64_C(0xef46db3751d8e999));
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(crc_is_right_for_every_size_and_split),
        cmocka_unit_test(hashes_match_the_published_examples),
    };
    return cmocka_run_group_tests_name("common/hash", tests, NULL, NULL);
}
