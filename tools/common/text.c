/* See tools/text.h. Thread: any, except for text_guard(), which the main thread calls. */
#include "tools/text.h"

#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <wchar.h>

#include "common/assert.h"
#include "common/utf8.h"

/* Returns the character at `*at` and moves past it. Returns UINT32_MAX for an invalid byte. */
static uint32_t
decode_utf8(struct bytes text, size_t *at)
{
    uint32_t character;
    size_t size = utf8_decode(text, *at, &character);
    *at += size > 0 ? size : 1;
    return size > 0 ? character : UINT32_MAX;
}

/* Returns the length of the run at `at` that needs no escape and has one column for each byte. */
static size_t
count_plain(struct bytes text, size_t at)
{
    size_t end = at;
    while (end < text.size && text.data[end] >= ' ' && text.data[end] <= '~' &&
           text.data[end] != '\\') {
        end++;
    }
    return end - at;
}

struct range {
    uint32_t first, last;
};

static bool
is_in(uint32_t character, const struct range *ranges, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (character >= ranges[i].first && character <= ranges[i].last) {
            return true;
        }
    }
    return false;
}
#define IS_IN(character, ranges) is_in(character, ranges, sizeof(ranges) / sizeof(ranges)[0])

/* Returns whether the character controls the terminal or the direction of text. */
static bool
is_control(uint32_t character)
{
    static const struct range ranges[] = {
        {0, 0x1f},        {0x7f, 0x9f},
        {0x61c, 0x61c},   {0x200e, 0x200f}, /* Change the direction of text. */
        {0x2028, 0x202e}, {0x2066, 0x2069},
    };
    return IS_IN(character, ranges);
}

/* Returns whether the character has no width, or looks like a space. */
static bool
is_invisible(uint32_t character)
{
    static const struct range ranges[] = {
        {0xa0, 0xa0},     {0xad, 0xad},     {0x34f, 0x34f},   {0x115f, 0x1160}, {0x1680, 0x1680},
        {0x17b4, 0x17b5}, {0x180b, 0x180f}, {0x2000, 0x200b}, {0x202f, 0x202f}, {0x205f, 0x206f},
        {0x3164, 0x3164}, {0xfeff, 0xfeff}, {0xffa0, 0xffa0}, {0xfff0, 0xfffb}, {0xe0000, 0xe0fff},
    };
    return IS_IN(character, ranges);
}

/* Returns whether the zero-width joiner or non-joiner from `begin` to `end` is between two
 * non-ASCII characters. Some writing systems and emoji need it there; at other places it has no
 * effect and is invisible. */
static bool
is_needed_joiner(struct bytes text, size_t begin, size_t end)
{
    return begin > 0 && text.data[begin - 1] >= 0x80 && end < text.size && text.data[end] >= 0x80;
}

uint32_t
text_next(struct bytes text, size_t *at, bool *hidden_out)
{
    size_t begin = *at;
    if (text.data[begin] >= ' ' && text.data[begin] <= '~') { /* Most need no search of ranges. */
        *hidden_out = false;
        return text.data[(*at)++];
    }
    uint32_t character = decode_utf8(text, at);
    bool joiner = character == 0x200c || character == 0x200d;
    *hidden_out = character == UINT32_MAX || is_control(character) || is_invisible(character) ||
                  (joiner && !is_needed_joiner(text, begin, *at));
    return character;
}

static void
put_escape(struct buf *out, uint32_t character)
{
    char escape[12];
    int size = 0;
    if (character == '\n' || character == '\r' || character == '\t') {
        const char letter = (char)(character == '\n' ? 'n' : character == '\r' ? 'r' : 't');
        size = snprintf(escape, sizeof escape, "\\%c", letter);
    } else {
        size = character < 0x80      ? snprintf(escape, sizeof escape, "\\x%02x", character)
               : character < 0x10000 ? snprintf(escape, sizeof escape, "\\u%04x", character)
                                     : snprintf(escape, sizeof escape, "\\U%08x", character);
    }
    buf_append(out, escape, (size_t)size);
}

void
text_put_json_escape(struct buf *out, uint32_t character)
{
    char escape[16];
    uint32_t beyond = character - 0x10000;
    int size = character < 0x10000 ? snprintf(escape, sizeof escape, "\\u%04x", character)
                                   : snprintf(escape, sizeof escape, "\\u%04x\\u%04x",
                                              0xd800 + (beyond >> 10), 0xdc00 + (beyond & 0x3ff));
    buf_append(out, escape, (size_t)size);
}

/* Appends the character at `*at`, escaped if necessary, and moves past it. */
static void
show_next(struct buf *out, struct bytes text, size_t *at)
{
    size_t begin = *at;
    bool hidden = false;
    uint32_t character = text_next(text, at, &hidden);
    if (character == UINT32_MAX) {
        char escape[8];
        int size = snprintf(escape, sizeof escape, "\\x%02x", text.data[begin]);
        buf_append(out, escape, (size_t)size);
    } else if (hidden) {
        put_escape(out, character);
    } else {
        buf_append(out, text.data + begin, *at - begin);
    }
}

void
text_show(struct buf *out, struct bytes text)
{
    size_t first = 0;
    size_t last = text.size;
    while (first < text.size && text.data[first] == ' ') {
        first++;
    }
    while (last > first && text.data[last - 1] == ' ') {
        last--;
    }
    for (size_t at = 0; at < text.size;) {
        uint8_t byte = text.data[at];
        uint8_t after = at + 1 < text.size ? text.data[at + 1] : 0;
        if (byte == ' ' && (at < first || at >= last)) {
            put_escape(out, byte);
            at++;
            continue;
        }
        size_t plain = count_plain(bytes_make(text.data, last), at);
        if (plain > 0) {
            buf_append(out, text.data + at, plain);
            at += plain;
            continue;
        }
        if (byte == '\\' && after != 0 && strchr("\\nrtuUx", after) != NULL) {
            buf_put_u8(out, '\\');
        }
        show_next(out, text, &at);
    }
}

/* Returns a locale with the widths of all characters, independent of the user's locale. */
static locale_t
width_locale(void)
{
    static locale_t locale;
    if (locale == (locale_t)0) {
        locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
    }
    return locale;
}

size_t
text_width(struct bytes text)
{
    size_t width = 0;
    locale_t before = width_locale() != (locale_t)0 ? uselocale(width_locale()) : (locale_t)0;
    for (size_t at = 0; at < text.size;) {
        size_t plain = count_plain(text, at);
        at += plain;
        int one = plain > 0 ? (int)plain : wcwidth((wchar_t)decode_utf8(text, &at));
        width += one >= 0 ? (size_t)one : 1;
    }
    if (before != (locale_t)0) {
        (void)uselocale(before);
    }
    return width;
}

/* -- Building strings -------------------------------------------------------------------------- */

void
text_quote(struct buf *out, const char *word)
{
    static const char plain[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_@%+=:,./-";
    if (word[0] != '\0' && word[strspn(word, plain)] == '\0') {
        buf_append(out, word, strlen(word));
        return;
    }
    buf_put_u8(out, '\'');
    for (; *word != '\0'; word++) {
        if (*word == '\'') {
            buf_append(out, "'\\''", 4);
        } else {
            buf_put_u8(out, (uint8_t)*word);
        }
    }
    buf_put_u8(out, '\'');
}

/* -- Messages ---------------------------------------------------------------------------------- */

static ssize_t
write_guarded(void *context, const char *data, size_t size)
{
    FILE *stream = context;
    struct bytes text = bytes_make(data, size);
    struct buf out = {0};
    for (size_t at = 0; at < size;) {
        if (data[at] == '\n' || data[at] == '\t') {
            buf_put_u8(&out, (uint8_t)data[at++]);
        } else {
            show_next(&out, text, &at);
        }
    }
    bool written = fwrite(out.data, 1, out.size, stream) == out.size && fflush(stream) == 0;
    buf_free(&out);
    return written ? (ssize_t)size : 0;
}

FILE *
text_guard(FILE *stream)
{
    FILE *guard = fopencookie(stream, "w", (cookie_io_functions_t){.write = write_guarded});
    if (guard == NULL) {
        qo_fatal(FATAL_MEMORY, "no memory for a stream");
    }
    /* Line-buffered, so that a message is one write and no character is split. */
    (void)setvbuf(guard, NULL, _IOLBF, BUFSIZ);
    return guard;
}

bool
text_colors(FILE *out)
{
    const char *none = getenv("NO_COLOR");
    const char *terminal = getenv("TERM");
    return (none == NULL || none[0] == '\0') && terminal != NULL && strcmp(terminal, "dumb") != 0 &&
           isatty(fileno(out)) == 1;
}
