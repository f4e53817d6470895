/* Checks the options --where (selection.h) against the whole file, and rejects a status column that
 * they ignore: providers list declined attempts next to payments. Thread: main. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "records_state.h"
#include "tools/json.h"
#include "tools/text.h"

enum { VALUES_SHOWN_MAX = 12, VALUE_SIZE_SHOWN = 64 };

/* -- Passes over the file -------------------------------------------------------------------- */

struct pass {
    const struct records *records;
    struct items *items; /* NULL for a table. */
    struct csv_row row;
    struct item item;
    char id[QO_ID_MAX + 1]; /* The last id that observe_part() has seen in a table. */
};

static struct pass
pass_begin(const struct records *records)
{
    return (struct pass){.records = records,
                         .items = records->csv == NULL ? records_open_items(records) : NULL};
}

/* Call this until it returns false, which frees the pass and rewinds the table. */
static bool
pass_next(struct pass *pass)
{
    json_decref(pass->item.value);
    if (pass->items != NULL ? items_next(pass->items, &pass->item)
                            : csv_next(pass->records->csv, &pass->row)) {
        return true;
    }
    if (pass->items == NULL) {
        csv_rewind(pass->records->csv);
    }
    items_close(pass->items);
    return false;
}

static bool
pass_is_selected(const struct pass *pass)
{
    return pass->items != NULL ? selection_has_object(&pass->records->selection, pass->item.value)
                               : selection_has_row(&pass->records->selection, &pass->row);
}

/* Returns the first distinct values of a column or key, as the keys of a new object. */
static json_t *
collect_values(const struct records *records, const char *name)
{
    json_t *values = json_object();
    int32_t column = records->csv != NULL ? csv_find_column(records->csv, name) : -1;
    for (struct pass pass = pass_begin(records); pass_next(&pass);) {
        json_t *text =
            column >= 0 && pass.row.problem == NULL
                ? json_bytes(selection_cell(&records->selection, &pass.row, (uint32_t)column))
                : selection_member(pass.item.value, name);
        if (json_is_string(text) && json_object_size(values) <= VALUES_SHOWN_MAX) {
            json_set(values, json_string_value(text), json_null());
        }
        json_decref(text);
    }
    return values;
}

static void
add_titles(json_t *titles, json_t *object)
{
    const char *key = NULL;
    json_t *unused = NULL;
    json_object_foreach(object, key, unused)
    {
        if (json_object_size(titles) < CSV_COLUMNS_MAX) {
            json_set(titles, key, json_null());
        }
    }
}

/* Returns the titles of the columns, or the keys of all objects, as the keys of a new object. */
static json_t *
collect_titles(const struct records *records)
{
    json_t *titles = json_object();
    if (records->csv != NULL) {
        for (uint32_t i = 0; i < csv_columns_count(records->csv); i++) {
            struct bytes title = csv_title(records->csv, i);
            (void)json_object_setn(titles, (const char *)title.data, title.size, json_null());
        }
        return titles;
    }
    for (struct pass pass = pass_begin(records); pass_next(&pass);) {
        add_titles(titles, pass.item.value);
        add_titles(titles, json_object_get(pass.item.value, "attributes"));
    }
    return titles;
}

static void
put_keys(struct buf *out, json_t *object, size_t limit)
{
    const char *key = NULL;
    json_t *unused = NULL;
    size_t count = 0;
    json_object_foreach(object, key, unused)
    {
        if (count == limit) {
            buf_format(out, " and more");
            return;
        }
        buf_format(out, "%s'", count++ > 0 ? ", " : "");
        text_show(out, bytes_make(key, strnlen(key, VALUE_SIZE_SHOWN)));
        buf_put_u8(out, '\'');
    }
    buf_format(out, "%s", count == 0 ? "no values" : "");
}

static void
put_values(struct buf *out, const struct records *records, const char *name)
{
    json_t *values = collect_values(records, name);
    put_keys(out, values, VALUES_SHOWN_MAX);
    json_decref(values);
}

/* -- --where --------------------------------------------------------------------------------- */

static bool
check_column(const struct records *records, const struct condition *condition, json_t *titles)
{
    bool exists = condition->column >= 0;
    if (records->csv == NULL) {
        json_t *values = collect_values(records, condition->name);
        /* A file of refused objects may have none of those that had the key. */
        exists = json_object_size(values) > 0 || json_object_size(titles) == 0 ||
                 (json_object_get(titles, RECORD_REFUSED_BECAUSE) != NULL &&
                  selection_allows(condition, bytes_text("")));
        json_decref(values);
    }
    if (!exists) {
        struct buf list = {0};
        put_keys(&list, titles, CSV_COLUMNS_MAX);
        fprintf(stderr, "%s: '%s' has no %s '%s', only %.*s. Correct --where.\n",
                records->options->program, records->options->path,
                records->csv != NULL ? "column" : "key", condition->name, BYTES_FORMAT(list));
        buf_free(&list);
    }
    return exists;
}

static void
warn_no_match(const struct records *records)
{
    struct buf text = {0};
    for (uint32_t i = 0; i < records->selection.count; i++) {
        const char *name = records->selection.conditions[i].name;
        buf_format(&text, "; '%s' has ", name);
        put_values(&text, records, name);
    }
    fprintf(stderr, "warning: no row matches --where%.*s.\n", BYTES_FORMAT(text));
    buf_free(&text);
}

/* One misspelled value among several would otherwise drop its rows unnoticed. */
static void
warn_unmatched_values(const struct records *records)
{
    for (uint32_t i = 0; i < records->selection.count; i++) {
        const struct condition *condition = &records->selection.conditions[i];
        json_t *values = json_object();
        for (size_t j = 0; j < json_array_size(condition->unmatched); j++) {
            const char *value = json_string_value(json_array_get(condition->unmatched, j));
            (void)json_object_set_new_nocheck(values, value, json_null());
        }
        if (json_object_size(values) > 0) {
            struct buf text = {0};
            put_keys(&text, values, VALUES_SHOWN_MAX);
            fprintf(stderr, "warning: no row has %.*s in '%s'; check the spelling in --where.\n",
                    BYTES_FORMAT(text), condition->name);
            buf_free(&text);
        }
        json_decref(values);
    }
}

static void
observe_values(struct records *records, const struct pass *pass, bool is_selected)
{
    struct selection *selection = &records->selection;
    bool is_counted = is_selected;
    for (uint32_t i = 0; i < selection->count; i++) {
        struct condition *condition = &selection->conditions[i];
        json_t *member = selection_member(pass->item.value, condition->name);
        struct bytes text = pass->items == NULL
                                ? selection_cell(selection, &pass->row, (uint32_t)condition->column)
                                : bytes_text(member != NULL ? json_string_value(member) : "");
        selection_note_cell(condition, text);
        if (!is_counted &&
            !(pass->items == NULL ? selection_row_meets(selection, condition, &pass->row)
                                  : selection_allows(condition, text))) {
            exclusions_add_value(&records->exclusions, i, text);
            is_counted = true;
        }
        json_decref(member);
    }
}

static void
find_id_member(void *id_out, const struct member *member)
{
    if (member->field.content == COLUMN_ID && json_is_string(member->value)) {
        (void)snprintf(id_out, QO_ID_MAX + 1, "%s", json_string_value(member->value));
    } else if (member->field.content == COLUMN_ID && json_is_integer(member->value)) {
        (void)snprintf(id_out, QO_ID_MAX + 1, "%lld", (long long)json_integer_value(member->value));
    }
}

/* Some shops write the id only in an order's first row. A row of totals has no id either. */
static bool
names_item(const struct records *records, const struct csv_row *row)
{
    const struct layout *layout = &records->layout;
    bool has_name = false, unused = false;
    for (const struct field *field = layout->fields; field < layout->fields + layout->count;
         field++) {
        has_name = has_name || (field->has_name && row->cells[field->name_source].size > 0);
    }
    return has_name && row_role(layout, records->csv, row, &unused) != ROW_TOTALS;
}

/* Only the rows of a resource, and the rows of an imported table, are parts of a whole. */
static void
observe_part(struct records *records, struct pass *pass, int32_t id_column, bool is_selected)
{
    bool has_resources = records->options->rows_are_resources;
    if (id_column >= 0 && (has_resources || !records->options->rows_are_steps)) {
        struct bytes id = selection_cell(&records->selection, &pass->row, (uint32_t)id_column);
        if (id.size > 0 || has_resources) {
            (void)snprintf(pass->id, sizeof pass->id, "%.*s", BYTES_FORMAT(id));
        } else if (is_selected || !names_item(records, &pass->row)) {
            return;
        }
        exclusions_add_id(&records->exclusions, bytes_text(pass->id), is_selected, pass->row.line);
    } else if (has_resources) {
        char id[QO_ID_MAX + 1] = "";
        members_visit(&records->columns, pass->item.value, find_id_member, id);
        exclusions_add_id(&records->exclusions, bytes_text(id), is_selected, pass->item.line);
    }
}

/* Fills `exclusions`, and prints the decisions that may surprise the user. A file of refused rows
 * has only some of the values that its original had. */
static void
count_excluded(struct records *records, int32_t id_column, bool has_refused_rows)
{
    struct record_exclusions *excluded = &records->exclusions.result;
    unsigned long long rows = 0, malformed_line = 0, following_line = 0;
    for (struct pass pass = pass_begin(records); pass_next(&pass); rows++) {
        bool is_selected = pass_is_selected(&pass);
        excluded->rows += is_selected ? 0 : 1;
        if (pass.row.problem != NULL) {
            malformed_line = malformed_line == 0 && !is_selected ? pass.row.line : malformed_line;
            continue;
        }
        observe_values(records, &pass, is_selected);
        observe_part(records, &pass, id_column, is_selected);
        if (following_line == 0 && records->csv != NULL &&
            selection_follows_order(&records->selection, &pass.row)) {
            following_line = pass.row.line;
        }
    }
    exclusions_finish(&records->exclusions, &records->selection);
    if (malformed_line != 0) {
        fprintf(stderr,
                "--where excludes rows that do not fit the header, first in line %llu. Unless they "
                "are footers, correct them.\n",
                malformed_line);
    }
    if (following_line != 0) {
        fprintf(stderr,
                "--where treats a row with an empty cell like the other rows of its order, first "
                "in line %llu. To select it separately, fill the cell.\n",
                following_line);
    }
    if (rows > 0 && excluded->rows == rows) {
        warn_no_match(records);
    } else if (rows > 0 && !has_refused_rows) {
        warn_unmatched_values(records);
    }
}

/* -- Status columns -------------------------------------------------------------------------- */

/* Next to `Status`, titles such as `Dispute Status` and `State` describe something else. */
enum status_title { STATUS_NO, STATUS_POSSIBLE, STATUS_CERTAIN };

static enum status_title
rate_title(const char *title)
{
    static const char *const certain[] = {"status", "payment status", "transaction status",
                                          "statut", "zahlungsstatus"};
    static const char *const possible[] = {"state",  "payment state", "transaction state",
                                           "result", "outcome",       "success",
                                           "estado", "stato",         "état",
                                           "État"};
    if (csv_find_name(bytes_text(title), certain, sizeof certain / sizeof certain[0]) >= 0) {
        return STATUS_CERTAIN;
    }
    bool is_possible =
        csv_find_name(bytes_text(title), possible, sizeof possible / sizeof possible[0]) >= 0;
    for (const char *at = title; *at != '\0' && !is_possible; at++) {
        is_possible = strncasecmp(at, "status", strlen("status")) == 0;
    }
    return is_possible ? STATUS_POSSIBLE : STATUS_NO;
}

/* Also accepts a path through the title, such as `status.code` or `attributes.status`. */
static bool
names_title(const char *name, const char *title)
{
    static const char prefix[] = "attributes.";
    const char *path = strncmp(name, prefix, strlen(prefix)) == 0 ? name + strlen(prefix) : name;
    return csv_find_name(bytes_text(name), &title, 1) >= 0 ||
           csv_find_name(bytes_make(path, strcspn(path, ".")), &title, 1) >= 0;
}

/* An event can check a status that it receives. For creations, only an option counts. */
static bool
is_title_used(const struct records *records, const char *title)
{
    const struct columns *columns = &records->columns;
    uint32_t count = records->options->rows_are_creations ? columns->maps_count : columns->count;
    bool is_used = false;
    for (uint32_t i = 0; i < count && !is_used; i++) {
        is_used = names_title(columns->names[i], title);
    }
    for (uint32_t i = 0; i < records->selection.count && !is_used; i++) {
        is_used = names_title(records->selection.conditions[i].name, title);
    }
    return is_used;
}

/* Returns an unused title among those that most likely mean the status, or NULL. */
static const char *
find_unused_status(const struct records *records, json_t *titles)
{
    enum status_title best = STATUS_POSSIBLE;
    const char *title = NULL, *found = NULL;
    json_t *unused = NULL;
    json_object_foreach(titles, title, unused)
    {
        enum status_title rating = rate_title(title);
        if (rating > best || (rating == best && found == NULL)) {
            best = rating;
            found = is_title_used(records, title) ? NULL : title;
        }
    }
    return found;
}

static bool
check_status(const struct records *records, json_t *titles)
{
    const struct record_options *options = records->options;
    const char *title = options->checks_status ? find_unused_status(records, titles) : NULL;
    if (title == NULL) {
        return true;
    }
    struct buf text = {0};
    put_values(&text, records, title);
    buf_format(&text, ". Select the successful rows with --where ");
    records_put_word(&text, bytes_text(title), "=VALUE");
    buf_format(&text, ", or all rows with --map ");
    records_put_word(&text, bytes_text(title), "=");
    fprintf(stderr,
            "%s: nothing was sent, because no option names the column '%s', which has %.*s.\n",
            options->program, title, BYTES_FORMAT(text));
    buf_free(&text);
    return false;
}

bool
records_check_selection(struct records *records, int32_t id_column)
{
    struct selection *selection = &records->selection;
    if (selection->count == 0 && !records->options->checks_status) {
        return true;
    }
    json_t *titles = collect_titles(records);
    bool is_valid = true;
    for (uint32_t i = 0; i < selection->count && is_valid; i++) {
        is_valid = check_column(records, &selection->conditions[i], titles);
    }
    is_valid = is_valid && check_status(records, titles);
    bool has_refused_rows = json_object_get(titles, RECORD_REFUSED_BECAUSE) != NULL;
    json_decref(titles);
    if (!is_valid || selection->count == 0) {
        return is_valid;
    }
    if (id_column >= 0 && !records->options->rows_are_steps) {
        selection_read_orders(selection, records->csv, (uint32_t)id_column);
        csv_rewind(records->csv);
    }
    count_excluded(records, id_column, has_refused_rows);
    return true;
}
