/* The shim is a layer between libraft and the disk and network (shim.h). This file has its rules
 * for writes to the disk. Each rule works around a bug in libraft. Thread: the loop. */
#include "common/assert.h"
#include "common/bytes.h"
#include "shim_parts.h"

struct shim_write {
    struct raft_io_append below;
    struct shim *shim;
    struct raft_io_append *request; /* The request that libraft has made. */
    raft_io_append_cb callback;
    raft_time begun_ms;
    uint64_t waited_ms;
    bool stored; /* The entries are durable. */
    struct shim_write *next;
};

int
shim_set_term(struct raft_io *io, raft_term term)
{
    struct shim *shim = shim_of(io);
    int status = shim->below->set_term(shim->below, term);
    QO_ASSERT(status == 0);
    return 0;
}

int
shim_set_vote(struct raft_io *io, raft_id vote)
{
    struct shim *shim = shim_of(io);
#if defined(QO_MUTANT_VOTE_NOT_PERSISTED)
    (void)vote;
    return shim != NULL ? 0 : RAFT_IOERR;
#else
    int status = shim->below->set_vote(shim->below, vote);
    QO_ASSERT(status == 0);
    return 0;
#endif
}

/* -- Appending and truncating ------------------------------------------------------------------ */

#if defined(QO_MUTANT_ACK_BEFORE_SYNC)
static void
stored_too_late(struct raft_io_append *below, int status)
{
    (void)status;
    mem_free(below);
}
#endif

void
shim_append(struct shim *shim, struct raft_io_append *request, const struct raft_entry entries[],
            unsigned n, raft_io_append_cb callback, raft_io_append_cb stored)
{
    QO_PRE(n > 0);
    /* On a follower, an append shows that libraft has accepted the leader's current message, so
     * this log matches the leader's up to the end of that message. */
    shim_note_verified(shim);
    struct shim_write *write = mem_zalloc(sizeof *write);
    write->shim = shim;
    write->request = request;
    write->callback = callback;
    write->begun_ms = shim->below->time(shim->below);
    write->below.data = write;
    *shim->writes_end = write;
    shim->writes_end = &write->next;
#if defined(QO_MUTANT_ACK_BEFORE_SYNC)
    int status = shim->below->append(shim->below, mem_zalloc(sizeof write->below), entries, n,
                                     stored_too_late);
    stored(&write->below, 0);
#else
    int status = shim->below->append(shim->below, &write->below, entries, n, stored);
#endif
    QO_ASSERT(status == 0);
}

/* Returns how long the disk has worked on an append. The time that the append has waited for the
 * previous one does not count: under load, most appends have to wait. */
static uint64_t
disk_time_ms(const struct shim *shim, const struct shim_write *write)
{
    raft_time since_ms = write->begun_ms > shim->stored_ms ? write->begun_ms : shim->stored_ms;
    return shim->below->time(shim->below) - since_ms;
}

static void
report_duration(struct shim *shim, const struct shim_write *write)
{
    uint64_t ms = disk_time_ms(shim, write);
    shim->stored_ms = shim->below->time(shim->below);
    if (shim->hooks.appended != NULL) {
        shim->hooks.appended(shim->hooks.context, ms);
    }
}

struct shim *
shim_finish_append(struct raft_io_append *below, int status)
{
    struct shim_write *write = below->data;
    QO_ASSERT(status == 0 && !write->stored);
    report_duration(write->shim, write);
    write->stored = true;
    return write->shim;
}

int
shim_truncate(struct raft_io *io, raft_index index)
{
    struct shim *shim = shim_of(io);
    const struct raft *raft = shim_raft(shim);
    if (raft != NULL && index <= raft->commit_index) {
        qo_fatal(FATAL_RAFT, "libraft wants to truncate the log at %llu, but %llu is committed",
                 index, raft->commit_index);
    }
    QO_ASSERT(!shim->rules.spare_unstored || shim->writes_first == NULL);
    int status = shim->below->truncate(shim->below, index);
    QO_ASSERT(status == 0);
    return 0;
}

/*
 * Rule pace_completions: a libraft leader tries to commit only the last entry on its own disk, and
 * never an earlier one that a majority has already stored. Under a continuous stream of writes, the
 * leader's disk is always ahead of the followers, so nothing would ever be committed. The shim
 * therefore reports the next stored batch to libraft only when the previous one is committed. The
 * disk still writes later batches in the meantime, and reporting a write late is always safe. A new
 * configuration, and the entries before it, are reported at once, because the old configuration may
 * no longer have a majority that could commit them. For instance, the change may remove the only
 * other voter, which has failed.
 */
static bool
may_report_append(const struct shim *shim)
{
    const struct raft *raft = shim_raft(shim);
    return !shim->rules.pace_completions || raft->state != RAFT_LEADER ||
           raft->last_stored < shim->barrier_index || raft->commit_index >= raft->last_stored ||
           raft->last_stored < raft->configuration_uncommitted_index;
}

bool
shim_report_appends(struct shim *shim)
{
    bool any = false;
    struct shim_write *write = shim->writes_first;
    while (write != NULL && write->stored && may_report_append(shim)) {
        shim->writes_first = write->next;
        if (write->next == NULL) {
            shim->writes_end = &shim->writes_first;
        }
        shim_enter(shim);
        write->callback(write->request, 0);
        shim_leave(shim);
        mem_free(write);
        any = true;
        write = shim->writes_first;
    }
    return any;
}

/* -- Watching the disk ------------------------------------------------------------------------- */

static struct shim_write *
oldest_in_progress(const struct shim *shim)
{
    struct shim_write *write = shim->writes_first;
    while (write != NULL && write->stored) {
        write = write->next;
    }
    return write;
}

uint64_t
shim_appending_ms(const struct shim *shim)
{
    const struct shim_write *write = oldest_in_progress(shim);
    return write == NULL ? 0 : disk_time_ms(shim, write);
}

/* Ends the process if its own disk does not respond. The time spent waiting for other members is
 * not counted, so a slow member never causes this process to end. */
void
shim_watch_disk(struct shim *shim, uint64_t step_ms)
{
    struct shim_write *write = oldest_in_progress(shim);
    if (write != NULL) {
        write->waited_ms += step_ms;
        if (write->waited_ms > QO_APPEND_STALL_MS_MAX) {
            qo_fatal(FATAL_STORAGE,
                     "an append has waited for %llu ms: the disk does not respond, or it is full "
                     "(then log_no_room was logged before)",
                     (unsigned long long)write->waited_ms);
        }
    }
    if (shim->put.request != NULL) {
        shim->put.waited_ms += step_ms;
        if (shim->put.waited_ms > QO_SNAPSHOT_STALL_MS_MAX) {
            qo_fatal(FATAL_STORAGE, "a snapshot has waited for %llu ms: the disk does not respond",
                     (unsigned long long)shim->put.waited_ms);
        }
    }
}
