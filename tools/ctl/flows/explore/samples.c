/* See samples.h. Thread: main. */
#include "flows/explore/samples.h"

#include "flows/flow.h"
#include "tools/json.h"

void
samples_add_once(json_t *list, json_t *value)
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
list_of(json_t *lists, const char *name)
{
    if (json_object_get(lists, name) == NULL) {
        json_set(lists, name, json_array());
    }
    return json_object_get(lists, name);
}

static void
add_request(struct samples *samples, json_t *params)
{
    const char *name = NULL;
    json_t *value = NULL;
    samples_add_once(samples->actors, json_object_get(params, "actor"));
    json_object_foreach(json_object_get(params, "attributes"), name, value)
    {
        samples_add_once(list_of(samples->values, name), value);
    }
    json_object_foreach(json_object_get(params, "first_of"), name, value)
    {
        for (size_t i = 0; i < json_array_size(value); i++) {
            samples_add_once(list_of(samples->values, name), json_array_get(value, i));
        }
    }
}

void
samples_add(struct samples *samples, struct bytes source)
{
    struct flow_reader reader = {.rest = source};
    struct bytes text;
    if (samples->values == NULL) {
        *samples = (struct samples){
            .actors = json_array(), .values = json_object(), .resources = json_object()};
    }
    while (flow_next(&reader, &text)) {
        struct flow_step step;
        char why[FLOW_WHY_SIZE];
        if (flow_read(text, &step, why) && step.kind == FLOW_EVENT) {
            add_request(samples, step.params);
        } else if (step.kind == FLOW_PUT) {
            const char *kind = json_string_value(json_object_get(step.params, "kind"));
            samples_add_once(list_of(samples->resources, kind),
                             json_object_get(step.params, "name"));
        }
        flow_free(&step);
    }
}

void
samples_free(struct samples *samples)
{
    json_decref(samples->actors);
    json_decref(samples->values);
    json_decref(samples->resources);
}
