/* See common/arena.h. Thread: one at a time per arena. */
#include "common/arena.h"

#include <stdalign.h>

#include "common/assert.h"

/* Most arenas belong to one small request or result. A chunk of the full size would be slow for
 * them: malloc merges its free lists whenever 64 KiB are freed at once. */
enum { FIRST_CHUNK_SIZE = 2 * 1024, CHUNK_SIZE = 64 * 1024, ALIGNMENT = 8 };
/* A large arena gets larger chunks. Otherwise each allocation of about CHUNK_SIZE, such as a large
 * order, would leave the rest of a chunk unused, and so double the memory. */
enum { GROWTH_SHARE = 8, GROWN_CHUNK_SIZE_MAX = 1024 * 1024 };

struct arena_chunk {
    struct arena_chunk *next;
    size_t capacity;
    size_t before; /* The capacity of the earlier chunks when this one was allocated. */
    alignas(ALIGNMENT) uint8_t data[];
};

static size_t
usual_capacity(size_t before, size_t size)
{
    size_t grown = before / GROWTH_SHARE / ALIGNMENT * ALIGNMENT;
    if (before == 0 && size <= FIRST_CHUNK_SIZE) {
        return FIRST_CHUNK_SIZE;
    }
    return grown < CHUNK_SIZE             ? CHUNK_SIZE
           : grown < GROWN_CHUNK_SIZE_MAX ? grown
                                          : GROWN_CHUNK_SIZE_MAX;
}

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
        const struct arena_chunk *current = arena->current;
        size_t before = current == NULL ? 0 : current->before + current->capacity;
        size_t usual = usual_capacity(before, size);
        size_t capacity = size > usual ? size : usual;
        struct arena_chunk *chunk = mem_alloc(sizeof *chunk + capacity);
        chunk->capacity = capacity;
        chunk->before = before;
        chunk->next = *next == NULL ? NULL : (*next)->next;
        mem_free(*next);
        *next = chunk;
    }
    arena->current = *next;
    arena->at = arena->current->data;
    arena->left = arena->current->capacity;
    QO_POST(arena->left >= size && arena->left % ALIGNMENT == 0);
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
