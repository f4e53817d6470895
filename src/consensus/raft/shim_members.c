/* The shim is a layer between libraft and the disk and network (shim.h). This file has its rules
 * for membership changes. Each rule works around a bug in libraft. Thread: the loop. */
#include "common/assert.h"
#include "common/bytes.h"
#include "configuration.h"
#include "peek.h"
#include "shim_parts.h"

/* -- The committed configuration --------------------------------------------------------------- */

/* Takes over the memory of `configuration`. */
static void
set_committed(struct shim *shim, struct raft_configuration configuration, raft_index index)
{
    QO_PRE(index >= shim->committed_at);
    raft_configuration_close(&shim->committed);
    shim->committed = configuration;
    shim->committed_at = index;
}

static void
set_committed_from_entry(struct shim *shim, const struct raft_entry *entry, raft_index index)
{
    struct raft_configuration configuration;
    if (!configuration_read(entry, &configuration)) {
        qo_fatal(FATAL_CORRUPT, "entry %llu of the log is not a valid configuration", index);
    }
    set_committed(shim, configuration, index);
}

/* The newest configuration in the log is possibly not committed. All earlier ones are committed,
 * because a leader proposes a configuration only after the previous one is committed. */
void
shim_members_loaded(struct shim *shim, const struct raft_snapshot *snapshot, raft_index start,
                    const struct raft_entry *entries, size_t count)
{
    raft_index sure = snapshot != NULL ? snapshot->index : 1, newest = 0;
    if (snapshot != NULL) {
        struct raft_configuration configuration;
        configuration_copy(&snapshot->configuration, &configuration);
        set_committed(shim, configuration, snapshot->configuration_index);
    }
    for (size_t i = 0; i < count; i++) {
        if (entries[i].type != RAFT_CHANGE || start + i <= shim->committed_at) {
            continue;
        }
        if (newest != 0) {
            set_committed_from_entry(shim, &entries[newest - start], newest);
        }
        newest = start + i;
        if (newest <= sure) {
            set_committed_from_entry(shim, &entries[i], newest);
            newest = 0;
        }
    }
    shim->change_loaded = newest;
}

/* After a restart, libraft applies old configurations again. They are not newer than `committed`,
 * so this function ignores them. */
void
shim_keep_committed(struct shim *shim)
{
    const struct raft *raft = shim_raft(shim);
    if (raft->configuration_index <= shim->committed_at) {
        return;
    }
    const struct raft_entry *entry = peek_entry(raft, raft->configuration_index);
    /* The log still has the entry. Even if a snapshot has just completed, it ends before this
     * entry, so it has not removed it. */
    QO_ASSERT(entry != NULL);
    set_committed_from_entry(shim, entry, raft->configuration_index);
}

/* Returns the first index at which the message differs from this log, or 0 if libraft will reject
 * the message or truncate nothing. */
static raft_index
find_conflict(const struct raft *raft, const struct raft_append_entries *message)
{
    raft_index previous = message->prev_log_index;
    if (message->term < raft->current_term ||
        (previous != 0 && peek_term(raft, previous) != message->prev_log_term)) {
        return 0;
    }
    for (unsigned i = 0; i < message->n_entries; i++) {
        raft_term term = peek_term(raft, previous + 1 + i);
        if (term != message->entries[i].term) {
            return term != 0 ? previous + 1 + i : 0;
        }
    }
    return 0;
}

/*
 * Rule restore_members: before libraft truncates an entry that holds a configuration, it reads the
 * previous configuration from the log, without checking whether a snapshot has removed that entry.
 * So this function first restores the previous configuration from the shim's copy in memory. Then
 * libraft has nothing to undo, and does not read the log.
 */
void
shim_restore_committed(struct shim *shim, const struct raft_append_entries *message)
{
    struct raft *raft = shim_raft(shim);
    raft_index newest = raft->configuration_uncommitted_index;
    if (!shim->rules.restore_members || newest == 0) {
        return;
    }
    raft_index conflict = find_conflict(raft, message);
    if (conflict != 0 && conflict <= newest) {
        struct raft_configuration before;
        QO_ASSERT(shim->committed.n > 0 && shim->committed_at < newest);
        configuration_copy(&shim->committed, &before);
        peek_set_configuration(raft, before);
    }
}

/*
 * Rule change_in_own_term: before a membership change, libraft checks only that the leader's own
 * log has no uncommitted change. If the leader of an earlier term has proposed a change that this
 * leader does not know, the two changes can rely on different majorities, and both leaders commit
 * different entries (Ongaro, raft-dev, 2015). So a leader changes members only after an entry of
 * its own term is committed.
 */
bool
shim_may_change(const struct shim *shim)
{
    return shim->rules.change_in_own_term ? shim_ready(shim)
                                          : shim_raft(shim)->state == RAFT_LEADER;
}

/* -- Elections --------------------------------------------------------------------------------- */

static bool
votes_in(const struct raft_configuration *configuration, raft_id id)
{
    const struct raft_server *server = configuration_find(configuration, id);
    return server != NULL && server->role == RAFT_VOTER;
}

static bool
is_sole_voter(const struct raft *raft)
{
    return votes_in(&raft->configuration, raft->id) &&
           configuration_voters(&raft->configuration) == 1;
}

/*
 * Rule vote_by_log: in libraft, a member grants no vote unless it is a voter in the newest
 * configuration of its own log. But a candidate may ask a new voter before that voter has received
 * the entry that promotes it, and the candidate may need the vote. For example, if a cluster of one
 * gets a second voter and restarts before that voter receives the entry, it would never have a
 * leader again. So while libraft handles the request, it gets a temporary configuration in which
 * this member votes. The answer then does not depend on the member's role, as in the Raft paper.
 * The candidate counts only the voters of its own configuration.
 */
void
shim_pass_vote_request(struct shim *shim, struct raft_message *message)
{
    struct raft *raft = shim_raft(shim);
    struct raft_server self = {.id = raft->id, .address = raft->address, .role = RAFT_VOTER};
    struct raft_configuration own = raft->configuration;
    QO_PRE(shim->own_members.n == 0);
    if (shim->rules.vote_by_log) {
        raft->configuration = (struct raft_configuration){.servers = &self, .n = 1};
    }
    shim_enter(shim);
    shim->recv(&shim->io, message);
    raft->configuration = own; /* A request for a vote does not change it. */
    shim_leave(shim);
}

/*
 * Rule own_term_alone: in libraft, a sole voter makes itself leader in the term that is on its
 * disk. After a crash, its log may be missing entries of that term that non-voting members have
 * already received. It would then write different entries with the same index and term. So the shim
 * makes it start a new term first, as every candidate does.
 */
static void
start_term_alone(struct shim *shim)
{
    struct raft *raft = shim_raft(shim);
    if (!shim->rules.own_term_alone || !is_sole_voter(raft)) {
        return;
    }
    (void)shim_set_term(&shim->io, raft->current_term + 1);
    (void)shim_set_vote(&shim->io, raft->id);
    raft->current_term++;
    raft->voted_for = raft->id;
}

/*
 * Rule doubt_loaded: libraft assumes that the last configuration in the log that it has loaded is
 * committed. If it is not, and another leader overwrites it, the member would keep using it. So
 * this function marks that configuration as uncommitted.
 */
void
shim_members_start(struct shim *shim)
{
    struct raft *raft = shim_raft(shim);
    if (shim->rules.doubt_loaded && shim->change_loaded != 0) {
        raft->configuration_index = shim->committed_at;
        raft->configuration_uncommitted_index = shim->change_loaded;
    }
    start_term_alone(shim);
}

static bool
is_election_due(const struct shim *shim)
{
    const struct raft *raft = shim_raft(shim);
    return raft->state == RAFT_FOLLOWER &&
           shim->below->time(shim->below) - raft->election_timer_start >=
               raft->follower_state.randomized_election_timeout;
}

/*
 * Rule stand_voteless: in libraft, a member starts no elections if the newest configuration in its
 * log makes it a non-voter. But that configuration may be uncommitted, and exist in this log only.
 * Then all other logs are shorter, so this member votes for no other candidate, although a
 * candidate may need its vote. So the shim lets the member stand for election, as in the Raft
 * paper, and request votes from the voters of that configuration. Once it leads, it commits the
 * configuration and steps down. This does not work if that configuration has only one voter,
 * because libraft does not ask that voter for its vote. So changes.c never creates such a
 * configuration.
 */
static bool
stands_without_vote(const struct shim *shim)
{
    const struct raft *raft = shim_raft(shim);
    return shim->rules.stand_voteless && raft->state == RAFT_FOLLOWER &&
           raft->configuration_uncommitted_index != 0 && votes_in(&shim->committed, raft->id) &&
           !votes_in(&raft->configuration, raft->id) &&
           configuration_voters(&raft->configuration) > 1;
}

void
shim_put_back_members(struct shim *shim)
{
    if (shim->own_members.n != 0) {
        shim_raft(shim)->configuration = shim->own_members;
        shim->own_members.n = 0;
    }
}

/* In a tick, libraft looks up its own role, then asks for the time, then starts an election among
 * the voters. If this member must stand for election although it has no vote (rule stand_voteless),
 * it must look like a voter in the first step only. So this function installs a temporary
 * configuration in which the member votes, and time_ms() in shim.c puts the real one back when
 * libraft asks for the time. */
void
shim_tick(struct shim *shim)
{
    struct raft *raft = shim_raft(shim);
    struct raft_server self = {.id = raft->id, .address = raft->address, .role = RAFT_VOTER};
    QO_PRE(shim->own_members.n == 0);
    if (is_election_due(shim)) {
        start_term_alone(shim);
    }
    shim_enter(shim);
    if (stands_without_vote(shim)) {
        shim->own_members = raft->configuration;
        raft->configuration = (struct raft_configuration){.servers = &self, .n = 1};
    }
    shim->tick(&shim->io);
    shim_put_back_members(shim);
    shim_leave(shim);
    QO_POST(raft->configuration.servers != &self);
}
