/* Plans which consumers an opening stops and starts. Thread: main. */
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

static bool
is_stopped_by_restore(const json_t *consumer)
{
    return strcmp(opening_text(consumer, "stopped"), "restored") == 0;
}

static void
plan_stop(struct opening *opening, const char *name, const json_t *consumer)
{
    const char *change = find_change(opening, name);
    bool is_running = !json_is_string(json_object_get(consumer, "stopped"));
    /* With the reason `restored`, `cluster status` would advise starting it. */
    if (change != NULL && (is_running ? opening_applies(opening, RESTRICTION_CONSUMERS)
                                      : is_stopped_by_restore(consumer))) {
        opening_add_step(
            opening,
            is_running ? json_sprintf("stop the consumer %s: it was %s", name, change)
                       : json_sprintf("leave the consumer %s stopped: it was %s", name, change),
            "consumer.stop",
            json_pack("{s:s, s:s+}", "name", name, "reason", change, " before the restore"));
    }
}

static void
plan_start(struct opening *opening, const char *name, const json_t *consumer)
{
    if (!is_stopped_by_restore(consumer) || find_change(opening, name) != NULL) {
        return;
    }
    if (opening_leaves_erased(opening)) {
        json_add(
            opening->notes,
            json_sprintf("Consumer %s stays stopped, because it could deliver erased data.", name));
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

static void
plan_each(struct opening *opening,
          void (*plan)(struct opening *opening, const char *name, const json_t *consumer))
{
    json_t *all =
        opening_list(opening, "consumer.list", json_pack("{s:b}", "skip_lag", true), "consumers");
    for (void *at = json_object_iter(all); at != NULL; at = json_object_iter_next(all, at)) {
        plan(opening, json_object_iter_key(at), json_object_iter_value(at));
    }
    json_decref(all);
}

void
opening_plan_consumer_stops(struct opening *opening)
{
    plan_each(opening, plan_stop);
}

void
opening_plan_consumer_starts(struct opening *opening)
{
    plan_each(opening, plan_start);
}
