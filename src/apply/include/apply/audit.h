/*
 * audit: records of changes that operators made, which the method audit.read returns.
 *
 * The records are the same on every member. From level 7 on, those of resource.put have their own
 * series in the store (store/principals.h), because a file of stock has thousands of them. The
 * public number of a record counts the records of both series.
 *
 * Thread: any.
 */
#ifndef APPLY_AUDIT_H
#define APPLY_AUDIT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "store/principals.h"

struct audit {
    uint64_t number;
    int64_t at;
    /* The client's name in access control. `data` is NULL if it has none. */
    struct bytes principal;
    struct bytes method;
    struct bytes target; /* The changed object. `data` is NULL if there is none. */
    bool has_capacities;
    int64_t capacity_before, capacity;
};

/* Merges the series by number. The fields are private. */
struct audit_reader {
    struct store_view *view;
    bool descending;
    struct audit_head {
        uint64_t serial; /* 0 at the end of the series. */
        struct audit audit;
        struct buf encoded;
    } heads[AUDIT_SERIES];
    struct audit_head *returned;
};

/* Starts at the record with the number `from`, or else at the next one in the direction. */
void audit_reader_open(struct audit_reader *reader, struct store_view *view, uint64_t from,
                       bool descending);
/* Returns the next record, which is valid until the next call, or NULL at the end. */
const struct audit *audit_reader_next(struct audit_reader *reader);
void audit_reader_close(struct audit_reader *reader);

#endif
