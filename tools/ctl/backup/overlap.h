/*
 * overlap: checks that the entries which `backup follow` receives continue the log in its
 * directory.
 *
 * The client reconnects silently, so each response of backup.log is checked. Usually its key
 * `previous` equals the checksum of the last written entry, and the check costs nothing. At the
 * start, and whenever that comparison is impossible, the directory's tip is compared (tip.h).
 *
 * Thread: main.
 */
#ifndef CTL_BACKUP_OVERLAP_H
#define CTL_BACKUP_OVERLAP_H

#include "backup/tip.h"

/* Starts as zeros. */
struct overlap {
    bool is_compared;  /* The cluster had the tip, or nothing could be compared. */
    uint64_t next;     /* `previous` is valid for a request of this entry. */
    uint32_t previous; /* 0 if unknown. */
    /* The last appended entry with commands, or 0. The cluster's point is never before it. */
    uint64_t entry_index;
};

/* Both functions are for a response to a request of the entry `segment->next`. They return
 * TIP_PRESENT if the backup may continue, and never TIP_UNKNOWN. With TIP_LOST, they set
 * `*sign_out`. */

/* Checks a result of the segment's epoch. */
enum tip_verdict overlap_check(struct overlap *overlap, struct ctl *ctl,
                               const struct segment *segment, const struct qo_result *log,
                               const char **sign_out);
/* Checks the cluster after it has reported that it has deleted the entry. */
enum tip_verdict overlap_check_gap(struct ctl *ctl, const struct segment *segment,
                                   const char **sign_out);

/* Call it for each entry that is appended. */
void overlap_advance(struct overlap *overlap, const struct journal_entry *entry);

#endif
