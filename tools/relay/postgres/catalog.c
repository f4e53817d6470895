/* Summarises the definitions, which events do not repeat. See copy.h. Thread: the worker. */
#include <inttypes.h>
#include <stdio.h>

#include "postgres/copy.h"
#include "tools/json.h"
#include "tools/options.h"
#include "tools/renames.h"

enum { KEY_SIZE = 2 * QO_NAME_MAX };

static struct copied_machine *
find_machine(const struct catalog *catalog, const char *name)
{
    json_t *place = json_object_get(catalog->places, name);
    return place != NULL ? &catalog->machines[json_integer_value(place)] : NULL;
}

static struct copied_machine *
add_machine(struct catalog *catalog, const char *name)
{
    catalog->places = catalog->places != NULL ? catalog->places : json_object();
    json_set(catalog->places, name, json_natural(catalog->count));
    catalog->machines =
        mem_realloc(catalog->machines, (catalog->count + 1) * sizeof *catalog->machines);
    struct copied_machine *added = &catalog->machines[catalog->count++];
    *added = (struct copied_machine){.types = json_object(),
                                     .personal = json_object(),
                                     .renames = json_object(),
                                     .finals = json_object()};
    (void)snprintf(added->name, sizeof added->name, "%s", name);
    return added;
}

static void
format_state(char key[KEY_SIZE], struct bytes state, uint64_t version)
{
    (void)snprintf(key, KEY_SIZE, "%.*s@%" PRIu64, BYTES_FORMAT(state), version);
}

static void
add_version(struct copied_machine *summary, const struct machine *machine)
{
    char key[KEY_SIZE];
    struct bytes period;
    summary->version = machine_version(machine);
    summary->has_view = false;
    for (uint16_t i = 0; i < machine_state_count(machine); i++) {
        if (machine_state_final(machine, i)) {
            format_state(key, machine_state_name(machine, i), summary->version);
            json_set(summary->finals, key, json_true());
        }
    }
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        (void)snprintf(key, sizeof key, "%.*s", BYTES_FORMAT(machine_attribute_name(machine, i)));
        if (json_object_get(summary->types, key) == NULL) {
            json_set(summary->types, key, json_integer(machine_attribute_type(machine, i)));
        }
    }
    renames_mark_personal(summary->personal, summary->renames, machine);
    summary->escapes_erasure =
        json_object_size(summary->personal) > 0 && json_object_size(summary->finals) > 0 &&
        machine_keep(machine, &period) != 0 && machine_forget(machine, &period) == 0;
}

static bool
read_version(struct copy *copy, const struct qo_machine *listed, bool is_latest)
{
    struct copied_machine *summary = find_machine(&copy->catalog, listed->machine);
    if (summary != NULL && summary->version >= listed->version) {
        return true;
    }
    struct machines first = {.count = 0};
    const struct machine *machine = machines_get(summary != NULL ? &summary->versions : &first,
                                                 copy->relay, listed->machine, listed->version);
    if (machine == NULL) {
        if (!relay_is_stopping(copy->relay)) {
            relay_log("cannot read version %" PRIu64 " of the machine '%s'; the relay may be older "
                      "than the cluster",
                      listed->version, listed->machine);
            copy->status = EXIT_ERROR;
        }
        return false;
    }
    if (summary == NULL) {
        summary = add_machine(&copy->catalog, listed->machine);
        summary->versions = first;
    }
    add_version(summary, machine);
    if (is_latest && summary->escapes_erasure && copy->relay->personal == PERSONAL_UNCHOSEN) {
        relay_log(
            "the machine '%s' has personal attributes and `keep`, but no `forget`, so erasure "
            "would miss the rows of orders that retention has removed; add `forget` to it, or use "
            "--without-personal, or use --with-personal and erase those rows yourself",
            summary->name);
        copy->status = EXIT_ERROR;
        return false;
    }
    return true;
}

bool
catalog_update(struct copy *copy)
{
    const struct qo_request list = {.method = QO_METHOD_MACHINE_LIST};
    struct qo_result *result = cluster_call(copy, "read the machines for", &list);
    if (result == NULL) {
        return false;
    }
    size_t count = 0;
    const struct qo_machine *listed = qo_result_machines(result, &count);
    bool is_read = true;
    for (size_t i = 0; is_read && i < count; i++) { /* Sorted by machine, then by version. */
        bool is_latest = i + 1 == count || strcmp(listed[i].machine, listed[i + 1].machine) != 0;
        is_read = read_version(copy, &listed[i], is_latest);
    }
    qo_result_free(result);
    return is_read;
}

void
catalog_clear(struct catalog *catalog)
{
    for (size_t i = 0; i < catalog->count; i++) {
        machines_clear(&catalog->machines[i].versions);
        json_decref(catalog->machines[i].types);
        json_decref(catalog->machines[i].personal);
        json_decref(catalog->machines[i].renames);
        json_decref(catalog->machines[i].finals);
    }
    mem_free(catalog->machines);
    json_decref(catalog->places);
    *catalog = (struct catalog){.count = 0};
}

bool
catalog_is_final(const struct catalog *catalog, const char *machine, uint64_t version,
                 const char *state)
{
    char key[KEY_SIZE];
    const struct copied_machine *summary = find_machine(catalog, machine);
    format_state(key, bytes_text(state), version);
    return summary != NULL && json_object_get(summary->finals, key) != NULL;
}

const json_t *
catalog_omitted(const struct copy *copy, const char *machine)
{
    const struct copied_machine *summary =
        copy->relay->personal == PERSONAL_WITHOUT ? find_machine(&copy->catalog, machine) : NULL;
    return summary != NULL ? summary->personal : NULL;
}
