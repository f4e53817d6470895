/*
 * Goal: a fetched file is complete before it gets its final name, whatever failed before. Each
 * transfer of a state is a session, and the receiver ignores answers to earlier sessions.
 *
 * Method: the test replaces the disk and the sender.
 */
#include "support/test.h"

#include "support/leaks.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "receiver.h"
#include "support/folder.h"

enum { PIECES = 3 * QO_REBUILD_PIECES, REQUESTS_MAX = 16, STEPS_MAX = 500, SENDER = 2, OTHER = 3 };

static const struct store_file file = {
    .name = "000007.sst", .size = (uint64_t)PIECES * PIECE_BYTES, .mark = 5};

static struct {
    uint64_t now_ms, session;
    struct host_work *works[REQUESTS_MAX];
    unsigned works_count;
    struct {
        uint32_t number;
        uint64_t offset;
    } requests[REQUESTS_MAX]; /* Requests for pieces, not answered yet. */
    unsigned requests_count;
    bool asks; /* The last message asks for a state. */
    bool full; /* The disk is full. */
    bool written[PIECES], finished;
    uint32_t leader;
    bool has_other; /* The cluster has a third member. */
    uint32_t to;    /* The recipient of the last message. */
    bool removed;   /* The directory of the fetched database was removed. */
} world;

/* -- The functions that the receiver calls ----------------------------------------------------- */

static uint64_t
now_ms(void *context)
{
    (void)context;
    return world.now_ms;
}

static int
chance(void *context, int min, int max)
{
    static int last;
    (void)context;
    return min + ++last % (max - min);
}

static void
begin_work(void *context, struct host_work *work)
{
    (void)context;
    assert_true(world.works_count < REQUESTS_MAX);
    world.works[world.works_count++] = work;
}

const struct host *__wrap_consensus_host(const struct consensus *consensus);
const struct host *
__wrap_consensus_host(const struct consensus *consensus)
{
    static const struct host host = {.now_ms = now_ms, .chance = chance, .work = begin_work};
    (void)consensus;
    return &host;
}

const struct consensus_identity *__wrap_consensus_identity(const struct consensus *consensus);
const struct consensus_identity *
__wrap_consensus_identity(const struct consensus *consensus)
{
    static const struct consensus_identity identity = {.node_id = 1};
    (void)consensus;
    return &identity;
}

void __wrap_consensus_status(const struct consensus *consensus, struct consensus_status *out);
void
__wrap_consensus_status(const struct consensus *consensus, struct consensus_status *out)
{
    (void)consensus;
    *out = (struct consensus_status){.members_count = 2, .members = {{.id = 1}, {.id = SENDER}}};
    if (world.has_other) {
        out->members[out->members_count++].id = OTHER;
    }
    out->leader_id = world.leader;
}

bool __wrap_consensus_send_parcel(struct consensus *consensus, uint32_t to, uint8_t kind,
                                  struct bytes body);
bool
__wrap_consensus_send_parcel(struct consensus *consensus, uint32_t to, uint8_t kind,
                             struct bytes body)
{
    struct cursor cursor = cursor_of(body);
    uint8_t word = cursor_u8(&cursor);
    (void)consensus;
    (void)kind;
    assert_true(to == SENDER || (to == OTHER && world.has_other));
    world.to = to;
    world.session = cursor_le64(&cursor);
    world.asks = word == REBUILD_ASK;
    if (word == REBUILD_READ) {
        assert_true(world.requests_count < REQUESTS_MAX);
        world.requests[world.requests_count].number = cursor_le32(&cursor);
        world.requests[world.requests_count++].offset = cursor_le64(&cursor);
    }
    return true;
}

uint32_t __wrap_files_list(const char *directory, struct store_file **files_out);
uint32_t
__wrap_files_list(const char *directory, struct store_file **files_out)
{
    (void)directory;
    *files_out = NULL;
    return 0;
}

bool __wrap_files_make_directory(const char *directory);
bool
__wrap_files_make_directory(const char *directory)
{
    (void)directory;
    return true;
}

bool __wrap_files_remove_all(const char *directory);
bool
__wrap_files_remove_all(const char *directory)
{
    world.removed = world.removed || strstr(directory, "/incoming/store/") != NULL;
    return true;
}

bool __wrap_files_write(const char *directory, const char *name, uint64_t offset,
                        struct bytes bytes);
bool
__wrap_files_write(const char *directory, const char *name, uint64_t offset, struct bytes bytes)
{
    (void)directory;
    assert_string_equal(name, file.name);
    assert_int_equal(bytes.size, PIECE_BYTES);
    errno = ENOSPC;
    world.written[offset / PIECE_BYTES] = !world.full;
    return !world.full;
}

bool __wrap_files_finish(const char *directory, const char *name);
bool
__wrap_files_finish(const char *directory, const char *name)
{
    (void)directory;
    assert_string_equal(name, file.name);
    for (unsigned i = 0; i < PIECES; i++) {
        assert_true(world.written[i]);
    }
    world.finished = true;
    return true;
}

/* -- The sender -------------------------------------------------------------------------------- */

static void
send_offer(struct receiver *receiver, const struct buf *listing)
{
    struct buf message = {0};
    static const uint8_t digest[sizeof(struct digest)];
    buf_put_le64(&message, 100);
    buf_append(&message, digest, sizeof digest);
    buf_put_le32(&message, (uint32_t)listing->size);
    buf_put_bytes16(&message, bytes_text("start"));
    struct cursor rest = cursor_of(buf_bytes(&message));
    receiver_offered(receiver, SENDER, world.session, &rest);
    buf_free(&message);
}

static void
send_piece(struct receiver *receiver, const struct buf *listing, uint32_t number, uint64_t offset)
{
    static const uint8_t bytes[PIECE_BYTES];
    struct buf message = {0};
    buf_put_le32(&message, number);
    buf_put_le64(&message, offset);
    buf_append(&message, number == 0 ? listing->data : bytes,
               number == 0 ? listing->size : sizeof bytes);
    struct cursor rest = cursor_of(buf_bytes(&message));
    receiver_piece(receiver, SENDER, world.session, &rest);
    buf_free(&message);
}

static void
run_works(void)
{
    while (world.works_count > 0) {
        struct host_work *work = world.works[--world.works_count];
        work->run(work);
        work->done(work);
    }
}

/* Answers the receiver's requests. The listing of files is sent at once. Pieces of the file are
 * sent as soon as `open` requests for them are pending, but only the first `most` pieces; all other
 * answers are lost. While the receiver compares files, the clock advances by more than PIECE_MS,
 * the time after which the receiver repeats an unanswered request. */
static void
run_transfer(struct receiver *receiver, unsigned open, unsigned most)
{
    struct buf listing = {0};
    unsigned answered = 0;
    listing_put(&listing, &file);
    for (unsigned i = 0; i < STEPS_MAX && !world.finished; i++) {
        world.now_ms += QO_TICK_MS;
        receiver_begin(receiver, 50);
        if (world.asks) {
            send_offer(receiver, &listing);
        }
        receiver_tick(receiver);
        if (world.requests_count >= open ||
            (world.requests_count > 0 && world.requests[0].number == 0)) {
            unsigned count = world.requests_count;
            world.requests_count = 0;
            for (unsigned at = 0; at < count; at++) {
                if (world.requests[at].number == 0 || answered++ < most) {
                    send_piece(receiver, &listing, world.requests[at].number,
                               world.requests[at].offset);
                }
            }
        }
        world.now_ms += receiver->state == RECEIVER_COMPARING ? PIECE_MS + 1 : 0;
        run_works();
        if (receiver->state == RECEIVER_IDLE) {
            break;
        }
    }
    buf_free(&listing);
}

static void
a_file_is_complete_after_the_disk_was_full(void **state)
{
    static struct receiver receiver;
    const struct rebuild_options options = {.directory = "node"};
    (void)state;
    world.now_ms = 1000000;
    receiver_open(&receiver, &options);
    world.full = true;
    run_transfer(&receiver, 2, 1);
    assert_int_equal(receiver.state, RECEIVER_IDLE);
    world.full = false;
    world.now_ms += PAUSE_MS;
    run_transfer(&receiver, 1, UINT32_MAX);
    assert_true(world.finished);
}

/* Ticks and the clock stop as soon as the receiver has requested the first pieces of the file. */
static void
a_high_rate_does_not_wait_for_ticks(void **state)
{
    static struct receiver receiver;
    const struct rebuild_options options = {.directory = "node", .bytes_per_s = UINT64_MAX};
    (void)state;
    memset(&world, 0, sizeof world);
    receiver_open(&receiver, &options);
    world.now_ms = 1000000;
    struct buf listing = {0};
    listing_put(&listing, &file);
    receiver_begin(&receiver, 50);
    send_offer(&receiver, &listing);
    receiver_tick(&receiver);
    send_piece(&receiver, &listing, 0, 0);
    world.requests_count = 0;
    receiver_tick(&receiver);
    run_works();
    receiver_tick(&receiver);
    assert_int_equal(world.requests_count, QO_REBUILD_PIECES);
    while (world.requests_count > 0) {
        assert_true(world.requests_count <= QO_REBUILD_PIECES);
        send_piece(&receiver, &listing, 1, world.requests[--world.requests_count].offset);
        struct host_work *writing = world.works[--world.works_count];
        writing->run(writing);
        writing->done(writing);
    }
    assert_int_equal(receiver.state, RECEIVER_FINISHING);
    buf_free(&listing);
}

static void
pass_time(struct receiver *receiver, uint64_t ms)
{
    for (uint64_t end_ms = world.now_ms + ms; world.now_ms < end_ms; world.now_ms += QO_TICK_MS) {
        receiver_tick(receiver);
        run_works();
    }
}

/* The leader does not repeat an operator's request, because the member is not behind. */
static void
a_requested_rebuild_is_retried(void **state)
{
    static struct receiver receiver;
    const struct rebuild_options options = {.directory = "node"};
    (void)state;
    memset(&world, 0, sizeof world);
    receiver_open(&receiver, &options);
    receiver_begin_requested(&receiver);
    world.full = true;
    run_transfer(&receiver, 1, 1);
    pass_time(&receiver, PAUSE_MS / 2);
    assert_int_equal(receiver.state, RECEIVER_IDLE);
    pass_time(&receiver, PAUSE_MS);
    assert_int_equal(receiver.state, RECEIVER_ASKING);
}

static void
unused_files_are_removed(void **state)
{
    static struct receiver receiver;
    char directory[] = "/tmp/quorder-receiver-XXXXXX", incoming[QO_PATH_MAX + 1];
    const struct rebuild_options options = {.directory = directory};
    (void)state;
    memset(&world, 0, sizeof world);
    folder_make(directory);
    consensus_incoming_path(directory, incoming);
    assert_int_equal(mkdir(incoming, 0700), 0);
    receiver_open(&receiver, &options);
    assert_int_equal(rmdir(incoming), 0);
    folder_remove(directory);
    /* Without a leader, the member cannot know whether it needs the files. */
    pass_time(&receiver, 4 * PAUSE_MS);
    world.leader = SENDER;
    pass_time(&receiver, PAUSE_MS);
    assert_false(world.removed);
    pass_time(&receiver, 2 * PAUSE_MS);
    assert_true(world.removed);
    assert_int_equal(receiver.state, RECEIVER_IDLE);
}

/* Lets the receiver request the listing of files, and returns the session. */
static uint64_t
begin_listing(struct receiver *receiver, const struct buf *listing)
{
    world.now_ms += PAUSE_MS;
    receiver_begin(receiver, 50);
    assert_true(world.asks);
    send_offer(receiver, listing);
    assert_int_equal(receiver->state, RECEIVER_LISTING);
    world.requests_count = 0;
    receiver_tick(receiver);
    assert_int_equal(world.requests_count, 1);
    return world.session;
}

static void
answers_of_an_earlier_session_are_ignored(void **state)
{
    static struct receiver receiver;
    const struct rebuild_options options = {.directory = "node"};
    static const uint8_t busy = REFUSED_BUSY;
    struct buf listing = {0};
    (void)state;
    listing_put(&listing, &file);
    receiver_open(&receiver, &options);
    uint64_t first = begin_listing(&receiver, &listing);
    struct cursor rest = cursor_of(bytes_make(&busy, 1));
    receiver_refused(&receiver, SENDER, first, &rest);
    assert_int_equal(receiver.state, RECEIVER_ASKING);
    world.now_ms += ANSWER_MS + QO_REBUILD_RETRY_MS;
    receiver_tick(&receiver);
    send_offer(&receiver, &listing);
    receiver_tick(&receiver);
    uint64_t second = world.session;
    assert_int_not_equal(first, second);
    world.session = first;
    send_piece(&receiver, &listing, 0, 0);
    assert_int_equal(receiver.done, 0);
    rest = cursor_of(bytes_make(&busy, 1));
    receiver_refused(&receiver, SENDER, first, &rest);
    assert_int_equal(receiver.state, RECEIVER_LISTING);
    world.session = second;
    send_piece(&receiver, &listing, 0, 0);
    assert_int_equal(receiver.state, RECEIVER_COMPARING);
    buf_free(&listing);
}

/* Fetches the file over a link that needs `travel_ms` for each piece, and loses the first `lost`
 * pieces. Returns the number of pieces that were requested. */
static unsigned
fetch_over_link(uint64_t travel_ms, unsigned lost)
{
    static struct receiver receiver;
    const struct rebuild_options options = {.directory = "node"};
    struct buf listing = {0};
    unsigned sent = 0;
    memset(&world, 0, sizeof world);
    listing_put(&listing, &file);
    receiver_open(&receiver, &options);
    uint64_t session = begin_listing(&receiver, &listing);
    send_piece(&receiver, &listing, 0, 0);
    world.requests_count = 0;
    for (unsigned i = 0; i < STEPS_MAX && !world.finished; i++) {
        pass_time(&receiver, travel_ms);
        assert_int_equal(world.session, session);
        if (world.requests_count > 0) {
            uint64_t offset = world.requests[0].offset;
            memmove(world.requests, world.requests + 1,
                    --world.requests_count * sizeof world.requests[0]);
            if (sent++ >= lost) {
                send_piece(&receiver, &listing, 1, offset);
            }
            run_works();
        }
    }
    assert_true(world.finished);
    buf_free(&listing);
    return sent + world.requests_count;
}

static void
only_lost_pieces_are_requested_again(void **state)
{
    /* With the real bounds, these are 100, 10 and 1 Mbit/s. */
    static const uint64_t travels_ms[] = {ANSWER_MS / 120, ANSWER_MS / 12, ANSWER_MS * 10 / 12};
    (void)state;
    for (size_t i = 0; i < sizeof travels_ms / sizeof travels_ms[0]; i++) {
        assert_int_equal(fetch_over_link(travels_ms[i], 0), PIECES);
    }
    for (unsigned lost = 1; lost <= QO_REBUILD_PIECES; lost++) {
        assert_int_equal(fetch_over_link(travels_ms[1], lost), PIECES + lost);
    }
}

static void
send_refusal(struct receiver *receiver, uint8_t reason)
{
    struct cursor rest = cursor_of(bytes_make(&reason, 1));
    receiver_refused(receiver, SENDER, world.session, &rest);
}

/* Fetches the first of two files in `took_ms`. Then the sender refuses with `reason`, and again at
 * each retry. Returns the time until the receiver asks another member. */
static uint64_t
wait_for_sender(uint64_t took_ms, uint8_t reason)
{
    static struct receiver receiver;
    const struct rebuild_options options = {.directory = "node"};
    struct buf listing = {0};
    memset(&world, 0, sizeof world);
    world.has_other = true;
    listing_put(&listing, &file);
    listing_put(&listing, &(struct store_file){.name = "000008.sst", .size = 1});
    receiver_open(&receiver, &options);
    (void)begin_listing(&receiver, &listing);
    send_piece(&receiver, &listing, 0, 0);
    world.requests_count = 0;
    world.now_ms += took_ms;
    receiver.answered_ms = world.now_ms;
    while (!world.finished) {
        pass_time(&receiver, QO_TICK_MS);
        if (world.requests_count > 0) {
            send_piece(&receiver, &listing, 1, world.requests[--world.requests_count].offset);
            run_works();
        }
    }
    uint64_t failed_ms = world.now_ms;
    while (world.to == SENDER) {
        assert_true(world.now_ms - failed_ms < 2 * SENDER_WAIT_MS_MAX);
        send_refusal(&receiver, reason);
        pass_time(&receiver, QO_REBUILD_RETRY_MS + QO_TICK_MS);
    }
    buf_free(&listing);
    return world.now_ms - failed_ms;
}

static void
the_receiver_waits_for_the_sender_of_its_files(void **state)
{
    enum { SLACK_MS = 4 * QO_REBUILD_RETRY_MS, TOOK_MS = SENDER_WAIT_MS_MAX / 4 };
    static const uint8_t reasons[] = {REFUSED_LOST, REFUSED_BEHIND, REFUSED_BUSY};
    (void)state;
    for (size_t i = 0; i < sizeof reasons; i++) {
        assert_in_range(wait_for_sender(TOOK_MS, reasons[i]), TOOK_MS + ANSWER_MS,
                        TOOK_MS + ANSWER_MS + SLACK_MS);
    }
    assert_in_range(wait_for_sender(5 * SENDER_WAIT_MS_MAX, REFUSED_LOST), SENDER_WAIT_MS_MAX,
                    SENDER_WAIT_MS_MAX + SLACK_MS);
    assert_in_range(wait_for_sender(TOOK_MS, REFUSED_DISPUTED), 0, SLACK_MS);
}

/* Each session completes a file and then fails, as if the sender could not read the next one. */
static void
a_sender_that_keeps_failing_is_replaced(void **state)
{
    static struct receiver receiver;
    const struct rebuild_options options = {.directory = "node"};
    struct buf listing = {0};
    (void)state;
    listing_put(&listing, &file);
    listing_put(&listing, &(struct store_file){.name = "000008.sst", .size = 1});
    for (uint32_t turn = 0; turn < 2; turn++) {
        memset(&world, 0, sizeof world);
        world.has_other = true;
        receiver_open(&receiver, &options);
        (void)begin_listing(&receiver, &listing);
        receiver.turn = turn;
        for (uint32_t failures = 0; failures < SENDER_FAILURES_MAX; failures++) {
            assert_int_equal(world.to, SENDER);
            if (failures > 0) {
                send_offer(&receiver, &listing);
                receiver_tick(&receiver);
            }
            send_piece(&receiver, &listing, 0, 0);
            world.requests_count = 0;
            world.finished = false;
            memset(world.written, 0, sizeof world.written);
            while (!world.finished) {
                pass_time(&receiver, QO_TICK_MS);
                if (world.requests_count > 0) {
                    send_piece(&receiver, &listing, 1,
                               world.requests[--world.requests_count].offset);
                    run_works();
                }
            }
            send_refusal(&receiver, REFUSED_LOST);
            world.requests_count = 0;
            pass_time(&receiver, QO_REBUILD_RETRY_MS + QO_TICK_MS);
        }
        assert_int_equal(world.to, OTHER);
    }
    buf_free(&listing);
}

/* Each session completes one more file than the previous one. */
static void
a_sender_that_gets_further_is_kept(void **state)
{
    enum { SESSIONS = 2 * SENDER_FAILURES_MAX };
    static struct receiver receiver;
    const struct rebuild_options options = {.directory = "node"};
    struct buf listing = {0};
    (void)state;
    for (uint32_t i = 0; i <= SESSIONS; i++) {
        listing_put(&listing, &file);
    }
    memset(&world, 0, sizeof world);
    world.has_other = true;
    receiver_open(&receiver, &options);
    (void)begin_listing(&receiver, &listing);
    for (uint32_t files = 1; files <= SESSIONS; files++) {
        send_piece(&receiver, &listing, 0, 0);
        world.requests_count = 0;
        while (receiver.number <= files) {
            pass_time(&receiver, QO_TICK_MS);
            if (world.requests_count > 0) {
                send_piece(&receiver, &listing, receiver.number,
                           world.requests[--world.requests_count].offset);
                run_works();
            }
        }
        send_refusal(&receiver, REFUSED_LOST);
        world.requests_count = 0;
        pass_time(&receiver, QO_REBUILD_RETRY_MS + QO_TICK_MS);
        assert_int_equal(world.to, SENDER);
        send_offer(&receiver, &listing);
        receiver_tick(&receiver);
    }
    buf_free(&listing);
}

/* A file name must not lead out of the directory. */
static void
an_invalid_listing_is_rejected(void **state)
{
    static const char *const names[] = {"../CURRENT", "/etc/passwd", ".hidden", "a/b", ""};
    static struct receiver receiver;
    const struct rebuild_options options = {.directory = "node"};
    (void)state;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        struct buf listing = {0};
        buf_put_bytes8(&listing, bytes_text(names[i]));
        buf_put_le64(&listing, 10);
        buf_put_le32(&listing, 0);
        receiver_open(&receiver, &options);
        (void)begin_listing(&receiver, &listing);
        send_piece(&receiver, &listing, 0, 0);
        receiver_tick(&receiver);
        run_works();
        assert_int_equal(receiver.state, RECEIVER_IDLE);
        assert_int_equal(receiver.error, EBADMSG);
        buf_free(&listing);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_file_is_complete_after_the_disk_was_full),
        cmocka_unit_test(answers_of_an_earlier_session_are_ignored),
        cmocka_unit_test(an_invalid_listing_is_rejected),
        cmocka_unit_test(a_high_rate_does_not_wait_for_ticks),
        cmocka_unit_test(a_requested_rebuild_is_retried),
        cmocka_unit_test(only_lost_pieces_are_requested_again),
        cmocka_unit_test(unused_files_are_removed),
        cmocka_unit_test(the_receiver_waits_for_the_sender_of_its_files),
        cmocka_unit_test(a_sender_that_keeps_failing_is_replaced),
        cmocka_unit_test(a_sender_that_gets_further_is_kept),
    };
    LEAKS_IGNORE();
    return cmocka_run_group_tests_name("rebuild/receiver", tests, NULL, NULL);
}
