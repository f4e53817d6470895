/* See entropy.h. Thread: any. */
#include "common/entropy.h"

#include <errno.h>
#include <string.h>
#include <sys/random.h>

#include "common/assert.h"
#include "common/hash.h"

void
entropy_fill(void *out, size_t size)
{
    QO_PRE(size <= ENTROPY_BYTES_MAX);
    while (getrandom(out, size, 0) < 0) {
        if (errno != EINTR) {
            qo_fatal(FATAL_CONFIG, "getrandom: %s", strerror(errno));
        }
    }
}

void
entropy_hex(char *out, size_t size)
{
    uint8_t bytes[ENTROPY_BYTES_MAX];
    QO_PRE(size % 2 == 1);
    entropy_fill(bytes, size / 2);
    hash_hex(bytes_make(bytes, size / 2), out);
}
