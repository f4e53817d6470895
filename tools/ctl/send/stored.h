/*
 * stored: compares the values of a row with those that an order or an event has stored.
 *
 * A provider's file repeats facts about the order, such as its currency. A node refuses an
 * immutable attribute even with the same value, so these are compared instead of being sent.
 *
 * Attributes have their indexes in the latest version of the machine.
 *
 * Thread: main.
 */
#ifndef CTL_SEND_STORED_H
#define CTL_SEND_STORED_H

#include "send/versions.h"
#include "tables/plan.h"
#include "tables/records.h"

/* Returns an attribute of the row that `object`, an order or an event, does not have with the same
 * value, or -1. With `is_erased`, personal attributes are not compared. */
int32_t stored_find_difference(const struct versions *versions, const struct record *record,
                               json_t *object, bool is_erased);
/* Rejects the row because its value of the attribute differs from that of the order. */
void stored_reject(const struct versions *versions, struct record *record, json_t *order,
                   uint16_t attribute);

/* Returns the attributes that the command behind an event of a history may have had. */
struct attribute_set stored_sent_with(const struct versions *versions, json_t *event);
/* Removes the immutable attributes that the order has from the row, and rejects it if one differs.
 * Keeps those in `sent`, because a retry needs its original content. Returns the immutable
 * attributes that the row would add to the order. */
struct attribute_set stored_remove_immutable(const struct versions *versions, const char *event,
                                             struct record *record, json_t *order,
                                             const struct attribute_set *sent);

#endif
