/* See fuzz.h. */
#include "fuzz.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/hash.h"

/* For each unit test. Large inputs would slow the fuzzer down. */
enum { RECORDED_MAX = 400, RECORDED_BYTES_MAX = 16384 };

void
fuzz_read_file(const char *path, struct buf *out)
{
    char piece[4096];
    FILE *file = fopen(path, "rb");
    QO_ASSERT(file != NULL);
    for (size_t size; (size = fread(piece, 1, sizeof piece, file)) > 0;) {
        buf_append(out, piece, size);
    }
    (void)fclose(file);
}

void
fuzz_write_file(const char *path, struct bytes contents)
{
    FILE *file = fopen(path, "wb");
    QO_ASSERT(file != NULL);
    size_t written = fwrite(contents.data, 1, contents.size, file);
    int closed = fclose(file);
    QO_ASSERT(written == contents.size && closed == 0);
}

void
fuzz_record(uint8_t variant, struct bytes input)
{
    static uint32_t recorded;
    const char *directory = getenv("QO_FUZZ_RECORD");
    if (directory == NULL || input.size > RECORDED_BYTES_MAX) {
        return;
    }
    char path[PATH_MAX];
    struct buf whole = {0};
    buf_put_u8(&whole, variant);
    buf_append(&whole, input.data, input.size);
    (void)snprintf(path, sizeof path, "%s/%016" PRIx64, directory, hash_xxh64(buf_bytes(&whole)));
    if (access(path, F_OK) != 0) {
        fuzz_write_file(path, buf_bytes(&whole));
        recorded++;
    }
    buf_free(&whole);
    if (recorded == RECORDED_MAX) {
        _exit(0);
    }
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size > 0) {
        fuzz_one(data[0], bytes_make(data + 1, size - 1));
    }
    return 0;
}
