/* Executes COMMAND_MEMBER (apply/entry.h), which records the highest id that any member has
 * received, and the changed addresses of members. Thread: state. */
#include "cluster/cluster.h"
#include "common/assert.h"
#include "state.h"

/* Returns the member's index in `moved`, the list of members with a new address, or the index where
 * it would be inserted. */
static uint32_t
place_index(const struct store_members *members, uint32_t id)
{
    uint32_t at = 0;
    while (at < members->count && members->moved[at].id < id) {
        at++;
    }
    return at;
}

static bool
is_place_of(const struct store_members *members, uint32_t at, uint32_t id)
{
    return at < members->count && members->moved[at].id == id;
}

/* Sets the member's new address. Returns whether something changed. */
static bool
set_address(struct store_members *members, uint32_t id, struct bytes address)
{
    QO_PRE(address.size <= QO_ADDRESS_MAX && members->count <= QO_MEMBERS_MAX);
    uint32_t at = place_index(members, id);
    struct store_place *place = &members->moved[at];
    bool known = is_place_of(members, at, id);
    if ((known && bytes_equal(bytes_text(place->address), address)) ||
        (!known && members->count == QO_MEMBERS_MAX)) {
        return false;
    }
    if (!known) {
        memmove(place + 1, place, (members->count - at) * sizeof *place);
        members->count++;
    }
    *place = (struct store_place){.id = id};
    memcpy(place->address, address.data, address.size);
    return true;
}

static bool
remove_address(struct store_members *members, uint32_t id)
{
    uint32_t at = place_index(members, id);
    bool known = is_place_of(members, at, id);
    if (known) {
        members->count--;
        memmove(&members->moved[at], &members->moved[at + 1],
                (members->count - at) * sizeof members->moved[0]);
    }
    return known;
}

void
member_execute(struct apply *apply, uint32_t number, const struct command *command,
               struct command_result *result)
{
    struct store_members *members = &apply->members;
    struct outcome *outcome = arena_zalloc(apply->results, sizeof *outcome);
    bool given = command->member > members->last_id;
    result->outcomes = outcome;
    result->outcomes_count = 1;
    switch ((enum member_change)command->member_change) {
    case MEMBER_GIVEN:
        members->last_id = given ? command->member : members->last_id;
        outcome->changed = given;
        break;
    case MEMBER_MOVED:
        outcome->changed = set_address(members, command->member, command->address);
        break;
    case MEMBER_GONE:
        members->last_id = given ? command->member : members->last_id;
        outcome->changed = remove_address(members, command->member) || given;
        break;
    }
    if (outcome->changed) {
        store_put_members(apply->store, members);
        apply->members_changed = true;
    }
    trail_add(apply, number, 0, TRAIL_MEMBER, outcome->changed ? 1 : 0);
}
