/* See deadlines.h. Thread: main. */
#include "files/deadlines.h"

#include "bulk/report.h"
#include "calls.h"
#include "cli/consent.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "common/assert.h"
#include "files/expired.h"
#include "tools/json.h"

struct deadline_check {
    struct ctl *ctl;
    int64_t now_us;
    struct record overdue[QO_IDS_MAX]; /* Their orders have not been looked up yet. */
    uint32_t count;
    struct expired expired;
    int status;
};

/* An export has the order's next deadline, so it shows which timeouts had already fired. */
static bool
export_has_no_due_timeout(const struct record *record, int64_t at_us)
{
    json_t *deadline = json_object_get(record->source, "deadline");
    return record->file_version == machine_version(record->machine) &&
           (json_is_null(deadline) || json_integer_at(deadline, "at") > at_us);
}

bool
deadlines_has_passed(const struct record *record, int64_t at_us)
{
    return expired_has_any(record, at_us) && !export_has_no_due_timeout(record, at_us);
}

/* With --events, every expired timeout fires, and counts from the time of the last event. */
static bool
is_overdue(struct record *record, struct plans *plans, int64_t now_us)
{
    uint16_t state = (uint16_t)record->state;
    const struct plan *plan = NULL;
    struct plan_step step;
    char why[PLAN_WHY_SIZE];
    if (record->problem != NULL || machine_timeouts_count(record->machine, state) == 0) {
        return false;
    }
    if (plans == NULL) {
        return plan_place(record->machine, state, record->attributes, &step, why) &&
               deadlines_has_passed(record, now_us);
    }
    if (!plan_find(plans, state, record->attributes, &plan, why)) {
        return false;
    }
    record->created_us = plan->count > 1 ? 0 : record->created_us;
    return expired_has_any(record, now_us);
}

/* Counts the timeouts of the overdue orders that do not exist, and releases all their records. */
static void
count_new_orders(struct deadline_check *check)
{
    const char *ids[QO_IDS_MAX];
    for (uint32_t i = 0; i < check->count; i++) {
        ids[i] = check->overdue[i].id;
    }
    for (uint32_t done = 0; done < check->count && check->status == EXIT_OK;) {
        struct qo_request request = {
            .method = QO_METHOD_GET_MANY, .ids = ids + done, .ids_count = check->count - done};
        struct qo_result *result = ctl_call(check->ctl, &request);
        size_t got = 0;
        check->status = ctl_check_result(check->ctl, result);
        const struct qo_order *orders =
            check->status == EXIT_OK ? qo_result_orders(result, &got) : NULL;
        for (size_t i = 0; i < got && done < check->count; i++, done++) {
            if (orders[i].id == NULL) {
                expired_add(&check->expired, &check->overdue[done], check->now_us);
            }
        }
        check->status = check->status == EXIT_OK && got == 0 ? EXIT_ERROR : check->status;
        qo_result_free(result);
    }
    while (check->count > 0) {
        record_release(&check->overdue[--check->count]);
    }
}

static int
report_hazard(struct deadline_check *check, bool sends_events)
{
    struct arena arena = {0};
    struct hazards found = {.arena = &arena};
    if (check->expired.is_json) {
        json_t *summary = json_object();
        json_set(summary, "dry_run", json_boolean(check->ctl->dry_run));
        expired_add_to_json(&check->expired, summary);
        ctl_print_json(check->ctl, summary);
        json_decref(summary);
    }
    expired_print(&check->expired, sends_events ? "would fire at once" : "would never fire");
    hazards_add(&found, HAZARD_EXPIRED, "%s",
                sends_events
                    ? "the old system may have handled these timeouts already"
                    : "after the import, you must send the events that are still outstanding");
    consent_print(&found, 0);
    arena_free(&arena);
    return EXIT_REFUSED;
}

int
deadlines_check(struct ctl *ctl, struct records *records, struct plans *plans, int64_t now_us)
{
    struct deadline_check *check = mem_zalloc(sizeof *check);
    struct record record;
    int64_t printed_us = 0;
    check->ctl = ctl;
    check->now_us = now_us;
    check->expired.is_json = ctl->format != FORMAT_TABLE;
    while (check->status == EXIT_OK && records_next(records, &record)) {
        bulk_progress(&printed_us, "%.0f %% of the deadlines checked",
                      100.0 * records_fraction_read(records));
        if (is_overdue(&record, plans, now_us)) {
            check->overdue[check->count++] = record;
        } else {
            record_release(&record);
        }
        if (check->count == QO_IDS_MAX) {
            count_new_orders(check);
        }
    }
    count_new_orders(check);
    int status = check->status == EXIT_OK && check->expired.total > 0
                     ? report_hazard(check, plans != NULL)
                     : check->status;
    if (status == EXIT_OK) {
        records_rewind(records);
    }
    expired_free(&check->expired);
    mem_free(check);
    return status;
}
