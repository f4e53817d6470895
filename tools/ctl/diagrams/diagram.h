/*
 * diagram: converts a diagram to the YAML definition of a machine, for users who already have a
 * diagram of their states.
 *
 * Reads the state diagrams of Mermaid (`stateDiagram`, `stateDiagram-v2`) and PlantUML, and the
 * activity diagrams of PlantUML in the old and the new syntax. The labels in the diagram become the
 * names of states and events. Comments in the definition mark everything that a diagram cannot
 * express, such as attributes, and every line that was not understood. The result depends only on
 * the diagram and the name. Thread: any.
 */
#ifndef CTL_DIAGRAMS_DIAGRAM_H
#define CTL_DIAGRAMS_DIAGRAM_H

#include "common/bytes.h"
#include "machine/machine.h"

/* Appends the definition of a machine called `name`. machine_compile() accepts this definition.
 * `diagram` is in UTF-8 or UTF-16. Returns false and fills `error_out` if `diagram` has an invalid
 * encoding, contains no diagram that this module reads, has no states, or is too large for a
 * definition. */
bool diagram_import(struct bytes diagram, struct bytes name, struct buf *definition_out,
                    struct machine_error *error_out);

#endif
