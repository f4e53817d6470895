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

static struct digests_mark *
mark_at(struct digests *digests, uint64_t index)
{
    return &digests->marks[index / QO_DIGEST_ENTRIES % QO_DIGESTS_KEPT];
}

static void
send_mark(const struct digests *digests, uint32_t to, uint8_t kind, const struct digests_mark *mark)
{
    const struct transport *transport = digests->transport;
    uint8_t body[NOTE_BYTES];
    put_le64(body, mark->index);
    memcpy(body + 8, mark->digest.bytes, sizeof mark->digest.bytes);
    transport->note(transport->context, to, kind, bytes_make(body, sizeof body));
}

/* Called when another member's digest, `theirs`, differs from this node's. Ends the process if a
 * majority of the voters have sent that same digest. */
static void
end_process_if_wrong(const struct digests *digests, const struct digests_mark *mark,
                     const struct digest *theirs)
{
    uint32_t voters = 0, agree = 0;
    for (uint32_t i = 0; i < digests->members_count; i++) {
        bool agrees = mark->received[i] && is_equal(&mark->theirs[i], theirs);
        voters += digests->members[i].votes ? 1 : 0;
        agree += digests->members[i].votes && agrees ? 1 : 0;
    }
    if (agree > voters / 2) {
        qo_fatal(FATAL_DIGEST,
                 "after entry %llu the state of this node differs from that of %u of %u voters, "
                 "which agree. This node's state is wrong because of damaged memory or a defect of "
                 "this program",
                 (unsigned long long)mark->index, agree, voters);
    }
}

/* After a restart a member may send a different digest than before. The last one counts. */
static void
remember_digest(const struct digests *digests, struct digests_mark *mark, uint32_t from,
                const struct digest *theirs)
{
    for (uint32_t i = 0; i < digests->members_count; i++) {
        if (digests->members[i].id == from) {
            mark->received[i] = true;
            mark->theirs[i] = *theirs;
        }
    }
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
    for (uint32_t i = 0; i < digests->members_count; i++) {
        if (digests->members[i].id == id) {
            digests->members[i].votes = votes;
            return;
        }
    }
    QO_PRE(id != 0 && digests->members_count < QO_MEMBERS_MAX);
    digests->members[digests->members_count] = (struct digests_member){.id = id, .votes = votes};
    digests->members_count++;
}

/* In all arrays, the last member takes the position of the removed one. */
void
digests_remove(struct digests *digests, uint32_t id)
{
    uint32_t position = 0;
    while (position < digests->members_count && digests->members[position].id != id) {
        position++;
    }
    if (position == digests->members_count) {
        return;
    }
    uint32_t last = digests->members_count - 1;
    digests->members[position] = digests->members[last];
    digests->members_count = last;
    for (uint32_t i = 0; i < QO_DIGESTS_KEPT; i++) {
        struct digests_mark *mark = &digests->marks[i];
        mark->received[position] = mark->received[last];
        mark->theirs[position] = mark->theirs[last];
        mark->received[last] = false;
    }
}

void
digests_executed(struct digests *digests, uint64_t index, const struct digest *digest)
{
    uint64_t before = digests->executed_index;
    QO_PRE(index > before);
    digests->executed_index = index;
    /* Digests are compared each time the executed index reaches or passes a multiple of
     * QO_DIGEST_ENTRIES. The first entry after a start is skipped: the index before it is unknown
     * (`before` is 0). */
    if (before == 0 || before / QO_DIGEST_ENTRIES == index / QO_DIGEST_ENTRIES) {
        return;
    }
    struct digests_mark *mark = mark_at(digests, index);
    *mark = (struct digests_mark){.index = index, .digest = *digest};
    for (uint32_t i = 0; i < digests->members_count; i++) {
        if (digests->members[i].id != digests->self) {
            send_mark(digests, digests->members[i].id, DIGESTS_TELL, mark);
        }
    }
}

void
digests_receive(struct digests *digests, uint32_t from, uint8_t kind, struct bytes body)
{
    bool ours = kind == DIGESTS_TELL || kind == DIGESTS_DIFFER;
    if (!ours || body.size != NOTE_BYTES) {
        return;
    }
    struct cursor cursor = cursor_of(body);
    uint64_t index = cursor_le64(&cursor);
    struct digests_mark *mark = mark_at(digests, index);
    struct digest theirs;
    memcpy(theirs.bytes, body.data + 8, sizeof theirs.bytes);
    if (index == 0 || mark->index != index) {
        return;
    }
    remember_digest(digests, mark, from, &theirs);
    if (is_equal(&mark->digest, &theirs)) {
        return;
    }
    static struct log_limit limit;
    log_limited(&limit, LOG_ERROR, "digest_differs", "member=%u index=%llu", from,
                (unsigned long long)index);
    end_process_if_wrong(digests, mark, &theirs);
    if (kind == DIGESTS_TELL) {
        send_mark(digests, from, DIGESTS_DIFFER, mark);
    }
}
