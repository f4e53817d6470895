/* See pulse.h, which names the threads. */
#include "pulse.h"

#include "common/clock.h"

static void
receive_pulse(struct qo_result *result, void *context)
{
    struct pulse *pulse = context;
    enum qo_code code = qo_result_code(result);
    pthread_mutex_lock(pulse->mutex);
    pulse->is_pending = false;
    if (code == QO_CODE_OK || code == QO_CODE_NOT_FOUND) {
        pulse->answered_us = clock_monotonic_us();
    }
    pthread_mutex_unlock(pulse->mutex);
    qo_result_free(result);
}

void
pulse_check(struct pulse *pulse, struct qo_client *client, int64_t now_us)
{
    static const struct qo_request read = {
        .method = QO_METHOD_GET, .id = "readyz", .deadline_ms = GATE_PULSE_FRESH_MS};
    if (!pulse->is_pending && now_us - pulse->answered_us >= GATE_PULSE_MS * INT64_C(1000)) {
        pulse->is_pending = qo_call_async(client, &read, receive_pulse, pulse) == QO_CODE_OK;
    }
}
