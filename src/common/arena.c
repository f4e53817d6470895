/* See common/arena.h. Thread: one at a time per arena. */
#include "common/arena.h"

#include <stdalign.h>

#include "common/assert.h"

/* Most arenas belong to one small request or result. A chunk of the full size would be slow for
 * them: malloc merges its free lists whenever 64 KiB are freed at once. */
enum { FIRST_CHUNK_SIZE = 2 * 1024, CHUNK_SIZE = 64 * 1024, ALIGNMENT = 8 };

struct arena_chunk {
    struct arena_chunk *next;
    size_t capacity;
    alignas(ALIGNMENT) uint8_t data[];
};

/* Moves on to the next chunk. If that chunk is too small for `size`, a larger one replaces it. If
 * the small chunk were kept, the list could keep growing when an arena is reused for allocations of
 * varying sizes. */
void
arena_grow(struct arena *arena, size_t size)
{
    QO_PRE(size <= SIZE_MAX / 2);
    size = (size + ALIGNMENT - 1) & ~(size_t)(ALIGNMENT - 1);
    struct arena_chunk **next = arena->current == NULL ? &arena->first : &arena->current->next;
    if (*next == NULL || (*next)->capacity < size) {
        size_t usual =
            arena->first == NULL && size <= FIRST_CHUNK_SIZE ? FIRST_CHUNK_SIZE : CHUNK_SIZE;
        size_t capacity = size > usual ? size : usual;
        struct arena_chunk *chunk = mem_alloc(sizeof *chunk + capacity);
        chunk->capacity = capacity;
        chunk->next = *next == NULL ? NULL : (*next)->next;
        mem_free(*next);
        *next = chunk;
    }
    arena->current = *next;
    arena->at = arena->current->data;
    arena->left = arena->current->capacity;
    QO_POST(arena->left >= size);
}

void *
arena_zalloc(struct arena *arena, size_t size)
{
    return memset(arena_alloc(arena, size), 0, size);
}

struct bytes
arena_copy(struct arena *arena, struct bytes bytes)
{
    if (bytes.data == NULL) {
        return BYTES_NONE;
    }
    uint8_t *copy = arena_alloc(arena, bytes.size);
    if (bytes.size > 0) {
        memcpy(copy, bytes.data, bytes.size);
    }
    return bytes_make(copy, bytes.size);
}

void
arena_reset(struct arena *arena)
{
    arena->current = NULL;
    arena->at = NULL;
    arena->left = 0;
}

void
arena_free(struct arena *arena)
{
    for (struct arena_chunk *chunk = arena->first; chunk != NULL;) {
        struct arena_chunk *next = chunk->next;
        mem_free(chunk);
        chunk = next;
    }
    *arena = (struct arena){0};
}

size_t
arena_capacity(const struct arena *arena)
{
    size_t capacity = 0;
    for (const struct arena_chunk *chunk = arena->first; chunk != NULL; chunk = chunk->next) {
        capacity += chunk->capacity;
    }
    return capacity;
}
