/*
 * lost_writes: the journal of a preloaded library that makes a killed process lose its unsynced
 * writes, as in a power cut. lost_writes.c writes the journal while a process runs, and
 * lost_writes_back.c reverts the recorded writes at the next start. Thread: any.
 */
#ifndef SUPPORT_LOST_WRITES_H
#define SUPPORT_LOST_WRITES_H

#include <stdint.h>

enum { PATH_BYTES = 1024 };

/* The header of a journal entry. The entry's payload follows it, and has the size `bytes`. The
 * payload is the old data that a write has overwritten, or the new name of a renamed file. */
struct lost_entry {
    char kind; /* One of the letters in the enums below. */
    char path[255];
    uint64_t number; /* Counts from 1. */
    uint64_t upto;   /* For SYNCED, the sync covers the file's entries up to this number. */
    uint64_t offset, length, size_before;
    uint64_t bytes;
};
enum { WRITTEN = 'W', SYNCED = 'S', RENAMED = 'R', REMOVED = 'U', SIZED = 'T' };
/* The library delays writes to O_DSYNC files. It records DELAYED before the delay, and BEGUN after
 * it. */
enum { DELAYED = 'D', BEGUN = 'B' };

/* Prints `what` and errno, and aborts the process. */
_Noreturn void lost_die(const char *what);

/* Reverts all writes in the journal that no sync has covered. `directory` is the data directory.
 * Called before any write is recorded. */
void lost_revert(int journal, const char *directory);

#endif
