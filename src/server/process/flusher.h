/*
 * flusher: limits the work that a start must repeat after a crash.
 *
 * A start executes all entries since the last flush of the store. RocksDB flushes only when a
 * memtable is full, but some entries take long and write almost nothing, such as a take that finds
 * no order. So the store is also flushed after QO_UNFLUSHED_WORK_MS of work.
 *
 * Thread: loop.
 */
#ifndef SERVER_PROCESS_FLUSHER_H
#define SERVER_PROCESS_FLUSHER_H

#include "node.h"

void flusher_tick(struct node *node);

#endif
