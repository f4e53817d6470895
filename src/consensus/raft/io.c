/* See io.h. Thread: the loop, except for run_raft_work(), which runs on a background thread (see
 * `work` in struct host). */
#include "io.h"

#include <stdio.h>
#include <string.h>

#include "io_manifest.h"

struct append;

struct io {
    struct raft_io raft;
    struct log *log;
    struct io_options options;
    raft_io_tick_cb tick; /* libraft's callbacks. */
    raft_io_recv_cb recv;
    struct append *appends_first, **appends_end; /* Unfinished, oldest first. */
    struct {
        struct log_publish below;
        struct raft_io_snapshot_put *request; /* NULL if there is none. */
        raft_io_snapshot_put_cb callback;
    } put;
};

static struct io *
io_of(struct raft_io *raft)
{
    return raft->impl;
}

static int
reject_log(struct raft_io *raft, const char *text)
{
    (void)snprintf(raft->errmsg, sizeof raft->errmsg, "%s", text);
    return RAFT_CORRUPT;
}

/* -- Loading ----------------------------------------------------------------------------------- */

/* libraft takes over the entry's memory block, and later frees it with mem_free() (process.c). Each
 * entry has a separate block. If entries shared one, libraft would search its whole log for other
 * users of the block whenever it frees an entry. */
static bool
load_entry(struct log *log, size_t at, struct raft_entry *to)
{
    const struct log_entry *from = &log_loaded(log)->entries[at];
    if (from->type < RAFT_COMMAND || from->type > RAFT_CHANGE) {
        return false;
    }
    *to = (struct raft_entry){.term = from->term, .type = from->type};
    to->buf = (struct raft_buffer){log_take_loaded(log, at), from->data.size};
    return true;
}

static int
load_log(/* NOLINT(readability-function-size): the shape is raft_io's. */ struct raft_io *raft,
         raft_term *term, raft_id *vote, struct raft_snapshot **snapshot, raft_index *start_index,
         struct raft_entry *entries[], size_t *n_entries)
{
    struct io *io = io_of(raft);
    const struct log_loaded *loaded = log_loaded(io->log);
    QO_PRE(loaded->first_index != 0); /* The log is loaded only once. */
    *term = loaded->term;
    *vote = loaded->vote;
    *snapshot = NULL;
    *start_index = loaded->first_index;
    *n_entries = loaded->count;
    *entries = loaded->count == 0 ? NULL : raft_malloc(loaded->count * sizeof **entries);
    for (size_t i = 0; i < loaded->count; i++) {
        if (!load_entry(io->log, i, &(*entries)[i])) {
            return reject_log(raft, "an entry of the log has an unknown type");
        }
    }
    if (loaded->snapshot_index != 0) {
        *snapshot =
            io_manifest_decode(loaded->manifest, loaded->snapshot_index, loaded->snapshot_term);
        if (*snapshot == NULL) {
            return reject_log(raft, "the log's manifest names no members");
        }
    }
    log_forget_loaded(io->log);
    return 0;
}

/* -- Running ----------------------------------------------------------------------------------- */

static void
tick_log(void *owner)
{
    struct io *io = owner;
    log_tick(io->log);
    io->tick(&io->raft);
}

void
io_received(struct io *io, struct raft_message *message)
{
    const struct host *host = io->options.host;
    QO_PRE(io->recv != NULL);
    host->freshen(host->context); /* libraft compares election timers with this time. */
    io->recv(&io->raft, message);
}

static int
start_ticks(struct raft_io *raft, unsigned msecs, raft_io_tick_cb tick, raft_io_recv_cb recv)
{
    struct io *io = io_of(raft);
    const struct host *host = io->options.host;
    QO_PRE(io->tick == NULL && msecs > 0);
    io->tick = tick;
    io->recv = recv;
    host->freshen(host->context); /* Loading may have taken longer than an election timeout. */
    host->tick(host->context, msecs, tick_log, io);
    return 0;
}

static int
send_by_transport(struct raft_io *raft, struct raft_io_send *request,
                  const struct raft_message *message, raft_io_send_cb callback)
{
    const struct transport *transport = io_of(raft)->options.transport;
    return transport->send(transport->context, request, message, callback);
}

static raft_time
host_time_ms(struct raft_io *raft)
{
    const struct host *host = io_of(raft)->options.host;
    return host->now_ms(host->context);
}

static int
host_random(struct raft_io *raft, int min, int max)
{
    const struct host *host = io_of(raft)->options.host;
    return host->chance(host->context, min, max);
}

struct work {
    struct host_work below;
    struct raft_io_async_work *request;
    raft_io_async_work_cb callback;
    int status;
};

static void
run_raft_work(struct host_work *below)
{
    struct work *work = below->owner;
    work->status = work->request->work(work->request);
}

static void
raft_work_done(struct host_work *below)
{
    struct work work = *(struct work *)below->owner;
    mem_free(below->owner);
    work.callback(work.request, work.status);
}

static int
run_on_host(struct raft_io *raft, struct raft_io_async_work *request,
            raft_io_async_work_cb callback)
{
    const struct host *host = io_of(raft)->options.host;
    struct work *work = mem_zalloc(sizeof *work);
    work->request = request;
    work->callback = callback;
    work->below = (struct host_work){.run = run_raft_work, .done = raft_work_done, .owner = work};
    host->work(host->context, &work->below);
    return 0;
}

/* -- The log ----------------------------------------------------------------------------------- */

/* set_term() and set_vote() block until the disk has stored the value, and then refresh the cached
 * time that libraft sees. libraft starts an election timeout after these calls. If that timeout
 * were measured from before the write, a candidate with a slow disk would have no time left to
 * receive votes. */
static int
set_term(struct raft_io *raft, raft_term term)
{
    const struct host *host = io_of(raft)->options.host;
    log_set_term(io_of(raft)->log, term);
    host->freshen(host->context);
    return 0;
}

static int
set_vote(struct raft_io *raft, raft_id vote)
{
    const struct host *host = io_of(raft)->options.host;
    log_set_vote(io_of(raft)->log, vote);
    host->freshen(host->context);
    return 0;
}

/* A request of libraft to append entries, with the entries in the form that the log needs. This
 * struct is allocated separately, because libraft may free `request` in the callback. */
struct append {
    struct log_append below;
    struct io *io;
    struct append *next;
    struct raft_io_append *request;
    raft_io_append_cb callback;
    struct log_entry entries[];
};

static void
finish_append(struct log_append *below)
{
    struct append *append = below->owner;
    struct io *io = append->io;
    struct raft_io_append *request = append->request;
    raft_io_append_cb callback = append->callback;
    QO_ASSERT(append == io->appends_first); /* libraft relies on this order. */
    io->appends_first = append->next;
    if (append->next == NULL) {
        io->appends_end = &io->appends_first;
    }
    mem_free(append);
    callback(request, 0);
}

static void
convert_entry(const struct raft_entry *from, struct log_entry *to)
{
    QO_PRE(from->type >= RAFT_COMMAND && from->type <= RAFT_CHANGE);
    *to = (struct log_entry){
        .term = from->term,
        .type = (uint8_t)from->type,
        .data = bytes_make(from->buf.base, from->buf.len),
    };
}

static int
append_to_log(struct raft_io *raft, struct raft_io_append *request,
              const struct raft_entry entries[], unsigned n, raft_io_append_cb callback)
{
    struct io *io = io_of(raft);
    QO_PRE(n > 0);
    struct append *append = mem_alloc(sizeof *append + n * sizeof append->entries[0]);
    *append = (struct append){.io = io, .request = request, .callback = callback};
    append->below.owner = append;
    *io->appends_end = append;
    io->appends_end = &append->next;
    for (unsigned i = 0; i < n; i++) {
        convert_entry(&entries[i], &append->entries[i]);
    }
    log_append(io->log, &append->below, append->entries, n, finish_append);
    return 0;
}

static int
truncate_log(struct raft_io *raft, raft_index index)
{
    log_truncate(io_of(raft)->log, index);
    return 0;
}

/* -- Creating and recovering a log ------------------------------------------------------------- */

static bool
fail_with(struct log_failure *failure_out, enum fatal_reason reason, const char *text)
{
    failure_out->reason = reason;
    (void)snprintf(failure_out->text, sizeof failure_out->text, "%s", text);
    failure_out->fault_size = strlen(failure_out->text);
    return false;
}

static bool
append_configuration(struct log *log, const struct raft_configuration *configuration, uint64_t term)
{
    struct raft_buffer buffer;
    int status = raft_configuration_encode(configuration, &buffer);
    QO_ASSERT(status == 0);
    struct log_entry entry = {
        .term = term, .type = RAFT_CHANGE, .data = bytes_make(buffer.base, buffer.len)};
    bool written = log_append_now(log, &entry);
    raft_free(buffer.base);
    return written;
}

bool
io_create(const struct log_disk *disk, const struct log_shape *shape,
          const struct raft_configuration *first, struct log_failure *failure_out)
{
    struct log_options options = {.disk = disk};
    if (!log_create(disk, shape, failure_out)) {
        return false;
    }
    struct log *log = log_open(&options, failure_out);
    if (log == NULL) {
        return false;
    }
    bool written = append_configuration(log, first, 1);
    log_free(log);
    return written ||
           fail_with(failure_out, FATAL_STORAGE, "cannot write the first entry of the log");
}

bool
io_recover(struct log *log, uint64_t kept_index, const struct raft_configuration *members)
{
    const struct log_loaded *loaded = log_loaded(log);
    log_truncate(log, kept_index + 1);
    /* The configuration gets the term of the last entry. libraft's own raft_uv backend writes term
     * 1 here. That would be wrong: Raft compares logs by the term of their last entry, so the log
     * of a member that was not recovered would count as newer than this one. */
    uint64_t term = kept_index > loaded->snapshot_index
                        ? loaded->entries[kept_index - loaded->first_index].term
                        : loaded->snapshot_term;
    return append_configuration(log, members, term);
}

/* -- Snapshots --------------------------------------------------------------------------------- */

static void
snapshot_published(struct log_publish *below)
{
    struct io *io = below->owner;
    struct raft_io_snapshot_put *request = io->put.request;
    QO_ASSERT(request != NULL);
    io->put.request = NULL;
    io->put.callback(request, 0);
}

static int
snapshot_put(struct raft_io *raft, unsigned trailing, struct raft_io_snapshot_put *request,
             const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb callback)
{
    struct io *io = io_of(raft);
    struct buf manifest = {0};
    /* libraft would pass a `trailing` of 0 to discard the whole log, which is not supported. */
    QO_PRE(io->put.request == NULL && trailing > 0);
    io->put.request = request;
    io->put.callback = callback;
    io->put.below.owner = io;
    io_manifest_encode(snapshot, &manifest);
    uint64_t removable_to = snapshot->index > trailing ? snapshot->index - trailing : 0;
    log_publish(io->log, &io->put.below, snapshot->index, snapshot->term, removable_to,
                buf_bytes(&manifest), snapshot_published);
    buf_free(&manifest);
    return 0;
}

/* -- Opening ----------------------------------------------------------------------------------- */

static bool
belongs_to_node(const struct log *log, uint64_t salt, struct log_failure *failure_out)
{
    const struct log_loaded *loaded = log_loaded(log);
    if (loaded->salt != salt) {
        return fail_with(
            failure_out, FATAL_DIRECTORY,
            "the log was created for another node. The files of a log must not be copied: "
            "replace this member");
    }
    return loaded->snapshot_index != 0 || loaded->count != 0 ||
           fail_with(
               failure_out, FATAL_DIRECTORY,
               "the log is empty, without even the first configuration: it was not created "
               "completely. Replace this member: an empty disk must not vote under its old id");
}

struct io *
io_open(const struct io_options *options, struct log_failure *failure_out)
{
    struct log *log = log_open(&options->log, failure_out);
    if (log == NULL) {
        return NULL;
    }
    if (!belongs_to_node(log, options->salt, failure_out)) {
        log_free(log);
        return NULL;
    }
    struct io *io = mem_zalloc(sizeof *io);
    io->log = log;
    io->options = *options;
    io->appends_end = &io->appends_first;
    io->raft = (struct raft_io){
        .version = 2,
        .impl = io,
        .load = load_log,
        .start = start_ticks,
        .set_term = set_term,
        .set_vote = set_vote,
        .send = send_by_transport,
        .append = append_to_log,
        .truncate = truncate_log,
        .snapshot_put = snapshot_put,
        .time = host_time_ms,
        .random = host_random,
        .async_work = run_on_host,
    };
    return io;
}

struct log *
io_log(const struct io *io)
{
    return io->log;
}

struct raft_io *
io_raft(struct io *io)
{
    return &io->raft;
}

void
io_free(struct io *io)
{
    while (io->appends_first != NULL) {
        struct append *next = io->appends_first->next;
        mem_free(io->appends_first);
        io->appends_first = next;
    }
    log_free(io->log);
    mem_free(io);
}
