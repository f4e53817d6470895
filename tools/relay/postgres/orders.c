/*
 * Writes the table `orders`. See copy.h. Thread: the worker.
 *
 * The cluster is ahead of the position, so a row cannot be a copy of the present order. Instead,
 * the events of a page are combined into one change for each order. Only the times are read from
 * the cluster, because events do not show a `since` or `created_at` of their command.
 */
#include <stdlib.h>
#include <string.h>

#include "postgres/copy.h"
#include "tools/json.h"

#define ROWS                                                                                       \
    "(SELECT unnest($1::text[]), unnest($2::text[]), unnest($3::bigint[]), unnest($4::text[]),"    \
    "  unnest($5::boolean[]), unnest($6::bigint[]), unnest($7::timestamptz[]),"                    \
    "  unnest($8::timestamptz[]), unnest($9::timestamptz[]), unnest($10::jsonb[]),"                \
    "  unnest($11::text[])) "                                                                      \
    "AS c (id, machine, machine_version, state, final, version, created_at, entered_at,"           \
    "  updated_at, attributes, removed) "
#define VALUES                                                                                     \
    "machine, machine_version, state, final, version, created_at, entered_at, updated_at,"         \
    "attributes"

/* Replaces the row of an earlier order with the same id. */
static const char put_rows[] =
    "INSERT INTO @.orders (id, " VALUES ") SELECT id, " VALUES " FROM " ROWS
    "ON CONFLICT (id) DO UPDATE SET (" VALUES ") = (excluded.machine, excluded.machine_version,"
    "  excluded.state, excluded.final, excluded.version, excluded.created_at, excluded.entered_at,"
    "  excluded.updated_at, excluded.attributes)";

static const char change_rows[] =
    "UPDATE @.orders o SET machine_version = c.machine_version, state = c.state, final = c.final,"
    "  version = c.version, entered_at = coalesce(c.entered_at, o.entered_at),"
    "  updated_at = c.updated_at,"
    "  attributes = (o.attributes || c.attributes) - string_to_array(c.removed, ',') "
    "FROM " ROWS "WHERE o.id = ANY (ARRAY[c.id])";

/* The attributes of one row, while they are collected. */
struct delta {
    const json_t *omitted;
    struct buf json;    /* The values to set. */
    struct buf removed; /* Comma-separated names. */
};

static void
begin_delta(struct delta *delta, const json_t *omitted)
{
    delta->omitted = omitted;
    buf_clear(&delta->json);
    buf_clear(&delta->removed);
    buf_put_u8(&delta->json, '{');
}

/* An omitted attribute is removed: the row may have a value from before it became personal. */
static void
add_attribute(struct delta *delta, const struct qo_attribute *attribute)
{
    if (attribute->value.type != QO_TYPE_NIL &&
        json_object_get(delta->omitted, attribute->name) == NULL) {
        jsonb_append_member(&delta->json, attribute);
        return;
    }
    if (delta->removed.size > 0) {
        buf_put_u8(&delta->removed, ',');
    }
    buf_append(&delta->removed, attribute->name, strlen(attribute->name));
}

static void
free_delta(struct delta *delta)
{
    buf_free(&delta->json);
    buf_free(&delta->removed);
}

static void
add_row(struct columns *rows, const struct qo_order *order, struct delta *delta)
{
    buf_put_u8(&delta->json, '}');
    buf_put_u8(&delta->removed, '\0');
    columns_text(rows, order->id);
    columns_text(rows, order->machine);
    columns_bigint(rows, order->machine_version);
    columns_text(rows, order->state);
    columns_boolean(rows, order->is_final);
    columns_bigint(rows, order->version);
    columns_time(rows, order->created_at_us);
    columns_time(rows, order->entered_at_us);
    columns_time(rows, order->updated_at_us);
    columns_jsonb(rows, buf_bytes(&delta->json));
    columns_text(rows, (const char *)delta->removed.data);
    columns_end_row(rows);
}

bool
orders_write(struct copy *copy, const struct qo_order *orders, size_t count)
{
    struct columns rows = {0};
    struct delta delta = {0};
    for (const struct qo_order *order = orders; order < orders + count; order++) {
        begin_delta(&delta, catalog_omitted(copy, order->machine));
        for (size_t i = 0; i < order->attributes_count; i++) {
            add_attribute(&delta, &order->attributes[i]);
        }
        add_row(&rows, order, &delta);
    }
    bool is_written = database_write(&copy->database, put_rows, &rows);
    free_delta(&delta);
    columns_free(&rows);
    return is_written;
}

/* -- From events to changes ------------------------------------------------------------------ */

struct change {
    const struct qo_event **events; /* Newest first, and none before a creation. */
    size_t count;
    /* The row afterwards, without attributes. A time is 0 if it does not change. */
    struct qo_order order;
    bool needs_times;
};

/* Sorts by id, and the events of one id newest first. */
static int
compare_events(const void *left, const void *right)
{
    const struct qo_event *a = *(const struct qo_event *const *)left;
    const struct qo_event *b = *(const struct qo_event *const *)right;
    int order = strcmp(a->id, b->id);
    return order != 0 ? order : (a->seq < b->seq) - (a->seq > b->seq);
}

/* Starts the change of an order with its newest event. */
static struct change
begin_change(const struct catalog *catalog, const struct qo_event **events)
{
    const struct qo_event *last = events[0];
    bool is_final = catalog_is_final(catalog, last->machine, last->machine_version, last->to);
    return (struct change){.events = events,
                           .order = {.id = last->id,
                                     .machine = last->machine,
                                     .machine_version = last->machine_version,
                                     .state = last->to,
                                     .is_final = is_final,
                                     .version = last->version,
                                     .updated_at_us = last->at_us}};
}

static void
add_earlier_event(struct change *change, const struct qo_event *event)
{
    bool enters = event->from == NULL || strcmp(event->from, event->to) != 0;
    change->count++;
    if (enters && change->order.entered_at_us == 0) {
        change->order.entered_at_us = event->at_us;
    }
    if (event->from == NULL) {
        change->order.created_at_us = event->at_us;
    }
    /* An amendment enters its state again if only the new version makes it final. */
    change->needs_times |=
        enters || (change->order.is_final && strcmp(event->event, "@amend") == 0);
}

/* Returns the number of changes. */
static size_t
group_events(const struct catalog *catalog, const struct qo_event **sorted, size_t count,
             struct change *changes)
{
    size_t used = 0;
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || strcmp(sorted[i]->id, sorted[i - 1]->id) != 0) {
            changes[used++] = begin_change(catalog, &sorted[i]);
        }
        if (changes[used - 1].order.created_at_us == 0) {
            add_earlier_event(&changes[used - 1], sorted[i]);
        }
    }
    return used;
}

/* If the order has entered another state after the change, `entered_at` remains the time of the
 * event, until the copy reaches that state. */
static void
take_times(struct qo_order *changed, const struct qo_order *present)
{
    if (present->id == NULL) {
        return; /* Retention has removed it. */
    }
    if (changed->created_at_us != 0) {
        changed->created_at_us = present->created_at_us;
    }
    if (present->entered_at_us <= changed->updated_at_us) {
        changed->entered_at_us = present->entered_at_us;
    }
}

static bool
read_times(struct copy *copy, struct change *changes, size_t count)
{
    for (size_t next = 0; next < count;) {
        const char *ids[QO_IDS_MAX];
        size_t places[QO_IDS_MAX], answered = 0;
        struct qo_request get = {.method = QO_METHOD_GET_MANY, .ids = ids};
        for (; next < count && get.ids_count < QO_IDS_MAX; next++) {
            if (changes[next].needs_times) {
                places[get.ids_count] = next;
                ids[get.ids_count++] = changes[next].order.id;
            }
        }
        if (get.ids_count == 0) {
            break;
        }
        struct qo_result *result = cluster_call(copy, "read the orders for", &get);
        if (result == NULL) {
            return false;
        }
        const struct qo_order *orders = qo_result_orders(result, &answered);
        for (size_t i = 0; i < answered && i < get.ids_count; i++) {
            take_times(&changes[places[i]].order, &orders[i]);
        }
        next = answered < get.ids_count ? places[answered] : next;
        qo_result_free(result);
    }
    return true;
}

/* Adds the newest value of each attribute. `seen` is an empty object, before and afterwards. */
static void
collect_attributes(struct delta *delta, const struct change *change, json_t *seen)
{
    for (size_t e = 0; e < change->count; e++) {
        const struct qo_event *event = change->events[e];
        for (size_t i = 0; i < event->attributes_count; i++) {
            const struct qo_attribute *attribute = &event->attributes[i];
            if (json_object_get(seen, attribute->name) != NULL) {
                continue;
            }
            add_attribute(delta, attribute);
            if (e + 1 < change->count) {
                json_set(seen, attribute->name, json_true());
            }
        }
    }
    (void)json_object_clear(seen);
}

static bool
write_changes(struct copy *copy, const struct change *changes, size_t count)
{
    struct columns created = {0}, changed = {0};
    struct delta delta = {0};
    json_t *seen = json_object();
    for (const struct change *change = changes; change < changes + count; change++) {
        begin_delta(&delta, catalog_omitted(copy, change->order.machine));
        collect_attributes(&delta, change, seen);
        add_row(change->order.created_at_us != 0 ? &created : &changed, &change->order, &delta);
    }
    bool is_written = database_write(&copy->database, put_rows, &created) &&
                      database_write(&copy->database, change_rows, &changed);
    json_decref(seen);
    free_delta(&delta);
    columns_free(&created);
    columns_free(&changed);
    return is_written;
}

bool
orders_apply(struct copy *copy, const struct qo_event *events, size_t count)
{
    const struct qo_event **sorted = mem_alloc((count + 1) * sizeof *sorted);
    struct change *changes = mem_alloc((count + 1) * sizeof *changes);
    size_t used = 0;
    for (size_t i = 0; i < count; i++) {
        if (strcmp(events[i].kind, "order") == 0) {
            sorted[used++] = &events[i];
        }
    }
    qsort((void *)sorted, used, sizeof *sorted, compare_events);
    used = group_events(&copy->catalog, sorted, used, changes);
    bool is_written = read_times(copy, changes, used) && write_changes(copy, changes, used);
    mem_free((void *)sorted);
    mem_free(changes);
    return is_written;
}
