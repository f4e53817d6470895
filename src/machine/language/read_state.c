/* See read.h: states, and their timeouts. Thread: any. */
#include "quantity.h"
#include "read.h"
#include "term.h"

enum { STATE_TIMEOUT, STATE_FINAL, STATE_HAS, STATE_HOLDS, STATE_TIMEOUTS, STATE_WORDS };
static const struct vocabulary state_vocabulary = {
    "a state", {"timeout", "final", "has", "holds", "timeouts"}};

enum { TIMEOUT_AFTER, TIMEOUT_AT, TIMEOUT_EVENT, TIMEOUT_WORDS };
static const struct vocabulary timeout_vocabulary = {"a timeout", {"after", "at", "event"}};

static bool
read_after(struct draft *draft, struct pair after, int64_t *after_us_out)
{
    struct bytes text = after.value->text;
    if (after.value->kind == NODE_TEXT && quantity_timeout(text, after_us_out)) {
        return true;
    }
    size_t name = 0; /* Size of a name at the start, as in `due_at + 4h`. */
    while (name < text.size && text.data[name] != ' ' && text.data[name] != '+') {
        name++;
    }
    if (draft_find(&draft->attributes, bytes_make(text.data, name)) >= 0) {
        return DRAFT_ERROR(draft, after.key,
                           "`after` must be a duration: for a time in an attribute write `at: %s`",
                           QUOTE(text));
    }
    return DRAFT_ERROR(draft, read_blame(after),
                       "`after` must be a duration from 1ms to 3650d, such as 90m: a whole number "
                       "without leading zeros, and ms, s, m, h, d or w");
}

/* Reads `attribute`, `attribute + duration` or `attribute - duration`. */
static bool
read_at(struct draft *draft, struct pair at, struct definition_timeout *timeout)
{
    const struct term *term =
        at.value->kind == NODE_TEXT && !tree_missing(at.value) ? term_read(draft, at.value) : NULL;
    bool earlier = term != NULL && term->operation == EXPRESSION_SUBTRACT;
    bool moved = earlier || (term != NULL && term->operation == EXPRESSION_ADD);
    const struct term *time = moved ? term->left : term;
    if (time == NULL || time->operation != EXPRESSION_ATTRIBUTE ||
        (moved && !quantity_timeout(term->right->text, &timeout->us))) {
        return DRAFT_ERROR(
            draft, read_blame(at),
            "`at` must be an attribute of type timestamp, optionally with a duration "
            "added or subtracted: `due_at + 4h`");
    }
    timeout->us = earlier ? -timeout->us : timeout->us;
    int32_t attribute = draft_find(&draft->attributes, time->text);
    if (attribute < 0) {
        return read_report_undeclared(draft, &draft->attributes, &time->place, time->text);
    }
    enum machine_type type = draft->definition.attributes[attribute].type;
    timeout->at = true;
    timeout->attribute = (uint16_t)attribute;
    return type == MACHINE_TIMESTAMP || type == 0 ||
           DRAFT_ERROR(draft, &time->place, "`at` needs a time: declare `%s` as a timestamp",
                       QUOTE(time->text));
}

static bool
read_time(struct draft *draft, const struct node *map, const struct pair *pairs,
          struct definition_timeout *timeout)
{
    struct pair after = pairs[TIMEOUT_AFTER], at = pairs[TIMEOUT_AT];
    if (at.key == NULL) {
        return words_need(draft, map, &timeout_vocabulary, pairs, TIMEOUT_AFTER) &&
               read_after(draft, after, &timeout->us);
    }
    return read_at(draft, at, timeout) &&
           (after.key == NULL ||
            DRAFT_ERROR(draft, after.key,
                        "a timeout has `after` or `at`, not both: add the duration to the time, "
                        "such as `at: due_at + 4h`"));
}

/* Reads the map of one timeout, and adds the timeout to the state if it is valid. */
static void
add_timeout(struct draft *draft, const struct node *map, uint16_t index)
{
    struct definition_state *state = &draft->definition.states[index];
    struct definition_timeout timeout = {.at = false};
    struct pair pairs[TIMEOUT_WORDS];
    words_read(draft, map, &timeout_vocabulary, TIMEOUT_WORDS, pairs);
    struct pair event = pairs[TIMEOUT_EVENT];
    bool timed = read_time(draft, map, pairs, &timeout);
    if (words_need(draft, map, &timeout_vocabulary, pairs, TIMEOUT_EVENT) &&
        read_index(draft, &draft->events, event.value, read_blame(event), &timeout.event) &&
        timed) {
        draft->state_nodes[index].timeout_events[state->timeouts_count] = event.value;
        state->timeouts[state->timeouts_count++] = timeout;
    }
}

static void
read_timeout(struct draft *draft, struct pair timeout, uint16_t index)
{
    draft->state_nodes[index].timeout_key = timeout.key;
    if (timeout.value->kind == NODE_MAP) {
        add_timeout(draft, timeout.value, index);
    } else {
        (void)DRAFT_ERROR(draft, read_blame(timeout),
                          "`timeout` must be a map, such as {after: 30m, event: expire}%s",
                          timeout.value->kind == NODE_LIST ? ": for a list write `timeouts`" : "");
    }
}

static void
read_timeouts(struct draft *draft, struct pair timeouts, uint16_t index)
{
    const struct node *list = timeouts.value;
    draft->state_nodes[index].timeout_key = timeouts.key;
    draft->definition.states[index].lists_timeouts = true;
    if (list->kind != NODE_LIST || list->count < 1 || list->count > MACHINE_TIMEOUTS_MAX) {
        (void)DRAFT_ERROR(draft, read_blame(timeouts),
                          "`timeouts` must be a list of 1 to %u timeouts, such as [{after: 20m, "
                          "event: remind}, {after: 30m, event: cancel}]",
                          (unsigned)MACHINE_TIMEOUTS_MAX);
        return;
    }
    for (const struct node *item = list->first; item != NULL; item = item->next) {
        if (item->kind == NODE_MAP) {
            add_timeout(draft, item, index);
        } else {
            (void)DRAFT_ERROR(draft, item,
                              "a timeout must be a map, such as {after: 30m, event: expire}");
        }
    }
}

void
read_state(struct draft *draft, uint16_t index)
{
    const struct draft_name *name = &draft->states.sorted[index];
    struct definition_state *state = &draft->definition.states[index];
    struct pair pairs[STATE_WORDS];
    state->name = name->name;
    if (!read_is_map(draft, name, "a state", "{} or {final: true}")) {
        draft->edges_unknown = true; /* It is unknown whether this state is final. */
        return;
    }
    words_read(draft, name->value, &state_vocabulary, STATE_WORDS, pairs);
    read_boolean(draft, pairs[STATE_FINAL], &state->final);
    read_set(draft, pairs[STATE_HAS], &state->has);
    read_kinds(draft, pairs[STATE_HOLDS], &state->holds);
    draft->state_nodes[index].has = pairs[STATE_HAS].value;
    draft->state_nodes[index].holds = pairs[STATE_HOLDS].key;
    if (state->final && state->holds != 0) {
        (void)DRAFT_ERROR(draft, pairs[STATE_HOLDS].key,
                          "`%s` is final, and an order that has ended holds no resources: remove "
                          "`holds`",
                          QUOTE(name->name));
    }
    if (pairs[STATE_TIMEOUT].key != NULL && pairs[STATE_TIMEOUTS].key != NULL) {
        (void)DRAFT_ERROR(draft, pairs[STATE_TIMEOUT].key,
                          "a state has `timeout` or `timeouts`, not both: move this timeout into "
                          "the list");
    }
    if (pairs[STATE_TIMEOUTS].key != NULL) {
        read_timeouts(draft, pairs[STATE_TIMEOUTS], index);
    } else if (pairs[STATE_TIMEOUT].key != NULL) {
        read_timeout(draft, pairs[STATE_TIMEOUT], index);
    }
}
