/* Encodes and decodes additions, the optional fields at the end of a compiled definition of format
 * 4 to 10 (definition.h). Each addition begins with a tag of one byte. The additions are sorted by
 * tag. Thread: any; pure. */
#include "code.h"
#include "decode.h"
#include "quantity.h"

enum addition {
    ADDITION_END = 0,
    ADDITION_KEEP = 1,
    ADDITION_PERSONAL = 2,
    ADDITION_FORGET = 3,
    ADDITION_LOOSE = 4,
    ADDITION_OWNERS = 5,
    ADDITION_MONEY = 6,
    ADDITION_MIGRATE = 7,
    ADDITION_RENAMED_VALUES = 8,
    ADDITION_REPLACES = 9,
    ADDITION_CALENDARS = 10,
};

/* Returns the attributes that are personal, have a loose index, or are money. */
static struct attribute_set
marked_attributes(const struct definition *definition, enum addition tag)
{
    struct attribute_set marked = {{0, 0}};
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        const struct definition_attribute *attribute = &definition->attributes[i];
        if (tag == ADDITION_PERSONAL ? attribute->personal
            : tag == ADDITION_LOOSE  ? attribute->loose
                                     : attribute->money.data != NULL) {
            set_add(&marked, i);
        }
    }
    return marked;
}

bool
definition_has_personal(const struct definition *definition)
{
    struct attribute_set personal = marked_attributes(definition, ADDITION_PERSONAL);
    return !set_empty(&personal);
}

bool
definition_has_additions(const struct definition *definition)
{
    return definition->keep.data != NULL || definition_has_personal(definition);
}

static void
put_period(struct buf *out, enum addition tag, struct bytes period)
{
    if (period.data != NULL) {
        buf_put_u8(out, (uint8_t)tag);
        buf_put_bytes8(out, period);
    }
}

static void
put_marked(struct buf *out, enum addition tag, const struct definition *definition)
{
    struct attribute_set marked = marked_attributes(definition, tag);
    if (!set_empty(&marked)) {
        buf_put_u8(out, (uint8_t)tag);
        encode_set(out, &marked, definition->attributes_count);
    }
}

static void
put_owners(struct buf *out, const struct definition *definition)
{
    if (definition->owners_count > 0) {
        buf_put_u8(out, ADDITION_OWNERS);
        buf_put_u8(out, definition->owners_count);
    }
    for (uint32_t i = 0; i < definition->owners_count; i++) {
        buf_put_bytes8(out, definition->owners[i].role);
        buf_put_u8(out, definition->owners[i].attribute);
        encode_set(out, &definition->owners[i].sees, definition->attributes_count);
    }
}

static void
put_money(struct buf *out, const struct definition *definition)
{
    put_marked(out, ADDITION_MONEY, definition);
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        if (definition->attributes[i].money.data != NULL) {
            buf_put_bytes8(out, definition->attributes[i].money);
        }
    }
}

static void
put_mappings(struct buf *out, const struct definition_mappings *mappings)
{
    buf_put_le16(out, (uint16_t)mappings->count);
    for (uint32_t i = 0; i < mappings->count; i++) {
        buf_put_bytes8(out, mappings->items[i].old);
        buf_put_u8(out, mappings->items[i].to);
    }
}

static void
put_computed(struct buf *out, const struct bytes *codes, uint16_t count)
{
    struct attribute_set computed = {{0, 0}};
    for (uint16_t i = 0; i < count; i++) {
        if (codes[i].size > 0) {
            set_add(&computed, i);
        }
    }
    encode_set(out, &computed, count);
    for (uint16_t i = 0; i < count; i++) {
        if (codes[i].size > 0) {
            buf_put_bytes16(out, codes[i]);
        }
    }
}

static void
put_migration(struct buf *out, const struct definition *definition)
{
    const struct definition_migration *migration = definition->migration;
    if (migration != NULL) {
        buf_put_u8(out, ADDITION_MIGRATE);
        put_mappings(out, &migration->states);
        put_mappings(out, &migration->attributes);
        put_mappings(out, &migration->drops);
        put_computed(out, migration->defaults, definition->attributes_count);
        put_computed(out, migration->sets, definition->attributes_count);
    }
}

static void
put_renamed_values(struct buf *out, const struct definition *definition)
{
    if (!definition_uses_format_8(definition)) {
        return;
    }
    const struct definition_renames *values = definition->migration->values;
    struct attribute_set enums = {{0, 0}};
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        if (values[i].count > 0) {
            set_add(&enums, i);
        }
    }
    buf_put_u8(out, ADDITION_RENAMED_VALUES);
    encode_set(out, &enums, definition->attributes_count);
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        if (values[i].count > 0) {
            buf_put_le16(out, (uint16_t)values[i].count);
        }
        for (uint32_t k = 0; k < values[i].count; k++) {
            buf_put_bytes8(out, values[i].items[k].old);
            buf_put_bytes8(out, values[i].items[k].to);
        }
    }
}

static void
put_calendars(struct buf *out, const struct definition *definition)
{
    if (definition->calendars_count > 0) {
        buf_put_u8(out, ADDITION_CALENDARS);
        buf_put_le16(out, definition->calendars_count);
    }
    for (uint16_t i = 0; i < definition->calendars_count; i++) {
        const struct definition_calendar *calendar = &definition->calendars[i];
        buf_put_bytes8(out, calendar->name);
        buf_put_bytes8(out, calendar->zone);
        buf_put_u8(out, calendar->closed_weekdays);
        buf_put_bytes16(out, calendar->holidays);
    }
}

void
definition_put_additions(struct buf *out, const struct definition *definition)
{
    put_period(out, ADDITION_KEEP, definition->keep);
    put_marked(out, ADDITION_PERSONAL, definition);
    put_period(out, ADDITION_FORGET, definition->forget);
    put_marked(out, ADDITION_LOOSE, definition);
    put_owners(out, definition);
    put_money(out, definition);
    put_migration(out, definition);
    put_renamed_values(out, definition);
    if (definition_replaces(definition) != 0) {
        buf_put_u8(out, ADDITION_REPLACES);
        buf_put_le32(out, definition_replaces(definition));
    }
    put_calendars(out, definition);
    buf_put_u8(out, ADDITION_END);
}

static bool
get_marked(struct cursor *cursor, enum addition tag, struct definition *definition)
{
    struct attribute_set marked;
    bool valid = decode_set(cursor, definition->attributes_count, &marked) && !set_empty(&marked);
    for (uint16_t i = 0; valid && i < definition->attributes_count; i++) {
        struct definition_attribute *attribute = &definition->attributes[i];
        if (tag == ADDITION_PERSONAL) {
            attribute->personal = set_contains(&marked, i);
        } else if (tag == ADDITION_MONEY && set_contains(&marked, i)) {
            attribute->money = cursor_bytes8(cursor);
            valid = (attribute->type == MACHINE_INTEGER || attribute->type == MACHINE_AMOUNTS) &&
                    definition_is_currency(definition, attribute->money);
        } else if (set_contains(&marked, i)) {
            attribute->loose = true;
            valid = attribute->indexed && attribute->type == MACHINE_STRING;
        }
    }
    return valid;
}

static bool
get_owners(struct cursor *cursor, struct definition *definition)
{
    uint8_t count = cursor_u8(cursor);
    bool valid = count >= 1 && count <= MACHINE_OWNERS_MAX;
    for (uint32_t i = 0; valid && i < count; i++) {
        struct definition_owner *owner = &definition->owners[definition->owners_count++];
        valid = decode_name(cursor, i == 0 ? BYTES_NONE : owner[-1].role, &owner->role);
        owner->attribute = cursor_u8(cursor);
        valid = valid && decode_set(cursor, definition->attributes_count, &owner->sees) &&
                (owner->attribute == OWNER_IS_ID ||
                 (owner->attribute < definition->attributes_count &&
                  attribute_can_name_owner(&definition->attributes[owner->attribute])));
    }
    return valid;
}

static bool
get_mappings(struct cursor *cursor, uint32_t max, uint16_t targets,
             struct definition_mappings *mappings)
{
    struct definition_mapping mapping = {BYTES_NONE, 0};
    uint16_t count = cursor_le16(cursor);
    bool valid = count <= max;
    for (uint16_t i = 0; valid && i < count; i++) {
        valid = decode_name(cursor, mapping.old, &mapping.old);
        mapping.to = cursor_u8(cursor);
        valid = valid && mapping.to < targets;
        definition_add_mapping(mappings, mapping);
    }
    return valid;
}

static bool
get_computed(struct cursor *cursor, const struct definition *definition, struct bytes *codes)
{
    struct attribute_set computed;
    bool valid = decode_set(cursor, definition->attributes_count, &computed);
    for (uint16_t i = 0; valid && i < definition->attributes_count; i++) {
        if (set_contains(&computed, i)) {
            codes[i] = cursor_bytes16(cursor);
            valid = codes[i].size > 0 && code_fits(definition, codes[i], i);
        }
    }
    return valid;
}

static bool
get_migration(struct cursor *cursor, struct definition *definition)
{
    struct definition_migration *migration = definition->migration = mem_zalloc(sizeof *migration);
    return get_mappings(cursor, QO_STATES_MAX, definition->states_count, &migration->states) &&
           get_mappings(cursor, QO_DECLARED_ATTRIBUTES_MAX, definition->attributes_count,
                        &migration->attributes) &&
           get_mappings(cursor, QO_DECLARED_ATTRIBUTES_MAX, 1, &migration->drops) &&
           get_computed(cursor, definition, migration->defaults) &&
           get_computed(cursor, definition, migration->sets);
}

static bool
get_renames(struct cursor *cursor, struct definition *definition, uint16_t attribute)
{
    const struct definition_attribute *declared = &definition->attributes[attribute];
    struct definition_rename rename = {BYTES_NONE, BYTES_NONE};
    uint16_t count = cursor_le16(cursor);
    bool valid = count >= 1 && count <= QO_RENAMED_VALUES_MAX;
    for (uint16_t i = 0; valid && i < count; i++) {
        valid = decode_name(cursor, rename.old, &rename.old) &&
                decode_name(cursor, BYTES_NONE, &rename.to) &&
                !definition_has_value(definition, declared, rename.old) &&
                definition_has_value(definition, declared, rename.to);
        definition_add_rename(&definition->migration->values[attribute], rename);
    }
    return valid;
}

static bool
get_renamed_values(struct cursor *cursor, struct definition *definition)
{
    struct attribute_set enums;
    bool valid = definition->migration != NULL &&
                 decode_set(cursor, definition->attributes_count, &enums) && !set_empty(&enums);
    for (uint16_t i = 0; valid && i < definition->attributes_count; i++) {
        valid = !set_contains(&enums, i) || get_renames(cursor, definition, i);
    }
    return valid;
}

static bool
get_replaces(struct cursor *cursor, struct definition *definition)
{
    uint32_t version = cursor_le32(cursor);
    if (definition->migration == NULL || version < 2 || version >= definition->version) {
        return false;
    }
    definition->migration->replaces = version;
    return true;
}

static bool
get_calendar(struct cursor *cursor, struct bytes last, struct definition_calendar *calendar)
{
    bool valid = decode_name(cursor, last, &calendar->name);
    calendar->zone = cursor_bytes8(cursor);
    calendar->closed_weekdays = cursor_u8(cursor);
    calendar->holidays = cursor_bytes16(cursor);
    for (uint32_t i = 1; valid && i < definition_holidays_count(calendar); i++) {
        valid = definition_holiday(calendar, i - 1) < definition_holiday(calendar, i);
    }
    return valid && !cursor->failed && definition_zone_valid(calendar->zone) &&
           calendar->closed_weekdays < CALENDAR_ALL_WEEKDAYS &&
           calendar->holidays.size % sizeof(uint32_t) == 0 &&
           definition_holidays_count(calendar) <= QO_CLOSED_DAYS_MAX;
}

static bool
get_calendars(struct cursor *cursor, struct definition *definition)
{
    const uint16_t count = cursor_le16(cursor);
    if (count == 0 || count > QO_CALENDARS_MAX) {
        return false;
    }
    struct definition_calendar *all = definition->calendars = mem_zalloc(count * sizeof *all);
    definition->calendars_count = count;
    bool valid = true;
    for (uint16_t i = 0; valid && i < count; i++) {
        valid = get_calendar(cursor, i == 0 ? BYTES_NONE : all[i - 1].name, &all[i]);
    }
    return valid;
}

static bool
get_addition(struct cursor *cursor, uint8_t tag, struct definition *definition)
{
    switch (tag) {
    case ADDITION_KEEP:
        definition->keep = cursor_bytes8(cursor);
        return quantity_keep(definition->keep, &definition->keep_us);
    case ADDITION_FORGET:
        definition->forget = cursor_bytes8(cursor);
        return quantity_keep(definition->forget, &definition->forget_us) &&
               definition_has_personal(definition) &&
               (definition->keep_us == 0 || definition->forget_us < definition->keep_us);
    case ADDITION_MIGRATE:
        return get_migration(cursor, definition);
    case ADDITION_RENAMED_VALUES:
        return get_renamed_values(cursor, definition);
    case ADDITION_REPLACES:
        return get_replaces(cursor, definition);
    case ADDITION_CALENDARS:
        return get_calendars(cursor, definition);
    case ADDITION_OWNERS:
        return get_owners(cursor, definition);
    case ADDITION_MONEY:
    case ADDITION_PERSONAL:
    case ADDITION_LOOSE:
        return get_marked(cursor, (enum addition)tag, definition);
    default:
        return false;
    }
}

bool
definition_get_additions(struct cursor *cursor, struct definition *definition)
{
    uint8_t last = ADDITION_END, tag;
    for (; (tag = cursor_u8(cursor)) != ADDITION_END; last = tag) {
        if (tag <= last || !get_addition(cursor, tag, definition)) {
            return false;
        }
    }
    return !cursor->failed &&
           (definition->migration == NULL || !definition_migration_is_empty(definition->migration));
}
