/* See graph.h. Thread: main. */
#include "flows/explore/graph.h"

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
