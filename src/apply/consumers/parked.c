/* Parked orders and failed events: see consumers.h. Thread: state.
 *
 * A shard is a fixed subset of the orders. Its *stream* is the sequence of its events that workers
 * receive. If a worker fails to process an event, the event's order is *parked*: the stream
 * continues, but omits the events of this order. Once the failed event is processed or skipped, the
 * order *resumes*: the leader searches for the order's next event among those that the stream has
 * omitted (consumers/choose.h). If there is such an event, it is due at once. If there is none, the
 * order has caught up. It is no longer parked, and the stream of the shard includes its events
 * again.
 *
 * A failed event that is not retried any more is a dead letter. It keeps its order parked until an
 * operator retries or skips the event. If the consumer has `skip_dead`, the order instead continues
 * without the event. Such dead letters are numbered, and only the newest QO_CONSUMER_LETTERS_MAX of
 * them are kept (drop_oldest_letters()). */
#include "common/assert.h"
#include "common/level.h"
#include "common/log.h"
#include "consumers/consumers.h"
#include "orders/orders.h"
#include "retention/retention.h"

/* -- Rows ---------------------------------------------------------------------------------- */

static void
put_due(const struct consumer *consumer, int64_t due, uint64_t seq, bool resumes, uint8_t shard,
        struct bytes id)
{
    struct buf *encoded = &consumer->apply->encoded;
    struct consumer_key key = consumer_key_due(consumer->record.number, due, seq, resumes);
    buf_clear(encoded);
    buf_put_u8(encoded, shard);
    buf_append(encoded, id.data, id.size);
    consumer_row_put(consumer->apply, &key, buf_bytes(encoded));
}

static void
delete_due(const struct consumer *consumer, int64_t due, uint64_t seq, bool resumes)
{
    if (due != 0) {
        struct consumer_key key = consumer_key_due(consumer->record.number, due, seq, resumes);
        consumer_row_delete(consumer->apply, &key);
    }
}

bool
consumer_failed_load(const struct consumer *consumer, uint64_t seq, struct consumer_failed *failed)
{
    struct consumer_key key = consumer_key_number(CONSUMER_FAILED, consumer->record.number, seq);
    struct bytes row = consumer_row_get(consumer->apply, &key);
    if (row.data != NULL && !consumer_failed_decode(row, failed)) {
        qo_fatal(FATAL_CORRUPT, "a failed event of a consumer does not decode");
    }
    return row.data != NULL;
}

/* Replaces a failed event and updates the counts. `before` is NULL if the event has not failed
 * before. `after` is NULL if the event was processed or skipped. */
static void
replace_failed(struct consumer *consumer, uint64_t seq, const struct consumer_failed *before,
               const struct consumer_failed *after)
{
    struct consumer_record *record = &consumer->record;
    struct buf *encoded = &consumer->apply->encoded;
    struct consumer_key key = consumer_key_number(CONSUMER_FAILED, record->number, seq);
    if (before != NULL) {
        uint64_t *count = before->retry_at == 0 ? &record->dead : &record->waiting;
        QO_ASSERT(*count > 0);
        (*count)--;
    }
    if (after != NULL) {
        *(after->retry_at == 0 ? &record->dead : &record->waiting) += 1;
        buf_clear(encoded);
        consumer_failed_encode(after, encoded);
        consumer_row_put(consumer->apply, &key, buf_bytes(encoded));
    } else {
        consumer_row_delete(consumer->apply, &key);
    }
    consumer->changed = true;
}

static bool
load_order(const struct consumer *consumer, struct bytes id, struct consumer_order *order)
{
    struct consumer_key key = consumer_key_text(CONSUMER_ORDER, consumer->record.number, id);
    struct bytes row = consumer_row_get(consumer->apply, &key);
    if (row.data != NULL && !consumer_order_decode(row, order)) {
        qo_fatal(FATAL_CORRUPT, "a parked order of a consumer does not decode");
    }
    return row.data != NULL;
}

/* Parks the order, or changes the event that it waits for. If `after` is NULL, the order is no
 * longer parked. */
static void
replace_order(struct consumer *consumer, struct bytes id, const struct consumer_order *after)
{
    struct buf *encoded = &consumer->apply->encoded;
    struct consumer_key key = consumer_key_text(CONSUMER_ORDER, consumer->record.number, id);
    struct consumer_order before;
    bool parked = load_order(consumer, id, &before);
    if (parked) {
        delete_due(consumer, before.due, before.seq, before.resumes);
    }
    if (after == NULL) {
        QO_ASSERT(parked && consumer->record.orders > 0);
        consumer_row_delete(consumer->apply, &key);
        consumer->record.orders--;
        consumer->changed = true;
        return;
    }
    buf_clear(encoded);
    consumer_order_encode(after, encoded);
    consumer_row_put(consumer->apply, &key, buf_bytes(encoded));
    if (after->due != 0) {
        put_due(consumer, after->due, after->seq, after->resumes, after->shard, id);
    }
    consumer->record.orders += !parked;
    consumer->changed = consumer->changed || !parked;
}

/* -- Orders that continue ------------------------------------------------------------------ */

/* Reports whether the event that gave the order this version is the order's last event. Also
 * returns true if the order no longer exists. */
static bool
is_last_version(struct apply *apply, struct bytes id, uint64_t version)
{
    struct prepared_operation prepared = order_prepare(apply, id);
    return !order_peek(apply, id, &prepared, &apply->record) || apply->record.version <= version;
}

/* Continues an order whose event was processed or skipped. */
static void
resume_order(struct consumer *consumer, struct bytes id, const struct consumer_order *order)
{
    if (is_last_version(consumer->apply, id, order->version)) {
        replace_order(consumer, id, NULL);
        return;
    }
    struct consumer_order resumed = *order;
    resumed.resumes = true;
    resumed.due = consumer->apply->applied.time;
    replace_order(consumer, id, &resumed);
}

void
consumer_order_move(struct consumer *consumer, uint8_t shard, const struct consumer_move *move)
{
    struct consumer_order order;
    if (!load_order(consumer, move->id, &order) || !order.resumes || order.shard != shard ||
        order.seq != move->after) {
        return;
    }
    if (move->seq == 0) {
        replace_order(consumer, move->id, NULL);
        return;
    }
    const struct consumer_order moved = {.shard = shard,
                                         .seq = move->seq,
                                         .version = move->version,
                                         .resumes = move->resumes,
                                         .due = consumer->apply->applied.time};
    replace_order(consumer, move->id, &moved);
}

/* -- Dead letters whose orders have continued ---------------------------------------------- */

/* Assigns the next number, n, to a dead letter and returns n. Below LEVEL_7, also removes the
 * letter with the number n - QO_CONSUMER_LETTERS_MAX, however few of the later ones are left. */
static uint64_t
add_letter(struct consumer *consumer, uint64_t seq)
{
    struct consumer_record *record = &consumer->record;
    uint64_t number = ++record->letters;
    uint8_t value[8];
    put_le64(value, seq);
    struct consumer_key key = consumer_key_number(CONSUMER_LETTER, record->number, number);
    consumer_row_put(consumer->apply, &key, bytes_make(value, sizeof value));
    if (consumer->apply->applied.level < FEATURE_KEPT_DEAD_LETTERS &&
        number > QO_CONSUMER_LETTERS_MAX) {
        key =
            consumer_key_number(CONSUMER_LETTER, record->number, number - QO_CONSUMER_LETTERS_MAX);
        struct bytes old = consumer_row_get(consumer->apply, &key);
        struct consumer_failed failed;
        if (old.data != NULL && consumer_failed_load(consumer, get_le64(old.data), &failed)) {
            consumer_failed_pass(consumer, get_le64(old.data), &failed);
        }
    }
    return number;
}

/* Reports whether the consumer has more dead letters than it must keep. `dead` also counts those
 * that park their orders, of which there are at most `orders`. */
static bool
has_too_many_letters(const struct consumer *consumer)
{
    return consumer->record.dead > consumer->record.orders + QO_CONSUMER_LETTERS_MAX;
}

/* Drops the oldest dead letters above the limit, and counts them as lost. A letter that waits for a
 * retry stays. Letters of the current log entry are not in the store yet, and stay too. */
static void
drop_oldest_letters(struct consumer *consumer)
{
    struct consumer_key prefix = consumer_key_of(CONSUMER_LETTER, consumer->record.number);
    struct consumer_rows *rows =
        store_consumer_rows_begin(consumer->apply->store, NULL, &prefix, NULL);
    struct bytes key, value;
    uint64_t lost = 0, first_seq = 0;
    while (has_too_many_letters(consumer) && store_consumer_rows_next(rows, &key, &value)) {
        struct consumer_failed failed;
        uint64_t seq = get_le64(value.data);
        if (consumer_failed_load(consumer, seq, &failed) && failed.retry_at == 0 &&
            failed.letter == get_be64(key.data)) {
            consumer_failed_pass(consumer, seq, &failed);
            first_seq = lost == 0 || seq < first_seq ? seq : first_seq;
            lost++;
        }
    }
    store_consumer_rows_end(rows);
    consumer_count_lost(consumer, lost, first_seq);
}

void
consumer_count_lost(struct consumer *consumer, uint64_t lost, uint64_t first_seq)
{
    if (lost > 0) {
        consumer->record.lost +=
            consumer->apply->applied.level >= FEATURE_CONSUMER_OPTIONS ? lost : 0;
        log_line(LOG_WARN, "consumer_events_lost", "consumer=%.*s events=%llu first_seq=%llu",
                 BYTES_FORMAT(consumer->name), (unsigned long long)lost,
                 (unsigned long long)first_seq);
    }
}

/* -- Failed events ------------------------------------------------------------------------- */

void
consumer_failed_retry(struct consumer *consumer, uint64_t seq, struct consumer_failed *failed)
{
    struct consumer_failed before = *failed;
    struct consumer_order order;
    int64_t now = consumer->apply->applied.time;
    failed->attempts = 0;
    failed->retry_at = now;
    if (failed->letter != 0) {
        delete_due(consumer, before.retry_at, seq, false);
        put_due(consumer, now, seq, false, failed->shard, failed->id);
    } else {
        bool parked = load_order(consumer, failed->id, &order);
        QO_ASSERT(parked && order.seq == seq && !order.resumes);
        struct consumer_order due = order;
        due.due = now;
        replace_order(consumer, failed->id, &due);
    }
    replace_failed(consumer, seq, &before, failed);
}

void
consumer_failed_pass(struct consumer *consumer, uint64_t seq, const struct consumer_failed *failed)
{
    struct consumer_order order;
    if (failed->letter != 0) {
        struct consumer_key key =
            consumer_key_number(CONSUMER_LETTER, consumer->record.number, failed->letter);
        consumer_row_delete(consumer->apply, &key);
        delete_due(consumer, failed->retry_at, seq, false);
    } else if (load_order(consumer, failed->id, &order)) {
        QO_ASSERT(order.seq == seq && !order.resumes);
        resume_order(consumer, failed->id, &order);
    }
    replace_failed(consumer, seq, failed, NULL);
}

/* -- Events that are delivered again ------------------------------------------------------- */

static bool
is_in_lease(const struct consumer_shard *shard, uint64_t wanted)
{
    struct cursor events = cursor_of(shard->events);
    uint64_t seq = 0;
    for (uint32_t i = 0; shard->leased && i < shard->events_count && seq != wanted; i++) {
        seq = consumer_seq_next(&events, seq);
    }
    return seq == wanted;
}

/* Notes that an event of the current lease is to be delivered again after the lease. Its receiver
 * may already have it, although the worker has not reported that yet. */
static void
repeat_after_lease(const struct consumer *consumer, uint8_t number, struct consumer_shard *shard,
                   uint64_t seq)
{
    struct buf *list = &consumer->apply->encoded;
    if (!consumer_seqs_have(shard->repeats, seq)) {
        buf_clear(list);
        buf_append(list, shard->repeats.data, shard->repeats.size);
        buf_put_le64(list, seq);
        shard->repeats = arena_copy(&consumer->apply->scratch, buf_bytes(list));
        consumer_shard_save(consumer, number, shard);
    }
}

/* Reports whether the consumer has not reached the event yet. */
static bool
is_ahead(const struct consumer *consumer, const struct consumer_shard *shard, struct bytes id,
         uint64_t seq)
{
    struct consumer_order order;
    return seq >= shard->position ||
           (load_order(consumer, id, &order) && seq >= order.seq + order.resumes);
}

/* An event that is done becomes a retried dead letter, which delays no other event of its order. */
bool
consumer_deliver_again(struct consumer *consumer, const struct consumer_filters *filters,
                       uint64_t seq)
{
    struct apply *apply = consumer->apply;
    struct event_record event;
    struct consumer_failed failed;
    if (!event_find(apply, seq, &event)) {
        return false;
    }
    event.id = arena_copy(&apply->scratch, event.id);
    struct consumer_shard shard = consumer_shard_load(consumer, event.shard);
    if (is_in_lease(&shard, seq)) {
        repeat_after_lease(consumer, event.shard, &shard, seq);
    } else if (consumer_failed_load(consumer, seq, &failed)) {
        consumer_failed_retry(consumer, seq, &failed);
    } else if (!consumer_selects(consumer, filters, &event)) {
        return false;
    } else if (!is_ahead(consumer, &shard, event.id, seq)) {
        failed = (struct consumer_failed){.shard = event.shard,
                                          .retry_at = apply->applied.time,
                                          .letter = add_letter(consumer, seq),
                                          .id = event.id};
        put_due(consumer, failed.retry_at, seq, false, event.shard, event.id);
        replace_failed(consumer, seq, NULL, &failed);
    }
    return true;
}

/* -- Reports of workers -------------------------------------------------------------------- */

/* Finds the delay before the next attempt. Returns false if the event becomes a dead letter
 * instead. `counts` is true if the failure uses up one of the event's attempts (count_failure()).
 */
static bool
find_delay(const struct consumer_definition *definition, uint32_t attempts, bool counts,
           const struct consumer_failure *failure, uint32_t *delay_ms_out)
{
    if (failure->final || (counts && attempts >= definition->retries_count)) {
        return false;
    }
    *delay_ms_out = failure->has_retry_ms                  ? failure->retry_ms
                    : attempts < definition->retries_count ? definition->retry_ms[attempts]
                                                           : QO_CONSUMER_BLOCKED_MS;
    return true;
}

/* Counts a failure. After `max_failures` failures in a row, the consumer is blocked. Until the next
 * success, it gets only one event every QO_CONSUMER_BLOCKED_MS. Returns whether the failure uses up
 * one of the event's attempts. It does not if the consumer was already blocked. */
static bool
count_failure(struct consumer *consumer)
{
    struct consumer_record *record = &consumer->record;
    bool counts = !record->blocked;
    consumer->changed = true;
    if (counts && ++record->failures >= record->definition.max_failures) {
        record->blocked = true;
        record->next_delivery =
            consumer->apply->applied.time + (int64_t)QO_CONSUMER_BLOCKED_MS * 1000;
    }
    return counts;
}

static void
count_success(struct consumer *consumer)
{
    struct consumer_record *record = &consumer->record;
    if (record->failures != 0 || record->blocked) {
        record->failures = 0;
        record->blocked = false;
        consumer->changed = true;
    }
}

/* An event of a lease, as a worker has reported it. */
struct reported {
    uint64_t seq, version;
    struct bytes id;
    uint8_t shard;
    bool has_failed; /* An earlier attempt has failed; see `failed`. */
    struct consumer_failed failed;
};

/* Records the failure of an event. There are three cases: the event's order is not parked yet, it
 * is parked at this event, or it has continued without this event (`skip_dead`). */
static void
fail_event(struct consumer *consumer, const struct reported *event,
           const struct consumer_failure *failure)
{
    const struct consumer_definition *definition = &consumer->record.definition;
    uint32_t attempts = event->has_failed ? event->failed.attempts : 0, delay_ms = 0;
    bool counts = count_failure(consumer);
    bool again = find_delay(definition, attempts, counts, failure, &delay_ms);
    struct consumer_failed failed = {
        .shard = event->shard,
        .attempts = attempts + (counts || !again),
        .retry_at = again ? consumer->apply->applied.time + (int64_t)delay_ms * 1000 : 0,
        .letter = event->has_failed ? event->failed.letter : 0,
        .id = event->id,
        .error = failure->error,
    };
    /* The worker may have received the event before its personal data was erased. */
    if (consumer->apply->applied.level >= FEATURE_FULL_ERASURE &&
        forget_has_erased(consumer->apply, event->id, event->seq)) {
        failed.error = BYTES_NONE;
    }
    struct consumer_order order = {.shard = event->shard,
                                   .seq = event->seq,
                                   .version = event->version,
                                   .due = failed.retry_at};
    if (failed.letter != 0) { /* The order has continued without this event. */
        delete_due(consumer, event->failed.retry_at, event->seq, false);
        if (again) {
            put_due(consumer, failed.retry_at, event->seq, false, event->shard, event->id);
        }
    } else if (!again && definition->skip_dead) {
        struct consumer_order earlier;
        failed.letter = add_letter(consumer, event->seq);
        /* The lease may contain later events of the order. The worker has not processed them, so
         * they must be delivered again. */
        if (load_order(consumer, event->id, &earlier) ||
            !is_last_version(consumer->apply, event->id, event->version)) {
            resume_order(consumer, event->id, &order);
        }
    } else {
        replace_order(consumer, event->id, &order);
    }
    replace_failed(consumer, event->seq, event->has_failed ? &event->failed : NULL, &failed);
}

/* Loads an event that a worker has reported. Returns false if the event has been removed as old
 * data. */
static bool
read_event(const struct consumer *consumer, uint64_t seq, struct reported *event)
{
    struct apply *apply = consumer->apply;
    struct event_record record;
    if (!event_find(apply, seq, &record)) {
        return false;
    }
    *event = (struct reported){.seq = seq,
                               .version = record.version,
                               .id = arena_copy(&apply->scratch, record.id),
                               .shard = record.shard};
    event->has_failed = consumer_failed_load(consumer, seq, &event->failed);
    return true;
}

/* Records the result for an event of a parked order. `failure` is NULL if it was processed. */
static void
settle_parked(struct consumer *consumer, uint64_t seq, const struct consumer_failure *failure)
{
    struct reported event;
    struct consumer_order order;
    if (failure == NULL) {
        count_success(consumer);
    }
    if (!read_event(consumer, seq, &event)) {
        return;
    }
    bool passed = event.has_failed && event.failed.letter != 0;
    bool waits = load_order(consumer, event.id, &order) && order.seq == seq && !order.resumes;
    if (!passed && !waits) {
        return; /* An operator has skipped the event in the meantime. */
    }
    if (failure != NULL) {
        fail_event(consumer, &event, failure);
    } else if (event.has_failed) {
        consumer_failed_pass(consumer, seq, &event.failed);
    } else {
        resume_order(consumer, event.id, &order);
    }
}

/* Records the failure of an event in the stream. If an earlier event in the same report has parked
 * the order, there is nothing to record: this event will be delivered again after the earlier
 * one. */
static void
fail_streamed(struct consumer *consumer, uint64_t seq, const struct consumer_failure *failure)
{
    struct reported event;
    struct consumer_order order;
    if (read_event(consumer, seq, &event) && !load_order(consumer, event.id, &order)) {
        fail_event(consumer, &event, failure);
    }
}

/* Counts an event in the stream as a success, unless an earlier event in the same report has parked
 * its order. In that case, the worker has probably skipped the event. */
static void
count_streamed(struct consumer *consumer, uint64_t seq)
{
    struct reported event;
    struct consumer_order order;
    if (consumer->record.failures == 0) {
        return; /* A success changes nothing, so the event need not be read. */
    }
    if (!read_event(consumer, seq, &event) || !load_order(consumer, event.id, &order)) {
        count_success(consumer);
    }
}

/* An operator may have asked for an event again while its last attempt was in progress. If that
 * attempt has failed, the event must not stay a dead letter without another delivery. */
static void
retry_dead_repeats(struct consumer *consumer, const struct consumer_report *report)
{
    for (uint32_t i = 0; i < report->done && report->repeats.size > 0; i++) {
        struct consumer_failed failed;
        if (consumer_seqs_have(report->repeats, report->seqs[i]) &&
            consumer_failed_load(consumer, report->seqs[i], &failed) && failed.retry_at == 0) {
            consumer_failed_retry(consumer, report->seqs[i], &failed);
        }
    }
}

void
consumer_settle(struct consumer *consumer, const struct consumer_report *report)
{
    QO_PRE(report->done <= report->count && report->parked <= report->count);
    for (uint32_t i = 0; i < report->done; i++) {
        if (i < report->parked) {
            settle_parked(consumer, report->seqs[i], report->failures[i]);
        } else if (report->failures[i] != NULL) {
            fail_streamed(consumer, report->seqs[i], report->failures[i]);
        } else {
            count_streamed(consumer, report->seqs[i]);
        }
    }
    if (consumer->apply->applied.level >= FEATURE_KEPT_DEAD_LETTERS) {
        retry_dead_repeats(consumer, report);
        if (has_too_many_letters(consumer)) {
            drop_oldest_letters(consumer);
        }
    }
}
