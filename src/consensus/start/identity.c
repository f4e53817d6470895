/* See identity.h. Thread: any. */
#include "identity.h"

#include <stdlib.h>
#include <string.h>

#include "common/assert.h"
#include "common/hash.h"
#include "files/checked.h"
#include "links/links.h"
#include "reason.h"

static const char file_name[] = "identity";
/* "QIO1": the file format for a member of the cluster's initial configuration. If the member
 * is `secured`, a byte with the value 1 follows. */
static const uint32_t first_magic = 0x314f4951;
/* "QIO2": the longer format, which also has `joined_index` and the fields after it. */
static const uint32_t joined_magic = 0x324f4951;

/* -- The file ---------------------------------------------------------------------------------- */

static void
encode_identity(const struct consensus_identity *identity, struct buf *buf)
{
    buf_put_bytes8(buf, bytes_text(identity->cluster_id));
    buf_put_le32(buf, identity->node_id);
    buf_put_le64(buf, identity->incarnation);
    buf_put_le32(buf, identity->shards);
    buf_put_le64(buf, identity->epoch);
    buf_put_le32(buf, identity->members_count);
    for (uint32_t i = 0; i < identity->members_count; i++) {
        buf_put_le32(buf, identity->members[i].id);
        buf_put_bytes16(buf, bytes_text(identity->members[i].address));
    }
    if (identity->joined_index != 0) {
        buf_put_le64(buf, identity->joined_index);
        buf_put_le64(buf, identity->joined_origin);
        buf_put_le32(buf, identity->last_id);
        buf_put_u8(buf, identity->recovered ? 1 : 0);
    } else if (identity->secured) {
        buf_put_u8(buf, 1);
    }
}

static void
copy_identity_string(struct bytes bytes, size_t max, char *out, bool *failed)
{
    if (bytes.size > max || memchr(bytes.data, '\0', bytes.size) != NULL) {
        *failed = true;
        return;
    }
    memcpy(out, bytes.data, bytes.size);
    out[bytes.size] = '\0';
}

static bool
decode_identity(struct bytes bytes, bool joined, struct consensus_identity *identity)
{
    struct cursor cursor = cursor_of(bytes);
    bool failed = false;
    *identity = (struct consensus_identity){0};
    struct bytes cluster_id = cursor_bytes8(&cursor);
    identity->node_id = cursor_le32(&cursor);
    identity->incarnation = cursor_le64(&cursor);
    identity->shards = cursor_le32(&cursor);
    identity->epoch = cursor_le64(&cursor);
    identity->members_count = cursor_le32(&cursor);
    if (cursor.failed || identity->members_count > QO_MEMBERS_MAX) {
        return false;
    }
    copy_identity_string(cluster_id, QO_CLUSTER_ID_MAX, identity->cluster_id, &failed);
    for (uint32_t i = 0; i < identity->members_count && !cursor.failed; i++) {
        identity->members[i].id = cursor_le32(&cursor);
        struct bytes address = cursor_bytes16(&cursor);
        if (!cursor.failed) {
            copy_identity_string(address, QO_ADDRESS_MAX, identity->members[i].address, &failed);
        }
    }
    if (joined) {
        identity->joined_index = cursor_le64(&cursor);
        identity->joined_origin = cursor_le64(&cursor);
        identity->last_id = cursor_le32(&cursor);
        identity->recovered = cursor_u8(&cursor) != 0;
    } else if (!cursor.failed && !cursor_done(&cursor)) {
        identity->secured = cursor_u8(&cursor) != 0;
    }
    return cursor_done(&cursor) && !failed;
}

bool
identity_write(const char *directory, const struct consensus_identity *identity)
{
    struct buf buf = {0};
    bool joined = identity->joined_index != 0;
    QO_PRE(identity->members_count > 0 && identity->members_count <= QO_MEMBERS_MAX);
    QO_PRE(joined || !identity->recovered); /* Only the longer format has that field. */
    encode_identity(identity, &buf);
    bool written =
        checked_write(directory, file_name, joined ? joined_magic : first_magic, buf_bytes(&buf));
    buf_free(&buf);
    return written;
}

bool
consensus_read_identity(const char *directory, struct consensus_identity *identity_out)
{
    uint8_t file[CHECKED_BYTES_MAX];
    char text[CONSENSUS_TEXT_MAX];
    struct bytes rest;
    bool joined = checked_read(directory, file_name, joined_magic, file, &rest);
    return (joined || checked_read(directory, file_name, first_magic, file, &rest)) &&
           decode_identity(rest, joined, identity_out) &&
           consensus_identity_fault(identity_out, text) == NULL;
}

/* -- Checks ------------------------------------------------------------------------------------ */

/* Checks a member's id and address, and that no earlier member in the list has the same id or
 * address. */
static bool
is_member_valid(const struct consensus_identity *identity, uint32_t index, char *text_out)
{
    const struct consensus_member *member = &identity->members[index];
    if (member->id == 0) {
        return write_reason(text_out, "member ids start at 1");
    }
    if (!links_address_valid(member->address)) {
        return write_reason(text_out,
                            "member %u: \"%.280s\" is not an address host:port with a port from 1 "
                            "to 65535",
                            member->id, member->address);
    }
    for (uint32_t i = 0; i < index; i++) {
        const struct consensus_member *other = &identity->members[i];
        if (other->id == member->id) {
            return write_reason(text_out, "two members have the id %u", member->id);
        }
        if (strcmp(other->address, member->address) == 0) {
            return write_reason(text_out, "members %u and %u have the same address %.280s",
                                other->id, member->id, member->address);
        }
    }
    return true;
}

static bool
is_identity_valid(const struct consensus_identity *identity, char *text_out)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyz0123456789-";
    size_t size = strnlen(identity->cluster_id, QO_CLUSTER_ID_MAX + 1);
    bool is_member = false;
    if (size == 0 || size > QO_CLUSTER_ID_MAX || strspn(identity->cluster_id, allowed) != size) {
        return write_reason(text_out,
                            "invalid cluster id \"%.*s\": use 1 to %u characters of a-z, 0-9 and -",
                            (int)QO_CLUSTER_ID_MAX, identity->cluster_id, QO_CLUSTER_ID_MAX);
    }
    if (identity->shards == 0 || identity->shards > QO_SHARDS_MAX) {
        return write_reason(text_out, "invalid number of shards %u: use 1 to %u", identity->shards,
                            QO_SHARDS_MAX);
    }
    if (identity->members_count == 0 || identity->members_count > QO_MEMBERS_MAX) {
        return write_reason(text_out, "invalid number of members %u: a cluster has 1 to %u",
                            identity->members_count, QO_MEMBERS_MAX);
    }
    for (uint32_t i = 0; i < identity->members_count; i++) {
        is_member = is_member || identity->members[i].id == identity->node_id;
        if (!is_member_valid(identity, i, text_out)) {
            return false;
        }
    }
    return is_member || write_reason(text_out, "the node's own id %u is not among the members",
                                     identity->node_id);
}

const char *
consensus_identity_fault(const struct consensus_identity *identity, char *text_out)
{
    return is_identity_valid(identity, text_out) ? NULL : text_out;
}

/* -- Members ----------------------------------------------------------------------------------- */

const struct consensus_member *
identity_self(const struct consensus_identity *identity)
{
    uint32_t i = 0;
    while (i < identity->members_count && identity->members[i].id != identity->node_id) {
        i++;
    }
    QO_ASSERT(i < identity->members_count); /* Checked by consensus_identity_fault(). */
    return &identity->members[i];
}

void
identity_configuration(const struct consensus_identity *identity, struct raft_configuration *out)
{
    raft_configuration_init(out);
    for (uint32_t i = 0; i < identity->members_count; i++) {
        const struct consensus_member *member = &identity->members[i];
        int status = raft_configuration_add(out, member->id, member->address, RAFT_VOTER);
        QO_ASSERT(status == 0); /* consensus_identity_fault() found no duplicates. */
    }
}

static int
compare_ids(const void *a, const void *b)
{
    uint32_t first = *(const uint32_t *)a, second = *(const uint32_t *)b;
    return (first > second) - (first < second);
}

uint64_t
consensus_origin(const struct consensus_identity *identity)
{
    uint32_t ids[QO_MEMBERS_MAX];
    uint8_t bytes[12 + 4 * QO_MEMBERS_MAX];
    QO_PRE(identity->members_count <= QO_MEMBERS_MAX);
    if (identity->joined_index != 0) {
        return identity->joined_origin;
    }
    for (uint32_t i = 0; i < identity->members_count; i++) {
        ids[i] = identity->members[i].id;
    }
    qsort(ids, identity->members_count, sizeof ids[0], compare_ids);
    put_le32(bytes, identity->shards);
    put_le64(bytes + 4, identity->epoch);
    for (uint32_t i = 0; i < identity->members_count; i++) {
        put_le32(bytes + 12 + (size_t)4 * i, ids[i]);
    }
    return hash_xxh64(bytes_make(bytes, 12 + (size_t)4 * identity->members_count)) ^
           (identity->secured ? 1 : 0);
}
