/* See pauses.h. Thread: the one that scans for timeouts. */
#include "pauses.h"

#include "common/log.h"

/* Returns the seq of the order's last event, or 0 if the order does not exist. */
static uint64_t
find_last_seq(struct store_view *view, struct bytes id)
{
    struct buf encoded = {0};
    struct order_record record;
    bool found = store_view_get_order(view, id, &encoded) &&
                 order_record_decode(buf_bytes(&encoded), &record);
    buf_free(&encoded);
    return found ? record.seq : 0;
}

/* Searches an order's history for an amendment in `epoch`, from `seq` back to `checked_seq`. */
static bool
has_amendment(struct store_view *view, uint64_t seq, uint64_t checked_seq, uint32_t epoch)
{
    struct buf encoded = {0};
    struct event_record event;
    bool found = false;
    while (!found && seq > checked_seq && store_view_get_event(view, seq, &encoded) &&
           event_record_decode(seq, buf_bytes(&encoded), &event) && event.epoch == epoch) {
        found = event.event == RECORD_AMEND;
        seq = event.prev;
        buf_clear(&encoded);
    }
    buf_free(&encoded);
    return found;
}

static void
update_pause(struct pause *pause, struct bytes id, struct store *store, uint32_t epoch)
{
    struct store_view *view = store_view_begin(store);
    uint64_t seq = find_last_seq(view, id);
    pause->ended = has_amendment(view, seq, pause->checked_seq, epoch);
    pause->checked_seq = seq;
    store_view_end(view);
    if (pause->ended) {
        log_line(LOG_INFO, "timeouts_resumed",
                 "id=%s text=\"this order was amended: remove it from pause_timeouts\"",
                 log_quote(id).text);
    } else if (!pause->logged) {
        log_line(LOG_WARN, "timeouts_paused", "id=%s text=\"%s\"", log_quote(id).text,
                 seq == 0 ? "this order does not exist: check pause_timeouts"
                          : "its timeouts resume after quorderctl order amend");
    }
    pause->logged = true;
}

bool
pauses_update(struct pauses *pauses, struct store *store, uint32_t epoch)
{
    bool any_ended = false;
    for (uint32_t i = 0; i < pauses->orders->count; i++) {
        struct pause *pause = &pauses->list[i];
        if (!pause->ended) {
            update_pause(pause, bytes_text(pauses->orders->ids[i]), store, epoch);
            any_ended = any_ended || pause->ended;
        }
    }
    return any_ended;
}

static bool
is_paused(const struct pauses *pauses, struct bytes id)
{
    for (uint32_t i = 0; i < pauses->orders->count; i++) {
        if (!pauses->list[i].ended && bytes_equal(id, bytes_text(pauses->orders->ids[i]))) {
            return true;
        }
    }
    return false;
}

uint32_t
pauses_filter(const struct pauses *pauses, struct store_deadline *rows, uint32_t count)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (!is_paused(pauses, rows[i].id)) {
            rows[kept++] = rows[i];
        }
    }
    return kept;
}
