/* See rocks.h: sizes and counts that RocksDB reports. Thread: any. */
#include "rocks_private.h"

#include <stdlib.h>
#include <string.h>

/* Returns the number of flushes of a column family. This is the number of files that were written
 * to its level 0, since each flush writes one. RocksDB's C interface reports this number only in a
 * table for human readers, in column Comp(cnt) of row L0. Returns 0 if the table has another
 * layout. */
static uint64_t
count_flushes(const struct rocks *rocks, enum family family)
{
    uint64_t count = 0;
    uint32_t column = 0;
    char *rest = NULL;
    char *table = rocksdb_property_value_cf(rocks->db, rocks->families[family],
                                            "rocksdb.cfstats-no-file-histogram");
    if (table == NULL) {
        return 0;
    }
    char *row = strstr(table, "\n  L0 ");
    char *header = strstr(table, "\nLevel ");
    if (row != NULL && header != NULL) {
        bool named = false;
        char *end = strchr(header + 1, '\n');
        *(end != NULL ? end : header) = '\0';
        for (char *name = strtok_r(header + 1, " ", &rest); name != NULL && !named;
             name = strtok_r(NULL, " ", &rest)) {
            named = strcmp(name, "Comp(cnt)") == 0;
            column += !named;
        }
        column++; /* The column Size is one word in the header but two in the row: `1.23 KB`. */
        char *word = named ? strtok_r(row + 1, " ", &rest) : NULL;
        for (; word != NULL && column > 0; column--) {
            word = strtok_r(NULL, " ", &rest);
        }
        count = word != NULL ? strtoull(word, NULL, 10) : 0;
    }
    rocksdb_free(table);
    return count;
}

uint64_t
rocks_family_bytes(struct rocks *rocks, enum family family)
{
    uint64_t bytes = 0;
    (void)rocksdb_property_int_cf(rocks->db, rocks->families[family], "rocksdb.live-sst-files-size",
                                  &bytes);
    return bytes;
}

void
rocks_sizes(struct rocks *rocks, void (*each)(void *context, const char *name, uint64_t bytes),
            void *context)
{
    static const struct {
        const char *name, *property;
        enum family from, to; /* The value is the sum over these families. */
    } sizes[] = {
        {"sst", "rocksdb.total-sst-files-size", FAMILY_META, FAMILY_INDEX},
        {"sst_orders", "rocksdb.total-sst-files-size", FAMILY_ORDERS, FAMILY_ORDERS},
        {"sst_events", "rocksdb.total-sst-files-size", FAMILY_EVENTS, FAMILY_EVENTS},
        {"sst_index", "rocksdb.total-sst-files-size", FAMILY_INDEX, FAMILY_INDEX},
        {"memtables", "rocksdb.cur-size-all-mem-tables", FAMILY_META, FAMILY_INDEX},
        {"sst_memory", "rocksdb.estimate-table-readers-mem", FAMILY_META, FAMILY_INDEX},
        {"compaction_pending", "rocksdb.estimate-pending-compaction-bytes", FAMILY_META,
         FAMILY_INDEX},
        {"orders_rows", "rocksdb.estimate-num-keys", FAMILY_ORDERS, FAMILY_ORDERS},
        {"index_rows", "rocksdb.estimate-num-keys", FAMILY_INDEX, FAMILY_INDEX},
    };
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        uint64_t sum = 0;
        for (uint32_t family = sizes[i].from; family <= (uint32_t)sizes[i].to; family++) {
            uint64_t value = 0;
            if (rocksdb_property_int_cf(rocks->db, rocks->families[family], sizes[i].property,
                                        &value) == 0) {
                sum += value;
            }
        }
        each(context, sizes[i].name, sum);
    }
    each(context, "block_cache", rocksdb_cache_get_usage(rocks->cache));
    each(context, "flushes", count_flushes(rocks, FAMILY_ORDERS));
}
