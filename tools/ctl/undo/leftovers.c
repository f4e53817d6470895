/* See leftovers.h. Thread: main. */
#include "undo/leftovers.h"

#include <inttypes.h>
#include <stdio.h>

#include "calls.h"
#include "tools/json.h"
#include "tools/results.h"

enum { EXAMINED_EVENTS_MAX = 100, FIRST_PAGE_EVENTS = 32 };

struct leftovers {
    struct ctl *ctl;
    const char *node; /* The node that has returned the history, so its feed does not lag. */
    bool has_any, is_incomplete;
};

/* Returns the value of a key of the event, or NULL. */
static json_t *
get_key(const struct qo_event *event, const char *key)
{
    struct qo_value value;
    return qo_event_value(event, key, &value) ? json_of_value(&value) : NULL;
}

/* Prints `event` if it is a direct or indirect effect of `origin`. These are consecutive, from
 * `*first_seq` on. Returns false after the last one. */
static bool
print_effect(const struct qo_event *origin, const struct qo_event *event, uint64_t *first_seq)
{
    json_t *cause = get_key(event, "cause");
    const uint64_t cause_seq = (uint64_t)json_integer_at(cause, "seq");
    json_decref(cause);
    if (cause_seq != origin->seq && (*first_seq == 0 || cause_seq < *first_seq)) {
        return *first_seq == 0 && event->at_us == origin->at_us;
    }
    *first_seq = *first_seq != 0 ? *first_seq : event->seq;
    fprintf(stderr, "Note: an effect of %s (seq %" PRIu64 ") remains: it %s%s%s %s '%s'.\n",
            origin->event, origin->seq, event->from == NULL ? "created" : "sent ",
            event->from == NULL ? "" : event->event, event->from == NULL ? "" : " to",
            event->machine, event->id);
    return true;
}

static void
print_effects(struct leftovers *leftovers, const struct qo_event *origin)
{
    struct qo_request request = {.method = QO_METHOD_FEED_READ,
                                 .node = leftovers->node,
                                 .from_seq = origin->seq + 1,
                                 .limit = FIRST_PAGE_EVENTS};
    uint64_t first_seq = 0;
    for (bool continues = true;
         continues && request.from_seq < origin->seq + QO_EVENTS_OF_COMMAND_MAX;) {
        size_t count = 0;
        struct qo_result *page = ctl_look_up(leftovers->ctl, &request);
        const struct qo_event *events = page != NULL ? qo_result_events(page, &count) : NULL;
        continues = count > 0;
        /* The feed has gaps if the principal is limited to some machines. */
        leftovers->is_incomplete |=
            page == NULL || (count == 0 && qo_result_page(page)->next_seq > request.from_seq);
        for (size_t i = 0; i < count && continues; i++) {
            leftovers->is_incomplete |= events[i].seq != request.from_seq;
            continues = print_effect(origin, &events[i], &first_seq);
            request.from_seq = events[i].seq + 1;
        }
        request.limit = QO_LIMIT_MAX;
        qo_result_free(page);
    }
    json_t *cause = get_key(origin, "cause");
    if (cause != NULL) {
        fprintf(stderr,
                "Note: %s (seq %" PRIu64 ") was an effect of '%s', which remains unchanged.\n",
                origin->event, origin->seq, json_string_value(json_object_get(cause, "id")));
    }
    leftovers->has_any |= first_seq != 0 || cause != NULL;
    json_decref(cause);
}

static bool
sets_amended_attribute(const struct ctl *ctl, const struct qo_event *event)
{
    for (size_t i = 0; i < event->attributes_count; i++) {
        if (json_object_get(ctl->brought, event->attributes[i].name) != NULL) {
            return true;
        }
    }
    return false;
}

/* Returns the number of newest events that a change of the state overrides: those since the order
 * last had the new state, or else all. */
static size_t
count_overridden(const struct ctl *ctl, const struct qo_event *events, size_t count)
{
    size_t overridden = 0;
    while (ctl->states_count > 0 && overridden < count &&
           strcmp(events[overridden].to, ctl->states[0]) != 0) {
        overridden++;
    }
    return overridden;
}

void
leftovers_print(struct ctl *ctl, const char *id, uint64_t version)
{
    struct qo_request request = {.method = QO_METHOD_HISTORY,
                                 .id = id,
                                 .descending = true,
                                 .from_version = version - 1,
                                 .limit = EXAMINED_EVENTS_MAX};
    size_t count = 0;
    struct qo_result *history = ctl_look_up(ctl, &request);
    const struct qo_event *events = history != NULL ? qo_result_events(history, &count) : NULL;
    const size_t overridden = count_overridden(ctl, events, count);
    struct leftovers leftovers = {.ctl = ctl,
                                  .node = history != NULL ? qo_result_node(history) : NULL,
                                  .is_incomplete = overridden == count &&
                                                   (count == 0 || events[count - 1].version > 1)};
    uint64_t undone_from = UINT64_MAX;
    bool has_setter = false;
    for (size_t i = 0; i < count; i++) {
        struct qo_value undoes;
        if (events[i].seq >= undone_from) {
            continue;
        }
        if (qo_event_value(&events[i], "undoes", &undoes)) {
            undone_from = (uint64_t)undoes.integer;
            continue;
        }
        bool is_setter = !has_setter && sets_amended_attribute(ctl, &events[i]);
        has_setter = has_setter || is_setter;
        if ((i < overridden || is_setter) && events[i].event[0] != '@') {
            print_effects(&leftovers, &events[i]);
        }
    }
    if (leftovers.is_incomplete) {
        fprintf(stderr,
                "Note: any effects of earlier events remain; not all events could be read.\n");
    }
    if (leftovers.has_any) {
        fprintf(stderr, "If this amendment reverses these events, also amend their other orders, "
                        "before a worker takes them.\n");
    }
    /* After an amendment, `order undo` would skip the order. */
    if (leftovers.has_any && ctl->dry_run) {
        fprintf(stderr, "If you have not tried it yet, `quorderctl order undo` reverts an event "
                        "together with its effects.\n");
    }
    qo_result_free(history);
}
