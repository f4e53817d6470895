/* See samples.h. Thread: main. */
#include "versions/samples.h"

#include "tools/json.h"
#include "tools/results.h"
#include "tools/text.h"

#include <stdlib.h>

static bool
has_change(const json_t *samples, const json_t *sample)
{
    for (size_t i = 0; i < json_array_size(samples); i++) {
        const json_t *other = json_array_get(samples, i);
        if (json_equal(json_object_get(other, "attribute"), json_object_get(sample, "attribute")) &&
            json_equal(json_object_get(other, "change"), json_object_get(sample, "change"))) {
            return true;
        }
    }
    return false;
}

void
samples_collect(json_t *samples, const struct qo_result *page)
{
    json_t *more = json_of_key(page, "samples");
    for (size_t i = 0; i < json_array_size(more); i++) {
        json_t *sample = json_array_get(more, i);
        if (!has_change(samples, sample)) {
            json_add(samples, json_incref(sample));
        }
    }
    json_decref(more);
}

static void
put_string(struct buf *line, const json_t *sample, const char *key, const char *suffix)
{
    const json_t *string = json_object_get(sample, key);
    text_show(line, bytes_make(json_string_value(string), json_string_length(string)));
    buf_format(line, "%s", suffix);
}

static void
put_value(struct buf *line, const json_t *sample, const char *key, const char *suffix)
{
    json_t *value = json_object_iter_value(json_object_iter(json_object_get(sample, key)));
    char *printed = value == NULL ? NULL : json_print(value, JSON_ENCODE_ANY);
    buf_format(line, "%s%s", printed == NULL ? "nil" : printed, suffix);
    free(printed);
}

void
samples_print(const json_t *samples)
{
    for (size_t i = 0; i < json_array_size(samples); i++) {
        const json_t *sample = json_array_get(samples, i);
        struct buf line = {0};
        put_string(&line, sample, "attribute", " is ");
        put_string(&line, sample, "change", ", as in ");
        put_string(&line, sample, "id", ": ");
        if (json_object_get(sample, "hidden") != NULL) {
            buf_format(&line, "not shown (");
            put_string(&line, sample, "hidden", ")");
        } else {
            put_value(&line, sample, "before", " -> ");
            put_value(&line, sample, "after", "");
        }
        printf("  %.*s\n", BYTES_FORMAT(buf_bytes(&line)));
        buf_free(&line);
    }
}
