/* See upload.h: compares new versions with the cluster's definitions and consumers. Thread: main.
 */
#include "calls.h"
#include "cli/pages.h"
#include "common/arena.h"
#include "consumers/consumers.h"
#include "machine/lineage.h"
#include "machine/outline.h"
#include "machine/owners.h"
#include "tools/json.h"
#include "tools/results.h"
#include "versions/upload.h"

#include <stdio.h>
#include <string.h>

/* -- Consumers --------------------------------------------------------------------------------- */

static void
fetch_consumers(struct upload *upload)
{
    struct ctl *ctl = upload->catalog.ctl;
    struct qo_request *request = qo_request_new("consumer.list", QO_EFFECT_NONE);
    upload->consumers = json_array();
    for (bool more = true; more;) {
        struct qo_result *result = consumers_call_without_lag(ctl, request);
        enum qo_code code = qo_result_code(result);
        json_t *page = json_of_key(result, "consumers");
        (void)json_array_extend(upload->consumers, page);
        json_decref(page);
        more = code == QO_CODE_OK && pages_continue(request, result);
        if (code != QO_CODE_OK) {
            json_add(upload->unchecked, json_sprintf("the consumers (%s)", qo_code_name(code)));
        }
        qo_result_free(result);
    }
    qo_request_free(request);
}

static const struct consumer_filter {
    const char *key;
    int32_t (*find)(const struct machine *machine, struct bytes name);
    enum lineage_part part; /* LINEAGE_PARTS for events, which cannot be renamed. */
} consumer_filters[] = {
    {"states", machine_state_find, LINEAGE_STATE},
    {"enters", machine_state_find, LINEAGE_STATE},
    {"events", machine_event_find, LINEAGE_PARTS},
    {"include", machine_attribute_find, LINEAGE_ATTRIBUTE},
    {"match", machine_attribute_find, LINEAGE_ATTRIBUTE},
};

static bool
allows_value(const struct machine *machine, struct bytes name, const json_t *value)
{
    uint16_t attribute = (uint16_t)machine_attribute_find(machine, name);
    uint32_t count = json_is_string(value) ? machine_enum_count(machine, attribute) : 0;
    for (uint32_t i = 0; i < count; i++) {
        if (bytes_equal(machine_enum_value(machine, attribute, i),
                        bytes_text(json_string_value(value)))) {
            return true;
        }
    }
    return count == 0;
}

static bool
has_name(const struct consumer_filter *filter, const struct machine *latest,
         const struct machine *version, struct bytes name)
{
    return (filter->part == LINEAGE_PARTS ? filter->find(version, name)
                                          : lineage_find(latest, filter->part, version, name)) >= 0;
}

/* Reports whether a consumer lists a new name for each one that `to` removes. It still needs the
 * old names for live orders. */
static bool
lists_replacements(const struct consumer_filter *filter, const json_t *names,
                   const struct machine *from, const struct machine *to)
{
    int balance = 0;
    for (size_t i = 0; i < json_array_size(names); i++) {
        struct bytes name = bytes_text(json_string_value(json_array_get(names, i)));
        balance += has_name(filter, to, to, name) - has_name(filter, to, from, name);
    }
    return json_is_array(names) && balance >= 0;
}

static void
check_filter(const struct consumer_filter *filter, json_t *consumer, const struct machine *from,
             const struct machine *to, struct hazards *hazards)
{
    const char *who = json_string_value(json_object_get(consumer, "name"));
    struct json_place place = {.container = json_object_get(consumer, filter->key)};
    bool is_match = json_is_object(place.container); /* Only `match` follows renames. */
    struct bytes name = BYTES_NONE;
    for (json_t *item = NULL; (is_match || json_is_array(place.container)) &&
                              (item = json_next(&place, &name)) != NULL;) {
        name = is_match ? lineage_last_name(from, filter->part, name)
                        : bytes_text(json_string_value(item));
        struct bytes last =
            filter->part == LINEAGE_PARTS ? name : lineage_last_name(to, filter->part, name);
        bool is_gone = filter->find(to, last) < 0;
        if (filter->find(from, name) < 0 ||
            (is_gone && lists_replacements(filter, place.container, from, to))) {
            continue;
        }
        if (is_gone) {
            hazards_add(hazards, HAZARD_CONSUMER,
                        "`%s` of the consumer `%s` names `%.*s`, which version %u does not have%s",
                        filter->key, who, BYTES_FORMAT(name), machine_version(to),
                        is_match ? "" : ": keep it for live orders, and add its replacement");
        } else if (is_match && allows_value(from, name, item) && !allows_value(to, last, item)) {
            hazards_add(
                hazards, HAZARD_CONSUMER,
                "`match` of the consumer `%s` has a value that the enum `%.*s` no longer has", who,
                BYTES_FORMAT(last));
        } else if (!is_match && !upload_lists_name(place.container, last)) {
            hazards_add(hazards, HAZARD_CONSUMER,
                        "`%s` of the consumer `%s` names `%.*s`: add its new name `%.*s` by giving "
                        "`consumer update` the whole list",
                        filter->key, who, BYTES_FORMAT(name), BYTES_FORMAT(last));
        }
    }
}

static void
check_consumers(struct upload *upload, const struct machine *from, const struct machine *to,
                struct hazards *hazards)
{
    if (upload->consumers == NULL) {
        fetch_consumers(upload);
    }
    for (size_t i = 0; i < json_array_size(upload->consumers); i++) {
        json_t *consumer = json_array_get(upload->consumers, i);
        const json_t *machines = json_object_get(consumer, "machines");
        bool reads = !json_is_array(machines) || upload_lists_name(machines, machine_name(to));
        for (size_t k = 0; reads && k < sizeof consumer_filters / sizeof consumer_filters[0]; k++) {
            check_filter(&consumer_filters[k], consumer, from, to, hazards);
        }
    }
}

/* -- Owners and searches ----------------------------------------------------------------------- */

static void
add_roles_only_in(const struct machine *machine, const struct machine *other,
                  const char *consequence, struct hazards *hazards)
{
    struct bytes role;
    for (uint32_t i = 0; (role = owners_role_name(machine, i)).data != NULL; i++) {
        if (owners_find_role(other, role) < 0) {
            hazards_add(hazards, HAZARD_OWNERS, "the role `%.*s` %s", BYTES_FORMAT(role),
                        consequence);
        }
    }
}

void
upload_find_hazards(struct upload *upload, const struct machine *machine, struct hazards *hazards)
{
    const struct machine *from = catalog_latest_stored(&upload->catalog, machine_name(machine));
    const struct machine *to = catalog_latest(&upload->catalog, machine_name(machine));
    if (machine_version(machine) < machine_version(to)) {
        hazards_add(hazards, HAZARD_OUTDATED,
                    "new orders still get the latest version, %u: to roll back, upload this "
                    "definition as version %u",
                    machine_version(to), machine_version(to) + 1);
    } else if (from != NULL && from != to) {
        check_consumers(upload, from, to, hazards);
        add_roles_only_in(to, from,
                          "becomes an owner's role, so it applies only to that owner's orders",
                          hazards);
    }
}

void
upload_guess_hazards(const struct upload *upload, const struct machine *machine,
                     struct hazards *hazards)
{
    const struct machine *from = catalog_latest_stored(&upload->catalog, machine_name(machine));
    const struct machine *to = catalog_latest(&upload->catalog, machine_name(machine));
    struct bytes role;
    for (uint32_t i = 0; from != NULL && (role = owners_role_name(from, i)).data != NULL; i++) {
        int32_t same = owners_find_role(to, role);
        if (same >= 0 && !lineage_is_same(to, LINEAGE_ATTRIBUTE, owners_attribute(from, i),
                                          owners_attribute(to, (uint32_t)same))) {
            hazards_add(hazards, HAZARD_OWNERS,
                        "the owner `%.*s` has a different `is` without a rename under `migrate`, "
                        "so it can lose its existing orders",
                        BYTES_FORMAT(role));
        }
    }
    for (uint16_t i = 0; from != NULL && i < machine_attribute_count(from); i++) {
        struct bytes name = machine_attribute_name(from, i);
        if (machine_attribute_indexed(from, i) &&
            lineage_find(to, LINEAGE_ATTRIBUTE, to, name) < 0) {
            hazards_add(hazards, HAZARD_ERASURE,
                        "the indexed `%.*s` is removed without a rename under `migrate`, so a "
                        "search for a person can miss existing orders",
                        BYTES_FORMAT(name));
        }
    }
}

void
upload_predict_warnings(const struct upload *upload, const struct machine *machine,
                        struct hazards *hazards)
{
    const struct catalog *catalog = &upload->catalog;
    const struct machine *from = catalog_latest_stored(catalog, machine_name(machine));
    const struct machine *to = catalog_latest(catalog, machine_name(machine));
    if (from != NULL) {
        add_roles_only_in(from, to, "is no longer an owner's role, so it applies to all orders",
                          hazards);
    }
}

void
upload_warn_of_migration(struct upload *upload, struct bytes machine, uint32_t version)
{
    const struct machine *from =
        registry_find(upload->catalog.registry, REGISTRY_PUBLISHED, machine, version)->machine;
    const struct machine *to = catalog_latest_stored(&upload->catalog, machine);
    struct arena arena = {0};
    struct hazards hazards = {.arena = &arena};
    check_consumers(upload, from, to, &hazards);
    (void)fflush(stdout);
    for (const struct hazard *hazard = hazards.first; hazard != NULL; hazard = hazard->next) {
        fprintf(stderr, "Warning for migrated orders: %.*s.\n", BYTES_FORMAT(hazard->message));
    }
    arena_free(&arena);
}

bool
upload_is_new(const struct upload_file *file, const struct machine *stored)
{
    return stored == NULL || machine_version(file->machine) > machine_version(stored);
}

void
upload_add_flaws(const struct upload_file *file, struct hazards *hazards)
{
    struct buf place = {0};
    buf_format(&place, "%s:", file->path);
    hazards_of_source(hazards, buf_bytes(&place), &file->findings);
    buf_free(&place);
}
