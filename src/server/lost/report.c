/* See report.h. Thread: main. */
#include "report.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "backup/rivals.h"
#include "common/assert.h"
#include "common/directory.h"
#include "common/entropy.h"
#include "common/moment.h"
#include "store/closure.h"
#include "store/files.h"

#define DEFINITIONS "lost-definitions"
#define PART "lost.new"
enum { FORMAT = 1, PATH_BYTES = QO_PATH_MAX + 32 };

json_t *
report_new(void)
{
    static const char *const lists[] = {"unread",          "holds",    "principals",  "consumers",
                                        "periods",         "personal", "definitions", "commands",
                                        "erasures",        "taken",    "orders",      "superseded",
                                        "unknown_earlier", "removals", "overlaps"};
    json_set_alloc_funcs(mem_alloc, mem_free);
    json_t *report = json_pack("{s:i, s:n, s:n, s:i, s:i, s:b}", "format", FORMAT, "closure",
                               "known_until", "events", 0, "scheduled_erasures", 0, "access_on", 0);
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        json_object_set_new(report, lists[i], json_array());
    }
    return report;
}

uint64_t
report_new_closure(void)
{
    uint64_t id;
    entropy_fill(&id, sizeof id);
    return id | 1;
}

json_t *
report_text(struct bytes text)
{
    json_t *value =
        text.data == NULL ? json_null() : json_stringn((const char *)text.data, text.size);
    QO_POST(value != NULL); /* The protocol accepts only UTF-8. */
    return value;
}

json_t *
report_time(int64_t us)
{
    char text[MOMENT_TEXT_SIZE];
    moment_to_text(us, text);
    return us == 0 ? json_null() : json_string(text);
}

bool
report_list_has(const json_t *list, const json_t *item)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (json_equal(json_array_get(list, i), item)) {
            return true;
        }
    }
    return false;
}

void
report_add(json_t *report, const char *key, json_t *item)
{
    json_t *list = json_object_get(report, key);
    QO_PRE(list != NULL && item != NULL);
    if (!report_list_has(list, item)) {
        json_array_append(list, item);
    }
    json_decref(item);
}

void
report_add_unread(json_t *report, int64_t from, int64_t to, const char *why)
{
    json_t *text = json_string(why); /* It may contain a path that is not UTF-8. */
    report_add(report, "unread",
               json_pack("{s:o, s:o, s:o}", "from", report_time(from), "to", report_time(to), "why",
                         text != NULL ? text : json_string("the backup is damaged")));
}

void
report_add_rivals(json_t *report, const struct rivals *rivals)
{
    for (uint32_t i = 0; report != NULL && i < rivals->count; i++) {
        const struct rival *rival = &rivals->items[i];
        report_add(report, "overlaps",
                   json_pack("{s:I, s:o, s:o, s:I}", "epoch", (json_int_t)rival->epoch, "from",
                             report_time(rivals->began), "until", report_time(rival->until),
                             "events", (json_int_t)rival->events));
    }
}

static bool
save_file(const char *directory, const char *name, const char *text)
{
    char part[PATH_BYTES + 16], path[PATH_BYTES + STORE_FILE_NAME_MAX + 2];
    (void)snprintf(part, sizeof part, "%s/" PART, directory);
    (void)snprintf(path, sizeof path, "%s/%s", directory, name);
    return files_remove(directory, PART) && files_write(directory, PART, 0, bytes_text(text)) &&
           files_finish(directory, PART) && rename(part, path) == 0 && directory_sync(directory);
}

/* Numbers the files, because two epochs can have different definitions with one version. */
static bool
save_definition(json_t *definition, size_t number, const char *directory)
{
    char path[PATH_BYTES], name[STORE_FILE_NAME_MAX + 1];
    (void)snprintf(path, sizeof path, "%s/" DEFINITIONS, directory);
    (void)snprintf(name, sizeof name, "%04zu-%.32s.yaml", number,
                   json_string_value(json_object_get(definition, "machine")));
    if (!files_make_directory(path) ||
        !save_file(path, name, json_string_value(json_object_get(definition, "source")))) {
        return false;
    }
    json_object_del(definition, "source");
    json_object_set_new(definition, "file", json_sprintf(DEFINITIONS "/%s", name));
    return true;
}

bool
report_save(json_t *report, const char *directory, uint64_t closure)
{
    char id[CLOSURE_TEXT_SIZE];
    const json_t *definitions = json_object_get(report, "definitions");
    for (size_t i = 0; i < json_array_size(definitions); i++) {
        json_t *definition = json_array_get(definitions, i);
        if (json_object_get(definition, "file") == NULL &&
            !save_definition(definition, i + 1, directory)) {
            return false;
        }
    }
    closure_to_text(closure, id);
    json_object_set_new(report, "closure", json_string(id));
    char *text = json_dumps(report, JSON_INDENT(2));
    QO_ASSERT(text != NULL);
    bool is_saved = save_file(directory, REPORT_FILE, text);
    mem_free(text);
    return is_saved;
}

json_t *
report_load(const char *directory)
{
    char path[PATH_BYTES];
    (void)snprintf(path, sizeof path, "%s/" REPORT_FILE, directory);
    return json_load_file(path, 0, NULL);
}

bool
report_exists(const char *directory)
{
    char path[PATH_BYTES];
    (void)snprintf(path, sizeof path, "%s/" REPORT_FILE, directory);
    return access(path, F_OK) == 0;
}
