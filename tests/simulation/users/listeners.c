/* See listeners.h. Thread: the simulator has only one. */
#include "users/listeners.h"

#include "checks/truth.h"
#include "common/hash.h"
#include "common/limits.h"
#include "events.h"
#include "story.h"
#include "users/user.h"
#include "wire/response.h"
#include "wire/writer.h"

enum {
    LISTENERS = 4,
    PORTION_MAX = 30, /* The most events in one page, or in one grant of credit. */
    BUSY_US = 500000, /* The longest time for which a slow listener sends nothing. */
};

struct listener {
    struct user user;
    uint32_t shards_step;  /* It reads the shards whose number is a multiple of this. */
    uint64_t next_seq;     /* It has received all of its events before this one. */
    uint64_t subscription; /* 0 while not subscribed. */
    uint64_t credit;       /* Granted and not used yet. */
};

static struct listener listeners[LISTENERS];

/* Returns the seq of the next event that the listener must receive, or model_seq() + 1. */
static uint64_t
next_wanted(const struct listener *listener)
{
    uint64_t seq = listener->next_seq;
    for (; seq <= model_seq(); seq++) {
        char id[16];
        model_order_id(model_event_at(seq)->order, id);
        if (hash_shard(bytes_text(id), QO_SHARDS_DEFAULT) % listener->shards_step == 0) {
            break;
        }
    }
    return seq;
}

/* Begins a request with the listener's position and shards, and room for `pairs` more
 * parameters. */
static struct buf *
request_events(struct listener *listener, const char *method, uint32_t pairs)
{
    struct buf *out = user_request(&listener->user, method, pairs + 2);
    user_put_number(out, "from_seq", listener->next_seq);
    wire_put_key(out, "shards");
    wire_put_array(out, QO_SHARDS_DEFAULT / listener->shards_step);
    for (uint32_t shard = 0; shard < QO_SHARDS_DEFAULT; shard += listener->shards_step) {
        wire_put_natural(out, shard);
    }
    return out;
}

/* Checks a result of feed.read or the parameters of feed.events, and advances the position. */
static struct wire_page
receive_page(struct listener *listener, struct bytes encoded)
{
    unsigned member = listener->user.member;
    struct wire_reader reader = wire_reader_of(encoded);
    struct wire_page page;
    bool read = wire_read_page(&reader, &page);
    EXPECT(read && page.error.data == NULL, "member %u sends an invalid page of the feed", member);
    reader = wire_reader_of(page.elements);
    for (uint32_t i = 0; i < page.count; i++) {
        uint64_t seq = truth_received(member, &reader);
        EXPECT(seq == next_wanted(listener), "member %u sends event %llu instead of %llu", member,
               (unsigned long long)seq, (unsigned long long)next_wanted(listener));
        listener->next_seq = seq + 1;
    }
    EXPECT(page.next_seq >= listener->next_seq && page.next_seq <= next_wanted(listener),
           "member %u moves the position in the feed from %llu to %llu", member,
           (unsigned long long)listener->next_seq, (unsigned long long)page.next_seq);
    listener->next_seq = page.next_seq;
    story->counts.heard += page.count;
    if (user_misbehaves(100)) {
        user_pause(&listener->user, chance_between(1, BUSY_US));
    }
    return page;
}

/* -- feed.read --------------------------------------------------------------------------------- */

static void
read_feed(struct user *user)
{
    struct buf *out = request_events((struct listener *)user, "feed.read", 2);
    user_put_number(out, "limit", 1 + chance_below(PORTION_MAX));
    user_put_wait(out);
    user_send(user);
}

static void
read_answered(struct user *user, enum qo_error error, struct bytes result)
{
    EXPECT(error == QO_OK, "member %u answers feed.read with %s", user->member, error_code(error));
    (void)receive_page((struct listener *)user, result);
}

/* -- feed.subscribe ---------------------------------------------------------------------------- */

static void
grant_credit(struct listener *listener, struct buf *out)
{
    listener->credit = 1 + chance_below(PORTION_MAX);
    user_put_number(out, "credit", listener->credit);
    user_send(&listener->user);
}

static void
keep_subscribed(struct user *user)
{
    struct listener *listener = (struct listener *)user;
    if (listener->subscription == 0) {
        grant_credit(listener, request_events(listener, "feed.subscribe", 1));
    } else if (user_misbehaves(30)) {
        user_put_number(user_request(user, "feed.unsubscribe", 1), "subscription",
                        listener->subscription);
        user_send(user);
    } else if (listener->credit == 0) {
        struct buf *out = user_notification(user, "feed.credit", 2);
        user_put_number(out, "subscription", listener->subscription);
        grant_credit(listener, out);
    }
}

/* Receives the answer to feed.unsubscribe if there is a subscription, or else to feed.subscribe. */
static void
subscriber_answered(struct user *user, enum qo_error error, struct bytes result)
{
    struct listener *listener = (struct listener *)user;
    EXPECT(error == QO_OK, "member %u answers a subscriber with %s", user->member,
           error_code(error));
    if (listener->subscription != 0) {
        listener->subscription = 0;
        return;
    }
    struct wire_reader reader = wire_reader_of(user_field(result, "subscription"));
    listener->subscription = wire_read_natural(&reader);
}

static void
subscriber_notified(struct user *user, struct bytes parameters)
{
    struct listener *listener = (struct listener *)user;
    struct wire_page page = receive_page(listener, parameters);
    EXPECT(page.subscription == listener->subscription,
           "member %u sends events of a subscription that has ended", user->member);
    EXPECT(page.count <= listener->credit, "member %u sends %u events for a credit of %llu",
           user->member, page.count, (unsigned long long)listener->credit);
    listener->credit -= page.count;
}

static void
subscriber_disconnected(struct user *user)
{
    ((struct listener *)user)->subscription = 0;
}

/* -- All listeners ----------------------------------------------------------------------------- */

void
listeners_start(void)
{
    static const struct user_kind reader = {.act = read_feed, .answered = read_answered};
    static const struct user_kind subscriber = {.act = keep_subscribed,
                                                .answered = subscriber_answered,
                                                .notified = subscriber_notified,
                                                .disconnected = subscriber_disconnected};
    for (unsigned i = 0; i < LISTENERS; i++) {
        listeners[i] = (struct listener){.shards_step = 1 + i % 2, .next_seq = 1};
        user_start(&listeners[i].user, i < LISTENERS / 2 ? &reader : &subscriber);
    }
}

uint64_t
listeners_first_left(void)
{
    for (unsigned i = 0; i < LISTENERS; i++) {
        uint64_t seq = next_wanted(&listeners[i]);
        if (seq <= model_seq()) {
            return seq;
        }
    }
    return 0;
}
