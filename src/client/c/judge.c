/* See judge.h. Thread: any. */
#include "judge.h"

#include "common/assert.h"
#include "common/limits.h"

/* Classifies an error by the numeric range of its code (PROTOCOL.md), so that this also works for
 * codes that later releases add. */
enum verdict
judge_answer(struct answer_facts facts, struct call_facts call)
{
    QO_PRE(facts.code < QO_CODE_UNREACHABLE); /* Higher codes come only from the library. */
#if defined(QO_MUTANT_BELIEVE_REFUSALS)
    call.live = false;
#endif
    if (facts.code == QO_CODE_OK) {
        return VERDICT_DONE;
    }
    if (facts.code == QO_CODE_NOT_LEADER && facts.names_leader) {
        return VERDICT_REDIRECTED;
    }
    bool refused = facts.code < QO_CODE_NOT_LEADER;
    bool broken = facts.code >= QO_CODE_INTERNAL && !facts.unknown_effect;
    if (!refused && !broken) {
        return VERDICT_AGAIN;
    }
    bool denied = facts.code == QO_CODE_UNAUTHORIZED || facts.code == QO_CODE_FORBIDDEN;
    if (call.is_write && call.doubt && (!call.is_deduplicated || denied)) {
        return VERDICT_UNKNOWN;
    }
    return call.is_write && call.live ? VERDICT_AGAIN_LATE
           : refused                  ? VERDICT_REFUSED
                                      : VERDICT_BROKEN;
}

bool
judge_doubtful(struct answer_facts facts)
{
    /* A node answers unknown_outcome if it has forwarded a copy (one transmission of the request)
     * to the leader, and then lost its link to the leader. The leader may still receive and execute
     * that copy. */
    return facts.code == QO_CODE_UNKNOWN_OUTCOME ||
           (facts.code >= QO_CODE_NOT_LEADER && facts.unknown_effect);
}

enum verdict
judge_worse(enum verdict a, enum verdict b)
{
    if (a == VERDICT_REDIRECTED || b == VERDICT_REDIRECTED) {
        return VERDICT_AGAIN; /* A redirection of one operation does not apply to the batch. */
    }
    return a > b ? a : b;
}

int64_t
judge_live_until(int64_t since_us, uint32_t timeout_ms)
{
    QO_PRE(timeout_ms >= 1 && timeout_ms <= QO_TIMEOUT_MS_MAX);
    return since_us + ((int64_t)timeout_ms + QO_CLIENT_LATE_MARGIN_MS) * 1000;
}

uint32_t
judge_copy_timeout_ms(uint32_t timeout_ms, int64_t left_us)
{
    QO_PRE(timeout_ms >= 1);
    int64_t left_ms = (left_us - left_us / 8) / 1000;
    if (left_ms < 1) {
        return 1;
    }
    return left_ms < timeout_ms ? (uint32_t)left_ms : timeout_ms;
}

enum qo_outcome
judge_end(bool is_write, bool doubt)
{
    return is_write && doubt ? QO_OUTCOME_UNKNOWN : QO_OUTCOME_FAILED;
}

int64_t
judge_backoff_us(uint32_t attempts, uint32_t min_ms, uint32_t max_ms, uint64_t chance)
{
    QO_PRE(min_ms >= 1 && min_ms <= max_ms && max_ms <= UINT32_MAX / 2);
    uint32_t span_ms = min_ms;
    for (uint32_t i = 0; i < attempts && span_ms < max_ms; i++) {
        span_ms *= 2;
    }
    if (span_ms > max_ms) {
        span_ms = max_ms;
    }
    uint64_t half_us = (uint64_t)span_ms * 500;
    return (int64_t)(half_us + chance % (half_us + 1));
}
