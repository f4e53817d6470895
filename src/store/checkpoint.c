/*
 * See checkpoint.h and store/store.h. Thread: any, one at a time.
 *
 * For a checkpoint, RocksDB flushes all column families at the same point between two writes, and
 * creates hard links to the files. After that, the live database also has this state on disk. If
 * the node crashes, it starts with this state or a later one, and does not need the log entries
 * before it.
 */
#include "checkpoint.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "common/clock.h"
#include "common/log.h"
#include "rocks/directories.h"
#include "rows.h"
#include "store/damage.h"
#include "store/files.h"
#include "store_state.h"

#define CHECKPOINTS "checkpoints"
#define VERIFIED "new.tmp"
#define FLUSHED "flushed.tmp"
#define STOPPED "stopped.tmp"
#define UPGRADED "upgraded.tmp"
#define EARLY "early.tmp"

enum { NUMBERED_NAME_MAX = sizeof "18446744073709551615" };

void
checkpoint_path(char path[CHECKPOINT_PATH_MAX], const char *directory, const char *name)
{
    int size = snprintf(path, CHECKPOINT_PATH_MAX, "%s/%s", directory, name);
    if (size < 0 || size >= CHECKPOINT_PATH_MAX) {
        qo_fatal(FATAL_DIRECTORY, "path too long: %s/%s", directory, name);
    }
}

/* For each receiver of a copy (another member or a backup): the name of its checkpoint, and the
 * temporary name that RocksDB uses while it creates this checkpoint. */
static const char *const given[][2] = {
    [STORE_FOR_MEMBER] = {CHECKPOINT_FOR_MEMBER, CHECKPOINT_FOR_MEMBER ".tmp"},
    [STORE_FOR_BACKUP] = {CHECKPOINT_FOR_BACKUP, CHECKPOINT_FOR_BACKUP ".tmp"},
};

/* Removes the previous checkpoint of this receiver, complete or not. */
static void
remove_checkpoint_for(const char *directory, enum store_receiver receiver)
{
    char path[CHECKPOINT_PATH_MAX];
    for (size_t i = 0; i < sizeof given[receiver] / sizeof given[receiver][0]; i++) {
        checkpoint_path(path, directory, given[receiver][i]);
        directory_remove(path);
    }
}

/* Releases up to 0.7.0 kept two checkpoints, each named after the index of its last log entry. */
static void
find_numbered(void *name_out, const char *name)
{
    if (name[strspn(name, "0123456789")] == '\0' && strlen(name) < NUMBERED_NAME_MAX) {
        (void)snprintf(name_out, NUMBERED_NAME_MAX, "%s", name);
    }
}

static void
remove_numbered(const char *checkpoints)
{
    for (;;) {
        char name[NUMBERED_NAME_MAX] = "", path[CHECKPOINT_PATH_MAX];
        directory_names(checkpoints, find_numbered, name);
        if (name[0] == '\0') {
            return;
        }
        checkpoint_path(path, checkpoints, name);
        directory_remove(path);
    }
}

void
checkpoint_prepare(const char *directory)
{
    char path[CHECKPOINT_PATH_MAX], name[CHECKPOINT_PATH_MAX];
    checkpoint_path(path, directory, CHECKPOINTS);
    directory_make(path);
    remove_checkpoint_for(directory, STORE_FOR_MEMBER);
    remove_checkpoint_for(directory, STORE_FOR_BACKUP);
    /* While RocksDB creates a checkpoint, it adds .tmp to the checkpoint's name. */
    static const char *const half_made[] = {VERIFIED, VERIFIED ".tmp", FLUSHED,  FLUSHED ".tmp",
                                            STOPPED,  STOPPED ".tmp",  UPGRADED, UPGRADED ".tmp",
                                            EARLY,    EARLY ".tmp"};
    for (size_t i = 0; i < sizeof half_made / sizeof half_made[0]; i++) {
        checkpoint_path(name, path, half_made[i]);
        directory_remove(name);
    }
    remove_numbered(path);
}

/* Reads the checkpoint's applied point, which names the last log entry in its state (see
 * store/files.h). Also checks that the database can be opened and contains its last event, unless
 * that event was removed. */
void
files_applied(const char *path, uint32_t shards, struct applied_point *applied_out)
{
    const struct rocks_options options = {.shards = shards, .read_only = true};
    struct buf event = {0};
    struct rocks *rocks = rocks_open(path, &options);
    struct rocks_walk *events = rocks_walk(rocks, &(struct rocks_range){.family = FAMILY_EVENTS});
    row_get_applied(rocks, NULL, shards, applied_out);
    if (applied_out->seq > 0 && !row_find_event(events, applied_out->seq, &event) &&
        !keep_removes(rocks, applied_out->seq)) {
        qo_fatal(FATAL_CORRUPT, "checkpoint %s does not contain its last event, %" PRIu64, path,
                 applied_out->seq);
    }
    rocks_walk_end(events);
    buf_free(&event);
    rocks_close(rocks);
}

/* Returns the index of the last entry that is written to the store. Thread: any. */
static uint64_t
committed_index(struct store *store)
{
    struct store_view *view = store_view_begin(store);
    uint64_t index = store_view_applied(view)->index;
    store_view_end(view);
    return index;
}

void
store_checkpoint(struct store *store, struct applied_point *applied_out)
{
    char checkpoints[CHECKPOINT_PATH_MAX], path[CHECKPOINT_PATH_MAX];
    checkpoint_path(checkpoints, store->directory, CHECKPOINTS);
    checkpoint_path(path, checkpoints, VERIFIED);
    int64_t begun_us = clock_monotonic_us();
    uint64_t index_before = committed_index(store);
    rocks_checkpoint(store->rocks, path);
    files_applied(path, store->shards, applied_out);
    QO_ASSERT(applied_out->index >= index_before);
    directory_remove(path);
    atomic_fetch_add(&store->checkpoints, 1);
    log_line(LOG_INFO, "checkpoint", "applied_index=%" PRIu64 " seq=%" PRIu64 " took_ms=%" PRId64,
             applied_out->index, applied_out->seq, (clock_monotonic_us() - begun_us) / 1000);
}

static void
flush_by_checkpoint(struct store *store, const char *name)
{
    char checkpoints[CHECKPOINT_PATH_MAX], path[CHECKPOINT_PATH_MAX];
    checkpoint_path(checkpoints, store->directory, CHECKPOINTS);
    checkpoint_path(path, checkpoints, name);
    rocks_checkpoint(store->rocks, path);
    directory_remove(path);
}

void
checkpoint_flush(struct store *store)
{
    flush_by_checkpoint(store, FLUSHED);
}

void
checkpoint_flush_upgrade(struct store *store)
{
    flush_by_checkpoint(store, UPGRADED);
}

void
store_flush(struct store *store)
{
    flush_by_checkpoint(store, STOPPED);
}

void
store_flush_early(struct store *store)
{
    flush_by_checkpoint(store, EARLY);
}

void
store_checkpoint_for(struct store *store, enum store_receiver receiver,
                     struct applied_point *applied_out, char *path_out)
{
    char path[CHECKPOINT_PATH_MAX];
    remove_checkpoint_for(store->directory, receiver);
    atomic_store(&store->rewrites_of_copy[receiver], atomic_load(&store->rewrites));
    checkpoint_path(path, store->directory, given[receiver][0]);
    uint64_t index_before = committed_index(store);
    rocks_checkpoint(store->rocks, path);
    files_applied(path, store->shards, applied_out);
    QO_ASSERT(applied_out->index >= index_before);
    (void)snprintf(path_out, QO_PATH_MAX + 1, "%s", path);
}

struct store *
store_open_copy(struct store *store, const char *cluster_id)
{
    char directory[CHECKPOINT_PATH_MAX], database[CHECKPOINT_PATH_MAX];
    struct store_options options = {.directory = directory,
                                    .shards = store->shards,
                                    .block_cache_bytes = store->options.block_cache_bytes,
                                    .memtable_bytes = store->options.memtable_bytes,
                                    .filter_bytes = store->options.filter_bytes};
    (void)snprintf(options.cluster_id, sizeof options.cluster_id, "%s", cluster_id);
    checkpoint_path(directory, store->directory, STORE_COPY);
    checkpoint_path(database, directory, STORE_DATABASE);
    directory_make(directory);
    rocks_checkpoint(store->rocks, database);
    (void)store_mark_checkpoint(store, database);
    return store_open(&options);
}

void
store_remove_copy(struct store *copy)
{
    char directory[CHECKPOINT_PATH_MAX], path[CHECKPOINT_PATH_MAX];
    (void)snprintf(directory, sizeof directory, "%s", copy->directory);
    store_close(copy);
    checkpoint_path(path, directory, STORE_DATABASE);
    directory_remove(path);
    checkpoint_path(path, directory, CHECKPOINTS);
    directory_remove(path);
    directory_remove(directory);
}
