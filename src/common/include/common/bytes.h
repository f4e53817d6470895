/*
 * bytes: slices of memory, and buffers that grow.
 *
 * A `struct bytes` points to memory that it does not own. A `struct buf` owns its memory. If there
 * is no memory, the process ends (FATAL_MEMORY): a member that skipped a log entry for lack of
 * memory would have a different state than the other members. Thread: any, one at a time per
 * buffer.
 */
#ifndef COMMON_BYTES_H
#define COMMON_BYTES_H

#include <endian.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct bytes {
    const uint8_t *data; /* NULL only if absent; an empty string has a pointer and size 0. */
    size_t size;
};

static inline struct bytes
bytes_make(const void *data, size_t size)
{
    return (struct bytes){data, size};
}

/* Returns the bytes of a C string, without the NUL. */
static inline struct bytes
bytes_text(const char *text)
{
    return (struct bytes){(const uint8_t *)text, strlen(text)};
}

#define BYTES_NONE ((struct bytes){NULL, 0})

static inline bool
bytes_equal(struct bytes a, struct bytes b)
{
    return a.size == b.size && (a.size == 0 || memcmp(a.data, b.data, a.size) == 0);
}

/* Like memcmp(); a prefix sorts first. */
int bytes_compare(struct bytes a, struct bytes b);
/* The same for qsort() and bsearch() of items that are, or begin with, a `struct bytes`. */
int bytes_compare_items(const void *a, const void *b);

/* Usage: printf("%.*s", BYTES_FORMAT(b)) */
#define BYTES_FORMAT(b) (int)(b).size, (const char *)(b).data

struct buf {
    uint8_t *data;
    size_t size, capacity;
};

/* All memory of the project comes from these functions. They never return NULL. */
void *mem_alloc(size_t size) __attribute__((returns_nonnull, malloc));
void *mem_zalloc(size_t size) __attribute__((returns_nonnull, malloc));
void *mem_realloc(void *memory, size_t size) __attribute__((returns_nonnull));
void mem_free(void *memory);

/* The slow path of buf_reserve(). */
void buf_grow(struct buf *buf, size_t more);

/* Makes room for `more` bytes after the content, and returns a pointer to them. */
static inline uint8_t *
buf_reserve(struct buf *buf, size_t more)
{
    if (buf->data == NULL || buf->capacity - buf->size < more) {
        buf_grow(buf, more);
    }
    return buf->data + buf->size;
}

static inline void
buf_append(struct buf *buf, const void *data, size_t size)
{
    uint8_t *at = buf_reserve(buf, size);
    if (size > 0) {
        memcpy(at, data, size);
    }
    buf->size += size;
}

void buf_clear(struct buf *buf); /* Empties it and keeps its memory. */
void buf_free(struct buf *buf);
/* Appends like printf(). A NUL follows, which the size does not count. No argument may point into
 * `out`. */
void buf_format(struct buf *out, const char *format, ...) __attribute__((format(printf, 2, 3)));

static inline struct bytes
buf_bytes(const struct buf *buf)
{
    return (struct bytes){buf->data, buf->size};
}

/* Quorder encodes numbers as little-endian, except in the keys of the store: there they are
 * big-endian, so that the keys sort by number. */
static inline void
buf_put_u8(struct buf *buf, uint8_t value)
{
    *buf_reserve(buf, 1) = value;
    buf->size += 1;
}

#define BYTES_ORDER(bits)                                                                          \
    static inline void put_le##bits(uint8_t *at, uint##bits##_t value)                             \
    {                                                                                              \
        value = htole##bits(value);                                                                \
        memcpy(at, &value, sizeof value);                                                          \
    }                                                                                              \
    static inline uint##bits##_t get_le##bits(const uint8_t *at)                                   \
    {                                                                                              \
        uint##bits##_t value;                                                                      \
        memcpy(&value, at, sizeof value);                                                          \
        return le##bits##toh(value);                                                               \
    }                                                                                              \
    static inline void put_be##bits(uint8_t *at, uint##bits##_t value)                             \
    {                                                                                              \
        value = htobe##bits(value);                                                                \
        memcpy(at, &value, sizeof value);                                                          \
    }                                                                                              \
    static inline uint##bits##_t get_be##bits(const uint8_t *at)                                   \
    {                                                                                              \
        uint##bits##_t value;                                                                      \
        memcpy(&value, at, sizeof value);                                                          \
        return be##bits##toh(value);                                                               \
    }                                                                                              \
    static inline void buf_put_le##bits(struct buf *buf, uint##bits##_t value)                     \
    {                                                                                              \
        put_le##bits(buf_reserve(buf, sizeof value), value);                                       \
        buf->size += sizeof value;                                                                 \
    }
BYTES_ORDER(16)
BYTES_ORDER(32)
BYTES_ORDER(64)
#undef BYTES_ORDER

/* A position in encoded data. If too few bytes are left, the functions that read set `failed` and
 * return 0, NULL or BYTES_NONE. So a decoder needs only one check, after its last read. */
struct cursor {
    const uint8_t *at, *end;
    bool failed;
};

static inline struct cursor
cursor_of(struct bytes bytes)
{
    return (struct cursor){bytes.data, bytes.data == NULL ? NULL : bytes.data + bytes.size, false};
}

/* Returns the next `size` bytes and moves past them. Returns NULL if fewer are left. */
static inline const uint8_t *
cursor_take(struct cursor *cursor, size_t size)
{
    if (cursor->failed || size > (size_t)(cursor->end - cursor->at)) {
        cursor->failed = true;
        return NULL;
    }
    const uint8_t *at = cursor->at;
    cursor->at += size;
    return at;
}

static inline uint8_t
cursor_u8(struct cursor *cursor)
{
    const uint8_t *at = cursor_take(cursor, 1);
    return at == NULL ? 0 : *at;
}

static inline uint16_t
cursor_le16(struct cursor *cursor)
{
    const uint8_t *at = cursor_take(cursor, 2);
    return at == NULL ? 0 : get_le16(at);
}

static inline uint32_t
cursor_le32(struct cursor *cursor)
{
    const uint8_t *at = cursor_take(cursor, 4);
    return at == NULL ? 0 : get_le32(at);
}

static inline uint64_t
cursor_le64(struct cursor *cursor)
{
    const uint8_t *at = cursor_take(cursor, 8);
    return at == NULL ? 0 : get_le64(at);
}

static inline struct bytes
cursor_bytes(struct cursor *cursor, size_t size)
{
    const uint8_t *at = cursor_take(cursor, size);
    return at == NULL ? BYTES_NONE : bytes_make(at, size);
}

/* Each of these reads a length of 8, 16 or 32 bits, and then returns that many bytes. */
struct bytes cursor_bytes8(struct cursor *cursor);
struct bytes cursor_bytes16(struct cursor *cursor);
struct bytes cursor_bytes32(struct cursor *cursor);
/* Returns whether the cursor is at the end of the data and no read has failed. */
bool cursor_done(const struct cursor *cursor);

/* Each of these appends a length and then the bytes, in the format that cursor_bytes8(), 16 or 32
 * reads. The size must fit into the length field (asserted). */
void buf_put_bytes8(struct buf *buf, struct bytes bytes);
void buf_put_bytes16(struct buf *buf, struct bytes bytes);
void buf_put_bytes32(struct buf *buf, struct bytes bytes);

#endif
