/* See schedule.h. Thread: any; pure. */
#include "versions/schedule.h"

#include "common/level.h"
#include "machine/lineage.h"

struct timeout {
    struct machine_timeout declared;
    struct bytes event;
    bool may_stay;                /* Its event can leave the order in the state. */
    int64_t nominal;              /* Its time by the definition, without restarts; 0 for never. */
    struct order_timeout pending; /* Only for an old timeout. */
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
list_old_timeouts(const struct migration_input *input, struct timeouts *olds)
{
    const struct order_record *record = input->record;
    list_timeouts((struct order_side){input->from, record->state, record->attributes},
                  record->entered_at, olds);
    for (uint32_t i = 0; i < olds->count; i++) {
        olds->of[i].pending = record->timeouts_count > 0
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

/* Reports whether both timeouts have `after`, or take their time from the same attribute. */
static bool
share_clock(const struct schedule *schedule, const struct timeout *old, const struct timeout *now)
{
    if (old->declared.after_us != 0 || now->declared.after_us != 0) {
        return old->declared.after_us != 0 && now->declared.after_us != 0;
    }
    return lineage_is_same(lineage_newer(schedule->input->from, schedule->input->to),
                           LINEAGE_ATTRIBUTE, old->declared.attribute, now->declared.attribute);
}

/* Compares two timeouts of one version: those that have fired come first, and those without a time
 * last. has_fired() holds for each new timeout with a time, so these sort by time alone. */
static bool
comes_before(const struct timeout *a, const struct timeout *b)
{
    if (has_fired(a) != has_fired(b)) {
        return has_fired(a);
    }
    return a->nominal != 0 && (b->nominal == 0 || a->nominal < b->nominal);
}

/* Pairs the earliest old and the earliest new timeout with the same event, among those without a
 * partner. Returns false if there is no such pair. */
static bool
pair_earliest(struct schedule *schedule, bool needs_same_clock)
{
    struct timeout *best_old = NULL;
    struct timeout *best_new = NULL;
    for (uint32_t i = 0; i < schedule->olds.count; i++) {
        for (uint32_t k = 0; k < schedule->news.count; k++) {
            struct timeout *old = &schedule->olds.of[i];
            struct timeout *now = &schedule->news.of[k];
            if (old->partner == NULL && now->partner == NULL && old->nominal != 0 &&
                bytes_equal(old->event, now->event) &&
                (!needs_same_clock || share_clock(schedule, old, now)) &&
                (best_old == NULL || comes_before(old, best_old) ||
                 (old == best_old && comes_before(now, best_new)))) {
                best_old = old;
                best_new = now;
            }
        }
    }
    if (best_old != NULL) {
        best_old->partner = best_new;
        best_new->partner = best_old;
    }
    return best_old != NULL;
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

/* Returns the time from which a new or changed timeout with `after` counts. */
static int64_t
find_start(const struct schedule *schedule, const struct timeout *now)
{
    const struct order_record *record = schedule->input->record;
    int64_t start = find_own_start(record, now->partner);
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
    /* Any event of this stay may have been a restart. The last one gives no early timeout. */
    bool may_have_restarted = machine_may_restart(schedule->after.machine, schedule->after.state) &&
                              record->version - record->neutral_events > record->entered_version;
    return may_have_restarted ? record->updated_at : record->entered_at;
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

/* Returns the time of a new or changed timeout in a state in which the order stays, or 0. */
static int64_t
continue_timeout(const struct schedule *schedule, uint32_t index)
{
    const struct timeout *now = &schedule->news.of[index];
    const struct timeout *old = now->partner;
    if (old != NULL && has_fired(old) && old->may_stay) {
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
                               schedule->after.attributes, find_start(schedule, now));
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
    bool is_unchanged[MACHINE_TIMEOUTS_MAX];
    bool keeps_past = step->stays && input->level >= FEATURE_KEPT_PAST;
    if (step->stays) {
        list_old_timeouts(input, &schedule.olds);
    }
    list_timeouts(schedule.after, step->stays ? input->record->entered_at : input->now, news);
    for (uint32_t i = 0; i < news->count; i++) {
        pair_unchanged(&schedule, &news->of[i], &migration->timeouts[i]);
        is_unchanged[i] = news->of[i].partner != NULL;
    }
    while (keeps_past && (pair_earliest(&schedule, true) || pair_earliest(&schedule, false))) {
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
