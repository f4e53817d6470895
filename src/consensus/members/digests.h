/*
 * digests: finds a member whose state differs from the others'. All members execute the same
 * entries, so the digest (a hash) of the state after an entry is the same everywhere. If it is not,
 * memory is damaged, this program has a defect, or a member started with another state. Then any
 * answer of that member may be wrong.
 *
 * How: each time its last executed index reaches or passes a multiple of QO_DIGEST_ENTRIES, a
 * member sends its digest to the others, in a short message called a note. Each member that has
 * executed the entry compares this digest with its own. If they differ, it logs that and sends its
 * own digest back. A member that has not executed the entry yet ignores the note, and sends its own
 * later. Each digest depends on all previous entries, so if a note is lost, the next comparison
 * still finds the difference.
 *
 * End: a member ends its process (FATAL_DIGEST) if a majority of the voters agree on a digest that
 * differs from its own. Without such a majority, nothing shows which member is wrong, so all of
 * them continue.
 *
 * Log: `digest_differs member=N index=I`, at most once a second.
 *
 * Limits: QO_DIGESTS_KEPT digests are remembered; a comparison costs one note to each other member,
 * and one reply if the digests differ; no memory is allocated.
 *
 * Thread: the loop.
 */
#ifndef CONSENSUS_MEMBERS_DIGESTS_H
#define CONSENSUS_MEMBERS_DIGESTS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/hash.h"
#include "common/limits.h"
#include "links/transport.h"
#include "notes.h"

struct digests_member {
    uint32_t id;
    bool votes;
};

/* One comparison: this node's digest of the state after entry `index`, and the digests that the
 * other members have sent for the same entry. */
struct digests_mark {
    uint64_t index;
    struct digest digest;
    /* The last digest that each member has sent, indexed like `members` in struct digests. */
    bool received[QO_MEMBERS_MAX];
    struct digest theirs[QO_MEMBERS_MAX];
};

struct digests {
    const struct transport *transport;
    uint32_t self;
    uint32_t members_count;
    struct digests_member members[QO_MEMBERS_MAX];
    uint64_t executed_index; /* 0 until the process has executed its first entry. */
    struct digests_mark marks[QO_DIGESTS_KEPT];
};

/* `transport` must stay valid until the process ends. */
void digests_init(struct digests *digests, const struct transport *transport, uint32_t self);

/* Adds a member, which may be `self`, or updates its `votes`. At most QO_MEMBERS_MAX members. */
void digests_add(struct digests *digests, uint32_t id, bool votes);
void digests_remove(struct digests *digests, uint32_t id);

/* Call this when this node has executed entry `index`, once for each entry and in order. */
void digests_executed(struct digests *digests, uint64_t index, const struct digest *digest);

/* Handles a note from a member. Ignores notes that are not about digests or have the wrong size. */
void digests_receive(struct digests *digests, uint32_t from, uint8_t kind, struct bytes body);

#endif
