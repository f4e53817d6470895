/* See used_ids.h. Thread: main. */
#include "send/used_ids.h"

#include <string.h>

#include "machine/outline.h"
#include "send/stored.h"
#include "tools/json.h"

static const char *
string_at(json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

/* -- Hidden ids ------------------------------------------------------------------------------ */

static void
hide_until(struct id_use *hidden, enum id_status status, int64_t at_us)
{
    if (at_us >= hidden->at_us) {
        *hidden = (struct id_use){.status = status, .at_us = at_us};
    }
}

/* Removed events precede the next one that is kept, and are older than the retention period. */
static void
hide_removed(const struct sending *sending, struct id_use *hidden, int64_t next_us)
{
    int64_t expired_us = sending_expired_us(sending);
    hide_until(hidden, ID_HIDDEN_BY_RETENTION,
               expired_us != INT64_MIN && expired_us < next_us ? expired_us : next_us);
}

/* `order import --events` and clients that send `since` import an order without `@import`. */
static bool
is_import(json_t *order, json_t *event)
{
    return json_integer_at(event, "version") == 1 &&
           (strcmp(string_at(event, "event"), "@import") == 0 ||
            strncmp(string_at(event, "request_id"), "import-", strlen("import-")) == 0 ||
            json_integer_at(order, "created_at") < json_integer_at(event, "at"));
}

/* Reports whether the event may be a row, although it cannot have the row's request id. It comes
 * from the other forms of `order send`, from an effect, or from a client that has sent no id. */
static bool
is_unidentified(const struct sending *sending, json_t *event)
{
    const char *id = string_at(event, "request_id");
    struct row_id unused;
    return sending_allows(sending, bytes_text(string_at(event, "event"))) &&
           (row_id_parse(id, &unused) != NULL || json_object_get(event, "cause") != NULL ||
            (id[0] == '\0' && strcmp(string_at(event, "actor"), "timer") != 0));
}

/* Returns the latest cause of hidden request ids, or ID_NEW if the history shows them all. */
static struct id_use
find_hidden(const struct sending *sending, json_t *order, json_t *history)
{
    struct id_use hidden = {.status = ID_NEW, .at_us = INT64_MIN};
    json_int_t version = 0;
    for (size_t i = 0; i < json_array_size(history); i++) {
        json_t *event = json_array_get(history, i);
        int64_t at_us = json_integer_at(event, "at");
        if (json_integer_at(event, "version") != version + 1) {
            hide_removed(sending, &hidden, at_us);
        }
        if (is_import(order, event)) {
            hide_until(&hidden, ID_HIDDEN_BY_IMPORT, at_us);
        } else if (is_unidentified(sending, event)) {
            hide_until(&hidden, ID_HIDDEN_BY_EVENT, at_us);
        }
        version = json_integer_at(event, "version");
    }
    if (version < json_integer_at(order, "version")) {
        hide_removed(sending, &hidden, json_integer_at(order, "updated_at"));
    }
    return hidden;
}

/* Adds an id to `forms`, which maps each id as a spreadsheet may save it to its first form. Returns
 * whether that form is another one, such as 000417 for 417. */
static bool
add_form(json_t *forms, const char *id)
{
    char plain[QO_REQUEST_ID_MAX + 1];
    size_t size = 0;
    const char *at = id + strspn(id, "'");
    bool is_number = at[strspn(at, "0123456789,")] == '\0';
    for (; *at != '\0' && size < QO_REQUEST_ID_MAX; at++) {
        if (!is_number || (*at != ',' && (*at != '0' || size > 0))) {
            plain[size++] = *at;
        }
    }
    plain[size] = '\0';
    if (json_object_get(forms, plain) == NULL) {
        json_set(forms, plain, json_text(id));
    }
    return strcmp(string_at(forms, plain), id) != 0;
}

/* -- Used ids -------------------------------------------------------------------------------- */

/* Returns a map from each request id to its first event. Adds the keys `undone` and `erased` to the
 * events. */
static json_t *
index_events(json_t *history)
{
    json_t *events = json_object();
    json_int_t undone_seq = INT64_MAX; /* A later undo has reverted the events from this seq on. */
    bool is_erased = false;
    for (size_t i = json_array_size(history); i > 0; i--) {
        json_t *event = json_array_get(history, i - 1);
        json_int_t undoes = json_integer_at(event, "undoes");
        json_set(event, "undone", json_boolean(json_integer_at(event, "seq") >= undone_seq));
        json_set(event, "erased", json_boolean(is_erased));
        undone_seq = undoes != 0 && undoes < undone_seq ? undoes : undone_seq;
        is_erased = is_erased || strcmp(string_at(event, "event"), "@forget") == 0;
        /* The node would not replay the request id of an effect's cause. */
        if (string_at(event, "request_id")[0] != '\0' && json_object_get(event, "cause") == NULL) {
            json_set(events, string_at(event, "request_id"), json_incref(event));
        }
    }
    return events;
}

/* Predicts whether the node replays the row. The history does not show values that `set` has
 * overwritten, or parameters such as `expect_version`. After an erasure, any values match. */
static enum replay_forecast
predict_replay(const struct sending *sending, const struct row *row, json_t *order, json_t *event,
               const struct attribute_set *original)
{
    const struct machine *machine = versions_of(&sending->versions, event);
    int32_t index =
        machine != NULL ? machine_event_find(machine, bytes_text(string_at(event, "event"))) : -1;
    if (index < 0 || json_is_true(json_object_get(event, "erased"))) {
        return index >= 0 ? REPLAY_EXPECTED : REPLAY_UNKNOWN;
    }
    struct record record = rows_record(&sending->rows, row);
    bool is_same = record.problem == NULL &&
                   record_convert_money(&record, json_object_get(order, "attributes"));
    (void)stored_remove_immutable(&sending->versions, string_at(event, "event"), &record, order,
                                  original);
    json_t *sent = versions_translate(&sending->versions, machine, record.attributes);
    bool is_overwritten = false;
    json_t *stored = json_object_get(event, "attributes");
    is_same = is_same && json_object_size(sent) == json_object_size(record.attributes);
    for (uint16_t i = 0; i < machine_attribute_count(machine) && is_same; i++) {
        struct bytes name = machine_attribute_name(machine, i);
        json_t *ours = json_object_getn(sent, (const char *)name.data, name.size);
        json_t *theirs = json_object_getn(stored, (const char *)name.data, name.size);
        bool is_set = machine_event_sets(machine, (uint16_t)index, i);
        is_overwritten = is_overwritten || (is_set && ours != NULL);
        is_same = is_set || ours == theirs || json_equal(ours, theirs);
    }
    json_decref(sent);
    record_release(&record);
    return !is_same ? REPLAY_REFUSED : is_overwritten ? REPLAY_UNKNOWN : REPLAY_EXPECTED;
}

static struct id_use
describe_use(const struct sending *sending, const struct row *row, json_t *order, json_t *event)
{
    struct id_use use = {.status = ID_USED,
                         .version = (uint64_t)json_integer_at(event, "version"),
                         .at_us = json_integer_at(event, "at")};
    if (!sending_allows(sending, bytes_text(string_at(event, "event")))) {
        use.status = ID_OF_OTHER_EVENT;
    } else if (json_is_true(json_object_get(event, "undone"))) {
        use.status = ID_UNDONE;
    } else {
        use.sent = stored_sent_with(&sending->versions, event);
        if (json_is_true(json_object_get(event, "erased"))) {
            memset(&use.sent, 0xff, sizeof use.sent); /* Any values match. */
        }
        use.replay = predict_replay(sending, row, order, event, &use.sent);
    }
    return use;
}

void
used_ids_find(struct sending *sending, struct row *first, json_t *order, json_t *history)
{
    const struct id_use hidden = find_hidden(sending, order, history);
    json_t *events = index_events(history), *forms = json_object(), *event = NULL;
    const char *id = NULL;
    json_object_foreach(events, id, event)
    {
        (void)add_form(forms, id);
    }
    for (struct row *row = first; row != NULL; row = row->next) {
        id = rows_request_id(&sending->rows, row);
        event = json_object_get(events, id);
        if (!versions_own(&sending->versions, order)) {
            row->use.status = ID_WITHOUT_ORDER;
        } else if (event != NULL) {
            row->use = describe_use(sending, row, order, event);
        } else if (row->is_valid && add_form(forms, id)) {
            row->use.status = ID_HIDDEN_BY_FORMAT;
        } else if (row->id.time_us == 0 || row->id.time_us <= hidden.at_us) {
            row->use = hidden;
        } else if (row->id.time_us <= sending_expired_us(sending) &&
                   row->id.time_us < json_integer_at(order, "created_at")) {
            /* Retention may have removed an earlier order with this id. */
            row->use.status = ID_HIDDEN_BY_RETENTION;
        }
    }
    json_decref(forms);
    json_decref(events);
}
