/*
 * counts: reads attributes of type `counts` or `amounts`. Such a value maps names to whole numbers,
 * for example {mug: 2}, and is encoded as canonical MessagePack. Thread: any; pure.
 */
#ifndef MACHINE_DECIDE_COUNTS_H
#define MACHINE_DECIDE_COUNTS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "machine/machine.h"
#include "wire/reader.h"

struct counts {
    struct wire_reader reader;
    uint32_t left;
    struct bytes name; /* The current pair. */
    int64_t count;
};

/* Returns whether a MessagePack map is a valid value: it has at most QO_COUNTS_MAX names, each with
 * a number from `least` to QO_COUNT_MAX. */
bool counts_valid(struct bytes map, int64_t least);

/* Returns the limit that a MessagePack map exceeds, as a value of type counts or amounts. */
enum machine_flaw counts_flaw(struct bytes map);

/* Starts to iterate over a valid map, in the order of the names. */
struct counts counts_begin(struct bytes map);
/* Returns false at the end. */
bool counts_next(struct counts *counts);

/* Iterates over two maps at the same time. Visits every name that is in either map, and gives its
 * count in each of them. */
struct counts_pair {
    struct counts a, b;
    bool has_a, has_b;
    struct bytes name;
    bool is_in_a, is_in_b;
    int64_t in_a, in_b; /* 0 if the map does not have the name. */
};
struct counts_pair counts_pair_begin(struct bytes a, struct bytes b);
bool counts_pair_next(struct counts_pair *pair);

#endif
