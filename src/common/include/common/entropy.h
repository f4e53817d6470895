/*
 * entropy: random bytes from the kernel, good enough for secrets. The replicated state machine
 * never uses them. Thread: any.
 */
#ifndef COMMON_ENTROPY_H
#define COMMON_ENTROPY_H

#include <stddef.h>

enum { ENTROPY_BYTES_MAX = 256 }; /* Up to this size, getrandom() never returns a part. */

/* Ends the process if the kernel has no getrandom(), as before Linux 3.17. */
void entropy_fill(void *out, size_t size);
/* Writes `size` - 1 lower-case hex digits and a NUL. `size` is odd. */
void entropy_hex(char *out, size_t size);

#endif
