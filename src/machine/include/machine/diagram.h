/*
 * diagram: recognises diagrams that people send in place of a definition.
 *
 * `quorderctl machine import` converts some of them to definitions; a node only rejects them, with
 * an error that names the kind of diagram.
 * Thread: any.
 */
#ifndef MACHINE_DIAGRAM_H
#define MACHINE_DIAGRAM_H

#include <stdbool.h>
#include <stddef.h>

#include "common/bytes.h"

/* Returns the kind of diagram that `text` is, such as "a state diagram of Mermaid", or NULL if it
 * is not a diagram. Sets `*at_out` to the offset of the line that identifies it, and `*imports_out`
 * to whether `quorderctl machine import` reads this kind. */
const char *machine_diagram_kind(struct bytes text, size_t *at_out, bool *imports_out);

#endif
