/* See owned.h. Thread: reader. */
#include "orders/owned.h"

#include <stdlib.h>

#include "common/attributes.h"
#include "machine/match.h"
#include "machine/owners.h"
#include "requests/owner_view.h"
#include "wire/writer.h"

/* Returns a negative number if the list has the source's order before `place`, 0 if it is at
 * `place`, and otherwise a positive number. */
static int
compare_to_place(const struct owned *owned, const struct owned_source *source,
                 struct matching_place place)
{
    int64_t created_at = source->record.created_at;
    int order = created_at != place.created_at ? (created_at < place.created_at ? -1 : 1)
                                               : bytes_compare(source->id, place.id);
    return owned->reading->wire->descending ? -order : order;
}

static void
advance_source(struct owned_source *source)
{
    struct bytes encoded;
    struct store_indexed place;
    source->is_used = false;
    source->id = BYTES_NONE;
    if (source->rows == NULL) {
        return;
    }
    uint32_t looks = 1;
    source->is_stale = !store_matches_next(source->rows, &looks, &source->id, &encoded);
    if (!source->is_stale) {
        reading_decode(source->id, encoded, &source->record);
    } else if (store_matches_place(source->rows, &place)) {
        source->id = place.id;
        source->record.created_at = place.created_at;
        if (looks > 0) { /* The sieve has reached its limit. */
            store_matches_narrow(source->rows, NULL);
        }
    }
}

static void
add_single_order(struct owned *owned, uint16_t machine, const struct matching_place *from)
{
    struct reading *reading = owned->reading;
    struct owned_source source = {.id = reading->wire->owner};
    if (source.id.size <= QO_ID_MAX && reading_get_record(reading, source.id, &source.record) &&
        reading_definition(reading, source.record.definition)->machine_number == machine &&
        (from->id.data == NULL || compare_to_place(owned, &source, *from) > 0)) {
        source.record.attributes = arena_copy(&reading->job->arena, source.record.attributes);
        owned->sources[owned->count++] = source;
    }
}

static void
add_index(struct owned *owned, uint16_t machine, struct bytes attribute,
          const struct matching_place *from)
{
    struct reading *reading = owned->reading;
    struct buf value = {0};
    struct buf key = {0};
    wire_put_text(&value, reading->wire->owner);
    const struct attribute wanted = {attribute, VALUE_TEXT, buf_bytes(&value)};
    const struct machine_index *index = matching_find_index(reading, machine, &wanted);
    if (index != NULL) {
        const struct store_indexed start = {
            .machine = machine,
            .attribute = index->number,
            .value = arena_copy(&reading->job->arena, match_key(index->form, &wanted, &key)),
            .created_at = from->created_at,
            .id = from->id};
        owned->sources[owned->count++] = (struct owned_source){
            .rows = store_matches_begin(reading->view, &start, reading->wire->descending),
            .is_used = true};
    }
    owned->complete = owned->complete && index != NULL &&
                      store_index_complete(reading->view, machine, index->number);
    buf_free(&key);
    buf_free(&value);
}

void
owned_begin(struct owned *owned, struct reading *reading, struct bytes machine,
            const struct matching_place *from)
{
    const struct ownership client = owner_view_client_roles(reading, machine);
    size_t size = (size_t)__builtin_popcount(client.roles) * sizeof owned->sources[0];
    uint16_t number = (uint16_t)registry_machine(reading->registry, REGISTRY_PUBLISHED, machine);
    *owned = (struct owned){
        .reading = reading, .sources = arena_alloc(&reading->job->arena, size), .complete = true};
    for (uint32_t role = 0; role < MACHINE_OWNERS_MAX; role++) {
        if ((client.roles >> role & 1) == 0) {
            continue;
        }
        struct bytes attribute = owners_attribute(client.latest, role);
        if (attribute.data == NULL) {
            add_single_order(owned, number, from);
        } else {
            add_index(owned, number, attribute, from);
        }
    }
}

/* Returns a source that has the next order of the merged list, or NULL at the end. */
static const struct owned_source *
next_candidate(struct owned *owned)
{
    const struct owned_source *first = NULL;
    struct matching_place place = {.id = BYTES_NONE};
    for (uint32_t i = 0; i < owned->count; i++) {
        struct owned_source *source = &owned->sources[i];
        if (source->is_used) {
            advance_source(source);
        }
        if (source->id.data != NULL &&
            (first == NULL || compare_to_place(owned, source, place) < 0)) {
            first = source;
            place = (struct matching_place){source->record.created_at, source->id};
        }
    }
    for (uint32_t i = 0; i < owned->count && first != NULL; i++) {
        struct owned_source *source = &owned->sources[i];
        source->is_used = source->id.data != NULL && compare_to_place(owned, source, place) == 0;
        first = source->is_used && first->is_stale ? source : first;
    }
    return first;
}

bool
owned_next(struct owned *owned, struct bytes *id_out, struct order_record *record_out)
{
    const struct owned_source *source = NULL;
    while ((source = next_candidate(owned)) != NULL) {
        int64_t created_at = source->record.created_at;
        if (owned->skipped >= QO_LIST_LOOK_MAX && created_at != owned->last_created_at) {
            owned->has_paused = true;
            owned->pause_at =
                owned->reading->wire->descending ? owned->last_created_at : created_at;
            return false;
        }
        owned->last_created_at = created_at;
        if (!source->is_stale && owner_view_owns(owned->reading, source->id, &source->record)) {
            *id_out = source->id;
            *record_out = source->record;
            return true;
        }
        owned->skipped++;
    }
    return false;
}

bool
owned_narrow(struct owned *owned, const struct store_listing *listing)
{
    if (owned->sieve != NULL) {
        return false;
    }
    owned->sieve = store_sieve_open(owned->reading->view, listing, NULL);
    for (uint32_t i = 0; i < owned->count; i++) {
        if (owned->sources[i].rows != NULL) {
            store_matches_narrow(owned->sources[i].rows, owned->sieve);
        }
    }
    return owned->sieve != NULL;
}

void
owned_end(struct owned *owned)
{
    for (uint32_t i = 0; i < owned->count; i++) {
        if (owned->sources[i].rows != NULL) {
            store_matches_end(owned->sources[i].rows);
        }
    }
    store_sieve_close(owned->sieve);
}

/* -- The feed ---------------------------------------------------------------------------------- */

static bool
is_own_event(void *context, const struct event_record *event)
{
    struct reading *reading = context;
    struct order_record record;
    /* The last test excludes an event of a removed order that had the same id. */
    return reading_get_record(reading, event->id, &record) &&
           owner_view_owns(reading, event->id, &record) &&
           feed_next_of_order(reading->view, event->id, event->seq) == event->seq;
}

/* An order, and its next event. */
struct head {
    uint64_t seq;
    struct bytes id;
};

/* The orders whose next events come first, sorted by these events. */
struct heads {
    struct head *items; /* Has room for one more than `max`. */
    uint32_t count, max;
};

static void
insert_head(struct heads *heads, struct head head)
{
    if (head.seq == UINT64_MAX) {
        return;
    }
    uint32_t at = heads->count;
    for (; at > 0 && heads->items[at - 1].seq > head.seq; at--) {
        heads->items[at] = heads->items[at - 1];
    }
    heads->items[at] = head;
    heads->count += heads->count < heads->max;
}

/* Returns false if the owner has more orders than one request may read, or more than there are
 * events to read. */
static bool
find_heads(struct reading *reading, const struct feed_filter *filter, struct heads *heads)
{
    const struct matching_place start = {.id = BYTES_NONE};
    uint64_t events = reading->applied_seq + 1 - filter->from_seq;
    uint64_t most = events < QO_LIST_LOOK_MAX ? events : QO_LIST_LOOK_MAX;
    uint32_t found = 0;
    struct owned owned;
    struct order_record record;
    struct bytes id;
    owned_begin(&owned, reading, filter->machines[0], &start);
    while (owned_next(&owned, &id, &record) && ++found <= most) {
        if (record.seq >= filter->from_seq &&
            (filter->orders == NULL || bsearch(&id, filter->orders, filter->orders_count, sizeof id,
                                               bytes_compare_items) != NULL)) {
            uint64_t seq = feed_next_of_order(reading->view, id, filter->from_seq);
            insert_head(heads, (struct head){seq, arena_copy(&reading->job->arena, id)});
        }
    }
    owned_end(&owned);
    return found <= most && owned.complete && !owned.has_paused;
}

/* Merges the histories of the owner's orders, so that the read need not examine any other event.
 * Otherwise, thousands of apps that reconnect would each read the feed. */
static void
list_own_events(struct reading *reading, struct feed_filter *filter)
{
    struct arena *arena = &reading->job->arena;
    struct heads heads = {.max = filter->limit + 1}; /* The last one begins the next page. */
    heads.items = arena_alloc(arena, (heads.max + 1) * sizeof heads.items[0]);
    if (filter->machines_count == 1 && !find_heads(reading, filter, &heads)) {
        return;
    }
    uint64_t *seqs = arena_alloc(arena, filter->limit * sizeof seqs[0]);
    while (heads.count > 0 && filter->seqs_count < filter->limit) {
        struct head first = heads.items[0];
        memmove(heads.items, heads.items + 1, --heads.count * sizeof first);
        seqs[filter->seqs_count++] = first.seq;
        first.seq = feed_next_of_order(reading->view, first.id, first.seq + 1);
        insert_head(&heads, first);
    }
    filter->seqs = seqs;
    filter->seqs_end = heads.count > 0 ? heads.items[0].seq : reading->applied_seq + 1;
}

void
owned_limit_feed(struct reading *reading, struct feed_filter *filter)
{
    filter->accepts = is_own_event;
    filter->accepts_context = reading;
    if (filter->machines != NULL && filter->machines_count <= 1 &&
        filter->from_seq <= reading->applied_seq) {
        list_own_events(reading, filter);
    }
}
