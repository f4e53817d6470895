/* See columns.h. Thread: main. */
#include "columns.h"

#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "machine/outline.h"
#include "tables/counts.h"
#include "tables/csv.h"

enum { NAME_SIZE = (int)QO_NAME_MAX + 16 };
#define ATTRIBUTE_PREFIX "attributes."

bool
columns_is_computed(struct bytes name)
{
    static const char *const computed[] = {"machine_version",
                                           "version",
                                           "updated_at",
                                           "seq",
                                           "final",
                                           "allowed",
                                           "deadline",
                                           "applied_seq",
                                           RECORD_REFUSED_BECAUSE,
                                           RECORD_REFUSED_ID};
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
    for (uint32_t i = 0; i < columns->items_count; i++) {
        if (columns->items[i].content == content) {
            return true;
        }
    }
    return content >= 0 && content == columns->created_copy;
}

bool
columns_is_sum(const struct columns *columns, int32_t attribute)
{
    for (uint32_t i = 0; i < columns->items_count; i++) {
        if (columns->items[i].content == attribute && columns->items[i].is_sum) {
            return true;
        }
    }
    return false;
}

bool
field_is_number(const struct machine *machine, const struct field *field)
{
    if (field->content < 0) {
        return false;
    }
    enum machine_type type = machine_attribute_type(machine, (uint16_t)field->content);
    return field->has_name || type == MACHINE_INTEGER || type == MACHINE_NUMBER;
}

bool
field_is_time(const struct machine *machine, const struct field *field)
{
    return field->content >= 0
               ? machine_attribute_type(machine, (uint16_t)field->content) == MACHINE_TIMESTAMP
               : field->content == COLUMN_CREATED || field->content == COLUMN_ENTERED;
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

/* Moves a factor such as `*100` or `*-1` from the name of a column to the field. */
static void
cut_factor(struct bytes *name, struct field *field)
{
    size_t start = name->size;
    while (start > 0 && name->data[start - 1] != '*') {
        start--;
    }
    if (start < 2 || start == name->size) {
        return;
    }
    size_t sign = name->data[start] == '-' ? 1 : 0;
    struct bytes factor = bytes_make(name->data + start + sign, name->size - start - sign);
    if (bytes_equal(factor, bytes_text(MONEY_WORD))) {
        field->zeros = ZEROS_OF_MONEY;
    } else if (factor.size + sign > 1 && factor.size < sizeof LARGEST_FACTOR &&
               memcmp(factor.data, LARGEST_FACTOR, factor.size) == 0) {
        field->zeros = (uint8_t)(factor.size - 1);
    } else {
        return;
    }
    field->is_negated = sign > 0;
    name->size = start - 1;
}

/* Reports whether the text has a minus before its first word or at its end. */
static bool
has_outer_minus(struct bytes text)
{
    size_t at = 0;
    while (at < text.size && (text.data[at] == ' ' || text.data[at] == '(')) {
        at++;
    }
    return at < text.size && (text.data[at] == '-' || text.data[text.size - 1] == '-');
}

bool
columns_check_sign(const struct columns *columns, uint32_t name, struct bytes title)
{
    bool is_number =
        field_is_number(columns->machine, &(struct field){.content = columns->contents[name]});
    for (uint32_t i = 0; i < columns->items_count; i++) {
        is_number = is_number || columns->items[i].source == name;
    }
    if (!is_number || !has_outer_minus(bytes_text(columns->names[name])) ||
        has_outer_minus(title)) {
        return true;
    }
    fprintf(stderr,
            "--map: there is no column '%s'. To change the sign, use a negative factor, as in "
            "'%.*s*-100' or '%.*s*-1'.\n",
            columns->names[name], BYTES_FORMAT(title), BYTES_FORMAT(title));
    return false;
}

static void
report_unknown_map(const struct columns *columns, const struct record_options *options,
                   struct bytes name)
{
    if (options->rows_are_resources) {
        fprintf(stderr,
                "--map: a resource has kind, name, capacity and expect_capacity, but no '%.*s'.\n",
                BYTES_FORMAT(name));
    } else {
        fprintf(stderr, "--map: machine '%.*s' has no attribute '%.*s'.\n",
                BYTES_FORMAT(machine_name(columns->machine)), BYTES_FORMAT(name));
    }
}

/* Returns the index of a name that a map uses. A new name is not matched with an attribute. */
static uint32_t
use_name(struct columns *columns, struct bytes name)
{
    for (uint32_t i = 0; i < columns->count; i++) {
        if (bytes_equal(name, bytes_text(columns->names[i]))) {
            return i;
        }
    }
    add_name(columns, name, COLUMN_IGNORED);
    return columns->count - 1;
}

/* Removes `[SKU]` or `[SKU?]` from the right side of a map. */
static void
cut_item_name(struct columns *columns, struct bytes *target, struct field *field)
{
    const uint8_t *open = memchr(target->data, '[', target->size);
    if (open == NULL || target->data[target->size - 1] != ']') {
        return;
    }
    size_t size = (size_t)(open - target->data);
    field->has_name = true;
    field->skips_unnamed = target->data[target->size - 2] == '?';
    field->name_source = use_name(
        columns, bytes_make(open + 1, target->size - size - (field->skips_unnamed ? 3 : 2)));
    target->size = size;
}

/* Lets a column fill both `created_at` and a timestamp, which can have an index. `*content` is the
 * column's first use. */
static bool
share_with_created(struct columns *columns, int32_t *content, int32_t second)
{
    const struct field other = {.content = *content == COLUMN_CREATED ? second : *content};
    if ((*content != COLUMN_CREATED && second != COLUMN_CREATED) || other.content < 0 ||
        !field_is_time(columns->machine, &other) ||
        (columns->created_copy >= 0 && columns->created_copy != other.content)) {
        return false;
    }
    columns->created_copy = other.content;
    *content = COLUMN_CREATED;
    return true;
}

/* Adds a map whose parts have been read. Returns NULL, or the problem. */
static const char *
add_map_field(struct columns *columns, struct field field)
{
    int32_t *content = &columns->contents[field.source];
    if (field.has_name && (field.content < 0 || !counts_is_type(machine_attribute_type(
                                                    columns->machine, (uint16_t)field.content)))) {
        return "only counts and amounts have items";
    }
    if (field.zeros == ZEROS_OF_MONEY &&
        (!field_is_number(columns->machine, &field) ||
         machine_attribute_money(columns->machine, (uint16_t)field.content).data == NULL)) {
        return MONEY_FACTOR " needs a column of numbers, and an attribute that declares `money`";
    }
    if (field.is_negated && !field_is_number(columns->machine, &field)) {
        return "a negative factor needs a column of numbers";
    }
    if (field.has_name || field.is_sum) {
        columns->items[columns->items_count++] = field;
    } else if (*content == COLUMN_IGNORED) {
        *content = field.content;
        columns->zeros[field.source] = field.zeros;
        columns->is_negated[field.source] = field.is_negated;
    } else if (*content != field.content && field.content != COLUMN_IGNORED &&
               !share_with_created(columns, content, field.content)) {
        return "another --map already assigns this column";
    }
    return NULL;
}

static bool
add_map(struct columns *columns, const struct record_options *options, const char *map)
{
    const char *equals = strrchr(map, '=');
    struct field field = {.content = 0};
    if (equals == NULL || equals == map) {
        fprintf(stderr, "--map takes COLUMN=ATTRIBUTE, not '%s'.\n", map);
        return false;
    }
    struct bytes name = bytes_make(map, (size_t)(equals - map)), target = bytes_text(equals + 1);
    cut_item_name(columns, &target, &field);
    if (options->rows_are_resources && bytes_equal(target, bytes_text("name?"))) {
        columns->skips_unnamed = true;
        target.size--;
    }
    if (!find_content(columns, target, &field.content)) {
        report_unknown_map(columns, options, target);
        return false;
    }
    field.is_sum = name.size > 1 && equals[-1] == '+' && field_is_number(columns->machine, &field);
    name.size -= field.is_sum ? 1 : 0;
    if (field.content >= 0) {
        cut_factor(&name, &field);
    }
    field.source = use_name(columns, name);
    const char *problem =
        field.is_sum && options->rows_are_resources
            ? "the rows of resources cannot be added up with +=; --book adds them up"
            : add_map_field(columns, field);
    if (problem != NULL) {
        fprintf(stderr, "--map '%s': %s.\n", map, problem);
    }
    return problem == NULL;
}

static bool
add_maps(struct columns *columns, const struct record_options *options)
{
    for (uint32_t i = 0; i < options->maps_count; i++) {
        if (!add_map(columns, options, options->maps[i])) {
            return false;
        }
    }
    columns->maps_count = columns->count;
    for (uint32_t i = 0; i < columns->count; i++) {
        if (columns->created_copy >= 0 && columns->contents[i] == columns->created_copy) {
            fprintf(stderr,
                    "--map: the column of `created_at` already fills the attribute of '%s'.\n",
                    columns->names[i]);
            return false;
        }
        if (columns_is_sum(columns, columns->contents[i])) {
            fprintf(stderr,
                    "--map: another column is added to the attribute of '%s'; use += for "
                    "both.\n",
                    columns->names[i]);
            return false;
        }
    }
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

/* Adds a column that another option uses, so that it is not reported as ignored. */
static void
add_known_name(struct columns *columns, struct bytes name)
{
    if (csv_find_name(name, (const char *const *)columns->names, columns->count) < 0) {
        add_name(columns, name, COLUMN_IGNORED);
    }
}

bool
columns_make(struct columns *columns, const struct machine *machine,
             const struct record_options *options)
{
    QO_PRE(options->maps_count <= RECORD_MAPS_MAX);
    *columns = (struct columns){.machine = machine,
                                .options = options,
                                .created_copy = -1,
                                .id_name = options->rows_are_resources ? "name" : "id"};
    for (uint16_t i = 0; i < machine_state_count(machine); i++) {
        struct bytes name = machine_state_name(machine, i);
        columns->states[i] = memcpy(mem_zalloc(name.size + 1), name.data, name.size);
    }
    if (!add_maps(columns, options)) {
        return false;
    }
    if (options->rows_are_resources) {
        add_resource_columns(columns);
    } else {
        add_field(columns, bytes_text(columns->id_name), COLUMN_ID);
        add_field(columns, bytes_text("machine"), COLUMN_MACHINE);
    }
    if (!options->rows_are_resources && !options->rows_are_creations) {
        add_field(columns, bytes_text("state"), COLUMN_STATE);
        add_time(columns, "created_at", COLUMN_CREATED);
        add_time(columns, "entered_at", COLUMN_ENTERED);
    }
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        add_attribute_column(columns, i);
    }
    if (options->request_id_column != NULL) {
        add_known_name(columns, bytes_text(options->request_id_column));
    }
    for (uint32_t i = 0; i < options->wheres_count; i++) {
        add_known_name(columns, bytes_make(options->wheres[i], strcspn(options->wheres[i], "=")));
    }
    return true;
}

void
columns_free(struct columns *columns)
{
    for (uint32_t i = 0; i < columns->count; i++) {
        mem_free(columns->names[i]);
    }
    for (uint32_t i = 0; i < QO_STATES_MAX; i++) {
        mem_free(columns->states[i]);
    }
    *columns = (struct columns){.count = 0};
}

int32_t
columns_find_state(const struct columns *columns, struct bytes *text)
{
    for (uint32_t i = 0; i < columns->options->states_count; i++) {
        const char *old = columns->options->states[i], *equals = strrchr(old, '=');
        if (equals != NULL && bytes_equal(*text, bytes_make(old, (size_t)(equals - old)))) {
            *text = bytes_text(equals + 1);
            break;
        }
    }
    return csv_find_name(*text, (const char *const *)columns->states,
                         machine_state_count(columns->machine));
}

bool
columns_state_has_timeouts(const struct columns *columns, struct bytes text)
{
    int32_t state = columns_find_state(columns, &text);
    return state >= 0 && machine_timeouts_count(columns->machine, (uint16_t)state) > 0;
}

static int32_t
content_of_key(const struct columns *columns, const char *key, bool is_inner)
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

struct field
columns_field_of_key(const struct columns *columns, const char *key, bool is_inner)
{
    int32_t name =
        csv_find_name(bytes_text(key), (const char *const *)columns->names, columns->maps_count);
    return (struct field){.content = content_of_key(columns, key, is_inner),
                          .zeros = name >= 0 ? columns->zeros[name] : 0,
                          .is_negated = name >= 0 && columns->is_negated[name]};
}
