/* See cache.h. Thread: main. */
#include "machines/cache.h"

#include <stdio.h>
#include <string.h>

#include "calls.h"
#include "common/assert.h"
#include "machine/zones.h"
#include "tables/typed.h"
#include "tools/json.h"
#include "tools/results.h"

struct cached_machine {
    char name[QO_NAME_MAX + 1];
    uint64_t version;        /* As requested: 0 for the latest. */
    struct machine *machine; /* NULL if it could not be fetched. */
};

static struct machine *
fetch_machine(struct ctl *ctl, const char *name, uint64_t version)
{
    struct qo_request request = {
        .method = QO_METHOD_MACHINE_GET, .machine = name, .machine_version = version};
    struct qo_result *result = ctl_look_up(ctl, &request);
    struct machine *machine = result != NULL ? zones_open_stored(text_of_key(result, "source"),
                                                                 text_of_key(result, "zones"))
                                             : NULL;
    qo_result_free(result);
    return machine;
}

const struct machine *
machine_cache_get(struct machine_cache *cache, const char *name, uint64_t version)
{
    QO_PRE(cache->ctl != NULL);
    if (name == NULL || strlen(name) > QO_NAME_MAX) {
        return NULL;
    }
    for (uint32_t i = 0; i < cache->count; i++) {
        if (cache->machines[i].version == version && strcmp(cache->machines[i].name, name) == 0) {
            return cache->machines[i].machine;
        }
    }
    if (cache->count == cache->capacity) {
        cache->capacity = cache->capacity * 2 + 8;
        cache->machines = mem_realloc(cache->machines, cache->capacity * sizeof *cache->machines);
    }
    struct cached_machine *cached = &cache->machines[cache->count++];
    (void)snprintf(cached->name, sizeof cached->name, "%s", name);
    cached->version = version;
    cached->machine = fetch_machine(cache->ctl, name, version);
    return cached->machine;
}

void
machine_cache_free(struct machine_cache *cache)
{
    for (uint32_t i = 0; i < cache->count; i++) {
        machine_close(cache->machines[i].machine);
    }
    mem_free(cache->machines);
    *cache = (struct machine_cache){.ctl = cache->ctl};
}

void
machine_cache_format_times(struct machine_cache *cache, json_t *object)
{
    json_t *attributes = json_object_get(object, "attributes");
    json_t *deadline = json_object_get(object, "deadline");
    if (json_is_object(deadline)) {
        json_t *at = typed_format_time(json_object_get(deadline, "at"));
        json_set(object, "deadline",
                 json_sprintf("%s at %s", json_string_value(json_object_get(deadline, "event")),
                              json_string_value(at)));
        json_decref(at);
    }
    if (json_object_size(attributes) == 0) {
        return;
    }
    const struct machine *machine =
        machine_cache_get(cache, json_string_value(json_object_get(object, "machine")),
                          (uint64_t)json_integer_value(json_object_get(object, "machine_version")));
    if (machine != NULL) {
        typed_format_times(machine, attributes);
    }
}
