/* See schedule.h. Thread: any; pure. */
#include "versions/schedule.h"

#include "common/attributes.h"
#include "common/level.h"
#include "machine/lineage.h"

struct timeout {
    struct machine_timeout declared;
    struct bytes event;
    bool may_stay;                /* Its event can leave the order in the state. */
    int64_t nominal;              /* Its time by the definition, without restarts; 0 for never. */
    struct order_timeout pending; /* Only for a stored timeout. */
    int64_t rank;                 /* Sorts the timeouts of a version by when they fire. */
    struct timeout *partner;      /* In the other version. May be NULL. */
};

struct timeouts {
    struct timeout of[MACHINE_TIMEOUTS_MAX];
    uint32_t count;
};

struct schedule {
    const struct migration_input *input;
    struct order_side after;
    struct timeouts olds, news; /* `olds` is empty if the order enters another state. */
    struct hazards *hazards;
};

static void
list_timeouts(struct order_side side, int64_t since, struct timeouts *list)
{
    list->count = machine_timeouts_count(side.machine, side.state);
    for (uint32_t i = 0; i < list->count; i++) {
        const struct machine_timeout declared = machine_timeout(side.machine, side.state, i);
        list->of[i] = (struct timeout){
            .declared = declared,
            .event = machine_event_name(side.machine, declared.event),
            .may_stay = machine_may_stay(side.machine, side.state, declared.event),
            .nominal = machine_timeout_due(side.machine, side.state, i, side.attributes, since)};
    }
}

static void
list_stored_timeouts(const struct machine *machine, const struct order_record *record,
                     struct timeouts *list)
{
    list_timeouts((struct order_side){machine, record->state, record->attributes},
                  record->entered_at, list);
    for (uint32_t i = 0; i < list->count; i++) {
        list->of[i].pending = record->timeouts_count > 0
                                  ? record->timeouts[i]
                                  : (struct order_timeout){.due = record->deadline};
    }
}

/* Reports whether an old timeout has fired, or had expired before the order was imported. */
static bool
has_fired(const struct timeout *old)
{
    return old->nominal != 0 && old->pending.due == 0;
}

/* -- Pairs ------------------------------------------------------------------------------------- */

static void
pair_unchanged(struct schedule *schedule, struct timeout *now, struct order_timeout *result)
{
    for (uint32_t i = 0; i < schedule->olds.count && now->partner == NULL; i++) {
        struct timeout *old = &schedule->olds.of[i];
        if (old->partner == NULL && bytes_equal(old->event, now->event) &&
            old->declared.after_us == now->declared.after_us && old->nominal == now->nominal) {
            old->partner = now;
            now->partner = old;
            *result = old->pending;
        }
    }
}

/* Returns the earliest timeout without a partner that sends the event, or NULL. */
static struct timeout *
find_earliest(struct timeouts *list, struct bytes event)
{
    struct timeout *earliest = NULL;
    for (uint32_t i = 0; i < list->count; i++) {
        struct timeout *one = &list->of[i];
        if (one->partner == NULL && bytes_equal(one->event, event) &&
            (earliest == NULL || one->rank < earliest->rank)) {
            earliest = one;
        }
    }
    return earliest;
}

/* Pairs the remaining timeouts of each event in the sequence in which they fire. So an order that
 * has had the first of two reminders gets the second one of the new version. */
static void
pair_changed(struct schedule *schedule, int64_t start)
{
    const struct order_side after = schedule->after;
    for (uint32_t i = 0; i < schedule->olds.count; i++) {
        struct timeout *old = &schedule->olds.of[i];
        old->rank = old->nominal == 0 ? INT64_MAX : old->pending.due;
    }
    for (uint32_t i = 0; i < schedule->news.count; i++) {
        int64_t due = machine_timeout_due(after.machine, after.state, i, after.attributes, start);
        schedule->news.of[i].rank = due == 0 ? INT64_MAX : due;
    }
    for (uint32_t i = 0; i < schedule->olds.count; i++) {
        struct timeout *old = find_earliest(&schedule->olds, schedule->olds.of[i].event);
        struct timeout *now = find_earliest(&schedule->news, schedule->olds.of[i].event);
        if (old != NULL && now != NULL) {
            old->partner = now;
            now->partner = old;
        }
    }
}

/* -- Times ------------------------------------------------------------------------------------- */

/* Returns the time at which an old timeout was last started, or 0 if its deadline does not show
 * that. The record does not have the start itself. */
static int64_t
find_own_start(const struct order_record *record, const struct timeout *old)
{
    if (old == NULL || old->declared.after_us == 0 || old->pending.due == 0) {
        return 0;
    }
    /* The deadline of a refused timeout is the time of its next attempt. */
    int64_t start = old->pending.due - old->declared.after_us;
    start = start < record->updated_at ? start : record->updated_at;
    return start > record->entered_at ? start : record->entered_at;
}

/* Lowers `*shortest` to the shortest period with which a version sends the event of `old` in the
 * state, or in any state if `state` is -1. Reports whether it sends the event, but never with the
 * period of `old`. A timeout with `at` has the period 0. */
static bool
has_other_period(const struct machine *version, int32_t state, const struct timeout *old,
                 int64_t *shortest)
{
    int32_t event = machine_event_find(version, old->event);
    bool sends = false, has_same = false;
    for (uint16_t i = 0; event >= 0 && i < machine_state_count(version); i++) {
        for (uint32_t k = 0; (state < 0 || i == state) && k < machine_timeouts_count(version, i);
             k++) {
            const struct machine_timeout one = machine_timeout(version, i, k);
            if (one.event == event) {
                sends = true;
                has_same = has_same || (i == state && one.after_us == old->declared.after_us);
                *shortest = one.after_us < *shortest ? one.after_us : *shortest;
            }
        }
    }
    return sends && !has_same;
}

/* Returns the least time between the last restart and the firing of an old timeout. It may have
 * fired before an earlier migration, in a version with a shorter period. */
static int64_t
find_least_wait(const struct migration_input *input, const struct timeout *old)
{
    const struct machine *latest = lineage_newer(input->from, input->to);
    struct bytes name = machine_state_name(input->from, input->record->state);
    int64_t shortest = old->declared.after_us;
    bool has_changed = false;
    for (const struct machine *one = latest; one != NULL; one = lineage_before(one)) {
        int32_t state = lineage_find(latest, LINEAGE_STATE, one, name);
        has_changed = has_other_period(one, state, old, &shortest) || has_changed;
    }
    return has_changed ? shortest : old->declared.after_us;
}

/* Returns the latest possible time of the last restart, so that no timeout fires early. A restart
 * starts fired timeouts again, so it has preceded the wait for each of them. */
static int64_t
find_latest_restart(const struct schedule *schedule)
{
    const struct order_record *record = schedule->input->record;
    int64_t start = record->updated_at;
    for (uint32_t i = 0; i < schedule->olds.count; i++) {
        const struct timeout *old = &schedule->olds.of[i];
        if (has_fired(old)) {
            int64_t bound = record->updated_at - find_least_wait(schedule->input, old);
            start = bound < start ? bound : start;
        }
    }
    return start > record->entered_at ? start : record->entered_at;
}

/* Returns the time from which a timeout with `after` counts, given its partner, which may be NULL.
 */
static int64_t
find_start(const struct schedule *schedule, const struct timeout *old)
{
    const struct order_record *record = schedule->input->record;
    int64_t start = find_own_start(record, old);
    if (start != 0) {
        return start;
    }
    for (uint32_t i = 0; i < schedule->olds.count; i++) {
        int64_t other = find_own_start(record, &schedule->olds.of[i]);
        start = other > start ? other : start;
    }
    if (start != 0) {
        return start;
    }
    /* Any event of this stay may have been a restart. */
    bool may_have_restarted = machine_may_restart(schedule->after.machine, schedule->after.state) &&
                              record->version - record->neutral_events > record->entered_version;
    return may_have_restarted ? find_latest_restart(schedule) : record->entered_at;
}

static void
add_timeout_hazard(const struct schedule *schedule, struct bytes event, const char *consequence)
{
    struct bytes state = machine_state_name(schedule->after.machine, schedule->after.state);
    hazards_add(schedule->hazards, HAZARD_TIMEOUT, "the timeout `%.*s` of `%.*s` %s",
                BYTES_FORMAT(event), BYTES_FORMAT(state), consequence);
}

/* Adds the hazard of a reminder that has fired, and whose event now leaves the state. */
static void
check_exit(const struct schedule *schedule, const struct timeout *now)
{
    const struct timeout *old = now->partner;
    if (old != NULL && has_fired(old) && old->may_stay && !now->may_stay) {
        add_timeout_hazard(schedule, now->event,
                           "has already fired, so it never takes the order out of that state");
    }
}

/* Reports whether a new timeout may be a fired one whose event has another name now. */
static bool
may_replace_fired(const struct schedule *schedule, const struct timeout *now)
{
    bool has_lost_event = false;
    for (uint32_t i = 0; i < schedule->olds.count; i++) {
        const struct timeout *old = &schedule->olds.of[i];
        has_lost_event =
            has_lost_event || (has_fired(old) && old->may_stay &&
                               machine_event_find(schedule->input->to, old->event) < 0);
    }
    return has_lost_event && machine_event_find(schedule->input->from, now->event) < 0;
}

/* Reports whether a timeout with the event has fired, and either version has several. */
static bool
is_pairing_ambiguous(const struct schedule *schedule, struct bytes event)
{
    uint32_t olds = 0, news = 0, fired = 0;
    for (uint32_t i = 0; i < schedule->olds.count; i++) {
        const struct timeout *old = &schedule->olds.of[i];
        olds += bytes_equal(old->event, event);
        fired += bytes_equal(old->event, event) && has_fired(old);
    }
    for (uint32_t i = 0; i < schedule->news.count; i++) {
        news += bytes_equal(schedule->news.of[i].event, event);
    }
    return fired > 0 && (olds > 1 || news > 1);
}

/* Returns the time of a new or changed timeout in a state in which the order stays, or 0. */
static int64_t
continue_timeout(const struct schedule *schedule, uint32_t index)
{
    const struct timeout *now = &schedule->news.of[index];
    const struct timeout *old = now->partner;
    bool counts_as_fired = old != NULL && has_fired(old) && old->may_stay;
    if (schedule->input->changes != NULL && is_pairing_ambiguous(schedule, now->event)) {
        add_timeout_hazard(schedule, now->event,
                           counts_as_fired ? "is skipped, but may not be the one that has fired"
                                           : "is pending, but may be one that has fired");
    }
    if (counts_as_fired) {
        return 0;
    }
    if (now->nominal == 0 && old != NULL && old->pending.due != 0) {
        add_timeout_hazard(schedule, now->event,
                           "is lost, because the order has no time in its attribute");
    } else if (now->nominal != 0 && may_replace_fired(schedule, now)) {
        add_timeout_hazard(schedule, now->event,
                           "is new, and may repeat one that has fired under another name");
    }
    return machine_timeout_due(schedule->after.machine, schedule->after.state, index,
                               schedule->after.attributes, find_start(schedule, old));
}

/* Below FEATURE_KEPT_PAST: reports whether an overdue reminder was already sent at its old time. */
static bool
was_reminded(struct schedule *schedule, struct timeout *now)
{
    for (uint32_t i = 0; now->may_stay && i < schedule->olds.count; i++) {
        struct timeout *old = &schedule->olds.of[i];
        if (old->partner == NULL && bytes_equal(old->event, now->event) && has_fired(old)) {
            old->partner = now;
            return true;
        }
    }
    return false;
}

void
schedule_decide(const struct migration_input *input, struct migration *migration,
                struct hazards *hazards)
{
    const struct machine_step *step = &migration->step;
    struct schedule schedule = {
        .input = input, .after = {input->to, step->to, step->held}, .hazards = hazards};
    struct timeouts *news = &schedule.news;
    bool is_unchanged[MACHINE_TIMEOUTS_MAX] = {false};
    bool keeps_past = step->stays && input->level >= FEATURE_KEPT_PAST;
    if (step->stays) {
        list_stored_timeouts(input->from, input->record, &schedule.olds);
    }
    list_timeouts(schedule.after, step->stays ? input->record->entered_at : input->now, news);
    for (uint32_t i = 0; i < news->count; i++) {
        pair_unchanged(&schedule, &news->of[i], &migration->timeouts[i]);
        is_unchanged[i] = news->of[i].partner != NULL;
    }
    if (keeps_past) {
        pair_changed(&schedule, find_start(&schedule, NULL));
    }
    for (uint32_t i = 0; i < news->count; i++) {
        if (keeps_past) {
            check_exit(&schedule, &news->of[i]);
        }
        if (is_unchanged[i]) {
            continue;
        }
        int64_t due = keeps_past ? continue_timeout(&schedule, i) : news->of[i].nominal;
        bool is_overdue = due != 0 && due <= input->now;
        if (is_overdue && !keeps_past && was_reminded(&schedule, &news->of[i])) {
            due = 0;
        } else if (is_overdue) {
            hazards_add_timeout(hazards, schedule.after, i);
        }
        migration->timeouts[i].due = due;
    }
}

/* -- Corrections ------------------------------------------------------------------------------- */

/* Returns the time in the attribute of a timeout with `at`, or else 0. */
static int64_t
find_base_time(const struct timeout *timeout, struct bytes attributes)
{
    struct attribute base;
    return timeout->declared.after_us == 0 &&
                   attributes_find(attributes, timeout->declared.attribute, &base)
               ? value_integer(base.value)
               : 0;
}

/* Pairs a timeout that counts as fired with an old one that has fired. Returns false if none is
 * left. An old timeout does not qualify if the correction has set its attribute to a later time. */
static bool
pair_fired(struct schedule *schedule, struct bytes old_attributes, struct timeout *now)
{
    int64_t base = find_base_time(now, schedule->after.attributes);
    for (uint32_t i = 0; i < schedule->olds.count; i++) {
        struct timeout *old = &schedule->olds.of[i];
        if (old->partner == NULL && bytes_equal(old->event, now->event) && has_fired(old) &&
            (old->declared.after_us != 0 || base <= find_base_time(old, old_attributes))) {
            old->partner = now;
            return true;
        }
    }
    return false;
}

void
schedule_add_skipped(const struct machine *from, const struct order_record *before,
                     const struct machine *to, const struct order_record *after,
                     struct hazards *hazards)
{
    struct schedule schedule = {.after = {to, after->state, after->attributes}, .hazards = hazards};
    if (after->entered_version == before->entered_version) {
        list_stored_timeouts(from, before, &schedule.olds);
    }
    list_stored_timeouts(to, after, &schedule.news);
    for (uint32_t i = 0; i < schedule.news.count; i++) {
        struct timeout *now = &schedule.news.of[i];
        if (has_fired(now) && !pair_fired(&schedule, before->attributes, now)) {
            add_timeout_hazard(&schedule, now->event, "is overdue, and will not fire");
        }
    }
}
