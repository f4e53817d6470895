/* See msgids.h. Thread: loop. */
#include "msgids.h"

#include "common/assert.h"
#include "common/probing.h"

enum { CAPACITY_MIN = 16 };

static uint64_t
hash(const void *slot)
{
    return probing_spread(*(const uint64_t *)slot);
}

static const struct probing probing = {sizeof(uint64_t), sizeof(uint64_t), hash};

bool
msgids_add(struct msgids *msgids, uint32_t msgid)
{
    uint64_t held = (uint64_t)msgid + 1;
    if (msgids->count * 2 >= msgids->capacity) {
        uint32_t capacity = msgids->capacity == 0 ? CAPACITY_MIN : msgids->capacity * 2;
        msgids->slots = probing_grow(&probing, msgids->slots, msgids->capacity, capacity);
        msgids->capacity = capacity;
    }
    uint64_t *slot = probing_find(&probing, msgids->slots, msgids->capacity, &held);
    if (*slot != 0) {
        return false;
    }
    *slot = held;
    msgids->count++;
    QO_POST(msgids->count * 2 <= msgids->capacity);
    return true;
}

bool
msgids_have(const struct msgids *msgids, uint32_t msgid)
{
    uint64_t held = (uint64_t)msgid + 1;
    return msgids->count > 0 &&
           *(const uint64_t *)probing_find(&probing, msgids->slots, msgids->capacity, &held) != 0;
}

void
msgids_remove(struct msgids *msgids, uint32_t msgid)
{
    QO_PRE(msgids->count > 0);
    uint64_t held = (uint64_t)msgid + 1;
    uint64_t *slot = probing_find(&probing, msgids->slots, msgids->capacity, &held);
    QO_ASSERT(*slot != 0);
    msgids->count--;
    probing_remove(&probing, msgids->slots, msgids->capacity, slot);
}

void
msgids_free(struct msgids *msgids)
{
    mem_free(msgids->slots);
    *msgids = (struct msgids){0};
}
