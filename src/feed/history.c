/* See feed/feed.h. Thread: readers. */
#include "feed/feed.h"

#include "common/assert.h"
#include "walk.h"

/* Passes walk->event to `each`. Returns false if `each` has no room for it. */
static bool
pass_event(const struct walk *walk, feed_event_fn each, void *context)
{
    const struct registry *registry = store_registry(store_view_store(walk->view));
    const struct definition *definition =
        registry_get(registry, REGISTRY_PUBLISHED, walk->event.definition);
    if (definition == NULL) {
        qo_fatal(FATAL_CORRUPT, "event %llu refers to definition %u, which does not exist",
                 (unsigned long long)walk->event.seq, (unsigned)walk->event.definition);
    }
    return each(context, &walk->event, definition);
}

static void
read_descending(struct walk *walk, uint64_t from, uint32_t limit, feed_event_fn each, void *context,
                struct feed_history_page *page)
{
    uint64_t version = from == 0 || from > walk->record.version ? walk->record.version : from;
    uint64_t oldest = walk_oldest(walk);
    if (oldest == 0 || version < oldest) {
        return;
    }
    walk_to(walk, version);
    while (pass_event(walk, each, context)) {
        page->given++;
        version--;
        if (version < oldest || page->given == limit) {
            break;
        }
        walk_read(walk, walk->event.prev, version);
    }
    page->more = version >= oldest;
}

/* An event only refers to earlier ones. So this function reads backwards from the last event of the
 * page to the first and notes their seqs, then reads them again in ascending order. Each event is
 * read twice, and none is kept in memory. */
static void
read_ascending(struct walk *walk, uint64_t from, uint32_t limit, feed_event_fn each, void *context,
               struct feed_history_page *page)
{
    uint64_t newest = walk->record.version;
    uint64_t oldest = walk_oldest(walk), first = from < oldest ? oldest : from;
    if (oldest == 0 || first > newest) {
        return;
    }
    uint64_t last = newest - first < limit ? newest : first + limit - 1;
    uint32_t count = (uint32_t)(last - first + 1);
    uint64_t seqs[QO_LIMIT_MAX];
    walk_to(walk, last);
    seqs[count - 1] = walk->event.seq;
    for (uint32_t i = count - 1; i > 0; i--) {
        seqs[i - 1] = walk->event.prev;
        walk_read(walk, walk->event.prev, first + i - 1);
    }
    for (uint32_t i = 0; i < count; i++) {
        walk_read(walk, seqs[i], first + i);
        if (!pass_event(walk, each, context)) {
            break;
        }
        page->given++;
    }
    page->more = first + page->given <= newest;
}

bool
feed_read_history(struct store_view *view, const struct feed_history *history, feed_event_fn each,
                  void *context, struct feed_history_page *page)
{
    QO_PRE(history->limit >= 1 && history->limit <= QO_LIMIT_MAX);
    struct walk walk;
    *page = (struct feed_history_page){0};
    if (!walk_begin(&walk, view, history->id)) {
        return false;
    }
    if (history->descending) {
        read_descending(&walk, history->from_version, history->limit, each, context, page);
    } else {
        read_ascending(&walk, history->from_version, history->limit, each, context, page);
    }
    QO_POST(page->given <= history->limit);
    walk_end(&walk);
    return true;
}

/* Reads the newest event that is not later than `time`. Returns false if there is none. Times never
 * decrease from version to version, so this function can search backwards as walk_to() does. Each
 * event has two links (walk.h): `prev` leads to the previous version, and `jump` may skip several
 * versions. At the start of each step, the event of version `at` has been read and is later than
 * `time`. The step follows `jump` if the event to which it leads is also later than `time`,
 * otherwise `prev`. */
static bool
walk_to_time(struct walk *walk, int64_t time)
{
    uint64_t at = walk->record.version;
    walk_read(walk, walk->record.seq, at);
    while (walk->event.at > time) {
        if (at == 1) {
            return false;
        }
        uint64_t jump = at & (at - 1), jump_seq = walk->event.jump, prev_seq = walk->event.prev;
        if (jump > 0) {
            walk_read(walk, jump_seq, jump);
            if (walk->event.at > time) {
                at = jump;
                continue;
            }
        }
        at--;
        if (at != jump) {
            walk_read(walk, prev_seq, at);
        }
    }
    return true;
}

/* Returns the order as it is now, in the form that feed_read_as_of() returns. */
static struct order_record
present_record(const struct order_record *record, struct arena *arena)
{
    struct order_record order = *record;
    order.entered_version = 0;
    order.prefixes_count = order.fingerprints_set = 0;
    order.attributes = arena_copy(arena, record->attributes);
    return order;
}

enum feed_past
feed_read_as_of(struct store_view *view, struct bytes id, int64_t at, struct arena *arena,
                struct order_record *order_out)
{
    struct walk walk;
    if (!walk_begin(&walk, view, id)) {
        return FEED_PAST_NO_ORDER;
    }
    if (walk_oldest(&walk) != 1) {
        bool is_present = at >= walk.record.updated_at;
        if (is_present) {
            *order_out = present_record(&walk.record, arena);
        }
        walk_end(&walk);
        return is_present ? FEED_PAST_FOUND : FEED_PAST_REMOVED;
    }
    bool found = walk.record.created_at <= at && walk_to_time(&walk, at);
    if (found) {
        const struct event_record *event = &walk.event;
        *order_out = (struct order_record){
            .definition = event->definition,
            .state = event->to,
            .version = event->version,
            .seq = event->seq,
            .created_at = walk.record.created_at,
            .updated_at = event->at,
            .entered_seq = event->entered_seq,
            .entered_at = event->entered_at,
            .deadline = event->deadline,
            .next_timeout = event->next_timeout,
            .chain = event->chain,
        };
        struct buf held = {0};
        if (!walk_fold(&walk, order_out->seq, order_out->version, &held)) {
            qo_fatal(FATAL_CORRUPT, "the events of order '%.*s' are inconsistent",
                     BYTES_FORMAT(id));
        }
        order_out->attributes = arena_copy(arena, buf_bytes(&held));
        buf_free(&held);
    }
    walk_end(&walk);
    return found ? FEED_PAST_FOUND : FEED_PAST_NO_ORDER;
}

/* Returns the seq of the order's first event from `seq` on, or UINT64_MAX. */
static uint64_t
walk_back_to_seq(struct walk *walk, uint64_t seq)
{
    uint64_t least = seq > walk->first ? seq : walk->first;
    struct version_place at = {.version = walk->record.version, .seq = walk->record.seq};
    if (at.seq < least) {
        return UINT64_MAX;
    }
    while (at.seq > least && at.version > 1) {
        walk_read(walk, at.seq, at.version);
        uint64_t jump = at.version & (at.version - 1);
        if (jump > 0 && walk->event.jump >= least) {
            at = (struct version_place){.version = jump, .seq = walk->event.jump};
        } else if (walk->event.prev >= least) {
            at = (struct version_place){.version = at.version - 1, .seq = walk->event.prev};
        } else {
            break;
        }
    }
    return at.seq;
}

uint64_t
feed_next_of_order(struct store_view *view, struct bytes id, uint64_t seq)
{
    struct walk walk;
    if (!walk_begin(&walk, view, id)) {
        return UINT64_MAX;
    }
    uint64_t next = walk_back_to_seq(&walk, seq);
    walk_end(&walk);
    return next;
}

bool
feed_attributes_after(struct store_view *view, const struct event_record *event,
                      struct arena *arena, struct bytes *attributes_out)
{
    struct walk walk;
    struct buf held = {0};
    if (!walk_begin(&walk, view, event->id)) {
        return false;
    }
    bool exists = walk_back_to_seq(&walk, event->seq) == event->seq;
    bool is_past = exists && event->seq != walk.record.seq &&
                   walk_fold(&walk, event->seq, event->version, &held);
    *attributes_out = arena_copy(arena, is_past ? buf_bytes(&held) : walk.record.attributes);
    buf_free(&held);
    walk_end(&walk);
    return exists;
}
