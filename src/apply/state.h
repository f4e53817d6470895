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
 * Memory   `scratch` lives until the end of the entry, `results` as long as the caller chooses.
 *          Both keep their memory for the next entry, so usually nothing is allocated. step.c and
 *          take.c release the memory of a refused attempt at once, so nothing may keep pointers
 *          into it.
 * Thread   state.
 */
#ifndef APPLY_STATE_H
#define APPLY_STATE_H

#include "apply/apply.h"
#include "cache.h"
#include "common/level.h"
#include "machine/owners.h"
#include "overlay.h"
#include "pages.h"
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
    bool remembered; /* True if `fingerprint` is to be stored in the order's record. */
    uint32_t fingerprint;
    struct versions collisions; /* See struct change. */
};

struct apply {
    struct store *store;
    struct registry *registry;
    uint32_t shards;
    uint64_t last_seq; /* See struct apply_options. UINT64_MAX if there is no such limit. */
    struct cache *cache;
    struct applied_point applied; /* Includes the executed commands of the current entry. */
    struct apply_counters counters;
    uint64_t orders_read;         /* Orders that were read from the store after a cache miss. */
    bool has_missed;              /* The latest entry read an order from the store. */
    struct buf expected;          /* The orders of apply_expect(), for read_ahead.c. */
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
    /* The serial number of the last stored audit record of each series. */
    uint64_t audits[AUDIT_SERIES];
    uint64_t cuts; /* The number of entries that were ever cut. */
    /* The cost since the start (cost.h), and the cost above which the current group is refused. */
    struct machine_budget cost;

    /* For the entry that is being executed. */
    uint64_t cost_before;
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

/* -- events.c ------------------------------------------------------------------------------ */

/* Returns the item of `apply->places` for the next event, which has the seq `apply->next_seq`. */
struct event_place *event_next_place(struct apply *apply);
/* Reads an event of this entry or of the store. The event must exist. `*event_out` is valid until
 * the next call. */
void event_read(struct apply *apply, uint64_t seq, struct event_record *event_out);
/* Reads the event that produced `version` of the order. `version` must be between 1 and the order's
 * current version. `*event_out` is valid until the next call. Returns false if the event was
 * removed; then all earlier events of the order were removed, too. */
bool event_of_version(struct apply *apply, struct bytes id, const struct order_record *record,
                      uint64_t version, struct event_record *event_out);
/* Like event_read(), but for an event that may have been removed. Returns false if it was removed,
 * even if RocksDB's files still contain it, or if it has never existed. */
bool event_find(struct apply *apply, uint64_t seq, struct event_record *event_out);
/* Reports whether the events before `end` exist, and the last one is at least `period_us` old. A
 * period of 0 never ends. */
bool events_have_expired(struct apply *apply, uint64_t end, int64_t period_us);
/* Reports whether the event's order still exists, and reads its record. Another order may have
 * taken the id of a removed one. Invalidates the strings of `event`. */
bool event_find_order(struct apply *apply, const struct event_record *event,
                      struct order_record *record_out);
/* Drops the events of a command that was refused or was a dry run. */
void events_drop(struct apply *apply);

/* -- order.c ------------------------------------------------------------------------------- */

/* Appends the encoded record to `out`, in the shortest format that all members understand. */
static inline void
order_encode(const struct apply *apply, const struct order_record *record, struct buf *out)
{
    if (apply->applied.level >= FEATURE_PACKED_RECORDS) {
        order_record_pack(record, out);
    } else {
        order_record_encode(record, out);
    }
}

/* Computes the hash and the shard of an order, without reading the store. The prefetch calls this
 * function first. Other code calls it to get the argument of order_load() for an order that was not
 * prefetched. */
static inline struct prepared_operation
order_prepare(const struct apply *apply, struct bytes id)
{
    uint64_t hash = hash_xxh64(id);
    return (struct prepared_operation){.hash = hash, .shard = (uint32_t)(hash % apply->shards)};
}

/* The orders that a command names: that of a timer, or those of its operations. */
static inline uint32_t
command_orders_count(const struct command *command)
{
    return command->kind == COMMAND_TIMER ? 1 : command->operations_count;
}

static inline struct bytes
command_order_id(const struct command *command, uint32_t number)
{
    return command->kind == COMMAND_TIMER ? command->timer_id : command->operations[number].id;
}

/* Reads the newest record of the order, including changes by the current group and entry. Returns
 * false if there is no such order. */
bool order_load(struct apply *apply, struct bytes id, const struct prepared_operation *prepared,
                struct order_record *record_out);
/* Like order_load(), but ignores the writes of the group, and does not add the order to the cache.
 * Use it instead of order_load() while ended orders are being removed. Until the entry is written,
 * the store still has the removed orders. If one of them got into the cache, it would exist again
 * on this member. */
bool order_peek(struct apply *apply, struct bytes id, const struct prepared_operation *prepared,
                struct order_record *record_out);
/* The definition that the order follows. */
const struct definition *order_definition(const struct apply *apply,
                                          const struct order_record *record);
/* Returns the time of the log entry that set the order's present deadline. The result may be too
 * early, but never too late. */
int64_t order_deadline_given_at(const struct machine *machine, const struct order_record *record);
/* Moves the order's timeout to `deadline` in the record and in the store, without an event. If
 * `deadline` is 0, removes the timeout. */
void order_move_deadline(struct apply *apply, struct bytes id,
                         const struct prepared_operation *prepared, struct order_record *record,
                         int64_t deadline);

/* -- request_ids.c ------------------------------------------------------------------------- */

/* The fingerprint of a request id, as records and pages keep it. */
uint32_t request_fingerprint(struct bytes request_id);

/* The earlier use of a request id. */
struct request_use {
    uint64_t seq;        /* The order's first event with this request id. */
    uint64_t first;      /* The seq of the first event of the command that used the id. */
    uint16_t operations; /* The number of operations of that command. */
    struct content_digest content;
};
/* Reports whether an event of the order has this request id. `fingerprint` is the id's
 * request_fingerprint(). If no event has the id, `collisions_out` gets the versions whose request
 * ids have the same fingerprint. This list is nearly always empty. If it has
 * QO_FINGERPRINT_SHARED_MAX or more versions, which cannot happen by chance, the function returns
 * true with a `use_out` that matches no command. The request id is then refused as reused. Versions
 * whose events were removed are omitted; if no other version remains, the list has the last one. */
bool request_id_find(struct apply *apply, struct bytes id, uint32_t shard,
                     const struct order_record *record, struct bytes request_id,
                     uint32_t fingerprint, struct request_use *use_out,
                     struct versions *collisions_out);
/* Reports whether the record and the cache are enough to execute the order's next command, without
 * reading the store. This is the case if no version has the fingerprint of the command's request
 * id, and no fingerprints have to move to a page. `request_id` may be BYTES_NONE. */
bool request_id_in_memory(struct apply *apply, struct bytes id, const struct order_record *record,
                          struct bytes request_id);
/* Writes the fingerprints that no longer fit into the order's record to pages and rows, where
 * request_id_find() can find them. */
void request_id_spill(struct apply *apply, const struct change *change);

/* Deletes the record of an order that has ended, and all rows of its request ids. */
void request_ids_drop(struct apply *apply, struct bytes id, uint32_t shard,
                      const struct order_record *record);

/* -- request_content.c --------------------------------------------------------------------- */

/* Returns the content hash to store in the event of one operation of a batch. If a later command
 * has the same request id, this hash shows whether it also has the same content. */
struct content_digest request_event_content(struct apply *apply, const struct command *command,
                                            const struct operation *operation);
/* Reports whether the command has the same content as the one that used its request id before. */
bool request_content_equal(struct apply *apply, const struct command *command,
                           const struct request_use *use);

/* -- resource.c ---------------------------------------------------------------------------- */

/* The key of a resource in the overlay of the group. */
struct bytes resource_key(struct apply *apply, uint16_t kind, struct bytes name);
struct resource_kind resource_kind(struct apply *apply, uint16_t number);
/* Reads the newest record of the resource, including changes by the current group and entry. */
struct resource_record resource_load(struct apply *apply, struct bytes key);
/* The encoded record in scratch memory; BYTES_NONE if the resource needs no row. */
struct bytes resource_encode(struct apply *apply, const struct resource_record *record,
                             const struct resource_kind *kind);
void resource_write(struct apply *apply, struct bytes key, struct bytes record);

/* -- uniques.c ----------------------------------------------------------------------------- */

/* claims_decide() and claims_settled(), below, call these functions to handle unique values. */
bool uniques_decide(struct apply *apply, const struct order_record *record,
                    const struct machine_step *step, struct change *change,
                    struct outcome *outcome);
bool uniques_settled(struct apply *apply, const struct change *change, struct outcome *outcome);

/* -- claims.c ------------------------------------------------------------------------------ */

/* Decides which unique values and resources the order claims and frees with this step. `record` is
 * the order before the step, with version 0 for a creation. Returns false and fills `outcome` if
 * another order has a claimed value, or if too little of a resource is available. */
bool claims_decide(struct apply *apply, const struct order_record *record,
                   const struct machine_step *step, struct change *change, struct outcome *outcome);
/* Reports whether the step may claim unique values and resources that other orders still have. This
 * is allowed if the step has effects, because the effects may cause the other orders to release
 * them. */
static inline bool
claims_may_owe(const struct apply *apply, const struct machine_step *step)
{
    return step->effects_count > 0 && apply->applied.level >= FEATURE_FREED_BY_EFFECTS;
}
/* Called after the effects of the change. Reports whether the effects have freed everything that
 * the change claims. Otherwise fills `outcome` as claims_decide() does. */
bool claims_settled(struct apply *apply, const struct change *change, struct outcome *outcome);
/* Checks `expect_capacity` of an operation. Returns false and fills `outcome` if it is invalid, or
 * if a capacity differs. */
bool claims_check_capacities(struct apply *apply, const struct definition *definition,
                             struct bytes expected, struct outcome *outcome);
/* With `first_of`, a client offers several values for one attribute. Adds the first possible value
 * to the attributes of `command`. A value is possible if its resources are free and, from LEVEL_5
 * on, the conditions of the machine allow it. `record` is the order before the step. Returns false
 * and fills `outcome` if the operation is invalid. */
bool claims_choose(struct apply *apply, const struct definition *definition,
                   const struct order_record *record, const struct operation *operation,
                   struct machine_command *command, struct outcome *outcome);
/* Returns the value that claims_choose() has chosen, encoded for the receipt and allocated in
 * apply->results. `brought` is the command's list of attributes, to which claims_choose() has added
 * the value. */
struct bytes claims_chosen(struct apply *apply, const struct operation *operation,
                           struct bytes brought);

/* -- indexes.c ----------------------------------------------------------------------------- */

/* Decides whether the order gets or loses index rows with this step. `record` is the order before
 * the step, with version 0 for a creation. */
void indexes_decide(struct apply *apply, const struct order_record *record,
                    const struct machine_step *step, struct change *change);
/* Returns the cost (cost.h) of the index rows that differ between two lists of attributes. */
uint64_t indexes_cost(const struct definition *definition, struct bytes before, struct bytes after);
void indexes_write(struct apply *apply, const struct change *change);

/* -- step.c -------------------------------------------------------------------------------- */

/* Asks the machine to decide the command, and fills `change`, whose definitions the caller has set.
 * `record` is the order's record, with version 0 for a creation, and is updated in place. Returns
 * false and fills `outcome` if the command is refused. */
bool step_decide(struct apply *apply, const struct operation *operation,
                 struct machine_command *command, const struct cause *cause,
                 struct order_record *record, struct outcome *outcome, struct change *change);
/* The end of step_decide(), for a step whose claims are decided. */
void step_complete(struct apply *apply, struct order_record *record,
                   const struct machine_step *step, const struct cause *cause,
                   struct change *change);

/* Makes the event, the order's new record and the change from the decided `step`. The caller has
 * set the id, hash, shard and definitions of `change`, and has decided its claims. */
void step_make_change(struct apply *apply, struct order_record *record,
                      const struct machine_step *step, const struct cause *cause,
                      struct change *change);
/* Fills `outcome` with `invalid_transition`: the order's state does not accept the event. Always
 * returns false. */
bool step_refuse_event(struct apply *apply, const struct operation *operation,
                       const struct definition *definition, const struct order_record *record,
                       struct outcome *outcome);

/* -- decide.c ------------------------------------------------------------------------------ */

/* These two fill `outcome`, and return false. */
bool refuse_for_state(enum qo_error error, const struct definition *definition,
                      const struct order_record *record, struct outcome *outcome);
bool refuse_missing(struct outcome *outcome, const char *what);

/* Decides one operation and fills cause->event. If `exists` is true, `record` must contain the
 * order's record. On success it contains the new record. Returns false and fills `outcome` if the
 * operation is refused. */
bool decide_operation(struct apply *apply, const struct operation *operation, struct cause *cause,
                      bool exists, struct order_record *record, struct outcome *outcome,
                      struct change *change);

/* -- amend.c ------------------------------------------------------------------------------- */

/* The part of decide_operation() for OPERATION_AMEND and OPERATION_MIGRATE. */
bool amend_decide(struct apply *apply, const struct operation *operation, struct cause *cause,
                  struct order_record *record, struct outcome *outcome, struct change *change);

/* -- change.c ------------------------------------------------------------------------------ */

/* Fills the receipt, except its field `chosen`. Pass the `event` of the change's struct cause as
 * `event`. Allocates in apply->results. */
void change_receipt(struct apply *apply, const struct change *change, uint16_t event,
                    struct receipt *receipt_out);
/* Writes a decided change to the batch, the cache and the overlays. Called in order of seq. */
void change_write(struct apply *apply, const struct change *change);

/* -- effects.c ----------------------------------------------------------------------------- */

/* All changes of one command: its operations in order, then their effects. */
struct changes {
    struct change *first, *last;
    uint32_t count;
    bool some_not_done; /* An optional effect was refused. */
};

/* Clears the overlays of the previous command. Call it before the command loads any order. */
void changes_begin(struct apply *apply, struct changes *changes);
/* Adds a decided change. If `staged` is true, also puts it into the group's overlays, so that later
 * decisions of the command see it. */
void changes_add(struct apply *apply, struct changes *changes, struct change *change, bool staged);
void changes_write(struct apply *apply, struct changes *changes);
/* Returns the events that changes_write() would write, in `apply->results`. */
const struct tried_events *changes_preview(struct apply *apply, const struct changes *changes);
/* Decides the effects of a change, and their own effects. Returns false and fills `outcome` if a
 * mandatory effect is refused. */
bool effects_decide(struct apply *apply, struct changes *changes, struct change *change,
                    const struct cause *cause, struct outcome *outcome);
/* Decides and writes a transition of the order in `apply->record`, with its effects. If it is
 * refused, returns false, fills `outcome` and changes nothing else. */
bool transition_execute(struct apply *apply, struct changes *changes,
                        const struct operation *operation, struct cause *cause,
                        const struct prepared_operation *prepared, struct outcome *outcome);

/* -- timer.c ------------------------------------------------------------------------------- */

/* Sets the event of `operation` and fills `cause` for the order's next timeout, and marks this
 * timeout as fired in `record`. */
void timer_prepare(const struct apply *apply, struct order_record *record,
                   struct operation *operation, struct cause *cause);

/* -- refusals.c ---------------------------------------------------------------------------- */

/* Stores the refusal of an operation or of a timeout's event, so that clients can read it with the
 * method order.refusals. Does nothing below LEVEL_4. */
void refusal_keep(struct apply *apply, const struct operation *operation, struct bytes request_id,
                  const struct outcome *outcome);
/* Stores the refusal of an optional effect of the order `id`. `refused->loss` must be set. Does
 * nothing below LEVEL_7. */
void refusal_keep_effect(struct apply *apply, struct bytes id,
                         const struct refused_effect *refused);

/* -- access.c ------------------------------------------------------------------------------ */

/* Reports whether the caller may send the command, and sets `apply->principal`. Otherwise fills the
 * result. */
bool caller_admitted(struct apply *apply, uint32_t number, const struct command *command,
                     struct command_result *result);
/* Records the caller in the events of its command: as the actor, or as the principal if the command
 * names another actor. */
void cause_set_caller(const struct caller *caller, struct cause *cause);
/* Returns the roles of `apply->principal` that count for this order and this actor. */
const struct machine_sender *sender_for_order(struct apply *apply,
                                              const struct definition *definition,
                                              struct bytes actor, struct owned_order order);
/* Reports whether the operation's order exists, and its actor owns it in a role of the principal.
 * Loads the order into `apply->record`. */
bool caller_owns(struct apply *apply, const struct operation *operation,
                 const struct prepared_operation *prepared);
/* Fails the result of a group if outcome_conceal() hides one of its outcomes. A repeated request
 * then fails too. Changes neither the store nor the digest, so it applies at every level. */
void result_conceal(const struct principal *principal, struct command_result *result);
/* The slow path of machine_is_covered(), for commands that have a principal. */
bool machine_is_covered_by(const struct apply *apply, const struct cause *cause,
                           const struct definition *definition, struct outcome *outcome);
/* Reports whether the caller may use orders of this definition. Otherwise fills `outcome`. */
static inline bool
machine_is_covered(const struct apply *apply, const struct cause *cause,
                   const struct definition *definition, struct outcome *outcome)
{
    return apply->principal == NULL || machine_is_covered_by(apply, cause, definition, outcome);
}

/* -- audit.c ------------------------------------------------------------------------------- */

/* Stores the audit record of a command that has succeeded: the client's principal, and the method
 * and target in `command->caller`. */
void audit_keep(struct apply *apply, uint32_t number, const struct command *command,
                const struct command_result *result);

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

/* -- group.c ------------------------------------------------------------------------------- */

/* Returns whether the command repeats an earlier one with the same request id. If so, fills
 * `result` with the earlier results. Executes nothing. */
bool group_repeat(struct apply *apply, uint32_t number, const struct prepared_command *prepared,
                  struct command_result *result);

/* -- consumers/ ---------------------------------------------------------------------------- */

/* Called before the events of a machine with a seq below `end` are removed. A consumer skips a
 * removed event that it has tried and failed to process. If any other event is removed before the
 * consumer has processed it, the consumer is stopped. None of the events precedes `from`. */
void consumers_before_removal(struct apply *apply, uint16_t machine, uint64_t from, uint64_t end);
/* A worker's error text may quote personal data, so it is erased with the failed event.
 * consumers_list_failing() returns the consumers that have failed events, in scratch memory.
 * consumers_erase_error() erases their errors for one event. */
struct failing_consumer;
const struct failing_consumer *consumers_list_failing(struct apply *apply);
void consumers_erase_error(struct apply *apply, const struct failing_consumer *failing,
                           uint64_t seq);
/* Erases the errors that order.forget has left at level 5. */
void consumers_erase_old_errors(struct apply *apply);
/* Stops all consumers and ends their leases. */
void consumers_stop_all(struct apply *apply, const char *reason);

/* -- One function for each kind of command, in the file of its name ------------------------ */

/* `number` is the index of the command in its entry. */
void group_execute(struct apply *apply, uint32_t number, const struct prepared_command *prepared,
                   struct command_result *result);
void timer_execute(struct apply *apply, uint32_t number, const struct prepared_command *prepared,
                   struct command_result *result);
void definition_execute(struct apply *apply, uint32_t number, const struct command *command,
                        struct command_result *result);
void level_execute(struct apply *apply, uint32_t number, const struct command *command,
                   struct command_result *result);
void member_execute(struct apply *apply, uint32_t number, const struct command *command,
                    struct command_result *result);
void resource_execute(struct apply *apply, uint32_t number, const struct command *command,
                      struct command_result *result);
void access_execute(struct apply *apply, uint32_t number, const struct command *command,
                    struct command_result *result);
void take_execute(struct apply *apply, uint32_t number, const struct command *command,
                  struct command_result *result);
void forget_execute(struct apply *apply, uint32_t number, const struct command *command,
                    struct command_result *result);
/* Reports whether order.forget has erased, or is erasing, this event of the order. */
bool forget_has_erased(struct apply *apply, struct bytes id, uint64_t seq);
/* Called when the cluster reaches level 6. Begins to erase the data that level 5 has left. */
void forget_begin_repair(struct apply *apply);
/* Executes KEEP_REPAIR. Returns the seq of the next event to examine, or 0 if nothing was done. */
uint64_t forget_repair(struct apply *apply, const struct keep *command);
/* Executes KEEP_FORGET. Returns a number for the digest, as for TRAIL_FORGET. */
uint64_t forget_by_time(struct apply *apply, const struct keep *command);
void keep_execute(struct apply *apply, uint32_t number, const struct command *command,
                  struct command_result *result);
/* Executes the commands that remove data, after all others of the entry. */
void keep_remove(struct apply *apply, const struct prepared_command *prepared, uint32_t count);

void consumer_execute(struct apply *apply, uint32_t number, const struct prepared_command *prepared,
                      struct command_result *result);

/* The front of a state that order.take uses as a queue (take.c). All orders that entered the state
 * up to the seq `empty_to` have left it, so their list rows need not be read. This only saves time,
 * and no result depends on it. */
struct queue_front {
    uint16_t machine, state;
    uint64_t empty_to;
};
enum { QUEUE_FRONTS = 256 };

#endif
