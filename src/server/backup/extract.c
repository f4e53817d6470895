/* See extract.h. Thread: main. */
#include "extract.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "backup/archive.h"
#include "common/assert.h"
#include "common/progress.h"
#include "store/damage.h"
#include "store/files.h"

struct extraction {
    const char *database;
    char name[STORE_FILE_NAME_MAX + 1]; /* The file that is being written. */
    uint64_t offset;
    uint64_t extracted; /* Bytes of all files. */
    struct progress progress;
};

static bool
begin_file(void *context, const char *name)
{
    struct extraction *extraction = context;
    const size_t prefix = sizeof ARCHIVE_STORE - 1;
    errno = EBADMSG;
    if (strncmp(name, ARCHIVE_STORE, prefix) != 0 || strchr(name + prefix, '/') != NULL ||
        name[prefix] == '.' || strlen(name + prefix) > STORE_FILE_NAME_MAX) {
        return false;
    }
    (void)snprintf(extraction->name, sizeof extraction->name, "%s", name + prefix);
    extraction->offset = 0;
    return files_write(extraction->database, extraction->name, 0, BYTES_NONE);
}

static bool
put_bytes(void *context, struct bytes bytes)
{
    struct extraction *extraction = context;
    QO_PRE(extraction->name[0] != '\0');
    bool written = files_write(extraction->database, extraction->name, extraction->offset, bytes);
    extraction->offset += bytes.size;
    extraction->extracted += bytes.size;
    progress_set(&extraction->progress, extraction->extracted);
    return written;
}

static bool
end_file(void *context)
{
    const struct extraction *extraction = context;
    QO_PRE(extraction->name[0] != '\0');
    return files_finish(extraction->database, extraction->name);
}

/* The backups of earlier releases have no findings. */
static bool
write_finding(void *context)
{
    const struct extraction *extraction = context;
    char name[STORE_FILE_NAME_MAX + 1];
    (void)snprintf(name, sizeof name, "%06" PRIu64 STORE_FINDING_SUFFIX,
                   table_number(extraction->name));
    return files_write(extraction->database, name, 0, BYTES_NONE) &&
           files_finish(extraction->database, name);
}

bool
extract_archive(const char *archive, const char *database, bool accepts_damage, char *why_out)
{
    struct extraction extraction = {.database = database};
    const struct archive_sink sink = {.context = &extraction,
                                      .begin = begin_file,
                                      .put = put_bytes,
                                      .end = end_file,
                                      .mark_damaged = write_finding};
    struct manifest manifest;
    struct stat found;
    if (!files_make_directory(database)) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX, "%s", strerror(errno));
        return false;
    }
    progress_begin(&extraction.progress, "Extracting the full backup",
                   stat(archive, &found) == 0 ? (uint64_t)found.st_size : 0);
    bool is_read = archive_read(archive, ARCHIVE_READ, &sink, &manifest, why_out);
    progress_end(&extraction.progress);
    if (is_read) {
        manifest_free(&manifest);
    } else if (accepts_damage && strstr(why_out, ARCHIVE_DAMAGED_TABLE) != NULL) {
        (void)fprintf(stderr, "quorderd: warning: %s.\n", why_out);
        why_out[0] = '\0';
        return true;
    }
    return is_read;
}
