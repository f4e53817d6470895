/* The commands `resource put`, `get`, `list` and `history`. Thread: main. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "calls.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "cli/pages.h"
#include "commands.h"
#include "files/bookings.h"
#include "files/capacities.h"
#include "tools/json.h"
#include "tools/results.h"

static const struct table_column columns[] = {
    {"KIND", "kind", TABLE_PLAIN},           {"NAME", "name", TABLE_PLAIN},
    {"CAPACITY", "capacity", TABLE_PLAIN},   {"HELD", "held", TABLE_PLAIN},
    {"AVAILABLE", "available", TABLE_PLAIN}, {"HELD BY", "held_by", TABLE_PLAIN},
};
enum {
    COLUMNS = sizeof columns / sizeof columns[0],
    PUT_COLUMNS = 4, /* resource.put returns only the first columns. */
};

struct resource {
    char kind[QO_NAME_MAX + 1];
    const char *name; /* Points into the argument. */
};

/* Reads an argument such as `driver/d-7`. */
static bool
read_resource(const char *text, struct resource *resource_out)
{
    const char *slash = strchr(text, '/');
    size_t size = slash != NULL ? (size_t)(slash - text) : 0;
    if (size == 0 || size > QO_NAME_MAX || slash[1] == '\0') {
        fprintf(stderr, "quorderctl: a resource must be KIND/NAME, such as driver/d-7, not '%s'.\n",
                text);
        return false;
    }
    (void)snprintf(resource_out->kind, sizeof resource_out->kind, "%.*s", (int)size, text);
    resource_out->name = slash + 1;
    return true;
}

/* Returns the resources of a result, each with its kind as the first key. */
static json_t *
make_resource_rows(const struct qo_result *result, const char *kind)
{
    json_t *resources = json_of_key(result, "resources");
    json_t *rows = json_array();
    size_t index = 0;
    json_t *resource = NULL;
    json_array_foreach(resources, index, resource)
    {
        json_t *row = json_object();
        json_set(row, "kind", json_text(kind));
        (void)json_object_update(row, resource);
        json_add(rows, row);
    }
    json_decref(resources);
    return rows;
}

static struct qo_request *
make_read_request(const struct ctl *ctl, const char *method, const char *kind)
{
    struct qo_request *request = qo_request_new(method, QO_EFFECT_NONE);
    (void)qo_request_set_text(request, "kind", kind);
    ctl_set_consistency(ctl, request);
    return request;
}

/* Rejects a name such as `car@*`, which looks like a pattern. A `*` inside a name is accepted,
 * because SKUs such as `M8*40` have one. */
static bool
check_not_pattern(const struct resource *resource)
{
    const size_t size = strlen(resource->name);
    if (size == 1 || (resource->name[0] != '*' && resource->name[size - 1] != '*')) {
        return true;
    }
    fprintf(stderr,
            "quorderctl: '%s' looks like a pattern, but resource names have none. Set the default "
            "of the whole kind with '%s/*', or list the names in a file: resource put FILE. A "
            "file can also set this literal name.\n",
            resource->name, resource->kind);
    return false;
}

static int
put_resource(struct ctl *ctl)
{
    struct resource resource;
    uint64_t capacity = 0;
    if (!read_resource(ctl->arguments[0], &resource) || !check_not_pattern(&resource) ||
        !parse_natural("CAPACITY", ctl->arguments[1], 0, QO_COUNT_MAX, &capacity)) {
        return EXIT_USAGE;
    }
    struct qo_request *request = qo_request_new("resource.put", QO_EFFECT_WRITE);
    (void)qo_request_set_text(request, "kind", resource.kind);
    (void)qo_request_set_text(request, "name", resource.name);
    (void)qo_request_set_integer(request, "capacity", (int64_t)capacity);
    if (ctl->given[KEY_EXPECT_CAPACITY]) {
        (void)qo_request_set_integer(request, "expect_capacity", (int64_t)ctl->expect_capacity);
    }
    struct qo_result *result = ctl_call(ctl, request);
    int status = ctl_check_result(ctl, result);
    if (status == EXIT_OK) {
        json_t *object = json_object();
        json_set(object, "kind", json_text(resource.kind));
        json_set(object, "name", json_text(resource.name));
        (void)json_object_update_new(object, json_of_result(result));
        ctl_print_object(ctl, object, columns, PUT_COLUMNS);
        json_decref(object);
    }
    qo_result_free(result);
    qo_request_free(request);
    return status;
}

/* `resource put` has two forms: it reads a file of resources, or it sets a single resource. If an
 * option does not apply to the form in use, prints an error and returns false. */
static bool
accepts_options(const struct ctl *ctl, bool is_file)
{
    static const struct {
        int key;
        const char *name;
        bool needs_file;
    } options[] = {{KEY_EXPECT_CAPACITY, "expect-capacity", false},
                   {KEY_KIND, "kind", true},
                   {KEY_BOOK, "book", true},
                   {KEY_MAP, "map", true},
                   {KEY_WHERE, "where", true},
                   {KEY_ENCODING, "encoding", true},
                   {KEY_DECIMAL_MARK, "decimal-mark", true},
                   {KEY_REFUSED, "refused", true},
                   {KEY_DRY_RUN, "dry-run", true}};
    for (size_t i = 0; i < sizeof options / sizeof options[0]; i++) {
        if (ctl->given[options[i].key] && options[i].needs_file != is_file) {
            fprintf(stderr, "quorderctl: --%s needs %s.\n", options[i].name,
                    is_file ? "KIND/NAME and CAPACITY; a file can have a column `expect_capacity`"
                            : "a file of resources");
            return false;
        }
    }
    if (ctl->book != NULL) {
        return bookings_check_options(ctl);
    }
    if (ctl->given[KEY_ID] || ctl->given[KEY_REASON] || ctl->given[KEY_ACTOR]) {
        fprintf(stderr, "quorderctl: --id, --reason and --actor need --book and a file.\n");
        return false;
    }
    return true;
}

int
run_resource_put(struct ctl *ctl)
{
    const char *path = ctl->arguments[0];
    bool is_file = ctl->arguments_count == 1;
    if (!accepts_options(ctl, is_file)) {
        return EXIT_USAGE;
    }
    if (is_file && strcmp(path, "-") != 0 && access(path, F_OK) != 0) {
        fprintf(stderr,
                "quorderctl: there is no file '%s'. To set a single resource, add its CAPACITY.\n",
                path);
        return EXIT_USAGE;
    }
    return is_file ? capacities_put(ctl) : put_resource(ctl);
}

/* Fetches `resources[*next]`, and the resources of the same kind that directly follow it, with one
 * request. Adds them to `rows` and moves `*next` past them. */
static int
get_same_kind(struct ctl *ctl, const struct resource resources[], int *next, json_t *rows)
{
    const char *names[QO_IDS_MAX];
    const char *kind = resources[*next].kind;
    size_t count = 0;
    for (; *next < ctl->arguments_count && strcmp(resources[*next].kind, kind) == 0; ++*next) {
        names[count++] = resources[*next].name;
    }
    struct qo_request *request = make_read_request(ctl, "resource.get", kind);
    (void)qo_request_set_texts(request, "names", names, count);
    struct qo_result *result = ctl_call(ctl, request);
    int status = ctl_check_result(ctl, result);
    if (status == EXIT_OK) {
        json_t *found = make_resource_rows(result, kind);
        (void)json_array_extend(rows, found);
        json_decref(found);
    }
    qo_result_free(result);
    qo_request_free(request);
    return status;
}

int
run_resource_get(struct ctl *ctl)
{
    struct resource resources[QO_IDS_MAX];
    json_t *rows = json_array();
    int status = EXIT_OK;
    for (int i = 0; i < ctl->arguments_count && status == EXIT_OK; i++) {
        status = read_resource(ctl->arguments[i], &resources[i]) ? EXIT_OK : EXIT_USAGE;
    }
    for (int next = 0; next < ctl->arguments_count && status == EXIT_OK;) {
        status = get_same_kind(ctl, resources, &next, rows);
    }
    if (status == EXIT_OK && ctl->arguments_count == 1) {
        json_t *row = json_array_get(rows, 0);
        /* `held_by` is missing for resources of which an order holds a quantity, such as 3 mugs (an
         * attribute of type `counts`). */
        bool has_holder = json_object_get(row, "held_by") != NULL;
        ctl_print_object(ctl, row, columns, COLUMNS - (has_holder ? 0 : 1));
    } else if (status == EXIT_OK) {
        ctl_print_rows(ctl, rows, columns, COLUMNS);
    }
    json_decref(rows);
    return status;
}

static json_t *
make_kind_rows(const struct ctl *ctl, const struct qo_result *result)
{
    return make_resource_rows(result, ctl->arguments[0]);
}

int
run_resource_list(struct ctl *ctl)
{
    struct pages pages = {.ctl = ctl,
                          .name = "resources",
                          .option = "cursor",
                          .columns = columns,
                          .columns_count = COLUMNS};
    struct qo_request *request = make_read_request(ctl, "resource.list", ctl->arguments[0]);
    int status = pages_fetch(&pages, request, make_kind_rows);
    qo_request_free(request);
    return status;
}

static json_t *
make_change_rows(const struct ctl *ctl, const struct qo_result *result)
{
    (void)ctl;
    return json_of_key(result, "changes");
}

int
run_resource_history(struct ctl *ctl)
{
    static const struct table_column change_columns[] = {
        {"AT", "at", TABLE_TIME},
        {"ID", "id", TABLE_PLAIN},
        {"EVENT", "event", TABLE_PLAIN},
        {"CAPACITY", "capacity", TABLE_PLAIN},
        {"+/-", "capacity_change", TABLE_PLAIN},
        {"HELD", "held", TABLE_PLAIN},
        {"+/-", "held_change", TABLE_PLAIN},
        {"ACTOR", "actor", TABLE_PLAIN},
        {"REASON", "reason", TABLE_PLAIN},
    };
    struct resource resource;
    if (!read_resource(ctl->arguments[0], &resource)) {
        return EXIT_USAGE;
    }
    struct pages pages = {.ctl = ctl,
                          .name = "changes",
                          .option = "cursor",
                          .columns = change_columns,
                          .columns_count = sizeof change_columns / sizeof change_columns[0],
                          .if_incomplete =
                              "Earlier changes are missing: retention has removed an event, or "
                              "they predate the upgrade to cluster level 7."};
    struct qo_request *request = make_read_request(ctl, "resource.history", resource.kind);
    (void)qo_request_set_text(request, "name", resource.name);
    int status = pages_fetch(&pages, request, make_change_rows);
    qo_request_free(request);
    return status;
}
