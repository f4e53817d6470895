/* consumer.done: a worker reports which events of its lease it has processed. The request can also
 * contain operations on orders. This file executes them and advances the consumer's position in the
 * leased shard, atomically. store/consumer.h explains these terms. Thread: state. */
#include "common/assert.h"
#include "consumers/consumers.h"
#include "orders/orders.h"

/* Executes the operations as an atomic batch with the lease as its request id. If `repeats_only` is
 * set, nothing is executed. The function then fills `result` with the earlier results if the
 * request is a repeat, and returns false if it is not. */
static bool
execute_operations(struct consumer *consumer, uint32_t number,
                   const struct prepared_command *prepared, struct bytes lease, bool repeats_only,
                   struct command_result *result)
{
    struct prepared_command group = *prepared;
    struct command_result outcome = {.kind = result->kind, .consumer = result->consumer};
    group.command.kind = COMMAND_GROUP;
    group.command.atomic = true;
    group.command.request_id = lease;
    if (repeats_only && !group_repeat(consumer->apply, number, &group, &outcome)) {
        return false;
    }
    if (!repeats_only) {
        group_execute(consumer->apply, number, &group, &outcome);
    }
    *result = outcome;
    return true;
}

/* Answers a request whose lease has ended. If the request is a repeat of the one that ended the
 * lease, it gets the same answer again. Any other request fails with `not_found`. */
static void
answer_ended_lease(struct consumer *consumer, uint32_t number,
                   const struct prepared_command *prepared, const struct consumer_command *command,
                   const struct consumer_lease *lease, const struct consumer_shard *shard,
                   struct command_result *result, struct consumer_result *done)
{
    if (prepared->command.operations_count > 0) {
#if defined(QO_MUTANT_ENDED_LEASE_EXECUTES)
        (void)execute_operations(consumer, number, prepared, command->lease, false, result);
#endif
        done->replayed =
            execute_operations(consumer, number, prepared, command->lease, true, result);
    } else {
        done->replayed = shard->done && shard->leases == lease->number &&
                         shard->epoch == lease->epoch && lease->number > 0;
    }
    if (!done->replayed) {
        (void)consumer_refuse(consumer->apply, QO_NOT_FOUND, "lease", result);
    }
}

/* Sets failures[i] to the failure that the worker reports for event seqs[i], if there is one.
 * Returns false if the worker reports an event that is not in the lease. */
static bool
match_failures(struct apply *apply, struct bytes failed, const uint64_t *seqs, uint32_t count,
               const struct consumer_failure **failures)
{
    struct cursor cursor = cursor_of(failed);
    struct consumer_failure failure;
    while (consumer_failure_next(&cursor, &failure)) {
        uint32_t i = 0;
        while (i < count && seqs[i] != failure.seq) {
            i++;
        }
        if (i == count) {
            return false;
        }
        struct consumer_failure *copy = arena_alloc(&apply->scratch, sizeof *copy);
        *copy = failure;
        failures[i] = copy;
    }
    return true;
}

/* Reads the events of the lease and the worker's report. The first `command->count` events are
 * done, and the others are delivered again. If the worker reports failures for the events directly
 * after the counted ones, these events are counted too, because a worker that stops at a failed
 * event may have omitted it from `count`. Returns false if a failure is reported for any later
 * event, or for one outside the lease. */
static bool
read_report(struct consumer *consumer, const struct consumer_command *command,
            const struct consumer_shard *shard, uint8_t number, struct consumer_report *report)
{
    struct arena *scratch = &consumer->apply->scratch;
    uint32_t count = shard->events_count;
    uint64_t *seqs = arena_alloc(scratch, count * sizeof seqs[0]), seq = 0;
    struct cursor events = cursor_of(shard->events);
    for (uint32_t i = 0; i < count; i++) {
        seqs[i] = seq = consumer_seq_next(&events, seq);
    }
    *report = (struct consumer_report){
        .shard = number,
        .seqs = seqs,
        .count = count,
        .parked = shard->parked,
        .done = command->has_count && command->count < count ? command->count : count,
        .failures = arena_zalloc(scratch, count * sizeof report->failures[0]),
        .repeats = shard->repeats};
    if (!match_failures(consumer->apply, command->failed, seqs, count, report->failures)) {
        return false;
    }
    while (report->done < count && report->failures[report->done] != NULL) {
        report->done++;
    }
    for (uint32_t i = report->done; i < count; i++) {
        if (report->failures[i] != NULL) {
            return false;
        }
    }
    return true;
}

/* Delivers the events again that an operator has asked for during the lease. A failed or unfinished
 * event is delivered again anyway. */
static void
repeat_events(struct consumer *consumer, const struct consumer_report *report)
{
    const struct consumer_filters all = {0}; /* The events were selected for the lease. */
    for (uint32_t i = 0; i < report->done && report->repeats.size > 0; i++) {
        if (report->failures[i] == NULL && consumer_seqs_have(report->repeats, report->seqs[i])) {
            (void)consumer_deliver_again(consumer, &all, report->seqs[i]);
        }
    }
}

void
consumer_done(struct consumer *consumer, uint32_t number, const struct prepared_command *prepared,
              const struct consumer_command *command, struct command_result *result,
              struct consumer_result *done)
{
    struct consumer_lease lease;
    struct consumer_shard shard;
    struct consumer_report report;
    if (!consumer_lease_find(consumer, command->lease, &lease, &shard)) {
        answer_ended_lease(consumer, number, prepared, command, &lease, &shard, result, done);
        return;
    }
    if (!read_report(consumer, command, &shard, lease.shard, &report)) {
        consumer_refuse(consumer->apply, QO_BAD_REQUEST, NULL, result)->field = "failed";
        return;
    }
    if (prepared->command.operations_count > 0) {
        (void)execute_operations(consumer, number, prepared, command->lease, false, result);
        if (result->failed) {
            done->refused = true;
#if defined(QO_MUTANT_REFUSED_DONE_ADVANCES)
            shard.position = shard.next;
            consumer_shard_save(consumer, lease.shard, &shard);
#endif
            return; /* The lease continues. */
        }
    }
    consumer_settle(consumer, &report);
    uint32_t streamed = report.done > report.parked ? report.done : report.parked;
    /* The removal of old events (removal.c) may have moved the position past `shard.next` during
     * the lease. */
    uint64_t end = shard.next > shard.position ? shard.next : shard.position;
    shard.position = streamed < report.count ? report.seqs[streamed] : end;
    shard.suspects -= shard.suspects < report.done ? shard.suspects : report.done;
    consumer_shard_free(consumer, &shard, true);
    consumer_shard_save(consumer, lease.shard, &shard);
    repeat_events(consumer, &report);
    consumer_pause(consumer, command->pause_ms);
}
