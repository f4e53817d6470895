/*
 * Goal: a restore with `--until SEQ` produces the same events as the original cluster, also if it
 *     ends in the middle of a log entry.
 * Method: entries whose commands depend on each other are executed on a real store.
 */
#include "support/test.h"

#include <unistd.h>

#include "backup/execute.h"
#include "common/level.h"
#include "store/keep.h"
#include "unit/apply/support.h"

static const char *const job = "machine: job\nversion: 1\nkeep: 10s\ninitial: OPEN\n"
                               "attributes: {name: {type: string, personal: true}}\n"
                               "states: {OPEN: {}, DONE: {final: true}}\n"
                               "events: {finish: {from: OPEN, to: DONE}}\n";

static const struct command *
removal_of_old(void)
{
    static struct keep keep = {.action = KEEP_REMOVE, .has_seq = true, .seq = 3};
    static const struct command command = {.kind = COMMAND_KEEP, .keep = &keep};
    keep.machine = bytes_text("job");
    return &command;
}

/* Prepares a store with the ended order "old", which has the events 1 and 2. Then writes a backup
 * with one log entry, and restores it up to the event `until`. The entry contains `operation`,
 * `command`, and the creations of the orders "a" and "b". If `command` removes old data, it comes
 * first in the entry, where the leader would put it. */
static void
restore_entry(struct world *world, struct operation operation, const struct command *command,
              uint64_t until)
{
    const struct command raise = {.kind = COMMAND_LEVEL, .level = LEVEL_5};
    struct segment segment;
    struct series series;
    struct buf log = {0};
    char why[ARCHIVE_WHY_MAX];
    uint64_t confirmed_seq;
    world_open(world, 0);
    assert_true(world_outcome(world, &raise)->changed);
    assert_true(world_define(world, job)->changed);
    assert_applied(world_create(world, "old", "job", "", NULL));
    assert_applied(world_send(world, "old", "finish", "", NULL));

    struct operation a = create_of("a", "job", BYTES_NONE), b = create_of("b", "job", BYTES_NONE);
    const struct command group = command_of(&operation, 1, NULL);
    bool removes = command->kind == COMMAND_KEEP;
    const struct command commands[] = {removes ? *command : group, removes ? group : *command,
                                       command_of(&a, 1, NULL), command_of(&b, 1, NULL)};
    uint64_t index = world->index + 1;
    world_encode(world, &world->entry, commands, 4);
    journal_put(&log, &(struct journal_entry){index, world->term, buf_bytes(&world->entry)});
    segment_place(&segment, world->directory, "jobs", store_applied(world->store)->epoch, index);
    assert_true(segment_begin(&segment) && segment_append(&segment, buf_bytes(&log), index));
    assert_int_equal(close(segment.fd), 0);
    buf_free(&log);

    assert_true(series_open(world->directory, &series, why));
    apply_close(world->apply);
    /* The result is ignored. If `until` is beyond the last event, execute_log() reports an error,
     * but has still executed the whole log. */
    (void)execute_log(world->store, &series, (struct restore_until){.seq = until}, 0,
                      &confirmed_seq, why);
    world->apply = apply_open(world->store, &(struct apply_options){.cache_bytes = 1024 * 1024});
    series_close(&series);
}

static bool
exists(struct world *world, const char *id)
{
    struct order_record record;
    struct buf buf = {0};
    bool found = world_record(world, id, &buf, &record);
    buf_free(&buf);
    return found;
}

static void
an_order_id_stays_taken_in_the_entry_that_removes_it(void **state)
{
    struct world world;
    (void)state;
    restore_entry(&world, create_of("old", "job", BYTES_NONE), removal_of_old(), 3);
    assert_int_equal(world_numbers(&world, "a").seq, 3);
    assert_false(exists(&world, "b"));
    world_close(&world);

    restore_entry(&world, create_of("old", "job", BYTES_NONE), removal_of_old(), 100);
    assert_int_equal(world_numbers(&world, "b").seq, 4);
    assert_false(exists(&world, "old"));
    world_close(&world);
}

static void
an_order_that_the_entry_amends_is_kept(void **state)
{
    struct world world;
    const struct operation amend = {
        .kind = OPERATION_AMEND, .id = bytes_text("old"), .reason = bytes_text("wrong")};
    (void)state;
    restore_entry(&world, amend, removal_of_old(), 100);
    assert_int_equal(world_numbers(&world, "old").seq, 3);
    assert_int_equal(store_first_kept(world.store, 0), 2);
    world_close(&world);
}

static void
an_order_that_the_entry_changes_is_not_forgotten_yet(void **state)
{
    struct world world;
    const struct operation amend = {
        .kind = OPERATION_AMEND, .id = bytes_text("old"), .reason = bytes_text("wrong")};
    const struct forget forget = {.id = bytes_text("old"), .reason = bytes_text("request")};
    (void)state;
    restore_entry(&world, amend, &(struct command){.kind = COMMAND_FORGET, .forget = &forget}, 100);
    assert_int_equal(world_numbers(&world, "a").seq, 4);
    world_close(&world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_order_id_stays_taken_in_the_entry_that_removes_it),
        cmocka_unit_test(an_order_that_the_entry_amends_is_kept),
        cmocka_unit_test(an_order_that_the_entry_changes_is_not_forgotten_yet),
    };
    return cmocka_run_group_tests_name("server/execute", tests, NULL, NULL);
}
