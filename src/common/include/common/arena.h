/*
 * arena: an allocator for memory that is freed all at once, such as that used by one command.
 *
 * An arena grows by chunks. arena_reset() keeps the chunks, so an arena that is used repeatedly
 * soon stops allocating. The returned memory is valid until the reset. Thread: one at a time.
 */
#ifndef COMMON_ARENA_H
#define COMMON_ARENA_H

#include <stddef.h>

#include "common/bytes.h"

struct arena_chunk;

struct arena {
    struct arena_chunk *first, *current; /* NULL before the first use. */
    uint8_t *at;                         /* The free part of `current`, or NULL. */
    size_t left;                         /* The size of that part, a multiple of 8. */
};

/* The slow path of arena_alloc(): switches to a chunk that has room for `size` bytes. */
void arena_grow(struct arena *arena, size_t size);

/* Returns `size` bytes, aligned to 8. A zeroed `struct arena` is empty. */
static inline __attribute__((returns_nonnull)) void *
arena_alloc(struct arena *arena, size_t size)
{
    if (arena->at == NULL || arena->left < size) {
        arena_grow(arena, size);
    }
    uint8_t *memory = arena->at;
    size_t padded = (size + 7) & ~(size_t)7;
    arena->at += padded;
    arena->left -= padded;
    return memory;
}

void *arena_zalloc(struct arena *arena, size_t size) __attribute__((returns_nonnull));

/* Copies `bytes`. BYTES_NONE stays BYTES_NONE. */
struct bytes arena_copy(struct arena *arena, struct bytes bytes);

/* A position in an arena. It is valid until the arena is reset or rewound to an earlier mark. */
struct arena_mark {
    struct arena_chunk *current;
    uint8_t *at;
    size_t left;
};

static inline struct arena_mark
arena_mark(const struct arena *arena)
{
    return (struct arena_mark){arena->current, arena->at, arena->left};
}

/* Releases everything that was allocated after the mark. Keeps the chunks for the next use. */
static inline void
arena_rewind(struct arena *arena, struct arena_mark mark)
{
    arena->current = mark.current;
    arena->at = mark.at;
    arena->left = mark.left;
}

void arena_reset(struct arena *arena);            /* Keeps the chunks for the next use. */
void arena_free(struct arena *arena);             /* Frees the chunks. */
size_t arena_capacity(const struct arena *arena); /* Size of all chunks. */

#endif
