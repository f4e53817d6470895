/*
 * resource: the capacity of a resource that orders use, how much of it is held, and by which
 * orders.
 *
 * A resource has a kind and a name. Kinds are numbered by the registry (store/registry.h). In a
 * *countable* kind, an order holds any number of units of a resource, such as 3 mugs. In a *kind of
 * names*, an order holds one unit of each resource that it names, such as driver d-7. A resource
 * without its own capacity has the capacity of its kind. The capacity of a kind is stored in a row
 * whose key has no name. Without that row, the capacity is 1 for kinds of names and 0 for countable
 * kinds. A resource that is not held and has no capacity of its own has no row, so that resources
 * that are no longer in use do not slow down lists. Such a resource is *idle*. From LEVEL_7 on, a
 * countable one that has a history keeps it in an *idle row*, whose key has only a hash of the
 * name, because retention must remove the name together with the orders.
 *
 * Thread: see each function. Memory: records point into the bytes from which they were decoded.
 */
#ifndef STORE_RESOURCE_H
#define STORE_RESOURCE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/limits.h"
#include "store/movement.h"
#include "store/store.h"

/* The newest end of a countable resource's history (store/movement.h). */
struct resource_history {
    bool is_present; /* False for kinds of names, and in rows that were written below LEVEL_7. */
    bool is_cut;     /* See struct history_link. */
    uint64_t seq;    /* The last event that has changed the resource, or 0. */
    /* The capacity after that event, or at the start of the history. If the present capacity
     * differs, resource.put has changed it, last at the time `put_at`. */
    int64_t capacity, put_at;
};

struct resource_record {
    bool has_row; /* Set by resource_record_decode(). */
    struct resource_history history;
    int64_t capacity;
    bool has_own_capacity; /* Otherwise `capacity` is that of the kind. */
    int64_t held;          /* Can exceed `capacity`, which may have been lowered since. */
    /* Only for kinds of names: orders that hold the resource, earliest claim first. An order that
     * claims the resource while this array is full holds it too, but is not listed. */
    uint32_t holders_count;
    struct bytes holders[QO_RESOURCE_HOLDERS_MAX];
};

struct resource_kind {
    bool counts;      /* True for a countable kind, false for a kind of names. */
    int64_t capacity; /* Applies to each resource that has no capacity of its own. */
    /* Set from LEVEL_6 on: a resource keeps its own capacity even if that equals the defaults. */
    bool keeps_own_capacity;
};

/* Fills `kind->capacity`. `row` is the value of the kind's own row, or BYTES_NONE if the kind has
 * no row. Returns false if `row` does not decode. Then the caller must end the node. */
bool resource_kind_decode(struct bytes row, struct resource_kind *kind);

/* Appends the encoding. Appends nothing if the resource needs no row. */
void resource_record_encode(const struct resource_record *record, const struct resource_kind *kind,
                            struct buf *out);
/* Pass BYTES_NONE as `encoded` if the resource has no row. Returns false if `encoded` does not
 * decode. Then the caller must end the node. */
bool resource_record_decode(struct bytes encoded, const struct resource_kind *kind,
                            struct resource_record *record_out);

/* Reads the rows of resources. `read` returns BYTES_NONE if there is no row. Its result must be
 * valid until the next call. */
struct resource_rows {
    struct bytes (*read)(void *context, uint16_t kind, struct bytes name);
    void *context;
};
/* Completes `history` of a decoded countable resource from its idle row and the row of its kind.
 * Reads no row in the usual case. `name` is BYTES_NONE for the record in the kind's own row. Ends
 * the node if a row does not decode. */
void resource_history_load(struct resource_record *record, uint16_t kind, struct bytes name,
                           const struct resource_rows *rows);
/* Returns the link from the present to the history, which must have been loaded. */
static inline struct history_link
resource_history_link(const struct resource_record *record)
{
    const struct resource_history *history = &record->history;
    return (struct history_link){.seq = history->seq,
                                 .is_cut = history->is_cut,
                                 .put_change = record->capacity - history->capacity,
                                 .put_at = history->put_at};
}

/* The kind and the name under which the idle row of a resource is stored. */
struct resource_idle_key {
    uint16_t kind;
    uint8_t name[16];
};
struct resource_idle_key resource_idle_key(uint16_t kind, struct bytes name);
/* Appends the value of an idle row. */
void resource_history_encode(const struct resource_history *history, struct buf *out);

/* The next store_commit() writes the changes of the first two functions. The third reads the newest
 * record, including these changes, and usually from memory. If `name` is BYTES_NONE, they access
 * the kind's own row. Thread: state. */
void store_put_resource(struct store *store, uint16_t kind, struct bytes name, struct bytes record);
void store_delete_resource(struct store *store, uint16_t kind, struct bytes name);
bool store_get_resource(struct store *store, uint16_t kind, struct bytes name, struct buf *out);
/* Reports whether store_get_resource() needs no disk until the next commit. */
bool store_knows_resource(struct store *store, uint16_t kind, struct bytes name);

static inline uint64_t
resource_hash(uint16_t kind, struct bytes name)
{
    return hash_xxh64(name) + kind + 1;
}

/* Records that the entry `index` raises a capacity without an event. `name` is BYTES_NONE for the
 * capacity of a kind. Call it before the commit. Thread: state. */
void store_note_raise(struct store *store, uint16_t kind, struct bytes name, uint64_t index);
/* Return the last such index since the store was opened: for all resources, and for the one with
 * this resource_hash(). The second may be too high. Thread: any. */
uint64_t store_last_raise(const struct store *store);
uint64_t store_last_raise_of(const struct store *store, uint64_t hash);

/* Thread: the one that began the view. */
bool store_view_get_resource(struct store_view *view, uint16_t kind, struct bytes name,
                             struct buf *out);
/* Iterates over the resources of a kind, sorted by name. Starts after the name `after`, or at the
 * first resource if `after` is BYTES_NONE. Results are valid until the next call. */
struct store_resources;
struct store_resources *store_resources_begin(struct store_view *view, uint16_t kind,
                                              struct bytes after);
bool store_resources_next(struct store_resources *resources, struct bytes *name_out,
                          struct bytes *record_out);
void store_resources_end(struct store_resources *resources);

#endif
