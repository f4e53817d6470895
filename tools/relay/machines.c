/* See machines.h. Thread: the worker. */
#include "machines.h"

#include "machine/zones.h"

static const struct machine *
find_cached(const struct machines *machines, const char *name, uint64_t version)
{
    for (size_t i = 0; i < machines->count; i++) {
        if (machine_version(machines->items[i]) == version &&
            bytes_equal(machine_name(machines->items[i]), bytes_text(name))) {
            return machines->items[i];
        }
    }
    return NULL;
}

static const struct machine *
add_compiled(struct machines *machines, const struct qo_machine *found)
{
    struct machine *machine =
        zones_open_stored(bytes_make(found->source, found->source_size), BYTES_NONE);
    if (machine != NULL) {
        machines->items =
            mem_realloc(machines->items, (machines->count + 1) * sizeof *machines->items);
        machines->items[machines->count++] = machine;
    }
    return machine;
}

const struct machine *
machines_get(struct machines *machines, struct relay *relay, const char *name, uint64_t version)
{
    const struct machine *machine = find_cached(machines, name, version);
    if (machine != NULL) {
        return machine;
    }
    const struct qo_request get = {
        .method = QO_METHOD_MACHINE_GET, .machine = name, .machine_version = version};
    struct qo_result *result = relay_call(relay, &get);
    size_t count = 0;
    const struct qo_machine *found = result != NULL ? qo_result_machines(result, &count) : NULL;
    if (count == 1) {
        machine = find_cached(machines, name, found->version);
        machine = machine != NULL ? machine : add_compiled(machines, found);
    }
    qo_result_free(result);
    return machine;
}

void
machines_clear(struct machines *machines)
{
    for (size_t i = 0; i < machines->count; i++) {
        machine_close(machines->items[i]);
    }
    mem_free(machines->items);
    *machines = (struct machines){.count = 0};
}
