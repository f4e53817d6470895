/* Checks that the record and the events of an order agree. See feed/feed.h. Thread: readers. */
#include "feed/feed.h"

#include <stdio.h>

#include "common/assert.h"
#include "common/attributes.h"
#include "machine/machine.h"
#include "walk.h"

/* The fields of an event that must agree with the order's next event. They are copies, which stay
 * valid when another event is read. */
struct link {
    uint64_t seq, version, prev, jump, entered_seq;
    int64_t at, entered_at;
    uint16_t definition, left, from, to;
};

static struct link
event_link(const struct event_record *event)
{
    return (struct link){
        .seq = event->seq,
        .version = event->version,
        .prev = event->prev,
        .jump = event->jump,
        .entered_seq = event->entered_seq,
        .at = event->at,
        .entered_at = event->entered_at,
        .definition = event->definition,
        .left = event->left,
        .from = event->from,
        .to = event->to,
    };
}

static bool
report_fault(char why[FEED_WHY_MAX], uint64_t version, const char *what)
{
    snprintf(why, FEED_WHY_MAX, "version %llu: %s", (unsigned long long)version, what);
    return false;
}

/* A missing list equals an empty one. */
static bool
same_attributes(struct bytes list, struct bytes other)
{
    return bytes_equal(list, other) ||
           (attributes_count(list) == 0 && attributes_count(other) == 0);
}

/* Reports whether walk_fold() can compute the attributes at `version` from the events that still
 * exist. The oldest of these events has version `oldest`. */
static bool
can_fold(uint64_t version, uint64_t oldest)
{
    return oldest == 1 || version / QO_SNAPSHOT_EVERY * QO_SNAPSHOT_EVERY >= oldest;
}

/* Compares the deadline in the record with that of the newest event. If the event of a timeout is
 * refused, the deadline changes without an event: it is cleared or, if the machine has rules,
 * postponed (apply/orders/timer.c). */
static bool
deadline_agrees(const struct walk *walk)
{
    int64_t deadline = walk->record.deadline, original = walk->event.deadline;
    if (deadline == original || deadline == 0) {
        return true;
    }
    const struct definition *definition = registry_get(store_registry(store_view_store(walk->view)),
                                                       REGISTRY_PUBLISHED, walk->record.definition);
    return original != 0 && deadline > original && machine_has_rules(definition->machine);
}

/* Compares the order's record with its newest event, which must be in `walk->event`. */
static bool
record_agrees(struct walk *walk, uint64_t oldest, char why[FEED_WHY_MAX])
{
    const struct order_record *record = &walk->record;
    const struct event_record *event = &walk->event;
    if (record->definition != event->definition || record->state != event->to ||
        record->updated_at != event->at || record->entered_seq != event->entered_seq ||
        record->entered_at != event->entered_at || !deadline_agrees(walk) ||
        memcmp(&record->chain, &event->chain, sizeof record->chain) != 0) {
        return report_fault(why, record->version, "the record differs from the newest event");
    }
    uint64_t version = record->version;
    for (uint32_t i = record->prefixes_count; i > 0 && record->prefixes[i - 1] >= walk->first;
         i--) {
        if (!walk_try(walk, record->prefixes[i - 1], version)) {
            return report_fault(why, version, "the record refers to another event");
        }
        version &= version - 1;
    }
    if (!can_fold(record->version, oldest)) {
        return true;
    }
    struct buf held = {0};
    bool equal = walk_fold(walk, record->seq, record->version, &held) &&
                 same_attributes(buf_bytes(&held), record->attributes);
    buf_free(&held);
    return equal ||
           report_fault(why, record->version, "the record has other attributes than the events");
}

/* Every QO_SNAPSHOT_EVERY-th event of an order contains a copy of all its attributes. Checks that
 * only these events have such a copy, and that the copy equals the attributes computed from the
 * events. */
static bool
repeated_attributes_agree(struct walk *walk, const struct event_record *event, uint64_t oldest,
                          char why[FEED_WHY_MAX])
{
    if (event->version % QO_SNAPSHOT_EVERY != 0) {
        return event->held.data == NULL ||
               report_fault(why, event->version, "it repeats all attributes, but should not");
    }
    if (!can_fold(event->version - 1, oldest)) {
        return true;
    }
    struct buf before = {0}, held = {0};
    bool equal = walk_fold(walk, event->prev, event->version - 1, &before);
    if (equal) {
        attributes_merge(&held, buf_bytes(&before), event->attributes);
        equal = same_attributes(buf_bytes(&held), event->held);
    }
    buf_free(&before);
    buf_free(&held);
    return equal || report_fault(why, event->version, "it repeats wrong attributes");
}

/* Compares an event with the previous one. */
static bool
links_agree(const struct link *later, const struct link *earlier, char why[FEED_WHY_MAX])
{
    bool stayed = later->entered_seq != later->seq;
    if (later->at < earlier->at) {
        return report_fault(why, later->version, "it is older than the version before it");
    }
    if (later->left != earlier->definition || later->from != earlier->to) {
        return report_fault(why, later->version, "it leaves a state in which the order was not");
    }
    /* If the event moves the order to another definition, `from` and `to` are state numbers from
     * different definitions, and cannot be compared. */
    bool amended = later->left != later->definition;
    if (stayed &&
        ((later->to != later->from && !amended) || later->entered_seq != earlier->entered_seq ||
         later->entered_at != earlier->entered_at)) {
        return report_fault(why, later->version, "the order stays, but its time of entry changes");
    }
    return stayed || (later->entered_at <= later->at && later->entered_at >= earlier->entered_at) ||
           report_fault(why, later->version,
                        "its time of entry is after the event, or before the last entry");
}

/* Checks the time of creation against the order's first event. An order is created when it enters
 * its first state. Only an order imported from another system may have been created earlier. */
static bool
created_before(const struct order_record *record, const struct event_record *event)
{
    return event->event == RECORD_IMPORT ? record->created_at <= event->entered_at
                                         : record->created_at == event->entered_at;
}

/* Checks `event` and everything to which it refers. */
static bool
event_agrees(struct walk *walk, const struct event_record *event, uint64_t oldest,
             char why[FEED_WHY_MAX])
{
    struct link later = event_link(event);
    struct sha256 previous = {{0}};
    uint64_t jump = later.version & (later.version - 1);
    if (jump >= oldest && !walk_try(walk, later.jump, jump)) {
        return report_fault(why, later.version, "its jump leads to a wrong event");
    }
    if (later.version == oldest && oldest > 1) {
        return true; /* The previous event was removed. */
    }
    if (later.version > 1) {
        if (!walk_try(walk, later.prev, later.version - 1)) {
            return report_fault(why, later.version, "the previous version is missing");
        }
        struct link earlier = event_link(&walk->event);
        previous = walk->event.chain;
        if (!links_agree(&later, &earlier, why)) {
            return false;
        }
    } else if (later.from != RECORD_NONE || later.entered_seq != later.seq ||
               !created_before(&walk->record, event) || later.at < later.entered_at) {
        return report_fault(why, later.version,
                            "it is not a creation, or has another time than the record");
    }
    struct sha256 chain = event_record_chain(event, previous);
    if (memcmp(&chain, &event->chain, sizeof chain) != 0) {
        return report_fault(why, later.version, "its chain hash is wrong");
    }
    return repeated_attributes_agree(walk, event, oldest, why);
}

bool
feed_verify_order(struct store_view *view, struct bytes id, char why[FEED_WHY_MAX])
{
    struct walk walk;
    why[0] = '\0';
    if (!walk_begin(&walk, view, id)) {
        snprintf(why, FEED_WHY_MAX, "no such order");
        return false;
    }
    struct buf bytes = {0};
    uint64_t seq = walk.record.seq, oldest = walk_oldest(&walk);
    bool right = true;
    for (uint64_t version = walk.record.version; right && oldest > 0 && version >= oldest;
         version--) {
        struct event_record event;
        if (!walk_try(&walk, seq, version)) {
            right = report_fault(why, version, "its event is missing");
            break;
        }
        /* Copies the event, since the check reads other events into `walk`. */
        buf_clear(&bytes);
        buf_append(&bytes, walk.event_bytes.data, walk.event_bytes.size);
        right = event_record_decode(seq, buf_bytes(&bytes), &event);
        QO_ASSERT(right);
        right = (version < walk.record.version || record_agrees(&walk, oldest, why)) &&
                event_agrees(&walk, &event, oldest, why);
        seq = event.prev;
    }
    buf_free(&bytes);
    walk_end(&walk);
    QO_POST(right == (why[0] == '\0'));
    return right;
}
