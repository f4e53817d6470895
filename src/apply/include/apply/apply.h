/*
 * apply: executes the entries of the log.
 *
 * apply_execute() decides the commands of an entry in order, puts the resulting rows into one batch
 * of the store, and returns the results. apply_commit() writes the batch. The outcome depends only
 * on the state and the entry, not on clocks, random numbers, threads or sockets, so every node gets
 * the same bytes from the same log.
 *
 * The checks of an operation run in the order of docs/reference/errors.md, "Checked in this
 * order". In particular, a repeated request id is recognized before the order's version and state
 * are checked.
 *
 * The cost of a command is known only once it is executed. So an entry is *cut* after the command
 * with which it exceeds QO_ENTRY_COST_MAX: the remaining commands are not executed. Neither is any
 * entry that was proposed without knowing of the cut, because it would overtake them. The leader
 * proposes all these commands again (decision 0026).
 *
 * Thread: state (in tests and in the simulator: the caller's).
 */
#ifndef APPLY_APPLY_H
#define APPLY_APPLY_H

#include <stdbool.h>
#include <stdint.h>

#include "apply/consumer.h"
#include "apply/entry.h"
#include "common/arena.h"
#include "common/error.h"
#include "machine/machine.h"
#include "store/members.h"
#include "store/store.h"

struct apply;

struct apply_options {
    uint64_t cache_bytes; /* Size limit of the cache of orders. 0 selects 256 MiB. */
    /* For a restore. If it is not 0, the entry that creates this event ends after the command that
     * creates it. Commands cannot see later ones, so the results up to there are the usual ones. */
    uint64_t last_seq;
};

/* Describes an accepted operation. The client receives it as the result. */
struct receipt {
    struct bytes id;
    const struct definition *definition;
    /* The definition that the order had before the operation; state `from` belongs to it. It
     * differs from `definition` only if a manual correction (order.amend) has moved the order to
     * another version of its machine. */
    const struct definition *left;
    uint16_t event, from, to; /* For a creation, `event` and `from` are RECORD_NONE. */
    uint64_t version, seq;
    int64_t at;
    /* How long the order was in the state that it has left. It is -1 if the order has not left a
     * state, and for a repeated request. */
    int64_t stayed_us;
    uint32_t epoch;
    bool replayed;
    /* An operation may offer a list of choices for the value of an attribute (`first_of` in struct
     * operation). This is the encoded value that was chosen. `data` is NULL if the operation has no
     * `first_of`. */
    struct bytes chosen;
};

/* The result of COMMAND_FORGET, which erases an order's data. */
enum forget_progress {
    FORGET_WAITS = 1,     /* The order has not ended. Its data is erased when it ends. */
    FORGET_CONTINUES = 2, /* The entry could not erase everything: repeat the command. */
    FORGET_DONE = 3,
};

/* The events that the dry run of a transition would have written: its own, then its effects. */
struct tried_events {
    uint32_t total, count; /* `items` omits the machines that the client may not use. */
    struct tried_event {
        const struct definition *definition;
        struct event_record event;
    } items[];
};

/* The result of one operation, or of a command without operations, such as a definition or a timer.
 * Most fields correspond to the fields of errors in the protocol. If the comment of a field names
 * error codes or commands, the field is valid only for those. */
struct outcome {
    enum qo_error error; /* QO_OK if the command succeeded. */
    /* On success, this is the receipt of the operation. For request_id_reused, it describes the
     * event that already has the request id. For position_lost, it has only the cluster's current
     * epoch and seq. */
    struct receipt receipt;
    /* COMMAND_DEFINITION: the new definition, or the identical one that existed. */
    const struct definition *definition;
    /* Whether a COMMAND_DEFINITION, _LEVEL, _MEMBER, _RESOURCE or _ACCESS changed anything, or a
     * COMMAND_FORGET found anything to erase. */
    bool changed;
    uint8_t level;  /* COMMAND_LEVEL: the cluster's level after the command. */
    uint8_t forget; /* COMMAND_FORGET: enum forget_progress */
    /* COMMAND_FORGET: the machine's personal attributes (apply/personal.h). Those of which the
     * command has erased a value are marked as found. `state` is the order's state. */
    const struct personal *personal;
    /* For not_found, the kind of the missing object, such as `order`. For forbidden, the kind of
     * permission that the client is missing, such as `role` (the error's field `needs`). For
     * request_id_reused, the error's `reason`, or NULL. */
    const char *what;
    const struct bytes *roles; /* forbidden, if `what` is `role`: the client needs one of these */
    uint32_t roles_count;
    /* The order's current version and state. invalid_transition reports the state as `from`. */
    uint64_t version;            /* already_exists, version_conflict */
    struct bytes state;          /* already_exists, version_conflict, invalid_transition */
    struct bytes event;          /* invalid_transition */
    const struct definition *of; /* The definition that was applied to the operation, or NULL. */
    /* invalid_transition: the number of the order's state in `of`. The error's field `allowed`
     * lists the events that this state accepts. */
    uint16_t of_state;
    /* The event's number in `of`. RECORD_NONE for a creation, and for an unknown event. */
    uint16_t of_event;
    /* For invalid_attribute and not_unique, the attribute in question. For invalid_transition, the
     * missing attribute that the condition needs. */
    struct bytes attribute;
    enum machine_why why;   /* invalid_attribute */
    enum machine_flaw flaw; /* invalid_attribute */
    struct bytes when;      /* invalid_transition: the condition that did not hold */
    struct bytes held_by;   /* not_unique, resource_taken: the holder's id (data NULL if unknown) */
    /* resource_taken, insufficient: kind/name. invalid_attribute: a name that has no amount. */
    struct bytes resource;
    int64_t available; /* insufficient */
    /* An event can have effects, which create other orders or send events to them. If the command
     * failed because such an order refused an effect, this is the id of that order. Otherwise
     * `data` is NULL. */
    struct bytes order;
    /* If `order` is set, `of` is the definition of the order that refused the effect, and `origin`
     * is the definition of the order that the operation addressed. Otherwise NULL. */
    const struct definition *origin;
    int64_t capacity, held;           /* COMMAND_RESOURCE, also with version_conflict */
    struct bytes record;              /* COMMAND_TAKE, dry run: the order after the command */
    const struct tried_events *tried; /* dry run of a transition */
    /* An amendment or a migration: see apply/hazards.h. A migration that is refused without a
     * hazard had nothing to do. For needs_consent, the hazard that has prevented the command. */
    const struct hazard *hazards;
    /* invalid_transition: the machine's latest version, if the order's own one is too old for
     * the event. Otherwise 0. */
    uint32_t accepting_version;
    /* For request_id_reused, the seq of the event that has the id. For COMMAND_KEEP, the seq after
     * which the hold protects events from removal (struct keep). For position_lost, the lowest seq
     * from which all events still exist. */
    uint64_t seq;
    uint32_t line, column;   /* invalid_machine */
    const char *why_machine; /* invalid_machine */
    const char *field;       /* bad_request: the wrong parameter; insufficient: `removes` or NULL */
    uint64_t limit;          /* bad_request: the limit that `field` exceeds */
};

/* The result of one command. A COMMAND_GROUP has one outcome for each operation. If it failed, it
 * has a single outcome, and `index` is the position of the failed operation. A COMMAND_TAKE has one
 * outcome for each order that was taken, so possibly none. A COMMAND_TIMER has one outcome if the
 * timeout fired, and otherwise none. `failed` is never set for a timer. */
struct command_result {
    enum command_kind kind;
    bool failed;
    bool dry_run;   /* Nothing was written. */
    bool unaudited; /* The command leaves no audit record, although its method usually does. */
    uint32_t index;
    uint32_t outcomes_count;
    struct outcome *outcomes;
    const struct consumer_result *consumer; /* COMMAND_CONSUMER */
    int64_t capacity_before;                /* COMMAND_RESOURCE */
};

/* An effect that was executed: a creation or transition that the event of another order caused. */
struct applied_effect {
    const struct applied_effect *next;
    const struct definition *definition;
    uint16_t event; /* RECORD_NONE: a creation. */
    /* These fields have the same meaning as in struct receipt. */
    const struct definition *left;
    uint16_t from;
    int64_t stayed_us;
};

/* An optional effect whose refusal probably needs an operator: see is_loss() in effects.c. */
struct lost_effect {
    const struct lost_effect *next;
    /* The order and the event that caused the effect. `event` is RECORD_NONE for a creation. */
    const struct definition *definition;
    uint16_t event;
    struct bytes id;
    struct bytes order, effect; /* The receiver, and its event or `create`. */
    enum qo_error error;
    struct bytes attribute; /* The invalid attribute, if that is the error. */
};

struct apply_results {
    struct entry_header header;
    bool skipped; /* The entry had already been executed, so there are no results. */
    uint64_t index;
    uint64_t events_count;   /* The number of seqs that the entry used. */
    uint32_t commands_count; /* The executed commands: after a cut, fewer than header.count. */
    struct command_result *commands;
    const struct applied_effect *effects; /* The effects of all commands, newest first. */
    const struct lost_effect *lost_effects;
    /* The members after this entry, or NULL if they have not changed. */
    const struct store_members *members;
};

/* Borrows `store` until apply_close(). */
struct apply *apply_open(struct store *store, const struct apply_options *options);
void apply_close(struct apply *apply);

/*
 * Executes the entry at `index`, the next one in the log. Borrows `entry` until it returns.
 * `results_out` points into `arena` and to definitions, which the store owns. Ends the node if the
 * entry is damaged (FATAL_CORRUPT) or was written for a newer level (FATAL_LEVEL), and on storage
 * errors.
 *
 * The results are final even before apply_commit(): if the node crashes first, it executes the
 * entry again after the restart, with the same results. Readers of the store see the changes after
 * apply_commit(), which must be called before the next entry is executed.
 */
void apply_execute(struct apply *apply, uint64_t index, uint64_t term, struct bytes entry,
                   struct arena *arena, struct apply_results *results_out);
/* Writes the batch to the store in one write. Does nothing if the entry was skipped. Ends the node
 * on storage errors. */
void apply_commit(struct apply *apply);

/*
 * These let the event loop execute an entry, without waiting for a disk and with bounded work. The
 * results and the stored bytes are the same as with apply_execute(). Thread: state.
 *
 * apply_light() reports whether the next entry is worth a try: it has few operations, each of their
 * orders is cached or known to be absent, and the store does not delay writes. Only then may the
 * caller use apply_try() instead of apply_execute(). apply_try() returns false at the first command
 * that needs the disk or exceeds QO_LIGHT_ENTRY_COST_MAX. The next call must then be
 * apply_resume(), which executes the rest. Until it returns, `entry`, `arena` and the results must
 * stay unchanged.
 */
bool apply_light(struct apply *apply, struct bytes entry);
bool apply_try(struct apply *apply, uint64_t index, uint64_t term, struct bytes entry,
               struct arena *arena, struct apply_results *results_out);
void apply_resume(struct apply *apply, struct apply_results *results);

/* Reads all orders into the cache with one scan, if there have been many cache misses and all
 * orders are likely to fit. Reading the orders one by one would take 20 times as long. Call it
 * between two entries when there is a backlog, for example after a restart under load. Returns
 * false if there have been too few misses so far; the caller should then try again later.
 * Thread: state. */
bool apply_warm(struct apply *apply);

/* These functions read the orders of a backlog into the cache, for example after a crash. They read
 * in the order of the store's keys, so that neighbouring orders share one read of the disk. They
 * change only the speed of apply_execute(), never its results. Call them between two entries.
 *
 * apply_has_missed() reports whether the latest entry had to read an order from the store.
 * apply_expect() notes the orders that a waiting entry names and that are not in the cache. It
 * returns false when it has enough orders (QO_READ_AHEAD_ORDERS_MAX, QO_READ_AHEAD_CACHE_SHARE).
 * apply_read_ahead() reads the noted orders; the entries must stay valid until then. Each such
 * order counts as a cache miss now, and as a hit when its entry is executed.
 * Thread: state. */
bool apply_has_missed(const struct apply *apply);
bool apply_expect(struct apply *apply, struct bytes entry);
void apply_read_ahead(struct apply *apply);

/* Reports whether the principal (an authenticated client) may send this order.take. The principal
 * must have access to the machine. In addition, the latest definition must have at least one rule
 * for the event that allows the principal's roles. If not, the function returns false and fills
 * `outcome`. An unknown machine or event is not a reason to return false. Thread: any that may use
 * `view` (store/registry.h). */
struct principal;
bool take_allowed(const struct registry *registry, enum registry_view view,
                  const struct principal *principal, const struct take *take,
                  struct outcome *outcome);

/* Finds a name in `take` that no version of the machine has, and that is therefore probably
 * misspelt. Returns "event", "attribute", or NULL if all names exist. Thread: any that may use
 * `view`. */
const char *take_misspelt(const struct registry *registry, enum registry_view view,
                          uint16_t machine, const struct take *take);

/* Checks that `machine`, whose source and compiled form have `bytes`, can be the registry's next
 * definition, and links it (machine/lineage.h). Otherwise returns false and writes the reason to
 * `sentence`. Thread: the one that adds definitions. */
bool apply_admits_definition(const struct registry *registry, uint32_t level,
                             struct machine *machine, size_t bytes, char *sentence,
                             size_t sentence_size);

/* Records that the log is executed up to `index`, with one write to the store. Used for Raft's own
 * entries (barriers, configurations), which are not passed to apply_execute(). All other entries up
 * to `index` must have been executed. Does nothing if `index` is not above the applied index. */
void apply_advance(struct apply *apply, uint64_t index, uint64_t term);

/* Returns the position of the last executed entry, even if apply_commit() has not written that
 * entry's batch yet. Thread: state. */
const struct applied_point *apply_applied(const struct apply *apply);

/* Returns a number that changes with each cut, or 0 below LEVEL_8. Thread: state. */
uint16_t apply_cut_tag(const struct apply *apply);

/* Reports whether an operator has paused all timeouts. Thread: state. */
bool apply_is_paused(const struct apply *apply);

/* Returns a hash over the outcomes of all commands and over all events. Members compare it to
 * detect that their states differ. Thread: state. */
struct digest apply_digest(const struct apply *apply);
/* Returns the same hash for an applied point of a store. Thread: any. */
struct digest apply_digest_at(const struct applied_point *point, uint32_t shards);

struct apply_counters {
    uint64_t entries, commands, operations, events, refusals, repeats, timers_fired, timers_void;
    uint64_t cache_hits, cache_misses;
    uint64_t cost;    /* See cost.h. */
    uint64_t removed; /* Ended orders that were deleted after their retention period. */
};
struct apply_counters apply_counters(const struct apply *apply);

#endif
