/*
 * engine: connects the server's requests with the replicated log. In this header, "client" means
 * the code that calls these functions, which is the server. A "user" is a program that sends
 * requests to the server.
 *
 * The engine packs commands into entries, returns the results to the requests, delays reads until
 * the store is recent enough, proposes time-outs that are due, and limits how many requests and
 * bytes wait. It does not use sockets or create threads. It gets the clock, random numbers and
 * background threads from a host (consensus/host.h). So the simulator can supply its own host, and
 * run the same code as production.
 *
 * Request: a message of a user, from engine_begin() to engine_end(). It is answered once: by a
 * callback of struct engine_client, or by the client itself after a read.
 *
 * Entry: the commands that were proposed together (apply/entry.h).
 *
 * Watermark: the last event that this node has written to its store.
 *
 * Turn: one iteration of the event loop.
 *
 * Thread: loop, except engine_execute(). Memory: an engine lives as long as its process.
 */
#ifndef ENGINE_ENGINE_H
#define ENGINE_ENGINE_H

#include <stdbool.h>
#include <stdint.h>

#include "apply/apply.h"
#include "common/histogram.h"
#include "common/list.h"
#include "consensus/consensus.h"
#include "engine/tally.h"
#include "store/closure.h"

struct engine;
struct store;

/* Identifies a request that another member has forwarded to this one. */
struct engine_origin {
    uint32_t member; /* 0 if a user sent the request directly to this node. */
    uint64_t id;
};

/* The places where a request waits. The log of slow requests names them. */
enum engine_stage {
    STAGE_METHOD,    /* Work that only its method has, such as a backup. */
    STAGE_LEADER,    /* Forwarded. */
    STAGE_QUEUE,     /* A write that is not proposed yet. */
    STAGE_MAJORITY,  /* A write that is not committed, or a read that is not confirmed. */
    STAGE_EXECUTION, /* Of its own entry, or of those that a read must see. */
    STAGE_READER,
    STAGE_LONG_POLL, /* The client has asked for this wait, so the log never names it. */
    STAGES,
};

/* A request. The client embeds it in its own request struct. */
struct engine_request {
    struct engine_origin origin;
    /* The number of the user's connection on the member that has received the request, or 0 if it
     * is unknown. Writes of one connection keep their order. */
    uint32_t connection;
    bool write;
    bool proposed;  /* Its commands are in an entry that the log may contain. */
    bool begun;     /* Some of its commands were executed before a cut (apply/apply.h). */
    bool forwarded; /* Sent to the leader. */
    bool answered;
    int64_t deadline_us; /* On the clock of engine_now_us(). */
    enum engine_stage stage;
    uint64_t stage_since_ms;
    uint32_t stage_ms[STAGES]; /* The time in each stage, until `stage_since_ms`. */
    struct list_link link;
};

/* Ends the request's current stage, and begins `stage`. */
void engine_enter(const struct engine *engine, struct engine_request *request,
                  enum engine_stage stage);

/* Returns the number of the queue in which the request waits, below QO_CONNECTION_QUEUES. */
uint32_t engine_queue_of(const struct engine_request *request);

/* A read. The client embeds it in its own read struct. */
struct engine_read {
    struct engine_request *request;
    struct read_point point;
    struct list_link link;
};

#define ENGINE_REASON_CLOCK "clock" /* For `unavailable`: the leader doubts the time. */

struct engine_failure {
    enum qo_error error;
    uint32_t retry_after_ms; /* 0 if a retry would not help. */
    const char *reason;      /* May be NULL. */
};

/* The engine's knowledge of outages (engine/outages.h), which must survive a restart. */
struct engine_grace_record {
    uint8_t bytes[88];
};

/* The client's callbacks. They run on the loop, and may call any function of this header. */
struct engine_client {
    void *context;
    /* Returns whether the user still waits for an answer. */
    bool (*present)(void *context, const struct engine_request *request);
    /* Answers a request with the results of `count` commands of an executed entry, starting with
     * command `first`. */
    void (*decided)(void *context, struct engine_request *request,
                    const struct apply_results *results, uint32_t first, uint32_t count);
    /* Receives the results of a request's commands before a cut (apply/apply.h). If it returns
     * true, the remaining commands are proposed again. Otherwise they are dropped, and decided()
     * receives these same results. */
    bool (*progressed)(void *context, struct engine_request *request,
                       const struct command_result *results, uint32_t count);
    void (*failed)(void *context, struct engine_request *request,
                   const struct engine_failure *failure);
    /* Reports that the engine no longer uses a request that was passed to engine_write() or
     * engine_forward(). The request may or may not have been answered. */
    void (*done)(void *context, struct engine_request *request);
    /* Runs a read, because the store is recent enough for it now. */
    void (*read)(void *context, struct engine_read *read);
    /* Reports that the engine no longer uses a read, because the user no longer waits for it or
     * failed() has answered it. */
    void (*dropped)(void *context, struct engine_read *read);
    /* Called repeatedly while this member needs entries that the leader's log no longer has. The
     * leader's log starts at `first_index`. */
    void (*behind)(void *context, uint64_t first_index);
    /* Sends the buffered answers to the users now. The engine calls this between executing an entry
     * and writing its results to the store, so that the answers do not wait for the write. */
    void (*flush)(void *context);
    /* Receives the leader's answer to a request that was passed to engine_forward(). `answer` is
     * valid only during the call. */
    void (*relayed)(void *context, struct engine_request *request, struct bytes answer);
    /* Receives a `message` that another member has forwarded to this node as the leader. `message`
     * is valid only during the call. The client creates a request from it, stores `origin` in the
     * request, and answers it with engine_reply(). Returns false if the client has no room for
     * another request. */
    bool (*forwarded)(void *context, const struct engine_origin *origin, int64_t deadline_us,
                      struct bytes message);
    /* Receives a parcel, a message from another member (consensus/parcels.h), that the engine does
     * not handle itself. `body` is valid only during the call. */
    void (*parcel)(void *context, uint32_t from, uint8_t kind, struct bytes body);
    /* Saves a record for engine_load_grace(), without waiting for the disk. */
    void (*save_grace)(void *context, const struct engine_grace_record *record);
};

/* Callbacks that wake the state thread, which executes entries, and the loop. */
struct engine_worker {
    void *context;
    /* Wakes the state thread, which must then call engine_execute() `count` more times. */
    void (*wake)(void *context, uint32_t count);
    /* Wakes the loop, which must then call engine_take_executed(). Called by the state thread and
     * by the loop itself. */
    void (*wake_loop)(void *context);
};

/* Orders whose timeouts this node does not propose until they are amended (engine/pauses.h). */
struct engine_paused {
    uint32_t count;
    char ids[QO_PAUSED_ORDERS_MAX][QO_ID_MAX + 1];
};

struct engine_options {
    struct engine_client client;
    struct engine_worker worker;
    uint64_t cache_bytes; /* 0: default */
    /* Allows this many entries that are proposed but not yet executed, if the window (window.h)
     * allows fewer. */
    uint32_t entries_in_flight;
    /* The maximum number of committed entries in the queue of the state thread. 0 selects
     * QO_APPLY_QUEUE_ENTRIES_MAX. */
    uint32_t queue_entries;
    /* The maximum size of these entries, and separately of the commands that are not executed yet.
     * 0 selects QO_APPLY_QUEUE_BYTES_MAX and QO_PENDING_BYTES_MAX. */
    uint64_t queue_bytes;
    struct engine_paused paused;
    uint32_t timeout_grace_ms; /* The longest grace period after an outage (engine/grace.h). */
    bool trusts_clocks;        /* Never doubts the time (doubt.h). For development and tests. */
    uint8_t floor;             /* LEVEL_FLOOR (floor.h). The simulator's old members have less. */
};

/* -- Start ------------------------------------------------------------------------------------- */

struct engine *engine_make(const struct engine_options *options);
/* Returns the engine's callbacks, which the caller must pass to the consensus module when it opens
 * that module. */
struct consensus_client engine_consensus_client(struct engine *engine);
/* Borrows `consensus` and `store` until the process ends. */
void engine_open(struct engine *engine, struct consensus *consensus, struct store *store);
/* Restores the last saved record, unless it is damaged. */
void engine_load_grace(struct engine *engine, const struct engine_grace_record *record);
/* Starts to take part in the cluster. */
void engine_start(struct engine *engine);

/* -- State of the node ------------------------------------------------------------------------- */

struct engine_view {
    bool ready;      /* This node leads, and accepts writes and linearizable reads. */
    uint64_t term;   /* The term in which `ready` changed last. */
    uint64_t reigns; /* How often this node has become the leader. */
    /* The remaining fields describe the state after the last executed entry. */
    uint64_t index, seq;
    int64_t time;
    uint32_t epoch;       /* 0 in a new, restored or recovered cluster, until its first entry. */
    uint8_t level;        /* The cluster's level (common/level.h). */
    bool timeouts_paused; /* An operator has paused all timeouts. */
    struct closure closure;
    uint32_t lineage; /* See store_lineage(). */
    struct digest digest;
};
/* The result is updated in place and valid until the process ends. This also applies to
 * engine_members(). */
const struct engine_view *engine_view(const struct engine *engine);
/* Returns the index up to which the results of all entries are in the store, including Raft's own
 * entries (barriers, configurations). */
uint64_t engine_applied_index(const struct engine *engine);
/* Reports whether no entry is being executed, so that the store has exactly the state of the view.
 */
bool engine_is_idle(const struct engine *engine);
int64_t engine_now_us(const struct engine *engine);

/* Returns the timestamp that a new log entry would get now. A follower can only estimate it: it
 * returns the latest time that the clocks of a majority of the voters have reached. If too few of
 * these clocks are known, their time is doubtful, or the last executed entry has a later timestamp,
 * the follower returns the timestamp of that entry. */
int64_t engine_time(struct engine *engine);

/* Returns the time of a majority's clocks if this node leads and doubts it (doubt.h), or else 0. */
int64_t engine_doubted_time(struct engine *engine);
/* Ends the doubt of a result of engine_doubted_time(). The caller must then write an entry, from
 * which the other members learn the time. */
void engine_accept_time(struct engine *engine, int64_t time_us);

/* The members as the replicated state describes them. */
const struct store_members *engine_members(const struct engine *engine);
/* Proposes a COMMAND_MEMBER. Does nothing if another one is in flight. The result is not reported:
 * callers repeat the call until engine_members() shows the change. */
void engine_write_member(struct engine *engine, const struct command *command);

/* Proposes an entry that changes nothing, for example because members can delete old entries from
 * their logs only after new ones have arrived. Does nothing if another one is in flight, or if this
 * node is not ready to lead. */
void engine_write_nothing(struct engine *engine);

/* Returns how far the timestamps of this leader's new entries are ahead of the clocks of a majority
 * of the voters, or 0 if they are not ahead. */
int64_t engine_time_ahead_us(struct engine *engine);

/* -- Metrics ----------------------------------------------------------------------------------- */

/* Statistics since the process started. */
struct engine_counts {
    /* These four are recorded only while this node leads. */
    struct histogram batches; /* Commands per proposed entry. */
    struct histogram answers; /* Microseconds from an entry's commit to its answers. */
    struct histogram timers;  /* Microseconds from a deadline to its event. */
    uint32_t timers_due;      /* Timeouts that are due and not yet executed. */
    /* Recorded on every member: the lookups of orders that hit or missed the cache. */
    uint64_t cache_hits, cache_misses;
    uint64_t clock_jumps; /* Forward jumps of this member's clock. */
};
const struct engine_counts *engine_counts(const struct engine *engine);
/* Returns how many operations this node has proposed, by machine, event and result. The counts
 * include timeouts, the transitions of order.take, and effects (operations that an event triggers
 * on other orders). Every event has a row with the result `ok`, even if its count is 0. Valid until
 * the next call. */
const struct tally *engine_decided(struct engine *engine);
/* Returns how many effects were lost (struct lost_effect) in the entries that this node has
 * proposed, by the machine and the event that caused them, and by error. */
const struct tally *engine_lost_effects(const struct engine *engine);
/* The result of the last search for a machine's expired data. */
struct engine_retention {
    const struct definition *definition; /* The latest one, or NULL if it has no `keep`. */
    int64_t overdue_us; /* How long ago the oldest data should have been removed. */
    /* The consumer for which the removal waits, or "", and the time at which it stops waiting. */
    char consumer[QO_NAME_MAX + 1];
    int64_t deadline;
};
/* Returns an array by machine number, without the machines that are newer than the search. It is
 * valid until the loop continues. */
const struct engine_retention *engine_retention(const struct engine *engine, uint32_t *count_out);
/* Returns the number of orders, by machine and state. The result is valid until the next call of
 * this function or of engine_stays(). */
const struct tally *engine_orders(struct engine *engine);
/* Returns how long orders stayed in each state, by machine and state. An order is counted when it
 * leaves the state, and only on the node that proposed the command. Each state has two rows, which
 * differ in `result`: ENGINE_STAYS_COUNT has the number of orders, and ENGINE_STAYS_US has the
 * total microseconds that they spent in the state. The result is valid until the next call of this
 * function or of engine_orders(). */
extern const char ENGINE_STAYS_COUNT[], ENGINE_STAYS_US[];
const struct tally *engine_stays(struct engine *engine);

/* -- Requests ---------------------------------------------------------------------------------- */

/* Registers a request, so that the engine fails it when its deadline passes. engine_end()
 * unregisters it. */
void engine_begin(struct engine *engine, struct engine_request *request);
void engine_end(struct engine *engine, struct engine_request *request);

/* Returns whether this node can answer requests that need the leader: writes, and linearizable
 * reads. It cannot below LEVEL_FLOOR. */
bool engine_leads(const struct engine *engine, bool write);

/* Returns whether any request waits for the result of a proposed entry. */
bool engine_has_proposed(const struct engine *engine);

enum admission_class {
    ADMISSION_ORDINARY,
    ADMISSION_CREATE, /* Creates orders. It is rejected before the queue is completely full. */
    ADMISSION_REMEDY, /* A small write that makes room or stops a writer. It may use the reserve. */
};

/* Returns whether there is room for a write with this number of operations. If not, fills
 * `failure_out`. */
bool engine_admit(const struct engine *engine, const struct engine_request *request,
                  enum admission_class class, uint32_t operations,
                  struct engine_failure *failure_out);
/* Queues a request and its commands (1 to QO_ENTRY_COMMANDS_MAX), which are proposed in one entry.
 * Returns false, and queues nothing, if the encoded commands are larger than
 * QO_REQUEST_ENTRY_BYTES_MAX. */
bool engine_write(struct engine *engine, struct engine_request *request,
                  const struct command *commands, uint32_t count);
/* Returns whether the level in engine_view() is certainly the cluster's level. Below the newest
 * level, only a leader knows this, once it has executed all committed entries that raise it. */
bool engine_level_is_known(const struct engine *engine);
/* Returns whether this node has the state of an older release, below LEVEL_FLOOR. */
bool engine_awaits_floor(const struct engine *engine);
/* Returns the id of a member that does not support the newest level (common/level.h), or has not
 * yet reported which level it supports. Returns 0 if all members support the newest level; a
 * COMMAND_LEVEL may then be written. */
uint32_t engine_level_lacks(const struct engine *engine);
/* Sets the state of this node's disk. While it is `low`, that is, below the reserve, the engine
 * proposes only remedies and the removal of old data. These stop too once it is `exhausted`. */
void engine_set_disk_low(struct engine *engine, bool low, bool exhausted);

/* The writes that would precede a request if it were proposed now: those in the leader's log, and
 * those of its own connection. It is valid for one reign. */
struct engine_barrier {
    uint64_t committed_index; /* When the barrier was set. */
    uint64_t index;           /* Of the last of these writes, or 0 until they are all proposed. */
    uint32_t queue, mark;
};
struct engine_barrier engine_barrier(const struct engine *engine,
                                     const struct engine_request *request);
/* Reports whether the store has the results of these writes. */
bool engine_has_passed(const struct engine *engine, struct engine_barrier *barrier);

/* Starts a linearizable read, which sees everything acknowledged before this call. */
void engine_read(struct engine *engine, struct engine_read *read);

/* -- Between members (engine/forward.h) -------------------------------------------------------- */

/* Returns whether a leader has announced that it accepts forwarded requests. */
bool engine_can_forward(const struct engine *engine);
/* Forwards a request that only the leader can answer. Copies `message`, and sends it to the leader
 * at most once. */
void engine_forward(struct engine *engine, struct engine_request *request, struct bytes message);
/* Sends the answer to a request that another member has forwarded. Returns false, and sends
 * nothing, if the request is a read and the connection to that member has no room for the answer.
 * The caller can then reply with a short error, which may still fit. */
bool engine_reply(struct engine *engine, const struct engine_request *request, struct bytes reply);

/* -- The loop ---------------------------------------------------------------------------------- */

/* Answers the requests of executed entries, and fetches more committed entries from the log. */
void engine_take_executed(struct engine *engine);
/* Called at the end of a turn. Proposes the commands that have arrived. For new linearizable reads,
 * requests a read point: the log index that must be executed before they run. Returns whether the
 * watermark has moved since the last call. */
bool engine_turn(struct engine *engine);
/* Before the loop waits for events, the caller must call this function, then engine_turn() again,
 * and then engine_wait_begins(). `others_wait` is true if another part of the node waits for the
 * watermark to advance. */
void engine_before_wait(struct engine *engine, bool others_wait);
void engine_wait_begins(struct engine *engine);
/* Called every QO_TICK_MS. */
void engine_tick(struct engine *engine);

/* -- The state thread -------------------------------------------------------------------------- */

/* Executes the next entry and writes its results to the store. Thread: state. */
void engine_execute(struct engine *engine);

#endif
