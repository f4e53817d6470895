/* See bookkeepers.h. Thread: the simulator has only one. */
#include "ledger/bookkeepers.h"

#include <stdio.h>

#include "checks/truth.h"
#include "events.h"
#include "ledger/machines.h"
#include "story.h"
#include "users/user.h"
#include "wire/response.h"
#include "wire/writer.h"

enum {
    BOOKKEEPERS = 4,
    CREDITS_MAX = 8,
    LEASE_MS = 1000,
    RETRIES = 20, /* So many that no event becomes a dead letter. */
    RETRY_MS = 50,
    STALL_US = 2 * LEASE_MS * 1000,
    REFUSED_US = 300000,
};

struct bookkeeper {
    struct user user;
    bool has_consumer;
    char lease[CONSUMER_LEASE_MAX]; /* Empty unless there are credits to acknowledge. */
    struct {
        uint64_t seq, amount;
    } credits[CREDITS_MAX];
    uint32_t done_count;
    bool fails_next; /* The first credit that is not done has failed. */
};

static const char consumer_name[] = "journal";

static void
put_consumer(struct user *user)
{
    struct buf *out = user_request(user, "consumer.put", 6);
    user_put_text(out, "name", consumer_name);
    user_put_number(out, "from_seq", 1);
    user_put_number(out, "lease_ms", LEASE_MS);
    user_put_number(out, "max_failures", QO_CONSUMER_FAILURES_MAX);
    wire_put_key(out, "events");
    wire_put_array(out, 1);
    wire_put_text(out, bytes_text("credit"));
    wire_put_key(out, "retry_ms");
    wire_put_array(out, RETRIES);
    for (unsigned i = 0; i < RETRIES; i++) {
        wire_put_natural(out, RETRY_MS);
    }
}

static void
put_acknowledgement(struct bookkeeper *keeper)
{
    struct buf *out = user_request(&keeper->user, "consumer.done", 5);
    user_put_text(out, "name", consumer_name);
    user_put_text(out, "lease", keeper->lease);
    user_put_number(out, "count", keeper->done_count);
    wire_put_key(out, "failed");
    wire_put_array(out, keeper->fails_next);
    if (keeper->fails_next) {
        wire_put_map(out, 1);
        user_put_number(out, "seq", keeper->credits[keeper->done_count].seq);
    }
    wire_put_key(out, "operations");
    wire_put_array(out, keeper->done_count);
    for (uint32_t i = 0; i < keeper->done_count; i++) {
        wire_put_map(out, 4);
        user_put_text(out, "op", "transition");
        user_put_text(out, "id", machines_order_id(LEDGER_JOURNAL));
        user_put_text(out, "event", "book");
        wire_put_key(out, "attributes");
        wire_put_map(out, 2);
        user_put_number(out, "amount", keeper->credits[i].amount);
        user_put_number(out, "source", keeper->credits[i].seq);
    }
}

static void
send_next_request(struct user *user)
{
    struct bookkeeper *keeper = (struct bookkeeper *)user;
    if (!keeper->has_consumer) {
        put_consumer(user);
    } else if (keeper->lease[0] != '\0') {
        put_acknowledgement(keeper);
    } else {
        struct buf *out = user_request(user, "consumer.take", 3);
        user_put_text(out, "name", consumer_name);
        user_put_number(out, "limit", 1 + chance_below(CREDITS_MAX));
        user_put_wait(out);
    }
    user_send(user);
}

static void
receive_lease(struct bookkeeper *keeper, struct bytes result)
{
    struct wire_reader reader = wire_reader_of(result);
    struct wire_page page;
    bool read = wire_read_page(&reader, &page);
    EXPECT(read && page.count <= CREDITS_MAX, "member %u sends an invalid lease",
           keeper->user.member);
    story->counts.leased += page.count;
    if (page.count == 0 || user_misbehaves(20)) {
        return;
    }
    reader = wire_reader_of(page.elements);
    for (uint32_t i = 0; i < page.count; i++) {
        struct wire_event event;
        read = wire_read_event(&reader, &event);
        EXPECT(read, "member %u sends an invalid event", keeper->user.member);
        keeper->credits[i].seq = event.seq;
        struct wire_reader amount = wire_reader_of(user_field(event.attributes, "amount"));
        keeper->credits[i].amount = wire_read_natural(&amount);
    }
    reader = wire_reader_of(user_field(result, "lease"));
    struct bytes lease = wire_read_text(&reader);
    (void)snprintf(keeper->lease, sizeof keeper->lease, "%.*s", BYTES_FORMAT(lease));
    keeper->done_count = user_misbehaves(100) ? (uint32_t)chance_below(page.count) : page.count;
    keeper->fails_next = keeper->done_count < page.count && chance_permille(300);
    if (user_misbehaves(50)) {
        user_pause(&keeper->user, chance_between(1, STALL_US));
    }
}

static void
receive_response(struct user *user, enum qo_error error, struct bytes result)
{
    struct bookkeeper *keeper = (struct bookkeeper *)user;
    if (keeper->lease[0] == '\0') {
        EXPECT(error == QO_OK, "member %u refuses a bookkeeper: %s", user->member,
               error_code(error));
        if (keeper->has_consumer) {
            receive_lease(keeper, result);
        }
        keeper->has_consumer = true;
    } else if (error == QO_INVALID_TRANSITION) { /* The journal is closed. */
        user_pause(user, chance_between(1, REFUSED_US));
    } else if (!user_misbehaves(50)) {
        keeper->lease[0] = '\0';
    }
}

void
bookkeepers_start(void)
{
    static const struct user_kind kind = {.act = send_next_request, .answered = receive_response};
    static struct bookkeeper keepers[BOOKKEEPERS];
    for (unsigned i = 0; i < BOOKKEEPERS; i++) {
        user_start(&keepers[i].user, &kind);
    }
}
