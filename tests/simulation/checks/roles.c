/* Tracks the committed role of each member. See roles.h. Thread: the simulator has only one. */
#include "checks/roles.h"

#include "member.h"
#include "raft/configuration.h"
#include "story.h"

static enum role roles[MEMBERS_MAX + 1];
/* For each member and role, the log index at which the member last got the role. */
static uint64_t since[MEMBERS_MAX + 1][ROLE_VOTER + 1];
static bool was_member[MEMBERS_MAX + 1];
static uint64_t newest_index = 1;

void
roles_assign_first(unsigned count, unsigned voters)
{
    for (unsigned id = 1; id <= count; id++) {
        roles[id] = id <= voters ? ROLE_VOTER : ROLE_STANDBY;
        was_member[id] = true;
    }
}

static enum role
role_in(const struct raft_configuration *configuration, unsigned id)
{
    const struct raft_server *server = configuration_find(configuration, id);
    return server == NULL                 ? ROLE_NONE
           : server->role == RAFT_VOTER   ? ROLE_VOTER
           : server->role == RAFT_STANDBY ? ROLE_STANDBY
                                          : ROLE_SPARE;
}

void
roles_committed(uint64_t index, const struct raft_entry *entry)
{
    struct raft_configuration configuration;
    if (entry->type != RAFT_CHANGE || index <= newest_index) {
        return;
    }
    newest_index = index;
    EXPECT(configuration_read(entry, &configuration), "entry %llu has no valid configuration",
           (unsigned long long)index);
    for (unsigned id = 1; id <= members_count(); id++) {
        enum role role = role_in(&configuration, id);
        if (role != roles[id]) {
            since[id][role] = index;
            roles[id] = role;
        }
        was_member[id] = was_member[id] || role != ROLE_NONE;
    }
    raft_configuration_close(&configuration);
}

enum role
roles_of(unsigned id)
{
    return roles[id];
}

bool
roles_was_removed(unsigned id)
{
    return was_member[id] && roles[id] == ROLE_NONE;
}

bool
roles_became(unsigned id, enum role role, uint64_t index)
{
    return since[id][role] > index;
}

uint64_t
roles_index(void)
{
    return newest_index;
}
