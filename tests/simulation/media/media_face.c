/* Performs random operations on a database. media_test.c uses them to compare RocksDB with its
 * simulation. See media_face.h. Thread: the test's. */
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/hash.h"
#include "media/media_face.h"
#include "rocks/directories.h"
#include "rocks/rocks.h"
#include "support/seed.h"

#ifndef FACE
#define FACE rocks_face
#endif

enum {
    SHARDS = 4,
    ORDERS = 40,
    INDEX_LETTERS = 4, /* Number of different letters in keys of `index`. Keys have one to four
                          letters, so some are prefixes of others. */
    ROWS_MAX = 12,     /* The most rows in one write. */
    WRITES_AT_ONCE = 5,
    SNAPSHOTS = 3,
    WALKS = 3,
    NAMES = 3, /* The number of different names for checkpoints. */
    MEMTABLE_BYTES = 64 * 1024,
    PATH_SIZE = 320,
};

struct face {
    struct rocks *rocks;
    char directory[PATH_SIZE];
    uint64_t seed, written, checkpointed;
    const struct rocks_snapshot *snapshots[SNAPSHOTS];
    struct rocks_walk *walks[WALKS];
    bool stand[WALKS];
    struct batch batch;
};

/* -- Writes ------------------------------------------------------------------------------------ */

static struct key
some_order(uint64_t *prng)
{
    char id[16];
    (void)snprintf(id, sizeof id, "order-%u", (unsigned)seed_below(prng, ORDERS));
    return key_order(hash_shard(bytes_text(id), SHARDS), bytes_text(id));
}

static struct key
some_index(uint64_t *prng)
{
    struct key key = {.size = 1 + (uint32_t)seed_below(prng, 4)};
    for (uint32_t i = 0; i < key.size; i++) {
        key.bytes[i] = (uint8_t)('a' + seed_below(prng, INDEX_LETTERS));
    }
    return key;
}

static struct key
some_event(uint64_t *prng, uint64_t written)
{
    return key_event(seed_below(prng, written + 3));
}

static struct bytes
some_value(uint64_t *prng)
{
    static uint8_t value[4096];
    uint64_t size = seed_below(prng, seed_below(prng, 20) == 0 ? sizeof value : 200);
    memset(value, (int)seed_below(prng, 256), size);
    return bytes_make(value, size);
}

static void
add_row(struct batch *batch, uint64_t *prng, uint64_t written)
{
    struct key key = some_order(prng), index = some_index(prng);
    struct key event = key_event(written);
    struct bytes value = some_value(prng);
    switch (seed_below(prng, 12)) {
    case 0:
        batch_delete(batch, FAMILY_ORDERS, &key);
        break;
    case 1:
    case 2:
    case 3:
        batch_delete(batch, FAMILY_INDEX, &index);
        break;
    case 4:
    case 5:
        batch_put(batch, FAMILY_EVENTS, &event, value);
        break;
    case 6:
    case 7:
    case 8:
        batch_put(batch, FAMILY_ORDERS, &key, value);
        break;
    default:
        batch_put(batch, FAMILY_INDEX, &index, value);
        break;
    }
}

static void
face_write(struct face *face)
{
    uint64_t written = face->written + 1, prng = face->seed ^ written * UINT64_C(0x1000193);
    struct key applied = key_meta(META_APPLIED);
    uint8_t count[8];
    for (uint64_t rows = seed_below(&prng, ROWS_MAX); rows > 0; rows--) {
        add_row(&face->batch, &prng, written);
    }
    put_le64(count, written);
    batch_put(&face->batch, FAMILY_META, &applied, bytes_make(count, sizeof count));
    batch_sort(&face->batch);
    rocks_write(face->rocks, &face->batch);
    assert_int_equal(batch_count(&face->batch), 0);
    face->written = written;
}

/* -- Reading ----------------------------------------------------------------------------------- */

static void
show_value(struct buf *out, bool found, struct bytes value)
{
    buf_put_u8(out, found);
    buf_put_bytes32(out, found ? value : BYTES_NONE);
}

static void
show_row(struct buf *out, const struct rocks_walk *walk, bool stands)
{
    buf_put_u8(out, stands);
    if (stands) {
        struct rocks_row row = rocks_row(walk);
        buf_put_bytes32(out, row.key);
        buf_put_bytes32(out, row.value);
    }
}

static void
show_get(struct rocks *rocks, const struct rocks_snapshot *snapshot, enum family family,
         struct key key, struct buf *out)
{
    struct buf value = {0};
    bool found = rocks_get(rocks, snapshot, family, &key, &value);
    show_value(out, found, buf_bytes(&value));
    buf_free(&value);
}

/* Appends to `out` all rows as of `snapshot`, or the current rows if `snapshot` is NULL. */
static void
show_all(struct rocks *rocks, const struct rocks_snapshot *snapshot, struct buf *out)
{
    static const enum family walked[] = {FAMILY_META, FAMILY_EVENTS, FAMILY_INDEX};
    for (size_t i = 0; i < sizeof walked / sizeof walked[0]; i++) {
        const struct rocks_range range = {.family = walked[i], .snapshot = snapshot};
        struct rocks_walk *walk = rocks_walk(rocks, &range);
        struct key first = {.size = 0};
        bool stands = rocks_seek(walk, &first);
        for (; stands; stands = rocks_next(walk)) {
            show_row(out, walk, true);
        }
        rocks_walk_end(walk);
    }
    for (uint32_t i = 0; i < ORDERS; i++) {
        char id[16];
        (void)snprintf(id, sizeof id, "order-%u", i);
        struct key key = key_order(hash_shard(bytes_text(id), SHARDS), bytes_text(id));
        show_get(rocks, snapshot, FAMILY_ORDERS, key, out);
    }
}

static void
face_show(struct face *face, struct buf *out)
{
    show_all(face->rocks, NULL, out);
}

static void
show_some(struct face *face, uint64_t *prng, struct buf *out)
{
    struct key keys[ROCKS_GET_ORDERS_MAX];
    struct bytes values[ROCKS_GET_ORDERS_MAX];
    struct arena arena = {0};
    uint32_t count = 1 + (uint32_t)seed_below(prng, ROCKS_GET_ORDERS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        keys[i] = some_order(prng);
    }
    rocks_get_orders(face->rocks, keys, count, &arena, values);
    for (uint32_t i = 0; i < count; i++) {
        show_value(out, values[i].data != NULL, values[i]);
    }
    arena_free(&arena);
    show_get(face->rocks, NULL, FAMILY_INDEX, some_index(prng), out);
    show_get(face->rocks, NULL, FAMILY_EVENTS, some_event(prng, face->written), out);
}

static void
end_walk(struct face *face, uint64_t number)
{
    if (face->walks[number] != NULL) {
        rocks_walk_end(face->walks[number]);
        face->walks[number] = NULL;
        face->stand[number] = false;
    }
}

/* Takes a snapshot, or reads an existing one, which may be many writes old. Sometimes releases the
 * snapshot afterwards. */
static void
act_on_snapshot(struct face *face, uint64_t *prng, struct buf *out)
{
    const struct rocks_snapshot **snapshot = &face->snapshots[seed_below(prng, SNAPSHOTS)];
    if (*snapshot == NULL) {
        *snapshot = rocks_snapshot(face->rocks);
    } else {
        show_all(face->rocks, *snapshot, out);
        if (seed_below(prng, 3) == 0) {
            for (uint32_t i = 0; i < WALKS; i++) {
                end_walk(face, i);
            }
            rocks_snapshot_end(face->rocks, *snapshot);
            *snapshot = NULL;
        }
    }
}

/* Begins a walk (an iterator), or continues an existing one, which may be many writes old.
 * Sometimes ends the walk afterwards. */
static void
act_on_walk(struct face *face, uint64_t *prng, struct buf *out)
{
    uint64_t number = seed_below(prng, WALKS);
    struct rocks_walk **walk = &face->walks[number];
    bool *stands = &face->stand[number];
    if (*walk == NULL) {
        struct key begin = some_index(prng), end = some_index(prng);
        bool is_sorted =
            bytes_compare(bytes_make(begin.bytes, begin.size), bytes_make(end.bytes, end.size)) < 0;
        const struct rocks_range range = {
            .family = FAMILY_INDEX,
            .begin = is_sorted ? &begin : NULL,
            .end = seed_below(prng, 2) == 0 ? &end : NULL,
            .snapshot = seed_below(prng, 2) == 0 ? face->snapshots[0] : NULL,
            .passing = seed_below(prng, 2) == 0,
        };
        *walk = rocks_walk(face->rocks, &range);
    }
    for (uint64_t steps = 1 + seed_below(prng, 20); steps > 0; steps--) {
        struct key key = some_index(prng);
        uint64_t way = *stands ? seed_below(prng, 8) : seed_below(prng, 2);
        *stands = way == 0   ? rocks_seek(*walk, &key)
                  : way == 1 ? rocks_seek_back(*walk, &key)
                  : way <= 3 ? rocks_previous(*walk)
                             : rocks_next(*walk);
        show_row(out, *walk, *stands);
    }
    if (seed_below(prng, 3) == 0) {
        end_walk(face, number);
    }
}

/* -- Checkpoints ------------------------------------------------------------------------------- */

static void
path_of(const struct face *face, const char *name, char path[2 * PATH_SIZE])
{
    (void)snprintf(path, (size_t)2 * PATH_SIZE, "%s/checkpoints%s%s", face->directory,
                   name[0] == '\0' ? "" : "/", name);
}

static void
note_name(void *context, const char *name)
{
    bool *there = context;
    assert_true(name[0] >= '0' && name[0] < '0' + NAMES && name[1] == '\0');
    there[name[0] - '0'] = true;
}

/* Makes a checkpoint, tries to rename it to a random name, which may be taken already, and reads a
 * random checkpoint. */
static void
act_on_checkpoint(struct face *face, uint64_t *prng, struct buf *out)
{
    char made[2 * PATH_SIZE], path[2 * PATH_SIZE], directory[2 * PATH_SIZE];
    bool there[NAMES] = {false};
    char name[2] = {(char)('0' + seed_below(prng, NAMES)), '\0'};
    path_of(face, "new", made);
    path_of(face, name, path);
    path_of(face, "", directory);
    rocks_checkpoint(face->rocks, made);
    face->checkpointed = face->written;
    bool renamed = directory_rename(made, path);
    buf_put_u8(out, renamed);
    if (!renamed) {
        directory_remove(seed_below(prng, 2) == 0 ? path : made);
        directory_remove(made);
    }
    directory_names(directory, note_name, there);
    buf_append(out, there, sizeof there);
    name[0] = (char)('0' + seed_below(prng, NAMES));
    if (there[name[0] - '0']) {
        path_of(face, name, path);
        struct rocks *rocks =
            rocks_open(path, &(struct rocks_options){.shards = SHARDS, .read_only = true});
        show_all(rocks, NULL, out);
        rocks_close(rocks);
    }
}

/* -- One operation ----------------------------------------------------------------------------- */

static void
face_act(struct face *face, uint64_t seed, struct buf *out)
{
    uint64_t prng = seed;
    switch (seed_below(&prng, 12)) {
    case 0:
    case 1:
        show_some(face, &prng, out);
        break;
    case 2:
    case 3:
        act_on_snapshot(face, &prng, out);
        break;
    case 4:
    case 5:
    case 6:
        act_on_walk(face, &prng, out);
        break;
    case 7:
        if (seed_below(&prng, 6) == 0) { /* Rarely, because it is slow on a real disk. */
            act_on_checkpoint(face, &prng, out);
        }
        break;
    default:
        for (uint64_t writes = 1 + seed_below(&prng, WRITES_AT_ONCE); writes > 0; writes--) {
            face_write(face);
        }
        break;
    }
}

static struct face *
face_open(const char *directory, uint64_t seed)
{
    struct face *face = mem_zalloc(sizeof *face);
    char path[2 * PATH_SIZE];
    struct key applied = key_meta(META_APPLIED);
    struct buf count = {0};
    (void)snprintf(face->directory, sizeof face->directory, "%s", directory);
    face->seed = seed;
    path_of(face, "", path);
    directory_make(path);
    for (uint32_t i = 0; i < NAMES; i++) { /* An earlier process may have left checkpoints. */
        path_of(face, (char[]){(char)('0' + i), '\0'}, path);
        directory_remove(path);
    }
    (void)snprintf(path, sizeof path, "%s/db", directory);
    face->rocks = rocks_open(
        path, &(struct rocks_options){.shards = SHARDS, .memtable_bytes = MEMTABLE_BYTES});
    if (rocks_get(face->rocks, NULL, FAMILY_META, &applied, &count)) {
        face->written = get_le64(count.data);
    }
    buf_free(&count);
    return face;
}

static void
face_close(struct face *face)
{
    for (uint32_t i = 0; i < WALKS; i++) {
        end_walk(face, i);
    }
    for (uint32_t i = 0; i < SNAPSHOTS; i++) {
        if (face->snapshots[i] != NULL) {
            rocks_snapshot_end(face->rocks, face->snapshots[i]);
        }
    }
    rocks_close(face->rocks);
    batch_free(&face->batch);
    mem_free(face);
}

static uint64_t
face_written(const struct face *face)
{
    return face->written;
}

static uint64_t
face_durable(const struct face *face)
{
    struct key applied = key_meta(META_APPLIED);
    struct buf count = {0};
    bool found = rocks_get_durable(face->rocks, FAMILY_META, &applied, &count);
    uint64_t durable = found ? get_le64(count.data) : 0;
    buf_free(&count);
    assert_true(durable >= face->checkpointed && durable <= face->written);
    return durable;
}

const struct face_table FACE = {
    .open = face_open,
    .close = face_close,
    .written = face_written,
    .durable = face_durable,
    .write = face_write,
    .act = face_act,
    .show = face_show,
};
