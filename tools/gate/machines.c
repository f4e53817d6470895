/* See machines.h. Thread: any; functions with a `struct exchange`: that of the HTTP request. */
#include "machines.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/assert.h"
#include "gate.h"
#include "http/named.h"
#include "http/params.h"
#include "http/url.h"
#include "machine/match.h"
#include "machine/outline.h"
#include "machine/rules.h"
#include "machine/zones.h"
#include "tools/json.h"
#include "tools/picture.h"
#include "tools/results.h"
#include "versions.h"

struct machines {
    pthread_mutex_t mutex;
    struct machine *items[QO_DEFINITIONS_MAX];
    uint32_t count;
    json_t *summaries; /* See machines_keep_summary(). At most QO_DEFINITIONS_MAX entries. */
};

struct machines *
machines_new(void)
{
    struct machines *machines = mem_zalloc(sizeof *machines);
    pthread_mutex_init(&machines->mutex, NULL);
    machines->summaries = json_object();
    return machines;
}

void
machines_free(struct machines *machines)
{
    for (uint32_t i = 0; i < machines->count; i++) {
        machine_close(machines->items[i]);
    }
    json_decref(machines->summaries);
    pthread_mutex_destroy(&machines->mutex);
    mem_free(machines);
}

static struct machine *
find_cached(const struct machines *machines, const char *checksum)
{
    for (uint32_t i = 0; i < machines->count; i++) {
        if (strcmp(machine_checksum(machines->items[i]), checksum) == 0) {
            return machines->items[i];
        }
    }
    return NULL;
}

const struct machine *
machines_open(struct machines *machines, const struct qo_result *result)
{
    size_t count = 0;
    const struct qo_machine *definition = qo_result_machines(result, &count);
    QO_PRE(count == 1);
    pthread_mutex_lock(&machines->mutex);
    struct machine *found = find_cached(machines, definition->checksum);
    if (found == NULL && machines->count < QO_DEFINITIONS_MAX) {
        found =
            zones_open_stored(bytes_make(definition->source, definition->source_size), BYTES_NONE);
        if (found != NULL) {
            machines->items[machines->count++] = found;
        }
    }
    pthread_mutex_unlock(&machines->mutex);
    return found;
}

const struct machine *
machines_find(struct machines *machines, const char *checksum)
{
    pthread_mutex_lock(&machines->mutex);
    const struct machine *found = find_cached(machines, checksum);
    pthread_mutex_unlock(&machines->mutex);
    return found;
}

void
machines_keep_summary(struct machines *machines, const char *checksum, const json_t *summary)
{
    pthread_mutex_lock(&machines->mutex);
    if (json_object_size(machines->summaries) < QO_DEFINITIONS_MAX) {
        json_set(machines->summaries, checksum, json_deep_copy(summary));
    }
    pthread_mutex_unlock(&machines->mutex);
}

json_t *
machines_find_summary(struct machines *machines, const char *checksum)
{
    pthread_mutex_lock(&machines->mutex);
    json_t *summary = json_deep_copy(json_object_get(machines->summaries, checksum));
    pthread_mutex_unlock(&machines->mutex);
    return summary;
}

/* -- Values ---------------------------------------------------------------------------------- */

static json_t *
parse_number(const char *text)
{
    char *end = NULL;
    double number = strtod(text, &end);
    return end != text && *end == '\0' ? json_real(number) : NULL;
}

static json_t *
parse_integer(const char *text)
{
    char *end = NULL;
    errno = 0;
    long long integer = strtoll(text, &end, 10);
    return end != text && *end == '\0' && errno == 0 ? json_integer(integer) : NULL;
}

static int32_t
find_attribute(struct exchange *exchange, const char *name, size_t size)
{
    const struct machine *machine = machines_open(exchange->gate->machines, exchange->result);
    return machine != NULL ? machine_attribute_find(machine, bytes_make(name, size)) : -1;
}

bool
machines_has_unknown_names(struct exchange *exchange)
{
    const char *name = param_text(exchange, "attribute");
    json_t *pairs = json_object_get(exchange->given, "match");
    bool is_unknown = name != NULL && find_attribute(exchange, name, strlen(name)) < 0;
    for (size_t i = 0; !is_unknown && i < json_array_size(pairs); i++) {
        const char *pair = json_string_value(json_array_get(pairs, i));
        is_unknown = find_attribute(exchange, pair, strcspn(pair, "=")) < 0;
    }
    return is_unknown;
}

/* Returns the type of an attribute, or `otherwise` if no known version has it. */
static enum machine_type
find_type(struct exchange *exchange, const char *name, enum machine_type otherwise)
{
    const struct machine *machine = machines_open(exchange->gate->machines, exchange->result);
    int32_t attribute = machine != NULL ? machine_attribute_find(machine, bytes_text(name)) : -1;
    if (attribute >= 0) {
        return machine_attribute_type(machine, (uint16_t)attribute);
    }
    json_t *summary = versions_find_summary(exchange);
    const json_t *old = json_object_get(json_object_get(summary, "types"), name);
    enum machine_type type = old != NULL ? (enum machine_type)json_integer_value(old) : otherwise;
    json_decref(summary);
    return type;
}

/* Returns NULL if the string is not a value of the type. */
static json_t *
convert_value(enum machine_type type, const char *text)
{
    int64_t us;
    switch (type) {
    case MACHINE_INTEGER:
        return parse_integer(text);
    case MACHINE_TIMESTAMP:
        return url_read_time(text, &us) ? json_integer(us) : parse_integer(text);
    case MACHINE_NUMBER:
        return parse_number(text);
    case MACHINE_BOOLEAN:
        return strcmp(text, "true") == 0    ? json_true()
               : strcmp(text, "false") == 0 ? json_false()
                                            : NULL;
    case MACHINE_STRING:
    case MACHINE_ENUM:
    case MACHINE_LIST:
    case MACHINE_MAP:
    case MACHINE_COUNTS:
    case MACHINE_AMOUNTS:
        break;
    }
    return json_string(text);
}

/* Converts `pair`, a string of the form `name=value`, and adds it to the object `match`. Returns
 * false if the pair is invalid. */
static bool
convert_pair(struct exchange *exchange, const char *pair, json_t *match)
{
    char name[QO_NAME_MAX + 1];
    size_t size = strcspn(pair, "=");
    if (pair[size] == '\0' || size > QO_NAME_MAX) {
        return false;
    }
    (void)snprintf(name, sizeof name, "%.*s", (int)size, pair);
    json_t *value = convert_value(find_type(exchange, name, MACHINE_STRING), pair + size + 1);
    if (value != NULL) {
        json_set(match, name, value);
    }
    return value != NULL;
}

/* The node rejects a `by` that is missing, or neither an integer nor a timestamp. */
static bool
convert_bound(struct exchange *exchange, const char *name, struct param_error *error)
{
    const char *text = param_text(exchange, name), *by = param_text(exchange, "by");
    if (text == NULL) {
        return true;
    }
    bool is_integer = by != NULL && find_type(exchange, by, MACHINE_TIMESTAMP) == MACHINE_INTEGER;
    json_t *value = convert_value(is_integer ? MACHINE_INTEGER : MACHINE_TIMESTAMP, text);
    if (value == NULL) {
        return param_fail(error, name, "`%s` must be %s.", name,
                          is_integer ? "an integer of 64 bits, like the attribute in `by`"
                                     : "a time such as 2026-12-24T18:00:00Z, or an integer of 64 "
                                       "bits. To search strings, use `prefix`");
    }
    json_set(exchange->given, name, value);
    return true;
}

bool
machines_convert_values(struct exchange *exchange, struct param_error *error_out)
{
    const char *name = param_text(exchange, "attribute");
    const char *text = param_text(exchange, "value");
    json_t *pairs = json_object_get(exchange->given, "match");
    json_t *match = json_object();
    json_t *value = NULL;
    size_t place = 0;
    bool valid = true;
    json_array_foreach(pairs, place, value)
    {
        valid = valid && convert_pair(exchange, json_string_value(value), match);
    }
    value = text != NULL ? convert_value(find_type(exchange, name, MACHINE_STRING), text) : NULL;
    if (!valid || (text != NULL && value == NULL)) {
        json_decref(match);
        json_decref(value);
        return valid ? param_fail(error_out, "value", "`value` does not have the attribute's type.")
                     : param_fail(error_out, "match",
                                  "`match` must be an attribute and a value of its type, such as "
                                  "`customer_id=c-7`.");
    }
    if (value != NULL) {
        json_set(exchange->given, "value", value);
    }
    if (pairs != NULL) {
        json_set(exchange->given, "match", json_incref(match));
    }
    json_decref(match);
    return convert_bound(exchange, "at_least", error_out) &&
           convert_bound(exchange, "below", error_out);
}

/* -- The outline ----------------------------------------------------------------------------- */

/* The outline describes the rules of a machine as JSON: its states, transitions (`ways`),
 * attributes and resources. */

static json_t *
outline_of_states(const struct machine *machine)
{
    json_t *states = json_array();
    for (uint16_t i = 0; i < machine_state_count(machine); i++) {
        json_t *state = json_object();
        json_set(state, "name", json_bytes(machine_state_name(machine, i)));
        json_set(state, "final", json_boolean(machine_state_final(machine, i)));
        json_add(states, state);
    }
    return states;
}

/* Adds the timeouts that trigger the transition `way`. The list `timeouts` has all of them, and the
 * way itself repeats the first. A duration such as "30m" goes into the key `after`, which the way
 * has even if it is null. A time that is relative to an attribute, such as "due_at + 4h", goes into
 * the key `at`. */
static void
add_timeout(json_t *object, const struct machine *machine, const struct machine_way *way)
{
    json_t *timeouts = json_array();
    json_set(object, "after", json_null());
    for (uint32_t i = 0; i < machine_timeouts_count(machine, way->from); i++) {
        if (machine_timeout(machine, way->from, i).event != way->event) {
            continue;
        }
        struct machine_time time = machine_timeout_text(machine, way->from, i);
        json_t *timeout = json_object();
        json_set(timeout, time.at ? "at" : "after", json_text(time.text));
        if (json_array_size(timeouts) == 0) {
            (void)json_object_update(object, timeout);
        }
        json_add(timeouts, timeout);
    }
    if (way->by_itself && machine_lists_timeouts(machine, way->from)) {
        json_set(object, "timeouts", json_incref(timeouts));
    }
    json_decref(timeouts);
}

static void
add_text(json_t *object, const char *key, const char *text)
{
    if (text[0] != '\0') {
        json_set(object, key, json_text(text));
    }
}

/* Adds the list `roles` if only clients with one of these roles may send the event or create the
 * order. */
static void
add_roles(json_t *object, struct machine_roles roles)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < roles.count; i++) {
        json_add(list, json_bytes(roles.list[i]));
    }
    if (roles.given) {
        json_set(object, "roles", json_incref(list));
    }
    json_decref(list);
}

static json_t *
outline_of_creations(const struct machine *machine)
{
    json_t *creations = json_array();
    for (uint32_t i = 0; i < machine_creations_count(machine); i++) {
        json_t *object = json_object();
        uint16_t state = machine_creation_state(machine, i);
        json_set(object, "to", json_bytes(machine_state_name(machine, state)));
        add_text(object, "when", machine_creation_note(machine, i).when);
        add_roles(object, machine_creation_roles(machine, i));
        json_add(creations, object);
    }
    return creations;
}

static json_t *
outline_of_ways(const struct machine *machine)
{
    json_t *ways = json_array();
    for (uint32_t i = 0; i < machine_ways_count(machine); i++) {
        struct machine_way way = machine_way(machine, i);
        struct machine_note note = machine_way_note(machine, i);
        json_t *object = json_object();
        json_t *requires = json_array();
        json_t *accepts = json_array();
        for (uint16_t a = 0; a < machine_attribute_count(machine); a++) {
            if (machine_way_requires(machine, i, a)) {
                json_add(requires, json_bytes(machine_attribute_name(machine, a)));
            } else if (machine_way_accepts(machine, i, a)) {
                json_add(accepts, json_bytes(machine_attribute_name(machine, a)));
            }
        }
        json_set(object, "from", json_bytes(machine_state_name(machine, way.from)));
        json_set(object, "event", json_bytes(machine_event_name(machine, way.event)));
        json_set(object, "to", json_bytes(machine_state_name(machine, way.to)));
        json_set(object, "requires", requires);
        json_set(object, "accepts", accepts);
        add_timeout(object, machine, &way);
        add_text(object, "when", note.when);
        add_text(object, "does", note.does);
        add_roles(object, machine_way_roles(machine, i));
        json_add(ways, object);
    }
    return ways;
}

static void
add_money(json_t *attribute, const struct machine *machine, struct bytes money)
{
    if (money.data != NULL) {
        json_t *object = json_object();
        json_set(object, machine_attribute_find(machine, money) >= 0 ? "attribute" : "currency",
                 json_bytes(money));
        json_set(attribute, "money", object);
    }
}

json_t *
machine_describe_attribute(const struct machine *machine, uint16_t index)
{
    static const char *const types[] = {
        [MACHINE_STRING] = "string",       [MACHINE_INTEGER] = "integer",
        [MACHINE_NUMBER] = "number",       [MACHINE_BOOLEAN] = "boolean",
        [MACHINE_TIMESTAMP] = "timestamp", [MACHINE_ENUM] = "enum",
        [MACHINE_LIST] = "list",           [MACHINE_MAP] = "map",
        [MACHINE_COUNTS] = "counts",       [MACHINE_AMOUNTS] = "amounts",
    };
    json_t *attribute = json_object();
    json_t *values = json_array();
    for (uint32_t v = 0; v < machine_enum_count(machine, index); v++) {
        json_add(values, json_bytes(machine_enum_value(machine, index, v)));
    }
    json_set(attribute, "name", json_bytes(machine_attribute_name(machine, index)));
    json_set(attribute, "type", json_string(types[machine_attribute_type(machine, index)]));
    json_set(attribute, "required", json_boolean(machine_attribute_required(machine, index)));
    json_set(attribute, "immutable", json_boolean(machine_attribute_immutable(machine, index)));
    json_set(attribute, "unique", json_boolean(machine_attribute_unique(machine, index)));
    json_set(attribute, "indexed", json_boolean(machine_attribute_indexed(machine, index)));
    if (match_form(machine, index) == MATCH_LOOSE) {
        json_set(attribute, "loose", json_true());
    }
    if (machine_attribute_personal(machine, index)) {
        json_set(attribute, "personal", json_true());
    }
    add_money(attribute, machine, machine_attribute_money(machine, index));
    json_set(attribute, "values", values);
    return attribute;
}

static json_t *
outline_of_attributes(const struct machine *machine)
{
    json_t *attributes = json_array();
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        json_add(attributes, machine_describe_attribute(machine, i));
    }
    return attributes;
}

/* Returns the attributes whose values are names or counts of resources of this kind. */
static json_t *
attributes_of_kind(const struct machine *machine, uint16_t kind)
{
    json_t *attributes = json_array();
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        int32_t used = -1;
        while (machine_names_resource(machine, i, &used)) {
            if (used == kind) {
                json_add(attributes, json_bytes(machine_attribute_name(machine, i)));
            }
        }
    }
    return attributes;
}

static json_t *
outline_of_resources(const struct machine *machine)
{
    json_t *kinds = json_array();
    for (uint16_t i = 0; i < machine_kind_count(machine); i++) {
        json_t *kind = json_object();
        json_t *states = json_array();
        for (uint16_t s = 0; s < machine_state_count(machine); s++) {
            if (machine_state_holds(machine, s, i)) {
                json_add(states, json_bytes(machine_state_name(machine, s)));
            }
        }
        json_set(kind, "kind", json_bytes(machine_kind_name(machine, i)));
        json_set(kind, "attributes", attributes_of_kind(machine, i));
        json_set(kind, "held_in", states);
        json_add(kinds, kind);
    }
    return kinds;
}

static json_t *
machine_outline(const struct machine *machine)
{
    json_t *outline = json_object();
    uint16_t initial = machine_initial(machine);
    struct bytes keep, forget;
    (void)machine_keep(machine, &keep);
    json_set(outline, "description", json_bytes(machine_description(machine)));
    json_set(outline, "keep", keep.data == NULL ? json_null() : json_bytes(keep));
    if (machine_forget(machine, &forget) != 0) {
        json_set(outline, "forget", json_bytes(forget));
    }
    json_set(outline, "initial", json_bytes(machine_state_name(machine, initial)));
    json_set(outline, "states", outline_of_states(machine));
    json_set(outline, "creations", outline_of_creations(machine));
    json_set(outline, "ways", outline_of_ways(machine));
    json_set(outline, "attributes", outline_of_attributes(machine));
    json_set(outline, "resources", outline_of_resources(machine));
    return outline;
}

/* -- Requests -------------------------------------------------------------------------------- */

enum MHD_Result
machines_call(struct exchange *exchange, exchange_fn answer)
{
    const json_t *version = json_object_get(exchange->given, "version");
    uint64_t number = (uint64_t)json_integer_value(version);
    /* A request for version 0 must fail, because no machine has it. But in struct qo_request, 0
     * means the latest version. So ask for UINT64_MAX instead, which no machine has either. */
    bool is_zero = version != NULL && number == 0;
    struct qo_request request = {.method = QO_METHOD_MACHINE_GET,
                                 .machine = param_text(exchange, "machine"),
                                 .machine_version = is_zero ? UINT64_MAX : number};
    return exchange_call(exchange, &request, answer);
}

/* Adds the keys that a program needs to show the orders of earlier versions. Omits empty lists. */
static void
add_earlier_versions(json_t *outline, const struct exchange *exchange)
{
    static const char *const keys[] = {"old_names", "old_indexes", "old_live_states"};
    json_t *summary = versions_find_summary(exchange);
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        json_t *list = json_object_get(summary, keys[i]);
        if (json_array_size(list) > 0) {
            json_set(outline, keys[i], json_incref(list));
        }
    }
    json_decref(summary);
}

static enum MHD_Result
answer_machine(struct exchange *exchange)
{
    bool is_latest = json_object_get(exchange->given, "version") == NULL;
    if (is_latest && versions_are_unread(exchange)) {
        return versions_summarize(exchange, machine_get);
    }
    const struct machine *machine = machines_open(exchange->gate->machines, exchange->result);
    json_t *answer = json_of_result(exchange->result);
    json_set(answer, "outline", machine != NULL ? machine_outline(machine) : json_null());
    if (is_latest && machine != NULL) {
        add_earlier_versions(json_object_get(answer, "outline"), exchange);
    }
    return exchange_json(exchange, MHD_HTTP_OK, answer);
}

enum MHD_Result
machine_get(struct exchange *exchange)
{
    return machines_call(exchange, answer_machine);
}

static enum MHD_Result
answer_picture(struct exchange *exchange)
{
    const struct machine *machine = machines_open(exchange->gate->machines, exchange->result);
    const char *direction = param_text(exchange, "direction");
    struct buf picture = {0};
    if (machine == NULL) {
        return exchange_problem(exchange, MHD_HTTP_INTERNAL_SERVER_ERROR, "internal",
                                "The definition uses features that are newer than this gateway.",
                                0);
    }
    bool down = direction != NULL && strcmp(direction, "down") == 0;
    bool conditions = !json_is_false(json_object_get(exchange->given, "conditions"));
    picture_svg(machine, down, conditions, &picture);
    enum MHD_Result queued =
        exchange_text(exchange, "image/svg+xml", "default-src 'none'; style-src 'unsafe-inline'",
                      buf_bytes(&picture), MHD_RESPMEM_MUST_COPY);
    buf_free(&picture);
    return queued;
}

enum MHD_Result
machine_picture(struct exchange *exchange)
{
    return machines_call(exchange, answer_picture);
}
