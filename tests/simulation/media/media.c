/*
 * An in-memory replacement for RocksDB. See media.h. Thread: the simulator has only one.
 *
 * Writes are numbered. A row keeps a version for each write that changed it. So a snapshot, a
 * checkpoint and the state after a crash are all described by the number of a write. Versions that
 * none of them needs are dropped when a flush completes.
 *
 * While RocksDB compacts files, a filter of the store may change or drop rows of the family
 * `events` (rocks/rocks.h). In this simulation the filter runs at random times. Each run of the
 * filter is called a round, and rounds are numbered.
 */
#include "media/media.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/assert.h"
#include "events.h"
#include "member.h"
#include "rocks/directories.h"
#include "rocks/rocks.h"
#include "story.h"

enum { CHECKPOINTS_MAX = 8, PATH_SIZE = 64, FILTER_PERMILLE = 5 };

/* The value that a write has given to a row. It is valid until the write of the next newer
 * version. */
struct version {
    struct version *older;
    uint64_t write;
    /* The bytes are stored after this struct. `data` is NULL if the row is deleted. */
    struct bytes value;
    /* The round of the filter that has changed this version, or 0 if none has. */
    uint64_t filtered;
    struct bytes left; /* The value after that round, in separately allocated memory. */
};

struct row {
    struct version *newest;
    struct bytes key; /* The bytes are stored after this struct. */
};

struct rows {
    struct row **sorted;
    uint32_t count, capacity;
    uint64_t moves; /* Incremented whenever rows change their positions in `sorted`. */
};

/* A reader that sees the database as it was after a certain write. The versions that it sees are
 * kept. */
struct pin {
    uint64_t write;
    struct pin *next;
};

struct media {
    unsigned id;
    struct rows families[FAMILIES];
    uint64_t written, flushed; /* The last write, and the last one that survives a crash. */
    uint64_t flushing;         /* The last write in the pending flush, or 0 without one. */
    uint64_t flushes;
    uint64_t filters; /* The number of rounds of the filter so far. */
    bool waits;       /* The pending flush is so slow that writes wait for it. */
    struct pin *pins;
    struct {
        char path[PATH_SIZE]; /* Empty if this slot is free. */
        uint64_t write, filters;
    } checkpoints[CHECKPOINTS_MAX];
};

struct rocks {
    struct media *media;
    uint64_t as_of; /* The last write in the opened checkpoint; UINT64_MAX for the live database. */
    /* This instance sees the changes of the filter up to and including this round. */
    uint64_t filters;
    /* The instance was opened from received files, so `media` is a private copy. */
    bool from_files;
    rocks_filter_fn filter;
    void *filter_context;
};

struct rocks_snapshot {
    struct pin pin;
    uint32_t walks; /* The number of walks (iterators) that use this snapshot. */
};

struct rocks_walk {
    struct rocks *rocks;
    struct rocks_snapshot *snapshot; /* NULL if the walk uses no snapshot. */
    const struct rows *rows;
    struct pin pin;
    bool has_end;
    struct key begin, end;
    uint32_t at; /* The position of `row`. It is valid while `rows->moves` equals `moves`. */
    uint64_t moves;
    const struct row *row;
};

static struct media medias[MEMBERS_MAX + 1];
static uint32_t flush_permille = 20;

const char *
media_directory(unsigned id)
{
    static const char *const names[MEMBERS_MAX + 1] = {"", "1", "2", "3", "4", "5", "6", "7"};
    return names[id];
}

static struct media *
media_of(const char *path)
{
    unsigned id = (unsigned)(path[0] - '0');
    QO_PRE(id >= 1 && id <= MEMBERS_MAX);
    medias[id].id = id;
    return &medias[id];
}

void
media_set_flushes(uint32_t permille)
{
    flush_permille = permille;
}

/* -- Rows -------------------------------------------------------------------------------------- */

/* Returns the position of the first row at or after `key`. */
static uint32_t
lower_bound(const struct rows *rows, struct bytes key)
{
    uint32_t from = 0, to = rows->count;
    while (from < to) {
        uint32_t middle = (from + to) / 2;
        if (bytes_compare(rows->sorted[middle]->key, key) < 0) {
            from = middle + 1;
        } else {
            to = middle;
        }
    }
    return from;
}

/* Returns the value that the row had after write `write`, including the changes of the filter up to
 * round `filters`. `data` is NULL if the row did not exist. */
static struct bytes
value_in(const struct row *row, uint64_t write, uint64_t filters)
{
    const struct version *version = row->newest;
    while (version != NULL && version->write > write) {
        version = version->older;
    }
    bool filtered = version != NULL && version->filtered > 0 && version->filtered <= filters;
    return version == NULL ? BYTES_NONE : filtered ? version->left : version->value;
}

static struct bytes
value_at(const struct row *row, uint64_t write)
{
    return value_in(row, write, UINT64_MAX);
}

static void
add_version(struct row *row, uint64_t write, struct bytes value)
{
    struct version *version = mem_alloc(sizeof *version + value.size + 1);
    uint8_t *copy = (uint8_t *)(version + 1);
    if (value.size > 0) {
        memcpy(copy, value.data, value.size);
    }
    *version = (struct version){
        .older = row->newest,
        .write = write,
        .value = value.data == NULL ? BYTES_NONE : bytes_make(copy, value.size),
    };
    row->newest = version;
}

static struct row *
add_row(struct rows *rows, uint32_t at, struct bytes key)
{
    if (rows->count == rows->capacity) {
        rows->capacity = rows->capacity == 0 ? 256 : 2 * rows->capacity;
        rows->sorted = mem_realloc(rows->sorted, rows->capacity * sizeof(struct row *));
    }
    struct row *row = mem_alloc(sizeof *row + key.size);
    uint8_t *copy = memcpy(row + 1, key.data, key.size);
    *row = (struct row){.key = bytes_make(copy, key.size)};
    memmove(rows->sorted + at + 1, rows->sorted + at, (rows->count - at) * sizeof(struct row *));
    rows->sorted[at] = row;
    rows->count++;
    rows->moves++;
    return row;
}

static void
put_row(struct media *media, const struct batch_row *given)
{
    struct rows *rows = &media->families[given->family];
    uint32_t at = lower_bound(rows, given->key);
    bool known = at < rows->count && bytes_equal(rows->sorted[at]->key, given->key);
    if (known || given->kind == BATCH_PUT) {
        struct row *row = known ? rows->sorted[at] : add_row(rows, at, given->key);
        add_version(row, media->written, given->kind == BATCH_PUT ? given->value : BYTES_NONE);
    }
}

void
media_orders(unsigned id, void (*each)(void *context, struct bytes record), void *context)
{
    const struct rows *rows = &medias[id].families[FAMILY_ORDERS];
    for (uint32_t i = 0; i < rows->count; i++) {
        struct bytes record = value_at(rows->sorted[i], UINT64_MAX);
        if (record.data != NULL) {
            each(context, record);
        }
    }
}

/* -- Dropping versions ------------------------------------------------------------------------- */

static void
drop_version(struct version **link)
{
    struct version *gone = *link;
    *link = gone->older;
    mem_free((void *)(uintptr_t)gone->left.data);
    mem_free(gone);
}

/* Calls `tidy` for each row, then frees the rows without a version. */
static void
tidy_rows(struct media *media, void (*tidy)(const struct media *media, struct row *row))
{
    for (uint32_t family = 0; family < FAMILIES; family++) {
        struct rows *rows = &media->families[family];
        uint32_t kept = 0;
        for (uint32_t i = 0; i < rows->count; i++) {
            struct row *row = rows->sorted[i];
            tidy(media, row);
            if (row->newest == NULL) {
                mem_free(row);
            } else {
                rows->sorted[kept++] = row;
            }
        }
        rows->moves += kept != rows->count;
        rows->count = kept;
    }
}

/* Returns whether the state after any write in [from, to) is still needed: by a reader, by a
 * checkpoint, or as the state to which a crash would return. */
static bool
is_shown(const struct media *media, uint64_t from, uint64_t to)
{
    bool shown = (media->written >= from && media->written < to) ||
                 (media->flushed >= from && media->flushed < to) ||
                 (media->flushing >= from && media->flushing < to);
    for (const struct pin *pin = media->pins; pin != NULL && !shown; pin = pin->next) {
        shown = pin->write >= from && pin->write < to;
    }
    for (uint32_t i = 0; i < CHECKPOINTS_MAX && !shown; i++) {
        uint64_t write = media->checkpoints[i].write;
        shown = media->checkpoints[i].path[0] != '\0' && write >= from && write < to;
    }
    return shown;
}

static void
drop_unseen(const struct media *media, struct row *row)
{
    uint64_t until = UINT64_MAX;
    for (struct version **link = &row->newest; *link != NULL;) {
        uint64_t write = (*link)->write;
        bool says_nothing = (*link)->older == NULL && (*link)->value.data == NULL;
        if (says_nothing || !is_shown(media, write, until)) {
            drop_version(link);
        } else {
            link = &(*link)->older;
        }
        until = write;
    }
}

static void
drop_unflushed(const struct media *media, struct row *row)
{
    while (row->newest != NULL && row->newest->write > media->flushed) {
        drop_version(&row->newest);
    }
}

static void
complete_flush(void *context)
{
    struct media *media = context;
    /* Since the flush began, a checkpoint may have made later writes durable. */
    media->flushed = media->flushing > media->flushed ? media->flushing : media->flushed;
    media->flushing = 0;
    media->waits = false;
    media->flushes++;
    tidy_rows(media, drop_unseen);
}

void
media_crash(unsigned id)
{
    struct media *media = &medias[id];
    story_add(id, "its store returns from write %llu to %llu", (unsigned long long)media->written,
              (unsigned long long)media->flushed);
    media->pins = NULL; /* The readers belonged to the process that has crashed. */
    media->flushing = 0;
    media->waits = false;
    tidy_rows(media, drop_unflushed);
    media->written = media->flushed;
    media_files_crash(id);
}

/* -- Directories, which contain only checkpoints ----------------------------------------------- */

/* Returns the slot of the checkpoint with this path, or CHECKPOINTS_MAX if there is none. The path
 * "" finds a free slot. */
static uint32_t
find_checkpoint(const struct media *media, const char *path)
{
    uint32_t at = 0;
    while (at < CHECKPOINTS_MAX && strcmp(media->checkpoints[at].path, path) != 0) {
        at++;
    }
    return at;
}

void
directory_make(const char *path)
{
    (void)path;
}

void
directory_names(const char *path, void (*each)(void *context, const char *name), void *context)
{
    const struct media *media = media_of(path);
    size_t size = strlen(path);
    for (uint32_t i = 0; i < CHECKPOINTS_MAX; i++) {
        const char *found = media->checkpoints[i].path;
        if (strncmp(found, path, size) == 0 && found[size] == '/') {
            each(context, found + size + 1);
        }
    }
}

void
directory_remove(const char *path)
{
    struct media *media = media_of(path);
    uint32_t at = find_checkpoint(media, path);
    if (at < CHECKPOINTS_MAX) {
        member_may_die(media->id);
        media->checkpoints[at].path[0] = '\0';
    }
}

static void
name_checkpoint(struct media *media, uint32_t at, const char *path)
{
    QO_PRE(at < CHECKPOINTS_MAX && strlen(path) < PATH_SIZE);
    (void)snprintf(media->checkpoints[at].path, PATH_SIZE, "%s", path);
}

bool
directory_rename(const char *from, const char *to)
{
    struct media *media = media_of(from);
    member_may_die(media->id);
    if (find_checkpoint(media, to) < CHECKPOINTS_MAX) {
        return false;
    }
    name_checkpoint(media, find_checkpoint(media, from), to);
    member_may_die(media->id);
    return true;
}

/* -- States that are sent to other members ----------------------------------------------------- */

bool
media_has_checkpoint(const char *directory)
{
    return find_checkpoint(media_of(directory), directory) < CHECKPOINTS_MAX;
}

void
media_checkpoint_rows(const char *directory, media_row_fn each, void *context)
{
    const struct media *media = media_of(directory);
    uint32_t place = find_checkpoint(media, directory);
    uint64_t write = media->checkpoints[place].write;
    uint64_t filters = media->checkpoints[place].filters;
    for (unsigned family = 0; family < FAMILIES; family++) {
        const struct rows *rows = &media->families[family];
        for (uint32_t i = 0; i < rows->count; i++) {
            struct bytes value = value_in(rows->sorted[i], write, filters);
            if (value.data != NULL) {
                each(context, family, rows->sorted[i]->key, value);
            }
        }
    }
}

static void
fill_row(void *context, unsigned family, struct bytes key, struct bytes value)
{
    struct media *media = context;
    put_row(media,
            &(struct batch_row){
                .kind = BATCH_PUT, .family = (enum family)family, .key = key, .value = value});
}

static void
drop_all(const struct media *media, struct row *row)
{
    (void)media;
    while (row->newest != NULL) {
        drop_version(&row->newest);
    }
}

void
media_clear(unsigned id)
{
    struct media *media = &medias[id];
    tidy_rows(media, drop_all);
    memset(media->checkpoints, 0, sizeof media->checkpoints);
}

void
media_fill(unsigned id, const char *directory)
{
    struct media *media = &medias[id];
    media->flushed = ++media->written;
    media_files_rows(directory, fill_row, media);
}

/* -- The database ------------------------------------------------------------------------------ */

/* Opens a state that was received as files. `rocks` gets its own `media`, which is filled from the
 * files. */
static void
open_files(struct rocks *rocks, const char *directory)
{
    struct media *copy = mem_zalloc(sizeof *copy);
    copy->id = rocks->media->id;
    copy->written = 1;
    media_files_rows(directory, fill_row, copy);
    rocks->media = copy;
    rocks->as_of = copy->written;
    rocks->from_files = true;
}

struct rocks *
rocks_open(const char *directory, const struct rocks_options *options)
{
    struct rocks *rocks = mem_alloc(sizeof *rocks);
    *rocks = (struct rocks){.media = media_of(directory),
                            .as_of = UINT64_MAX,
                            .filters = UINT64_MAX,
                            .filter = options->filter,
                            .filter_context = options->filter_context};
    if (options->read_only && media_has_checkpoint(directory)) {
        uint32_t at = find_checkpoint(rocks->media, directory);
        rocks->as_of = rocks->media->checkpoints[at].write;
        rocks->filters = rocks->media->checkpoints[at].filters;
    } else if (options->read_only) {
        open_files(rocks, directory);
    } else {
        media_care(rocks->media->id);
    }
    return rocks;
}

void
rocks_close(struct rocks *rocks)
{
    if (rocks->as_of == UINT64_MAX) {
        QO_PRE(rocks->media->pins == NULL);
        rocks->media->flushed = rocks->media->written;
    } else if (rocks->from_files) {
        tidy_rows(rocks->media, drop_all);
        for (uint32_t family = 0; family < FAMILIES; family++) {
            mem_free(rocks->media->families[family].sorted);
        }
        mem_free(rocks->media);
    }
    mem_free(rocks);
}

/* Filters a value as a compaction does: the change is visible in all snapshots, but not in older
 * checkpoints, which have files of their own. */
static void
filter_version(const struct rocks *rocks, const struct row *row, struct version *version)
{
    static struct rocks_changed changed;
    struct bytes before = version->filtered > 0 ? version->left : version->value;
    enum rocks_verdict verdict =
        before.data == NULL ? ROCKS_KEEP
                            : rocks->filter(rocks->filter_context, row->key, before, &changed);
    if (verdict != ROCKS_KEEP) {
        uint8_t *left = verdict == ROCKS_DROP ? NULL : mem_alloc(changed.size);
        if (left != NULL) {
            memcpy(left, changed.bytes, changed.size);
        }
        mem_free((void *)(uintptr_t)version->left.data);
        version->left = left == NULL ? BYTES_NONE : bytes_make(left, changed.size);
        version->filtered = rocks->media->filters;
    }
}

/* Runs one round of the filter on the rows at the positions [from, end) of the family `events`.
 * Only flushed versions are filtered. */
static void
filter_events(struct rocks *rocks, uint32_t from, uint32_t end)
{
    struct media *media = rocks->media;
    const struct rows *rows = &media->families[FAMILY_EVENTS];
    media->filters++;
    for (uint32_t i = from; i < end && i < rows->count && rocks->filter != NULL; i++) {
        for (struct version *version = rows->sorted[i]->newest; version != NULL;
             version = version->older) {
            if (version->write <= media->flushed) {
                filter_version(rocks, rows->sorted[i], version);
            }
        }
    }
}

bool
rocks_compact(struct rocks *rocks, enum family family, const struct key *from,
              const struct key *end)
{
    const struct rows *rows = &rocks->media->families[family];
    if (family == FAMILY_EVENTS) {
        filter_events(rocks, lower_bound(rows, bytes_make(from->bytes, from->size)),
                      lower_bound(rows, bytes_make(end->bytes, end->size)));
    }
    return true;
}

struct key
rocks_step_end(struct rocks *rocks, enum family family, const struct key *from)
{
    (void)rocks, (void)family, (void)from;
    return (struct key){.size = 0};
}

void
rocks_write(struct rocks *rocks, struct batch *batch)
{
    struct media *media = rocks->media;
    QO_PRE(rocks->as_of == UINT64_MAX);
    media->written++;
    for (uint32_t i = 0; i < batch_count(batch); i++) {
        struct batch_row row = batch_row(batch, i);
        put_row(media, &row);
    }
    batch_clear(batch);
    if (chance_permille(FILTER_PERMILLE)) {
        filter_events(rocks, (uint32_t)chance_below(media->families[FAMILY_EVENTS].count + 1),
                      UINT32_MAX);
    }
    if (media->flushing == 0 && chance_permille(flush_permille)) {
        int64_t takes_us = chance_between(1000, 2000000);
        media->flushing = media->written;
        media->waits = takes_us > 1900000;
        event_plan(takes_us, media->id, complete_flush, media);
    }
}

bool
rocks_write_waits(struct rocks *rocks)
{
    return rocks->media->waits;
}

static void
pin_end(struct media *media, const struct pin *pin)
{
    struct pin **link = &media->pins;
    while (*link != pin) {
        link = &(*link)->next;
    }
    *link = pin->next;
}

static void
pin_begin(struct rocks *rocks, struct pin *pin, const struct rocks_snapshot *snapshot)
{
    struct media *media = rocks->media;
    uint64_t now = rocks->as_of == UINT64_MAX ? media->written : rocks->as_of;
    *pin = (struct pin){snapshot == NULL ? now : snapshot->pin.write, media->pins};
    media->pins = pin;
}

const struct rocks_snapshot *
rocks_snapshot(struct rocks *rocks)
{
    struct rocks_snapshot *snapshot = mem_zalloc(sizeof *snapshot);
    pin_begin(rocks, &snapshot->pin, NULL);
    return snapshot;
}

void
rocks_snapshot_end(struct rocks *rocks, const struct rocks_snapshot *snapshot)
{
    QO_PRE(snapshot->walks == 0);
    pin_end(rocks->media, &snapshot->pin);
    mem_free((void *)(uintptr_t)snapshot);
}

static struct bytes
get_value(struct rocks *rocks, uint64_t write, enum family family, const struct key *key)
{
    const struct rows *rows = &rocks->media->families[family];
    struct bytes wanted = bytes_make(key->bytes, key->size);
    uint32_t at = lower_bound(rows, wanted);
    bool known = at < rows->count && bytes_equal(rows->sorted[at]->key, wanted);
    return known ? value_in(rows->sorted[at], write, rocks->filters) : BYTES_NONE;
}

bool
rocks_get(struct rocks *rocks, const struct rocks_snapshot *snapshot, enum family family,
          const struct key *key, struct buf *out)
{
    uint64_t write = snapshot == NULL ? rocks->as_of : snapshot->pin.write;
    struct bytes value = get_value(rocks, write, family, key);
    buf_append(out, value.data, value.size);
    return value.data != NULL;
}

bool
rocks_get_durable(struct rocks *rocks, enum family family, const struct key *key, struct buf *out)
{
    struct bytes value = get_value(rocks, rocks->media->flushed, family, key);
    buf_append(out, value.data, value.size);
    return value.data != NULL;
}

/* Some keys pass the filters although they are missing. */
bool
rocks_lacks(struct rocks *rocks, enum family family, const struct key *key)
{
    enum { FALSE_POSITIVE_EVERY = 8 };
    return get_value(rocks, rocks->as_of, family, key).data == NULL &&
           (key->size + rocks->media->written) % FALSE_POSITIVE_EVERY != 0;
}

void
rocks_get_orders(struct rocks *rocks, const struct key *keys, uint32_t count, struct arena *arena,
                 struct bytes *values_out)
{
    QO_PRE(count >= 1 && count <= ROCKS_GET_ORDERS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        values_out[i] = arena_copy(arena, get_value(rocks, rocks->as_of, FAMILY_ORDERS, &keys[i]));
    }
}

/* -- Walks ------------------------------------------------------------------------------------- */

struct rocks_walk *
rocks_walk(struct rocks *rocks, const struct rocks_range *range)
{
    struct rocks_walk *walk = mem_zalloc(sizeof *walk);
    walk->rocks = rocks;
    walk->rows = &rocks->media->families[range->family];
    if (range->begin != NULL) {
        walk->begin = *range->begin;
    }
    walk->has_end = range->end != NULL;
    if (walk->has_end) {
        walk->end = *range->end;
    }
    if (range->snapshot != NULL) {
        walk->snapshot = (struct rocks_snapshot *)(uintptr_t)range->snapshot;
        walk->snapshot->walks++;
    }
    pin_begin(rocks, &walk->pin, range->snapshot);
    return walk;
}

void
rocks_walk_end(struct rocks_walk *walk)
{
    if (walk->snapshot != NULL) {
        walk->snapshot->walks--;
    }
    pin_end(walk->rocks->media, &walk->pin);
    mem_free(walk);
}

/* Moves the walk to position `at`. Returns whether the row at this position is visible to the
 * walk. */
static bool
stand_at(struct rocks_walk *walk, uint32_t at)
{
    const struct row *row = walk->rows->sorted[at];
    bool shown = value_in(row, walk->pin.write, walk->rocks->filters).data != NULL;
    walk->row = shown ? row : NULL;
    walk->at = at;
    walk->moves = walk->rows->moves;
    return shown;
}

static uint32_t
first_position(const struct rocks_walk *walk)
{
    return walk->begin.size == 0
               ? 0
               : lower_bound(walk->rows, bytes_make(walk->begin.bytes, walk->begin.size));
}

static bool
stand_from(struct rocks_walk *walk, uint32_t at)
{
    uint32_t end = walk->has_end
                       ? lower_bound(walk->rows, bytes_make(walk->end.bytes, walk->end.size))
                       : walk->rows->count;
    walk->row = NULL;
    while (at < end && !stand_at(walk, at)) {
        at++;
    }
    return walk->row != NULL;
}

static bool
stand_before(struct rocks_walk *walk, uint32_t before)
{
    uint32_t first = first_position(walk);
    walk->row = NULL;
    while (before > first && !stand_at(walk, before - 1)) {
        before--;
    }
    return walk->row != NULL;
}

static uint32_t
position_of(const struct rocks_walk *walk)
{
    QO_PRE(walk->row != NULL);
    return walk->moves == walk->rows->moves ? walk->at : lower_bound(walk->rows, walk->row->key);
}

bool
rocks_seek(struct rocks_walk *walk, const struct key *key)
{
    uint32_t at = lower_bound(walk->rows, bytes_make(key->bytes, key->size));
    uint32_t first = first_position(walk);
    return stand_from(walk, at > first ? at : first);
}

bool
rocks_seek_back(struct rocks_walk *walk, const struct key *key)
{
    struct bytes wanted = bytes_make(key->bytes, key->size);
    struct bytes end = bytes_make(walk->end.bytes, walk->end.size);
    /* The result is at a position below `before`. */
    uint32_t before = lower_bound(walk->rows, wanted);
    if (before < walk->rows->count && bytes_equal(walk->rows->sorted[before]->key, wanted)) {
        before++;
    }
    if (walk->has_end && bytes_compare(end, wanted) <= 0) {
        before = lower_bound(walk->rows, end);
    }
    return stand_before(walk, before);
}

bool
rocks_next(struct rocks_walk *walk)
{
    return stand_from(walk, position_of(walk) + 1);
}

bool
rocks_previous(struct rocks_walk *walk)
{
    return stand_before(walk, position_of(walk));
}

struct rocks_row
rocks_row(const struct rocks_walk *walk)
{
    QO_PRE(walk->row != NULL);
    return (struct rocks_row){walk->row->key,
                              value_in(walk->row, walk->pin.write, walk->rocks->filters)};
}

/* -- Checkpoints ------------------------------------------------------------------------------- */

void
rocks_checkpoint(struct rocks *rocks, const char *directory)
{
    char half_made[PATH_SIZE];
    struct media *media = rocks->media;
    uint32_t at = find_checkpoint(media, "");
    /* RocksDB uses this name for a checkpoint that is not complete yet. */
    (void)snprintf(half_made, sizeof half_made, "%s.tmp", directory);
    QO_PRE(find_checkpoint(media, directory) == CHECKPOINTS_MAX);
    QO_PRE(find_checkpoint(media, half_made) == CHECKPOINTS_MAX);
    member_may_die(media->id);
    media->flushed = media->written;
    name_checkpoint(media, at, half_made);
    media->checkpoints[at].write = media->written;
    media->checkpoints[at].filters = media->filters;
    member_may_die(media->id);
    name_checkpoint(media, at, directory);
}

void
rocks_sizes(struct rocks *rocks, void (*each)(void *context, const char *name, uint64_t bytes),
            void *context)
{
    each(context, "flushes", rocks->media->flushes);
}
