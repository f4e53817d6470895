/*
 * result: the result of a call, from a node's answer or from a failure of the client itself.
 *
 * Thread: the one that creates the result, until result_complete(). Afterwards the result is
 * immutable. Memory: the result's own arena.
 */
#ifndef CLIENT_RESULTS_RESULT_H
#define CLIENT_RESULTS_RESULT_H

#include "common/arena.h"
#include "judge.h"
#include "quorder.h"
#include "requests/prepared.h"
#include "results/body.h"
#include "wire/response.h"

struct qo_result {
    struct arena arena; /* Owns everything below. */
    enum qo_outcome outcome;
    uint32_t copies;
    const char *request_id, *node;
    const char **batch_ids; /* The request ids of a batch that is not atomic. */
    size_t batch_ids_count;
    struct answer_facts facts; /* Used to decide whether to retry the call (judge.h). */
    const struct body *body;   /* NULL if no node answered. */
    struct bytes keys;         /* The map in `body` that qo_result_value() reads. */
    struct qo_failure *failure;
    struct qo_receipt *receipt;
    struct qo_order *orders;
    size_t orders_count;
    struct qo_event *events;
    size_t events_count;
    struct qo_item *items;            /* The results of a batch, one for each operation. */
    struct answer_facts *items_facts; /* Like `facts`, for each operation of a batch. */
    size_t items_count;
    struct qo_page *page;
    struct qo_hello *hello;
    struct qo_ping *ping;
    struct qo_machine *machines;
    size_t machines_count;
    struct qo_status *status;
};

/* Reads the answer of `node`. Returns NULL if it is not a valid answer to this request. */
struct qo_result *result_of_answer(const struct prepared *request, const char *node,
                                   const struct wire_answer *answer);
/* Makes the result of a failure that no node reported. Copies `message`; `node` may be NULL. */
struct qo_result *result_of_failure(const struct prepared *request, const char *node,
                                    enum qo_code code, const char *message);
/* Makes the result (bad_request) of a request that cannot be sent. */
struct qo_result *result_of_invalid_request(const struct prepared *request);
/* Gives the answer to a batch the error unknown_outcome. Used if the node has answered each
 * operation, but the answers do not show whether an earlier copy was executed. */
void result_fail_as_unknown(struct qo_result *result);

/* Sets the fields that are known only at the end of the call. `copies` is the number of times that
 * the request was sent. `doubt` is true if the effect of one of these transmissions is unknown
 * (judge.h). */
void result_complete(struct qo_result *result, enum qo_outcome outcome, uint32_t copies,
                     bool doubt);

#endif
