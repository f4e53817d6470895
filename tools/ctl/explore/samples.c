/* See samples.h. Thread: main. */
#include "explore/samples.h"

#include "machines/flow.h"
#include "tools/json.h"

static void
add_once(json_t *list, json_t *value)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (json_equal(json_array_get(list, i), value)) {
            return;
        }
    }
    if (value != NULL && !json_is_null(value)) {
        json_add(list, json_incref(value));
    }
}

static json_t *
values_of(struct samples *samples, const char *name)
{
    if (json_object_get(samples->values, name) == NULL) {
        json_set(samples->values, name, json_array());
    }
    return json_object_get(samples->values, name);
}

static void
add_request(struct samples *samples, json_t *params)
{
    const char *name = NULL;
    json_t *value = NULL;
    add_once(samples->actors, json_object_get(params, "actor"));
    json_object_foreach(json_object_get(params, "attributes"), name, value)
    {
        add_once(values_of(samples, name), value);
    }
    json_object_foreach(json_object_get(params, "first_of"), name, value)
    {
        for (size_t i = 0; i < json_array_size(value); i++) {
            add_once(values_of(samples, name), json_array_get(value, i));
        }
    }
}

void
samples_add(struct samples *samples, struct bytes source)
{
    struct flow_reader reader = {.rest = source};
    struct bytes text;
    if (samples->values == NULL) {
        *samples = (struct samples){.actors = json_array(), .values = json_object()};
    }
    while (flow_next(&reader, &text)) {
        struct flow_step step;
        char why[FLOW_WHY_SIZE];
        if (flow_read(text, &step, why) && step.kind == FLOW_EVENT) {
            add_request(samples, step.params);
        }
        flow_free(&step);
    }
}

void
samples_free(struct samples *samples)
{
    json_decref(samples->actors);
    json_decref(samples->values);
}
