/* See timeouts.h. Thread: state. */
#include "orders/timeouts.h"
#include "orders/orders.h"

#include "apply/migration.h"
#include "common/assert.h"
#include "common/attributes.h"

static_assert(RECORD_TIMEOUTS_MAX == MACHINE_TIMEOUTS_MAX, "a record has room for all timeouts");

/* Returns the time at which the timeout may fire, or 0 if it never will. */
static int64_t
firing_time(const struct order_timeout *timeout)
{
    return timeout->due != 0 && timeout->not_before > timeout->due ? timeout->not_before
                                                                   : timeout->due;
}

int64_t
timeouts_choose_next(struct order_record *record, int64_t earliest)
{
    int64_t deadline = 0, first_due = 0;
    for (uint8_t i = 0; i < record->timeouts_count; i++) {
        int64_t time = firing_time(&record->timeouts[i]);
        deadline = time != 0 && (deadline == 0 || time < deadline) ? time : deadline;
    }
    record->next_timeout = 0;
    if (deadline == 0) {
        record->timeouts_count = 0;
        return 0;
    }
    deadline = deadline > earliest ? deadline : earliest;
    for (uint8_t i = 0; i < record->timeouts_count; i++) {
        const struct order_timeout *timeout = &record->timeouts[i];
        if (timeout->due != 0 && firing_time(timeout) <= deadline &&
            (first_due == 0 || timeout->due < first_due)) {
            first_due = timeout->due;
            record->next_timeout = i;
        }
    }
    return deadline;
}

/* Reports whether a timeout of the record may fire at `time`. */
static bool
timeouts_have_expired(const struct order_record *record, int64_t time)
{
    for (uint8_t i = 0; i < record->timeouts_count; i++) {
        if (record->timeouts[i].due != 0 && firing_time(&record->timeouts[i]) <= time) {
            return true;
        }
    }
    return false;
}

/* Reports whether a step that stays in the state sets a timeout with `at` again. It does if the
 * attribute `name` changes while the timeout is pending. After the timeout has fired, only a later
 * time counts. */
static bool
is_set_again(struct bytes name, struct bytes before, struct bytes after, bool pending)
{
    struct attribute old, new;
    bool had = attributes_find(before, name, &old), has = attributes_find(after, name, &new);
    if (!had || !has) {
        return had != has;
    }
    return pending ? !bytes_equal(old.value, new.value)
                   : value_integer(new.value) > value_integer(old.value);
}

void
timeouts_update(const struct apply *apply, struct order_record *record,
                const struct machine_step *step, const struct cause *cause,
                const struct change *change)
{
    const struct machine *machine = change->definition->machine;
    const int64_t now = apply->applied.time;
    bool moved = change->left != change->definition, fresh = change->entered || moved;
    uint8_t count = (uint8_t)machine_timeouts_count(machine, step->to);
    if (fresh || record->timeouts_count == 0) {
        memset(record->timeouts, 0, sizeof record->timeouts);
    }
    record->timeouts_count = count;
    for (uint8_t i = 0; i < count; i++) {
        const struct machine_timeout declared = machine_timeout(machine, step->to, i);
        bool at = declared.after_us == 0;
        if (!fresh && !(at ? is_set_again(declared.attribute, record->attributes, step->held,
                                          record->timeouts[i].due != 0)
                           : step->restart)) {
            continue;
        }
        int64_t due =
            machine_timeout_due(machine, step->to, i, step->held, fresh ? record->entered_at : now);
        /* The system from which an order is imported has handled its expired timeouts. A move to
         * another version must not repeat reminders. */
        bool has_fired =
            due <= now && (cause->event == RECORD_IMPORT ||
                           (moved && machine_may_stay(machine, step->to, declared.event)));
        record->timeouts[i] =
            (struct order_timeout){.due = has_fired ? 0 : due,
                                   .not_before = at && cause->timer ? now + TIMEOUTS_PAUSE_US : 0};
    }
    /* If the order is overdue, the leader may have proposed its timer. A new deadline would void
     * that command, so a stream of events could delay the timeout forever. */
    int64_t overdue = record->deadline;
    bool keeps = !fresh && !cause->timer && overdue != 0 && overdue < now &&
                 timeouts_have_expired(record, overdue);
    record->deadline = timeouts_choose_next(record, keeps ? overdue : now);
}

void
timeouts_migrate(const struct apply *apply, struct order_record *record,
                 const struct migration *migration, struct change *change)
{
    const struct machine *machine = change->definition->machine, *left = change->left->machine;
    const int64_t now = apply->applied.time, old = record->deadline;
    const uint16_t state = migration->step.to;
    change->left_given_at = old == 0 ? 0 : order_deadline_given_at(left, record);
    record->timeouts_count = (uint8_t)machine_timeouts_count(machine, state);
    memcpy(record->timeouts, migration->timeouts, sizeof record->timeouts);
#if defined(QO_MUTANT_MIGRATION_REPEATS_TIMEOUT)
    for (uint8_t i = 0; i < record->timeouts_count; i++) {
        record->timeouts[i].due =
            machine_timeout_due(machine, state, i, migration->step.held, record->entered_at);
    }
#endif

    /* Without rules, order_deadline_given_at() assumes that the row was written at most one period
     * before its deadline. That may be untrue of a postponed timeout, or with a shorter period. */
    bool may_keep_row = migration->step.stays;
    if (record->timeouts_count > 0 && !machine_has_rules(machine)) {
        int64_t period = machine_timeout(machine, state, 0).after_us,
                due = firing_time(record->timeouts);
        may_keep_row = may_keep_row && old - period <= change->left_given_at;
        record->timeouts[0] =
            (struct order_timeout){.due = due - period > now ? now + period : due};
    }
    bool is_overdue = may_keep_row && old != 0 && old < now && timeouts_have_expired(record, old);
    record->deadline = timeouts_choose_next(record, is_overdue ? old : now);
    record->timeouts_count = machine_lists_timeouts(machine, state) ? record->timeouts_count : 0;

    bool keeps_row = may_keep_row && record->deadline == old;
    change->deadline_left = keeps_row ? 0 : old;
    change->deadline_put = keeps_row ? 0 : record->deadline;
}
