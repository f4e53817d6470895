/* receiver: fetches the state of another member. rebuild/rebuild.h explains the terms: session,
 * listing, piece and round. Thread: the loop. */
#ifndef REBUILD_RECEIVER_H
#define REBUILD_RECEIVER_H

#include "consensus/host.h"
#include "messages.h"
#include "rebuild/rebuild.h"

enum receiver_state {
    RECEIVER_IDLE,
    RECEIVER_ASKING,    /* Waits for a sender's offer. */
    RECEIVER_LISTING,   /* Fetches the listing. */
    RECEIVER_COMPARING, /* Compares the listing with the files of earlier rounds. */
    RECEIVER_FETCHING,  /* Fetches a file. */
    RECEIVER_FINISHING, /* Makes the fetched file durable. */
    RECEIVER_CHECKING,  /* Opens the complete state to check it against the sender's offer. */
    RECEIVER_READY,     /* The process restarts and installs the state. */
    RECEIVER_REMOVING,  /* Removes the files of a rebuild that is no longer needed. */
};

enum piece_state { PIECE_FREE, PIECE_REQUESTED, PIECE_WRITING };

struct receiver;

struct receiver_piece {
    struct host_work work;
    struct receiver *receiver;
    enum piece_state state;
    bool written;
    int error;
    const char *name; /* Points into `receiver->files`, which do not change during the write. */
    uint64_t offset, requested_ms;
    struct buf bytes;
};

struct receiver {
    struct rebuild_options options;
    const struct host *host;
    uint32_t self;
    enum receiver_state state;
    /* Three paths: DIRECTORY/incoming (consensus/start/fetched_state.h), the database in it, and
     * the temporary name that the database has while it is being checked. */
    char incoming[QO_PATH_MAX + 1], database[QO_PATH_MAX + 1], checked[QO_PATH_MAX + 1];
    bool is_requested; /* An operator has requested a rebuild. */
    /* `incoming` may contain files of an unfinished rebuild. `needed_ms` is the last time at which
     * the member needed them, or had no leader that could report this. */
    bool has_files;
    uint64_t needed_ms;
    uint64_t least; /* The state must include this entry of the log. */
    uint32_t from;  /* The sender. */
    uint32_t turn;  /* Counts the senders that were asked. */
    /* The sender of the complete files on this disk, or 0; when their transfer began; and until
     * when no other sender is asked. */
    uint32_t preferred;
    uint64_t preferred_since_ms, preferred_until_ms;
    /* Its sessions that have failed after an offer, since `bytes` reached `preferred_bytes`. */
    uint32_t preferred_failures;
    uint64_t preferred_bytes;
    uint64_t session;
    /* When the transfer last made progress. If it is 0, the next sender is asked at once. */
    uint64_t answered_ms;
    uint64_t retry_ms; /* No sender is asked before this time. */
    uint32_t round;
    uint64_t round_ms; /* When the round began. */
    /* `index`, `digest` and `start` come from the sender's offer. */
    uint64_t index; /* The index of the last log entry in the state. */
    struct digest digest;
    struct buf start; /* From consensus_describe_start(): how the log continues after the state. */
    struct buf listing;
    struct receiver_file {
        struct store_file file;
        bool complete;
    } * files;
    uint32_t files_count;
    /* Figures for rebuild_progress(). `bytes_total` is the size of all files in the listing, and
     * `bytes` is the part of it that is already on this disk. `fetched` counts the bytes that have
     * arrived in all rounds together. */
    uint64_t bytes, bytes_total, fetched, began_ms;
    /* The transfer in progress. `number` is 0 for the listing, and n for the n-th file. */
    uint32_t number;
    uint64_t size, requested, done; /* In bytes; done <= requested <= size. */
    struct receiver_piece pieces[QO_REBUILD_PIECES];
    uint64_t travel_ms; /* The estimated time that the link needs for a whole piece. */
    uint64_t served_ms; /* When the piece that arrived last was requested. */
    uint64_t paced_us;  /* See rebuild/pace.h. */
    /* The background job that works on many files, for example to compare or check them. Only one
     * runs at a time. `working` is set while it runs, and `worked` if it has succeeded. */
    struct host_work work;
    bool working, worked;
    int error;
};

void receiver_open(struct receiver *receiver, const struct rebuild_options *options);
void receiver_begin(struct receiver *receiver, uint64_t first_index);
/* Begins a rebuild that an operator has requested, and retries it until it succeeds. */
void receiver_begin_requested(struct receiver *receiver);

/* These three functions handle REBUILD_OFFER, REBUILD_REFUSE and REBUILD_PIECE from a sender. */
void receiver_offered(struct receiver *receiver, uint32_t from, uint64_t session,
                      struct cursor *rest);
void receiver_refused(struct receiver *receiver, uint32_t from, uint64_t session,
                      struct cursor *rest);
void receiver_piece(struct receiver *receiver, uint32_t from, uint64_t session,
                    struct cursor *rest);

void receiver_tick(struct receiver *receiver);
struct rebuild_progress receiver_progress(const struct receiver *receiver);

#endif
