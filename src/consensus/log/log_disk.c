/* See log_disk.h. Thread: the loop, and one thread for each lane (queue of requests). */
#include "log/log_disk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include <uv.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "common/clock.h"
#include "common/directory.h"
#include "common/histogram.h"
#include "common/ring.h"
#include "log_aio.h"
#include "log_meta.h"
#include "log_pace.h"

/* A thread, and the rings for its requests and their results. */
struct lane {
    struct log_disk_real *real;
    pthread_t thread;
    struct ring to, from;
    void *to_slots[LOG_IO_MAX], *from_slots[LOG_IO_MAX];
    sem_t count;        /* The number of requests in `to`. */
    struct log_io quit; /* The request that ends the thread. A ring cannot hold NULL. */
};

struct log_disk_real {
    struct log_disk table;
    int directory;
    bool looped;
    atomic_bool buffered; /* The file system does not support O_DIRECT. */
    bool appending;       /* An append is in progress. */
    uint64_t began_ns;    /* When that append was submitted. */
    /* The append that starts at the end of this loop iteration, or NULL. */
    struct log_io *next;
    uv_idle_t turn;          /* Active while `next` waits. */
    bool in_callback;        /* `done` of a request is running. */
    uint32_t thread_appends; /* Appends that must still use the lane's thread instead of `aio`. */
    struct histogram appends;
    struct log_aio *aio; /* NULL if the kernel does not provide it. */
    struct lane lanes[LOG_LANES];
    struct log_pace pace;
    uv_async_t wake;
    void (*closed)(void *context);
    void *closed_context;
};

/* -- Operations -------------------------------------------------------------------------------- */

static int
disk_names(void *context, void (*each)(void *arg, const char *name), void *arg)
{
    struct log_disk_real *real = context;
    /* Syncs first: if a killed process has created files, their names may not be on the disk
     * yet. */
    if (fsync(real->directory) != 0) {
        return errno;
    }
    int fd = openat(real->directory, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *directory = fd < 0 ? NULL : fdopendir(fd);
    if (directory == NULL) {
        int error = errno;
        if (fd >= 0) {
            (void)close(fd);
        }
        return error;
    }
    int error;
    for (const char *name; (name = directory_next(directory, &error)) != NULL;) {
        each(arg, name);
    }
    (void)closedir(directory);
    return error;
}

static bool skips_syncs;

void
log_disk_skip_syncs(void)
{
    skips_syncs = true;
}

/* Opens a file for durable writes, without the page cache if the file system supports that. */
static int
open_file(struct log_disk_real *real, const char *name, int flags)
{
    if (skips_syncs) {
        atomic_store(&real->buffered, true);
        return openat(real->directory, name, flags | O_RDWR | O_CLOEXEC, 0600);
    }
    flags |= O_RDWR | O_DSYNC | O_CLOEXEC;
    int file = openat(real->directory, name, flags | O_DIRECT, 0600);
    if (file < 0 && errno == EINVAL) { /* For example tmpfs of older kernels. */
        file = openat(real->directory, name, flags & ~O_EXCL, 0600);
        if (file >= 0) {
            atomic_store(&real->buffered, true);
        }
    }
    return file;
}

static int
disk_open(void *context, const char *name, int *file_out, uint64_t *size_out)
{
    struct log_disk_real *real = context;
    struct stat status;
    int file = open_file(real, name, 0);
    /* Syncs first: the writes of a killed process may not be on the disk yet, and the log must read
     * only data that would survive a power failure. */
    if (file < 0 || fstat(file, &status) != 0 || fsync(file) != 0) {
        int error = errno;
        if (file >= 0) {
            (void)close(file);
        }
        return error;
    }
    *file_out = file;
    *size_out = (uint64_t)status.st_size;
    return 0;
}

static int
disk_read(void *context, int file, uint64_t offset, uint8_t *data, size_t size)
{
    (void)context;
    while (size > 0) {
        ssize_t got = pread(file, data, size, (off_t)offset);
        if (got < 0 && errno == EINTR) {
            continue;
        }
        if (got <= 0) {
            return got < 0 ? errno : EIO;
        }
        data += got;
        offset += (uint64_t)got;
        size -= (size_t)got;
    }
    return 0;
}

static int
disk_write(void *context, int file, uint64_t offset, const uint8_t *data, size_t size)
{
    (void)context;
    while (size > 0) {
        ssize_t put = pwrite(file, data, size, (off_t)offset);
        if (put < 0 && errno == EINTR) {
            continue;
        }
        if (put <= 0) {
            return put < 0 ? errno : EIO;
        }
        data += put;
        offset += (uint64_t)put;
        size -= (size_t)put;
    }
    return 0;
}

/* Writes in pieces, between which appends get the disk (log_pace.h). */
static int
write_paced(struct log_disk_real *real, int file, uint64_t offset, const uint8_t *data,
            uint64_t size)
{
    int error = 0;
    for (uint64_t at = 0; at < size && error == 0;) {
        struct log_piece piece = log_pace_next(&real->pace, clock_monotonic_us());
        uint64_t bytes = piece.bytes < size - at ? piece.bytes : size - at;
        error = disk_write(real, file, offset + at, data + at, (size_t)bytes);
        at += bytes;
        if (piece.pauses) {
            log_pace_pause(&real->pace);
        }
    }
    return error;
}

static int
fill_with_zeros(struct log_disk_real *real, int file, uint64_t size)
{
    void *memory;
    const uint8_t *zeros = log_blocks_alloc(LOG_PACE_PIECE_MAX, &memory);
    int error = 0;
    log_pace_begin(&real->pace);
    for (uint64_t at = 0; at < size && error == 0; at += LOG_PACE_PIECE_MAX) {
        uint64_t left = size - at;
        error = write_paced(real, file, at, zeros,
                            left < LOG_PACE_PIECE_MAX ? left : LOG_PACE_PIECE_MAX);
    }
    mem_free(memory);
    return error;
}

/* Returns ENOSPC if the disk has no room for `size` bytes. While the disk is full, the log tries to
 * create a segment at every tick. Without this check each attempt would fill the disk to its last
 * byte, and writes of the store (RocksDB) would fail too. */
static int
check_room(const struct log_disk_real *real, uint64_t size)
{
    struct statvfs system;
    if (fstatvfs(real->directory, &system) != 0) {
        return errno;
    }
    bool known = system.f_blocks > 0 && system.f_frsize > 0;
    return known && size / system.f_frsize >= system.f_bavail ? ENOSPC : 0;
}

static int
disk_create(void *context, const char *name, uint64_t size, int *file_out)
{
    struct log_disk_real *real = context;
    int error = check_room(real, size);
    int file = error == 0 ? open_file(real, name, O_CREAT | O_EXCL) : -1;
    if (file < 0) {
        return error == 0 ? errno : error;
    }
    error = fill_with_zeros(real, file, size);
    if (error == 0 && (fsync(file) != 0 || fsync(real->directory) != 0)) {
        error = errno;
    }
    if (error != 0) {
        (void)close(file);
        (void)unlinkat(real->directory, name, 0);
        return error;
    }
    *file_out = file;
    return 0;
}

static int
disk_remove(void *context, const char *name, int file)
{
    struct log_disk_real *real = context;
    (void)close(file);
    if (unlinkat(real->directory, name, 0) != 0 || fsync(real->directory) != 0) {
        return errno;
    }
    return 0;
}

static void
disk_close(void *context, int file)
{
    (void)context;
    (void)close(file);
}

/* -- Lanes ------------------------------------------------------------------------------------- */

static void
run_io(struct log_disk_real *real, struct log_io *io)
{
    switch (io->kind) {
    case LOG_IO_WRITE:
        io->error = io->lane == LOG_LANE_SEGMENTS
                        ? write_paced(real, io->file, io->offset, io->data, io->size)
                        : disk_write(real, io->file, io->offset, io->data, (size_t)io->size);
        break;
    case LOG_IO_CREATE:
        io->error = disk_create(real, io->name, io->size, &io->file);
        break;
    case LOG_IO_REMOVE:
        io->error = disk_remove(real, io->name, io->file);
        break;
    }
}

static void *
run_lane(void *arg)
{
    struct lane *lane = arg;
    for (;;) {
        while (sem_wait(&lane->count) != 0) {
        }
        struct log_io *io = ring_pop(&lane->to);
        QO_ASSERT(io != NULL);
        if (io == &lane->quit) {
            return NULL;
        }
        run_io(lane->real, io);
        bool room = ring_push(&lane->from, io);
        QO_ASSERT(room); /* A lane has at most LOG_IO_MAX requests. */
        ring_fence();
        (void)uv_async_send(&lane->real->wake);
    }
}

static void
submit_to_lane(struct lane *lane, struct log_io *io)
{
    bool room = ring_push(&lane->to, io);
    QO_ASSERT(room);
    (void)sem_post(&lane->count);
}

/* Starts an append with the kernel's asynchronous I/O. Returns false if the thread of the lane must
 * do it instead. After a write that was slow, or that the kernel has rejected, the thread also does
 * the next QO_LOG_THREAD_APPENDS writes. Otherwise the loop might wait for the queue of a busy
 * disk, and would send no heartbeats in that time. */
static bool
append_without_thread(struct log_disk_real *real, struct log_io *io)
{
    if (real->aio == NULL || atomic_load(&real->buffered)) {
        return false;
    }
    if (real->thread_appends > 0) {
        real->thread_appends--;
        return false;
    }
    bool begun = log_aio_write(real->aio, io);
    if (!begun) {
        real->thread_appends = QO_LOG_THREAD_APPENDS;
    }
    return begun;
}

static void
start_append(struct log_disk_real *real, struct log_io *io)
{
    if (!append_without_thread(real, io)) {
        submit_to_lane(&real->lanes[LOG_LANE_APPEND], io);
    }
}

static void
turn_ended(uv_idle_t *turn)
{
    struct log_disk_real *real = turn->data;
    struct log_io *io = real->next;
    (void)uv_idle_stop(turn);
    real->next = NULL;
    start_append(real, io);
}

/* Starting an append takes up to 30 us. To let the leader send the entries to its followers first,
 * an idle handle starts the append at the end of the loop iteration. (While an idle handle is
 * active, the loop does not wait for events.) There is one exception: entries that had to wait for
 * an earlier append have already been sent. So an append that is submitted from the callback of an
 * earlier one starts at once. */
static void
disk_submit(void *context, struct log_io *io)
{
    struct log_disk_real *real = context;
    QO_PRE(real->looped);
    if (io->lane != LOG_LANE_APPEND) {
        submit_to_lane(&real->lanes[io->lane], io);
        return;
    }
    QO_PRE(!real->appending && io->kind == LOG_IO_WRITE);
    real->appending = true;
    real->began_ns = uv_hrtime();
    if (!skips_syncs) { /* Otherwise appends do not wait for the disk. */
        log_pace_appended(&real->pace, io->size, clock_monotonic_us());
    }
    if (real->in_callback) {
        start_append(real, io);
        return;
    }
    real->next = io;
    (void)uv_idle_start(&real->turn, turn_ended);
}

static void
disk_hurry(void *context)
{
    struct log_disk_real *real = context;
    log_pace_hurry(&real->pace);
}

static void
complete_io(struct log_disk_real *real, struct log_io *io)
{
    if (io->lane == LOG_LANE_APPEND) {
        int64_t took_us = (int64_t)((uv_hrtime() - real->began_ns) / 1000);
        real->appending = false;
        histogram_add(&real->appends, &histogram_us, took_us);
        if (took_us > (int64_t)QO_LOG_SLOW_APPEND_MS * 1000) {
            real->thread_appends = QO_LOG_THREAD_APPENDS;
        }
    }
    real->in_callback = true;
    io->done(io);
    real->in_callback = false;
}

static void
aio_done(void *context, struct log_io *io, int error)
{
    struct log_disk_real *real = context;
    if (error == EAGAIN) { /* Possibly only a part was written: the thread writes all of it. */
        submit_to_lane(&real->lanes[io->lane], io);
        return;
    }
    io->error = error;
    complete_io(real, io);
}

static void
complete_lanes(uv_async_t *wake)
{
    struct log_disk_real *real = wake->data;
    ring_fence();
    for (unsigned i = 0; i < LOG_LANES; i++) {
        struct log_io *io;
        while ((io = ring_pop(&real->lanes[i].from)) != NULL) {
            complete_io(real, io);
        }
    }
}

static void
start_lane(struct log_disk_real *real, struct lane *lane)
{
    sigset_t all, before; /* Other threads handle signals, so that none interrupts a write. */
    lane->real = real;
    ring_init(&lane->to, lane->to_slots, LOG_IO_MAX);
    ring_init(&lane->from, lane->from_slots, LOG_IO_MAX);
    (void)sem_init(&lane->count, 0, 0);
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    int error = pthread_create(&lane->thread, NULL, run_lane, lane);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (error != 0) {
        qo_fatal(FATAL_MEMORY, "cannot start a thread for the log");
    }
}

/* -- Opening and closing ----------------------------------------------------------------------- */

struct log_disk_real *
log_disk_open(const char *directory, struct uv_loop_s *loop)
{
    int fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return NULL;
    }
    struct log_disk_real *real = mem_zalloc(sizeof *real);
    real->directory = fd;
    real->table = (struct log_disk){
        .context = real,
        .names = disk_names,
        .open = disk_open,
        .create = disk_create,
        .read = disk_read,
        .write = disk_write,
        .remove = disk_remove,
        .close = disk_close,
        .submit = disk_submit,
        .hurry = disk_hurry,
    };
    log_pace_init(&real->pace);
    if (loop != NULL) {
        real->looped = true;
        int status = uv_async_init(loop, &real->wake, complete_lanes);
        QO_ASSERT(status == 0);
        real->wake.data = real;
        (void)uv_idle_init(loop, &real->turn); /* Cannot fail. */
        real->turn.data = real;
        real->aio = log_aio_open(loop, aio_done, real);
        for (unsigned i = 0; i < LOG_LANES; i++) {
            start_lane(real, &real->lanes[i]);
        }
    }
    return real;
}

const struct log_disk *
log_disk_table(const struct log_disk_real *real)
{
    return &real->table;
}

const struct histogram *
log_disk_appends(const struct log_disk_real *real)
{
    return &real->appends;
}

static void
free_disk(struct log_disk_real *real)
{
    (void)close(real->directory);
    if (real->closed != NULL) {
        real->closed(real->closed_context);
    }
    log_pace_free(&real->pace);
    mem_free(real);
}

static void
turn_closed(uv_handle_t *handle)
{
    free_disk(handle->data);
}

static void
wake_closed(uv_handle_t *handle)
{
    struct log_disk_real *real = handle->data;
    uv_close((uv_handle_t *)&real->turn, turn_closed);
}

void
log_disk_close(struct log_disk_real *real, void (*closed)(void *context), void *context)
{
    real->closed = closed;
    real->closed_context = context;
    if (!real->looped) {
        free_disk(real);
        return;
    }
    if (real->aio != NULL) {
        log_aio_close(real->aio);
    }
    log_pace_hurry(&real->pace);
    for (unsigned i = 0; i < LOG_LANES; i++) {
        struct lane *lane = &real->lanes[i];
        submit_to_lane(lane, &lane->quit);
        (void)pthread_join(lane->thread, NULL);
        (void)sem_destroy(&lane->count);
    }
    (void)uv_idle_stop(&real->turn);
    uv_close((uv_handle_t *)&real->wake, wake_closed);
}
