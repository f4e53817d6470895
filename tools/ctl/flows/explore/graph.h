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
/* Returns the memory that the graph needs, including that for traps_find(). */
size_t graph_bytes(const struct graph *graph);

/* Returns the visit with this digest, or GRAPH_NONE. */
uint32_t graph_find(const struct graph *graph, struct digest digest);
uint32_t graph_add_visit(struct graph *graph, struct visit visit);
void graph_add_step(struct graph *graph, uint32_t from, uint32_t to);
/* Call it for each visit, after its last step. */
void graph_end_steps(struct graph *graph, uint32_t from);

#endif
