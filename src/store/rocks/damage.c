/* See store/damage.h. Thread: as described there. */
#include "store/damage.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "checkpoint.h"
#include "common/directory.h"
#include "common/log.h"
#include "directories.h"
#include "rocks_private.h"
#include "store_state.h"

struct table_paths {
    char table[CHECKPOINT_PATH_MAX + 32], finding[CHECKPOINT_PATH_MAX + 48];
};

/* `checkpoint` is NULL for the store's own database. */
static struct table_paths
paths_of(const struct store *store, const char *checkpoint, uint64_t number)
{
    struct table_paths paths;
    char database[CHECKPOINT_PATH_MAX];
    checkpoint_path(database, store->directory, STORE_DATABASE);
    const char *directory = checkpoint != NULL ? checkpoint : database;
    (void)snprintf(paths.table, sizeof paths.table, "%s/" STORE_TABLE_FORMAT, directory, number);
    (void)snprintf(paths.finding, sizeof paths.finding, "%s/%06" PRIu64 STORE_FINDING_SUFFIX,
                   directory, number);
    return paths;
}

static bool
is_gone(const char *path)
{
    return access(path, F_OK) != 0 && errno == ENOENT;
}

/* -- Findings ---------------------------------------------------------------------------------- */

uint64_t
store_damage(const struct store *store)
{
    return atomic_load(&store->damaged_table);
}

static bool
create_finding(const struct table_paths *paths)
{
    int fd = open(paths->finding, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    return fd >= 0 && close(fd) == 0;
}

/* Returns false if the finding cannot be stored. The next check of the table tries again. */
static bool
record_finding(struct store *store, uint64_t number)
{
    char database[CHECKPOINT_PATH_MAX];
    const struct table_paths paths = paths_of(store, NULL, number);
    log_line(LOG_ERROR, "store_damaged", "file=%s", log_quote(bytes_text(paths.table)).text);
    checkpoint_path(database, store->directory, STORE_DATABASE);
    if (!create_finding(&paths)) {
        return false;
    }
    (void)directory_sync(database);
    store_review_damage(store);
    return true;
}

struct review {
    const struct store *store;
    const char *checkpoint; /* May be NULL. */
    uint64_t lowest;        /* The lowest table with a finding, or 0. */
};

static void
review_finding(void *context, const char *name)
{
    struct review *review = context;
    char *suffix;
    uint64_t number = strtoull(name, &suffix, 10);
    if (strcmp(suffix, STORE_FINDING_SUFFIX) != 0) {
        return;
    }
    const struct table_paths paths = paths_of(review->store, review->checkpoint, number);
    if (is_gone(paths.table)) {
        (void)unlink(paths.finding);
        return;
    }
    if (review->checkpoint != NULL) {
        (void)create_finding(&paths); /* Without it, the receiver's own check finds the damage. */
    }
    review->lowest = review->lowest == 0 || number < review->lowest ? number : review->lowest;
}

static uint64_t
review_findings(const struct store *store, const char *checkpoint)
{
    char database[CHECKPOINT_PATH_MAX];
    struct review review = {.store = store, .checkpoint = checkpoint};
    checkpoint_path(database, store->directory, STORE_DATABASE);
    directory_names(database, review_finding, &review);
    return review.lowest;
}

static void
find_damaged_families(const struct store *store, bool is_damaged_out[FAMILIES])
{
    const rocksdb_livefiles_t *files = rocksdb_livefiles(store->rocks->db);
    for (int i = 0; i < rocksdb_livefiles_count(files); i++) {
        const struct table_paths paths =
            paths_of(store, NULL, table_number(rocksdb_livefiles_name(files, i)));
        if (is_gone(paths.finding)) {
            continue;
        }
        const char *name = rocksdb_livefiles_column_family_name(files, i);
        for (enum family family = 0; family < FAMILIES; family++) {
            is_damaged_out[family] |= strcmp(name, rocks_family_names[family]) == 0;
        }
    }
    rocksdb_livefiles_destroy(files);
}

void
store_review_damage(struct store *store)
{
    bool is_damaged[FAMILIES] = {false};
    /* The lock also covers the listing, so that an older one cannot undo a new finding. */
    pthread_mutex_lock(&store->rocks->switching);
    uint64_t lowest = review_findings(store, NULL);
    if (lowest != 0) {
        find_damaged_families(store, is_damaged);
    }
    for (enum family family = 0; family < FAMILIES; family++) {
        rocks_suspend_compactions(store->rocks, family, is_damaged[family]);
    }
    atomic_store(&store->damaged_table, lowest);
    pthread_mutex_unlock(&store->rocks->switching);
}

bool
store_mark_checkpoint(struct store *store, const char *checkpoint)
{
    return review_findings(store, checkpoint) != 0;
}

/* -- Checking ---------------------------------------------------------------------------------- */

static int
compare_table_numbers(const void *left, const void *right)
{
    const uint64_t *a = left, *b = right;
    return (*a > *b) - (*a < *b);
}

void
store_list_tables(struct store *store, struct buf *numbers_out)
{
    /* The directory also has tables that are still being written. */
    const rocksdb_livefiles_t *files = rocksdb_livefiles(store->rocks->db);
    size_t count = (size_t)rocksdb_livefiles_count(files);
    uint8_t *numbers = buf_reserve(numbers_out, (count + 1) * sizeof(uint64_t));
    for (size_t i = 0; i < count; i++) {
        uint64_t number = table_number(rocksdb_livefiles_name(files, (int)i));
        buf_append(numbers_out, &number, sizeof number);
    }
    rocksdb_livefiles_destroy(files);
    qsort(numbers, count, sizeof(uint64_t), compare_table_numbers);
}

/* Opens the table only for this part, so that a compaction frees its disk space at once. */
static enum table_verdict
check_path(struct table_check *check, const char *path, int flags, uint64_t offset, uint64_t size,
           bool *is_last_out)
{
    struct stat found;
    int fd = open(path, O_RDONLY | O_CLOEXEC | flags);
    if (fd < 0 && errno == EINVAL) { /* The file system does not support O_DIRECT. */
        fd = open(path, O_RDONLY | O_CLOEXEC);
    }
    if (fd < 0) {
        return TABLE_UNREAD;
    }
    enum table_verdict verdict = TABLE_UNREAD;
    if (fstat(fd, &found) == 0) {
        const struct table_file file = {.fd = fd, .size = (uint64_t)found.st_size};
        verdict = table_check_part(check, table_number(path), file, offset, size);
        *is_last_out = offset + size >= file.size;
    }
    int error = errno;
    (void)close(fd);
    errno = error;
    return verdict;
}

bool
store_scrub_part(struct store *store, struct table_check *check, uint64_t number, uint64_t *offset,
                 uint64_t size)
{
    const struct table_paths paths = paths_of(store, NULL, number);
    bool is_last = false;
    enum table_verdict verdict = check_path(check, paths.table, O_DIRECT, *offset, size, &is_last);
    if (verdict == TABLE_UNREAD && errno != ENOENT) {
        return false;
    }
    if (verdict == TABLE_DAMAGED && !record_finding(store, number)) {
        return false;
    }
    if (verdict == TABLE_INTACT && is_last) {
        (void)unlink(paths.finding);
    }
    *offset = verdict == TABLE_INTACT && !is_last ? *offset + size : 0;
    return true;
}

bool
store_check_copied_part(struct store *store, struct table_check *check, const char *checkpoint,
                        const char *name, uint64_t offset, uint64_t size)
{
    bool is_last;
    uint64_t number = table_number(name);
    const struct table_paths paths = paths_of(store, checkpoint, number);
    /* Reads through the page cache, because the receiver gets those bytes. */
    return number == 0 ||
           check_path(check, paths.table, 0, offset, size, &is_last) != TABLE_DAMAGED ||
           !record_finding(store, number);
}
