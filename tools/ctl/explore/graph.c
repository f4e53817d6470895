/* See graph.h. Thread: main. */
#include "explore/graph.h"

void
graph_free(struct graph *graph)
{
    mem_free(graph->visits);
    mem_free(graph->slots);
    mem_free(graph->targets);
}

size_t
graph_bytes(const struct graph *graph)
{
    return graph->capacity * (sizeof(struct visit) + 6 * sizeof(uint32_t)) +
           (graph->steps_capacity + graph->steps_count) * sizeof(uint32_t);
}

/* Returns the slot that has the digest, or else the free slot for it. */
static uint32_t *
find_slot(const struct graph *graph, const struct digest *digest)
{
    const size_t mask = 2 * (size_t)graph->capacity - 1;
    size_t at = get_le64(digest->bytes) & mask;
    while (graph->slots[at] != 0 &&
           memcmp(&graph->visits[graph->slots[at] - 1].digest, digest, sizeof *digest) != 0) {
        at = (at + 1) & mask;
    }
    return &graph->slots[at];
}

uint32_t
graph_find(const struct graph *graph, struct digest digest)
{
    uint32_t slot = graph->count > 0 ? *find_slot(graph, &digest) : 0;
    return slot != 0 ? slot - 1 : GRAPH_NONE;
}

uint32_t
graph_add_visit(struct graph *graph, struct visit visit)
{
    if (graph->count == graph->capacity) {
        graph->capacity = graph->capacity == 0 ? 64 : 2 * graph->capacity;
        graph->visits = mem_realloc(graph->visits, graph->capacity * sizeof *graph->visits);
        mem_free(graph->slots);
        graph->slots = mem_zalloc(2 * (size_t)graph->capacity * sizeof *graph->slots);
        for (uint32_t i = 0; i < graph->count; i++) {
            *find_slot(graph, &graph->visits[i].digest) = i + 1;
        }
    }
    visit.last_source = GRAPH_NONE;
    graph->visits[graph->count] = visit;
    *find_slot(graph, &visit.digest) = graph->count + 1;
    return graph->count++;
}

void
graph_add_step(struct graph *graph, uint32_t from, uint32_t to)
{
    if (from == to || graph->visits[to].last_source == from) {
        return;
    }
    if (graph->steps_count == graph->steps_capacity) {
        graph->steps_capacity += graph->steps_capacity / 4 + 256;
        graph->targets = mem_realloc(graph->targets, graph->steps_capacity * sizeof(uint32_t));
    }
    graph->visits[to].last_source = from;
    graph->targets[graph->steps_count++] = to;
}

void
graph_end_steps(struct graph *graph, uint32_t from)
{
    graph->visits[from].steps_end = graph->steps_count;
}

/* -- Traps ----------------------------------------------------------------------------------- */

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
        if (roles[i] == GRAPH_EXIT) {
            queue[count++] = i;
        }
    }
    for (uint32_t next = 0; next < count; next++) {
        for (size_t i = sources->first[queue[next]]; i < sources->first[queue[next] + 1]; i++) {
            if (roles[sources->visits[i]] != GRAPH_EXIT) {
                roles[sources->visits[i]] = GRAPH_EXIT;
                queue[count++] = sources->visits[i];
            }
        }
    }
}

uint32_t
graph_find_trap(const struct graph *graph, uint32_t orders_count, graph_role_fn *role,
                void *context, uint32_t *order_out)
{
    const struct sources sources = reverse_steps(graph);
    uint8_t *roles = mem_alloc(graph->count);
    uint32_t *queue = mem_alloc(graph->count * sizeof *queue);
    uint32_t trap = GRAPH_NONE;
    for (uint32_t order = 0; order < orders_count; order++) {
        for (uint32_t i = 0; i < graph->count; i++) {
            const struct visit *visit = &graph->visits[i];
            roles[i] = (uint8_t)(visit->is_undecided ? GRAPH_EXIT
                                                     : role(context, order, visit->situation));
        }
        spread_exits(graph, &sources, roles, queue);
        const uint8_t *first = memchr(roles, GRAPH_LIVE, graph->count);
        if (first != NULL && (uint32_t)(first - roles) < trap) {
            trap = (uint32_t)(first - roles);
            *order_out = order;
        }
    }
    mem_free(sources.first);
    mem_free(sources.visits);
    mem_free(roles);
    mem_free(queue);
    return trap;
}
