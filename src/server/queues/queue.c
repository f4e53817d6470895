/* See queue.h. Thread: loop; run_slice() on a reader. */
#include "queues/queue.h"

#include "machine/lineage.h"
#include "requests/readers.h"
#include "requests/reading.h"

enum {
    CACHE_SHARE = 64,
    ATTEMPT_MINUTES = 15,
    MINUTE_US = 60 * 1000000,
    /* A queue this long follows the events even while no take waits, so that the next take neither
     * reads them all nor starts from scratch. */
    LONG_QUEUE_ORDERS = 10000,
    IDLE_FOLLOW_US = 500000,
};

struct queue {
    uint16_t machine, list;
    struct bytes machine_name;
    char state_name[QO_NAME_MAX + 1]; /* Any of its names. */
    struct buf states;                /* The numbers of all its names, as le16. */
    uint32_t definitions;             /* The size of the registry when they were listed. */
    struct list takers;               /* In the sequence of their arrival. */
    int64_t used_us;
    struct list_link link;

    /* The groups of takers. A taker in none of them is neither parked nor holds candidates. */
    struct list pending;   /* The next slice looks at these. */
    struct list postponed; /* These join the search once the queue has an order. */
    struct list staying;   /* These are in the search. */
    struct list released;  /* Their requests have ended, and the end of the slice frees them. */
    uint64_t arrivals, key_generation;

    struct search *search;
    struct slice slice;          /* The running one, or else the last one. */
    struct buf seekers, holders; /* The memory of its arrays. */
    size_t bytes;
    bool is_running, is_due;
    int64_t follow_us;       /* See LONG_QUEUE_ORDERS. */
    uint64_t searched_index; /* The last slice has seen at least this log index. */
    uint64_t awaited_index;  /* Each entry up to here starts a slice at once. */
    uint64_t entered;        /* The sum of store_state_entered(). */

    struct {
        int64_t minute;
        uint32_t highest;
    } attempts[ATTEMPT_MINUTES];
};

struct takes {
    struct list queues;
    struct list unlocated;   /* Takers without a queue. */
    size_t message_bytes[2]; /* Of the takes that do not wait, and of those that may. */
    size_t cache_bytes;
    struct event_times *event_times;
    queue_result_fn *on_result;
};

struct takes *
queues_open(queue_result_fn *on_result)
{
    struct takes *takes = mem_zalloc(sizeof *takes);
    takes->on_result = on_result;
    return takes;
}

/* -- Queues and their takers ------------------------------------------------------------------- */

static void
list_states(const struct registry *registry, struct queue *queue)
{
    uint32_t definitions = registry_count(registry, REGISTRY_PUBLISHED);
    if (queue->definitions == definitions) {
        return;
    }
    uint32_t count = registry_states_count(registry, REGISTRY_PUBLISHED, queue->machine);
    queue->definitions = definitions;
    buf_clear(&queue->states);
    for (uint32_t state = queue->list; state < count; state++) {
        if (registry_list_of(registry, queue->machine, (uint16_t)state) == queue->list) {
            buf_put_le16(&queue->states, (uint16_t)state);
        }
    }
}

static uint64_t
count_orders(const struct node *node, const struct queue *queue)
{
    uint64_t count = 0;
    for (size_t at = 0; at < queue->states.size; at += 2) {
        count += (uint64_t)store_state_count(node->store, queue->machine,
                                             get_le16(queue->states.data + at));
    }
    return count;
}

bool
queue_is_empty(const struct node *node, const struct queue *queue)
{
    return queue == NULL || count_orders(node, queue) == 0;
}

static struct queue *
find_or_add_queue(struct node *node, const struct definition *definition, uint16_t list,
                  struct bytes state)
{
    LIST_EACH (struct queue, queue, &node->takes->queues, link) {
        if (queue->machine == definition->machine_number && queue->list == list) {
            return queue;
        }
    }
    struct queue *queue = mem_zalloc(sizeof *queue);
    queue->machine = definition->machine_number;
    queue->list = list;
    queue->machine_name = machine_name(definition->machine);
    memcpy(queue->state_name, state.data, state.size);
    queue->search = search_open(queue->machine, list);
    list_states(store_registry(node->store), queue);
    list_append(&node->takes->queues, &queue->link);
    return queue;
}

static void
set_group(struct taker *taker, struct list *group)
{
    if (taker->group != NULL) {
        list_remove(taker->group, &taker->group_link);
    }
    if (group != NULL) {
        list_append(group, &taker->group_link);
    }
    taker->group = group;
}

void
queues_note_change(struct taker *taker)
{
    if (taker->queue != NULL) {
        set_group(taker, &taker->queue->pending);
    }
}

static void
make_pending(struct list *group)
{
    LIST_EACH (struct taker, taker, group, group_link) {
        queues_note_change(taker);
    }
}

static void
free_released(struct node *node, struct queue *queue)
{
    LIST_EACH (struct taker, taker, &queue->released, group_link) {
        search_withdraw(queue->search, &taker->seeker, node_now_us(node));
        taker_free(taker);
    }
    queue->released = (struct list){0};
}

bool
queues_locate(struct node *node, struct taker *taker)
{
    const struct registry *registry = store_registry(node->store);
    struct take_query *query = &taker->seeker.query;
    if (taker->queue != NULL) {
        return true;
    }
    const struct definition *latest =
        registry_find(registry, REGISTRY_PUBLISHED, query->take.machine, 0);
    int32_t state = latest == NULL
                        ? -1
                        : registry_state_number(registry, REGISTRY_PUBLISHED,
                                                latest->machine_number, query->take.state);
    if (state < 0) {
        return false;
    }
    query->state = (uint16_t)state;
    taker->queue = find_or_add_queue(
        node, latest, registry_list_of(registry, latest->machine_number, query->state),
        query->take.state);
    taker->queue->is_due |= taker->parked != NULL;
    list_remove(&node->takes->unlocated, &taker->link);
    list_append(&taker->queue->takers, &taker->link);
    taker->seeker.arrival = ++taker->queue->arrivals;
    queues_note_change(taker);
    return true;
}

bool
queues_add(struct node *node, struct taker *taker)
{
    struct takes *takes = node->takes;
    size_t *bytes = &takes->message_bytes[taker->until_us != 0];
    if (*bytes + taker->message.size > node_reads_bytes_max(node)) {
        taker_free(taker);
        return false;
    }
    *bytes += taker->message.size;
    list_append(&takes->unlocated, &taker->link);
    (void)queues_locate(node, taker);
    return true;
}

void
queues_remove(struct node *node, struct taker *taker)
{
    struct queue *queue = taker->queue;
    node->takes->message_bytes[taker->until_us != 0] -= taker->message.size;
    list_remove(queue != NULL ? &queue->takers : &node->takes->unlocated, &taker->link);
    if (queue == NULL) {
        taker_free(taker);
        return;
    }
    queue->used_us = node_now_us(node);
    queue->is_due |= taker->holds;
    taker->awaits_slice = false;
    set_group(taker, &queue->released);
    if (!queue->is_running) {
        free_released(node, queue);
    }
}

void
queue_search_again(struct queue *queue)
{
    if (queue != NULL) {
        queue->is_due = true;
    }
}

/* -- Slices ------------------------------------------------------------------------------------ */

static void
end_slice(struct node *node, struct queue *queue, bool has_run)
{
    static_assert(offsetof(struct taker, seeker) == 0, "a seeker is cast to its taker");
    for (uint32_t i = 0; i < queue->slice.seekers_count; i++) {
        struct taker *taker = (struct taker *)(void *)queue->slice.seekers[i];
        if (!taker->awaits_slice) {
            /* Candidates that their take no longer wants are free for the others. */
            queue->is_due |= taker->seeker.result == SEARCH_FOUND;
            continue;
        }
        if (seeker_stays(&taker->seeker)) {
            set_group(taker, &queue->staying);
        } else {
            set_group(taker, has_run || taker->needs_proof ? &queue->pending : &queue->postponed);
        }
        node->takes->on_result(node, taker, taker->seeker.result);
    }
    queue->is_running = false;
    free_released(node, queue);
}

/* Thread: reader. */
static void
run_slice(struct reading *reading)
{
    struct queue *queue = reading->job->context;
    search_run(queue->search, reading->view, &queue->slice);
}

static void
slice_has_run(struct node *node, struct read_job *job)
{
    struct queue *queue = job->context;
    read_job_free(node, job);
    node->takes->cache_bytes += queue->slice.bytes - queue->bytes;
    queue->bytes = queue->slice.bytes;
    queue->is_due |= queue->slice.is_unfinished;
    end_slice(node, queue, true);
}

static void
await_index(struct queue *queue, uint64_t index)
{
    queue->awaited_index = index > queue->awaited_index ? index : queue->awaited_index;
}

/* Adds a parked take to the next slice, unless it must wait. */
static void
add_seeker(struct node *node, struct queue *queue, struct taker *taker)
{
    if (node_now_us(node) < taker->paused_until_us) {
        return;
    }
    taker->paused_until_us = 0;
    if (queue->searched_index < taker->barrier.committed_index) {
        await_index(queue, taker->barrier.committed_index);
        return;
    }
    taker_prepare_slice(node, taker);
    if (taker->needs_proof && !taker->is_settled) {
        await_index(queue, queue->searched_index + 1);
    }
    taker->awaits_slice = true;
    taker->seeker.result = SEARCH_NONE;
    queue->slice.seekers[queue->slice.seekers_count++] = &taker->seeker;
}

static void
prepare_slice(struct node *node, struct queue *queue)
{
    size_t array_size = (queue->takers.count + 1) * sizeof(struct seeker *);
    size_t limit = node->options.memory_bytes / CACHE_SHARE;
    size_t of_others = node->takes->cache_bytes - queue->bytes;
    struct slice *slice = &queue->slice;
    queue->searched_index = engine_applied_index(node->engine);
    *slice = (struct slice){
        .seekers = (void *)buf_reserve(&queue->seekers, array_size),
        .holders = (void *)buf_reserve(&queue->holders, array_size),
        .now = engine_time(node->engine),
        .now_us = node_now_us(node),
        .event_times = node->takes->event_times,
        .orders = count_orders(node, queue),
        .bytes_max = limit > of_others ? limit - of_others : 0,
        .due = INT64_MAX,
        .due_us = INT64_MAX,
    };
}

static void
add_takers(struct node *node, struct queue *queue, bool is_empty)
{
    struct slice *slice = &queue->slice;
    uint64_t generation = taker_key_generation(node);
    if (queue->key_generation != generation) {
        queue->key_generation = generation;
        make_pending(&queue->staying);
    }
    if (!is_empty) {
        make_pending(&queue->postponed);
    }
    LIST_EACH (struct taker, taker, &queue->pending, group_link) {
        search_withdraw(queue->search, &taker->seeker, slice->now_us);
        if (taker->holds) {
            slice->holders[slice->holders_count++] = &taker->seeker;
        } else if (taker->parked != NULL) {
            add_seeker(node, queue, taker);
        } else {
            set_group(taker, NULL);
        }
    }
}

/* The counts of a renamed state prove nothing, because a migration can move an order between them
 * while they are read. */
static bool
is_surely_empty(const struct node *node, const struct queue *queue)
{
    return queue->slice.orders == 0 && queue->states.size == 2 &&
           queue->definitions == registry_count(store_registry(node->store), REGISTRY_PUBLISHED);
}

static bool
is_unneeded(const struct queue *queue)
{
    const struct slice *slice = &queue->slice;
    return slice->seekers_count == 0 && queue->staying.count == 0 &&
           (slice->orders < LONG_QUEUE_ORDERS || slice->now_us < queue->follow_us);
}

static void
start_slice(struct node *node, struct queue *queue)
{
    struct read_job *job = read_job_new(node, NULL, 0);
    if (job == NULL) {
        return; /* The queue stays due. */
    }
    job->is_scan = queue->slice.is_unfinished;
    queue->is_due = false;
    queue->is_running = true;
    prepare_slice(node, queue);
    bool is_empty = is_surely_empty(node, queue);
    if (is_empty && job->is_scan) {
        make_pending(&queue->staying); /* Some of them may wait for a proof. */
    }
    add_takers(node, queue, is_empty);
    if (is_empty || (!job->is_scan && is_unneeded(queue))) {
        read_job_free(node, job);
        end_slice(node, queue, false);
        return;
    }
    job->context = queue;
    job->run = run_slice;
    job->done = slice_has_run;
    queue->follow_us = node_now_us(node) + IDLE_FOLLOW_US;
    readers_submit(node, job);
}

/* The counter rises before the order is in the store, so the slice must wait for its entry. */
static void
note_new_orders(struct node *node, struct queue *queue)
{
    struct consensus_status status;
    uint64_t entered = 0;
    for (size_t at = 0; at < queue->states.size; at += 2) {
        entered +=
            store_state_entered(node->store, queue->machine, get_le16(queue->states.data + at));
    }
    if (entered != queue->entered) {
        queue->entered = entered;
        consensus_status(node->consensus, &status);
        await_index(queue, status.delivered_index);
    }
}

static bool
has_new_entries(const struct node *node, const struct queue *queue)
{
#if defined(QO_MUTANT_TAKERS_NOT_WOKEN)
    return false;
#endif
    return engine_applied_index(node->engine) > queue->searched_index;
}

void
queues_progress(struct node *node)
{
    LIST_EACH (struct queue, queue, &node->takes->queues, link) {
        if (queue->is_running || (queue->takers.count == 0 && !queue->is_due)) {
            continue;
        }
        list_states(store_registry(node->store), queue);
        note_new_orders(node, queue);
        if (queue->is_due ||
            (queue->searched_index < queue->awaited_index && has_new_entries(node, queue))) {
            start_slice(node, queue);
        }
    }
}

static void
free_queue(struct takes *takes, struct queue *queue)
{
    takes->cache_bytes -= queue->bytes;
    list_remove(&takes->queues, &queue->link);
    search_close(queue->search);
    buf_free(&queue->states);
    buf_free(&queue->seekers);
    buf_free(&queue->holders);
    mem_free(queue);
}

static bool
has_paused_taker(const struct queue *queue)
{
    LIST_EACH (const struct taker, taker, &queue->pending, group_link) {
        if (taker->parked != NULL && taker->paused_until_us != 0) {
            return true;
        }
    }
    return false;
}

void
queues_tick(struct node *node)
{
    struct takes *takes = node->takes;
    int64_t now_us = node_now_us(node);
    if (node->options.clock != 0) {
        takes->event_times =
            takes->event_times != NULL ? takes->event_times : event_times_new(now_us);
        event_times_note(takes->event_times, node->view->seq, now_us);
    }
    LIST_EACH (struct taker, taker, &takes->unlocated, link) {
        (void)queues_locate(node, taker);
    }
    LIST_EACH (struct queue, queue, &takes->queues, link) {
        queue->is_due |= has_paused_taker(queue);
        if (queue->is_running) {
            continue;
        }
        queue->is_due |= has_new_entries(node, queue) || now_us >= queue->slice.due_us ||
                         engine_time(node->engine) >= queue->slice.due;
        if (queue->takers.count == 0 && now_us - queue->used_us > SEARCH_IDLE_US) {
            free_queue(takes, queue);
        }
    }
}

/* -- Attempts ---------------------------------------------------------------------------------- */

void
queue_note_attempt(struct node *node, struct queue *queue, uint32_t attempt)
{
    int64_t minute = node_now_us(node) / MINUTE_US;
    size_t slot = (size_t)(minute % ATTEMPT_MINUTES);
    if (queue->attempts[slot].minute != minute || queue->attempts[slot].highest < attempt) {
        queue->attempts[slot].minute = minute;
        queue->attempts[slot].highest = attempt;
    }
}

void
queues_each_attempts(const struct node *node, queue_attempts_fn *each, const void *context)
{
    const struct registry *registry = store_registry(node->store);
    int64_t minute = node_now_us(node) / MINUTE_US;
    LIST_EACH (const struct queue, queue, &node->takes->queues, link) {
        uint32_t highest = 0;
        for (size_t slot = 0; slot < ATTEMPT_MINUTES; slot++) {
            if (minute - queue->attempts[slot].minute < ATTEMPT_MINUTES &&
                queue->attempts[slot].highest > highest) {
                highest = queue->attempts[slot].highest;
            }
        }
        if (highest > 0) {
            const struct machine *latest =
                registry_find(registry, REGISTRY_PUBLISHED, queue->machine_name, 0)->machine;
            each(context, queue->machine_name,
                 lineage_last_name(latest, LINEAGE_STATE, bytes_text(queue->state_name)), highest);
        }
    }
}
