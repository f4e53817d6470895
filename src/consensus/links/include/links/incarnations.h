/*
 * incarnations: remembers the incarnation of each other member. An incarnation is the random number
 * that a data directory gets when it is created, so it identifies the directory.
 *
 * A member that returns with another directory has lost the data that it had acknowledged. If it
 * voted under its old id, it could help to elect a leader that is missing an acknowledged write. So
 * the members that know the old directory refuse to connect to this member (links.h). Members that
 * have never connected to the old directory cannot detect this.
 *
 * The file DIRECTORY/incarnations (files/checked.h) has id:le32 incarnation:le64 for each member.
 * Thread: the loop. Blocks on the disk at the first link to each member.
 */
#ifndef CONSENSUS_INCARNATIONS_H
#define CONSENSUS_INCARNATIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/limits.h"
#include "links/transport.h"

struct incarnations {
    char directory[QO_PATH_MAX];
    uint32_t count;
    struct {
        uint32_t id;
        uint64_t incarnation;
    } known[QO_MEMBERS_MAX];
};

/* Reads the file. Ends the process if it is damaged (FATAL_CORRUPT). */
void incarnations_open(struct incarnations *incarnations, const char *directory);

/* Returns whether member `id` had another directory before. */
bool incarnations_differ(const struct incarnations *incarnations, uint32_t id,
                         uint64_t incarnation);

/* Stores the incarnation of member `id`, unless it is known already. Ends the process if that fails
 * (FATAL_STORAGE). The member must have proved that it knows the cluster's secret, and
 * incarnations_differ() must be false. */
void incarnations_add(struct incarnations *incarnations, uint32_t id, uint64_t incarnation);

/* Forgets all members except `members`. This is safe, because the id of a removed member is never
 * used again. */
void incarnations_keep(struct incarnations *incarnations, const struct transport_member *members,
                       uint32_t count);

#endif
