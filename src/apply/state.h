/*
 * state: the inside of `struct apply`, for the files of this module.
 *
 * Words    entry        the log entry that is being executed
 *          group        a command with operations that succeed or fail together
 *          step         the machine's decision about one operation (struct machine_step)
 *          change       the writes that follow from one decided operation
 *          cause        the fields of a command that are stored in its events, such as the actor
 *          fingerprint  a short hash of a request id; an order's record keeps it instead of the id
 *          page         a row with an order's older fingerprints (pages.h)
 *          shard        a part of the feed; the id of an order determines its shard
 *          effect       an event that a change sends to another order, or the creation of an order
 *          registry     all definitions, with numbers for machines, states and attributes
 *                       (store/registry.h)
 *          overlay      rows that the entry or the group has changed, but that the store does not
 *                       have yet
 *          principal    the identity of an authenticated client, with its rights
 * Rule     While a command is being decided, only scratch memory is written. Once the whole command
 *          is decided, change.c writes to the store's write batch, the cache and the overlays. So a
 *          refused group changes no order, and only its outcome is recorded.
 * Commands Each kind of command has one function KIND_execute(), in the file of its name. Its
 *          parameter `number` is the index of the command in its entry.
 * Memory   `scratch` lives until the end of the entry, `results` as long as the caller chooses.
 *          Both keep their memory for the next entry, so usually nothing is allocated. step.c and
 *          take.c release the memory of a refused attempt at once, so nothing may keep pointers
 *          into it.
 * Thread   state.
 */
#ifndef APPLY_STATE_H
#define APPLY_STATE_H

#include "apply/apply.h"
#include "cache/cache.h"
#include "cache/overlay.h"
#include "common/level.h"
#include "machine/changes.h"
#include "machine/owners.h"
#include "request_ids/pages.h"
#include "store/index.h"
#include "store/keep.h"
#include "store/members.h"
#include "store/principals.h"
#include "store/resource.h"

/* Before the commands of an entry are executed, a prefetch looks up all orders that their
 * operations and timers name (apply.c). This is its result for one order. */
struct prepared_operation {
    uint64_t hash; /* XXH64 of the order's id. */
    uint32_t shard;
    bool absent; /* The store had no such order before this entry. */
};

struct prepared_command {
    struct command command;
    struct prepared_operation *operations; /* One for each order that the command names. */
};

/* An encoded event in `apply->events`. */
struct event_place {
    size_t at, size;
};

/* A value of a `unique` attribute that the order claims or frees. Only one order at a time may have
 * such a value. */
struct unique_write {
    uint16_t attribute; /* Number in the registry. */
    struct bytes key;   /* The value's key in the overlay. */
    struct bytes value; /* As the store's functions expect it. */
    bool frees;
    /* If another order still has the value, this is the id of that order. An effect of this change
     * must then cause that order to release the value: see claims_settled(). `data` is NULL if the
     * value is free, as it usually is. */
    struct bytes owed_by;
};

struct resource_write {
    struct bytes key, record; /* `record` as resource_encode() returns it. */
    /* Set if the order claims more of the resource than is available. The effects of the change
     * must then release the missing amount: see claims_settled(). Otherwise NULL. */
    const struct claim *owed;
};

/* An optional effect that was refused. */
struct refused_effect {
    const struct refused_effect *next;
    struct bytes order, event;
    enum qo_error error;
    const struct effect_loss *loss; /* NULL if the refusal is ordinary: see effects.c. */
};

/* The data for the stored refusal of an optional effect. */
struct effect_loss {
    /* The number of the event that caused the effect, and the fields that this event records. */
    uint16_t event;
    struct bytes actor, request_id;
    struct outcome outcome; /* `order` and `origin` are set. */
};

/* Versions of an order whose request ids share a fingerprint, in ascending order. */
struct versions {
    const uint64_t *list;
    uint32_t count;
};

struct change {
    struct change *next; /* The next change of the same command, in order of seq. */
    struct bytes id;
    uint64_t hash; /* XXH64 of `id`. */
    uint32_t shard;
    const struct definition *definition;
    /* The definition before the change. Differs from `definition` only if order.amend has moved the
     * order to another version of its machine. */
    const struct definition *left;
    uint64_t seq, version;
    struct bytes record; /* The order's new record, encoded. */
    /* The chain hashes (event_record_chain()) of the order's previous event and of this one. */
    struct sha256 before, chain;
    uint64_t before_seq; /* The seq of the order's previous event, or 0. */
    /* The order enters a state, and gets a row in that state's list of orders. */
    bool entered;
    bool renames_state; /* A migration gives the state another name. */
    bool imported;      /* The client has set the time at which the order entered the state. */
    int64_t entered_at; /* As in the order's new record. */
    /* The previous state, by its number in `left`. RECORD_NONE for a creation. */
    uint16_t from;
    uint16_t state;      /* The new state, by its number in `definition`. */
    uint16_t left_state; /* Equals `from`, but is RECORD_NONE if the order stays in its state. */
    uint16_t rule;       /* As in struct machine_step. Only trials read it. */
    uint64_t left_entered_seq;
    int64_t stayed_us; /* Time in `left_state`; -1 if the order stays. For metrics only. */
    int64_t deadline_left, deadline_put; /* The order's old and new deadline, or 0 for none. */
    /* The time of the log entry that set `deadline_left`. It may be too early, but never too
     * late. */
    int64_t left_given_at;
    uint64_t entered_version;
    struct unique_write *uniques;
    struct resource_write *resources;
    uint32_t uniques_count, resources_count;
    /* If `reindexed` is set, an indexed attribute changes, and these are all attributes before and
     * after the change. The rows are derived from them, because they may take far more memory. */
    bool reindexed;
    struct bytes attributes_before, attributes_after;
    int64_t created_at;
    /* The event's `movements`, or its `resources` below LEVEL_7. May be BYTES_NONE. */
    struct bytes movements;
    /* The effects on other orders, which are not decided yet. */
    const struct machine_effect *effects;
    uint32_t effects_count;
    const struct refused_effect *not_done; /* Refused optional effects, the last one first. */
    uint32_t not_done_count;
    const struct page_block *spill; /* Fingerprints that move from the record to a page, or NULL. */
    struct versions collisions;     /* Older versions with the same fingerprint as this one. */
    uint32_t fingerprint;
    bool is_effect;
    uint16_t event; /* For an effect: its event, or RECORD_NONE if it creates an order. */
};

/* The fields of a command that are stored in its events. */
struct cause {
    struct bytes request_id, trace, actor, reason;
    struct bytes principal; /* The name of the client's principal, if it is not the actor. */
    /* True if the operation is checked against the client's roles and allowed machines. False for
     * effects. */
    bool limited;
    struct content_digest content;
    uint16_t event; /* RECORD_NONE for a creation. */
    uint16_t operation, operations;
    bool timer, dry_run;
    const struct migration *migration; /* NULL unless the event is a migration. */
    int64_t since;                     /* When an imported order entered its state, or 0 for now. */
    struct bytes cause_id;             /* For an effect: the order whose event caused it. */
    uint64_t cause_seq;                /* For an effect: the seq of that event. */
    uint64_t undoes;                   /* See struct event_record. */
    bool remembered; /* True if `fingerprint` is to be stored in the order's record. */
    uint32_t fingerprint;
    struct versions collisions; /* See struct change. */
};

struct apply {
    struct store *store;
    struct store_view
        *view; /* A forecast (forecast.c) reads this, and has no `store` or `cache`. */
    struct registry *registry;
    uint32_t shards;
    uint64_t last_seq; /* See struct apply_options. UINT64_MAX if there is no such limit. */
    struct cache *cache;
    struct applied_point applied; /* Includes the executed commands of the current entry. */
    struct apply_counters counters;
    uint64_t orders_read;  /* Orders that were read from the store after a cache miss. */
    int64_t shortfall;     /* The missing units of the last refused claim, for forecast.c. */
    bool has_missed;       /* The latest entry read an order from the store. */
    uint64_t loaded_bytes; /* Records that order_load() has read from the store in this entry. */
    struct buf expected;   /* The orders of apply_expect(), for read_ahead.c. */
    struct store_members members; /* Includes the changes of the current entry. */
    struct store_keep keep;       /* Includes the changes of the current entry. */

    struct queue_front *fronts; /* A table of QUEUE_FRONTS fronts: see take.c. */
    /* For each kind of resources, the default capacity plus 1. The default applies to resources
     * that have no capacity of their own. 0 means that the value has not been read from the store
     * yet. */
    int64_t *kind_capacities;
    /* The last event before level 8. The digests of the shards cover only later ones (digest.c). */
    uint64_t digest_base;
    /* The serial number of the last stored refusal. */
    uint64_t refusals;
    struct refused_ids *refused_ids; /* NULL until it is needed. */
    /* The serial number of the last stored audit record of each series. */
    uint64_t audits[AUDIT_SERIES];
    uint64_t cuts;       /* The number of entries that were ever cut. */
    uint64_t pause;      /* As in store_put_pause(). */
    uint64_t entry_term; /* The term of the current entry. */
    /* The cost since the start (cost.h), and the cost above which the current group is refused. */
    struct machine_budget cost;
    struct unsafe_changes unsafe_changes; /* Cached from the last migration. */

    /* For the entry that is being executed. */
    struct prepared_command *prepared; /* Its commands. NULL between two entries. */
    uint64_t cost_before;
    /* The cost above which the loop yields (light.h). UINT64_MAX on the state thread. */
    uint64_t light_limit;
    uint64_t limit_lowered; /* By how much `light_limit` has lowered `cost.limit`. */
    bool yields;            /* The current command has yielded, and has written nothing. */
    struct arena scratch;
    struct arena *results;
    const struct applied_effect *effects; /* See struct apply_results. */
    const struct lost_effect *lost_effects;
    uint64_t first_seq; /* The seq of the entry's first event. */
    /* The seq of the next event. It advances while a command is decided, whereas applied.seq
     * advances only when the command's changes are written. */
    uint64_t next_seq;
    /* The entry's encoded events. `places` has the position of each one, starting with the event
     * `first_seq`. */
    struct buf events;
    struct event_place *places;
    uint32_t places_capacity;
    struct overlay unique, spilled;
    struct buf trail;             /* Input of the digest: digest.c. */
    struct overlay consumer_rows; /* See consumers/rows.c. */
    struct consumer_written *consumer_written;
    uint64_t consumer_digest;                 /* A hash of the rows that the command has written. */
    uint32_t erased;                          /* Events that COMMAND_FORGET has rewritten. */
    const struct erased_order *erased_orders; /* Their orders. Valid only if `erased` is not 0. */
    bool members_changed;
    /* The entry has a command that removes old data: see keep_remove(). */
    bool removes;

    /* For the command that is being decided. */
    /* The client's principal, whose machines and roles restrict the command. NULL if there are no
     * restrictions. */
    const struct principal *principal;
    struct machine_sender sender; /* The roles of `principal`. */
    struct overlay group_orders, group_unique, group_resources;
    /* Earlier values of these overlays, for rolling them back: see effects.c. */
    struct buf undo;
    bool owes; /* An order has claimed a unique value that another one still has. */
    /* Released resources do not count towards the limit of a group with a single operation. The
     * client could not split it, and every order must be able to end. */
    bool releases_freely;

    /* For the operation that is being decided. */
    struct order_record record;
    struct buf fetched, read_event, machine_out, encoded, page, resource;
};

/* Returns the definitions that decisions may use on this thread. */
static inline enum registry_view
apply_definitions(const struct apply *apply)
{
    return apply->view != NULL ? REGISTRY_PUBLISHED : REGISTRY_STATE;
}

/* Frees the memory that decisions have allocated. */
void apply_free_buffers(struct apply *apply);

/* -- digest.c ------------------------------------------------------------------------------ */

/* The digest is a hash over all outcomes, which members compare. Its input, called the trail, has a
 * code and a value for each outcome. The codes are listed here, except that a refusal uses the
 * protocol's error number, which is 100 or more. */
enum trail_code {
    TRAIL_APPLIED = 1,
    TRAIL_REPEATED = 2, /* The request id was known, with the same content. */
    TRAIL_DEFINED = 3,
    TRAIL_DEFINED_BEFORE = 4,
    TRAIL_TIMER_VOID = 5,    /* No longer due, or not yet. */
    TRAIL_TIMER_REFUSED = 6, /* Due, but the machine refused its event. */
    TRAIL_LEVEL = 7,         /* Value: epoch << 8 | level. */
    TRAIL_MEMBER = 8,        /* Value: 1 if the command changed something. */
    TRAIL_RESOURCE = 9,      /* Value: the capacity. */
    TRAIL_TOOK_NONE = 10,
    TRAIL_TRIED = 11,    /* A dry run that would succeed. */
    TRAIL_CONSUMER = 12, /* Value: a hash of the rows that the command has written. */
    TRAIL_ACCESS = 20,   /* Value: 1 if the command changed something. */
    TRAIL_AUDITED = 21,  /* Value: XXH64 of the record. */
    /* Value: seq << 2 | enum forget_progress. `seq` is that of the new event `@forget`, or 0 if the
     * command has added no event. */
    TRAIL_FORGET = 25,
    /* Retention (store/keep.h). Value: after a removal, the first seq that the machine keeps; for a
     * new hold, the hold's seq; for a released hold, 0. */
    TRAIL_KEPT = 30,
    TRAIL_CUT = 40, /* This command and the later ones are not executed. Value: all cuts so far. */
    TRAIL_PAUSE = 41, /* Value: 1 if the command resumes the timeouts. */
};
void trail_begin(struct apply *apply, uint64_t index);
void trail_add(struct apply *apply, uint32_t command, uint32_t operation, uint32_t code,
               uint64_t value);
void trail_refusal(struct apply *apply, uint32_t command, uint32_t operation,
                   const struct outcome *outcome);
/* Adds the entry to the cluster's digest. */
void trail_end(struct apply *apply);
/* Adds an event to the digest of its shard. */
void digest_add_change(struct apply *apply, const struct change *change);
/* Below level 8, replaces the digest of a shard after personal data was erased. */
void digest_restart(struct apply *apply, uint32_t shard);
/* Call this when the cluster reaches level 8. */
void digest_begin_sums(struct apply *apply);

#endif
