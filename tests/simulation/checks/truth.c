/* Checks each member against the state of the whole cluster and against the model (model.h).
 * truth.h lists the checks. Thread: the simulator has only one. */
#include "checks/truth.h"

#include <stdio.h>
#include <string.h>

#include "commands.h"
#include "common/assert.h"
#include "common/limits.h"
#include "faults/cuts.h"
#include "faults/jumps.h"
#include "faults/wrong.h"
#include "machine/machine.h"
#include "member.h"
#include "state.h"
#include "store/movement.h"
#include "story.h"
#include "wire/response.h"

enum { TERMS_MAX = 1 << 14 };

struct known {
    uint64_t term;
    uint32_t crc;
    struct model_entry expected;
    bool executed, charged;
    uint64_t cost;
    /* Hashes of the state and of its shards after this entry, from the first member that executed
     * it. */
    struct digest digest, shards;
};

static struct known *log_known; /* The committed entries, by log index. */
static uint64_t head, capacity;
static unsigned leaders[TERMS_MAX]; /* The leader of each term, or 0. */
/* Each answer to a client is based on the log up to some entry. This array has the highest index of
 * such an entry, by the term of the entry. */
static uint64_t answered_in_term[TERMS_MAX];
static uint64_t answered;

#define U(value) ((unsigned long long)(value))

static void check_command(unsigned id, uint64_t index, uint32_t number,
                          const struct command_result *result, const struct model_result *expected);
static struct truth_model run_model = {model_execute, check_command};

void
truth_set_model(const struct truth_model *model)
{
    run_model = *model;
}

uint64_t
truth_head(void)
{
    return head;
}

uint64_t
truth_common(unsigned id)
{
    uint64_t last = member_log_last(id), first = member_log_first(id);
    uint64_t index = last < head ? last : head;
    while (index >= first && member_log_term(id, index) != log_known[index].term) {
        index--;
    }
    return index;
}

uint64_t
truth_floor(void)
{
    return answered;
}

/* -- Contents of entries ----------------------------------------------------------------------- */

/* Clients repeat requests. Each copy of a request that reaches a member gets its own number. */
enum copy_fate { COPY_OPEN, COPY_REFUSED, COPY_COMMITTED };
static uint8_t *copies; /* enum copy_fate, by the number of the copy. */
static uint32_t copies_capacity;

/* For each order, the last committed command that was proposed for its timeout. */
static struct {
    uint64_t term, index;
    int64_t deadline;
} timers[MODEL_ORDERS];

static void
settle_copy(unsigned id, uint32_t copy, enum copy_fate fate)
{
    if (copy >= copies_capacity) {
        uint32_t capacity_now = copy < 4096 ? 8192 : 2 * copy;
        copies = mem_realloc(copies, capacity_now);
        memset(copies + copies_capacity, COPY_OPEN, capacity_now - copies_capacity);
        copies_capacity = capacity_now;
    }
    EXPECT(copies[copy] == COPY_OPEN, "member %u: copy %u of a request was %s, but it was %s", id,
           copy, fate == COPY_REFUSED ? "refused" : "committed",
           copies[copy] == COPY_REFUSED ? "refused before" : "committed before");
    copies[copy] = (uint8_t)fate;
}

void
truth_refused(unsigned id, uint32_t copy)
{
    settle_copy(id, copy, COPY_REFUSED);
}

/* Checks that a leader has proposed the command of a timeout only once in its term. A leader may
 * propose the command again if the first entry was lost. That causes no false alarm, because this
 * function sees only committed entries, and a lost entry is never committed. */
static void
check_timer(unsigned id, uint64_t index, uint64_t term, const struct command *command)
{
    uint32_t order = model_number_of(command->timer_id);
    EXPECT(timers[order].term != term || timers[order].deadline != command->timer_deadline,
           "member %u: entry %llu has the timer of order %u, which the leader of term %llu "
           "proposed already in %llu",
           id, U(index), order, U(term), U(timers[order].index));
    timers[order].term = term;
    timers[order].deadline = command->timer_deadline;
    timers[order].index = index;
}

/* Returns the latest time that the clocks of a majority of these voters have reached. */
static int64_t
majority_time_of(const struct raft_configuration *configuration)
{
    int64_t latest[MEMBERS_MAX];
    unsigned voters = 0;
    for (unsigned i = 0; i < configuration->n; i++) {
        if (configuration->servers[i].role == RAFT_VOTER) {
            int64_t time_us = member_reached_us((unsigned)configuration->servers[i].id);
            unsigned at = voters++;
            for (; at > 0 && latest[at - 1] < time_us; at--) {
                latest[at] = latest[at - 1];
            }
            latest[at] = time_us;
        }
    }
    return voters == 0 ? 0 : latest[voters / 2];
}

/* Returns the latest time that the clocks of a majority have reached. During a change of members,
 * each member may lead with its own configuration, so this function computes that time for each
 * member's configuration, and returns the latest. */
static int64_t
majority_time_us(void)
{
    int64_t latest_us = 0;
    for (unsigned id = 1; id <= members_count(); id++) {
        if (member_up(id) && member_consensus(id) != NULL) {
            int64_t time_us = majority_time_of(&member_consensus(id)->raft.configuration);
            latest_us = time_us > latest_us ? time_us : latest_us;
        }
    }
    return latest_us;
}

/* `high_us` is the time that a majority of clocks had reached at the simulated time `at_us`.
 * `high_us` never decreases: if clocks are set back, it keeps advancing from the time that they had
 * reached. */
static int64_t high_us, at_us;

void
truth_look_at_clocks(void)
{
    int64_t now_us = majority_time_us(), gone_on_us = high_us + events_now_us() - at_us;
    high_us = now_us > gone_on_us ? now_us : gone_on_us;
    at_us = events_now_us();
}

/* Checks that the time of an entry is not too far ahead of the clocks of a majority. The tolerance
 * is the possible error in the leader's estimate of the other members' clocks (clocks.h). */
static void
check_time(unsigned id, uint64_t index, int64_t time_us)
{
    const int64_t wrong_us = QO_CLOCK_TRIP_MS_MAX * INT64_C(1000) / 2 + 10000;
    truth_look_at_clocks();
    EXPECT(time_us <= high_us + wrong_us, "member %u: entry %llu is %lld us ahead of a majority",
           id, U(index), (long long)(time_us - high_us));
}

static void
check_commands(unsigned id, uint64_t index, struct bytes entry, uint32_t count)
{
    static struct arena arena;
    struct entry_header header;
    struct cursor cursor;
    if (entry.data == NULL || !entry_open(entry, &header, &cursor)) {
        /* This is an internal entry of Raft, or an invalid entry, which the model reports. */
        return;
    }
    check_time(id, index, header.time);
    jumps_check_entry(index, &header);
    for (uint32_t i = 0; i < count; i++) {
        struct command command;
        arena_reset(&arena);
        if (!entry_next(&cursor, &arena, &command)) {
            return;
        }
        if (command.kind == COMMAND_TIMER) {
            check_timer(id, index, header.term, &command);
        } else if (commands_copy(&command) != 0) {
            settle_copy(id, commands_copy(&command), COPY_COMMITTED);
        }
    }
}

/* -- One log, one leader ----------------------------------------------------------------------- */

void
truth_committed(unsigned id, uint64_t index, uint64_t term, struct bytes entry)
{
    uint32_t crc = hash_crc32c(entry);
    if (index <= head) {
        const struct known *known = &log_known[index];
        EXPECT(known->term == term && known->crc == crc,
               "member %u has committed a different entry at %llu: term %llu, not %llu", id,
               U(index), U(term), U(known->term));
        return;
    }
    EXPECT(index == head + 1, "member %u: committed %llu after %llu", id, U(index), U(head));
    if (index >= capacity) {
        capacity = capacity == 0 ? 4096 : 2 * capacity;
        log_known = mem_realloc(log_known, capacity * sizeof *log_known);
    }
    head = index;
    uint32_t count = cuts_count_executed(entry);
    check_commands(id, index, entry, count);
    log_known[index] = (struct known){.term = term, .crc = crc};
    log_known[index].expected = run_model.execute(index, entry, count);
    story_add(id, "knows that %llu of term %llu is committed%s", U(index), U(term),
              entry.data == NULL ? " (the log's own)" : "");
}

void
truth_leads(unsigned id, uint64_t term)
{
    QO_ASSERT(term < TERMS_MAX);
    if (leaders[term] == 0) {
        leaders[term] = id;
        story->counts.terms++;
        story_add(id, "leads term %llu", U(term));
    }
    EXPECT(leaders[term] == id, "members %u and %u both lead term %llu", leaders[term], id,
           U(term));
}

unsigned
truth_leader(uint64_t term)
{
    QO_ASSERT(term < TERMS_MAX);
    return leaders[term];
}

void
truth_ready(unsigned id, uint64_t term, uint64_t index)
{
    QO_ASSERT(term < TERMS_MAX);
    for (uint64_t before = 0; before <= term; before++) {
        EXPECT(answered_in_term[before] <= index,
               "member %u is ready to lead term %llu with entries up to %llu, but %llu of term "
               "%llu was acknowledged",
               id, U(term), U(index), U(answered_in_term[before]), U(before));
    }
    /* Remembers the time that the clocks of the present voters have reached. The time of this
     * leader's entries never falls below it, even if later voters have slower clocks. */
    truth_look_at_clocks();
    story_add(id, "is ready in term %llu", U(term));
}

/* -- One state --------------------------------------------------------------------------------- */

static const char *
state_text(const struct definition *definition, uint16_t state)
{
    static char text[QO_NAME_MAX + 1];
    struct bytes name = machine_state_name(definition->machine, state);
    (void)snprintf(text, sizeof text, "%.*s", BYTES_FORMAT(name));
    return text;
}

static bool
same_state(const struct definition *definition, uint16_t state, enum model_state expected)
{
    return expected == STATE_NONE ? state == RECORD_NONE
                                  : state != RECORD_NONE && strcmp(state_text(definition, state),
                                                                   model_state_name(expected)) == 0;
}

static bool
same_event(const struct definition *definition, uint16_t event, enum model_event_kind expected)
{
    return expected == EVENT_CREATE ? event == RECORD_NONE
           : expected == EVENT_FORGET
               ? event == RECORD_FORGET
               : event != RECORD_NONE && bytes_equal(machine_event_name(definition->machine, event),
                                                     bytes_text(model_event_name(expected)));
}

static bool
same_receipt(const struct receipt *receipt, const struct model_outcome *expected)
{
    return receipt->seq == expected->seq && receipt->version == expected->version &&
           receipt->at == expected->at && receipt->replayed == expected->replayed &&
           receipt->epoch == model_epoch() &&
           same_event(receipt->definition, receipt->event, expected->event) &&
           same_state(receipt->definition, receipt->from, expected->from) &&
           same_state(receipt->definition, receipt->to, expected->to);
}

static bool
same_outcome(enum command_kind kind, const struct outcome *outcome,
             const struct model_outcome *expected)
{
    if (outcome->error != expected->error) {
        return false;
    }
    if (kind == COMMAND_KEEP) {
        return true; /* The result has nothing to compare. The digests show the command's effect. */
    }
    if (expected->error == QO_OK) {
        return kind == COMMAND_FORGET ? outcome->forget == (uint8_t)expected->forget
               : kind == COMMAND_DEFINITION || kind == COMMAND_LEVEL || kind == COMMAND_ACCESS
                   ? outcome->changed == expected->changed
                   : same_receipt(&outcome->receipt, expected);
    }
    if (expected->error == QO_NOT_UNIQUE) {
        return model_number_of(outcome->held_by) == expected->holder;
    }
    if (expected->error == QO_REQUEST_ID_REUSED) {
        return outcome->seq == expected->seq;
    }
    if (expected->error == QO_NOT_FOUND || expected->error == QO_UNAUTHORIZED ||
        expected->error == QO_INSUFFICIENT) {
        return true;
    }
    /* The errors already_exists, version_conflict and invalid_transition include the state of the
     * order. */
    return bytes_equal(outcome->state, bytes_text(model_state_name(expected->to))) &&
           (expected->error == QO_INVALID_TRANSITION || outcome->version == expected->version);
}

static void
check_command(unsigned id, uint64_t index, uint32_t number, const struct command_result *result,
              const struct model_result *expected)
{
    if (expected->kind == COMMAND_CONSUMER || expected->kind == COMMAND_PAUSE) {
        return;
    }
    bool same = result->kind == expected->kind && result->failed == expected->failed &&
                result->outcomes_count == expected->count &&
                QO_IMPLIES(result->failed, result->index == expected->index);
    EXPECT(
        same,
        "member %u: command %u (r-%u) of entry %llu: %u outcomes, failed %d (%s), not %u, %d (%s)",
        id, number, expected->request, U(index), result->outcomes_count, result->failed,
        result->outcomes_count > 0 ? error_code(result->outcomes[0].error) : "none",
        expected->count, expected->failed, error_code(expected->outcomes[0].error));
    for (uint32_t i = 0; i < expected->count; i++) {
        const struct outcome *outcome = &result->outcomes[i];
        const struct model_outcome *model = &expected->outcomes[i];
        EXPECT(same_outcome(expected->kind, outcome, model),
               "member %u: command %u (r-%u) of entry %llu has the result %s seq %llu version "
               "%llu, expected %s seq %llu version %llu%s",
               id, number, expected->request, U(index), error_code(outcome->error),
               U(outcome->receipt.seq), U(outcome->receipt.version), error_code(model->error),
               U(model->seq), U(model->version), model->replayed ? " replayed" : "");
        story->counts.replayed += model->replayed;
        story->counts.fired += expected->kind == COMMAND_TIMER;
    }
}

static struct digest
shards_digest(const struct applied_point *applied)
{
    static const struct digest zero;
    return hash_digest(zero,
                       bytes_make(applied->shards, QO_SHARDS_DEFAULT * sizeof applied->shards[0]));
}

/* Checks that the state after `applied->index` is the same as on the first member that reached this
 * index. */
static void
check_point(unsigned id, const struct applied_point *applied)
{
    EXPECT(applied->index <= head, "member %u has executed %llu, which is not committed", id,
           U(applied->index));
    struct known *known = &log_known[applied->index];
    struct digest shards = shards_digest(applied);
    if (known->expected.seq == TRUTH_ANY_SEQ) {
        known->expected.seq = applied->seq;
    }
    EXPECT(applied->seq == known->expected.seq,
           "member %u: last event %llu after entry %llu, not "
           "%llu",
           id, U(applied->seq), U(applied->index), U(known->expected.seq));
    EXPECT(applied->term == known->term, "member %u: entry %llu executed with term %llu, not %llu",
           id, U(applied->index), U(applied->term), U(known->term));
    if (!known->executed) {
        known->executed = true;
        known->digest = applied->digest;
        known->shards = shards;
    }
    EXPECT(memcmp(&known->digest, &applied->digest, sizeof known->digest) == 0 &&
               memcmp(&known->shards, &shards, sizeof shards) == 0,
           "member %u: digest differs after entry %llu", id, U(applied->index));
}

void
truth_executed(unsigned id, const struct apply_results *results,
               const struct applied_point *applied)
{
    if (id == wrong_member()) {
        return;
    }
    check_point(id, applied);
    if (results == NULL) {
        return;
    }
    const struct model_entry *expected = &log_known[results->index].expected;
    EXPECT(results->index == applied->index, "member %u: results of %llu after executing %llu", id,
           U(results->index), U(applied->index));
    EXPECT(results->commands_count == expected->header.count,
           "member %u: %u results of %u commands in entry %llu", id, results->commands_count,
           expected->header.count, U(results->index));
    EXPECT(applied->time == expected->time, "member %u: time after entry %llu", id,
           U(results->index));
    for (uint32_t i = 0; i < results->commands_count; i++) {
        run_model.check(id, results->index, i, &results->commands[i], &expected->results[i]);
    }
}

void
truth_charged(unsigned id, uint64_t index, uint64_t cost)
{
    struct known *known = &log_known[index];
    EXPECT(!known->charged || known->cost == cost, "member %u: entry %llu costs %llu, not %llu", id,
           U(index), U(cost), U(known->cost));
    known->charged = true;
    known->cost = cost;
}

void
truth_started(unsigned id, const struct applied_point *applied)
{
    if (applied->index > 0) {
        check_point(id, applied);
    }
}

/* -- Answers ----------------------------------------------------------------------------------- */

static void
note_answer(const struct truth_answer *answer)
{
    uint64_t term = log_known[answer->index].term;
    EXPECT(
        answer->index > answer->floor || answer->command == UINT32_MAX,
        "member %u answers r-%u from entry %llu, but %llu was answered before the request was sent",
        answer->member, answer->request, U(answer->index), U(answer->floor));
    answered = answer->index > answered ? answer->index : answered;
    if (answered_in_term[term] < answer->index) {
        answered_in_term[term] = answer->index;
    }
}

void
truth_answered(const struct truth_answer *answer)
{
    const struct model_result *expected =
        &log_known[answer->index].expected.results[answer->command];
    EXPECT(expected->request == answer->request, "member %u answers r-%u with the result of r-%u",
           answer->member, answer->request, expected->request);
    note_answer(answer);
    for (uint32_t i = 0; i < expected->count; i++) {
        story->counts.acknowledged += expected->outcomes[i].error == QO_OK;
        story->counts.refused += expected->outcomes[i].error != QO_OK;
    }
}

void
truth_read(const struct truth_answer *answer, const struct truth_read *read)
{
    const struct model_version *expected = model_order_at(read->order, answer->index);
    EXPECT(answer->index >= answer->floor,
           "stale read: member %u returns order %u as of entry %llu, but %llu was answered before "
           "the request was sent",
           answer->member, read->order, U(answer->index), U(answer->floor));
    bool same = expected == NULL
                    ? !read->found
                    : read->found && read->version == expected->version &&
                          read->seq == expected->seq && read->note == expected->note &&
                          bytes_equal(read->state, bytes_text(model_state_name(expected->state)));
    EXPECT(same || answer->member == wrong_member(),
           "member %u: order %u as of entry %llu is version %llu seq %llu note %u %.*s",
           answer->member, read->order, U(answer->index), U(read->version), U(read->seq),
           read->note, BYTES_FORMAT(read->state));
    story->counts.reads++;
    note_answer(answer);
}

/* -- The feed ---------------------------------------------------------------------------------- */

/* Reports whether the event has the model's levels, and the link to their previous change. */
static bool
same_levels(const struct event_record *event)
{
    const struct model_event *previous = model_event_at(event->seq - 1);
    const struct model_levels before =
                                  previous == NULL ? (struct model_levels){0} : previous->levels,
                              after = model_event_at(event->seq)->levels;
    struct movements movements = movements_begin(event->movements, event->seq);
    const struct movement *found = &movements.current;
    if (!movements_next(&movements)) {
        return after.seq != event->seq;
    }
    return after.seq == event->seq && found->capacity == after.capacity &&
           found->held == after.held &&
           found->capacity_change == after.capacity - before.capacity &&
           found->held_change == after.held - before.held && found->before.seq == before.seq &&
           found->before.put_change == 0;
}

void
truth_fed(unsigned id, uint64_t seq, const struct event_record *event,
          const struct definition *definition)
{
    const struct model_event *expected = model_event_at(seq);
    EXPECT(expected != NULL, "member %u sends event %llu, which is not committed", id, U(seq));
    bool same = event->seq == seq && model_number_of(event->id) == expected->order &&
                event->version == expected->version && event->at == expected->at &&
                (event->request_id.size == 0 ? 0 : model_number_of(event->request_id)) ==
                    expected->request &&
                same_event(definition, event->event, expected->event) &&
                same_state(definition, event->from, expected->from) &&
                same_state(definition, event->to, expected->to) && same_levels(event);
    EXPECT(same, "member %u sends a different event than %llu: order %.*s version %llu", id, U(seq),
           BYTES_FORMAT(event->id), U(event->version));
    story->counts.fed++;
}

uint64_t
truth_received(unsigned id, struct wire_reader *reader)
{
    struct wire_event event;
    bool read = wire_read_event(reader, &event);
    EXPECT(read, "member %u sends an invalid event", id);
    const struct model_event *expected = model_event_at(event.seq);
    EXPECT(expected != NULL, "member %u sends event %llu, which is not committed", id,
           U(event.seq));
    bool same = model_number_of(event.id) == expected->order &&
                event.version == expected->version && event.at == expected->at &&
                event.epoch == model_epoch() &&
                model_number_of(event.request_id) == expected->request &&
                bytes_equal(event.event, bytes_text(model_event_name(expected->event))) &&
                bytes_equal(event.to, bytes_text(model_state_name(expected->to))) &&
                (expected->from == STATE_NONE
                     ? event.from.size == 0
                     : bytes_equal(event.from, bytes_text(model_state_name(expected->from))));
    EXPECT(same, "member %u sends a different event than %llu: order %.*s version %llu", id,
           U(event.seq), BYTES_FORMAT(event.id), U(event.version));
    return event.seq;
}
