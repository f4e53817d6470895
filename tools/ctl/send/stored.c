/* See stored.h. Thread: main. */
#include "send/stored.h"

#include <stdlib.h>
#include <strings.h>

#include "machine/outline.h"
#include "machine/translate.h"
#include "tools/json.h"

/* An attribute in the version of an order or an event. */
struct stored {
    const struct machine *machine; /* NULL if that version does not have the attribute. */
    uint16_t index;
    json_t *value; /* May be NULL. */
};

static json_t *
get_attribute(const struct machine *machine, json_t *attributes, uint16_t index)
{
    struct bytes name = machine_attribute_name(machine, index);
    return json_object_getn(attributes, (const char *)name.data, name.size);
}

static struct stored
find_stored(const struct versions *versions, json_t *object, uint16_t attribute)
{
    const struct machine *machine = versions_of(versions, object);
    struct bytes name = machine_attribute_name(versions->latest, attribute);
    int32_t index = machine != NULL ? translate_name(versions->latest, machine, name) : -1;
    if (index < 0) {
        return (struct stored){.machine = NULL};
    }
    json_t *value = get_attribute(machine, json_object_get(object, "attributes"), (uint16_t)index);
    return (struct stored){machine, (uint16_t)index, value};
}

static bool
is_currency(const struct machine *machine, uint16_t attribute)
{
    struct bytes name = machine_attribute_name(machine, attribute);
    bool is_found = bytes_equal(name, bytes_text("currency"));
    for (uint16_t i = 0; i < machine_attribute_count(machine) && !is_found; i++) {
        is_found = bytes_equal(name, machine_attribute_money(machine, i));
    }
    return is_found;
}

/* Some providers write `eur`, and others `EUR`. */
static bool
equals_stored(json_t *value, struct stored stored)
{
    return json_equal(value, stored.value) ||
           (json_is_string(value) && json_is_string(stored.value) &&
            is_currency(stored.machine, stored.index) &&
            strcasecmp(json_string_value(value), json_string_value(stored.value)) == 0);
}

int32_t
stored_find_difference(const struct versions *versions, const struct record *record, json_t *object,
                       bool is_erased)
{
    const struct machine *latest = versions->latest;
    for (uint16_t i = 0; i < machine_attribute_count(latest); i++) {
        json_t *value = get_attribute(latest, record->attributes, i);
        if (value != NULL &&
            !(is_erased && lineage_is_personal(latest, machine_attribute_name(latest, i))) &&
            !equals_stored(value, find_stored(versions, object, i))) {
            return i;
        }
    }
    return -1;
}

void
stored_reject(const struct versions *versions, struct record *record, json_t *order,
              uint16_t attribute)
{
    enum { SHOWN_MAX = 80 };
    json_t *value = find_stored(versions, order, attribute).value;
    char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY | JSON_ENSURE_ASCII);
    struct bytes name = machine_attribute_name(versions->latest, attribute);
    /* The reason ends up in logs and files, which an erasure does not reach. */
    const char *shown = lineage_is_personal(versions->latest, name) ? "another value" : text;
    (void)record_reject(record,
                        "`%.*s` differs: order '%s' has %.*s; compare the row with `order "
                        "history`, and keep its id",
                        BYTES_FORMAT(name), record->id, SHOWN_MAX,
                        text != NULL ? shown : "no value");
    free(text);
}

/* -- Immutable attributes -------------------------------------------------------------------- */

struct event_use {
    bool is_ever_accepted, is_set;
};

static struct event_use
find_event_use(struct stored stored, const char *name)
{
    int32_t event = machine_event_find(stored.machine, bytes_text(name));
    struct event_use use = {
        .is_set = event >= 0 && machine_event_sets(stored.machine, (uint16_t)event, stored.index)};
    for (uint32_t i = 0; i < machine_ways_count(stored.machine); i++) {
        if (machine_way(stored.machine, i).event == event) {
            use.is_ever_accepted |= machine_way_requires(stored.machine, i, stored.index) ||
                                    machine_way_accepts(stored.machine, i, stored.index);
        }
    }
    return use;
}

struct attribute_set
stored_sent_with(const struct versions *versions, json_t *event)
{
    struct attribute_set sent = {0};
    const char *name = json_string_value(json_object_get(event, "event"));
    for (uint16_t i = 0; i < machine_attribute_count(versions->latest); i++) {
        struct stored stored = find_stored(versions, event, i);
        if (stored.machine == NULL) {
            continue;
        }
        struct event_use use = find_event_use(stored, name);
        if (stored.value != NULL && (!use.is_set || use.is_ever_accepted)) {
            attribute_set_add(&sent, i);
        }
    }
    return sent;
}

bool
stored_remove_immutable(const struct versions *versions, const char *event, struct record *record,
                        json_t *order, const struct attribute_set *sent)
{
    bool adds = false;
    for (uint16_t i = 0; i < machine_attribute_count(versions->latest); i++) {
        json_t *value = get_attribute(versions->latest, record->attributes, i);
        if (value == NULL) {
            continue;
        }
        struct stored stored = find_stored(versions, order, i);
        if (stored.machine == NULL || !machine_attribute_immutable(stored.machine, stored.index)) {
            continue;
        }
        if (stored.value == NULL) {
            adds = true;
        } else if (sent != NULL ? attribute_set_has(sent, i)
                                : find_event_use(stored, event).is_ever_accepted) {
            continue;
        } else if (equals_stored(value, stored)) {
            struct bytes name = machine_attribute_name(versions->latest, i);
            (void)json_object_deln(record->attributes, (const char *)name.data, name.size);
        } else {
            stored_reject(versions, record, order, i);
        }
    }
    return adds;
}
