/* See backup/journal.h. Thread: any. */
#include "backup/journal.h"

#include "apply/entry.h"
#include "common/assert.h"
#include "common/hash.h"
#include "common/limits.h"

enum { SIZE_AT = 16, CHECKSUM_AT = 20, HEAD_BYTES = 24, ENTRY_MAX = 2 * QO_ENTRY_BYTES_MAX };

static uint32_t
checksum(const uint8_t *head, size_t size)
{
    uint32_t crc = hash_crc32c(bytes_make(head, CHECKSUM_AT));
    return hash_crc32c_more(crc, bytes_make(head + HEAD_BYTES, size));
}

void
journal_put(struct buf *out, const struct journal_entry *entry)
{
    size_t at = out->size;
    QO_PRE(entry->index > 0 && entry->bytes.size <= ENTRY_MAX);
    buf_put_le64(out, entry->index);
    buf_put_le64(out, entry->term);
    buf_put_le32(out, (uint32_t)entry->bytes.size);
    buf_put_le32(out, 0);
    buf_append(out, entry->bytes.data, entry->bytes.size);
    put_le32(out->data + at + CHECKSUM_AT, checksum(out->data + at, entry->bytes.size));
}

uint32_t
journal_checksum(const struct journal_entry *entry)
{
    uint8_t position[16];
    put_le64(position, entry->index);
    put_le64(position + 8, entry->term);
    uint32_t crc = hash_crc32c(bytes_make(position, sizeof position));
    crc = hash_crc32c_more(crc, entry->bytes);
    return crc != 0 ? crc : 1;
}

int64_t
journal_time(const struct journal_entry *entry)
{
    struct entry_header header;
    struct cursor commands;
    return entry_open(entry->bytes, &header, &commands) ? header.time : 0;
}

enum journal_read
journal_next(struct cursor *cursor, struct journal_entry *entry_out)
{
    size_t left = (size_t)(cursor->end - cursor->at);
    if (left < HEAD_BYTES) {
        return JOURNAL_INCOMPLETE;
    }
    size_t size = get_le32(cursor->at + SIZE_AT);
    if (size > ENTRY_MAX) {
        return JOURNAL_DAMAGED;
    }
    if (left - HEAD_BYTES < size) {
        return JOURNAL_INCOMPLETE;
    }
    if (checksum(cursor->at, size) != get_le32(cursor->at + CHECKSUM_AT)) {
        return JOURNAL_DAMAGED;
    }
    *entry_out = (struct journal_entry){
        .index = get_le64(cursor->at),
        .term = get_le64(cursor->at + 8),
        .bytes = size == 0 ? BYTES_NONE : bytes_make(cursor->at + HEAD_BYTES, size),
    };
    cursor->at += HEAD_BYTES + size;
    QO_POST(cursor->at <= cursor->end);
    return JOURNAL_ENTRY;
}
