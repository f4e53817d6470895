/*
 * policy: the values of --keep and --full-every for a directory of `quorderctl backup follow`.
 *
 * The directory records the last value of each, so that a run without the options behaves like the
 * run before it. The records are outside sealed/, because files in an off-site copy must not
 * change.
 *
 * Thread: one at a time; blocks on the disk.
 */
#ifndef CTL_BACKUP_POLICY_H
#define CTL_BACKUP_POLICY_H

#include "backup/scrub.h"
#include "ctl.h"

enum { POLICY_VALUE_SIZE = 32 };

struct policy_option {
    const char *value;                /* NULL if --keep is unknown, which suspends pruning. */
    char recorded[POLICY_VALUE_SIZE]; /* The record at startup, or "". */
    bool needs_record, is_failure_reported;
};

struct policy {
    struct policy_option keep, period;
};

/* Parses --keep into the limits of `scrub`. Returns false after printing what is wrong with it.
 * Rejects the unit `m`, which reads like months, unless the directory has recorded this value. */
bool policy_parse(const char *value, struct scrub *scrub);

/* Parses --full-every, which may be NULL. Returns false after printing what is wrong with it. */
bool policy_parse_period(const char *value, int64_t *period_us_out);

/* Replaces missing options with their records or defaults, applies them to `scrub` and the period,
 * and prints them. The given options must have been parsed. Returns false, after a message, if the
 * period of full backups exceeds the restore window. */
bool policy_choose(struct policy *policy, const struct ctl *ctl, int64_t *period_us_in_out,
                   struct scrub *scrub);

/* Prints for how long a bucket must keep its objects, unless --keep is unknown. */
void policy_print_lifecycle(const struct scrub *scrub, int64_t full_period_us);

/* Records the values, unless the directory has them already. A failure is only reported, because
 * pruning must continue on a full disk. The next call tries again. */
void policy_record(struct policy *policy, const char *directory);

void policy_warn_of_suspension(const char *directory);

#endif
