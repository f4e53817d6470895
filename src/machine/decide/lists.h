/*
 * lists: reads and changes attributes of type `list`, which are canonical MessagePack. Thread: any;
 * pure.
 */
#ifndef MACHINE_DECIDE_LISTS_H
#define MACHINE_DECIDE_LISTS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/arena.h"
#include "common/bytes.h"
#include "wire/reader.h"

struct list_items {
    struct wire_reader reader;
    uint32_t left;
    struct bytes encoded; /* The current item. */
    struct bytes text;    /* Its characters, or BYTES_NONE if it is not a string. */
};

/* Starts to iterate over a list. BYTES_NONE counts as an empty list, here and below. */
struct list_items list_items_begin(struct bytes list);
/* Returns false at the end. */
bool list_items_next(struct list_items *items);

bool list_has_text(struct bytes list, struct bytes text);
/* Returns a copy of the list with the string at its end. */
struct bytes list_append_text(struct bytes list, struct bytes text, struct arena *arena);
/* Returns a copy of the list without the strings that equal `text`. */
struct bytes list_remove_text(struct bytes list, struct bytes text, struct arena *arena);

#endif
