/*
 * user: a simulated program that speaks the protocol with a real node (node/real_node.h). It has
 * one connection to a random member, and one request at a time. After a temporary error it
 * connects again. While faults are injected, it also disconnects or reads slowly at random times.
 * Thread: the simulator has only one.
 */
#ifndef SIMULATION_USERS_USER_H
#define SIMULATION_USERS_USER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/error.h"

struct user;

struct user_kind {
    /* Called shortly after each message from the node and after each new connection, unless a
     * request is pending. May send a message. */
    void (*act)(struct user *user);
    /* Receives a result, or an error that is not temporary. `result` is valid only for QO_OK. */
    void (*answered)(struct user *user, enum qo_error error, struct bytes result);
    /* Receives the parameters of feed.events. May be NULL. */
    void (*notified)(struct user *user, struct bytes parameters);
    /* Called when the connection has ended. May be NULL. */
    void (*disconnected)(struct user *user);
    /* Returns the member to connect to, or 0 to wait. If NULL, the member is random. */
    unsigned (*choose_member)(void);
};

/* The first field of the struct of each kind of user. */
struct user {
    const struct user_kind *kind;
    struct connection *connection; /* NULL while disconnected. */
    unsigned member;
    uint32_t msgid; /* Of the last request. */
    bool pending;   /* The last request has no answer yet. */
    int64_t act_us; /* When `act` is due. Alarms for other times are ignored. */
    struct buf message;
};

void user_start(struct user *user, const struct user_kind *kind);
/* Calls `act` after this time, and not before. */
void user_pause(struct user *user, int64_t for_us);
/* Ends the connection, and with it any pending request. The user soon connects again. */
void user_disconnect(struct user *user);

/* These two functions begin a message. The caller appends `pairs` parameters to the returned
 * buffer, and calls user_send(). */
struct buf *user_request(struct user *user, const char *method, uint32_t pairs);
struct buf *user_notification(struct user *user, const char *method, uint32_t pairs);
void user_send(struct user *user);

void user_put_number(struct buf *out, const char *key, uint64_t value);
void user_put_text(struct buf *out, const char *key, const char *value);
/* Appends `wait_ms`. It is short while faults are injected. After that it is so long that the end
 * of the wait cannot hide a lost wake-up. */
void user_put_wait(struct buf *out);
/* Returns the encoded value of a key in a map. Ends the run with a finding if the key is missing.
 */
struct bytes user_field(struct bytes map, const char *key);

enum user_phase {
    USER_FAULTY,
    USER_RELIABLE, /* Users inject no faults, and use only members that receive entries. */
    USER_GONE,     /* Users disconnect permanently. */
};
void user_set_phase(enum user_phase next);
/* Returns true with a probability of `permille` / 1000, but only in the phase USER_FAULTY. */
bool user_misbehaves(uint32_t permille);

#endif
