/* Executes COMMAND_CONSUMER (apply/consumer.h). The actions of operators are in this file, those of
 * workers in lease.c and done.c. Thread: state. */
#include "common/assert.h"
#include "common/level.h"
#include "consumers/consumers.h"
#include "consumers/hooks.h"
#include "orders/orders.h"

/* -- Records ------------------------------------------------------------------------------- */

static void
check_decoded(bool decoded, struct bytes name)
{
    if (!decoded) {
        qo_fatal(FATAL_CORRUPT, "a row of consumer '%.*s' does not decode", BYTES_FORMAT(name));
    }
}

static struct consumer_count
load_count(struct apply *apply)
{
    struct consumer_key key = consumer_key_kind(CONSUMER_COUNT);
    struct bytes row = consumer_row_get(apply, &key);
    struct consumer_count count = {0};
    if (row.data != NULL && !consumer_count_decode(row, &count)) {
        qo_fatal(FATAL_CORRUPT, "the row that counts the consumers does not decode");
    }
    return count;
}

static void
save_count(struct apply *apply, const struct consumer_count *count)
{
    struct consumer_key key = consumer_key_kind(CONSUMER_COUNT);
    buf_clear(&apply->encoded);
    consumer_count_encode(count, &apply->encoded);
    consumer_row_put(apply, &key, buf_bytes(&apply->encoded));
}

bool
consumer_load(struct apply *apply, struct bytes name, struct consumer *consumer)
{
    struct consumer_key key = consumer_key_main(name);
    struct bytes row = consumer_row_get(apply, &key);
    *consumer = (struct consumer){.apply = apply, .name = name};
    check_decoded(row.data == NULL || consumer_record_decode(row, &consumer->record), name);
    return row.data != NULL;
}

void
consumer_save(struct consumer *consumer)
{
    struct apply *apply = consumer->apply;
    struct consumer_key key = consumer_key_main(consumer->name);
    if (consumer->changed) {
        buf_clear(&apply->encoded);
        consumer_record_encode(&consumer->record, &apply->encoded);
        consumer_row_put(apply, &key, buf_bytes(&apply->encoded));
        consumer->changed = false;
    }
}

struct consumer_shard
consumer_shard_load(const struct consumer *consumer, uint8_t number)
{
    struct consumer_key key = consumer_key_shard(consumer->record.number, number);
    struct bytes row = consumer_row_get(consumer->apply, &key);
    struct consumer_shard shard = {.position = consumer->record.from_seq};
    check_decoded(row.data == NULL || consumer_shard_decode(row, &shard), consumer->name);
    return shard;
}

void
consumer_shard_save(const struct consumer *consumer, uint8_t number, struct consumer_shard *shard)
{
    struct apply *apply = consumer->apply;
    struct consumer_key key = consumer_key_shard(consumer->record.number, number);
    shard->changes++;
    buf_clear(&apply->encoded);
    consumer_shard_encode(shard, &apply->encoded);
    consumer_row_put(apply, &key, buf_bytes(&apply->encoded));
}

/* Keeps the results of `match` when a lease ends, so that no event is compared twice: moves the
 * position past the events that were omitted before the lease, and lists the unfinished ones. If
 * the list is full, the newest events are compared again. */
static void
keep_matched(const struct consumer *consumer, struct consumer_shard *shard)
{
    struct buf *list = &consumer->apply->encoded;
    struct cursor events = cursor_of(shard->events);
    uint64_t seq = 0;
    buf_clear(list);
    for (uint32_t i = 0; i < shard->events_count; i++) {
        seq = consumer_seq_next(&events, seq);
        if (i == shard->parked && shard->position < seq) {
            shard->position = seq;
        }
        if (i >= shard->parked && seq >= shard->position) {
            buf_put_le64(list, seq);
        }
    }
    for (size_t at = 0; at < shard->matched.size && list->size < (size_t)QO_LIMIT_MAX * 8;
         at += 8) {
        seq = get_le64(shard->matched.data + at);
        if (seq >= shard->position && seq >= shard->next) {
            buf_put_le64(list, seq);
        }
    }
    shard->matched = arena_copy(&consumer->apply->scratch, buf_bytes(list));
}

void
consumer_shard_free(const struct consumer *consumer, struct consumer_shard *shard, bool done)
{
    if (shard->leased && shard->request_id.data != NULL) {
        struct consumer_key key =
            consumer_key_text(CONSUMER_REQUEST, consumer->record.number, shard->request_id);
        consumer_row_delete(consumer->apply, &key);
    }
    if (shard->leased && consumer->record.matches) {
        keep_matched(consumer, shard);
    }
    shard->repeats = BYTES_NONE;
    shard->leased = false;
    shard->done = done;
}

struct outcome *
consumer_refuse(struct apply *apply, enum qo_error error, const char *what,
                struct command_result *result)
{
    struct outcome *outcome = arena_zalloc(apply->results, sizeof *outcome);
    outcome->error = error;
    outcome->what = what;
    result->failed = true;
    result->outcomes = outcome;
    result->outcomes_count = 1;
    return outcome;
}

/* Ends all leases of the consumer. If `from_seq` is not NULL, also sets the consumer's position in
 * every shard to `*from_seq`. In that case every shard is saved, even one that has no row in the
 * store yet. Saving increments the shard's counter `changes`, which invalidates any lease that the
 * leader has proposed for the old position (apply/consumer.h). */
static void
end_leases(const struct consumer *consumer, const uint64_t *from_seq)
{
    for (uint32_t i = 0; i < consumer->apply->shards; i++) {
        struct consumer_shard shard = consumer_shard_load(consumer, (uint8_t)i);
        if (!shard.leased && from_seq == NULL) {
            continue;
        }
        /* `shard.done` keeps its value. If a worker ended the shard's last lease with a
         * consumer.done request, a repeat of that request must still succeed. */
        consumer_shard_free(consumer, &shard, shard.done);
        if (from_seq != NULL) {
            shard.position = *from_seq;
            shard.suspects = 0;
            shard.matched = BYTES_NONE;
        }
        consumer_shard_save(consumer, (uint8_t)i, &shard);
    }
}

static void
delete_rows(const struct consumer *consumer, enum consumer_row kind)
{
    struct consumer_key prefix = consumer_key_of(kind, consumer->record.number), key = prefix;
    for (const struct consumer_listed *row = consumer_rows_list(consumer->apply, &prefix);
         row != NULL; row = row->next) {
        memcpy(key.bytes + prefix.size, row->key.data, row->key.size);
        key.size = prefix.size + (uint32_t)row->key.size;
        consumer_row_delete(consumer->apply, &key);
    }
}

static void
delete_failed_events(const struct consumer *consumer)
{
    delete_rows(consumer, CONSUMER_FAILED);
    delete_rows(consumer, CONSUMER_ORDER);
    delete_rows(consumer, CONSUMER_DUE);
    delete_rows(consumer, CONSUMER_LETTER);
}

/* -- Definitions --------------------------------------------------------------------------- */

/* Writes the filters if they have changed. Returns whether they have. */
static bool
put_filters(const struct consumer *consumer, struct bytes filters)
{
    struct consumer_key key = consumer_key_of(CONSUMER_FILTERS, consumer->record.number);
    struct bytes earlier = consumer_row_get(consumer->apply, &key);
    bool changes = earlier.data == NULL || !bytes_equal(earlier, filters);
    if (changes) {
        consumer_row_put(consumer->apply, &key, filters);
    }
    return changes;
}

static bool
definitions_differ(struct apply *apply, const struct consumer_definition *a,
                   const struct consumer_definition *b)
{
    struct buf *encoded = &apply->encoded;
    buf_clear(encoded);
    consumer_definition_encode(a, encoded);
    size_t size = encoded->size;
    consumer_definition_encode(b, encoded);
    return !bytes_equal(bytes_make(encoded->data, size),
                        bytes_make(encoded->data + size, encoded->size - size));
}

static bool
has_position_before(const struct consumer *consumer, uint64_t first)
{
    bool before = false;
    for (uint32_t i = 0; i < consumer->apply->shards && !before; i++) {
        before = consumer_shard_load(consumer, (uint8_t)i).position < first;
    }
    return before;
}

/* Gives a new consumer its number, position and secret version. Returns false if the command is
 * refused. */
static bool
create_consumer(struct consumer *consumer, const struct consumer_command *command,
                struct command_result *result)
{
    struct apply *apply = consumer->apply;
    struct consumer_record *record = &consumer->record;
    struct consumer_count count = load_count(apply);
    if (count.consumers >= QO_CONSUMERS_MAX) {
        struct outcome *outcome = consumer_refuse(apply, QO_BAD_REQUEST, NULL, result);
        outcome->field = "name";
        outcome->limit = QO_CONSUMERS_MAX;
        return false;
    }
    uint64_t first = consumer_first_kept(consumer, command->filters);
    if (command->has_from_seq && command->from_seq > 1 && command->from_seq < first) {
        consumer_refuse_position(consumer, first, result);
        return false;
    }
    uint32_t version = command->definition.secret_version;
    record->definition.secret_version = version != 0 ? version : consumer_secret_unused(consumer);
    if (record->definition.secret_version == 0) {
        consumer_refuse(apply, QO_BAD_REQUEST, NULL, result)->field = "secret_version";
        return false;
    }
    count.last++;
    count.consumers++;
    save_count(apply, &count);
    record->number = count.last;
    record->from_seq = !command->has_from_seq   ? apply->applied.seq + 1
                       : command->from_seq <= 1 ? first
                                                : command->from_seq;
    return true;
}

/* Returns whether the definition has changed. */
static bool
replace_definition(struct consumer *consumer, struct consumer_definition definition)
{
    struct consumer_record *record = &consumer->record;
    if (definition.secret_version == 0) {
        definition.secret_version = record->definition.secret_version;
    } else if (definition.secret_version < record->definition.secret_version) {
        consumer_secret_retire(consumer);
    }
    if (!bytes_equal(definition.url, record->definition.url)) {
        record->paused_until = 0; /* Another receiver has asked for the pause. */
    }
    bool differ = definitions_differ(consumer->apply, &record->definition, &definition);
    record->definition = definition;
    return differ;
}

/* Drops the results of an earlier `match`, so that the new filters apply to all events. */
static void
drop_matched(const struct consumer *consumer)
{
    for (uint32_t i = 0; i < consumer->apply->shards; i++) {
        struct consumer_shard shard = consumer_shard_load(consumer, (uint8_t)i);
        if (shard.matched.size > 0) {
            shard.matched = BYTES_NONE;
            consumer_shard_save(consumer, (uint8_t)i, &shard);
        }
    }
}

static void
put_consumer(struct apply *apply, const struct consumer_command *command, bool refuses_hazard,
             struct command_result *result, struct consumer_result *put)
{
    struct consumer consumer;
    put->created = !consumer_load(apply, command->name, &consumer);
    const struct hazard *hazard = refuses_hazard && !put->created
                                      ? consumer_find_lost_filter(&consumer, command->filters)
                                      : NULL;
    if (hazard != NULL) {
        consumer_refuse(apply, QO_NEEDS_CONSENT, NULL, result)->hazards = hazard;
        return;
    }
    if (put->created && !create_consumer(&consumer, command, result)) {
        return;
    }
    if (put->created && command->has_from_seq && command->from_seq <= 1) {
        put->oldest_seq = consumer.record.from_seq;
        consumer.record.start_moves = apply->applied.level >= FEATURE_MOVING_START;
    }
    put->changed = replace_definition(&consumer, command->definition) || put->created;
    consumer.changed = put->changed;
    if (put->created && command->definition.url.data != NULL &&
        command->definition.secret_version == 0 && consumer.record.definition.secret_version > 1) {
        put->secret_version = consumer.record.definition.secret_version;
    }
    if (command->options.size > 0 && consumer_options_put(&consumer, command->options)) {
        put->changed = true;
    }
    if (put_filters(&consumer, command->filters)) {
        uint64_t first = consumer_first_kept(&consumer, command->filters);
        bool matches = consumer_filters_of(&consumer, command->filters).match.data != NULL;
        if (consumer.record.matches) {
            drop_matched(&consumer);
        }
        consumer.changed = consumer.changed || matches != consumer.record.matches;
        consumer.record.matches = matches;
        put->changed = true;
        if (!put->created && has_position_before(&consumer, first)) {
            consumer_stop(&consumer, bytes_text(CONSUMER_POSITION_LOST));
            put->stopped = true;
        }
    }
    consumer_save(&consumer);
}

static void
remove_consumer(const struct consumer *consumer)
{
    static const enum consumer_row kinds[] = {CONSUMER_FILTERS, CONSUMER_OPTIONS, CONSUMER_SHARD,
                                              CONSUMER_REQUEST};
    struct consumer_key key = consumer_key_main(consumer->name);
    struct consumer_count count = load_count(consumer->apply);
    consumer_secret_retire(consumer);
    delete_failed_events(consumer);
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        delete_rows(consumer, kinds[i]);
    }
    consumer_row_delete(consumer->apply, &key);
    QO_ASSERT(count.consumers > 0);
    count.consumers--;
    save_count(consumer->apply, &count);
}

/* -- Operation ----------------------------------------------------------------------------- */

void
consumer_stop(struct consumer *consumer, struct bytes reason)
{
    end_leases(consumer, NULL);
    if (!consumer_has_lost_position(consumer)) {
        consumer->record.stopped = reason;
        consumer->changed = true;
    }
}

static void
start_consumer(struct consumer *consumer, struct command_result *result)
{
    if (consumer_has_lost_position(consumer)) {
        consumer_refuse_position(
            consumer, consumer_first_kept(consumer, consumer_filters_load(consumer)), result);
        return;
    }
    consumer->changed = consumer->record.stopped.data != NULL || consumer->record.paused_until != 0;
    consumer->record.stopped = BYTES_NONE;
    consumer->record.paused_until = 0;
}

static void
reset_consumer(struct consumer *consumer, uint64_t from_seq, struct command_result *result,
               struct consumer_result *reset)
{
    struct consumer_record *record = &consumer->record;
    uint64_t first = consumer_first_kept(consumer, consumer_filters_load(consumer));
    if (from_seq > 1 && from_seq < first) {
        consumer_refuse_position(consumer, first, result);
        return;
    }
    record->start_moves = from_seq <= 1 && consumer->apply->applied.level >= FEATURE_MOVING_START;
    if (from_seq <= 1) {
        reset->oldest_seq = from_seq = first;
    }
    if (consumer_has_lost_position(consumer)) {
        record->stopped = bytes_text("operator");
    }
    end_leases(consumer, &from_seq);
    delete_failed_events(consumer);
    record->from_seq = from_seq;
    record->orders = record->waiting = record->dead = record->letters = 0;
    record->failures = 0;
    record->blocked = false;
    consumer->changed = true;
}

/* Retries or skips one failed event. */
static void
handle_failed_event(struct consumer *consumer, uint64_t seq, bool retry,
                    struct consumer_result *result)
{
    struct consumer_failed failed;
    if (!consumer_failed_load(consumer, seq, &failed)) {
        return;
    }
    result->count++;
    if (retry) {
        consumer_failed_retry(consumer, seq, &failed);
    } else {
        consumer_failed_pass(consumer, seq, &failed);
    }
}

static void
deliver_events_again(struct consumer *consumer, struct bytes list, struct consumer_result *result)
{
    const struct consumer_filters filters =
        consumer_filters_of(consumer, consumer_filters_load(consumer));
    for (struct cursor seqs = cursor_of(list); seqs.at != seqs.end;) {
        result->count += consumer_deliver_again(consumer, &filters, cursor_le64(&seqs));
    }
}

/* Reports whether `again` could make too many events wait for a retry. Below LEVEL_7, add_letter()
 * limits them instead. */
static bool
exceeds_again_limit(const struct consumer *consumer, const struct consumer_command *command)
{
    return command->again && consumer->apply->applied.level >= FEATURE_KEPT_DEAD_LETTERS &&
           consumer->record.waiting + command->seqs.size / sizeof(uint64_t) > QO_CONSUMER_AGAIN_MAX;
}

static void
handle_failed_events(struct consumer *consumer, const struct consumer_command *command,
                     struct consumer_result *result)
{
    bool retry = command->action == CONSUMER_RETRY;
    struct cursor seqs = cursor_of(command->seqs);
    if (command->again) {
        deliver_events_again(consumer, command->seqs, result);
        return;
    }
    while (seqs.at != seqs.end) {
        handle_failed_event(consumer, cursor_le64(&seqs), retry, result);
    }
    struct consumer_key prefix = consumer_key_of(CONSUMER_FAILED, consumer->record.number);
    for (const struct consumer_listed *row =
             command->all ? consumer_rows_list(consumer->apply, &prefix) : NULL;
         row != NULL; row = row->next) {
        QO_ASSERT(row->key.size == 8);
        handle_failed_event(consumer, get_be64(row->key.data), retry, result);
    }
}

void
consumers_stop_all(struct apply *apply, const char *reason)
{
    struct consumer_key prefix = consumer_key_kind(CONSUMER_MAIN);
    for (const struct consumer_listed *row = consumer_rows_list(apply, &prefix); row != NULL;
         row = row->next) {
        struct consumer consumer;
        bool found = consumer_load(apply, row->key, &consumer);
        QO_ASSERT(found);
        /* A stopped consumer keeps its reason, so that the operator does not start it with the
         * others. */
        bool keeps = consumer.record.stopped.data != NULL &&
                     apply->applied.level >= FEATURE_KEPT_STOP_REASON;
        consumer_stop(&consumer, keeps ? consumer.record.stopped : bytes_text(reason));
        consumer_save(&consumer);
    }
}

/* -- Commands ------------------------------------------------------------------------------ */

static bool
is_of_worker(enum consumer_action action)
{
    return action == CONSUMER_LEASE || action == CONSUMER_EXPIRE || action == CONSUMER_RENEW ||
           action == CONSUMER_DONE;
}

static void
execute_action(struct consumer *consumer, uint32_t number, const struct prepared_command *prepared,
               const struct consumer_command *command, struct command_result *result,
               struct consumer_result *done)
{
    const char *needs = is_of_worker(command->action) ? consumer_denies_caller(consumer) : NULL;
    if (needs != NULL) {
        (void)consumer_refuse(consumer->apply, QO_FORBIDDEN, needs, result);
        return;
    }
    switch (command->action) {
    case CONSUMER_REMOVE:
        remove_consumer(consumer);
        return;
    case CONSUMER_STOP:
        consumer_stop(consumer, command->reason);
        break;
    case CONSUMER_START:
        start_consumer(consumer, result);
        break;
    case CONSUMER_RESET:
        reset_consumer(consumer, command->from_seq, result, done);
        break;
    case CONSUMER_RETRY:
    case CONSUMER_SKIP:
        if (exceeds_again_limit(consumer, command)) {
            struct outcome *outcome =
                consumer_refuse(consumer->apply, QO_BAD_REQUEST, NULL, result);
            outcome->field = "seqs";
            outcome->limit = QO_CONSUMER_AGAIN_MAX;
            return;
        }
        handle_failed_events(consumer, command, done);
        break;
    case CONSUMER_LEASE:
        consumer_lease(consumer, command, done);
        break;
    case CONSUMER_EXPIRE:
        consumer_expire(consumer, command, done);
        break;
    case CONSUMER_RENEW:
        consumer_renew(consumer, command, result, done);
        break;
    case CONSUMER_DONE:
        consumer_done(consumer, number, prepared, command, result, done);
        break;
    case CONSUMER_PUT:
        QO_ASSERT(false);
    }
    consumer_save(consumer);
}

void
consumer_execute(struct apply *apply, uint32_t number, const struct prepared_command *prepared,
                 struct command_result *result)
{
    struct consumer_command command;
    struct consumer consumer;
    bool decoded = consumer_command_decode(prepared->command.consumer, &command);
    QO_ASSERT(decoded); /* entry_next() has checked it. */
    struct consumer_result *done = arena_zalloc(apply->results, sizeof *done);
    struct changes changes;
    /* Discards the tentative order records that the previous command has left in the overlays
     * (state.h). Otherwise order_load() would return them, even if that command was refused. */
    changes_begin(apply, &changes);
    apply->consumer_digest = 0;
    result->consumer = done;
    if (command.action == CONSUMER_PUT) {
        put_consumer(apply, &command, prepared->command.refuses_hazard, result, done);
    } else if (!consumer_load(apply, command.name, &consumer)) {
        (void)consumer_refuse(apply, QO_NOT_FOUND, "consumer", result);
    } else {
        execute_action(&consumer, number, prepared, &command, result, done);
    }
    if (result->failed && command.action != CONSUMER_DONE) {
        trail_refusal(apply, number, 0, result->outcomes);
    } else {
        trail_add(apply, number, 0, TRAIL_CONSUMER, apply->consumer_digest);
    }
}
