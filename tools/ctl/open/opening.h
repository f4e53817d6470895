/*
 * opening: the plan of `cluster open` (docs/reference/lost-report.md).
 *
 * The command first compares the report with the cluster, and changes nothing. It then sends the
 * planned requests, each of which is idempotent, and opens the cluster last. So an interrupted run
 * leaves the cluster closed, and can be repeated.
 *
 * Thread: main.
 */
#ifndef CTL_OPEN_OPENING_H
#define CTL_OPEN_OPENING_H

#include "ctl.h"

/* The values of --except. */
enum restriction {
    RESTRICTION_HOLDS,
    RESTRICTION_ACCESS,
    RESTRICTION_ERASURES,
    RESTRICTION_SCHEDULED,
    RESTRICTION_LIVE,
    RESTRICTION_CONSUMERS,
    RESTRICTION_RETENTION,
    RESTRICTION_PERSONAL,
    RESTRICTIONS,
};

struct opening {
    struct ctl *ctl;
    const char *path; /* NULL with --without-report, and so is `report`. */
    json_t *report;
    bool excepts[RESTRICTIONS];
    bool is_closed;
    bool may_miss_erasures; /* --recreated has an incomplete list. */
    bool reapplies;         /* False if the run is only for --recreated or --start-consumers. */
    size_t live_again; /* Erased orders whose erasure waits for their end, without --except live. */
    size_t unapplied;  /* With --start-consumers: erased orders that exist, and have no erasure. */
    json_int_t voters, members;
    json_int_t epoch;  /* Only with --reverted: the cluster's epoch. */
    json_t *steps;     /* Objects with `text`, `method` and `params`. */
    json_t *obstacles; /* Sentences that prevent the opening. */
    json_t *notes;     /* Sentences about work that is left to the operator. */
    int status;        /* The first failure, which has been printed. */
};

/* -- opening.c --------------------------------------------------------------------------------- */

/* Returns "" if the value is not a string. */
const char *opening_text(const json_t *object, const char *key);
bool opening_has_option(const struct opening *opening, enum ctl_key key);
bool opening_applies(const struct opening *opening, enum restriction restriction);
/* Reports whether the plan leaves erased values in place, and the operator has not accepted that.
 */
bool opening_leaves_erased(const struct opening *opening);
/* Returns a list of the report, or NULL if the restriction is not applied. */
json_t *opening_items(const struct opening *opening, enum restriction restriction, const char *key);

/* These take `params`, which may be NULL. They return NULL after a failure, and send nothing from
 * then on. For opening_find(), `not_found` is no failure. */
json_t *opening_call(struct opening *opening, const char *method, enum qo_effect effect,
                     json_t *params);
json_t *opening_find(struct opening *opening, const char *method, json_t *params);
/* Returns the items of all pages of the list `key`, as an object by their `name`. */
json_t *opening_list(struct opening *opening, const char *method, json_t *params, const char *key);

/* Takes `text` and `params`. */
void opening_add_step(struct opening *opening, json_t *text, const char *method, json_t *params);
/* Takes a list of arguments, and returns them as a line for a shell. */
json_t *opening_command(const struct opening *opening, json_t *words);

/* -- The other files --------------------------------------------------------------------------- */

/* Returns NULL after printing why the file is not a report. */
json_t *opening_read_report(const char *path);
/* Records in the file that the report fits the cluster's epoch. Warns if that fails. */
void opening_mark_report(const struct opening *opening);

/* Returns whether the report of --reverted fits the cluster. Otherwise fails, or adds an obstacle.
 */
bool opening_check_reverted(struct opening *opening);

void opening_plan_retention(struct opening *opening);
void opening_plan_access(struct opening *opening);
void opening_plan_erasures(struct opening *opening);
void opening_plan_consumer_stops(struct opening *opening);
void opening_plan_consumer_starts(struct opening *opening);
/* Returns the erasures that `--except erasures` omits, as objects with `actor`, `reason` and
 * `orders`. */
json_t *opening_omitted_erasures(const struct opening *opening);

void opening_print_plan(const struct opening *opening);
void opening_print_result(const struct opening *opening, bool is_applied);

#endif
