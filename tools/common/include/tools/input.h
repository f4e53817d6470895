/*
 * input: reads a text file as UTF-8, with '\n' as line break.
 *
 * The file is UTF-8, unless a byte-order mark or the caller names another encoding. All of it is
 * checked first, so the caller never processes a part of a file that is then rejected for its
 * encoding.
 *
 * Thread: one at a time. Memory: 256 KiB. Standard input and pipes are copied to a temporary file.
 */
#ifndef TOOLS_INPUT_H
#define TOOLS_INPUT_H

#include <iconv.h>
#include <stdint.h>
#include <stdio.h>

#include "common/bytes.h"

enum { INPUT_WHY_SIZE = 1536, INPUT_PIECE_SIZE = 64 * 1024 };

/* The fields are private. They are here so that reading a byte needs no call. */
struct input {
    FILE *file;
    long begin;           /* Offset of the first byte after the byte-order mark. */
    uint64_t size, done;  /* Bytes of the file, and how many have been read. */
    uint64_t lines;       /* Line breaks that have been decoded. */
    const char *encoding; /* Borrowed. NULL if neither the caller nor a mark names one. */
    iconv_t converter;    /* NO_CONVERTER if the file is UTF-8. */
    size_t raw_size;      /* Bytes in `raw` that have not been decoded. */
    uint8_t raw[INPUT_PIECE_SIZE];
    uint8_t text[3 * INPUT_PIECE_SIZE]; /* `raw` as UTF-8, which can need more bytes. */
    char failure[INPUT_WHY_SIZE];       /* "" if there is none. */

    const uint8_t *at, *end; /* The unread part of `text`, with '\n' as line break. */
    uint64_t line;           /* Line of the next byte. */
    bool after_return; /* The last piece ended with '\r': a '\n' that follows belongs to it. */
};

/* Opens the file at `path`; "-" is standard input. `encoding` is a name that iconv knows, or NULL
 * if the user has omitted --encoding. A program without that option passes "UTF-8". On failure,
 * returns NULL and fills `why`, which completes a sentence that begins with the name of the file,
 * without a full stop. */
struct input *input_open(const char *path, const char *encoding, char why[INPUT_WHY_SIZE]);
void input_close(struct input *input); /* `input` may be NULL. */

/* For input_peek(): decodes the next piece of the file. Returns false if there is none. */
bool input_refill(struct input *input);

/* These two functions return the next byte, or EOF. Only input_next() moves past it. */
static inline int
input_peek(struct input *input)
{
    return input->at < input->end || input_refill(input) ? *input->at : EOF;
}

static inline int
input_next(struct input *input)
{
    int byte = input_peek(input);
    input->at += byte != EOF ? 1 : 0;
    input->line += byte == '\n' ? 1 : 0;
    return byte;
}

/* Returns the line number of the next byte, counted from 1. */
uint64_t input_line(const struct input *input);
/* Returns the text from the next byte on, as far as it is already in memory. */
struct bytes input_buffered(const struct input *input);

/* Moves back to the first byte. */
void input_rewind(struct input *input);
/* Appends the whole text to `out`, without converting its line breaks. Stops when `out` has more
 * than `size_max` bytes. Returns false after a failure, see input_failure(). */
bool input_read_all(struct input *input, size_t size_max, struct buf *out);

/* Returns why the rest of the file cannot be read, or NULL if there was no failure. The phrase has
 * the same form as `why` of input_open(). */
const char *input_failure(const struct input *input);

/* Returns the fraction of the file that has been read, from 0 to 1. */
double input_progress(const struct input *input);

#endif
