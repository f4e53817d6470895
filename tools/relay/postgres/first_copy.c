/*
 * The first copy. See copy.h. Thread: the worker.
 *
 * The cluster has no snapshot to read, so the copy has three parts, during which a hold stops all
 * removal:
 *   1. The events up to a start seq go into `events`. After a kill, this part resumes.
 *   2. The lists of all machines go into `orders`. Each row is at least as new as the start seq.
 *   3. The caller applies the later events as usual. A row that was listed after some of them gets
 *      them a second time. Once the feed has reached the last list, each value is that of its last
 *      event, so the rows are consistent, and the caller stores the position.
 *
 * Parts 2 and 3 are one transaction, so that no other relay can write an older row in between.
 */
#include "metrics.h"
#include "postgres/copy.h"
#include "tools/older.h"

#define STAGE_LISTS (UINT64_C(1) << 63) /* In part 1, the stage is a seq. */

void
first_copy_count_page(struct copy *copy)
{
    if (++copy->stage > copy->best_stage) {
        copy->best_stage = copy->stage;
        metrics_progress();
    }
}

/* Commits the page that PostgreSQL has written while the relay was reading the next one. Returns
 * false if the copy must end here. A copy cannot resume among the events of earlier epochs, so
 * their transaction is only kept alive: two relays could otherwise restart each other forever. */
static bool
commit_previous_page(struct copy *copy)
{
    if (copy->events_seq == 0 ? !schema_lock(copy) || !database_keep_alive(&copy->database)
                              : !database_commit(&copy->database)) {
        return false;
    }
    metrics_count(COUNTER_EVENTS, copy->uncommitted);
    copy->uncommitted = 0;
    copy->stage = copy->next_seq;
    first_copy_count_page(copy);
    return !relay_is_stopping(copy->relay);
}

/* Copies one page of the events up to `start_seq`. `machines` is from keep.status. */
static bool
copy_old_page(struct copy *copy, const json_t *machines, uint64_t start_seq)
{
    struct qo_request *read = qo_request_new("feed.read", QO_EFFECT_NONE);
    uint64_t end = older_select(machines, &copy->next_seq, read);
    end = end <= start_seq ? end : start_seq + 1;
    (void)qo_request_set_integer(read, "from_seq", (int64_t)copy->next_seq);
    (void)qo_request_set_integer(read, "epoch", (int64_t)copy->epoch);
    (void)qo_request_set_integer(read, "limit", RELAY_PAGE_EVENTS_MAX);
    (void)qo_request_set_integer(read, "wait_ms", RELAY_TICK_MS); /* The node may be behind. */
    struct qo_result *page = cluster_read_feed(copy, read);
    qo_request_free(read);
    if (page == NULL) {
        return false;
    }
    size_t count = 0;
    const struct qo_event *events = qo_result_events(page, &count);
    while (count > 0 && events[count - 1].seq >= end) {
        count--;
    }
    bool is_copied = commit_previous_page(copy) && events_write(copy, events, count);
    copy->uncommitted = count;
    copy->next_seq = qo_result_page(page)->next_seq < end ? qo_result_page(page)->next_seq : end;
    qo_result_free(page);
    return is_copied;
}

/* An order that changes its state moves to the end of the list, so none is missed. */
static bool
copy_orders(struct copy *copy, const char *machine)
{
    struct qo_request list = {.method = QO_METHOD_LIST, .machine = machine, .limit = QO_LIMIT_MAX};
    struct qo_result *page = NULL;
    bool is_copied = true;
    do {
        struct qo_result *previous = page; /* It owns the cursor. */
        page = cluster_read(copy, &list);
        qo_result_free(previous);
        if (page == NULL) {
            return false;
        }
        size_t count = 0;
        const struct qo_order *orders = qo_result_orders(page, &count);
        is_copied =
            !relay_is_stopping(copy->relay) &&
            (count > 0 ? orders_write(copy, orders, count) : database_keep_alive(&copy->database));
        first_copy_count_page(copy);
        copy->listed_seq = qo_result_page(page)->applied_seq;
        list.cursor = qo_result_page(page)->cursor;
    } while (is_copied && list.cursor != NULL);
    qo_result_free(page);
    return is_copied;
}

bool
first_copy_run(struct copy *copy, uint64_t high_seq)
{
    if (!cluster_hold_everything(copy) || !schema_begin_copy(copy)) {
        return false;
    }
    /* A machine that is added after this call has no event up to the start seq. */
    json_t *machines = cluster_read_retention(copy);
    if (machines == NULL) {
        return false;
    }
    uint64_t start_seq = high_seq > copy->held_seq ? high_seq : copy->held_seq;
    bool is_copied = true;
    while (is_copied && copy->next_seq <= start_seq) {
        is_copied = copy_old_page(copy, machines, start_seq);
    }
    copy->position_seq = copy->listed_seq = copy->next_seq - 1;
    is_copied = is_copied && commit_previous_page(copy) && schema_lock(copy);
    copy->stage = STAGE_LISTS;
    for (size_t i = 0; is_copied && i < json_array_size(machines); i++) {
        const json_t *name = json_object_get(json_array_get(machines, i), "machine");
        is_copied = copy_orders(copy, json_string_value(name));
    }
    json_decref(machines);
    return is_copied && (!copy->has_old_events || leftovers_delete_lost(copy)) &&
           leftovers_report(copy);
}
