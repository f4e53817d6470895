/* See never.h. Thread: main. */
#include "explore/never.h"

#include "tools/text.h"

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
    return text != NULL ? arena_copy(&rules->arena, bytes_text(text)) : BYTES_NONE;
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
            text_format(blame_rule(rules, part, true), "machine %.*s has no state `%.*s`",
                        BYTES_FORMAT(machine_name(machine)), BYTES_FORMAT(part->state));
            return false;
        }
    } else {
        part->code = probe_compile(machine, part->where, &rules->arena, &error);
        if (part->code.data == NULL) {
            text_format(blame_rule(rules, part, true), "invalid expression for machine %.*s: %s",
                        BYTES_FORMAT(machine_name(machine)), error.why);
            return false;
        }
    }
    part->definition = definition;
    return true;
}

/* Sets `*holds` if the part is true of the order. Returns false if the part is invalid. */
static bool
test_part(struct never_rules *rules, struct never_part *part, const struct situation_order *order,
          int64_t now, bool *holds)
{
    if (part->definition != order->definition && !compile_part(rules, part, order->definition)) {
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
        text_format(why, "broken rule: ");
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

bool
never_check_orders(struct never_rules *rules)
{
    for (const struct never_part *part = rules->first; part != NULL; part = part->next) {
        if (part->definition == NULL) {
            text_format(blame_rule(rules, part, true),
                        "order `%.*s` never appears, so the rule tests nothing",
                        BYTES_FORMAT(part->id));
            return false;
        }
    }
    return true;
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
