/*
 * text: prepares strings from users for terminals and shells.
 *
 * Control characters and invisible characters are shown as escapes: \x1b, \n, \u200b. Invisible
 * characters are marks that change the direction of text, characters without a width, and unusual
 * spaces. An invalid byte of UTF-8 becomes \xNN. A backslash that would look like the beginning of
 * an escape is doubled. JSON output does not use these escapes, because json_print() has its own
 * escapes.
 *
 * Thread: any, except text_guard().
 */
#ifndef TOOLS_TEXT_H
#define TOOLS_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "common/bytes.h"

/* Appends a value that is shown alone, such as the cell of a table. Spaces at its ends are escaped
 * too, because they would be invisible there. */
void text_show(struct buf *out, struct bytes text);

/* Returns the number of columns that valid UTF-8 fills on a terminal: two for each wide character,
 * none for combining characters. */
size_t text_width(struct bytes text);

/* Returns the character at `*at` and moves past it. Returns UINT32_MAX for a byte that is not
 * UTF-8. Sets `*hidden_out` if the character must be escaped. */
uint32_t text_next(struct bytes text, size_t *at, bool *hidden_out);
/* Appends a character as the \u escape of JSON, or as two of them if it needs a surrogate pair. */
void text_put_json_escape(struct buf *out, uint32_t character);

/* Appends a word for a shell, with quotes if it needs them. */
void text_quote(struct buf *out, const char *word);

/* Returns a stream that writes to `stream`, and escapes the characters described above except
 * newlines and tabs. A program replaces stderr with it, so that all strings in messages are
 * escaped. Thread: main, before other threads start. */
FILE *text_guard(FILE *stream);

/* Returns whether to use colours: `out` is a terminal that supports them, and NO_COLOR is not set.
 */
bool text_colors(FILE *out);

#endif
