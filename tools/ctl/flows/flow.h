/*
 * flow: reads flows. A flow is a test case that is written in the YAML comments of a definition.
 *
 * Each line of a flow is a step with its expected result:
 *
 *     #> o-1 ship {parcel_id: p-7} by eva -> SHIPPED
 *
 * docs/reference/flows.md lists all forms. A step is converted to the request that a client would
 * send.
 *
 * Thread: any.
 */
#ifndef CTL_MACHINES_FLOW_H
#define CTL_MACHINES_FLOW_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/limits.h"

/* -- Finding lines --------------------------------------------------------------------------- */

/* Finds the lines of flows in a definition. Before the first call of flow_next(), set `rest` to the
 * text of the definition and all other members to zero. */
struct flow_reader {
    struct bytes rest;
    uint32_t line;   /* Number of the last line that was returned, from 1. */
    uint32_t flow;   /* Number of its flow, from 1. Consecutive lines are one flow. */
    bool is_in_flow; /* The line before `rest` belongs to a flow. */
};

/* Sets `*text_out` to the next line of a flow, without its `#>`. Returns false at the end. */
bool flow_next(struct flow_reader *reader, struct bytes *text_out);

/* -- Reading lines --------------------------------------------------------------------------- */

enum flow_kind {
    FLOW_NOTHING,    /* Only a comment. */
    FLOW_EVENT,      /* Creates an order, sends it an event, or migrates it. */
    FLOW_PUT,        /* Sets the capacity of a resource. */
    FLOW_WAIT,       /* Waits for `number` microseconds. */
    FLOW_WAIT_UNTIL, /* Waits until the time `number`. */
    FLOW_ORDER,      /* Checks the order `params.id`. */
    FLOW_RESOURCE,   /* Checks that `number` units of the resource `params.name` are free. */
    /* A rule. `params.rule` is its text, and each of `params.parts` has `id`, and `state` or
     * `where`. */
    FLOW_NEVER,
    /* A search of at most `number` situations, with `params.ids` and `params.allow_traps`. */
    FLOW_EXPLORE,
};

#define FLOW_WAIT_US_MAX (INT64_C(3650) * 86400 * 1000000) /* The limit of a timeout. */
enum { FLOW_BOUND_DEFAULT = 100000, FLOW_BOUND_MAX = 100000000 };

struct flow_step {
    enum flow_kind kind;
    /* The request of FLOW_EVENT and FLOW_PUT is `method` with `params`. For other kinds, `params`
     * only names the order or the resource. */
    const char *method;
    json_t *params;
    int64_t number;
    char role[QO_NAME_MAX + 1]; /* FLOW_EVENT: the role after `as`. If empty, no role is needed. */

    /* The expected result of FLOW_EVENT and FLOW_ORDER. */
    bool is_refused;
    json_t *word; /* The error code if `is_refused`, else the state (NULL: no such order). */
    json_t *map;  /* Attributes of the order or details of the error; NULL if the line has none. */
};

enum { FLOW_WHY_SIZE = 512 };

/* Reads a line. If it is invalid, returns false with the problem and a valid example in `why`. */
bool flow_read(struct bytes text, struct flow_step *step_out, char why[FLOW_WHY_SIZE]);
void flow_free(struct flow_step *step);

/* Reports whether an id, or else an actor, can be written as a word. Others must be written in a
 * map, such as {id: "a b"} or {actor: "Eva Maria"}. */
bool flow_is_plain_name(const char *name, bool is_id);

#endif
