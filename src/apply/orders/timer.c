/* Executes the command that the leader proposes when a timeout is due. The timeout fires only if it
 * is still due at that point. Thread: state. */
#include "orders/orders.h"
#include "state.h"

#include "common/assert.h"
#include "common/log.h"
#include "orders/timeouts.h"

/* Reports whether the order is still in the state that set this timeout, the timeout was not
 * restarted since, and the time of the log entry has reached the deadline. */
static bool
timer_due(const struct apply *apply, const struct command *command,
          const struct order_record *record)
{
    if (record->deadline == 0 || apply->applied.time < command->timer_deadline) {
        return false;
    }
#if defined(QO_MUTANT_TIMER_WITHOUT_VERSION)
    return true; /* Any timeout of this order. */
#else
    return record->deadline == command->timer_deadline &&
           record->entered_version == command->timer_entered_version;
#endif
}

enum timer_verdict { TIMER_FIRES, TIMER_NOT_DUE, TIMER_REFUSED };

/* Returns the time at which to try a refused timeout again: after half the time that the order has
 * been in its state, but at least a minute and at most an hour. The reason for the refusal may be
 * gone by then. */
static int64_t
retry_time(const struct apply *apply, const struct order_record *record)
{
    enum { MINUTE_US = 60 * 1000000 };
    int64_t now = apply->applied.time, wait = (now - record->entered_at) / 2;
    int64_t least = MINUTE_US, most = INT64_C(60) * MINUTE_US;
    return now + (wait < least ? least : wait > most ? most : wait);
}

static struct bytes
timeout_event(const struct definition *definition, const struct order_record *record)
{
    const struct machine *machine = definition->machine;
    return machine_event_name(machine,
                              machine_timeout(machine, record->state, record->next_timeout).event);
}

/* Postpones or removes a timeout whose event was refused. If the timeout stayed due, the leader
 * would propose it forever.
 *
 * If the machine has no rules (conditions, resources, effects and the like: see
 * machine_has_rules()), the event can only be refused because the order has lost an attribute that
 * the next state must have (`has` in the definition). This happens if a client has set the
 * attribute to nil. Such a timeout is removed. If the machine has rules, the timeout is tried again
 * later, and the state's other timeouts do not wait for it. */
static void
timer_refused(struct apply *apply, const struct command *command,
              const struct prepared_operation *prepared, const struct outcome *outcome)
{
    static struct log_limit limit;
    struct order_record *record = &apply->record;
    bool loaded = order_load(apply, command->timer_id, prepared, record);
    QO_ASSERT(loaded);
    const struct definition *definition = order_definition(apply, record);
    bool again = machine_has_rules(definition->machine);
    const struct operation operation = {.kind = OPERATION_TRANSITION,
                                        .id = command->timer_id,
                                        .event = timeout_event(definition, record),
                                        .actor = bytes_text("timer")};
    refusal_keep(apply, &operation, BYTES_NONE, outcome);
    log_limited(&limit, LOG_WARN, again ? "timeout_refused" : "timeout_without_effect",
                "id=%s code=%s attribute=%.*s", log_quote(command->timer_id).text,
                error_code(outcome->error), BYTES_FORMAT(outcome->attribute));
    int64_t deadline = again ? retry_time(apply, record) : 0;
    if (record->timeouts_count > 0) {
        record->timeouts[record->next_timeout].not_before = deadline;
        deadline = timeouts_choose_next(record, apply->applied.time);
    }
    order_move_deadline(apply, command->timer_id, prepared, record, deadline);
}

void
timer_prepare(const struct apply *apply, struct order_record *record, struct operation *operation,
              struct cause *cause)
{
    operation->event = timeout_event(order_definition(apply, record), record);
    *cause = (struct cause){.actor = bytes_text("timer"), .operations = 1, .timer = true};
    record->timeouts[record->next_timeout].due = 0;
}

/* Sends the event of the timeout, with the actor `timer`. */
static enum timer_verdict
timer_fire(struct apply *apply, const struct command *command,
           const struct prepared_operation *prepared, struct outcome *outcome)
{
    struct order_record *record = &apply->record;
    struct changes changes;
    changes_begin(apply, &changes);
    if (!order_load(apply, command->timer_id, prepared, record) ||
        !timer_due(apply, command, record)) {
        return TIMER_NOT_DUE;
    }
    struct operation operation = {.kind = OPERATION_TRANSITION, .id = command->timer_id};
    struct cause cause;
    /* If the event is refused, this copy of the record is dropped. */
    timer_prepare(apply, record, &operation, &cause);
    if (!transition_execute(apply, &changes, &operation, &cause, prepared, outcome)) {
        timer_refused(apply, command, prepared, outcome);
        return TIMER_REFUSED;
    }
    return TIMER_FIRES;
}

void
timer_execute(struct apply *apply, uint32_t number, const struct prepared_command *prepared,
              struct command_result *result)
{
    struct outcome *outcome = arena_zalloc(apply->results, sizeof *outcome);
    enum timer_verdict verdict =
        timer_fire(apply, &prepared->command, prepared->operations, outcome);
    if (verdict != TIMER_FIRES) {
        trail_add(apply, number, 0,
                  verdict == TIMER_REFUSED ? TRAIL_TIMER_REFUSED : TRAIL_TIMER_VOID, 0);
        apply->counters.timers_void++;
        return; /* No outcome, since no client waits for it. */
    }
    result->outcomes = outcome;
    result->outcomes_count = 1;
    trail_add(apply, number, 0, TRAIL_APPLIED, outcome->receipt.seq);
    apply->counters.timers_fired++;
}
