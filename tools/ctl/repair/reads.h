/*
 * reads: reads from one *side* of a repair, which is the cluster or the test node.
 *
 * After a failure, each function prints it, sets the run's status, and returns NULL or false.
 *
 * Thread: main. Memory: the functions take ownership of `params`; the caller owns the results.
 */
#ifndef CTL_REPAIR_READS_H
#define CTL_REPAIR_READS_H

#include "repair/repair.h"

struct qo_request *repair_make_request(const char *method, enum qo_effect effect, json_t *params);
/* Reports whether the result is a success. */
bool repair_check(struct repair *run, const struct ctl *side, const struct qo_result *result);
json_t *repair_read(struct repair *run, struct ctl *side, const char *method, json_t *params);

/* Returns one order or null for each of at most QO_IDS_MAX ids. */
json_t *repair_get_orders(struct repair *run, struct ctl *side, json_t *ids);

/* Iterates over the pages of order.list or order.forgotten. Set the first three fields. */
struct repair_pages {
    struct ctl *side;
    const char *method;
    json_t *params;
    json_t *orders; /* The current page. */
    bool is_last;
};
/* Fetches the next page. Returns false after the last one, and has then released everything. */
bool repair_next_page(struct repair *run, struct repair_pages *pages);

/* Returns the string at a key, or "". */
const char *repair_text(const json_t *object, const char *key);
bool repair_has_text(const json_t *object, const char *key, const char *text);

#endif
