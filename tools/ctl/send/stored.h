/*
 * stored: compares the values of a row with those that an order or an event has stored.
 *
 * A provider's file repeats facts about the order, such as its currency. A node refuses an
 * attribute that the event cannot receive, so the immutable ones among these are compared instead
 * of being sent. Those that it can receive are sent: `immutable` may be all that stops a duplicate.
 *
 * Attributes have their indexes in the latest version of the machine.
 *
 * Thread: main.
 */
#ifndef CTL_SEND_STORED_H
#define CTL_SEND_STORED_H

#include "files/plan.h"
#include "send/versions.h"
#include "tables/records.h"

/* Returns an attribute of the row that `object`, an order or an event, does not have with the same
 * value, or -1. With `is_erased`, personal attributes are not compared. */
int32_t stored_find_difference(const struct versions *versions, const struct record *record,
                               json_t *object, bool is_erased);
/* Rejects the row because its value of the attribute differs from that of the order. */
void stored_reject(const struct versions *versions, struct record *record, json_t *order,
                   uint16_t attribute);

/* Returns the attributes that an event of a history has stored, and may have received. */
struct attribute_set stored_sent_with(const struct versions *versions, json_t *event);
/* Removes the order's immutable attributes from the row if the event cannot receive them, and
 * rejects the row if one differs. `sent` is NULL unless the order has used the row's request id.
 * Such a retry has no effect, but needs its original content, so it keeps exactly those in `sent`.
 * Returns whether the row would add an immutable attribute to the order. */
bool stored_remove_immutable(const struct versions *versions, const char *event,
                             struct record *record, json_t *order,
                             const struct attribute_set *sent);

#endif
