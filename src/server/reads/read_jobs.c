/* See read_jobs.h. Thread: reader. */
#include "read_jobs.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/assert.h"
#include "common/level.h"
#include "common/limits.h"
#include "feed/feed.h"
#include "machine/machine.h"
#include "reading.h"
#include "render/render.h"
#include "store/principals.h"

/* -- Orders ----------------------------------------------------------------------------------- */

static void
read_as_of(struct reading *reading)
{
    const struct wire_request *wire = reading->wire;
    int64_t last = store_view_applied(reading->view)->time;
    if (wire->as_of > last) {
        const struct wire_failure failure = {.error = QO_BAD_REQUEST,
                                             .field = bytes_text("as_of"),
                                             .has_limit = true,
                                             .limit = last};
        reading_fail(reading, &failure);
        return;
    }
    struct order_record record;
    enum feed_past past =
        feed_read_as_of(reading->view, wire->id, wire->as_of, &reading->job->arena, &record);
    if (past != FEED_PAST_FOUND) {
        reading_fail_not_found(reading, past == FEED_PAST_REMOVED ? "history" : "order");
        return;
    }
    struct wire_order order = reading_render_order(reading, wire->id, &record);
    wire_put_result(reading->out, wire->msgid);
    wire_put_order_get(reading->out, &order, reading->applied_seq);
}

static void
read_get(struct reading *reading)
{
    struct wire_order order;
    if (!reading_admits_order(reading, reading->wire->id)) {
        return;
    }
    if (reading->wire->has_as_of) {
        read_as_of(reading);
    } else if (!reading_get_order(reading, reading->wire->id, &order)) {
        reading_fail_not_found(reading, "order");
    } else {
        wire_put_result(reading->out, reading->wire->msgid);
        wire_put_order_get(reading->out, &order, reading->applied_seq);
    }
}

static void
read_get_many(struct reading *reading)
{
    const struct wire_texts *ids = &reading->wire->ids;
    wire_put_result(reading->out, reading->wire->msgid);
    struct wire_list list = wire_begin_list(reading->out, WIRE_LIST_GET_MANY);
    bool more = false;
    for (uint32_t i = 0; i < ids->count && !more; i++) {
        struct wire_order order;
        if (!reading_admits_order(reading, ids->items[i])) {
            return;
        }
        size_t before = reading->out->size;
        bool found = reading_get_order(reading, ids->items[i], &order);
        if (!found && reading->job->may_lack_entries) {
            reading_fail_not_found(reading, "order");
            return;
        }
        wire_put_order(reading->out, found ? &order : NULL);
        if (reading_fits(reading, before)) {
            wire_list_added(&list);
        } else {
            more = true;
        }
    }
    wire_end_list(&list, (struct wire_page){.more = more, .applied_seq = reading->applied_seq});
}

/* The list in an answer to which append_event() adds events. */
struct event_sink {
    struct reading *reading;
    struct wire_list *list;
    size_t start, bytes_max; /* Where the list starts in the message, and its maximum size. */
};

static bool
append_event(void *context, const struct event_record *event, const struct definition *definition)
{
    struct event_sink *sink = context;
    struct buf *out = sink->reading->out;
    size_t before = out->size;
    QO_ASSERT(before >= sink->start);
    struct wire_event rendered =
        render_event(event, definition, reading_definition(sink->reading, event->left));
    wire_put_event(out, &rendered);
    /* The first event is always added. It is far smaller than the maximum size of a message. */
    if (sink->list->count > 0 && out->size - sink->start > sink->bytes_max) {
        out->size = before;
        return false;
    }
    wire_list_added(sink->list);
    return true;
}

static void
read_history(struct reading *reading)
{
    const struct wire_request *wire = reading->wire;
    const struct feed_history history = {
        .id = wire->id,
        .from_version = wire->has_from_version ? wire->from_version : 0,
        .limit = wire->limit,
        .descending = wire->descending,
    };
    if (!reading_admits_order(reading, wire->id)) {
        return;
    }
    wire_put_result(reading->out, wire->msgid);
    struct wire_list list = wire_begin_list(reading->out, WIRE_LIST_HISTORY);
    struct event_sink sink = {reading, &list, 0, QO_MESSAGE_MAX - READING_END_ROOM};
    struct feed_history_page page = {0};
    struct wire_order order;
    bool nothing = wire->descending && wire->has_from_version && wire->from_version == 0;
    if (nothing ? !reading_get_order(reading, wire->id, &order)
                : !feed_read_history(reading->view, &history, append_event, &sink, &page)) {
        reading_fail_not_found(reading, "order");
        return;
    }
    wire_end_list(&list,
                  (struct wire_page){.more = page.more, .applied_seq = reading->applied_seq});
}

/* -- Machines --------------------------------------------------------------------------------- */

static void
read_machine_get(struct reading *reading)
{
    const struct wire_request *wire = reading->wire;
    const struct definition *definition = NULL;
    if (!wire->has_version || (wire->version >= 1 && wire->version <= UINT32_MAX)) {
        definition = registry_find(reading->registry, REGISTRY_PUBLISHED, wire->machine,
                                   wire->has_version ? (uint32_t)wire->version : 0);
    }
    if (definition == NULL) {
        bool known = registry_machine(reading->registry, REGISTRY_PUBLISHED, wire->machine) >= 0;
        reading_fail_not_found(reading, known ? "version" : "machine");
        return;
    }
    const struct wire_machine machine = {
        .machine = machine_name(definition->machine),
        .version = machine_version(definition->machine),
        .checksum = bytes_text(machine_checksum(definition->machine)),
        .source = definition->source,
    };
    wire_put_result(reading->out, wire->msgid);
    wire_put_machine(reading->out, &machine);
}

/* Appends a machine with its versions in ascending order. No sorting is needed, because definitions
 * are numbered in the order in which the cluster accepted them. */
static void
append_machine(struct reading *reading, uint32_t definitions_count, uint16_t machine)
{
    struct wire_list versions;
    bool begun = false;
    for (uint32_t i = 0; i < definitions_count; i++) {
        const struct definition *definition =
            registry_get(reading->registry, REGISTRY_PUBLISHED, i);
        if (definition->machine_number != machine) {
            continue;
        }
        if (!begun) {
            versions = wire_begin_machine(reading->out, machine_name(definition->machine));
            begun = true;
        }
        const struct wire_machine_version version = {
            .version = machine_version(definition->machine),
            .checksum = bytes_text(machine_checksum(definition->machine)),
            .at = definition->at,
        };
        wire_put_machine_version(reading->out, &version);
        wire_list_added(&versions);
    }
    QO_ASSERT(begun);
    wire_end_list(&versions, (struct wire_page){0});
}

static void
read_machine_list(struct reading *reading)
{
    /* The count is read only once, because the state thread may add definitions meanwhile. */
    uint32_t definitions_count = registry_count(reading->registry, REGISTRY_PUBLISHED);
    int32_t machines = -1;
    for (uint32_t i = 0; i < definitions_count; i++) {
        int32_t number = registry_get(reading->registry, REGISTRY_PUBLISHED, i)->machine_number;
        machines = number > machines ? number : machines;
    }
    wire_put_result(reading->out, reading->wire->msgid);
    struct wire_list list = wire_begin_list(reading->out, WIRE_LIST_MACHINES);
    for (int32_t machine = 0; machine <= machines; machine++) {
        append_machine(reading, definitions_count, (uint16_t)machine);
        wire_list_added(&list);
    }
    wire_end_list(&list, (struct wire_page){0});
}

/* -- Jobs -------------------------------------------------------------------------------------- */

void
read_job_method(struct read_job *job, struct store *store, struct store_view *view)
{
    /* The decoder may accept the features of all levels, because the loop thread has already
     * checked the message against the cluster's level. */
    static _Thread_local struct wire_decoder decoder = {.level = LEVEL_NEWEST};
    struct wire_refusal refusal;
    bool decoded =
        wire_decode_request(&decoder, buf_bytes(&job->message), &job->arena, &job->wire, &refusal);
    QO_ASSERT(decoded);
    struct reading reading = reading_begin(job, store, view);
    if (job->wire.method == WIRE_ORDER_GET) {
        read_get(&reading);
    } else if (job->wire.method == WIRE_ORDER_GET_MANY) {
        read_get_many(&reading);
    } else if (job->wire.method == WIRE_ORDER_HISTORY) {
        read_history(&reading);
    } else if (job->wire.method == WIRE_ORDER_LIST) {
        read_list(&reading);
    } else if (job->wire.method == WIRE_ORDER_COUNT) {
        read_count(&reading);
    } else if (job->wire.method == WIRE_ORDER_REFUSALS) {
        read_refusals(&reading);
    } else if (job->wire.method == WIRE_ORDER_FORGOTTEN) {
        read_forgotten(&reading);
    } else if (job->wire.method == WIRE_ORDER_FORGET) {
        read_orders_to_forget(&reading);
    } else if (job->wire.method == WIRE_MACHINE_GET) {
        read_machine_get(&reading);
    } else if (job->wire.method == WIRE_MACHINE_LIST) {
        read_machine_list(&reading);
    } else if (job->wire.method == WIRE_ACCESS_LIST) {
        read_access_list(&reading);
    } else if (job->wire.method == WIRE_AUDIT_READ) {
        read_audit(&reading);
    } else if (job->wire.method == WIRE_RESOURCE_GET) {
        read_resources_get(&reading);
    } else if (job->wire.method == WIRE_CONSUMER_LIST) {
        read_consumers(&reading);
    } else if (job->wire.method == WIRE_CONSUMER_PARKED) {
        read_parked(&reading);
    } else if (job->wire.method == WIRE_KEEP_STATUS) {
        read_keep_status(&reading);
    } else if (job->wire.method == WIRE_BACKUP_POINT) {
        wire_put_result(&job->out, job->wire.msgid);
        wire_put_backup_point(&job->out, store_view_applied(view)->entry_index,
                              reading.applied_seq);
    } else {
        QO_ASSERT(job->wire.method == WIRE_RESOURCE_LIST);
        read_resources_list(&reading);
    }
    reading_end(&reading);
}

/* Restricts `machines`, the machines whose events a feed request asks for, to those that the client
 * may see. Returns false and changes nothing if the client may see every machine. */
static bool
limit_machines(struct reading *reading, struct wire_texts *machines)
{
    const struct principal *principal = reading->job->principal;
    if (principal == NULL || principal->machines_count == 0) {
        return false;
    }
    if (!reading->wire->machines.present) {
        *machines = (struct wire_texts){principal->machines, principal->machines_count};
        return true;
    }
    struct bytes *both = arena_alloc(&reading->job->arena, (machines->count + 1) * sizeof both[0]);
    uint32_t count = 0;
    for (uint32_t i = 0; i < machines->count; i++) {
        if (principal_covers(principal, machines->items[i])) {
            both[count++] = machines->items[i];
        }
    }
    *machines = (struct wire_texts){both, count};
    return true;
}

/* Appends the events that pass the filter of job->wire to `list`. */
static struct feed_page
append_feed_events(struct reading *reading, struct wire_list *list, size_t bytes_max)
{
    const struct wire_request *wire = reading->wire;
    QO_PRE(wire->from_seq > 0 && wire->limit > 0);
    uint32_t shards[QO_SHARDS_MAX];
    size_t shards_count = 0;
    for (uint32_t shard = 0; shard < QO_SHARDS_MAX; shard++) {
        if ((wire->shards.bits[shard / 64] >> (shard % 64) & 1) != 0) {
            shards[shards_count++] = shard;
        }
    }
    const struct wire_names *machines = &wire->machines, *states = &wire->states,
                            *orders = &wire->orders;
    struct wire_texts covered = {machines->names.items, machines->names.count};
    bool limited = limit_machines(reading, &covered);
    const struct feed_filter filter = {
        .from_seq = wire->from_seq,
        .limit = wire->limit,
        .shards = wire->shards.present ? shards : NULL,
        .shards_count = shards_count,
        .machines = machines->present || limited ? covered.items : NULL,
        .machines_count = covered.count,
        .states = states->present ? states->names.items : NULL,
        .states_count = states->names.count,
        .orders = orders->present ? orders->names.items : NULL,
        .orders_count = orders->names.count,
        .skip_imported = wire->skip_imported,
    };
    struct event_sink sink = {reading, list, reading->out->size, bytes_max};
    struct feed_page page = feed_read(reading->view, &filter, append_event, &sink);
    QO_ASSERT(page.next_seq >= wire->from_seq && page.given <= wire->limit);
    reading->job->next_seq = page.next_seq;
    reading->job->high_seq = page.high_seq;
    reading->job->events_count = page.given;
    reading->job->lost = page.lost;
    return page;
}

/* Returns the error for a feed request whose next events were removed from the store. */
static struct wire_failure
position_lost(const struct reading *reading)
{
    const struct wire_names *machines = &reading->wire->machines;
    return (struct wire_failure){
        .error = QO_POSITION_LOST,
        .epoch = store_view_applied(reading->view)->epoch,
        .first_seq =
            feed_first_seq(reading->store, machines->present ? machines->names.items : NULL,
                           machines->names.count),
        .high_seq = reading->applied_seq};
}

void
read_job_feed(struct read_job *job, struct store *store, struct store_view *view)
{
    struct reading reading = reading_begin(job, store, view);
    buf_clear(&job->out);
    wire_put_result(&job->out, job->wire.msgid);
    struct wire_list list = wire_begin_list(&job->out, WIRE_LIST_FEED_READ);
    struct feed_page page =
        append_feed_events(&reading, &list, QO_MESSAGE_MAX - READING_END_ROOM - 1024);
    if (page.lost) {
        const struct wire_failure failure = position_lost(&reading);
        reading_fail(&reading, &failure);
        return;
    }
    wire_end_list(&list, (struct wire_page){.next_seq = page.next_seq,
                                            .high_seq = page.high_seq,
                                            .epoch = store_view_applied(view)->epoch});
}

void
read_job_feed_events(struct read_job *job, struct store *store, struct store_view *view)
{
    struct reading reading = reading_begin(job, store, view);
    buf_clear(&job->out);
    struct wire_list list = wire_begin_feed_events(&job->out, job->wire.subscription);
    struct feed_page page = append_feed_events(&reading, &list, QO_FEED_CHUNK_BYTES);
    if (page.lost) {
        const struct wire_failure failure = position_lost(&reading);
        buf_clear(&job->out);
        wire_put_feed_ended(&job->out, job->wire.subscription, page.next_seq, &failure);
        return;
    }
    wire_end_list(&list, (struct wire_page){.next_seq = page.next_seq, .high_seq = page.high_seq});
}
