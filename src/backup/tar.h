/*
 * tar: the file headers of a tar archive (ustar, POSIX.1-1988). The reader accepts only the exact
 * bytes that the writer produces, so it detects every changed byte of a header. Thread: any. No
 * side effects.
 */
#ifndef BACKUP_TAR_H
#define BACKUP_TAR_H

#include <stdbool.h>
#include <stdint.h>

#include "backup/manifest.h"

enum { TAR_BLOCK = 512, TAR_END_BLOCKS = 2 };
/* Files must be smaller than this, because a header has eleven octal digits for the size. */
#define TAR_SIZE_MAX (UINT64_C(1) << 33)

struct tar_file {
    char name[MANIFEST_NAME_MAX + 1];
    uint64_t size;
    int64_t seconds; /* Time of the last change, since the Unix epoch. */
};

void tar_write_head(const struct tar_file *file, uint8_t out[TAR_BLOCK]);
/* Returns false if tar_write_head() would not write these bytes. */
bool tar_read_head(const uint8_t head[TAR_BLOCK], struct tar_file *file_out);
/* Reports whether a header has a valid checksum. Any program may have written it. */
bool tar_is_head(const uint8_t head[TAR_BLOCK]);

/* Returns the number of zero bytes that pad a file of `size` bytes to a multiple of TAR_BLOCK. */
static inline uint32_t
tar_padding(uint64_t size)
{
    return (uint32_t)((TAR_BLOCK - size % TAR_BLOCK) % TAR_BLOCK);
}

#endif
