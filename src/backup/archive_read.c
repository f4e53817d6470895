/* See backup/archive.h. Thread: any. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/archive.h"
#include "common/assert.h"
#include "store/table_check.h"
#include "tar.h"

enum { PIECE_BYTES = 1024 * 1024, SECOND_US = 1000000 };

struct reader {
    const char *path;
    int fd;
    uint64_t at;
    enum archive_pass pass;
    const struct archive_sink *sink;
    struct tar_file file; /* The file that is being read. */
    struct buf piece, text;
    struct buf found; /* The files so far, as struct manifest_file. */
    struct table_check check;
    char damaged_table[MANIFEST_NAME_MAX + 1]; /* The latest one, or "". */
    char *why;
};

/* Writes the reason to `why` and returns false. */
static bool report_failure(struct reader *reader, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static bool
report_failure(struct reader *reader, const char *format, ...)
{
    char what[ARCHIVE_WHY_MAX / 2];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(what, sizeof what, format, arguments);
    va_end(arguments);
    (void)snprintf(reader->why, ARCHIVE_WHY_MAX, "%.480s: %s", reader->path, what);
    return false;
}

/* Reads the next `size` bytes into `piece`. */
static bool
read_piece(struct reader *reader, size_t size)
{
    buf_clear(&reader->piece);
    uint8_t *into = buf_reserve(&reader->piece, size);
    size_t done = 0;
    while (done < size) {
        ssize_t more = pread(reader->fd, into + done, size - done, (off_t)(reader->at + done));
        if (more < 0 && errno == EINTR) {
            continue;
        }
        if (more < 0) {
            return report_failure(reader, "byte %" PRIu64 " cannot be read: %s", reader->at + done,
                                  strerror(errno));
        }
        if (more == 0) { /* ARCHIVE_SKIM skips contents, so `at` can be after the end. */
            return report_failure(reader, "it is truncated: it ends at byte %" PRId64 "%s%s",
                                  (int64_t)lseek(reader->fd, 0, SEEK_END),
                                  reader->file.name[0] != '\0' ? ", in " : "", reader->file.name);
        }
        done += (size_t)more;
    }
    reader->piece.size = size;
    reader->at += size;
    QO_POST(done == size);
    return true;
}

static bool
is_zero(struct bytes bytes, size_t *place_out)
{
    for (*place_out = 0; *place_out < bytes.size; (*place_out)++) {
        if (bytes.data[*place_out] != 0) {
            return false;
        }
    }
    return true;
}

static bool
read_zeros(struct reader *reader, size_t size)
{
    size_t place;
    uint64_t from = reader->at;
    return read_piece(reader, size) &&
           (is_zero(buf_bytes(&reader->piece), &place) ||
            report_failure(reader, "byte %" PRIu64 " is damaged (after %s)", from + place,
                           reader->file.name));
}

/* -- Files ------------------------------------------------------------------------------------- */

/* Returns `done`, the result of a callback of `reader->sink`. If it is false, reports that the file
 * cannot be written. */
static bool
check_sink(struct reader *reader, bool done)
{
    return done ||
           report_failure(reader, "cannot write %s: %s", reader->file.name, strerror(errno));
}

/* Only notes damage, because the archive's own checksums may explain it. */
static bool
check_table(struct reader *reader, struct table_file file, uint64_t offset)
{
    const struct archive_sink *sink = reader->sink;
    uint64_t number = table_number(reader->file.name);
    if (number == 0 || strcmp(reader->damaged_table, reader->file.name) == 0) {
        return true;
    }
    enum table_verdict verdict =
        table_check_part(&reader->check, number, file, offset, PIECE_BYTES);
    if (verdict == TABLE_DAMAGED) {
        memcpy(reader->damaged_table, reader->file.name, sizeof reader->damaged_table);
        return sink == NULL || sink->mark_damaged == NULL ||
               check_sink(reader, sink->mark_damaged(sink->context));
    }
    return verdict != TABLE_UNREAD ||
           report_failure(reader, "%s cannot be read: %s", reader->file.name, strerror(errno));
}

static bool
read_content(struct reader *reader, struct sha256_stream *checksum)
{
    const struct archive_sink *sink = reader->sink;
    const struct table_file file = {reader->fd, reader->at, reader->file.size};
    for (uint64_t left = reader->file.size; left > 0;) {
        size_t size = left < PIECE_BYTES ? (size_t)left : PIECE_BYTES;
        if (!read_piece(reader, size) || !check_table(reader, file, file.size - left)) {
            return false;
        }
        hash_stream_add(checksum, buf_bytes(&reader->piece));
        if (sink != NULL &&
            !check_sink(reader, sink->put(sink->context, buf_bytes(&reader->piece)))) {
            return false;
        }
        left -= size;
    }
    return true;
}

static bool
read_archived_file(struct reader *reader)
{
    struct manifest_file found = {.size = reader->file.size};
    const struct archive_sink *sink = reader->sink;
    QO_ASSERT(reader->at % TAR_BLOCK == 0);
    memcpy(found.name, reader->file.name, sizeof found.name);
    bool right = true;
    if (reader->pass == ARCHIVE_SKIM) {
        reader->at += reader->file.size;
    } else {
        struct sha256_stream *checksum = hash_stream_begin();
        right = (sink == NULL || check_sink(reader, sink->begin(sink->context, found.name))) &&
                read_content(reader, checksum) &&
                (sink == NULL || check_sink(reader, sink->end(sink->context)));
        found.checksum = hash_stream_end(checksum);
    }
    buf_append(&reader->found, &found, sizeof found);
    return right;
}

/* -- The whole archive ------------------------------------------------------------------------- */

/* Checks that the files are those in the manifest, in the same order. */
static bool
compare_files(struct reader *reader, const struct manifest *manifest)
{
    uint32_t count;
    uint64_t at = 0;
    const struct manifest_file *files = manifest_files(manifest, &count);
    const struct manifest_file *found = (const void *)reader->found.data;
    for (uint32_t i = 0; i < count; i++) {
        at += TAR_BLOCK;
        if (i >= reader->found.size / sizeof *found || strcmp(found[i].name, files[i].name) != 0 ||
            found[i].size != files[i].size) {
            return report_failure(reader, "%s is missing at byte %" PRIu64, files[i].name, at);
        }
        if (reader->pass == ARCHIVE_READ &&
            memcmp(&found[i].checksum, &files[i].checksum, sizeof found[i].checksum) != 0) {
            return report_failure(
                reader, "%s is damaged: bytes %" PRIu64 " to %" PRIu64 " do not match its checksum",
                files[i].name, at, at + files[i].size - 1);
        }
        at += files[i].size + tar_padding(files[i].size);
    }
    if (count != reader->found.size / sizeof *found) {
        return report_failure(reader, "%s is not in its manifest", found[count].name);
    }
    return reader->file.seconds == manifest->at / SECOND_US ||
           report_failure(reader, "the header of its manifest, at byte %" PRIu64 ", is damaged",
                          at);
}

static bool
read_manifest(struct reader *reader, struct manifest *manifest_out)
{
    const char *why;
    uint64_t at = reader->at;
    if (reader->file.size > ARCHIVE_MANIFEST_BYTES_MAX) {
        return report_failure(reader, "its manifest, at byte %" PRIu64 ", is too large", at);
    }
    if (!read_piece(reader, (size_t)reader->file.size)) {
        return false;
    }
    buf_append(&reader->text, reader->piece.data, reader->piece.size);
    if (!read_zeros(reader, tar_padding(reader->file.size)) ||
        !read_zeros(reader, (size_t)TAR_BLOCK * TAR_END_BLOCKS)) {
        return false;
    }
    uint8_t more;
    if (pread(reader->fd, &more, 1, (off_t)reader->at) != 0) {
        return report_failure(reader, "it has trailing data, starting at byte %" PRIu64,
                              reader->at);
    }
    if (!manifest_read(buf_bytes(&reader->text), manifest_out, &why)) {
        return report_failure(reader, "its manifest, at byte %" PRIu64 ", cannot be used: %s", at,
                              why);
    }
    if (!compare_files(reader, manifest_out) ||
        (reader->damaged_table[0] != '\0' &&
         !report_failure(reader, "%s " ARCHIVE_DAMAGED_TABLE, reader->damaged_table))) {
        manifest_free(manifest_out);
        return false;
    }
    return true;
}

static bool
read_all(struct reader *reader, struct manifest *manifest_out)
{
    int64_t seconds = -1;
    for (;;) {
        uint64_t at = reader->at;
        struct tar_file next;
        QO_ASSERT(at % TAR_BLOCK == 0);
        if (!read_piece(reader, TAR_BLOCK)) {
            return false;
        }
        if (!tar_read_head(reader->piece.data, &next) ||
            (seconds >= 0 && next.seconds != seconds)) {
            return report_failure(reader,
                                  at == 0 ? "it is not a backup, or damaged at its beginning"
                                          : "it is damaged between byte %" PRIu64 " and %" PRIu64,
                                  at, at + TAR_BLOCK - 1);
        }
        seconds = next.seconds;
        reader->file = next;
        if (strcmp(next.name, "manifest") == 0) {
            return read_manifest(reader, manifest_out);
        }
        if (!read_archived_file(reader) || !read_zeros(reader, tar_padding(next.size))) {
            return false;
        }
    }
}

bool
archive_read(const char *path, enum archive_pass pass, const struct archive_sink *sink,
             struct manifest *manifest_out, char *why_out)
{
    struct reader reader = {.path = path, .pass = pass, .sink = sink, .why = why_out};
    QO_PRE(sink == NULL || pass == ARCHIVE_READ);
    reader.fd = open(path, O_RDONLY | O_CLOEXEC);
    if (reader.fd < 0) {
        return report_failure(&reader, "it cannot be opened: %s", strerror(errno));
    }
    bool right = read_all(&reader, manifest_out);
    (void)close(reader.fd);
    buf_free(&reader.piece);
    buf_free(&reader.text);
    buf_free(&reader.found);
    table_check_free(&reader.check);
    return right;
}

/* -- The manifest alone ------------------------------------------------------------------------ */

bool
archive_find_manifest(struct bytes tail, struct bytes *text_out)
{
    for (size_t rest = TAR_BLOCK; rest <= tail.size; rest += TAR_BLOCK) {
        const uint8_t *head = tail.data + tail.size - rest;
        struct tar_file file;
        struct manifest manifest;
        const char *ignored;
        if (!tar_read_head(head, &file)) {
            continue;
        }
        *text_out = bytes_make(head + TAR_BLOCK, (size_t)file.size);
        bool is_intact =
            strcmp(file.name, "manifest") == 0 &&
            rest == file.size + tar_padding(file.size) + (size_t)TAR_BLOCK * (1 + TAR_END_BLOCKS) &&
            manifest_read(*text_out, &manifest, &ignored);
        if (is_intact) {
            manifest_free(&manifest);
        }
        return is_intact;
    }
    return false;
}

bool
archive_read_manifest(const char *path, struct manifest *manifest_out)
{
    char why[ARCHIVE_WHY_MAX];
    const char *ignored;
    struct stat found;
    struct reader reader = {.path = path, .why = why};
    reader.fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (reader.fd < 0) {
        return false;
    }
    bool is_read = fstat(reader.fd, &found) == 0 && found.st_size <= ARCHIVE_MANIFEST_BYTES_MAX &&
                   read_piece(&reader, (size_t)found.st_size) &&
                   manifest_read(buf_bytes(&reader.piece), manifest_out, &ignored);
    (void)close(reader.fd);
    buf_free(&reader.piece);
    return is_read;
}
