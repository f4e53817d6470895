/* See grace.h. Thread: any; pure. */
#include "timeouts/grace.h"

#include "common/assert.h"
#include "common/limits.h"

static int64_t
clamp(int64_t value, int64_t max)
{
    value = value < max ? value : max;
    return value > 0 ? value : 0;
}

int64_t
grace_advance(struct grace *grace, uint64_t term, int64_t now_us, int64_t max_us)
{
    QO_PRE(max_us >= 0 && now_us >= grace->writable_us);
    int64_t gap_us = now_us - grace->writable_us;
    bool is_outage = gap_us >= QO_OUTAGE_MS_MIN * INT64_C(1000);
    if (is_outage) {
        grace->left_us = gap_us > grace->left_us ? gap_us : grace->left_us;
    } else {
        grace->left_us -= gap_us;
        grace->spent_us += gap_us;
    }
    grace->left_us = clamp(grace->left_us, max_us - grace->spent_us);
    grace->spent_us = grace->left_us > 0 ? grace->spent_us : 0;
    grace->term = term;
    grace->writable_us = now_us;
    return is_outage ? gap_us : 0;
}

void
grace_merge(struct grace *grace, const struct grace *other)
{
    if (other->term > grace->term ||
        (other->term == grace->term && other->writable_us > grace->writable_us)) {
        *grace = *other;
    }
}
