/* See counts.h. Thread: any; pure. */
#include "counts.h"

#include "common/assert.h"
#include "common/limits.h"

bool
counts_valid(struct bytes map, int64_t least)
{
    struct wire_reader reader = wire_reader_of(map);
    struct wire_token head, name, count;
    if (!wire_next(&reader, &head) || head.kind != WIRE_MAP || head.count > QO_COUNTS_MAX) {
        return false;
    }
    for (uint32_t i = 0; i < head.count; i++) {
        if (!wire_next(&reader, &name) || name.kind != WIRE_STR || name.bytes.size == 0 ||
            name.bytes.size > QO_RESOURCE_NAME_MAX || !wire_next(&reader, &count) ||
            count.kind != WIRE_INTEGER || count.integer < least || count.integer > QO_COUNT_MAX) {
            return false;
        }
    }
    return wire_reader_done(&reader);
}

enum machine_flaw
counts_flaw(struct bytes map)
{
    struct wire_reader reader = wire_reader_of(map);
    struct wire_token count;
    uint32_t names = wire_read_map(&reader);
    if (names > QO_COUNTS_MAX) {
        return FLAW_NAMES;
    }
    for (uint32_t i = 0; i < names; i++) {
        size_t size = wire_read_text(&reader).size;
        if (size == 0 || size > QO_RESOURCE_NAME_MAX) {
            return FLAW_NAME_SIZE;
        }
        if (!wire_next(&reader, &count) || count.kind != WIRE_INTEGER) {
            return FLAW_NONE;
        }
        if (count.integer > QO_COUNT_MAX) {
            return FLAW_COUNT;
        }
    }
    return FLAW_NONE;
}

struct counts
counts_begin(struct bytes map)
{
    struct counts counts = {.reader = wire_reader_of(map)};
    counts.left = wire_read_map(&counts.reader);
    QO_ASSERT(!counts.reader.failed);
    return counts;
}

bool
counts_next(struct counts *counts)
{
    if (counts->left == 0) {
        return false;
    }
    counts->left--;
    counts->name = wire_read_text(&counts->reader);
    counts->count = wire_read_integer(&counts->reader);
    QO_ASSERT(!counts->reader.failed);
    return true;
}

struct counts_pair
counts_pair_begin(struct bytes a, struct bytes b)
{
    struct counts_pair pair = {.a = counts_begin(a), .b = counts_begin(b)};
    pair.has_a = counts_next(&pair.a);
    pair.has_b = counts_next(&pair.b);
    return pair;
}

bool
counts_pair_next(struct counts_pair *pair)
{
    if (!pair->has_a && !pair->has_b) {
        return false;
    }
    int order = !pair->has_b ? -1 : !pair->has_a ? 1 : bytes_compare(pair->a.name, pair->b.name);
    pair->name = order <= 0 ? pair->a.name : pair->b.name;
    pair->is_in_a = order <= 0;
    pair->is_in_b = order >= 0;
    pair->in_a = order <= 0 ? pair->a.count : 0;
    pair->in_b = order >= 0 ? pair->b.count : 0;
    if (order <= 0) {
        pair->has_a = counts_next(&pair->a);
    }
    if (order >= 0) {
        pair->has_b = counts_next(&pair->b);
    }
    return true;
}
