/* See rows.h. Thread: main. */
#include "rows.h"

#include <string.h>
#include <strings.h>

#include "amounts.h"
#include "machine/outline.h"
#include "tables/values.h"

static bool
begins_with(struct bytes text, const char *start)
{
    size_t size = strlen(start);
    return text.size >= size && memcmp(text.data, start, size) == 0;
}

static struct bytes
drop_start(struct bytes text, const char *start)
{
    size_t size = begins_with(text, start) ? strlen(start) : 0;
    return bytes_make(text.data + size, text.size - size);
}

/* -- Cells ----------------------------------------------------------------------------------- */

static bool
is_one_of(struct bytes cell, const char *const *words, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (bytes_equal(cell, bytes_text(words[i]))) {
            return true;
        }
    }
    return false;
}

static bool
is_null_word(struct bytes cell)
{
    static const char *const words[] = {"NULL", "null", "\\N", "#N/A", "NaN"};
    return is_one_of(cell, words, sizeof words / sizeof words[0]);
}

bool
cell_is_error(struct bytes cell)
{
    /* The errors that do not end with ! or ?: #N/A in several languages, and a narrow column. */
    static const char *const words[] = {"#N/A", "#NV", "#N/D", "#N/B", "#N/DISP"};
    if (is_one_of(cell, words, sizeof words / sizeof words[0]) || begins_with(cell, "####") ||
        (cell.size == sizeof "Err:502" - 1 && begins_with(cell, "Err:5"))) {
        return true;
    }
    if (cell.size < 4 || cell.data[0] != '#' || cell.data[1] < 'A' ||
        (cell.data[cell.size - 1] != '!' && cell.data[cell.size - 1] != '?')) {
        return false;
    }
    for (size_t i = 0; i < cell.size; i++) {
        if (cell.data[i] >= 'a' && cell.data[i] <= 'z') {
            return false;
        }
    }
    return true;
}

/* Returns whether the cell has only characters with which programs draw lines. */
static bool
has_only_strokes(struct bytes cell)
{
    for (size_t at = 0; at < cell.size; at++) {
        struct bytes rest = bytes_make(cell.data + at, cell.size - at);
        /* Box-drawing characters, and the two long dashes. */
        if (begins_with(rest, "\xe2\x94") || begins_with(rest, "\xe2\x95") ||
            begins_with(rest, "\xe2\x80\x93") || begins_with(rest, "\xe2\x80\x94")) {
            at += 2;
        } else if (cell.data[at] == 0 || strchr("-=_~*+:|. ", cell.data[at]) == NULL) {
            return false;
        }
    }
    return true;
}

bool
cell_is_rule(struct bytes cell)
{
    return (cell.size >= 3 || begins_with(cell, "-")) && has_only_strokes(cell);
}

bool
cell_is_placeholder(struct bytes cell)
{
    /* Case and punctuation are ignored, as in (null) or N/A. */
    static const char *const words[] = {"null", "none", "nan", "na", "undefined"};
    return cell_is_error(cell) || (cell.size > 2 && cell.size < 10 && cell.data[0] != '\'' &&
                                   csv_find_name(cell, words, sizeof words / sizeof words[0]) >= 0);
}

bool
cell_is_missing_reference(struct bytes cell)
{
    static const char *const words[] = {"NOTPROVIDED", "NONREF"}; /* SEPA and MT940. */
    return cell_is_placeholder(cell) ||
           csv_find_name(cell, words, sizeof words / sizeof words[0]) >= 0;
}

bool
cell_is_unknown_number(struct bytes cell)
{
    static const char *const words[] = {"na", "nan", "ka"};
    return cell.size < 8 && csv_find_name(cell, words, sizeof words / sizeof words[0]) >= 0;
}

static bool
is_enum_value(const struct machine *machine, int32_t content, struct bytes cell)
{
    if (content < 0 || machine_attribute_type(machine, (uint16_t)content) != MACHINE_ENUM) {
        return false;
    }
    for (uint32_t i = 0; i < machine_enum_count(machine, (uint16_t)content); i++) {
        if (bytes_equal(cell, machine_enum_value(machine, (uint16_t)content, i))) {
            return true;
        }
    }
    return false;
}

/* Returns whether the text is a postal code, a phone number or the like. Two digits are too few,
 * because '24 is a year. Letters may follow four digits, as in the Dutch code 1012 AB. */
static bool
is_digits(struct bytes text)
{
    for (size_t i = 0; i < text.size; i++) {
        if (memchr("0123456789- ", text.data[i], i == 0 ? 10 : 12) == NULL) {
            return i > 3;
        }
    }
    return text.size > 2;
}

struct bytes
row_cell(const struct layout *layout, const struct csv_row *row, uint32_t column, int32_t content)
{
    struct bytes cell = row->cells[column], rest = drop_start(cell, "'");
    if (layout->is_exact) {
        return cell;
    }
    if (is_null_word(cell) && !is_enum_value(layout->machine, content, cell)) {
        return bytes_make(cell.data, 0);
    }
    if (rest.size > 2 && begins_with(rest, "=\"") &&
        memchr(rest.data + 2, '"', rest.size - 2) == rest.data + rest.size - 1) {
        return bytes_make(rest.data + 2, rest.size - 3);
    }
    return is_null_word(rest) || is_digits(rest) ? rest : cell;
}

/* -- Rows ------------------------------------------------------------------------------------ */

const struct field *
row_find_unnamed(const struct layout *layout, const struct csv_row *row)
{
    for (uint32_t i = 0; i < layout->count; i++) {
        const struct field *field = &layout->fields[i];
        if (field->skips_unnamed &&
            row_cell(layout, row, field->name_source, COLUMN_ID).size == 0) {
            return field;
        }
    }
    return NULL;
}

static bool
is_rule(const struct csv_row *row)
{
    size_t size = 0;
    for (uint32_t i = 0; i < row->count; i++) {
        struct bytes cell = value_from_sheet(row->cells[i]);
        if (!has_only_strokes(cell)) {
            return false;
        }
        size += cell.size;
    }
    return size >= 3;
}

static bool
is_total_word(struct bytes cell)
{
    static const char *const words[] = {
        "total",    "totals",     "sum",           "sums",        "summe",         "gesamt",
        "somme",    "totale",     "suma",          "grand total", "subtotal",      "subtotals",
        "ergebnis", "sous-total", "zwischensumme", "gesamtsumme", "gesamtergebnis"};
    return cell.size < 64 && csv_find_name(cell, words, sizeof words / sizeof words[0]) >= 0;
}

/* Returns whether the cell is a label such as `Total March` or `A-17 Total`. */
static bool
has_total_word(struct bytes cell)
{
    const uint8_t *first = memchr(cell.data, ' ', cell.size);
    size_t last = cell.size;
    while (first != NULL && cell.data[last - 1] != ' ') {
        last--;
    }
    return first != NULL && (is_total_word(bytes_make(cell.data, (size_t)(first - cell.data))) ||
                             is_total_word(bytes_make(cell.data + last, cell.size - last)));
}

/* Returns whether the cell is a number with a decimal point or a decimal comma. */
static bool
is_number(struct bytes cell)
{
    struct buf plain = {0}, narrow = {0}, bare = {0};
    char currency[AMOUNT_CURRENCY_SIZE];
    bool found = false;
    cell = amount_cut_currency(amount_to_ascii(cell, &narrow), currency, &bare);
    for (uint32_t i = 0; i < 2 && !found; i++) {
        const struct amount_style style = {.has_points = i == 0, .has_commas = i == 1};
        char unused[VALUE_WHY_SIZE];
        double number = 0;
        found = value_read_number(amount_plain(&style, cell, &plain), &number, unused);
    }
    buf_free(&plain);
    buf_free(&narrow);
    buf_free(&bare);
    return found;
}

static bool
is_title(const struct csv *csv, uint32_t column, struct bytes cell)
{
    struct bytes title = csv_title(csv, column);
    cell = drop_start(cell, CSV_MARK);
    if (cell.size == title.size + 2 && cell.data[0] == '"') { /* The mark has hidden the quote. */
        cell = bytes_make(cell.data + 1, title.size);
    }
    return cell.size == title.size &&
           strncasecmp((const char *)cell.data, (const char *)title.data, cell.size) == 0;
}

/* A row is a header if it has the title of the id, and most of its cells are titles. */
static enum row_role
header_role(const struct csv *csv, const struct csv_row *row, uint32_t id_column)
{
    uint32_t columns = csv_columns_count(csv), titles = 0, in_place = 0;
    bool has_id = false;
    for (uint32_t i = 0; i < row->count && !has_id; i++) {
        has_id = is_title(csv, id_column, row->cells[i]);
    }
    for (uint32_t i = 0; i < row->count && has_id; i++) {
        uint32_t column = 0;
        while (column < columns && !is_title(csv, column, row->cells[i])) {
            column++;
        }
        titles += column < columns && row->cells[i].size > 0 ? 1 : 0;
        in_place += i < columns && is_title(csv, i, row->cells[i]) ? 1 : 0;
    }
    if (in_place == row->count) {
        return ROW_HEADER;
    }
    bool is_header = titles * 2 > row->count || is_title(csv, id_column, row->cells[id_column]);
    return is_header ? ROW_OTHER_HEADER : ROW_ORDER;
}

/* Recognises the two lines that end eBay's reports, and `(3 rows)` below the result of a query. */
static bool
is_footer(const struct csv_row *row)
{
    const struct bytes first = row->cells[0];
    const uint8_t *space = memchr(first.data, ' ', first.size);
    const struct bytes rest = space != NULL
                                  ? bytes_make(space, first.size - (size_t)(space - first.data))
                                  : bytes_text("");
    static const char *const counts[] = {" row)", " rows)", " row affected)", " rows affected)"};
    return begins_with(first, "Seller ID :") || begins_with(rest, " record(s) downloaded") ||
           (begins_with(first, "(") && is_one_of(rest, counts, sizeof counts / sizeof counts[0])) ||
           (row->count > 1 && begins_with(row->cells[1], "record(s) downloaded"));
}

static enum row_role
totals_role(const struct layout *layout, const struct csv_row *row, struct bytes id,
            bool *has_details_out)
{
    bool has_state = false, has_word = false, has_number = false, has_other = false;
    for (uint32_t i = 0; i < layout->count; i++) {
        const struct field *field = &layout->fields[i];
        struct bytes cell = row->cells[field->source];
        if (cell.size == 0 || field->content == COLUMN_ID) {
            continue;
        }
        if (id.size == 0 && is_total_word(cell)) {
            has_word = true;
        } else if (field->content == COLUMN_STATE) {
            has_state = true;
        } else if (field->content == COLUMN_IGNORED || field_is_number(layout->machine, field)) {
            has_number = has_number || (id.size == 0 && is_number(cell));
        } else {
            has_other = true;
        }
    }
    *has_details_out = has_state || has_other;
    if (id.size == 0) {
        return *has_details_out ? ROW_ORDER
               : !has_number    ? ROW_UNITS_OR_ORDER
               : has_word       ? ROW_TOTALS
                                : ROW_TOTALS_OR_ORDER;
    }
    /* The names of resources are often those of products, which may contain the word. */
    bool is_label =
        !layout->is_exact &&
        (is_total_word(id) || (!has_state && !layout->has_resources && has_total_word(id)));
    return !is_label ? ROW_ORDER : *has_details_out ? ROW_DOUBTFUL_TOTALS : ROW_TOTALS;
}

enum row_role
row_role(const struct layout *layout, const struct csv *csv, const struct csv_row *row,
         bool *has_details_out)
{
    uint32_t id_column = 0;
    while (id_column + 1 < layout->count && layout->fields[id_column].content != COLUMN_ID) {
        id_column++;
    }
    *has_details_out = false;
    if (is_rule(row)) {
        return ROW_RULE;
    }
    enum row_role role = is_footer(row) ? ROW_FOOTER : header_role(csv, row, id_column);
    if (role == ROW_OTHER_HEADER && layout->is_exact &&
        !is_title(csv, 2, row->cells[2])) { /* An exported order may have the id `id`. */
        role = ROW_ORDER;
    }
    return role != ROW_ORDER || row->problem != NULL
               ? role
               : totals_role(layout, row, row->cells[id_column], has_details_out);
}
