/*
 * checked: small files that are replaced atomically and have a checksum. Format: magic:le32,
 * CRC-32C of the content:le32, the content. Thread: any; blocks on the disk.
 */
#ifndef CONSENSUS_CHECKED_H
#define CONSENSUS_CHECKED_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

enum { CHECKED_BYTES_MAX = 8192 }; /* The maximum size of a whole file. */

/* Creates or replaces DIRECTORY/NAME durably. On failure returns false and sets errno; then either
 * the old or the new file exists. */
bool checked_write(const char *directory, const char *name, uint32_t magic, struct bytes content);

/* Like checked_write(), but a failure ends the process (FATAL_STORAGE). */
void checked_keep(const char *directory, const char *name, uint32_t magic, struct bytes content);

/* Reads DIRECTORY/NAME into `file`; `content_out` points into `file`. On failure, returns false and
 * sets errno. EBADMSG means that the file is damaged. */
bool checked_read(const char *directory, const char *name, uint32_t magic,
                  uint8_t file[CHECKED_BYTES_MAX], struct bytes *content_out);

#endif
