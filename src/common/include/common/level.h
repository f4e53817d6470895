/*
 * level: the levels of a cluster.
 *
 * The level is a number that determines which commands and formats the cluster uses, so that all
 * members understand them. The level is part of the replicated state, and a command in the log
 * raises it. So all members begin to use a feature at the same entry, and members that run
 * different releases never execute an entry differently. Requests for a feature of a higher level
 * are refused with `reason: level`. Before the code uses a feature, it checks the level, for
 * example with `level >= LEVEL_4`. include/PROTOCOL.md, "Level", lists the features.
 */
#ifndef COMMON_LEVEL_H
#define COMMON_LEVEL_H

#define LEVEL_1 1u
#define LEVEL_4 4u /* No cluster has level 2 or 3. */
#define LEVEL_5 5u /* The release of commit 2556c6c0. */
#define LEVEL_6 6u /* Release 0.2.0, commit 8028be82. */
#define LEVEL_7 7u /* Release 0.3.0, commit 67f8a2dc. */
#define LEVEL_8 8u /* Release 0.4.0. */

/* The highest level that this build supports, which is the level of a new cluster. */
#define LEVEL_NEWEST LEVEL_8

#endif
