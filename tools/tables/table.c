/* Opens a table of orders and finds out what each column contains. Thread: main. */
#include <stdio.h>
#include <string.h>

#include "records_state.h"
#include "tools/text.h"

enum { TITLE_SHOWN = 64 };

const char *
records_default_state(const struct record_options *options)
{
    for (uint32_t i = 0; i < options->states_count; i++) {
        if (strchr(options->states[i], '=') == NULL) {
            return options->states[i];
        }
    }
    return NULL;
}

bool
records_need_deadline_check(const struct records *records)
{
    const struct survey *survey = records->csv != NULL ? records->survey : records->items_survey;
    const char *state = records_default_state(records->options);
    return survey == NULL || survey->needs_deadline_check ||
           (state != NULL && columns_state_has_timeouts(&records->columns, bytes_text(state)));
}

void
records_report_ignored(const struct records *records, const char *word, struct bytes names)
{
    if (names.size > 0 && records->options->rows_are_resources) {
        fprintf(stderr, "Ignoring %s that resources do not have: %.*s.\n", word,
                BYTES_FORMAT(names));
    } else if (names.size > 0 && records->options->rows_are_creations) {
        fprintf(stderr, "Ignoring %s for which '%s' has no attribute: %.*s.\n", word,
                records->machine_name, BYTES_FORMAT(names));
    } else if (names.size > 0) {
        /* Without request ids, `order send` identifies a row by its time and values. */
        bool may_repeat =
            records->options->rows_are_steps && records->options->request_id_column == NULL;
        fprintf(stderr,
                "Ignoring %s for which '%s' has no attribute: %.*s. To import one, add --map "
                "COLUMN=ATTRIBUTE; for the times of the orders, --map COLUMN=created_at and --map "
                "COLUMN=entered_at. %s\n",
                word, records->machine_name, BYTES_FORMAT(names),
                may_repeat ? "Do not resend applied rows with another --map, because they can be "
                             "applied twice."
                           : "A rerun does not change rows that were already applied.");
    }
}

/* Returns whether the file must have the column of a map. Maps with the same right side are
 * alternatives, so one of their columns is enough. */
static bool
is_needed(const struct columns *columns, uint32_t name, const bool *is_present)
{
    for (uint32_t i = 0; i < columns->items_count; i++) {
        const struct field *item = &columns->items[i];
        if (item->source == name || (item->has_name && item->name_source == name)) {
            return true;
        }
    }
    for (uint32_t i = 0; i < columns->maps_count; i++) {
        if (is_present[i] && columns->contents[i] == columns->contents[name]) {
            return false;
        }
    }
    return columns->contents[name] != COLUMN_IGNORED;
}

bool
records_check_maps(const struct records *records, const char *word, const bool *is_present)
{
    const struct columns *columns = &records->columns;
    bool is_complete = true;
    for (uint32_t i = 0; i < columns->maps_count; i++) {
        if (!is_present[i] && is_needed(columns, i, is_present)) {
            fprintf(stderr, "%s: '%s' has no %s '%s'; correct or remove its --map.\n",
                    records->options->program, records->options->path, word, columns->names[i]);
            is_complete = false;
        }
    }
    return is_complete;
}

/* Prints the names of the columns that are ignored. Omits the columns that the user has excluded
 * (--map COLUMN=), and those for fields that only the cluster sets, such as `version`. */
static void
report_ignored_columns(const struct records *records)
{
    const struct columns *columns = &records->columns;
    struct buf text = {0};
    for (uint32_t i = 0; i < csv_columns_count(records->csv); i++) {
        struct bytes title = csv_title(records->csv, i);
        if (records->layout.fields[i].content == COLUMN_IGNORED && title.size > 0 &&
            !columns_is_computed(title) &&
            csv_find_name(title, (const char *const *)columns->names, columns->count) < 0) {
            buf_append(&text, ", ", text.size > 0 ? 2 : 0);
            buf_append(&text, title.data, title.size);
        }
    }
    records_report_ignored(records, "columns", buf_bytes(&text));
    buf_free(&text);
}

static int32_t
find_column(const struct records *records, int32_t content)
{
    for (uint32_t i = 0; i < csv_columns_count(records->csv); i++) {
        if (records->layout.fields[i].content == content) {
            return (int32_t)i;
        }
    }
    return -1;
}

/* Opens the table, and fills the fields of its columns. Returns false after printing a problem. */
static bool
open_csv(struct records *records)
{
    const char *path = records->options->path;
    const struct columns *columns = &records->columns;
    char why[CSV_WHY_SIZE];
    records->csv =
        csv_open(records->input, (const char *const *)columns->names, columns->count, why);
    if (records->csv == NULL) {
        fprintf(stderr, "%s: '%s' %s.\n", records->options->program, path, why);
        return false;
    }
    records->layout.count = csv_columns_count(records->csv);
    for (uint32_t i = 0; i < records->layout.count; i++) {
        records->layout.fields[i] = (struct field){.content = COLUMN_IGNORED, .source = i};
    }
    for (uint32_t i = 0; i < columns->count; i++) {
        int32_t column = csv_column(records->csv, i);
        int32_t content = columns->contents[i];
        int32_t other = content != COLUMN_IGNORED ? find_column(records, content) : -1;
        if (column >= 0 && other >= 0) {
            fprintf(stderr, "%s: '%s' has two columns for %s: '%.*s' and '%.*s'.\n",
                    records->options->program, path, columns->names[i],
                    BYTES_FORMAT(csv_title(records->csv, (uint32_t)other)),
                    BYTES_FORMAT(csv_title(records->csv, (uint32_t)column)));
            return false;
        }
        if (column >= 0) {
            records->layout.fields[column].content = content;
            records->layout.fields[column].zeros = columns->zeros[i];
            records->layout.fields[column].is_negated = columns->is_negated[i];
        }
    }
    selection_find_columns(&records->selection, records->csv);
    const char *ids_name = records->options->request_id_column;
    int32_t ids = records->request_id_column =
        ids_name != NULL ? csv_find_column(records->csv, ids_name) : -1;
    if (ids >= 0 && records->layout.fields[ids].content == COLUMN_IGNORED) {
        /* A payment without an order must not be mistaken for a row of totals. */
        records->layout.fields[ids].content = COLUMN_REQUEST_ID;
    }
    return true;
}

/* Checks that the table has every column that is named in `options->maps`. */
static bool
has_fixed_columns(const struct records *records)
{
    const struct columns *columns = &records->columns;
    const char *missing = NULL;
    bool has_any = false;
    for (uint32_t i = 0; i < columns->maps_count; i++) {
        bool is_there = csv_column(records->csv, i) >= 0;
        has_any = has_any || is_there;
        if (!is_there && columns->contents[i] != COLUMN_IGNORED && missing == NULL) {
            missing = columns->names[i];
        }
    }
    if (!has_any) {
        fprintf(stderr, "%s: '%s' has no header row with column names, such as %s.\n",
                records->options->program, records->options->path, columns->names[0]);
    } else if (missing != NULL) {
        fprintf(stderr, "%s: '%s' has no column '%s'.\n", records->options->program,
                records->options->path, missing);
    }
    return missing == NULL;
}

/* Appends an example argument for --map, such as `Order=id`. The example uses the first ignored
 * column as the id. */
static void
put_map_of_id(const struct records *records, struct buf *out)
{
    struct buf map = {0};
    uint32_t column = 0;
    while (column + 1 < csv_columns_count(records->csv) &&
           (records->layout.fields[column].content != COLUMN_IGNORED ||
            csv_title(records->csv, column).size == 0)) {
        column++;
    }
    buf_format(&map, "%.*s=%s", BYTES_FORMAT(csv_title(records->csv, column)),
               records->columns.id_name);
    buf_put_u8(&map, '\0');
    text_quote(out, (const char *)map.data);
    buf_free(&map);
}

/* Checks that every record can have an id, and a state or a request id. */
static bool
has_required_columns(const struct records *records)
{
    const struct record_options *options = records->options;
    bool needs_ids = options->request_id_column != NULL;
    bool has_id = find_column(records, COLUMN_ID) >= 0;
    bool has_state = options->rows_are_creations || find_column(records, COLUMN_STATE) >= 0 ||
                     records_default_state(options) != NULL;
    if (has_id && (needs_ids ? records->request_id_column >= 0 : has_state)) {
        return true;
    }
    const char *second = needs_ids ? options->request_id_column : "state";
    struct buf text = {0};
    buf_format(&text, "%s: '%s' has no column '%s', only ", options->program, options->path,
               has_id ? second : records->columns.id_name);
    for (uint32_t i = 0; i < csv_columns_count(records->csv); i++) {
        struct bytes title = csv_title(records->csv, i);
        buf_append(&text, ", ", i > 0 ? 2 : 0);
        text_show(&text,
                  bytes_make(title.data, title.size < TITLE_SHOWN ? title.size : TITLE_SHOWN));
    }
    if (has_id && needs_ids) {
        buf_format(&text, ". Correct --request-id-column");
    } else if (has_id) {
        buf_format(&text, ". Name the column of the state with --map COLUMN=state, or give all "
                          "orders one state with --state STATE");
        if (options->rows_are_steps) {
            buf_format(&text, ". For payments, use --event and --request-id-column instead");
        }
    } else {
        buf_format(&text, ". Name the column of the %s, for example with --map ",
                   records->columns.id_name);
        put_map_of_id(records, &text);
    }
    fprintf(stderr, "%.*s.\n", BYTES_FORMAT(text));
    buf_free(&text);
    return false;
}

/* Returns whether the table has the columns that `order export` writes. */
static bool
has_export_columns(const struct records *records)
{
    static const char *const first[] = {"id", "machine", "state"};
    uint32_t matches = 0;
    for (uint32_t i = 0; i < csv_columns_count(records->csv); i++) {
        struct bytes title = csv_title(records->csv, i);
        bool is_match = i < 3 ? bytes_equal(title, bytes_text(first[i]))
                              : bytes_equal(title, bytes_text("created_at")) ||
                                    bytes_equal(title, bytes_text("entered_at"));
        matches += is_match ? 1 : 0;
    }
    return matches == 5;
}

/* Warns about values such as 2001.0 in the columns of indexed or unique string attributes. A
 * spreadsheet may have added the `.0`, and a search for 2001 would then miss the order. */
static void
report_added_decimals(const struct records *records)
{
    for (uint32_t i = 0; i < csv_columns_count(records->csv) && !records->is_export; i++) {
        const struct survey_decimals *found = &records->survey->added_decimals[i];
        if (found->line != 0) {
            fprintf(stderr,
                    "Column '%.*s' has the string '%s' in line %llu, which is not changed. If a "
                    "program has added the decimal, remove it from the whole column.\n",
                    BYTES_FORMAT(csv_title(records->csv, i)), found->text,
                    (unsigned long long)found->line);
        }
    }
}

/* Checks the maps, and appends the fields of the item maps to the layout. */
static bool
apply_maps(struct records *records)
{
    const struct columns *columns = &records->columns;
    bool is_present[COLUMNS_MAX] = {false};
    for (uint32_t i = 0; i < columns->maps_count; i++) {
        int32_t column = csv_column(records->csv, i);
        is_present[i] = column >= 0;
        if (column >= 0 &&
            !columns_check_sign(columns, i, csv_title(records->csv, (uint32_t)column))) {
            return false;
        }
    }
    if (!records_check_maps(records, "column", is_present)) {
        return false;
    }
    for (uint32_t i = 0; i < columns->items_count; i++) {
        struct field field = columns->items[i];
        field.source = (uint32_t)csv_column(records->csv, field.source);
        field.name_source =
            field.has_name ? (uint32_t)csv_column(records->csv, field.name_source) : 0;
        records->layout.fields[records->layout.count++] = field;
    }
    return true;
}

static void
report_lines_above(const struct records *records)
{
    const uint64_t *lines = csv_lines_above(records->csv);
    if (lines[0] != lines[1]) {
        fprintf(stderr, "Ignoring lines %llu to %llu above the header; move any orders below it.\n",
                (unsigned long long)lines[0], (unsigned long long)lines[1]);
    } else if (lines[0] != 0) {
        fprintf(stderr, "Ignoring line %llu above the header.\n", (unsigned long long)lines[0]);
    }
}

/* Returns the name of a column or key. */
static struct bytes
source_name(const struct records *records, uint32_t source)
{
    return records->csv != NULL ? csv_title(records->csv, source)
                                : bytes_text(records->columns.names[source]);
}

void
records_report_missing_values(const struct records *records, const struct survey *survey)
{
    const struct survey_gaps *unnamed = &survey->unnamed_items, *empty = &survey->empty_terms;
    if (unnamed->count > 0) {
        fprintf(
            stderr,
            "Ignoring the item%s of %llu %s%s without '%.*s', first in line %llu. To import all "
            "items, add the names or map another %s.\n",
            unnamed->count == 1 ? "" : "s", (unsigned long long)unnamed->count,
            records->csv != NULL ? "row" : "object", unnamed->count == 1 ? "" : "s",
            BYTES_FORMAT(source_name(records, unnamed->source)), (unsigned long long)unnamed->line,
            records->csv != NULL ? "column" : "key");
    }
    if (empty->count > 0) {
        fprintf(stderr,
                "Adding nothing to sums for %llu missing number%s, first '%.*s' in line %llu.\n",
                (unsigned long long)empty->count, empty->count == 1 ? "" : "s",
                BYTES_FORMAT(source_name(records, empty->source)), (unsigned long long)empty->line);
    }
    if (survey->null_line != 0) {
        fprintf(stderr,
                "Reading cells such as NULL as empty, first in line %llu. To store this "
                "string, write 'NULL.\n",
                (unsigned long long)survey->null_line);
    }
    if (survey->placeholder.line != 0) {
        fprintf(stderr,
                "Storing cells such as '%s' as strings, first in line %llu. If they mean no value, "
                "empty them.\n",
                survey->placeholder.text, (unsigned long long)survey->placeholder.line);
    }
}

/* Reads the whole table to find problems that no single row shows (survey.h), then returns to
 * its first row. */
static bool
survey_table(struct records *records)
{
    struct survey *survey = records->survey = mem_zalloc(sizeof *survey);
    survey->input = records->input;
    survey->selection = &records->selection;
    survey_read(survey, records->csv, &records->layout, &records->columns);
    csv_rewind(records->csv);
    if (survey->header_line != 0) {
        fprintf(stderr,
                "%s: '%s' has a second header with other columns in line %llu; split the "
                "file there.\n",
                records->options->program, records->options->path,
                (unsigned long long)survey->header_line);
        return false;
    }
    if (records->options->rows_are_steps && records->columns.items_count > 0 &&
        (survey->has_joins || survey->apart.count > 0)) {
        fprintf(stderr,
                "%s: '%s' has several rows for one order, but each row is a separate event, so "
                "their items cannot be added up; write one row or JSON object for each order.\n",
                records->options->program, records->options->path);
        return false;
    }
    report_added_decimals(records);
    records_report_missing_values(records, survey);
    char mark = records->options->decimal_mark;
    if (mark != '\0') {
        survey->style = (struct amount_style){.has_points = mark == '.', .has_commas = mark == ','};
    }
    /* Only maps of items show that a repeated id is not a mistake. Files that were appended to each
     * other may overlap, so that their items would count twice. */
    if (survey->apart.count > 0 && records->columns.items_count > 0 &&
        !survey->has_repeated_header && !records->options->rows_are_steps) {
        records_collect_distant_rows(records);
        csv_rewind(records->csv);
    }
    if ((survey->has_joins || records->distant_rows != NULL) && !records->options->rows_are_steps &&
        records_has_compared_column(records)) {
        records_compare_rows(records);
        csv_rewind(records->csv);
    }
    return true;
}

int
records_open_table(struct records *records)
{
    records->layout.machine = records->machine;
    records->layout.has_resources = records->options->rows_are_resources;
    records->layout.is_exact = true;
    if (!open_csv(records)) {
        return EXIT_ERROR;
    }
    if (records->options->columns_are_fixed) {
        return has_fixed_columns(records) ? EXIT_OK : EXIT_ERROR;
    }
    bool has_maps = apply_maps(records);
    if (!has_required_columns(records)) {
        return EXIT_USAGE;
    }
    report_ignored_columns(records);
    if (!has_maps) {
        return EXIT_USAGE;
    }
    report_lines_above(records);
    records->is_export = records->layout.is_exact = has_export_columns(records);
    if (!records_check_selection(records, find_column(records, COLUMN_ID))) {
        return EXIT_USAGE;
    }
    return survey_table(records) ? EXIT_OK : EXIT_ERROR;
}
