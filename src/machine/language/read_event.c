/* See read.h: reads the events of a definition. An event consists of one or more entries, which are
 * YAML maps with `from`, `to` and so on. Each entry adds an edge from each state in its `from` to
 * the state in its `to`. An edge is unknown if an error has prevented reading it; checks that need
 * all edges are then skipped. Thread: any. */
#include "read.h"

static const struct vocabulary entry_vocabulary = {"an event",
                                                   {"from", "to", "when", "requires", "accepts",
                                                    "set", "spends", "supplies", "removes", "sets",
                                                    "then", "restart", "roles"}};

/* The entries that have been read so far for one event and one state in `from`. */
struct earlier_entries {
    uint32_t count;
    bool unconditional; /* The last one has no `when`: later ones would never apply. */
    uint32_t last_rule;
};

/* -- Events between states ------------------------------------------------------------------- */

static void
add_edge(struct draft *draft, const struct draft_edge *edge)
{
    uint32_t count = draft->edges_count;
    if ((count & (count - 1)) == 0) { /* At 0 and at each power of two, the array is full. */
        struct draft_edge *more =
            arena_zalloc(draft->arena, (count == 0 ? 1 : 2 * (size_t)count) * sizeof more[0]);
        if (count > 0) {
            memcpy(more, draft->edges, count * sizeof more[0]);
        }
        draft->edges = more;
    }
    draft->edges[draft->edges_count++] = *edge;
}

/* Checks that this entry of the event can apply in the state: no earlier entry for the state may be
 * unconditional, and the number of entries is limited. */
static bool
check_entry_order(struct draft *draft, const struct draft_edge *edge,
                  const struct earlier_entries *earlier, const struct node *blamed)
{
    struct quoted event = findings_quote(draft->events.sorted[edge->event].name);
    struct quoted state = findings_quote(draft->states.sorted[edge->from].name);
    if (earlier->count > 0 && (earlier->unconditional || earlier->last_rule == edge->rule)) {
        return DRAFT_ERROR(draft, blamed,
                           "event `%s` already leads out of `%s`: remove one of the two, or add "
                           "`when` to all but the last",
                           event.text, state.text);
    }
    return earlier->count < QO_ENTRIES_OF_EVENT_MAX ||
           DRAFT_ERROR(draft, blamed, "event `%s` has too many entries out of `%s`: use at most %u",
                       event.text, state.text, QO_ENTRIES_OF_EVENT_MAX);
}

/* Adds the edge out of the state that `node` names. `earlier` has an element for each state.
 * Returns false if the edge is unknown. */
static bool
read_edge(struct draft *draft, const struct node *node, struct draft_edge edge,
          struct earlier_entries *earlier)
{
    const struct pair *words = draft->entries[edge.rule].words;
    const struct node *blamed =
        node == words[ENTRY_FROM].value ? read_blame(words[ENTRY_FROM]) : node;
    if (!read_index(draft, &draft->states, node, blamed, &edge.from)) {
        return false;
    }
    if (draft->definition.states[edge.from].final) {
        return DRAFT_ERROR(draft, blamed,
                           "`%s` is final and accepts no events: remove it here, or its `final`",
                           QUOTE(node->text));
    }
    if (!check_entry_order(draft, &edge, &earlier[edge.from], blamed)) {
        return false;
    }
    earlier[edge.from] = (struct earlier_entries){.count = earlier[edge.from].count + 1,
                                                  .unconditional = words[ENTRY_WHEN].key == NULL,
                                                  .last_rule = edge.rule};
    if (words[ENTRY_TO].key == NULL) {
        edge.to = edge.from;
    }
    if (edge.to != edge.from && draft->rules[edge.rule].restart) {
        return DRAFT_ERROR(draft, words[ENTRY_RESTART].key,
                           "`restart` needs an event that stays in its state: remove `restart` or "
                           "`to`");
    }
    add_edge(draft, &edge);
    return true;
}

/* Reads the keywords of an entry into draft->entries, and its rule (its conditions and actions)
 * into draft->rules. Returns the index, which is the same in both arrays. */
static uint32_t
read_entry_words(struct draft *draft, const struct node *map)
{
    uint32_t rule = draft->rules_count++;
    struct draft_entry *entry = &draft->entries[rule];
    words_read(draft, map, &entry_vocabulary, ENTRY_WORDS, entry->words);
    read_rule(draft, entry, &draft->rules[rule]);
    return rule;
}

/* Reads the state that an entry leads to. Leaves `*to` unchanged if the entry has no `to`. */
static bool
read_to(struct draft *draft, uint32_t rule, uint16_t *to)
{
    struct pair pair = draft->entries[rule].words[ENTRY_TO];
    return pair.key == NULL || read_index(draft, &draft->states, pair.value, read_blame(pair), to);
}

/* Returns false if an edge of the entry is unknown. */
static bool
read_entry(struct draft *draft, uint16_t event, const struct node *map,
           struct earlier_entries *earlier)
{
    struct draft_edge edge = {.event = event, .rule = read_entry_words(draft, map)};
    const struct pair *words = draft->entries[edge.rule].words;
    struct pair from = words[ENTRY_FROM];
    bool known = words_need(draft, map, &entry_vocabulary, words, ENTRY_FROM);
    known = read_to(draft, edge.rule, &edge.to) && known;
    if (!known) {
        return false;
    }
    if (from.value->kind != NODE_LIST) {
        return read_edge(draft, from.value, edge, earlier);
    }
    if (from.value->count == 0) {
        return DRAFT_ERROR(draft, from.value, "`from` needs at least one state");
    }
    for (const struct node *item = from.value->first; item != NULL; item = item->next) {
        known = read_edge(draft, item, edge, earlier) && known;
    }
    return known;
}

/* Returns false if an edge of the event is unknown. */
static bool
read_event(struct draft *draft, uint16_t event)
{
    const struct draft_name *name = &draft->events.sorted[event];
    struct earlier_entries earlier[QO_STATES_MAX] = {{.count = 0}};
    bool known = true;
    draft->definition.events[event] = name->name;
    if (name->value->kind == NODE_MAP) {
        return read_entry(draft, event, name->value, earlier);
    }
    if (name->value->kind != NODE_LIST || name->value->count == 0) {
        return DRAFT_ERROR(draft, read_blame((struct pair){name->key, name->value}),
                           "an event must be a map with `from`, or a list of such maps");
    }
    for (const struct node *item = name->value->first; item != NULL; item = item->next) {
        known =
            (item->kind == NODE_MAP
                 ? read_entry(draft, event, item, earlier)
                 : DRAFT_ERROR(draft, item, "each entry of an event must be a map with `from`")) &&
            known;
    }
    return known;
}

/* -- `create` -------------------------------------------------------------------------------- */

/* Returns false if the state that the entry leads to is unknown. */
static bool
read_creation(struct draft *draft, const struct node *map)
{
    static const enum entry_word forbidden[] = {ENTRY_FROM, ENTRY_SPENDS, ENTRY_RESTART};
    struct draft_edge creation = {.to = draft->definition.initial};
    const struct draft_edge *before =
        draft->creations_count == 0 ? NULL : &draft->creations[draft->creations_count - 1];
    if (before != NULL && draft->entries[before->rule].words[ENTRY_WHEN].key == NULL) {
        return DRAFT_ERROR(draft, map,
                           "this entry never applies: add `when` to all entries but the last");
    }
    if (draft->creations_count == QO_ENTRIES_OF_EVENT_MAX) {
        return DRAFT_ERROR(draft, map, "`create` has too many entries: use at most %u",
                           QO_ENTRIES_OF_EVENT_MAX);
    }
    creation.rule = read_entry_words(draft, map);
    const struct pair *words = draft->entries[creation.rule].words;
    for (size_t i = 0; i < sizeof forbidden / sizeof forbidden[0]; i++) {
        if (words[forbidden[i]].key != NULL) {
            (void)DRAFT_ERROR(draft, words[forbidden[i]].key,
                              "`create` is the creation of an order and has no `%s`: remove it, or "
                              "rename the event",
                              entry_vocabulary.words[forbidden[i]]);
        }
    }
    draft->rules[creation.rule].accepts_given = words[ENTRY_ACCEPTS].key != NULL;
    bool known = read_to(draft, creation.rule, &creation.to);
    draft->creations[draft->creations_count++] = creation;
    return known;
}

/* Returns false if a state that orders may start in is unknown. */
static bool
read_creations(struct draft *draft)
{
    const struct node *value = draft->create.value;
    draft->creations =
        arena_zalloc(draft->arena, QO_ENTRIES_OF_EVENT_MAX * sizeof draft->creations[0]);
    if (value->kind == NODE_MAP) {
        return read_creation(draft, value);
    }
    bool is_list = value->kind == NODE_LIST && value->count > 0;
    bool known = true;
    const struct node *item = is_list ? value->first : NULL;
    for (; item != NULL && item->kind == NODE_MAP; item = item->next) {
        known = read_creation(draft, item) && known;
    }
    return is_list && item == NULL
               ? known
               : DRAFT_ERROR(draft, read_blame((struct pair){draft->create.key, value}),
                             "`create` must be a map, or a list of maps");
}

void
read_events(struct draft *draft)
{
    uint32_t entries = 1 + QO_ENTRIES_OF_EVENT_MAX; /* Room for the entries of `create`. */
    for (uint16_t i = 0; i < draft->events.count; i++) {
        const struct node *value = draft->events.sorted[i].value;
        entries += value->kind == NODE_LIST ? value->count : 1;
    }
    draft->rules = arena_zalloc(draft->arena, entries * sizeof draft->rules[0]);
    draft->entries = arena_zalloc(draft->arena, entries * sizeof draft->entries[0]);
    if (draft->create.key != NULL && !read_creations(draft)) {
        draft->edges_unknown = true;
    }
    for (uint16_t i = 0; i < draft->events.count; i++) {
        if (!read_event(draft, draft->events.in_source[i])) {
            draft->edges_unknown = true;
        }
    }
    QO_POST(draft->rules_count <= entries);
}
