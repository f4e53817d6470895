/*
 * repair: the state of one run of `order repair`, and the interface of its two modes.
 *
 * A mode lists the ids of *candidates*. batch.c reads these orders, lets the mode decide each one,
 * and sends the writes. A run stores nothing: the request id of each write marks its event as a
 * repair, so a rerun finds earlier work in the order's history.
 *
 * Thread: main. Orders and events are JSON, as the protocol describes them.
 */
#ifndef CTL_REPAIR_REPAIR_H
#define CTL_REPAIR_REPAIR_H

#include "repair/requests.h"
#include "repair/summary.h"
#include "repair/test_node.h"
#include "versions/catalog.h"

/* Prefixes of request ids. An amendment adds the order's seq. Histories can also have
 * `order-repair.migrated.` from 0.9.0, which marks an ordinary amendment for both modes. */
#define REPAIR_MARK "order-repair."
#define REPAIR_MARK_ERASED REPAIR_MARK "erased."

struct repair_candidate {
    const char *id;
    json_t *now, *then; /* The order in the cluster and on the test node; NULL if it is missing. */

    /* The decision. An order that the mistake has not affected has none of these. */
    json_t *write;    /* The parameters of the mode's method. */
    bool erases;      /* order.forget must follow. */
    bool is_done;     /* An earlier run has repaired the order. */
    bool is_exempt;   /* Its id belongs in the file of --repaired. */
    const char *code; /* Why the order is skipped, or a value that must not return. */

    json_t *refusal;   /* The details of the cluster's refusal. */
    bool is_overtaken; /* The order has changed since it was read. */
};

struct repair_mode {
    const char *method, *event; /* Of its writes. */
    /* Passes the ids of all candidates to repair_batch(). */
    void (*list)(struct repair *run);
    /* Returns the cluster or the test node, if decide() needs the order's history from there. */
    struct ctl *(*history_side)(struct repair *run, const struct repair_candidate *order);
    /* `history` is NULL if history_side() has returned NULL. */
    void (*decide)(struct repair *run, struct repair_candidate *order, json_t *history);
};
extern const struct repair_mode repair_erased, repair_removed;

struct repair {
    struct ctl *ctl;
    const struct repair_mode *mode;
    const char *machine;
    int status; /* The first failure. No request is sent after it. */

    struct catalog catalog;
    const struct machine *latest;
    json_t *versions;   /* The machine's versions, from machine.list. */
    uint64_t first_seq; /* With --removed: retention has removed the events before this one. */

    struct test_node test_node;
    struct repair_requests requests;
    struct repair_summary summary;
    struct forecast *forecast; /* Only in a dry run with --removed. */
};

/* Repairs the orders with these ids, and adds them to the summary. */
void repair_batch(struct repair *run, json_t *ids);

#endif
