/* See labels.h. Thread: any. */
#include "labels.h"

#include <inttypes.h>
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
        bool allowed = is_letter((char)head) || head == '.' || head == ':' || head == '-';
        return allowed ? (char)head : '_';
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
    uint8_t *letters = arena_alloc(arena, name.size + 1);
    for (size_t i = 0; i < name.size; i++) {
        uint8_t c = name.data[i];
        letters[i] = c >= 'A' && c <= 'Z' ? (uint8_t)(c - 'A' + 'a') : c;
    }
    return bytes_make(letters, name.size);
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

/* Returns the first offset from `at` on whose character is not one of `characters`. */
static size_t
skip_any(struct bytes text, size_t at, const char *characters)
{
    while (at < text.size && text.data[at] != '\0' && strchr(characters, text.data[at]) != NULL) {
        at++;
    }
    return at;
}

struct unit {
    const char *word;   /* In a diagram. */
    const char *symbol; /* In a definition. */
    uint64_t ms;
};

/* Reads a number and a unit, such as "30 minutes", at `*at`, and advances `*at` past them. Returns
 * NULL if the text has something else there. */
static const struct unit *
read_amount(struct bytes text, size_t *at, uint64_t *number_out)
{
    enum {
        DIGITS_MAX = 4,
        SECOND = 1000,
        MINUTE = 60 * SECOND,
        HOUR = 60 * MINUTE,
        DAY = 24 * HOUR,
        WEEK = 7 * DAY
    };
    static const struct unit units[] = {
        {"milliseconds", "ms", 1}, {"ms", "ms", 1},          {"seconds", "s", SECOND},
        {"second", "s", SECOND},   {"secs", "s", SECOND},    {"sec", "s", SECOND},
        {"s", "s", SECOND},        {"minutes", "m", MINUTE}, {"minute", "m", MINUTE},
        {"mins", "m", MINUTE},     {"min", "m", MINUTE},     {"m", "m", MINUTE},
        {"hours", "h", HOUR},      {"hour", "h", HOUR},      {"h", "h", HOUR},
        {"days", "d", DAY},        {"day", "d", DAY},        {"d", "d", DAY},
        {"weeks", "w", WEEK},      {"week", "w", WEEK},      {"w", "w", WEEK},
    };
    size_t first = skip_any(text, *at, " "), word = skip_any(text, first, "0123456789");
    if (word == first || word - first > DIGITS_MAX) {
        return NULL;
    }
    *number_out = 0;
    for (size_t i = first; i < word; i++) {
        *number_out = *number_out * 10 + (uint64_t)(text.data[i] - '0');
    }
    word = skip_any(text, word, " ");
    size_t end = skip_any(text, word, "abcdefghijklmnopqrstuvwxyz");
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        if (bytes_equal(bytes_make(text.data + word, end - word), bytes_text(units[i].word))) {
            *at = end;
            return &units[i];
        }
    }
    return NULL;
}

/* Reads a duration such as "1 hour 30 minutes" at `*at`, and advances `*at` past it. Returns it in
 * the notation of definitions, which has one unit ("90m"), or an empty string if there is none. */
static struct bytes
read_duration(struct arena *arena, struct bytes text, size_t *at)
{
    const struct unit *smallest = NULL, *unit;
    uint64_t number, ms = 0;
    while ((unit = read_amount(text, at, &number)) != NULL) {
        ms += number * unit->ms;
        smallest = smallest == NULL || unit->ms < smallest->ms ? unit : smallest;
    }
    if (ms == 0) {
        return bytes_make("", 0);
    }
    char after[32];
    int size = snprintf(after, sizeof after, "%" PRIu64 "%s", ms / smallest->ms, smallest->symbol);
    return arena_copy(arena, bytes_make(after, (size_t)size));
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
    size_t after = find_word(event, "after");
    size_t at = skip_any(event, after + strlen("after"), " (");
    out.after = read_duration(arena, event, &at);
    if (out.after.size > 0) {
        at = skip_any(event, at, " )");
        if (at < event.size) { /* Words after the duration are kept like a condition. */
            out.rest = bytes_make(text.data + at, text.size - at);
        }
        event.size = after;
    }
    out.event = label_make_name(arena, event);
    if (out.event.size == 0 && out.after.size == 0) {
        out.event = label_make_name(arena, out.rest); /* The label has only a condition. */
    }
    return out;
}
