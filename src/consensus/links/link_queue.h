/*
 * link_queue: the data that waits to be written to one link. The data is kept in three lanes, which
 * are queues with different priorities (links.h). This module also limits the amount of data, and
 * splits messages into frames.
 *
 * Thread: the loop. Never calls a callback.
 * Memory: the log entries in a message are not copied. They must stay valid until
 * link_queue_written() or link_queue_drain() returns their item. Everything else is copied.
 */
#ifndef CONSENSUS_LINKS_LINK_QUEUE_H
#define CONSENSUS_LINKS_LINK_QUEUE_H

#include <raft.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/limits.h"

enum {
    /* A write consists of pieces, each of which is contiguous in memory. Shorter pieces are copied
       into one buffer, because that is cheaper than writing each separately. The limit is a guess
       and was not measured. */
    LINK_COPY_BYTES = 4096,
    /* The most pieces in one write: the large pieces, plus one piece of copied bytes before and
     * after each of them. */
    LINK_PIECES_MAX = 2 * (QO_LINK_WRITE_BYTES / LINK_COPY_BYTES) + 8,
};

enum link_kind { LINK_MESSAGE, LINK_NOTE, LINK_PARCEL };

/* A message of libraft, a note (small, may be lost) or a parcel (data of another module). */
struct link_item {
    struct link_item *next;
    struct raft_io_send *request;
    raft_io_send_cb callback; /* May be NULL. */
    int status;
    enum link_kind kind;
    bool in_order; /* Uses the lane `in_order`, as AppendEntries and TimeoutNow do. */
    /* If a heartbeat has to wait behind other AppendEntries, a copy of it overtakes them, as a sign
     * that the leader is alive. This flag marks that copy. */
    bool sign;
    size_t bytes;           /* The size of the whole item. */
    size_t framed;          /* Bytes that are in frames already. */
    size_t piece, piece_at; /* The next byte: piece 0 is `head`, piece n + 1 is entry n. */
    struct buf head;        /* The encoded item without the bytes of its entries. */
    size_t entries_count;
    struct bytes entries[]; /* Each is followed by zeros up to a multiple of 8. */
};

struct link_items {
    struct link_item *first, *last;
};

struct link_queue {
    struct link_items front, in_order, parcels; /* The lanes, highest priority first. */
    /* Items whose last byte is in the write in progress. */
    struct link_items written;
    uint64_t bytes;
    uint32_t messages;
    uint64_t note_bytes, parcel_bytes;
    /* An item with `sign` is in the queue. */
    bool sign_waits;
    struct buf copied; /* Copied bytes of the write in progress. */
};

/* Returns an item for a message. If the message cannot be sent, the status of the item is
 * RAFT_INVALID or RAFT_TOOBIG, for its callback. */
struct link_item *link_item_of(const struct raft_message *message, struct raft_io_send *request,
                               raft_io_send_cb callback);
void link_item_free(struct link_item *item);
void link_items_add(struct link_items *items, struct link_item *item);
/* Returns NULL at the end. */
struct link_item *link_items_pop(struct link_items *items);

/* Adds an item whose status is 0, and takes ownership of it. If the queue is full, returns false
 * and sets the item's status to RAFT_BUSY. If the message is a heartbeat that has to wait, also
 * adds the extra copy (`sign`). */
bool link_queue_push(struct link_queue *queue, struct link_item *item,
                     const struct raft_message *message);

/* Copies the note, or drops it if too many wait. */
void link_queue_note(struct link_queue *queue, uint8_t kind, struct bytes body);
/* Copies the parcel. Returns false if too many wait. */
bool link_queue_parcel(struct link_queue *queue, uint8_t kind, struct bytes body);

/* Prepares the next write. Its size is at most QO_LINK_WRITE_BYTES plus the headers of a few
 * frames. Returns the number of pieces, or 0 if nothing waits. The pieces point into the queue and
 * into borrowed memory until link_queue_written(). */
size_t link_queue_fill(struct link_queue *queue, struct bytes pieces_out[LINK_PIECES_MAX]);

/* Call this when the write that link_queue_fill() has prepared is finished. Returns the items that
 * are completely written, in order. */
struct link_items link_queue_written(struct link_queue *queue);

/* Empties the queue and returns all items. */
struct link_items link_queue_drain(struct link_queue *queue);

#endif
