/*
 * rebuild: copies the state of one member to another.
 *
 * A member needs this if it is new, or if it was down for so long that the other members no longer
 * have the log entries that it needs. It fetches the state from another member, file by file, into
 * a separate directory. Once the state is complete and checked, the process restarts and installs
 * it (consensus.h, "Rebuilding a member"). Until then the member keeps its old state and answers
 * requests as far as it can. It also votes, unless its new log may be missing entries that it has
 * acknowledged. In that case it abstains (consensus_abstains()).
 *
 * Words
 *   sender, receiver  the member that has the state, and the member that fetches it
 *   session           the transfer of one state from one sender to one receiver
 *   listing           name, size and checksum of each file of the state (store/files.h)
 *   piece             a part of a file, of QO_REBUILD_PIECE_BYTES
 *   round             the transfer of one listing and its files. The member gets the entries after
 *                     that state from the leader's log. If the round took so long that the log may
 *                     no longer have these entries, another round fetches the files that are new
 *                     since then.
 *
 * Limits    The receiver limits the bandwidth: by default it requests one piece per tick
 *           (QO_TICK_MS). At most QO_REBUILD_PIECES pieces are in flight, which limits the memory
 *           that both members need. If the rate allows it, a piece that has been written is
 *           replaced by a new request at once.
 * Failures  A message may be lost: the receiver repeats its request, and after a while asks another
 *           sender. Both timeouts grow with the time that the link needs for a piece.
 *           Complete files stay on the disk, even across a restart, and are reused if they
 *           are in the next listing. Only the same sender lists them again, so the receiver waits
 *           for it as long as the transfer has taken, up to ten minutes, unless three of its
 *           transfers have failed. If the member turns out not to need a rebuild, the files are
 *           removed after a minute.
 * Thread    The loop. Files are read and written on other threads (consensus/host.h).
 */
#ifndef REBUILD_REBUILD_H
#define REBUILD_REBUILD_H

#include <stdbool.h>
#include <stdint.h>

#include "consensus/consensus.h"
#include "store/store.h"

struct rebuild;

struct rebuild_options {
    const char *directory; /* The node directory. Must stay valid until the process ends. */
    struct consensus *consensus;
    struct store *store;
    uint64_t bytes_per_s; /* The transfer rate. 0 means one piece per tick. */
    /* Called when the state is complete. The process must then restart to install it. */
    void (*ready)(void *context);
    void *context;
};

/* Returns an object that lives until the process ends. */
struct rebuild *rebuild_open(const struct rebuild_options *options);

/* Starts to fetch a state that includes all entries before `first_index`, because the leader's log
 * begins there. Does nothing if a rebuild is in progress. */
void rebuild_begin(struct rebuild *rebuild, uint64_t first_index);

/* Tells `member` to rebuild itself, at an operator's request. Returns false if the message cannot
 * be sent now. */
bool rebuild_tell(struct rebuild *rebuild, uint32_t member);

/* Handles a message of another member's rebuild module (messages.h). It has arrived as a parcel,
 * which is the consensus module's name for messages that it carries for other modules. */
void rebuild_parcel(struct rebuild *rebuild, uint32_t from, struct bytes body);

/* Called every QO_TICK_MS. */
void rebuild_tick(struct rebuild *rebuild);

struct rebuild_progress {
    uint32_t from; /* The sender, or 0 if no rebuild is in progress. */
    uint64_t bytes, bytes_total;
    uint64_t rate; /* Bytes per second since the rebuild began. */
};
struct rebuild_progress rebuild_progress(const struct rebuild *rebuild);

#endif
