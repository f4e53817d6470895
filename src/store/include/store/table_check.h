/*
 * table_check: finds damage in a table file of RocksDB, without opening its database.
 *
 * A table is a sequence of blocks, each followed by its checksum, and a footer that leads to all of
 * them. The check reads data, index, filter and property blocks alike. It needs only the file, so
 * it also works inside a backup, and for the tables of earlier releases (decision 0042).
 *
 * Thread: any; blocks on disk. A check belongs to one thread at a time.
 */
#ifndef STORE_TABLE_CHECK_H
#define STORE_TABLE_CHECK_H

#include <stdint.h>

#include "common/bytes.h"

enum table_verdict {
    TABLE_INTACT,
    TABLE_DAMAGED, /* A checksum or the footer is wrong, or the disk cannot read a block. */
    TABLE_UNREAD,  /* The check has failed for another reason, which is in errno. */
};

/* The place of a table in an open file, which may have O_DIRECT. */
struct table_file {
    int fd;
    uint64_t start, size;
};

/* Keeps the list of blocks between the parts of one table. Starts as zeros. */
struct table_check {
    uint64_t number; /* The table that `blocks` describes, or 0. */
    struct buf blocks, memory;
};

/* Returns the number in the name of a table, such as 000012.sst, or 0 for any other name. */
uint64_t table_number(const char *name);

/* Checks the blocks that begin in the `size` bytes at `offset` of the table `number`. The first
 * call for a table also checks its footer and its indexes. */
enum table_verdict table_check_part(struct table_check *check, uint64_t number,
                                    struct table_file file, uint64_t offset, uint64_t size);
/* Frees the memory. The check can then be used again, also for another database. */
void table_check_free(struct table_check *check);

#endif
