/* See resolve.h. Thread: I/O. Each lookup has a thread of its own, which runs run_lookup(). */
#include "nodes/resolve.h"

#include <netdb.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/assert.h"

struct lookup {
    struct inbox *inbox; /* NULL if the lookup was abandoned. Its thread then frees it. */
    bool done;
    uint32_t sockets_count;
    struct sockaddr_storage sockets[NODE_SOCKETS_MAX];
    char host[QO_ADDRESS_MAX + 1], port[6];
};

/* Guards `lookups_count`, and `inbox` and `done` of every lookup. The lock does not belong to a
 * client, because a lookup may end after its client was closed. */
static pthread_mutex_t lookups_lock = PTHREAD_MUTEX_INITIALIZER;
static uint32_t lookups_count; /* Lookups in progress in the whole process. */

/* Resets the lock and the counter after fork(). The lookup threads do not exist in the child, so if
 * one of them held the lock during the fork, nothing would ever release it. */
static void
reset_in_child(void)
{
    lookups_lock = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
    lookups_count = 0;
}

static void
register_fork_handler(void)
{
    (void)pthread_atfork(NULL, NULL, reset_in_child);
}

/* Resolves `host` into `sockets_out`, and returns the number of addresses. Blocks unless `flags`
 * has AI_NUMERICHOST. */
static uint32_t
look_up(const char *host, const char *port, int flags, struct sockaddr_storage *sockets_out)
{
    const struct addrinfo hints = {
        .ai_flags = flags | AI_NUMERICSERV, .ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    uint32_t count = 0;
    if (getaddrinfo(host, port, &hints, &found) != 0) {
        return 0;
    }
    for (const struct addrinfo *one = found; one != NULL && count < NODE_SOCKETS_MAX;
         one = one->ai_next) {
        if (one->ai_addrlen <= sizeof sockets_out[count]) {
            memset(&sockets_out[count], 0, sizeof sockets_out[count]);
            memcpy(&sockets_out[count], one->ai_addr, one->ai_addrlen);
            count++;
        }
    }
    freeaddrinfo(found);
    return count;
}

static void *
run_lookup(void *context)
{
    struct lookup *lookup = context;
    lookup->sockets_count = look_up(lookup->host, lookup->port, 0, lookup->sockets);
    (void)pthread_mutex_lock(&lookups_lock);
    QO_ASSERT(lookups_count > 0);
    lookups_count--;
    lookup->done = true;
    bool abandoned = lookup->inbox == NULL;
    if (!abandoned) {
        inbox_lock(lookup->inbox);
        inbox_wake(lookup->inbox);
        inbox_unlock(lookup->inbox);
    }
    (void)pthread_mutex_unlock(&lookups_lock);
    if (abandoned) {
        mem_free(lookup);
    }
    return NULL;
}

/* Returns false if too many lookups are in progress or no thread can be created. */
static bool
start_thread(struct lookup *lookup)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_t thread;
    (void)pthread_once(&once, register_fork_handler);
    (void)pthread_mutex_lock(&lookups_lock);
    bool started = lookups_count < QO_CLIENT_LOOKUPS_MAX &&
                   pthread_create(&thread, NULL, run_lookup, lookup) == 0;
    if (started) {
        lookups_count++;
        (void)pthread_detach(thread);
    }
    (void)pthread_mutex_unlock(&lookups_lock);
    return started;
}

bool
resolve_start(struct node *node, const char *host, const char *port)
{
    QO_PRE(node->lookup == NULL);
    node->sockets_next = 0;
    node->sockets_count = look_up(host, port, AI_NUMERICHOST, node->sockets);
    if (node->sockets_count > 0) {
        return true;
    }
    struct lookup *lookup = mem_zalloc(sizeof *lookup);
    lookup->inbox = node->cluster->inbox;
    (void)snprintf(lookup->host, sizeof lookup->host, "%s", host);
    (void)snprintf(lookup->port, sizeof lookup->port, "%s", port);
    if (!start_thread(lookup)) {
        mem_free(lookup);
        return true; /* `sockets` is empty, as if the name were unknown: the client tries again
                        later. */
    }
    node->lookup = lookup;
    return false;
}

bool
resolve_ended(struct node *node)
{
    struct lookup *lookup = node->lookup;
    QO_PRE(lookup != NULL);
    (void)pthread_mutex_lock(&lookups_lock);
    bool done = lookup->done;
    (void)pthread_mutex_unlock(&lookups_lock);
    if (done) {
        memcpy(node->sockets, lookup->sockets, sizeof node->sockets);
        node->sockets_count = lookup->sockets_count;
        node->lookup = NULL;
        mem_free(lookup);
    }
    return done;
}

static int
compare_sockets(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct sockaddr_storage));
}

void
resolve_take_turns(struct node *node)
{
    uint32_t count = node->sockets_count;
    if (node->unreachable) {
        struct sockaddr_storage sorted[NODE_SOCKETS_MAX];
        memcpy(sorted, node->sockets, sizeof sorted);
        qsort(sorted, count, sizeof *sorted, compare_sockets);
        uint32_t first = 0;
        while (first < count && compare_sockets(&sorted[first], &node->first_socket) <= 0) {
            first++;
        }
        for (uint32_t i = 0; i < count; i++) {
            node->sockets[i] = sorted[(first + i) % count];
        }
    }
    if (count > 0) {
        node->first_socket = node->sockets[0];
    }
}

void
resolve_abandon(struct node *node)
{
    struct lookup *lookup = node->lookup;
    if (lookup == NULL) {
        return;
    }
    (void)pthread_mutex_lock(&lookups_lock);
    bool done = lookup->done;
    lookup->inbox = NULL;
    (void)pthread_mutex_unlock(&lookups_lock);
    if (done) {
        mem_free(lookup);
    }
    node->lookup = NULL;
}
