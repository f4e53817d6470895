/* `order repair --erased` copies erased values from the test node. Thread: main. */
#include <string.h>

#include "repair/facts.h"
#include "repair/reads.h"
#include "repair/rules.h"
#include "tools/json.h"

static void
list_erased(struct repair *run)
{
    struct repair_pages pages = {.side = run->ctl,
                                 .method = "order.forgotten",
                                 .params = json_pack("{s:b}", "waiting", true)};
    repair_requests_add_pending(run);
    while (repair_next_page(run, &pages)) {
        repair_batch(run, pages.orders);
    }
}

static struct ctl *
choose_erased_history(struct repair *run, const struct repair_candidate *order)
{
    return repair_has_text(order->now, "machine", run->machine) ? run->ctl : NULL;
}

static bool
selects_scheduled(const struct repair *run)
{
    return strcmp(run->ctl->erased, "timer") == 0;
}

/* An erased event no longer shows which personal values it has set. So the test node's values are
 * the erased ones only if no event between its version and the erasure can have set any. */
static bool
is_copy_current(const struct repair *run, const struct repair_candidate *order,
                const json_t *history, int64_t erased_version)
{
    int64_t version = json_integer_at(order->then, "version");
    for (size_t i = 0; i < json_array_size(history) && version + 1 < erased_version; i++) {
        const json_t *event = json_array_get(history, i);
        if (json_integer_at(event, "version") == version + 1 &&
            !repair_event_may_set_personal(run, event)) {
            version++;
        }
    }
    return version + 1 == erased_version;
}

/* Returns the reason for skipping a wrongly erased order, or NULL. */
static const char *
find_obstacle(const struct repair *run, const struct repair_candidate *order, const json_t *history,
              int64_t erased_version)
{
    struct bytes period;
    if (!json_is_true(json_object_get(order->now, "final"))) {
        return "pending"; /* It was reopened, and the cluster would not show a new request. */
    }
    if (repair_is_due(machine_forget(run->latest, &period),
                      json_integer_at(repair_last_entry(history), "at"))) {
        return "due";
    }
    if (!repair_is_same_order(order->now, order->then)) {
        return "too_new";
    }
    const int64_t version = json_integer_at(order->then, "version");
    /* An erasure that was pending there may be a real one, even if it has the same reason. */
    if (version >= erased_version || repair_was_erased(history, version) ||
        repair_is_pending(run, order)) {
        return "erased_earlier";
    }
    return is_copy_current(run, order, history, erased_version) ? NULL : "too_new";
}

static bool
is_written(const struct repair *run, const json_t *events, const char *name)
{
    for (size_t i = 0; i < json_array_size(events); i++) {
        const json_t *event = json_array_get(events, i);
        if (repair_value(run, event, name) != NULL || repair_event_may_compute(run, event, name)) {
            return true;
        }
    }
    return false;
}

static bool
has_repair(const json_t *events)
{
    bool has = false;
    for (size_t i = 0; i < json_array_size(events); i++) {
        has |= repair_has_mark(json_array_get(events, i), REPAIR_MARK_ERASED);
    }
    return has;
}

/* `later` has the events after the erasure. */
static void
copy_values(const struct repair *run, struct repair_candidate *order, const json_t *later)
{
    const struct machine *machine = repair_definition(run, order->now);
    const char *name = NULL;
    json_t *value = NULL, *values = json_object();
    json_object_foreach(json_object_get(order->then, "attributes"), name, value)
    {
        if (!repair_is_personal(run, name) || repair_value(run, order->now, name) != NULL ||
            is_written(run, later, name)) {
            continue;
        }
        const int32_t attribute = repair_find_attribute(run, machine, name);
        if (attribute < 0 ||
            repair_is_converted(run, name, json_integer_at(order->then, "machine_version"),
                                machine_version(machine))) {
            order->code = "converted";
            continue;
        }
        const struct bytes current = machine_attribute_name(machine, (uint16_t)attribute);
        (void)json_object_setn(values, (const char *)current.data, current.size, value);
    }
    if (json_object_size(values) > 0) {
        order->write = repair_make_amendment(run, order->now, REPAIR_MARK_ERASED, values);
    } else {
        json_decref(values);
    }
    order->is_exempt = true;
}

static void
decide_erased(struct repair *run, struct repair_candidate *order, json_t *history)
{
    if (history == NULL) {
        return;
    }
    /* Each erasure removes the reasons of earlier ones, so only the last one can be the mistake. */
    const json_t *erasure = repair_last_erasure(history, INT64_MAX);
    if (erasure == NULL) {
        if (!selects_scheduled(run)) {
            order->code = repair_is_requested(run, order) ? "requested" : "pending";
        }
        return;
    }
    if (selects_scheduled(run) ? !repair_is_scheduled(erasure)
                               : !repair_has_text(erasure, "reason", run->ctl->erased)) {
        return;
    }
    if (repair_is_requested(run, order)) {
        /* Even a repair that was undone has left the values in the history. */
        order->code = repair_was_erased(history, INT64_MAX) ? "requested" : "needs_erasure";
        return;
    }
    json_t *later = repair_effective_events(history, erasure);
    if (has_repair(later)) {
        order->is_done = order->is_exempt = true;
    } else {
        order->code = find_obstacle(run, order, history, json_integer_at(erasure, "version"));
        if (order->code == NULL) {
            copy_values(run, order, later);
        }
    }
    json_decref(later);
}

const struct repair_mode repair_erased = {.method = "order.amend",
                                          .event = "@amend",
                                          .list = list_erased,
                                          .history_side = choose_erased_history,
                                          .decide = decide_erased};
