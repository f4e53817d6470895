/*
 * source: decodes text files that people have written, and finds characters that parsers reject.
 *
 * Word processors and web pages replace ordinary spaces, quotes and hyphens by similar characters.
 * A parser then fails somewhere after such a character, with an error that does not show the cause.
 *
 * Thread: any; pure.
 */
#ifndef COMMON_SOURCE_H
#define COMMON_SOURCE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/bytes.h"

/* Returns `text` without the byte-order mark at its start, if there is one. */
struct bytes source_without_mark(struct bytes text);

/* Decodes a file, which is UTF-8, or UTF-16 with a byte-order mark. `*text_out` is its text in
 * UTF-8 without the mark, and points into `file` or `out`. If the file cannot be decoded, returns
 * false and the position of the first invalid byte in `*at_out`. */
bool source_decode(struct bytes file, struct buf *out, struct bytes *text_out, size_t *at_out);

/* Decodes a file that contains a single word, such as a token. Copies the word to `out` as a C
 * string, without the white space around it. Returns its size, or 0 if the file is empty or cannot
 * be decoded, or if the word does not fit. */
size_t source_read_word(struct bytes file, char *out, size_t out_size);

/* Overwrites lines that begin with ``` with spaces. Such lines surround code that was copied from
 * Markdown. They are not removed, so that line numbers stay the same. */
void source_blank_fences(uint8_t *text, size_t size);

/* Returns the line and the column of the byte at `at`. Both start at 1; columns are in bytes. Lines
 * end with LF, CRLF or CR. */
void source_locate(struct bytes text, size_t at, uint32_t *line_out, uint32_t *column_out);

/* An odd character: one that is invisible, or that only looks like a character of the file's
 * syntax. */
struct source_odd {
    size_t at, size;
    uint32_t character;
    const char *what; /* Its description, such as "a no-break space (U+00A0)". */
    /* Its replacement, such as "a common space". NULL if the character should be removed. */
    const char *instead;
};

/* Finds the first odd character in the range [from, to). */
bool source_find_odd(struct bytes text, size_t from, size_t to, struct source_odd *odd_out);

/* Finds the odd character that may be the cause of a YAML error at `at`: the last odd character
 * that is at a position where YAML expects syntax, in the line of `at` or in the previous non-empty
 * line. */
bool source_blame_odd(struct bytes text, size_t at, struct source_odd *odd_out);

#endif
