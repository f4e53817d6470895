/* See budget.h. Thread: main. */
#include "budget.h"

#include <inttypes.h>
#include <stddef.h>

#include "common/limits.h"
#include "common/log.h"

/* The reserve is the memory that no part counts: code, stacks, tables of a fixed size, the buffers
 * of compactions, links and backups, and free memory that malloc cannot return. It has a fixed
 * size, plus the fraction 1 / RESERVE_SHARE of the budget. Measured by tests/bench/memory. */
#define RESERVE_BYTES QO_MIB(96ull)
enum { RESERVE_SHARE = 8 };

/* By default, a node takes three quarters of this much memory, and one quarter of any more. The
 * kernel needs the rest to cache the store's files. */
#define SMALL_HOST_BYTES QO_MIB(4096ull)

/* The store treats a larger `memtable_bytes` as this size. */
#define MEMTABLE_BYTES_MAX QO_MIB(2048ull)

struct part {
    size_t offset;  /* Of the part's size in struct node_options. */
    uint64_t times; /* The part needs this many times its size. */
    uint64_t share; /* Its weight among the parts. */
    uint64_t min, max;
};

#define PART(field, times, share, min, max)                                                        \
    {                                                                                              \
        offsetof(struct node_options, field), times, share, min, max                               \
    }

/* Each part gets its share of the memory that is still free, so the last gets all of it. */
static const struct part parts[] = {
    /* Three memtables in each of three families. Larger ones make the start after a crash slow. */
    PART(memtable_bytes, 9, 30, QO_MIB(2ull), QO_MEMTABLE_BYTES_DEFAULT),
    /* The entries before the last snapshot, and those after it. */
    PART(log_bytes_max, 2, 20, QO_MIB(4ull), QO_LOG_BYTES_MAX_DEFAULT),
    /* Proposed writes, committed entries, and twice the size for waiting reads. */
    PART(queue_bytes, 4, 10, QO_MIB(4ull), QO_PENDING_BYTES_MAX),
    PART(connection_bytes, 1, 10, QO_MIB(16ull), QO_MIB(1024ull)),
    PART(block_cache_bytes, 1, 10, QO_MIB(4ull), QO_MIB(256ull)),
    PART(filter_bytes, 1, 5, QO_MIB(1ull), UINT64_MAX),
    PART(cache_bytes, 1, 25, QO_MIB(4ull), UINT64_MAX),
};
enum { PARTS = sizeof parts / sizeof parts[0] };

static uint64_t *
size_of(struct node_options *options, const struct part *part)
{
    return (uint64_t *)(void *)((char *)options + part->offset);
}

static uint64_t
clamp(uint64_t value, uint64_t min, uint64_t max)
{
    return value < min ? min : value > max ? max : value;
}

/* Sets the parts whose size is 0. Returns the memory that all parts and the reserve need. */
static uint64_t
fill_parts(struct node_options *options, uint64_t budget)
{
    uint64_t needed = RESERVE_BYTES + budget / RESERVE_SHARE, shares = 0;
    for (const struct part *part = parts; part < parts + PARTS; part++) {
        uint64_t size = *size_of(options, part);
        needed += part->times * (size != 0 ? size : part->min);
        shares += size != 0 ? 0 : part->share;
    }
    for (const struct part *part = parts; part < parts + PARTS && shares > 0; part++) {
        uint64_t *size = size_of(options, part), left = budget > needed ? budget - needed : 0;
        if (*size == 0) {
            uint64_t more = left / shares * part->share / part->times;
            *size = clamp(part->min + more - more % QO_MIB(1ull), part->min, part->max);
            needed += part->times * (*size - part->min);
            shares -= part->share;
        }
    }
    return needed;
}

/* Returns the default budget. Settings above their defaults raise it, up to three quarters of the
 * limit, so that a large cache does not shrink the other parts. */
static uint64_t
default_budget(struct node_options given, uint64_t limit)
{
    uint64_t small = limit < SMALL_HOST_BYTES ? limit : SMALL_HOST_BYTES;
    uint64_t budget = small / 2 + limit / 4, more = 0;
    struct node_options defaults = {0};
    (void)fill_parts(&defaults, budget);
    for (const struct part *part = parts; part < parts + PARTS; part++) {
        uint64_t size = *size_of(&given, part), usual = *size_of(&defaults, part);
        more += size > usual ? part->times * (size - usual) : 0;
    }
    return clamp(budget + more + more / (RESERVE_SHARE - 1), 0, limit / 2 + limit / 4);
}

uint64_t
budget_divide(struct node_options *options, uint64_t limit)
{
    options->memtable_bytes = clamp(options->memtable_bytes, 0, MEMTABLE_BYTES_MAX);
    if (options->memory_bytes == 0) {
        options->memory_bytes = default_budget(*options, limit);
    }
    return fill_parts(options, options->memory_bytes);
}

void
budget_log(const struct node_options *options, uint64_t needed, uint64_t limit)
{
    log_line(LOG_INFO, "memory_divided",
             "memory_bytes=%" PRIu64 " cache_bytes=%" PRIu64 " block_cache_bytes=%" PRIu64
             " memtable_bytes=%" PRIu64 " log_bytes=%" PRIu64 " filter_bytes=%" PRIu64
             " queue_bytes=%" PRIu64 " connection_bytes=%" PRIu64,
             options->memory_bytes, options->cache_bytes, options->block_cache_bytes,
             options->memtable_bytes, options->log_bytes_max, options->filter_bytes,
             options->queue_bytes, options->connection_bytes);
    budget_warn(options, needed, limit);
}

void
budget_warn(const struct node_options *options, uint64_t needed, uint64_t limit)
{
    if (needed > options->memory_bytes || needed > limit) {
        log_line(LOG_WARN, "memory_too_small",
                 "needed_bytes=%" PRIu64 " memory_bytes=%" PRIu64 " limit_bytes=%" PRIu64
                 " text=\"%s\"",
                 needed, options->memory_bytes, limit,
                 options->memory_bytes > limit
                     ? "memory_bytes exceeds the memory of this host or container; lower it"
                 : needed > limit
                     ? "the settings may need more memory than this host or container has; lower "
                       "cache_bytes, block_cache_bytes, memtable_bytes or log_bytes"
                     : "the settings may need more memory than memory_bytes; raise it, or lower "
                       "cache_bytes, block_cache_bytes, memtable_bytes or log_bytes");
    }
}
