/* Plans which consumers an opening starts. The new epoch has stopped all. Thread: main. */
#include <string.h>

#include "open/opening.h"
#include "tools/json.h"

/* Returns why the consumer must stay stopped, or NULL. */
static const char *
find_change(const struct opening *opening, const char *name)
{
    const json_t *items = json_object_get(opening->report, "consumers");
    for (size_t i = 0; i < json_array_size(items); i++) {
        const char *change = opening_text(json_array_get(items, i), "change");
        if (strcmp(opening_text(json_array_get(items, i), "name"), name) != 0) {
            continue;
        }
        if (strcmp(change, "idle") == 0) {
            return "stopped";
        }
        if (!opening->excepts[RESTRICTION_CONSUMERS]) {
            return change;
        }
    }
    return NULL;
}

static void
plan_consumer(struct opening *opening, const char *name)
{
    const char *change = find_change(opening, name);
    if (change != NULL) {
        /* With the reason `restored`, `cluster status` would advise starting it. */
        opening_add_step(
            opening, json_sprintf("leave the consumer %s stopped: it was %s", name, change),
            "consumer.stop",
            json_pack("{s:s, s:s+}", "name", name, "reason", change, " before the restore"));
    } else if (opening_has_option(opening, KEY_START_CONSUMERS)) {
        opening_add_step(opening, json_sprintf("start the consumer %s", name), "consumer.start",
                         json_pack("{s:s}", "name", name));
    } else {
        json_add(opening->notes,
                 json_sprintf("Consumer %s stays stopped. Once the old cluster is off, rerun this "
                              "command with --start-consumers.",
                              name));
    }
}

void
opening_plan_consumers(struct opening *opening)
{
    json_t *all =
        opening_list(opening, "consumer.list", json_pack("{s:b}", "skip_lag", true), "consumers");
    for (void *at = json_object_iter(all); at != NULL; at = json_object_iter_next(all, at)) {
        if (strcmp(opening_text(json_object_iter_value(at), "stopped"), "restored") == 0) {
            plan_consumer(opening, json_object_iter_key(at));
        }
    }
    json_decref(all);
}
