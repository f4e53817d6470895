/*
 * links_world: starts members that are connected by real sockets of this host (links.h), and
 * runs their event loop until a condition is true. The kernel chooses the ports. Thread: one.
 */
#ifndef CONSENSUS_LINKS_WORLD_H
#define CONSENSUS_LINKS_WORLD_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "common/bytes.h"
#include "frame.h"
#include "link_hello.h"
#include "links/links.h"

enum { WORLD_WAIT_MS = 60000, SEEN_MAX = 4096 };

/* A received message. */
struct seen {
    unsigned type;
    uint32_t from;
    uint64_t term, index; /* `index` distinguishes messages of one type. */
    uint32_t entries;
    uint64_t bytes, hash; /* The size and the hash of all its entries. */
};

/* A member. */
struct member {
    uint32_t id;
    uv_loop_t *loop;
    struct links *links; /* NULL if the member is not running. */
    struct transport transport;
    int listener;
    uint16_t port;
    char address[QO_ADDRESS_MAX + 1];
    uv_poll_t incoming;
    struct seen seen[SEEN_MAX];
    uint32_t seen_count, notes_count, gone_count, gone_member;
    /* The id of the member that refused a link because this member is a copy of another process
     * (`copied_by`), or was removed (`removed_by`). 0 if no member did. */
    uint32_t copied_by, removed_by;
    uint8_t note_kind;
    uint8_t note[QO_LINK_NOTE_BYTES_MAX];
    size_t note_bytes;
    uint32_t parcels_count, links_up, links_down;
    /* A hash of the bodies of all received parcels, in order. Parcels carry the data of other
     * modules, such as pieces of a checkpoint (links.h). */
    struct digest parcels;
    bool closed;
};

/* Listens at `host` ("127.0.0.1" or "::1") on any port, or on `port` if it is not 0. */
void member_listen(struct member *member, uv_loop_t *loop, uint32_t id, const char *host,
                   uint16_t port);
/* Starts the links of a member that listens. Sets loop and id in `options`, and the cluster id "c"
 * if there is none. */
void member_start(struct member *member, struct links_options options);
/* Sets the members of the cluster that `member` knows. It then dials them. */
void member_meets(struct member *member, const struct member *const *others, uint32_t count);
/* Starts two members on one loop, and runs the loop until they are linked. */
void member_pair(struct member *a, struct member *b, uv_loop_t *loop, const char *host);
bool member_up(const struct member *member, uint32_t other);
/* Pretends that a dial to member `other` was answered by the process with the number `process`.
 * Otherwise `member` would refuse a connection on which the test itself claims to be that process
 * (struct raw). */
void member_saw(struct member *member, uint32_t other, uint64_t process);
/* Closes the links and the listener, as the end of a process does. Waits until they are closed.
 * The member that has stopped last can listen on its port again. */
void member_stop(struct member *member);

typedef bool (*world_fn)(void *context);
/* Runs the loop until `until` returns true. Returns false after WORLD_WAIT_MS. */
bool world_run(uv_loop_t *loop, world_fn until, void *context);
/* Returns false if handles are open, as after a failed test. */
bool world_close(uv_loop_t *loop);

/* -- Connections for which the test itself sends the bytes ------------------------------------- */

struct raw {
    int fd;
    struct buf in;
    bool ended; /* Closed by the other side. */
    struct hello own;
    uint8_t own_bytes[HELLO_BYTES], their_bytes[HELLO_BYTES];
};

/* Connects, without sending anything. */
void raw_dial(struct raw *raw, uint16_t port);
void raw_send(struct raw *raw, struct bytes bytes);
void raw_send_frame(struct raw *raw, enum frame_type type, struct bytes payload);
/* Sends the prefix by which a node recognises a link, and the hello `own`. */
void raw_send_hello(struct raw *raw);
/* Runs the loop until the next frame arrives. Returns false if the connection ends before. */
bool raw_frame(struct raw *raw, uv_loop_t *loop, struct frame *frame_out);
/* Runs until the other side has closed. */
bool raw_ends(struct raw *raw, uv_loop_t *loop);
/* Exchanges hellos; `own` must be set. Returns false if the other side has refused. */
bool raw_greet(struct raw *raw, uv_loop_t *loop);
/* Sends a proof that this side knows the secret. */
void raw_prove(struct raw *raw, struct bytes secret);
/* Exchanges hellos and proofs, and the frame `open`. Returns whether the connection is a link. */
bool raw_open(struct raw *raw, uv_loop_t *loop, struct bytes secret);
void raw_close(struct raw *raw);

#endif
