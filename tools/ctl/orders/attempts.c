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

/* If a client can move the order forward from a state, the job has succeeded, even if that state
 * can time out into the queue. */
static bool
is_backoff_state(const struct machine *machine, uint16_t state, int32_t queue)
{
    for (uint32_t i = 0; i < machine_ways_count(machine); i++) {
        struct machine_way way = machine_way(machine, i);
        if (way.from == state && way.to != state && way.to != queue && !way.by_itself &&
            !machine_state_final(machine, way.to)) {
            return false;
        }
    }
    return true;
}

/* Reports whether the event of `exit` and later timeouts can lead to the queue. Marks the states
 * that they can reach. */
static bool
leads_to_queue(const struct machine *machine, struct machine_way exit, int32_t queue,
               bool reached[QO_STATES_MAX])
{
    for (bool has_grown = true; has_grown;) {
        has_grown = false;
        for (uint32_t i = 0; i < machine_ways_count(machine); i++) {
            struct machine_way way = machine_way(machine, i);
            bool is_open = way.from == exit.from
                               ? way.event == exit.event
                               : reached[way.from] && way.by_itself &&
                                     (exit.by_itself || is_backoff_state(machine, way.from, queue));
            if (is_open && !reached[way.to]) {
                reached[way.to] = has_grown = true;
            }
        }
    }
    return reached[queue];
}

/* Reports whether the working state's timeout can lead back to the queue, and so can a failure
 * that has the event `event` or passes the state `state`. Pass NULL or -1 to omit one of them. */
static bool
has_retry_loop(const struct machine *machine, int32_t working, int32_t queue, const char *event,
               int32_t state)
{
    bool has_lease = false, has_match = state == working;
    for (uint32_t i = 0; i < machine_ways_count(machine); i++) {
        struct machine_way exit = machine_way(machine, i);
        bool reached[QO_STATES_MAX] = {false};
        if (exit.from == working && leads_to_queue(machine, exit, queue, reached)) {
            has_lease |= exit.by_itself;
            has_match |= has_event(machine, exit, event) || (state >= 0 && reached[state]);
        }
    }
    return has_lease && has_match;
}

bool
attempts_is_retry_state(const struct machine *machine, uint16_t state)
{
    for (uint32_t i = 0; i < machine_ways_count(machine); i++) {
        struct machine_way take = machine_way(machine, i);
        if (!take.by_itself && take.from != take.to &&
            has_retry_loop(machine, take.to, take.from, NULL, state)) {
            return true;
        }
    }
    return false;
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
    /* Workers send their error as the reason, but give none for the success of a cyclic job. */
    return working >= 0 && queue >= 0 &&
           (can_retry(attempts, machine, working, queue) ||
            (exit->reason[0] != '\0' && has_retry_loop(machine, working, queue, exit->event, -1)));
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
    bool is_reported = !attempts->exit.is_timeout &&
                       (attempts->exit.reason[0] != '\0' || attempts->failed != NULL);
    /* The client libraries give every transition a request id, but a take has none. */
    attempts->is_failing |= is_reported || entry->request_id == NULL;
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
    if (event->from == NULL || attempts->is_done) {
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
        attempts->is_done = true;
        return false;
    }
    attempts->changes++;
    return true;
}

const char *
attempts_last_reason(const struct attempts *attempts)
{
    return attempts->last_failure.is_timeout ? "timeout" : attempts->last_failure.reason;
}
