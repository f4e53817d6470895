/*
 * See store/table_check.h. Thread: as described there.
 *
 * This is RocksDB's table format 5 with the options of pin_formats() (rocks_options.c):
 *
 *   block   contents, compression:u8, checksum:le32
 *   footer  kind of checksum:u8, the handles of the metaindex and the index (padded to 40 bytes),
 *           version:le32, magic:le64
 *   handle  offset:varint, size of the contents:varint
 *
 * The metaindex has the handles of the filter, the properties and the range deletions. The index
 * has those of the data blocks. A partitioned index or filter has one more level of handles.
 */
#include "store/table_check.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <lz4.h>

#include "common/hash.h"
#include "varint.h"

enum { TRAILER_BYTES = 5, FOOTER_BYTES = 53, FOOTER_VERSION_AT = 41, FOOTER_MAGIC_AT = 45 };
enum { FORMAT_VERSION = 5, CHECKSUM_XXH3 = 4, COMPRESSION_NONE = 0, COMPRESSION_LZ4 = 4 };
enum { DIRECT_ALIGNMENT = 4096 };
#define TABLE_MAGIC UINT64_C(0x88e241b785f4cff7)
#define COMPRESSION_FACTOR UINT32_C(0x6b9083d9) /* Adds that byte to the checksum. */
#define PARTITIONED_FILTER "partitionedfilter."

struct handle {
    uint64_t offset, size;
};

struct table_reader {
    struct table_check *check;
    struct table_file file;
    enum table_verdict verdict;
};

uint64_t
table_number(const char *name)
{
    char *end;
    const char *slash = strrchr(name, '/');
    uint64_t number = strtoull(slash != NULL ? slash + 1 : name, &end, 10);
    return strcmp(end, ".sst") == 0 ? number : 0;
}

/* -- Blocks ------------------------------------------------------------------------------------ */

/* Returns `holds`. If it is false, the table is damaged. */
static bool
require(struct table_reader *reader, bool holds)
{
    reader->verdict = holds ? reader->verdict : TABLE_DAMAGED;
    return holds;
}

/* Returns the bytes, which are valid until the next call, or NULL. */
static const uint8_t *
read_table_bytes(struct table_reader *reader, uint64_t offset, uint64_t size)
{
    const uint64_t from = reader->file.start + offset, skipped = from % DIRECT_ALIGNMENT;
    const size_t needed = skipped + size, padded = needed + -needed % DIRECT_ALIGNMENT;
    uint8_t *memory = buf_reserve(&reader->check->memory, padded + DIRECT_ALIGNMENT);
    memory += -(uintptr_t)memory % DIRECT_ALIGNMENT;
    for (size_t done = 0; done < needed;) {
        ssize_t more =
            pread(reader->file.fd, memory + done, padded - done, (off_t)(from - skipped + done));
        /* File systems report their own checksum errors with several other codes. */
        if (more < 0 && (errno == EINTR || errno == EINVAL || errno == ENOMEM)) {
            reader->verdict = TABLE_UNREAD;
            return NULL;
        }
        if (!require(reader, more > 0)) {
            return NULL;
        }
        done += (size_t)more;
    }
    return memory + skipped;
}

static uint64_t
block_end(struct handle block)
{
    return block.offset + block.size + TRAILER_BYTES;
}

static bool
ends_by(struct handle block, uint64_t end)
{
    return block.offset <= end && block.size <= end && block_end(block) <= end;
}

static bool
has_checksum(const uint8_t *contents, uint64_t size)
{
    uint32_t sum = (uint32_t)hash_xxh3(bytes_make(contents, size));
    return (sum ^ (contents[size] * COMPRESSION_FACTOR)) == get_le32(contents + size + 1);
}

/* Checks a block, and writes its uncompressed contents to `out`. */
static bool
read_block(struct table_reader *reader, struct handle block, struct buf *out)
{
    const uint8_t *stored = read_table_bytes(reader, block.offset, block.size + TRAILER_BYTES);
    if (stored == NULL || !require(reader, has_checksum(stored, block.size))) {
        return false;
    }
    if (stored[block.size] == COMPRESSION_NONE) {
        buf_append(out, stored, block.size);
        return true;
    }
    struct cursor cursor = cursor_of(bytes_make(stored, block.size));
    uint64_t size = varint_read(&cursor);
    if (!require(reader, stored[block.size] == COMPRESSION_LZ4 && size <= LZ4_MAX_INPUT_SIZE)) {
        return false;
    }
    int made = LZ4_decompress_safe((const char *)cursor.at, (char *)buf_reserve(out, size),
                                   (int)(cursor.end - cursor.at), (int)size);
    out->size = size;
    return require(reader, made == (int)size);
}

/* -- The list of blocks ------------------------------------------------------------------------ */

static struct handle
read_handle(struct cursor *cursor)
{
    uint64_t offset = varint_read(cursor);
    return (struct handle){offset, varint_read(cursor)};
}

/* Returns the entries of a block. After them come the offsets of its restart points, and their
 * number. */
static struct cursor
entries_of(const struct buf *block)
{
    uint64_t restarts = block->size >= 4 ? get_le32(block->data + block->size - 4) : 0;
    uint64_t tail = 4 * restarts + 4;
    return tail <= block->size ? cursor_of(bytes_make(block->data, block->size - tail))
                               : (struct cursor){.failed = true};
}

/* Checks a block of handles, and adds them to the list. Each entry is a restart point, so it has
 * its whole key and its whole handle. `filter_out` is NULL except for the metaindex, and receives
 * the index of a partitioned filter. */
static bool
list_blocks(struct table_reader *reader, struct handle block, struct handle *filter_out)
{
    const size_t prefix = strlen(PARTITIONED_FILTER);
    struct buf contents = {0};
    bool is_read = read_block(reader, block, &contents);
    struct cursor entries = entries_of(&contents);
    while (is_read && !cursor_done(&entries)) {
        uint64_t shared_size = varint_read(&entries), key_size = varint_read(&entries);
        if (filter_out != NULL) {
            (void)varint_read(&entries); /* The size of the handle. */
        }
        const struct bytes key = cursor_bytes(&entries, key_size);
        const struct handle below = read_handle(&entries);
        is_read =
            require(reader, !entries.failed && shared_size == 0 && ends_by(below, block.offset));
        buf_append(&reader->check->blocks, &below, sizeof below);
        if (filter_out != NULL && key.size >= prefix &&
            memcmp(key.data, PARTITIONED_FILTER, prefix) == 0) {
            *filter_out = below;
        }
    }
    buf_free(&contents);
    return is_read;
}

static bool
list_data_blocks(struct table_reader *reader, struct handle index)
{
    const struct buf *blocks = &reader->check->blocks;
    const size_t begin = blocks->size;
    bool is_listed = list_blocks(reader, index, NULL);
    for (size_t at = begin, end = blocks->size; is_listed && at < end; at += sizeof index) {
        struct handle partition;
        memcpy(&partition, blocks->data + at, sizeof partition);
        if (partition.offset == 0) {
            break; /* The index has no partitions, because data blocks begin the file. */
        }
        is_listed = list_blocks(reader, partition, NULL);
    }
    return is_listed;
}

static int
compare_handles(const void *left, const void *right)
{
    const struct handle *a = left, *b = right;
    return (a->offset > b->offset) - (a->offset < b->offset);
}

static bool
list_table(struct table_reader *reader)
{
    struct buf *blocks = &reader->check->blocks;
    const uint64_t footer_at = reader->file.size - FOOTER_BYTES;
    const uint8_t *footer = require(reader, reader->file.size >= FOOTER_BYTES)
                                ? read_table_bytes(reader, footer_at, FOOTER_BYTES)
                                : NULL;
    buf_clear(blocks);
    if (footer == NULL || !require(reader, get_le64(footer + FOOTER_MAGIC_AT) == TABLE_MAGIC)) {
        return false;
    }
    uint32_t version = get_le32(footer + FOOTER_VERSION_AT);
    if (version == FORMAT_VERSION + 1) {
        return true; /* Unchecked. Early releases wrote it if they were built with RocksDB 9. */
    }
    struct cursor handles = cursor_of(bytes_make(footer + 1, FOOTER_VERSION_AT - 1));
    const struct handle metaindex = read_handle(&handles), index = read_handle(&handles);
    struct handle filter = {0};
    /* The footer has no checksum, so a wrong handle must not cause a huge read. */
    bool is_listed =
        require(reader, version == FORMAT_VERSION && footer[0] == CHECKSUM_XXH3 &&
                            ends_by(metaindex, footer_at) && block_end(metaindex) == footer_at &&
                            ends_by(index, metaindex.offset)) &&
        list_blocks(reader, metaindex, &filter) &&
        (filter.size == 0 || list_blocks(reader, filter, NULL)) && list_data_blocks(reader, index);
    if (is_listed && blocks->size > 0) {
        qsort(blocks->data, blocks->size / sizeof index, sizeof index, compare_handles);
    }
    return is_listed;
}

/* -- Interface --------------------------------------------------------------------------------- */

/* Returns the position of the first block that begins at or after `offset`. */
static size_t
find_block(const struct handle *blocks, size_t count, uint64_t offset)
{
    size_t low = 0;
    while (low < count) {
        size_t middle = low + (count - low) / 2;
        if (blocks[middle].offset < offset) {
            low = middle + 1;
        } else {
            count = middle;
        }
    }
    return low;
}

enum table_verdict
table_check_part(struct table_check *check, uint64_t number, struct table_file file,
                 uint64_t offset, uint64_t size)
{
    struct table_reader reader = {.check = check, .file = file};
    if (check->number != number) {
        check->number = list_table(&reader) ? number : 0;
    }
    const struct handle *blocks = (const struct handle *)(const void *)check->blocks.data;
    const size_t count = check->number != 0 ? check->blocks.size / sizeof *blocks : 0;
    const size_t first = find_block(blocks, count, offset);
    const size_t end = find_block(blocks, count, offset + size);
    if (first == end) {
        return reader.verdict;
    }
    const uint64_t from = blocks[first].offset, until = block_end(blocks[end - 1]);
    const uint8_t *stored = read_table_bytes(&reader, from, until - from);
    for (size_t i = first; i < end && reader.verdict == TABLE_INTACT; i++) {
        (void)require(&reader, block_end(blocks[i]) <= until &&
                                   has_checksum(stored + blocks[i].offset - from, blocks[i].size));
    }
    return reader.verdict;
}

void
table_check_free(struct table_check *check)
{
    buf_free(&check->blocks);
    buf_free(&check->memory);
    check->number = 0;
}
