/* See tables.h. Thread: as described there. */
#include "tables.h"

#include <stdlib.h>
#include <string.h>

#include "common/assert.h"

static int
compare_tables(const void *left, const void *right)
{
    const struct table *a = left, *b = right;
    int order = bytes_compare(a->first, b->first);
    return order != 0 ? order : b->level - a->level;
}

struct tables
tables_open(struct rocks *rocks, enum family family)
{
    struct tables tables = {.files = rocksdb_livefiles(rocks->db)};
    int count = rocksdb_livefiles_count(tables.files);
    tables.list = mem_alloc(((size_t)count + 1) * sizeof tables.list[0]);
    for (int i = 0; i < count; i++) {
        const char *name = rocksdb_livefiles_column_family_name(tables.files, i);
        if (strcmp(name, rocks_family_names[family]) == 0) {
            struct table *table = &tables.list[tables.count++];
            table->first.data =
                (const uint8_t *)rocksdb_livefiles_smallestkey(tables.files, i, &table->first.size);
            table->last.data =
                (const uint8_t *)rocksdb_livefiles_largestkey(tables.files, i, &table->last.size);
            table->bytes = rocksdb_livefiles_size(tables.files, i);
            table->level = rocksdb_livefiles_level(tables.files, i);
            QO_ASSERT(table->level < ROCKS_LEVELS);
        }
    }
    uint64_t first_level = 0;
    (void)rocksdb_property_int_cf(rocks->db, rocks->families[family], "rocksdb.base-level",
                                  &first_level);
    tables.first_level = (int)first_level;
    qsort(tables.list, tables.count, sizeof tables.list[0], compare_tables);
    return tables;
}

void
tables_close(struct tables *tables)
{
    rocksdb_livefiles_destroy(tables->files);
    mem_free(tables->list);
}

uint64_t
tables_first_level_bytes(const struct tables *tables)
{
    uint64_t bytes = 0;
    for (uint32_t i = 0; i < tables->count; i++) {
        bytes += tables->list[i].level <= tables->first_level ? tables->list[i].bytes : 0;
    }
    return bytes;
}

static bool
reaches(const struct table *earlier, const struct table *table)
{
    return earlier != NULL && bytes_compare(earlier->last, table->first) >= 0;
}

uint64_t
tables_widest_merge_bytes(const struct tables *tables)
{
    /* The last file so far of each level, and the size of its merge so far. Flushed files are
     * merged into the first level instead, so level 0 stays empty. */
    const struct table *latest[ROCKS_LEVELS + 1] = {NULL};
    uint64_t merge[ROCKS_LEVELS] = {0}, widest = 0;
    for (uint32_t i = 0; i < tables->count; i++) {
        const struct table *table = &tables->list[i];
        int level = table->level;
        if (level == 0) {
            continue;
        }
        const struct table *below = latest[level + 1];
        latest[level] = table;
        merge[level] = table->bytes + (reaches(below, table) ? below->bytes : 0);
        merge[level - 1] += reaches(latest[level - 1], table) ? table->bytes : 0;
        widest = merge[level] > widest ? merge[level] : widest;
        widest = merge[level - 1] > widest ? merge[level - 1] : widest;
    }
    return widest;
}

/* Reports whether a step can end before `table`: one of its files ends earlier, and only files of
 * higher levels continue. `latest` has the step's last file of each level, or NULL. */
static bool
is_boundary(const struct table *const latest[ROCKS_LEVELS], const struct table *table)
{
    bool has_file = false;
    for (int level = 1; level < ROCKS_LEVELS; level++) {
        if (latest[level] == NULL) {
            continue;
        }
        bool continues = bytes_compare(latest[level]->last, table->first) >= 0;
        if (continues && level >= table->level) {
            return false;
        }
        has_file = has_file || !continues;
    }
    return has_file;
}

struct tables_step
tables_step(const struct tables *tables, struct bytes from, struct bytes end, uint64_t bytes_max)
{
    const struct table *latest[ROCKS_LEVELS] = {NULL};
    struct tables_step step = {.bytes = 0};
    for (uint32_t i = 0; i < tables->count; i++) {
        const struct table *table = &tables->list[i];
        if (bytes_compare(table->last, from) < 0) {
            continue;
        }
        bool is_enough = step.bytes + table->bytes > bytes_max ||
                         (end.size > 0 && bytes_compare(table->first, end) >= 0);
        if (is_enough && table->level > 0 && is_boundary(latest, table)) {
            step.next = key_copy(table->first);
            break;
        }
        latest[table->level] = table;
        step.bytes += table->bytes;
    }
    return step;
}

struct key
rocks_step_end(struct rocks *rocks, enum family family, const struct key *from)
{
    struct tables tables = tables_open(rocks, family);
    const struct tables_step step =
        tables_step(&tables, bytes_make(from->bytes, from->size), BYTES_NONE, 0);
    tables_close(&tables);
    return step.next;
}
