/* A member that may have lost acknowledged entries abstains from elections until it has caught up
 * with the leader. See abstention.h. Thread: the loop. */
#include "abstention.h"

#include <unistd.h>

#include "common/assert.h"
#include "common/directory.h"
#include "common/log.h"
#include "files/checked.h"
#include "files/path.h"
#include "files/trees.h"
#include "raft/peek.h"
#include "state.h"

static const char file_name[] = "silent";
static const uint32_t file_magic = 0x314c5351; /* "QSL1" */

/* -- The file ---------------------------------------------------------------------------------- */

bool
abstention_is_recorded(const char *directory)
{
    return tree_exists(directory, file_name);
}

void
abstention_record(const char *directory)
{
    checked_keep(directory, file_name, file_magic, BYTES_NONE);
}

bool
abstention_erase(const char *directory)
{
    char path[QO_PATH_MAX];
    path_in(directory, file_name, path);
    return tree_remove(path) && directory_sync(directory);
}

static void
end_abstention(struct consensus *consensus)
{
    char path[QO_PATH_MAX];
    QO_PRE(consensus->shim.abstains && !consensus->abstention.discards_log);
    log_line(LOG_INFO, "counts_again", "last_index=%llu",
             (unsigned long long)consensus->raft.last_stored);
    consensus->shim.abstains = false;
    if (consensus->environment.directory != NULL) {
        path_in(consensus->environment.directory, file_name, path);
        /* If that fails, the member abstains again for a short time after its next start. */
        (void)unlink(path);
    }
}

bool
consensus_abstain(struct consensus *consensus)
{
    if (!consensus->started || consensus->raft.state == RAFT_LEADER) {
        return false;
    }
    if (consensus->environment.directory != NULL) {
        abstention_record(consensus->environment.directory);
    }
    consensus->shim.abstains = true;
    consensus->abstention.discards_log = true;
    return true;
}

bool
consensus_abstains(const struct consensus *consensus)
{
    return consensus->without_log || consensus->shim.abstains;
}

/* -- At the leader ----------------------------------------------------------------------------- */

static void
begin_answer(struct consensus *consensus, uint32_t from, uint64_t question)
{
    struct abstention *abstention = &consensus->abstention;
    if (abstention->asker != 0 || !consensus_is_ready(consensus)) {
        return; /* The member asks again. */
    }
    abstention->asker = from;
    abstention->asked = question;
    abstention->point = consensus_read_point(consensus);
}

/* Once a majority has confirmed that this node leads, sends the index of its last entry to the
 * member that asked for it. Because that member abstains, it is not part of the majority. */
static void
continue_answer(struct consensus *consensus)
{
    struct abstention *abstention = &consensus->abstention;
    const struct transport *transport = consensus->environment.transport;
    uint8_t body[16];
    enum read_point_state state = consensus_read_point_state(consensus, &abstention->point);
    if (state == READ_POINT_PENDING) {
        consensus_begin_round(consensus);
        return;
    }
    if (state == READ_POINT_CONFIRMED) {
        put_le64(body, abstention->asked);
        put_le64(body + 8, peek_last_index(&consensus->raft));
        transport->note(transport->context, abstention->asker, ABSTENTION_END,
                        bytes_make(body, sizeof body));
    }
    abstention->asker = 0;
}

/* -- At the member that abstains --------------------------------------------------------------- */

static void
ask_leader(struct consensus *consensus)
{
    const struct raft *raft = &consensus->raft;
    const struct transport *transport = consensus->environment.transport;
    struct abstention *abstention = &consensus->abstention;
    uint64_t now_ms = consensus->shim.ticked_ms;
    uint8_t body[8];
    raft_id leader = raft->state == RAFT_FOLLOWER ? raft->follower_state.current_leader.id : 0;
    if (leader == 0 || now_ms < abstention->next_ms) {
        return;
    }
    while (abstention->question == 0) {
        abstention->question = (uint64_t)raft->io->random(raft->io, 0, INT32_MAX) << 31 |
                               (uint64_t)raft->io->random(raft->io, 0, INT32_MAX);
    }
    abstention->next_ms = now_ms + QO_ABSTENTION_ASK_MS;
    put_le64(body, abstention->question);
    transport->note(transport->context, (uint32_t)leader, ABSTENTION_ASK,
                    bytes_make(body, sizeof body));
}

void
abstention_receive(struct consensus *consensus, uint32_t from, uint8_t kind, struct bytes body)
{
    struct abstention *abstention = &consensus->abstention;
    if (kind == ABSTENTION_ASK && body.size == 8) {
        begin_answer(consensus, from, get_le64(body.data));
    } else if (kind == ABSTENTION_END && body.size == 16 && abstention->question != 0 &&
               get_le64(body.data) == abstention->question) {
        abstention->end_index = get_le64(body.data + 8);
    }
}

/* The abstention ends when this node's disk has all entries up to `end_index`, the index that the
 * leader has reported, and these entries are known to match the leader's log. */
void
abstention_settle(struct consensus *consensus)
{
    const struct shim *shim = &consensus->shim;
    const struct abstention *abstention = &consensus->abstention;
    QO_PRE(!abstention->discards_log || shim->abstains);
    if (abstention->asker != 0) {
        continue_answer(consensus);
    }
    if (!shim->abstains || abstention->discards_log) {
        return;
    }
    if (abstention->end_index == 0) {
        ask_leader(consensus);
    } else if (consensus->raft.last_stored >= abstention->end_index &&
               shim->verified_term == consensus->raft.current_term &&
               shim->verified_index >= abstention->end_index) {
        end_abstention(consensus);
    }
}
