/*
 * join_role: stores the role that a new member should get once it has joined the cluster. The role
 * is kept in the file `joins` of the node directory.
 *
 * `quorderd join` writes the file. Once the member has its role, the file contains `done`. So if
 * operators change the role later, the member does not ask for its original role again. If the file
 * does not exist, the member should become a voter.
 *
 * Thread: any; blocks on disk.
 */
#ifndef SERVER_MEMBERS_JOIN_ROLE_H
#define SERVER_MEMBERS_JOIN_ROLE_H

#include <stdbool.h>

/* These numbers are also used in messages between members (joins.h). */
enum join_role {
    JOIN_ROLE_REACHED = 0, /* The member has its role. */
    JOIN_ROLE_VOTER = 1,
    JOIN_ROLE_STANDBY = 2, /* Replicates without a vote. */
};

/* Replaces the file atomically and durably. On failure, returns false and sets errno; the file then
 * has either the previous role or the new one. */
bool join_role_write(const char *directory, enum join_role role);
enum join_role join_role_read(const char *directory);

#endif
