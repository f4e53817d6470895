/* Compares the digests (hashes) of the members' states; see digests.h. Thread: the loop. */
#include "digests.h"

#include <string.h>

#include "common/assert.h"
#include "common/log.h"

enum { NOTE_BYTES = 8 + sizeof(struct digest) };
static_assert(NOTE_BYTES <= QO_LINK_NOTE_BYTES_MAX, "the links carry notes of this size");

static bool
is_equal(const struct digest *a, const struct digest *b)
{
    return memcmp(a->bytes, b->bytes, sizeof a->bytes) == 0;
}

/* -- Members ----------------------------------------------------------------------------------- */

/* Returns `members_count` if the member is unknown. */
static uint32_t
position_of(const struct digests *digests, uint32_t id)
{
    uint32_t position = 0;
    while (position < digests->members_count && digests->members[position].id != id) {
        position++;
    }
    return position;
}

static uint32_t
count_voters(const struct digests *digests)
{
    uint32_t voters = 0;
    for (uint32_t i = 0; i < digests->members_count; i++) {
        voters += digests->members[i].votes;
    }
    return voters;
}

void
digests_init(struct digests *digests, const struct transport *transport, uint32_t self)
{
    QO_PRE(transport != NULL);
    *digests = (struct digests){.transport = transport, .self = self};
}

void
digests_add(struct digests *digests, uint32_t id, bool votes)
{
    uint32_t position = position_of(digests, id);
    QO_PRE(id != 0 && position < QO_MEMBERS_MAX);
    if (position == digests->members_count) {
        digests->members[digests->members_count++] = (struct digests_member){.id = id};
    }
    digests->members[position].votes = votes;
}

/* In all arrays, the last member takes the position of the removed one. */
void
digests_remove(struct digests *digests, uint32_t id)
{
    uint32_t position = position_of(digests, id);
    if (position == digests->members_count) {
        return;
    }
    uint32_t last = --digests->members_count;
    digests->members[position] = digests->members[last];
    for (uint32_t i = 0; i < QO_DIGESTS_KEPT; i++) {
        struct digests_dispute *dispute = &digests->disputes[i];
        dispute->differs[position] = dispute->differs[last];
        dispute->theirs[position] = dispute->theirs[last];
        dispute->differs[last] = false;
    }
}

uint64_t
digests_differs_at(const struct digests *digests, uint32_t id)
{
    uint32_t position = position_of(digests, id);
    return position < digests->members_count ? digests->members[position].differs_at : 0;
}

bool
digests_are_disputed(const struct digests *digests, uint32_t except)
{
    uint64_t index = 0;
    uint32_t agreeing = 0;
    for (uint32_t i = 0; i < digests->members_count; i++) {
        const struct digests_member *member = &digests->members[i];
        if (member->votes && member->id != except && member->differs_at > index) {
            index = member->differs_at;
        }
    }
    for (uint32_t i = 0; i < digests->members_count; i++) {
        const struct digests_member *member = &digests->members[i];
        bool agrees = member->differs_at == 0 && member->agrees_at >= index;
        agreeing += member->votes && (agrees || member->id == digests->self);
    }
    return index != 0 && agreeing <= count_voters(digests) / 2;
}

/* -- This node's digests ----------------------------------------------------------------------- */

static struct digests_point *
recent_slot(struct digests *digests, uint64_t index)
{
    return &digests->recent[index % QO_DIGESTS_RECENT];
}

static struct digests_point *
mark_slot(struct digests *digests, uint64_t index)
{
    return &digests->marks[index / QO_DIGEST_ENTRIES % QO_DIGESTS_KEPT];
}

/* Returns NULL if this node does not know its digest after the entry. */
static const struct digests_point *
find_point(struct digests *digests, uint64_t index)
{
    const struct digests_point *point = recent_slot(digests, index);
    if (point->index != index) {
        point = mark_slot(digests, index);
    }
    return index != 0 && point->index == index ? point : NULL;
}

static void
send_point(const struct digests *digests, uint32_t to, uint8_t kind,
           const struct digests_point *point)
{
    const struct transport *transport = digests->transport;
    uint8_t body[NOTE_BYTES];
    put_le64(body, point->index);
    memcpy(body + 8, point->digest.bytes, sizeof point->digest.bytes);
    transport->note(transport->context, to, kind, bytes_make(body, sizeof body));
}

static void
broadcast_point(const struct digests *digests, uint8_t kind, const struct digests_point *point)
{
    for (uint32_t i = 0; i < digests->members_count; i++) {
        if (digests->members[i].id != digests->self) {
            send_point(digests, digests->members[i].id, kind, point);
        }
    }
}

void
digests_executed(struct digests *digests, uint64_t index, const struct digest *digest)
{
    uint64_t before = digests->executed_index;
    QO_PRE(index > before);
    digests->executed_index = index;
    struct digests_point *point = recent_slot(digests, index);
    *point = (struct digests_point){index, *digest};
    /* If `before` is 0, the previous entry is unknown, so this one need not be a mark. */
    if (before != 0 && before / QO_DIGEST_ENTRIES != index / QO_DIGEST_ENTRIES) {
        *mark_slot(digests, index) = *point;
        broadcast_point(digests, DIGESTS_TELL, point);
    }
}

void
digests_tick(struct digests *digests, uint64_t now_ms)
{
    if (digests->executed_index != 0 && now_ms >= digests->next_ms) {
        digests->next_ms = now_ms + QO_DIGEST_EVERY_MS;
        broadcast_point(digests, DIGESTS_TELL, recent_slot(digests, digests->executed_index));
    }
}

/* -- Comparisons ------------------------------------------------------------------------------- */

static struct digests_dispute *
find_dispute(struct digests *digests, uint64_t index)
{
    for (uint32_t i = 0; i < digests->disputes_count && i < QO_DIGESTS_KEPT; i++) {
        if (digests->disputes[i].index == index) {
            return &digests->disputes[i];
        }
    }
    return NULL;
}

/* After a restart or a rebuild, a member may send another digest than before. The last one counts.
 */
static void
record_agreement(struct digests *digests, uint32_t position, uint64_t index)
{
    struct digests_member *member = &digests->members[position];
    struct digests_dispute *dispute = find_dispute(digests, index);
    if (dispute != NULL) {
        dispute->differs[position] = false;
    }
    if (index > member->agrees_at) {
        member->agrees_at = index;
    }
    if (index >= member->differs_at) {
        member->differs_at = 0;
    }
}

static void
record_difference(struct digests *digests, uint32_t position, const struct digests_point *theirs)
{
    static struct log_limit limit;
    struct digests_member *member = &digests->members[position];
    log_limited(&limit, LOG_ERROR, "digest_differs", "member=%u index=%llu", member->id,
                (unsigned long long)theirs->index);
    if (member->differs_at == 0) {
        member->differs_at = theirs->index;
    }
    struct digests_dispute *dispute = find_dispute(digests, theirs->index);
    if (dispute == NULL) {
        dispute = &digests->disputes[digests->disputes_count++ % QO_DIGESTS_KEPT];
        *dispute = (struct digests_dispute){.index = theirs->index};
    }
    dispute->differs[position] = true;
    dispute->theirs[position] = theirs->digest;
    struct digests_verdict verdict = {.index = theirs->index, .voters = count_voters(digests)};
    for (uint32_t i = 0; i < digests->members_count; i++) {
        verdict.agreeing += digests->members[i].votes && dispute->differs[i] &&
                            is_equal(&dispute->theirs[i], &theirs->digest);
    }
    if (verdict.agreeing > verdict.voters / 2) {
        digests->verdict = verdict;
    }
}

void
digests_receive(struct digests *digests, uint32_t from, uint8_t kind, struct bytes body)
{
    bool is_reply = kind == DIGESTS_DIFFER || kind == DIGESTS_AGREE;
    if ((!is_reply && kind != DIGESTS_TELL && kind != DIGESTS_ASK) || body.size != NOTE_BYTES) {
        return;
    }
    struct digests_point theirs = {.index = get_le64(body.data)};
    memcpy(theirs.digest.bytes, body.data + 8, sizeof theirs.digest.bytes);
    const struct digests_point *own = find_point(digests, theirs.index);
    uint32_t position = position_of(digests, from);
    if (own == NULL || position == digests->members_count) {
        return;
    }
    bool agrees = is_equal(&own->digest, &theirs.digest);
    digests->comparisons++;
    if (agrees) {
        record_agreement(digests, position, theirs.index);
    } else {
        record_difference(digests, position, &theirs);
    }
    if (!is_reply) {
        send_point(digests, from, agrees ? DIGESTS_AGREE : DIGESTS_DIFFER, own);
    }
    if (!agrees && kind == DIGESTS_TELL) {
        broadcast_point(digests, DIGESTS_ASK, own);
    }
}
