/* See connections.h, which names the threads. */
#include "connections.h"

#include <pthread.h>
#include <sys/socket.h>

#include "common/bytes.h"
#include "common/clock.h"
#include "common/list.h"
#include "gate_limits.h"

struct connection {
    struct list_link link;
    int fd;
    enum connection_state state;
    bool is_kept;     /* A response has left it open. */
    int64_t since_us; /* When it entered this state. */
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; /* Also protects all connections. */
static struct list by_state[CONNECTION_STATES];           /* Oldest first. */
static struct connection_closures closures;
static bool is_stopping;

/* -- States ---------------------------------------------------------------------------------- */

/* libmicrohttpd then reads the end of the input, and closes the socket. It still answers a request
 * that has arrived before. */
static void
close_input(const struct connection *connection)
{
    (void)shutdown(connection->fd, SHUT_RD);
}

static void
move_connection(struct connection *connection, enum connection_state state)
{
    list_remove(&by_state[connection->state], &connection->link);
    list_append(&by_state[state], &connection->link);
    connection->state = state;
    connection->since_us = clock_monotonic_us();
}

struct connection *
connections_add(int fd, enum connection_state state)
{
    struct connection *connection = mem_alloc(sizeof *connection);
    *connection = (struct connection){.fd = fd, .state = state, .since_us = clock_monotonic_us()};
    pthread_mutex_lock(&mutex);
    list_append(&by_state[state], &connection->link);
    pthread_mutex_unlock(&mutex);
    return connection;
}

enum connection_state
connections_remove(struct connection *connection)
{
    pthread_mutex_lock(&mutex);
    enum connection_state state = connection->state;
    list_remove(&by_state[state], &connection->link);
    pthread_mutex_unlock(&mutex);
    mem_free(connection);
    return state;
}

bool
connections_set_state(struct connection *connection, enum connection_state state)
{
    pthread_mutex_lock(&mutex);
    bool is_open = connection->state != CONNECTION_EVICTED;
    if (is_open) {
        move_connection(connection, state);
    }
    if (state == CONNECTION_IDLE && is_stopping) {
        close_input(connection);
    }
    pthread_mutex_unlock(&mutex);
    return is_open;
}

void
connections_close_idle(void)
{
    pthread_mutex_lock(&mutex);
    is_stopping = true;
    LIST_EACH (struct connection, connection, &by_state[CONNECTION_IDLE], link) {
        close_input(connection);
    }
    pthread_mutex_unlock(&mutex);
}

/* -- Limits ---------------------------------------------------------------------------------- */

static uint32_t
count_waiting(void)
{
    return by_state[CONNECTION_NEW].count + by_state[CONNECTION_IDLE].count +
           by_state[CONNECTION_TRANSFERRING].count;
}

/* A connection that has been kept before has a higher limit. Otherwise newcomers would take the
 * places of a busy pool, whose connections do not count while they are being served. */
static uint32_t
limit_of_kept(struct connection_limits limits)
{
    return (limits.soft + limits.hard) / 2;
}

bool
connections_shed(struct connection *connection, struct connection_limits limits)
{
    pthread_mutex_lock(&mutex);
    bool must_close = count_waiting() > (connection->is_kept ? limit_of_kept(limits) : limits.soft);
    connection->is_kept = !must_close;
    closures.responses += must_close;
    pthread_mutex_unlock(&mutex);
    return must_close;
}

static bool
is_in_grace(const struct connection *connection, int64_t now_us)
{
    int64_t age_ms = (now_us - connection->since_us) / 1000;
    return (connection->state == CONNECTION_NEW && age_ms < GATE_CONNECTION_GRACE_MS) ||
           (connection->state == CONNECTION_TRANSFERRING && age_ms < GATE_TRANSFER_GRACE_MS);
}

/* Reports whether quick clients have caused the crowd, whose responses will soon make room. There
 * are always a few slow ones. */
static bool
is_burst(struct connection_limits limits, int64_t now_us)
{
    static const enum connection_state states[] = {CONNECTION_NEW, CONNECTION_TRANSFERRING};
    uint32_t slow = 0, slow_max = (limits.hard - limits.soft) / 4;
    for (size_t i = 0; i < sizeof states / sizeof states[0]; i++) {
        LIST_EACH (const struct connection, connection, &by_state[states[i]], link) {
            if (slow == slow_max || is_in_grace(connection, now_us)) {
                break;
            }
            slow++;
        }
    }
    return slow < slow_max && by_state[CONNECTION_IDLE].count <= limit_of_kept(limits);
}

/* Picks the oldest connection of the most common state, so that a flood in one state cannot
 * displace the active clients in another. An even older connection without a request goes first.
 * Returns NULL if the chosen one is in its grace period, or during a burst. */
static struct connection *
choose_victim(struct connection_limits limits, int64_t now_us)
{
    if (is_burst(limits, now_us)) {
        return NULL;
    }
    const struct list *longest = &by_state[CONNECTION_TRANSFERRING];
    for (int state = CONNECTION_NEW; state <= CONNECTION_IDLE; state++) {
        if (by_state[state].count >= longest->count) {
            longest = &by_state[state];
        }
    }
    struct connection *victim = LIST_ITEM(longest->first, struct connection, link);
    QO_ASSERT(victim != NULL);
    for (int state = CONNECTION_NEW; state <= CONNECTION_IDLE; state++) {
        struct connection *oldest = LIST_ITEM(by_state[state].first, struct connection, link);
        if (oldest != NULL && oldest->since_us < victim->since_us && !is_in_grace(oldest, now_us)) {
            victim = oldest;
        }
    }
    return is_in_grace(victim, now_us) ? NULL : victim;
}

bool
connections_can_accept(struct connection_limits limits, int64_t now_us)
{
    pthread_mutex_lock(&mutex);
    bool can_accept = count_waiting() < limits.hard || choose_victim(limits, now_us) != NULL;
    pthread_mutex_unlock(&mutex);
    return can_accept;
}

bool
connections_evict(struct connection_limits limits, int64_t now_us)
{
    uint32_t evicted = 0;
    pthread_mutex_lock(&mutex);
    for (; evicted < GATE_EVICTIONS_MAX; evicted++) {
        struct connection *victim =
            count_waiting() >= limits.hard ? choose_victim(limits, now_us) : NULL;
        if (victim == NULL) {
            break;
        }
        move_connection(victim, CONNECTION_EVICTED);
        (void)shutdown(victim->fd, SHUT_RDWR);
    }
    closures.evictions += evicted;
    pthread_mutex_unlock(&mutex);
    return evicted > 0;
}

struct connection_closures
connections_count_closures(void)
{
    pthread_mutex_lock(&mutex);
    struct connection_closures counts = closures;
    pthread_mutex_unlock(&mutex);
    return counts;
}
