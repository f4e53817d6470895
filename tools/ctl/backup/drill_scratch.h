/*
 * drill_scratch: the directory in which `backup drill` works, and the programs that write to it.
 *
 * Erasure does not reach these files, so they must not outlive the drill. A child process, the
 * *sweeper*, waits until the drill has ended in any way. It then stops the programs and removes the
 * directory. If the sweeper dies too, as in a crash of the host, the next drill removes the files.
 * A marker file shows that the directory is a drill's, and a lock that it is in use.
 *
 * Thread: main. `why_out` has ARCHIVE_WHY_MAX bytes.
 */
#ifndef CTL_BACKUP_DRILL_SCRATCH_H
#define CTL_BACKUP_DRILL_SCRATCH_H

#include <sys/types.h>

#include "backup/series.h"

/* The dot keeps this name apart from those of backup directories, which are cluster ids. */
#define DRILL_SCRATCH_NAME "quorder-drill.tmp"
/* The file with the standard output of the last program. */
#define DRILL_SCRATCH_OUTPUT "output"

struct drill_scratch {
    char path[QO_PATH_MAX + 1];
    pid_t sweeper;    /* Also the process group of the programs; 0 unless the directory is open. */
    int lock_fd;      /* The directory. */
    int drill_fd;     /* The sweeper begins when this socket closes. */
    int programs_fd;  /* The programs inherit this socket, so it closes when all have exited. */
    uint64_t reserve; /* A program is stopped when the disk has fewer free bytes. */
};

/* Creates the directory in `parent`, and makes SIGINT, SIGTERM and SIGHUP interrupt the drill. Call
 * it before any thread starts. */
bool drill_scratch_open(struct drill_scratch *scratch, const char *parent, char *why_out);
/* Stops the programs and removes the directory. Returns false if files remain. */
bool drill_scratch_close(struct drill_scratch *scratch);

void drill_scratch_path(const struct drill_scratch *scratch, const char *name,
                        char out[SERIES_PATH_MAX]);
/* Removes a file or a subdirectory. */
void drill_scratch_remove(const struct drill_scratch *scratch, const char *name);
uint64_t drill_scratch_free_bytes(const struct drill_scratch *scratch);

/* Returns the signal that has interrupted the drill, or 0. */
int drill_signal(void);

enum { DRILL_RUN_FAILED = -1, DRILL_RUN_NO_SPACE = -2 };

/* Runs a program, and forwards its messages. `words` is its argv. Returns its exit status, or one
 * of the values above. Unless that is 0, writes its last message or another reason to `why_out`. */
int drill_scratch_run(struct drill_scratch *scratch, const char *program, const char *const *words,
                      char *why_out);

#endif
