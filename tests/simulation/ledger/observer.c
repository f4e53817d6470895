/* See observer.h. Thread: the simulator has only one. */
#include "ledger/observer.h"

#include "apply/hazards.h"
#include "common/assert.h"
#include "ledger/books.h"
#include "story.h"

enum { REQUESTS_MAX = 1 << 14 };

/* A committed command that no member has executed yet. */
struct committed {
    struct committed *next;
    struct command command;
    const struct model_result *identity; /* truth.c passes it back with each result. */
    int64_t time;
};

static struct committed *oldest, **queue_end = &oldest;
static uint32_t first_seqs[REQUESTS_MAX]; /* By request number; 0 until it is accepted. */
static uint32_t definitions;
static uint8_t level;

static enum qo_error
error_of(const struct command_result *result)
{
    return result->failed ? result->outcomes[0].error : QO_OK;
}

/* Returns the seq of the first event, or 0 after a refusal. */
static uint32_t
compare_operations(const struct command *command, const struct command_result *result)
{
    uint32_t seq = books_seq() + 1;
    enum qo_error expected = books_execute(command);
    EXPECT(error_of(result) == expected, "a command for %.*s has the result %s, not %s",
           BYTES_FORMAT(command->operations->id), error_code(error_of(result)),
           error_code(expected));
    EXPECT(result->failed || result->outcomes[0].receipt.seq == seq,
           "a receipt has the seq %llu, not %u",
           (unsigned long long)result->outcomes[0].receipt.seq, seq);
    return result->failed ? 0 : seq;
}

/* A plain rename has no hazard, and an accepted hazard stops no migration. */
static bool
is_stopped_by_hazard(const struct operation *operation, const struct command_result *result)
{
    return operation->kind == OPERATION_MIGRATE && operation->machine_version > BOOKING_RENAMED &&
           (operation->accepted & 1U << HAZARD_TIMEOUT) == 0 && result->failed &&
           result->outcomes[0].hazards != NULL;
}

/* Call it before the model executes the operation. */
static void
count_operation(const struct operation *operation, enum qo_error error)
{
    const struct books_order *order = books_order(model_number_of(operation->id));
    bool is_half_paid = !order->owes_deposit && order->owes_balance;
    uint64_t *counts = story->counts.ledger;
    if (operation->kind == OPERATION_AMEND) {
        bool stays = operation->state.data == NULL;
        counts[LEDGER_AMENDED_HALF_PAID] += error == QO_OK && stays && is_half_paid;
        counts[LEDGER_REOPENED] += error == QO_OK && !stays && !order->is_open;
        counts[LEDGER_AMENDMENT_OUTDATED] += error == QO_VERSION_CONFLICT;
        counts[LEDGER_AMENDMENT_NOT_UNIQUE] += error == QO_NOT_UNIQUE;
    } else if (operation->kind == OPERATION_MIGRATE &&
               order->machine_version < operation->machine_version) {
        counts[LEDGER_MIGRATED_HALF_PAID] += error == QO_OK && is_half_paid;
        counts[LEDGER_DEPOSIT_MOVED] += error == QO_OK && order->owes_deposit &&
                                        operation->machine_version == BOOKING_LATER_DEPOSIT;
        counts[LEDGER_AMBIGUOUS] +=
            is_half_paid && operation->machine_version == BOOKING_NO_DEPOSIT;
    }
}

static void
observe_group(const struct command *command, const struct command_result *result)
{
    uint32_t request = model_number_of(command->request_id);
    QO_PRE(request < REQUESTS_MAX);
    if (first_seqs[request] != 0) {
        const struct receipt *receipt = &result->outcomes[0].receipt;
        EXPECT(!result->failed && receipt->replayed && receipt->seq == first_seqs[request],
               "the retry of r-%u does not get its first receipt", request);
        story->counts.ledger[LEDGER_REPLAYED]++;
        return;
    }
    if (command->operations_count == 1) {
        count_operation(command->operations, error_of(result));
    }
    if (!is_stopped_by_hazard(command->operations, result)) {
        first_seqs[request] = compare_operations(command, result);
    }
}

static void
observe_acknowledgement(const struct command *command, const struct command_result *result)
{
    uint64_t *counts = story->counts.ledger;
    if (error_of(result) == QO_NOT_FOUND) {
        counts[LEDGER_ACK_TOO_LATE]++;
    } else if (!result->failed && result->outcomes[0].receipt.replayed) {
        counts[LEDGER_ACK_REPLAYED]++;
    } else if (compare_operations(command, result) == 0) {
        counts[LEDGER_ACK_REFUSED]++;
    } else {
        for (uint32_t i = 0; i < command->operations_count; i++) {
            books_mark_booked(
                (uint32_t)machines_attribute(command->operations[i].attributes, "source"));
        }
        counts[LEDGER_BOOKED] += command->operations_count;
    }
}

static void
observe_command(const struct command *command, const struct command_result *result)
{
    if (command->kind == COMMAND_GROUP) {
        observe_group(command, result);
    } else if (command->kind == COMMAND_CONSUMER && command->operations_count > 0) {
        observe_acknowledgement(command, result);
    } else if (command->kind == COMMAND_TIMER && result->outcomes_count > 0) {
        books_fire(model_number_of(command->timer_id));
        story->counts.fired++;
    } else if (command->kind == COMMAND_DEFINITION) {
        EXPECT(!result->failed, "a definition is refused: %s", error_code(error_of(result)));
        definitions += result->outcomes[0].changed;
    } else if (command->kind == COMMAND_LEVEL) {
        level = result->outcomes[0].level;
    }
}

static void
observe_result(unsigned id, uint64_t index, uint32_t number, const struct command_result *result,
               const struct model_result *expected)
{
    if (oldest == NULL || oldest->identity != expected) {
        return;
    }
    uint32_t seq = books_seq();
    books_set_time(oldest->time);
    observe_command(&oldest->command, result);
    while (seq < books_seq()) {
        const struct books_event *event = books_event_at(++seq);
        story_add(id, "command %u of entry %llu: event %u, %s %s@%u, total %lld", number,
                  (unsigned long long)index, seq, event->name,
                  machines_order_id(event->order.number), event->order.machine_version,
                  (long long)event->order.total);
    }
    oldest = oldest->next;
    queue_end = oldest == NULL ? &oldest : queue_end;
}

static struct model_entry
queue_entry(uint64_t index, struct bytes entry, uint32_t count)
{
    static struct arena arena;
    static int64_t time;
    struct model_entry expected = {.seq = TRUTH_ANY_SEQ, .time = time};
    struct cursor commands;
    if (entry.data == NULL) {
        return expected;
    }
    bool opened = entry_open(arena_copy(&arena, entry), &expected.header, &commands);
    EXPECT(opened, "entry %llu does not decode", (unsigned long long)index);
    expected.header.count = count;
    expected.results = mem_zalloc((count + 1) * sizeof *expected.results);
    expected.time = time = expected.header.time > time ? expected.header.time : time;
    for (uint32_t i = 0; i < count; i++) {
        struct committed *committed = arena_alloc(&arena, sizeof *committed);
        *committed = (struct committed){.identity = &expected.results[i], .time = time};
        bool read = entry_next(&commands, &arena, &committed->command);
        QO_ASSERT(read);
        expected.results[i].request = model_number_of(committed->command.request_id);
        *queue_end = committed;
        queue_end = &committed->next;
    }
    return expected;
}

const struct truth_model observer_model = {queue_entry, observe_result};

uint8_t
observer_level(void)
{
    return level;
}

uint32_t
observer_definitions(void)
{
    return definitions;
}
