/*
 * keep_support: the fixture for the tests of retention: the machine `job`, whose data is kept for
 * ten seconds, and functions that remove old data. Include support/test.h first.
 */
#ifndef APPLY_TEST_KEEP_SUPPORT_H
#define APPLY_TEST_KEEP_SUPPORT_H

#include "common/level.h"
#include "request_ids/pages.h"
#include "store/files.h"
#include "store/index.h"
#include "store/keep.h"
#include "support.h"

#define SECOND INT64_C(1000000)
#define DAY (86400 * SECOND)

#define JOB_BODY                                                                                   \
    "initial: OPEN\n"                                                                              \
    "attributes:\n"                                                                                \
    "  who: {type: integer, indexed: true}\n"                                                      \
    "  size: {type: integer}\n"                                                                    \
    "states:\n"                                                                                    \
    "  OPEN: {}\n"                                                                                 \
    "  BUSY: {timeout: {after: 1h, event: finish}}\n"                                              \
    "  DONE: {final: true}\n"                                                                      \
    "  LOST: {final: true}\n"                                                                      \
    "events:\n"                                                                                    \
    "  start: {from: OPEN, to: BUSY}\n"                                                            \
    "  note: {from: BUSY, accepts: [size]}\n"                                                      \
    "  finish: {from: BUSY, to: DONE}\n"                                                           \
    "  lose: {from: [OPEN, BUSY], to: LOST}\n"

static const char *const job = "machine: job\nversion: 1\nkeep: 10s\n" JOB_BODY;

static inline void
open_world(struct world *world)
{
    const struct command raise = {.kind = COMMAND_LEVEL, .level = LEVEL_5};
    world_open(world, 0);
    assert_true(world_outcome(world, &raise)->changed);
    assert_true(world_define(world, job)->changed);
}

/* Executes the removal that the leader would propose now. Returns false if there is none. */
static inline bool
remove_old(struct world *world, const char *machine)
{
    struct store_view *view = store_view_begin(world->store);
    const struct registry *registry = store_registry(world->store);
    uint16_t number = (uint16_t)registry_machine(registry, REGISTRY_PUBLISHED, bytes_text(machine));
    int64_t period = keep_period(registry, REGISTRY_PUBLISHED, number, world->time), oldest;
    uint64_t first = keep_first(store_view_keep(view), number);
    first = first == 0 ? 1 : first;
    uint64_t end = period == 0 ? 0 : keep_find_time(view, first, world->time - period, &oldest);
    const struct keep keep = {
        .action = KEEP_REMOVE,
        .machine = bytes_text(machine),
        .has_seq = true,
        .seq = end,
        .definition = registry_find(registry, REGISTRY_PUBLISHED, bytes_text(machine), 0)->number};
    const struct command command = {.kind = COMMAND_KEEP, .keep = &keep};
    store_view_end(view);
    if (end > first) {
        (void)world_outcome(world, &command);
    }
    return end > first;
}

static inline bool
exists(struct world *world, const char *id)
{
    struct order_record record;
    struct buf buf = {0};
    bool found = world_record(world, id, &buf, &record);
    buf_free(&buf);
    return found;
}

static inline uint64_t
first_of_job(struct world *world)
{
    return store_first_kept(world->store, 0);
}

/* Checks that the index finds `count` orders with this value of `who`, and that the machine has
 * `count` orders, both in its lists and in its counters. */
static inline void
assert_found(struct world *world, uint8_t who, uint32_t count)
{
    struct store_view *view = store_view_begin(world->store);
    const struct machine_indexes *indexes =
        registry_indexes(store_registry(world->store), REGISTRY_PUBLISHED, 0);
    const struct store_indexed place = {.attribute = indexes->items[0].number,
                                        .value = bytes_make(&who, 1)};
    struct store_matches *matches = store_matches_begin(view, &place, false);
    struct store_list *list = store_list_begin(view, 0, RECORD_NONE, 0);
    struct bytes id, record;
    int64_t counts[8] = {0}, total = 0;
    uint32_t looks = 1000, matched = 0, listed = 0;
    while (store_matches_next(matches, &looks, &id, &record)) {
        matched++;
    }
    while (store_list_next(list, &id, &record)) {
        listed++;
    }
    store_view_count(view, 0, counts);
    for (size_t i = 0; i < sizeof counts / sizeof counts[0]; i++) {
        total += counts[i];
    }
    assert_int_equal(matched, count);
    assert_int_equal(listed, count);
    assert_int_equal(total, count);
    store_matches_end(matches);
    store_list_end(list);
    store_view_end(view);
}

/* Adds PAGE_VERSIONS versions to the order "o", each with a new request id. */
static inline void
add_page_of_notes(struct world *world)
{
    static struct command commands[PAGE_VERSIONS];
    static char request_ids[PAGE_VERSIONS][32];
    struct operation note = transition_of("o", "note", BYTES_NONE);
    for (unsigned i = 0; i < PAGE_VERSIONS; i++) {
        (void)snprintf(request_ids[i], sizeof request_ids[i], "%u.%u", (unsigned)world->index, i);
        commands[i] = command_of(&note, 1, request_ids[i]);
    }
    assert_applied(world_submit(world, commands, PAGE_VERSIONS).commands[0].outcomes);
}

static inline void
remove_all_events(struct world *world)
{
    world->time += 11 * SECOND;
    assert_true(remove_old(world, "job"));
}

/* Deletes the removed events from the store's files. */
static inline void
drop_removed_events(struct world *world)
{
    world_reopen(world);
    while (!store_clean_events(world->store, true)) {
    }
}

static inline struct outcome
forget(struct world *world, const char *id, const char *reason)
{
    const struct forget order = {.id = bytes_text(id), .reason = text_or_none(reason)};
    const struct command command = {.kind = COMMAND_FORGET, .forget = &order};
    return *world_outcome(world, &command);
}

#endif
