/* See tools/input.h. Thread: one at a time. */
#include "tools/input.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "common/assert.h"
#include "tools/text.h"

#define NO_CONVERTER ((iconv_t)-1)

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

static const char USUAL_ENCODINGS[] =
    ", or name its encoding:\n"
    "  --encoding windows-1252  Excel in Western Europe and the Americas\n"
    "  --encoding windows-1250  Excel in Central Europe\n"
    "  --encoding windows-1251  Excel with Cyrillic letters\n"
    "  --encoding CP850         CSV (MS-DOS)\n"
    "  --encoding MACINTOSH     CSV (Macintosh)\n"
    "  --encoding CP932         Japanese; GB18030 or BIG5 for Chinese, CP949 for Korean\n"
    "  --encoding UTF-16LE      UTF-16 without a byte-order mark\n"
    "`iconv --list` shows all names";

/* -- Reading --------------------------------------------------------------------------------- */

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
    const uint8_t *end = text.data + text.size;
    for (const uint8_t *at = text.data; (at = memchr(at, '\n', (size_t)(end - at))) != NULL; at++) {
        lines++;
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

static void
fail_decoding(struct input *input, uint64_t line)
{
    (void)snprintf(input->failure, sizeof input->failure,
                   "is not valid %s in line %llu; save it as UTF-8%s",
                   input->encoding != NULL ? input->encoding : "UTF-8", (unsigned long long)line,
                   input->encoding != NULL ? "" : USUAL_ENCODINGS);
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
        if (at_end && from_size == 0) { /* Some encodings hold back a letter for its accent. */
            (void)iconv(input->converter, NULL, NULL, &to, &to_size);
        }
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
        fail_decoding(input, input->lines + count_lines(text) + 1);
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
        bool is_exhausted = input->raw_size == 0;
        text = decode_raw(input, got == 0);
        if (is_exhausted) {
            break;
        }
    }
    input->lines += count_lines(text);
    return input->failure[0] == '\0' ? text : bytes_make(input->text, 0);
}

bool
input_refill(struct input *input)
{
    uint8_t *to = input->text;
    bool after_return = input->after_return;
    for (struct bytes piece; to == input->text && (piece = read_piece(input)).size > 0;) {
        for (size_t i = 0; i < piece.size; i++) {
            uint8_t byte = piece.data[i];
            *to = byte == '\r' ? '\n' : byte;
            to += after_return && byte == '\n' ? 0 : 1;
            after_return = byte == '\r';
        }
    }
    input->after_return = after_return;
    input->at = input->text;
    input->end = to;
    return input->at < input->end;
}

uint64_t
input_line(const struct input *input)
{
    return input->line;
}

struct bytes
input_buffered(const struct input *input)
{
    return bytes_make(input->at, (size_t)(input->end - input->at));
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
    input->at = input->end = input->text;
    input->line = 1;
    input->after_return = false;
    if (input->converter != NO_CONVERTER) {
        (void)iconv(input->converter, NULL, NULL, NULL, NULL);
    }
}

/* A byte-order mark overrides the caller's encoding, because a --refused file is UTF-8, and is read
 * with the options of its original. Sets `failure` if the file is not text. */
static void
read_mark(struct input *input)
{
    uint8_t head[4];
    size_t size = fread(head, 1, sizeof head, input->file);
    for (size_t i = 0; i < sizeof marks / sizeof marks[0]; i++) {
        if (size >= marks[i].size && memcmp(head, marks[i].mark, marks[i].size) == 0) {
            input->encoding = marks[i].encoding;
            input->begin = (long)marks[i].size;
            (void)snprintf(input->failure, sizeof input->failure, "%s",
                           marks[i].problem != NULL ? marks[i].problem : "");
            return;
        }
    }
    if (input->encoding == NULL && memchr(head, 0, size) != NULL) {
        fail_decoding(input, 1); /* ASCII text in UTF-16 would pass as UTF-8. */
    }
}

/* Decodes the whole file once, so that an invalid character is found before any text is used. */
static bool
check_text(struct input *input, char why[INPUT_WHY_SIZE])
{
    read_mark(input);
    if (input->encoding != NULL && strcmp(input->encoding, "UTF-8") != 0) {
        input->converter = iconv_open("UTF-8", input->encoding);
        if (input->converter == NO_CONVERTER) {
            (void)snprintf(why, INPUT_WHY_SIZE,
                           "cannot be read: unknown encoding '%s'; `iconv --list` shows all",
                           input->encoding);
            return false;
        }
    }
    input_rewind(input);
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
    input->encoding = encoding;
    errno = 0;
    input->file = open_seekable(path);
    if (input->file == NULL) {
        (void)snprintf(why, INPUT_WHY_SIZE, "cannot be read: %s", strerror(errno));
    } else if (fstat(fileno(input->file), &status) == 0) {
        input->size = (uint64_t)status.st_size;
    }
    if (input->file == NULL || !check_text(input, why)) {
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
