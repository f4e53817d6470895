/* See methods.h. Thread: loop. */
#include "methods.h"

#include <stdio.h>

#include "access/guard.h"
#include "access/hello.h"
#include "access/identity.h"
#include "access/records.h"
#include "answers.h"
#include "backup/backups.h"
#include "cleans.h"
#include "common/assert.h"
#include "common/level.h"
#include "common/limits.h"
#include "consumers/commands.h"
#include "consumers/leases.h"
#include "definitions.h"
#include "forgets.h"
#include "members/joins.h"
#include "members/members.h"
#include "members/transfer.h"
#include "reads/feeds.h"
#include "reads/read_jobs.h"
#include "reads/readers.h"
#include "reads/takes.h"
#include "sessions/level_check.h"
#include "sessions/old_leader.h"
#include "status/audit.h"
#include "status/status.h"
#include "wire/response.h"
#include "writes.h"

/* -- cluster.upgrade --------------------------------------------------------------------------- */

/* Writes the ids of the members that do not support the newest cluster level yet to `out`, in the
 * form "1, 2 and 3". Returns their number. */
static uint32_t
list_old_members(struct node *node, char *out, size_t size)
{
    struct consensus_status status;
    uint32_t ids[QO_MEMBERS_MAX], count = 0;
    size_t used = 0;
    consensus_status(node->consensus, &status);
    for (uint32_t i = 0; i < status.members_count; i++) {
        if (consensus_level_of(node->consensus, status.members[i].id) < LEVEL_NEWEST) {
            ids[count++] = status.members[i].id;
        }
    }
    out[0] = '\0';
    for (uint32_t i = 0; i < count && used < size; i++) {
        const char *separator = i == 0 ? "" : i + 1 == count ? " and " : ", ";
        used += (size_t)snprintf(out + used, size - used, "%s%u", separator, ids[i]);
    }
    return count;
}

/* If a member does not support the newest level yet, rejects the request and returns true. The node
 * that receives the request makes this check, so it works even if the leader still runs the
 * previous release. */
static bool
reject_early_upgrade(struct node *node, struct request *request)
{
    char message[QO_ERROR_MESSAGE_MAX + 1], members[QO_ERROR_MESSAGE_MAX / 2];
    if (node->view->level == LEVEL_NEWEST || engine_level_lacks(node->engine) == 0) {
        return false;
    }
    if (node->view->epoch == 0) { /* The first entry of a new cluster is about to set the level. */
        request_refuse_for_now(node, request, QO_UNAVAILABLE);
        return true;
    }
    bool is_one = list_old_members(node, members, sizeof members) == 1;
    (void)snprintf(message, sizeof message,
                   is_one ? "Member %s does not run this release yet, or does not answer: update "
                            "and start it first."
                          : "Members %s do not run this release yet, or do not answer: update and "
                            "start them first.",
                   members);
    request_refuse_field(node, request, "level", message);
    return true;
}

/* -- Reads ------------------------------------------------------------------------------------- */

static void
answer_read(struct node *node, struct read_job *job)
{
    request_answer(node, job->request, buf_bytes(&job->out));
    readers_drop_job(node, job);
}

static void
start_read(struct node *node, struct request *request, struct bytes message,
           const struct wire_request *wire)
{
    QO_PRE(wire->class == WIRE_CLASS_LOCAL || wire->class == WIRE_CLASS_LINEARIZABLE);
    struct read_job *job = readers_new_job(node, request, message.size);
    if (job == NULL) {
        return;
    }
    buf_append(&job->message, message.data, message.size);
    job->run = read_job_method;
    job->done = answer_read;
    job->read.min_seq = wire->has_min_seq ? wire->min_seq : 0;
    if (wire->class == WIRE_CLASS_LOCAL) {
        job->may_lack_entries = consensus_may_lack_entries(node->consensus);
        engine_wait(node->engine, &job->read);
    } else {
        engine_read(node->engine, &job->read);
    }
}

/* -- Requests that a leader answers ------------------------------------------------------------ */

static bool
creates_orders(const struct wire_request *wire)
{
    for (uint32_t i = 0; i < wire->operations_count; i++) {
        if (wire->operations[i].kind == WIRE_CREATE) {
            return true;
        }
    }
    return false;
}

static bool
is_consumer_command(enum wire_method method)
{
    return method == WIRE_CONSUMER_PUT || method == WIRE_CONSUMER_RENEW ||
           method == WIRE_CONSUMER_DONE || method == WIRE_CONSUMER_RETRY ||
           method == WIRE_CONSUMER_SKIP || method == WIRE_CONSUMER_RESET ||
           method == WIRE_CONSUMER_STOP || method == WIRE_CONSUMER_START ||
           method == WIRE_CONSUMER_REMOVE;
}

static void
answer_as_leader(struct node *node, struct request *request, struct bytes message,
                 const struct wire_request *wire)
{
    struct engine_failure failure;
    QO_PRE(!request->core.answered && wire->class != WIRE_CLASS_LOCAL);
    if (wire->class == WIRE_CLASS_WRITE && !guard_admits(node, request, wire)) {
        return;
    }
    if (wire->method == WIRE_LEADER_TRANSFER) {
        transfer_lead(node, request, wire);
    } else if (wire->class != WIRE_CLASS_WRITE) {
        start_read(node, request, message, wire);
    } else if (!engine_admit(node->engine, creates_orders(wire), wire->operations_count,
                             &failure)) {
        answer_failed(node, request, &failure);
        request_release(node, request);
    } else if (wire->method == WIRE_MACHINE_PUT) {
        definitions_put(node, request, wire);
    } else if (wire->method == WIRE_ORDER_TAKE) {
        takes_order(node, request, wire);
    } else if (wire->method == WIRE_ORDER_FORGET) {
        forgets_order(node, request, message, wire);
    } else if (wire->method == WIRE_CONSUMER_TAKE) {
        leases_take(node, request);
    } else if (is_consumer_command(wire->method)) {
        consumer_command(node, request, wire);
    } else if (wire->method == WIRE_MEMBER_CHANGE) {
        members_change(node, request, wire);
    } else if (wire->method == WIRE_MEMBER_JOIN) {
        joins_add_member(node, request, wire);
    } else {
        write_request(node, request, wire);
    }
}

/* Forwards a request to the leader. If the client has authenticated, adds its identity. For
 * member.change, also adds the client's address and name. */
static void
forward_to_leader(struct node *node, struct request *request, struct bytes message,
                  const struct wire_request *wire)
{
    bool names_client = wire->method == WIRE_MEMBER_CHANGE && node->view->level >= LEVEL_5 &&
                        wire->client.size == 0;
    if (!names_client && request->identity == NULL) {
        engine_forward(node->engine, &request->core, message);
        return;
    }
    struct buf more = {0};
    if (request->identity != NULL) {
        identity_put(&more, request->identity);
    }
    if (names_client) {
        members_add_client(node, request, message, &more);
    } else {
        buf_append(&more, message.data, message.size);
    }
    engine_forward(node->engine, &request->core, buf_bytes(&more));
    buf_free(&more);
}

/* Answers if this node leads. Otherwise forwards the request to the leader, or rejects it if no
 * leader is known. */
static void
answer_by_leader(struct node *node, struct request *request, struct bytes message,
                 const struct wire_request *wire)
{
    uint32_t leader_id = node_leader_id(node);
    if (engine_leads(node->engine, request->core.write)) {
        answer_as_leader(node, request, message, wire);
    } else if (leader_id == 0 || leader_id == node->identity->node_id) {
        request_refuse_for_now(node, request, QO_UNAVAILABLE);
    } else if (request->peer) {
        request_send_to_leader(node, request);
    } else if (old_leader_is_needed(node)) {
        old_leader_forward(node, request, message);
    } else {
        forward_to_leader(node, request, message, wire);
    }
}

void
method_repeat(struct node *node, struct request *request, struct bytes message)
{
    struct wire_request wire;
    struct wire_refusal refusal;
    QO_PRE(request->method == WIRE_ORDER_TAKE || request->method == WIRE_CONSUMER_TAKE);
    QO_PRE(!request->core.answered);
    arena_reset(&node->arena);
    /* The message was accepted before, so its level need not be checked again. */
    node->decoder.level = LEVEL_NEWEST;
    bool decoded = wire_decode_request(&node->decoder, message, &node->arena, &wire, &refusal);
    QO_ASSERT(decoded);
    answer_by_leader(node, request, message, &wire);
}

/* -- Dispatch ---------------------------------------------------------------------------------- */

static void
answer_subscriber(struct node *node, struct request *request, const struct wire_request *wire)
{
    if (wire->method == WIRE_FEED_SUBSCRIBE) {
        feeds_subscribe(node, request, wire);
    } else if (wire->method == WIRE_FEED_CREDIT) {
        feeds_credit(node, request->session, request, wire);
    } else {
        feeds_unsubscribe(node, request, wire);
    }
    request_release(node, request);
}

/* Prepares an order.take or checks a cluster.upgrade before the request is passed to the leader.
 * Returns true if this node has rejected the request. */
static bool
rejected_before_leader(struct node *node, struct request *request, struct bytes message,
                       const struct wire_request *wire)
{
    return wire->method == WIRE_ORDER_TAKE ? !takes_prepare(node, request, message, wire)
                                           : reject_early_upgrade(node, request);
}

/* Answers a request whose method never needs the leader, such as ping. Returns false for other
 * methods, and for local reads, which start_read() handles. */
static bool
answer_by_itself(struct node *node, struct request *request, const struct wire_request *wire)
{
    enum wire_method method = wire->method;
    if (method == WIRE_HELLO) {
        hello_answer(node, request, wire);
    } else if (method == WIRE_PING) {
        status_ping(node, request);
        request_release(node, request);
    } else if (method == WIRE_CLUSTER_STATUS) {
        status_cluster(node, request);
    } else if (method == WIRE_KEEP_CLEAN) {
        cleans_request(node, request);
    } else if (method == WIRE_FEED_READ) {
        feeds_read(node, request, wire);
    } else if (method == WIRE_FEED_SUBSCRIBE || method == WIRE_FEED_CREDIT ||
               method == WIRE_FEED_UNSUBSCRIBE) {
        answer_subscriber(node, request, wire);
    } else if (method == WIRE_BACKUP_BEGIN || method == WIRE_BACKUP_READ ||
               method == WIRE_BACKUP_END || method == WIRE_BACKUP_LOG) {
        backups_ask(node->backups, request, wire);
    } else {
        return false;
    }
    return true;
}

static void
begin_request(struct node *node, struct request *request, const struct wire_request *wire)
{
    QO_PRE(request->in_use && !request->core.answered && wire->class != WIRE_CLASS_PEER);
    request->method = wire->method;
    request->msgid = wire->msgid;
    request->core.write = wire->class == WIRE_CLASS_WRITE;
    audit_asked(node, request, wire);
}

/* Passes a request to its handler. For most methods, the method's class (wire/methods.h) decides
 * whether this node or the leader answers. */
static void
route(struct node *node, struct request *request, struct bytes message,
      const struct wire_request *wire)
{
    begin_request(node, request, wire);
    if (wire_method_recorded(wire->method)) {
        records_note_target(request, wire);
    }
    if (wire->class == WIRE_CLASS_LOCAL && !guard_admits(node, request, wire)) {
        return;
    }
    if (answer_by_itself(node, request, wire)) {
        return;
    }
    bool prepared = wire->method == WIRE_ORDER_TAKE || wire->method == WIRE_CLUSTER_UPGRADE;
    if (prepared && rejected_before_leader(node, request, message, wire)) {
        return;
    }
    if (wire->method == WIRE_CONSUMER_TAKE) {
        leases_prepare(node, request, message, wire);
    }
    if (wire->class == WIRE_CLASS_LOCAL) {
        start_read(node, request, message, wire);
    } else {
        answer_by_leader(node, request, message, wire);
    }
}

void
method_refuse(struct node *node, const struct arrival *arrival, uint32_t msgid,
              const struct wire_failure *failure)
{
    struct buf *out = session_output(node, arrival->session);
    if (out != NULL) {
        wire_put_error(out, msgid, failure);
    }
    session_request_answered(node, arrival->session, msgid);
}

void
method_refuse_full(struct node *node, const struct arrival *arrival, uint32_t msgid)
{
    const struct wire_failure failure = {
        .error = QO_OVERLOADED, .has_retry_after_ms = true, .retry_after_ms = QO_RETRY_AFTER_MS};
    method_refuse(node, arrival, msgid, &failure);
}

/* Just after an upgrade, the leader may have access control while this node has not. If the request
 * is for that leader to decide, it must still learn that the client knows the cluster's secret. */
static struct identity *
identity_of_arrival(struct node *node, const struct arrival *arrival)
{
    const struct offered_token *token = arrival->unchecked_token;
    bool is_root = arrival->is_above_level && token != NULL && token->is_root &&
                   consensus_level_of(node->consensus, node_leader_id(node)) >= LEVEL_5;
    return is_root ? identity_new_root() : identity_share(arrival->identity);
}

void
method_dispatch(struct node *node, const struct arrival *arrival, const struct wire_request *wire)
{
    if (wire->notification) {
        feeds_credit(node, arrival->session, NULL, wire);
        return;
    }
    struct request *request = request_new(node, arrival->session);
    if (request == NULL) {
        method_refuse_full(node, arrival, wire->msgid);
        return;
    }
    request->identity = identity_of_arrival(node, arrival);
    request->core.deadline_us =
        arrival->started_us + ((int64_t)wire->timeout_ms + wire->wait_ms) * 1000;
    if (arrival->is_above_level && wire->class == WIRE_CLASS_LOCAL) {
        /* The leader only checks the level: see method_dispatch_forwarded(). */
        begin_request(node, request, wire);
        engine_forward(node->engine, &request->core, arrival->message);
    } else if (arrival->unchecked_token != NULL && !node->caught_up &&
               wire->class != WIRE_CLASS_LOCAL) {
        /* Access control may be on. The leader would then answer `unauthorized`, which is final. */
        begin_request(node, request, wire);
        request_refuse_for_now(node, request, QO_UNAVAILABLE);
    } else {
        route(node, request, arrival->message, wire);
    }
}

void
method_dispatch_forwarded(struct node *node, struct request *request, int64_t deadline_us,
                          struct bytes message)
{
    struct wire_request wire;
    struct wire_refusal refusal;
    int64_t latest_us = node_now_us(node) + QO_TIMEOUT_MS_MAX * INT64_C(1000);
    request->core.deadline_us = deadline_us < latest_us ? deadline_us : latest_us;
    /* Only links authenticate members. Any client can send a peer.forward (sessions/old_peers.h),
     * so its message must contain neither an audit record nor an identity. */
    bool from_link = request->core.origin.member != 0;
    if (from_link && records_accept(node, request, message)) {
        return;
    }
    request->identity = from_link ? identity_take(&message) : NULL;
    node->decoder.level = node->view->level;
    bool decoded = wire_decode_request(&node->decoder, message, &node->arena, &wire, &refusal);
    if (decoded && (wire.class == WIRE_CLASS_WRITE || wire.class == WIRE_CLASS_LINEARIZABLE)) {
        route(node, request, message, &wire);
        return;
    }
    /* A member forwards only writes and linearizable reads that it has found valid, and requests
     * that need a higher level than it has seen (sessions/level_check.h). If a local read is valid
     * here, that member is behind, and the client must repeat the request there. */
    const struct wire_failure failure = {.error = QO_BAD_REQUEST, .field = bytes_text("method")};
    request->msgid = decoded ? wire.msgid : refusal.msgid;
    if (decoded ? from_link : level_check_is_unsure(node, message, &refusal)) {
        request_fail_for_now(node, request, QO_UNAVAILABLE);
    } else {
        request_fail(node, request, decoded ? &failure : &refusal.failure);
    }
    request_release(node, request);
}
