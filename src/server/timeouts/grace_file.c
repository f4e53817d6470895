/* See grace_file.h. Thread: loop; write_record() on a thread of libuv's pool. */
#include "timeouts/grace_file.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "common/assert.h"

struct grace_file {
    int fd;          /* -1 if the file could not be opened. */
    bool is_writing; /* The pool's thread reads `record`. */
    struct engine_grace_record record;
    uv_work_t work;
};

struct grace_file *
grace_file_open(struct node *node)
{
    char path[QO_PATH_MAX + 16];
    struct grace_file *file = mem_zalloc(sizeof *file);
    (void)snprintf(path, sizeof path, "%s/writable", node->options.directory);
    file->fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (file->fd >= 0 && pread(file->fd, file->record.bytes, sizeof file->record.bytes, 0) > 0) {
        engine_load_grace(node->engine, &file->record);
    }
    return file;
}

static void
write_record(uv_work_t *work)
{
    const struct grace_file *file = work->data;
    ssize_t written = pwrite(file->fd, file->record.bytes, sizeof file->record.bytes, 0);
    (void)written; /* A full disk is reported elsewhere. */
}

static void
end_write(uv_work_t *work, int status)
{
    (void)status;
    ((struct grace_file *)work->data)->is_writing = false;
}

void
grace_file_save(struct node *node, const struct engine_grace_record *record)
{
    struct grace_file *file = node->grace_file;
    if (file->is_writing) {
        return;
    }
    file->record = *record;
    file->is_writing = true;
    file->work.data = file;
    int failed = uv_queue_work(&node->loop, &file->work, write_record, end_write);
    QO_ASSERT(failed == 0);
}
