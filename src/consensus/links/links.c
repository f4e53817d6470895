/* Keeps the list of the other members, dials them, and replaces lost links. links.h explains the
 * terms.
 * Thread: the loop. */
#include "links/links.h"

#include <unistd.h>

#include "common/assert.h"
#include "common/entropy.h"
#include "link_state.h"
#include "tls/stream.h"

/* When a link is lost, the member is normally dialled again immediately. But if this many dials in
 * a row have not produced a link that lasted QO_LINK_STEADY_MS, the next dial is delayed. */
enum { IMMEDIATE_MAX = 3 };

struct peer *
links_peer(struct links *links, uint32_t id)
{
    for (uint32_t i = 0; i < QO_MEMBERS_MAX; i++) {
        if (id != 0 && links->peers[i].id == id) {
            return &links->peers[i];
        }
    }
    return NULL;
}

/* -- Callbacks of sends ------------------------------------------------------------------------ */

static void
complete_items(struct links *links)
{
    struct link_items now = links->completed;
    /* Items added by a callback wait for the next loop iteration. */
    links->completed = (struct link_items){0};
    for (struct link_item *item; (item = link_items_pop(&now)) != NULL;) {
        if (item->callback != NULL) {
            item->callback(item->request, item->status);
        }
        link_item_free(item);
    }
}

static void
next_turn(uv_idle_t *idle)
{
    struct links *links = idle->data;
    complete_items(links);
    if (links->completed.first == NULL) {
        (void)uv_idle_stop(idle);
    }
}

void
links_complete_later(struct links *links, struct link_items items, int status)
{
    for (struct link_item *item; (item = link_items_pop(&items)) != NULL;) {
        item->status = links->closing ? RAFT_CANCELED : status;
        link_items_add(&links->completed, item);
    }
    if (links->completed.first != NULL && !links->closing) {
        (void)uv_idle_start(&links->completing, next_turn);
    }
}

static void
complete_one_later(struct links *links, struct link_item *item, int status)
{
    struct link_items items = {0};
    link_items_add(&items, item);
    links_complete_later(links, items, status);
}

/* -- Dialling ---------------------------------------------------------------------------------- */

/* xorshift64, which is good enough for jitter. */
static uint64_t
next_random(struct links *links)
{
    links->random ^= links->random << 13;
    links->random ^= links->random >> 7;
    links->random ^= links->random << 17;
    return links->random;
}

void
links_dial(struct peer *peer)
{
    QO_PRE(peer->dial == NULL);
    (void)uv_timer_stop(&peer->retry);
    peer->tries++;
    peer->counts.attempts++;
    peer->dial = conn_dial(peer);
}

static void
retry_due(uv_timer_t *timer)
{
    struct peer *peer = timer->data;
    if (peer->id != 0 && peer->link == NULL && peer->dial == NULL) {
        links_dial(peer);
    }
}

uint64_t
links_retry_ms(uint32_t tries, uint64_t random)
{
    QO_PRE(tries >= 1);
    uint32_t doublings = tries < 8 ? tries - 1 : 7;
    uint64_t most = (uint64_t)QO_LINK_RETRY_MS_MIN << doublings;
    most = most < QO_LINK_RETRY_MS_MAX ? most : QO_LINK_RETRY_MS_MAX;
    return most - random % (most / 2 + 1);
}

/* Dials a peer that has neither a link nor a dial in progress. Dials at once if `peer->tries` is
 * below `immediate`, otherwise after the delay from links_retry_ms(). */
static void
dial_again(struct peer *peer, uint32_t immediate)
{
    if (peer->id == 0 || peer->links->closing || peer->links->waits_for_port ||
        peer->link != NULL || peer->dial != NULL) {
        return;
    }
    if (peer->tries < immediate) {
        links_dial(peer);
        return;
    }
    uint64_t delay_ms = links_retry_ms(peer->tries, next_random(peer->links));
    (void)uv_timer_start(&peer->retry, retry_due, delay_ms, 0);
}

/* -- Connections that open and end ------------------------------------------------------------- */

void
links_opened(struct conn *conn)
{
    struct peer *peer = conn->peer;
    struct links *links = conn->links;
    struct conn *old = peer->link;
    if (!conn->dialled) {
        links->openings--;
    }
    conn->state = CONN_LINK;
    conn->opened_ms = uv_now(links->loop);
    (void)uv_timer_stop(&conn->deadline);
    peer->link = conn;
    peer->dial = peer->dial == conn ? NULL : peer->dial;
    if (old != NULL) {
        conn_close(old);
    }
    if (peer->dial != NULL && (links->id < peer->id || !peer->dial->proved)) {
        conn_close(peer->dial);
    }
    (void)uv_timer_stop(&peer->retry);
    peer->gone_until_ms = 0;
    peer->counts.opened++;
    log_limited(&peer->up_lines, LOG_INFO, "link_up",
                "member=%u address=%s dialled=%s replaced=%s tls=%s", peer->id, peer->address,
                conn->dialled ? "here" : "there", old != NULL ? "true" : "false",
                link_stream_binding(conn->stream).size > 0 ? "true" : "false");
    if (old != NULL) {
        links->client.linked(links->client.context, peer->id, false);
    }
    links->client.linked(links->client.context, peer->id, true);
    place_dial(peer);
}

static void
link_lost(struct peer *peer, uint64_t lived_ms, int status)
{
    const struct transport_client *client = &peer->links->client;
    bool by_peer = status == UV_EOF || status == UV_ECONNRESET || status == UV_EPIPE;
    uint64_t now_ms = uv_now(peer->links->loop);
    log_limited(&peer->down_lines, LOG_WARN, "link_down", "member=%u lived_ms=%llu reason=\"%s\"",
                peer->id, (unsigned long long)lived_ms, uv_strerror(status));
    peer->gone_until_ms = by_peer ? now_ms + QO_LINK_GONE_MS : 0;
    peer->tries = lived_ms >= QO_LINK_STEADY_MS ? 0 : peer->tries;
    dial_again(peer, IMMEDIATE_MAX);
    client->linked(client->context, peer->id, false);
}

static void
dial_failed(struct peer *peer, bool refused)
{
    struct links *links = peer->links;
    bool gone = refused && peer->link == NULL && uv_now(links->loop) < peer->gone_until_ms;
    dial_again(peer, 1);
    if (gone) {
        peer->gone_until_ms = 0;
        peer->counts.gone++;
        log_limited(&peer->down_lines, LOG_WARN, "member_gone", "member=%u", peer->id);
        links->client.gone(links->client.context, peer->id);
    }
}

void
links_ended(struct conn *conn, int status)
{
    struct links *links = conn->links;
    struct peer *peer = conn->peer;
    bool was_link = peer != NULL && peer->link == conn;
    bool was_dial = peer != NULL && peer->dial == conn;
    bool refused = conn->state == CONN_CONNECTING && status == UV_ECONNREFUSED;
    uint64_t lived_ms = uv_now(links->loop) - conn->opened_ms, number = conn->number;
    if (place_keeps_open(conn, status)) {
        return;
    }
    conn_close(conn);
    if (peer == &links->own) {
        own_dial_ended(peer, status);
    } else if (was_link) {
        link_lost(peer, lived_ms, status);
    } else if (was_dial) {
        place_unanswered(peer, number);
        dial_failed(peer, refused);
        place_dial(peer);
    } else if (peer != NULL && uv_is_active((uv_handle_t *)&peer->retry) == 0) {
        /* This node may have closed its own dial because it expected `conn` to become the link. */
        dial_again(peer, 1);
    }
}

void
links_accept(struct links *links, int fd, struct tls_stream *tls, struct bytes already_read)
{
    if (!links->started || links->closing) {
        tls_free(tls);
        (void)close(fd);
        return;
    }
    struct conn *oldest = NULL;
    LIST_EACH (struct conn, conn, &links->conns, in_links) {
        if (links->openings < QO_LINK_OPENINGS_MAX) {
            break;
        }
        oldest = !conn->dialled && conn->state != CONN_LINK ? conn : oldest;
    }
    if (oldest != NULL) {
        links_ended(oldest, UV_ECANCELED);
    }
    struct conn *conn = conn_accept(links, fd, tls);
    if (conn != NULL && already_read.size > 0) {
        conn_read(conn, already_read);
    }
}

/* -- struct transport -------------------------------------------------------------------------- */

static void
start_links(void *context, const struct transport_client *client)
{
    struct links *links = context;
    QO_PRE(!links->started);
    links->client = *client;
    links->started = true;
}

static void
remove_peer(struct peer *peer)
{
    if (peer->link != NULL) {
        peer->link->former_member = peer->id; /* conn_unref() reports the lost link. */
    }
    peer->id = 0;
    (void)uv_timer_stop(&peer->retry);
    LIST_EACH (struct conn, conn, &peer->links->conns, in_links) {
        if (conn->peer == peer) {
            conn_close(conn);
        }
    }
    QO_POST(peer->link == NULL && peer->dial == NULL);
}

/* Adds a peer, or changes its address. An existing link is kept. */
static void
set_peer(struct links *links, const struct transport_member *member)
{
    struct peer *peer = links_peer(links, member->id);
    if (peer != NULL && strcmp(peer->address, member->address) == 0) {
        return;
    }
    for (uint32_t i = 0; i < QO_MEMBERS_MAX && peer == NULL; i++) {
        if (links->peers[i].id == 0) {
            peer = &links->peers[i];
            peer->id = member->id;
            peer->counts = (struct links_status){0};
            peer->gone_until_ms = 0;
            peer->proved = 0;
            peer->secret = 0;
        }
    }
    QO_ASSERT(peer != NULL);
    peer->answering = 0;
    memcpy(peer->address, member->address, sizeof peer->address);
    if (peer->dial != NULL) {
        conn_close(peer->dial);
    }
    (void)uv_timer_stop(&peer->retry);
    peer->tries = 0;
    dial_again(peer, 1);
}

static void
set_members(void *context, const struct transport_member *list, uint32_t count)
{
    struct links *links = context;
    QO_PRE(links->started && count <= QO_MEMBERS_MAX);
    for (uint32_t i = 0; i < QO_MEMBERS_MAX; i++) {
        bool stays = false;
        for (uint32_t n = 0; n < count; n++) {
            stays = stays || list[n].id == links->peers[i].id;
        }
        if (links->peers[i].id != 0 && !stays) {
            remove_peer(&links->peers[i]);
        }
    }
    for (uint32_t n = 0; n < count; n++) {
        QO_PRE(list[n].id != 0);
        if (list[n].id != links->id) {
            set_peer(links, &list[n]);
        } else {
            own_set_address(links, list[n].address);
        }
    }
}

void
links_port_opened(struct links *links)
{
    if (!links->waits_for_port || links->closing) {
        return;
    }
    links->waits_for_port = false;
    for (uint32_t i = 0; i < QO_MEMBERS_MAX; i++) {
        dial_again(&links->peers[i], 1);
    }
    own_check(links);
}

void
links_removed(struct links *links, uint32_t last_id)
{
    links->removed_to = last_id;
}

static int
send_message(void *context, struct raft_io_send *request, const struct raft_message *message,
             raft_io_send_cb callback)
{
    struct links *links = context;
    struct peer *peer =
        message->server_id <= UINT32_MAX ? links_peer(links, (uint32_t)message->server_id) : NULL;
    struct link_item *item = link_item_of(message, request, callback);
    if (item->status != 0 || peer == NULL) {
        complete_one_later(links, item, item->status != 0 ? item->status : RAFT_INVALID);
    } else if (peer->link == NULL) {
        complete_one_later(links, item, RAFT_NOCONNECTION);
    } else if (!link_queue_push(&peer->link->queue, item, message)) {
        complete_one_later(links, item, item->status);
    } else {
        conn_flush(peer->link);
    }
    return 0;
}

static void
send_note(void *context, uint32_t to, uint8_t kind, struct bytes body)
{
    struct peer *peer = links_peer(context, to);
    if (peer != NULL && peer->link != NULL) {
        link_queue_note(&peer->link->queue, kind, body);
        conn_flush(peer->link);
    }
}

static bool
send_parcel(void *context, uint32_t to, uint8_t kind, struct bytes body)
{
    struct peer *peer = links_peer(context, to);
    bool taken =
        peer != NULL && peer->link != NULL && link_queue_parcel(&peer->link->queue, kind, body);
    if (taken) {
        conn_flush(peer->link);
    }
    return taken;
}

struct transport
links_transport(struct links *links)
{
    return (struct transport){links,        start_links, set_members,
                              send_message, send_note,   send_parcel};
}

bool
links_status(struct links *links, uint32_t member, struct links_status *status_out)
{
    const struct peer *peer = links_peer(links, member);
    if (peer == NULL) {
        return false;
    }
    *status_out = peer->counts;
    status_out->up = peer->link != NULL;
    if (peer->link != NULL) {
        status_out->queued_bytes = peer->link->queue.bytes;
        status_out->queued_messages = peer->link->queue.messages;
    }
    return true;
}

/* -- Opening and closing ----------------------------------------------------------------------- */

static void
init_peer(struct links *links, struct peer *peer)
{
    peer->links = links;
    (void)uv_timer_init(links->loop, &peer->retry);
    peer->retry.data = peer;
    links->references++;
}

static void
add_secret(struct links *links, struct bytes secret)
{
    struct link_secret *place = &links->secrets[links->secrets_count++];
    QO_PRE(secret.size <= sizeof place->data);
    place->size = secret.size;
    if (secret.size > 0) {
        memcpy(place->data, secret.data, secret.size);
    }
}

struct links *
links_open(const struct links_options *options)
{
    struct links *links = mem_zalloc(sizeof *links);
    size_t cluster_bytes = strlen(options->cluster_id);
    QO_PRE(options->id != 0 && cluster_bytes <= QO_CLUSTER_ID_MAX);
    QO_PRE(options->tls || !options->tls_required);
    links->loop = options->loop;
    links->id = options->id;
    memcpy(links->cluster_id, options->cluster_id, cluster_bytes);
    links->origin = options->origin;
    links->formers = options->formers;
    links->incarnation = options->incarnation;
    links->incarnations = options->incarnations;
    add_secret(links, options->secret);
    if (options->has_old_secret) {
        add_secret(links, options->old_secret);
    }
    links->tls = options->tls ? tls_context_unverified() : NULL;
    links->tls_required = options->tls_required;
    links->waits_for_port = options->waits_for_port;
    links->silence_ms =
        options->peer_timeout_ms != 0 ? options->peer_timeout_ms : QO_LINK_SILENCE_MS;
    links->opening_ms = options->opening_ms != 0 ? options->opening_ms : QO_LINK_OPENING_MS;
    entropy_fill(&links->process, sizeof links->process);
    entropy_fill(&links->random, sizeof links->random);
    links->random |= 1; /* From 0, xorshift would only return 0. */
    for (uint32_t i = 0; i < QO_MEMBERS_MAX; i++) {
        init_peer(links, &links->peers[i]);
    }
    init_peer(links, &links->own);
    (void)uv_idle_init(links->loop, &links->completing);
    links->completing.data = links;
    links->references++;
    return links;
}

void
links_unref(struct links *links)
{
    QO_ASSERT(links->references > 0);
    links->references--;
    if (links->references == 0) {
        void (*closed)(void *context) = links->closed;
        void *context = links->closed_context;
        while (links->completed.first != NULL) {
            complete_items(links);
        }
        tls_context_free(links->tls);
        mem_free(links);
        if (closed != NULL) {
            closed(context);
        }
    }
}

static void
retry_closed(uv_handle_t *handle)
{
    const struct peer *peer = handle->data;
    links_unref(peer->links);
}

static void
completing_closed(uv_handle_t *handle)
{
    links_unref(handle->data);
}

void
links_close(struct links *links, void (*closed)(void *context), void *context)
{
    QO_PRE(!links->closing);
    links->closing = true;
    links->closed = closed;
    links->closed_context = context;
    while (links->conns.first != NULL) {
        conn_close(LIST_ITEM(links->conns.first, struct conn, in_links));
    }
    for (uint32_t i = 0; i < QO_MEMBERS_MAX; i++) {
        uv_close((uv_handle_t *)&links->peers[i].retry, retry_closed);
    }
    uv_close((uv_handle_t *)&links->own.retry, retry_closed);
    uv_close((uv_handle_t *)&links->completing, completing_closed);
}
