/*
 * cleaning: the fixture for scenarios of erasure: the machine `visit`, whose phone number is
 * personal and indexed, and a complete cleaning. Include support/test.h first.
 */
#ifndef STORE_TEST_CLEANING_H
#define STORE_TEST_CLEANING_H

#include "markers.h"
#include "store/clean.h"
#include "store_state.h"
#include "unit/apply/keep_support.h"

static inline void
open_visits(struct world *world, uint8_t level)
{
    const struct command raise = {.kind = COMMAND_LEVEL, .level = level};
    world_open(world, 0);
    assert_true(world_outcome(world, &raise)->changed);
    assert_true(world_define(world, "machine: visit\n"
                                    "version: 1\n"
                                    "keep: 10s\n"
                                    "initial: OPEN\n"
                                    "attributes:\n"
                                    "  phone: {type: string, personal: true, indexed: true}\n"
                                    "states: {OPEN: {}, DONE: {final: true}}\n"
                                    "events:\n"
                                    "  change: {from: OPEN, accepts: [phone]}\n"
                                    "  end: {from: OPEN, to: DONE}\n")
                    ->changed);
}

/* Sends the event with a new marker as the phone number. Creates the order if `event` is NULL. */
static inline struct marker *
set_phone(struct world *world, struct markers *markers, uint64_t *seed, const char *id,
          const char *event)
{
    struct marker *marker = marker_add(markers, seed, 0, "phone");
    char words[32];
    (void)snprintf(words, sizeof words, "phone=%s", marker->text);
    assert_applied(event == NULL ? world_create(world, id, "visit", words, NULL)
                                 : world_send(world, id, event, words, NULL));
    return marker;
}

static inline bool
is_of_no_removed_order(struct store_view *view, struct bytes refusal)
{
    (void)view, (void)refusal;
    return false;
}

/* Calls store_clean() without a reserve. */
static inline bool
rewrite_files(struct world *world)
{
    return store_clean(world->store, is_of_no_removed_order, &(struct store_clean_room){0});
}

static inline void
clean_store(struct world *world)
{
    assert_true(rewrite_files(world));
    while (!store_cleaned(world->store)) {
    }
    assert_int_equal(store_unclean_since(world->store), 0);
}

static inline bool
is_in_files(struct world *world, struct markers *markers, const struct marker *marker)
{
    markers_search(markers, world->directory);
    return marker->found;
}

#endif
