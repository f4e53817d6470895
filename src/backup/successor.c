/* See backup/successor.h. Thread: any. */
#include "backup/successor.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/directory.h"
#include "tar.h"

/* Returns the next id of a list, and sets `*ids` to NULL after the last one. */
static struct bytes
next_id(const char **ids)
{
    struct bytes id = bytes_make(*ids, strcspn(*ids, ","));
    *ids = (*ids)[id.size] == ',' ? *ids + id.size + 1 : NULL;
    return id;
}

bool
successors_list_has(const char *ids, const char *cluster_id)
{
    bool is_found = false;
    while (!is_found && ids != NULL) {
        is_found = bytes_equal(next_id(&ids), bytes_text(cluster_id));
    }
    return is_found;
}

static bool
may_succeed(const struct series *series, const struct series *other, uint64_t epoch)
{
    if (series_next_epoch(other, epoch) == 0 ||
        strcmp(other->cluster_id, series->cluster_id) == 0) {
        return false;
    }
    if (series->states_count == 0 || other->states_count == 0) {
        return true; /* Only a full backup has the lineage. */
    }
    const struct manifest *own = &series->states[series->states_count - 1].manifest;
    const struct manifest *its = &other->states[other->states_count - 1].manifest;
    return its->lineage == own->lineage && its->shards == own->shards;
}

/* Reports whether a .tar file has never been a backup: its first header is intact, and has a name
 * outside ARCHIVE_STORE. */
static bool
is_foreign_archive(const struct series *series, const char *name)
{
    char path[SERIES_PATH_MAX];
    uint8_t start[TAR_BLOCK];
    series_path(series, name, path);
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    bool is_foreign = read(fd, start, sizeof start) == (ssize_t)sizeof start &&
                      tar_is_head(start) &&
                      memcmp(start, ARCHIVE_STORE, sizeof ARCHIVE_STORE - 1) != 0;
    (void)close(fd);
    return is_foreign;
}

static void
note_damage(struct successors *successors, const char *why)
{
    size_t size = strlen(successors->damage);
    (void)snprintf(successors->damage + size, sizeof successors->damage - size, "%s%.400s",
                   size > 0 ? "; " : "", why);
}

static void
examine_sibling(const struct series *series, uint64_t epoch, const char *ids, const char *path,
                struct successors *successors)
{
    char why[ARCHIVE_WHY_MAX];
    struct series other;
    if (!series_open_with_omitted(path, &other, why)) {
        note_damage(successors, why);
        return;
    }
    bool is_candidate = may_succeed(series, &other, epoch);
    if (is_candidate && (ids == NULL || successors_list_has(ids, other.cluster_id))) {
        successors->items = mem_realloc(successors->items, (successors->count + 1) * sizeof other);
        successors->items[successors->count++] = other;
        return;
    }
    for (uint32_t i = 0; i < other.damaged_count && !is_candidate; i++) {
        /* An epoch's number is its start in seconds. A custom file name has no time. */
        uint64_t created_s = other.damaged[i].created_s;
        if ((created_s == 0 ? !is_foreign_archive(&other, other.damaged[i].name)
                            : created_s >= epoch) &&
            strcmp(other.cluster_id, series->cluster_id) != 0) {
            note_damage(successors, other.damaged[i].why);
            break;
        }
    }
    series_close(&other);
}

void
successors_open(const struct series *series, uint64_t epoch, const char *ids,
                struct successors *successors)
{
    char path[SERIES_PATH_MAX];
    int error;
    *successors = (struct successors){0};
    series_path(series, "..", path);
    DIR *listing = opendir(path);
    if (listing == NULL) {
        return;
    }
    for (const char *name; (name = directory_next(listing, &error)) != NULL;) {
        int size = snprintf(path, sizeof path, "%s/../%s", series->directory, name);
        /* Skips files, and private directories such as lost+found. */
        DIR *sibling = size <= (int)QO_PATH_MAX ? opendir(path) : NULL;
        if (sibling != NULL) {
            (void)closedir(sibling);
            examine_sibling(series, epoch, ids, path, successors);
        }
    }
    (void)closedir(listing);
}

void
successors_close(struct successors *successors)
{
    for (size_t i = 0; i < successors->count; i++) {
        series_close(&successors->items[i]);
    }
    mem_free(successors->items);
    *successors = (struct successors){0};
}

static bool
has_candidate(const struct successors *candidates, struct bytes id)
{
    for (size_t i = 0; i < candidates->count; i++) {
        if (bytes_equal(id, bytes_text(candidates->items[i].cluster_id))) {
            return true;
        }
    }
    return false;
}

static void
ask_for_choice(const struct successors *candidates, char *why_out)
{
    struct buf list = {0};
    buf_format(&list, ":");
    for (size_t i = 0; i < candidates->count; i++) {
        buf_format(&list, "\n  %s in %.200s", candidates->items[i].cluster_id,
                   candidates->items[i].directory);
    }
    (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                   "these backups may have later epochs under other cluster ids. If your cluster "
                   "continued under one of them, restore from there for its orders, or add "
                   "`--successor ID,...` to keep only its erasures, holds and revocations. If they "
                   "are clones, unrelated or beyond repair, add `--successor none`%.*s",
                   BYTES_FORMAT(list));
    buf_free(&list);
}

bool
successors_check_choice(const struct series *series, uint64_t epoch, const char *ids, char *why_out)
{
    struct successors candidates;
    successors_open(series, epoch, NULL, &candidates);
    bool is_valid = ids != NULL || (candidates.count == 0 && candidates.damage[0] == '\0');
    if (!is_valid) {
        ask_for_choice(&candidates, why_out);
    }
    while (is_valid && ids != NULL) {
        struct bytes id = next_id(&ids);
        is_valid = has_candidate(&candidates, id) || bytes_equal(id, bytes_text("none"));
        if (!is_valid) {
            (void)snprintf(
                why_out, ARCHIVE_WHY_MAX,
                "--successor: no directory next to %.400s has a later epoch of this cluster under "
                "the id '%.*s'. Fetch that backup, or omit the id if it has none",
                series->directory, BYTES_FORMAT(id));
        }
    }
    if (!is_valid && candidates.damage[0] != '\0') {
        size_t size = strlen(why_out);
        (void)snprintf(why_out + size, ARCHIVE_WHY_MAX - size, "\n  unreadable: %.500s",
                       candidates.damage);
    }
    successors_close(&candidates);
    return is_valid;
}
