/* See incarnations.h. An incarnation is the random number that identifies a member's data
 * directory. Thread: the loop. */
#include "links/incarnations.h"

#include <errno.h>
#include <stdio.h>

#include "common/assert.h"
#include "files/checked.h"

enum { MEMBER_BYTES = 12 };
static const char file_name[] = "incarnations";
static const uint32_t file_magic = 0x314e4951; /* "QIN1" */

static bool
decode_incarnations(struct incarnations *incarnations, struct bytes bytes)
{
    struct cursor cursor = cursor_of(bytes);
    if (bytes.size % MEMBER_BYTES != 0 || bytes.size / MEMBER_BYTES > QO_MEMBERS_MAX) {
        return false;
    }
    incarnations->count = (uint32_t)(bytes.size / MEMBER_BYTES);
    for (uint32_t i = 0; i < incarnations->count; i++) {
        incarnations->known[i].id = cursor_le32(&cursor);
        incarnations->known[i].incarnation = cursor_le64(&cursor);
    }
    return cursor_done(&cursor);
}

void
incarnations_open(struct incarnations *incarnations, const char *directory)
{
    uint8_t file[CHECKED_BYTES_MAX];
    struct bytes rest;
    *incarnations = (struct incarnations){0};
    (void)snprintf(incarnations->directory, sizeof incarnations->directory, "%s", directory);
    bool read = checked_read(directory, file_name, file_magic, file, &rest);
    if (!read && errno == ENOENT) {
        return; /* No member has connected yet. */
    }
    if (!read || !decode_incarnations(incarnations, rest)) {
        qo_fatal(FATAL_CORRUPT,
                 "%s/%s is damaged. It lists the data directories of the other members: if none of "
                 "them was replaced, remove the file and start the node",
                 directory, file_name);
    }
}

static void
write_file(const struct incarnations *incarnations)
{
    struct buf buf = {0};
    for (uint32_t i = 0; i < incarnations->count; i++) {
        buf_put_le32(&buf, incarnations->known[i].id);
        buf_put_le64(&buf, incarnations->known[i].incarnation);
    }
    checked_keep(incarnations->directory, file_name, file_magic, buf_bytes(&buf));
    buf_free(&buf);
}

/* Returns the index of the member, or `count` if it is new. */
static uint32_t
find_member(const struct incarnations *incarnations, uint32_t id)
{
    uint32_t i = 0;
    while (i < incarnations->count && incarnations->known[i].id != id) {
        i++;
    }
    return i;
}

bool
incarnations_differ(const struct incarnations *incarnations, uint32_t id, uint64_t incarnation)
{
    uint32_t i = find_member(incarnations, id);
    return i < incarnations->count && incarnations->known[i].incarnation != incarnation;
}

void
incarnations_add(struct incarnations *incarnations, uint32_t id, uint64_t incarnation)
{
    uint32_t i = find_member(incarnations, id);
    if (i < incarnations->count) {
        QO_PRE(incarnations->known[i].incarnation == incarnation);
        return;
    }
    QO_ASSERT(i < QO_MEMBERS_MAX); /* Only members of the configuration are added. */
    incarnations->known[i].id = id;
    incarnations->known[i].incarnation = incarnation;
    incarnations->count++;
    write_file(incarnations);
}

void
incarnations_keep(struct incarnations *incarnations, const struct transport_member *members,
                  uint32_t count)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < incarnations->count; i++) {
        bool stays = false;
        for (uint32_t n = 0; n < count; n++) {
            stays = stays || members[n].id == incarnations->known[i].id;
        }
        incarnations->known[kept] = incarnations->known[i];
        kept += stays ? 1 : 0;
    }
    if (kept < incarnations->count) {
        incarnations->count = kept;
        write_file(incarnations);
    }
}
