/* See removal.h. Thread: receive_first() runs on the thread of the libquorder client. */
#include "removal.h"

#include "common/assert.h"

/* Returns the seq of the first event that still exists, according to a result of feed.read. Returns
 * 0 if the result does not contain this information, or belongs to another epoch (PROTOCOL.md). */
static uint64_t
read_first_seq(const struct qo_result *result, uint64_t epoch)
{
    size_t count = 0;
    const struct qo_failure *failure = qo_result_failure(result);
    if (failure != NULL) {
        return failure->code == QO_CODE_POSITION_LOST && failure->epoch == epoch
                   ? failure->first_seq
                   : 0;
    }
    const struct qo_page *page = qo_result_page(result);
    const struct qo_event *events = qo_result_events(result, &count);
    return page->epoch != epoch ? 0 : count > 0 ? events[0].seq : page->next_seq;
}

static void
receive_first(struct qo_result *result, void *context)
{
    struct removal *removal = context;
    pthread_mutex_lock(removal->mutex);
    QO_ASSERT(removal->is_pending);
    removal->is_pending = false;
    window_remove_before(removal->window, read_first_seq(result, removal->window->epoch));
    pthread_mutex_unlock(removal->mutex);
    qo_result_free(result);
}

void
removal_check(struct removal *removal, struct qo_client *client)
{
    const struct window *window = removal->window;
    if (removal->is_pending || window->first_seq == window->next_seq || window->epoch == 0) {
        return;
    }
    struct qo_request *request = qo_request_new("feed.read", QO_EFFECT_NONE);
    request->deadline_ms = GATE_DEADLINE_MS;
    (void)qo_request_set_integer(request, "from_seq", (int64_t)window->first_seq);
    (void)qo_request_set_integer(request, "epoch", (int64_t)window->epoch);
    (void)qo_request_set_integer(request, "limit", 1);
    removal->is_pending = qo_call_async(client, request, receive_first, removal) == QO_CODE_OK;
    qo_request_free(request);
}
