/* See client.h and quorder.h. Thread: the first section runs on the client's I/O thread, and the
 * rest on the program's threads. */
#include "client.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/guide.h"
#include "common/assert.h"
#include "common/clock.h"
#include "common/thread.h"
#include "nodes/learnt.h"
#include "nodes/node.h"

/* -- The I/O thread ---------------------------------------------------------------------------- */

/* Starts the calls and feeds that the program's threads have put into the inbox. Returns false if
 * the client is being closed. */
static bool
begin_new_work(struct qo_client *client)
{
    struct link calls, feeds;
    list_init(&calls);
    list_init(&feeds);
    struct buf cancelled;
    bool open = inbox_take(&client->inbox, &calls, &feeds, &cancelled);
    /* This comes first, because a new call may reuse the context of one that has ended. */
    for (size_t at = 0; at < cancelled.size; at += sizeof(void *)) {
        const void *context = NULL;
        memcpy(&context, cancelled.data + at, sizeof context);
        call_cancel_waits(&client->calls.all, context);
        client->calls.due_us = 0;
    }
    buf_free(&cancelled);
    while (!list_empty(&calls)) {
        struct link *link = calls.after;
        list_remove(link);
        call_begin(&client->calls, LIST_ITEM(link, struct call, all));
    }
    while (!list_empty(&feeds)) {
        struct link *link = feeds.after;
        list_remove(link);
        feed_begin(&client->feeds, LIST_ITEM(link, struct qo_feed, all));
    }
    return open;
}

/* Returns the time until the first timer, rounded up, for poll(). */
static int
sleep_ms(const struct qo_client *client)
{
    int64_t due_us = client->calls.due_us, feeds_us = feed_timer_us(&client->feeds);
    int64_t id_us = cluster_id_timer_us(&client->cluster);
    due_us = feeds_us < due_us ? feeds_us : due_us;
    due_us = id_us < due_us ? id_us : due_us;
    for (uint32_t i = 0; i < QO_CLIENT_NODES_MAX; i++) {
        int64_t node_us = node_timer_us(&client->cluster.nodes[i]);
        due_us = node_us < due_us ? node_us : due_us;
    }
    int64_t left_us = due_us - clock_monotonic_us();
    if (left_us <= 0) {
        return 0;
    }
    const int64_t longest_us = INT64_C(60) * 1000 * 1000;
    return (int)(((left_us < longest_us ? left_us : longest_us) + 999) / 1000);
}

/* Polls only open sockets, because poll() rejects more entries than the limit of open files. */
static void
wait_for_events(struct qo_client *client)
{
    struct cluster *cluster = &client->cluster;
    struct pollfd fds[1 + QO_CLIENT_NODES_MAX];
    struct node *polled[QO_CLIENT_NODES_MAX];
    uint32_t count = 0;
    fds[0] = (struct pollfd){.fd = client->inbox.wake_read, .events = POLLIN};
    for (uint32_t i = 0; i < QO_CLIENT_NODES_MAX; i++) {
        struct node *node = &cluster->nodes[i];
        short events = node_events(node);
        if (events != 0) {
            fds[1 + count] = (struct pollfd){.fd = node->fd, .events = events};
            polled[count++] = node;
        }
    }
    int found = poll(fds, 1 + count, sleep_ms(client));
    cluster->now_us = clock_monotonic_us();
    for (uint32_t i = 0; found > 0 && i < count; i++) {
        if (fds[1 + i].revents != 0) {
            node_ready(polled[i], fds[1 + i].revents);
        }
    }
}

/* This thread waits only in poll() and in callbacks of the program. After such a wait, sockets are
 * read before the timers are checked, so that a node whose answer has arrived never counts as
 * unresponsive. Thread: I/O. */
static void *
run_client(void *context)
{
    struct qo_client *client = context;
    struct cluster *cluster = &client->cluster;
    thread_declare(THREAD_ANY, "quorder-client");
    cluster->now_us = clock_monotonic_us();
    while (begin_new_work(client)) {
        cluster_try_members(cluster);
        learnt_adopt(cluster);
        for (uint32_t i = 0; i < QO_CLIENT_NODES_MAX; i++) {
            node_timers(&cluster->nodes[i]);
        }
        call_timers(&client->calls);
        feed_timers(&client->feeds);
        call_dispatch(&client->calls);
        for (uint32_t i = 0; i < QO_CLIENT_NODES_MAX; i++) {
            if (cluster->nodes[i].state >= NODE_GREETING) {
                node_flush(&cluster->nodes[i]);
            }
        }
        wait_for_events(client);
    }
    call_end_all(&client->calls);
    feed_end_all(&client->feeds);
    for (uint32_t i = 0; i < QO_CLIENT_NODES_MAX; i++) {
        node_close(&cluster->nodes[i]);
    }
    return NULL;
}

/* -- Opening ----------------------------------------------------------------------------------- */

#define BLANKS " \t\r\n"

/* Returns false if an option is invalid. */
static bool
copy_options(struct qo_client *client, const struct qo_options *options)
{
    const char *name = options->name == NULL ? "libquorder" : options->name;
    struct request_defaults *defaults = &client->defaults;
    defaults->timeout_ms = request_or_default(options->timeout_ms, QO_TIMEOUT_MS_DEFAULT);
    defaults->deadline_ms = request_or_default(options->deadline_ms, QO_CLIENT_DEADLINE_MS_DEFAULT);
    (void)snprintf(defaults->client, sizeof defaults->client, "%s", name);
    (void)snprintf(client->cluster.client, sizeof client->cluster.client, "%s", name);
    client->cluster.connect_timeout_ms =
        request_or_default(options->connect_timeout_ms, QO_CLIENT_CONNECT_MS_DEFAULT);
    return strlen(name) < sizeof defaults->client && defaults->timeout_ms <= QO_TIMEOUT_MS_MAX &&
           defaults->deadline_ms <= QO_CLIENT_DEADLINE_MS_MAX &&
           client->cluster.connect_timeout_ms <= QO_TIMEOUT_MS_MAX &&
           options->calls_max <= QO_CLIENT_CALLS_MAX &&
           cluster_id_expect(&client->cluster.id, options->cluster) &&
           credential_choose(options, &client->cluster.token) &&
           secure_choose(options, &client->cluster.secure);
}

/* Adds the endpoints in a list, which may have blanks around its commas. Returns false if an
 * address is missing or invalid, or if there are too many. */
static bool
add_endpoints(struct cluster *cluster, const char *list)
{
    for (const char *at = list;; at++) {
        at += strspn(at, BLANKS);
        size_t size = strcspn(at, "," BLANKS);
        if (cluster_find(cluster, bytes_make(at, size), false) == NULL) {
            return false;
        }
        at += size;
        at += strspn(at, BLANKS);
        if (*at != ',') {
            return *at == '\0';
        }
    }
}

/* Adds the endpoints in QUORDER_ENDPOINTS, or the default. Like quorderctl, accepts any commas and
 * blanks between the addresses, because the value may come from a settings file. */
static bool
add_default_endpoints(struct cluster *cluster)
{
    const char *at = getenv("QUORDER_ENDPOINTS");
    at = at == NULL ? "127.0.0.1:7401" : at + strspn(at, "," BLANKS);
    if (*at == '\0') {
        return false;
    }
    while (*at != '\0') {
        size_t size = strcspn(at, "," BLANKS);
        if (cluster_find(cluster, bytes_make(at, size), false) == NULL) {
            return false;
        }
        at += size;
        at += strspn(at, "," BLANKS);
    }
    return true;
}

/* Starts the I/O thread with all signals blocked, so that signals are delivered to the program's
 * own threads. */
static bool
start_thread(struct qo_client *client)
{
    sigset_t all, before;
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    int error = pthread_create(&client->thread, NULL, run_client, client);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    errno = error;
    return error == 0;
}

/* Frees the client, sets errno to `error` and returns NULL. */
static struct qo_client *
fail_to_open(struct qo_client *client, int error)
{
    mem_free(client);
    errno = error;
    return NULL;
}

/* Copies the program's options. `size` is the size of struct qo_options in the release with which
 * the program was compiled. Returns false if the program sets an option of a later release, which
 * this library does not know. */
static bool
read_options(const struct qo_options *options, size_t size, struct qo_options *out)
{
    const uint8_t *bytes = (const uint8_t *)options;
    *out = (struct qo_options){0};
    if (options == NULL) {
        return true;
    }
    memcpy(out, options, size < sizeof *out ? size : sizeof *out);
    for (size_t i = sizeof *out; i < size; i++) {
        if (bytes[i] != 0) {
            return false;
        }
    }
    return true;
}

static struct qo_client *
open_client(const struct qo_options *given, size_t options_size, bool is_guide)
{
    struct qo_options read, *options = &read;
    struct qo_client *client = mem_zalloc(sizeof *client);
    if (!read_options(given, options_size, options)) {
        return fail_to_open(client, EINVAL);
    }
    const char *log = getenv("QUORDER_LOG");
    client->process = getpid();
    client->cluster.logs = log != NULL && log[0] != '\0';
    client->cluster.is_guide = is_guide;
    cluster_init(&client->cluster, &client->inbox);
    calls_init(&client->calls, &client->cluster, &client->inbox);
    feeds_init(&client->feeds, &client->cluster, &client->inbox);
    if (!copy_options(client, options) ||
        !(options->endpoints == NULL ? add_default_endpoints(&client->cluster)
                                     : add_endpoints(&client->cluster, options->endpoints))) {
        return fail_to_open(client, EINVAL);
    }
    if (!inbox_open(&client->inbox, request_or_default(options->calls_max, QO_CLIENT_CALLS_DEFAULT),
                    options->bytes_max == 0 ? QO_CLIENT_BYTES_DEFAULT : options->bytes_max)) {
        return fail_to_open(client, errno);
    }
    if (!start_thread(client)) {
        int error = errno;
        inbox_free(&client->inbox);
        return fail_to_open(client, error);
    }
    return client;
}

struct qo_client *
qo_client_open_sized(const struct qo_options *options, size_t options_size)
{
    return open_client(options, options_size, false);
}

struct qo_client *
guide_open(const struct qo_options *options)
{
    return open_client(options, sizeof *options, true);
}

void
qo_client_close(struct qo_client *client)
{
    if (client == NULL || client_is_forked(client)) {
        return;
    }
    QO_PRE(!pthread_equal(pthread_self(), client->thread));
    inbox_close(&client->inbox);
    (void)pthread_join(client->thread, NULL);
    inbox_wait_for_callers(&client->inbox);
    inbox_free(&client->inbox);
    mem_free(client);
}
