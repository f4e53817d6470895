/* See tables/sizes.h. Thread: any. */
#include "tables/sizes.h"

#include <stdio.h>

#include "common/limits.h"
#include "tables/counts.h"
#include "tools/json.h"
#include "wire/writer.h"

static bool
check_names(const struct machine *machine, json_t *attributes, char why[SIZES_WHY_SIZE])
{
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        struct bytes name = machine_attribute_name(machine, i);
        size_t count =
            json_object_size(json_object_getn(attributes, (const char *)name.data, name.size));
        if (count > QO_COUNTS_MAX && counts_is_type(machine_attribute_type(machine, i))) {
            (void)snprintf(why, SIZES_WHY_SIZE,
                           "`%.*s` has %zu names; an order can count at most %u",
                           BYTES_FORMAT(name), count, QO_COUNTS_MAX);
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
sizes_check(const struct machine *machine, json_t *attributes, char why[SIZES_WHY_SIZE])
{
    if (!check_names(machine, attributes, why)) {
        return false;
    }
    const size_t size = encoded_size(attributes);
    if (size > QO_ATTRIBUTES_MAX) {
        (void)snprintf(why, SIZES_WHY_SIZE,
                       "the attributes have %zu bytes; the limit of an order is %u", size,
                       QO_ATTRIBUTES_MAX);
    }
    return size <= QO_ATTRIBUTES_MAX;
}
