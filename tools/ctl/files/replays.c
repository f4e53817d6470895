/*
 * See replays.h.
 *
 * This file compares the request that `order import` would send now with the request that created
 * the existing order. The order's first event contains the id of that earlier request. An import's
 * request id is a hash of the order's id, machine, state and attributes, so comparing the request
 * ids compares all four. The first event also shows the version of the machine, and whether the
 * order was created directly in its state. The imported times (`created_at`, `entered_at`) are
 * found by reading the order as it was at the time of that event.
 *
 * Thread: main.
 */
#include "files/replays.h"

#include <string.h>

#include "cli/failures.h"
#include "files/lookups.h"
#include "tools/json.h"

enum { EVENTS_MAX = 8 }; /* Of each order. The undo of an import is usually among them. */

/* Returns the integer of a key, or `absent` if the map does not have the key. */
static int64_t
integer_or(json_t *map, const char *key, int64_t absent)
{
    json_t *value = json_object_get(map, key);
    return value != NULL ? json_integer_value(value) : absent;
}

static bool
has_text(json_t *map, const char *key, const char *text)
{
    const char *found = json_string_value(json_object_get(map, key));
    return found != NULL && strcmp(found, text) == 0;
}

static json_t *
first_event(json_t *histories, uint32_t index)
{
    return json_array_get(json_object_get(json_array_get(histories, index), "events"), 0);
}

static bool
has_same_creation(const struct replay *replay, json_t *event)
{
    json_t *creation = json_array_get(replay->write, 0);
    bool is_placed = json_object_get(creation, "state") != NULL;
    return has_text(event, "request_id", replay->request_id) &&
           has_text(event, "event", is_placed ? "@import" : "create") &&
           integer_or(event, "machine_version", 0) == integer_or(creation, "machine_version", 0);
}

static bool
is_undone(json_t *events)
{
    int64_t first_seq = integer_or(json_array_get(events, 0), "seq", 0);
    for (size_t i = 1; i < json_array_size(events); i++) {
        if (integer_or(json_array_get(events, i), "undoes", 0) == first_seq) {
            return true;
        }
    }
    return false;
}

/* `order` is the order as of `at_us`, the time of its import. */
static bool
has_same_times(json_t *write, json_t *order, int64_t at_us)
{
    json_t *first = json_array_get(write, 0);
    json_t *last = json_array_get(write, json_array_size(write) - 1);
    int64_t created_us = integer_or(first, "created_at", integer_or(first, "since", at_us));
    return integer_or(order, "created_at", 0) == created_us &&
           integer_or(order, "entered_at", 0) == integer_or(last, "since", at_us);
}

/* Like lookups_run(), but takes ownership of `requests`, and returns an exit status. */
static int
read_all(struct ctl *ctl, const char *method, json_t *requests, const char *const *keys,
         json_t *answers)
{
    struct qo_result *failed = lookups_run(ctl, method, requests, keys, answers);
    int status = failed != NULL ? ctl_check_result(ctl, failed) : EXIT_OK;
    qo_result_free(failed);
    json_decref(requests);
    return status;
}

/* Clears `is_repeat` if the earlier import gave the order a different `created_at` or `entered_at`.
 * Returns an exit status. */
static int
compare_times(struct ctl *ctl, struct replay *replays, uint32_t count, json_t *histories)
{
    static const char *const keys[] = {"created_at", "entered_at", NULL};
    json_t *requests = json_array(), *orders = json_array();
    for (uint32_t i = 0; i < count; i++) {
        json_t *event = first_event(histories, i);
        if (replays[i].is_repeat) {
            json_add(requests, json_pack("{s:O,s:O}", "id", json_object_get(event, "id"), "as_of",
                                         json_object_get(event, "at")));
        }
    }
    int status = read_all(ctl, "order.get", requests, keys, orders);
    for (uint32_t i = 0, next = 0; i < count; i++) {
        replays[i].is_repeat =
            replays[i].is_repeat &&
            has_same_times(replays[i].write, json_array_get(orders, next++), replays[i].at_us);
    }
    json_decref(orders);
    return status;
}

int
replays_find(struct ctl *ctl, struct replay *replays, uint32_t count)
{
    static const char *const keys[] = {"events", NULL};
    json_t *requests = json_array(), *histories = json_array();
    for (uint32_t i = 0; i < count; i++) {
        json_t *id = json_object_get(json_array_get(replays[i].write, 0), "id");
        json_add(requests, json_pack("{s:O,s:i}", "id", id, "limit", EVENTS_MAX));
    }
    int status = read_all(ctl, "order.history", requests, keys, histories);
    for (uint32_t i = 0; i < count; i++) {
        replays[i].is_repeat = has_same_creation(&replays[i], first_event(histories, i)) &&
                               !is_undone(json_object_get(json_array_get(histories, i), "events"));
        replays[i].at_us = integer_or(first_event(histories, i), "at", 0);
    }
    status = status == EXIT_OK ? compare_times(ctl, replays, count, histories) : status;
    json_decref(histories);
    return status;
}
