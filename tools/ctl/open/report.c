/* Reads and marks lost.json. A damaged file must not pass for one without restrictions, so every
 * key is checked. Thread: main. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/assert.h"
#include "common/file.h"
#include "open/opening.h"
#include "tools/json.h"

enum { REPORT_FORMAT = 1 };

/* An example of each value. A list shows its items; null also allows a string or a number. */
static const char shape_text[] =
    "{\"format\": 1, \"closure\": \"\", \"known_until\": null, \"events\": 0,"
    " \"scheduled_erasures\": 0, \"access_on\": true,"
    " \"unread\": [{\"from\": null, \"to\": null, \"why\": \"\"}],"
    " \"holds\": [{\"name\": \"\", \"machine\": null}],"
    " \"principals\": [{\"name\": \"\", \"change\": \"\", \"may\": [\"\"], \"roles\": [\"\"],"
    "                   \"tokens\": [\"\"], \"machines\": [\"\"]}],"
    " \"consumers\": [{\"name\": \"\", \"change\": \"\"}],"
    " \"periods\": [{\"machine\": \"\", \"keep_us\": 0, \"forget_us\": 0}],"
    " \"personal\": [{\"machine\": \"\", \"attributes\": [\"\"]}],"
    " \"definitions\": [{\"machine\": \"\", \"version\": 0, \"file\": \"\"}],"
    " \"erasures\": [{\"id\": \"\", \"machine\": \"\", \"restored\": true, \"created_at\": null,"
    "                 \"scheduled\": true, \"recreated\": true, \"live_again\": true, "
    "\"amend_to\": null}],"
    " \"unknown_earlier\": [\"\"], \"removals\": [\"\"], \"superseded\": [[\"\"]],"
    " \"commands\": [[\"\"]], \"taken\": [\"\"], \"orders\": [\"\"]}";

static bool
has_type(const json_t *value, const json_t *shape)
{
    if (json_is_null(shape)) {
        return json_is_null(value) || json_is_string(value) || json_is_integer(value);
    }
    return json_is_boolean(shape) ? json_is_boolean(value)
                                  : value != NULL && json_typeof(value) == json_typeof(shape);
}

/* Also checks the types of a list's items. */
static bool
has_types(const json_t *value, const json_t *shape)
{
    bool fits = has_type(value, shape);
    for (size_t i = 0; fits && i < json_array_size(value); i++) {
        fits = has_type(json_array_get(value, i), json_array_get(shape, 0));
    }
    return fits;
}

static bool
is_valid_item(const json_t *item, json_t *shape)
{
    bool fits = has_types(item, shape);
    for (void *at = json_object_iter(shape); fits && at != NULL;
         at = json_object_iter_next(shape, at)) {
        fits =
            has_types(json_object_get(item, json_object_iter_key(at)), json_object_iter_value(at));
    }
    return fits;
}

/* Returns the first key that is missing or invalid, or NULL. */
static const char *
find_invalid_key(const json_t *report, json_t *shape)
{
    for (void *at = json_object_iter(shape); at != NULL; at = json_object_iter_next(shape, at)) {
        const json_t *value = json_object_get(report, json_object_iter_key(at));
        const json_t *example = json_object_iter_value(at);
        bool fits = has_type(value, example);
        for (size_t i = 0; fits && i < json_array_size(value); i++) {
            fits = is_valid_item(json_array_get(value, i), json_array_get(example, 0));
        }
        if (!fits) {
            return json_object_iter_key(at);
        }
    }
    return NULL;
}

/* Accepts the byte order mark that some editors add. */
static json_t *
load_report(const char *path)
{
    json_error_t error;
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        fprintf(stderr,
                "quorderctl: %s: %s. The report is in the node directory of the member that was "
                "restored or recovered.\n",
                path, strerror(errno));
        return NULL;
    }
    int first = getc(file);
    if (first != 0xef || getc(file) != 0xbb || getc(file) != 0xbf) {
        (void)ungetc(first, file);
    }
    json_t *report = json_loadf(file, JSON_REJECT_DUPLICATES, &error);
    if (report == NULL) {
        fprintf(stderr, "quorderctl: %s:%d: this is not a complete lost.json: %s.\n", path,
                error.line, ferror(file) ? strerror(errno) : error.text);
    }
    (void)fclose(file);
    return report;
}

json_t *
opening_read_report(const char *path)
{
    json_t *report = load_report(path), *shape = json_loads(shape_text, 0, NULL);
    QO_ASSERT(shape != NULL);
    const char *invalid = report != NULL ? find_invalid_key(report, shape) : NULL;
    bool is_newer = json_integer_value(json_object_get(report, "format")) > REPORT_FORMAT;
    if (is_newer) {
        fprintf(stderr, "quorderctl: %s is from a newer release; use its quorderctl.\n", path);
    } else if (invalid != NULL) {
        fprintf(stderr, "quorderctl: %s is not a valid lost.json: `%s` is missing or wrong.\n",
                path, invalid);
    }
    if (is_newer || invalid != NULL) {
        json_decref(report);
        report = NULL;
    }
    json_decref(shape);
    return report;
}

void
opening_mark_report(const struct opening *opening)
{
    char path[PATH_MAX];
    struct stat file;
    if (json_integer_at(opening->report, "applied_to_epoch") != 0 ||
        realpath(opening->path, path) == NULL || stat(path, &file) != 0 || !S_ISREG(file.st_mode)) {
        return;
    }
    json_set(opening->report, "applied_to_epoch", json_integer(opening->epoch));
    char *text = json_dumps(opening->report, JSON_INDENT(2));
    QO_ASSERT(text != NULL);
    if (!file_replace(path, NULL, bytes_text(text), file.st_mode & ACCESSPERMS)) {
        fprintf(stderr,
                "Warning: cannot mark %s as applied: %s. A rerun may ask for a new report.\n",
                opening->path, strerror(errno));
    }
    free(text);
}
