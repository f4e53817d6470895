/*
 * Goal: our log, transport and host keep the contract of a raft_io, and have none of the faults of
 * raft_uv, libraft's own raft_io, that the layers above cannot work around. raft_uv loses a
 * truncation that happens while a snapshot is stored, continues after a failed write, drops
 * acknowledged entries after a damaged one, moves damaged files away, cannot read entries of some
 * lengths, and writes the new configuration of a recovered cluster in term 1.
 * Method: the raft_io over a simulated disk (io_below.h), with crashes from a seed. The loaded log
 * is checked after each crash.
 */
#include "support/test.h"

#include <raft.h>
#include <string.h>

#include "common/assert.h"
#include "io_below.h"
#include "log_record.h"
#include "raft/shim.h"
#include "support/seed.h"

/* -- Creation and start ------------------------------------------------------------------------ */

static void
creates_a_log_with_the_first_configuration(void **state)
{
    struct raft_configuration configuration;
    struct raft_buffer buffer;
    (void)state;
    start();
    assert_true(node->term == 1 && node->vote == 0 && node->start == 1 && node->count == 1);
    assert_null(node->loaded_snapshot);
    configuration_of(3, &configuration);
    assert_int_equal(raft_configuration_encode(&configuration, &buffer), 0);
    assert_int_equal(node->entries[0].type, RAFT_CHANGE);
    assert_int_equal(node->entries[0].term, 1);
    assert_int_equal(node->entries[0].buf.len, buffer.len);
    assert_memory_equal(node->entries[0].buf.base, buffer.base, buffer.len);
    raft_free(buffer.base);
    raft_configuration_close(&configuration);
}

/* node_directory.c never opens an incomplete directory. If one is opened nevertheless, the log must
 * reject it. */
static void
rejects_a_log_whose_creation_crashed(void **state)
{
    unsigned rejected = 0, whole = 0;
    (void)state;
    for (int64_t crash = 0; whole < 5; crash++) {
        sim_free(&node->disk);
        sim_init(&node->disk, &prng);
        node->disk.crash_in = crash;
        bool created = create_log();
        bool crashed = node->disk.crashed;
        sim_restart(&node->disk);
        if (open_io(SALT)) {
            load();
            assert_true(node->count == 1 && node->start == 1 && node->term == 1);
            whole++;
        } else {
            assert_true(crashed);
            assert_true(node->failure.text[0] != '\0');
            rejected++;
        }
        assert_true(created || crashed);
        end_process();
    }
    assert_true(rejected > 5);
}

static void
rejects_the_log_of_another_directory(void **state)
{
    (void)state;
    assert_false(open_io(SALT + 1));
    assert_int_equal(node->failure.reason, FATAL_DIRECTORY);
    assert_non_null(strstr(node->failure.text, "created for another node"));
}

/* A build with the deliberate mistake VOTE_NOT_PERSISTED (tests/README.md) must fail here. */
static void
stores_term_and_vote_before_it_returns(void **state)
{
    struct shim shim;
    struct shim_hooks hooks = {0};
    (void)state;
    assert_true(open_io(SALT));
    shim_init(&shim, node->raft, &hooks);
    assert_int_equal(shim.io.set_term(&shim.io, 7), 0);
    assert_int_equal(shim.io.set_vote(&shim.io, 3), 0);
    /* No entry has term 7, so only the stored term and vote can restore it. */
    restart();
    assert_true(node->term == 7 && node->vote == 3 && node->count == 1);
    assert_int_equal(node->raft->set_term(node->raft, 8), 0);
    restart();
    assert_true(node->term == 8 && node->vote == 0);
}

/* After set_term() and set_vote(), libraft reads the time and starts the election timer with it. */
static void
updates_the_time_after_it_has_stored_term_and_vote(void **state)
{
    (void)state;
    start();
    node->passed_ms = 300; /* The duration of the write. */
    uint64_t before_ms = node->raft->time(node->raft);
    assert_int_equal(node->raft->set_term(node->raft, 7), 0);
    assert_int_equal(node->raft->time(node->raft), before_ms + 300);
    node->passed_ms = 400;
    assert_int_equal(node->raft->set_vote(node->raft, 3), 0);
    assert_int_equal(node->raft->time(node->raft), before_ms + 700);
}

static void
rejects_a_damaged_term_and_vote(void **state)
{
    (void)state;
    struct sim_file *vote = &node->disk.files[sim_find(&node->disk, "vote")];
    vote->data[24] ^= 4; /* Damages only one of the two copies. */
    start();
    assert_int_equal(node->term, 1);
    end_process();
    vote->data[24] ^= 4;
    vote->data[vote->size / 2 + 24] ^= 4;
    assert_false(open_io(SALT));
    assert_int_equal(node->failure.reason, FATAL_CORRUPT);
    assert_non_null(strstr(node->failure.text, "'vote'"));
}

/* -- Appends ----------------------------------------------------------------------------------- */

static void
reports_appends_in_order_when_they_are_durable(void **state)
{
    (void)state;
    start();
    append(0, 1, 2, 'a', 8);
    for (unsigned i = 1; i < 10; i++) { /* These are merged into the next write. */
        append(i, 2, 2, (char)('a' + 2 * i), ENTRY_BYTES);
    }
    assert_int_equal(node->stored_count, 0);
    assert_true(sim_step(&node->disk));
    assert_int_equal(node->stored_count, 1);
    all_steps();
    assert_int_equal(node->stored_count, 10);
    for (unsigned i = 0; i < 10; i++) {
        assert_int_equal(node->stored[i], i);
    }
    restart();
    assert_int_equal(node->count, 20);
    assert_int_equal(node->entries[19].buf.len, ENTRY_BYTES);
    assert_int_equal(node->entries[19].term, 2);
}

/* raft_uv writes entries whose length is not a multiple of 8, but cannot read them back. */
static void
loads_entries_of_any_length(void **state)
{
    enum { LENGTHS = 40 };
    (void)state;
    start();
    for (unsigned i = 0; i < LENGTHS; i++) {
        append(i, 1, 2, (char)('A' + (int)i), 1 + i);
    }
    all_steps();
    assert_int_equal(node->stored_count, LENGTHS);
    restart();
    assert_int_equal(node->count, 1 + LENGTHS);
    for (unsigned i = 0; i < LENGTHS; i++) {
        assert_int_equal(node->entries[1 + i].buf.len, 1 + i);
        assert_memory_equal(node->entries[1 + i].buf.base, filler['A' + i], 1 + i);
    }
}

/* After a failed write, raft_uv continues to write, and the node remains the leader. */
static void
ends_the_process_at_a_failed_write(void **state)
{
    (void)state;
    start();
    node->disk.error = 5; /* EIO */
    append(0, 1, 2, 'a', 8);
    append(1, 1, 2, 'b', 8);
    all_steps();
    assert_true(node->stopped);
    assert_int_equal(node->stopped_for, FATAL_STORAGE);
    assert_int_equal(node->stored_count, 0);
    append(2, 1, 2, 'c', 8);
    all_steps();
    assert_int_equal(node->stored_count, 0);
    restart();
    assert_string_equal(letters(), "");
}

/* The test appends the entries a to i, removes g to i while a snapshot is being stored, and appends
 * X and Y. raft_uv loses this truncation, so it would load a to i followed by X and Y. */
static void
keeps_a_truncation_during_a_snapshot(void **state)
{
    (void)state;
    start();
    append(0, 9, 2, 'a', 8); /* Entries 2 to 10. */
    all_steps();
    put(6, 2, 8192);
    assert_int_equal(node->raft->truncate(node->raft, 8), 0);
    append(1, 2, 3, 'X', 8);
    all_steps();
    assert_true(node->put && node->stored_count == 2);
    restart();
    assert_string_equal(letters(), "abcdefXY");
    assert_int_equal(node->loaded_snapshot->index, 6);
    assert_true(node->start == 1 && node->count == 9);
}

/* The last entries of the log are replaced, and the node crashes at any moment. The log must then
 * have either the old entries or new ones, never both. The new ones must include all that were
 * reported as stored. */
static void
loads_one_tail_after_a_crash_at_a_truncation(void **state)
{
    unsigned old_tails = 0, new_tails = 0;
    (void)state;
    for (int64_t crash = 0; (old_tails < 3 || new_tails < 40) && crash < 5000; crash++) {
        end_process();
        sim_free(&node->disk);
        sim_init(&node->disk, &prng);
        assert_true(create_log());
        start();
        append(0, 9, 2, 'a', 8);
        all_steps();
        node->disk.crash_in = crash % 12;
        put(6, 2, 8192);
        assert_int_equal(node->raft->truncate(node->raft, 8), 0);
        append(1, 2, 3, 'X', 8);
        append(2, 1, 3, 'Z', ENTRY_BYTES);
        all_steps();
        static const char whole[] = "abcdefXYZ";
        size_t reported = node->stored_count < 2 ? 6 : node->stored_count == 2 ? 8 : 9;
        bool old_needed = node->stored_count < 2;
        restart();
        size_t size = strlen(letters());
        if (strcmp(letters(), "abcdefghi") == 0) {
            assert_true(old_needed);
            old_tails++;
        } else {
            assert_true(size >= reported && strncmp(letters(), whole, size) == 0);
            assert_true(size > 6);
            new_tails++;
        }
    }
    assert_true(old_tails >= 3 && new_tails >= 40);
}

/* -- Damage ------------------------------------------------------------------------------------ */

/* raft_uv drops the damaged entry and all later ones, and moves the file away. The node then votes
 * without entries that it has acknowledged. */
static void
rejects_a_log_with_a_damaged_record_in_the_middle(void **state)
{
    (void)state;
    start();
    for (unsigned i = 0; i < 6; i++) { /* Each one is a separate write. */
        append(i, 1, 2, (char)('a' + (int)i), 64);
        all_steps();
    }
    end_process();
    struct sim_file *segment = &node->disk.files[sim_find(&node->disk, "segment-0000")];
    /* The blocks of the segment contain its header, the configuration, and the entries a, b and
     * c. */
    uint8_t *record = segment->data + 4 * LOG_BLOCK;
    bool is_c = memchr(record, 'c', 128) != NULL;
    assert_true(is_c);
    record[70] ^= 1;
    assert_false(open_io(SALT));
    assert_int_equal(node->failure.reason, FATAL_CORRUPT);
    assert_non_null(strstr(node->failure.text, "segment-0000 of the log, offset 12400"));
    record[70] ^= 1;
    start();
    assert_string_equal(letters(), "abcdef");
}

/* -- Snapshots --------------------------------------------------------------------------------- */

static void
expect_snapshot(const struct raft_snapshot *snapshot, raft_index index, raft_term term)
{
    assert_non_null(snapshot);
    assert_true(snapshot->index == index && snapshot->term == term);
    assert_true(snapshot->configuration_index == 1 && snapshot->configuration.n == 3);
    assert_string_equal(snapshot->configuration.servers[2].address, "h3:7400");
    assert_int_equal(snapshot->configuration.servers[2].role, RAFT_VOTER);
    assert_true(snapshot->n_bufs == 1 && snapshot->bufs[0].len == 20);
    assert_string_equal(snapshot->bufs[0].base, "manifest of a store");
}

static void
stores_a_snapshot_and_removes_its_entries(void **state)
{
    (void)state;
    start();
    for (unsigned i = 0; i < 60; i++) { /* These need several segments. */
        append(i, 1, 4, 'a', ENTRY_BYTES);
        all_steps();
    }
    put(50, 4, 10);
    all_steps();
    assert_true(node->put);
    restart();
    expect_snapshot(node->loaded_snapshot, 50, 4);
    assert_true(node->start > 1 && node->start <= 41);
    assert_int_equal(node->start + node->count - 1, 61);
}

/* -- Recovery ---------------------------------------------------------------------------------- */

/* io_recover() gives a cluster that has lost its majority a new configuration. raft_uv writes it in
 * term 1, so a member that was not recovered can win an election and undo the configuration. */
static void
writes_a_forced_configuration_in_the_last_term(void **state)
{
    struct raft_configuration alone;
    (void)state;
    start();
    assert_int_equal(node->raft->set_term(node->raft, 9), 0);
    append(0, 2, 5, 'a', 64);
    append(1, 2, 7, 'b', 64); /* The recovery drops these. */
    all_steps();
    end_process();
    configuration_of(1, &alone);
    struct log *log = log_open(&(struct log_options){.disk = &node->disk.table}, &node->failure);
    assert_true(io_recover(log, 3, &alone));
    log_free(log);
    raft_configuration_close(&alone);
    restart();
    assert_true(node->count == 4 && node->term == 9);
    assert_int_equal(node->entries[3].type, RAFT_CHANGE);
    assert_int_equal(node->entries[3].term, 5);
}

/* -- Transport and host ------------------------------------------------------------------------ */

static int
compute_half(struct raft_io_async_work *request)
{
    return *(int *)request->data / 2;
}

static void
half_computed(struct raft_io_async_work *request, int status)
{
    *(int *)request->data = status;
}

static void
connects_libraft_to_transport_and_host(void **state)
{
    struct raft_message message = {.type = RAFT_IO_TIMEOUT_NOW};
    struct raft_io_send send;
    struct raft_io_async_work work;
    int number = 84;
    (void)state;
    start();
    io_received(node->io, &message);
    assert_int_equal(node->messages_count, 1);
    assert_int_equal(node->raft->send(node->raft, &send, &message, NULL), 0);
    assert_int_equal(node->sent, 1);
    node->ticked(node->ticks);
    assert_int_equal(node->ticks_count, 1);
    node->now_ms = 4711;
    assert_int_equal(node->raft->time(node->raft), 4711);
    int drawn = node->raft->random(node->raft, 5, 7);
    assert_true(drawn == 5 || drawn == 6);
    work.data = &number;
    work.work = compute_half;
    assert_int_equal(node->raft->async_work(node->raft, &work, half_computed), 0);
    assert_int_equal(number, 84);
    do_work();
    assert_int_equal(number, 42);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
        TEST(creates_a_log_with_the_first_configuration),
        TEST(rejects_a_log_whose_creation_crashed),
        TEST(rejects_the_log_of_another_directory),
        TEST(stores_term_and_vote_before_it_returns),
        TEST(updates_the_time_after_it_has_stored_term_and_vote),
        TEST(rejects_a_damaged_term_and_vote),
        TEST(reports_appends_in_order_when_they_are_durable),
        TEST(loads_entries_of_any_length),
        TEST(ends_the_process_at_a_failed_write),
        TEST(keeps_a_truncation_during_a_snapshot),
        TEST(loads_one_tail_after_a_crash_at_a_truncation),
        TEST(rejects_a_log_with_a_damaged_record_in_the_middle),
        TEST(stores_a_snapshot_and_removes_its_entries),
        TEST(writes_a_forced_configuration_in_the_last_term),
        TEST(connects_libraft_to_transport_and_host),
#undef TEST
    };
    prng = seed_init();
    return cmocka_run_group_tests_name("consensus/io", tests, NULL, NULL);
}
