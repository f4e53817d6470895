/* Reverts the writes that the previous process had not synced; see lost_writes.h. The calls of
 * open(), pwrite() and so on in this file also go through the wrappers in lost_writes.c. The
 * wrappers do not record them, because recording starts after the revert. Thread: main, before
 * main(). */
#include "lost_writes.h"

#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { FILES_MAX = 65536 };

/* A file and its writes that no sync has covered. */
struct file {
    char path[256];
    struct lost_entry *writes[4096]; /* In the order of the journal. */
    size_t count;
    uint64_t durable_size; /* Valid while count > 0. */
};

static struct file *files[FILES_MAX];
static size_t files_count;
static uint64_t delayed_bytes; /* Bytes of O_DSYNC writes that were still being held back. */

static struct file *
file_of(const char *path)
{
    for (size_t i = 0; i < files_count; i++) {
        if (strcmp(files[i]->path, path) == 0) {
            return files[i];
        }
    }
    if (files_count == FILES_MAX) {
        errno = ENFILE;
        lost_die("reverting writes");
    }
    struct file *file = calloc(1, sizeof *file);
    if (file == NULL) {
        lost_die("reverting writes");
    }
    snprintf(file->path, sizeof file->path, "%s", path);
    files[files_count++] = file;
    return file;
}

static void
cover(struct file *file, uint64_t upto)
{
    size_t kept = 0;
    for (size_t i = 0; i < file->count; i++) {
        struct lost_entry *write = file->writes[i];
        if (write->number > upto) {
            file->writes[kept++] = write;
        } else if (file->durable_size < write->offset + write->length) {
            file->durable_size = write->offset + write->length;
        }
    }
    file->count = kept;
}

static void
process_entry(struct lost_entry *entry, const char *follows)
{
    struct file *file = file_of(entry->path);
    switch (entry->kind) {
    case WRITTEN:
        if (file->count == 0) {
            file->durable_size = entry->size_before;
        }
        if (file->count == sizeof file->writes / sizeof file->writes[0]) {
            /* The array is full. The older half of the writes is treated as durable, because a
             * kernel writes old data back after some time. */
            cover(file, file->writes[file->count / 2]->number);
        }
        file->writes[file->count++] = entry;
        break;
    case SYNCED:
        cover(file, entry->upto);
        break;
    case SIZED:
        if (file->count > 0) {
            file->durable_size = entry->size_before;
        }
        break;
    case DELAYED:
        delayed_bytes += entry->length;
        break;
    case BEGUN:
        delayed_bytes -= entry->length;
        break;
    case REMOVED:
        file->count = 0;
        break;
    case RENAMED:
        file_of(follows)->path[0] = '\0'; /* The replaced file is ignored from now on. */
        snprintf(file->path, sizeof file->path, "%s", follows);
        break;
    default:
        errno = EBADMSG;
        lost_die("journal");
    }
}

/* Reverts the writes of a file. Returns the number of lost bytes. */
static uint64_t
revert_writes(const struct file *file, const char *directory)
{
    char full[PATH_BYTES + 256];
    struct stat st;
    snprintf(full, sizeof full, "%s/%s", directory, file->path);
    int fd = open(full, O_WRONLY | O_CLOEXEC);
    if (fd < 0) {
        return 0; /* The directory was deleted. */
    }
    uint64_t bytes = 0;
    for (size_t i = file->count; i-- > 0;) {
        const struct lost_entry *write = file->writes[i];
        bytes += write->length;
        if (write->bytes > 0 && pwrite(fd, write + 1, write->bytes, (off_t)write->offset) < 0) {
            lost_die(full);
        }
    }
    if (fstat(fd, &st) != 0 ||
        ((uint64_t)st.st_size > file->durable_size &&
         ftruncate(fd, (off_t)file->durable_size) != 0) ||
        fsync(fd) != 0) {
        lost_die(full);
    }
    close(fd);
    return bytes;
}

void
lost_revert(int journal, const char *directory)
{
    struct stat st;
    uint64_t bytes = 0, lost_files = 0;
    if (fstat(journal, &st) != 0) {
        lost_die("journal");
    }
    size_t size = (size_t)st.st_size;
    char *all = malloc(size + 1);
    for (size_t got = 0; got < size;) {
        ssize_t more = all == NULL ? -1 : pread(journal, all + got, size - got, (off_t)got);
        if (more <= 0) {
            lost_die("journal");
        }
        got += (size_t)more;
    }
    for (size_t at = 0; at + sizeof(struct lost_entry) <= size;) {
        /* Copies each entry, because entries in the file are not aligned. */
        uint64_t follow;
        memcpy(&follow, all + at + offsetof(struct lost_entry, bytes), sizeof follow);
        if (at + sizeof(struct lost_entry) + follow > size) {
            /* The process was killed while it wrote this entry, so the write itself never began. */
            break;
        }
        struct lost_entry *entry = malloc(sizeof *entry + follow);
        if (entry == NULL) {
            lost_die("journal");
        }
        memcpy(entry, all + at, sizeof *entry + follow);
        process_entry(entry, (const char *)(entry + 1));
        at += sizeof *entry + follow;
    }
    for (size_t i = 0; i < files_count; i++) {
        if (files[i]->count > 0 && files[i]->path[0] != '\0') {
            bytes += revert_writes(files[i], directory);
            lost_files++;
        }
    }
    fprintf(stderr, "lost_writes: %llu bytes of %llu files were not synced and are lost\n",
            (unsigned long long)bytes, (unsigned long long)lost_files);
    if (delayed_bytes > 0) {
        fprintf(stderr, "lost_writes: %llu bytes were about to be written to the log\n",
                (unsigned long long)delayed_bytes);
    }
    free(all); /* The copied entries are never freed, because `files` still points to them. */
}
