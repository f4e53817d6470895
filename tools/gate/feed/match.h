/*
 * match: tracks the orders whose indexed attribute has a given value. This implements the parameter
 * `match` of the event feed, such as `customer_id=c-7` (filters.h).
 *
 * An event contains only the attributes that it changed, so the event alone does not show whether
 * its order has the value. Therefore a match first asks the cluster for the list of orders that
 * have the value, and then updates this list with each event. An order belongs to the match from
 * the event that sets the value to the event that sets another value, both included.
 *
 * Thread: any, one at a time (under the mutex of streams.c).
 */
#ifndef GATE_FEED_MATCH_H
#define GATE_FEED_MATCH_H

#include <jansson.h>

#include "index.h"
#include "window.h"

struct match {
    struct match_name {
        char *name;
        char *key; /* See match_make_key(). */
    } * names;     /* A renamed attribute has several. */
    size_t names_count;
    char *value;  /* The wanted value, as a string in the form of the index. */
    uint8_t form; /* The form of the attribute's index (machine/match.h). */
    /* For each order id, the seqs of the first and the last event that belong to the match. The
     * first seq is 0 if the order comes from the cluster's list. The last seq is MATCH_LASTS as
     * long as the order still has the value. Further pairs of seqs enclose the gaps in which it had
     * another value. Orders are stored in the sequence in which they were added. */
    json_t *orders;
    uint64_t known_seq; /* `orders` has all changes up to this event. */
};

#define MATCH_LASTS ((json_int_t)INT64_MAX)

/* Returns "machine/name=value", the key under which the index `by_value` (filters.h) finds the
 * filters that want this value. The caller releases it with mem_free(). */
char *match_make_key(const char *machine, const char *name, const char *value);
/* Returns the values by which an index of this form finds an attribute with `value`, as the keys of
 * a JSON object, which the caller releases. Equal numbers give equal strings. */
json_t *match_print_values(const json_t *value, uint8_t form);

/* Creates a match without orders. `match` is a JSON object with one attribute and its value.
 * The keys of `names` are all names of the attribute; it may be NULL. */
struct match *match_new(const char *machine, const json_t *match, json_t *names, uint8_t form);
/* Frees the match, and removes its orders from `by_id`, the index that finds filters by order
 * id. */
void match_free(struct match *match, struct index *by_id, struct filter *filter);

/* Sets the range of an order's events that belong to the match, and adds the order if it is new. If
 * there are too many orders, removes the oldest one. */
void match_set(struct match *match, struct index *by_id, struct filter *filter, const char *id,
               json_int_t first_seq, json_int_t last_seq);

/* Updates the match for an event. `attributes` has the attributes that the event changed.
 * `latest_seq` is the newest event that the match already reflects, or 0 if the caller does not
 * know it. An older event does not undo the changes of newer ones. */
void match_learn(struct match *match, struct index *by_id, struct filter *filter,
                 const struct frame *frame, const json_t *attributes, uint64_t latest_seq);

bool match_has(const struct match *match, const struct frame *frame);

#endif
