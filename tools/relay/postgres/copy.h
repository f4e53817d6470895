/*
 * copy: the state of a copy in PostgreSQL, and the functions that its files share. postgres.c has
 * the main loop. src/decisions/0023-postgresql.md explains the design.
 *
 * A *session* begins with the position in the database, and lasts until a function returns false or
 * NULL. That function has logged the reason, or has set `is_overtaken`. The open transaction is
 * rolled back, so no function has to undo anything. If waiting cannot resolve the problem, the
 * function also sets `status`. Thread: the worker.
 */
#ifndef RELAY_POSTGRES_COPY_H
#define RELAY_POSTGRES_COPY_H

#include <jansson.h>

#include "common/limits.h"
#include "history.h"
#include "machines.h"
#include "postgres/database.h"

/* A transaction ends with the first step after this number of events, or with the feed. */
#define COPY_TRANSACTION_EVENTS 5000
#define COPY_PAUSE_MS 50      /* After the end of the feed, so that a commit has several events. */
#define COPY_HOLD_MS 60000    /* Between moves of the hold. */
#define COPY_VIEWS_MS 2000    /* Between attempts to change a view. */
#define COPY_COLUMNS_MAX 1600 /* PostgreSQL's limit for a view. */

/* A summary of all versions of a machine. The JSON objects serve as hash tables. */
struct copied_machine {
    char name[QO_NAME_MAX + 1];
    uint64_t version;           /* The latest. */
    struct machines versions;   /* Oldest first. */
    json_t *types;              /* The first `enum machine_type` of each attribute, oldest first. */
    json_t *personal, *renames; /* See tools/renames.h. */
    json_t *finals;             /* Its keys are the final states, as STATE@VERSION. */
    bool escapes_erasure;       /* It has personal attributes and `keep`, but no `forget`. */
    bool has_view;              /* Its view covers all versions. */
    bool is_view_reported;      /* The log has the reason why it does not. */
};

struct catalog {
    struct copied_machine *machines;
    size_t count;
    json_t *places; /* The index in `machines` for each name. */
};

struct copy {
    struct relay *relay;
    struct database database;
    struct catalog catalog;
    int status;

    char cluster_id[QO_CLUSTER_ID_MAX + 1];
    uint64_t epoch; /* Of the cluster. Events from before a restore keep their earlier epochs. */
    bool is_lost;   /* The cluster cannot continue at the position. */

    /* The hold as this process has last set it. */
    bool has_new_tables; /* Until the hold is set: the relay has created the tables. */
    bool holds_everything;
    uint64_t held_seq;
    int64_t held_us; /* 0 if the hold has no seq, or was not set. */

    /* Work that fails or is repeated must not count as progress, or no alert would fire. */
    uint64_t awaited_seq; /* The position that shows that another relay works. */
    uint64_t best_stage;  /* The highest `stage` since the last commit of a position. */

    /* Each session sets the remaining fields. */
    struct history history; /* Includes the events of the open transaction. */
    bool is_overtaken;      /* Another relay has the lock, or the tables have changed. */
    uint64_t stage;         /* Grows with each page of the first copy. */
    uint64_t events_seq;    /* The last row of the present epoch in `events`, or 0. */
    bool has_new_id;        /* The tables were created under another id of the cluster. */
    bool has_position;      /* The table `position` has its row. */
    uint64_t position_seq;  /* The last commit. */
    uint64_t listed_seq;    /* The first copy is complete when the feed has reached this event. */
    uint64_t next_seq;      /* The events before this one are written, but may be uncommitted. */
    int64_t last_at_us;     /* The time of the last of them. */
    uint64_t uncommitted;   /* The number of events in the open transaction. */
    bool has_old_events;    /* `events` has rows of earlier epochs, which the feed may repeat. */
    int64_t views_due_us;
};

/* -- cluster.c: calls to the cluster. Except for the hold, they wait while it is unavailable. - */

/* Returns a successful result. A refusal of the position sets `is_lost`, and any other `status`;
 * `action` completes "cannot ACTION 'NAME'". */
struct qo_result *cluster_call(struct copy *copy, const char *action,
                               const struct qo_request *request);
/* Like cluster_call(), for a page of events or orders. Then updates the catalog, so that it has all
 * definitions that the page uses, and all attributes that were personal when it was read. */
struct qo_result *cluster_read(struct copy *copy, const struct qo_request *request);
/* Like cluster_read(), for the feed. Sets `is_lost` if the cluster has lost events of `history`. */
struct qo_result *cluster_read_feed(struct copy *copy, const struct qo_request *request);
/* Sets `cluster_id` and `epoch`, and gets the seq of a recent event. */
bool cluster_identify(struct copy *copy, uint64_t *high_seq_out);
/* Returns the `machines` of keep.status. */
json_t *cluster_read_retention(struct copy *copy);
bool cluster_hold_everything(struct copy *copy);
/* Moves the hold to `position_seq`. A read must have confirmed the epoch and the history just
 * before. */
bool cluster_move_hold(struct copy *copy);

/* -- catalog.c: the definitions ---------------------------------------------------------------- */

bool catalog_update(struct copy *copy);
void catalog_clear(struct catalog *catalog);
bool catalog_is_final(const struct catalog *catalog, const char *machine, uint64_t version,
                      const char *state);
/* Returns an object whose keys are the attributes that the copy omits, or NULL. */
const json_t *catalog_omitted(const struct copy *copy, const char *machine);

/* -- schema.c: the tables, and the position ---------------------------------------------------- */

bool schema_open(struct copy *copy);
/* Begins the first transaction of a session, and creates the tables if they are missing. Sets
 * `is_overtaken`, `has_position`, `position_seq` and `history`, and `is_lost` after a restore. */
bool schema_read_position(struct copy *copy);
/* Begins a later transaction, unless one is open. Fails if the relay is overtaken. */
bool schema_lock(struct copy *copy);
/* Deletes the position, and commits. Sets `has_old_events`, `events_seq`, and `next_seq` to the
 * first event that may be missing. */
bool schema_begin_copy(struct copy *copy);
bool schema_write_position(struct copy *copy, uint64_t seq);

/* -- The rows ---------------------------------------------------------------------------------- */

/* events.c: inserts events, and erases the values that their `@forget`s have erased. */
bool events_write(struct copy *copy, const struct qo_event *events, size_t count);

/* orders.c */
bool orders_write(struct copy *copy, const struct qo_order *orders, size_t count);
bool orders_apply(struct copy *copy, const struct qo_event *events, size_t count);

/* leftovers.c: the open transaction must have written all orders of the cluster. Of the other rows,
 * these delete those whose creation a restore has lost, and log the number of the rest. */
bool leftovers_delete_lost(struct copy *copy);
bool leftovers_report(struct copy *copy);

/* views.c: creates or replaces the views that are outdated. A view that cannot be changed now is
 * tried again later. */
bool views_update(struct copy *copy);

/* first_copy.c: copies the remaining events and all orders. The caller continues with the feed at
 * `next_seq`. */
bool first_copy_run(struct copy *copy, uint64_t high_seq);
/* Records progress for a page, unless an earlier attempt has got as far. */
void first_copy_count_page(struct copy *copy);

#endif
