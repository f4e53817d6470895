/* See take_queue.h. Thread: loop. */
#include "take_queue.h"

#include "common/assert.h"
#include "common/limits.h"

/* Checks the invariants of the queue's linked list of takers. */
static void
check_queue(const struct take_queue *queue)
{
    QO_ASSERT((queue->first == NULL) == (queue->last == NULL));
    QO_ASSERT(QO_IMPLIES(queue->first != NULL, queue->first->previous == NULL));
    QO_ASSERT(QO_IMPLIES(queue->last != NULL, queue->last->next == NULL));
    QO_ASSERT(QO_IMPLIES(queue->first != NULL, queue->all->waiting > 0));
}

struct take_queue *
take_queue_get(struct take_queues *queues, uint16_t machine, uint16_t state, uint64_t entered)
{
    struct take_queue *queue = queues->first;
    while (queue != NULL && (queue->machine != machine || queue->state != state)) {
        queue = queue->next;
    }
    if (queue == NULL) {
        queue = mem_alloc(sizeof *queue);
        *queue = (struct take_queue){.all = queues,
                                     .machine = machine,
                                     .state = state,
                                     .seen = entered,
                                     .next = queues->first};
        queues->first = queue;
    }
    return queue;
}

struct taker *
taker_new(struct take_queue *queue, struct bytes message, int64_t until_us, uint64_t entered)
{
    QO_ASSERT(queue->all->bytes <= QO_READS_BYTES_MAX);
    if (message.size > QO_READS_BYTES_MAX - queue->all->bytes) {
        return NULL;
    }
    struct taker *taker = mem_zalloc(sizeof *taker);
    buf_append(&taker->message, message.data, message.size);
    taker->until_us = until_us;
    taker->seen = entered;
    taker->queue = queue;
    queue->all->bytes += message.size;
    return taker;
}

/* Stores the size of `machine`, followed by both names. One byte is enough for the size, because
 * names have at most QO_NAME_MAX bytes. */
void
taker_set_names(struct taker *taker, struct bytes machine, struct bytes state)
{
    QO_PRE(machine.size <= QO_NAME_MAX && state.size <= QO_NAME_MAX && taker->names.size == 0);
    buf_put_u8(&taker->names, (uint8_t)machine.size);
    buf_append(&taker->names, machine.data, machine.size);
    buf_append(&taker->names, state.data, state.size);
}

void
taker_names(const struct taker *taker, struct bytes *machine_out, struct bytes *state_out)
{
    QO_PRE(taker->names.size > 0);
    const uint8_t *names = taker->names.data;
    *machine_out = bytes_make(names + 1, names[0]);
    *state_out = bytes_make(names + 1 + names[0], taker->names.size - 1 - names[0]);
}

void
taker_free(struct taker *taker)
{
    QO_PRE(taker->request == NULL);
    QO_ASSERT(taker->queue->all->bytes >= taker->message.size);
    taker->queue->all->bytes -= taker->message.size;
    buf_free(&taker->message);
    buf_free(&taker->names);
    mem_free(taker);
}

void
taker_join(struct taker *taker, struct request *request)
{
    struct take_queue *queue = taker->queue;
    QO_PRE(taker->request == NULL && request != NULL);
    taker->request = request;
    taker->next = NULL;
    taker->previous = queue->last;
    *(queue->last != NULL ? &queue->last->next : &queue->first) = taker;
    queue->last = taker;
    queue->all->waiting++;
    check_queue(queue);
}

struct request *
taker_leave(struct taker *taker)
{
    struct take_queue *queue = taker->queue;
    struct request *request = taker->request;
    QO_PRE(request != NULL && queue->all->waiting > 0);
    *(taker->previous != NULL ? &taker->previous->next : &queue->first) = taker->next;
    *(taker->next != NULL ? &taker->next->previous : &queue->last) = taker->previous;
    taker->request = NULL;
    taker->next = taker->previous = NULL;
    queue->all->waiting--;
    check_queue(queue);
    return request;
}
