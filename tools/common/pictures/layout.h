/*
 * layout: places the boxes, labels and lines of a picture in layers.
 *
 * An *item* is a box, a label, or the point at which a line crosses a layer. *Along* is the
 * direction from one layer to the next, and *across* is the direction within a layer. Sizes and
 * positions are in pixels.
 *
 * Boxes are in every second layer and labels between them, so that nothing covers a label. A line
 * that spans several layers has an item in each of them, so that it avoids the boxes there.
 *
 * Thread: any; pure.
 */
#ifndef TOOLS_PICTURES_LAYOUT_H
#define TOOLS_PICTURES_LAYOUT_H

#include <stdbool.h>
#include <stdint.h>

struct layout_item {
    uint32_t layer;
    /* For the item of a line, pass a `size_along` of 0. The item then spans its whole layer. */
    double size_along, size_across;
    double along, across; /* Result: the position of the middle. */
    /* The remaining fields are private to layout_solve(). */
    uint32_t place; /* The item's index within its layer. */
    double wanted, sum, weight;
};

/* A part of a line, between items of neighbouring layers. */
struct layout_link {
    uint32_t from, to; /* Indexes of items; `to` is in the layer after `from`. */
    double weight;     /* Links of high weight are drawn straighter. */
};

struct layout {
    struct layout_item *items;
    uint32_t items_count;
    struct layout_link *links;
    uint32_t links_count;
    uint32_t layers_count;
    double gap;                     /* Between adjacent items of a layer. */
    double size_along, size_across; /* Result: the size of the picture. */
};

/* Computes the fields that are marked "Result". There must be at least one layer. Memory grows with
 * the number of items, and time with the square of this number. */
void layout_solve(struct layout *layout);

#endif
