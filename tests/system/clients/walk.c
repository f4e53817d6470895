/* See walk.h. */
#include "walk.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

struct order {
    char id[64];
    uint64_t version;
};

static struct qo_client *client;
static walk_fn answered;
static struct order *orders;
static size_t orders_left;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* Guards `orders_left`. */
static pthread_cond_t all_done = PTHREAD_COND_INITIALIZER;

int64_t
walk_now_us(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

static void moved(struct qo_result *result, void *context);

static void
move(struct order *order)
{
    const struct qo_request request = {
        .method = order->version == 0 ? QO_METHOD_CREATE : QO_METHOD_TRANSITION,
        .id = order->id,
        .machine = "toggle",
        .event = order->version % 2 == 1 ? "go" : "back",
        .expect_version = order->version,
    };
    if (qo_call_async(client, &request, moved, order) != QO_CODE_OK) {
        (void)fprintf(stderr, "walk: too many calls in progress\n");
        exit(1);
    }
}

static void
moved(struct qo_result *result, void *context)
{
    struct order *order = context;
    if (qo_result_outcome(result) == QO_OUTCOME_OK) {
        order->version = qo_result_receipt(result)->version;
    } else {
        (void)fprintf(stderr, "walk: %s: %s\n", order->id, qo_result_failure(result)->message);
    }
    bool continues = answered(result);
    qo_result_free(result);
    if (continues) {
        move(order);
        return;
    }
    (void)pthread_mutex_lock(&lock);
    orders_left--;
    (void)pthread_cond_signal(&all_done);
    (void)pthread_mutex_unlock(&lock);
}

void
walk_begin(struct qo_client *through, const char *name, size_t count, walk_fn answer)
{
    client = through;
    answered = answer;
    orders = calloc(count, sizeof *orders);
    orders_left = count;
    for (size_t i = 0; orders != NULL && i < count; i++) {
        (void)snprintf(orders[i].id, sizeof orders[i].id, "%s-%zu", name, i);
        move(&orders[i]);
    }
}

void
walk_end(void)
{
    (void)pthread_mutex_lock(&lock);
    while (orders_left > 0) {
        (void)pthread_cond_wait(&all_done, &lock);
    }
    (void)pthread_mutex_unlock(&lock);
    free(orders);
}
