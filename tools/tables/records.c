/* See tables/records.h. Thread: main. */
#include "tables/records.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/assert.h"
#include "common/clock.h"
#include "records_state.h"
#include "tables/values.h"
#include "tools/json.h"
#include "tools/text.h"

/* Returns how many bytes of a string are shown in messages. A string from the user's file can be
 * very long. */
static int
shown_size(struct bytes name)
{
    return name.size > QO_NAME_MAX ? (int)QO_NAME_MAX : (int)name.size;
}

/* -- Fields of a record ---------------------------------------------------------------------- */

void
records_put_word(struct buf *out, struct bytes text, const char *rest)
{
    struct buf word = {0};
    buf_append(&word, text.data, text.size);
    buf_append(&word, rest, strlen(rest) + 1);
    text_quote(out, (const char *)word.data);
    buf_free(&word);
}

static void
reject_state(const struct records *records, struct record *record, struct bytes text)
{
    struct buf states = {0}, option = {0};
    for (uint16_t i = 0; i < machine_state_count(records->machine); i++) {
        buf_format(&states, "%s%s", i > 0 ? ", " : "", records->columns.states[i]);
    }
    if (records->options->columns_are_fixed) {
        (void)record_reject(record, "'%s' has no state '%.*s', only %.*s", records->machine_name,
                            shown_size(text), (const char *)text.data, BYTES_FORMAT(states));
    } else {
        records_put_word(&option, bytes_make(text.data, (size_t)shown_size(text)), "=STATE");
        (void)record_reject(record,
                            "'%s' has no state '%.*s', only %.*s; replace it with --state %.*s",
                            records->machine_name, shown_size(text), (const char *)text.data,
                            BYTES_FORMAT(states), BYTES_FORMAT(option));
    }
    buf_free(&states);
    buf_free(&option);
}

static void
set_state(const struct records *records, struct record *record, struct bytes text)
{
    int32_t state = columns_find_state(&records->columns, &text);
    if (state < 0) {
        reject_state(records, record, text);
        return;
    }
    record->state = state;
}

/* Sets the order's `created_at` or `entered_at`, as `content` selects. If the time could not be
 * parsed, `why` is the reason; otherwise it is NULL. */
static void
set_time(struct record *record, int32_t content, int64_t us, const char *why)
{
    const char *name = content == COLUMN_CREATED ? "created_at" : "entered_at";
    if (why != NULL) {
        (void)record_reject(record, "`%s`: %s. To ignore these times, add --map 'COLUMN='", name,
                            why);
    } else if (us > clock_wall_us()) {
        (void)record_reject(record, "`%s` is in the future", name);
    }
    *(content == COLUMN_CREATED ? &record->created_us : &record->entered_us) = why == NULL ? us : 0;
}

static void
set_id(const struct records *records, struct record *record, struct bytes text)
{
    char why[VALUE_WHY_SIZE];
    const char *word = records->columns.id_name;
    if (record->id == NULL) {
        record->id = memcpy(mem_zalloc(text.size + 1), text.data, text.size);
    }
    if (text.size == 0) {
        (void)record_reject(record, "the %s is missing", word);
    } else if (!value_is_text(text, why)) {
        (void)record_reject(record, "the %s %s", word, why);
    } else if (text.size > QO_ID_MAX) {
        (void)record_reject(record, "the %s is longer than %u bytes", word, QO_ID_MAX);
    } else if (records->options->rows_are_creations && cell_is_missing_reference(text)) {
        (void)record_reject(record, "the id '%s' is a placeholder; write the real value",
                            record->id);
    }
}

/* Sets a field other than an attribute. */
static void
set_field(const struct records *records, struct record *record, int32_t content, struct bytes text)
{
    if (content == COLUMN_CREATED || content == COLUMN_ENTERED) {
        int64_t us = 0;
        char why[TIME_WHY_SIZE];
        struct time_day *day =
            content == COLUMN_CREATED ? &record->created_day : &record->entered_day;
        bool is_read = records_read_time(records, content, text, &us, day, why);
        set_time(record, content, us, is_read ? NULL : why);
    } else if (content == COLUMN_ID) {
        set_id(records, record, text);
    } else if (content == COLUMN_STATE) {
        set_state(records, record, text);
    } else if (content == COLUMN_MACHINE && !bytes_equal(text, bytes_text(records->machine_name))) {
        record->is_foreign = true;
        (void)record_reject(record, "the order belongs to machine '%.*s', not to '%s'",
                            shown_size(text), (const char *)text.data, records->machine_name);
    }
}

/* -- Rows and objects ------------------------------------------------------------------------ */

static void
read_row(const struct records *records, struct record *record, const struct csv_row *row)
{
    record->source = json_array();
    if (row->problem != NULL) {
        (void)record_reject(record, "%s", row->problem);
    }
    for (uint32_t i = 0; i < row->count; i++) {
        json_add(record->source,
                 json_stringn_nocheck((const char *)row->cells[i].data, row->cells[i].size));
    }
    const struct layout *layout = &records->layout;
    uint32_t count =
        row_find_unnamed(layout, row) != NULL ? csv_columns_count(records->csv) : layout->count;
    for (uint32_t i = 0; i < count; i++) {
        const struct field *field = &layout->fields[i];
        /* The id of a malformed row is read, so that the other rows of its order are rejected
         * too. Otherwise the order would be imported without one of its items. */
        if (field->content == COLUMN_IGNORED ||
            (row->problem != NULL && field->content != COLUMN_ID)) {
            continue;
        }
        struct bytes cell = row_cell(layout, row, field->source, field->content);
        if (field->content >= 0) {
            struct bytes name = field->has_name
                                    ? row_cell(layout, row, field->name_source, COLUMN_ID)
                                    : bytes_text("");
            records_read_cell(records, record, i, cell, value_from_sheet(name));
            records_note_term(record, field, value_from_sheet(row->cells[field->source]),
                              value_from_sheet(name));
        } else if (cell.size > 0) {
            set_field(records, record, field->content, value_from_sheet(cell));
        }
        if (field->content == COLUMN_ID && cell.size > 0) {
            records_check_id(records, record, records->columns.id_name, cell);
        }
    }
    records_read_request_id_cell(records, record, row);
    record->is_skipped =
        records->columns.skips_unnamed && row->problem == NULL && record->id == NULL;
}

struct reader {
    const struct records *records;
    struct record *record;
};

static void
read_member(void *context, const struct member *member)
{
    const struct records *records = ((struct reader *)context)->records;
    struct record *record = ((struct reader *)context)->record;
    int32_t content = member->field.content;
    json_t *value = member->value;
    if (member->is_repeated) {
        (void)record_reject(record,
                            "`%s` has a value for each item; add them up with += in its --map",
                            member->key);
    } else if (member->has_several_names) {
        (void)record_reject(record, "an item has several values of `%s`; map a path that has one",
                            records->columns.names[member->field.name_source]);
    } else if (content >= 0) {
        records_read_member(records, record, member);
    } else if (json_is_null(value) || content == COLUMN_IGNORED || content == COLUMN_UNKNOWN) {
        return;
    } else if (json_is_string(value)) {
        set_field(records, record, content, bytes_text(json_string_value(value)));
        if (content == COLUMN_ID && !records->is_export) {
            records_check_id(records, record, records->columns.id_name,
                             bytes_text(json_string_value(value)));
        }
    } else if (json_is_integer(value) && (content == COLUMN_CREATED || content == COLUMN_ENTERED)) {
        int64_t us = 0;
        char why[TIME_WHY_SIZE];
        bool is_read = time_of_number(json_integer_value(value), &us, why);
        set_time(record, content, us, is_read ? NULL : why);
    } else if (json_is_integer(value) && content == COLUMN_ID) {
        char digits[24];
        (void)snprintf(digits, sizeof digits, "%lld", (long long)json_integer_value(value));
        set_id(records, record, bytes_text(digits));
    } else {
        (void)record_reject(record, "`%s` must be a string", member->key);
    }
}

static void
read_object(const struct records *records, struct record *record, const struct item *item)
{
    struct reader reader = {records, record};
    record->source = item->value != NULL ? item->value : json_object();
    if (!json_is_object(item->value)) {
        (void)record_reject(record, "it %s",
                            item->problem != NULL ? item->problem : "is not an object");
    }
    members_visit(&records->columns, item->value, read_member, &reader);
    records_read_request_id_member(records, record);
    record->is_skipped = records->columns.skips_unnamed &&
                         (record->id != NULL ? record->id[0] == '\0' : record->problem == NULL);
}

/* Checks that the order did not enter its state before its creation. A date without a time of day
 * means any moment of that day. So if both dates are the same day and one has no time of day, the
 * order counts as having entered its state when it was created. */
static void
compare_times(struct record *record)
{
    if (record->entered_us == 0 || record->entered_us >= record->created_us) {
        return;
    }
    if (record->created_day.us == record->entered_day.us &&
        (record->created_day.alone || record->entered_day.alone)) {
        record->entered_us = record->created_us;
        return;
    }
    char created[TIME_TEXT_SIZE], entered[TIME_TEXT_SIZE];
    time_to_short_text(record->created_us, created);
    time_to_short_text(record->entered_us, entered);
    (void)record_reject(record, "`entered_at` (%s) is before `created_at` (%s)", entered, created);
}

static void
copy_created(const struct records *records, struct record *record)
{
    const int32_t attribute = records->columns.created_copy;
    if (attribute >= 0 && record->created_us != 0) {
        const struct bytes name = machine_attribute_name(records->machine, (uint16_t)attribute);
        (void)json_object_setn_new(record->attributes, (const char *)name.data, name.size,
                                   json_integer(record->created_us));
    }
}

/* Rejects a record if an earlier valid one has the same id. */
static void
reject_repeated(struct records *records, struct record *record)
{
    uint64_t line =
        record->problem == NULL ? seen_add(&records->seen, record->id, record->line) : 0;
    if (line != 0) {
        (void)record_reject(record, "order '%s' appears in lines %llu and %llu; using line %llu",
                            record->id, (unsigned long long)line, (unsigned long long)record->line,
                            (unsigned long long)line);
    }
}

/* Rejects an order whose rows are not next to each other. Rejects an id that differs from another
 * one only in its zeros, such as 007 and 7, because both probably mean the same order. */
static void
reject_doubtful_id(const struct records *records, struct record *record)
{
    uint64_t lines[2];
    const struct survey *survey = records->survey;
    const char *word = records->columns.id_name;
    if (record->id == NULL || survey == NULL) {
        return;
    }
    if (!records->options->rows_are_steps && records->distant_rows == NULL &&
        survey_apart(survey, record->id, lines)) {
        (void)record_reject(record,
                            "order '%s' appears in lines %llu and %llu; move these rows together, "
                            "or delete one of them",
                            record->id, (unsigned long long)lines[0], (unsigned long long)lines[1]);
    } else if (!records->is_export && survey_similar(survey, record->id, lines)) {
        (void)record_reject(record,
                            "the %ss in lines %llu and %llu differ only in their zeros or in "
                            "full-width characters; write each %s consistently",
                            word, (unsigned long long)lines[0], (unsigned long long)lines[1], word);
    }
}

/* Returns whether the row is not an order. If so, prints that it is ignored. */
static bool
skips_row(const struct records *records, const struct csv_row *row, enum row_role *role_out)
{
    const struct survey *survey = records->survey;
    bool unused = false;
    if (survey == NULL) {
        return false;
    }
    enum row_role role = *role_out = row_role(&records->layout, records->csv, row, &unused);
    const char *what = row->line == survey->units_line                          ? "a row of units"
                       : row->line == survey->totals_line || role == ROW_TOTALS ? "a row of totals"
                       : role == ROW_HEADER ? "a repeated header"
                       : role == ROW_RULE   ? "a separator line"
                       : role == ROW_FOOTER ? "a footer"
                                            : NULL;
    if (what != NULL && !records->is_comparing && !records->is_rewound) {
        fprintf(stderr, "Ignoring line %llu, %s.\n", (unsigned long long)row->line, what);
    }
    return what != NULL;
}

static bool
next_selected_row(struct records *records, struct csv *csv, struct csv_row *row_out)
{
    while (csv_next(csv, row_out)) {
        if (selection_has_row(&records->selection, row_out) ||
            records_is_fragment(records, row_out)) {
            return true;
        }
    }
    return false;
}

static bool
next_selected_item(const struct records *records, struct items *items, struct item *item_out)
{
    while (items_next(items, item_out)) {
        if (selection_has_object(&records->selection, item_out->value)) {
            return true;
        }
        json_decref(item_out->value);
        item_out->value = NULL;
    }
    return false;
}

/* Reads the next row or object. */
static bool
read_next(struct records *records, struct record *record_out)
{
    struct csv_row row;
    struct item item;
    enum row_role role = ROW_ORDER;
    do {
        if (records->csv != NULL ? !next_selected_row(records, records->csv, &row)
                                 : !next_selected_item(records, records->items, &item)) {
            return false;
        }
    } while (records->csv != NULL && skips_row(records, &row, &role));
    *record_out = (struct record){.line = records->csv != NULL ? row.line : item.line,
                                  .state = -1,
                                  .attributes = json_object()};
    if (role == ROW_DOUBTFUL_TOTALS) {
        (void)record_reject(record_out, "the row seems to have totals; delete it, or use a JSON "
                                        "file if it is an order");
    }
    if (records->csv != NULL) {
        bool is_fragment = records_reject_fragment(records, record_out, &row);
        read_row(records, record_out, &row);
        if (is_fragment) {
            (void)json_object_clear(record_out->attributes); /* They must not count for `joined`. */
        }
    } else {
        records->is_export = json_object_get(item.value, "machine_version") != NULL &&
                             json_object_get(item.value, "seq") != NULL;
        record_out->file_version =
            json_integer_value(json_object_get(item.value, "machine_version"));
        if (records->options->find_version != NULL && json_is_object(item.value)) {
            records_use_file_version(records, record_out, item.value);
        }
        read_object(records, record_out, &item);
    }
    record_out->machine = records->machine;
    return true;
}

/* -- Orders with several rows ---------------------------------------------------------------- */

/* If the distant rows of a table are larger than this, their orders are rejected. */
enum { DISTANT_SIZE_MAX = 1024 * 1024 * 1024 };

static const char adjacent_problem[] =
    "an adjacent row has no id, and may be an item of this order";

/* Returns whether other rows separate this row from the first row of its order. */
static bool
is_distant(const struct records *records, const struct record *row)
{
    uint64_t lines[2];
    return row->id != NULL && survey_apart(records->survey, row->id, lines) &&
           row->line >= lines[1];
}

/* Adds the row to `distant_rows`. Returns its size there. */
static size_t
keep_distant_row(struct records *records, const struct record *row)
{
    json_t *entry = json_pack("[Is?O]", (json_int_t)row->line, row->problem, row->source);
    char *text = json_dumps(entry, JSON_COMPACT);
    QO_ASSERT(text != NULL); /* The input is valid UTF-8 (tools/input.h). */
    size_t size = strlen(text);
    if (json_object_get(records->distant_rows, row->id) == NULL) {
        (void)json_object_set_new_nocheck(records->distant_rows, row->id, json_array());
    }
    json_add(json_object_get(records->distant_rows, row->id), json_stringn_nocheck(text, size));
    free(text);
    json_decref(entry);
    return size;
}

void
records_collect_distant_rows(struct records *records)
{
    struct record row, next = {.id = NULL};
    size_t size = 0;
    bool follows_missing_id = false, follows_error = false;
    char last_id[QO_ID_MAX + 1] = ""; /* The last id that is not the error of a formula. */
    records->is_comparing = true;
    records->distant_rows = json_object();
    for (bool has_next = read_next(records, &next); has_next;) {
        row = next;
        has_next = read_next(records, &next);
        bool surrounds_error = follows_error && row.id != NULL && strcmp(row.id, last_id) == 0;
        if (follows_missing_id || surrounds_error || (has_next && next.id == NULL)) {
            (void)record_reject(&row, "%s", adjacent_problem);
        }
        follows_error = row.id != NULL && cell_is_error(bytes_text(row.id));
        if (row.id != NULL && !follows_error) {
            (void)snprintf(last_id, sizeof last_id, "%s", row.id);
        }
        if (size <= DISTANT_SIZE_MAX && is_distant(records, &row)) {
            size += keep_distant_row(records, &row);
        }
        follows_missing_id = row.id == NULL;
        record_release(&row);
    }
    records->is_comparing = false;
    if (size > DISTANT_SIZE_MAX || records_failure(records) != NULL) {
        json_decref(records->distant_rows);
        records->distant_rows = NULL;
        return;
    }
    fprintf(stderr, "Joining the rows of %zu order%s although they are not adjacent.\n",
            json_object_size(records->distant_rows),
            json_object_size(records->distant_rows) == 1 ? "" : "s");
}

static void
join_distant_row(struct records *records, struct record *record, const char *text)
{
    json_t *entry = json_loads(text, JSON_ALLOW_NUL, NULL), *source = json_array_get(entry, 2);
    struct bytes cells[CSV_COLUMNS_MAX];
    const struct csv_row row = {.line = (uint64_t)json_integer_value(json_array_get(entry, 0)),
                                .problem = json_string_value(json_array_get(entry, 1)),
                                .cells = cells,
                                .count = (uint32_t)json_array_size(source)};
    QO_ASSERT(row.count > 0 && row.count <= CSV_COLUMNS_MAX);
    for (uint32_t i = 0; i < row.count; i++) {
        json_t *cell = json_array_get(source, i);
        cells[i] = bytes_make(json_string_value(cell), json_string_length(cell));
    }
    struct record more = {.line = row.line, .state = -1, .attributes = json_object()};
    read_row(records, &more, &row);
    records_join(records, record, &more);
    record_release(&more);
    json_decref(entry);
}

/* Reads the next row that is not in `distant_rows` into `records->next`. */
static bool
read_ahead(struct records *records)
{
    while (read_next(records, &records->next)) {
        if (records->distant_rows == NULL || !is_distant(records, &records->next)) {
            return true;
        }
        record_release(&records->next);
    }
    return false;
}

/* Reads the next row, and joins it with the other rows of the same id. */
static bool
read_joined(struct records *records, struct record *record_out)
{
    if (!records->has_next && !read_ahead(records)) {
        return false;
    }
    *record_out = records->next;
    records->has_next = read_ahead(records);
    while (records->has_next && record_out->id != NULL && records->next.id != NULL &&
           strcmp(record_out->id, records->next.id) == 0) {
        records_join(records, record_out, &records->next);
        record_release(&records->next);
        records->has_next = read_ahead(records);
    }
    json_t *distant =
        record_out->id != NULL ? json_object_get(records->distant_rows, record_out->id) : NULL;
    for (size_t i = 0; i < json_array_size(distant); i++) {
        join_distant_row(records, record_out, json_string_value(json_array_get(distant, i)));
    }
    /* Without the row, the counts and sums of the order would be too low. */
    if (record_out->id != NULL && records->columns.items_count > 0 &&
        (records->follows_missing_id || (records->has_next && records->next.id == NULL))) {
        (void)record_reject(record_out, "%s", adjacent_problem);
    }
    records->follows_missing_id = record_out->id == NULL;
    if (!records->has_next && records_failure(records) != NULL) {
        (void)record_reject(record_out, "the next row is unreadable, and may belong to this order");
    }
    return true;
}

void
records_compare_rows(struct records *records)
{
    struct record record;
    records->is_comparing = true;
    while (read_joined(records, &record)) {
        record_release(&record);
    }
    records->is_comparing = records->follows_missing_id = false;
    for (uint32_t i = 0; i < csv_columns_count(records->csv); i++) {
        const struct field *field = &records->layout.fields[i];
        if (!field_is_number(records->machine, field)) {
            continue;
        }
        const struct joined_lines *joined = &records->joined[field->content];
        if (joined->equal[0] != 0 && joined->different[0] == 0) {
            struct buf map = {0};
            records_put_sum_map(records, (uint16_t)field->content, &map);
            fprintf(
                stderr,
                "Column '%.*s' repeats in the rows of an order (lines %llu and %llu), and counts "
                "once. To add it up, use --map %.*s.\n",
                BYTES_FORMAT(csv_title(records->csv, i)), (unsigned long long)joined->equal[0],
                (unsigned long long)joined->equal[1], BYTES_FORMAT(map));
            buf_free(&map);
        }
    }
}

bool
records_next(struct records *records, struct record *record_out)
{
    const char *state = records_default_state(records->options);
    QO_PRE(records->machine != NULL);
    bool joins = records->survey != NULL && !records->options->rows_are_steps;
    if (joins ? !read_joined(records, record_out) : !read_next(records, record_out)) {
        return false;
    }
    if (record_out->id == NULL) {
        (void)record_reject(record_out, "the %s is missing", records->columns.id_name);
    }
    if (records->options->has_refused_ids) {
        records_read_refused_id(records, record_out);
    }
    compare_times(record_out);
    copy_created(records, record_out);
    records_check_sums(records, record_out);
    if (!records->options->rows_are_steps) {
        (void)record_convert_money(record_out, NULL);
    }
    if (record_out->state < 0 && state != NULL) {
        set_state(records, record_out, bytes_text(state));
    }
    bool needs_state = record_out->state < 0 && records->options->request_id_column == NULL &&
                       !records->options->rows_are_creations;
    if (needs_state) {
        (void)record_reject(record_out, records->options->columns_are_fixed
                                            ? "the state is missing"
                                            : "the state is missing; --state STATE sets it for all "
                                              "such orders");
    }
    if (joins || records->options->rows_are_resources || records->options->rows_are_creations) {
        reject_doubtful_id(records, record_out);
    } else if (!records->options->rows_are_steps) {
        reject_repeated(records, record_out);
    }
    QO_POST(record_out->problem != NULL || (record_out->id != NULL && !needs_state));
    return true;
}

void
records_rewind(struct records *records)
{
    QO_PRE(!records->has_next);
    if (records->csv != NULL) {
        csv_rewind(records->csv);
    } else {
        items_close(records->items);
        records->items = records_open_items(records);
    }
    seen_free(&records->seen);
    records->follows_missing_id = false;
    records->is_rewound = true;
}

const char *
records_failure(const struct records *records)
{
    return records->csv != NULL ? csv_failure(records->csv) : items_failure(records->items);
}

const struct record_exclusions *
records_excluded(const struct records *records)
{
    return &records->exclusions.result;
}

double
records_fraction_read(const struct records *records)
{
    return input_progress(records->input);
}

/* -- Opening --------------------------------------------------------------------------------- */

struct items *
records_open_items(const struct records *records)
{
    struct items *items = items_open(records->input);
    if (records->options->rows_are_resources) {
        items_expect_resources(items);
    }
    return items;
}

/* Returns whether a --map uses the key as the beginning of a path. */
static bool
begins_path(const struct columns *columns, const char *key)
{
    size_t size = strlen(key);
    for (uint32_t i = 0; i < columns->maps_count; i++) {
        if (strncmp(columns->names[i], key, size) == 0 && columns->names[i][size] == '.') {
            return true;
        }
    }
    return false;
}

/* Reads the whole JSON file, checks the maps, and prints the unknown keys. */
static bool
survey_items(struct records *records)
{
    const struct columns *columns = &records->columns;
    struct survey *survey = records->items_survey = mem_zalloc(sizeof *survey);
    struct items *items = records_open_items(records);
    survey->input = records->input;
    survey->selection = &records->selection;
    survey_read_items(survey, items, columns);
    items_close(items);
    bool is_present[COLUMNS_MAX] = {false};
    struct buf names = {0};
    const char *key = NULL;
    json_t *unused = NULL;
    json_object_foreach(survey->known_keys, key, unused)
    {
        int32_t name = csv_find_name(bytes_text(key), (const char *const *)columns->names,
                                     columns->maps_count);
        if (name >= 0) {
            is_present[name] = true;
            if (!columns_check_sign(columns, (uint32_t)name, bytes_text(key))) {
                return false;
            }
        }
    }
    for (uint32_t i = 0; i < columns->items_count; i++) {
        /* Item maps match keys exactly. */
        const struct field *item = &columns->items[i];
        is_present[item->source] =
            json_object_get(survey->known_keys, columns->names[item->source]) != NULL;
    }
    /* A file of refused orders may have none of the orders that had a key. */
    if (json_object_size(survey->known_keys) > 0 &&
        json_object_get(survey->known_keys, RECORD_REFUSED_BECAUSE) == NULL &&
        !records_check_maps(records, "key", is_present)) {
        return false;
    }
    json_object_foreach(survey->unknown_keys, key, unused)
    {
        if (!begins_path(columns, key)) {
            buf_append(&names, ", ", names.size > 0 ? 2 : 0);
            text_show(&names, bytes_make(key, (size_t)shown_size(bytes_text(key))));
        }
    }
    records_report_ignored(records, "keys", buf_bytes(&names));
    records_report_missing_values(records, survey);
    buf_free(&names);
    return true;
}

int
records_begin(struct records *records, const struct machine *machine)
{
    QO_PRE(records->machine == NULL && machine != NULL);
    bool keeps_versions = records->options->find_version != NULL;
    (void)snprintf(records->machine_name, sizeof records->machine_name, "%.*s",
                   BYTES_FORMAT(machine_name(machine)));
    if (!records_use_machine(records, machine)) {
        return EXIT_USAGE;
    }
    if (items_look_like_json(records->input)) {
        if (!records->options->columns_are_fixed && !keeps_versions && !survey_items(records)) {
            return EXIT_USAGE;
        }
        if (!records_check_selection(records, -1)) {
            return EXIT_USAGE;
        }
        records->items = records_open_items(records);
        return EXIT_OK;
    }
    if (keeps_versions) {
        fprintf(stderr, "--keep-versions needs JSON; export the orders with -o jsonl.\n");
        return EXIT_USAGE;
    }
    return records_open_table(records);
}

struct records *
records_open(const struct record_options *options)
{
    char why[INPUT_WHY_SIZE];
    struct input *input = input_open(options->path, options->encoding, why);
    if (input == NULL) {
        fprintf(stderr, "%s: '%s' %s.\n", options->program, options->path, why);
        return NULL;
    }
    struct records *records = mem_zalloc(sizeof *records);
    records->options = options;
    records->input = input;
    selection_make(&records->selection, options, &records->layout);
    return records;
}

void
records_close(struct records *records)
{
    if (records == NULL) {
        return;
    }
    selection_free(&records->selection);
    exclusions_free(&records->exclusions);
    columns_free(&records->columns);
    seen_free(&records->seen);
    json_decref(records->distant_rows);
    if (records->survey != NULL) {
        survey_free(records->survey);
        mem_free(records->survey);
    }
    if (records->items_survey != NULL) {
        survey_free(records->items_survey);
        mem_free(records->items_survey);
    }
    if (records->has_next) {
        record_release(&records->next);
    }
    csv_close(records->csv);
    items_close(records->items);
    input_close(records->input);
    mem_free(records);
}
