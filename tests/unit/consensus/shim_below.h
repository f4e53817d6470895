/*
 * shim_below: tests the shim (raft/shim.h) alone, the layer between libraft and the disk and
 * network. In place of libraft, there is a struct raft whose fields the test sets. In place of the
 * disk and network, there is a raft_io that only records its calls. So a test case is one call and
 * its effects. Thread: one.
 */
#ifndef CONSENSUS_SHIM_BELOW_H
#define CONSENSUS_SHIM_BELOW_H

#include <raft.h>
#include <stdbool.h>

#include "raft/shim.h"

enum { PENDING_MAX = 16, ENTRY_BYTES = 1024 * 1024, ENTRIES = 40 };

struct fake {
    struct fake *before;
    struct raft_io io;
    struct raft raft;
    struct shim shim;
    raft_io_tick_cb tick;
    raft_io_recv_cb recv;
    raft_time now;
    struct raft_io_append *appends[PENDING_MAX];
    unsigned appends_count;
    struct raft_io_send *sends[PENDING_MAX];
    unsigned sends_count;
    struct raft_message message; /* The last message that was sent. */
    raft_term term;
    raft_id vote;
    /* Calls of libraft's callbacks. */
    unsigned completed, received, ticked;
    int status;                   /* The status of the last completion. */
    struct raft_message incoming; /* The last message that libraft received. */
    struct raft_request_vote first_vote;
    bool voted; /* Whether libraft saw itself as a voter at the last tick or message. */
};

extern struct fake *fake; /* The node under test. */
extern struct raft_entry entries[ENTRIES];

/* Starts a follower in term 3. Each of `entries` has 8 bytes and term 3. */
int set_up(void **state);

/* Makes this node the leader of members 1 and 2. Returns libraft's record of what member 2 has
 * received. */
struct raft_progress *lead(void);
/* Gives this node a log of 10 entries after `offset`. */
void set_log_after(raft_index offset);

void tick_after(unsigned ms);
/* Lets a message from member 2 arrive. */
void receive(struct raft_message message);
/* Lets member 2 answer an append request. `rejected` is the rejected index, or 0. `last` is the end
 * of member 2's log. */
void answer(raft_term term, raft_index rejected, raft_index last);
int append(struct raft_io_append *request, unsigned n);
void finish_append(unsigned i);
/* Sends `n` entries after `previous` to member 2. */
int send_entries(struct raft_io_send *request, raft_index previous, unsigned n, raft_index commit);

/* libraft's callbacks: they count completions. */
void send_completed(struct raft_io_send *request, int status);
void append_completed(struct raft_io_append *request, int status);

/* Runs `body` in a child process. Returns its exit status, 0 if `body` returned. */
int status_of_child(void (*body)(void));

#endif
