/*
 * state: the state of the load generator, which sends operations (ops, see op.h) to a cluster and
 * measures them. load.c times the phases of a run, connections.c sends and receives, and slots.c
 * starts and ends ops.
 *
 * Thread: main.
 */
#ifndef BENCH_STATE_H
#define BENCH_STATE_H

#include <assert.h>
#include <stdbool.h>
#include <stdint.h>
#include <time.h>

#include "run.h"

/* Each op in progress occupies one of its connection's slots (struct slot). The lowest bits of a
 * message id are the index of the slot, and the other bits are the slot's generation. */
enum { SLOT_BITS = 10 };
#define SECOND_NS UINT64_C(1000000000)
static_assert(QO_OUTSTANDING_MAX <= 1u << SLOT_BITS, "the index of a slot fits its message id");

enum slot_state {
    SLOT_FREE,
    SLOT_SENT,    /* The answer is outstanding. */
    SLOT_WAITING, /* The request has to be sent again at `due_ns`. */
};

/* Holds one op at a time, from its start until its outcome is known. */
struct slot {
    uint64_t intended_ns; /* When the op was due. */
    uint64_t sent_ns;     /* When its request was last appended to `out` of the connection. */
    uint64_t due_ns;      /* For SLOT_WAITING. */
    struct op op;
    uint32_t generation; /* Counts the slot's requests. Forms the upper bits of the message id. */
    uint8_t state;       /* enum slot_state */
};

enum connection_state { CONNECTION_CLOSED, CONNECTION_CONNECTING, CONNECTION_OPEN };

struct connection {
    int fd;
    enum connection_state state;
    char endpoint[ENDPOINT_SIZE];
    uint32_t index;      /* In load->connections. */
    uint32_t waiting;    /* Slots in SLOT_WAITING. */
    bool polls_out;      /* The socket is registered for EPOLLOUT. */
    uint64_t retry_ns;   /* When to reconnect (if closed), or when to give up (if connecting). */
    struct buf received; /* The beginning of an incomplete answer. */
    struct buf out;      /* Requests; the first `out_sent` bytes have been sent. */
    size_t out_sent;
    bool greets;            /* The answer to `hello` is outstanding. */
    struct tls_stream *tls; /* NULL for a plain connection. */
    struct buf sealed;      /* With TLS: encrypted requests. `out_sent` then counts these bytes. */
    struct slot *slots;
};

enum phase { PHASE_WARMUP, PHASE_MEASURED, PHASE_ENDING };

struct load {
    const struct run_options *options;
    struct op_world *world;
    struct watch *watch;
    int epoll_fd, timer_fd;
    struct connection *connections;
    uint8_t *input;          /* Buffer for reading, shared by all connections. */
    const char *token;       /* The access token, or "" if there is none. */
    struct tls_context *tls; /* NULL for plain connections. */
    struct buf plain;        /* Decrypted answers, on their way to `input`. */
    char leader[ENDPOINT_SIZE];
    uint64_t leader_generation;
    uint64_t random;
    uint64_t next_number; /* The `number` of the next op. Numbers are never reused. */
    uint64_t now_ns;
    uint64_t next_check_ns; /* When to check next for connections that do not answer. */
    uint64_t next_tick_ns;  /* When handle_tick() in load.c runs next; 0 means immediately. */

    /* Only for loads with a fixed rate: a queue of the free slots. */
    uint32_t *free_slots;
    uint32_t slots_count, first_free, free_count;

    /* The current run. */
    enum phase phase;
    uint64_t start_ns, measured_ns, end_ns;
    uint64_t started;   /* The number of ops so far, from which the next due time is calculated. */
    uint64_t in_flight; /* Slots that are not free. */
    uint64_t last_done_ns;
    uint64_t second_ns;     /* End of the second that the next progress line covers. */
    uint64_t errors_before; /* The number of errors at the beginning of that second. */
    struct histogram second;
    struct nodes_usage usage_before;
    int64_t own_cpu_before_us;
    struct run_result *result;
};

static inline uint64_t
monotonic_ns(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * SECOND_NS + (uint64_t)now.tv_nsec;
}

#endif
