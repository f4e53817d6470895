/* See takers.h. Thread: the simulator has only one. */
#include "users/takers.h"

#include "checks/model.h"
#include "common/arena.h"
#include "common/assert.h"
#include "events.h"
#include "story.h"
#include "users/user.h"
#include "wire/response.h"

enum {
    TAKERS = 3,
    BUSY_US = 1000000, /* The longest time for which a slow taker sends no request. */
    EVENTS_MAX = 1 << 16,
};

static struct user takers[TAKERS];
static bool received[EVENTS_MAX]; /* Indexed by the seq of the event that the take has caused. */

static void
take(struct user *user)
{
    struct buf *out = user_request(user, "order.take", 5);
    user_put_text(out, "machine", "shop");
    user_put_text(out, "state", model_state_name(STATE_PAID));
    user_put_text(out, "event", model_event_name(EVENT_REOPEN));
    user_put_number(out, "limit", 1 + chance_below(MODEL_GROUP_MAX));
    user_put_wait(out);
    user_send(user);
}

static void
check_taken(unsigned member, const struct wire_order *order)
{
    const struct model_event *event = model_event_at(order->seq);
    EXPECT(event != NULL && event->event == EVENT_REOPEN && event->request == 0 &&
               event->order == model_number_of(order->id) && event->version == order->version &&
               bytes_equal(order->state, bytes_text(model_state_name(event->to))),
           "member %u returns version %llu of %.*s, which no take has created", member,
           (unsigned long long)order->version, BYTES_FORMAT(order->id));
    QO_ASSERT(order->seq < EVENTS_MAX);
    EXPECT(!received[order->seq], "version %llu of %.*s was taken twice",
           (unsigned long long)order->version, BYTES_FORMAT(order->id));
    received[order->seq] = true;
    story->counts.taken++;
}

static void
taker_answered(struct user *user, enum qo_error error, struct bytes result)
{
    /* An error means that the machine is not defined yet. */
    if (error != QO_OK || user_misbehaves(300)) {
        user_pause(user, chance_between(1, BUSY_US));
    }
    if (error != QO_OK) {
        return;
    }
    struct arena arena = {0};
    struct wire_reader reader = wire_reader_of(result);
    struct wire_page page;
    bool read = wire_read_page(&reader, &page);
    EXPECT(read, "member %u sends an invalid result of order.take", user->member);
    reader = wire_reader_of(page.elements);
    for (uint32_t i = 0; i < page.count; i++) {
        struct wire_order order;
        read = wire_read_order(&reader, &arena, &order);
        EXPECT(read, "member %u sends an invalid order", user->member);
        check_taken(user->member, &order);
    }
    arena_free(&arena);
}

void
takers_start(void)
{
    static const struct user_kind kind = {.act = take, .answered = taker_answered};
    for (unsigned i = 0; i < TAKERS; i++) {
        user_start(&takers[i], &kind);
    }
}

uint64_t
takers_first_left(void)
{
    for (uint32_t order = 0; order < MODEL_ORDERS; order++) {
        const struct model_version *now = model_order_at(order, UINT64_MAX);
        if (now != NULL && now->state == STATE_PAID) {
            return now->seq;
        }
    }
    return 0;
}
