/* See spread.h. Thread: loop. */
#include "spread.h"

#include "common/assert.h"
#include "store/keep.h"

void
spread_begin(struct spread *spread, uint32_t removals)
{
    QO_PRE(spread_has_ended(spread));
    *spread = (struct spread){.left = removals};
}

bool
spread_is_due(const struct spread *spread)
{
    return spread->left > 0 && (spread->in_flight == 0 || spread->operations >= KEEP_RANGE_ORDERS);
}

void
spread_removal_proposed(struct spread *spread)
{
    QO_PRE(spread_is_due(spread));
    spread->left--;
    spread->in_flight++;
    spread->operations -=
        spread->operations < KEEP_RANGE_ORDERS ? spread->operations : KEEP_RANGE_ORDERS;
}

void
spread_operations_proposed(struct spread *spread, uint32_t operations)
{
    spread->operations += spread->left > 0 ? operations : 0;
}

void
spread_removal_executed(struct spread *spread)
{
    QO_PRE(spread->in_flight > 0);
    spread->in_flight--;
}

void
spread_removal_failed(struct spread *spread)
{
    QO_PRE(spread->in_flight > 0);
    spread->in_flight--;
    spread->left++;
}

bool
spread_has_ended(const struct spread *spread)
{
    return spread->left == 0 && spread->in_flight == 0;
}
