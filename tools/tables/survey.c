/* See survey.h. Thread: main. */
#include "survey.h"

#include <stdio.h>
#include <string.h>

#include "common/clock.h"
#include "members.h"
#include "tables/values.h"

const char *
survey_form(const char *id, struct buf *out)
{
    struct buf narrow = {0};
    (void)value_half_width(bytes_text(id), &narrow);
    if (narrow.size > 0) {
        buf_put_u8(&narrow, '\0');
        id = (const char *)narrow.data;
    }
    size_t size = strlen(id), start = 0;
    size_t digits = strspn(id, "0123456789");
    buf_clear(out);
    if (digits > 0 && (digits == size || strcmp(id + digits, ".0") == 0)) {
        start = strspn(id, "0");
        start = start == digits ? digits - 1 : start;
        size = digits;
    }
    buf_append(out, id + start, size - start);
    buf_put_u8(out, '\0');
    buf_free(&narrow);
    return (const char *)out->data;
}

/* -- Numbers --------------------------------------------------------------------------------- */

static void
remember(struct survey_decimals *found, struct bytes cell, uint64_t line)
{
    if (found->line == 0) {
        found->line = line;
        (void)snprintf(found->text, sizeof found->text, "%.*s", BYTES_FORMAT(cell));
    }
}

/* A column that has both `£` and GBP has only one currency. */
static bool
is_same_currency(const char *a, const char *b)
{
    return strcmp(strcmp(a, "£") == 0 ? "GBP" : a, strcmp(b, "£") == 0 ? "GBP" : b) == 0;
}

/* Returns the cell without its currency, which may be stored in `out`. */
static struct bytes
observe_currency(struct survey *survey, int32_t attribute, struct bytes cell, uint64_t line,
                 struct buf *out)
{
    char name[AMOUNT_CURRENCY_SIZE];
    struct survey_currencies *found = &survey->currencies[attribute];
    struct bytes number = amount_cut_currency(cell, name, out);
    size_t at = found->lines[0] == 0 ? 0 : 1;
    if (name[0] != '\0' && found->lines[at] == 0 && !is_same_currency(name, found->names[0])) {
        found->lines[at] = line;
        memcpy(found->names[at], name, strlen(name) + 1);
    }
    return number;
}

/* Returns whether decimals in the field's numbers suggest that a factor is missing. Counts are not
 * money, so a fraction there concerns only its own row. */
static bool
may_need_factor(const struct machine *machine, const struct field *field)
{
    enum machine_type type = machine_attribute_type(machine, (uint16_t)field->content);
    return field->zeros == 0 && (type == MACHINE_INTEGER || type == MACHINE_AMOUNTS);
}

/* Remembers the first cell that has decimals although its field is for whole numbers. It is not
 * known yet whether the table uses decimal points or decimal commas, so a result is kept for each
 * case. */
static void
observe_number(struct survey *survey, const struct layout *layout, uint32_t index,
               struct bytes cell, uint64_t line)
{
    const struct field *field = &layout->fields[index];
    struct buf narrow = {0}, bare = {0}, buf = {0};
    cell = amount_to_ascii(value_from_sheet(cell), &narrow);
    struct bytes number = observe_currency(survey, field->content, cell, line, &bare);
    amount_observe(&survey->style, number);
    for (uint32_t i = 0; i < 2 && may_need_factor(layout->machine, field); i++) {
        const struct amount_style style = {.has_points = i == 0, .has_commas = i == 1};
        struct bytes plain = amount_plain(&style, number, &buf);
        if (amount_has_fraction(plain)) {
            remember(&survey->decimals[i][index], cell, line);
        } else if (number.size != cell.size || amount_looks_like_money(plain)) {
            remember(&survey->money[index], cell, line);
        }
    }
    buf_free(&narrow);
    buf_free(&bare);
    buf_free(&buf);
}

const struct survey_decimals *
survey_decimals_of(const struct survey *survey, uint32_t field, bool with_money)
{
    bool has_commas = survey->style.has_commas && !survey->style.has_points;
    const struct survey_decimals *found = &survey->decimals[has_commas ? 1 : 0][field];
    found = found->line == 0 && with_money ? &survey->money[field] : found;
    return found->line != 0 ? found : NULL;
}

const struct date_style *
survey_dates(const struct survey *survey, int32_t content)
{
    return &survey->dates[content - COLUMN_ENTERED];
}

/* -- Ids ------------------------------------------------------------------------------------- */

static void
observe_id(struct survey *survey, struct bytes cell, uint64_t line, struct buf *last,
           struct buf *form)
{
    char id[QO_ID_MAX + 1];
    if (cell.size == 0 || cell.size > QO_ID_MAX) {
        buf_clear(last); /* The rows before and after this one are not joined. */
        return;
    }
    if (last->size == cell.size && memcmp(last->data, cell.data, cell.size) == 0) {
        survey->has_joins = true;
        return; /* Another row of the same order. */
    }
    (void)snprintf(id, sizeof id, "%.*s", BYTES_FORMAT(cell));
    buf_clear(last);
    buf_append(last, cell.data, cell.size);
    uint64_t before = seen_add(&survey->ids, id, line);
    if (before != 0) {
        (void)seen_add(&survey->apart, id, line);
        return;
    }
    before = seen_add(&survey->forms, survey_form(id, form), line);
    if (before != 0) {
        (void)seen_add(&survey->similar, survey_form(id, form), line);
    }
}

bool
survey_apart(const struct survey *survey, const char *id, uint64_t lines_out[2])
{
    lines_out[0] = seen_find(&survey->ids, id);
    lines_out[1] = seen_find(&survey->apart, id);
    return lines_out[1] != 0;
}

bool
survey_similar(const struct survey *survey, const char *id, uint64_t lines_out[2])
{
    struct buf form = {0};
    lines_out[0] = seen_find(&survey->forms, survey_form(id, &form));
    lines_out[1] = seen_find(&survey->similar, (const char *)form.data);
    buf_free(&form);
    return lines_out[1] != 0;
}

/* -- Keys ------------------------------------------------------------------------------------ */

enum { COLUMN_KEY_SIZE = sizeof "4294967295/" + QO_ID_MAX };

bool
survey_is_key(const struct machine *machine, int32_t content)
{
    return content >= 0 && machine_attribute_type(machine, (uint16_t)content) == MACHINE_STRING &&
           (machine_attribute_indexed(machine, (uint16_t)content) ||
            machine_attribute_unique(machine, (uint16_t)content));
}

static size_t
count_digits(struct bytes text)
{
    size_t digits = 0;
    while (digits < text.size && text.data[digits] >= '0' && text.data[digits] <= '9') {
        digits++;
    }
    return digits;
}

bool
survey_has_added_decimal(struct bytes text)
{
    size_t digits = count_digits(text);
    return digits > 0 &&
           bytes_equal(bytes_make(text.data + digits, text.size - digits), bytes_text(".0"));
}

/* Writes "COLUMN/FORM", where FORM is the normalised cell (survey_form()). Returns false if the
 * cell is not a number, because only numbers can be written differently and still have the same
 * form, such as 007 and 7. */
static bool
make_value_form(uint32_t column, struct bytes cell, char out[COLUMN_KEY_SIZE])
{
    char text[QO_ID_MAX + 1];
    struct buf form = {0};
    if (cell.size == 0 || cell.size > QO_ID_MAX ||
        (count_digits(cell) < cell.size && !survey_has_added_decimal(cell))) {
        return false;
    }
    (void)snprintf(text, sizeof text, "%.*s", BYTES_FORMAT(cell));
    (void)snprintf(out, COLUMN_KEY_SIZE, "%u/%s", column, survey_form(text, &form));
    buf_free(&form);
    return true;
}

static void
observe_value(struct survey *survey, uint32_t column, struct bytes cell, uint64_t line)
{
    char value[COLUMN_KEY_SIZE], form[COLUMN_KEY_SIZE];
    if (!make_value_form(column, cell, form)) {
        return;
    }
    (void)snprintf(value, sizeof value, "%u/%.*s", column, BYTES_FORMAT(cell));
    if (seen_add(&survey->values, value, line) == 0 &&
        seen_add(&survey->value_forms, form, line) != 0) {
        (void)seen_add(&survey->similar_values, form, line);
    }
    if (survey_has_added_decimal(cell)) {
        remember(&survey->added_decimals[column], cell, line);
    }
}

bool
survey_similar_value(const struct survey *survey, uint32_t column, struct bytes cell,
                     uint64_t lines_out[2])
{
    char form[COLUMN_KEY_SIZE];
    if (survey->similar_values.count == 0 || !make_value_form(column, cell, form)) {
        return false;
    }
    lines_out[0] = seen_find(&survey->value_forms, form);
    lines_out[1] = seen_find(&survey->similar_values, form);
    return lines_out[1] != 0;
}

/* -- The table ------------------------------------------------------------------------------- */

static void
count_gap(struct survey_gaps *gaps, uint32_t source, uint64_t line)
{
    if (gaps->count++ == 0) {
        gaps->line = line;
        gaps->source = source;
    }
}

/* Returns whether the cell adds nothing to a sum. Its order is still imported. */
static bool
is_empty_term(struct bytes cell)
{
    return cell.size == 0 || (amount_is_missing(cell) && !cell_is_unknown_number(cell));
}

static void
observe_placeholder(struct survey *survey, const struct layout *layout, const struct field *field,
                    const struct csv_row *row)
{
    uint32_t column = field->has_name ? field->name_source : field->source;
    struct bytes cell = row->cells[column];
    /* Errors in place of ids and names are rejected, not stored. */
    bool is_stored = field->has_name || field->content == COLUMN_ID
                         ? !cell_is_error(cell)
                         : field->content >= 0 &&
                               machine_attribute_type(layout->machine, (uint16_t)field->content) ==
                                   MACHINE_STRING;
    if (is_stored && !layout->is_exact && cell_is_placeholder(cell) &&
        row_cell(layout, row, column, COLUMN_ID).size > 0) {
        remember(&survey->placeholder, cell, row->line);
    }
}

static void
observe_row(struct survey *survey, const struct layout *layout, const struct csv_row *row)
{
    const struct field *unnamed = row_find_unnamed(layout, row);
    if (unnamed != NULL) {
        count_gap(&survey->unnamed_items, unnamed->name_source, row->line);
    }
    for (uint32_t i = 0; i < layout->count; i++) {
        const struct field *field = &layout->fields[i];
        if (field->content == COLUMN_IGNORED) {
            continue;
        }
        struct bytes cell = row_cell(layout, row, field->source, field->content);
        observe_placeholder(survey, layout, field, row);
        if (field->is_sum && unnamed == NULL && is_empty_term(value_from_sheet(cell)) &&
            !cell_is_unknown_number(row->cells[field->source])) {
            count_gap(&survey->empty_terms, field->source, row->line);
        }
        if (cell.size == 0 && row->cells[field->source].size > 0) {
            survey->null_line = survey->null_line != 0 ? survey->null_line : row->line;
        } else if (field_is_number(layout->machine, field)) {
            observe_number(survey, layout, i, cell, row->line);
        } else if (survey_is_key(layout->machine, field->content)) {
            observe_value(survey, i, cell, row->line);
        } else if (field_is_time(layout->machine, field)) {
            date_observe(&survey->dates[field->content - COLUMN_ENTERED], cell);
        }
    }
}

static void
print_survey_progress(struct survey *survey)
{
    enum { INTERVAL_US = 5000000 };
    int64_t now_us = clock_monotonic_us();
    if (now_us < survey->progress_due_us) {
        return;
    }
    if (survey->progress_due_us != 0) {
        fprintf(stderr, "%.0f %% of the file checked\n", 100.0 * input_progress(survey->input));
    }
    survey->progress_due_us = now_us + INTERVAL_US;
}

void
survey_read(struct survey *survey, struct csv *csv, const struct layout *layout,
            const struct columns *columns)
{
    struct csv_row row;
    struct buf last = {0}, form = {0};
    uint64_t rows = 0;
    bool has_details = false; /* Some row has more than an id and numbers. */
    while (survey->header_line == 0 && csv_next(csv, &row)) {
        print_survey_progress(survey);
        bool is_detailed = false;
        enum row_role role = row_role(layout, csv, &row, &is_detailed);
        survey->header_line = role == ROW_OTHER_HEADER ? row.line : 0;
        survey->has_repeated_header = survey->has_repeated_header || role == ROW_HEADER;
        survey->needs_deadline_check |= role != ROW_ORDER;
        if (role == ROW_TOTALS || role == ROW_HEADER || role == ROW_FOOTER || role == ROW_RULE ||
            !selection_has_row(survey->selection, &row)) {
            continue;
        }
        for (uint32_t i = 0; i < layout->count; i++) {
            if (layout->fields[i].content == COLUMN_ID) {
                observe_id(survey, value_from_sheet(row_cell(layout, &row, i, COLUMN_ID)), row.line,
                           &last, &form);
            } else if (layout->fields[i].content == COLUMN_STATE) {
                survey->needs_deadline_check |= columns_state_has_timeouts(
                    columns, value_from_sheet(row_cell(layout, &row, i, COLUMN_STATE)));
            }
        }
        if (row.problem != NULL) {
            continue;
        }
        /* A last row with only numbers has totals if other rows have a state or other attributes.
         * Otherwise it may be an order whose id is missing. */
        survey->totals_line = role == ROW_TOTALS_OR_ORDER && has_details ? row.line : 0;
        has_details = has_details || is_detailed;
        if (rows++ == 0 && role == ROW_UNITS_OR_ORDER) {
            survey->units_line = row.line;
        } else {
            observe_row(survey, layout, &row);
        }
    }
    /* A single row cannot disagree with others, and commas between cells go with decimal points. */
    if (rows > 1 && (csv_delimiter(csv) != ',' || survey->style.has_commas)) {
        amount_weigh(&survey->style, csv_delimiter(csv) == ',');
    }
    buf_free(&last);
    buf_free(&form);
}

/* -- JSON ------------------------------------------------------------------------------------ */

struct observer {
    struct survey *survey;
    const struct columns *columns;
    struct item item;
};

/* Returns the number that follows the key in the text of the item, if it looks like money, and
 * otherwise an empty string. The parser does not keep the difference between 20.0 and 20.00. */
static struct bytes
find_money(const struct item *item, const char *key)
{
    size_t size = strlen(key);
    for (size_t at = 1; at + size < item->size; at++) {
        if (item->text[at - 1] != '"' || item->text[at + size] != '"' ||
            memcmp(item->text + at, key, size) != 0) {
            continue;
        }
        size_t start = at + size + 1;
        while (start < item->size && memchr(": \t\n", item->text[start], 4) != NULL) {
            start++;
        }
        size_t end = start;
        while (end < item->size && memchr("-.0123456789", item->text[end], 12) != NULL) {
            end++;
        }
        if (amount_looks_like_money(bytes_make(item->text + start, end - start))) {
            return bytes_make(item->text + start, end - start);
        }
    }
    return bytes_text("");
}

static void
observe_json_number(struct observer *observer, const struct member *member)
{
    struct survey *survey = observer->survey;
    int32_t attribute = member->field.content;
    uint64_t line = observer->item.line;
    bool may_be_money = may_need_factor(observer->columns->machine, &member->field);
    int64_t integer = 0;
    if (json_is_string(member->value)) {
        struct buf narrow = {0}, bare = {0};
        struct bytes text = amount_to_ascii(bytes_text(json_string_value(member->value)), &narrow);
        struct bytes number = observe_currency(survey, attribute, text, line, &bare);
        if (may_be_money && amount_has_fraction(number)) {
            remember(&survey->decimals[0][attribute], text, line);
        } else if (may_be_money && (number.size != text.size || amount_looks_like_money(number))) {
            remember(&survey->money[attribute], text, line);
        }
        buf_free(&narrow);
        buf_free(&bare);
    } else if (!may_be_money || !json_is_real(member->value)) {
        return;
    } else if (!value_integer_of(json_real_value(member->value), &integer)) {
        char text[SURVEY_SHOWN_MAX + 1];
        (void)snprintf(text, sizeof text, "%.15g", json_real_value(member->value));
        remember(&survey->decimals[0][attribute], bytes_text(text), line);
    } else {
        const char *key = member->is_nested ? strrchr(member->key, '.') + 1 : member->key;
        struct bytes money = find_money(&observer->item, key);
        remember(&survey->money[attribute], money, money.size > 0 ? line : 0);
    }
}

static void
observe_json_gaps(struct survey *survey, const struct member *member, uint64_t line)
{
    const char *text = json_string_value(member->value);
    bool is_empty = text != NULL ? is_empty_term(bytes_text(text))
                                 : member->value == NULL || json_is_null(member->value);
    if (member->is_dropped) {
        count_gap(&survey->unnamed_items, member->field.name_source, line);
    } else if (member->field.is_sum && !member->is_excluded && is_empty) {
        count_gap(&survey->empty_terms, member->field.source, line);
    }
}

static void
observe_key(void *context, const struct member *member)
{
    struct observer *observer = context;
    struct survey *survey = observer->survey;
    json_t *keys =
        member->field.content == COLUMN_UNKNOWN ? survey->unknown_keys : survey->known_keys;
    if (member->value != NULL && json_object_size(keys) < CSV_COLUMNS_MAX) {
        (void)json_object_set_new(keys, member->key, json_null());
    }
    if (member->item_name != NULL) {
        (void)json_object_set_new(keys, observer->columns->names[member->field.name_source],
                                  json_null());
    }
}

static void
observe_member(void *context, const struct member *member)
{
    struct observer *observer = context;
    struct survey *survey = observer->survey;
    const struct machine *machine = observer->columns->machine;
    observe_key(observer, member);
    observe_json_gaps(survey, member, observer->item.line);
    const char *text = json_string_value(member->value);
    if (field_is_number(machine, &member->field)) {
        observe_json_number(observer, member);
    } else if (field_is_time(machine, &member->field) && text != NULL) {
        date_observe(&survey->dates[member->field.content - COLUMN_ENTERED], bytes_text(text));
    } else if (member->field.content == COLUMN_STATE && text != NULL) {
        survey->needs_deadline_check |=
            columns_state_has_timeouts(observer->columns, bytes_text(text));
    } else if (member->field.content >= 0 && text != NULL && cell_is_error(bytes_text(text))) {
        remember(&survey->placeholder, bytes_text(text), observer->item.line);
    }
}

void
survey_read_items(struct survey *survey, struct items *items, const struct columns *columns)
{
    struct observer observer = {.survey = survey, .columns = columns};
    survey->unknown_keys = json_object();
    survey->known_keys = json_object();
    while (items_next(items, &observer.item)) {
        print_survey_progress(survey);
        bool is_selected = selection_has_object(survey->selection, observer.item.value);
        members_visit(columns, observer.item.value, is_selected ? observe_member : observe_key,
                      &observer);
        json_decref(observer.item.value);
    }
}

void
survey_free(struct survey *survey)
{
    json_decref(survey->unknown_keys);
    json_decref(survey->known_keys);
    seen_free(&survey->ids);
    seen_free(&survey->forms);
    seen_free(&survey->apart);
    seen_free(&survey->similar);
    seen_free(&survey->values);
    seen_free(&survey->value_forms);
    seen_free(&survey->similar_values);
}
