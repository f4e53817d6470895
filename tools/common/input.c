/* See tools/input.h. Thread: one at a time. */
#include "tools/input.h"

#include <errno.h>
#include <iconv.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/assert.h"
#include "common/source.h"
#include "tools/text.h"

enum { PIECE_SIZE = 64 * 1024, WORD_SHOWN_MAX = 25 };
#define NO_CONVERTER ((iconv_t)-1)

struct input {
    FILE *file;
    long begin;          /* Offset of the first byte after the byte-order mark. */
    uint64_t size, done; /* Bytes of the file, and how many have been read. */
    uint64_t lines;      /* Line breaks that have been decoded. */
    iconv_t converter;   /* NO_CONVERTER if the file is UTF-8. */
    size_t raw_size;     /* Bytes in `raw` that have not been decoded. */
    uint8_t raw[PIECE_SIZE];
    uint8_t text[3 * PIECE_SIZE]; /* `raw` as UTF-8, which can need more bytes. */
    char failure[INPUT_WHY_SIZE]; /* "" if there is none. */

    struct bytes piece; /* The decoded bytes that are currently in `text`. */
    size_t at;          /* Offset of the next byte in `piece`. */
    uint64_t line;      /* Line of the next byte. */
    bool after_return;  /* The previous byte was '\r': a '\n' that follows belongs to it. */
};

/* -- Detecting the encoding ------------------------------------------------------------------ */

/* First bytes of files with a known encoding, and of files that are not text. */
static const struct {
    const char *mark;
    size_t size;
    const char *encoding; /* NULL if the file is not text. */
    const char *problem;
} marks[] = {
    {"\xef\xbb\xbf", 3, "UTF-8", NULL},
    {"\xff\xfe\0\0", 4, "UTF-32LE", NULL},
    {"\xff\xfe", 2, "UTF-16LE", NULL},
    {"\xfe\xff", 2, "UTF-16BE", NULL},
    {"PK\x03\x04", 4, NULL, "is a workbook or an archive; save the table as CSV UTF-8"},
    {"\xd0\xcf\x11\xe0", 4, NULL, "is a workbook in an old format; save the table as CSV UTF-8"},
    {"\x1f\x8b", 2, NULL, "is compressed; unpack it with gunzip"},
    {"%PDF", 4, NULL, "is a PDF; export the table as CSV"},
};

/* Returns the encoding that the first bytes identify, and sets the size of the byte-order mark.
 * Returns NULL if the encoding is unknown. If the file is not text, returns NULL and sets
 * `*problem_out`. */
static const char *
detect_mark(const uint8_t *head, size_t size, size_t *mark_size_out, const char **problem_out)
{
    *mark_size_out = 0;
    for (size_t i = 0; i < sizeof marks / sizeof marks[0]; i++) {
        if (size >= marks[i].size && memcmp(head, marks[i].mark, marks[i].size) == 0) {
            *mark_size_out = marks[i].encoding != NULL ? marks[i].size : 0;
            *problem_out = marks[i].problem;
            return marks[i].encoding;
        }
    }
    /* UTF-16 without a byte-order mark is detected if the text begins with two ASCII characters. */
    if (size >= 4 && head[0] != 0 && head[1] == 0 && head[2] != 0 && head[3] == 0) {
        return "UTF-16LE";
    }
    if (size >= 4 && head[0] == 0 && head[1] != 0 && head[2] == 0 && head[3] != 0) {
        return "UTF-16BE";
    }
    return NULL;
}

/* The result of scanning the words of a file to detect its encoding. A word is a sequence of ASCII
 * letters and non-ASCII bytes. Line numbers start at 1. A field below is 0 if the file has no word
 * of the kind that it describes. */
struct words {
    uint64_t line; /* The line that is being scanned. */
    bool has_high; /* The word that is being scanned has a non-ASCII byte. */
    /* The line of the first word that is clearly UTF-8: it has characters of three or four bytes,
     * or it mixes ASCII and non-ASCII letters. */
    uint64_t utf8_line;
    /* The line of the first word that is valid UTF-8 and has only characters of two bytes. Such a
     * word does not prove that the file is UTF-8, because the same bytes can be Chinese or Korean
     * in another encoding. */
    uint64_t pairs_line;
    /* How many non-ASCII words are valid UTF-8, and how many are not. */
    uint64_t utf8_count, other_count;
    /* The line of the first word that is not UTF-8, and the line of the first such word that reads
     * differently in different European code pages (source_word_is_clear()). */
    uint64_t other_line, ambiguous_line;
    char other[WORD_SHOWN_MAX], ambiguous[WORD_SHOWN_MAX]; /* The bytes of these two words. */
};

/* Returns the size of the valid UTF-8 at the beginning of `text`. */
static size_t
valid_utf8_size(struct bytes text)
{
    bool hidden = false;
    for (size_t at = 0; at < text.size;) {
        size_t before = at;
        if (text.data[at] < 0x80) {
            at++;
        } else if (text_next(text, &at, &hidden) == UINT32_MAX) {
            return before;
        }
    }
    return text.size;
}

static void
copy_word(char out[WORD_SHOWN_MAX], struct bytes word)
{
    (void)snprintf(out, WORD_SHOWN_MAX, "%.*s", BYTES_FORMAT(word));
}

/* Returns whether all characters of a word, which is valid UTF-8, have two bytes. */
static bool
has_only_pairs(struct bytes word)
{
    bool is_right = true;
    for (size_t i = 0; i < word.size && is_right; i++) {
        is_right = word.data[i] >= 0x80 && word.data[i] < 0xe0;
    }
    return is_right;
}

/* Records a word that contains a non-ASCII byte. */
static void
record_word(struct words *words, struct bytes word)
{
    if (valid_utf8_size(word) == word.size) {
        uint64_t *line = has_only_pairs(word) ? &words->pairs_line : &words->utf8_line;
        *line = *line != 0 ? *line : words->line;
        words->utf8_count++;
        return;
    }
    words->other_count++;
    if (words->other_line == 0) {
        words->other_line = words->line;
        copy_word(words->other, word);
    }
    if (words->ambiguous_line == 0 && !source_word_is_clear(word)) {
        words->ambiguous_line = words->line;
        copy_word(words->ambiguous, word);
    }
}

/* Records the words in a piece of the file. The bytes before `from` are the beginning of a word,
 * and have been scanned. Returns the offset of the last word, which may continue in the next
 * piece. */
static size_t
record_words(struct words *words, struct bytes piece, size_t from)
{
    size_t start = 0;
    bool has_high = words->has_high;
    for (size_t at = from; at < piece.size; at++) {
        uint8_t byte = piece.data[at];
        if (byte >= 0x80) {
            has_high = true;
        } else if ((byte | 0x20) < 'a' || (byte | 0x20) > 'z') {
            if (has_high) {
                record_word(words, bytes_make(piece.data + start, at - start));
            }
            words->line += byte == '\n' ? 1 : 0;
            has_high = false;
            start = at + 1;
        }
    }
    words->has_high = has_high;
    return start;
}

static void
scan_words(FILE *file, struct words *words)
{
    struct buf piece = {0};
    size_t got = 0;
    words->line = 1;
    while ((got = fread(buf_reserve(&piece, PIECE_SIZE), 1, PIECE_SIZE, file)) > 0) {
        piece.size += got;
        size_t start = record_words(words, buf_bytes(&piece), piece.size - got);
        if (start > 0) {
            memmove(piece.data, piece.data + start, piece.size - start);
            piece.size -= start;
        }
    }
    buf_put_u8(&piece, ' '); /* Ends the last word. */
    (void)record_words(words, buf_bytes(&piece), piece.size - 1);
    buf_free(&piece);
}

/* Converts a word to UTF-8. Returns false if the word is invalid in `encoding`. Omits an incomplete
 * character at the end: a word can end inside a character of two bytes. */
static bool
convert_word(const char *word, const char *encoding, char out[4 * WORD_SHOWN_MAX])
{
    char from_copy[WORD_SHOWN_MAX];
    char *from = from_copy;
    char *to = out;
    size_t from_size = strlen(word);
    size_t to_size = 4 * WORD_SHOWN_MAX - 1;
    memcpy(from_copy, word, from_size);
    iconv_t converter = iconv_open("UTF-8", encoding);
    bool is_valid = converter != NO_CONVERTER &&
                    (iconv(converter, &from, &from_size, &to, &to_size) != (size_t)-1 ||
                     (errno == EINVAL && to > out));
    *to = '\0';
    if (converter != NO_CONVERTER) {
        iconv_close(converter);
    }
    return is_valid;
}

/* Explains that some words are UTF-8 and others are not. */
static void
describe_mixture(const struct words *words, char why[INPUT_WHY_SIZE])
{
    char shown[4 * WORD_SHOWN_MAX];
    uint64_t line = words->utf8_line != 0 ? words->utf8_line : words->pairs_line;
    (void)snprintf(why, INPUT_WHY_SIZE,
                   "is UTF-8 in line %llu, but not in line %llu ('%s'); type that word again",
                   (unsigned long long)line, (unsigned long long)words->other_line,
                   convert_word(words->other, "windows-1252", shown) ? shown : "?");
}

/* Lists the different readings of an ambiguous word, each with the option that selects it. */
static void
describe_ambiguity(const struct words *words, char why[INPUT_WHY_SIZE])
{
    static const char *const encodings[] = {"windows-1252", "windows-1250", "windows-1254",
                                            "windows-1257", "windows-1251", "windows-1253",
                                            "CP850",        "MACINTOSH",    "CP932",
                                            "GB18030",      "BIG5",         "CP949"};
    enum { COUNT = sizeof encodings / sizeof encodings[0] };
    char shown[COUNT][4 * WORD_SHOWN_MAX];
    size_t used = (size_t)snprintf(why, INPUT_WHY_SIZE,
                                   "is not UTF-8; save it as UTF-8, or select its encoding by the "
                                   "word in line %llu:",
                                   (unsigned long long)words->ambiguous_line);
    for (size_t i = 0; i < COUNT; i++) {
        bool is_new = convert_word(words->ambiguous, encodings[i], shown[i]);
        for (size_t j = 0; j < i; j++) {
            is_new = is_new && strcmp(shown[i], shown[j]) != 0;
        }
        if (is_new && used < INPUT_WHY_SIZE) {
            used += (size_t)snprintf(why + used, INPUT_WHY_SIZE - used,
                                     "\n  --encoding %-12s  '%s'", encodings[i], shown[i]);
        }
    }
}

/* Returns the encoding of a file without a byte-order mark, or NULL with the problem in `why`. */
static const char *
detect_by_words(FILE *file, char why[INPUT_WHY_SIZE])
{
    struct words words = {.line = 0};
    scan_words(file, &words);
    if (words.other_count == 0) {
        return "UTF-8";
    }
    if (words.ambiguous_line == 0 && words.utf8_count == 0) {
        return "windows-1252";
    }
    if (words.ambiguous_line == 0 || words.utf8_line != 0 ||
        words.utf8_count >= words.other_count) {
        describe_mixture(&words, why);
    } else {
        describe_ambiguity(&words, why);
    }
    return NULL;
}

/* -- Reading --------------------------------------------------------------------------------- */

const char *
input_failure(const struct input *input)
{
    return input->failure[0] != '\0' ? input->failure : NULL;
}

double
input_progress(const struct input *input)
{
    return input->size > 0 ? (double)input->done / (double)input->size : 1.0;
}

static uint64_t
count_lines(struct bytes text)
{
    uint64_t lines = 0;
    for (size_t i = 0; i < text.size; i++) {
        lines += text.data[i] == '\n' ? 1 : 0;
    }
    return lines;
}

/* Returns the size of `raw` without an incomplete UTF-8 character at its end. */
static size_t
complete_size(const uint8_t *raw, size_t size)
{
    size_t at = size;
    while (at > 0 && size - at < 4 && (raw[at - 1] & 0xc0) == 0x80) {
        at--;
    }
    if (at == 0 || raw[at - 1] < 0xc0) {
        return size;
    }
    size_t wanted = raw[at - 1] < 0xe0 ? 2 : raw[at - 1] < 0xf0 ? 3 : 4;
    return size - (at - 1) < wanted ? at - 1 : size;
}

/* Decodes `raw` to `text`. An incomplete character at the end stays in `raw`. */
static struct bytes
decode_raw(struct input *input, bool at_end)
{
    char *from = (char *)input->raw;
    char *to = (char *)input->text;
    size_t from_size = input->raw_size;
    size_t to_size = sizeof input->text;
    bool is_valid = true;
    if (input->converter != NO_CONVERTER) {
        size_t converted = iconv(input->converter, &from, &from_size, &to, &to_size);
        is_valid = converted != (size_t)-1 || errno == E2BIG || (errno == EINVAL && !at_end);
    } else {
        size_t complete = at_end ? from_size : complete_size(input->raw, from_size);
        size_t valid = valid_utf8_size(bytes_make(input->raw, complete));
        memcpy(input->text, input->raw, valid);
        is_valid = valid == complete;
        from += valid;
        from_size -= valid;
        to_size -= valid;
    }
    struct bytes text = {input->text, sizeof input->text - to_size};
    if (!is_valid) {
        (void)snprintf(input->failure, sizeof input->failure,
                       "has invalid characters in line %llu; save it as UTF-8",
                       (unsigned long long)(input->lines + count_lines(text) + 1));
    }
    memmove(input->raw, from, from_size);
    input->raw_size = from_size;
    return text;
}

/* Returns the next piece of the file as UTF-8. The piece ends with a complete character, and is
 * valid until the next call. It is empty at the end of the file, and after a failure. */
static struct bytes
read_piece(struct input *input)
{
    struct bytes text = {input->text, 0};
    while (input->failure[0] == '\0' && text.size == 0) {
        size_t room = sizeof input->raw - input->raw_size;
        size_t got = fread(input->raw + input->raw_size, 1, room, input->file);
        if (ferror(input->file) != 0) {
            (void)snprintf(input->failure, sizeof input->failure, "cannot be read: %s",
                           strerror(errno));
        }
        input->raw_size += got;
        input->done += got;
        if (input->raw_size == 0) {
            break;
        }
        text = decode_raw(input, got == 0);
    }
    input->lines += count_lines(text);
    return input->failure[0] == '\0' ? text : bytes_make(input->text, 0);
}

int
input_peek(struct input *input)
{
    for (;;) {
        if (input->at == input->piece.size) {
            input->piece = read_piece(input);
            input->at = 0;
            if (input->piece.size == 0) {
                return EOF;
            }
        }
        int byte = input->piece.data[input->at];
        if (!input->after_return || byte != '\n') {
            return byte == '\r' ? '\n' : byte;
        }
        input->after_return = false;
        input->at++;
    }
}

int
input_next(struct input *input)
{
    int byte = input_peek(input);
    if (byte != EOF) {
        input->after_return = input->piece.data[input->at++] == '\r';
        input->line += byte == '\n' ? 1 : 0;
    }
    return byte;
}

uint64_t
input_line(const struct input *input)
{
    return input->line;
}

struct bytes
input_buffered(const struct input *input)
{
    return bytes_make(input->piece.data + input->at, input->piece.size - input->at);
}

bool
input_read_all(struct input *input, size_t size_max, struct buf *out)
{
    struct bytes piece;
    input_rewind(input);
    while (out->size <= size_max && (piece = read_piece(input)).size > 0) {
        buf_append(out, piece.data, piece.size);
    }
    return input->failure[0] == '\0';
}

/* -- Opening --------------------------------------------------------------------------------- */

/* Opens a file, or a temporary copy of a stream that can be read only once. Returns NULL with errno
 * set. */
static FILE *
open_seekable(const char *path)
{
    struct stat status;
    FILE *file = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
    if (file == NULL ||
        (file != stdin && fstat(fileno(file), &status) == 0 && S_ISREG(status.st_mode))) {
        return file;
    }
    uint8_t piece[4096];
    size_t got = 0;
    FILE *copy = tmpfile();
    while (copy != NULL && (got = fread(piece, 1, sizeof piece, file)) > 0 &&
           fwrite(piece, 1, got, copy) == got) {
    }
    bool is_copied = copy != NULL && ferror(file) == 0 && ferror(copy) == 0 && fflush(copy) == 0;
    int error = errno;
    if (file != stdin) {
        fclose(file);
    }
    if (is_copied) {
        rewind(copy);
    } else if (copy != NULL) {
        fclose(copy);
    }
    errno = error != 0 ? error : EIO;
    return is_copied ? copy : NULL;
}

void
input_rewind(struct input *input)
{
    int failed = fseek(input->file, input->begin, SEEK_SET);
    QO_ASSERT(failed == 0); /* It is a regular file, and this position has been read. */
    clearerr(input->file);
    input->done = 0;
    input->lines = 0;
    input->raw_size = 0;
    input->piece = bytes_make(input->text, 0);
    input->at = 0;
    input->line = 1;
    input->after_return = false;
    if (input->converter != NO_CONVERTER) {
        (void)iconv(input->converter, NULL, NULL, NULL, NULL);
    }
}

/* Finds the encoding and makes sure that the file can be decoded. `encoding` may be NULL. */
static bool
select_encoding(struct input *input, const char *encoding, char why[INPUT_WHY_SIZE])
{
    uint8_t head[4];
    size_t mark_size = 0;
    const char *problem = NULL;
    size_t head_size = fread(head, 1, sizeof head, input->file);
    const char *detected = detect_mark(head, head_size, &mark_size, &problem);
    rewind(input->file);
    if (problem != NULL) {
        (void)snprintf(why, INPUT_WHY_SIZE, "%s", problem);
        return false;
    }
    encoding = mark_size > 0 || encoding == NULL ? detected : encoding;
    bool is_scanned = encoding == NULL;
    if (is_scanned) {
        encoding = detect_by_words(input->file, why);
        rewind(input->file);
    }
    if (encoding == NULL) {
        return false;
    }
    if (strcmp(encoding, "UTF-8") != 0) {
        input->converter = iconv_open("UTF-8", encoding);
        if (input->converter == NO_CONVERTER) {
            (void)snprintf(why, INPUT_WHY_SIZE,
                           "cannot be read: unknown encoding '%s'; `iconv --list` shows all",
                           encoding);
            return false;
        }
    }
    input->begin = (long)mark_size;
    input_rewind(input);
    if (is_scanned && input->converter == NO_CONVERTER) {
        return true;
    }
    /* Decodes the whole file once, so that an invalid character is found before any text is used.
     */
    while (read_piece(input).size > 0) {
    }
    (void)snprintf(why, INPUT_WHY_SIZE, "%s", input->failure);
    input_rewind(input);
    return input->failure[0] == '\0';
}

struct input *
input_open(const char *path, const char *encoding, char why[INPUT_WHY_SIZE])
{
    struct stat status;
    struct input *input = mem_zalloc(sizeof *input);
    input->converter = NO_CONVERTER;
    errno = 0;
    input->file = open_seekable(path);
    if (input->file == NULL) {
        (void)snprintf(why, INPUT_WHY_SIZE, "cannot be read: %s", strerror(errno));
    } else if (fstat(fileno(input->file), &status) == 0) {
        input->size = (uint64_t)status.st_size;
    }
    if (input->file == NULL || !select_encoding(input, encoding, why)) {
        input_close(input);
        return NULL;
    }
    return input;
}

void
input_close(struct input *input)
{
    if (input == NULL) {
        return;
    }
    if (input->converter != NO_CONVERTER) {
        iconv_close(input->converter);
    }
    if (input->file != NULL) {
        fclose(input->file);
    }
    mem_free(input);
}
