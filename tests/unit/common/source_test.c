/*
 * Goal: a text is decoded from UTF-8 and from UTF-16 with a mark. Odd characters, which are
 * invisible or only look like a part of YAML's syntax, are found. Method: one text in each
 * encoding; invalid texts; a table of lines with odd characters.
 */
#include "support/test.h"

#include <string.h>

#include "common/source.h"

/* "a: é€", a character that needs two units in UTF-16, and an end of line. */
#define TEXT "a: \xc3\xa9\xe2\x82\xac\xf0\x9f\x8d\x95\n"

static void
decodes_utf8_and_marked_files(void **state)
{
    (void)state;
#define LITTLE "a\0:\0 \0\xe9\0\xac\x20\x3c\xd8\x55\xdf\n\0"
#define BIG "\0a\0:\0 \0\xe9\x20\xac\xd8\x3c\xdf\x55\0\n"
    static const struct {
        const char *name, *file;
        size_t size;
    } table[] = {
        {"UTF-8", TEXT, sizeof TEXT - 1},
        {"UTF-8 with a mark", "\xef\xbb\xbf" TEXT, sizeof TEXT + 2},
        {"UTF-16LE with a mark", "\xff\xfe" LITTLE, sizeof LITTLE + 1},
        {"UTF-16BE with a mark", "\xfe\xff" BIG, sizeof BIG + 1},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        struct buf out = {0};
        struct bytes text;
        size_t at = 0;
        if (!source_decode(bytes_make(table[i].file, table[i].size), &out, &text, &at) ||
            !bytes_equal(text, bytes_text(TEXT))) {
            fail_msg("%s: %zu: %.*s", table[i].name, at, BYTES_FORMAT(text));
        }
        buf_free(&out);
    }
}

static void
returns_the_position_of_invalid_input(void **state)
{
    (void)state;
    static const struct {
        const char *name, *file;
        size_t size, at;
    } table[] = {
        {"a code page", "M\xfcller", 6, 1},
        {"UTF-16 without a mark", "a\0b\0", 4, 1},
        {"UTF-8 with a stray byte", "\xc3\xa9 caf\xe9", 7, 6},
        {"cut", "ab\xc3", 3, 2},
        {"overlong", "a\xc0\xaf", 3, 1},
        {"a surrogate", "\xed\xa0\x80", 3, 0},
        {"half a unit",
         "\xff\xfe"
         "a\0b",
         5, 4},
        {"half a character",
         "\xff\xfe\x3c\xd8"
         "a\0",
         6, 2},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        struct buf out = {0};
        struct bytes text;
        size_t at = 99;
        if (source_decode(bytes_make(table[i].file, table[i].size), &out, &text, &at) ||
            at != table[i].at) {
            fail_msg("%s: %zu", table[i].name, at);
        }
        buf_free(&out);
    }
}

static void
reads_a_word_from_a_file_of_any_editor(void **state)
{
    (void)state;
    static const struct {
        const char *file;
        size_t size;
        const char *word;
    } table[] = {
        {"a1b2\n", 5, "a1b2"},
        {"\xef\xbb\xbf a1b2\r\n", 10, "a1b2"},
        {"\xff\xfe"
         "a\0b\0\r\0\n\0",
         10, "ab"},
        {"a1b2c3d4", 8, ""},
        {" \n", 2, ""},
        {"", 0, ""},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        char word[8];
        assert_int_equal(
            source_read_word(bytes_make(table[i].file, table[i].size), word, sizeof word),
            strlen(table[i].word));
        assert_string_equal(word, table[i].word);
    }
}

static void
finds_the_odd_character_that_breaks_yaml(void **state)
{
    (void)state;
    static const struct {
        const char *text; /* `^` is where the parser failed. */
        size_t at;        /* The position of the odd character that is the cause, or 0. */
    } table[] = {
        {"machine:\xc2\xa0 m\nversion^: 1\n", 8},
        {"machine:\xc2\xa0m\r\n\r\n# a comment\r\nversion^: 1\r\n", 8},
        {"ab\xef\xbc\x9am\nversion^: 1\n", 2},
        {"a:\n\xc2\xa0\xc2\xa0"
         "b: ^1\n",
         3},
        {"a: \xe2\x80\x9cx: y\xe2\x80\x9d^\n", 10},
        {"a: 5\xc2\xa0per cent\nb: ^@\n", 0},
        {"a: \"\xc2\xa0\"\nb: ^@\n", 0},
        {"a: b #\xc2\xa0\nb: ^@\n", 0},
        {"x:\xc2\xa0y\na: b\nb: ^@\n", 0},
        {"", 0},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        char text[128];
        const char *mark = strchr(table[i].text, '^');
        size_t at = mark != NULL ? (size_t)(mark - table[i].text) : 0;
        size_t size = strlen(table[i].text);
        memcpy(text, table[i].text, at);
        memcpy(text + at, table[i].text + at + (mark != NULL), size + 1 - at - (mark != NULL));
        struct source_odd odd = {0};
        bool found = source_blame_odd(bytes_text(text), at, &odd);
        if (found != (table[i].at > 0) || odd.at != table[i].at) {
            fail_msg("%zu: %d at %zu", i, found, odd.at);
        }
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(decodes_utf8_and_marked_files),
        cmocka_unit_test(returns_the_position_of_invalid_input),
        cmocka_unit_test(reads_a_word_from_a_file_of_any_editor),
        cmocka_unit_test(finds_the_odd_character_that_breaks_yaml),
    };
    return cmocka_run_group_tests_name("common/source", tests, NULL, NULL);
}
