/* print: appends formatted text to a buffer. Thread: any. */
#ifndef TOOLS_PICTURES_PRINT_H
#define TOOLS_PICTURES_PRINT_H

#include "common/bytes.h"

/* Appends like printf(), and asserts that one call appends at most 1,023 bytes. That is enough for
 * three names of 64 characters with the text around them, or for the condition of an event. */
void print_append(struct buf *out, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
