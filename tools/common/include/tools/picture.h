/*
 * picture: draws state machines as SVG, or as text for Graphviz and Mermaid.
 *
 * A picture depends on nothing but the machine and the arguments. Thread: any; pure.
 */
#ifndef TOOLS_PICTURE_H
#define TOOLS_PICTURE_H

#include <stdbool.h>

#include "common/bytes.h"
#include "machine/machine.h"

/* Appends a digraph for Graphviz.
 *
 * picture_dot() and picture_mermaid() show where an order starts, each state with the kinds of
 * resources that an order holds in it, and each transition with its event, condition and actions.
 * An event that does not change the state is a loop, marked with `(restart)` if it restarts the
 * timeout. If a timeout triggers a transition, the transition has a second arrow, which is labelled
 * with the time of the timeout; Graphviz draws this arrow dashed.
 */
void picture_dot(const struct machine *machine, struct buf *out);

/* Appends a stateDiagram-v2 for Mermaid. */
void picture_mermaid(const struct machine *machine, struct buf *out);

/* Appends an SVG image. The states are in layers, which begin with the initial state and continue
 * to the right, or down if `down` is set (for narrow screens). Arrows show their condition if
 * `conditions` is set. If the arrows would be too many to read, the image shows only the states.
 *
 * A web page can add the number of orders in each state. For this purpose, each state is a <g>
 * element of class `state`, with its name in `data-state`. It contains an empty <text> element of
 * class `count`. */
void picture_svg(const struct machine *machine, bool down, bool conditions, struct buf *out);

#endif
