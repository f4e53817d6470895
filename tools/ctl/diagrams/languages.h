/*
 * languages: reads the states and arrows of a Mermaid or PlantUML diagram into a sketch (sketch.h),
 * and writes a sketch as the definition of a machine.
 *
 * Thread: any.
 */
#ifndef CTL_DIAGRAMS_LANGUAGES_H
#define CTL_DIAGRAMS_LANGUAGES_H

#include "sketch.h"

/* Reads state diagrams of Mermaid and PlantUML, and activity diagrams of PlantUML in the old syntax
 * (states.c). */
void sketch_read_states(struct sketch *sketch, struct bytes diagram, bool mermaid);
/* Reads activity diagrams of PlantUML in the new syntax (activity.c). */
void sketch_read_activity(struct sketch *sketch, struct bytes diagram);

/* Appends the definition (write.c). If `sketch->full` is set afterwards, a part of the diagram has
 * exceeded a limit, and the definition is incomplete. */
void sketch_write(struct sketch *sketch, struct bytes name, struct buf *out);

#endif
