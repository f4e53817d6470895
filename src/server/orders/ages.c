/* See ages.h. Thread: loop, except state_ages_search(). */
#include "orders/ages.h"

#include "common/assert.h"
#include "machine/lineage.h"
#include "machine/machine.h"
#include "requests/reading.h"
#include "store/imports.h"
#include "store/registry.h"

struct oldest {
    uint64_t entered_seq; /* 0 if there is no order. */
    int64_t entered_at;
};

struct watched_state {
    struct bytes machine_name, state_name;
    uint16_t machine, state;
    uint64_t left_seq;     /* All orders that entered the state up to this seq have left it. */
    uint64_t searched_seq; /* The last event when the latest search began. */
    bool has_result;
    struct oldest result;

    /* The search in progress, or the last one. */
    bool is_searching;
    uint64_t last_imported, position;
    struct oldest found;
};

struct state_ages {
    struct watched_state states[STATE_AGES_MAX];
    uint32_t states_count, next_state;
    uint32_t definitions; /* The states of this many definitions have been added. */
    uint32_t reads_left;
    uint64_t last_renamed;
    bool is_renaming; /* Since the previous call, a migration has renamed an order's state. */

    struct state_age published[STATE_AGES_MAX];
    uint32_t published_count;
};

struct state_ages *
state_ages_new(void)
{
    return mem_zalloc(sizeof(struct state_ages));
}

static bool
is_watched(const struct state_ages *ages, uint16_t machine, uint16_t state)
{
    for (uint32_t i = 0; i < ages->states_count; i++) {
        if (ages->states[i].machine == machine && ages->states[i].state == state) {
            return true;
        }
    }
    return false;
}

static void
add_states(struct state_ages *ages, const struct definition *definition)
{
    const struct machine *machine = definition->machine;
    for (uint16_t i = 0; i < machine_state_count(machine); i++) {
        if (ages->states_count < STATE_AGES_MAX && !machine_state_final(machine, i) &&
            !is_watched(ages, definition->machine_number, definition->state_numbers[i])) {
            ages->states[ages->states_count++] =
                (struct watched_state){.machine_name = machine_name(machine),
                                       .state_name = machine_state_name(machine, i),
                                       .machine = definition->machine_number,
                                       .state = definition->state_numbers[i]};
        }
    }
}

/* Takes an order of the list into account. Returns true if the search has its result. */
static bool
consider_order(struct watched_state *watched, struct store_view *view,
               const struct order_record *record)
{
    const struct registry *registry = store_registry(store_view_store(view));
    const struct machine *machine =
        registry_get(registry, REGISTRY_PUBLISHED, record->definition)->machine;
    if (machine_state_final(machine, record->state)) {
        return false; /* The state is final in the order's version of the machine. */
    }
    if (watched->found.entered_seq == 0) {
        watched->left_seq = record->entered_seq - 1;
    }
    if (watched->found.entered_seq == 0 || record->entered_at < watched->found.entered_at) {
        watched->found = (struct oldest){record->entered_seq, record->entered_at};
    }
    return record->entered_seq > watched->last_imported;
}

static void
continue_search(struct state_ages *ages, struct watched_state *watched, struct store_view *view)
{
    struct store_list *list =
        store_list_begin(view, watched->machine, watched->state, watched->position);
    struct bytes id, encoded;
    bool is_done = false, at_end = false;
    while (!is_done && ages->reads_left > 0 && store_list_next(list, &id, &encoded)) {
        struct order_record record;
        reading_decode(id, encoded, &record);
        is_done = consider_order(watched, view, &record);
        ages->reads_left--;
    }
    watched->position = store_list_position(list, &at_end);
    store_list_end(list);
    if (watched->found.entered_seq == 0) {
        watched->left_seq = at_end ? store_view_applied(view)->seq : watched->position;
    }
    if (is_done || at_end) {
        watched->is_searching = false;
        watched->has_result = true;
        watched->result = watched->found;
    } else {
        ages->reads_left = 0; /* The list may have stopped at its own limit. */
    }
}

/* Reports whether the order that the last search found is still in the state. */
static bool
is_result_current(const struct watched_state *watched, struct store_view *view)
{
    uint64_t seq = watched->result.entered_seq;
    if (seq == 0) {
        return false;
    }
    struct store_list *list = store_list_begin(view, watched->machine, watched->state, seq - 1);
    struct bytes id, encoded;
    bool at_end = false;
    bool is_there =
        store_list_next(list, &id, &encoded) && store_list_position(list, &at_end) == seq;
    store_list_end(list);
    return is_there;
}

/* A search for such a name would read all orders with the new name, because they share a list. */
static bool
is_unused_old_name(const struct watched_state *watched, struct store *store)
{
    const struct definition *latest =
        registry_find(store_registry(store), REGISTRY_PUBLISHED, watched->machine_name, 0);
    return latest != NULL &&
           !bytes_equal(lineage_last_name(latest->machine, LINEAGE_STATE, watched->state_name),
                        watched->state_name) &&
           store_state_count(store, watched->machine, watched->state) == 0;
}

static void
visit_state(struct state_ages *ages, struct watched_state *watched, struct store_view *view,
            uint64_t last_imported)
{
    if (is_unused_old_name(watched, store_view_store(view))) {
        watched->is_searching = false;
        watched->has_result = true;
        watched->result = (struct oldest){0};
        return;
    }
    if (watched->is_searching && ages->is_renaming) {
        return; /* A long search would slow the migration, and must start again afterwards. */
    }
    if (!watched->is_searching) {
        if (ages->last_renamed > watched->searched_seq) {
            /* Older orders may have got this name. */
            watched->left_seq = watched->last_imported = 0;
        }
        /* Only a search through imported orders is more expensive than this check. */
        if (watched->last_imported == last_imported && watched->left_seq < last_imported &&
            is_result_current(watched, view)) {
            ages->reads_left--;
            return;
        }
        watched->is_searching = true;
        watched->searched_seq = store_view_applied(view)->seq;
        watched->last_imported = last_imported;
        watched->position = watched->left_seq;
        watched->found = (struct oldest){0};
    }
    continue_search(ages, watched, view);
}

void
state_ages_search(struct state_ages *ages, struct store *store)
{
    const struct registry *registry = store_registry(store);
    while (ages->definitions < registry_count(registry, REGISTRY_PUBLISHED)) {
        add_states(ages, registry_get(registry, REGISTRY_PUBLISHED, (uint16_t)ages->definitions++));
    }
    struct store_view *view = store_view_begin(store);
    uint64_t last_imported = store_view_last_imported(view);
    uint64_t last_renamed = store_last_renamed(store);
    ages->is_renaming = last_renamed != ages->last_renamed;
    ages->last_renamed = last_renamed;
    ages->reads_left = STATE_AGES_READS_MAX;
    for (uint32_t i = 0; i < ages->states_count && ages->reads_left > 0; i++) {
        visit_state(ages, &ages->states[ages->next_state], view, last_imported);
        ages->next_state = (ages->next_state + 1) % ages->states_count;
    }
    store_view_end(view);
}

void
state_ages_publish(struct state_ages *ages)
{
    ages->published_count = 0;
    for (uint32_t i = 0; i < ages->states_count; i++) {
        const struct watched_state *watched = &ages->states[i];
        if (watched->has_result) {
            ages->published[ages->published_count++] =
                (struct state_age){.machine = watched->machine_name,
                                   .state = watched->state_name,
                                   .has_order = watched->result.entered_seq != 0,
                                   .entered_at = watched->result.entered_at};
        }
    }
}

const struct state_age *
state_ages_get(const struct state_ages *ages, uint32_t *count_out)
{
    *count_out = ages->published_count;
    return ages->published;
}
