/*
 * markers: random strings that stand for personal data, and a search for them in files. Include
 * support/test.h first.
 *
 * RocksDB compresses its files, and omits the bytes that a key shares with the previous one. Random
 * letters stay unchanged, except at the start of a marker. So the search looks for its middle.
 */
#ifndef STORE_TEST_MARKERS_H
#define STORE_TEST_MARKERS_H

#include <fts.h>
#include <stdio.h>
#include <string.h>

#include "common/bytes.h"
#include "support/seed.h"

enum { MARKER_SIZE = 16, MARKER_MIDDLE = 5, MARKERS_MAX = 1 << 14, MARKER_SLOT_BITS = 17 };

enum marker_state {
    MARKER_KEPT,    /* The store may still return it. */
    MARKER_ERASED,  /* It is erased, but may still be in files. */
    MARKER_COVERED, /* The cleaning in progress must delete it from the files. */
    MARKER_GONE,    /* No file may ever contain it again. */
};

struct marker {
    char text[MARKER_SIZE + 1];
    const char *field; /* The place where it was written, for messages. */
    uint32_t order;
    uint64_t last_seq; /* The last event that may contain it, or 0 while its order has it. */
    enum marker_state state;
    bool found; /* By the last search. */
};

struct markers {
    uint32_t count;
    struct marker list[MARKERS_MAX];
    struct marker *slots[1 << MARKER_SLOT_BITS]; /* By their middle, with linear probing. */
};

/* Returns the slot of the marker with these eight bytes in its middle, or an empty slot. */
static inline struct marker **
marker_slot(struct markers *markers, const void *middle)
{
    uint64_t at = (get_le64(middle) * UINT64_C(0x9e3779b97f4a7c15)) >> (64 - MARKER_SLOT_BITS);
    while (markers->slots[at] != NULL &&
           memcmp(markers->slots[at]->text + MARKER_MIDDLE, middle, 8) != 0) {
        at = (at + 1) % (1 << MARKER_SLOT_BITS);
    }
    return &markers->slots[at];
}

/* Writes MARKER_SIZE random letters and a NUL. */
static inline void
random_letters(uint64_t *seed, char *out)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    for (size_t i = 0; i < MARKER_SIZE; i++) {
        out[i] = letters[seed_below(seed, sizeof letters - 1)];
    }
    out[MARKER_SIZE] = '\0';
}

/* Adds a marker. If `lower` is set, it has no capital letters, so a loose index keeps it as it is.
 */
static inline struct marker *
marker_add_cased(struct markers *markers, uint64_t *seed, uint32_t order, const char *field,
                 bool lower)
{
    assert_true(markers->count < MARKERS_MAX);
    struct marker *marker = &markers->list[markers->count++];
    *marker = (struct marker){.field = field, .order = order};
    random_letters(seed, marker->text);
    for (size_t i = 0; lower && i < MARKER_SIZE; i++) {
        marker->text[i] |= 'a' - 'A';
    }
    *marker_slot(markers, marker->text + MARKER_MIDDLE) = marker;
    return marker;
}

static inline struct marker *
marker_add(struct markers *markers, uint64_t *seed, uint32_t order, const char *field)
{
    return marker_add_cased(markers, seed, order, field, false);
}

static inline void
markers_advance(struct markers *markers, enum marker_state from, enum marker_state to)
{
    for (uint32_t i = 0; i < markers->count; i++) {
        markers->list[i].state = markers->list[i].state == from ? to : markers->list[i].state;
    }
}

static inline void
search_file(struct markers *markers, const char *path, struct buf *content)
{
    uint8_t part[4096];
    FILE *file = fopen(path, "rbe");
    if (file == NULL) {
        return; /* RocksDB has deleted it meanwhile. */
    }
    buf_clear(content);
    for (size_t size = sizeof part; size == sizeof part;) {
        size = fread(part, 1, sizeof part, file);
        buf_append(content, part, size);
    }
    assert_int_equal(fclose(file), 0);
    for (size_t at = 0, letters = 0; at < content->size; at++) {
        letters = content->data[at] >= 'A' && content->data[at] <= 'z' ? letters + 1 : 0;
        struct marker *marker = letters < 8 ? NULL : *marker_slot(markers, content->data + at - 7);
        if (marker != NULL && marker->state == MARKER_GONE) {
            fail_msg("%s has the erased %s %s of order %u", path, marker->field, marker->text,
                     marker->order);
        }
        if (marker != NULL) {
            marker->found = true;
        }
    }
}

/* Fails if a file below `directory` has a marker that is gone. Sets `found` of all markers. */
static inline void
markers_search(struct markers *markers, char *directory)
{
    char *roots[] = {directory, NULL};
    struct buf content = {0};
    for (uint32_t i = 0; i < markers->count; i++) {
        markers->list[i].found = false;
    }
    FTS *tree = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    assert_non_null(tree);
    for (FTSENT *file = fts_read(tree); file != NULL; file = fts_read(tree)) {
        if (file->fts_info == FTS_F) {
            search_file(markers, file->fts_path, &content);
        }
    }
    assert_int_equal(fts_close(tree), 0);
    buf_free(&content);
}

#endif
