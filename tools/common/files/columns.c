/* See columns.h. Thread: main. */
#include "files/columns.h"

#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "tools/csv.h"

enum { NAME_SIZE = (int)QO_NAME_MAX + 16, FACTOR_ZEROS_MAX = 9 };
#define ATTRIBUTE_PREFIX "attributes."

bool
columns_is_computed(struct bytes name)
{
    static const char *const computed[] = {
        "machine_version", "version",     "updated_at",          "seq", "final", "allowed",
        "deadline",        "applied_seq", RECORD_REFUSED_BECAUSE};
    return csv_find_name(name, computed, sizeof computed / sizeof computed[0]) >= 0;
}

static void
add_name(struct columns *columns, struct bytes name, int32_t content)
{
    QO_ASSERT(columns->count < COLUMNS_MAX);
    columns->names[columns->count] = memcpy(mem_zalloc(name.size + 1), name.data, name.size);
    columns->contents[columns->count++] = content;
}

static bool
has_content(const struct columns *columns, int32_t content)
{
    for (uint32_t i = 0; i < columns->count; i++) {
        if (columns->contents[i] == content) {
            return true;
        }
    }
    return false;
}

/* -- Maps ------------------------------------------------------------------------------------ */

/* Looks up `name`, the right side of `--map COLUMN=ATTRIBUTE`. It names an attribute, or a field
 * that every order has, such as `state`. */
static bool
find_content(const struct columns *columns, struct bytes name, int32_t *content_out)
{
    const struct {
        const char *name;
        int32_t content;
    } fields[] = {
        {columns->id_name, COLUMN_ID},  {"machine", COLUMN_MACHINE},    {"state", COLUMN_STATE},
        {"created_at", COLUMN_CREATED}, {"entered_at", COLUMN_ENTERED}, {"", COLUMN_IGNORED},
    };
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        bool is_time = fields[i].content == COLUMN_CREATED || fields[i].content == COLUMN_ENTERED;
        if (bytes_equal(name, bytes_text(fields[i].name)) &&
            !(is_time && machine_attribute_find(columns->machine, name) >= 0)) {
            *content_out = fields[i].content;
            return true;
        }
    }
    size_t prefix = sizeof ATTRIBUTE_PREFIX - 1;
    if (name.size > prefix && memcmp(name.data, ATTRIBUTE_PREFIX, prefix) == 0) {
        name = bytes_make(name.data + prefix, name.size - prefix);
    }
    *content_out = machine_attribute_find(columns->machine, name);
    return *content_out >= 0;
}

/* Removes a factor such as `*100` from the name of a column. Returns the number of its zeros. */
static uint8_t
cut_factor(struct bytes *name)
{
    size_t zeros = 0;
    while (zeros < name->size && name->data[name->size - zeros - 1] == '0') {
        zeros++;
    }
    size_t factor = zeros + 2;
    if (zeros < 1 || zeros > FACTOR_ZEROS_MAX || name->size <= factor ||
        memcmp(name->data + name->size - factor, "*1", 2) != 0) {
        return 0;
    }
    name->size -= factor;
    return (uint8_t)zeros;
}

static void
report_unknown_map(const struct columns *columns, const struct record_options *options,
                   const char *name)
{
    if (options->rows_are_resources) {
        fprintf(stderr,
                "--map: a resource has kind, name, capacity and expect_capacity, but no '%s'.\n",
                name);
    } else {
        fprintf(stderr, "--map: machine '%.*s' has no attribute '%s'.\n",
                BYTES_FORMAT(machine_name(columns->machine)), name);
    }
}

static bool
add_maps(struct columns *columns, const struct record_options *options)
{
    for (uint32_t i = 0; i < options->maps_count; i++) {
        const char *map = options->maps[i];
        const char *equals = strrchr(map, '=');
        int32_t content = 0;
        if (equals == NULL || equals == map) {
            fprintf(stderr, "--map takes COLUMN=ATTRIBUTE, not '%s'.\n", map);
            return false;
        }
        if (!find_content(columns, bytes_text(equals + 1), &content)) {
            report_unknown_map(columns, options, equals + 1);
            return false;
        }
        struct bytes name = bytes_make(map, (size_t)(equals - map));
        uint8_t zeros = content >= 0 ? cut_factor(&name) : 0;
        add_name(columns, name, content);
        columns->zeros[columns->count - 1] = zeros;
    }
    columns->maps_count = columns->count;
    return true;
}

/* -- Names of the order's fields --------------------------------------------------------------- */

/* Records that a column called `name` contains the field or attribute `content`. Does nothing if a
 * --map already uses this name or this content. */
static void
add_field(struct columns *columns, struct bytes name, int32_t content)
{
    if (!has_content(columns, content) &&
        csv_find_name(name, (const char *const *)columns->names, columns->maps_count) < 0) {
        add_name(columns, name, content);
    }
}

static void
add_time(struct columns *columns, const char *name, int32_t content)
{
    if (machine_attribute_find(columns->machine, bytes_text(name)) < 0) {
        add_field(columns, bytes_text(name), content);
    }
}

/* Adds two column names for an attribute, such as `total` and `attributes.total`. The name without
 * the prefix is omitted if it is reserved, as `state` is. Adds neither name if a --map already
 * assigns a column to the attribute. */
static void
add_attribute_column(struct columns *columns, uint16_t attribute)
{
    static const char *const reserved[] = {"id", "machine", "state", RECORD_REFUSED_BECAUSE};
    struct bytes name = machine_attribute_name(columns->machine, attribute);
    char prefixed[NAME_SIZE];
    (void)snprintf(prefixed, sizeof prefixed, ATTRIBUTE_PREFIX "%.*s", BYTES_FORMAT(name));
    if (has_content(columns, attribute)) {
        return;
    }
    if (csv_find_name(name, reserved, sizeof reserved / sizeof reserved[0]) < 0) {
        add_field(columns, name, attribute);
    }
    add_name(columns, bytes_text(prefixed), attribute);
}

/* Adds the column `name`, and three other columns that `resource list` prints. An import ignores
 * these three, because only the cluster sets their values. */
static void
add_resource_columns(struct columns *columns)
{
    static const char *const ignored[] = {"held", "available", "held_by"};
    add_field(columns, bytes_text(columns->id_name), COLUMN_ID);
    for (size_t i = 0; i < sizeof ignored / sizeof ignored[0]; i++) {
        struct bytes name = bytes_text(ignored[i]);
        if (csv_find_name(name, (const char *const *)columns->names, columns->maps_count) < 0) {
            add_name(columns, name, COLUMN_IGNORED);
        }
    }
}

bool
columns_make(struct columns *columns, const struct machine *machine,
             const struct record_options *options)
{
    QO_PRE(options->maps_count <= RECORD_MAPS_MAX);
    *columns = (struct columns){.machine = machine,
                                .id_name = options->rows_are_resources ? "name" : "id"};
    if (!add_maps(columns, options)) {
        return false;
    }
    if (options->rows_are_resources) {
        add_resource_columns(columns);
    } else {
        add_field(columns, bytes_text(columns->id_name), COLUMN_ID);
        add_field(columns, bytes_text("machine"), COLUMN_MACHINE);
        add_field(columns, bytes_text("state"), COLUMN_STATE);
        add_time(columns, "created_at", COLUMN_CREATED);
        add_time(columns, "entered_at", COLUMN_ENTERED);
    }
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        add_attribute_column(columns, i);
    }
    return true;
}

void
columns_free(struct columns *columns)
{
    for (uint32_t i = 0; i < columns->count; i++) {
        mem_free(columns->names[i]);
    }
    columns->count = 0;
}

int32_t
columns_of_key(const struct columns *columns, const char *key, bool is_inner)
{
    int32_t name =
        csv_find_name(bytes_text(key), (const char *const *)columns->names, columns->count);
    int32_t attribute = machine_attribute_find(columns->machine, bytes_text(key));
    if (is_inner && attribute >= 0 && (name < 0 || name >= (int32_t)columns->maps_count)) {
        return attribute;
    }
    if (name >= 0) {
        return columns->contents[name];
    }
    bool is_computed = !is_inner && columns_is_computed(bytes_text(key));
    return is_computed ? COLUMN_IGNORED : COLUMN_UNKNOWN;
}

uint8_t
columns_zeros_of_key(const struct columns *columns, const char *key)
{
    int32_t name =
        csv_find_name(bytes_text(key), (const char *const *)columns->names, columns->maps_count);
    return name >= 0 ? columns->zeros[name] : 0;
}
