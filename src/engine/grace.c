/* See grace.h. Thread: any; pure. */
#include "grace.h"

#include "common/assert.h"
#include "common/limits.h"

static int64_t
clamp(int64_t value, int64_t max)
{
    value = value < max ? value : max;
    return value > 0 ? value : 0;
}

bool
grace_advance(struct grace *grace, struct grace_probe probe, int64_t max_us)
{
    QO_PRE(max_us >= 0 && probe.took_us >= 0);
    /* The previous leader's clock may have been ahead. */
    const int64_t gap_us = clamp(probe.began_at - grace->probed_at, INT64_MAX) + probe.took_us;
    const int64_t passed_us = clamp(gap_us - grace->took_us, INT64_MAX);
    const int64_t phase_us_max = GRACE_PHASE_FACTOR * max_us;
    const bool is_outage = gap_us >= QO_OUTAGE_MS_MIN * INT64_C(1000);
    const int64_t left_us = !is_outage                ? grace->left_us - passed_us
                            : gap_us > grace->left_us ? gap_us
                                                      : grace->left_us;
    struct grace next = {.term = probe.term,
                         .probed_at = probe.began_at,
                         .probed_us = probe.began_us,
                         .took_us = probe.took_us,
                         .left_us = clamp(left_us, max_us)};
    if (next.left_us > 0) {
        next.phase_us =
            grace->phase_us + (is_outage ? phase_us_max / GRACE_PHASE_OUTAGES : passed_us);
        next.phase_began_at = grace->phase_began_at;
        next.released_until = grace->released_until;
        if (next.phase_began_at == 0 || next.phase_us >= phase_us_max) {
            next.released_until = next.phase_began_at;
            next.phase_began_at = probe.began_at + probe.took_us;
            next.phase_us = 0;
        }
    }
    *grace = next;
    return is_outage;
}

int64_t
grace_horizon(const struct grace *grace)
{
    return grace->left_us > 0 ? clamp(grace->released_until, grace->probed_at) : grace->probed_at;
}

static bool
is_better(const struct grace *other, const struct grace *grace)
{
    if (other->term != grace->term) {
        return other->term > grace->term;
    }
    if (other->is_estimate != grace->is_estimate) {
        return grace->is_estimate;
    }
    if (other->is_estimate) {
        return other->probed_us > grace->probed_us;
    }
    /* Of two reports of the same probe, the less delayed one wins. */
    return other->probed_at != grace->probed_at ? other->probed_at > grace->probed_at
                                                : other->probed_us < grace->probed_us;
}

void
grace_merge(struct grace *grace, const struct grace *other)
{
    if (is_better(other, grace)) {
        *grace = *other;
    }
}
