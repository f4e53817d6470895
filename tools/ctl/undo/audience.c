/* See audience.h. Thread: main. */
#include "undo/audience.h"

#include <stdio.h>

#include "common/assert.h"
#include "consumers/consumers.h"
#include "tools/json.h"

void
audience_load(struct audience *audience, struct ctl *ctl)
{
    int status = EXIT_OK;
    const enum ctl_format format = ctl->format;
    ctl->format = FORMAT_TABLE; /* A failure must not print a second JSON document. */
    audience->consumers = consumers_fetch_settings(ctl, &status);
    ctl->format = format;
    audience->events =
        mem_zalloc((json_array_size(audience->consumers) + 1) * sizeof *audience->events);
}

static bool
accepts_name(const json_t *filter, struct bytes name)
{
    for (size_t i = 0; i < json_array_size(filter); i++) {
        if (bytes_equal(bytes_text(json_string_value(json_array_get(filter, i))), name)) {
            return true;
        }
    }
    return !json_is_array(filter);
}

static bool
accepts_levels(const json_t *filter, const struct wire_event *event)
{
    if (!json_is_array(filter) || event->shortened) {
        return true;
    }
    json_t *levels = event->levels.size > 0 ? json_of_messagepack(event->levels) : NULL;
    bool is_found = false;
    for (size_t i = 0; i < json_array_size(filter) && !is_found; i++) {
        const char *path = json_string_value(json_array_get(filter, i));
        const size_t kind_size = strcspn(path, "/");
        const json_t *names = json_object_getn(levels, path, kind_size);
        is_found = (path[kind_size] == '\0' ? names
                                            : json_object_get(names, path + kind_size + 1)) != NULL;
    }
    json_decref(levels);
    return is_found;
}

/* Mirrors consumer_accepts(), which needs the node's records. */
static bool
selects_event(const json_t *consumer, const struct wire_event *event)
{
    const json_t *enters = json_object_get(consumer, "enters");
    const bool is_import = bytes_equal(event->event, bytes_text("@import"));
    return accepts_name(json_object_get(consumer, "machines"), event->machine) &&
           accepts_name(json_object_get(consumer, "events"), event->event) &&
           accepts_name(json_object_get(consumer, "states"), event->to) &&
           accepts_name(enters, event->to) &&
           !(json_is_array(enters) && (is_import || bytes_equal(event->from, event->to))) &&
           !(is_import && json_is_true(json_object_get(consumer, "skip_imported"))) &&
           accepts_levels(json_object_get(consumer, "resources"), event);
}

void
audience_add_undone(struct audience *audience, const struct step *step)
{
    for (size_t i = 0; i < json_array_size(audience->consumers); i++) {
        for (uint32_t k = 0; k < step->count; k++) {
            audience->events[i] +=
                selects_event(json_array_get(audience->consumers, i), &step->events[k]);
        }
    }
}

json_t *
audience_list(const struct audience *audience)
{
    json_t *list = audience->consumers != NULL ? json_array() : json_null();
    for (size_t i = 0; i < json_array_size(audience->consumers); i++) {
        const json_t *consumer = json_array_get(audience->consumers, i);
        if (audience->events[i] > 0) {
            json_add(list, json_pack("{s:O, s:o, s:b}", "name", json_object_get(consumer, "name"),
                                     "events", json_natural(audience->events[i]), "has_match",
                                     json_object_size(json_object_get(consumer, "match")) > 0));
        }
    }
    return list;
}

void
audience_warn(const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *row = json_array_get(list, i);
        const bool has_match = json_is_true(json_object_get(row, "has_match"));
        fprintf(stderr,
                "Warning: consumer '%s' selects %s%" JSON_INTEGER_FORMAT
                " of the wrong events%s.\n",
                json_string_value(json_object_get(row, "name")), has_match ? "up to " : "",
                json_integer_at(row, "events"), has_match ? ", depending on its --match" : "");
    }
    if (json_is_null(list)) {
        fprintf(stderr, "Warning: cannot read the consumers, so any of them may select the wrong "
                        "events; run the command again to find out.\n");
    }
    if (json_is_null(list) || json_array_size(list) > 0) {
        fprintf(stderr, "An undo neither reverts a consumer's work nor withdraws these events. If "
                        "a consumer moves money or goods, follow "
                        "docs/operate/runbooks/incidents.md.\n");
    }
}

void
audience_free(struct audience *audience)
{
    json_decref(audience->consumers);
    mem_free(audience->events);
}
