/*
 * tally: counts equal rows, for a table of groups. To start, zero the struct.
 *
 * Thread: main.
 */
#ifndef CTL_BULK_TALLY_H
#define CTL_BULK_TALLY_H

#include <jansson.h>
#include <stdint.h>

enum { TALLY_GROUPS_MAX = 10000 };

struct tally {
    json_t *groups;
    uint64_t ungrouped; /* Rows that would have needed more than TALLY_GROUPS_MAX groups. */
};

/* Takes ownership of `row`, which is an object. */
void tally_add(struct tally *tally, json_t *row);
/* Returns the distinct rows with their counts as `orders`, largest first. Frees the tally. */
json_t *tally_finish(struct tally *tally);

#endif
