/* See traps.h. Thread: main. */
#include "flows/explore/traps.h"

enum { PROOF_WAYS_MAX = 500000 }; /* The budget for probe_may_end(), shared among the orders. */

/* The role of a visit for one order. */
enum role { ROLE_LIVE, ROLE_EXIT, ROLE_ABSENT };

/* The steps backwards. Those into visit v begin at first[v], and end before first[v + 1]. */
struct sources {
    size_t *first;
    uint32_t *visits;
};

static struct sources
reverse_steps(const struct graph *graph)
{
    struct sources sources = {mem_zalloc(((size_t)graph->count + 1) * sizeof(size_t)),
                              mem_alloc((graph->steps_count + 1) * sizeof(uint32_t))};
    for (size_t i = 0; i < graph->steps_count; i++) {
        sources.first[graph->targets[i]]++;
    }
    for (uint32_t i = 0; i < graph->count; i++) {
        sources.first[i + 1] += sources.first[i];
    }
    size_t step = 0;
    for (uint32_t from = 0; from < graph->count; from++) {
        for (; step < graph->visits[from].steps_end; step++) {
            sources.visits[--sources.first[graph->targets[step]]] = from;
        }
    }
    return sources;
}

/* Turns each visit that leads to an exit into an exit. `queue` has room for all visits. */
static void
spread_exits(const struct graph *graph, const struct sources *sources, uint8_t *roles,
             uint32_t *queue)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < graph->count; i++) {
        if (roles[i] == ROLE_EXIT) {
            queue[count++] = i;
        }
    }
    for (uint32_t next = 0; next < count; next++) {
        for (size_t i = sources->first[queue[next]]; i < sources->first[queue[next] + 1]; i++) {
            if (roles[sources->visits[i]] != ROLE_EXIT) {
                roles[sources->visits[i]] = ROLE_EXIT;
                queue[count++] = sources->visits[i];
            }
        }
    }
}

static enum role
role_of_order(const struct situation_order *order)
{
    if (order == NULL) {
        return ROLE_ABSENT;
    }
    const struct machine *machine = order->definition->machine;
    for (uint16_t state = 0; state < machine_state_count(machine); state++) {
        if (machine_state_final(machine, state)) {
            return machine_state_final(machine, order->state) ? ROLE_EXIT : ROLE_LIVE;
        }
    }
    return ROLE_EXIT; /* The machine's orders are not meant to end. */
}

static bool
may_end(const struct situation *situation, struct bytes name, int64_t *budget)
{
    struct probe_order *orders = mem_alloc(situation->orders_count * sizeof *orders);
    uint32_t subject = 0;
    for (uint32_t i = 0; i < situation->orders_count; i++) {
        const struct situation_order *order = situation->orders[i];
        orders[i] = (struct probe_order){order->definition->machine, order->id, order->attributes,
                                         order->state};
        subject = bytes_equal(order->name, name) ? i : subject;
    }
    bool may = probe_may_end(orders, situation->orders_count, subject, situation->now, budget);
    mem_free(orders);
    return may;
}

/* Moves `trap` to an earlier visit in which the order is live, if there is one. With a `budget`,
 * the definitions must also prove that the order cannot end. */
static void
find_earlier(struct trap *trap, const struct graph *graph, const uint8_t *roles, struct bytes name,
             int64_t *budget)
{
    for (uint32_t i = 0; i < trap->visit && (budget == NULL || *budget > 0); i++) {
        const struct situation *situation = graph->visits[i].situation;
        if (roles[i] == ROLE_LIVE && (budget == NULL || !may_end(situation, name, budget))) {
            *trap = (struct trap){i, situation_find_name(situation, name)};
        }
    }
}

struct traps
traps_find(const struct graph *graph, const struct bytes *names, size_t count)
{
    const struct sources sources = reverse_steps(graph);
    uint8_t *roles = mem_alloc(graph->count);
    uint32_t *queue = mem_alloc(graph->count * sizeof *queue);
    struct traps traps = {{graph->count, NULL}, {graph->count, NULL}};
    for (size_t n = 0; n < count; n++) {
        int64_t budget = PROOF_WAYS_MAX / (int64_t)count;
        for (uint32_t i = 0; i < graph->count; i++) {
            roles[i] =
                (uint8_t)role_of_order(situation_find_name(graph->visits[i].situation, names[n]));
        }
        spread_exits(graph, &sources, roles, queue);
        find_earlier(&traps.suspected, graph, roles, names[n], NULL);
        find_earlier(&traps.certain, graph, roles, names[n], &budget);
        /* The graph itself proves a trap if it has all continuations. */
        for (uint32_t i = 0; i < graph->count; i++) {
            roles[i] = graph->visits[i].is_undecided ? ROLE_EXIT : roles[i];
        }
        spread_exits(graph, &sources, roles, queue);
        find_earlier(&traps.certain, graph, roles, names[n], NULL);
    }
    mem_free(sources.first);
    mem_free(sources.visits);
    mem_free(roles);
    mem_free(queue);
    return traps;
}
