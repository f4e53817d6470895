/* Writes the manifest of a new snapshot; see log_publish() in log.h. Thread: the loop. */
#include <string.h>

#include "log_state.h"

static void copy_written(struct log_io *io);

static void
write_copy(struct log *log, uint64_t offset)
{
    log->manifest_io = (struct log_io){
        .kind = LOG_IO_WRITE,
        .lane = LOG_LANE_METADATA,
        .file = log->manifest.file,
        .offset = offset,
        .data = log->manifest.copy,
        .size = log->publish_size,
        .done = copy_written,
        .owner = log,
    };
    log->disk->submit(log->disk->context, &log->manifest_io);
}

void
log_publish_work(struct log *log)
{
    if (!log->stopped && log->publish != NULL && !log->publish_begun &&
        log->stored >= log->publish_after) {
        log->publish_begun = true;
        log->manifest_copy = log->manifest.in_turn ? 1 : 0;
        write_copy(log, log_pair_first(&log->manifest));
    }
}

static void
finish_publish(struct log *log)
{
    struct log_publish *request = log->publish;
    log->root = log->publish_root;
    log->publish = NULL;
    /* Normally the caller decides how many entries before the snapshot are kept. But while
     * log_clean() is erasing old entries, the caller's choice is ignored, and all entries below the
     * snapshot's index may be removed. */
    log->removable_index =
        log_is_clean(log) ? log->publish_removable_index : log->root.snapshot_index - 1;
    log_segments_release(log);
    request->done(request);
}

static void
copy_written(struct log_io *io)
{
    struct log *log = io->owner;
    if (log->stopped) {
        return;
    }
    if (io->error != 0) {
        log_stop(log, FATAL_STORAGE, "cannot write the log's manifest: %s", strerror(io->error));
        return;
    }
    if (log->manifest_copy == 0) {
        log->manifest_copy = 1;
        write_copy(log, log_pair_second(&log->manifest));
        return;
    }
    finish_publish(log);
}

void
log_publish(struct log *log, struct log_publish *request, uint64_t index, uint64_t term,
            uint64_t removable_index, struct bytes manifest,
            void (*done)(struct log_publish *request))
{
    uint8_t root[LOG_ROOT_BYTES];
    struct buf content = {0};
    QO_PRE(log->publish == NULL);
    QO_PRE(index > log->root.snapshot_index && index < log->next_index && removable_index <= index);
    QO_PRE(manifest.size + LOG_ROOT_BYTES + LOG_PAIR_HEADER <= log->manifest.copy_bytes);
    request->done = done;
    log->publish = request;
    log->publish_begun = false;
    log->publish_after = log->appended;
    log->publish_removable_index = removable_index;
    log->publish_root = log->root;
    log->publish_root.snapshot_index = index;
    log->publish_root.snapshot_term = term;
    log_root_encode(&log->publish_root, root);
    buf_append(&content, root, sizeof root);
    buf_append(&content, manifest.data, manifest.size);
    log->publish_size = log_pair_encode(&log->manifest, buf_bytes(&content));
    buf_free(&content);
    log_publish_work(log);
}
