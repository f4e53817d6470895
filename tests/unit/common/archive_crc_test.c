/*
 * Goal: the static programs of the archive compute the same checksums as all other builds, with and
 *     without the processor's instruction.
 * Method: compare both functions with ISA-L, for random bytes at every alignment and many sizes.
 */
#include "support/test.h"

#include <isa-l/crc.h>

#include "support/seed.h"

unsigned int archive_crc32(unsigned char *buffer, int len, unsigned int init_crc);
#define crc32_iscsi archive_crc32 /* NOLINT(readability-identifier-naming) */
#include "crc32c.c"               /* NOLINT(bugprone-suspicious-include) */
#undef crc32_iscsi

enum { OFFSETS = 8, SIZES = 600 };

static void
equals_the_library(void **state)
{
    uint64_t prng = seed_init();
    uint8_t data[OFFSETS + SIZES];
    (void)state;
    for (size_t i = 0; i < sizeof data; i++) {
        data[i] = (uint8_t)seed_below(&prng, 256);
    }
    for (int offset = 0; offset < OFFSETS; offset++) {
        for (int size = 0; size < SIZES; size++) {
            uint32_t before = (uint32_t)seed_below(&prng, UINT32_MAX);
            uint32_t expected = crc32_iscsi(data + offset, size, before);
            assert_int_equal(archive_crc32(data + offset, size, before), expected);
            assert_int_equal(crc_by_table(before, data + offset, (size_t)size), expected);
        }
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(equals_the_library)};
    return cmocka_run_group_tests_name("common/archive_crc", tests, NULL, NULL);
}
