/* See common/source.h. Thread: any. */
#include "common/source.h"

#include <iconv.h>

#include "common/assert.h"
#include "common/utf8.h"

/* -- Encodings --------------------------------------------------------------------------------- */

struct bytes
source_without_mark(struct bytes text)
{
    static const char mark[] = "\xef\xbb\xbf";
    enum { MARK_SIZE = sizeof mark - 1 };
    bool marked = text.size >= MARK_SIZE && memcmp(text.data, mark, MARK_SIZE) == 0;
    return marked ? bytes_make(text.data + MARK_SIZE, text.size - MARK_SIZE) : text;
}

/* Replaces the contents of `out`. Returns the number of bytes of `file` that are valid. */
static size_t
decode_utf16(struct bytes file, struct buf *out)
{
    iconv_t converter = iconv_open("UTF-8", "UTF-16");
    if ((intptr_t)converter == -1) {
        return 0;
    }
    size_t from_size = file.size, to_size = 2 * file.size;
    buf_clear(out);
    char *from = (char *)(uintptr_t)file.data, *to = (char *)buf_reserve(out, to_size);
    (void)iconv(converter, &from, &from_size, &to, &to_size);
    (void)iconv_close(converter);
    out->size = 2 * file.size - to_size;
    return file.size - from_size;
}

bool
source_decode(struct bytes file, struct buf *out, struct bytes *text_out, size_t *at_out)
{
    if (file.size >= 2 && (get_be16(file.data) == 0xfeff || get_le16(file.data) == 0xfeff)) {
        *at_out = decode_utf16(file, out);
        *text_out = buf_bytes(out);
        return *at_out == file.size;
    }
    *text_out = source_without_mark(file);
    for (size_t at = 0; at < file.size;) {
        uint32_t number = 0;
        size_t size = utf8_decode(file, at, &number);
        if (size == 0 || number == 0) {
            *at_out = at;
            return false;
        }
        at += size;
    }
    return true;
}

size_t
source_read_word(struct bytes file, char *out, size_t out_size)
{
    struct buf converted = {0};
    struct bytes text;
    size_t at = 0;
    bool is_valid = source_decode(file, &converted, &text, &at);
    while (is_valid && text.size > 0 && strchr(" \t\r\n", text.data[0]) != NULL) {
        text = bytes_make(text.data + 1, text.size - 1);
    }
    while (is_valid && text.size > 0 && strchr(" \t\r\n", text.data[text.size - 1]) != NULL) {
        text.size--;
    }
    size_t size = is_valid && text.size < out_size ? text.size : 0;
    if (size > 0) {
        memcpy(out, text.data, size);
    }
    out[size] = '\0';
    buf_free(&converted);
    return size;
}

void
source_blank_fences(uint8_t *text, size_t size)
{
    bool is_start = true;
    for (size_t at = 0; at < size; at++) {
        bool is_fence = is_start && size - at >= 3 && memcmp(text + at, "```", 3) == 0;
        while (is_fence && at < size && text[at] != '\n' && text[at] != '\r') {
            text[at++] = ' ';
        }
        is_start = at < size && (text[at] == '\n' || text[at] == '\r');
    }
}

void
source_locate(struct bytes text, size_t at, uint32_t *line_out, uint32_t *column_out)
{
    uint32_t line = 1;
    size_t start = 0;
    for (size_t i = 0; i < at && i < text.size; i++) {
        bool crlf = text.data[i] == '\r' && i + 1 < text.size && text.data[i + 1] == '\n';
        if (text.data[i] == '\n' || (text.data[i] == '\r' && !crlf)) {
            line++;
            start = i + 1;
        }
    }
    *line_out = line;
    *column_out = (uint32_t)(at - start + 1);
}

/* -- Odd characters ---------------------------------------------------------------------------- */

static const struct {
    uint32_t number;
    const char *what, *instead;
} odd_characters[] = {
    {0x85, "a next-line character (U+0085)", "a newline"},
    {0xa0, "a no-break space (U+00A0)", "a regular space"},
    {0xad, "a soft hyphen (U+00AD)", NULL},
    {0x2002, "an en space (U+2002)", "a regular space"},
    {0x2003, "an em space (U+2003)", "a regular space"},
    {0x2009, "a thin space (U+2009)", "a regular space"},
    {0x200b, "a zero width space (U+200B)", NULL},
    {0x200c, "a zero width non-joiner (U+200C)", NULL},
    {0x200d, "a zero width joiner (U+200D)", NULL},
    {0x200e, "a left-to-right mark (U+200E)", NULL},
    {0x200f, "a right-to-left mark (U+200F)", NULL},
    {0x2010, "a typographic hyphen (U+2010)", "`-`"},
    {0x2011, "a no-break hyphen (U+2011)", "`-`"},
    {0x2012, "a figure dash (U+2012)", "`-`"},
    {0x2013, "an en dash (U+2013)", "`-`"},
    {0x2014, "an em dash (U+2014)", "`-`"},
    {0x2018, "a curly quote (U+2018)", "`'`"},
    {0x2019, "a curly quote (U+2019)", "`'`"},
    {0x201a, "a curly quote (U+201A)", "`'`"},
    {0x201c, "a curly quote (U+201C)", "`\"`"},
    {0x201d, "a curly quote (U+201D)", "`\"`"},
    {0x201e, "a curly quote (U+201E)", "`\"`"},
    {0x2028, "a line separator (U+2028)", "a newline"},
    {0x2029, "a paragraph separator (U+2029)", "a newline"},
    {0x202f, "a narrow no-break space (U+202F)", "a regular space"},
    {0x2060, "a word joiner (U+2060)", NULL},
    {0x2212, "a minus sign (U+2212)", "`-`"},
    {0x3000, "a wide space (U+3000)", "a regular space"},
    {0xfeff, "a byte-order mark (U+FEFF)", NULL},
    {0xff0c, "a wide comma (U+FF0C)", "`,`"},
    {0xff1a, "a wide colon (U+FF1A)", "`:` and a space"},
};

/* Returns whether the character at `at` is odd, that is, invisible or easily mistaken for an ASCII
 * character. */
static bool
read_odd_character(struct bytes text, size_t at, struct source_odd *odd_out)
{
    uint32_t number = 0;
    size_t size = text.data[at] < 0x80 ? 0 : utf8_decode(text, at, &number);
    for (size_t i = 0; size > 0 && i < sizeof odd_characters / sizeof odd_characters[0]; i++) {
        if (odd_characters[i].number == number) {
            *odd_out = (struct source_odd){.at = at,
                                           .size = size,
                                           .character = number,
                                           .what = odd_characters[i].what,
                                           .instead = odd_characters[i].instead};
            return true;
        }
    }
    if (size > 0 && number > 0xff00 && number < 0xff5f) {
        *odd_out = (struct source_odd){.at = at,
                                       .size = size,
                                       .character = number,
                                       .what = "a wide letter or symbol (U+FF01 to U+FF5E)",
                                       .instead = "the ASCII character"};
        return true;
    }
    return false;
}

bool
source_find_odd(struct bytes text, size_t from, size_t to, struct source_odd *odd_out)
{
    for (size_t at = from; at < to && at < text.size; at++) {
        if (read_odd_character(text, at, odd_out)) {
            return true;
        }
    }
    return false;
}

static bool
is_end_of_line(uint8_t byte)
{
    return byte == '\n' || byte == '\r';
}

/* Returns whether the line at `start` has more than spaces and a comment. */
static bool
has_content(struct bytes text, size_t start)
{
    while (start < text.size && text.data[start] == ' ') {
        start++;
    }
    return start < text.size && text.data[start] != '#' && !is_end_of_line(text.data[start]);
}

static size_t
line_start(struct bytes text, size_t at)
{
    while (at > 0 && !is_end_of_line(text.data[at - 1])) {
        at--;
    }
    return at;
}

/* Returns whether YAML could expect syntax at the bytes from `begin` to `end`. This is the case at
 * the start or the end of a line, and next to other syntax. A character between two words is just
 * part of a string. */
static bool
is_syntax_position(struct bytes text, size_t begin, size_t end)
{
    while (begin > 0 && text.data[begin - 1] == ' ') {
        begin--;
    }
    uint8_t before = begin > 0 ? text.data[begin - 1] : '\n';
    uint8_t after = end < text.size ? text.data[end] : '\n';
    return is_end_of_line(before) || is_end_of_line(after) || strchr(":,[{-?", before) != NULL ||
           strchr(":,]}", after) != NULL;
}

bool
source_blame_odd(struct bytes text, size_t at, struct source_odd *odd_out)
{
    QO_PRE(at <= text.size);
    size_t start = line_start(text, at);
    size_t end = at;
    bool found = false;
    while (end < text.size && !is_end_of_line(text.data[end])) {
        end++;
    }
    /* The search starts at the previous line that has content, because the parser may report a
     * missing colon one line late. */
    do {
        start = start > 0 ? line_start(text, start - 1) : 0;
    } while (start > 0 && !has_content(text, start));
    char quote = '\0';
    for (size_t i = start; i < end; i++) {
        char c = (char)text.data[i];
        struct source_odd odd;
        bool comment = c == '#' && quote == '\0' && (i == start || text.data[i - 1] == ' ');
        if (quote == '\0' && read_odd_character(text, i, &odd)) {
            bool sign = odd.character == 0xff0c || odd.character == 0xff1a;
            if (sign || is_syntax_position(text, i, i + odd.size)) {
                *odd_out = odd;
                found = true;
            }
        } else if (comment) {
            while (i < end && !is_end_of_line(text.data[i])) {
                i++;
            }
        } else if (c == quote || is_end_of_line(text.data[i])) {
            quote = '\0';
        } else if (quote == '\0' && (c == '"' || c == '\'') && is_syntax_position(text, i, i)) {
            quote = c;
        }
    }
    return found;
}
