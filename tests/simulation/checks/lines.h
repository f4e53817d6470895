/*
 * lines: the indexed attributes `lines` and `gross` in the runs of model_needs_level_14().
 *
 * Clients send the counts `lines` with each note, and derive them from it. `create` and `pay`
 * compute the amounts `gross` from them, line by line. Both are erased with the note. So the
 * model's notes determine their values, and the orders that each name must find.
 *
 * Thread: the simulator has only one.
 */
#ifndef SIMULATION_LINES_H
#define SIMULATION_LINES_H

#include <stdint.h>

#include "common/attributes.h"
#include "store/store.h"

/* Append the attribute `lines` for a note, and `rates`, which has a price for each name. */
void lines_append(struct attributes_builder *builder, uint32_t note);
void lines_append_rates(struct attributes_builder *builder);

/* Compares the order's `lines` and `gross` in the view with the model, and also the results of a
 * search for one name in each of their indexes. */
void lines_check(unsigned member, struct store_view *view, const struct definition *definition,
                 uint32_t order, struct bytes attributes);

#endif
