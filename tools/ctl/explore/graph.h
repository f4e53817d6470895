/*
 * graph: the situations that a search has visited, and the steps between them.
 *
 * Visits are numbered from 0 in the sequence in which they are found. The steps out of each visit
 * are added together, in the same sequence.
 *
 * Thread: main.
 */
#ifndef CTL_EXPLORE_GRAPH_H
#define CTL_EXPLORE_GRAPH_H

#include "rehearsal/situation.h"

#define GRAPH_NONE UINT32_MAX

struct visit {
    struct digest digest;
    const struct situation *situation;
    /* The step by which the situation was first reached: from the visit `parent`, by this command
     * or, if it is NULL, by waiting. */
    const struct trial_command *command;
    uint32_t parent;
    uint32_t last_source; /* The last visit that got a step to this one. */
    size_t steps_end;     /* The end of its steps in `targets`. */
    bool is_undecided;    /* The graph may be missing steps out of this situation. */
};

/* A zeroed struct is an empty graph. */
struct graph {
    struct visit *visits; /* Moves when a visit is added. */
    uint32_t count, capacity;
    uint32_t *slots; /* A hash table of 2 * `capacity` visits, each plus 1. */
    uint32_t *targets;
    size_t steps_count, steps_capacity;
};

void graph_free(struct graph *graph);
/* Returns the memory that the graph needs, including that for graph_find_trap(). */
size_t graph_bytes(const struct graph *graph);

/* Returns the visit with this digest, or GRAPH_NONE. */
uint32_t graph_find(const struct graph *graph, struct digest digest);
uint32_t graph_add_visit(struct graph *graph, struct visit visit);
void graph_add_step(struct graph *graph, uint32_t from, uint32_t to);
/* Call it for each visit, after its last step. */
void graph_end_steps(struct graph *graph, uint32_t from);

enum graph_role {
    GRAPH_LIVE,
    GRAPH_EXIT, /* The order has ended, or may end in a way that the graph does not show. */
    GRAPH_ABSENT,
};
/* Returns the role of one of several orders in a situation. */
typedef enum graph_role graph_role_fn(void *context, uint32_t order,
                                      const struct situation *situation);
/* Returns the first visit in which one of the orders is live, and from which no steps lead to an
 * exit of this order or to an undecided visit. Returns GRAPH_NONE if there is none. */
uint32_t graph_find_trap(const struct graph *graph, uint32_t orders_count, graph_role_fn *role,
                         void *context, uint32_t *order_out);

#endif
