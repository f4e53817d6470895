/*
 * Simulates the files in which a member sends its state to another one. See media.h and
 * store/files.h. Thread: the simulator has only one. The functions are called inside member_run()
 * (member.h).
 *
 * files_list() converts a checkpoint of the simulated database (media.c) to files. Each file has
 * some rows of one column family. A crash may truncate a received file until files_finish() has
 * been called for it. All other files survive a crash unchanged.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "common/hash.h"
#include "events.h"
#include "media/media.h"
#include "member.h"
#include "rocks/directories.h"
#include "store/damage.h"
#include "store/files.h"

enum { PATH_SIZE = 96, ROWS_OF_FILE = 128 };

static const char part_suffix[] = ".part";

struct file {
    char path[PATH_SIZE]; /* Empty if this slot is free. */
    struct buf bytes;
};

static struct file *files;
static uint32_t files_count; /* This count includes free slots. */

static bool
lies_in(const char *path, const char *directory)
{
    size_t size = strlen(directory);
    return strncmp(path, directory, size) == 0 && path[size] == '/';
}

/* Returns the file's name, or NULL if the file is in another directory or in a subdirectory. */
static const char *
name_in(const struct file *file, const char *directory)
{
    const char *name = lies_in(file->path, directory) ? file->path + strlen(directory) + 1 : NULL;
    return name == NULL || strchr(name, '/') != NULL ? NULL : name;
}

static bool
is_part(const char *name)
{
    size_t size = strlen(name), suffix = sizeof part_suffix - 1;
    return size > suffix && strcmp(name + size - suffix, part_suffix) == 0;
}

static void
join_path(char path[PATH_SIZE], const char *directory, const char *name, const char *suffix)
{
    int size = snprintf(path, PATH_SIZE, "%s/%s%s", directory, name, suffix);
    QO_ASSERT(size > 0 && size < PATH_SIZE);
}

/* Returns NULL if there is no file with this path. */
static struct file *
find_file(const char *path)
{
    for (uint32_t i = 0; i < files_count; i++) {
        if (strcmp(files[i].path, path) == 0) {
            return &files[i];
        }
    }
    return NULL;
}

static struct file *
add_file(const char *path)
{
    struct file *file = find_file("");
    if (file == NULL) {
        files = mem_realloc(files, (files_count + 1) * sizeof *files);
        file = &files[files_count++];
        *file = (struct file){0};
    }
    (void)snprintf(file->path, sizeof file->path, "%s", path);
    return file;
}

static void
drop_file(struct file *file)
{
    file->path[0] = '\0';
    buf_free(&file->bytes);
}

void
media_files_drop(const char *directory)
{
    for (uint32_t i = 0; i < files_count; i++) {
        if (lies_in(files[i].path, directory)) {
            drop_file(&files[i]);
        }
    }
}

static unsigned
id_of(const char *path)
{
    return (unsigned)(path[0] - '0');
}

static void
may_die(const char *path)
{
    member_may_die(id_of(path));
}

void
media_files_crash(unsigned id)
{
    for (uint32_t i = 0; i < files_count; i++) {
        struct file *file = &files[i];
        if (lies_in(file->path, media_directory(id)) && is_part(file->path)) {
            file->bytes.size = (size_t)chance_below(file->bytes.size + 1);
        }
    }
}

/* -- Rows -------------------------------------------------------------------------------------- */

struct writing {
    const char *directory;
    unsigned family;
    /* `rows` counts the rows of this family so far. `number` is the number in the name of the
     * family's current file. */
    uint32_t rows, number;
    struct file *file;
};

static void
write_row(void *context, unsigned family, struct bytes key, struct bytes value)
{
    struct writing *writing = context;
    if (writing->file == NULL || family != writing->family || writing->rows % ROWS_OF_FILE == 0) {
        char name[32], path[PATH_SIZE];
        writing->number = family == writing->family ? writing->number + 1 : 0;
        writing->rows = family == writing->family ? writing->rows : 0;
        writing->family = family;
        (void)snprintf(name, sizeof name, "%u-%u.rows", family, writing->number);
        join_path(path, writing->directory, name, "");
        writing->file = add_file(path);
    }
    writing->rows++;
    buf_put_u8(&writing->file->bytes, (uint8_t)family);
    buf_put_bytes16(&writing->file->bytes, key);
    buf_put_le32(&writing->file->bytes, (uint32_t)value.size);
    buf_append(&writing->file->bytes, value.data, value.size);
}

void
media_files_rows(const char *directory, media_row_fn each, void *context)
{
    for (uint32_t i = 0; i < files_count; i++) {
        const char *name = name_in(&files[i], directory);
        struct cursor cursor = cursor_of(buf_bytes(&files[i].bytes));
        while (name != NULL && !is_part(name) && cursor.at < cursor.end) {
            unsigned family = cursor_u8(&cursor);
            struct bytes key = cursor_bytes16(&cursor);
            struct bytes value = cursor_bytes(&cursor, cursor_le32(&cursor));
            QO_ASSERT(!cursor.failed);
            each(context, family, key, value);
        }
    }
}

bool
media_files_any(const char *directory)
{
    bool any = false;
    for (uint32_t i = 0; i < files_count && !any; i++) {
        any = lies_in(files[i].path, directory);
    }
    return any;
}

/* -- store/damage.h: the simulated files are not tables ---------------------------------------- */

uint64_t
store_damage(const struct store *store)
{
    (void)store;
    return 0;
}

void
store_review_damage(struct store *store)
{
    (void)store;
}

bool
store_mark_checkpoint(struct store *store, const char *checkpoint)
{
    (void)store, (void)checkpoint;
    return false;
}

bool
store_check_copied_part(struct store *store, struct table_check *check, const char *checkpoint,
                        const char *name, uint64_t offset, uint64_t size)
{
    (void)store, (void)check, (void)checkpoint, (void)name, (void)offset, (void)size;
    return true;
}

/* -- store/files.h ----------------------------------------------------------------------------- */

uint32_t
files_list(const char *directory, struct store_file **files_out)
{
    struct buf listing = {0};
    struct writing writing = {.directory = directory, .family = UINT32_MAX};
    if (media_has_checkpoint(directory)) {
        media_files_drop(directory);
        media_checkpoint_rows(directory, write_row, &writing);
    }
    for (uint32_t i = 0; i < files_count; i++) {
        const char *name = name_in(&files[i], directory);
        if (name != NULL) {
            struct store_file file = {.size = files[i].bytes.size,
                                      .mark = hash_crc32c(buf_bytes(&files[i].bytes))};
            (void)snprintf(file.name, sizeof file.name, "%s", name);
            buf_append(&listing, &file, sizeof file);
        }
    }
    *files_out = (struct store_file *)(void *)listing.data;
    return (uint32_t)(listing.size / sizeof(struct store_file));
}

bool
files_read(const char *directory, const char *name, uint64_t offset, size_t size, struct buf *out)
{
    char path[PATH_SIZE];
    may_die(directory);
    join_path(path, directory, name, "");
    const struct file *file = find_file(path);
    bool there = file != NULL && offset + size <= file->bytes.size;
    if (there) {
        buf_append(out, file->bytes.data + offset, size);
    }
    return there;
}

bool
files_make_directory(const char *directory)
{
    may_die(directory);
    return true;
}

bool
files_write(const char *directory, const char *name, uint64_t offset, struct bytes bytes)
{
    char path[PATH_SIZE];
    may_die(directory);
    if (!member_has_room(id_of(directory))) {
        errno = ENOSPC;
        return false;
    }
    join_path(path, directory, name, part_suffix);
    struct file *file = find_file(path);
    file = file != NULL ? file : add_file(path);
    size_t end = (size_t)offset + bytes.size;
    if (end > file->bytes.size) {
        uint8_t *more = buf_reserve(&file->bytes, end - file->bytes.size);
        memset(more, 0, end - file->bytes.size);
        file->bytes.size = end;
    }
    if (bytes.size > 0) {
        memcpy(file->bytes.data + offset, bytes.data, bytes.size);
    }
    return true;
}

bool
files_finish(const char *directory, const char *name)
{
    char part[PATH_SIZE], whole[PATH_SIZE];
    join_path(part, directory, name, part_suffix);
    join_path(whole, directory, name, "");
    may_die(directory);
    struct file *file = find_file(part), *before = find_file(whole);
    errno = ENOENT;
    if (file == NULL) {
        return false;
    }
    if (before != NULL) {
        drop_file(before);
    }
    memcpy(file->path, whole, sizeof whole);
    may_die(directory);
    return true;
}

bool
files_remove(const char *directory, const char *name)
{
    static const char *const suffixes[] = {"", part_suffix};
    for (size_t i = 0; i < sizeof suffixes / sizeof suffixes[0]; i++) {
        char path[PATH_SIZE];
        join_path(path, directory, name, suffixes[i]);
        struct file *file = find_file(path);
        if (file != NULL) {
            drop_file(file);
        }
        may_die(directory);
    }
    return true;
}

bool
files_remove_all(const char *directory)
{
    for (uint32_t i = 0; i < files_count; i++) {
        if (lies_in(files[i].path, directory)) {
            drop_file(&files[i]);
            may_die(directory);
        }
    }
    directory_remove(directory);
    return true;
}

bool
files_move(const char *from, const char *to)
{
    size_t size = strlen(from);
    may_die(from);
    errno = media_files_any(from) ? ENOTEMPTY : ENOENT;
    if (!media_files_any(from) || media_files_any(to)) {
        return false;
    }
    for (uint32_t i = 0; i < files_count; i++) {
        if (lies_in(files[i].path, from)) {
            char path[PATH_SIZE];
            join_path(path, to, files[i].path + size + 1, "");
            memcpy(files[i].path, path, sizeof path);
        }
    }
    may_die(from);
    return true;
}
