/* See ledger.h. Thread: main. */
#include "undo/ledger.h"

#include <stdio.h>

#include "bulk/window.h"
#include "cli/failures.h"
#include "common/assert.h"
#include "tools/json.h"
#include "tools/results.h"

static const json_int_t units_unread = INT64_MIN;

bool
ledger_has_undone(const struct ledger *ledger, uint64_t seq)
{
    return bitmap_has(&ledger->undone, seq);
}

/* -- Free units ------------------------------------------------------------------------------- */

static struct qo_request *
make_units_request(struct bytes machine, const struct claim_change *claim, struct arena *arena)
{
    const bool is_unique = claim->type == CLAIM_UNIQUE;
    struct qo_request *request =
        qo_request_new(is_unique ? "order.list" : "resource.get", QO_EFFECT_NONE);
    (void)qo_request_set_text(request, is_unique ? "attribute" : "kind",
                              undo_string(arena, claim->kind));
    if (is_unique) {
        (void)qo_request_set_text(request, "machine", undo_string(arena, machine));
        (void)qo_request_set_raw(request, "value", claim->name.data, claim->name.size);
    } else {
        const char *name = undo_string(arena, claim->name);
        (void)qo_request_set_texts(request, "names", &name, 1);
    }
    return request;
}

/* Stores the result of such a request in `number`. Clears `*is_ok` after a failure. */
static void
set_units(void *is_ok, void *number, const struct qo_result *result)
{
    size_t holders = 0;
    json_t *resources = json_of_key(result, "resources");
    const json_t *first = json_array_get(resources, 0);
    (void)qo_result_orders(result, &holders);
    if (qo_result_outcome(result) != QO_OUTCOME_OK) {
        *(bool *)is_ok = false;
    } else if (json_is_array(resources)) {
        (void)json_integer_set(number,
                               json_integer_at(first, "capacity") - json_integer_at(first, "held"));
    } else {
        (void)json_integer_set(number, holders == 0);
    }
    json_decref(resources);
}

/* Returns the claim's number in `available`. A new one is units_unread. */
static json_t *
find_number(struct ledger *ledger, struct bytes machine, const struct claim_change *claim)
{
    struct buf key = {0};
    buf_put_bytes8(&key, claim->type == CLAIM_UNIQUE ? machine : BYTES_NONE);
    buf_put_bytes8(&key, claim->kind);
    buf_append(&key, claim->name.data, claim->name.size);
    ledger->available = ledger->available != NULL ? ledger->available : json_object();
    json_t *number = json_object_getn(ledger->available, (const char *)key.data, key.size);
    if (number == NULL) {
        number = json_integer(units_unread);
        int error = json_object_setn_new_nocheck(ledger->available, (const char *)key.data,
                                                 key.size, number);
        QO_ASSERT(error == 0);
    }
    buf_free(&key);
    return number;
}

static json_t *
find_available(struct ledger *ledger, struct bytes machine, const struct claim_change *claim,
               struct arena *arena, int *status)
{
    json_t *number = find_number(ledger, machine, claim);
    if (json_integer_value(number) == units_unread && *status == EXIT_OK) {
        bool is_ok = true;
        struct qo_request *request = make_units_request(machine, claim, arena);
        struct qo_result *result = bulk_call(ledger->ctl, request);
        *status = ctl_check_result(ledger->ctl, result);
        set_units(&is_ok, number, result);
        qo_result_free(result);
        qo_request_free(request);
    }
    return number;
}

/* Returns the claims that the event's undo has if it changes only the state. */
static struct claims
guess_claims(struct planner *planner, const struct wire_event *event)
{
    struct arena *arena = &planner->timelines->arena;
    const struct timeline *timeline = timelines_get(planner->timelines, event->id);
    if (timeline->count == 0 || !bytes_equal(timeline->events->machine, event->machine) ||
        timeline->events->machine_version != event->machine_version) {
        return (struct claims){0};
    }
    const struct machine *machine = machine_cache_get(
        &planner->machines, undo_string(arena, event->machine), event->machine_version);
    const bool is_creation = event->version == 1;
    const int32_t to = machine != NULL ? machine_state_find(machine, event->to) : -1;
    const int32_t from = to < 0 || is_creation ? to : machine_state_find(machine, event->from);
    if (from < 0) {
        return (struct claims){0};
    }
    const struct order_side present = {machine, (uint16_t)to, timeline->attributes};
    const struct order_side target = {machine, (uint16_t)from,
                                      is_creation ? BYTES_NONE : timeline->attributes};
    return claims_between(present, target, arena);
}

static void
prefetch_event(struct ledger *ledger, struct planner *planner, struct bulk_window *window,
               const struct wire_event *event)
{
    struct arena *arena = &planner->timelines->arena;
    const struct arena_mark mark = arena_mark(arena);
    const struct claims claims = guess_claims(planner, event);
    for (uint32_t i = 0; i < claims.count; i++) {
        const size_t known = json_object_size(ledger->available);
        json_t *number = find_number(ledger, event->machine, &claims.items[i]);
        if (json_object_size(ledger->available) > known) {
            struct qo_request *request =
                make_units_request(event->machine, &claims.items[i], arena);
            bulk_send(window, request, number);
            qo_request_free(request);
        }
    }
    arena_rewind(arena, mark);
}

void
ledger_prefetch(struct ledger *ledger, struct planner *planner, struct step *const *steps,
                uint32_t count)
{
    bool is_ok = true;
    struct bulk_window window = {.ctl = ledger->ctl, .finish = set_units, .context = &is_ok};
    for (uint32_t i = 0; i < count && is_ok; i++) {
        const bool is_planned = steps[i]->status == STEP_OPEN && !steps[i]->has_no_actor;
        for (uint32_t k = 0; is_planned && k < steps[i]->count; k++) {
            prefetch_event(ledger, planner, &window, &steps[i]->events[k]);
        }
    }
    bulk_drain(&window);
}

/* -- Steps ------------------------------------------------------------------------------------ */

void
ledger_defer(struct step *step, enum qo_code code, const char *id, const char *subject)
{
    (void)step_skip(step, qo_code_name(code), "'%s' needs %s%s, which %s", id,
                    code == QO_CODE_NOT_UNIQUE ? "its value of " : "", subject,
                    code == QO_CODE_INSUFFICIENT ? "has too few free units" : "another order has");
    step->status = STEP_DEFERRED;
}

static void
defer_claim(struct step *step, const char *id, const struct claim_change *claim)
{
    char resource[QO_NAME_MAX + QO_RESOURCE_NAME_MAX + 2];
    if (claim->type == CLAIM_UNIQUE) {
        ledger_defer(step, QO_CODE_NOT_UNIQUE, id, undo_string(step->arena, claim->kind));
        return;
    }
    (void)snprintf(resource, sizeof resource, "%.*s/%.*s", BYTES_FORMAT(claim->kind),
                   BYTES_FORMAT(claim->name));
    ledger_defer(step, claim->type == CLAIM_COUNTED ? QO_CODE_INSUFFICIENT : QO_CODE_RESOURCE_TAKEN,
                 id, resource);
}

/* Books all claims, even after a shortage, so that the sign -1 reverts the booking. */
static int
book_claims(struct ledger *ledger, const struct undo_plan *plan, int64_t sign)
{
    int status = EXIT_OK;
    for (uint32_t i = 0; i < plan->count; i++) {
        const struct reversal *reversal = &plan->reversals[i];
        for (uint32_t k = 0; k < reversal->claims.count; k++) {
            const struct claim_change *claim = &reversal->claims.items[k];
            json_t *number =
                find_available(ledger, reversal->first->machine, claim, plan->step->arena, &status);
            json_int_t left = (json_int_t)((uint64_t)json_integer_value(number) -
                                           (uint64_t)(sign * claim->units));
            (void)json_integer_set(number, left);
            if (claim->units > 0 && left < 0 && plan->step->status == STEP_OPEN) {
                defer_claim(plan->step, reversal->timeline->id, claim);
            }
        }
    }
    return status;
}

int
ledger_execute(struct ledger *ledger, const struct undo_plan *plan)
{
    struct step *step = plan->step;
    int status = book_claims(ledger, plan, 1);
    if (status != EXIT_OK || step->status != STEP_OPEN) {
        return status != EXIT_OK ? status : book_claims(ledger, plan, -1);
    }
    for (uint32_t i = 0; i < step->count; i++) {
        bitmap_add(&ledger->undone, step->events[i].seq);
    }
    step->status = STEP_UNDONE;
    return EXIT_OK;
}

void
ledger_free(struct ledger *ledger)
{
    json_decref(ledger->available);
    bitmap_free(&ledger->undone);
}
