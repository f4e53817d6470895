/* See attempts.h. Thread: main. */
#include "orders/attempts.h"

#include <stdio.h>
#include <string.h>

#include "machine/lineage.h"
#include "machine/outline.h"

/* The leader has the same limits when it computes `attempt`. */
enum { STATE_CHANGES_MAX = 200, EVENTS_MAX = 10000 };

/* -- Definitions ----------------------------------------------------------------------------- */

static bool
has_event(const struct machine *machine, struct machine_way way, const char *event)
{
    return event != NULL && bytes_equal(machine_event_name(machine, way.event), bytes_text(event));
}

/* Reports whether the event of `way` can also lead to another state that is not final. */
static bool
has_live_alternative(const struct machine *machine, struct machine_way way)
{
    for (uint32_t i = 0; i < machine_ways_count(machine); i++) {
        struct machine_way other = machine_way(machine, i);
        if (other.from == way.from && other.event == way.event && other.to != other.from &&
            !machine_state_final(machine, other.to)) {
            return true;
        }
    }
    return false;
}

bool
attempts_may_fail_in(const struct machine *machine, uint16_t state, const char *failed)
{
    bool may_fail = !machine_state_final(machine, state);
    for (uint32_t i = 0; i < machine_ways_count(machine) && !may_fail; i++) {
        struct machine_way way = machine_way(machine, i);
        may_fail = way.to == state && (has_event(machine, way, failed) ||
                                       (way.by_itself && has_live_alternative(machine, way)));
    }
    return may_fail;
}

/* Reports whether timeouts and `failed` can lead from the working state back to the queue. If a
 * client has ended the attempt, the path must start with its event. */
static bool
can_retry(const struct attempts *attempts, const struct machine *machine, int32_t working,
          int32_t queue)
{
    const struct state_change *exit = &attempts->exit;
    bool reached[QO_STATES_MAX] = {false};
    for (bool has_grown = true; has_grown && !reached[queue];) {
        has_grown = false;
        for (uint32_t i = 0; i < machine_ways_count(machine); i++) {
            struct machine_way way = machine_way(machine, i);
            bool is_open = way.from == working
                               ? exit->is_timeout || has_event(machine, way, exit->event)
                               : reached[way.from];
            if (is_open && !reached[way.to] &&
                (way.by_itself || has_event(machine, way, attempts->failed))) {
                reached[way.to] = has_grown = true;
            }
        }
    }
    return reached[queue];
}

/* -- Events ---------------------------------------------------------------------------------- */

static bool
is_timeout(const struct qo_event *event)
{
    return event->actor != NULL && strcmp(event->actor, "timer") == 0;
}

static bool
is_client_transition(const struct qo_event *event)
{
    struct qo_value cause;
    return event->from != NULL && event->event[0] != '@' && !is_timeout(event) &&
           !qo_event_value(event, "cause", &cause);
}

/* Reports whether the stay from `entry` to `attempts->exit` is a failed attempt of the series. */
static bool
is_failed_attempt(const struct attempts *attempts, const struct qo_event *entry)
{
    const struct machine *latest = attempts->latest, *machine = latest;
    const struct state_change *exit = &attempts->exit;
    if (!is_client_transition(entry) ||
        (attempts->count > 0 && !lineage_is_same(latest, LINEAGE_STATE, bytes_text(entry->to),
                                                 bytes_text(attempts->working_state)))) {
        return false;
    }
    bool is_named = attempts->failed != NULL && strcmp(exit->event, attempts->failed) == 0;
    if (is_named || (attempts->failed != NULL && !exit->is_timeout)) {
        return is_named;
    }
    while (machine_version(machine) > exit->machine_version && lineage_before(machine) != NULL) {
        machine = lineage_before(machine);
    }
    int32_t working = lineage_find(latest, LINEAGE_STATE, machine, bytes_text(entry->to));
    int32_t queue = lineage_find(latest, LINEAGE_STATE, machine, bytes_text(entry->from));
    return working >= 0 && queue >= 0 && can_retry(attempts, machine, working, queue);
}

static void
count_attempt(struct attempts *attempts, const char *working_state)
{
    attempts->count++;
    (void)snprintf(attempts->working_state, sizeof attempts->working_state, "%s", working_state);
}

static void
count_failure(struct attempts *attempts, const struct qo_event *entry)
{
    count_attempt(attempts, entry->to);
    if (attempts->failures++ == 0) {
        attempts->last_failure = attempts->exit;
    }
    attempts->first_failure_us = attempts->exit.at_us;
    /* The client libraries give every transition a request id, but a take has none. */
    attempts->is_failing |= !attempts->exit.is_timeout || entry->request_id == NULL;
    attempts->has_exit = false;
}

/* Handles an exit that is not a failure. Returns whether the series can continue before it. */
static bool
skip_exit(struct attempts *attempts)
{
    const struct state_change exit = attempts->exit;
    bool is_newest = attempts->changes == 1;
    if (is_newest && (attempts->has_ended || exit.event[0] == '@')) {
        return false;
    }
    if (is_newest && !exit.is_timeout) {
        /* This is an attempt in progress if the earlier ones have the same working state. */
        count_attempt(attempts, exit.to);
    }
    return is_newest || exit.is_timeout;
}

static void
set_exit(struct attempts *attempts, const struct qo_event *event)
{
    struct state_change *exit = &attempts->exit;
    *exit = (struct state_change){.machine_version = event->machine_version,
                                  .at_us = event->at_us,
                                  .is_timeout = is_timeout(event)};
    (void)snprintf(exit->event, sizeof exit->event, "%s", event->event);
    (void)snprintf(exit->to, sizeof exit->to, "%s", event->to);
    if (event->reason != NULL) {
        (void)snprintf(exit->reason, sizeof exit->reason, "%s", event->reason);
    }
    attempts->has_exit = true;
}

bool
attempts_add(struct attempts *attempts, const struct qo_event *event)
{
    if (event->from == NULL) {
        return false;
    }
    if (attempts->changes == STATE_CHANGES_MAX || attempts->events++ == EVENTS_MAX) {
        attempts->is_truncated = true;
        return false;
    }
    if (strcmp(event->from, event->to) == 0) {
        return true;
    }
    if (attempts->has_exit && is_failed_attempt(attempts, event)) {
        count_failure(attempts, event);
    } else if (!attempts->has_exit || skip_exit(attempts)) {
        set_exit(attempts, event);
    } else {
        return false;
    }
    attempts->changes++;
    return true;
}
