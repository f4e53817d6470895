/*
 * failing_writes: a preloaded library that lets a test simulate a failing disk of one node.
 * Thread: any.
 *
 * DIR is the argument after `--data` on the node's command line. While the file DIR.fails exists,
 * writing to a file in DIR, allocating space for it or syncing it fails. The content of DIR.fails
 * selects the error. With "EIO", all these calls fail. With "ENOSPC", all except syncs fail. With
 * "EIO-sync", only syncs fail, with EIO. Reads work. For the kernel's asynchronous I/O, the result
 * of each write is replaced by the error.
 *
 * With "STALL", the calls do not fail, but block until the file is removed. Asynchronous writes are
 * rejected meanwhile, as the kernel does with a write that would block.
 */
#include <errno.h>
#include <fcntl.h>
#include <libaio.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/types.h>
#include <sys/uio.h>
#include <unistd.h>

#include "preload.h"

enum { PATH_BYTES = 1024, LINE_BYTES = 16384, STALL_POLL_US = 20000 };

static char directory[PATH_BYTES]; /* Empty if the process is not a node. */
static char control[PATH_BYTES + 16];

typedef ssize_t (*read_fn)(int, void *, size_t);
typedef ssize_t (*write_fn)(int, const void *, size_t);
typedef ssize_t (*pwrite_fn)(int, const void *, size_t, off_t);
typedef ssize_t (*writev_fn)(int, const struct iovec *, int);
typedef ssize_t (*pwritev_fn)(int, const struct iovec *, int, off_t);
typedef int (*fd_fn)(int);
typedef int (*range_fn)(int, off_t, off_t);
typedef int (*fallocate_fn)(int, int, off_t, off_t);
typedef int (*submit_fn)(io_context_t, long, struct iocb **);
typedef int (*getevents_fn)(io_context_t, long, long, struct io_event *, struct timespec *);

static bool
is_in_directory(int fd)
{
    char link[64], path[PATH_BYTES];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t size = readlink(link, path, sizeof path - 1);
    size_t prefix = strlen(directory);
    return size > (ssize_t)prefix && memcmp(path, directory, prefix) == 0 && path[prefix] == '/';
}

struct fault {
    char how[16]; /* Empty if there is none. */
};

static struct fault
read_fault(int fd)
{
    struct fault fault = {""};
    if (directory[0] == '\0' || access(control, F_OK) != 0 || !is_in_directory(fd)) {
        return fault;
    }
    int file = open(control, O_RDONLY | O_CLOEXEC);
    if (file >= 0) {
        if (REAL(read_fn, read)(file, fault.how, sizeof fault.how - 1) < 0) {
            fault.how[0] = '\0';
        }
        (void)REAL(fd_fn, close)(file);
    }
    return fault;
}

static bool
stalls(int fd)
{
    return strcmp(read_fault(fd).how, "STALL") == 0;
}

/* Returns the errno for this call, or 0 if it must not fail. */
static int
find_error(int fd, bool sync)
{
    const struct fault fault = read_fault(fd);
    if (strcmp(fault.how, "ENOSPC") == 0) {
        return sync ? 0 : ENOSPC;
    }
    return strcmp(fault.how, "EIO") == 0 || (sync && strcmp(fault.how, "EIO-sync") == 0) ? EIO : 0;
}

/* Like find_error(), for a call that may block. */
static int
failure(int fd, bool sync)
{
    while (stalls(fd)) {
        (void)usleep(STALL_POLL_US);
    }
    return find_error(fd, sync);
}

/* If the test has requested a failure, sets errno and makes the enclosing function return -1.
 * Otherwise that function returns the result of `call`, the real function of the C library. */
#define OR_FAIL(fd, sync, call)                                                                    \
    int error = failure(fd, sync);                                                                 \
    if (error != 0) {                                                                              \
        errno = error;                                                                             \
        return -1;                                                                                 \
    }                                                                                              \
    return call

ssize_t
write(int fd, const void *data, size_t size)
{
    OR_FAIL(fd, false, REAL(write_fn, write)(fd, data, size));
}

ssize_t
pwrite(int fd, const void *data, size_t size, off_t offset)
{
    OR_FAIL(fd, false, REAL(pwrite_fn, pwrite)(fd, data, size, offset));
}

ssize_t
pwrite64(int fd, const void *data, size_t size, off_t offset)
{
    OR_FAIL(fd, false, REAL(pwrite_fn, pwrite64)(fd, data, size, offset));
}

ssize_t
writev(int fd, const struct iovec *parts, int count)
{
    OR_FAIL(fd, false, REAL(writev_fn, writev)(fd, parts, count));
}

ssize_t
pwritev(int fd, const struct iovec *parts, int count, off_t offset)
{
    OR_FAIL(fd, false, REAL(pwritev_fn, pwritev)(fd, parts, count, offset));
}

ssize_t
pwritev64(int fd, const struct iovec *parts, int count, off_t offset)
{
    OR_FAIL(fd, false, REAL(pwritev_fn, pwritev64)(fd, parts, count, offset));
}

int
fsync(int fd)
{
    OR_FAIL(fd, true, REAL(fd_fn, fsync)(fd));
}

int
fdatasync(int fd)
{
    OR_FAIL(fd, true, REAL(fd_fn, fdatasync)(fd));
}

int
fallocate(int fd, int mode, off_t offset, off_t size)
{
    OR_FAIL(fd, false, REAL(fallocate_fn, fallocate)(fd, mode, offset, size));
}

int
fallocate64(int fd, int mode, off_t offset, off_t size)
{
    OR_FAIL(fd, false, REAL(fallocate_fn, fallocate64)(fd, mode, offset, size));
}

/* The next two functions return the error instead of setting errno. */
int
posix_fallocate(int fd, off_t offset, off_t size)
{
    int error = failure(fd, false);
    return error != 0 ? error : REAL(range_fn, posix_fallocate)(fd, offset, size);
}

int
posix_fallocate64(int fd, off_t offset, off_t size)
{
    int error = failure(fd, false);
    return error != 0 ? error : REAL(range_fn, posix_fallocate64)(fd, offset, size);
}

int
io_submit(io_context_t context, long count, struct iocb *requests[])
{
    return count > 0 && stalls(requests[0]->aio_fildes)
               ? -EAGAIN
               : REAL(submit_fn, io_submit)(context, count, requests);
}

int
io_getevents(io_context_t context, long least, long most, struct io_event *events,
             struct timespec *wait)
{
    int got = REAL(getevents_fn, io_getevents)(context, least, most, events, wait);
    for (int i = 0; i < got; i++) {
        int error = find_error(events[i].obj->aio_fildes, false);
        if (error != 0) {
            events[i].res = (unsigned long)-(long)error;
        }
    }
    return got;
}

__attribute__((constructor)) static void
begin(void)
{
    static char line[LINE_BYTES];
    int fd = open("/proc/self/cmdline", O_RDONLY | O_CLOEXEC);
    ssize_t size = fd < 0 ? -1 : REAL(read_fn, read)(fd, line, sizeof line - 1);
    if (fd >= 0) {
        (void)REAL(fd_fn, close)(fd);
    }
    for (ssize_t at = 0; at < size; at += (ssize_t)strlen(line + at) + 1) {
        if (strcmp(line + at, "--data") == 0 && at + 7 < size && line[at + 7] == '/') {
            snprintf(directory, sizeof directory, "%s", line + at + 7);
            snprintf(control, sizeof control, "%s.fails", directory);
        }
    }
}
