/*
 * audit: records of changes that operators made, which the method audit.read returns.
 *
 * The store keeps the last QO_AUDIT_MAX records, which are the same on every member
 * (store_view_get_audit()). Thread: any; pure.
 */
#ifndef APPLY_AUDIT_H
#define APPLY_AUDIT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

struct audit {
    int64_t at;
    /* The client's name in access control. `data` is NULL if it has none. */
    struct bytes principal;
    struct bytes method;
    struct bytes target; /* The changed object. `data` is NULL if there is none. */
};

/* Decodes a record from the store. The strings point into `encoded`. */
bool audit_decode(struct bytes encoded, struct audit *audit_out);

#endif
