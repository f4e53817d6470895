/* The simulated network between members. See network.h. Thread: the simulator has only one. */
#include "faults/network.h"

#include <string.h>

#include "checks/acks.h"
#include "checks/elections.h"
#include "common/assert.h"
#include "common/bytes.h"
#include "events.h"
#include "faults/wrong.h"
#include "ground.h"
#include "message.h"
#include "state.h" /* Of consensus. */
#include "story.h"

struct way ways[MEMBERS_MAX + 1][MEMBERS_MAX + 1];
static bool votes_lost;
static bool links_renewed;
static uint64_t heartbeats_count;
/* After network_renew_links(), the time at which the last parcel of each way arrives. */
static int64_t last_parcel_us[MEMBERS_MAX + 1][MEMBERS_MAX + 1];
/* The callbacks of each member, or zeros until the member starts its transport. */
static struct transport_client clients[MEMBERS_MAX + 1];
/* For each member, a bit mask of the members in its own view of the cluster. */
static uint32_t known[MEMBERS_MAX + 1];

/* Something that is in flight to a member. It is a message of libraft, one of Quorder's own
 * messages (a note or a parcel, see links/transport.h), or news. News is a notification that a link
 * was lost or that a process has ended. A letter has no pointers to memory of the sender. */
struct letter {
    unsigned from, to;
    uint8_t kind; /* The kind of a note or a parcel, or 0 for a message of libraft. */
    bool is_parcel;
    uint8_t *blob; /* The encoded message, or the body of the note or parcel. */
    size_t blob_size;
    event_fn news; /* For news, the function that reports it on member `to`. Otherwise NULL. */
};

struct sent {
    struct raft_io_send *request;
    raft_io_send_cb callback;
    int status;
};

static void
letter_free(struct letter *letter)
{
    mem_free(letter->blob);
    mem_free(letter);
}

/* Encodes the message in the format that real links between members use (message.h). */
static void
encode(struct letter *letter, const struct raft_message *message)
{
    struct buf whole = {0};
    message_put_head(message, &whole);
    if (message->type == RAFT_IO_APPEND_ENTRIES) {
        const struct raft_append_entries *append = &message->append_entries;
        static const uint8_t zeros[8];
        for (unsigned i = 0; i < append->n_entries; i++) {
            const struct raft_buffer *entry = &append->entries[i].buf;
            buf_append(&whole, entry->base, entry->len);
            buf_append(&whole, zeros, message_padding(entry->len));
        }
    }
    QO_ASSERT(whole.size == message_bytes(message));
    letter->blob = whole.data;
    letter->blob_size = whole.size;
}

static struct letter *
letter_make(unsigned from, const void *what)
{
    const struct raft_message *message = what;
    struct letter *letter = mem_zalloc(sizeof *letter);
    letter->from = from;
    letter->to = (unsigned)message->server_id;
    encode(letter, message);
    return letter;
}

static void
open_letter(const struct letter *letter, struct raft_message *message)
{
    uint8_t *batch = raft_malloc(letter->blob_size);
    memcpy(batch, letter->blob, letter->blob_size);
    enum message_reading reading =
        message_decode(bytes_make(batch, letter->blob_size), batch, message);
    EXPECT(reading != MESSAGE_BAD, "a message from %u to %u does not decode", letter->from,
           letter->to);
    if (reading == MESSAGE_GOOD) {
        raft_free(batch);
    }
    message->server_id = letter->from;
    message->server_address = ground_address(letter->from);
}

static void
receive_letter(void *context)
{
    const struct letter *letter = context;
    const struct transport_client *client = &clients[letter->to];
    if (client->message == NULL) {
        return;
    }
    if (letter->kind != 0) {
        (letter->is_parcel ? client->parcel
                           : client->note)(client->context, letter->from, letter->kind,
                                           bytes_make(letter->blob, letter->blob_size));
        return;
    }
    struct raft_message message;
    open_letter(letter, &message);
    if (message.type == RAFT_IO_APPEND_ENTRIES) {
        elections_heard(letter->to, letter->from, message.append_entries.term);
    }
    client->message(client->context, &message);
}

static bool
knows(unsigned id, unsigned other)
{
    return (known[id] >> other & 1) != 0;
}

static void
learn_of_removal(void *context)
{
    const struct letter *letter = context;
    const struct transport_client *client = &clients[letter->from];
    if (client->removed != NULL) {
        client->removed(client->context, letter->to);
    }
}

/* Called if the receiver of a letter does not know its sender as a member. If the sender is a
 * former member, notifies it that it was removed, as real links do. Each new member gets a higher
 * id than all earlier ones. So the sender is a former member if its id is not above the highest id
 * that, as far as the receiver knows, was ever assigned. */
static void
report_removal(struct letter *letter)
{
    const struct consensus *consensus = member_consensus(letter->to);
    if (member_up(letter->to) && consensus != NULL && known[letter->to] != 0 &&
        letter->from <= consensus->roster.last_id && member_up(letter->from) &&
        !ways[letter->to][letter->from].cut) {
        member_run(letter->from, learn_of_removal, letter);
    }
}

static void
letter_arrives(void *context)
{
    struct letter *letter = context;
    int64_t stopped_until_us = member_stopped_until_us(letter->to);
    if (!knows(letter->to, letter->from)) {
        report_removal(letter);
        letter_free(letter);
    } else if (ways[letter->from][letter->to].cut || !member_up(letter->to)) {
        story->counts.lost_messages++;
        letter_free(letter);
    } else if (stopped_until_us > events_now_us()) {
        event_plan(stopped_until_us - events_now_us(), 0, letter_arrives, letter);
    } else {
        member_run(letter->to, receive_letter, letter);
        letter_free(letter);
    }
}

static void
send_finished(void *context)
{
    struct sent sent = *(struct sent *)context;
    mem_free(context);
    sent.callback(sent.request, sent.status);
}

/* Sends a letter, which is lost or arrives later, possibly twice. */
static void
post_letter(unsigned from, unsigned to, struct letter *(*make)(unsigned from, const void *what),
            const void *what)
{
    const struct way *way = &ways[from][to];
    if (!knows(from, to)) {
        return; /* There is no link. */
    }
    story->counts.messages++;
    if (way->cut || chance_permille(way->loss_permille)) {
        story->counts.lost_messages++;
        return;
    }
    for (unsigned copies = chance_permille(way->repeat_permille) ? 2 : 1; copies > 0; copies--) {
        struct letter *letter = make(from, what);
        int64_t at_us = events_now_us() + chance_between(way->delay_us_min, way->delay_us_max);
        if (letter->is_parcel && links_renewed) {
            at_us = at_us > last_parcel_us[from][to] ? at_us : last_parcel_us[from][to];
            last_parcel_us[from][to] = at_us;
        }
        event_plan(at_us - events_now_us(), 0, letter_arrives, letter);
    }
}

/* -- The transport of a member ----------------------------------------------------------------- */

static unsigned
id_of(const void *context)
{
    return (unsigned)((const struct transport_client *)context - clients);
}

static void
start_transport(void *context, const struct transport_client *client)
{
    QO_PRE(((struct transport_client *)context)->message == NULL);
    *(struct transport_client *)context = *client;
}

static void
set_members(void *context, const struct transport_member *members, uint32_t count)
{
    unsigned id = id_of(context);
    known[id] = 0;
    for (uint32_t i = 0; i < count; i++) {
        QO_PRE(members[i].id >= 1 && members[i].id <= members_count());
        known[id] |= UINT32_C(1) << members[i].id;
    }
}

/* Checks that a message is within the size limits. They also apply if the receiver was down for a
 * long time and needs many entries. */
static void
check_size(unsigned from, const struct raft_message *message)
{
    const struct raft_append_entries *append = &message->append_entries;
    uint64_t bytes = 0;
    if (message->type != RAFT_IO_APPEND_ENTRIES) {
        return;
    }
    for (unsigned i = 0; i < append->n_entries; i++) {
        bytes += append->entries[i].buf.len;
    }
    EXPECT(append->n_entries <= QO_APPEND_ENTRIES_MAX && bytes <= QO_APPEND_BYTES_MAX,
           "member %u sends %u entries of %llu bytes in one message", from, append->n_entries,
           (unsigned long long)bytes);
}

static int
send_message(void *context, struct raft_io_send *request, const struct raft_message *message,
             raft_io_send_cb callback)
{
    unsigned from = id_of(context), to = (unsigned)message->server_id;
    QO_PRE(to >= 1 && to <= members_count() && to != from);
    bool broken = (ways[from][to].cut || !member_up(to)) && chance_permille(500);
    elections_sent(from, message);
    acks_sent(from, message);
    check_size(from, message);
    heartbeats_count +=
        message->type == RAFT_IO_APPEND_ENTRIES && message->append_entries.n_entries == 0;
    if (message->type != RAFT_IO_REQUEST_VOTE || message->request_vote.pre_vote || !votes_lost) {
        post_letter(from, to, letter_make, message);
    }
    if (!knows(from, to)) {
        broken = true;
    }
    struct sent *sent = mem_alloc(sizeof *sent);
    *sent = (struct sent){request, callback, broken ? RAFT_NOCONNECTION : 0};
    event_plan(chance_between(1, 200), from, send_finished, sent);
    return 0;
}

uint64_t
network_heartbeats(void)
{
    return heartbeats_count;
}

void
network_lose_votes(bool lost)
{
    votes_lost = lost;
}

/* A note or a parcel. */
struct note {
    unsigned to;
    uint8_t kind;
    struct bytes body;
    bool is_parcel;
};

static struct letter *
note_make(unsigned from, const void *what)
{
    const struct note *note = what;
    struct letter *letter = mem_zalloc(sizeof *letter);
    letter->from = from;
    letter->to = note->to;
    letter->kind = note->kind;
    letter->is_parcel = note->is_parcel;
    letter->blob_size = note->body.size;
    letter->blob = mem_alloc(letter->blob_size + 1);
    memcpy(letter->blob, note->body.data, letter->blob_size);
    return letter;
}

static void
send_note(void *context, uint32_t to, uint8_t kind, struct bytes body)
{
    const struct note note = {to, kind, body, false};
    QO_PRE(to >= 1 && to <= members_count() && kind != 0 && body.size <= QO_LINK_NOTE_BYTES_MAX);
    if (kind == DIGESTS_TELL && wrong_loses_digests()) {
        return;
    }
    post_letter(id_of(context), to, note_make, &note);
}

static void
news_arrives(void *context)
{
    struct letter *letter = context;
    if (member_up(letter->to) && member_stopped_until_us(letter->to) <= events_now_us()) {
        member_run(letter->to, letter->news, letter);
    }
    letter_free(letter);
}

static void
plan_news(unsigned to, unsigned from, event_fn news, int64_t us_max)
{
    struct letter *letter = mem_zalloc(sizeof *letter);
    *letter = (struct letter){.from = from, .to = to, .news = news};
    event_plan(chance_between(100, us_max), 0, news_arrives, letter);
}

/* Notifies member `to` that its link was lost and replaced by a new one. */
static void
break_link(void *context)
{
    const struct letter *letter = context;
    const struct transport_client *client = &clients[letter->to];
    if (client->linked != NULL) {
        client->linked(client->context, letter->from, false);
        client->linked(client->context, letter->from, true);
    }
}

/* News of a link that network_renew_links() has replaced would break the new link at one end only.
 * The other end would then wait for answers that were discarded. */
static void
break_link_unless_renewed(void *context)
{
    if (!links_renewed) {
        break_link(context);
    }
}

void
network_renew_links(void)
{
    links_renewed = true;
    for (unsigned to = 1; to <= members_count(); to++) {
        for (unsigned from = 1; from <= members_count(); from++) {
            if (from != to) {
                /* Both ends learn of the new link before a message arrives on it. Otherwise one end
                 * would forget the level that the other has just reported. */
                struct letter *letter = mem_zalloc(sizeof *letter);
                *letter = (struct letter){.from = from, .to = to, .news = break_link};
                event_plan(0, 0, news_arrives, letter);
            }
        }
    }
}

/* The simulated network loses and duplicates parcels like all other messages. A real link does
 * neither while it is up, but the senders must tolerate both. Sometimes the link breaks,
 * independently of the parcel. */
static bool
send_parcel(void *context, uint32_t to, uint8_t kind, struct bytes body)
{
    const struct note parcel = {to, kind, body, true};
    unsigned from = id_of(context);
    QO_PRE(to >= 1 && to <= members_count() && kind != 0 && body.size <= QO_LINK_PARCEL_BYTES_MAX);
    bool linked = !ways[from][to].cut && member_up(to);
    if (linked) {
        post_letter(from, to, note_make, &parcel);
        if (!links_renewed && chance_permille(5)) {
            plan_news(to, from, break_link_unless_renewed, 1000000);
            plan_news(from, to, break_link_unless_renewed, 1000000);
        }
    }
    return linked;
}

const struct transport *
network_transport(unsigned id)
{
    static struct transport transports[MEMBERS_MAX + 1];
    QO_PRE(id >= 1 && id <= MEMBERS_MAX);
    transports[id] = (struct transport){.context = &clients[id],
                                        .start = start_transport,
                                        .members = set_members,
                                        .send = send_message,
                                        .note = send_note,
                                        .parcel = send_parcel};
    return &transports[id];
}

void
network_begin(unsigned id)
{
    clients[id] = (struct transport_client){0};
    known[id] = 0;
}

/* -- Hints that a process has ended ------------------------------------------------------------ */

static void
receive_hint(void *context)
{
    const struct letter *letter = context;
    const struct transport_client *client = &clients[letter->to];
    if (client->gone != NULL) {
        story->counts.hints++;
        client->gone(client->context, letter->from);
    }
}

void
network_hint(unsigned to, unsigned id)
{
    plan_news(to, id, receive_hint, 5000);
}

void
network_gone(unsigned id)
{
    for (unsigned to = 1; to <= members_count(); to++) {
        if (to != id && !ways[id][to].cut && !ways[to][id].cut && chance_permille(700)) {
            network_hint(to, id);
        }
    }
}
