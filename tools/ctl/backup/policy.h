/*
 * policy: the value of --keep that applies to a directory of `quorderctl backup follow`.
 *
 * The directory records its last value, so that a run without the option deletes no more than the
 * run before it. The record is outside sealed/, because files in an off-site copy must not change.
 *
 * The period of full backups is not recorded, because its default is the safest value.
 *
 * Thread: one at a time; blocks on the disk.
 */
#ifndef CTL_BACKUP_POLICY_H
#define CTL_BACKUP_POLICY_H

#include "backup/scrub.h"

enum { POLICY_VALUE_SIZE = 32 };

struct policy {
    const char *value;                /* NULL if unknown, which suspends pruning. */
    char recorded[POLICY_VALUE_SIZE]; /* The record at startup, or "". */
    bool needs_record, is_failure_reported;
};

/* Parses --keep into the limits of `scrub`. Returns false after printing what is wrong with it.
 * Rejects the unit `m`, which reads like months, unless the directory has recorded this value. */
bool policy_parse(const char *value, struct scrub *scrub);

/* Parses --full-every, which may be NULL. Returns false after printing what is wrong with it. */
bool policy_parse_period(const char *value, int64_t *period_us_out);

/* Chooses the value, applies it to `scrub`, and prints it. `given` is a valid --keep, or NULL.
 * Returns false, after a message, if the period of full backups exceeds the value. */
bool policy_choose(struct policy *policy, const char *given, int64_t full_period_us,
                   struct scrub *scrub);

/* Prints for how long a bucket must keep its objects, unless the value is unknown. */
void policy_print_lifecycle(const struct scrub *scrub, int64_t full_period_us);

/* Records the value, unless the directory has it already. A failure is only reported, because
 * pruning must continue on a full disk. The next call tries again. */
void policy_record(struct policy *policy, const char *directory);

void policy_warn_of_suspension(const char *directory);

#endif
