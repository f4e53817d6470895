/* Answers order.get, order.get_many and order.history. Thread: reader; a cached order.get may run
 * on the loop, without a view. */
#include "common/assert.h"
#include "common/limits.h"
#include "feed/feed.h"
#include "requests/handler.h"
#include "requests/reading.h"
#include "store/forget.h"

static void
read_as_of(struct reading *reading)
{
    const struct wire_request *wire = reading->wire;
    int64_t last = store_view_applied(reading->view)->time;
    if (wire->as_of > last) {
        const struct wire_failure failure = {.error = QO_BAD_REQUEST,
                                             .field = bytes_text("as_of"),
                                             .has_limit = true,
                                             .limit = last};
        reading_fail(reading, &failure);
        return;
    }
    struct order_record record;
    enum feed_past past =
        feed_read_as_of(reading->view, wire->id, wire->as_of, &reading->job->arena, &record);
    if (past != FEED_PAST_FOUND) {
        reading_fail_not_found(reading, past == FEED_PAST_REMOVED ? "history" : "order");
        return;
    }
    struct wire_order order = reading_render_order(reading, wire->id, &record);
    wire_put_result(reading->out, wire->msgid);
    wire_put_order_get(reading->out, &order, reading->applied_seq);
}

static void
read_get(struct reading *reading)
{
    struct wire_order order;
    if (!reading_admits_order(reading, reading->wire->id)) {
        return;
    }
    if (reading->wire->has_as_of) {
        read_as_of(reading);
    } else if (!reading_get_order(reading, reading->wire->id, &order)) {
        reading_fail_not_found(reading, "order");
    } else {
        wire_put_result(reading->out, reading->wire->msgid);
        wire_put_order_get(reading->out, &order, reading->applied_seq);
    }
}

static void
read_get_many(struct reading *reading)
{
    const struct wire_texts *ids = &reading->wire->ids;
    wire_put_result(reading->out, reading->wire->msgid);
    struct wire_list list = wire_begin_list(reading->out, WIRE_LIST_GET_MANY);
    bool more = false;
    for (uint32_t i = 0; i < ids->count && !more; i++) {
        struct wire_order order;
        if (!reading_admits_order(reading, ids->items[i])) {
            return;
        }
        size_t before = reading->out->size;
        bool found = reading_get_order(reading, ids->items[i], &order);
        if (!found && reading->job->may_lack_entries) {
            reading_fail_not_found(reading, "order");
            return;
        }
        wire_put_order(reading->out, found ? &order : NULL);
        if (reading_fits(reading, before)) {
            wire_list_added(&list);
        } else {
            more = true;
        }
    }
    wire_end_list(&list, (struct wire_page){.more = more, .applied_seq = reading->applied_seq});
}

static void
read_history(struct reading *reading)
{
    const struct wire_request *wire = reading->wire;
    const struct feed_history history = {
        .id = wire->id,
        .from_version = wire->has_from_version ? wire->from_version : 0,
        .limit = wire->limit,
        .descending = wire->descending,
    };
    if (!reading_admits_order(reading, wire->id)) {
        return;
    }
    /* order.get does not report this, because it would need the disk for each cached order. */
    bool waits = wire->owner.data == NULL && store_view_is_waiting(reading->view, wire->id);
    wire_put_result(reading->out, wire->msgid);
    struct wire_list list =
        wire_begin_list(reading->out, waits ? WIRE_LIST_HISTORY_TO_ERASE : WIRE_LIST_HISTORY);
    struct event_sink sink = {reading, &list, 0, QO_MESSAGE_MAX - READING_END_ROOM};
    struct feed_history_page page = {0};
    struct wire_order order;
    bool nothing = wire->descending && wire->has_from_version && wire->from_version == 0;
    if (nothing ? !reading_get_order(reading, wire->id, &order)
                : !feed_read_history(reading->view, &history, reading_put_event, &sink, &page)) {
        reading_fail_not_found(reading, "order");
        return;
    }
    wire_end_list(&list, (struct wire_page){.more = page.more,
                                            .applied_seq = reading->applied_seq,
                                            .erasure_pending = waits});
}

HANDLER(WIRE_ORDER_GET) = {.read = read_get};
HANDLER(WIRE_ORDER_GET_MANY) = {.read = read_get_many};
HANDLER(WIRE_ORDER_HISTORY) = {.read = read_history};
