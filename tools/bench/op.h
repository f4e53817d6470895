/*
 * op: one operation of the benchmark: a transition, a creation or a read of one order.
 *
 * Encodes the request and checks the answer. The request id and the attribute `note` are calculated
 * from the op's `number`, so that a request that is sent again differs only in its message id.
 *
 * With batches, an op is one request that does the same to several orders, which are its parts.
 *
 * Thread: main.
 */
#ifndef BENCH_OP_H
#define BENCH_OP_H

#include <stdbool.h>
#include <stdint.h>

#include "common/arena.h"
#include "common/bytes.h"
#include "cycle.h"
#include "orders.h"
#include "shop.h"
#include "wire/request.h"
#include "wire/response.h"

enum op_kind {
    OP_TRANSITION,
    OP_CREATE,
    OP_READ,
    OP_KINDS,
    OP_REFRESH = OP_KINDS, /* Reads an order after an unexpected answer; not part of the load. */
};
const char *op_kind_name(enum op_kind kind);

enum { OP_REQUEST_ID_SIZE = 16, OP_NOTE_SIZE = 32, OP_NONCE_SIZE = 8 };
enum { OP_BATCH_MAX = 500 }; /* The answer must fit the input buffer (connections.h). */

/* Shared by all ops of a run. */
struct op_world {
    const struct cycle *cycle; /* NULL in the shop workload. */
    struct shop *shop;         /* NULL in the plain workload. */
    struct orders *orders;     /* In the shop workload, only the prefix is set. */
    uint32_t batch;            /* Operations in each order.batch, or 0 for single requests. */
    char nonce[OP_NONCE_SIZE]; /* Makes the request ids of this process unique. */
    uint64_t seed;
    uint32_t timeout_ms; /* If 0, the server's default applies. */
    enum wire_consistency consistency;
    struct arena arena; /* Temporary memory of op_check(). */
};

struct op {
    uint64_t number; /* Below 2^48. `number + part` is unique in this process. */
    uint64_t life;   /* Shop: the `number` of the op that created the orders. */
    uint64_t seq;    /* Shop: the highest seq of the previous step. */
    uint32_t order;  /* Index of the first part in world->orders; unused for OP_CREATE. */
    uint16_t part;   /* The part that OP_REFRESH reads. */
    uint16_t copies; /* How often the request has been sent. */
    uint8_t kind;    /* enum op_kind */
    uint8_t step;    /* Shop: enum shop_step */
};

static inline uint32_t
op_parts(const struct op_world *world)
{
    return world->batch > 0 ? world->batch : 1;
}

/* Returns the number of values that `op.order` can have. It is also the distance between the orders
 * of two parts: neighbours in the store would be cheaper to write than the orders of a real batch.
 */
static inline uint32_t
op_groups(const struct op_world *world)
{
    return world->orders->count / op_parts(world);
}

/* Appends the request to `out`. */
void op_encode(const struct op_world *world, const struct op *op, uint32_t msgid, struct buf *out);
/* Appends a `hello` request with the program's name, and with the token unless it is empty. */
void op_encode_hello(uint32_t msgid, const char *token, struct buf *out);

enum op_outcome {
    OP_DONE,    /* The answer is correct; world->orders is up to date. */
    OP_RETRY,   /* A temporary error, such as overload. Resend after `retry_after_ms`. */
    OP_REFUSED, /* The cluster refused the request, although it should be valid. */
    OP_WRONG,   /* The answer is incorrect. */
};

struct op_verdict {
    enum op_outcome outcome;
    enum qo_error error; /* For OP_RETRY and OP_REFUSED. */
    uint32_t retry_after_ms;
    uint64_t seq;  /* For OP_DONE of a write: the highest seq of the receipts. */
    bool replayed; /* For OP_DONE: an earlier copy of the request had been executed. */
    char why[160]; /* The problem (OP_WRONG), or the server's message (OP_REFUSED). */
};

/* Checks an answer. `body` is its result or error. Sets `verdict->outcome`, and only those other
 * fields that apply to this outcome. */
void op_check(struct op_world *world, const struct op *op, bool is_error, struct bytes body,
              struct op_verdict *verdict);

/* Records that the op will get no receipt, although some of its parts may have been executed. */
void op_abandon(struct op_world *world, const struct op *op);

/* Makes a request id from the nonce and the lowest 48 bits of `number`. */
void op_request_id(const struct op_world *world, uint64_t number, char out[OP_REQUEST_ID_SIZE]);

/* splitmix64 (Steele, Lea, Flood, OOPSLA 2014). */
static inline uint64_t
op_random(uint64_t *state)
{
    uint64_t z = (*state += UINT64_C(0x9e3779b97f4a7c15));
    z = (z ^ (z >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ (z >> 27)) * UINT64_C(0x94d049bb133111eb);
    return z ^ (z >> 31);
}

#endif
