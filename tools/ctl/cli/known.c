/* See known.h. Thread: main. */
#include "cli/known.h"

#include <stdio.h>
#include <string.h>

#include "calls.h"
#include "machines/cache.h"
#include "tools/json.h"
#include "tools/results.h"

/* This file serves shell completion. The timeout is short, because the user has pressed Tab and is
 * waiting. */
enum { ANSWER_TIMEOUT_MS = 1000 };

/* Prints a name, unless it has characters such as `$`, which the shell would expand. */
static void
print_name(struct bytes name)
{
    static const char letters[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.:-/";
    for (size_t i = 0; i < name.size; i++) {
        if (memchr(letters, name.data[i], sizeof letters - 1) == NULL) {
            return;
        }
    }
    printf("%.*s\n", BYTES_FORMAT(name));
}

static bool
print_event_names(struct ctl *ctl, const char *of)
{
    struct qo_request request = {.method = QO_METHOD_GET, .id = of, .consistency = QO_LOCAL};
    struct qo_result *result = ctl_look_up(ctl, &request);
    size_t count = 0;
    const struct qo_order *order = result != NULL ? qo_result_orders(result, &count) : NULL;
    for (size_t i = 0; count > 0 && i < order->allowed_count; i++) {
        print_name(bytes_text(order->allowed[i]));
    }
    qo_result_free(result);
    return count > 0;
}

static bool
print_states(struct ctl *ctl, const char *of)
{
    struct machine_cache cache = {.ctl = ctl};
    const struct machine *machine = machine_cache_get(&cache, of, 0);
    for (uint16_t i = 0; machine != NULL && i < machine_state_count(machine); i++) {
        print_name(machine_state_name(machine, i));
    }
    machine_cache_free(&cache);
    return machine != NULL;
}

/* Calls `print` with the name of each machine. */
static bool
for_each_machine(struct ctl *ctl, void (*print)(struct ctl *ctl, const char *machine))
{
    struct qo_request request = {.method = QO_METHOD_MACHINE_LIST};
    struct qo_result *result = ctl_look_up(ctl, &request);
    size_t count = 0;
    const struct qo_machine *machines = result != NULL ? qo_result_machines(result, &count) : NULL;
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || strcmp(machines[i].machine, machines[i - 1].machine) != 0) {
            print(ctl, machines[i].machine);
        }
    }
    qo_result_free(result);
    return result != NULL;
}

static void
print_machine(struct ctl *ctl, const char *name)
{
    (void)ctl;
    print_name(bytes_text(name));
}

static bool
print_machines(struct ctl *ctl, const char *of)
{
    (void)of;
    return for_each_machine(ctl, print_machine);
}

static void
print_kinds_of_machine(struct ctl *ctl, const char *name)
{
    struct machine_cache cache = {.ctl = ctl};
    const struct machine *machine = machine_cache_get(&cache, name, 0);
    for (uint16_t i = 0; machine != NULL && i < machine_kind_count(machine); i++) {
        print_name(machine_kind_name(machine, i));
    }
    machine_cache_free(&cache);
}

static bool
print_kinds(struct ctl *ctl, const char *of)
{
    (void)of;
    return for_each_machine(ctl, print_kinds_of_machine);
}

/* Prints the resources of one kind as KIND/NAME. Fetches only the first page of resource.list. */
static void
print_resources_of(struct ctl *ctl, const char *kind)
{
    struct qo_request *request = qo_request_new("resource.list", QO_EFFECT_NONE);
    (void)qo_request_set_text(request, "kind", kind);
    (void)qo_request_set_text(request, "consistency", "local");
    struct qo_result *result = ctl_look_up(ctl, request);
    json_t *resources = result != NULL ? json_of_key(result, "resources") : NULL;
    for (size_t i = 0; i < json_array_size(resources); i++) {
        const char *name = json_string_value(json_object_get(json_array_get(resources, i), "name"));
        struct buf whole = {0};
        buf_format(&whole, "%s/%s", kind, name != NULL ? name : "");
        print_name(buf_bytes(&whole));
        buf_free(&whole);
    }
    json_decref(resources);
    qo_result_free(result);
    qo_request_free(request);
}

static void
print_resources_of_machine(struct ctl *ctl, const char *name)
{
    struct machine_cache cache = {.ctl = ctl};
    const struct machine *machine = machine_cache_get(&cache, name, 0);
    for (uint16_t i = 0; machine != NULL && i < machine_kind_count(machine); i++) {
        char kind[QO_NAME_MAX + 1];
        (void)snprintf(kind, sizeof kind, "%.*s", BYTES_FORMAT(machine_kind_name(machine, i)));
        print_resources_of(ctl, kind);
    }
    machine_cache_free(&cache);
}

static bool
print_resources(struct ctl *ctl, const char *of)
{
    (void)of;
    return for_each_machine(ctl, print_resources_of_machine);
}

bool
known_print(struct ctl *ctl, const char *what, const char *of, int *status_out)
{
    static const struct {
        const char *what;
        bool (*print)(struct ctl *ctl, const char *of);
    } known[] = {
        {"machines", print_machines},   {"states", print_states}, {"events", print_event_names},
        {"resources", print_resources}, {"kinds", print_kinds},
    };
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (strcmp(what, known[i].what) != 0) {
            continue;
        }
        ctl->timeout_ms = ANSWER_TIMEOUT_MS;
        *status_out = endpoints_probe_all(&ctl->endpoints, ANSWER_TIMEOUT_MS) != 0
                          ? EXIT_UNREACHABLE
                      : known[i].print(ctl, of) ? EXIT_OK
                                                : EXIT_ERROR;
        return true;
    }
    return false;
}
