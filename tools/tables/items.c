/* See tables/items.h. Thread: one at a time. */
#include "tables/items.h"

#include <stdio.h>
#include <string.h>

#include "common/bytes.h"
#include "tools/json.h"

enum form {
    FORM_LINES,  /* One JSON value on each line; assumed until the file shows another form. */
    FORM_VALUES, /* Values that span several lines. */
    FORM_LIST,   /* The values are the elements of one JSON list. */
    FORM_ENDED,  /* After the closing bracket of the list. */
};

struct items {
    struct input *input;
    uint64_t number;
    enum form form;
    /* A page is the output of `order list -o json` or `resource list -o json`: an object whose
     * first key has the list of values. This is the expected key, with its quotes. */
    const char *page_key;
    bool in_page; /* The file is a page, whose keys after the list have not been skipped yet. */
    struct buf text;
    uint32_t depth;          /* Open brackets before the next byte of the value. */
    bool in_string, escaped; /* The next byte is inside a string, or after a backslash. */
    char problem[ITEM_WHY_SIZE], failure[ITEM_WHY_SIZE];
};

struct items *
items_open(struct input *input)
{
    struct items *items = mem_zalloc(sizeof *items);
    items->input = input;
    items->page_key = "\"orders\"";
    input_rewind(input);
    return items;
}

void
items_expect_resources(struct items *items)
{
    items->page_key = "\"resources\"";
}

void
items_close(struct items *items)
{
    if (items != NULL) {
        buf_free(&items->text);
        mem_free(items);
    }
}

const char *
items_failure(const struct items *items)
{
    return items->failure[0] != '\0' ? items->failure : NULL;
}

bool
items_are_numbered(const struct items *items)
{
    return items->form != FORM_LINES;
}

static bool
is_json_space(int byte)
{
    return byte == ' ' || byte == '\t' || byte == '\n';
}

/* If `text` begins like a page, for example with `{"orders": [`, returns the size of this prefix.
 * Otherwise returns 0. `key` is the expected key with its quotes, such as `"orders"`. */
static size_t
page_head_size(struct bytes text, const char *key)
{
    const char *const words[] = {"{", key, ":", "["};
    size_t at = 0;
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        size_t size = strlen(words[i]);
        while (at < text.size && is_json_space(text.data[at])) {
            at++;
        }
        if (text.size - at < size || memcmp(text.data + at, words[i], size) != 0) {
            return 0;
        }
        at += size;
    }
    return at;
}

/* If the file is a page of `order list` or `resource list`, moves to its first item. */
static void
skip_page_head(struct items *items)
{
    struct input *input = items->input;
    struct bytes text = input_buffered(input);
    size_t left = text.size - page_head_size(text, items->page_key);
    while (input_buffered(input).size > left) {
        (void)input_next(input);
        items->in_page = true;
        items->form = FORM_LIST;
    }
}

static void
track_nesting(struct items *items, int byte)
{
    if (items->in_string) {
        items->in_string = items->escaped || byte != '"';
        items->escaped = !items->escaped && byte == '\\';
    } else if (byte == '"') {
        items->in_string = true;
    } else if (byte == '{' || byte == '[') {
        items->depth++;
    } else if ((byte == '}' || byte == ']') && items->depth > 0) {
        items->depth--;
    }
}

/* Moves past the keys that follow the list of a page, such as `cursor`. */
static void
skip_page_tail(struct items *items)
{
    int byte = 0;
    items->depth = 1;
    while (items->depth > 0 && (byte = input_next(items->input)) != EOF) {
        track_nesting(items, byte);
    }
    items->in_page = false;
}

/* Skips spaces, and lines that are not JSON: comments (// or #), and the fence (```) around text
 * that was copied from Markdown. Returns the next byte. */
static int
skip_remarks(struct input *input)
{
    int byte = input_peek(input);
    for (;;) {
        struct bytes text = input_buffered(input);
        bool is_remark =
            byte == '#' || byte == '`' || (byte == '/' && text.size > 1 && text.data[1] == '/');
        while (is_remark && byte != '\n' && byte != EOF) {
            (void)input_next(input);
            byte = input_peek(input);
        }
        if (!is_json_space(byte)) {
            return byte;
        }
        (void)input_next(input);
        byte = input_peek(input);
    }
}

/* Moves to the beginning of the next value. Returns false if there is none. */
static bool
skip_to_value(struct items *items)
{
    int byte = skip_remarks(items->input);
    if (items->number == 0 && byte == '{') {
        skip_page_head(items);
    }
    byte = skip_remarks(items->input);
    while ((byte == ',' && items->form != FORM_LINES) ||
           (byte == '[' && items->form == FORM_LINES && items->number == 0) ||
           (byte == ']' && items->form == FORM_LIST)) {
        items->form = byte == '[' ? FORM_LIST : byte == ']' ? FORM_ENDED : items->form;
        (void)input_next(items->input);
        byte = skip_remarks(items->input);
    }
    if (byte == EOF && items->form == FORM_LIST) {
        (void)snprintf(items->failure, sizeof items->failure,
                       "ends before its list does; it may be truncated");
    }
    if (items->form == FORM_ENDED && items->in_page) {
        skip_page_tail(items);
        byte = skip_remarks(items->input);
    }
    if (byte != EOF && items->form == FORM_ENDED) {
        (void)snprintf(items->failure, sizeof items->failure,
                       "has text after its list, in line %llu",
                       (unsigned long long)input_line(items->input));
    }
    return byte != EOF && items->failure[0] == '\0';
}

/* Returns whether the value that is being read ends before `byte`, the next byte of the file. */
static bool
ends_before(struct items *items, int byte)
{
    if (items->form == FORM_LINES) {
        bool continues = items->number == 0 && items->depth > 0 && !items->in_string;
        items->form = byte == '\n' && continues ? FORM_VALUES : FORM_LINES;
        return byte == '\n' && !continues;
    }
    return !items->in_string && items->depth == 0 && items->text.size > 0 &&
           (is_json_space(byte) || byte == ',' || byte == ']' || items->text.data[0] == '{');
}

/* Removes a comma at the end of the text: people often leave one before a closing bracket. */
static void
drop_last_comma(struct buf *text)
{
    size_t size = text->size;
    while (size > 0 && is_json_space(text->data[size - 1])) {
        size--;
    }
    if (size > 1 && text->data[size - 1] == ',' && strchr("[{,", text->data[size - 2]) == NULL) {
        text->size = size - 1;
    }
}

static void
read_value_text(struct items *items)
{
    buf_clear(&items->text);
    items->depth = 0;
    items->in_string = false;
    items->escaped = false;
    int byte = input_peek(items->input);
    while (byte != EOF && !ends_before(items, byte) && items->text.size <= ITEM_SIZE_MAX) {
        if (!items->in_string && (byte == '}' || byte == ']')) {
            drop_last_comma(&items->text);
        }
        track_nesting(items, byte);
        buf_put_u8(&items->text, (uint8_t)byte);
        (void)input_next(items->input);
        byte = input_peek(items->input);
    }
    if (items->text.size > ITEM_SIZE_MAX) {
        (void)snprintf(items->failure, sizeof items->failure,
                       "has a value of more than %d bytes in line %llu; a quote or bracket may not "
                       "be closed",
                       (int)ITEM_SIZE_MAX, (unsigned long long)input_line(items->input));
    }
    /* Removes a trailing comma, which remains when people copy lines out of a JSON list. */
    while (items->text.size > 0 && items->form == FORM_LINES &&
           (is_json_space(items->text.data[items->text.size - 1]) ||
            items->text.data[items->text.size - 1] == ',')) {
        items->text.size--;
    }
}

bool
items_next(struct items *items, struct item *item_out)
{
    json_error_t error = {.position = 0};
    if (items->failure[0] != '\0' || !skip_to_value(items)) {
        const char *failure = input_failure(items->input);
        if (failure != NULL) {
            (void)snprintf(items->failure, sizeof items->failure, "%s", failure);
        }
        return false;
    }
    *item_out = (struct item){.line = input_line(items->input)};
    read_value_text(items);
    if (items->failure[0] != '\0') {
        return false;
    }
    items->number = items->form == FORM_LINES ? item_out->line : items->number + 1;
    item_out->number = items->number;
    item_out->size = items->text.size;
    item_out->text = items->text.data;
    item_out->value = json_loadb((const char *)items->text.data, items->text.size,
                                 JSON_REJECT_DUPLICATES | JSON_DECODE_ANY, &error);
    json_normalize_line_breaks(item_out->value);
    if (item_out->value == NULL) {
        bool has_nul = strncmp(error.text, "\\u0000", 6) == 0;
        (void)snprintf(items->problem, sizeof items->problem, "is not valid JSON: column %d: %s",
                       error.column, has_nul ? "remove the NUL character (\\u0000)" : error.text);
        item_out->problem = items->problem;
    }
    return true;
}

bool
items_look_like_json(struct input *input)
{
    input_rewind(input);
    int byte = skip_remarks(input);
    bool is_json = byte == '{' || byte == '[';
    input_rewind(input);
    return is_json;
}
