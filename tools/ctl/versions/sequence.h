/*
 * sequence: finds a sequence in which linked machines can be uploaded and migrated, one at a time,
 * so that no step makes an order refuse an effect.
 *
 * Thread: main.
 */
#ifndef CTL_VERSIONS_SEQUENCE_H
#define CTL_VERSIONS_SEQUENCE_H

#include "machine/links.h"

#include <jansson.h>

/* Returns the names in `machines` in such a sequence, or JSON null if none is known. Does not call
 * `is_wanted` and `report` of `cluster`. With `is_uploaded`, the steps only migrate. Appends the
 * machines that change their rules to `changed`; with more than one, there is no sequence. */
json_t *sequence_find(const struct links *cluster, const json_t *machines, bool is_uploaded,
                      json_t *changed);

#endif
