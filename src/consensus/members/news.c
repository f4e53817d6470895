/*
 * See state.h: members send each other the list of members. A member that was away while others
 * joined learns about them from the entries that it has missed. But one of the new members may lead
 * now, and no member accepts entries from a node that it does not know. So after the first change
 * of membership, each member periodically sends its committed configuration to all others. The
 * message is a parcel, the larger kind of message between members (links/transport.h):
 *
 *   at:le64   index of a committed configuration
 *   members   as in address_book.h
 *
 * If members have moved to new addresses, a second parcel of the same format lists them. There,
 * `at` is the index of the last entry that the sender has executed. Thread: the loop.
 */
#include "address_book.h"
#include "common/assert.h"
#include "consensus/parcels.h"
#include "files/checked.h"
#include "links/links.h"
#include "state.h"

enum { SEND_MS = 2000 };

static const char file_name[] = "reported";
static const uint32_t file_magic = 0x314c524d; /* "MRL1" */

static void
append_member(struct buf *body, uint64_t id, const char *address)
{
    buf_put_le32(body, (uint32_t)id);
    buf_put_bytes16(body, bytes_text(address));
}

static void
send_to_all(struct consensus *consensus, enum parcel_kind kind, const struct buf *body)
{
    const struct roster *roster = &consensus->roster;
    for (uint32_t i = 0; i < roster->count; i++) {
        if (roster->list[i].id != consensus->raft.id) {
            bool sent = consensus_send_parcel(consensus, roster->list[i].id, (uint8_t)kind,
                                              buf_bytes(body));
            (void)sent; /* If this parcel is lost, the next one follows in SEND_MS. */
        }
    }
}

static void
send_members(struct consensus *consensus)
{
    const struct raft_configuration *committed = &consensus->shim.committed;
    struct buf body = {0};
    QO_PRE(committed->n > 0 && committed->n <= QO_MEMBERS_MAX);
    buf_put_le64(&body, consensus->shim.committed_at);
    for (unsigned i = 0; i < committed->n; i++) {
        append_member(&body, committed->servers[i].id, committed->servers[i].address);
    }
    send_to_all(consensus, PARCEL_MEMBERS, &body);
    buf_free(&body);
}

static void
send_addresses(struct consensus *consensus)
{
    const struct roster *roster = &consensus->roster;
    struct buf body = {0};
    buf_put_le64(&body, consensus->client.applied(consensus->client.context));
    for (uint32_t i = 0; i < roster->moved_count; i++) {
        append_member(&body, roster->moved[i].id, roster->moved[i].address);
    }
    send_to_all(consensus, PARCEL_PLACES, &body);
    buf_free(&body);
}

void
news_tick(struct consensus *consensus)
{
    struct roster *roster = &consensus->roster;
    uint64_t now_ms = consensus->shim.ticked_ms;
    if (now_ms < roster->next_report_ms) {
        return;
    }
    roster->next_report_ms = now_ms + SEND_MS;
    if (consensus->shim.committed_at > 1) {
        send_members(consensus);
    }
    if (roster->moved_count > 0) {
        send_addresses(consensus);
    }
}

/* Returns false if the parcel is invalid. */
static bool
read_list(struct bytes body, struct member_list *out)
{
    struct cursor cursor = cursor_of(body);
    *out = (struct member_list){.at = cursor_le64(&cursor)};
    bool valid = !cursor.failed;
    while (valid && !cursor_done(&cursor)) {
        struct transport_member *member = &out->list[out->count];
        valid = out->count < QO_MEMBERS_MAX && address_book_read_member(&cursor, member) &&
                member->id != 0 && links_address_valid(member->address);
        out->count++;
    }
    return valid;
}

/*
 * Writes the newest list that this node has received to the file DIRECTORY/reported. The file
 * begins with the cluster's origin:le64, a number that identifies the cluster. Without the file, a
 * member that restarts before it has caught up would know only the members in its log. If these
 * were removed in the meantime, it would reject all current members forever.
 *
 * Ignores errors: if the disk has failed, the next write to the log will end the process anyway.
 */
static void
write_reported(const struct consensus_environment *environment, struct bytes list)
{
    struct buf content = {0};
    if (environment->directory != NULL) {
        buf_put_le64(&content, consensus_origin(&environment->identity));
        buf_append(&content, list.data, list.size);
        (void)checked_write(environment->directory, file_name, file_magic, buf_bytes(&content));
        buf_free(&content);
    }
}

void
news_start(struct consensus *consensus)
{
    const struct consensus_environment *environment = &consensus->environment;
    uint8_t file[CHECKED_BYTES_MAX];
    struct bytes content;
    struct member_list members;
    if (environment->directory == NULL ||
        !checked_read(environment->directory, file_name, file_magic, file, &content)) {
        return;
    }
    struct cursor cursor = cursor_of(content);
    /* A list from before `quorderd recover` is ignored, because that command changes the origin. */
    uint64_t origin = cursor_le64(&cursor);
    if (!cursor.failed && origin == consensus_origin(&environment->identity) &&
        read_list(bytes_make(cursor.at, (size_t)(cursor.end - cursor.at)), &members)) {
        consensus->roster.reported = members;
    }
}

void
news_receive_members(struct consensus *consensus, struct bytes body)
{
    struct member_list members;
    if (read_list(body, &members) && members.at > consensus->shim.committed_at &&
        members.at > consensus->roster.reported.at) {
        consensus->roster.reported = members;
        write_reported(&consensus->environment, body);
    }
}

void
news_receive_addresses(struct consensus *consensus, struct bytes body)
{
    struct member_list addresses;
    if (read_list(body, &addresses)) {
        roster_set_addresses(consensus, &addresses);
    }
}
