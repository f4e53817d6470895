/* See draft.h: sorts a definition's rules and edges (transitions), so that equal definitions are
 * encoded to the same bytes. Thread: any. */
#include <stdlib.h>

#include "draft.h"

struct encoded_rule {
    struct bytes encoded; /* Must be the first field, because bytes_compare_items() sorts by it. */
    uint32_t index;       /* The index in the draft's rules. */
};

/* Edges with the same state and the same event keep their sequence in the source. */
static int
compare_edges(const void *a, const void *b)
{
    const struct draft_edge *one = *(const struct draft_edge *const *)a;
    const struct draft_edge *other = *(const struct draft_edge *const *)b;
    return one->from != other->from     ? (int)one->from - (int)other->from
           : one->event != other->event ? (int)one->event - (int)other->event
                                        : (one > other) - (one < other);
}

/* Sorts the rules by their encoding and removes duplicates. `place_out` gets the new index of each
 * rule of the draft. */
static void
sort_rules(struct draft *draft, uint16_t *place_out)
{
    struct definition *definition = &draft->definition;
    uint32_t count = draft->rules_count;
    struct encoded_rule *order = arena_zalloc(draft->arena, count * sizeof order[0]);
    struct buf scratch = {0};
    for (uint32_t i = 0; i < count; i++) {
        buf_clear(&scratch);
        definition_encode_rule(&scratch, definition, &draft->rules[i]);
        order[i] = (struct encoded_rule){arena_copy(draft->arena, buf_bytes(&scratch)), i};
    }
    buf_free(&scratch);
    if (count > 1) {
        qsort(order, count, sizeof order[0], bytes_compare_items);
    }
    definition->rules = mem_zalloc(count * sizeof definition->rules[0]);
    for (uint32_t i = 0; i < count; i++) {
        if (i == 0 || !bytes_equal(order[i - 1].encoded, order[i].encoded)) {
            /* The size of the source is limited, and each rule takes at least ten bytes of the
             * source, so the number of rules fits into 16 bits. */
            QO_ASSERT(definition->rules_count < UINT16_MAX);
            definition->rules[definition->rules_count++] = draft->rules[order[i].index];
        }
        place_out[order[i].index] = (uint16_t)(definition->rules_count - 1);
    }
}

static void
sort_edges(struct draft *draft, const uint16_t *place)
{
    struct definition *definition = &draft->definition;
    uint32_t count = draft->edges_count;
    const struct draft_edge **sorted = arena_zalloc(draft->arena, count * sizeof sorted[0]);
    for (uint32_t i = 0; i < count; i++) {
        sorted[i] = &draft->edges[i];
    }
    if (count > 1) {
        qsort(sorted, count, sizeof sorted[0], compare_edges);
    }
    definition->edges = mem_zalloc(count * sizeof definition->edges[0]);
    definition->edges_count = count;
    for (uint32_t i = 0; i < count; i++) {
        definition->edges[i] = (struct definition_edge){.from = sorted[i]->from,
                                                        .event = sorted[i]->event,
                                                        .to = sorted[i]->to,
                                                        .rule = place[sorted[i]->rule]};
    }
}

void
draft_finish(struct draft *draft)
{
    QO_PRE(draft->findings->errors_count == 0);
    struct definition *definition = &draft->definition;
    uint16_t *place = arena_zalloc(draft->arena, draft->rules_count * sizeof place[0]);
    sort_rules(draft, place);
    sort_edges(draft, place);
    definition->creations_count = (uint16_t)draft->creations_count;
    definition->creations = mem_zalloc(draft->creations_count * sizeof definition->creations[0]);
    for (uint32_t i = 0; i < draft->creations_count; i++) {
        definition->creations[i] =
            (struct definition_creation){draft->creations[i].to, place[draft->creations[i].rule]};
    }
}
