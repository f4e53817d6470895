/* See machine/translate.h. Thread: any; pure. */
#include "machine/translate.h"

#include "common/arena.h"
#include "common/assert.h"
#include "common/attributes.h"
#include "decide/value.h"
#include "machine/holder.h"
#include "versions/aliases.h"

/* The charge against the budget for looking up one name in one version. */
enum { LOOKUP_COST = 64 };

static bool
may_change_unit(const struct machine *latest, const struct machine *receiver, struct bytes name)
{
    const struct machine *oldest = receiver;
    const struct machine *newest = receiver;
    for (const struct machine *version = latest; version != NULL; version = version->before) {
        if (machine_attribute_find(version, name) >= 0) {
            oldest = machine_version(version) < machine_version(oldest) ? version : oldest;
            newest = lineage_newer(version, newest);
        }
    }
    for (const struct machine *version = newest; version != oldest; version = version->before) {
        QO_ASSERT(version != NULL);
        if (holder_is_replaced(latest, version, name)) {
            return true;
        }
    }
    return false;
}

int32_t
translate_name(const struct machine *latest, const struct machine *receiver, struct bytes name)
{
    int32_t found = machine_attribute_find(receiver, name);
    if (found >= 0) {
        return found;
    }
    found = lineage_find(latest, LINEAGE_ATTRIBUTE, receiver, name);
    return found < 0 || may_change_unit(latest, receiver, name) ? -1 : found;
}

static uint32_t
count_unknown(const struct machine *receiver, struct bytes sent)
{
    struct attributes_iterator iterator = attributes_begin(sent);
    struct attribute one;
    uint32_t count = 0;
    while (attributes_next(&iterator, &one)) {
        count += machine_attribute_find(receiver, one.name) < 0;
    }
    return count;
}

bool
translate_is_needed(const struct machine *receiver, struct bytes sent)
{
    return count_unknown(receiver, sent) > 0;
}

static uint32_t
count_versions(const struct machine *latest)
{
    uint32_t count = 0;
    for (; latest != NULL; latest = latest->before) {
        count++;
    }
    return count;
}

struct bytes
translate_attributes(const struct machine *latest, const struct machine *receiver,
                     struct bytes sent, struct arena *arena, struct machine_budget *budget)
{
    uint32_t unknown = latest->aliases == NULL ? 0 : count_unknown(receiver, sent);
    if (unknown == 0) {
        return sent;
    }
    budget->spent += sent.size + (uint64_t)LOOKUP_COST * unknown * count_versions(latest);
    if (budget->spent > budget->limit) {
        return sent;
    }

    struct attribute_values values;
    struct attribute_set given = {{0, 0}};
    struct attributes_iterator iterator = attributes_begin(sent);
    struct attribute one;
    while (attributes_next(&iterator, &one)) {
        int32_t target = translate_name(latest, receiver, one.name);
        if (target < 0 || set_contains(&given, (uint16_t)target)) {
            return sent;
        }
        set_add(&given, (uint16_t)target);
        values.of[target] = (struct value){one.type, one.value};
    }

    struct buf list = {0};
    struct attributes_builder builder = attributes_build(&list);
    for (uint16_t i = 0; i < machine_attribute_count(receiver); i++) {
        if (set_contains(&given, i)) {
            value_append(&builder, machine_attribute_name(receiver, i), values.of[i]);
        }
    }
    return value_finish_list(arena, &builder);
}
