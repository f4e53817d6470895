/*
 * crc32c: replaces the only function of ISA-L that Quorder uses, because Debian has no static
 * version of that library. Thread: any.
 */
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include <isa-l/crc.h>

#if defined(__x86_64__)
#include <nmmintrin.h>
#define WITH_INSTRUCTION __attribute__((target("sse4.2")))
#define HAS_INSTRUCTION __builtin_cpu_supports("sse4.2")
#define ADD_WORD(crc, word) (uint32_t) _mm_crc32_u64(crc, word)
#define ADD_BYTE _mm_crc32_u8
#else
#include <arm_acle.h>
#include <sys/auxv.h>
#define WITH_INSTRUCTION __attribute__((target("+crc")))
#define HAS_INSTRUCTION ((getauxval(AT_HWCAP) & HWCAP_CRC32) != 0)
#define ADD_WORD __crc32cd
#define ADD_BYTE __crc32cb
#endif

WITH_INSTRUCTION static uint32_t
crc_by_instruction(uint32_t crc, const uint8_t *data, size_t size)
{
    uint64_t word = 0;
    for (; size >= sizeof word; data += sizeof word, size -= sizeof word) {
        memcpy(&word, data, sizeof word);
        crc = ADD_WORD(crc, word);
    }
    for (size_t i = 0; i < size; i++) {
        crc = ADD_BYTE(crc, data[i]);
    }
    return crc;
}

/* For virtual machines that hide the instruction, such as QEMU with its default processor. */
static uint32_t
crc_by_table(uint32_t crc, const uint8_t *data, size_t size)
{
    /* The remainder of each value of four bits. Entry 8 is the reflected polynomial. */
    static const uint32_t remainders[16] = {0x00000000, 0x105ec76f, 0x20bd8ede, 0x30e349b1,
                                            0x417b1dbc, 0x5125dad3, 0x61c69362, 0x7198540d,
                                            0x82f63b78, 0x92a8fc17, 0xa24bb5a6, 0xb21572c9,
                                            0xc38d26c4, 0xd3d3e1ab, 0xe330a81a, 0xf36e6f75};
    for (size_t i = 0; i < size; i++) {
        crc ^= data[i];
        crc = (crc >> 4) ^ remainders[crc & 15];
        crc = (crc >> 4) ^ remainders[crc & 15];
    }
    return crc;
}

unsigned int
crc32_iscsi(unsigned char *buffer, int len, unsigned int init_crc)
{
    return HAS_INSTRUCTION ? crc_by_instruction(init_crc, buffer, (size_t)len)
                           : crc_by_table(init_crc, buffer, (size_t)len);
}
