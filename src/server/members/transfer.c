/* Handles leader.transfer. Thread: loop. */
#include <stdio.h>

#include "common/assert.h"
#include "common/limits.h"
#include "requests/handler.h"
#include "wire/response.h"

/* The request in progress. Only one transfer can be in progress. */
static struct {
    struct node *node;
    struct request *request;
    uint64_t to; /* The member that should lead; 0 if any member will do. */
} pending;

static void
answer_transfer(struct node *node, struct request *request, uint32_t leader_id)
{
    struct consensus_status status;
    consensus_status(node->consensus, &status);
    request_target_member(request, leader_id);
    struct buf *out = request_result_begin(node, request);
    struct bytes leader =
        status.leader_id == leader_id ? bytes_text(status.leader_address) : BYTES_NONE;
    wire_put_transfer(out, leader, leader_id);
    request_finish(node, request);
}

/* `why` is the part of the message after the colon, such as "it does not exist". */
static void
reject_transfer(struct node *node, struct request *request, uint64_t to, const char *why)
{
    char message[QO_ERROR_MESSAGE_MAX + 1];
    if (to != 0) {
        (void)snprintf(message, sizeof message, "Member %llu cannot become the leader: %s.",
                       (unsigned long long)to, why);
    } else {
        (void)snprintf(message, sizeof message, "No other member can become the leader: %s.", why);
    }
    request_refuse_field(node, request, "to", message);
}

/* The signal that makes a member start an election does not expire, so a member that was slow to
 * react can still take the lead later. */
static void
report_unknown_outcome(struct node *node, struct request *request, const char *why)
{
    char message[QO_ERROR_MESSAGE_MAX + 1];
    (void)snprintf(
        message, sizeof message,
        "The member was asked to start an election, but %s. It may still become the leader.", why);
    const struct wire_failure failure = {.error = QO_UNKNOWN_OUTCOME,
                                         .message = bytes_text(message)};
    request_refuse(node, request, &failure);
}

static void
on_transferred(void *context, uint32_t leader_id, const char *why)
{
    struct request *request = pending.request;
    (void)context;
    QO_ASSERT(request != NULL);
    pending.request = NULL;
    if (why == NULL) {
        answer_transfer(pending.node, request, leader_id);
    } else if (consensus_transfer_was_signalled(pending.node->consensus)) {
        report_unknown_outcome(pending.node, request, why);
    } else {
        reject_transfer(pending.node, request, pending.to, why);
    }
}

/* Reports whether each possible target has `leads_last`, and would return the leadership to this
 * node. `to` is 0 for any voter. */
static bool
would_return(struct node *node, uint32_t to)
{
    struct consensus_status status;
    uint32_t targets = 0, last = 0;
    consensus_status(node->consensus, &status);
    for (uint32_t i = 0; i < status.members_count; i++) {
        const struct consensus_member_status *member = &status.members[i];
        if (member->id != node->identity->node_id && member->role == CONSENSUS_VOTER &&
            member->reachable && (to == 0 || member->id == to)) {
            targets++;
            last += member->leads_last ? 1 : 0;
        }
    }
    return targets > 0 && last == targets && !node->options.leads_last &&
           !consensus_should_yield(node->consensus);
}

static void
start_transfer(struct node *node, struct request *request, const struct wire_request *wire)
{
    if (wire->has_to && wire->to == node->identity->node_id) {
        answer_transfer(node, request, node->identity->node_id);
        return;
    }
    if (wire->has_to && (wire->to == 0 || wire->to > UINT32_MAX)) {
        reject_transfer(node, request, wire->to, "it does not exist");
        return;
    }
    uint32_t to = wire->has_to ? (uint32_t)wire->to : 0;
    if (would_return(node, to)) {
        reject_transfer(node, request, to,
                        to != 0 ? "it has the setting `leads_last`"
                                : "all that respond have the setting `leads_last`");
        return;
    }
    enum qo_error error = consensus_transfer(node->consensus, to, on_transferred, NULL);
    if (error == QO_OK) {
        QO_ASSERT(pending.request == NULL);
        request->core.proposed = true; /* If it times out, the answer is "outcome unknown". */
        pending.node = node;
        pending.request = request;
        pending.to = to;
    } else if (error == QO_NOT_FOUND) {
        reject_transfer(node, request, to,
                        to != 0 ? "it has no vote in this cluster" : "none is reachable");
    } else {
        request_refuse_for_now(node, request, error == QO_NOT_LEADER ? QO_UNAVAILABLE : error);
    }
}

HANDLER(WIRE_LEADER_TRANSFER) = {.start = start_transfer, .needs_no_room = true};
