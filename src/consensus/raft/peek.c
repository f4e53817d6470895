/* See peek.h. Thread: the loop. */
#include "peek.h"

#include <stddef.h>

#include "common/assert.h"
#include "configuration.h"

/* The values of raft_progress.state: "Probe, pipeline or snapshot" in raft.h. */
enum { PROGRESS_PROBE, PROGRESS_PIPELINE, PROGRESS_SNAPSHOT };

static size_t
entries_count(const struct raft_log *log)
{
    QO_ASSERT(log->front <= log->size && log->back <= log->size);
    return log->front <= log->back ? log->back - log->front : log->size - log->front + log->back;
}

const struct raft_entry *
peek_entry(const struct raft *raft, uint64_t index)
{
    const struct raft_log *log = &raft->log;
    if (index <= log->offset || index - log->offset > entries_count(log)) {
        return NULL;
    }
    return &log->entries[(log->front + (size_t)(index - log->offset - 1)) % log->size];
}

uint64_t
peek_term(const struct raft *raft, uint64_t index)
{
    const struct raft_entry *entry = peek_entry(raft, index);
    if (entry != NULL) {
        return entry->term;
    }
    return index != 0 && index == raft->log.snapshot.last_index ? raft->log.snapshot.last_term : 0;
}

uint64_t
peek_first_index(const struct raft *raft)
{
    return raft->log.offset + 1;
}

uint64_t
peek_last_index(const struct raft *raft)
{
    uint64_t last = raft->log.offset + entries_count(&raft->log);
    return last > raft->log.snapshot.last_index ? last : raft->log.snapshot.last_index;
}

const struct raft_server *
peek_server(const struct raft *raft, raft_id id)
{
    return configuration_find(&raft->configuration, id);
}

raft_id
peek_leader(const struct raft *raft)
{
    return raft->state == RAFT_LEADER     ? raft->id
           : raft->state == RAFT_FOLLOWER ? raft->follower_state.current_leader.id
                                          : 0;
}

static struct raft_progress *
progress_of(const struct raft *raft, raft_id id)
{
    const struct raft_server *server = peek_server(raft, id);
    if (raft->state != RAFT_LEADER || raft->leader_state.progress == NULL || server == NULL) {
        return NULL;
    }
    return &raft->leader_state.progress[server - raft->configuration.servers];
}

const struct raft_progress *
peek_progress(const struct raft *raft, raft_id id)
{
    return progress_of(raft, id);
}

bool
peek_wants_snapshot(const struct raft_progress *progress)
{
    return progress->state == PROGRESS_SNAPSHOT;
}

bool
peek_streams(const struct raft_progress *progress)
{
    return progress->state == PROGRESS_PIPELINE;
}

void
peek_lower_next(struct raft *raft, raft_id id, uint64_t next)
{
    struct raft_progress *progress = progress_of(raft, id);
    if (progress != NULL && peek_streams(progress) && progress->next_index > next) {
        QO_ASSERT(next > progress->match_index);
        progress->next_index = next;
    }
}

void
peek_probe_from_end(struct raft *raft, raft_id id)
{
    struct raft_progress *progress = progress_of(raft, id);
    if (progress != NULL && progress->state == PROGRESS_PROBE) {
        progress->next_index = peek_last_index(raft) + 1;
    }
}

void
peek_probe_at(struct raft *raft, raft_id id, uint64_t next)
{
    struct raft_progress *progress = progress_of(raft, id);
    QO_PRE(progress != NULL && next > progress->match_index);
    progress->state = PROGRESS_PROBE;
    progress->snapshot_index = 0;
    progress->next_index = next;
}

void
peek_make_heartbeat_due(struct raft *raft, raft_id id)
{
    struct raft_progress *progress = progress_of(raft, id);
    QO_PRE(progress != NULL);
    progress->last_send = 0;
}

void
peek_set_configuration(struct raft *raft, struct raft_configuration configuration)
{
    QO_PRE(raft->configuration_uncommitted_index != 0);
    raft_configuration_close(&raft->configuration);
    raft->configuration = configuration;
    raft->configuration_uncommitted_index = 0;
}

void
peek_end_transfer(struct raft *raft)
{
    raft->transfer = NULL;
}

struct raft_change *
peek_end_promotion(struct raft *raft)
{
    if (raft->state != RAFT_LEADER || raft->leader_state.promotee_id == 0) {
        return NULL;
    }
    struct raft_change *request = raft->leader_state.change;
    raft->leader_state.change = NULL;
    raft->leader_state.promotee_id = 0;
    raft->leader_state.round_number = 0;
    raft->leader_state.round_index = 0;
    raft->leader_state.round_start = 0;
    return request;
}

void
peek_forget_leader(struct raft *raft)
{
    QO_PRE(raft->state == RAFT_FOLLOWER);
    raft_free(raft->follower_state.current_leader.address);
    raft->follower_state.current_leader.id = 0;
    raft->follower_state.current_leader.address = NULL;
}
