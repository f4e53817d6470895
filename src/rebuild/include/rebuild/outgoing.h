/*
 * outgoing: a checkpoint of this node's store that one receiver fetches in pieces.
 *
 * Other members fetch a checkpoint to rebuild themselves (sender.h), and clients fetch one to
 * create a backup (server/backup/backups.h). Each of these two modules has its own `struct
 * outgoing`. The module decides which receiver to serve, and sends the pieces in its own message
 * format.
 *
 * The files of a checkpoint are hard links. As long as they exist, files that the store has deleted
 * in the meantime still take up disk space. So a checkpoint is always removed again: when it is
 * released, when another one is requested, or when the receiver has asked for nothing for
 * `idle_ms`. The store removes the checkpoints of a crashed process when it opens.
 *
 * Each piece of a table is checked before it is sent (store/damage.h). A new finding releases the
 * checkpoint, so that the receiver starts again, with an intact member if there is one. A
 * checkpoint that already has a finding is sent as it is.
 *
 * Limits    One checkpoint at a time, and OUTGOING_PIECES pieces in memory.
 * Failures  The process ends if the disk fails (FATAL_STORAGE).
 * Thread    The loop. Files are created, read and removed on other threads (consensus/host.h).
 */
#ifndef REBUILD_OUTGOING_H
#define REBUILD_OUTGOING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/limits.h"
#include "consensus/host.h"
#include "store/files.h"
#include "store/store.h"
#include "store/table_check.h"

enum { OUTGOING_PIECES = QO_REBUILD_PIECES };

struct outgoing;

/* A part of a file, read into a message. */
struct outgoing_piece {
    /* The caller writes the head of its message here; the bytes of the file are appended. */
    struct buf message;
    void *request; /* For the caller's use. */
    /* The rest belongs to outgoing.c. */
    struct outgoing *outgoing;
    enum { OUTGOING_PIECE_FREE, OUTGOING_PIECE_QUEUED, OUTGOING_PIECE_READING } state;
    uint64_t turn; /* Pieces are read in the order in which they were requested. */
    const struct store_file *file;
    uint64_t offset;
    size_t size;
    struct table_check check;
    bool is_damaged;
    struct host_work work;
};

struct outgoing_options {
    const struct host *host;
    struct store *store;
    enum store_receiver directory; /* Where the store puts the checkpoint. */
    uint64_t idle_ms;
    /* The average time between two reads. The pauses leave disk bandwidth for the node's own work.
     * 0 if the receiver limits its rate itself. */
    uint64_t piece_us;
    void *owner;
    /* Called when the checkpoint has been made and can be read. */
    void (*made)(void *owner);
    /* Called when `piece->message` is complete. If `piece->is_damaged`, it must not be sent, and
     * the checkpoint has been released. The piece is free again when this returns. */
    void (*piece_read)(void *owner, struct outgoing_piece *piece);
    /* Called when the receiver has asked for nothing for `idle_ms`. The checkpoint is then
     * released. */
    void (*expired)(void *owner);
};

/* The state of the checkpoint on the disk. */
enum outgoing_state {
    OUTGOING_NONE,
    OUTGOING_MAKING,
    OUTGOING_MADE,
    OUTGOING_REMOVING,
};

struct outgoing {
    struct outgoing_options options;
    enum outgoing_state state;
    bool requested; /* A new checkpoint is made once the current one is removed. */
    /* The current checkpoint is no longer needed. It is removed as soon as it is complete and all
     * requested pieces have been read. */
    bool released;
    uint64_t touched_ms, read_us, turns;
    struct outgoing_piece pieces[OUTGOING_PIECES];
    struct host_work work;
    /* The checkpoint. Valid while outgoing_is_ready(). */
    struct applied_point point;
    char directory[QO_PATH_MAX + 1];
    struct store_file *files;
    uint32_t files_count;
    bool has_findings;
};

void outgoing_open(struct outgoing *outgoing, const struct outgoing_options *options);

/* Removes the previous checkpoint, if any, and makes one of the current state. Calls `options.made`
 * when it is ready. */
void outgoing_request(struct outgoing *outgoing);
/* Removes the checkpoint, which the receiver no longer needs. */
void outgoing_release(struct outgoing *outgoing);
/* Returns whether there is a checkpoint that can be read. */
bool outgoing_is_ready(const struct outgoing *outgoing);
/* Returns whether a checkpoint was requested and not yet released. */
bool outgoing_is_used(const struct outgoing *outgoing);
/* Restarts the timeout `idle_ms`. Call this when the receiver shows that it still uses the
 * checkpoint. */
void outgoing_touch(struct outgoing *outgoing);

/* Returns a piece with an empty message for outgoing_read(), or NULL if all are in use. */
struct outgoing_piece *outgoing_free_piece(struct outgoing *outgoing);
/* Reads `size` bytes at `offset` of `files[file]`. Calls `options.piece_read` when they have been
 * read. */
void outgoing_read(struct outgoing *outgoing, struct outgoing_piece *piece, uint32_t file,
                   uint64_t offset, size_t size);

/* Call it every QO_TICK_MS. */
void outgoing_tick(struct outgoing *outgoing);

#endif
