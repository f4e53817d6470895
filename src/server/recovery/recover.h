/*
 * recover: the command `quorderd recover`. It checks the options against the log and the store,
 * asks the members whether this is a drill, saves the entries that it will drop, and then recovers
 * the member (consensus/recovery.h). It never executes an entry.
 *
 * Thread: main.
 */
#ifndef SERVER_RECOVERY_RECOVER_H
#define SERVER_RECOVERY_RECOVER_H

#include <stdbool.h>
#include <stdint.h>

struct recover_options {
    const char *directory;
    const char *cluster_id; /* NULL keeps the id. */
    uint64_t until;         /* The last entry to keep. 0 keeps all. */
    bool look;              /* Only check and print. */
    bool drill;             /* Make it a drill without asking the members. */
    bool paused;            /* Pause all timeouts. */
    bool closed;            /* Also close the cluster (store/closure.h). */
};

/* Prints the result and the next steps. On failure, returns false and writes the reason to
 * `why_out` (CONSENSUS_TEXT_MAX bytes). */
bool recover_member(const struct recover_options *options, char *why_out);

/* Ends the process if a drill would serve under the id and at the address of its original. */
void recover_check_start(const char *directory, const char *cluster_id, const char *listen);

#endif
