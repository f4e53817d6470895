/*
 * Goal: a file is decoded correctly if its encoding is UTF-8, given or marked, and is
 * otherwise rejected with the reason.
 *
 * Method: files with their expected text, or with a part of the message; a file that is read in
 * several pieces, some of which end in the middle of a character.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/bytes.h"
#include "support/test.h"
#include "tools/input.h"

static struct input *
open_bytes(const void *data, size_t size, const char *encoding, char why[INPUT_WHY_SIZE])
{
    char path[] = "/tmp/quorder-input-XXXXXX";
    int fd = mkstemp(path);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, data, size), (ssize_t)size);
    close(fd);
    struct input *input = input_open(path, encoding, why);
    unlink(path);
    return input;
}

static void
read_whole(struct input *input, struct buf *out)
{
    while (input_peek(input) != EOF) {
        buf_put_u8(out, (uint8_t)input_next(input));
    }
}

#define BYTES(text) text, sizeof(text) - 1

static void
files_are_decoded_to_utf8(void **state)
{
    (void)state;
    static const struct {
        const char *data;
        size_t size;
        const char *encoding, *want;
    } table[] = {
        {BYTES(""), NULL, ""},
        {BYTES("a\r\nb\rc\n\n"), NULL, "a\nb\nc\n\n"},
        {BYTES("M\xc3\xbcller"), NULL, "Müller"},
        {BYTES("\xef\xbb\xbfM\xc3\xbcller"), NULL, "Müller"},
        {BYTES("\xff\xfeM\0\xfc\0"), NULL, "Mü"},
        {BYTES("\xfe\xff\0M\0\xfc"), NULL, "Mü"},
        {BYTES("i\0d\0\n\0"), "UTF-16LE", "id\n"},
        {BYTES("Gen\xe8ve"), "windows-1252", "Genève"},
        {BYTES("Dvo\xf8\xe1k"), "windows-1250", "Dvořák"},
        {BYTES("Hoa"), "windows-1258", "Hoa"},
        {BYTES("\xef\xbb\xbfM\xc3\xbcller"), "windows-1252",
         "Müller"}, /* The byte-order mark has precedence. */
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        char why[INPUT_WHY_SIZE] = "";
        struct buf text = {0};
        struct input *input = open_bytes(table[i].data, table[i].size, table[i].encoding, why);
        if (input == NULL) {
            fail_msg("%zu: %s", i, why);
        }
        read_whole(input, &text);
        buf_put_u8(&text, '\0');
        assert_null(input_failure(input));
        assert_string_equal((const char *)text.data, table[i].want);
        input_close(input);
        buf_free(&text);
    }
}

static void
invalid_files_are_rejected(void **state)
{
    (void)state;
    static const struct {
        const char *data;
        size_t size;
        const char *encoding, *part;
    } table[] = {
        {BYTES("a\nM\xfcller\n"), NULL,
         "is not valid UTF-8 in line 2; save it as UTF-8, or name its encoding:\n  --encoding"},
        {BYTES("M\xc3\xbcller\nM\xfcller\n"), NULL, "is not valid UTF-8 in line 2"},
        {BYTES("i\0d\0\n\0"), NULL, "--encoding UTF-16LE"},
        {BYTES("\0i\0d\0\n"), NULL, "is not valid UTF-8 in line 1"},
        {BYTES("M\x81ller"), "windows-1252", "is not valid windows-1252 in line 1"},
        {BYTES("\xef\xbb\xbf\nM\xfcller\n"), "windows-1252", "is not valid UTF-8 in line 2"},
        {BYTES("\xff\xfe\0\xd8"
               "a\0"),
         NULL, "is not valid UTF-16LE in line 1"},
        {BYTES("a"), "latin-one", "unknown encoding 'latin-one'"},
        {BYTES("PK\x03\x04 and so on"), NULL, "save the table as CSV"},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        char why[INPUT_WHY_SIZE] = "";
        struct input *input = open_bytes(table[i].data, table[i].size, table[i].encoding, why);
        if (input != NULL || strstr(why, table[i].part) == NULL) {
            fail_msg("%zu: %s", i, why);
        }
    }
    char why[INPUT_WHY_SIZE];
    assert_null(input_open("/nowhere/at/all", NULL, why));
    assert_string_equal(why, "cannot be read: No such file or directory");
}

static void
long_files_are_read_completely_and_again(void **state)
{
    (void)state;
    enum { SIZE = 400000 };
    for (size_t shift = 0; shift < 4; shift++) {
        char why[INPUT_WHY_SIZE] = "";
        struct buf text = {0};
        struct buf back = {0};
        buf_append(&text, "abcd", shift);
        while (text.size < SIZE) {
            buf_append(&text, "\xf0\x9f\x93\xa6", 4); /* One character, U+1F4E6. */
        }
        struct input *input = open_bytes(text.data, text.size, NULL, why);
        assert_non_null(input);
        read_whole(input, &back);
        assert_null(input_failure(input));
        assert_true(bytes_equal(buf_bytes(&text), buf_bytes(&back)));
        assert_true(input_progress(input) >= 1.0);
        input_rewind(input);
        buf_clear(&back);
        read_whole(input, &back);
        assert_int_equal(back.size, text.size);
        input_close(input);
        buf_free(&text);
        buf_free(&back);
    }
}

static void
a_line_break_may_span_two_pieces(void **state)
{
    (void)state;
    for (size_t before = INPUT_PIECE_SIZE - 2; before <= INPUT_PIECE_SIZE; before++) {
        for (size_t after = 0; after < 2; after++) {
            char why[INPUT_WHY_SIZE] = "";
            struct buf text = {0}, back = {0};
            while (text.size < before) {
                buf_put_u8(&text, 'a');
            }
            buf_append(&text, "\r\nb", 2 + after);
            struct input *input = open_bytes(text.data, text.size, NULL, why);
            read_whole(input, &back);
            assert_int_equal(back.size, text.size - 1);
            assert_memory_equal(back.data + before, "\nb", 1 + after);
            assert_int_equal(input_line(input), 2);
            input_close(input);
            buf_free(&text);
            buf_free(&back);
        }
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(files_are_decoded_to_utf8),
        cmocka_unit_test(invalid_files_are_rejected),
        cmocka_unit_test(long_files_are_read_completely_and_again),
        cmocka_unit_test(a_line_break_may_span_two_pieces),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
