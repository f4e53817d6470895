/* base64: encodes bytes as text, with padding (RFC 4648). Thread: any; pure. */
#ifndef TOOLS_BASE64_H
#define TOOLS_BASE64_H

#include "common/bytes.h"

/* The size of the encoded text for `size` bytes, including the NUL. */
#define BASE64_SIZE(size) (((size) + 2) / 3 * 4 + 1)

/* Writes BASE64_SIZE(bytes.size) bytes to `out`. */
void base64_write(struct bytes bytes, char *out);

#endif
