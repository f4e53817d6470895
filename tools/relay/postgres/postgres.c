/* The sessions of a copy, and its transactions. See postgres.h and copy.h. Thread: the worker. */
#include "postgres/postgres.h"

#include <inttypes.h>

#include "common/clock.h"
#include "metrics.h"
#include "postgres/copy.h"
#include "tools/options.h"

/* -- Following the feed ---------------------------------------------------------------------- */

static bool
write_events(struct copy *copy, const struct qo_event *events, size_t count)
{
    if (count == 0) {
        return true;
    }
    copy->uncommitted += count;
    copy->last_at_us = events[count - 1].at_us;
    return events_write(copy, events, count) && orders_apply(copy, events, count);
}

/* `seq` is the last event that was written, and must end a step. */
static bool
commit_until(struct copy *copy, uint64_t seq)
{
    if (!copy->has_position && seq < copy->listed_seq) {
        first_copy_count_page(copy);
        return true;
    }
    /* The views come last, because their locks block queries until the commit. */
    if (!schema_lock(copy) || !schema_write_position(copy, seq) || !views_update(copy) ||
        !database_commit(&copy->database)) {
        return false;
    }
    if (!copy->has_position) {
        relay_log("the first copy is complete at seq %" PRIu64, seq);
    }
    copy->has_position = true;
    copy->position_seq = seq;
    metrics_count(COUNTER_EVENTS, copy->uncommitted);
    if (!copy->history.is_lagging) {
        metrics_progress();
    }
    copy->uncommitted = copy->best_stage = 0;
    relay_resolved(SUBJECT_BROKER, "PostgreSQL is available");
    return true;
}

/* Returns the index of an event that begins a step, or `count`. The feed does not mark steps, but
 * each lies within one log entry, and all events of an entry have the same time. */
static size_t
find_step(const struct copy *copy, const struct qo_event *events, size_t count)
{
    size_t index = 0;
    while (index < count && events[index].at_us == copy->last_at_us) {
        index++;
    }
    return index;
}

static bool
write_page(struct copy *copy, const struct qo_result *page)
{
    size_t count = 0, done = 0;
    const struct qo_event *events = qo_result_events(page, &count);
    const struct qo_page *place = qo_result_page(page);
    /* The cluster does not report a gap after `from_seq` 1, which means the oldest event. */
    if (copy->next_seq == 1 && (count > 0 ? events[0].seq : place->next_seq) > 1) {
        copy->is_lost = true;
        return false;
    }
    copy->next_seq = place->next_seq;
    if (copy->uncommitted >= COPY_TRANSACTION_EVENTS) {
        done = find_step(copy, events, count);
        if (!write_events(copy, events, done) ||
            (done < count && !commit_until(copy, events[done].seq - 1))) {
            return false;
        }
    }
    if (done < count && !write_events(copy, &events[done], count - done)) {
        return false;
    }
    /* A node shows only whole entries. If `high_seq` is lower, the node is behind the copy. */
    return place->next_seq != place->high_seq + 1 || commit_until(copy, place->high_seq);
}

static bool
copy_page(struct copy *copy, uint32_t wait_ms)
{
    const struct qo_request read = {.method = QO_METHOD_FEED_READ,
                                    .from_seq = copy->next_seq,
                                    .epoch = copy->epoch,
                                    .limit = RELAY_PAGE_EVENTS_MAX,
                                    .wait_ms = wait_ms};
    struct qo_result *page = cluster_read_feed(copy, &read);
    if (page != NULL) {
        history_add_page(&copy->history, copy->relay, qo_result_page(page));
    }
    bool is_copied = page != NULL && write_page(copy, page);
    if (is_copied && copy->next_seq > qo_result_page(page)->high_seq) {
        relay_pause(copy->relay, COPY_PAUSE_MS);
    }
    qo_result_free(page);
    return is_copied;
}

static bool
move_hold_if_due(struct copy *copy)
{
    bool is_due =
        copy->held_us == 0 || clock_monotonic_us() - copy->held_us >= COPY_HOLD_MS * INT64_C(1000);
    return !copy->has_position || !is_due || cluster_move_hold(copy);
}

static void
follow_feed(struct copy *copy)
{
    for (uint32_t wait_ms = 0; !relay_is_stopping(copy->relay); wait_ms = RELAY_WAIT_MS) {
        if (!copy_page(copy, wait_ms) || !move_hold_if_due(copy)) {
            return;
        }
    }
    /* Adds the events that were written just before the signal. */
    if (copy_page(copy, 0) && copy->has_position) {
        (void)cluster_move_hold(copy);
    }
}

/* -- Sessions -------------------------------------------------------------------------------- */

/* Returns whether the relay may repeat the first copy. */
static bool
report_loss(struct copy *copy, bool may_start_over, const char *problem)
{
    if (may_start_over) {
        relay_log("%s; starting over", problem);
    } else {
        relay_log("%s; run the relay with --start-over, which copies all orders again, and deletes "
                  "any that a restore has lost. That alone can leave erased personal data in the "
                  "copy, so first read the steps in docs/operate/postgres.md",
                  problem);
        copy->status = EXIT_ERROR;
    }
    copy->is_lost = copy->holds_everything = false;
    return may_start_over;
}

/* The holder of the lock may hang, so only a position that follows the feed counts as progress. */
static void
stand_by(struct copy *copy, uint64_t high_seq)
{
    relay_problem(SUBJECT_CONSUMER, "another relay writes to the schema '%s'; taking turns with it",
                  copy->database.schema);
    if (copy->has_position && !copy->is_lost && copy->position_seq >= copy->awaited_seq) {
        metrics_progress();
    }
    copy->awaited_seq = copy->position_seq + (copy->position_seq < high_seq);
    copy->holds_everything = false; /* The other relay may move the hold. */
}

/* Finds the position, or makes the first copy. --start-over cannot help after a revert, because the
 * lost events and the new ones have the same keys. */
static bool
start_session(struct copy *copy, bool may_start_over)
{
    uint64_t high_seq = 0;
    if (!schema_open(copy) || !cluster_identify(copy, &high_seq) || !schema_read_position(copy) ||
        !history_require(&copy->history, copy->relay, &copy->status)) {
        return false;
    }
    if (copy->is_overtaken) {
        stand_by(copy, high_seq);
        return false;
    }
    if (copy->is_lost) {
        return report_loss(copy, may_start_over, "the cluster was restored") &&
               first_copy_run(copy, high_seq);
    }
    if (!copy->has_position) {
        return first_copy_run(copy, high_seq);
    }
    copy->next_seq = copy->position_seq + 1;
    /* If PostgreSQL has lost commits, the hold moves back. This fails if the events are gone. */
    bool is_held = copy->held_us != 0 && copy->held_seq <= copy->position_seq;
    if (is_held || cluster_move_hold(copy)) {
        return true;
    }
    /* If the transaction has expired meanwhile, another relay may have moved the position. */
    return copy->is_lost && database_keep_alive(&copy->database) &&
           report_loss(copy, may_start_over,
                       "the position is lost: retention has removed events after it") &&
           first_copy_run(copy, high_seq);
}

static void
end_session(struct copy *copy)
{
    if (!copy->is_overtaken || !database_run(&copy->database, "ROLLBACK")) {
        database_close(&copy->database);
    }
    if (copy->is_lost && !copy->has_position) {
        relay_log("a restore or a released hold has interrupted the first copy; restarting it");
    }
    if (copy->is_lost) { /* The next session finds the reason. */
        copy->is_lost = copy->holds_everything = false;
        copy->held_us = 0;
    }
    copy->is_overtaken = false;
    copy->uncommitted = 0;
    for (size_t i = 0; i < copy->catalog.count; i++) {
        copy->catalog.machines[i].has_view = false;
    }
}

int
postgres_run(struct relay *relay, bool may_start_over)
{
    struct copy copy = {.relay = relay};
    while (copy.status == EXIT_OK && !relay_is_stopping(relay)) {
        if (start_session(&copy, may_start_over)) {
            follow_feed(&copy);
        }
        end_session(&copy);
        relay_pause(relay, copy.status == EXIT_OK ? RELAY_RETRY_MS : 0);
    }
    database_close(&copy.database);
    catalog_clear(&copy.catalog);
    return copy.status;
}
