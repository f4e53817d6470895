/*
 * See layout.h. Thread: any; pure.
 *
 * An item is a box, a label, or a point on a line. Two items are neighbours if a link (a piece of a
 * line) connects them. Neighbours are always in adjacent layers. As is usual for layered drawings,
 * the layout has two steps. The first step sorts the items of each layer by the mean position of
 * their neighbours, in sweeps over all layers. This removes most crossings of lines. The second
 * step moves each item as close to its neighbours as possible (least squares), without reordering
 * the items of a layer or letting them overlap.
 */
#include "layout.h"

#include <stdlib.h>

#include "common/assert.h"
#include "common/bytes.h"

/* The number of sweeps in each step. No picture that was tried needed this many. */
enum { ORDER_SWEEPS = 12, PLACE_SWEEPS = 40 };

/* The items of all layers, sorted by layer and then by their index in the layer (`place`). */
struct rows {
    uint32_t *items;
    uint32_t *first; /* Layer n has items[first[n]] to items[first[n + 1] - 1]. */
};

static struct rows
place_in_rows(const struct layout *layout)
{
    struct rows rows = {mem_alloc((layout->items_count + 1) * sizeof *rows.items),
                        mem_zalloc((layout->layers_count + 2) * sizeof *rows.first)};
    for (uint32_t i = 0; i < layout->items_count; i++) {
        rows.first[layout->items[i].layer + 1]++;
    }
    for (uint32_t layer = 0; layer < layout->layers_count; layer++) {
        rows.first[layer + 1] += rows.first[layer];
    }
    for (uint32_t i = 0; i < layout->items_count; i++) {
        struct layout_item *item = &layout->items[i];
        uint32_t place = 0;
        for (uint32_t j = 0; j < i; j++) {
            place += layout->items[j].layer == item->layer ? 1 : 0;
        }
        item->place = place;
        rows.items[rows.first[item->layer] + place] = i;
    }
    return rows;
}

/* Adds the position of the neighbour `other` to the weighted sum from which find_wanted() computes
 * the mean for `item`. */
static void
add_neighbour(struct layout_item *item, const struct layout_item *other, double weight,
              bool by_place)
{
    item->sum += weight * (by_place ? (double)other->place : other->across);
    item->weight += weight;
}

/* Sets `wanted` of each item of a layer to the mean position of its neighbours in the layer before,
 * the layer after, or both. */
static void
find_wanted(struct layout *layout, uint32_t layer, bool before, bool after, bool by_place)
{
    struct layout_item *items = layout->items;
    for (uint32_t i = 0; i < layout->links_count; i++) {
        const struct layout_link *link = &layout->links[i];
        if (before && items[link->to].layer == layer) {
            add_neighbour(&items[link->to], &items[link->from], link->weight, by_place);
        }
        if (after && items[link->from].layer == layer) {
            add_neighbour(&items[link->from], &items[link->to], link->weight, by_place);
        }
    }
    for (uint32_t i = 0; i < layout->items_count; i++) {
        struct layout_item *item = &items[i];
        if (item->layer == layer) {
            double own = by_place ? (double)item->place : item->across;
            item->wanted = item->weight > 0 ? item->sum / item->weight : own;
            item->sum = 0;
            item->weight = 0;
        }
    }
}

/* Sorts a layer by `wanted`; the sort is stable. */
static void
sort_row(struct layout *layout, const struct rows *rows, uint32_t layer)
{
    uint32_t *row = rows->items + rows->first[layer];
    uint32_t count = rows->first[layer + 1] - rows->first[layer];
    for (uint32_t i = 1; i < count; i++) {
        uint32_t item = row[i];
        uint32_t at = i;
        while (at > 0 && layout->items[row[at - 1]].wanted > layout->items[item].wanted) {
            row[at] = row[at - 1];
            at--;
        }
        row[at] = item;
    }
    for (uint32_t i = 0; i < count; i++) {
        layout->items[row[i]].place = i;
    }
}

/* Returns the least distance between the middles of two adjacent items of a layer. */
static double
distance_of(const struct layout *layout, uint32_t a, uint32_t b)
{
    return (layout->items[a].size_across + layout->items[b].size_across) / 2 + layout->gap;
}

/* Moves the items of a layer as close to `wanted` as their order allows. Adjacent items that
 * would overlap form a block, which moves to the mean of the positions that its items want. */
static void
place_row(struct layout *layout, const struct rows *rows, uint32_t layer)
{
    const uint32_t *row = rows->items + rows->first[layer];
    uint32_t count = rows->first[layer + 1] - rows->first[layer];
    struct block {
        double sum, at;
        uint32_t first, count;
    } *blocks = mem_alloc((count + 1) * sizeof *blocks);
    double *offsets = mem_alloc((count + 1) * sizeof *offsets);
    uint32_t blocks_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        offsets[i] = i == 0 ? 0 : offsets[i - 1] + distance_of(layout, row[i - 1], row[i]);
        double wanted = layout->items[row[i]].wanted - offsets[i];
        blocks[blocks_count++] = (struct block){wanted, wanted, i, 1};
        while (blocks_count > 1 && blocks[blocks_count - 2].at > blocks[blocks_count - 1].at) {
            struct block *into = &blocks[blocks_count - 2];
            into->sum += blocks[blocks_count - 1].sum;
            into->count += blocks[blocks_count - 1].count;
            into->at = into->sum / into->count;
            blocks_count--;
        }
    }
    for (uint32_t b = 0; b < blocks_count; b++) {
        for (uint32_t i = blocks[b].first; i < blocks[b].first + blocks[b].count; i++) {
            layout->items[row[i]].across = blocks[b].at + offsets[i];
        }
    }
    mem_free(offsets);
    mem_free(blocks);
}

/* Shifts the picture so that it begins at coordinate 0, and computes its size. Also sets `along` of
 * each item, its position in the direction from one layer to the next. */
static void
fit_frame(struct layout *layout)
{
    double least = 0, most = 0, along = 0;
    for (uint32_t i = 0; i < layout->items_count; i++) {
        const struct layout_item *item = &layout->items[i];
        double begin = item->across - item->size_across / 2;
        double end = item->across + item->size_across / 2;
        least = i == 0 || begin < least ? begin : least;
        most = i == 0 || end > most ? end : most;
    }
    for (uint32_t layer = 0; layer < layout->layers_count; layer++) {
        double size = 0;
        for (uint32_t i = 0; i < layout->items_count; i++) {
            const struct layout_item *item = &layout->items[i];
            size = item->layer == layer && item->size_along > size ? item->size_along : size;
        }
        for (uint32_t i = 0; i < layout->items_count; i++) {
            if (layout->items[i].layer == layer) {
                layout->items[i].along = along + size / 2;
                layout->items[i].across -= least;
                layout->items[i].size_along =
                    layout->items[i].size_along > 0 ? layout->items[i].size_along : size;
            }
        }
        along += size;
    }
    layout->size_along = along;
    layout->size_across = most - least;
}

void
layout_solve(struct layout *layout)
{
    QO_PRE(layout->layers_count > 0);
    for (uint32_t i = 0; i < layout->links_count; i++) {
        const struct layout_link *link = &layout->links[i];
        QO_PRE(layout->items[link->to].layer == layout->items[link->from].layer + 1);
    }
    struct rows rows = place_in_rows(layout);
    uint32_t last = layout->layers_count - 1;
    for (uint32_t sweep = 0; sweep < ORDER_SWEEPS; sweep++) {
        bool forward = sweep % 2 == 0;
        for (uint32_t i = 1; i <= last; i++) {
            uint32_t layer = forward ? i : last - i;
            find_wanted(layout, layer, forward, !forward, true);
            sort_row(layout, &rows, layer);
        }
    }
    for (uint32_t sweep = 0; sweep < PLACE_SWEEPS; sweep++) {
        for (uint32_t i = 0; i <= last; i++) {
            uint32_t layer = sweep % 2 == 0 ? i : last - i;
            find_wanted(layout, layer, true, true, false);
            place_row(layout, &rows, layer);
        }
    }
    fit_frame(layout);
    mem_free(rows.items);
    mem_free(rows.first);
}
