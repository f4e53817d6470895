/* Encodes and decodes additions, the optional fields at the end of a compiled definition of format
 * 4 (definition.h). There are two: the retention period `keep`, and the set of attributes that are
 * marked `personal`. Each addition begins with a tag of one byte. The additions are sorted by tag.
 * Thread: any; pure. */
#include "decode.h"
#include "quantity.h"

enum addition { ADDITION_END = 0, ADDITION_KEEP = 1, ADDITION_PERSONAL = 2 };

static struct attribute_set
personal_attributes(const struct definition *definition)
{
    struct attribute_set personal = {{0, 0}};
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        if (definition->attributes[i].personal) {
            set_add(&personal, i);
        }
    }
    return personal;
}

bool
definition_has_additions(const struct definition *definition)
{
    struct attribute_set personal = personal_attributes(definition);
    return definition->keep.data != NULL || !set_empty(&personal);
}

void
definition_put_additions(struct buf *out, const struct definition *definition)
{
    struct attribute_set personal = personal_attributes(definition);
    if (definition->keep.data != NULL) {
        buf_put_u8(out, ADDITION_KEEP);
        buf_put_bytes8(out, definition->keep);
    }
    if (!set_empty(&personal)) {
        buf_put_u8(out, ADDITION_PERSONAL);
        encode_set(out, &personal, definition->attributes_count);
    }
    buf_put_u8(out, ADDITION_END);
}

static bool
get_personal(struct cursor *cursor, struct definition *definition)
{
    struct attribute_set personal;
    if (!decode_set(cursor, definition->attributes_count, &personal) || set_empty(&personal)) {
        return false;
    }
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        definition->attributes[i].personal = set_contains(&personal, i);
    }
    return true;
}

bool
definition_get_additions(struct cursor *cursor, struct definition *definition)
{
    uint8_t last = ADDITION_END, tag;
    for (; (tag = cursor_u8(cursor)) != ADDITION_END; last = tag) {
        if (tag <= last) {
            return false;
        }
        if (tag == ADDITION_KEEP) {
            definition->keep = cursor_bytes8(cursor);
            if (!quantity_keep(definition->keep, &definition->keep_us)) {
                return false;
            }
        } else if (tag != ADDITION_PERSONAL || !get_personal(cursor, definition)) {
            return false;
        }
    }
    return !cursor->failed && last != ADDITION_END;
}
