/* See unsent.h, which names the threads. */
#include "unsent.h"

#include <pthread.h>

#include "common/assert.h"
#include "gate_limits.h"

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct list counted; /* Short enough to scan, because all entries are large. */
static size_t total_bytes;

/* An owner's only response may have any size, or the owner could never read it. */
static bool
fits_share(const struct unsent *unsent, size_t bytes)
{
    size_t held = 0;
    LIST_EACH (struct unsent, other, &counted, link) {
        held += other->owner == unsent->owner ? other->bytes : 0;
    }
    size_t share = total_bytes < GATE_RESPONSES_BUSY_BYTES ? GATE_OWNER_RESPONSES_BYTES_MAX
                                                           : GATE_OWNER_RESPONSES_BUSY_BYTES_MAX;
    return held == 0 || held + bytes <= share;
}

enum unsent_verdict
unsent_add(struct unsent *unsent, size_t bytes, size_t limit)
{
    QO_PRE(unsent->bytes == 0);
    if (bytes <= GATE_SMALL_RESPONSE_BYTES) {
        return UNSENT_ADMITTED;
    }
    enum unsent_verdict verdict = UNSENT_ADMITTED;
    pthread_mutex_lock(&mutex);
    if (unsent->owner != 0 && !fits_share(unsent, bytes)) {
        verdict = UNSENT_OVER_SHARE;
    } else if (total_bytes + bytes > limit) {
        verdict = UNSENT_OVER_LIMIT;
    } else {
        unsent->bytes = bytes;
        total_bytes += bytes;
        list_append(&counted, &unsent->link);
    }
    pthread_mutex_unlock(&mutex);
    return verdict;
}

void
unsent_remove(struct unsent *unsent)
{
    if (unsent->bytes > 0) {
        pthread_mutex_lock(&mutex);
        list_remove(&counted, &unsent->link);
        total_bytes -= unsent->bytes;
        pthread_mutex_unlock(&mutex);
        unsent->bytes = 0;
    }
}
