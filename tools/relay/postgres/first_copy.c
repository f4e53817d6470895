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
 */
#include "archive/older.h"
#include "metrics.h"
#include "postgres/copy.h"
#include "tools/results.h"

/* Commits the page that PostgreSQL has written while the relay was reading the next one. Returns
 * false if the copy must end here. */
static bool
commit_previous_page(struct copy *copy)
{
    if (!database_commit(&copy->database)) {
        return false;
    }
    metrics_count(COUNTER_EVENTS, copy->uncommitted);
    copy->uncommitted = 0;
    metrics_progress();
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
    struct qo_result *page = cluster_read(copy, read);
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
        is_copied = commit_previous_page(copy) && orders_write(copy, orders, count);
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
    struct qo_request *request = qo_request_new("keep.status", QO_EFFECT_NONE);
    struct qo_result *status = cluster_call(copy, "read the machines for", request);
    qo_request_free(request);
    if (status == NULL) {
        return false;
    }
    json_t *machines = json_of_key(status, "machines");
    qo_result_free(status);
    uint64_t start_seq = high_seq > copy->held_seq ? high_seq : copy->held_seq;
    bool is_copied = true;
    while (is_copied && copy->next_seq <= start_seq) {
        is_copied = copy_old_page(copy, machines, start_seq);
    }
    copy->position_seq = copy->listed_seq = copy->next_seq - 1;
    for (size_t i = 0; is_copied && i < json_array_size(machines); i++) {
        const json_t *name = json_object_get(json_array_get(machines, i), "machine");
        is_copied = copy_orders(copy, json_string_value(name));
    }
    json_decref(machines);
    return is_copied;
}
