/*
 * `order repair --removed` imports the ended orders that only the test node has. Thread: main.
 *
 * An order whose erasure is requested or due returns without its personal values. An import must
 * have each required value, so it gets placeholders, and is erased afterwards.
 */
#include "machine/lineage.h"
#include "machine/outline.h"
#include "repair/facts.h"
#include "repair/reads.h"
#include "tools/json.h"

#define MARK_WHOLE REPAIR_MARK "removed"
#define MARK_TO_ERASE MARK_WHOLE ".erase"

static void
list_removed(struct repair *run)
{
    struct repair_pages pages = {.side = run->test_node.side,
                                 .method = "order.list",
                                 .params = json_pack("{s:s}", "machine", run->machine)};
    json_t *keep =
        repair_read(run, run->ctl, "keep.status", json_pack("{s:s}", "machine", run->machine));
    run->first_seq = (uint64_t)json_integer_at(json_array_get(json_object_get(keep, "machines"), 0),
                                               "first_seq");
    run->summary.is_incomplete = run->first_seq > run->test_node.last_seq + 1;
    json_decref(keep);
    repair_requests_add_pending(run);
    while (repair_next_page(run, &pages)) {
        json_t *ids = json_array();
        for (size_t i = 0; i < json_array_size(pages.orders); i++) {
            (void)json_array_append(ids, json_object_get(json_array_get(pages.orders, i), "id"));
        }
        repair_batch(run, ids);
        json_decref(ids);
    }
}

static struct ctl *
choose_removed_history(struct repair *run, const struct repair_candidate *order)
{
    if (!repair_is_same_order(order->now, order->then)) {
        return json_is_true(json_object_get(order->then, "final")) ? run->test_node.side : NULL;
    }
    /* If the order has changed, an earlier run may have imported it. */
    return json_integer_at(order->now, "seq") != json_integer_at(order->then, "seq") ? run->ctl
                                                                                     : NULL;
}

static json_t *
make_placeholder_number(const struct machine *machine, uint16_t attribute, const json_t *values)
{
    const struct machine_bound min = machine_attribute_min(machine, attribute);
    const struct machine_bound bound = min.given ? min : machine_attribute_max(machine, attribute);
    if (!bound.given) {
        return json_integer(0);
    }
    if (bound.attribute >= 0) {
        const struct bytes name = machine_attribute_name(machine, (uint16_t)bound.attribute);
        json_t *other = json_object_getn(values, (const char *)name.data, name.size);
        return other != NULL ? json_incref(other) : json_integer(0);
    }
    return machine_attribute_type(machine, attribute) == MACHINE_NUMBER
               ? json_real(bound.number)
               : json_integer(bound.integer);
}

static json_t *
make_placeholder(const struct machine *machine, uint16_t attribute, const json_t *values)
{
    switch (machine_attribute_type(machine, attribute)) {
    case MACHINE_STRING:
        return json_string("erased");
    case MACHINE_BOOLEAN:
        return json_false();
    case MACHINE_ENUM:
        return json_bytes(machine_enum_value(machine, attribute, 0));
    case MACHINE_LIST:
        return json_array();
    case MACHINE_MAP:
    case MACHINE_COUNTS:
    case MACHINE_AMOUNTS:
        return json_object();
    case MACHINE_INTEGER:
    case MACHINE_NUMBER:
    case MACHINE_TIMESTAMP:
        break;
    }
    return make_placeholder_number(machine, attribute, values);
}

static void
remove_personal(const struct repair *run, const json_t *order, json_t *values)
{
    const struct machine *machine = repair_definition(run, order);
    const int32_t state = machine_state_find(machine, bytes_text(repair_text(order, "state")));
    /* All values go first, because a placeholder can copy another attribute. */
    for (int adds = 0; adds <= 1; adds++) {
        for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
            const struct bytes name = machine_attribute_name(machine, i);
            if (!lineage_is_personal(run->latest, name)) {
                continue;
            }
            if (adds == 0) {
                (void)json_object_deln(values, (const char *)name.data, name.size);
            } else if (machine_attribute_required(machine, i) ||
                       machine_state_has(machine, (uint16_t)state, i)) {
                (void)json_object_setn_new(values, (const char *)name.data, name.size,
                                           make_placeholder(machine, i, values));
            }
        }
    }
}

static void
plan_import(const struct repair *run, struct repair_candidate *order)
{
    const json_t *then = order->then;
    json_t *values = json_copy(json_object_get(then, "attributes"));
    if (order->erases) {
        remove_personal(run, then, values);
    }
    order->is_exempt = !order->erases;
    order->write = json_pack(
        "{s:s, s:s, s:O, s:O, s:o, s:O, s:O, s:s, s:s}", "id", order->id, "machine", run->machine,
        "machine_version", json_object_get(then, "machine_version"), "state",
        json_object_get(then, "state"), "attributes", values, "created_at",
        json_object_get(then, "created_at"), "since", json_object_get(then, "entered_at"), "reason",
        run->ctl->reason, "request_id", order->erases ? MARK_TO_ERASE : MARK_WHOLE);
}

/* Treats NULL like JSON null. */
static bool
is_same_value(const json_t *a, const json_t *b)
{
    return json_equal(a, b != NULL ? b : json_null()) != 0;
}

/* Reports whether `one` has a value that `other` does not have. */
static bool
has_other_value(const struct repair *run, const json_t *one, const json_t *other,
                bool skips_personal)
{
    const char *name = NULL;
    json_t *value = NULL;
    bool differs = false;
    json_object_foreach(json_object_get(one, "attributes"), name, value)
    {
        differs |= !(skips_personal && repair_is_personal(run, name)) &&
                   !is_same_value(value, repair_value(run, other, name));
    }
    return differs;
}

/* Reports whether this test node contradicts the import, which may come from an earlier one. */
static bool
contradicts_import(const struct repair *run, const json_t *then, const json_t *history)
{
    const json_t *import = json_array_get(history, 0);
    const bool is_erased =
        repair_has_mark(import, MARK_TO_ERASE) || repair_last_erasure(history, INT64_MAX) != NULL;
    return json_integer_at(then, "seq") < json_integer_at(import, "seq") &&
           (!repair_has_text(import, "to", repair_text(then, "state")) ||
            has_other_value(run, then, import, is_erased) ||
            has_other_value(run, import, then, is_erased));
}

/* Examines an order that both sides have. `history` is the cluster's. */
static void
check_earlier_import(struct repair *run, struct repair_candidate *order, const json_t *history)
{
    const json_t *first = json_array_get(history, 0);
    if (!repair_has_mark(first, MARK_WHOLE)) {
        return;
    }
    const bool is_requested = repair_is_requested(run, order);
    order->code = contradicts_import(run, order->then, history) ? "differs" : NULL;
    order->is_done = order->code == NULL;
    if (repair_last_erasure(history, INT64_MAX) != NULL) {
        return;
    }
    if (repair_has_mark(first, MARK_TO_ERASE)) {
        order->erases = true; /* The earlier run was interrupted after the import. */
    } else if (is_requested) {
        order->is_done = false;
        order->code = "needs_erasure";
    } else {
        order->is_exempt = true;
    }
}

static void
decide_removed(struct repair *run, struct repair_candidate *order, json_t *history)
{
    struct bytes period;
    if (repair_is_same_order(order->now, order->then)) {
        check_earlier_import(run, order, history);
        return;
    }
    const bool is_requested = repair_is_requested(run, order);
    const json_t *ending = repair_last_entry(history);
    const int64_t ended_at = json_integer_at(ending, "at");
    if (history == NULL) {
        order->code = "too_new"; /* As a live order, it would hold stock and be shipped again. */
    } else if (repair_is_due(machine_keep(run->latest, &period), ended_at)) {
        order->code = "due";
    } else if (order->now != NULL) {
        order->code = "id_reused";
    } else if ((uint64_t)json_integer_at(ending, "seq") >= run->first_seq) {
        order->code = "not_removed";
    } else {
        order->erases = is_requested || repair_is_pending(run, order) ||
                        repair_was_erased(history, INT64_MAX) ||
                        repair_is_due(machine_forget(run->latest, &period), ended_at);
        plan_import(run, order);
    }
}

const struct repair_mode repair_removed = {.method = "order.create",
                                           .event = "@import",
                                           .list = list_removed,
                                           .history_side = choose_removed_history,
                                           .decide = decide_removed};
