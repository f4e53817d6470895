/* Checks that acknowledged entries are on disk. See acks.h. Thread: the simulator has only one. */
#include "checks/acks.h"

#include "media/disk.h"
#include "member.h"
#include "story.h"

static unsigned watched, looks_left;
/* The index of the last checked entry. Entries up to this index are not checked again. */
static uint64_t held;

void
acks_watch(unsigned id, unsigned looks)
{
    watched = id;
    looks_left = looks;
    held = 0;
}

/* Returns false if a check shows that the entry is not on the member's disk. If the disk is idle,
 * all entries in memory have been written, so no check is needed. The check is also skipped if the
 * entry was checked before, or if the number of checks given to acks_watch() is used up. */
static bool
is_stored(unsigned id, uint64_t index)
{
    if (disk_idle(member_disk(id)) || index <= held || looks_left == 0) {
        return true;
    }
    looks_left--;
    held = index;
    return member_disk_holds(id, index, member_log_term(id, index));
}

void
acks_sent(unsigned from, const struct raft_message *message)
{
    const struct raft_append_entries_result *result = &message->append_entries_result;
    uint64_t index = result->last_log_index;
    if (from != watched || message->type != RAFT_IO_APPEND_ENTRIES_RESULT ||
        result->rejected != 0) {
        return;
    }
    EXPECT(index <= member_log_last(from) && is_stored(from, index),
           "member %u acknowledges to member %u in term %llu that it has entry %llu, which is not "
           "on its disk",
           from, (unsigned)message->server_id, result->term, (unsigned long long)index);
}
