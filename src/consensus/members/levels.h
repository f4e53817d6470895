/*
 * levels: tracks the level of each member's build. A cluster's level determines which commands and
 * formats it uses (common/level.h), and a build's level is the highest one that it supports. The
 * cluster's level is raised only if every member supports the new one, so that no member gets
 * commands that it cannot execute.
 *
 * The level of this node's build is in consensus_options. Each member sends its level to the others
 * every QO_LEVEL_TELL_MS and when a link comes up. A member that has not sent its level lately
 * counts as level 1, because it may run the first release, which never sends a level. Thread: the
 * loop.
 */
#ifndef CONSENSUS_MEMBERS_LEVELS_H
#define CONSENSUS_MEMBERS_LEVELS_H

#include <stdint.h>

#include "common/bytes.h"
#include "common/limits.h"
#include "links/transport.h"
#include "notes.h"

struct levels_member {
    uint32_t id;
    uint8_t level;
    uint64_t received_ms;
};

struct levels {
    const struct transport *transport;
    uint32_t self;
    uint8_t level;
    uint32_t members_count;
    struct levels_member members[QO_MEMBERS_MAX];
    uint64_t now_ms, next_ms;
};

/* `transport` must stay valid until the process ends. */
void levels_init(struct levels *levels, const struct transport *transport, uint32_t self,
                 uint8_t level);
/* Adds a member, which may be `self`. Does nothing if the member is known. At most QO_MEMBERS_MAX
 * members. */
void levels_add(struct levels *levels, uint32_t id);
void levels_remove(struct levels *levels, uint32_t id);
/* Handles a note (a small message, see notes.h) from a member. Ignores other kinds and sizes. */
void levels_receive(struct levels *levels, uint32_t from, uint8_t kind, struct bytes body);
/* Call this when the link to a member has come up or is lost. */
void levels_linked(struct levels *levels, uint32_t member, bool up);
/* Called on every tick. Sends this node's level every QO_LEVEL_TELL_MS. `now_ms` is monotonic. */
void levels_tick(struct levels *levels, uint64_t now_ms);

/* Returns the level of one member. */
uint8_t levels_of(const struct levels *levels, uint32_t member);
/* Returns the lowest level of all members, and a member that has it. */
uint8_t levels_lowest(const struct levels *levels, uint32_t *member_out);

#endif
