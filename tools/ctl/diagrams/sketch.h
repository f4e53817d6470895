/*
 * sketch: the states and arrows of a diagram, in a form that does not depend on the syntax in which
 * the diagram was written. write.c converts a sketch to the definition of a machine. An arrow is
 * called a *way*. A composite state contains other states.
 *
 * Thread: any. Memory: everything except `comments` is in the arena. Strings point into the diagram
 * or the arena.
 */
#ifndef CTL_DIAGRAMS_SKETCH_H
#define CTL_DIAGRAMS_SKETCH_H

#include <stdbool.h>
#include <stdint.h>

#include "common/arena.h"
#include "common/bytes.h"

enum sketch_kind {
    SKETCH_STATE,
    SKETCH_START,  /* The start of the diagram, or of a composite state. */
    SKETCH_END,    /* The end of the diagram, or of a composite state. */
    SKETCH_CHOICE, /* Not a state: every arrow to it continues with one of the arrows from it. */
};

/* SKETCH_NONE is not a node. It is the value of `inside` for nodes outside of all composite
 * states. */
enum { SKETCH_NONE = UINT16_MAX, SKETCH_NODES_MAX = 1024, SKETCH_WAYS_MAX = 4096 };

struct sketch_node {
    enum sketch_kind kind;
    struct bytes id, label; /* Without a label, the diagram shows the id. */
    uint16_t inside;        /* The composite state around it, or SKETCH_NONE. */
    bool composite;
};

/* An arrow of the diagram, which becomes an event between two states. */
struct sketch_way {
    uint16_t from, to;
    struct bytes label; /* BYTES_NONE if the arrow has no label. */
};

struct sketch {
    struct arena *arena;
    struct sketch_node *nodes;
    struct sketch_way *ways;
    uint32_t nodes_count, ways_count;
    struct buf comments; /* YAML comments about lines of the diagram that were not understood. */
    bool full;           /* A part of the diagram exceeded a limit and was dropped. */
};

/* Returns the index of the node with this id, and adds the node if it does not exist. A
 * SKETCH_START or SKETCH_END has no id; it is identified by `inside`, the composite state that
 * contains it. */
uint16_t sketch_node(struct sketch *sketch, enum sketch_kind kind, struct bytes id,
                     uint16_t inside);
void sketch_way(struct sketch *sketch, uint16_t from, uint16_t to, struct bytes label);
/* Appends `text` to the YAML comment in `out`, with '?' for each character that YAML forbids in
 * comments. */
void sketch_put_comment(struct buf *out, struct bytes text);
/* Adds a comment about a line that was not understood. */
void sketch_skip_line(struct sketch *sketch, uint32_t line, struct bytes text);

/* Iterates over the lines of a diagram, without the blanks around them. */
struct sketch_lines {
    struct bytes text;
    size_t at;
    uint32_t number; /* The number of the line that was returned last. */
};
bool sketch_next_line(struct sketch_lines *lines, struct bytes *line_out);
/* If `text` starts with the word, removes it and the blanks after it, and returns true. */
bool sketch_take(struct bytes *text, const char *word);
struct bytes sketch_trim(struct bytes text);
/* Returns both strings with a blank between them. If one is empty, returns only the other one. */
struct bytes sketch_join(struct arena *arena, struct bytes one, struct bytes other);

#endif
