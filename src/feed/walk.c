/* See walk.h. Thread: readers. */
#include "walk.h"

#include "common/assert.h"
#include "common/attributes.h"
#include "store/keep.h"

bool
walk_begin(struct walk *walk, struct store_view *view, struct bytes id)
{
    *walk = (struct walk){.view = view, .id = id};
    if (!store_view_get_order(view, id, &walk->record_bytes)) {
        buf_free(&walk->record_bytes);
        return false;
    }
    if (!order_record_decode(buf_bytes(&walk->record_bytes), &walk->record)) {
        qo_fatal(FATAL_CORRUPT, "order '%.*s' does not decode", BYTES_FORMAT(id));
    }
    const struct definition *definition = registry_get(store_registry(store_view_store(view)),
                                                       REGISTRY_PUBLISHED, walk->record.definition);
    QO_ASSERT(definition != NULL);
    walk->first = keep_first(store_view_keep(view), definition->machine_number);
    return true;
}

void
walk_end(struct walk *walk)
{
    buf_free(&walk->record_bytes);
    buf_free(&walk->event_bytes);
    *walk = (struct walk){0};
}

bool
walk_try(struct walk *walk, uint64_t seq, uint64_t version)
{
    buf_clear(&walk->event_bytes);
    return store_view_get_event(walk->view, seq, &walk->event_bytes) &&
           event_record_decode(seq, buf_bytes(&walk->event_bytes), &walk->event) &&
           walk->event.version == version && bytes_equal(walk->event.id, walk->id);
}

void
walk_read(struct walk *walk, uint64_t seq, uint64_t version)
{
    if (!walk_try(walk, seq, version)) {
        qo_fatal(FATAL_CORRUPT, "event %llu is not version %llu of order '%.*s'",
                 (unsigned long long)seq, (unsigned long long)version, BYTES_FORMAT(walk->id));
    }
}

void
walk_to(struct walk *walk, uint64_t version)
{
    QO_PRE(version >= 1 && version <= walk->record.version);
    struct version_place at = order_record_near(&walk->record, version);
    walk_read(walk, at.seq, at.version);
    while (at.version > version) {
        at = event_record_near(&walk->event, version);
        walk_read(walk, at.seq, at.version);
    }
}

uint64_t
walk_oldest(struct walk *walk)
{
    if (walk->first == 0) {
        return 1;
    }
    if (walk->record.seq < walk->first) {
        return 0;
    }
    walk_read(walk, walk->record.seq, walk->record.version);
    for (;;) {
        uint64_t version = walk->event.version, jump = version & (version - 1);
        if (jump > 0 && walk->event.jump >= walk->first) {
            walk_read(walk, walk->event.jump, jump);
        } else if (version > 1 && walk->event.prev >= walk->first) {
            walk_read(walk, walk->event.prev, version - 1);
        } else {
            return version;
        }
    }
}

/* Reports whether the event that created this version contains all attributes of the order. */
static bool
has_all_attributes(uint64_t version)
{
    return version == 1 || version % QO_SNAPSHOT_EVERY == 0;
}

bool
walk_fold(struct walk *walk, uint64_t seq, uint64_t version, struct buf *out)
{
    uint64_t seqs[QO_SNAPSHOT_EVERY]; /* The seqs of `version`, `version` - 1, and so on. */
    uint32_t count = 0;
    bool right = walk_try(walk, seq, version);
    while (right && !has_all_attributes(version)) {
        QO_ASSERT(count < QO_SNAPSHOT_EVERY);
        seqs[count++] = seq;
        seq = walk->event.prev;
        version--;
        right = walk_try(walk, seq, version);
    }
    struct buf held = {0}, next = {0};
    if (right) {
        struct bytes all = version == 1 ? walk->event.attributes : walk->event.held;
        attributes_merge(&held, BYTES_NONE, all);
    }
    while (right && count > 0) {
        version++;
        right = walk_try(walk, seqs[--count], version);
        if (right) {
            buf_clear(&next);
            attributes_merge(&next, buf_bytes(&held), walk->event.attributes);
            struct buf swap = held;
            held = next;
            next = swap;
        }
    }
    buf_append(out, held.data, held.size);
    buf_free(&held);
    buf_free(&next);
    return right;
}
