/* See tar.h. Thread: any. */
#include "tar.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/assert.h"

/* Offsets in a header. Numbers are octal digits and a NUL. */
enum {
    NAME_AT = 0,
    MODE_AT = 100,
    OWNER_AT = 108,
    GROUP_AT = 116,
    SIZE_AT = 124,
    TIME_AT = 136,
    SUM_AT = 148,
    TYPE_AT = 156,
    MAGIC_AT = 257,
    NUMBER_SIZE = 8,
    LONG_NUMBER_SIZE = 12,
};

static void
put_octal(uint8_t *at, size_t size, uint64_t number)
{
    char text[32];
    int length = snprintf(text, sizeof text, "%0*" PRIo64, (int)size - 1, number);
    QO_ASSERT(length == (int)size - 1);
    memcpy(at, text, size);
}

/* Returns the header's checksum: the sum of its bytes, with the checksum field counted as
 * spaces. */
static uint32_t
sum_of(const uint8_t head[TAR_BLOCK])
{
    uint32_t sum = 0;
    for (uint32_t i = 0; i < TAR_BLOCK; i++) {
        sum += i >= SUM_AT && i < SUM_AT + NUMBER_SIZE ? ' ' : head[i];
    }
    return sum;
}

bool
tar_is_head(const uint8_t head[TAR_BLOCK])
{
    char number[NUMBER_SIZE + 1] = "";
    memcpy(number, head + SUM_AT, NUMBER_SIZE);
    return strtoull(number, NULL, 8) == sum_of(head);
}

void
tar_write_head(const struct tar_file *file, uint8_t out[TAR_BLOCK])
{
    static const char magic[] = "ustar\00000";
    QO_PRE(file->size < TAR_SIZE_MAX && file->seconds >= 0);
    QO_PRE(strlen(file->name) <= MANIFEST_NAME_MAX);
    memset(out, 0, TAR_BLOCK);
    memcpy(out + NAME_AT, file->name, strlen(file->name));
    put_octal(out + MODE_AT, NUMBER_SIZE, 0600);
    put_octal(out + OWNER_AT, NUMBER_SIZE, 0);
    put_octal(out + GROUP_AT, NUMBER_SIZE, 0);
    put_octal(out + SIZE_AT, LONG_NUMBER_SIZE, file->size);
    put_octal(out + TIME_AT, LONG_NUMBER_SIZE, (uint64_t)file->seconds);
    out[TYPE_AT] = '0'; /* A regular file. */
    memcpy(out + MAGIC_AT, magic, sizeof magic - 1);
    put_octal(out + SUM_AT, NUMBER_SIZE - 1, sum_of(out));
    out[SUM_AT + NUMBER_SIZE - 1] = ' ';
}

bool
tar_read_head(const uint8_t head[TAR_BLOCK], struct tar_file *file_out)
{
    uint8_t again[TAR_BLOCK];
    char number[LONG_NUMBER_SIZE + 1] = "";
    *file_out = (struct tar_file){0};
    memcpy(file_out->name, head + NAME_AT, MANIFEST_NAME_MAX);
    memcpy(number, head + SIZE_AT, LONG_NUMBER_SIZE);
    file_out->size = strtoull(number, NULL, 8);
    memcpy(number, head + TIME_AT, LONG_NUMBER_SIZE);
    file_out->seconds = (int64_t)strtoull(number, NULL, 8);
    if (file_out->size >= TAR_SIZE_MAX || file_out->seconds < 0 ||
        file_out->seconds >= (int64_t)TAR_SIZE_MAX) {
        return false;
    }
    tar_write_head(file_out, again);
    return memcmp(again, head, TAR_BLOCK) == 0;
}
