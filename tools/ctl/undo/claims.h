/*
 * claims: the resources and unique values that an amendment acquires and releases.
 *
 * Thread: any; pure.
 */
#ifndef CTL_UNDO_CLAIMS_H
#define CTL_UNDO_CLAIMS_H

#include "apply/hazards.h"
#include "wire/types.h"

enum claim_type { CLAIM_UNIQUE, CLAIM_COUNTED, CLAIM_NAMED };

struct claim_change {
    enum claim_type type;
    struct bytes kind, name; /* For CLAIM_UNIQUE: the attribute, and its value as MessagePack. */
    int64_t units;           /* Negative for a release. */
};

struct claims {
    struct claim_change *items; /* In the sequence in which a node checks them. */
    uint32_t count;
    bool acquires;
};

struct claims claims_between(struct order_side from, struct order_side to, struct arena *arena);
/* Reports whether the claims revert all that the events did to resources. They do not if an event
 * has changed a capacity. */
bool claims_revert(struct claims claims, const struct wire_event *events, uint32_t count);

#endif
