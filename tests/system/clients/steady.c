/*
 * steady: a load that must not fail, with the default settings of libquorder.
 *
 *     steady ENDPOINTS CALLS NAME
 *
 * Switches CALLS orders back and forth between two states, and follows the feed. Each order has one
 * command in flight, and an id that begins with NAME. When standard input ends, the program waits
 * for all answers and events, and prints
 *
 *     {"commands": N, "failed": N, "pause_ms": N}
 *
 * `pause_ms` is the longest time without an answer. Failures and gaps of the feed are printed to
 * standard error. Everything runs on the client's thread; the main thread waits.
 */
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "walk.h"

static const char *name;
static uint64_t commands, failed, events, next_seq;
static int64_t answered_us, pause_us;
static bool ending;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* Guards everything above. */
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;

static bool
answered(const struct qo_result *result)
{
    (void)pthread_mutex_lock(&lock);
    if (qo_result_outcome(result) == QO_OUTCOME_OK) {
        int64_t us = walk_now_us();
        pause_us = us - answered_us > pause_us ? us - answered_us : pause_us;
        answered_us = us;
        commands++;
    } else {
        failed++;
    }
    bool continues = !ending && failed == 0;
    (void)pthread_mutex_unlock(&lock);
    return continues;
}

static void
followed(const struct qo_feed_batch *batch, void *context)
{
    (void)context;
    (void)pthread_mutex_lock(&lock);
    if (batch->failure != NULL && batch->failure->code != QO_CODE_CLOSED) {
        (void)fprintf(stderr, "steady: the feed has ended: %s\n", batch->failure->message);
        failed++;
    }
    for (size_t i = 0; i < batch->events_count; i++) {
        const struct qo_event *event = &batch->events[i];
        if (next_seq != 0 && event->seq != next_seq) {
            (void)fprintf(stderr, "steady: event %" PRIu64 " instead of %" PRIu64 "\n", event->seq,
                          next_seq);
            failed++;
        }
        next_seq = event->seq + 1;
        events += strncmp(event->id, name, strlen(name)) == 0;
    }
    (void)pthread_cond_signal(&changed);
    (void)pthread_mutex_unlock(&lock);
}

static void
wait_for_the_end(void)
{
    char byte;
    while (read(STDIN_FILENO, &byte, 1) > 0) {
    }
    (void)pthread_mutex_lock(&lock);
    ending = true;
    (void)pthread_mutex_unlock(&lock);
    walk_end();
    (void)pthread_mutex_lock(&lock);
    while (failed == 0 && events < commands) {
        (void)pthread_cond_wait(&changed, &lock);
    }
    printf("{\"commands\": %" PRIu64 ", \"failed\": %" PRIu64 ", \"pause_ms\": %" PRId64 "}\n",
           commands, failed, pause_us / 1000);
    (void)pthread_mutex_unlock(&lock);
}

int
main(int argc, char **argv)
{
    if (argc != 4) {
        (void)fprintf(stderr, "usage: steady ENDPOINTS CALLS NAME\n");
        return 2;
    }
    name = argv[3];
    struct qo_client *client = qo_client_open(&(struct qo_options){.endpoints = argv[1]});
    if (client == NULL ||
        qo_feed_open(client, &(struct qo_feed_options){.from_seq = 1}, followed, NULL) == NULL) {
        perror("steady");
        return 1;
    }
    answered_us = walk_now_us();
    walk_begin(client, name, strtoul(argv[2], NULL, 10), answered);
    wait_for_the_end();
    qo_client_close(client);
    return 0;
}
