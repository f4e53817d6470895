/*
 * sweep: deletes stale rows from the lists of the orders in each state. The sweeper, a background
 * thread, does this in bulk, so that a transition does not have to delete a row.
 *
 * A transition adds a row to the list of the order's new state. (RocksDB stores several of these
 * rows as one, see runs.h.) The row in the old list becomes stale. The seq of a row is that of the
 * event with which the order entered the state. Readers compare it with the seq in the order's
 * record, and skip the row if they differ. A stale row never becomes valid again: if the order
 * returns to the state, it gets a new row with a new seq. So a stale row may be deleted at any
 * time. Until then it takes space, and each reader has to skip it, which is fast as long as the
 * table of left.h remembers that the row is stale.
 *
 * Blocks   The list of each (machine, state) is divided into blocks of SWEEP_BLOCK_SEQS seqs. A
 *          counter for each block records how many rows were put, and how many are stale. A block
 *          is closed once the store's last seq has passed its end, because it can get no more rows
 *          then. A closed block in which all rows are stale is deleted without checking
 *          any row. If only most rows are stale, the block is read row by row. The sweeper
 *          looks each row up in the table of left.h. If the table does not cover the row, it reads
 *          the order's record. It first waits for SWEEP_PATIENCE_BLOCKS further blocks, because by
 *          then all rows may be stale, which saves the reads.
 * Trust    A counter exists only if this process has seen the first put of its block. So if the
 *          counter has as many stale rows as puts, all rows of the block are stale. A block has no
 *          counter if it began before the store was opened, or if the table of counters had no room
 *          for it (`tracked_from`).
 * Order    A block is passed to the sweeper after the commit that made its rows stale. Otherwise,
 *          after a crash, the disk could have the deletion without that commit.
 * Unknown  For stale rows without a counter, only their total number is known. After the store was
 *          opened, and each time SWEEP_UNKNOWN_MAX such rows have appeared, the sweeper does a
 *          walk: it reads all lists up to the highest seq of these rows.
 * Sample   Most rows of a large store are valid, so a walk checks only a sample against the orders'
 *          records. The gap between two checks grows by one row after a valid row, and is halved
 *          after a stale one. So a walk may keep scattered stale rows, as the counters do, but at
 *          most 2 * SWEEP_GAP_MAX consecutive ones, and none at the head of a list.
 * Removed  When their retention period is over, ended orders are removed, lowest seq first
 *          (apply/retention/keep.c). If a state is final in all versions of its machine, the rows
 *          of removed orders are not counted as stale. Instead, the sweeper deletes all rows below
 *          the machine's first kept seq (store/keep.h), and readers begin there.
 * Ranges   Rows are deleted singly, because walks ignore the deletion of a range (rocks/rocks.c).
 * Limits   The state thread has SWEEP_COUNTERS_MAX counters. If all are in use, it drops a counter
 *          with few stale rows, and these rows then count as unknown. SWEEP_BACKLOG_MAX blocks can
 *          wait for the sweeper. If this backlog is full, the state thread tries again when the
 *          next block closes.
 *
 * Thread: `sweep_counters` belong to the state thread, `sweeper` to the sweeping thread. They share
 * `sweep_backlog`, whose lock is held for a few instructions, several times per second.
 */
#ifndef STORE_LISTS_SWEEP_H
#define STORE_LISTS_SWEEP_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "bounds.h"
#include "common/bytes.h"
#include "keys.h"

enum {
    SWEEP_BLOCK_SEQS = 1 << SWEEP_BLOCK_SHIFT,
    SWEEP_SLOTS = 2 * SWEEP_COUNTERS_MAX, /* See common/probing.h. */
    /* A block with this share of stale rows is worth reading row by row. */
    SWEEP_STALE_PERCENT = 90,
    SWEEP_PATIENCE_BLOCKS = 4, /* See `Blocks` above. */
    /* See `Sample` above. While the gap is below the minimum, every row is checked. */
    SWEEP_GAP_MIN = 16,
    SWEEP_GAP_MAX = 256,
};

struct sweep_counter {
    uint64_t block; /* seq / SWEEP_BLOCK_SEQS */
    uint16_t machine, state;
    uint16_t put, stale; /* Numbers of rows, at most SWEEP_BLOCK_SEQS. `put` is 0 in a free slot. */
};

struct sweep_counters {
    struct sweep_counter *slots; /* SWEEP_SLOTS */
    uint32_t count;
    uint32_t hand;         /* The slot where the search for a counter to remove continues. */
    uint64_t tracked_from; /* Blocks with a lower number get no counter. */
    uint64_t open_block;   /* The block of the last committed seq. */
    struct buf left;       /* struct list_key: rows that become stale with the next commit. */
    uint64_t unknown;      /* Stale rows without a counter since the last walk was requested. */
    uint64_t unknown_seq;  /* The highest seq of these rows. */
};

/* A closed block, as the sweeper gets it. */
struct sweep_block {
    uint64_t block;
    uint16_t machine, state;
    uint16_t rows; /* Stale rows. */
    bool all_stale;
};

struct sweep_backlog {
    pthread_mutex_t lock;
    uint32_t count;
    struct sweep_block *blocks; /* SWEEP_BACKLOG_MAX, as a stack. */
    bool walk;                  /* There are unknown stale rows: read all lists up to walk_to. */
    uint64_t walk_to;
};

struct sweep_sample {
    uint16_t machine, state;
    uint32_t gap, skipped; /* In rows. */
};

struct sweeper {
    struct sweep_block *blocks; /* From the backlog; `next` to `count` are still to do. */
    uint32_t next, count;
    uint64_t resume_seq; /* Where to continue in block `next`, or 0 for its start. */
    bool walking;
    uint64_t walk_to;
    struct key walk_at; /* Where the walk continues. */
    struct sweep_sample sample;
    struct buf record;
    struct buf kept; /* The rows of one run (runs.h) that are not stale. */
    /* The sweeper also deletes the stale rows of past timeouts. It continues at this deadline. */
    int64_t deadline_from;
    /* For each machine, a block number. In all lower blocks, the rows of removed orders have been
     * deleted. */
    uint64_t removed[QO_DEFINITIONS_MAX];
};

struct store;

void sweep_open(struct store *store);
void sweep_close(struct store *store);
/* Called for each new row, for each row that becomes stale, and after each commit. Thread: state.
 */
void sweep_put(struct store *store, uint16_t machine, uint16_t state, uint64_t entered_seq);
void sweep_leave(struct store *store, uint16_t machine, uint16_t state, uint64_t entered_seq);
void sweep_committed(struct store *store);
/* The number of blocks that the sweeper has not collected yet, plus one if a walk through all lists
 * was requested and has not begun. Thread: any. */
uint64_t sweep_backlog_count(struct store *store);

#endif
