/*
 * The shim is a layer between libraft and the disk and network that works around libraft's faults,
 * with one rule for each fault (shim.h). This file has the raft_io that libraft calls, and receives
 * all events from the layer below: ticks, messages and completions. It passes each event to the
 * responsible part of the shim, and then calls shim_settle(). Thread: the loop.
 */
#include "shim.h"

#include <string.h>

#include "common/assert.h"
#include "peek.h"
#include "shim_parts.h"

/* -- After every event ------------------------------------------------------------------------- */

/*
 * Rule end_transfers: libraft treats a transfer of the leadership as in progress for a whole
 * election timeout, even if this node no longer leads. If the node is elected again in that time,
 * it cannot propose anything, not even the first entry of its term. So the shim ends the transfer
 * as soon as the node is no longer the leader.
 */
static void
end_old_transfer(const struct shim *shim)
{
    struct raft *raft = shim_raft(shim);
    if (shim->rules.end_transfers && raft->transfer != NULL && raft->state != RAFT_LEADER) {
        peek_end_transfer(raft);
    }
}

/* Rule watch: in a state that it did not expect, libraft turns itself off without any notice, and
 * still answers messages. Such a member does no useful work, but still looks alive, so nothing
 * restarts or replaces it. This function ends the process instead. */
static void
end_process_if_raft_is_off(const struct shim *shim)
{
    if (shim->rules.watch && raft_state(shim_raft(shim)) == RAFT_UNAVAILABLE) {
        qo_fatal(FATAL_RAFT, "libraft gave up: %s", raft_errmsg(shim_raft(shim)));
    }
}

void
shim_settle(struct shim *shim)
{
    if (shim->inside > 0 || shim->settling) {
        return; /* The outer event will call this function when it is done. */
    }
    shim->settling = true;
    /* Each pass reports postponed completions to libraft, which may respond with new requests. The
     * loop still terminates, because those requests must wait for the disk or the network, and so
     * cannot complete inside it. */
    bool more = true;
    while (more) {
        more = shim_begin_term(shim);
        more = shim_report_failed_sends(shim) || more;
        more = shim_report_appends(shim) || more;
        more = shim_release_acks(shim) || more;
    }
    QO_ASSERT(shim->inside == 0);
    end_old_transfer(shim);
    end_process_if_raft_is_off(shim);
    shim_keep_committed(shim);
    if (shim->hooks.settled != NULL) {
        shim->hooks.settled(shim->hooks.context);
    }
    shim->settling = false;
}

/* -- Events ------------------------------------------------------------------------------------ */

/* When the election timer of a node that should not lead (`stands_last`) has ended, the node waits
 * for another QO_STANDS_LAST_TIMEOUTS election timeouts. It starts an election only if there is
 * still no leader then. */
static bool
defers_election(const struct shim *shim)
{
    const struct raft *raft = shim_raft(shim);
    return shim->stands_last && raft->state == RAFT_FOLLOWER &&
           shim->below->time(shim->below) - raft->election_timer_start <
               raft->follower_state.randomized_election_timeout +
                   (raft_time)QO_STANDS_LAST_TIMEOUTS * raft->election_timeout;
}

static void
tick_passed(struct raft_io *below)
{
    struct shim *shim = below->data;
    raft_time now = shim->below->time(shim->below);
    QO_ASSERT(now >= shim->ticked_ms);
    raft_time step = now - shim->ticked_ms;
    shim->ticked_ms = now;
    if (shim->rules.watch) {
        /* If the process was stopped for an hour, `step` is an hour. This does not show that the
         * disk hangs, so at most two heartbeats count. */
        raft_time most = 2 * (raft_time)shim->heartbeat_ms;
        shim_watch_disk(shim, step < most ? step : most);
    }
    if (!shim_may_not_stand(shim) && !defers_election(shim)) {
        shim_tick(shim);
    }
    shim_settle(shim);
}

static void
message_arrived(struct raft_io *below, struct raft_message *message)
{
    struct shim *shim = below->data;
    shim_receive(shim, message);
    shim_settle(shim);
}

static void
message_sent(struct raft_io_send *below, int status)
{
    shim_settle(shim_finish_send(below, status));
}

static void
entries_stored(struct raft_io_append *below, int status)
{
    shim_settle(shim_finish_append(below, status));
}

static void
snapshot_stored(struct raft_io_snapshot_put *below, int status)
{
    struct shim *shim = below->data;
    struct raft_io_snapshot_put *request = shim->put.request;
    QO_ASSERT(status == 0 && request != NULL);
    shim->put.request = NULL;
    shim_enter(shim);
    shim->put.callback(request, 0);
    shim_leave(shim);
    shim_settle(shim);
}

/* -- The functions of raft_io ------------------------------------------------------------------ */

static int
shim_io_init(struct raft_io *io, raft_id id, const char *address)
{
    (void)io;
    (void)id;
    (void)address;
    return 0; /* `below` is initialized already. */
}

static int
load_below(/* NOLINT(readability-function-size): the shape is raft_io's. */ struct raft_io *io,
           raft_term *term, raft_id *vote, struct raft_snapshot **snapshot, raft_index *start_index,
           struct raft_entry *entries[], size_t *n_entries)
{
    struct shim *shim = shim_of(io);
    struct raft_io *below = shim->below;
    int status = below->load(below, term, vote, snapshot, start_index, entries, n_entries);
    if (status != 0) {
        memcpy(io->errmsg, below->errmsg, sizeof io->errmsg);
        return status;
    }
    shim_members_loaded(shim, *snapshot, *start_index, *entries, *n_entries);
    if (shim->hooks.loaded != NULL) {
        struct shim_loaded loaded = {
            .snapshot_index = *snapshot != NULL ? (*snapshot)->index : 0,
            .snapshot_term = *snapshot != NULL ? (*snapshot)->term : 0,
            .start_index = *start_index,
            .entries = *entries,
            .entries_count = *n_entries,
        };
        shim->hooks.loaded(shim->hooks.context, &loaded);
    }
    return 0;
}

static int
start_below(struct raft_io *io, unsigned msecs, raft_io_tick_cb tick, raft_io_recv_cb recv)
{
    struct shim *shim = shim_of(io);
    shim->tick = tick;
    shim->recv = recv;
    shim->heartbeat_ms = msecs;
    shim_members_start(shim);
    int status = shim->below->start(shim->below, msecs, tick_passed, message_arrived);
    QO_ASSERT(status == 0);
    shim->started_ms = shim->ticked_ms = shim->below->time(shim->below);
    return 0;
}

static int
send_message(struct raft_io *io, struct raft_io_send *request, const struct raft_message *message,
             raft_io_send_cb callback)
{
    shim_send(shim_of(io), request, message, callback, message_sent);
    return 0;
}

static int
append_entries(struct raft_io *io, struct raft_io_append *request,
               const struct raft_entry entries[], unsigned n, raft_io_append_cb callback)
{
    shim_append(shim_of(io), request, entries, n, callback, entries_stored);
    return 0;
}

static int
put_snapshot(struct raft_io *io, unsigned trailing, struct raft_io_snapshot_put *request,
             const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb callback)
{
    struct shim *shim = shim_of(io);
    QO_PRE(shim->put.request == NULL);
    shim->put.request = request;
    shim->put.callback = callback;
    shim->put.waited_ms = 0;
    shim->put.below.data = shim;
    int status = shim->below->snapshot_put(shim->below, trailing, &shim->put.below, snapshot,
                                           snapshot_stored);
    QO_ASSERT(status == 0);
    return 0;
}

/* libraft calls this to get a snapshot for a member that needs entries which the log no longer
 * holds. This function always reports that there is no snapshot. In Quorder, libraft's snapshots do
 * not contain the store's data, so the receiver would acknowledge entries that it does not have.
 * libraft also has faults while a member installs a snapshot: the member can be elected, lose data
 * in a crash, or get the snapshot again and again. So the member fetches a state instead
 * (src/rebuild/). libraft asks again after its timeout. libraft's callback only frees the request,
 * so it is safe to call it at once. */
static int
get_snapshot(struct raft_io *io, struct raft_io_snapshot_get *request,
             raft_io_snapshot_get_cb callback)
{
    (void)io;
    callback(request, NULL, RAFT_NOTFOUND);
    return 0;
}

static raft_time
time_ms(struct raft_io *io)
{
    struct shim *shim = shim_of(io);
    shim_put_back_members(shim);
    return shim->below->time(shim->below);
}

static int
random_between(struct raft_io *io, int min, int max)
{
    struct shim *shim = shim_of(io);
    return shim->below->random(shim->below, min, max);
}

/* Implements async_work: saves the request, which shim_begin_work() starts later. libraft's only
 * such request is to create the checkpoint for a snapshot. That must wait until this node has
 * executed all entries that the snapshot replaces. */
static int
postpone_work(struct raft_io *io, struct raft_io_async_work *request,
              raft_io_async_work_cb callback)
{
    struct shim *shim = shim_of(io);
    QO_PRE(shim->work == NULL);
    shim->work = request;
    shim->work_done = callback;
    return 0;
}

/* -- Interface --------------------------------------------------------------------------------- */

void
shim_begin_work(struct shim *shim)
{
    struct raft_io_async_work *request = shim->work;
    if (request == NULL) {
        return;
    }
    shim->work = NULL;
    shim_enter(shim);
    int status = shim->below->async_work(shim->below, request, shim->work_done);
    QO_ASSERT(status == 0);
    shim_leave(shim);
}

void
shim_init(struct shim *shim, struct raft_io *below, const struct shim_hooks *hooks)
{
    *shim = (struct shim){.below = below, .rules = shim_rules_all, .hooks = *hooks};
    shim->writes_end = &shim->writes_first;
    shim->failed_end = &shim->failed_first;
    below->data = shim;
    shim->io = (struct raft_io){
        .version = 2, /* With async_work. */
        .impl = shim,
        .init = shim_io_init,
        .load = load_below,
        .start = start_below,
        .set_term = shim_set_term,
        .set_vote = shim_set_vote,
        .send = send_message,
        .append = append_entries,
        .truncate = shim_truncate,
        .snapshot_put = put_snapshot,
        .snapshot_get = get_snapshot,
        .time = time_ms,
        .random = random_between,
        .async_work = postpone_work,
    };
}
