/* See ancestry.h. Thread: main. */
#include "ancestry.h"

#include "common/assert.h"
#include "report.h"
#include "store/closure.h"
#include "store/record.h"

/* Describes the first event from `seq` on. Returns zeros if there is none. */
static struct ancestor
read_event_from(struct store_view *view, uint64_t seq)
{
    struct store_events *events = store_events_begin(view, seq, true);
    struct event_record event;
    struct ancestor found = {0};
    struct bytes encoded;
    if (store_events_next(events, &seq, &encoded)) {
        bool is_decoded = event_record_decode(seq, encoded, &event);
        QO_ASSERT(is_decoded);
        found = (struct ancestor){event.epoch, seq, event.at};
    }
    store_events_end(events);
    return found;
}

/* Binary search for the last event up to the end of an epoch. */
static struct ancestor
find_last_event(struct store_view *view, uint64_t epoch)
{
    struct ancestor last = {0};
    for (uint64_t high = store_view_applied(view)->seq; last.seq < high;) {
        uint64_t middle = high - (high - last.seq) / 2;
        const struct ancestor event = read_event_from(view, middle);
        if (event.seq != 0 && event.epoch <= epoch) {
            last = event;
        } else {
            high = middle - 1;
        }
    }
    return last;
}

struct ancestor
ancestry_next(struct store *store, uint64_t epoch)
{
    struct store_view *view = store_view_begin(store);
    uint64_t next = store_lineage(store) > epoch
                        ? store_lineage(store)
                        : read_event_from(view, find_last_event(view, epoch).seq + 1).epoch;
    struct ancestor ancestor = {0};
    if (next > epoch && next < store_applied(store)->epoch) {
        ancestor = find_last_event(view, next);
        ancestor.epoch = next;
    }
    store_view_end(view);
    return ancestor;
}

bool
ancestry_exists(struct store *store)
{
    return store_closure(store).id != 0 || ancestry_next(store, 0).epoch != 0;
}

/* Reads both stores' events at the first seq from `seq` on that retention has left in both. Returns
 * false if there is none. */
static bool
read_pair_from(struct store_view *own, struct store_view *other, uint64_t seq,
               struct ancestor pair_out[2])
{
    do {
        pair_out[0] = read_event_from(own, seq);
        pair_out[1] = pair_out[0].seq != 0 ? read_event_from(other, pair_out[0].seq) : pair_out[0];
        seq = pair_out[1].seq;
    } while (seq > pair_out[0].seq);
    return seq != 0;
}

bool
ancestry_find_fork(struct store_view *own, struct store_view *other, struct ancestor *shared_out)
{
    struct ancestor shared = {0}, pair[2];
    for (uint64_t high = store_view_applied(own)->seq; shared.seq < high;) {
        uint64_t middle = high - (high - shared.seq) / 2;
        if (read_pair_from(own, other, middle, pair) && pair[0].epoch == pair[1].epoch &&
            pair[0].at == pair[1].at) {
            shared = pair[0];
        } else {
            high = middle - 1;
        }
    }
    *shared_out = shared;
    if (read_pair_from(own, other, shared.seq + 1, pair)) {
        return pair[0].epoch == pair[1].epoch;
    }
    /* Retention has left nothing to compare, but a store cannot have had an event of its future. */
    const struct applied_point *end = store_view_applied(other);
    const struct ancestor last = find_last_event(own, end->epoch);
    return last.epoch == end->epoch && last.seq <= end->seq && last.at > end->time;
}

void
ancestry_inherit(json_t *report, const json_t *earlier, int64_t branched_at)
{
    const json_t *erasures = json_object_get(earlier, "erasures");
    for (size_t i = 0; i < json_array_size(erasures); i++) {
        json_t *erasure = json_array_get(erasures, i);
        if (json_is_true(json_object_get(erasure, "scheduled"))) {
            continue;
        }
        bool is_other_order = json_is_false(json_object_get(erasure, "restored")) ||
                              json_is_true(json_object_get(erasure, "recreated"));
        if (is_other_order &&
            json_integer_value(json_object_get(erasure, "created_at")) >= branched_at) {
            json_object_update_new(erasure, json_pack("{s:b, s:b, s:n}", "restored", false,
                                                      "recreated", false, "created_at"));
        }
        json_object_set_new(erasure, "inherited", json_true());
        json_array_append(json_object_get(report, "erasures"), erasure);
    }
}

void
ancestry_add_unknown(json_t *report, const char *why)
{
    report_add(report, "unknown_earlier", json_string(why));
}
