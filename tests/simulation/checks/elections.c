/* Checks requests for votes and their answers. elections.h describes the four checks: stored, once,
 * sticky and forgets. Thread: the simulator has only one. */
#include "checks/elections.h"

#include "common/assert.h"
#include "common/limits.h"
#include "events.h"
#include "media/disk.h"
#include "member.h"
#include "state.h" /* The private header of src/consensus. */
#include "story.h"

/* This duration is shorter than an election timeout, even on a clock that drifts. */
static const int64_t sticky_us = QO_ELECTION_MS_DEFAULT * 1000 * 98 / 100;

/* This duration is longer than an election timeout, even on a clock that drifts. */
static const int64_t silent_us = QO_ELECTION_MS_DEFAULT * 1000 * 102 / 100;

enum { TERMS_MAX = 1 << 14 };

/* The candidate for which each member voted in each term, or 0 if no vote is known. */
static uint8_t votes[MEMBERS_MAX + 1][TERMS_MAX];

/* The last message that each member received from a leader. `life` is the number of the receiver's
 * process, which changes with each restart (member_life()). */
static struct {
    unsigned leader; /* 0 before the first message. */
    uint64_t term, life;
    int64_t at_us;
} heard[MEMBERS_MAX + 1];

/* When each member voted last. Granting a vote restarts the member's election timer, just as a
 * message from its leader does. */
static int64_t voted_us[MEMBERS_MAX + 1];

/* The last log entry that each candidate has named in a request for a vote, once check_stored() has
 * found that entry on the candidate's disk. The entry stays there until the member's process ends,
 * so check_stored() does not search for it again before that. */
static struct {
    uint64_t index, term, life;
} named[MEMBERS_MAX + 1];

void
elections_heard(unsigned to, unsigned leader, uint64_t term)
{
    if (term < member_consensus(to)->raft.current_term) {
        return; /* The message is from a former leader. */
    }
    heard[to].leader = leader;
    heard[to].term = term;
    heard[to].life = member_life(to);
    heard[to].at_us = events_now_us();
}

static void
check_stored(unsigned id, const struct raft_request_vote *request)
{
    uint64_t index = request->last_log_index, term = request->last_log_term;
    bool known =
        named[id].index == index && named[id].term == term && named[id].life == member_life(id);
    if (known || disk_idle(member_disk(id))) {
        return;
    }
    EXPECT(member_disk_holds(id, index, term),
           "member %u asks for a vote in term %llu with entry %llu of term %llu, which is not on "
           "its disk",
           id, request->term, (unsigned long long)index, (unsigned long long)term);
    named[id].index = index;
    named[id].term = term;
    named[id].life = member_life(id);
}

static void
check_once(unsigned id, uint64_t term, unsigned candidate)
{
    QO_ASSERT(term < TERMS_MAX);
    unsigned before = votes[id][term];
    EXPECT(before == 0 || before == candidate,
           "member %u votes for member %u in term %llu, in which it voted for member %u", id,
           candidate, (unsigned long long)term, before);
    votes[id][term] = (uint8_t)candidate;
}

static void
check_sticky(unsigned id)
{
    unsigned leader = heard[id].leader;
    bool forgotten = leader != 0 && heard[id].life != member_life(id) &&
                     events_now_us() - heard[id].at_us < sticky_us;
    EXPECT(!forgotten || !member_leads(leader) ||
               member_consensus(leader)->raft.current_term != heard[id].term,
           "member %u, which has just started, votes against member %u, which leads term %llu and "
           "whose last message arrived %lld us ago",
           id, leader, (unsigned long long)heard[id].term,
           (long long)(events_now_us() - heard[id].at_us));
}

static void
check_forgets(unsigned id)
{
    const struct raft *raft = &member_consensus(id)->raft;
    unsigned leader =
        raft->state == RAFT_FOLLOWER ? (unsigned)raft->follower_state.current_leader.id : 0;
    int64_t since_us = heard[id].at_us > voted_us[id] ? heard[id].at_us : voted_us[id];
    int64_t silence_us = events_now_us() - since_us;
    EXPECT(leader == 0 || heard[id].leader != leader || heard[id].life != member_life(id) ||
               silence_us <= silent_us,
           "member %u refuses a vote because of member %u, whose last message arrived %lld us ago",
           id, leader, (long long)silence_us);
}

void
elections_sent(unsigned from, const struct raft_message *message)
{
    const struct raft_request_vote *request = &message->request_vote;
    const struct raft_request_vote_result *result = &message->request_vote_result;
    if (message->type == RAFT_IO_REQUEST_VOTE) {
        check_stored(from, request);
        if (!request->pre_vote) {
            check_once(from, request->term, from);
        }
    } else if (message->type == RAFT_IO_REQUEST_VOTE_RESULT && result->vote_granted) {
        check_sticky(from);
        if (result->pre_vote != raft_tribool_true) {
            voted_us[from] = events_now_us();
            check_once(from, result->term, (unsigned)message->server_id);
        }
    } else if (message->type == RAFT_IO_REQUEST_VOTE_RESULT) {
        check_forgets(from);
    }
}
