/* See exclusions.h. Thread: main. */
#include "exclusions.h"

#include <stdio.h>

#include "tools/json.h"
#include "tools/text.h"

enum {
    VALUES_COUNTED_MAX = 1000, /* For each column. */
    VALUES_LISTED_MAX = 20,
    VALUE_SIZE_MAX = 64,
    SPLIT_LISTED_MAX = 5,
};

void
exclusions_add_value(struct exclusions *exclusions, uint32_t condition, struct bytes value)
{
    char key[VALUE_SIZE_MAX + sizeof "..."];
    size_t size = value.size < VALUE_SIZE_MAX ? value.size : VALUE_SIZE_MAX;
    while (size > 0 && size < value.size && (value.data[size] & 0xc0) == 0x80) {
        size--; /* JSON needs whole characters. */
    }
    (void)snprintf(key, sizeof key, "%.*s%s", (int)size, (const char *)value.data,
                   size < value.size ? "..." : "");
    if (exclusions->counts[condition] == NULL) {
        exclusions->counts[condition] = json_object();
    }
    json_t *counts = exclusions->counts[condition], *count = json_object_get(counts, key);
    if (count != NULL) {
        (void)json_integer_set(count, json_integer_value(count) + 1);
    } else if (json_object_size(counts) < VALUES_COUNTED_MAX) {
        (void)json_object_set_new(counts, key, json_integer(1));
    }
}

void
exclusions_add_id(struct exclusions *exclusions, struct bytes id, bool is_selected, uint64_t line)
{
    char key[QO_ID_MAX + 1];
    struct record_exclusions *result = &exclusions->result;
    (void)snprintf(key, sizeof key, "%.*s", BYTES_FORMAT(id));
    if (key[0] == '\0' ||
        seen_add(is_selected ? &exclusions->selected : &exclusions->excluded, key, line) != 0 ||
        seen_find(is_selected ? &exclusions->excluded : &exclusions->selected, key) == 0) {
        return;
    }
    uint64_t excluded_line = seen_find(&exclusions->excluded, key);
    (void)seen_add(&exclusions->split, key, excluded_line);
    if (++result->split <= SPLIT_LISTED_MAX) {
        buf_format(&result->split_names, "%s'", result->split > 1 ? ", " : "");
        text_show(&result->split_names, bytes_text(key));
        buf_format(&result->split_names, "' (line %llu)", (unsigned long long)excluded_line);
    } else if (result->split == SPLIT_LISTED_MAX + 1) {
        buf_format(&result->split_names, " and more");
    }
}

/* Moves the most frequent value to the result. Returns false if none is left. */
static bool
list_next_value(struct exclusions *exclusions, const struct selection *selection)
{
    const char *value = NULL, *best = NULL;
    json_t *count = NULL;
    json_int_t most = 0;
    uint32_t condition = 0;
    for (uint32_t i = 0; i < selection->count; i++) {
        json_object_foreach(exclusions->counts[i], value, count)
        {
            if (json_integer_value(count) > most) {
                most = json_integer_value(count);
                best = value;
                condition = i;
            }
        }
    }
    if (best != NULL) {
        json_t *entry = json_object();
        json_set(entry, "column", json_text(selection->conditions[condition].name));
        json_set(entry, "value", json_text(best));
        json_set(entry, "rows", json_integer(most));
        json_add(exclusions->result.values, entry);
        (void)json_object_del(exclusions->counts[condition], best);
    }
    return most > 0;
}

void
exclusions_finish(struct exclusions *exclusions, const struct selection *selection)
{
    exclusions->result.values = json_array();
    for (bool has_more = true;
         has_more && json_array_size(exclusions->result.values) < VALUES_LISTED_MAX;) {
        has_more = list_next_value(exclusions, selection);
    }
    seen_free(&exclusions->selected);
    seen_free(&exclusions->excluded);
}

void
exclusions_free(struct exclusions *exclusions)
{
    for (uint32_t i = 0; i < RECORD_WHERES_MAX; i++) {
        json_decref(exclusions->counts[i]);
    }
    seen_free(&exclusions->split);
    json_decref(exclusions->result.values);
    buf_free(&exclusions->result.split_names);
}
