/* Starts writes to the log with Linux's asynchronous I/O. A write that would block is left to a
 * thread. See log_aio.h. Thread: the loop. */
#include "log_aio.h"

#include <errno.h>
#include <libaio.h>
#include <sys/eventfd.h>
#include <sys/uio.h>
#include <unistd.h>
#include <uv.h>

#include "common/assert.h"
#include "common/bytes.h"

struct log_aio {
    io_context_t kernel;
    int event; /* An eventfd that the kernel increments for each finished write. */
    uv_poll_t poll;
    struct iocb request;
    struct log_io *io; /* The write whose `done` was not called yet, or NULL. */
    bool finished;
    int error; /* Valid if `finished`. */
    void (*done)(void *context, struct log_io *io, int error);
    void *context;
};

/* Returns the errno of a finished write, or 0. EAGAIN means that a thread must repeat the write. A
 * short write is reported as EAGAIN too. So are EOPNOTSUPP and EINVAL, because some file systems
 * (ext4 with data=journal) accept O_DIRECT but cannot write without blocking. If the write is
 * really invalid, the thread will get the same error. */
static int
error_of(const struct log_io *io, long result)
{
    bool short_write = result >= 0 && (uint64_t)result != io->size;
    bool needs_thread = short_write || result == -EOPNOTSUPP || result == -EINVAL;
    return needs_thread ? EAGAIN : result < 0 ? (int)-result : 0;
}

/* Returns whether the write is finished. While the write is in progress, this needs no system
 * call, because libaio sees in shared memory that the kernel has reported nothing. */
static bool
is_finished(struct log_aio *aio)
{
    struct io_event event;
    struct timespec at_once = {0};
    if (!aio->finished && io_getevents(aio->kernel, 0, 1, &event, &at_once) == 1) {
        aio->finished = true;
        aio->error = error_of(aio->io, (long)event.res);
    }
    return aio->finished;
}

static void
event_readable(uv_poll_t *poll, int status, int events)
{
    struct log_aio *aio = poll->data;
    uint64_t count;
    (void)events;
    QO_ASSERT(status == 0);
    ssize_t got = read(aio->event, &count, sizeof count); /* Resets the eventfd. */
    (void)got;
    /* log_aio_write() may have noticed the end of the write already. */
    if (aio->io != NULL && is_finished(aio)) {
        struct log_io *io = aio->io;
        aio->io = NULL;
        aio->finished = false;
        aio->done(aio->context, io, aio->error);
    }
}

struct log_aio *
log_aio_open(struct uv_loop_s *loop, void (*done)(void *context, struct log_io *io, int error),
             void *context)
{
    io_context_t kernel = NULL;
    if (io_setup(1, &kernel) != 0) {
        return NULL;
    }
    int event = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    if (event < 0) {
        (void)io_destroy(kernel);
        return NULL;
    }
    struct log_aio *aio = mem_zalloc(sizeof *aio);
    aio->kernel = kernel;
    aio->done = done;
    aio->context = context;
    aio->event = event;
    int status = uv_poll_init(loop, &aio->poll, aio->event);
    QO_ASSERT(status == 0);
    aio->poll.data = aio;
    status = uv_poll_start(&aio->poll, UV_READABLE, event_readable);
    QO_ASSERT(status == 0);
    return aio;
}

bool
log_aio_write(struct log_aio *aio, struct log_io *io)
{
    QO_PRE(io->kind == LOG_IO_WRITE);
    if (aio->io != NULL) {
        return false;
    }
    union {
        const uint8_t *borrowed;
        void *parameter; /* libaio takes a pointer without const, but a write only reads. */
    } data = {.borrowed = io->data};
    struct iocb *request = &aio->request;
    io_prep_pwrite(request, io->file, data.parameter, (size_t)io->size, (long long)io->offset);
    io_set_eventfd(request, aio->event);
    request->aio_rw_flags = RWF_NOWAIT;
    if (io_submit(aio->kernel, 1, &request) != 1) {
        return false;
    }
    aio->io = io;
    /* If the write would block, the kernel reports it at once. In that case, returning false lets
     * the caller pass the write to the thread without delay. */
    if (is_finished(aio) && aio->error == EAGAIN) {
        aio->io = NULL;
        aio->finished = false;
        return false;
    }
    return true;
}

static void
poll_closed(uv_handle_t *handle)
{
    struct log_aio *aio = handle->data;
    (void)close(aio->event);
    mem_free(aio);
}

void
log_aio_close(struct log_aio *aio)
{
    (void)io_destroy(aio->kernel); /* Waits for the write in progress. */
    aio->io = NULL;
    uv_close((uv_handle_t *)&aio->poll, poll_closed);
}
