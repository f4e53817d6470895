/* Tracks the level of each member: the newest set of commands and formats that the member's build
 * supports. See levels.h. Thread: the loop. */
#include "levels.h"

#include "common/assert.h"

void
levels_init(struct levels *levels, const struct transport *transport, uint32_t self, uint8_t level)
{
    QO_PRE(transport != NULL && level >= 1);
    *levels = (struct levels){.transport = transport, .self = self, .level = level};
}

void
levels_add(struct levels *levels, uint32_t id)
{
    for (uint32_t i = 0; i < levels->members_count; i++) {
        if (levels->members[i].id == id) {
            return;
        }
    }
    QO_PRE(id != 0 && levels->members_count < QO_MEMBERS_MAX);
    levels->members[levels->members_count++] = (struct levels_member){.id = id, .level = 1};
}

void
levels_remove(struct levels *levels, uint32_t id)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < levels->members_count; i++) {
        levels->members[kept] = levels->members[i];
        kept += levels->members[i].id != id ? 1 : 0;
    }
    levels->members_count = kept;
}

void
levels_receive(struct levels *levels, uint32_t from, uint8_t kind, struct bytes body)
{
    if (kind != LEVELS_TELL || body.size != 1) {
        return;
    }
    for (uint32_t i = 0; i < levels->members_count; i++) {
        struct levels_member *member = &levels->members[i];
        if (member->id == from) {
            member->level = body.data[0];
            member->received_ms = levels->now_ms;
        }
    }
}

static void
send_level(const struct levels *levels, uint32_t member)
{
    const struct transport *transport = levels->transport;
    transport->note(transport->context, member, LEVELS_TELL, bytes_make(&levels->level, 1));
}

/* Discards the member's level, because the member may have restarted with another build. */
void
levels_linked(struct levels *levels, uint32_t member, bool up)
{
    for (uint32_t i = 0; i < levels->members_count; i++) {
        if (levels->members[i].id == member) {
            levels->members[i].level = 1;
        }
    }
    if (up) {
        send_level(levels, member);
    }
}

void
levels_tick(struct levels *levels, uint64_t now_ms)
{
    QO_PRE(now_ms >= levels->now_ms);
    levels->now_ms = now_ms;
    if (now_ms < levels->next_ms) {
        return;
    }
    levels->next_ms = now_ms + QO_LEVEL_TELL_MS;
    for (uint32_t i = 0; i < levels->members_count; i++) {
        if (levels->members[i].id != levels->self) {
            send_level(levels, levels->members[i].id);
        }
    }
}

/* A reported level expires, because the member may have been downgraded to the first release of
 * Quorder, which never reports a level. */
static uint8_t
level_of(const struct levels *levels, const struct levels_member *member)
{
    bool fresh = levels->now_ms - member->received_ms < 3ull * QO_LEVEL_TELL_MS;
    return fresh ? member->level : 1;
}

uint8_t
levels_of(const struct levels *levels, uint32_t member)
{
    for (uint32_t i = 0; i < levels->members_count; i++) {
        if (levels->members[i].id == member) {
            return level_of(levels, &levels->members[i]);
        }
    }
    return 1;
}

uint8_t
levels_lowest(const struct levels *levels, uint32_t *member_out)
{
    uint8_t lowest = levels->level;
    *member_out = levels->self;
    for (uint32_t i = 0; i < levels->members_count; i++) {
        const struct levels_member *member = &levels->members[i];
        uint8_t level = level_of(levels, member);
        if (member->id != levels->self && level < lowest) {
            lowest = level;
            *member_out = member->id;
        }
    }
    return lowest;
}
