/* See tools/table.h. Thread: any. */
#include "tools/table.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "tools/json.h"
#include "tools/text.h"
#include "tools/times.h"

#define BOLD "\x1b[1m"
#define RED "\x1b[31m"
#define GREEN "\x1b[32m"
#define YELLOW "\x1b[33m"
#define PLAIN "\x1b[0m"

void
span_to_text(int64_t us, char out[SPAN_TEXT_SIZE])
{
    static const struct {
        int64_t us;
        const char *unit;
    } units[] = {
        {INT64_C(86400000000), "d"}, {INT64_C(3600000000), "h"}, {60000000, "m"}, {1000000, "s"}};
    QO_PRE(us >= 0);
    if (us < 1000000) {
        (void)snprintf(out, SPAN_TEXT_SIZE, "%lldms", (long long)(us / 1000));
        return;
    }
    size_t i = 0;
    while (us < units[i].us) {
        i++;
    }
    long long whole = us / units[i].us;
    int64_t rest = us % units[i].us;
    if (i == 3) {
        (void)snprintf(out, SPAN_TEXT_SIZE, "%lld.%02llds", whole, (long long)(rest / 10000));
    } else {
        (void)snprintf(out, SPAN_TEXT_SIZE, "%lld%s%lld%s", whole, units[i].unit,
                       (long long)(rest / units[i + 1].us), units[i + 1].unit);
    }
}

static void
put_cell_value(struct buf *out, json_t *value, enum table_kind kind)
{
    char text[TIME_TEXT_SIZE];
    if (value == NULL || json_is_null(value)) {
        buf_put_u8(out, '-');
    } else if (kind == TABLE_TIME && json_is_integer(value)) {
        time_to_text(json_integer_value(value), text);
        text_show(out, bytes_text(json_integer_value(value) == 0 ? "-" : text));
    } else if (kind == TABLE_SPAN && json_is_integer(value) && json_integer_value(value) >= 0) {
        span_to_text(json_integer_value(value), text);
        text_show(out, bytes_text(text));
    } else if (json_is_string(value)) {
        text_show(out, bytes_make(json_string_value(value), json_string_length(value)));
    } else {
        char *json = json_print(value, JSON_COMPACT); /* Escapes invisible characters. */
        buf_append(out, json, strlen(json));
        free(json);
    }
}

static const char *
color_of(struct bytes cell, enum table_kind kind)
{
    static const char healthy[] = "healthy";
    if (kind == TABLE_HEALTH) {
        bool is_healthy =
            cell.size >= sizeof healthy - 1 && memcmp(cell.data, healthy, sizeof healthy - 1) == 0;
        return is_healthy ? GREEN : RED;
    }
    if (kind != TABLE_STATE) {
        return NULL;
    }
    bool serves =
        bytes_equal(cell, bytes_text("leader")) || bytes_equal(cell, bytes_text("follower"));
    return serves ? GREEN : bytes_equal(cell, bytes_text("unreachable")) ? RED : YELLOW;
}

/* Prints a cell, padded with spaces to `width`. The last column is not padded, so its `width` is
 * 0. */
static void
put_cell(FILE *out, struct bytes cell, size_t width, const char *color)
{
    bool colors = color != NULL && text_colors(out);
    size_t filled = width > 0 ? text_width(cell) : 0;
    fprintf(out, "%s%.*s%s%*s", colors ? color : "", BYTES_FORMAT(cell), colors ? PLAIN : "",
            (int)(width > filled ? width - filled : 0), "");
}

/* Appends the cells of a row to `texts`, and stores the end offset of each cell in `ends_out`. */
static void
put_cells(struct buf *texts, json_t *row, const struct table_column *columns, uint32_t count,
          size_t *ends_out)
{
    for (uint32_t i = 0; i < count; i++) {
        put_cell_value(texts, json_object_get(row, columns[i].key), columns[i].kind);
        ends_out[i] = texts->size;
    }
}

void
table_print(FILE *out, json_t *rows, const struct table_column *columns, uint32_t count)
{
    size_t widths[TABLE_COLUMNS_MAX] = {0};
    table_print_page(out, rows, columns, count, widths);
}

void
table_print_page(FILE *out, json_t *rows, const struct table_column *columns, uint32_t count,
                 size_t *widths)
{
    QO_PRE(count > 0 && count <= TABLE_COLUMNS_MAX);
    size_t cells = json_array_size(rows) * count;
    size_t *ends = mem_alloc((cells + 1) * sizeof ends[0]);
    bool first = widths[0] == 0;
    struct buf texts = {0};
    ends[0] = 0; /* Cell i is between ends[i] and ends[i + 1]. */
    for (size_t row = 0; row < json_array_size(rows); row++) {
        put_cells(&texts, json_array_get(rows, row), columns, count, ends + 1 + row * count);
    }
    for (uint32_t i = 0; i < count && first; i++) {
        widths[i] = text_width(bytes_text(columns[i].title));
    }
    for (size_t i = 0; i < cells; i++) {
        bool last = (i + 1) % count == 0; /* It is not padded, and is often the longest. */
        size_t width =
            last ? 0 : text_width(bytes_make(texts.data + ends[i], ends[i + 1] - ends[i]));
        widths[i % count] = width > widths[i % count] ? width : widths[i % count];
    }
    for (uint32_t i = 0; i < count && first; i++) {
        bool last = i + 1 == count;
        put_cell(out, bytes_text(columns[i].title), last ? 0 : widths[i] + 2, BOLD);
        fputs(last ? "\n" : "", out);
    }
    for (size_t i = 0; i < cells; i++) {
        struct bytes cell = bytes_make(texts.data + ends[i], ends[i + 1] - ends[i]);
        bool last = (i + 1) % count == 0;
        put_cell(out, cell, last ? 0 : widths[i % count] + 2,
                 color_of(cell, columns[i % count].kind));
        if (last) {
            fputc('\n', out);
        }
    }
    buf_free(&texts);
    mem_free(ends);
}

void
table_row(FILE *out, json_t *row, const struct table_column *columns, uint32_t count)
{
    struct buf text = {0};
    for (uint32_t i = 0; i < count; i++) {
        buf_append(&text, "  ", i == 0 ? 0 : 2);
        put_cell_value(&text, json_object_get(row, columns[i].key), columns[i].kind);
    }
    fprintf(out, "%.*s\n", BYTES_FORMAT(text));
    buf_free(&text);
}

void
table_object(FILE *out, json_t *object, const struct table_column *columns, uint32_t count)
{
    size_t width = 0;
    for (uint32_t i = 0; i < count; i++) {
        size_t title = text_width(bytes_text(columns[i].title));
        width = title > width ? title : width;
    }
    for (uint32_t i = 0; i < count; i++) {
        struct buf title = {0}, text = {0};
        for (const char *letter = columns[i].title; *letter != '\0'; letter++) {
            buf_put_u8(&title, (uint8_t)tolower((unsigned char)*letter));
        }
        put_cell_value(&text, json_object_get(object, columns[i].key), columns[i].kind);
        put_cell(out, buf_bytes(&title), width + 2, BOLD);
        put_cell(out, buf_bytes(&text), 0, color_of(buf_bytes(&text), columns[i].kind));
        fputc('\n', out);
        buf_free(&title);
        buf_free(&text);
    }
}
