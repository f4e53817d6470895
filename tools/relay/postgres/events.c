/* Writes the table `events`. See copy.h. Thread: the worker. */
#include <string.h>

#include "postgres/copy.h"

#define INSERT_EVENTS                                                                              \
    "INSERT INTO @.events (epoch, seq, id, machine, version, event, from_state, to_state, at,"     \
    "  actor, reason, attributes, levels)"                                                         \
    "SELECT unnest($1::bigint[]), unnest($2::bigint[]), unnest($3::text[]), unnest($4::text[]),"   \
    "  unnest($5::bigint[]), unnest($6::text[]), unnest($7::text[]), unnest($8::text[]),"          \
    "  unnest($9::timestamptz[]), unnest($10::text[]), unnest($11::text[]),"                       \
    "  unnest($12::jsonb[]), unnest($13::jsonb[])"

/* Does to the earlier rows of an id what the cluster has done to its events. An `@forget` has a nil
 * for each personal attribute. UPDATE changes a row only once, so those of one id are combined. A
 * wrong clock can give an abandoned epoch a higher number than the present one, which is $3. */
static const char erase[] =
    "UPDATE @.events e SET attributes = e.attributes - f.names, reason = NULL,"
    "  actor = CASE WHEN e.actor = 'timer' AND e.event <> '@forget' THEN e.actor END "
    "FROM (SELECT id, max(epoch) AS epoch, max(seq) AS seq, max(present) AS present,"
    "        array_remove(array_agg(name), NULL) AS names"
    "      FROM unnest($1::bigint[], $2::bigint[], $3::bigint[]) AS u (epoch, seq, present)"
    "      CROSS JOIN LATERAL (SELECT id, attributes FROM @.events"
    "        WHERE (epoch, seq) = (u.epoch, u.seq) OFFSET 0) AS forget"
    "      LEFT JOIN jsonb_object_keys(attributes) AS name ON true GROUP BY id) f "
    "WHERE e.id = ANY (ARRAY[f.id])"
    "  AND ((e.epoch, e.seq) < (f.epoch, f.seq) OR e.epoch > f.present) IS TRUE";

/* If a cluster was reverted and then recovered, its old epoch has other events under the keys of
 * lost ones. Deletes those lost rows, and the orders that they have created. The first copy lists
 * an order again if the cluster has one with that id. */
static const char delete_replaced[] =
    "WITH lost AS (DELETE FROM @.events e"
    "  USING unnest($1::bigint[], $2::bigint[], $3::timestamptz[]) AS u (epoch, seq, at)"
    "  WHERE e.epoch = ANY (ARRAY[u.epoch]) AND e.seq = ANY (ARRAY[u.seq]) AND e.at <> u.at"
    "  RETURNING e.id, e.from_state) "
    "DELETE FROM @.orders WHERE id = ANY (ARRAY(SELECT id FROM lost WHERE from_state IS NULL))";

static bool
is_forget(const struct qo_event *event)
{
    return strcmp(event->event, "@forget") == 0;
}

static void
add_event(const struct copy *copy, const struct qo_event *event, struct buf *json,
          struct columns *rows)
{
    /* As in the archive, `@forget` is complete: it has no personal values. */
    bool omits = copy->relay->personal == PERSONAL_WITHOUT && !is_forget(event);
    bool is_timer = event->actor != NULL && strcmp(event->actor, "timer") == 0;
    const json_t *omitted = omits ? catalog_omitted(copy, event->machine) : NULL;
    struct qo_value levels;
    columns_bigint(rows, event->epoch);
    columns_bigint(rows, event->seq);
    columns_text(rows, event->id);
    columns_text(rows, event->machine);
    columns_bigint(rows, event->version);
    columns_text(rows, event->event);
    columns_text(rows, event->from);
    columns_text(rows, event->to);
    columns_time(rows, event->at_us);
    columns_text(rows, omits && !is_timer ? NULL : event->actor);
    columns_text(rows, omits ? NULL : event->reason);
    buf_clear(json);
    buf_put_u8(json, '{');
    for (size_t i = 0; i < event->attributes_count; i++) {
        if (json_object_get(omitted, event->attributes[i].name) == NULL) {
            jsonb_append_member(json, &event->attributes[i]);
        }
    }
    buf_put_u8(json, '}');
    columns_jsonb(rows, buf_bytes(json));
    buf_clear(json);
    if (qo_event_value(event, "levels", &levels) && levels.type != QO_TYPE_NIL) {
        jsonb_append_value(json, &levels);
    }
    columns_jsonb(rows, buf_bytes(json));
    columns_end_row(rows);
}

static bool
delete_replaced_events(struct copy *copy, const struct qo_event *events, size_t count)
{
    struct columns keys = {0};
    for (const struct qo_event *event = events; event < events + count; event++) {
        if (event->epoch != copy->epoch) {
            columns_bigint(&keys, event->epoch);
            columns_bigint(&keys, event->seq);
            columns_time(&keys, event->at_us);
            columns_end_row(&keys);
        }
    }
    bool is_deleted = database_write(&copy->database, delete_replaced, &keys);
    columns_free(&keys);
    return is_deleted;
}

bool
events_write(struct copy *copy, const struct qo_event *events, size_t count)
{
    if (!schema_lock(copy) ||
        (copy->has_old_events && !delete_replaced_events(copy, events, count))) {
        return false;
    }
    struct columns rows = {0}, forgets = {0};
    struct buf json = {0};
    for (const struct qo_event *event = events; event < events + count; event++) {
        history_add(&copy->history, event);
        if (strcmp(event->kind, "order") != 0) {
            continue;
        }
        add_event(copy, event, &json, &rows);
        copy->events_seq = event->epoch == copy->epoch ? event->seq : 0;
        if (is_forget(event)) {
            columns_bigint(&forgets, event->epoch);
            columns_bigint(&forgets, event->seq);
            columns_bigint(&forgets, copy->epoch);
            columns_end_row(&forgets);
        }
    }
    const char *insert =
        copy->has_old_events ? INSERT_EVENTS " ON CONFLICT (epoch, seq) DO NOTHING" : INSERT_EVENTS;
    bool is_written = database_write(&copy->database, insert, &rows) &&
                      database_write(&copy->database, erase, &forgets);
    buf_free(&json);
    columns_free(&rows);
    columns_free(&forgets);
    return is_written;
}
