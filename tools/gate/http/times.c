/* See times.h. Thread: any, one at a time per value. */
#include "times.h"

#include <stdbool.h>
#include <string.h>

#include "tools/json.h"
#include "tools/times.h"

/* No answer has a time below this depth. Only values from users can be nested more deeply. */
enum { DEPTH_MAX = 16 };

static bool
is_time(const char *key)
{
    static const char *const keys[] = {"at",    "created_at", "updated_at", "entered_at",
                                       "until", "oldest_at",  "retry_at"};
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        if (strcmp(key, keys[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* Converts the times in `object` from microseconds to ISO 8601 strings. Does not descend into
 * nested objects or lists. */
static void
convert_members(json_t *object)
{
    const char *key = NULL;
    json_t *value = NULL;
    void *next = NULL;
    json_object_foreach_safe(object, next, key, value)
    {
        if (is_time(key) && json_is_integer(value)) {
            char text[TIME_TEXT_SIZE];
            time_to_text(json_integer_value(value), text);
            json_set(object, key, json_string(text));
        }
    }
}

/* Returns the next list or object inside a container, or NULL. Skips `attributes` and `resources`,
 * whose keys are chosen by users. */
static json_t *
next_container(struct json_place *place)
{
    struct bytes key;
    json_t *value = json_next(place, &key);
    while (value != NULL && ((!json_is_array(value) && !json_is_object(value)) ||
                             bytes_equal(key, bytes_text("attributes")) ||
                             bytes_equal(key, bytes_text("resources")))) {
        value = json_next(place, &key);
    }
    return value;
}

void
times_to_iso(json_t *answer)
{
    struct json_place levels[DEPTH_MAX];
    uint32_t depth = 0;
    json_t *value = answer;
    while (value != NULL) {
        if (json_is_object(value)) {
            convert_members(value);
        }
        if (depth < DEPTH_MAX) {
            levels[depth++] = (struct json_place){.container = value};
        }
        value = NULL;
        while (depth > 0 && value == NULL) {
            value = next_container(&levels[depth - 1]);
            depth -= value == NULL ? 1 : 0;
        }
    }
}
