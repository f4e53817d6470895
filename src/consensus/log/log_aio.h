/*
 * log_aio: writes to the log's files with the kernel's asynchronous I/O (libaio), one write at a
 * time.
 *
 * A write starts inside log_aio_write() and ends with a callback on the loop, so no thread has to
 * be woken for it. The kernel rejects a write that would block, for example because pages of the
 * file are in the cache. Then the log's append thread (log_disk.h) must do the write instead. On
 * XFS, updating the file's timestamp may block, so 97 of 100 writes need that thread (measured on
 * Linux 6.18, with or without `lazytime`).
 *
 * Two cases still block the loop: a full queue of a very busy device, and a frozen file system
 * (fsfreeze, some backup programs). In the second case another member leads until the file system
 * is thawed. Files must be opened with O_DIRECT and O_DSYNC. Otherwise the kernel would block the
 * call until it has written the data, or report success before the data is durable.
 *
 * Thread: the loop. Memory: a struct log_io is borrowed from the caller until its write is done.
 */
#ifndef CONSENSUS_LOG_LOG_AIO_H
#define CONSENSUS_LOG_LOG_AIO_H

#include <stdbool.h>

#include "log/log_disk.h"

struct log_aio;

/* `done` is called for each write that was started, never inside log_aio_write(), with 0 or an
 * errno. EAGAIN means that a thread must repeat the write. Returns NULL if the kernel provides no
 * asynchronous I/O: a container may have disabled it, or the sysctl fs.aio-max-nr or the limit of
 * open files may have been reached. */
struct log_aio *log_aio_open(struct uv_loop_s *loop,
                             void (*done)(void *context, struct log_io *io, int error),
                             void *context);

/* Returns false, and starts nothing, if the write would block or another one is in progress. */
bool log_aio_write(struct log_aio *aio, struct log_io *io);

/* Waits for the write in progress, without calling `done`. The loop must run once more to free the
 * memory. */
void log_aio_close(struct log_aio *aio);

#endif
