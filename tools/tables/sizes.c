/* See tables/sizes.h. Thread: any. */
#include "tables/sizes.h"

#include <stdio.h>

#include "common/attributes.h"
#include "common/level.h"
#include "tables/counts.h"
#include "tools/json.h"
#include "wire/writer.h"

/* Writes the limit. Mentions the next level only if it would accept `needed`. */
static void
format_limit(char *out, size_t size, size_t needed, uint32_t limit, uint32_t newest_limit)
{
    if (needed <= newest_limit) {
        (void)snprintf(out, size, "%u, or %u after `quorderctl cluster upgrade`", limit,
                       newest_limit);
    } else {
        (void)snprintf(out, size, "%u", limit);
    }
}

static bool
check_names(const struct machine *machine, json_t *attributes, int64_t level,
            char why[SIZES_WHY_SIZE])
{
    const uint32_t limit = level >= FEATURE_LARGE_ORDERS ? QO_COUNTS_MAX : QO_NAMES_MAX;
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        struct bytes name = machine_attribute_name(machine, i);
        size_t count =
            json_object_size(json_object_getn(attributes, (const char *)name.data, name.size));
        if (count > limit && counts_is_type(machine_attribute_type(machine, i))) {
            char text[64];
            format_limit(text, sizeof text, count, limit, QO_COUNTS_MAX);
            (void)snprintf(why, SIZES_WHY_SIZE,
                           "`%.*s` has %zu names; an order can count at most %s",
                           BYTES_FORMAT(name), count, text);
            return false;
        }
    }
    return true;
}

/* Returns the size as a MessagePack map, without nil values. */
static size_t
encoded_size(json_t *attributes)
{
    struct buf encoded = {0};
    const char *name = NULL;
    json_t *value = NULL;
    uint32_t count = 0;
    json_object_foreach(attributes, name, value)
    {
        if (!json_is_null(value)) {
            wire_put_text(&encoded, bytes_text(name));
            /* Fails only if the value is nested too deeply, which is rejected later. */
            (void)json_to_messagepack(value, &encoded);
            count++;
        }
    }
    wire_put_map(&encoded, count);
    size_t size = encoded.size;
    buf_free(&encoded);
    return size;
}

bool
sizes_check(const struct machine *machine, json_t *attributes, int64_t level,
            char why[SIZES_WHY_SIZE])
{
    if (!check_names(machine, attributes, level, why)) {
        return false;
    }
    const uint32_t limit = attributes_max((uint32_t)level);
    const size_t size = encoded_size(attributes);
    if (size > limit) {
        char text[64];
        format_limit(text, sizeof text, size, limit, QO_ATTRIBUTES_MAX);
        (void)snprintf(why, SIZES_WHY_SIZE,
                       "the attributes have %zu bytes; the limit of an order is %s", size, text);
    }
    return size <= limit;
}
