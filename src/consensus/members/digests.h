/*
 * digests: finds a member whose state differs from the others'. All members execute the same
 * entries, so the digest (a hash) of the state after an entry is the same everywhere. If it is not,
 * memory is damaged, this program has a defect, or a member started with another state. Then any
 * answer of that member may be wrong.
 *
 * How: a member sends its digest to the others in a short message called a note, every
 * QO_DIGEST_EVERY_MS, and at each mark. A mark is the first entry at or after a multiple of
 * QO_DIGEST_ENTRIES. A member that knows its own digest after that entry compares, and replies with
 * it. A member that has not executed the entry yet ignores the note, so two members compare at the
 * position of the slower one. Each digest depends on all previous entries, so if a note is lost,
 * the next comparison still finds the difference.
 *
 * Verdict: a member that finds a difference asks all others about the same entry. It is wrong if a
 * majority of the voters agree on a digest that differs from its own (verdict.h). Without such a
 * majority, nothing shows which member is wrong, so all of them continue.
 *
 * Log: `digest_differs member=N index=I`, at most once a second.
 *
 * Limits: a member remembers the digests of QO_DIGESTS_RECENT entries and QO_DIGESTS_KEPT marks. No
 * memory is allocated.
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
    uint64_t agrees_at; /* The last entry after which its digest was equal to this node's. */
    /* The entry at which its digest was first found to differ, or 0 if it was equal since. */
    uint64_t differs_at;
};

/* The digest of a state after entry `index`. */
struct digests_point {
    uint64_t index;
    struct digest digest;
};

/* The digests after entry `index` that differ from this node's. The arrays are indexed like
 * `members` in struct digests. */
struct digests_dispute {
    uint64_t index;
    bool differs[QO_MEMBERS_MAX];
    struct digest theirs[QO_MEMBERS_MAX];
};

/* After entry `index`, this node differs from `agreeing` of all `voters`, which are a majority. */
struct digests_verdict {
    uint64_t index;
    uint32_t agreeing, voters;
};

struct digests {
    const struct transport *transport;
    uint32_t self;
    uint32_t members_count;
    struct digests_member members[QO_MEMBERS_MAX];
    uint64_t executed_index; /* 0 if the state has no entry. */
    uint64_t next_ms;        /* When to send the newest digest. */
    uint64_t comparisons;
    struct digests_verdict verdict; /* Its index is 0 unless this node is wrong. */
    /* In all three arrays, new items replace the oldest ones. */
    struct digests_point recent[QO_DIGESTS_RECENT], marks[QO_DIGESTS_KEPT];
    struct digests_dispute disputes[QO_DIGESTS_KEPT];
    uint64_t disputes_count; /* Includes those that were replaced. */
};

/* `transport` must stay valid until the process ends. */
void digests_init(struct digests *digests, const struct transport *transport, uint32_t self);

/* Adds a member, which may be `self`, or updates its `votes`. At most QO_MEMBERS_MAX members. */
void digests_add(struct digests *digests, uint32_t id, bool votes);
void digests_remove(struct digests *digests, uint32_t id);

/* Call this when this node has executed entry `index`, once for each entry and in order. */
void digests_executed(struct digests *digests, uint64_t index, const struct digest *digest);

void digests_tick(struct digests *digests, uint64_t now_ms);

/* Returns `differs_at` of member `id`, or 0 if the member is unknown. */
uint64_t digests_differs_at(const struct digests *digests, uint32_t id);
/* Reports whether a voter other than `except` differs from this node, and no majority has confirmed
 * this node's digest since. */
bool digests_are_disputed(const struct digests *digests, uint32_t except);

/* Handles a note from a member. Ignores notes that are not about digests or have the wrong size. */
void digests_receive(struct digests *digests, uint32_t from, uint8_t kind, struct bytes body);

#endif
