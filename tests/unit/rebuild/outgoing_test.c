/*
 * Goal: another member, or a client that creates a backup, can fetch a checkpoint in pieces.
 * However the transfer ends, the checkpoint is removed from the disk. A checkpoint is a consistent
 * copy of the store's files.
 * Method: a real store. The test decides when background work runs (test_host.h).
 */
#include "support/test.h"

#include "test_host.h"
#include "unit/store/world.h"

#include "rebuild/outgoing.h"
#include "rebuild/pace.h"

enum { IDLE_MS = 5000, PIECE_MS = 20, PIECE_BYTES = 4096 };

static struct {
    struct test_host host;
    struct world *world;
    struct outgoing outgoing;
    unsigned made, expired;
    struct buf read; /* The file bytes of all pieces, without message heads. */
} test;

static void
checkpoint_made(void *owner)
{
    assert_ptr_equal(owner, &test);
    assert_true(outgoing_is_ready(&test.outgoing));
    test.made++;
}

static void
piece_read(void *owner, struct outgoing_piece *piece)
{
    assert_ptr_equal(owner, &test);
    assert_ptr_equal(piece->request, &test.read);
    assert_memory_equal(piece->message.data, "head", 4);
    buf_append(&test.read, piece->message.data + 4, piece->message.size - 4);
}

static void
receiver_expired(void *owner)
{
    assert_ptr_equal(owner, &test);
    test.expired++;
}

static int
open_store(void **state)
{
    const struct outgoing_options options = {
        .host = &test.host.host,
        .directory = STORE_FOR_BACKUP,
        .idle_ms = IDLE_MS,
        .piece_us = PIECE_MS * UINT64_C(1000),
        .owner = &test,
        .made = checkpoint_made,
        .piece_read = piece_read,
        .expired = receiver_expired,
    };
    (void)state;
    memset(&test, 0, sizeof test);
    test_host_open(&test.host);
    test.world = world_open(seed_init(), 0);
    for (int i = 0; i < 50; i++) {
        world_entry(test.world);
    }
    outgoing_open(&test.outgoing, &options);
    test.outgoing.options.store = test.world->store;
    return 0;
}

static int
close_store(void **state)
{
    (void)state;
    world_close(test.world);
    buf_free(&test.read);
    return 0;
}

/* Returns whether a checkpoint exists on the disk, whatever `outgoing` knows about it. */
static bool
checkpoint_exists(void)
{
    char path[300];
    snprintf(path, sizeof path, "%s/backup", test.world->directory);
    return access(path, F_OK) == 0;
}

static void
make_checkpoint(void)
{
    unsigned made = test.made;
    outgoing_request(&test.outgoing);
    test_host_run(&test.host);
    assert_int_equal(test.made, made + 1);
    assert_true(checkpoint_exists());
}

static bool
request_piece(uint32_t file, uint64_t offset)
{
    uint64_t left = test.outgoing.files[file].size - offset;
    struct outgoing_piece *piece = outgoing_free_piece(&test.outgoing);
    if (piece != NULL) {
        buf_append(&piece->message, "head", 4);
        piece->request = &test.read;
        outgoing_read(&test.outgoing, piece, file, offset,
                      (size_t)(left < PIECE_BYTES ? left : PIECE_BYTES));
    }
    return piece != NULL;
}

static void
pieces_are_the_files(void **state)
{
    (void)state;
    make_checkpoint();
    const struct outgoing *outgoing = &test.outgoing;
    assert_int_equal(outgoing->point.index, test.world->applied.index);
    for (uint32_t file = 0; file < outgoing->files_count; file++) {
        struct buf whole = {0};
        buf_clear(&test.read);
        for (uint64_t at = 0; at < outgoing->files[file].size; at += PIECE_BYTES) {
            assert_true(request_piece(file, at));
            test.host.now_ms += PIECE_MS;
            outgoing_tick(&test.outgoing);
            test_host_run(&test.host);
        }
        assert_true(files_read(outgoing->directory, outgoing->files[file].name, 0,
                               (size_t)outgoing->files[file].size, &whole));
        assert_true(bytes_equal(buf_bytes(&whole), buf_bytes(&test.read)));
        buf_free(&whole);
    }
    outgoing_release(&test.outgoing);
    test_host_run(&test.host);
    assert_false(checkpoint_exists());
}

/* One piece is read from the disk every PIECE_MS, in the order of the requests, and no more than
 * OUTGOING_PIECES requests can wait. */
static void
reads_are_limited(void **state)
{
    (void)state;
    make_checkpoint();
    test.host.now_ms += PIECE_MS;
    for (int i = 0; i < OUTGOING_PIECES; i++) {
        assert_true(request_piece(0, 0));
    }
    assert_false(request_piece(0, 0));
    for (int i = 0; i < OUTGOING_PIECES; i++) {
        assert_int_equal(test.host.works_count, 1);
        const struct outgoing_piece *piece = test.host.works[0]->owner;
        assert_int_equal(piece->turn, i);
        test_host_run(&test.host);
        outgoing_tick(&test.outgoing);
        assert_int_equal(test.host.works_count, 0);
        test.host.now_ms += PIECE_MS;
        outgoing_tick(&test.outgoing);
    }
    outgoing_release(&test.outgoing);
    test_host_run(&test.host);
}

/* Counts the pieces that the rate limit allows in 10 ticks, if no piece was read for a long time
 * before them. */
static void
the_rate_is_kept_over_several_ticks(void **state)
{
    static const struct {
        uint64_t mib_per_s;
        uint32_t pieces;
    } cases[] = {{5000, 1000}, {200, 40}, {77, 15}, {0, 10}, {10, 2}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        uint64_t last_us = 0, piece_us = pace_piece_us(cases[i].mib_per_s << 20);
        uint32_t pieces = 0;
        for (uint64_t tick = 0; tick < 10; tick++) {
            while (pace_allows(&last_us, piece_us, 100000 + tick * QO_TICK_MS)) {
                pieces++;
            }
        }
        assert_int_equal(pieces, cases[i].pieces);
    }
}

static void
released_while_it_is_made(void **state)
{
    (void)state;
    outgoing_request(&test.outgoing);
    assert_int_equal(test.host.works_count, 1);
    outgoing_release(&test.outgoing);
    test_host_run_one(&test.host);
    assert_true(checkpoint_exists());
    test_host_run(&test.host);
    assert_int_equal(test.made, 0);
    assert_false(checkpoint_exists());
}

static void
released_while_a_piece_is_read(void **state)
{
    (void)state;
    make_checkpoint();
    test.host.now_ms += PIECE_MS;
    assert_true(request_piece(0, 0));
    outgoing_release(&test.outgoing);
    assert_false(outgoing_is_ready(&test.outgoing));
    test_host_run_one(&test.host); /* The read still finds the file. */
    assert_true(test.read.size > 0);
    assert_true(checkpoint_exists());
    test_host_run(&test.host);
    assert_false(checkpoint_exists());
}

static void
the_receiver_stops_asking(void **state)
{
    (void)state;
    make_checkpoint();
    test.host.now_ms += IDLE_MS;
    outgoing_tick(&test.outgoing);
    outgoing_touch(&test.outgoing);
    test.host.now_ms += IDLE_MS;
    outgoing_tick(&test.outgoing);
    assert_true(outgoing_is_ready(&test.outgoing));
    test.host.now_ms++;
    outgoing_tick(&test.outgoing);
    assert_int_equal(test.expired, 1);
    assert_false(outgoing_is_used(&test.outgoing));
    test_host_run(&test.host);
    assert_false(checkpoint_exists());
}

/* Each checkpoint contains the state at the time of its request, even if the previous checkpoint
 * was still being made or removed then. */
static void
a_second_request_gets_a_new_checkpoint(void **state)
{
    (void)state;
    make_checkpoint();
    for (int steps = 0; steps < 3; steps++) {
        outgoing_request(&test.outgoing);
        for (int i = 0; i < steps; i++) {
            test_host_run_one(&test.host);
        }
        world_entry(test.world);
        make_checkpoint();
        assert_int_equal(test.outgoing.point.index, test.world->applied.index);
    }
    outgoing_release(&test.outgoing);
    test_host_run(&test.host);
    assert_false(checkpoint_exists());
}

static void
the_process_crashes(void **state)
{
    (void)state;
    make_checkpoint();
    store_close(test.world->store);
    assert_true(checkpoint_exists());
    test.world->store = world_store(test.world->directory, 0);
    assert_false(checkpoint_exists());
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(pieces_are_the_files, open_store, close_store),
        cmocka_unit_test_setup_teardown(reads_are_limited, open_store, close_store),
        cmocka_unit_test(the_rate_is_kept_over_several_ticks),
        cmocka_unit_test_setup_teardown(released_while_it_is_made, open_store, close_store),
        cmocka_unit_test_setup_teardown(released_while_a_piece_is_read, open_store, close_store),
        cmocka_unit_test_setup_teardown(the_receiver_stops_asking, open_store, close_store),
        cmocka_unit_test_setup_teardown(a_second_request_gets_a_new_checkpoint, open_store,
                                        close_store),
        cmocka_unit_test_setup_teardown(the_process_crashes, open_store, close_store),
    };
    return cmocka_run_group_tests_name("rebuild/outgoing", tests, NULL, NULL);
}
