/* See user.h. Thread: the simulator has only one. */
#include "users/user.h"

#include "common/arena.h"
#include "member.h"
#include "node/connections.h"
#include "story.h"
#include "wire/reader.h"
#include "wire/response.h"
#include "wire/writer.h"

enum {
    PAUSE_US = 10000,      /* The longest time between a message and the user's next action. */
    RECONNECT_US = 100000, /* The longest time without a connection. */
    WATCH_US = 100000,     /* The longest time between two checks of the connection. */
    TIMEOUT_MS = 500,
    SHORT_WAIT_MS = 1500,
    LONG_WAIT_MS = 30000,
};

static enum user_phase phase;

void
user_set_phase(enum user_phase next)
{
    phase = next;
}

bool
user_misbehaves(uint32_t permille)
{
    return phase == USER_FAULTY && chance_permille(permille);
}

/* -- Messages ---------------------------------------------------------------------------------- */

void
user_put_number(struct buf *out, const char *key, uint64_t value)
{
    wire_put_text(out, bytes_text(key));
    wire_put_natural(out, value);
}

void
user_put_text(struct buf *out, const char *key, const char *value)
{
    wire_put_text(out, bytes_text(key));
    wire_put_text(out, bytes_text(value));
}

void
user_put_wait(struct buf *out)
{
    uint64_t wait_ms = LONG_WAIT_MS;
    if (phase == USER_FAULTY) {
        wait_ms = chance_permille(100) ? 0 : chance_below(SHORT_WAIT_MS);
    }
    user_put_number(out, "wait_ms", wait_ms);
}

struct bytes
user_field(struct bytes map, const char *key)
{
    struct wire_reader reader = wire_reader_of(map);
    for (uint32_t pairs = wire_read_map(&reader); pairs > 0; pairs--) {
        struct bytes value;
        bool found = bytes_equal(wire_read_text(&reader), bytes_text(key));
        if (wire_skip(&reader, &value) && found) {
            return value;
        }
    }
    finding("a result has no `%s`", key);
}

static struct buf *
put_method(struct buf *out, const char *method, uint32_t pairs)
{
    wire_put_text(out, bytes_text(method));
    wire_put_array(out, 1);
    wire_put_map(out, pairs);
    return out;
}

struct buf *
user_request(struct user *user, const char *method, uint32_t pairs)
{
    struct buf *out = &user->message;
    QO_PRE(!user->pending);
    user->pending = true;
    wire_put_array(out, 4);
    wire_put_natural(out, 0);
    wire_put_natural(out, ++user->msgid);
    user_put_number(put_method(out, method, pairs + 1), "timeout_ms",
                    user_misbehaves(100) ? 1 + chance_below(20) : TIMEOUT_MS);
    return out;
}

struct buf *
user_notification(struct user *user, const char *method, uint32_t pairs)
{
    wire_put_array(&user->message, 3);
    wire_put_natural(&user->message, 2);
    return put_method(&user->message, method, pairs);
}

void
user_send(struct user *user)
{
    connection_send(user->connection, buf_bytes(&user->message));
    buf_clear(&user->message);
}

/* -- Connections ------------------------------------------------------------------------------- */

void
user_disconnect(struct user *user)
{
    /* If the user only shuts down its sending side, a feed.read continues to wait. */
    connection_close(user->connection, !user_misbehaves(500));
    user->connection = NULL;
    user->pending = false;
    if (user->kind->disconnected != NULL) {
        user->kind->disconnected(user);
    }
    user_pause(user, chance_between(100, RECONNECT_US));
}

/* Returns whether the request may succeed later or on another member. */
static bool
is_temporary(const struct wire_failure *failure)
{
    return failure->has_retry_after_ms || failure->error == QO_UNAVAILABLE ||
           failure->error == QO_NOT_LEADER || failure->error == QO_TIMEOUT ||
           failure->error == QO_UNKNOWN_OUTCOME || failure->error == QO_OVERLOADED ||
           bytes_equal(failure->reason, bytes_text(WIRE_REASON_LEVEL));
}

static void
receive_error(struct user *user, struct bytes body)
{
    struct wire_reader reader = wire_reader_of(body);
    struct arena arena = {0};
    struct wire_failure failure;
    bool read = wire_read_failure(&reader, &arena, &failure);
    EXPECT(read, "member %u sends an invalid error", user->member);
    if (is_temporary(&failure)) {
        user_disconnect(user);
    } else {
        EXPECT(failure.error != QO_BAD_REQUEST && failure.error != QO_INTERNAL,
               "member %u answers %s: %.*s %.*s", user->member, error_code(failure.error),
               BYTES_FORMAT(failure.field), BYTES_FORMAT(failure.message));
        user->kind->answered(user, failure.error, BYTES_NONE);
    }
    arena_free(&arena);
}

static void
receive(void *context, struct bytes message)
{
    struct user *user = context;
    struct wire_answer answer;
    bool decoded = wire_decode_answer(message, &answer);
    EXPECT(decoded, "member %u sends an invalid message", user->member);
    user_pause(user, chance_between(100, PAUSE_US));
    if (answer.kind == WIRE_ANSWER_NOTIFICATION) {
        EXPECT(user->kind->notified != NULL, "member %u notifies a user without a subscription",
               user->member);
        user->kind->notified(user, answer.body);
        return;
    }
    EXPECT(user->pending && answer.msgid == user->msgid,
           "member %u sends a response to message %u, which is not pending", user->member,
           answer.msgid);
    user->pending = false;
    if (answer.kind == WIRE_ANSWER_ERROR) {
        receive_error(user, answer.body);
    } else {
        user->kind->answered(user, QO_OK, answer.body);
    }
}

static bool
may_use(unsigned member)
{
    return phase == USER_FAULTY || (phase == USER_RELIABLE && member_follows(member));
}

static void
act(void *context)
{
    struct user *user = context;
    if (user->act_us != events_now_us() || user->pending || phase == USER_GONE) {
        return;
    }
    user->act_us = -1;
    if (user->connection == NULL) {
        user->member = user->kind->choose_member != NULL
                           ? user->kind->choose_member()
                           : 1 + (unsigned)chance_below(members_count());
        if (user->member == 0 || !member_up(user->member) || !may_use(user->member)) {
            user_pause(user, chance_between(100, RECONNECT_US));
            return;
        }
        user->connection = connection_open(user->member, receive, user);
    }
    user->kind->act(user);
}

void
user_pause(struct user *user, int64_t for_us)
{
    user->act_us = events_now_us() + for_us;
    event_plan(for_us, 0, act, user);
}

static void
watch_connection(void *context)
{
    struct user *user = context;
    if (user->connection != NULL) {
        if (connection_is_broken(user->connection) || !may_use(user->member) ||
            user_misbehaves(20)) {
            user_disconnect(user);
        } else if (user_misbehaves(20)) {
            connection_congest(user->connection, chance_between(1000, 300000));
        }
    }
    event_plan(chance_between(1, WATCH_US), 0, watch_connection, user);
}

void
user_start(struct user *user, const struct user_kind *kind)
{
    *user = (struct user){.kind = kind};
    user_pause(user, chance_between(1, PAUSE_US));
    watch_connection(user);
}
