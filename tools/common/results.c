/* See tools/results.h. Thread: any. */
#include "tools/results.h"

#include "common/bytes.h"
#include "common/limits.h"
#include "tools/json.h"

static void
set_text(json_t *object, const char *key, const char *text)
{
    if (text != NULL) {
        json_set(object, key, json_text(text));
    }
}

json_t *
json_of_value(const struct qo_value *value)
{
    json_t *json = json_of_messagepack(bytes_make(value->raw, value->raw_size));
    return json != NULL ? json : json_null();
}

json_t *
json_of_key(const struct qo_result *result, const char *key)
{
    struct qo_value value;
    return qo_result_value(result, key, &value) ? json_of_value(&value) : json_null();
}

int64_t
integer_of_key(const struct qo_result *result, const char *key)
{
    struct qo_value value = {0};
    (void)qo_result_value(result, key, &value);
    return value.integer;
}

json_t *
json_of_receipt(const struct qo_receipt *receipt)
{
    json_t *object = json_object();
    json_set(object, "id", json_text(receipt->id));
    json_set(object, "machine", json_text(receipt->machine));
    json_set(object, "machine_version", json_natural(receipt->machine_version));
    json_set(object, "event", json_text(receipt->event));
    json_set(object, "from", json_text(receipt->from));
    json_set(object, "to", json_text(receipt->to));
    json_set(object, "version", json_natural(receipt->version));
    json_set(object, "seq", json_natural(receipt->seq));
    json_set(object, "at", json_integer(receipt->at_us));
    json_set(object, "epoch", json_natural(receipt->epoch));
    json_set(object, "replayed", json_boolean(receipt->replayed));
    if (receipt->chosen_value.type != QO_TYPE_NIL) {
        json_set(object, "chosen", json_of_value(&receipt->chosen_value));
    }
    return object;
}

json_t *
json_of_attributes(const struct qo_attribute *attributes, size_t count)
{
    json_t *object = json_object();
    for (size_t i = 0; i < count; i++) {
        json_set(object, attributes[i].name, json_of_value(&attributes[i].value));
    }
    return object;
}

json_t *
json_of_order(const struct qo_order *order)
{
    if (order->id == NULL) {
        return json_null();
    }
    json_t *object = json_object();
    json_t *allowed = json_array();
    for (size_t i = 0; i < order->allowed_count; i++) {
        json_add(allowed, json_text(order->allowed[i]));
    }
    json_t *deadline = json_null();
    if (order->deadline_event != NULL) {
        deadline = json_object();
        json_set(deadline, "at", json_integer(order->deadline_at_us));
        json_set(deadline, "event", json_text(order->deadline_event));
    }
    json_set(object, "id", json_text(order->id));
    json_set(object, "machine", json_text(order->machine));
    json_set(object, "machine_version", json_natural(order->machine_version));
    json_set(object, "state", json_text(order->state));
    json_set(object, "version", json_natural(order->version));
    json_set(object, "attributes", json_of_attributes(order->attributes, order->attributes_count));
    json_set(object, "created_at", json_integer(order->created_at_us));
    json_set(object, "updated_at", json_integer(order->updated_at_us));
    json_set(object, "entered_at", json_integer(order->entered_at_us));
    json_set(object, "seq", json_natural(order->seq));
    json_set(object, "final", json_boolean(order->is_final));
    json_set(object, "allowed", allowed);
    json_set(object, "deadline", deadline);
    return object;
}

/* An event has these keys only if it used resources, was caused by another order, had optional
 * effects that were refused, or was sent by a principal for another actor. `order` is for consumers
 * with `include`. */
const char *const event_optional_keys[] = {"cause",     "resources", "not_done",
                                           "principal", "order",     NULL};

static void
set_optional_keys(json_t *object, const struct qo_event *event)
{
    for (const char *const *key = event_optional_keys; *key != NULL; key++) {
        struct qo_value value;
        if (qo_event_value(event, *key, &value)) {
            json_set(object, *key, json_of_value(&value));
        }
    }
}

json_t *
json_of_event(const struct qo_event *event)
{
    json_t *object = json_object();
    json_set(object, "seq", json_natural(event->seq));
    json_set(object, "kind", json_text(event->kind));
    json_set(object, "epoch", json_natural(event->epoch));
    json_set(object, "id", json_text(event->id));
    json_set(object, "machine", json_text(event->machine));
    json_set(object, "machine_version", json_natural(event->machine_version));
    json_set(object, "shard", json_natural(event->shard));
    json_set(object, "version", json_natural(event->version));
    json_set(object, "event", json_text(event->event));
    json_set(object, "from", json_text(event->from));
    json_set(object, "to", json_text(event->to));
    json_set(object, "at", json_integer(event->at_us));
    json_set(object, "actor", json_text(event->actor));
    json_set(object, "reason", json_text(event->reason));
    json_set(object, "request_id", json_text(event->request_id));
    json_set(object, "trace", json_text(event->trace));
    json_set(object, "attributes", json_of_attributes(event->attributes, event->attributes_count));
    set_optional_keys(object, event);
    return object;
}

static json_t *
json_of_number(struct qo_number number)
{
    return number.known ? json_natural(number.value) : json_null();
}

json_t *
json_of_status(const struct qo_status *status)
{
    json_t *object = json_object();
    json_t *members = json_array();
    for (size_t i = 0; i < status->members_count; i++) {
        const struct qo_member *member = &status->members[i];
        json_t *one = json_object();
        json_set(one, "id", json_natural(member->id));
        json_set(one, "address", json_text(member->address));
        json_set(one, "role", json_text(member->role));
        json_set(one, "state", json_text(member->state));
        json_set(one, "applied_index", json_of_number(member->applied_index));
        json_set(one, "committed_index", json_of_number(member->committed_index));
        json_set(one, "lag", json_of_number(member->lag));
        json_add(members, one);
    }
    json_t *digest = json_object();
    json_set(digest, "index", json_natural(status->digest_index));
    json_set(digest, "value", json_text(status->digest_value));
    json_t *store = json_object();
    for (size_t i = 0; i < status->store_count; i++) {
        json_set(store, status->store[i].name, json_natural(status->store[i].bytes));
    }
    json_set(object, "cluster_id", json_text(status->cluster_id));
    json_set(object, "node_id", json_natural(status->node_id));
    json_set(object, "leader", json_text(status->leader));
    json_set(object, "term", json_natural(status->term));
    json_set(object, "epoch", json_natural(status->epoch));
    json_set(object, "shards", json_natural(status->shards));
    json_set(object, "members", members);
    json_set(object, "digest", digest);
    json_set(object, "store", store);
    json_set(object, "uptime_s", json_natural(status->uptime_s));
    return object;
}

json_t *
json_of_machine(const struct qo_machine *machine)
{
    json_t *object = json_object();
    json_set(object, "machine", json_text(machine->machine));
    json_set(object, "version", json_natural(machine->version));
    json_set(object, "checksum", json_text(machine->checksum));
    return object;
}

static void
set_natural(json_t *object, const char *key, uint64_t value, bool is_set)
{
    if (is_set) {
        json_set(object, key, json_natural(value));
    }
}

json_t *
json_of_failure(const struct qo_failure *failure)
{
    enum qo_code code = failure->code;
    json_t *object = json_object();
    set_text(object, "code", qo_code_name(code));
    set_text(object, "message", failure->message);
    set_text(object, "field", failure->field);
    if (failure->has_limit) {
        json_set(object, "limit", json_integer(failure->limit));
    }
    set_text(object, "method", failure->method);
    set_text(object, "needs", failure->needs);
    if (failure->needs != NULL && strcmp(failure->needs, "role") == 0) {
        json_t *roles = json_array();
        for (size_t i = 0; i < failure->roles_count; i++) {
            json_add(roles, json_text(failure->roles[i]));
        }
        json_set(object, "roles", roles);
    }
    set_text(object, "what", failure->what);
    set_natural(object, "version", failure->version,
                code == QO_CODE_ALREADY_EXISTS ||
                    (code == QO_CODE_VERSION_CONFLICT && !failure->has_capacity));
    set_text(object, "state", failure->state);
    set_text(object, "from", failure->from);
    set_text(object, "event", failure->event);
    if (code == QO_CODE_INVALID_TRANSITION) {
        json_t *allowed = json_array();
        for (size_t i = 0; i < failure->allowed_count; i++) {
            json_add(allowed, json_text(failure->allowed[i]));
        }
        json_set(object, "allowed", allowed);
    }
    set_text(object, "attribute", failure->attribute);
    set_text(object, "why", failure->why);
    set_text(object, "held_by", failure->held_by);
    set_natural(object, "seq", failure->seq, code == QO_CODE_REQUEST_ID_REUSED);
    set_text(object, "resource", failure->resource);
    if (code == QO_CODE_INSUFFICIENT) {
        json_set(object, "available", json_integer(failure->available));
    }
    set_natural(object, "line", failure->line, code == QO_CODE_INVALID_MACHINE);
    set_natural(object, "column", failure->column, code == QO_CODE_INVALID_MACHINE);
    set_natural(object, "epoch", failure->epoch, code == QO_CODE_POSITION_LOST);
    set_natural(object, "first_seq", failure->first_seq, code == QO_CODE_POSITION_LOST);
    set_natural(object, "high_seq", failure->high_seq, code == QO_CODE_POSITION_LOST);
    set_text(object, "leader", failure->leader);
    set_natural(object, "retry_after_ms", failure->retry_after_ms, failure->retry_after_ms > 0);
    set_text(object, "reason", failure->reason);
    set_text(object, "when", failure->when);
    set_text(object, "order", failure->order);
    if (failure->has_capacity) {
        json_set(object, "capacity", json_integer(failure->capacity));
    }
    set_natural(object, "index", failure->index, failure->has_index);
    return object;
}

bool
json_add_attribute(struct qo_attributes *attributes, const char *name, json_t *value)
{
    struct buf raw = {0};
    if (json_is_string(value)) {
        return qo_attributes_add_text(attributes, name, json_string_value(value));
    }
    if (json_is_integer(value)) {
        return qo_attributes_add_integer(attributes, name, json_integer_value(value));
    }
    /* If the value is nested too deeply, `raw` stays empty, which qo_attributes_add_raw() rejects.
     */
    (void)json_to_messagepack(value, &raw);
    bool is_added = qo_attributes_add_raw(attributes, name, raw.data, raw.size);
    buf_free(&raw);
    return is_added;
}

/* Adds a map of counts, such as {"a1": 1, "a2": 1}, to the candidate values of an attribute
 * (`first_of`). The cluster sets the attribute to the first candidate whose resources are
 * available. */
static bool
offer_counts(struct qo_attributes *attributes, const char *name, json_t *counted)
{
    const char *things[QO_COUNTS_MAX], *thing = NULL;
    int64_t counts[QO_COUNTS_MAX];
    json_t *number = NULL;
    size_t count = 0;
    if (!json_is_object(counted) || json_object_size(counted) > QO_COUNTS_MAX) {
        return false;
    }
    json_object_foreach(counted, thing, number)
    {
        if (!json_is_integer(number)) {
            return false;
        }
        things[count] = thing;
        counts[count++] = json_integer_value(number);
    }
    return qo_attributes_offer_counts(attributes, name, things, counts, count);
}

/* Adds a list of names, such as ["a1", "a2"], to the candidate values of an attribute. */
static bool
offer_names(struct qo_attributes *attributes, const char *name, json_t *list)
{
    const char *names[QO_COUNTS_MAX];
    size_t count = json_array_size(list);
    if (!json_is_array(list) || count > QO_COUNTS_MAX) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        names[i] = json_string_value(json_array_get(list, i));
    }
    return qo_attributes_offer_names(attributes, name, names, count);
}

bool
json_add_first_of(struct qo_attributes *attributes, json_t *first_of)
{
    const char *strings[QO_FIRST_OF_MAX];
    void *only = json_object_iter(first_of);
    json_t *values = only != NULL ? json_object_iter_value(only) : NULL;
    const char *name = only != NULL ? json_object_iter_key(only) : NULL;
    size_t count = json_array_size(values);
    if (json_object_size(first_of) != 1 || count < 1 || count > QO_FIRST_OF_MAX) {
        return false;
    }
    bool has_counts = json_is_object(json_array_get(values, 0));
    bool has_lists = json_is_array(json_array_get(values, 0)), is_valid = true;
    for (size_t i = 0; i < count && is_valid; i++) {
        json_t *value = json_array_get(values, i);
        strings[i] = json_string_value(value);
        is_valid = has_counts  ? offer_counts(attributes, name, value)
                   : has_lists ? offer_names(attributes, name, value)
                               : true;
    }
    return has_counts || has_lists ? is_valid
                                   : qo_attributes_add_first_of(attributes, name, strings, count);
}
