/*
 * Goal: a client that creates a backup gets the checkpoint that it asks for. Meanwhile, other
 * clients are refused. A checkpoint that no client fetches is deleted. A checkpoint is a consistent
 * copy of the store's files.
 * Method: a real store. Functions of the test replace the connections of the clients, and the test
 * decides when background work runs.
 */
#include "support/test.h"

#include "support/leaks.h"

#include "unit/rebuild/test_host.h"
#include "unit/store/world.h"

#include "backup/backups.h"
#include "requests/handler.h"
#include "requests/metrics.h"
#include "wire/response.h"

enum { FIRST = 11, SECOND = 12, MINUTE_MS = 60000 };

enum answer { ANSWER_NONE, ANSWER_RESULT, ANSWER_OVERLOADED, ANSWER_UNAVAILABLE, ANSWER_NOT_FOUND };

static struct {
    struct test_host host;
    struct world *world;
    struct node node;
    struct engine_view view;
    struct backups *backups;
    bool gone[2]; /* Whether the session with this slot has ended. */
    struct buf out;
    uint64_t released; /* Number of released requests. */
} test;

/* A client with one request and its answer. */
struct client {
    struct request request; /* Must be the first field: receive() casts a request to its client. */
    enum answer answer;
};

/* -- The functions of the server that backups call --------------------------------------------- */

const struct host *__wrap_consensus_host(const struct consensus *consensus);
const struct host *
__wrap_consensus_host(const struct consensus *consensus)
{
    (void)consensus;
    return &test.host.host;
}

bool __wrap_node_is_lost(struct node *of);
bool
__wrap_node_is_lost(struct node *of)
{
    (void)of;
    return false;
}

bool __wrap_session_exists(struct node *node, struct session_ref ref);
bool
__wrap_session_exists(struct node *node, struct session_ref ref)
{
    (void)node;
    return !test.gone[ref.slot];
}

static void
receive(struct request *request, enum answer answer)
{
    struct client *client = (struct client *)request;
    assert_int_equal(client->answer, ANSWER_NONE);
    client->answer = answer;
    request->core.answered = true;
}

bool __wrap_request_awaited(struct node *node, const struct request *request);
bool
__wrap_request_awaited(struct node *node, const struct request *request)
{
    return !request->core.answered && __wrap_session_exists(node, request->session);
}

void __wrap_request_release(struct node *node, struct request *request);
void
__wrap_request_release(struct node *node, struct request *request)
{
    (void)node;
    assert_true(request->core.answered);
    test.released++;
}

void __wrap_request_refuse_for_now(struct node *node, struct request *request, enum qo_error error);
void
__wrap_request_refuse_for_now(struct node *node, struct request *request, enum qo_error error)
{
    receive(request, error == QO_OVERLOADED ? ANSWER_OVERLOADED : ANSWER_UNAVAILABLE);
    __wrap_request_release(node, request);
}

void __wrap_request_refuse(struct node *node, struct request *request,
                           const struct wire_failure *failure);
void
__wrap_request_refuse(struct node *node, struct request *request,
                      const struct wire_failure *failure)
{
    receive(request, failure->error == QO_OVERLOADED ? ANSWER_OVERLOADED : ANSWER_NOT_FOUND);
    __wrap_request_release(node, request);
}

struct buf *__wrap_request_result_begin(struct node *node, const struct request *request);
struct buf *
__wrap_request_result_begin(struct node *node, const struct request *request)
{
    (void)node;
    (void)request;
    buf_clear(&test.out);
    return &test.out;
}

void __wrap_request_finish(struct node *node, struct request *request);
void
__wrap_request_finish(struct node *node, struct request *request)
{
    receive(request, ANSWER_RESULT);
    __wrap_request_release(node, request);
}

void __wrap_request_answer(struct node *node, struct request *request, struct bytes response);
void
__wrap_request_answer(struct node *node, struct request *request, struct bytes response)
{
    (void)node;
    buf_clear(&test.out);
    buf_append(&test.out, response.data, response.size);
    receive(request, ANSWER_RESULT);
}

/* -- Clients ----------------------------------------------------------------------------------- */

static void
add_entry(void)
{
    test.world->applied.entry_index = test.world->applied.index + 1;
    world_entry(test.world);
    test.view.index = test.world->applied.index;
}

static int
open_store(void **state)
{
    (void)state;
    memset(&test, 0, sizeof test);
    test_host_open(&test.host);
    test.world = world_open(seed_init(), 0);
    for (int i = 0; i < 50; i++) {
        add_entry();
    }
    test.node.store = test.world->store;
    test.node.view = &test.view;
    static struct metrics metrics;
    test.node.metrics = &metrics;
    test.backups = test.node.backups = backups_open(&test.node);
    return 0;
}

static int
close_store(void **state)
{
    (void)state;
    mem_free(test.backups);
    world_close(test.world);
    buf_free(&test.out);
    return 0;
}

static bool
checkpoint_exists(void)
{
    char path[300];
    snprintf(path, sizeof path, "%s/backup", test.world->directory);
    return access(path, F_OK) == 0;
}

static void
send_request(struct client *client, uint32_t session, const struct wire_request *wire)
{
    *client = (struct client){
        .request = {.session = {.slot = session}, .msgid = 5, .method = wire->method}};
    static const struct handler *const handlers[WIRE_METHODS_COUNT] = {
        [WIRE_BACKUP_BEGIN] = &WIRE_BACKUP_BEGIN_HANDLER,
        [WIRE_BACKUP_READ] = &WIRE_BACKUP_READ_HANDLER,
        [WIRE_BACKUP_END] = &WIRE_BACKUP_END_HANDLER};
    handlers[wire->method]->start(&test.node, &client->request, wire);
}

static void
begin(struct client *client, uint32_t session, uint64_t backup, uint64_t index)
{
    const struct wire_request wire = {
        .method = WIRE_BACKUP_BEGIN, .backup = backup, .index = index};
    send_request(client, session, &wire);
}

static void
end(struct client *client, uint32_t session, uint64_t backup)
{
    const struct wire_request wire = {.method = WIRE_BACKUP_END, .backup = backup};
    send_request(client, session, &wire);
}

static void
read_piece(struct client *client, uint32_t session, uint64_t backup)
{
    const struct wire_request wire = {.method = WIRE_BACKUP_READ, .backup = backup, .file = 1};
    send_request(client, session, &wire);
}

static void
run_tick(void)
{
    test.host.now_ms += QO_TICK_MS;
    backups_tick(test.backups);
    test_host_run(&test.host);
}

/* -- Tests ------------------------------------------------------------------------------------- */

static void
a_client_creates_a_backup(void **state)
{
    struct client first, other, piece, last;
    (void)state;
    begin(&first, 0, FIRST, test.view.index + 1);
    run_tick();
    assert_int_equal(first.answer, ANSWER_NONE); /* The requested entry is not executed yet. */
    assert_false(checkpoint_exists());
    add_entry();
    run_tick();
    assert_int_equal(first.answer, ANSWER_RESULT);
    begin(&other, 1, SECOND, 0);
    assert_int_equal(other.answer, ANSWER_OVERLOADED);
    read_piece(&piece, 0, FIRST);
    test_host_run(&test.host);
    assert_int_equal(piece.answer, ANSWER_RESULT);
    end(&last, 0, FIRST);
    assert_int_equal(last.answer, ANSWER_RESULT);
    run_tick();
    assert_false(checkpoint_exists());
    read_piece(&piece, 0, FIRST);
    assert_int_equal(piece.answer, ANSWER_NOT_FOUND);
    assert_int_equal(test.released, 5);
}

/* The engine already reports the requested entry as executed, but the store does not have it yet.
 * So the first checkpoint is too old. The client disappears while it waits for the next
 * checkpoint. */
static void
a_client_disappears_after_a_checkpoint_that_is_too_old(void **state)
{
    struct client first, other;
    (void)state;
    begin(&first, 0, FIRST, test.view.index + 1);
    test.view.index++;
    backups_tick(test.backups);
    test_host_run_one(&test.host);
    assert_true(checkpoint_exists());
    assert_int_equal(first.answer, ANSWER_NONE);
    test.gone[0] = true;
    run_tick();
    run_tick();
    assert_int_equal(first.answer, ANSWER_UNAVAILABLE);
    assert_false(checkpoint_exists());
    begin(&other, 1, SECOND, 0);
    run_tick();
    assert_int_equal(other.answer, ANSWER_RESULT);
}

/* Another client can start a backup before the timeout of the unused checkpoint. */
static void
a_client_disappears_with_its_checkpoint(void **state)
{
    struct client first, again, other;
    (void)state;
    begin(&first, 0, FIRST, 0);
    backups_tick(test.backups);
    test.gone[0] = true;
    run_tick();
    assert_int_equal(first.answer, ANSWER_UNAVAILABLE);
    assert_true(checkpoint_exists());
    test.gone[0] = false;
    begin(&again, 0, FIRST, 0); /* The client is back. */
    assert_int_equal(again.answer, ANSWER_RESULT);
    test.gone[0] = true;
    begin(&other, 1, SECOND, 0);
    run_tick();
    assert_int_equal(other.answer, ANSWER_RESULT);
    test.host.now_ms += MINUTE_MS;
    run_tick();
    assert_false(checkpoint_exists());
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_client_creates_a_backup, open_store, close_store),
        cmocka_unit_test_setup_teardown(a_client_disappears_after_a_checkpoint_that_is_too_old,
                                        open_store, close_store),
        cmocka_unit_test_setup_teardown(a_client_disappears_with_its_checkpoint, open_store,
                                        close_store),
    };
    LEAKS_IGNORE();
    return cmocka_run_group_tests_name("server/backups", tests, NULL, NULL);
}
