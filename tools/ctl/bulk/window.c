/* See window.h. Thread: main. */
#include "bulk/window.h"

#include "calls.h"

enum { DEADLINE_MS_MIN = 60000 };

uint32_t
bulk_deadline_ms(const struct ctl *ctl)
{
    return ctl->timeout_ms > DEADLINE_MS_MIN ? ctl->timeout_ms : DEADLINE_MS_MIN;
}

static void
apply_options(const struct ctl *ctl, struct qo_request *request)
{
    request->node = ctl->node;
    request->deadline_ms = bulk_deadline_ms(ctl);
}

struct qo_result *
bulk_call(struct ctl *ctl, struct qo_request *request)
{
    apply_options(ctl, request);
    return qo_call(ctl->client, request);
}

struct qo_result *
bulk_wait(const struct ctl *ctl, struct pending *pending)
{
    if (pending_look(pending) == NULL) {
        qo_flush(ctl->client);
    }
    return pending_wait(pending);
}

static void
finish_oldest(struct bulk_window *window)
{
    struct bulk_slot *slot = &window->slots[window->first++ % BULK_WINDOW_MAX];
    struct qo_result *result = bulk_wait(window->ctl, &slot->pending);
    window->finish(window->context, slot->item, result);
    qo_result_free(result);
}

void
bulk_drain(struct bulk_window *window)
{
    while (window->first < window->next) {
        finish_oldest(window);
    }
}

void
bulk_send(struct bulk_window *window, struct qo_request *request, void *item)
{
    if (window->next - window->first == BULK_WINDOW_MAX) {
        finish_oldest(window);
    }
    struct bulk_slot *slot = &window->slots[window->next % BULK_WINDOW_MAX];
    *slot = (struct bulk_slot){.item = item};
    (window->has_shared_options ? ctl_add_options : apply_options)(window->ctl, request);
    if (qo_call_queued(window->ctl->client, request, pending_complete, &slot->pending) !=
        QO_CODE_OK) {
        /* The client's queue is full, or the request is invalid. Unlike an asynchronous call, a
         * blocking one has a result in every case. */
        bulk_drain(window);
        slot->pending.result = qo_call(window->ctl->client, request);
    }
    if (++window->next % BULK_PACKET_REQUESTS == 0) {
        qo_flush(window->ctl->client);
    }
}
