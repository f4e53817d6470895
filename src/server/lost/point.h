/*
 * point: the key `restore_point` of a report. It identifies the last event and audit record that
 * were restored, and the first ones that were lost. With these, `cluster open --reverted` checks
 * that the report begins exactly where a reverted cluster has left the backup's history.
 *
 * Thread: main.
 */
#ifndef SERVER_LOST_POINT_H
#define SERVER_LOST_POINT_H

#include <jansson.h>

#include "store/store.h"

void point_begin(json_t *report, struct store *restored);
/* Notes the first lost items, unless they are known. `later` continues the restored epoch. */
void point_note_later(json_t *report, struct store *restored, struct store *later);
/* Returns the `number` and `at` of a store's last audit record, or JSON's null. */
json_t *point_last_audit(struct store *store);

#endif
