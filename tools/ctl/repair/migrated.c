/*
 * `order repair --migration` restores the values that a migration has dropped or replaced.
 * Thread: main.
 *
 * Clients write while a migration runs, so no backup has the right moment for all orders. The
 * values come from each order's history, and from the test node only if retention has removed the
 * event that set them.
 */
#include <stdio.h>

#include "bulk/window.h"
#include "machine/lineage.h"
#include "repair/facts.h"
#include "repair/reads.h"
#include "repair/rules.h"
#include "tools/json.h"
#include "tools/results.h"

/* An order that has passed the wrong version. */
struct passage {
    struct repair *run;
    struct repair_candidate *order;
    const json_t *history;
    size_t index;         /* The position of the migration in `history`. */
    json_t *later;        /* The effective events after the migration. */
    int64_t left_version; /* The machine version before the migration. */
    json_t *values;       /* The values to restore, under the names of --value. */
    char mark[sizeof REPAIR_MARK_MIGRATED "4294967295."]; /* Names the wrong version. */
};

static bool
is_older_than_version(const struct repair *run, const json_t *order)
{
    const json_int_t first = json_integer_at(json_array_get(run->versions, 0), "version");
    const json_t *version = json_array_get(run->versions, run->ctl->migration - (uint64_t)first);
    return json_integer_at(order, "created_at") <= json_integer_at(version, "at");
}

static void
list_migrated(struct repair *run)
{
    struct repair_pages pages = {.side = run->ctl,
                                 .method = "order.list",
                                 .params = json_pack("{s:s}", "machine", run->machine)};
    bool has_personal = false;
    for (uint32_t i = 0; i < run->ctl->values_count; i++) {
        has_personal |= repair_is_personal(run, run->ctl->values[i]);
    }
    if (has_personal) {
        repair_requests_add_pending(run, run->ctl);
    }
    while (repair_next_page(run, &pages)) {
        json_t *ids = json_array();
        for (size_t i = 0; i < json_array_size(pages.orders); i++) {
            const json_t *order = json_array_get(pages.orders, i);
            if ((uint64_t)json_integer_at(order, "machine_version") >= run->ctl->migration &&
                (json_integer_at(order, "version") > 1 || is_older_than_version(run, order))) {
                (void)json_array_append(ids, json_object_get(order, "id"));
            }
        }
        repair_batch(run, ids);
        json_decref(ids);
    }
}

static struct ctl *
choose_migrated_history(struct repair *run, const struct repair_candidate *order)
{
    return repair_has_text(order->now, "machine", run->machine) ? run->ctl : NULL;
}

/* -- The migration --------------------------------------------------------------------------- */

static bool
is_migration(const json_t *event)
{
    return json_is_true(json_object_get(event, "migration"));
}

/* Finds the event with which the order has reached or skipped the wrong version. */
static bool
find_migration(struct passage *passage)
{
    const int64_t wrong = (int64_t)passage->run->ctl->migration;
    const json_t *event = NULL, *before = NULL;
    while ((event = json_array_get(passage->history, passage->index)) != NULL &&
           json_integer_at(event, "machine_version") < wrong) {
        before = event;
        passage->index++;
    }
    if (is_migration(event) && repair_has_mark(event, REPAIR_MARK)) {
        return false; /* An earlier repair has moved this ended order. */
    }
    /* An order that --removed has imported has lost its earlier events. */
    const bool is_first =
        json_integer_at(event, "version") == 1 && !repair_has_mark(event, REPAIR_MARK);
    if (before != NULL || is_first) {
        passage->left_version = json_integer_at(before, "machine_version");
        return is_migration(event);
    }
    if (is_migration(event) && json_integer_at(event, "machine_version") == wrong) {
        passage->left_version = wrong - 1;
        return true;
    }
    if (is_older_than_version(passage->run, passage->order->now)) {
        passage->order->code = "history_removed";
    }
    return false;
}

/* Returns the value before the migration, which may be JSON null. Returns NULL if it is unknown. */
static json_t *
find_earlier_value(struct passage *passage, const char *name)
{
    const json_t *then = passage->order->then;
    for (size_t i = passage->index; i-- > 0;) {
        json_t *value = repair_value(passage->run, json_array_get(passage->history, i), name);
        if (value != NULL) {
            return value;
        }
    }
    const int64_t first = json_integer_at(json_array_get(passage->history, 0), "version");
    if (first == 1) {
        return json_null();
    }
    /* The retained events must cover all versions between the test node's and the migration. */
    const int64_t version = json_integer_at(then, "version");
    if (!repair_is_same_order(passage->order->now, then) || version < first - 1 ||
        version >= first + (int64_t)passage->index) {
        return NULL;
    }
    if (passage->index == 0) {
        passage->left_version = json_integer_at(then, "machine_version");
    }
    json_t *value = repair_value(passage->run, then, name);
    return value != NULL ? value : json_null();
}

static void
note_use(struct repair_candidate *order, const json_t *event, const char *name)
{
    order->used = order->used != NULL ? order->used : json_array();
    json_add(order->used, json_pack("{s:O, s:O, s:s}", "seq", json_object_get(event, "seq"),
                                    "event", json_object_get(event, "event"), "attribute", name));
}

/* A later migration that only renames the value, or gives it a default, does not replace it. That
 * of a repair gives no defaults: see changes_only_repaired(). */
static bool
replaces_value(const struct repair *run, const json_t *event, const char *name, const json_t *wrong)
{
    const json_t *value = repair_value(run, event, name);
    if (value == NULL) {
        return repair_event_may_compute(run, event, name);
    }
    const bool is_default = json_is_null(wrong) && !repair_has_mark(event, REPAIR_MARK);
    return !is_migration(event) || !(is_default || repair_is_equal(value, wrong));
}

/* Returns the first event that has replaced the wrong value, or NULL. Notes the events that have
 * read it, or a later value that may be computed from it. `right` may be NULL. */
static const json_t *
follow_wrong_value(const struct passage *passage, const char *name, const json_t *wrong,
                   const json_t *right)
{
    const struct repair *run = passage->run;
    const json_t *writer = NULL;
    bool is_wrong = true;
    for (size_t i = 0; is_wrong && i < json_array_size(passage->later); i++) {
        const json_t *event = json_array_get(passage->later, i);
        const json_t *value = repair_value(run, event, name);
        const bool reads = repair_event_reads(run, event, name);
        if (reads) {
            note_use(passage->order, event, name);
        }
        if (replaces_value(run, event, name, wrong)) {
            writer = writer != NULL ? writer : event;
            is_wrong = is_migration(event) ? right == NULL || !repair_is_equal(value, right)
                                           : reads && repair_event_may_compute(run, event, name);
        }
        wrong = value != NULL ? value : wrong;
    }
    return writer;
}

static bool
is_erasure_due(const struct passage *passage)
{
    const json_t *now = passage->order->now;
    struct bytes period;
    return json_is_true(json_object_get(now, "final")) &&
           repair_is_due(machine_forget(passage->run->latest, &period),
                         json_integer_at(now, "entered_at"));
}

/* Returns the reason why a personal value must not or cannot return, or NULL. */
static const char *
find_erasure(const struct passage *passage)
{
    const json_t *migration = json_array_get(passage->history, passage->index);
    const json_t *erasure = repair_last_erasure(passage->history, INT64_MAX);
    /* The migration may have dropped the value that a request names. */
    const bool was_requested = repair_is_requested_in(passage->run, passage->history);
    const bool is_requested = repair_is_requested(passage->run, passage->order) || was_requested;
    if (repair_is_pending(passage->run, passage->order)) {
        return "requested";
    }
    if (json_integer_at(erasure, "version") <= json_integer_at(migration, "version")) {
        /* The request may have missed the order. */
        return is_requested ? "needs_erasure" : is_erasure_due(passage) ? "due" : NULL;
    }
    if (!repair_was_erased(passage->history, INT64_MAX)) {
        /* A repair has reverted the erasure, but not that of the history. */
        return is_requested ? "needs_erasure" : "history_removed";
    }
    if (is_requested || !repair_is_scheduled(erasure)) {
        return "requested";
    }
    struct bytes period;
    return repair_is_due(machine_forget(passage->run->latest, &period),
                         json_integer_at(repair_last_entry(passage->history), "at"))
               ? "due"
               : "history_removed";
}

/* Reports whether `migrate` of a version would change a value, which may be JSON null. */
static bool
changes_value(const struct repair *run, const struct machine *version, const char *name,
              const json_t *value)
{
    const int32_t found = repair_find_attribute(run, version, name);
    if (found < 0) { /* After the wrong version, this only continues its mistake. */
        return machine_version(version) < run->ctl->migration && !json_is_null(value);
    }
    const uint16_t attribute = (uint16_t)found;
    return lineage_has_migration(version) &&
           (lineage_sets(version, attribute) || lineage_renames_values(version, attribute) ||
            lineage_late_source(version, attribute).data != NULL ||
            (json_is_null(value)
                 ? lineage_defaults(version, attribute)
                 : lineage_drops(version, machine_attribute_name(version, attribute))));
}

/* One event can pass several versions, and shows only their joint result. So the value before that
 * event is right only if no other version, up to `last`, would have changed it. */
static bool
is_changed_by_other_version(const struct passage *passage, const char *name, const json_t *right,
                            int64_t last)
{
    const struct repair *run = passage->run;
    bool is_changed = false;
    for (const struct machine *version = run->latest;
         version != NULL && machine_version(version) > passage->left_version;
         version = lineage_before(version)) {
        is_changed |= machine_version(version) <= last &&
                      machine_version(version) != run->ctl->migration &&
                      changes_value(run, version, name, right);
    }
    return is_changed;
}

/* Adds the attribute to `values` if it needs a repair. Returns the reason for a skip, or NULL. */
static const char *
examine_value(struct passage *passage, const char *name)
{
    const struct repair *run = passage->run;
    const json_t *now = passage->order->now;
    const char *erasure = repair_is_personal(run, name) ? find_erasure(passage) : NULL;
    const json_t *migration = json_array_get(passage->history, passage->index);
    const json_t *wrong = repair_value(run, migration, name);
    if (erasure != NULL) {
        return erasure;
    }
    json_t *right = find_earlier_value(passage, name);
    if (wrong == NULL || (right != NULL && repair_is_equal(right, wrong))) {
        /* The steps of the wrong version and of another one may have cancelled each other. */
        return is_changed_by_other_version(passage, name, right != NULL ? right : json_null(),
                                           json_integer_at(migration, "machine_version"))
                   ? "converted"
                   : NULL;
    }
    const json_t *writer = follow_wrong_value(passage, name, wrong, right);
    if (repair_has_mark(writer, passage->mark)) {
        passage->order->is_done = true;
        return NULL;
    }
    if (right == NULL) {
        return "history_removed";
    }
    const int64_t own_version = json_integer_at(now, "machine_version");
    /* Another version can give the old value on purpose or by chance. Only the user knows which. */
    if (is_changed_by_other_version(passage, name, right, own_version)) {
        return writer != NULL ? "set_later" : "converted";
    }
    if (repair_is_equal(right, repair_value(run, now, name))) {
        return NULL;
    }
    if (writer != NULL) {
        return "set_later";
    }
    /* A later version may be meant to correct the value too, and would change the right one. */
    if (!json_is_true(json_object_get(now, "final")) &&
        repair_is_converted(run, name, own_version, machine_version(run->latest))) {
        return "not_migrated";
    }
    (void)json_object_set(passage->values, name, right);
    return NULL;
}

/* -- The amendment --------------------------------------------------------------------------- */

/* Returns the values under their names in a version, or NULL if it does not declare all. */
static json_t *
name_values(const struct passage *passage, const struct machine *version)
{
    const char *name = NULL;
    json_t *value = NULL, *named = json_object();
    json_object_foreach(passage->values, name, value)
    {
        const int32_t attribute = repair_find_attribute(passage->run, version, name);
        if (attribute < 0) {
            json_decref(named);
            return NULL;
        }
        const struct bytes own = machine_attribute_name(version, (uint16_t)attribute);
        (void)json_object_setn(named, (const char *)own.data, own.size, value);
    }
    return named;
}

/* Reports whether `other` has all values of `one` that are not repaired. */
static bool
has_the_rest(const struct passage *passage, const json_t *one, const json_t *other)
{
    const struct repair *run = passage->run;
    const char *name = NULL;
    json_t *value = NULL;
    bool has = true;
    json_object_foreach(json_object_get(one, "attributes"), name, value)
    {
        has &= repair_value(run, passage->order->write, name) != NULL ||
               repair_is_equal(value, repair_value(run, other, name));
    }
    return has;
}

/* The migration of an ended order may only rename: it must not add, drop or convert any value, nor
 * be meant to convert a repaired one. */
static bool
changes_only_repaired(const struct passage *passage, const json_t *after)
{
    const json_t *now = passage->order->now;
    const char *name = NULL;
    json_t *value = NULL;
    bool is_converted = false;
    json_object_foreach(passage->values, name, value)
    {
        is_converted |= is_changed_by_other_version(passage, name, value,
                                                    json_integer_at(after, "machine_version"));
    }
    return !is_converted && json_is_true(json_object_get(after, "final")) &&
           lineage_is_same(passage->run->latest, LINEAGE_STATE,
                           bytes_text(repair_text(now, "state")),
                           bytes_text(repair_text(after, "state"))) &&
           has_the_rest(passage, now, after) && has_the_rest(passage, after, now);
}

/* `machine migrate` omits ended orders, so their amendment includes the migration. A dry run shows
 * whether that would change anything else. If it is refused, the real write reports why. */
static void
add_migration(const struct passage *passage, const struct machine *version)
{
    struct repair *run = passage->run;
    struct repair_candidate *order = passage->order;
    json_set(order->write, "machine_version", json_integer(machine_version(version)));
    json_set(order->write, "migration", json_true());
    json_t *params = json_copy(order->write);
    json_set(params, "dry_run", json_true());
    struct qo_request *request = repair_make_request("order.amend", QO_EFFECT_WRITE, params);
    struct qo_result *result = bulk_call(run->ctl, request);
    if (qo_result_outcome(result) == QO_OUTCOME_OK) {
        json_t *after = json_of_result(result);
        if (!changes_only_repaired(passage, after)) {
            json_decref(order->write);
            order->write = NULL;
            order->code = "converted";
        }
        json_decref(after);
    } else if (qo_result_outcome(result) != QO_OUTCOME_REFUSED) {
        (void)repair_check(run, run->ctl, result);
    }
    qo_result_free(result);
    qo_request_free(request);
}

static void
plan_amendment(const struct passage *passage)
{
    const struct repair *run = passage->run;
    struct repair_candidate *order = passage->order;
    const struct machine *own = repair_definition(run, order->now), *target = NULL;
    json_t *named = NULL;
    for (const struct machine *version = run->latest; version != lineage_before(own);
         version = lineage_before(version)) {
        json_t *older = name_values(passage, version);
        if (older != NULL) {
            json_decref(named);
            named = older;
            target = version;
        }
    }
    if (target != own && !json_is_true(json_object_get(order->now, "final"))) {
        order->code = "not_migrated";
        json_decref(named);
        return;
    }
    order->write = repair_make_amendment(run, order->now, passage->mark, named);
    if (target != own) {
        add_migration(passage, target);
    }
}

static void
note_skip(struct repair_candidate *order, const char *code, const char *name)
{
    order->skipped = order->skipped != NULL ? order->skipped : json_array();
    json_add(order->skipped, json_pack("{s:s, s:s}", "code", code, "attribute", name));
}

static void
decide_migrated(struct repair *run, struct repair_candidate *order, json_t *history)
{
    struct passage passage = {.run = run, .order = order, .history = history};
    if (history == NULL || !find_migration(&passage)) {
        return;
    }
    (void)snprintf(passage.mark, sizeof passage.mark, REPAIR_MARK_MIGRATED "%u.",
                   (unsigned)run->ctl->migration);
    passage.later = repair_effective_events(history, json_array_get(history, passage.index));
    passage.values = json_object();
    for (uint32_t i = 0; i < run->ctl->values_count; i++) {
        const char *code = examine_value(&passage, run->ctl->values[i]);
        if (code != NULL && repair_is_rightful(code)) {
            order->code = code;
        } else if (code != NULL) {
            note_skip(order, code, run->ctl->values[i]);
        }
    }
    if (json_object_size(passage.values) > 0) {
        plan_amendment(&passage);
    }
    json_decref(passage.later);
    json_decref(passage.values);
}

const struct repair_mode repair_migrated = {.method = "order.amend",
                                            .event = "@amend",
                                            .list = list_migrated,
                                            .history_side = choose_migrated_history,
                                            .decide = decide_migrated};
