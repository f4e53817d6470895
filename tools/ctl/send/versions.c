/* See versions.h. Thread: main. */
#include "send/versions.h"

#include <string.h>

#include "calls.h"
#include "cli/failures.h"
#include "common/assert.h"
#include "files/plan.h"
#include "machine/translate.h"
#include "machines/cache.h"
#include "tools/json.h"

static void
add_version(struct versions *versions, const struct machine *machine)
{
    struct machine_error error;
    struct machine *copy = machine_open(machine_compiled(machine));
    if (versions->latest != NULL && !lineage_link(copy, versions->latest, &error)) {
        machine_close(copy);
        copy = machine_open(machine_compiled(machine));
    }
    versions->list[versions->count++] = copy;
    versions->latest = copy;
}

/* Tells a version that does not exist from a failed read. */
static bool
is_version_absent(struct ctl *ctl, const char *name, uint32_t version)
{
    struct qo_request request = {
        .method = QO_METHOD_MACHINE_GET, .machine = name, .machine_version = version};
    struct qo_result *result = ctl_ask(ctl, &request);
    bool is_absent = result != NULL && qo_result_code(result) == QO_CODE_NOT_FOUND;
    qo_result_free(result);
    return is_absent;
}

int
versions_fetch(struct versions *versions, struct ctl *ctl, const char *name)
{
    struct machine_cache cache = {.ctl = ctl};
    const struct machine *latest = machine_cache_get(&cache, name, 0);
    uint32_t last = latest != NULL ? machine_version(latest) : 1, first = last;
    while (first > 1 && machine_cache_get(&cache, name, first - 1) != NULL) {
        first--;
    }
    bool is_complete = latest != NULL && (first == 1 || is_version_absent(ctl, name, first - 1));
    int status = is_complete ? EXIT_OK : ctl_report_machine(ctl, name, first - 1);
    versions->first = first;
    versions->list = (struct machine **)mem_zalloc((last - first + 1) * sizeof *versions->list);
    for (uint32_t i = first; i <= last && is_complete; i++) {
        add_version(versions, i < last ? machine_cache_get(&cache, name, i) : latest);
    }
    machine_cache_free(&cache);
    return status;
}

void
versions_free(struct versions *versions)
{
    while (versions->count > 0) {
        machine_close(versions->list[--versions->count]);
    }
    mem_free((void *)versions->list);
}

const struct machine *
versions_of(const struct versions *versions, json_t *object)
{
    json_int_t index = json_integer_at(object, "machine_version") - versions->first;
    return index >= 0 && index < versions->count ? versions->list[index] : NULL;
}

bool
versions_own(const struct versions *versions, json_t *order)
{
    const char *name = json_string_value(json_object_get(order, "machine"));
    return name != NULL && bytes_equal(bytes_text(name), machine_name(versions->latest));
}

json_t *
versions_translate(const struct versions *versions, const struct machine *machine,
                   json_t *attributes)
{
    json_t *translated = json_object(), *value = NULL;
    const char *key = NULL;
    json_object_foreach(attributes, key, value)
    {
        int32_t index = translate_name(versions->latest, machine, bytes_text(key));
        if (index >= 0) {
            struct bytes name = machine_attribute_name(machine, (uint16_t)index);
            (void)json_object_setn(translated, (const char *)name.data, name.size, value);
        }
    }
    return translated;
}

struct qo_attributes *
versions_attributes(const struct versions *versions, const struct machine *machine,
                    struct record *record)
{
    struct plan_step all = {.event = 0};
    char why[PLAN_WHY_SIZE];
    memset(&all.brings, 0xff, sizeof all.brings);
    json_t *named = versions_translate(versions, machine, record->attributes);
    struct qo_attributes *attributes = plan_step_attributes(machine, &all, named, 0, why);
    json_decref(named);
    if (attributes == NULL) {
        (void)record_reject(record, "%s", why);
    }
    return attributes;
}

int32_t
versions_state(const struct versions *versions, const char *name)
{
    const struct machine *latest = versions->latest;
    return name != NULL ? lineage_find(latest, LINEAGE_STATE, latest, bytes_text(name)) : -1;
}
