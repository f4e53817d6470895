/* See notes.h. Thread: any. */
#include "orders/notes.h"

#include <inttypes.h>
#include <string.h>

#include "common/bytes.h"
#include "tools/json.h"

static const char *
get_string(json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "?";
}

static void
put_separator(struct buf *out)
{
    buf_append(out, "; ", out->size > 0 ? 2 : 0);
}

/* `change` is the change of the resource's available quantity. `level` is the resource in the
 * event's `levels`, or NULL. */
static void
put_resource(struct buf *out, const char *kind, const char *name, json_int_t change, json_t *level)
{
    json_int_t count = change < 0 ? -change : change;
    bool is_capacity = level != NULL && json_integer_at(level, "held_change") == 0;
    const char *verb =
        is_capacity ? (change < 0 ? "removes" : "adds") : (change < 0 ? "takes" : "frees");
    put_separator(out);
    if (count != 1) {
        buf_format(out, "%s %" JSON_INTEGER_FORMAT " %s/%s", verb, count, kind, name);
    } else {
        buf_format(out, "%s %s/%s", verb, kind, name);
    }
}

/* Returns whether `order import` generated this request id. The prefix alone does not show that,
 * because users can choose ids with the same prefix, so the hex digits after it are checked too. */
static bool
is_import_id(const char *request_id)
{
    size_t prefix = sizeof NOTES_IMPORTED - 1;
    return request_id != NULL && strncmp(request_id, NOTES_IMPORTED, prefix) == 0 &&
           strspn(request_id + prefix, "0123456789abcdef") == NOTES_IMPORTED_DIGITS &&
           request_id[prefix + NOTES_IMPORTED_DIGITS] == '\0';
}

bool
notes_set(json_t *event)
{
    struct buf text = {0};
    const char *kind = NULL, *name = NULL;
    json_t *cause = json_object_get(event, "cause"), *names = NULL, *value = NULL;
    size_t index = 0;
    if (is_import_id(json_string_value(json_object_get(event, "request_id")))) {
        buf_format(&text, "imported; `order get` shows its original times");
    }
    if (json_object_get(event, "renamed_from") != NULL) {
        buf_format(&text, "renamed from %s", get_string(event, "renamed_from"));
    }
    if (json_integer_at(event, "undoes") != 0) {
        put_separator(&text);
        buf_format(&text, "undoes seq %" JSON_INTEGER_FORMAT, json_integer_at(event, "undoes"));
    }
    if (cause != NULL) {
        put_separator(&text);
        buf_format(&text, "caused by %s (seq %" JSON_INTEGER_FORMAT ")", get_string(cause, "id"),
                   json_integer_value(json_object_get(cause, "seq")));
    }
    json_object_foreach(json_object_get(event, "resources"), kind, names)
    {
        json_t *levels = json_object_get(json_object_get(event, "levels"), kind);
        json_object_foreach(names, name, value)
        {
            put_resource(&text, kind, name, json_integer_value(value),
                         json_object_get(levels, name));
        }
    }
    json_array_foreach(json_object_get(event, "not_done"), index, value)
    {
        put_separator(&text);
        buf_format(&text, "%s of %s not done: %s", get_string(value, "event"),
                   get_string(value, "order"), get_string(value, "code"));
    }
    if (json_is_true(json_object_get(event, "shortened"))) {
        put_separator(&text);
        buf_format(&text, "shortened: the event changed too many resources to show them all");
    }
    bool has_notes = text.size > 0;
    if (has_notes) {
        json_set(event, "notes", json_bytes(buf_bytes(&text)));
    }
    buf_free(&text);
    return has_notes;
}
