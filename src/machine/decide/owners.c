/* See machine/owners.h. Thread: any; pure. */
#include "machine/owners.h"

#include "common/arena.h"
#include "common/attributes.h"
#include "machine/lineage.h"
#include "opened.h"

uint32_t
owners_roles(const struct machine *latest, const struct machine_sender *sender)
{
    uint32_t roles = 0;
    for (uint32_t i = 0; i < latest->definition.owners_count; i++) {
        if (definition_find(sender->roles, sender->roles_count, sizeof sender->roles[0],
                            latest->definition.owners[i].role) >= 0) {
            roles |= UINT32_C(1) << i;
        }
    }
    return roles;
}

struct bytes
owners_role_name(const struct machine *latest, uint32_t role)
{
    return role < latest->definition.owners_count ? latest->definition.owners[role].role
                                                  : BYTES_NONE;
}

int32_t
owners_find_role(const struct machine *latest, struct bytes name)
{
    return definition_find_owner(&latest->definition, name);
}

struct bytes
owners_attribute(const struct machine *latest, uint32_t role)
{
    QO_PRE(role < latest->definition.owners_count);
    uint8_t attribute = latest->definition.owners[role].attribute;
    return attribute == OWNER_IS_ID ? BYTES_NONE : machine_attribute_name(latest, attribute);
}

struct bytes
owners_actor(const struct machine *latest, uint32_t role, struct owned_order order)
{
    struct bytes name = owners_attribute(latest, role);
    struct attribute found;
    if (name.data == NULL) {
        return order.id;
    }
    name = lineage_name_in(latest, order.attributes, name);
    /* The attribute may have another type in the order's own version. */
    bool is_string = attributes_find(order.attributes, name, &found) && found.type == VALUE_TEXT;
    return is_string ? value_text(found.value) : BYTES_NONE;
}

uint32_t
owners_select(const struct machine *latest, uint32_t roles, struct bytes actor,
              struct owned_order order)
{
    uint32_t selected = 0;
    for (uint32_t i = 0; i < latest->definition.owners_count && actor.size > 0; i++) {
        if ((roles >> i & 1) != 0 && bytes_equal(owners_actor(latest, i, order), actor)) {
            selected |= UINT32_C(1) << i;
        }
    }
    return selected;
}

bool
owners_see(const struct machine *latest, uint32_t roles, struct bytes attribute)
{
    int32_t index = lineage_find(latest, LINEAGE_ATTRIBUTE, latest, attribute);
    for (uint32_t i = 0; i < latest->definition.owners_count && index >= 0; i++) {
        if ((roles >> i & 1) != 0 &&
            set_contains(&latest->definition.owners[i].sees, (uint16_t)index)) {
            return true;
        }
    }
    return false;
}

struct machine_sender
owners_limit_sender(const struct machine *latest, uint32_t roles,
                    const struct machine_sender *sender, struct arena *arena)
{
    struct bytes *names = arena_alloc(arena, sender->roles_count * sizeof names[0]);
    uint32_t count = 0;
    for (uint32_t i = 0; i < sender->roles_count; i++) {
        int32_t role = definition_find_owner(&latest->definition, sender->roles[i]);
        if (role < 0 ? !sender->is_owner : (roles >> role & 1) != 0) {
            names[count++] = sender->roles[i];
        }
    }
    return (struct machine_sender){names, count, sender->is_owner};
}
