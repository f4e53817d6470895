/*
 * judge: decides how a call continues after an answer, or when no answer arrives. These rules make
 * a write take effect exactly once. They are pure functions, so that table-driven tests can check
 * them.
 *
 * Terms
 *   copy    one transmission of a call's request on one connection
 *   lost    describes a copy whose connection ended before the answer, although the socket had
 *           accepted its last byte. A copy whose last byte was not sent cannot have an effect,
 *           because a node executes only complete messages
 *   doubt   the effect of some copy is not known: the copy was lost, or the call stopped waiting
 *           for its answer, or the node answered that it does not know the effect
 *   live    describes a copy in doubt that a node may still execute
 *
 * While a copy is live, a refusal of another copy is not final, because the cluster may accept the
 * live one afterwards (PROTOCOL.md, "Exactly once"). When no copy is live any more, a refusal is
 * final: if an earlier copy had been executed, the cluster would have recognised its request id and
 * returned its receipt.
 *
 * The cluster cannot recognise a repeat of a write without a request id, such as resource.put.
 * If an earlier copy of such a write is in doubt, a refusal proves nothing: the earlier copy may
 * have had its effect, and this effect may be the reason for the refusal. The errors
 * `unauthorized` and `forbidden` prove nothing either, because nodes check rights before they look
 * up the request id.
 *
 * Thread: any.
 */
#ifndef CLIENT_JUDGE_H
#define CLIENT_JUDGE_H

#include <stdbool.h>
#include <stdint.h>

#include "quorder.h"

enum verdict {
    VERDICT_DONE,       /* The call succeeded. */
    VERDICT_REFUSED,    /* The call was refused, and no copy has or will have an effect. */
    VERDICT_BROKEN,     /* A defect of the node ended the call, certainly without an effect. */
    VERDICT_REDIRECTED, /* Repeat the call at the leader that the answer names. */
    VERDICT_AGAIN,      /* Repeat the call after a while. */
    VERDICT_AGAIN_LATE, /* The refusal is not final: repeat the call when no copy is live. */
    VERDICT_UNKNOWN,    /* An earlier copy may have had an effect: end the call as unknown. */
};

/* The parts of an answer on which the rules depend. */
struct answer_facts {
    enum qo_code code;
    bool unknown_effect; /* The node does not know the effect: the error's key `applied` is nil. */
    bool names_leader;   /* The error is not_leader, and contains the leader's address. */
};

/* The state of a call when an answer arrives. */
struct call_facts {
    bool is_write;        /* The call may have an effect. */
    bool is_deduplicated; /* The cluster detects repeats, so sending it again is safe. */
    bool doubt;           /* An earlier copy is in doubt. */
    bool live;            /* An earlier copy was live when the answered copy was sent. */
};

/* Judges one answer. */
enum verdict judge_answer(struct answer_facts facts, struct call_facts call);

/* Returns whether the copy that was answered is in doubt, and therefore live. */
bool judge_doubtful(struct answer_facts facts);

/* Combines the verdicts on two operations of a batch: returns the one that comes later in enum
 * verdict, or VERDICT_AGAIN if either is VERDICT_REDIRECTED. So the batch is repeated if either
 * operation must be repeated, unless the other one ends the call with VERDICT_UNKNOWN. */
enum verdict judge_worse(enum verdict a, enum verdict b);

/* Returns when a copy that is in doubt since `since_us` ceases to be live. `timeout_ms` is the
 * timeout with which the copy was sent. */
int64_t judge_live_until(int64_t since_us, uint32_t timeout_ms);

/* Returns the timeout for one copy: `timeout_ms`, but at most 7/8 of `left_us`, the time until the
 * call's deadline. The margin lets a node report "no effect" before the call ends. The result is at
 * least 1 ms. */
uint32_t judge_copy_timeout_ms(uint32_t timeout_ms, int64_t left_us);

/* Returns the outcome of a call that ends without a final answer. */
enum qo_outcome judge_end(bool is_write, bool doubt);

/* Returns how long to wait after `attempts` failed attempts, in microseconds. The time starts at
 * `min_ms` and doubles with each attempt, up to `max_ms`. Jitter then shortens it by up to half;
 * `chance` is any random number. */
int64_t judge_backoff_us(uint32_t attempts, uint32_t min_ms, uint32_t max_ms, uint64_t chance);

#endif
