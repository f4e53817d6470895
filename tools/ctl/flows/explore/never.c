/* See never.h. Thread: main. */
#include "flows/explore/never.h"

#include "flows/former.h"
#include "tools/json.h"

struct never_part {
    struct never_part *next;
    uint32_t line;
    struct bytes rule; /* The whole line. Set only in the last part of a rule. */
    struct bytes id;
    struct bytes state, where; /* One of them has no data. */
    /* The definition for which `state_index` or `code` is valid; NULL until the order appears. */
    const struct definition *definition;
    int32_t state_index;
    struct bytes code;
};

static struct bytes
copy_member(struct never_rules *rules, json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    if (text == NULL) {
        return BYTES_NONE;
    }
    size_t size = strlen(text); /* The copy ends with a NUL too. */
    return bytes_make(arena_copy(&rules->arena, bytes_make(text, size + 1)).data, size);
}

void
never_add(struct never_rules *rules, const struct flow_step *step, uint32_t line)
{
    json_t *parts = json_object_get(step->params, "parts");
    for (size_t i = 0; i < json_array_size(parts); i++) {
        json_t *given = json_array_get(parts, i);
        struct never_part *part = arena_alloc(&rules->arena, sizeof *part);
        *part = (struct never_part){.line = line,
                                    .id = copy_member(rules, given, "id"),
                                    .state = copy_member(rules, given, "state"),
                                    .where = copy_member(rules, given, "where")};
        if (i + 1 == json_array_size(parts)) {
            part->rule = copy_member(rules, step->params, "rule");
        }
        *(rules->last != NULL ? &rules->last->next : &rules->first) = part;
        rules->last = part;
    }
}

void
never_free(struct never_rules *rules)
{
    arena_free(&rules->arena);
    buf_free(&rules->why);
    *rules = (struct never_rules){.first = NULL};
}

/* Returns the buffer for the reason. */
static struct buf *
blame_rule(struct never_rules *rules, const struct never_part *part, bool is_invalid)
{
    rules->line = part->line;
    rules->is_invalid = is_invalid;
    buf_clear(&rules->why);
    return &rules->why;
}

static bool
compile_part(struct never_rules *rules, struct never_part *part,
             const struct definition *definition)
{
    const struct machine *machine = definition->machine;
    struct machine_error error;
    if (part->state.data != NULL) {
        part->state_index = machine_state_find(machine, part->state);
        if (part->state_index < 0) {
            buf_format(blame_rule(rules, part, true), "machine %.*s has no state `%.*s`",
                       BYTES_FORMAT(machine_name(machine)), BYTES_FORMAT(part->state));
            former_explain(machine, part->state, &rules->why);
            return false;
        }
    } else {
        part->code = probe_compile(machine, part->where, &rules->arena, &error);
        if (part->code.data == NULL) {
            buf_format(blame_rule(rules, part, true), "invalid expression for machine %.*s: %s",
                       BYTES_FORMAT(machine_name(machine)), error.why);
            const char *rest = strstr((const char *)part->where.data, " and ");
            if (rest != NULL && (strstr(rest, " = ") != NULL || strstr(rest, " where ") != NULL)) {
                buf_format(
                    &rules->why,
                    "; `where` must be the last part of a rule, so put `ID = STATE` before it");
            }
            former_explain(machine, part->where, &rules->why);
            return false;
        }
    }
    part->definition = definition;
    return true;
}

/* Returns false if a later part of the rule requires another state of the same order. A generated
 * id can mean several orders, which may be in different states. */
static bool
check_one_state(struct never_rules *rules, const struct never_part *part,
                const struct situation_order *order)
{
    for (const struct never_part *other = part; other != NULL && !order->is_generated;
         other = other->rule.data == NULL ? other->next : NULL) {
        if (other->state.data != NULL && bytes_equal(other->id, part->id) &&
            !bytes_equal(other->state, part->state)) {
            buf_format(blame_rule(rules, part, true),
                       "order `%.*s` cannot be in %.*s and %.*s at once, so the rule tests "
                       "nothing; write one rule for each state",
                       BYTES_FORMAT(part->id), BYTES_FORMAT(part->state),
                       BYTES_FORMAT(other->state));
            return false;
        }
    }
    return true;
}

/* Sets `*holds` if the part is true of the order. Returns false if the part is invalid. */
static bool
test_part(struct never_rules *rules, struct never_part *part, const struct situation_order *order,
          int64_t now, bool *holds)
{
    if (part->definition != order->definition &&
        (!compile_part(rules, part, order->definition) || !check_one_state(rules, part, order))) {
        return false;
    }
    const struct arena_mark mark = arena_mark(&rules->arena);
    const struct machine_command command = {
        .id = order->id, .held = order->attributes, .now = now, .arena = &rules->arena};
    *holds = *holds || (part->state.data != NULL
                            ? order->state == part->state_index
                            : probe_holds(order->definition->machine, part->code, &command));
    arena_rewind(&rules->arena, mark);
    return true;
}

bool
never_check_situation(struct never_rules *rules, const struct situation *situation)
{
    const struct never_part *broken = NULL;
    bool all_hold = true;
    for (struct never_part *part = rules->first; part != NULL; part = part->next) {
        /* An order that exists under this very id excludes those that differ in a version. */
        const struct situation_order *exact = situation_find_name(situation, part->id);
        bool holds = false;
        for (uint32_t i = 0; i < situation->orders_count; i++) {
            const struct situation_order *order = situation->orders[i];
            if ((exact != NULL ? order == exact : situation_order_matches(order, part->id)) &&
                !test_part(rules, part, order, situation->now, &holds)) {
                return false;
            }
        }
        all_hold = all_hold && holds;
        if (part->rule.data != NULL) {
            broken = broken == NULL && all_hold ? part : broken;
            all_hold = true;
        }
    }
    if (broken != NULL) {
        struct buf *why = blame_rule(rules, broken, false);
        buf_format(why, "broken rule: ");
        buf_append(why, broken->rule.data, broken->rule.size);
    }
    return broken == NULL;
}

bool
never_check_rehearsal(struct never_rules *rules, struct rehearsal *rehearsal)
{
    struct arena arena = {0};
    struct buf ids = {0};
    for (const struct never_part *part = rules->first; part != NULL; part = part->next) {
        buf_append(&ids, &part->id, sizeof part->id);
    }
    bool is_kept =
        ids.size == 0 ||
        never_check_situation(
            rules, situation_read_some(rehearsal, (const void *)ids.data,
                                       (uint32_t)(ids.size / sizeof(struct bytes)), &arena));
    buf_free(&ids);
    arena_free(&arena);
    return is_kept;
}

void
never_explain_absence(struct buf *why, struct bytes id, bool is_cut_short)
{
    buf_format(why, "order `%.*s` %s", BYTES_FORMAT(id),
               is_cut_short ? "had not appeared when the search stopped at its bound"
                            : "never appears");
}

bool
never_check_orders(struct never_rules *rules, bool is_cut_short)
{
    for (const struct never_part *part = rules->first; part != NULL; part = part->next) {
        if (part->definition == NULL) {
            never_explain_absence(blame_rule(rules, part, true), part->id, is_cut_short);
            buf_format(&rules->why, ", so the rule tests nothing");
            return false;
        }
    }
    return true;
}

json_t *
never_on_now(const struct never_rules *rules)
{
    json_t *list = json_array();
    for (const struct never_part *part = rules->first; part != NULL; part = part->next) {
        if (part->code.data != NULL && probe_terms(part->code, NULL).nows_count > 0) {
            json_add(list, json_bytes(part->rule));
        }
    }
    return list;
}

void
never_each_code(struct never_rules *rules, const struct situation *start,
                const struct definition *definition, never_code_fn *each, void *context)
{
    for (const struct never_part *part = rules->first; part != NULL; part = part->next) {
        const struct situation_order *order = situation_find_name(start, part->id);
        if (part->where.data != NULL && (order == NULL || order->definition == definition)) {
            struct machine_error error;
            struct bytes code =
                probe_compile(definition->machine, part->where, &rules->arena, &error);
            if (code.data != NULL) {
                each(context, code);
            }
        }
    }
}
