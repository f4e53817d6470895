/* See tzif.h. Thread: any that may block on disk. */
#include "zones/tzif.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "common/tzdata.h"
#include "decide/zone.h"

enum { FILE_SIZE_MAX = 64 * 1024, FIRST_LINE_MAX = 64, TYPE_SIZE = 6 };

/* The parts of a data block that define offsets. */
struct block {
    uint32_t count, leap_count, types_count;
    struct bytes times, indexes, types;
};

static uint32_t
next_be32(struct cursor *file)
{
    return __builtin_bswap32(cursor_le32(file));
}

static struct block
read_block(struct cursor *file, size_t time_size)
{
    struct block block;
    const struct bytes magic = cursor_bytes(file, 4);
    (void)cursor_bytes(file, 16); /* The version, and unused bytes. */
    const size_t utc_count = next_be32(file), standard_count = next_be32(file);
    block.leap_count = next_be32(file);
    block.count = next_be32(file);
    block.types_count = next_be32(file);
    const size_t characters = next_be32(file);
    block.times = cursor_bytes(file, block.count * time_size);
    block.indexes = cursor_bytes(file, block.count);
    block.types = cursor_bytes(file, (size_t)block.types_count * TYPE_SIZE);
    (void)cursor_bytes(file, characters + block.leap_count * (time_size + 4) + standard_count +
                                 utc_count);
    file->failed = file->failed || !bytes_equal(magic, bytes_text("TZif"));
    return block;
}

static bool
append_offset(struct buf *out, const struct block *block, uint8_t type)
{
    if (type >= block->types_count) {
        return false;
    }
    const uint8_t *offset = block->types.data + (size_t)type * TYPE_SIZE;
    buf_format(out, "%" PRId32, (int32_t)__builtin_bswap32(get_le32(offset)));
    return true;
}

static int64_t
time_at(const struct block *block, uint32_t index)
{
    return (int64_t)__builtin_bswap64(get_le64(block->times.data + index * sizeof(int64_t)));
}

static bool
append_rules(struct buf *out, struct bytes content)
{
    struct cursor file = cursor_of(content);
    (void)read_block(&file, sizeof(int32_t)); /* For readers of version 1. */
    const struct block block = read_block(&file, sizeof(int64_t));
    if (cursor_u8(&file) != '\n' || file.failed || file.at == file.end || file.end[-1] != '\n' ||
        block.leap_count > 0) {
        return false;
    }
    const struct bytes rule = bytes_make(file.at, (size_t)(file.end - file.at) - 1);
    buf_format(out, "%.*s ", BYTES_FORMAT(rule.size > 0 ? rule : bytes_text("-")));
    uint32_t next = 0;
    while (next < block.count && time_at(&block, next) < -ZONE_TIME_MAX) {
        next++; /* Some files begin with the Big Bang. */
    }
    bool valid = append_offset(out, &block, next > 0 ? block.indexes.data[next - 1] : 0);
    for (; valid && next < block.count; next++) {
        buf_format(out, " %" PRId64 "=", time_at(&block, next));
        valid = append_offset(out, &block, block.indexes.data[next]);
    }
    buf_put_u8(out, '\n');
    return valid;
}

/* Reads at most `size` bytes. Returns 0 or an errno. */
static int
read_start(struct bytes name, size_t size, struct buf *out)
{
    char path[TZDATA_PATH_SIZE];
    tzdata_path(name, path);
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return errno;
    }
    buf_reserve(out, size);
    out->size = fread(out->data, 1, size, file);
    const int error = ferror(file) != 0 ? errno : 0;
    (void)fclose(file);
    return error;
}

static void
append_release(struct buf *out)
{
    static const char prefix[] = "# version ";
    struct buf start = {0};
    (void)read_start(bytes_text("tzdata.zi"), FIRST_LINE_MAX, &start);
    buf_put_u8(&start, '\0');
    const char *line = (const char *)start.data;
    const char *release = strncmp(line, prefix, strlen(prefix)) == 0 ? line + strlen(prefix) : "";
    const size_t size = strspn(release, "0123456789abcdefghijklmnopqrstuvwxyz");
    buf_format(out, "%.*s ",
               BYTES_FORMAT(size > 0 ? bytes_make(release, size) : bytes_text("unknown")));
    buf_free(&start);
}

bool
tzif_reject(struct bytes name, char why[TZIF_WHY_SIZE])
{
    char path[TZDATA_PATH_SIZE];
    tzdata_path(name, path);
    (void)snprintf(why, TZIF_WHY_SIZE,
                   "%.130s is no zone file without leap seconds: install tzdata again", path);
    return false;
}

bool
tzif_append_line(struct bytes name, struct buf *out, char why[TZIF_WHY_SIZE])
{
    struct buf content = {0};
    const int error = read_start(name, FILE_SIZE_MAX, &content);
    bool valid = error == 0;
    if (error == ENOENT || error == ENOTDIR || error == EISDIR) {
        (void)snprintf(why, TZIF_WHY_SIZE,
                       "unknown zone `%.*s`: check its name, or install or upgrade tzdata on the "
                       "nodes and where quorderctl runs",
                       BYTES_FORMAT(name));
    } else if (!valid) {
        (void)snprintf(why, TZIF_WHY_SIZE, "cannot read the file of the zone `%.*s`: %s",
                       BYTES_FORMAT(name), strerror(error));
    } else {
        buf_format(out, "%.*s ", BYTES_FORMAT(name));
        append_release(out);
        valid = append_rules(out, buf_bytes(&content)) || tzif_reject(name, why);
    }
    buf_free(&content);
    return valid;
}
