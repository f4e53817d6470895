/*
 * labels: converts the labels of a diagram to names for the definition of a machine.
 *
 * Thread: any. Memory: results are in the arena.
 */
#ifndef CTL_DIAGRAMS_LABELS_H
#define CTL_DIAGRAMS_LABELS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/arena.h"
#include "common/bytes.h"

/* Makes a name that is valid in a definition: "Prêt à porter" becomes Pret_a_porter. The name is
 * empty if the label has no letters or digits. It has at most 56 bytes, so that the caller can add
 * a number if two labels have the same name. */
struct bytes label_make_name(struct arena *arena, struct bytes label);
struct bytes label_lower_case(struct arena *arena, struct bytes name);

/* The parts of the label of an arrow: `expire after 72h`, `pay [in time] / thank`. */
struct label_parts {
    struct bytes event; /* The event, converted to a name; may be empty. */
    struct bytes rest;  /* Condition, action and words after a duration, as written. */
    struct bytes after; /* A timeout's duration in definition syntax ("72h"); may be empty. */
    /* Whether the label contains `(restart)`. `quorderctl machine graph` adds this mark to an event
     * that restarts the state's timeout. */
    bool restart;
};
struct label_parts label_split(struct arena *arena, struct bytes label);

#endif
