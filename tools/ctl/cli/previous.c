/* See previous.h. Thread: main. */
#include "cli/previous.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "consumers/url.h"
#include "tools/json.h"

static bool
is_unset(const json_t *value)
{
    return value == NULL || json_is_null(value);
}

static json_t *
missing_items(const json_t *old, const json_t *now)
{
    json_t *missing = json_array();
    for (size_t i = 0; i < json_array_size(old); i++) {
        json_t *item = json_array_get(old, i);
        bool is_kept = false;
        for (size_t k = 0; k < json_array_size(now) && !is_kept; k++) {
            is_kept = json_equal(item, json_array_get(now, k));
        }
        if (!is_kept) {
            json_add(missing, json_incref(item));
        }
    }
    return missing;
}

static void
put_without_secrets(struct buf *out, const struct previous_field *field, json_t *value)
{
    struct consumer_url url;
    if (is_unset(value)) {
        buf_format(out, "%s", field->unset != NULL ? field->unset : "none");
    } else if (field->kind == PREVIOUS_TOKENS) {
        buf_format(out, "%zu", json_array_size(value));
    } else if (field->kind == PREVIOUS_URL && json_is_string(value) &&
               consumer_url_parse(bytes_text(json_string_value(value)), &url)) {
        buf_format(out, "%.*s%.*s/***", BYTES_FORMAT(url.scheme), BYTES_FORMAT(url.host_port));
    } else if (field->kind == PREVIOUS_URL || field->kind == PREVIOUS_HEADERS) {
        buf_format(out, "***");
    } else {
        char *text = json_print(value, JSON_ENCODE_ANY);
        buf_append(out, text, strlen(text));
        free(text);
    }
}

struct comparison {
    bool has_after;
    struct buf lines;
};

/* Appends a line if `old` is lost. `name` is its key in a map, or "". */
static void
compare_value(struct comparison *comparison, const struct previous_field *field, const char *name,
              json_t *old, json_t *now)
{
    struct buf *out = &comparison->lines;
    bool are_sets = (field->kind == PREVIOUS_SET || field->kind == PREVIOUS_TOKENS) &&
                    json_is_array(old) && json_is_array(now);
    json_t *dropped = are_sets ? missing_items(old, now) : NULL;
    if (are_sets ? json_array_size(dropped) > 0 : !json_equal(old, now)) {
        buf_format(out, "  %s%s%s: ", field->label, name[0] != '\0' ? " " : "", name);
        put_without_secrets(out, field, old);
        if (comparison->has_after) {
            buf_format(out, " (%s ", are_sets ? "dropped" : "now");
            put_without_secrets(out, field, are_sets ? dropped : now);
            buf_put_u8(out, ')');
        }
        buf_put_u8(out, '\n');
    }
    json_decref(dropped);
}

static json_t *
find_header(json_t *headers, const char *wanted)
{
    const char *name = NULL;
    json_t *value = NULL;
    json_object_foreach(headers, name, value)
    {
        if (strcasecmp(name, wanted) == 0) {
            return value;
        }
    }
    return NULL;
}

static void
compare_field(struct comparison *comparison, const struct previous_field *field, json_t *old,
              json_t *now)
{
    if (field->kind == PREVIOUS_MAP || field->kind == PREVIOUS_HEADERS) {
        const char *name = NULL;
        json_t *value = NULL;
        json_object_foreach(old, name, value)
        {
            /* The node sends null for a value that the principal may not see. */
            struct previous_field shown = *field;
            shown.unset = json_is_null(value) ? "unknown" : NULL;
            compare_value(comparison, &shown, name, value,
                          field->kind == PREVIOUS_HEADERS ? find_header(now, name)
                                                          : json_object_get(now, name));
        }
    } else if (!is_unset(old) || (old != NULL && field->unset != NULL)) {
        compare_value(comparison, field, "", old, now);
    }
}

bool
previous_print(const char *noun, const char *name, const struct previous_field fields[],
               const json_t *before, const json_t *after)
{
    struct comparison comparison = {.has_after = after != NULL};
    for (const struct previous_field *field = fields; field->key != NULL; field++) {
        compare_field(&comparison, field, json_object_get(before, field->key),
                      json_object_get(after, field->key));
    }
    bool has_lost = comparison.lines.size > 0;
    if (has_lost) {
        (void)fflush(stdout); /* main() reports a failed write. */
        fprintf(stderr, "Before this command, %s '%s' had:\n%.*s", noun, name,
                BYTES_FORMAT(comparison.lines));
    }
    buf_free(&comparison.lines);
    return has_lost;
}

void
previous_print_unknown(const char *noun, const char *name, const struct qo_result *failed)
{
    bool is_forbidden = failed != NULL && qo_result_code(failed) == QO_CODE_FORBIDDEN;
    (void)fflush(stdout);
    fprintf(stderr,
            "Warning: could not read %s '%s'%s, so anything that this command has discarded is not "
            "shown.\n",
            noun, name, is_forbidden ? " without the permission `read`" : "");
}
