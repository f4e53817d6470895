/* See unsent.h, which names the threads. */
#include "unsent.h"

#include <stdatomic.h>

#include "common/assert.h"
#include "gate_limits.h"

static _Atomic size_t total_bytes;

bool
unsent_add(struct unsent *unsent, size_t bytes, size_t limit)
{
    QO_PRE(unsent->bytes == 0);
    if (bytes <= GATE_SMALL_RESPONSE_BYTES) {
        return true;
    }
    unsent->bytes = bytes;
    if (atomic_fetch_add(&total_bytes, bytes) + bytes > limit) {
        unsent_remove(unsent);
    }
    return unsent->bytes > 0;
}

void
unsent_remove(struct unsent *unsent)
{
    if (unsent->bytes > 0) {
        (void)atomic_fetch_sub(&total_bytes, unsent->bytes);
        unsent->bytes = 0;
    }
}
