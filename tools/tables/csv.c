/* See tables/csv.h. Thread: one at a time. */
#include "tables/csv.h"

#include <stdio.h>

#include "common/assert.h"
#include "tables/values.h"

enum {
    HEADER_ROWS_USUAL = 20,
    HEADER_ROWS_MAX = 1000,
    TITLE_SIZE_MAX = 256,
};

struct cell {
    size_t start, size; /* Offset and size in `csv->text`, or in `csv->titles` for the header. */
};

struct csv {
    struct input *input;
    char delimiter;

    struct buf text; /* The cells of the current row. */
    struct cell spans[CSV_COLUMNS_MAX];
    struct bytes cells[CSV_COLUMNS_MAX];
    uint32_t count;
    bool is_padded;             /* A space follows a delimiter of the row. */
    char problem[CSV_WHY_SIZE]; /* Why the row is invalid, or "". */
    char failure[CSV_WHY_SIZE]; /* Why the rest of the file cannot be read, or "". */

    uint32_t header_rows;    /* The number of rows up to and including the header. */
    uint64_t header_end;     /* The last line of the header. */
    uint64_t lines_above[2]; /* The first and the last line with text above the header, or 0. */
    struct buf titles;
    struct cell title_spans[CSV_COLUMNS_MAX];
    uint32_t columns_count, names_count;
    uint32_t added_count; /* The columns that a file of refused rows adds to its original. */
    /* For each name passed to csv_open(), its column, or -1 if the table has no such column. */
    int32_t *columns;
};

/* -- Rows ------------------------------------------------------------------------------------ */

static bool
is_cell_end(const struct csv *csv, int byte)
{
    return byte == EOF || byte == '\n' || byte == csv->delimiter;
}

static int
skip_blanks(struct csv *csv, int byte)
{
    while (byte == ' ' || (byte == '\t' && csv->delimiter != '\t')) {
        byte = input_next(csv->input);
    }
    return byte;
}

/* Removes spaces, tabs and no-break spaces at both ends. */
static void
trim_cell(const struct csv *csv, struct cell *cell)
{
    static const char no_break[] = "\xc2\xa0";
    const uint8_t *text = csv->text.data + cell->start;
    while (cell->size >= 2 && memcmp(text, no_break, 2) == 0) {
        text += 2;
        cell->start += 2;
        cell->size -= 2;
    }
    for (;;) {
        if (cell->size >= 1 && (text[cell->size - 1] == ' ' || text[cell->size - 1] == '\t')) {
            cell->size--;
        } else if (cell->size >= 2 && memcmp(text + cell->size - 2, no_break, 2) == 0) {
            cell->size -= 2;
        } else {
            return;
        }
    }
}

/* Reads quoted text. Returns the byte after the closing quote. */
static int
read_quoted(struct csv *csv)
{
    uint64_t line = input_line(csv->input);
    int byte = input_next(csv->input);
    while (byte != EOF && csv->text.size <= CSV_ROW_MAX) {
        if (byte == '"') {
            byte = input_next(csv->input);
            if (byte != '"') {
                return byte;
            }
        }
        buf_put_u8(&csv->text, (uint8_t)byte);
        byte = input_next(csv->input);
    }
    (void)snprintf(csv->failure, sizeof csv->failure,
                   "line %llu opens a quote that is never closed", (unsigned long long)line);
    return EOF;
}

/* Tables with tabs often have no quoting, so that a quote at the start of a cell is text. If text
 * follows the closing quote, as in `"Big" mug`, puts both quotes back and returns true. */
static bool
restore_quotes(struct csv *csv, size_t start)
{
    size_t size = csv->text.size - start;
    for (size_t i = 0; i < size; i++) {
        if (memchr("\"\t\n", csv->text.data[start + i], 3) != NULL) {
            return false;
        }
    }
    buf_append(&csv->text, "\"\"", 2);
    memmove(csv->text.data + start + 1, csv->text.data + start, size);
    csv->text.data[start] = '"';
    return true;
}

/* In a table with tabs, an unpaired quote at the start of a cell would hide all rows up to the next
 * quote. Ends the reading if the quoted text has a line break and the tabs of a whole row. */
static void
check_hidden_rows(struct csv *csv, size_t start, uint64_t line)
{
    uint32_t tabs = 0;
    for (size_t i = start; i < csv->text.size; i++) {
        tabs += csv->text.data[i] == '\t' ? 1 : 0;
    }
    if (csv->columns_count > 1 && tabs + 1 >= csv->columns_count && csv->failure[0] == '\0' &&
        memchr(csv->text.data + start, '\n', csv->text.size - start) != NULL) {
        (void)snprintf(csv->failure, sizeof csv->failure,
                       "line %llu opens a quote that is closed only in a later row; remove it",
                       (unsigned long long)line);
    }
}

/* Reads the quoted text of a cell. Returns the first byte that it has not consumed. */
static int
read_quoted_cell(struct csv *csv, uint64_t line)
{
    size_t start = csv->text.size, spaces = 0;
    int byte = read_quoted(csv);
    for (; byte == ' '; byte = input_next(csv->input)) {
        spaces++;
    }
    byte = skip_blanks(csv, byte);
    if (csv->delimiter == '\t' && line > csv->header_end) {
        check_hidden_rows(csv, start, line);
    }
    if (is_cell_end(csv, byte)) {
        return byte;
    }
    if (csv->delimiter == '\t' && restore_quotes(csv, start)) {
        for (; spaces > 0 && csv->text.size <= CSV_ROW_MAX; spaces--) {
            buf_put_u8(&csv->text, ' ');
        }
        return byte;
    }
    buf_put_u8(&csv->text, '"'); /* The cell keeps all text, for the user to correct. */
    (void)snprintf(csv->problem, sizeof csv->problem,
                   "column %u has text after its closing quote; write a quote inside quoted text "
                   "twice",
                   csv->count + 1);
    return byte;
}

/* Reads a cell. Returns the delimiter, line break or EOF that ended it. */
static int
read_cell(struct csv *csv)
{
    uint64_t line = input_line(csv->input);
    int byte = input_next(csv->input);
    csv->is_padded = csv->is_padded || (byte == ' ' && csv->count > 0);
    byte = skip_blanks(csv, byte);
    struct cell cell = {.start = csv->text.size};
    bool quoted = byte == '"';
    if (quoted) {
        byte = read_quoted_cell(csv, line);
    }
    while (!is_cell_end(csv, byte) && csv->text.size <= CSV_ROW_MAX) {
        buf_put_u8(&csv->text, (uint8_t)byte);
        byte = input_next(csv->input);
    }
    cell.size = csv->text.size - cell.start;
    if (!quoted) {
        trim_cell(csv, &cell);
    }
    if (csv->text.size > CSV_ROW_MAX && csv->failure[0] == '\0') {
        (void)snprintf(csv->failure, sizeof csv->failure, "line %llu is longer than %d bytes",
                       (unsigned long long)line, (int)CSV_ROW_MAX);
    }
    if (csv->count < CSV_COLUMNS_MAX) {
        csv->spans[csv->count++] = cell;
    } else {
        (void)snprintf(csv->problem, sizeof csv->problem, "the row has more than %d columns",
                       (int)CSV_COLUMNS_MAX);
    }
    return byte;
}

/* Reads a row, blank or not. Returns false at the end and after a failure. */
static bool
read_row(struct csv *csv)
{
    buf_clear(&csv->text);
    (void)buf_reserve(&csv->text, 1); /* So that the data of an empty cell is not NULL. */
    csv->count = 0;
    csv->is_padded = false;
    csv->problem[0] = '\0';
    int byte = csv->delimiter;
    while (byte == csv->delimiter && csv->failure[0] == '\0') {
        byte = read_cell(csv);
    }
    const char *failure = input_failure(csv->input);
    if (failure != NULL) {
        (void)snprintf(csv->failure, sizeof csv->failure, "%s", failure);
    }
    for (uint32_t i = 0; i < csv->count; i++) {
        csv->cells[i] = bytes_make(csv->text.data + csv->spans[i].start, csv->spans[i].size);
    }
    return csv->failure[0] == '\0' &&
           (byte != EOF || csv->count > 1 || csv->cells[0].size > 0 || csv->problem[0] != '\0');
}

/* Returns whether all cells are empty. A line with only ``` is also blank: it surrounds a table
 * that was copied from Markdown. */
static bool
is_blank_row(const struct csv *csv)
{
    if (csv->count == 1 && bytes_equal(csv->cells[0], bytes_text("```"))) {
        return true;
    }
    for (uint32_t i = 0; i < csv->count; i++) {
        if (csv->cells[i].size > 0) {
            return false;
        }
    }
    return csv->problem[0] == '\0';
}

static void
restart_csv(struct csv *csv, char delimiter)
{
    input_rewind(csv->input);
    csv->delimiter = delimiter;
    csv->failure[0] = '\0';
}

/* -- The header ------------------------------------------------------------------------------ */

/* Returns only the letters and digits of a name, in lower case. */
static struct bytes
simplify_name(struct bytes name, uint8_t out[TITLE_SIZE_MAX])
{
    struct buf narrow = {0};
    size_t size = 0;
    name = value_half_width(name, &narrow);
    for (size_t i = 0; i < name.size && size < TITLE_SIZE_MAX; i++) {
        uint8_t byte = name.data[i];
        if (byte >= 'A' && byte <= 'Z') {
            byte |= 0x20;
        }
        if ((byte >= 'a' && byte <= 'z') || (byte >= '0' && byte <= '9') || byte >= 0x80) {
            out[size++] = byte;
        }
    }
    buf_free(&narrow);
    return bytes_make(out, size);
}

int32_t
csv_find_name(struct bytes title, const char *const *names, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if ((title.size == 0 || title.data[0] == (uint8_t)names[i][0]) &&
            bytes_equal(title, bytes_text(names[i]))) {
            return (int32_t)i;
        }
    }
    uint8_t title_space[TITLE_SIZE_MAX], name_space[TITLE_SIZE_MAX];
    struct bytes simple = count > 0 ? simplify_name(title, title_space) : BYTES_NONE;
    int32_t found = -1;
    for (uint32_t i = 0; i < count && simple.size > 0; i++) {
        /* This runs for each row, and the first letter rules out most names. */
        uint8_t first = (uint8_t)names[i][0] | 0x20;
        if ((first < 'a' || first > 'z' || first == simple.data[0]) &&
            bytes_equal(simple, simplify_name(bytes_text(names[i]), name_space))) {
            if (found >= 0) {
                return -1;
            }
            found = (int32_t)i;
        }
    }
    return found;
}

/* Counts the cells of the current row that look like column titles: those that match one of
 * `names`. If `names` is NULL, every non-empty cell counts. */
static uint32_t
count_titles(const struct csv *csv, const char *const *names, uint32_t count)
{
    uint32_t found = 0;
    for (uint32_t i = 0; i < csv->count; i++) {
        bool is_title = names != NULL ? csv_find_name(csv->cells[i], names, count) >= 0
                                      : csv->cells[i].size > 0;
        found += is_title ? 1 : 0;
    }
    return found;
}

/* Reads the first rows with each delimiter, and selects the delimiter and the row with the most
 * titles. Returns the number of these titles. */
static uint32_t
search_rows(struct csv *csv, uint32_t rows, const char *const *names, uint32_t count,
            char *delimiter_out)
{
    static const char delimiters[] = ",;\t|";
    uint32_t most = 0;
    for (size_t i = 0; i < sizeof delimiters - 1; i++) {
        restart_csv(csv, delimiters[i]);
        for (uint32_t row = 1; row <= rows && read_row(csv); row++) {
            uint32_t found = count_titles(csv, names, count);
            if (found > most) {
                most = found;
                csv->header_rows = row;
                *delimiter_out = delimiters[i];
            }
        }
    }
    return most;
}

/* A statement can begin with pages of notices. But below a row with a title, a better row may be a
 * second header, which must not hide the rows above it. */
static uint32_t
find_header(struct csv *csv, const char *const *names, uint32_t count, char *delimiter_out)
{
    uint32_t most = search_rows(csv, HEADER_ROWS_USUAL, names, count, delimiter_out);
    return most > 0 ? most : search_rows(csv, HEADER_ROWS_MAX, names, count, delimiter_out);
}

/* Copies the column titles from the current row, and finds the column for each of `names`. */
static bool
read_header(struct csv *csv, const char *const *names, uint32_t count, char why[CSV_WHY_SIZE])
{
    csv->columns = mem_alloc((count + 1) * sizeof *csv->columns);
    csv->names_count = count;
    csv->header_end = input_line(csv->input) - 1;
    for (uint32_t i = 0; i < count; i++) {
        csv->columns[i] = -1;
    }
    while (csv->count > 1 && csv->cells[csv->count - 1].size == 0) {
        csv->count--;
    }
    csv->columns_count = csv->count;
    for (uint32_t i = 0; i < csv->count; i++) {
        int32_t name = csv_find_name(csv->cells[i], names, count);
        size_t prefix = strlen(CSV_ADDED_PREFIX);
        csv->added_count += csv->cells[i].size > prefix &&
                            memcmp(csv->cells[i].data, CSV_ADDED_PREFIX, prefix) == 0;
        csv->title_spans[i] = csv->spans[i];
        if (name >= 0 && csv->columns[name] >= 0) {
            (void)snprintf(why, CSV_WHY_SIZE,
                           "has two columns '%s', number %d and number %u; rename one", names[name],
                           csv->columns[name] + 1, i + 1);
            return false;
        }
        if (name >= 0) {
            csv->columns[name] = (int32_t)i;
        }
    }
    buf_append(&csv->titles, csv->text.data, csv->text.size);
    return true;
}

struct csv *
csv_open(struct input *input, const char *const *names, uint32_t count, char why[CSV_WHY_SIZE])
{
    struct csv *csv = mem_zalloc(sizeof *csv);
    char delimiter = ',';
    csv->input = input;
    if (find_header(csv, names, count, &delimiter) == 0 &&
        find_header(csv, NULL, 0, &delimiter) == 0) {
        const char *failure = csv_failure(csv);
        (void)snprintf(why, CSV_WHY_SIZE, "%s", failure != NULL ? failure : "is empty");
        csv_close(csv);
        return NULL;
    }
    restart_csv(csv, delimiter);
    for (uint32_t row = 0; row < csv->header_rows; row++) {
        uint64_t line = input_line(input);
        bool is_read = read_row(csv);
        QO_ASSERT(is_read); /* find_header() has read it before. */
        if (row + 1 < csv->header_rows && !is_blank_row(csv)) {
            csv->lines_above[0] = csv->lines_above[0] != 0 ? csv->lines_above[0] : line;
            csv->lines_above[1] = line;
        }
    }
    if (!read_header(csv, names, count, why)) {
        csv_close(csv);
        return NULL;
    }
    return csv;
}

void
csv_close(struct csv *csv)
{
    if (csv != NULL) {
        buf_free(&csv->text);
        buf_free(&csv->titles);
        mem_free(csv->columns);
        mem_free(csv);
    }
}

int32_t
csv_column(const struct csv *csv, uint32_t name)
{
    QO_PRE(name < csv->names_count);
    return csv->columns[name];
}

int32_t
csv_find_column(const struct csv *csv, const char *name)
{
    int32_t found = -1;
    for (uint32_t i = 0; i < csv->columns_count; i++) {
        struct bytes title = csv_title(csv, i);
        if (bytes_equal(title, bytes_text(name)) ||
            (found < 0 && csv_find_name(title, &name, 1) >= 0)) {
            found = (int32_t)i;
        }
    }
    return found;
}

const uint64_t *
csv_lines_above(const struct csv *csv)
{
    return csv->lines_above;
}

char
csv_delimiter(const struct csv *csv)
{
    return csv->delimiter;
}

uint32_t
csv_columns_count(const struct csv *csv)
{
    return csv->columns_count;
}

struct bytes
csv_title(const struct csv *csv, uint32_t column)
{
    QO_PRE(column < csv->columns_count);
    const struct cell *cell = &csv->title_spans[column];
    return bytes_make(csv->titles.data + cell->start, cell->size);
}

/* -- Reading the table ----------------------------------------------------------------------- */

/* Rejects a row with too few or too many cells, because its values may be in the wrong columns.
 * Missing cells become empty. */
static void
check_cells_count(struct csv *csv)
{
    uint32_t used = csv->count;
    while (used > csv->columns_count && csv->cells[used - 1].size == 0) {
        used--;
    }
    if (csv->problem[0] == '\0' && used != csv->columns_count) {
        (void)snprintf(csv->problem, sizeof csv->problem,
                       "the row has %u columns, but the header has %u%s", used, csv->columns_count,
                       used > csv->columns_count
                           ? "; put quotes around text that contains the separator"
                           : "; empty columns need separators too");
    }
    for (uint32_t i = csv->count; i < csv->columns_count; i++) {
        csv->cells[i] = bytes_make("", 0);
    }
    csv->count = used > csv->columns_count ? used : csv->columns_count;
}

/* Reports whether the lines of a cell would be rows without the quotes, and at least one a whole
 * row. In prose, such as an address, a space or a line break follows each comma. */
static bool
holds_rows(const struct csv *csv, uint32_t column)
{
    const struct bytes cell = csv->cells[column];
    uint32_t reached = column; /* The column that the text would be in. */
    bool has_whole_row = false, is_prose = !csv->is_padded;
    for (size_t i = 0; i < cell.size; i++) {
        if (cell.data[i] == (uint8_t)csv->delimiter) {
            const uint8_t next = i + 1 < cell.size ? cell.data[i + 1] : 0;
            reached++;
            is_prose = is_prose && (next == ' ' || (next == '\n' && column > 0));
        } else if (cell.data[i] == '\n' && (i == 0 || cell.data[i - 1] != '\n')) {
            const uint32_t cells = reached + 1 + csv->added_count;
            if (cells > csv->count) {
                return false;
            }
            has_whole_row |= cells == csv->count;
            reached = 0;
        }
    }
    return has_whole_row && reached == column && !is_prose && csv->count > 1 + csv->added_count;
}

/* Two stray quotes in one column join their rows, and the result still fits the header. */
static uint64_t
find_stray_quote(const struct csv *csv, uint64_t line)
{
    if (memchr(csv->text.data, '\n', csv->text.size) == NULL) {
        return 0;
    }
    for (uint32_t i = 0; i < csv->count; i++) {
        if (holds_rows(csv, i)) {
            return line;
        }
        for (size_t at = 0; at < csv->cells[i].size; at++) {
            line += csv->cells[i].data[at] == '\n' ? 1 : 0;
        }
    }
    return 0;
}

bool
csv_next(struct csv *csv, struct csv_row *row_out)
{
    uint64_t line = 0;
    do {
        line = input_line(csv->input);
        if (!read_row(csv)) {
            return false;
        }
    } while (is_blank_row(csv));
    uint64_t stray_quote_line = find_stray_quote(csv, line);
    check_cells_count(csv);
    *row_out = (struct csv_row){.line = line,
                                .problem = csv->problem[0] != '\0' ? csv->problem : NULL,
                                .cells = csv->cells,
                                .count = csv->count,
                                .stray_quote_line = stray_quote_line};
    return true;
}

void
csv_rewind(struct csv *csv)
{
    restart_csv(csv, csv->delimiter);
    for (uint32_t row = 0; row < csv->header_rows; row++) {
        (void)read_row(csv);
    }
}

const char *
csv_failure(const struct csv *csv)
{
    return csv->failure[0] != '\0' ? csv->failure : NULL;
}

void
csv_put(struct buf *out, struct bytes cell)
{
    bool needs_quotes = cell.size > 0 && (cell.data[0] == ' ' || cell.data[cell.size - 1] == ' ');
    for (size_t i = 0; i < cell.size && !needs_quotes; i++) {
        /* 0xc2 begins a no-break space, which trim_cell() would remove. */
        needs_quotes = memchr("\",;\t|\r\n\xc2", cell.data[i], 8) != NULL;
    }
    if (!needs_quotes) {
        buf_append(out, cell.data, cell.size);
        return;
    }
    uint8_t *to = buf_reserve(out, 2 * cell.size + 2);
    *to++ = '"';
    for (size_t i = 0; i < cell.size; i++) {
        to[0] = to[1] = cell.data[i];
        to += cell.data[i] == '"' ? 2 : 1;
    }
    *to++ = '"';
    out->size = (size_t)(to - out->data);
}
