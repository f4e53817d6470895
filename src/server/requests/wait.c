/* See wait.h. Thread: loop. */
#include "requests/wait.h"

#include "common/assert.h"

struct wait_queue *
wait_queue_of(struct node *node, const struct wait_kind *kind, struct bytes key)
{
    LIST_EACH (struct wait_queue, queue, &node->wait_queues, link) {
        if (queue->kind == kind && bytes_equal(queue->key, key)) {
            return queue;
        }
    }
    size_t size = kind->queue_size != 0 ? kind->queue_size : sizeof(struct wait_queue);
    struct wait_queue *queue = mem_zalloc(size + key.size);
    uint8_t *copy = (uint8_t *)queue + size;
    if (key.size > 0) {
        memcpy(copy, key.data, key.size);
    }
    *queue = (struct wait_queue){
        .engine = node->engine, .kind = kind, .key = bytes_make(copy, key.size)};
    list_append(&node->wait_queues, &queue->link);
    return queue;
}

void
wait_each_queue(struct node *node, const struct wait_kind *kind,
                void (*visit)(struct node *node, struct wait_queue *queue))
{
    LIST_EACH (struct wait_queue, queue, &node->wait_queues, link) {
        if (queue->kind == kind) {
            visit(node, queue);
        }
    }
}

void
wait_park(struct wait_queue *queue, struct request *request, int64_t until_us)
{
    QO_PRE(request->in_use && request->wait.queue == NULL);
    QO_PRE(queue->kind->resume != NULL || until_us == WAIT_FOREVER);
    request->wait.queue = queue;
    request->wait.until_us = until_us;
    list_append(&queue->requests, &request->wait.link);
    if (request->wait_ms > 0) {
        engine_enter(queue->engine, &request->core,
                     until_us == WAIT_FOREVER ? STAGE_QUEUE : STAGE_LONG_POLL);
    }
}

struct request *
wait_first(const struct wait_queue *queue)
{
    return LIST_ITEM(queue->requests.first, struct request, wait.link);
}

void
wait_unpark(struct request *request)
{
    QO_PRE(request->wait.queue != NULL);
    list_remove(&request->wait.queue->requests, &request->wait.link);
    request->wait.queue = NULL;
}

static bool
has_ended(struct node *node, const struct request *request, int64_t now_us)
{
#if defined(QO_MUTANT_PARKED_WITHOUT_CLIENT)
    if (!request_present(node, request) && now_us < request->wait.until_us) {
        return false;
    }
#endif
    return now_us >= request->wait.until_us || !request_awaited(node, request) ||
           (request->wait.queue->kind->ends_with_input &&
            !session_waits_for(node, request->session, request->msgid));
}

/* Collects the requests before it resumes any, because `resume` may change the queue. */
static void
resume_ended(struct node *node, struct wait_queue *queue, int64_t now_us)
{
    struct list ended = {0};
    LIST_EACH (struct request, request, &queue->requests, wait.link) {
        if (has_ended(node, request, now_us)) {
            wait_unpark(request);
            list_append(&ended, &request->wait.link);
        }
    }
    LIST_EACH (struct request, request, &ended, wait.link) {
        (queue->kind->resume != NULL ? queue->kind->resume : request_release)(node, request);
    }
}

void
wait_wake(struct node *node, struct wait_queue *queue)
{
    QO_PRE(queue->kind->resume != NULL);
    resume_ended(node, queue, WAIT_FOREVER);
}

bool
wait_has_requests(const struct node *node)
{
    LIST_EACH (struct wait_queue, queue, &node->wait_queues, link) {
        if (queue->requests.count > 0) {
            return true;
        }
    }
    return false;
}

void
wait_tick(struct node *node, int64_t now_us)
{
    LIST_EACH (struct wait_queue, queue, &node->wait_queues, link) {
        resume_ended(node, queue, now_us);
        if (queue->requests.count == 0 && queue->users == 0) {
            list_remove(&node->wait_queues, &queue->link);
            mem_free(queue);
        }
    }
}
