/* See losses.h. Thread: main. */
#include "losses.h"

#include <inttypes.h>
#include <stdio.h>

#include "apply/forget_due.h"
#include "common/assert.h"
#include "common/clock.h"
#include "report.h"
#include "store/forget.h"

enum { REQUESTS_MAX = 16 }; /* For the erasure of one order. */

void
losses_begin(struct losses *losses, struct store *restored, uint32_t items_max)
{
    *losses = (struct losses){.restored = store_view_begin(restored),
                              .items_max = items_max,
                              .orders = json_object(),
                              .taken = json_object(),
                              .erasures = json_object(),
                              .capacities = json_object(),
                              .epoch = store_applied(restored)->epoch,
                              .seq = store_applied(restored)->seq,
                              .latest_at = store_applied(restored)->time,
                              .recent = mem_zalloc(items_max * sizeof *losses->recent)};
}

static json_t *
find_item(const json_t *set, struct bytes key)
{
    return json_object_getn(set, (const char *)key.data, key.size);
}

/* Takes `value`. */
static void
put_item(struct losses *losses, json_t *set, struct bytes key, json_t *value)
{
    if (json_object_size(set) < losses->items_max || find_item(set, key) != NULL) {
        int status = json_object_setn_new(set, (const char *)key.data, key.size, value);
        QO_POST(status == 0);
        return;
    }
    json_decref(value);
    if (set == losses->erasures || losses->overflow == NULL) {
        losses->overflow = set == losses->erasures     ? "erasures"
                           : set == losses->capacities ? "capacities"
                                                       : "orders";
    }
}

/* -- Erasures ---------------------------------------------------------------------------------- */

static const struct machine *
machine_in(const struct store_view *view, uint16_t definition)
{
    const struct registry *registry = store_registry(store_view_store(view));
    return registry_get(registry, REGISTRY_PUBLISHED, definition)->machine;
}

static bool
read_order(struct losses *losses, struct store_view *view, struct bytes id,
           struct order_record *record_out)
{
    buf_clear(&losses->record);
    return store_view_get_order(view, id, &losses->record) &&
           order_record_decode(buf_bytes(&losses->record), record_out);
}

struct erasure {
    struct bytes id;
    const struct machine *machine;
    const struct order_record *order; /* NULL if retention has removed it. */
    struct bytes state;               /* Its final state. BYTES_NONE while the erasure waits. */
    int64_t scheduled_at;             /* The time of a scheduled erasure; 0 for a request. */
    struct bytes actor, reason;
};

/* Returns NULL for an empty string. */
static json_t *
request_text(struct bytes text)
{
    return text.size > 0 ? report_text(text) : NULL;
}

/* An order can have several requests, such as a faulty job's and its customer's. Returns
 * `requests`. */
static json_t *
add_request(json_t *requests, const struct erasure *erasure)
{
    json_t *request = json_pack("{s:o?, s:o?}", "actor", request_text(erasure->actor), "reason",
                                request_text(erasure->reason));
    if (json_array_size(requests) < REQUESTS_MAX && !report_list_has(requests, request)) {
        json_array_append(requests, request);
    }
    json_decref(request);
    return requests;
}

/* Reports whether the restored cluster would erase the order by its own rules, once it resumes.
 * Other scheduled erasures followed from a later change, which may be the mistake. */
static bool
is_due(const struct losses *losses, const struct order_record *old, int64_t erased_at)
{
    const struct registry *registry = store_registry(store_view_store(losses->restored));
    const struct definition *definition =
        registry_get(registry, REGISTRY_PUBLISHED, old->definition);
    uint16_t machine = definition->machine_number;
    int64_t now = erased_at < clock_wall_us() ? erased_at : clock_wall_us();
    int64_t period = period_at(registry, REGISTRY_PUBLISHED, machine, now, machine_forget).us;
    return machine_state_final(definition->machine, old->state) && period != 0 &&
           old->updated_at + period <= now &&
           old->seq < forget_limit(store_view_keep(losses->restored), machine);
}

/* Reports whether a later epoch went back before the restored order. Its order with that id is then
 * probably the same one, sent again. Otherwise retention has freed the id. */
static bool
has_never_had(const struct losses *losses, struct store_view *view, const struct order_record *old)
{
    int32_t machine = registry_machine(store_registry(store_view_store(view)), REGISTRY_PUBLISHED,
                                       machine_name(machine_in(losses->restored, old->definition)));
    return store_view_applied(view)->epoch != store_view_applied(losses->restored)->epoch &&
           keep_first(store_view_keep(view), (uint16_t)machine) <= old->entered_seq;
}

/* An amendment releases stock that the lost events may have spent. */
static bool
can_amend(const struct machine *machine, struct bytes state)
{
    int32_t number = machine_state_find(machine, state);
    bool has_stock = false;
    for (uint16_t i = 0; i < machine_kind_count(machine); i++) {
        has_stock = has_stock || machine_kind_counts(machine, i);
    }
    return !has_stock && number >= 0 && machine_state_final(machine, (uint16_t)number);
}

static void
note_erasure(struct losses *losses, struct store_view *view, const struct erasure *erasure)
{
    char key[QO_ID_MAX + 32];
    struct order_record old;
    struct bytes machine = machine_name(erasure->machine);
    bool exists = read_order(losses, losses->restored, erasure->id, &old);
    const struct machine *old_machine =
        exists ? machine_in(losses->restored, old.definition) : NULL;
    bool is_alike = exists && bytes_equal(machine_name(old_machine), machine);
    bool is_same = is_alike &&
                   (erasure->order != NULL ? erasure->order->created_at == old.created_at
                                           : !json_is_true(find_item(losses->orders, erasure->id)));
    bool is_scheduled = erasure->scheduled_at != 0, has_ended = erasure->state.data != NULL;
    (void)snprintf(key, sizeof key, "%d %.*s", is_same, BYTES_FORMAT(erasure->id));
    const json_t *known = find_item(losses->erasures, bytes_text(key));
    json_t *requests =
        known != NULL ? add_request(json_object_get(known, "requests"), erasure) : NULL;
    if (json_is_false(json_object_get(known, "scheduled")) && (is_scheduled || !has_ended)) {
        return;
    }
    /* Half of the list is reserved for requests. */
    if (is_scheduled && (!is_same || !is_due(losses, &old, erasure->scheduled_at) ||
                         json_object_size(losses->erasures) >= losses->items_max / 2)) {
        losses->scheduled_erasures += is_same;
        return;
    }
    bool is_twin = is_alike && !is_same && has_never_had(losses, view, &old);
    bool is_revived =
        (is_same || is_twin) && has_ended && !machine_state_final(old_machine, old.state);
    put_item(
        losses, losses->erasures, bytes_text(key),
        json_pack("{s:o, s:o, s:b, s:b, s:b, s:b, s:o, s:b, s:o, s:o}", "id",
                  report_text(erasure->id), "machine", report_text(machine), "scheduled",
                  is_scheduled, "restored", is_same || is_twin, "recreated", is_twin, "completed",
                  has_ended, "created_at", exists ? json_integer(old.created_at) : json_null(),
                  "live_again", is_revived, "amend_to",
                  report_text(is_revived && can_amend(old_machine, erasure->state) ? erasure->state
                                                                                   : BYTES_NONE),
                  "requests",
                  known != NULL ? json_incref(requests) : add_request(json_array(), erasure)));
}

/* Notes a request that has left no event: it waits, or follows another erasure. */
static void
note_request(struct losses *losses, struct store_view *view, struct bytes id, struct bytes actor,
             struct bytes reason)
{
    struct order_record order, old;
    struct store_forgotten forgotten;
    if (!read_order(losses, view, id, &order)) {
        return;
    }
    bool is_repeat =
        read_order(losses, losses->restored, id, &old) && old.created_at == order.created_at &&
        store_view_get_forgotten(losses->restored, id, &forgotten) && forgotten.seq == old.seq;
    const struct machine *machine = machine_in(view, order.definition);
    bool has_ended = machine_state_final(machine, order.state);
    if (!is_repeat) {
        struct bytes state = has_ended ? machine_state_name(machine, order.state) : BYTES_NONE;
        note_erasure(losses, view,
                     &(struct erasure){.id = id,
                                       .machine = machine,
                                       .order = &order,
                                       .state = state,
                                       .actor = actor,
                                       .reason = reason});
    }
}

/* Reports whether the period `forget` has caused an erasure. Only requests have a reason. */
static bool
is_by_period(struct bytes actor, struct bytes reason)
{
    return reason.size == 0 && bytes_equal(actor, bytes_text("timer"));
}

/* Retention erases an amended order before it removes it (apply/retention/keep.c). */
static bool
is_by_retention(const struct store_view *view, const struct event_record *event)
{
    const struct registry *registry = store_registry(store_view_store(view));
    uint16_t machine =
        registry_get(registry, REGISTRY_PUBLISHED, event->definition)->machine_number;
    int64_t period = keep_period(registry, REGISTRY_PUBLISHED, machine, event->at);
    return event->actor.size == 0 && bytes_equal(event->reason, bytes_text("retention")) &&
           period != 0 && event->entered_at + period <= event->at;
}

static void
note_waiting(struct losses *losses, struct store_view *view)
{
    struct store_forgets *rows = store_forgets_begin(view, STORE_WAITING, BYTES_NONE);
    struct store_waiting waiting;
    struct buf row = {0};
    struct bytes id;
    while (store_forgets_next(rows, &id)) {
        buf_clear(&row);
        if (store_get_waiting(store_view_store(view), id, &row, &waiting) &&
            !is_by_period(waiting.actor, waiting.reason)) {
            note_request(losses, view, id, waiting.actor, waiting.reason);
        }
    }
    store_forgets_end(rows);
    buf_free(&row);
}

/* -- Events ------------------------------------------------------------------------------------ */

static void
note_event(struct losses *losses, struct store_view *view, const struct event_record *event)
{
    struct order_record order;
    losses->events++;
    losses->epoch = event->epoch;
    losses->seq = event->seq;
    losses->latest_at = event->at > losses->latest_at ? event->at : losses->latest_at;
    losses->recent[event->seq % losses->items_max] =
        (struct ancestor){event->epoch, event->seq, event->at};
    if (event->version == 1 || find_item(losses->orders, event->id) == NULL) {
        put_item(losses, losses->orders, event->id, json_boolean(event->version == 1));
    }
    if (event->event == RECORD_FORGET) {
        bool is_scheduled =
            is_by_period(event->actor, event->reason) || is_by_retention(view, event);
        const struct machine *machine = machine_in(view, event->definition);
        bool exists = read_order(losses, view, event->id, &order) &&
                      order.created_at <= event->at && order.version >= event->version;
        note_erasure(losses, view,
                     &(struct erasure){event->id, machine, exists ? &order : NULL,
                                       machine_state_name(machine, event->to),
                                       is_scheduled ? event->at : 0, event->actor, event->reason});
    }
}

/* Reports whether an event is neither restored nor noted. Its history shares no event after
 * `shared_seq` with the restored one. */
static bool
is_new_event(const struct losses *losses, const struct event_record *event, uint64_t shared_seq)
{
    const struct ancestor *noted = &losses->recent[event->seq % losses->items_max];
    if (event->epoch > losses->epoch || event->at > losses->latest_at) {
        return true;
    }
    if (event->epoch < losses->epoch) {
        return false;
    }
    bool has_twin = noted->epoch == event->epoch && noted->seq == event->seq;
    return event->seq > losses->seq ||
           (has_twin ? noted->at != event->at : event->seq > shared_seq);
}

/* Notes the new events from `from` on. */
static void
note_events(struct losses *losses, struct store_view *view, uint64_t from, uint64_t shared_seq)
{
    struct store_events *events = store_events_begin(view, from, true);
    struct event_record event;
    struct bytes encoded;
    uint64_t seq;
    while (store_events_next(events, &seq, &encoded)) {
        bool is_decoded = event_record_decode(seq, encoded, &event);
        QO_ASSERT(is_decoded);
        if (is_new_event(losses, &event, shared_seq)) {
            note_event(losses, view, &event);
        }
    }
    store_events_end(events);
}

void
losses_note_store(struct losses *losses, struct store *store)
{
    struct store_view *view = store_view_begin(store);
    struct ancestor shared;
    bool is_same_epoch = store_applied(store)->epoch == losses->epoch;
    bool is_forked = !is_same_epoch && ancestry_find_fork(losses->restored, view, &shared);
    note_events(losses, view, is_same_epoch ? losses->seq + 1 : 1,
                is_forked ? shared.seq : UINT64_MAX);
    note_waiting(losses, view);
    store_view_end(view);
}

/* -- Commands ---------------------------------------------------------------------------------- */

static void
note_capacity(struct losses *losses, const struct command *command)
{
    struct bytes name = command->resource_name.size > 0 ? command->resource_name : bytes_text("*");
    json_t *key =
        json_sprintf("%.*s/%.*s", BYTES_FORMAT(command->resource_kind), BYTES_FORMAT(name));
    put_item(losses, losses->capacities, bytes_text(json_string_value(key)),
             json_pack("[s, s, O, o]", "resource", "put", key,
                       json_sprintf("%" PRId64, command->capacity)));
    json_decref(key);
}

static void
note_take(struct losses *losses, const struct command_result *result)
{
    const struct applied_point *restored = store_view_applied(losses->restored);
    for (uint32_t i = 0; i < result->outcomes_count; i++) {
        const struct receipt *receipt = &result->outcomes[i].receipt;
        if (receipt->epoch != restored->epoch || receipt->seq > restored->seq) {
            put_item(losses, losses->taken, receipt->id, json_true());
        }
    }
}

void
losses_note_entry(struct losses *losses, struct store *store, struct bytes entry,
                  const struct apply_results *results, struct arena *arena)
{
    struct entry_header header;
    struct cursor commands;
    struct command command;
    struct store_view *view = store_view_begin(store);
    if (results->events_count > 0) {
        note_events(losses, view, store_applied(store)->seq - results->events_count + 1,
                    UINT64_MAX);
    }
    bool is_decoded = entry_open(entry, &header, &commands);
    for (uint32_t i = 0; i < results->commands_count; i++) {
        const struct command_result *result = &results->commands[i];
        is_decoded = is_decoded && entry_next(&commands, arena, &command);
        QO_ASSERT(is_decoded); /* The entry was executed. */
        if (result->failed) {
            continue;
        }
        if (command.kind == COMMAND_TAKE) {
            note_take(losses, result);
        } else if (command.kind == COMMAND_RESOURCE && result->outcomes->changed) {
            note_capacity(losses, &command);
        } else if (command.kind == COMMAND_FORGET && command.forget->reason.data != NULL) {
            const struct forget *forget = command.forget;
            bool by_caller = forget->actor.data == NULL && command.caller != NULL;
            note_request(losses, view, forget->id,
                         by_caller ? command.caller->principal : forget->actor, forget->reason);
        }
    }
    store_view_end(view);
}

/* -- The report -------------------------------------------------------------------------------- */

/* Appends the values of a set to a list, or its keys if the values are only flags. */
static void
move_set(json_t *set, json_t *list)
{
    for (void *at = json_object_iter(set); at != NULL; at = json_object_iter_next(set, at)) {
        json_t *value = json_object_iter_value(at);
        json_array_append_new(list, json_is_boolean(value) ? json_string(json_object_iter_key(at))
                                                           : json_incref(value));
    }
    json_decref(set);
}

void
losses_finish(struct losses *losses, json_t *report)
{
    char why[128];
    if (losses->overflow != NULL) {
        (void)snprintf(why, sizeof why, "the report lists only the first %" PRIu32 " %s",
                       losses->items_max, losses->overflow);
        report_add_unread(report, store_view_applied(losses->restored)->time, 0, why);
    }
    json_object_set_new(report, "events", json_integer((json_int_t)losses->events));
    json_object_set_new(report, "scheduled_erasures",
                        json_integer((json_int_t)losses->scheduled_erasures));
    move_set(losses->orders, json_object_get(report, "orders"));
    move_set(losses->taken, json_object_get(report, "taken"));
    move_set(losses->erasures, json_object_get(report, "erasures"));
    move_set(losses->capacities, json_object_get(report, "commands"));
    store_view_end(losses->restored);
    buf_free(&losses->record);
    mem_free(losses->recent);
}
