/* See forward.h. Thread: loop. */
#include "forward.h"

#include <stdlib.h>

#include "common/assert.h"
#include "common/limits.h"
#include "consensus/parcels.h"
#include "parts.h"

/* An *offer* is the message with which the leader regularly invites the other members to forward
 * requests to it. A *parcel* is a message between members; it can hold many requests or answers. */
enum {
    OFFER_MS = QO_FORWARD_CLOCK_MS / 10, /* The time between two offers. */
    OFFER_RETRY_MS = OFFER_MS / 10,      /* The time to the next attempt if sending fails. */
    /* Bytes that precede each message and each answer in a parcel. */
    REQUEST_HEAD = 8 + 8 + 4,
    ANSWER_HEAD = 8 + 4,
    BOOT_SHIFT = 40, /* A request's id has this node's boot count in the bits from here up. */
};
static_assert(8 + REQUEST_HEAD + QO_PEER_MESSAGE_MAX <= QO_LINK_PARCEL_BYTES_MAX,
              "a parcel has room for one forwarded message, or for one answer");
static_assert(QO_FORWARDS_MAX * 8 <= QO_LINK_PARCEL_BYTES_MAX, "one parcel can cancel all reads");

struct offer {
    uint32_t member; /* 0 if no leader is known. */
    uint64_t term;
    int64_t ahead_us;    /* The leader's clock is at least this far ahead of this node's. */
    int64_t received_us; /* When the offer that set `ahead_us` arrived. */
};

/* A request that waits for the leader's answer. It is stored in `places` of struct forward, at
 * index id % QO_FORWARDS_MAX. */
struct sent {
    struct engine_request *request; /* NULL if this item is unused. */
    uint64_t id;
    uint32_t to; /* The member to which the request was sent; 0 if it was not sent yet. */
    uint64_t term;
};

/* Another member, whose requests this node answers. */
struct follower {
    uint32_t member;
    bool unlinked;
    uint64_t last_id;  /* The id of the last request that was accepted from this member. */
    struct buf parcel; /* Answers that are not sent yet. */
};

struct forward {
    struct offer offer;
    /* When a new leader's first offer arrived. It is reset to 0 once the requests that were sent to
     * the former leader have been failed. */
    int64_t replaced_us;
    struct sent *places; /* An array of QO_FORWARDS_MAX items. */
    uint32_t count;      /* The number of items of `places` that are in use. */
    uint64_t last_id;
    struct buf waiting; /* The id and message of each request that has not been sent yet. */
    struct buf parcel;  /* The parcel of requests that is being filled. */
    struct follower followers[QO_MEMBERS_MAX];
    int64_t next_offer_us;
    uint64_t first_term; /* The first term that this process has led, or 0. */
};

static int64_t
exact_now_us(const struct engine *engine)
{
    return engine->host->monotonic_us(engine->host->context);
}

/* -- Sending requests to the leader ------------------------------------------------------------ */

static struct sent *
place_of(const struct forward *forward, uint64_t id)
{
    return &forward->places[id % QO_FORWARDS_MAX];
}

static void
release_request(struct engine *engine, struct sent *sent)
{
    struct engine_request *request = sent->request;
    QO_ASSERT(request != NULL && engine->forward->count > 0);
    *sent = (struct sent){0};
    engine->forward->count--;
    engine->client.done(engine->client.context, request);
}

static void
fail_request(struct engine *engine, struct sent *sent, enum qo_error error)
{
    engine_fail(engine, sent->request, error);
    release_request(engine, sent);
}

/* Fails a request that was sent and whose answer will not arrive. */
static void
fail_sent_request(struct engine *engine, struct sent *sent)
{
#if defined(QO_MUTANT_LOST_IS_REFUSED)
    fail_request(engine, sent, QO_UNAVAILABLE);
#else
    fail_request(engine, sent, sent->request->write ? QO_UNKNOWN_OUTCOME : QO_UNAVAILABLE);
#endif
}

bool
engine_can_forward(const struct engine *engine)
{
    return engine->forward->offer.member != 0;
}

void
engine_forward(struct engine *engine, struct engine_request *request, struct bytes message)
{
    engine_enter(engine, request, STAGE_LEADER);
    struct forward *forward = engine->forward;
    bool room = forward->count < QO_FORWARDS_MAX &&
                forward->waiting.size + message.size <= QO_LINK_PARCELS_BYTES_MAX;
    QO_PRE(request->origin.member == 0 && message.size <= QO_PEER_MESSAGE_MAX);
    if (forward->offer.member == 0 || !room) {
        engine_fail(engine, request, room ? QO_NOT_LEADER : QO_OVERLOADED);
        engine->client.done(engine->client.context, request);
        return;
    }
    struct sent *sent;
    do { /* A slow request may still occupy the item of `places` for the next id. */
        sent = place_of(forward, ++forward->last_id);
    } while (sent->request != NULL);
    *sent = (struct sent){.request = request, .id = forward->last_id};
    forward->count++;
    buf_put_le64(&forward->waiting, sent->id);
    buf_put_bytes32(&forward->waiting, message);
}

/* Sends the parcel of requests to the leader. If it cannot be sent, fails all requests in it. */
static void
send_requests(struct engine *engine)
{
    struct forward *forward = engine->forward;
    if (forward->parcel.size == 0 ||
        consensus_send_parcel(engine->consensus, forward->offer.member, PARCEL_FORWARD_REQUESTS,
                              buf_bytes(&forward->parcel))) {
        buf_clear(&forward->parcel);
        return;
    }
    struct cursor cursor = cursor_of(buf_bytes(&forward->parcel));
    (void)cursor_le64(&cursor);
    while (!cursor_done(&cursor)) {
        struct sent *sent = place_of(forward, cursor_le64(&cursor));
        (void)cursor_le64(&cursor);
        (void)cursor_bytes32(&cursor);
        fail_request(engine, sent, QO_OVERLOADED);
    }
    buf_clear(&forward->parcel);
}

static void
put_request(struct engine *engine, struct sent *sent, struct bytes message)
{
    struct forward *forward = engine->forward;
    const struct offer *offer = &forward->offer;
    struct buf *parcel = &forward->parcel;
    if (parcel->size + REQUEST_HEAD + message.size > QO_LINK_PARCEL_BYTES_MAX) {
        send_requests(engine);
    }
    if (parcel->size == 0) {
        buf_put_le64(parcel, offer->term);
    }
    buf_put_le64(parcel, sent->id);
    buf_put_le64(parcel, (uint64_t)(sent->request->deadline_us + offer->ahead_us));
    buf_put_bytes32(parcel, message);
    sent->request->forwarded = true;
    sent->to = offer->member;
    sent->term = offer->term;
}

static void
flush_requests(struct engine *engine)
{
    struct forward *forward = engine->forward;
    struct cursor cursor = cursor_of(buf_bytes(&forward->waiting));
    while (!cursor_done(&cursor)) {
        struct sent *sent = place_of(forward, cursor_le64(&cursor));
        struct bytes message = cursor_bytes32(&cursor);
        struct engine_request *request = sent->request;
        if (!engine_wanted(engine, request)) {
            release_request(engine, sent);
        } else if (engine_now_us(engine) >= request->deadline_us) {
            fail_request(engine, sent, QO_TIMEOUT);
        } else if (forward->offer.member == 0) {
            fail_request(engine, sent, QO_NOT_LEADER);
        } else {
            put_request(engine, sent, message);
        }
    }
    send_requests(engine);
    buf_clear(&forward->waiting);
}

/* Cancels the reads whose ids are in `ids`. If the link is full, the next tick finds them again. */
static void
send_cancels(struct engine *engine, struct bytes ids)
{
    struct cursor cursor = cursor_of(ids);
    if (consensus_send_parcel(engine->consensus, engine->forward->offer.member,
                              PARCEL_FORWARD_CANCELS, ids)) {
        while (!cursor_done(&cursor)) {
            release_request(engine, place_of(engine->forward, cursor_le64(&cursor)));
        }
    }
}

/* -- Parcels from the leader ------------------------------------------------------------------- */

static void
receive_answers(struct engine *engine, struct bytes parcel)
{
    struct offer *offer = &engine->forward->offer;
    struct cursor cursor = cursor_of(parcel);
    while (!cursor_done(&cursor)) {
        uint64_t id = cursor_le64(&cursor);
        struct bytes answer = cursor_bytes32(&cursor);
        struct sent *sent = place_of(engine->forward, id);
        if (cursor.failed) {
            return;
        }
        if (sent->request == NULL || sent->id != id) {
            continue; /* The request has already expired on this node. */
        }
        if (answer.size == 0) {
            if (sent->term == offer->term) {
                /* An empty answer means "not executed": the member that made the offer is not
                 * leading in this term. Stop forwarding to it. */
                offer->member = 0;
            }
            fail_request(engine, sent, QO_UNAVAILABLE);
            continue;
        }
        if (!sent->request->answered) {
            engine->client.relayed(engine->client.context, sent->request, answer);
        }
        release_request(engine, sent);
    }
}

static void
receive_offer(struct engine *engine, uint32_t from, struct bytes parcel)
{
    struct offer *offer = &engine->forward->offer;
    struct cursor cursor = cursor_of(parcel);
    int64_t now_us = exact_now_us(engine);
    uint64_t term = cursor_le64(&cursor);
    int64_t ahead_us = (int64_t)cursor_le64(&cursor) - now_us;
    if (!cursor_done(&cursor) || term < offer->term) {
        return;
    }
    if (term > offer->term) {
        engine->forward->replaced_us = now_us;
    }
    if (term > offer->term || offer->member == 0 || ahead_us > offer->ahead_us ||
        now_us - offer->received_us > QO_FORWARD_CLOCK_MS * INT64_C(1000)) {
        *offer = (struct offer){from, term, ahead_us, now_us};
    }
}

/* -- Answering other members ------------------------------------------------------------------- */

static struct follower *
follower_of(struct forward *forward, uint32_t member)
{
    struct follower *free = NULL;
    for (uint32_t i = 0; i < QO_MEMBERS_MAX; i++) {
        struct follower *follower = &forward->followers[i];
        if (follower->member == member) {
            return follower;
        }
        free = follower->member == 0 || (free == NULL && follower->unlinked) ? follower : free;
    }
    QO_ASSERT(free != NULL); /* There are fewer than QO_MEMBERS_MAX links. */
    buf_clear(&free->parcel);
    *free = (struct follower){.member = member, .parcel = free->parcel};
    return free;
}

/* Returns false if the link to the follower has no room for the parcel of answers. */
static bool
send_answers(const struct engine *engine, struct follower *follower)
{
    if (follower->parcel.size > 0 &&
        !consensus_send_parcel(engine->consensus, follower->member, PARCEL_FORWARD_ANSWERS,
                               buf_bytes(&follower->parcel))) {
        return false;
    }
    buf_clear(&follower->parcel);
    return true;
}

static bool
put_answer(struct engine *engine, const struct engine_origin *origin, struct bytes answer,
           bool keep)
{
    struct follower *follower = follower_of(engine->forward, origin->member);
    if (follower->unlinked) {
        /* No answer is needed: that member failed all its forwarded requests when the link
         * broke. */
        return true;
    }
    if (follower->parcel.size + ANSWER_HEAD + answer.size > QO_LINK_PARCEL_BYTES_MAX &&
        !send_answers(engine, follower)) {
        return false;
    }
    size_t before = follower->parcel.size;
    buf_put_le64(&follower->parcel, origin->id);
    buf_put_bytes32(&follower->parcel, answer);
    if (!keep && !send_answers(engine, follower)) {
        follower->parcel.size = before;
        return false;
    }
    return true;
}

bool
engine_reply(struct engine *engine, const struct engine_request *request, struct bytes reply)
{
    QO_PRE(request->origin.member != 0 && reply.size > 0 &&
           ANSWER_HEAD + reply.size <= QO_LINK_PARCEL_BYTES_MAX);
    return put_answer(engine, &request->origin, reply,
                      request->write || reply.size <= QO_SMALL_ANSWER_MAX);
}

static void
receive_requests(struct engine *engine, uint32_t from, struct bytes parcel)
{
    struct cursor cursor = cursor_of(parcel);
    uint64_t term = cursor_le64(&cursor);
    struct follower *follower = follower_of(engine->forward, from);
    if (engine->forward->first_term == 0 || term < engine->forward->first_term) {
        /* This process was not the leader in `term`, but this member may have been before a
         * restart, and may have executed the requests then. So it ignores them, instead of sending
         * the empty answer that means "not executed". */
        return;
    }
    while (!cursor_done(&cursor)) {
        const struct engine_origin origin = {from, cursor_le64(&cursor)};
        int64_t deadline_us = (int64_t)cursor_le64(&cursor);
        struct bytes message = cursor_bytes32(&cursor);
        if (cursor.failed) {
            return;
        }
#if !defined(QO_MUTANT_FORWARDED_TWICE)
        if (origin.id <= follower->last_id) {
            continue;
        }
#endif
        follower->last_id = origin.id;
        bool leads = engine_leads(engine, true) && engine->view.term == term;
        if (!leads ||
            !engine->client.forwarded(engine->client.context, &origin, deadline_us, message)) {
            (void)put_answer(engine, &origin, BYTES_NONE, true);
        }
    }
}

static bool
is_read_of(const struct engine_request *request, uint32_t member)
{
    return request->origin.member == member && !request->write;
}

static int
compare_ids(const void *a, const void *b)
{
    uint64_t first = get_le64(a), second = get_le64(b);
    return (first > second) - (first < second);
}

/* A cancelled read counts as answered, so the queue that has it drops it. */
static void
receive_cancels(struct engine *engine, uint32_t from, struct bytes parcel)
{
    struct buf ids = {0};
    size_t count = parcel.size / 8;
    if (count == 0) {
        return;
    }
    buf_append(&ids, parcel.data, parcel.size);
    qsort(ids.data, count, 8, compare_ids);
    LIST_EACH (struct engine_request, request, &engine->requests, link) {
        uint8_t id[8];
        put_le64(id, request->origin.id);
        if (is_read_of(request, from) && bsearch(id, ids.data, count, 8, compare_ids) != NULL) {
            request->answered = true;
        }
    }
    buf_free(&ids);
}

static void
cancel_reads_of(struct engine *engine, uint32_t member)
{
    LIST_EACH (struct engine_request, request, &engine->requests, link) {
        request->answered = request->answered || is_read_of(request, member);
    }
}

void
forward_leads(struct engine *engine)
{
    struct forward *forward = engine->forward;
    forward->offer = (struct offer){.term = engine->view.term};
    forward->replaced_us = exact_now_us(engine);
    forward->first_term = forward->first_term == 0 ? engine->view.term : forward->first_term;
    forward->next_offer_us = 0;
}

static void
send_offers(struct engine *engine)
{
    int64_t now_us = engine_now_us(engine);
    uint8_t body[16];
    bool all_sent = true;
    if (!engine_leads(engine, true) || now_us < engine->forward->next_offer_us) {
        return;
    }
    struct consensus_status status;
    consensus_status(engine->consensus, &status);
    put_le64(body, engine->view.term);
    put_le64(body + 8, (uint64_t)exact_now_us(engine));
    for (uint32_t i = 0; i < status.members_count; i++) {
        uint32_t id = status.members[i].id;
        all_sent = (id == engine->identity->node_id ||
                    consensus_send_parcel(engine->consensus, id, PARCEL_FORWARD_OFFER,
                                          bytes_make(body, sizeof body))) &&
                   all_sent;
    }
    engine->forward->next_offer_us =
        now_us + (all_sent ? OFFER_MS : OFFER_RETRY_MS) * INT64_C(1000);
}

/* -- Loop iterations, ticks and links ---------------------------------------------------------- */

void
forward_flush_answers(struct engine *engine)
{
    for (uint32_t i = 0; i < QO_MEMBERS_MAX; i++) {
        (void)send_answers(engine, &engine->forward->followers[i]);
    }
}

void
forward_flush(struct engine *engine)
{
    struct forward *forward = engine->forward;
    send_offers(engine);
    if (forward->waiting.size > 0) {
        flush_requests(engine);
    }
    forward_flush_answers(engine);
}

void
forward_tick(struct engine *engine)
{
    struct forward *forward = engine->forward;
    int64_t now_us = exact_now_us(engine);
    bool replaced = forward->replaced_us != 0 &&
                    now_us - forward->replaced_us > QO_FORWARD_FORMER_MS * INT64_C(1000);
    struct buf cancels = {0};
    forward->replaced_us = replaced ? 0 : forward->replaced_us;
    for (uint32_t i = 0; forward->count > 0 && i < QO_FORWARDS_MAX; i++) {
        struct sent *sent = &forward->places[i];
        if (sent->request == NULL || sent->to == 0) {
            continue; /* forward_flush() deals with requests in `waiting`. */
        }
        if (sent->request->answered) {
            release_request(engine, sent);
        } else if (replaced && sent->term < forward->offer.term) {
            fail_sent_request(engine, sent);
        } else if (!sent->request->write && sent->to == forward->offer.member &&
                   !engine_wanted(engine, sent->request)) {
            buf_put_le64(&cancels, sent->id);
        }
    }
    if (cancels.size > 0) {
        send_cancels(engine, buf_bytes(&cancels));
        buf_free(&cancels);
    }
}

static void
link_changed(void *context, uint32_t member, bool up)
{
    struct engine *engine = context;
    struct forward *forward = engine->forward;
    struct follower *follower = follower_of(forward, member);
    follower->unlinked = !up;
    if (up) {
        forward->next_offer_us = 0;
        return;
    }
    buf_clear(&follower->parcel);
    cancel_reads_of(engine, member);
    if (forward->offer.member == member) {
        forward->offer.member = 0; /* Keep `term`, so that older offers are still ignored. */
    }
    for (uint32_t i = 0; forward->count > 0 && i < QO_FORWARDS_MAX; i++) {
        struct sent *sent = &forward->places[i];
        if (sent->request != NULL && sent->to == member) {
            fail_sent_request(engine, sent);
        }
    }
}

static void
member_reachable(void *context, uint32_t member)
{
    outages_send(context, member);
}

static void
receive_forwarded(void *context, uint32_t from, uint8_t kind, struct bytes parcel)
{
    struct engine *engine = context;
    switch (kind) {
    case PARCEL_FORWARD_OFFER:
        receive_offer(engine, from, parcel);
        break;
    case PARCEL_FORWARD_REQUESTS:
        receive_requests(engine, from, parcel);
        break;
    case PARCEL_FORWARD_ANSWERS:
        receive_answers(engine, parcel);
        break;
    case PARCEL_FORWARD_CANCELS:
        receive_cancels(engine, from, parcel);
        break;
    case PARCEL_OUTAGE:
        outages_receive(engine, parcel);
        break;
    default:
        engine->client.parcel(engine->client.context, from, kind, parcel);
        break;
    }
}

struct forward *
forward_open(struct engine *engine)
{
    const struct consensus_post post = {engine, receive_forwarded, link_changed, member_reachable};
    struct forward *forward = mem_zalloc(sizeof *forward);
    forward->places = mem_zalloc(sizeof *forward->places * QO_FORWARDS_MAX);
    forward->last_id = engine->identity->boot << BOOT_SHIFT;
    consensus_set_post(engine->consensus, &post);
    return forward;
}
