/* See steps.h. Thread: main. */
#include "steps.h"

#include <stdlib.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "machine/outline.h"

/* A row of the input describes one order, with a timestamp for each step, such as its approval
 * (steps.h). This is the event that one of these timestamps stands for. */
struct implied {
    struct plan_step plan;
    uint16_t to; /* The state after it. */
};

static int
compare_steps(const void *left, const void *right)
{
    const struct step *a = left;
    const struct step *b = right;
    if (a->at_us != b->at_us) {
        return a->at_us < b->at_us ? -1 : 1;
    }
    if (a->row != b->row) {
        return a->row < b->row ? -1 : 1;
    }
    return a->rank < b->rank ? -1 : 1; /* Ranks differ within a row. */
}

/* For each timestamp column of the input, finds the event that requires the attribute in which
 * this timestamp is stored. All other attributes are sent when the order is created. */
static void
find_implied(const struct machine *machine, struct implied implied_out[ROW_STEPS])
{
    struct attribute_set at_creation = {{0}};
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        attribute_set_add(&at_creation, i);
    }
    for (int time = TIME_APPROVED; time < ROW_STEPS; time++) {
        struct implied *implied = &implied_out[time];
        int32_t attribute =
            machine_attribute_find(machine, bytes_text(row_time_name((enum row_time)time)));
        QO_PRE(attribute >= 0);
        *implied = (struct implied){.plan = {.event = PLAN_CREATION}};
        for (uint32_t way = 0; way < machine_ways_count(machine); way++) {
            if (machine_way_requires(machine, way, (uint16_t)attribute)) {
                implied->plan.event = machine_way(machine, way).event;
                implied->to = machine_way(machine, way).to;
            }
        }
        if (implied->plan.event != PLAN_CREATION) {
            attribute_set_add(&implied->plan.brings, (uint32_t)attribute);
            at_creation.bits[attribute / 64] &= ~(UINT64_C(1) << attribute % 64);
        }
    }
    implied_out[TIME_PURCHASED] = (struct implied){
        .plan = {.event = PLAN_CREATION, .brings = at_creation}, .to = machine_initial(machine)};
}

/* Returns an event that leads into the state, or PLAN_CREATION if no event does. */
static int32_t
event_into(const struct machine *machine, int32_t state)
{
    for (uint32_t i = 0; i < machine_ways_count(machine); i++) {
        struct machine_way way = machine_way(machine, i);
        if (way.to == state && way.from != state) {
            return way.event;
        }
    }
    return PLAN_CREATION;
}

static void
add_steps(struct steps *steps, const struct rows *rows, uint32_t number,
          const struct implied implied[ROW_STEPS])
{
    const struct record *row = &rows->items[number];
    int32_t state = machine_initial(rows->machine);
    int64_t last_us = INT64_MIN;
    for (uint8_t rank = 0; rank < ROW_STEPS; rank++) {
        int64_t at_us = row_time(row, (enum row_time)rank);
        if (at_us != ROW_NEVER &&
            (rank == TIME_PURCHASED || implied[rank].plan.event != PLAN_CREATION)) {
            steps->items[steps->count++] = (struct step){.row = number,
                                                         .next = STEP_NONE,
                                                         .at_us = at_us,
                                                         .plan = implied[rank].plan,
                                                         .rank = rank};
            state = implied[rank].to;
            last_us = at_us > last_us ? at_us : last_us;
        }
    }
    int32_t event = event_into(rows->machine, row->state);
    if (state != row->state && event != PLAN_CREATION) {
        steps->items[steps->count++] = (struct step){.row = number,
                                                     .next = STEP_NONE,
                                                     .at_us = last_us,
                                                     .plan = {.event = event},
                                                     .rank = ROW_STEPS};
    }
}

void
steps_make(struct steps *steps_out, const struct rows *rows)
{
    struct implied implied[ROW_STEPS];
    find_implied(rows->machine, implied);
    *steps_out = (struct steps){
        .items = mem_alloc(((size_t)rows->count * STEPS_OF_A_ROW_MAX + 1) * sizeof(struct step))};
    for (uint32_t i = 0; i < rows->count; i++) {
        if (rows->items[i].problem == NULL) {
            add_steps(steps_out, rows, i, implied);
        }
    }
    qsort(steps_out->items, steps_out->count, sizeof(struct step), compare_steps);
}

void
steps_free(struct steps *steps)
{
    mem_free(steps->items);
    *steps = (struct steps){.items = NULL};
}

struct bytes
step_event(const struct machine *machine, const struct step *step)
{
    return step->plan.event == PLAN_CREATION
               ? bytes_text("create")
               : machine_event_name(machine, (uint16_t)step->plan.event);
}
