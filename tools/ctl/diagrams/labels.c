/* See labels.h. Thread: any. */
#include "labels.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/assert.h"

enum { NAME_SIZE_MAX = 56 };

/* For each character from U+00C0 to U+017F, a similar ASCII character: 'e' for 'é'. */
static const char folded[] = "AAAAAAACEEEEIIIIDNOOOOOxOUUUUYTsaaaaaaaceeeeiiiidnooooo_ouuuuyty"
                             "AaAaAaCcCcCcCcDdDdEeEeEeEeEeGgGgGgGgHhHhIiIiIiIiIiIiJjKkkLlLlLlLlLl"
                             "NnNnNnnNnOoOoOoOoRrRrRrSsSsSsSsTtTtTtUuUuUuUuUuUuWwYyYZzZzZzs";
static_assert(sizeof folded - 1 == 0x180 - 0xc0, "one letter for each character");

static bool
is_letter(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

/* Reads the character at `*at`, and returns it if it is allowed in names. Otherwise returns a
 * similar character that is allowed, such as 'e' for 'é', or '_' if there is none. */
static char
next_letter(struct bytes label, size_t *at)
{
    uint8_t head = label.data[(*at)++];
    if (head < 0x80) {
        return is_letter((char)head) || strchr(".:-", head) != NULL ? (char)head : '_';
    }
    uint8_t second = *at < label.size ? label.data[*at] : 0;
    while (*at < label.size && (label.data[*at] & 0xc0) == 0x80) {
        ++*at;
    }
    uint32_t character = (head & 0x1fu) << 6 | (second & 0x3fu);
    bool latin = head < 0xe0 && character >= 0xc0 && character < 0x180;
    return (char)(latin ? folded[character - 0xc0] : '_');
}

struct bytes
label_make_name(struct arena *arena, struct bytes label)
{
    char name[NAME_SIZE_MAX];
    size_t size = 0;
    for (size_t at = 0; at < label.size && size < sizeof name;) {
        char c = next_letter(label, &at);
        bool repeated = c == '_' && (size == 0 || name[size - 1] == '_');
        if (!repeated && (size > 0 || is_letter(c))) { /* A name starts with a letter or a digit. */
            name[size++] = c;
        }
    }
    while (size > 0 && !is_letter(name[size - 1])) {
        size--;
    }
    return arena_copy(arena, bytes_make(name, size));
}

struct bytes
label_lower_case(struct arena *arena, struct bytes name)
{
    struct bytes lower = arena_copy(arena, name);
    uint8_t *letters = arena_alloc(arena, name.size + 1);
    for (size_t i = 0; i < name.size; i++) {
        uint8_t c = name.data[i];
        letters[i] = c >= 'A' && c <= 'Z' ? (uint8_t)(c - 'A' + 'a') : c;
    }
    lower.data = letters;
    return lower;
}

/* -- Labels of arrows ------------------------------------------------------------------------ */

/* Replaces each `#58;`, Mermaid's escape for a colon, by a colon. */
static struct bytes
decode_entities(struct arena *arena, struct bytes label)
{
    uint8_t *text = arena_alloc(arena, label.size + 1);
    size_t size = 0;
    for (size_t i = 0; i < label.size; i++) {
        if (label.size - i >= 4 && memcmp(label.data + i, "#58;", 4) == 0) {
            text[size++] = ':';
            i += 3;
        } else {
            text[size++] = label.data[i];
        }
    }
    return bytes_make(text, size);
}

/* Reads a duration such as "30 minutes" and returns it in the notation of definitions ("30m").
 * Returns an empty string if `text` does not begin with a duration. `*size_out` gets the number of
 * bytes read. */
static struct bytes
read_duration(struct arena *arena, struct bytes text, size_t *size_out)
{
    static const char *const units[][2] = {
        {"milliseconds", "ms"}, {"ms", "ms"}, {"minutes", "m"}, {"minute", "m"}, {"mins", "m"},
        {"min", "m"},           {"m", "m"},   {"seconds", "s"}, {"second", "s"}, {"secs", "s"},
        {"sec", "s"},           {"s", "s"},   {"hours", "h"},   {"hour", "h"},   {"h", "h"},
        {"days", "d"},          {"day", "d"}, {"d", "d"},
    };
    size_t digits = 0;
    while (digits < text.size && digits < 4 && text.data[digits] >= '0' &&
           text.data[digits] <= '9') {
        digits++;
    }
    size_t unit = digits + (digits < text.size && text.data[digits] == ' ');
    if (digits == 0 || text.data[0] == '0') {
        return bytes_make("", 0);
    }
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        size_t size = strlen(units[i][0]), end = unit + size;
        if (end <= text.size && memcmp(text.data + unit, units[i][0], size) == 0 &&
            (end == text.size || !is_letter((char)text.data[end]))) {
            char after[16];
            int written =
                snprintf(after, sizeof after, "%.*s%s", (int)digits, text.data, units[i][1]);
            *size_out = end;
            return arena_copy(arena, bytes_make(after, (size_t)written));
        }
    }
    return bytes_make("", 0);
}

/* Returns the offset of `word` in `text` as a whole word, or `text.size`. */
static size_t
find_word(struct bytes text, const char *word)
{
    size_t size = strlen(word);
    for (size_t i = 0; i + size <= text.size; i++) {
        if (memcmp(text.data + i, word, size) == 0 &&
            (i == 0 || !is_letter((char)text.data[i - 1])) &&
            (i + size == text.size || !is_letter((char)text.data[i + size]))) {
            return i;
        }
    }
    return text.size;
}

struct label_parts
label_split(struct arena *arena, struct bytes label)
{
    struct label_parts out = {.rest = bytes_make("", 0), .after = bytes_make("", 0)};
    struct bytes text = decode_entities(arena, label);
    size_t end = 0;
    while (end < text.size && text.data[end] != '[' && text.data[end] != '/') {
        end++;
    }
    if (end < text.size) {
        out.rest = bytes_make(text.data + end, text.size - end);
    }
    struct bytes event = bytes_make(text.data, end);
    size_t restart = find_word(event, "restart");
    if (restart > 0 && restart < event.size && event.data[restart - 1] == '(') {
        out.restart = true;
        event.size = restart - 1;
    }
    size_t after = find_word(event, "after"), size = 0;
    size_t from = after + strlen("after");
    while (from < event.size && (event.data[from] == ' ' || event.data[from] == '(')) {
        from++;
    }
    if (from < event.size) {
        out.after = read_duration(arena, bytes_make(event.data + from, event.size - from), &size);
        event.size = out.after.size > 0 ? after : event.size;
    }
    out.event = label_make_name(arena, event);
    if (out.event.size == 0 && out.after.size == 0) {
        out.event = label_make_name(arena, out.rest); /* The label has only a condition. */
    }
    return out;
}
