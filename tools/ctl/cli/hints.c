/* See hints.h. Thread: main. */
#include "cli/hints.h"

#include <string.h>

#include "calls.h"
#include "common/nearest.h"
#include "machine/machine.h"
#include "machine/outline.h"
#include "machines/cache.h"
#include "tables/bounds.h"
#include "tables/counts.h"
#include "tables/typed.h"

const struct machine *
hint_subject_machine(struct machine_cache *cache)
{
    struct ctl *ctl = cache->ctl;
    if (ctl->subject_machine != NULL) {
        return machine_cache_get(cache, ctl->subject_machine, ctl->subject_version);
    }
    struct qo_request request = {.method = QO_METHOD_GET, .id = ctl->subject_id};
    struct qo_result *result = ctl->subject_id != NULL ? ctl_look_up(ctl, &request) : NULL;
    size_t count = 0;
    const struct qo_order *order = result != NULL ? qo_result_orders(result, &count) : NULL;
    const struct machine *machine = NULL;
    if (count > 0) {
        /* `order amend` can name a machine version that differs from the order's current one. */
        uint64_t version =
            ctl->subject_version != 0 ? ctl->subject_version : order->machine_version;
        machine = machine_cache_get(cache, order->machine, version);
    }
    qo_result_free(result);
    return machine;
}

/* -- Names ----------------------------------------------------------------------------------- */

/* Finds which of the `count` names that `name` returns is most similar to `typed`, and appends a
 * suggestion such as "; did you mean `pay`?". Returns false if no name is similar. */
static bool
put_similar_name(struct buf *out, const struct machine *machine, const char *typed, uint16_t count,
                 struct bytes (*name)(const struct machine *machine, uint16_t index))
{
    struct nearest nearest = {.typed = bytes_text(typed)};
    for (uint16_t i = 0; i < count; i++) {
        nearest_try(&nearest, name(machine, i));
    }
    if (nearest.name.data != NULL) {
        buf_format(out, "; did you mean `%.*s`?", BYTES_FORMAT(nearest.name));
    }
    return nearest.name.data != NULL;
}

/* Reports whether a condition of `create` has failed. The node's message names it. */
static bool
is_refused_creation(const struct qo_failure *failure)
{
    return failure->code == QO_CODE_INVALID_TRANSITION &&
           (failure->from == NULL || failure->from[0] == '\0');
}

/* Explains that the machine does not have the event. Appends nothing if the machine has it. */
static void
explain_event(const struct machine *machine, const char *event, struct buf *out)
{
    if (machine_event_find(machine, bytes_text(event)) < 0) {
        buf_format(out, "`%.*s` has no event `%s`", BYTES_FORMAT(machine_name(machine)), event);
        (void)put_similar_name(out, machine, event, machine_event_count(machine),
                               machine_event_name);
    }
}

static void
explain_state(const struct machine *machine, const char *state, struct buf *out)
{
    if (state != NULL && machine_state_find(machine, bytes_text(state)) < 0) {
        buf_format(out, "`%.*s` has no state `%s`", BYTES_FORMAT(machine_name(machine)), state);
        bool is_done =
            put_similar_name(out, machine, state, machine_state_count(machine), machine_state_name);
        for (uint16_t i = 0; !is_done && i < machine_state_count(machine); i++) {
            buf_format(out, "%s%.*s", i == 0 ? ", only " : ", ",
                       BYTES_FORMAT(machine_state_name(machine, i)));
        }
    }
}

/* Explains that the machine does not exist. Appends nothing if no machine has a similar name. */
static void
explain_machine(struct ctl *ctl, struct buf *out)
{
    struct qo_request request = {.method = QO_METHOD_MACHINE_LIST};
    struct nearest nearest = {.typed = bytes_text(ctl->subject_machine)};
    struct qo_result *result = ctl_look_up(ctl, &request);
    size_t count = 0;
    const struct qo_machine *machines = result != NULL ? qo_result_machines(result, &count) : NULL;
    for (size_t i = 0; i < count; i++) {
        nearest_try(&nearest, bytes_text(machines[i].machine));
    }
    if (nearest.name.data != NULL) {
        buf_format(out, "there is no machine '%s'; did you mean '%.*s'?", ctl->subject_machine,
                   BYTES_FORMAT(nearest.name));
    }
    qo_result_free(result);
}

/* -- Attributes ------------------------------------------------------------------------------ */

static bool
is_missing(const struct machine *machine, uint16_t attribute, json_t *given)
{
    struct bytes name = machine_attribute_name(machine, attribute);
    json_t *value = json_object_getn(given, (const char *)name.data, name.size);
    return machine_creation_requires(machine, attribute) && (value == NULL || json_is_null(value));
}

void
hint_missing_attributes(const struct machine *machine, json_t *given, struct buf *out)
{
    uint32_t count = 0, done = 0;
    for (uint16_t i = 0; machine != NULL && i < machine_attribute_count(machine); i++) {
        count += is_missing(machine, i, given) ? 1 : 0;
    }
    for (uint16_t i = 0; count > 1 && i < machine_attribute_count(machine); i++) {
        if (is_missing(machine, i, given)) {
            const char *separator = done == 0           ? "The attributes "
                                    : done + 1 == count ? " and "
                                                        : ", ";
            buf_format(out, "%s`%.*s`", separator,
                       BYTES_FORMAT(machine_attribute_name(machine, i)));
            done++;
        }
    }
    buf_format(out, "%s", done > 0 ? " are missing" : "");
}

/* Finds the option -a that sets the attribute, and returns the part of its argument after the
 * attribute's name: "=1" for `-a count=1`, or ":=5.0" for `-a price:=5.0`. Returns NULL if there is
 * no such option. */
static const char *
find_given_value(const struct ctl *ctl, const char *name)
{
    size_t size = strlen(name);
    for (uint32_t i = 0; i < ctl->attributes_count; i++) {
        const char *rest = ctl->attributes[i] + size;
        if (strncmp(ctl->attributes[i], name, size) == 0 && strchr("=:@", rest[0]) != NULL &&
            rest[0] != '\0') {
            return rest;
        }
    }
    return NULL;
}

/* Explains why the attribute's value was rejected, as in "`total_cents` must be a whole number, not
 * 5.5". */
static void
explain_value(const struct ctl *ctl, const struct machine *machine, uint16_t attribute,
              bool is_wrong_type, struct buf *out)
{
    enum machine_type type = machine_attribute_type(machine, attribute);
    struct bytes name = machine_attribute_name(machine, attribute);
    char name_string[QO_NAME_MAX + 1];
    (void)snprintf(name_string, sizeof name_string, "%.*s", BYTES_FORMAT(name));
    char why[VALUE_WHY_SIZE];
    json_t *counts = counts_is_type(type) ? json_object_get(ctl->brought, name_string) : NULL;
    if (counts_explain_limit(type, counts, why)) {
        buf_format(out, "`%s` %s", name_string, why);
        return;
    }
    if (json_object_size(counts) > QO_COUNTS_MAX) {
        return; /* The node's message has the limit. */
    }
    buf_format(out, "`%s` must be ", name_string);
    if (!is_wrong_type) {
        bounds_put_enum(out, machine, attribute);
    } else {
        buf_format(out, "%s", counts_is_type(type) ? counts_example(type) : typed_name(type));
    }
    const char *given = find_given_value(ctl, name_string);
    if (given != NULL) {
        bool is_string = given[0] == '=';
        buf_format(out, ", not %s%s", is_string && is_wrong_type ? "the string " : "",
                   given + (is_string ? 1 : 2));
    }
}

static void
explain_attribute(struct ctl *ctl, const struct machine *machine, const struct qo_failure *failure,
                  struct buf *out)
{
    int32_t attribute = machine_attribute_find(machine, bytes_text(failure->attribute));
    if (attribute < 0) {
        buf_format(out, "`%.*s` has no attribute `%s`", BYTES_FORMAT(machine_name(machine)),
                   failure->attribute);
        put_similar_name(out, machine, failure->attribute, machine_attribute_count(machine),
                         machine_attribute_name);
    } else if (strcmp(failure->why, "enum") == 0 || strcmp(failure->why, "type") == 0) {
        explain_value(ctl, machine, (uint16_t)attribute, strcmp(failure->why, "type") == 0, out);
    } else if (strcmp(failure->why, "min") == 0 || strcmp(failure->why, "max") == 0) {
        bounds_explain(out, machine, (uint16_t)attribute, strcmp(failure->why, "max") == 0,
                       ctl->brought);
    } else if (strcmp(failure->why, "missing") == 0 && ctl->subject_id != NULL &&
               ctl->subject_machine != NULL) { /* Only a creation names both an id and a machine. */
        hint_missing_attributes(machine, ctl->brought, out);
    }
}

/* Reports whether --by, and not --match, names the attribute that has no index. */
static bool
is_by_unindexed(const struct ctl *ctl, const struct machine *machine)
{
    if (ctl->by == NULL) {
        return false;
    }
    int32_t attribute = machine_attribute_find(machine, bytes_text(ctl->by));
    return ctl->matches_count == 0 || attribute < 0 ||
           !machine_attribute_indexed(machine, (uint16_t)attribute);
}

/* Lists the attributes that --match or --by accepts. */
static void
explain_index(const struct ctl *ctl, const struct machine *machine, struct buf *out)
{
    uint32_t count = 0;
    bool is_by = is_by_unindexed(ctl, machine);
    buf_format(out, "%s attribute of `%.*s`: ",
               is_by ? "--by requires an indexed" : "--match requires an indexed or unique",
               BYTES_FORMAT(machine_name(machine)));
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        if (machine_attribute_indexed(machine, i) ||
            (!is_by && machine_attribute_unique(machine, i))) {
            buf_format(out, "%s`%.*s`", count++ == 0 ? "" : ", ",
                       BYTES_FORMAT(machine_attribute_name(machine, i)));
        }
    }
    buf_format(out, "%s", count == 0 ? "it has none" : "");
}

/* -- Failures -------------------------------------------------------------------------------- */

/* Lists the codes that `order refusals --code` accepts. */
static void
explain_codes(struct buf *out)
{
    buf_format(out, "--code must be one of");
    for (int code = QO_CODE_NOT_FOUND; code <= QO_CODE_INSUFFICIENT; code++) {
        buf_format(out, " %s", qo_code_name((enum qo_code)code));
    }
}

bool
hint_about_failure(struct ctl *ctl, const struct qo_failure *failure, struct buf *out)
{
    bool is_attribute = failure->code == QO_CODE_INVALID_ATTRIBUTE && failure->attribute != NULL &&
                        failure->why != NULL;
    const char *event = failure->code == QO_CODE_INVALID_TRANSITION ? failure->event : NULL;
    const char *missing =
        failure->code == QO_CODE_NOT_FOUND && failure->what != NULL ? failure->what : "";
    const char *state = failure->code == QO_CODE_VERSION_CONFLICT ? ctl->expect_state : NULL;
    if (strcmp(missing, "machine") == 0 && ctl->subject_machine != NULL) {
        explain_machine(ctl, out);
    } else if (strcmp(missing, "state") == 0) {
        state = ctl->states_count > 0 ? ctl->states[0] : ctl->subject_state;
    } else if (strcmp(missing, "event") == 0) {
        event = ctl->subject_event;
    } else if (strcmp(missing, "code") == 0) {
        explain_codes(out);
    }
    bool is_match = strcmp(missing, "attribute") == 0;
    bool needs_machine = is_attribute || is_match || event != NULL || state != NULL;
    struct machine_cache cache = {.ctl = ctl};
    const struct machine *machine = needs_machine ? hint_subject_machine(&cache) : NULL;
    if (machine != NULL && is_attribute) {
        explain_attribute(ctl, machine, failure, out);
    } else if (machine != NULL && is_match) {
        explain_index(ctl, machine, out);
    } else if (machine != NULL && event != NULL && !is_refused_creation(failure)) {
        char name[QO_NAME_MAX + 1];
        (void)snprintf(name, sizeof name, "%.*s", BYTES_FORMAT(machine_name(machine)));
        const struct machine *latest = machine_cache_get(&cache, name, 0);
        /* If only the latest version has the event, the node's message says so. */
        if (latest == NULL || machine_event_find(latest, bytes_text(event)) < 0) {
            explain_event(machine, event, out);
        }
    } else if (machine != NULL && event == NULL) {
        explain_state(machine, state, out);
    }
    machine_cache_free(&cache);
    return out->size > 0;
}

/* -- Names in any version of a machine ------------------------------------------------------- */

static bool
exists_in_any_version(struct ctl *ctl, const char *name, const char *word,
                      int32_t (*find)(const struct machine *machine, struct bytes name))
{
    struct machine_cache cache = {.ctl = ctl};
    const struct machine *machine = machine_cache_get(&cache, name, 0);
    bool exists = machine == NULL;
    uint32_t version = machine != NULL ? machine_version(machine) : 0;
    while (!exists && version > 0 && machine != NULL) { /* The first version may be above 1. */
        machine = machine_cache_get(&cache, name, version--);
        exists = machine != NULL && find(machine, bytes_text(word)) >= 0;
    }
    machine_cache_free(&cache);
    return exists;
}

bool
hint_state_exists(struct ctl *ctl, const char *machine, const char *state)
{
    return exists_in_any_version(ctl, machine, state, machine_state_find);
}
