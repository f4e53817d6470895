/* Allocates the table that records which orders have recently left a state. See left.h. Thread: the
 * one that opens the store. */
#include "left.h"

#include "common/bytes.h"

void
left_open(struct left *left)
{
    left->commits = mem_zalloc(LEFT_SLOTS * sizeof left->commits[0]);
}

void
left_close(struct left *left)
{
    mem_free(left->commits);
}
