/*
 * tree: reads a simple subset of YAML into a tree of strings, lists and maps.
 *
 * Rejects anchors, aliases, tags, merge keys, multiple documents, keys that are not strings, and
 * deep nesting. Duplicate keys remain in the tree: the code that later interprets the map reports
 * them. Every node has its position in the source, so that later errors can point at it.
 *
 * Thread: any. Memory: nodes and strings are in the given arena.
 */
#ifndef MACHINE_LANGUAGE_TREE_H
#define MACHINE_LANGUAGE_TREE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/arena.h"
#include "common/bytes.h"
#include "findings.h"

enum node_kind { NODE_TEXT, NODE_LIST, NODE_MAP };

struct node {
    enum node_kind kind;
    bool plain;        /* An unquoted string, which may stand for a number, boolean or null. */
    size_t at;         /* Offset in the source. */
    struct bytes text; /* For a NODE_TEXT. */
    /* The first child. A list has its items as children; a map has key, value, key, value ... */
    struct node *first;
    struct node *next;
    uint32_t count; /* The number of items in a list, or of keys in a map. */
};

/* A key of a map and its value. Both are NULL if the key is missing. */
struct pair {
    const struct node *key, *value;
};

/* Reads `source` and adds its errors to `findings`. Returns NULL if the errors are so severe that
 * no tree can be built. */
const struct node *tree_read(struct bytes source, struct arena *arena,
                             struct machine_findings *findings);

/* If the string of `node` contains a character that is invisible, or that is easily mistaken for an
 * ASCII character, adds an error about it and returns true. */
bool tree_has_odd_character(struct bytes source, const struct node *node,
                            struct machine_findings *findings);

/* Whether the source has no value here, as after `key:`. */
static inline bool
tree_missing(const struct node *node)
{
    return node->kind == NODE_TEXT && node->plain && node->text.size == 0;
}

#endif
