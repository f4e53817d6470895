/* See late.h. Thread: I/O. */
#include "late.h"

#include "common/assert.h"

void
late_add(struct late_copies *late, const struct prepared *request, int64_t until_us)
{
    QO_PRE(until_us > 0);
    for (uint32_t i = 0; i < request->repeat_keys_count; i++) {
        struct late_copy *copy = &late->copies[late->next++ % QO_CLIENT_LATE_MAX];
        if (copy->until_us > late->overwritten_until_us) {
            late->overwritten_until_us = copy->until_us;
        }
        copy->key = request->repeat_keys[i];
        copy->until_us = until_us;
    }
    if (until_us > late->until_us) {
        late->until_us = until_us;
    }
}

int64_t
late_until(const struct late_copies *late, const struct prepared *request, int64_t now_us)
{
    int64_t until_us = late->overwritten_until_us;
    if (now_us >= late->until_us || request->repeat_keys_count == 0) {
        return 0;
    }
    for (uint32_t i = 0; i < request->repeat_keys_count; i++) {
        for (uint32_t j = 0; j < QO_CLIENT_LATE_MAX; j++) {
            const struct late_copy *copy = &late->copies[j];
            if (copy->key == request->repeat_keys[i] && copy->until_us > until_us) {
                until_us = copy->until_us;
            }
        }
    }
    return until_us;
}
