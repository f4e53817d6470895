/* See rocks_private.h: table files that RocksDB has replaced but not deleted yet. Thread: any. */
#include "rocks_private.h"

#include "common/assert.h"
#include "directories.h"
#include "store/table_check.h"

static void
keep_highest(void *context, const char *name)
{
    uint64_t *highest = context, number = table_number(name);
    *highest = number > *highest ? number : *highest;
}

uint64_t
rocks_newest_table(const char *directory)
{
    uint64_t highest = 0;
    directory_names(directory, keep_highest, &highest);
    return highest;
}

struct tables {
    uint64_t newest, count;
};

static void
count_table(void *context, const char *name)
{
    struct tables *tables = context;
    uint64_t number = table_number(name);
    tables->count += number != 0 && number <= tables->newest;
}

void
rocks_enable_deletions(struct rocks *rocks, char **error)
{
#if QO_ROCKSDB_MAJOR >= 9
    rocksdb_enable_file_deletions(rocks->db, error);
#else
    rocksdb_enable_file_deletions(rocks->db, 0, error); /* 0: not by force. */
#endif
}

/* RocksDB looks for obsolete files after flushes and compactions, which an idle node may not have
 * for days. It also does so when deletions are allowed again. */
static void
delete_obsolete_files(struct rocks *rocks)
{
    char *error = NULL;
    rocksdb_disable_file_deletions(rocks->db, &error);
    if (error == NULL) {
        rocks_enable_deletions(rocks, &error);
    }
    if (error != NULL) {
        qo_fatal(FATAL_STORAGE, "deleting old files of the store: %s", error);
    }
}

bool
rocks_has_obsolete_tables(struct rocks *rocks, const char *directory, uint64_t newest)
{
    struct tables stored = {.newest = newest}, live = {.newest = newest};
    delete_obsolete_files(rocks);
    /* A file that is live after the listing was also listed. So equal counts mean equal sets. */
    directory_names(directory, count_table, &stored);
    const rocksdb_livefiles_t *files = rocksdb_livefiles(rocks->db);
    for (int i = 0; i < rocksdb_livefiles_count(files); i++) {
        count_table(&live, rocksdb_livefiles_name(files, i));
    }
    rocksdb_livefiles_destroy(files);
    return stored.count > live.count;
}
