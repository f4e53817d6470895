/*
 * lost_writes: a preloaded library that makes a killed process lose its unsynced writes. Thread:
 * any; a lock protects the journal.
 *
 * SIGKILL does not test fsync, because the page cache survives. This library simulates the loss of
 * the cache, as in a power cut. The data directory is the argument after `--data` on the command
 * line. Before each write to a file in it, the library records the write and the bytes that it
 * overwrites in a journal (DIR.unsynced). fsync, fdatasync and O_DSYNC make writes durable. The
 * journal survives the kill. At the next start, before main(), all writes that are not durable are
 * reverted: files shrink to their synced length, and overwritten bytes are restored.
 *
 * While the process runs, its files are the real ones, so reads, mmap and file sizes work as usual.
 * The process can be killed at any time.
 *
 * A power cut can do more damage than this library. It can undo the creation, renaming or removal
 * of a file whose directory was not synced, and undo a truncation or an allocation. It can keep an
 * unsynced write but lose an earlier one, whereas this library loses all unsynced writes. It can
 * also tear a write that is in progress.
 *
 * Writes to a file opened with O_DSYNC, like the Raft log, are durable when they return. The
 * library makes the kernel's asynchronous I/O unavailable, as it is in some containers, so a node
 * falls back to writing its log from threads. The library does not see writes through stdio (fopen)
 * and mmap, which nodes do not use.
 *
 * QO_LOST_DELAY_US is the maximum random delay before a write to an O_DSYNC file. The delay makes
 * it likely that a process is killed between the start of a write and its completion. Then the
 * write never happens. At the next start, the library reports the total size of these writes. In a
 * node, they are writes to the Raft log. While the file DIR.held exists, no write to an O_DSYNC
 * file begins, so a kill loses all of them.
 */
#undef _FORTIFY_SOURCE /* It makes libc's headers define functions that this file replaces. */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#include "lost_writes.h"
#include "preload.h"

enum { FD_MAX = 65536 };

static struct {
    bool active;
    char directory[PATH_BYTES];
    size_t directory_size;
    int journal;
    uint64_t number;
    uint64_t delay_us;
    char held[PATH_BYTES + 16]; /* The path of DIR.held. */
    _Atomic uint64_t chance;
    pthread_mutex_t lock;
    /* For each descriptor that can write to a file in the data directory, the file's path relative
     * to that directory. NULL for all other descriptors. */
    char *_Atomic paths[FD_MAX];
    bool durable[FD_MAX]; /* Whether the descriptor was opened with O_DSYNC or O_SYNC. */
} lost = {.lock = PTHREAD_MUTEX_INITIALIZER, .journal = -1};

typedef int (*open_fn)(const char *, int, ...);
typedef int (*openat_fn)(int, const char *, int, ...);
typedef ssize_t (*write_fn)(int, const void *, size_t);
typedef ssize_t (*pwrite_fn)(int, const void *, size_t, off_t);
typedef ssize_t (*writev_fn)(int, const struct iovec *, int);
typedef ssize_t (*pwritev_fn)(int, const struct iovec *, int, off_t);
typedef int (*fd_fn)(int);
typedef int (*size_fn)(int, off_t);
typedef int (*range_fn)(int, off_t, off_t);
typedef int (*fallocate_fn)(int, int, off_t, off_t);
typedef int (*path_fn)(const char *);
typedef int (*paths_fn)(const char *, const char *);
typedef int (*unlinkat_fn)(int, const char *, int);
typedef long (*syscall_fn)(long, ...);

void
lost_die(const char *what)
{
    fprintf(stderr, "lost_writes: %s: %s\n", what, strerror(errno));
    abort();
}

int io_setup(int count, void *context);

/* Replaces io_setup() of libaio, which returns a negative errno. It always fails, because this
 * library could not record asynchronous writes. */
int
io_setup(int count, void *context)
{
    (void)count;
    (void)context;
    return -ENOSYS;
}

/* -- The journal ----------------------------------------------------------------------------- */

/* Appends an entry and its data. Returns the number of the entry. */
static uint64_t
note(struct lost_entry *entry, const void *follows)
{
    struct iovec parts[2] = {{entry, sizeof *entry}, {NULL, entry->bytes}};
    memcpy(&parts[1].iov_base, &follows, sizeof follows);
    pthread_mutex_lock(&lost.lock);
    entry->number = ++lost.number;
    ssize_t written = REAL(writev_fn, writev)(lost.journal, parts, 2);
    pthread_mutex_unlock(&lost.lock);
    if (written != (ssize_t)(sizeof *entry + entry->bytes)) {
        lost_die("journal");
    }
    return entry->number;
}

static uint64_t
last_number(void)
{
    pthread_mutex_lock(&lost.lock);
    uint64_t number = lost.number;
    pthread_mutex_unlock(&lost.lock);
    return number;
}

static void
entry_init(struct lost_entry *entry, char kind, const char *path)
{
    memset(entry, 0, sizeof *entry);
    entry->kind = kind;
    if (strlen(path) >= sizeof entry->path) {
        errno = ENAMETOOLONG;
        lost_die(path);
    }
    strcpy(entry->path, path); /* NOLINT: its length was just checked. */
}

/* Returns the part of `path` after the data directory, or NULL if it is not in this directory. */
static const char *
below(const char *path)
{
    if (!lost.active || strncmp(path, lost.directory, lost.directory_size) != 0 ||
        path[lost.directory_size] != '/') {
        return NULL;
    }
    path += lost.directory_size;
    while (*path == '/') {
        path++;
    }
    return path;
}

static char *
path_of(int fd)
{
    return lost.active && fd >= 0 && fd < FD_MAX ? atomic_load(&lost.paths[fd]) : NULL;
}

static int
open_plain(const char *path, int flags, mode_t mode)
{
    return REAL(open_fn, open64)(path, flags, mode);
}

/* Records a write of `length` bytes at `offset` before it happens. If `offset` is -1, the write is
 * at the position of the descriptor. */
static void
note_write(int fd, off_t offset, size_t length)
{
    char *path = path_of(fd);
    struct stat st;
    if (path == NULL || lost.durable[fd] || length == 0) {
        return;
    }
    if (fstat(fd, &st) != 0) {
        lost_die("fstat");
    }
    if (offset < 0) {
        bool appends = (fcntl(fd, F_GETFL) & O_APPEND) != 0;
        offset = appends ? st.st_size : lseek(fd, 0, SEEK_CUR);
    }
    struct lost_entry entry;
    entry_init(&entry, WRITTEN, path);
    entry.offset = (uint64_t)offset;
    entry.length = length;
    entry.size_before = (uint64_t)st.st_size;
    void *old = NULL;
    if (offset < st.st_size) {
        char full[PATH_BYTES + 256];
        snprintf(full, sizeof full, "%s/%s", lost.directory, path);
        uint64_t room = (uint64_t)(st.st_size - offset);
        entry.bytes = room < length ? room : length;
        old = malloc(entry.bytes);
        int reads = open_plain(full, O_RDONLY | O_CLOEXEC, 0);
        if (old == NULL || reads < 0 ||
            pread(reads, old, entry.bytes, offset) != (ssize_t)entry.bytes) {
            lost_die(full);
        }
        REAL(fd_fn, close)(reads);
    }
    note(&entry, old);
    free(old);
}

/* -- Descriptors ----------------------------------------------------------------------------- */

static void
forget(int fd)
{
    if (fd >= 0 && fd < FD_MAX) {
        free(atomic_exchange(&lost.paths[fd], NULL));
    }
}

static int
opened(const char *path, int flags, int fd)
{
    const char *inside = below(path);
    forget(fd);
    if (fd < 0 || fd >= FD_MAX || inside == NULL || (flags & O_ACCMODE) == O_RDONLY) {
        return fd;
    }
    lost.durable[fd] = (flags & (O_DSYNC | O_SYNC)) != 0;
    char *copy = strdup(inside);
    if (copy == NULL) {
        lost_die("strdup");
    }
    if ((flags & O_TRUNC) != 0) {
        struct lost_entry entry;
        entry_init(&entry, SIZED, inside);
        note(&entry, NULL);
    }
    atomic_store(&lost.paths[fd], copy);
    return fd;
}

static mode_t
mode_of(int flags, va_list list)
{
    bool makes = (flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE;
    return makes ? va_arg(list, mode_t) : 0;
}

int
open(const char *path, int flags, ...)
{
    va_list list;
    va_start(list, flags);
    mode_t mode = mode_of(flags, list);
    va_end(list);
    return opened(path, flags, open_plain(path, flags, mode));
}

int
open64(const char *path, int flags, ...)
{
    va_list list;
    va_start(list, flags);
    mode_t mode = mode_of(flags, list);
    va_end(list);
    return opened(path, flags, open_plain(path, flags, mode));
}

/* Builds the full path of `name`, which is relative to an open directory. Returns false if the path
 * is too long or the directory was deleted. */
static bool
path_at(int directory, const char *name, char full[PATH_BYTES + 256])
{
    char link[64], base[PATH_BYTES];
    if (name[0] == '/' || directory == AT_FDCWD) {
        return snprintf(full, PATH_BYTES + 256, "%s", name) < PATH_BYTES + 256;
    }
    snprintf(link, sizeof link, "/proc/self/fd/%d", directory);
    ssize_t size = readlink(link, base, sizeof base - 1);
    if (size < 0) {
        return false;
    }
    base[size] = '\0';
    return snprintf(full, PATH_BYTES + 256, "%s/%s", base, name) < PATH_BYTES + 256;
}

static int
opened_at(int directory, const char *name, int flags, mode_t mode)
{
    char full[PATH_BYTES + 256];
    int fd = REAL(openat_fn, openat64)(directory, name, flags, mode);
    int error = errno;
    if (fd >= 0) {
        if (!path_at(directory, name, full)) {
            lost_die(name);
        }
        opened(full, flags, fd);
    }
    errno = error;
    return fd;
}

int
openat(int directory, const char *name, int flags, ...)
{
    va_list list;
    va_start(list, flags);
    mode_t mode = mode_of(flags, list);
    va_end(list);
    return opened_at(directory, name, flags, mode);
}

int
openat64(int directory, const char *name, int flags, ...)
{
    va_list list;
    va_start(list, flags);
    mode_t mode = mode_of(flags, list);
    va_end(list);
    return opened_at(directory, name, flags, mode);
}

int __openat_2(int directory, const char *name, int flags);
int
__openat_2(int directory, const char *name, int flags)
{
    return opened_at(directory, name, flags, 0);
}

int __openat64_2(int directory, const char *name, int flags);
int
__openat64_2(int directory, const char *name, int flags)
{
    return opened_at(directory, name, flags, 0);
}

int __open_2(const char *path, int flags);
int
__open_2(const char *path, int flags)
{
    return opened(path, flags, open_plain(path, flags, 0));
}

int __open64_2(const char *path, int flags);
int
__open64_2(const char *path, int flags)
{
    return opened(path, flags, open_plain(path, flags, 0));
}

int
close(int fd)
{
    forget(fd); /* Closing does not sync earlier writes. */
    return REAL(fd_fn, close)(fd);
}

/* -- Writing --------------------------------------------------------------------------------- */

static uint64_t
draw(void)
{
    uint64_t z = atomic_fetch_add(&lost.chance, UINT64_C(0x9e3779b97f4a7c15));
    z = (z ^ (z >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ (z >> 27)) * UINT64_C(0x94d049bb133111eb);
    return z ^ (z >> 31);
}

static bool
held(void)
{
    return access(lost.held, F_OK) == 0;
}

static void
delay_write(int fd, size_t length)
{
    struct lost_entry entry;
    const struct timespec step = {0, 1000000};
    uint64_t us = lost.delay_us > 0 ? draw() % lost.delay_us : 0;
    struct timespec delay = {(time_t)(us / 1000000), (long)(us % 1000000 * 1000)};
    entry_init(&entry, DELAYED, path_of(fd));
    entry.length = length;
    note(&entry, NULL);
    nanosleep(&delay, NULL);
    while (held()) {
        nanosleep(&step, NULL);
    }
    entry.kind = BEGUN;
    note(&entry, NULL);
}

/* Called before each write. Records it, or delays it if the file has O_DSYNC. */
static void
before_write(int fd, off_t offset, size_t length)
{
    if (path_of(fd) == NULL || !lost.durable[fd]) {
        note_write(fd, offset, length);
    } else if (lost.delay_us > 0 || held()) {
        delay_write(fd, length);
    }
}

static size_t
total(const struct iovec *parts, int count)
{
    size_t sum = 0;
    for (int i = 0; i < count; i++) {
        sum += parts[i].iov_len;
    }
    return sum;
}

ssize_t
write(int fd, const void *data, size_t size)
{
    before_write(fd, -1, size);
    return REAL(write_fn, write)(fd, data, size);
}

ssize_t
writev(int fd, const struct iovec *parts, int count)
{
    before_write(fd, -1, total(parts, count));
    return REAL(writev_fn, writev)(fd, parts, count);
}

ssize_t
pwrite(int fd, const void *data, size_t size, off_t offset)
{
    before_write(fd, offset, size);
    return REAL(pwrite_fn, pwrite64)(fd, data, size, offset);
}

ssize_t
pwrite64(int fd, const void *data, size_t size, off64_t offset)
{
    before_write(fd, offset, size);
    return REAL(pwrite_fn, pwrite64)(fd, data, size, offset);
}

ssize_t
pwritev(int fd, const struct iovec *parts, int count, off_t offset)
{
    before_write(fd, offset, total(parts, count));
    return REAL(pwritev_fn, pwritev64)(fd, parts, count, offset);
}

ssize_t
pwritev64(int fd, const struct iovec *parts, int count, off64_t offset)
{
    before_write(fd, offset, total(parts, count));
    return REAL(pwritev_fn, pwritev64)(fd, parts, count, offset);
}

static int
synced(int fd, fd_fn sync_file)
{
    /* The sync is only certain to cover the writes that were recorded before it began. */
    uint64_t upto = lost.active ? last_number() : 0;
    int status = sync_file(fd);
    int error = errno;
    char *path = path_of(fd);
    if (status == 0 && path != NULL) {
        struct lost_entry entry;
        entry_init(&entry, SYNCED, path);
        entry.upto = upto;
        note(&entry, NULL);
    }
    errno = error;
    return status;
}

int
fsync(int fd)
{
    return synced(fd, REAL(fd_fn, fsync));
}

int
fdatasync(int fd)
{
    return synced(fd, REAL(fd_fn, fdatasync));
}

/* -- Sizes and names, which are durable immediately ------------------------------------------ */

static int
sized(int fd, int status)
{
    char *path = path_of(fd);
    struct stat st;
    if (status == 0 && path != NULL && fstat(fd, &st) == 0) {
        struct lost_entry entry;
        entry_init(&entry, SIZED, path);
        entry.size_before = (uint64_t)st.st_size;
        note(&entry, NULL);
    }
    return status;
}

static off_t
size_now(int fd)
{
    struct stat st;
    return path_of(fd) != NULL && fstat(fd, &st) == 0 ? st.st_size : -1;
}

/* Makes `call` and records the file's new size, which is durable immediately. If the call has not
 * changed the size, nothing is recorded: the file may have reached this size through unsynced
 * writes, and a record would wrongly make it durable. */
#define CHANGE_SIZE(fd, call)                                                                      \
    off_t before = size_now(fd);                                                                   \
    int status = (call);                                                                           \
    return size_now(fd) != before ? sized(fd, status) : status

int
ftruncate(int fd, off_t size)
{
    CHANGE_SIZE(fd, REAL(size_fn, ftruncate64)(fd, size));
}

int
ftruncate64(int fd, off64_t size)
{
    CHANGE_SIZE(fd, REAL(size_fn, ftruncate64)(fd, size));
}

int
posix_fallocate(int fd, off_t offset, off_t size)
{
    CHANGE_SIZE(fd, REAL(range_fn, posix_fallocate64)(fd, offset, size));
}

int
posix_fallocate64(int fd, off64_t offset, off64_t size)
{
    CHANGE_SIZE(fd, REAL(range_fn, posix_fallocate64)(fd, offset, size));
}

int
fallocate(int fd, int mode, off_t offset, off_t size)
{
    CHANGE_SIZE(fd, REAL(fallocate_fn, fallocate64)(fd, mode, offset, size));
}

int
fallocate64(int fd, int mode, off64_t offset, off64_t size)
{
    CHANGE_SIZE(fd, REAL(fallocate_fn, fallocate64)(fd, mode, offset, size));
}

int
rename(const char *from, const char *to)
{
    int status = REAL(paths_fn, rename)(from, to);
    const char *inside = below(from);
    const char *target = below(to);
    if (status == 0 && inside != NULL && target != NULL) {
        struct lost_entry entry;
        entry_init(&entry, RENAMED, inside);
        entry.bytes = strlen(target) + 1;
        note(&entry, target);
        pthread_mutex_lock(&lost.lock);
        /* Descriptors that are already open now refer to the new name. */
        for (int fd = 0; fd < FD_MAX; fd++) {
            char *path = atomic_load(&lost.paths[fd]);
            if (path != NULL && strcmp(path, inside) == 0) {
                /* The old string is not freed, because another thread may be using it. */
                atomic_store(&lost.paths[fd], strdup(target));
            }
        }
        pthread_mutex_unlock(&lost.lock);
    }
    return status;
}

static void
removed(const char *path)
{
    const char *inside = below(path);
    if (inside != NULL) {
        struct lost_entry entry;
        entry_init(&entry, REMOVED, inside);
        note(&entry, NULL);
    }
}

int
unlink(const char *path)
{
    int status = REAL(path_fn, unlink)(path);
    if (status == 0) {
        removed(path);
    }
    return status;
}

int
unlinkat(int directory, const char *name, int flags)
{
    char full[PATH_BYTES + 256];
    int status = REAL(unlinkat_fn, unlinkat)(directory, name, flags);
    if (status == 0 && (flags & AT_REMOVEDIR) == 0 && path_at(directory, name, full)) {
        removed(full);
    }
    return status;
}

/* -- System calls by number ------------------------------------------------------------------- */

long
syscall(long number, ...)
{
    va_list list;
    long a[6];
    va_start(list, number);
    for (int i = 0; i < 6; i++) {
        a[i] = va_arg(list, long);
    }
    va_end(list);
    if (number == SYS_close) { /* libuv closes files with syscall(), not with close(). */
        forget((int)a[0]);
    }
    return REAL(syscall_fn, syscall)(number, a[0], a[1], a[2], a[3], a[4], a[5]);
}

/* -- Startup ---------------------------------------------------------------------------------- */

/* Finds the argument after `--data` on the command line of this process. */
static bool
find_directory(void)
{
    static char line[16384];
    char given[PATH_BYTES] = "";
    int fd = open_plain("/proc/self/cmdline", O_RDONLY | O_CLOEXEC, 0);
    ssize_t size = fd < 0 ? -1 : read(fd, line, sizeof line - 1);
    if (fd >= 0) {
        REAL(fd_fn, close)(fd);
    }
    for (ssize_t at = 0; at < size; at += (ssize_t)strlen(line + at) + 1) {
        if (strcmp(line + at, "--data") == 0 && at + 7 < size) {
            snprintf(given, sizeof given, "%s", line + at + 7);
        }
    }
    if (given[0] != '/') {
        return false;
    }
    snprintf(lost.directory, sizeof lost.directory, "%s", given);
    lost.directory_size = strlen(lost.directory);
    return true;
}

__attribute__((constructor)) static void
begin(void)
{
    if (!find_directory()) {
        return;
    }
    char path[PATH_BYTES + 16];
    snprintf(path, sizeof path, "%s.unsynced", lost.directory);
    int journal = open_plain(path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (journal < 0) {
        lost_die(path);
    }
    lost_revert(journal, lost.directory);
    if (REAL(size_fn, ftruncate64)(journal, 0) != 0) {
        lost_die(path);
    }
    snprintf(lost.held, sizeof lost.held, "%s.held", lost.directory);
    const char *delay = getenv("QO_LOST_DELAY_US");
    lost.delay_us = delay != NULL ? strtoull(delay, NULL, 10) : 0;
    lost.chance = (uint64_t)getpid() * 1000003;
    lost.journal = journal;
    lost.active = true;
}
