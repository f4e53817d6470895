/* See folder.h. Thread: main. */
#include "generate/folder.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tools/json.h"

enum file_status { FILE_CURRENT, FILE_MISSING, FILE_OUTDATED, FILE_OBSOLETE, FILE_FOREIGN };

struct change {
    const char *path;
    struct bytes content;
    enum file_status status;
};

struct plan {
    struct change *changes;
    uint32_t count;
};

static bool
fail_file(const char *action, const char *path)
{
    fprintf(stderr, "quorderctl: cannot %s '%s': %s.\n", action, path, strerror(errno));
    return false;
}

/* -- Comparing ------------------------------------------------------------------------------- */

/* Reads up to `limit` bytes, with each CRLF as a line feed, because git converts line ends on
 * Windows. Returns the number of bytes. */
static size_t
read_lines(FILE *file, uint8_t *out, size_t limit)
{
    size_t size = 0;
    for (int byte = 0; size < limit && (byte = getc(file)) != EOF;) {
        size -= byte == '\n' && size > 0 && out[size - 1] == '\r' ? 1 : 0;
        out[size++] = (uint8_t)byte;
    }
    return size;
}

/* Sets the status of a file by comparing it with `change->content`. */
static bool
compare_file(struct change *change, struct bytes marker)
{
    struct stat info;
    if (stat(change->path, &info) != 0) {
        change->status = FILE_MISSING;
        return errno == ENOENT || fail_file("read", change->path);
    }
    change->status = FILE_FOREIGN;
    if (!S_ISREG(info.st_mode)) {
        return true;
    }
    FILE *file = fopen(change->path, "rb");
    if (file == NULL) {
        return fail_file("read", change->path);
    }
    size_t limit = change->content.size + marker.size + 1; /* And a CR at the end. */
    uint8_t *found = mem_alloc(limit);
    size_t size = read_lines(file, found, limit);
    bool is_read = ferror(file) == 0 || fail_file("read", change->path);
    if (size > 0 && bytes_equal(bytes_make(found, size), change->content)) {
        change->status = FILE_CURRENT;
    } else if (size >= marker.size && bytes_equal(bytes_make(found, marker.size), marker)) {
        change->status = FILE_OUTDATED;
    } else if (size == 0) {
        change->status = FILE_MISSING;
    }
    mem_free(found);
    (void)fclose(file);
    return is_read;
}

static const char *
path_of(struct writer *writer, const char *folder, const char *name)
{
    return arena_format(&writer->arena, "%s%s%s", folder,
                        folder[strlen(folder) - 1] == '/' ? "" : "/", name);
}

/* Whether the file has the language's extension, but is not one of the writer's files. */
static bool
may_be_obsolete(const struct writer *writer, const char *name)
{
    const char *extension = strrchr(name, '.');
    for (uint32_t i = 0; i < writer->files_count; i++) {
        if (strcmp(name, writer->files[i].name) == 0) {
            return false;
        }
    }
    return extension != NULL && strcmp(extension, writer->language->extension) == 0;
}

static int
compare_entries(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*a)->d_name, (*b)->d_name);
}

static bool
make_plan(struct writer *writer, const char *folder, struct plan *plan)
{
    struct bytes marker = bytes_text(writer_marker(writer));
    struct dirent **entries = NULL;
    int found = scandir(folder, &entries, NULL, compare_entries);
    if (found < 0 && errno != ENOENT) {
        return fail_file("read the folder", folder);
    }
    size_t changes_max = writer->files_count + (found > 0 ? (size_t)found : 0);
    plan->changes = arena_zalloc(&writer->arena, changes_max * sizeof *plan->changes);
    bool is_read = true;
    for (int i = 0; i < found; i++) {
        struct change change = {.path = path_of(writer, folder, entries[i]->d_name)};
        if (is_read && may_be_obsolete(writer, entries[i]->d_name)) {
            is_read = compare_file(&change, marker);
        }
        if (change.status == FILE_OUTDATED) {
            change.status = FILE_OBSOLETE;
            plan->changes[plan->count++] = change;
        }
        free(entries[i]);
    }
    free((void *)entries);
    for (uint32_t i = 0; is_read && i < writer->files_count; i++) {
        struct change *change = &plan->changes[plan->count++];
        change->path = path_of(writer, folder, writer->files[i].name);
        change->content = buf_bytes(&writer->files[i].content);
        is_read = compare_file(change, marker);
    }
    return is_read;
}

static void
add_file_row(json_t *rows, const struct change *change, const char *status)
{
    json_t *row = json_object();
    json_set(row, "file", json_text(change->path));
    json_set(row, "status", json_text(status));
    json_add(rows, row);
}

bool
folder_check(struct writer *writer, const char *folder, json_t *rows)
{
    static const char *const words[] = {"current", "missing", "outdated", "obsolete", "foreign"};
    struct plan plan = {0};
    bool is_current = true;
    if (!make_plan(writer, folder, &plan)) {
        return false;
    }
    for (uint32_t i = 0; i < plan.count; i++) {
        add_file_row(rows, &plan.changes[i], words[plan.changes[i].status]);
        is_current = is_current && plan.changes[i].status == FILE_CURRENT;
    }
    if (!is_current) {
        fprintf(stderr,
                "quorderctl: the files in '%s' do not match the definitions; run this command "
                "without --check.\n",
                folder);
    }
    return is_current;
}

/* -- Writing --------------------------------------------------------------------------------- */

static bool
make_folders(struct arena *arena, const char *folder)
{
    char *path = arena_format(arena, "%s/", folder);
    for (char *end = strchr(path + 1, '/'); end != NULL; end = strchr(end + 1, '/')) {
        *end = '\0';
        if (mkdir(path, 0777) != 0 && errno != EEXIST) {
            return fail_file("create the folder", path);
        }
        *end = '/';
    }
    return true;
}

/* Replaces the file in one step, so that a compiler never reads a part of it. */
static bool
replace_file(struct arena *arena, const struct change *change)
{
    const char *temporary = arena_format(arena, "%s.%ld.tmp", change->path, (long)getpid());
    FILE *file = fopen(temporary, "wbx");
    if (file == NULL) {
        return fail_file("write", change->path);
    }
    bool is_written =
        fwrite(change->content.data, 1, change->content.size, file) == change->content.size;
    is_written = fclose(file) == 0 && is_written;
    if (is_written && rename(temporary, change->path) == 0) {
        return true;
    }
    (void)fail_file("write", change->path);
    (void)unlink(temporary);
    return false;
}

bool
folder_update(struct writer *writer, const char *folder, json_t *rows)
{
    static const char *const words[] = {"current", "created", "updated", "removed", "foreign"};
    struct plan plan = {0};
    if (!make_plan(writer, folder, &plan)) {
        return false;
    }
    for (uint32_t i = 0; i < plan.count; i++) {
        if (plan.changes[i].status == FILE_FOREIGN) {
            fprintf(stderr,
                    "quorderctl: '%s' exists and is not a generated file; move it, or choose "
                    "another folder with --out. Nothing was written.\n",
                    plan.changes[i].path);
            return false;
        }
    }
    if (!make_folders(&writer->arena, folder)) {
        return false;
    }
    for (uint32_t i = 0; i < plan.count; i++) {
        const struct change *change = &plan.changes[i];
        if (change->status == FILE_OBSOLETE) {
            if (unlink(change->path) != 0) {
                return fail_file("remove", change->path);
            }
        } else if (change->status != FILE_CURRENT && !replace_file(&writer->arena, change)) {
            return false;
        }
        add_file_row(rows, change, words[change->status]);
    }
    return true;
}
