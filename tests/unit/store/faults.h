/*
 * faults: forces rare moments in a real RocksDB. The program that includes this file replaces some
 * functions of RocksDB and of the C library; tests.cmake has the options for the linker. Include
 * support/test.h first.
 */
#ifndef STORE_TEST_FAULTS_H
#define STORE_TEST_FAULTS_H

#include <dlfcn.h>
#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "checkpoint.h"
#include "rocks/directories.h"
#include "rocks/rocks_private.h"
#include "store_state.h"

static struct {
    bool fills_disk; /* The disk is full during manual compactions, until a write fails. */
    _Atomic bool disk_is_full; /* Flushes can still write. */
    _Atomic uint32_t failed_writes;
    /* Optional. Called during the flush of a manual compaction: when RocksDB has chosen the
     * families but not yet stopped writes, and when the flush has ended. */
    void (*before_flush)(void), (*after_flush)(void);
} faults;

/* -- Speed --------------------------------------------------------------------------------- */

/* A kill does not lose the page cache, so the thousands of syncs of a run are not needed. */
int skip_fsync(int fd) __asm__("fsync");
int skip_fdatasync(int fd) __asm__("fdatasync");

int
skip_fsync(int fd)
{
    (void)fd;
    return 0;
}

int
skip_fdatasync(int fd)
{
    return skip_fsync(fd);
}

/* -- A full disk --------------------------------------------------------------------------- */

static bool
is_output_of_compaction(int fd)
{
    char thread[17] = "", link[32], path[CHECKPOINT_PATH_MAX] = "";
    (void)prctl(PR_GET_NAME, thread);
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    return strcmp(thread, "rocksdb:low") == 0 && readlink(link, path, sizeof path - 1) > 0 &&
           strstr(path, ".sst") != NULL;
}

ssize_t write_unless_full(int fd, const void *data, size_t size) __asm__("write");

ssize_t
write_unless_full(int fd, const void *data, size_t size)
{
    if (atomic_load(&faults.disk_is_full) && is_output_of_compaction(fd)) {
        atomic_fetch_add(&faults.failed_writes, 1);
        errno = ENOSPC;
        return -1;
    }
    return syscall(SYS_write, fd, data, size);
}

__typeof__(rocksdb_compact_range_cf_opt)
    real_rocksdb_compact_range_cf_opt __asm__("__real_rocksdb_compact_range_cf_opt");
__typeof__(rocksdb_compact_range_cf_opt)
    wrap_rocksdb_compact_range_cf_opt __asm__("__wrap_rocksdb_compact_range_cf_opt");

void
wrap_rocksdb_compact_range_cf_opt(rocksdb_t *db, rocksdb_column_family_handle_t *family,
                                  rocksdb_compactoptions_t *options, const char *from,
                                  size_t from_size, const char *end, size_t end_size)
{
    uint32_t failed_writes = atomic_load(&faults.failed_writes);
    atomic_store(&faults.disk_is_full, faults.fills_disk);
    real_rocksdb_compact_range_cf_opt(db, family, options, from, from_size, end, end_size);
    atomic_store(&faults.disk_is_full, false);
    faults.fills_disk = faults.fills_disk && atomic_load(&faults.failed_writes) == failed_writes;
}

/* -- A write during a flush ---------------------------------------------------------------- */

/* DBImpl::AtomicFlushMemTables() of RocksDB 7.8. From 8.1 on, the function has other parameters,
 * and chooses the families itself, while writes are stopped. */
#define ATOMIC_FLUSH                                                                               \
    "_ZN7rocksdb6DBImpl20AtomicFlushMemTablesERKNS_10autovectorIPNS_16ColumnFamilyDataELm8EEERKNS" \
    "_12FlushOptionsENS_11FlushReasonEb"

typedef void *atomic_flush_fn(void *status, void *db, void *families, void *options, int reason,
                              bool writes_stopped);
__attribute__((visibility("default"))) atomic_flush_fn interrupted_flush __asm__(ATOMIC_FLUSH);

/* Returns NULL if this RocksDB does not have the function. */
static atomic_flush_fn *
real_atomic_flush(void)
{
    union {
        void *symbol;
        atomic_flush_fn *function;
    } real = {.symbol = dlsym(RTLD_NEXT, ATOMIC_FLUSH)};
    return real.function;
}

void *
interrupted_flush(void *status, void *db, void *families, void *options, int reason,
                  bool writes_stopped)
{
    enum { MANUAL_COMPACTION = 4 }; /* Of RocksDB's enum FlushReason. */
    if (reason == MANUAL_COMPACTION && faults.before_flush != NULL) {
        faults.before_flush();
    }
    void *result = real_atomic_flush()(status, db, families, options, reason, writes_stopped);
    if (reason == MANUAL_COMPACTION && faults.after_flush != NULL) {
        faults.after_flush();
    }
    return result;
}

/* -- A kill -------------------------------------------------------------------------------- */

#define IMAGE "killed"

static void
link_into_image(void *context, const char *name)
{
    char directory[CHECKPOINT_PATH_MAX], from[CHECKPOINT_PATH_MAX], to[CHECKPOINT_PATH_MAX];
    checkpoint_path(directory, context, STORE_DATABASE);
    checkpoint_path(from, directory, name);
    checkpoint_path(directory, context, IMAGE);
    checkpoint_path(to, directory, name);
    assert_true(link(from, to) == 0 || errno == EEXIST || errno == ENOENT);
}

/* Saves the files that a kill would leave at this moment, without the rows in memtables. Flushes
 * and compactions may continue. The file CURRENT names a manifest, which never changes and lists
 * the other files. So CURRENT is saved first, and no file is deleted meanwhile. */
static void
image_save(struct store *store)
{
    char path[CHECKPOINT_PATH_MAX], *error = NULL;
    checkpoint_path(path, store->directory, IMAGE);
    directory_make(path);
    rocksdb_disable_file_deletions(store->rocks->db, &error);
    link_into_image(store->directory, "CURRENT");
    checkpoint_path(path, store->directory, STORE_DATABASE);
    directory_names(path, link_into_image, store->directory);
    rocks_enable_deletions(store->rocks, &error);
    assert_null(error);
}

/* Replaces the database of a closed store by the saved files. */
static void
image_restore(const char *directory)
{
    char database[CHECKPOINT_PATH_MAX], image[CHECKPOINT_PATH_MAX];
    checkpoint_path(database, directory, STORE_DATABASE);
    checkpoint_path(image, directory, IMAGE);
    directory_remove(database);
    assert_true(directory_rename(image, database));
}

#endif
