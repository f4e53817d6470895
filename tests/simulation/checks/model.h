/*
 * model: the simplest possible implementation of the cluster. Executes the committed entries in
 * order, and returns the expected result of each command, the state of each order at each index,
 * and the expected events.
 *
 * The model shares only the decoder of entries with the code under test. The state machine of the
 * orders exists twice: as YAML for the cluster in model_source(), and as a switch statement for the
 * model. Thread: the simulator has only one.
 */
#ifndef SIMULATION_MODEL_H
#define SIMULATION_MODEL_H

#include <stdbool.h>
#include <stdint.h>

#include "apply/apply.h"
#include "common/bytes.h"

enum {
    MODEL_ORDERS = 160,
    MODEL_KEYS = 24, /* Number of values of the unique attribute. */
    MODEL_GROUP_MAX = 3,
    MODEL_REQUESTS_MAX = 1 << 20,
};

enum model_state { STATE_NEW, STATE_PAID, STATE_DONE, STATE_EXPIRED, STATE_NONE };
enum model_event_kind {
    EVENT_PAY,
    EVENT_TOUCH,
    EVENT_RENEW,
    EVENT_REOPEN,
    EVENT_FINISH,
    EVENT_EXPIRE,
    EVENT_CREATE,
    EVENT_FORGET,
};

/* Returns the definition of the machine for a run, which is the simulation of one seed. There are
 * four variants, and three of them have an index on `note`. In one of these three, `note` is
 * personal data, which clients erase with order.forget (model_forgets()). In another one, ended
 * orders are removed after three seconds. */
const char *model_source(uint64_t seed);
bool model_forgets(uint64_t seed);
/* Returns true for one in four of the runs that forget. Their definition needs level 14: it has
 * `forget`, a loose index, an indexed list, arithmetic, a reminder under `timeouts`, an article
 * that orders hold, spend, supply, remove and set, and the attributes of checks/lines.h. */
bool model_needs_level_14(uint64_t seed);
/* Returns whether this run has that definition. */
bool model_has_lines(void);
/* The zone of its calendar. No host has it, so only the rules in the log can decide. */
#define MODEL_ZONE "Simulated/Town"
enum { MODEL_ZONE_OFFSET = 19800 };
/* Returns the units of that article in an order with this key, or 0 if the run has no article. */
uint32_t model_goods(uint32_t key);
/* Prepares the model for the definition of this run. */
void model_start(uint64_t seed);
/* Returns true for one seed in four. In these runs, clients turn access control on and off. They
 * also add and remove the principal (user) MODEL_GUEST, which sends all creations and
 * transitions. */
bool model_guards(uint64_t seed);
enum model_access { ACCESS_ADD_GUEST = 1, ACCESS_REMOVE_GUEST, ACCESS_ON, ACCESS_OFF };
#define MODEL_GUEST "guest"
/* Returns true for one seed in four. In these runs, users take orders, lease events and follow the
 * feed through the real handlers (users/users.h). */
bool model_has_users(uint64_t seed);
extern const int64_t model_timeout_us; /* The timeout of orders in the state NEW. */

const char *model_state_name(enum model_state state);
const char *model_event_name(enum model_event_kind event);

struct model_version {
    uint64_t index;        /* The log index of the entry that created this version. */
    uint64_t version, seq; /* Both are 0 if the order was removed. */
    enum model_state state;
    uint32_t note; /* The value of the order's attribute `note`. */
    /* The note when the order was created or last paid, or 0 after its erasure. */
    uint32_t priced_note;
};

struct model_levels {
    int64_t capacity, held;
    uint64_t seq; /* The last event that has changed them, or 0. */
};

struct model_event {
    struct model_levels levels; /* Of the article, after the event. */
    uint32_t order;
    uint32_t request; /* The number in the request id, or 0 if there is none. */
    uint32_t note;    /* The order's note after the event. */
    enum model_event_kind event;
    enum model_state from, to;
    uint64_t version;
    int64_t at;
    uint64_t erased_at; /* The index of the entry that has erased the event's content, or 0. */
};

/* The expected result of one operation. */
struct model_outcome {
    enum qo_error error;
    uint64_t seq, version;
    enum model_event_kind event;
    enum model_state from, to; /* After an error, `to` is the current state of the order. */
    int64_t at;
    bool replayed, changed;
    uint32_t holder; /* For QO_NOT_UNIQUE, the order that already has the unique value. */
    enum forget_progress forget;
};

struct model_result {
    enum command_kind kind;
    uint32_t request; /* The number in the request id, or 0 if there is none. */
    bool failed;
    /* The position of the operation that failed, if any, and the number of `outcomes`. */
    uint32_t index, count;
    struct model_outcome outcomes[MODEL_GROUP_MAX];
};

struct model_entry {
    struct entry_header header;
    struct model_result *results; /* One for each of the header.count commands. */
    uint64_t seq;                 /* The seq of the last event after this entry was executed. */
    int64_t time;
};

/* Executes `count` commands of the entry at `index`, and returns their expected results, which are
 * never freed. `entry` is BYTES_NONE for an internal entry of Raft, which has no commands. */
struct model_entry model_execute(uint64_t index, struct bytes entry, uint32_t count);

/* Returns the epoch, which identifies the feed of events. The cluster assigns it before the first
 * event, so all events have the same epoch. */
uint32_t model_epoch(void);
uint8_t model_level(void);
uint64_t model_seq(void);
const struct model_event *model_event_at(uint64_t seq);
/* Returns the order as of log index `index`, or NULL if it did not exist then. */
const struct model_version *model_order_at(uint32_t order, uint64_t index);
/* Returns the seq of the first event that was not removed. */
uint64_t model_first_kept(void);
/* Returns the number of orders that the cluster still has to act on: NEW orders with a deadline at
 * or before `time`, and ended orders for which order.forget was accepted but has not finished
 * erasing. */
uint32_t model_overdue(int64_t time);

/* Convert the number of an order or a request to its id, and an id back to its number. `text` must
 * have room for 16 bytes. */
void model_order_id(uint32_t order, char *text);
void model_request_id(uint32_t request, char *text);
uint32_t model_number_of(struct bytes text);

#endif
