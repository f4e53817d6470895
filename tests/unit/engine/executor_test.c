/*
 * Goal: entries are executed once and in order, by the state thread or by the loop. Both are woken
 * when they have work, and only then. If the loop executes an entry, it first answers the request,
 * and then commits the entry to the store, before the next entry is executed. The memory that a
 * rare large entry or a burst has needed is freed. The loop executes only *light* entries, which
 * cannot block (apply_light()). All others are *heavy*.
 *
 * Method: a real store. The test acts as the loop and as the state thread, and counts how often
 * each would have been woken. One test uses a real thread, for races between the two.
 */
#include "support/test.h"

#include <pthread.h>
#include <semaphore.h>

#include "common/assert.h"
#include "executor.h"
#include "support/seed.h"
#include "unit/apply/support.h"

enum { STORED_ORDERS = 3 * QO_READ_AHEAD_ENTRIES_MIN, QUEUE_BYTES = QO_APPLY_QUEUE_BYTES_MAX / 2 };

struct scene {
    struct scene *next; /* Lets the leak checker reach all executors, which are never freed. */
    struct world world; /* Has the store, and encodes entries. */
    struct executor *executor;
    uint32_t woken; /* Entries for which the thread was woken and that it has not executed. */
    uint32_t thread_wakes; /* All entries for which it was woken. */
    uint32_t loop_wakes;
    /* The numbers of entries that were pushed, and of those whose results the loop has taken. */
    uint32_t pushed, taken;
    uint64_t last_index;      /* The last entry whose result the loop has taken. */
    uint64_t misses;          /* The cache misses up to that entry. */
    uint32_t missing_entries; /* Entries before or during which the number of misses has risen. */
    bool back;                /* The next event of the order `a` is `back`. */
    sem_t items, loop;        /* For the real thread. */
    bool threaded;
};

static void
wake(void *context, uint32_t count)
{
    struct scene *scene = context;
    scene->woken += count;
    scene->thread_wakes += count;
    for (; scene->threaded && count > 0; count--) {
        (void)sem_post(&scene->items);
    }
}

static void
wake_loop(void *context)
{
    struct scene *scene = context;
    if (scene->threaded) {
        (void)sem_post(&scene->loop);
    } else {
        scene->loop_wakes++;
    }
}

static void
entry_executed(void *context, const struct executed *executed)
{
    struct scene *scene = context;
    assert_true(executed->index > scene->last_index);
    assert_false(executed->results->skipped);
    assert_int_equal(executed->results->index, executed->index);
    assert_int_equal(executed->results->commands_count, 1);
    assert_applied(&executed->results->commands[0].outcomes[0]);
    scene->last_index = executed->index;
    scene->missing_entries += executed->counters.cache_misses > scene->misses ? 1 : 0;
    scene->misses = executed->counters.cache_misses;
    scene->taken++;
}

static void
push_command(struct scene *scene, const struct command *command)
{
    scene->world.index++;
    world_encode(&scene->world, &scene->world.entry, command, 1);
    scene->pushed++;
    executor_push(scene->executor, scene->world.index, scene->world.term,
                  buf_bytes(&scene->world.entry), 0);
}

static void
push_group(struct scene *scene, struct operation *operations, uint32_t count)
{
    const struct command command = command_of(operations, count, NULL);
    push_command(scene, &command);
}

static void
push(struct scene *scene, struct operation operation)
{
    push_group(scene, &operation, 1);
}

/* Pushes an entry that the loop must leave to the thread. The loop executes only *light* entries,
 * which never block. This one has too many creations. */
static void
push_heavy(struct scene *scene)
{
    enum { COUNT = QO_LIGHT_ENTRY_COMPLEX_MAX + 1 };
    char ids[COUNT][24];
    struct operation operations[COUNT];
    for (uint32_t i = 0; i < COUNT; i++) {
        (void)snprintf(ids[i], sizeof ids[i], "o%u-%u", (unsigned)scene->pushed, (unsigned)i);
        operations[i] = create_of(ids[i], "loop", BYTES_NONE);
    }
    push_group(scene, operations, COUNT);
}

static void
push_light(struct scene *scene)
{
    push(scene, transition_of("a", scene->back ? "back" : "go", BYTES_NONE));
    scene->back = !scene->back;
}

/* Executes everything that the thread was woken for. */
static void
run_thread(struct scene *scene)
{
    for (; scene->woken > 0; scene->woken--) {
        executor_execute(scene->executor);
    }
}

/* Pushes one of Raft's own entries, which have no commands. */
static void
push_raft_internal_entry(struct scene *scene)
{
    executor_push(scene->executor, ++scene->world.index, scene->world.term, BYTES_NONE, 0);
}

static const char *
stored_id(uint32_t order, char id[16])
{
    (void)snprintf(id, 16, "stored-%u", (unsigned)order);
    return id;
}

/* A node with an order `a`, STORED_ORDERS orders that are not in the cache, and no waiting
 * requests.
 */
static int
start(void **state)
{
    static struct scene *scenes;
    struct scene *scene = mem_zalloc(sizeof *scene);
    scene->next = scenes;
    scenes = scene;
    scene->world = world_with_machines();
    for (uint32_t order = 0; order < STORED_ORDERS; order++) {
        char id[16];
        assert_applied(world_create(&scene->world, stored_id(order, id), "loop", "", NULL));
    }
    scene->last_index = scene->world.index;
    apply_close(scene->world.apply);
    const struct executor_options options = {
        .worker = {.context = scene, .wake = wake, .wake_loop = wake_loop},
        .store = scene->world.store,
        .bytes_max = QUEUE_BYTES,
        .executed = entry_executed,
        .context = scene,
    };
    scene->executor = executor_open(&options);
    assert_int_equal(executor_applied_index(scene->executor), scene->world.index);
    executor_wake_for_entries(scene->executor, false);
    push(scene, create_of("a", "loop", BYTES_NONE));
    executor_hurry(scene->executor);
    run_thread(scene);
    executor_take_back(scene->executor);
    assert_int_equal(executor_applied_index(scene->executor), scene->world.index);
    scene->thread_wakes = scene->loop_wakes = 0;
    *state = scene;
    return 0;
}

static int
stop(void **state)
{
    struct scene *scene = *state;
    executor_commit(scene->executor);
    scene->world.apply = apply_open(scene->world.store, &(struct apply_options){0});
    world_close(&scene->world);
    return 0;
}

/* -- Order ------------------------------------------------------------------------------------- */

static void
entries_are_executed_in_order(void **state)
{
    struct scene *scene = *state;
    uint64_t prng = seed_init();
    for (uint32_t step = 0; step < 5000; step++) {
        switch (seed_below(&prng, 8)) {
        case 0:
        case 1:
            push_heavy(scene);
            break;
        case 2:
        case 3:
            push_light(scene);
            break;
        case 4:
            push_raft_internal_entry(scene);
            break;
        case 5:
            executor_wake_for_entries(scene->executor, seed_below(&prng, 2) == 0);
            break;
        case 6:
            run_thread(scene);
            break;
        default:
            executor_take_back(scene->executor);
            break;
        }
        /* The store has everything up to the applied index. */
        assert_true(executor_applied_index(scene->executor) <=
                    store_applied(scene->world.store)->index);
    }
    executor_hurry(scene->executor);
    run_thread(scene);
    executor_take_back(scene->executor);
    executor_commit(scene->executor);
    assert_int_equal(scene->taken, scene->pushed);
    assert_int_equal(executor_applied_index(scene->executor), scene->world.index);
    assert_int_equal(store_applied(scene->world.store)->index, scene->world.index);
}

/* -- Executed on the loop ---------------------------------------------------------------------- */

static void
assert_committed_up_to(const struct scene *scene, uint64_t index)
{
    assert_int_equal(store_applied(scene->world.store)->index, index);
    assert_int_equal(executor_committed(scene->executor), index == scene->world.index);
}

static void
the_loop_executes_a_light_entry_and_stays_awake_for_it(void **state)
{
    struct scene *scene = *state;
    executor_wake_for_entries(scene->executor, true);
    for (uint32_t round = 1; round <= 10; round++) {
        push_light(scene);
        assert_int_equal(scene->taken, scene->pushed - 1); /* No callback inside the call. */
        assert_int_equal(scene->loop_wakes, round - 1);
        executor_stay_awake(scene->executor);
        assert_int_equal(scene->loop_wakes, round);
        executor_take_back(scene->executor);
        assert_int_equal(scene->taken, scene->pushed);
        /* No results are left, so this call does not wake the loop. */
        executor_stay_awake(scene->executor);
        assert_int_equal(scene->loop_wakes, round);
    }
    assert_int_equal(scene->thread_wakes, 0);
}

static void
the_loop_executes_a_few_light_entries_before_it_answers(void **state)
{
    struct scene *scene = *state;
    executor_wake_for_entries(scene->executor, true);
    for (uint32_t i = 0; i < QO_LIGHT_ENTRIES_MAX; i++) {
        push_light(scene);
    }
    assert_int_equal(scene->thread_wakes, 0);
    push_light(scene);
    assert_int_equal(scene->thread_wakes, 1);
    run_thread(scene);
    executor_take_back(scene->executor);
    assert_int_equal(scene->taken, scene->pushed);
}

static void
the_loop_commits_an_entry_after_its_answer(void **state)
{
    struct scene *scene = *state;
    executor_wake_for_entries(scene->executor, true);
    push_light(scene);
    executor_take_back(scene->executor);
    assert_int_equal(scene->taken, scene->pushed);
    assert_committed_up_to(scene, scene->world.index - 1);
    assert_int_equal(executor_applied_index(scene->executor), scene->world.index - 1);
    executor_commit(scene->executor);
    assert_committed_up_to(scene, scene->world.index);
    assert_int_equal(executor_applied_index(scene->executor), scene->world.index);
}

static void
the_loop_commits_an_entry_before_the_next_one(void **state)
{
    struct scene *scene = *state;
    executor_wake_for_entries(scene->executor, true);
    push_light(scene);
    executor_take_back(scene->executor);
    push_light(scene);
    assert_committed_up_to(scene, scene->world.index - 1);
    push_heavy(scene);
    assert_int_equal(store_applied(scene->world.store)->index, scene->world.index - 1);
    run_thread(scene);
    executor_take_back(scene->executor);
    push_light(scene);
    uint64_t index = scene->world.index;
    push_raft_internal_entry(scene);
    assert_int_equal(store_applied(scene->world.store)->index, index);
}

static void
the_thread_executes_heavy_entries_and_those_behind_them(void **state)
{
    struct scene *scene = *state;
    executor_wake_for_entries(scene->executor, true);
    push_heavy(scene);
    push_light(scene);
    assert_int_equal(scene->thread_wakes, 2);
    run_thread(scene);
    /* This light entry goes to the thread, because the loop has not taken the earlier results. */
    push_light(scene);
    assert_int_equal(scene->thread_wakes, 3);
    assert_int_equal(scene->loop_wakes, 2);
    run_thread(scene);
    executor_take_back(scene->executor);
    assert_int_equal(scene->taken, scene->pushed);
}

/* The entry that follows a full record of request ids needs a page from the store. Behind it, a
 * backlog asks for reading ahead, which must wait until the entry has ended. */
static void
the_thread_finishes_an_entry_that_the_loop_has_begun(void **state)
{
    struct scene *scene = *state;
    char id[16];
    executor_wake_for_entries(scene->executor, true);
    for (uint32_t version = 2; scene->thread_wakes == 0; version++) {
        assert_in_range(version, 2, QO_FINGERPRINTS_MAX + 1);
        executor_take_back(scene->executor);
        struct operation operation = transition_of("a", version % 2 ? "back" : "go", BYTES_NONE);
        (void)snprintf(id, sizeof id, "r%u", (unsigned)version);
        const struct command command = command_of(&operation, 1, id);
        push_command(scene, &command);
    }
    for (uint32_t order = 0; order < STORED_ORDERS; order++) {
        push(scene, transition_of(stored_id(order, id), "go", BYTES_NONE));
    }
    run_thread(scene);
    executor_take_back(scene->executor);
    assert_int_equal(scene->taken, scene->pushed);
    assert_int_equal(world_numbers(&scene->world, "a").version, QO_FINGERPRINTS_MAX + 1);
}

/* -- Without waiting requests ------------------------------------------------------------------ */

static void
the_thread_is_woken_for_a_group(void **state)
{
    struct scene *scene = *state;
    for (uint32_t count = 1; count < QO_APPLY_GROUP_ENTRIES; count++) {
        push_light(scene);
        assert_int_equal(scene->thread_wakes, 0);
    }
    push_heavy(scene);
    assert_int_equal(scene->thread_wakes, QO_APPLY_GROUP_ENTRIES);
    run_thread(scene);
    assert_int_equal(scene->loop_wakes, 0);
    executor_take_back(scene->executor);
    assert_int_equal(scene->taken, scene->pushed);
}

static void
the_thread_is_woken_earlier_by_a_tick_or_a_request(void **state)
{
    struct scene *scene = *state;
    push_heavy(scene);
    executor_hurry(scene->executor);
    assert_int_equal(scene->thread_wakes, 1);
    executor_hurry(scene->executor);
    assert_int_equal(scene->thread_wakes, 1); /* The thread is woken once for each entry. */
    push_heavy(scene);
    executor_wake_for_entries(scene->executor, true);
    assert_int_equal(scene->thread_wakes, 2);
}

static void *
thread_main(void *argument)
{
    struct scene *scene = argument;
    for (;;) {
        while (sem_wait(&scene->items) != 0) {
        }
        if (scene->executor == NULL) {
            return NULL;
        }
        executor_execute(scene->executor);
    }
}

/* The loop asks the thread to wake it for new results, collects the results that are ready, and
 * then waits. The thread must wake the loop for every result that the loop has not collected. */
static void
no_result_is_missed_when_the_loop_starts_to_wait(void **state)
{
    enum { ROUNDS = 300 };
    struct scene *scene = *state;
    pthread_t thread;
    scene->threaded = true;
    assert_int_equal(sem_init(&scene->items, 0, 0), 0);
    assert_int_equal(sem_init(&scene->loop, 0, 0), 0);
    assert_int_equal(pthread_create(&thread, NULL, thread_main, scene), 0);
    for (uint32_t round = 0; round < ROUNDS; round++) {
        executor_wake_for_entries(scene->executor, false);
        for (uint32_t i = 0; i < QO_APPLY_GROUP_ENTRIES; i++) {
            push_heavy(scene);
        }
        executor_wake_for_entries(scene->executor, true);
        executor_take_back(scene->executor);
        while (scene->taken < scene->pushed) {
            struct timespec end;
            assert_int_equal(clock_gettime(CLOCK_REALTIME, &end), 0);
            end.tv_sec += 60;
            assert_int_equal(sem_timedwait(&scene->loop, &end), 0);
            executor_take_back(scene->executor);
        }
    }
    struct executor *executor = scene->executor;
    scene->executor = NULL;
    assert_int_equal(sem_post(&scene->items), 0);
    assert_int_equal(pthread_join(thread, NULL), 0);
    scene->executor = executor;
}

/* -- Memory ------------------------------------------------------------------------------------ */

enum { LARGE_OPERATIONS = QO_OPERATIONS_MAX, LARGE_NOTE_BYTES = 256 };

/* Returns attributes with a note of `size` bytes, in a buffer that the caller frees. */
static struct bytes
attributes_with_a_note(struct buf *buf, uint16_t size)
{
    struct buf text = {0};
    uint8_t head[] = {0xda, (uint8_t)(size >> 8), (uint8_t)size};
    buf_append(&text, head, sizeof head);
    memset(buf_reserve(&text, size), 'x', size);
    text.size += size;
    struct attributes_builder builder = attributes_build(buf);
    attributes_append(&builder, bytes_text("note"), VALUE_TEXT, buf_bytes(&text));
    buf_free(&text);
    return attributes_built(&builder);
}

/* Pushes an entry with many long ids, which its results contain too. */
static void
push_large(struct scene *scene)
{
    static struct operation operations[LARGE_OPERATIONS];
    static char ids[LARGE_OPERATIONS][QO_ID_MAX + 1];
    struct buf note = {0};
    struct bytes attributes = attributes_with_a_note(&note, LARGE_NOTE_BYTES);
    for (uint32_t i = 0; i < LARGE_OPERATIONS; i++) {
        (void)snprintf(ids[i], sizeof ids[i], "large-%0*u", (int)QO_ID_MAX - 6, (unsigned)i);
        operations[i] = create_of(ids[i], "loop", attributes);
    }
    push_group(scene, operations, LARGE_OPERATIONS);
    buf_free(&note);
}

static void
buffers_of_a_large_entry_are_freed(void **state)
{
    struct scene *scene = *state;
    executor_wake_for_entries(scene->executor, true);
    push_large(scene);
    run_thread(scene);
    executor_take_back(scene->executor);
    assert_in_range(executor_pool_bytes(scene->executor), 0, 2 * QO_APPLY_POOL_BUFFER_BYTES);
}

static void
after_a_burst_only_the_pool_is_kept(void **state)
{
    enum { BURST = 16 * QO_APPLY_POOL_ITEMS, NOTE_BYTES = 8 * 1024 };
    struct scene *scene = *state;
    struct buf note = {0};
    char id[24];
    struct bytes attributes = attributes_with_a_note(&note, NOTE_BYTES);
    executor_wake_for_entries(scene->executor, true);
    for (uint32_t i = 0; i < BURST; i++) {
        (void)snprintf(id, sizeof id, "burst-%u", (unsigned)i);
        push(scene, create_of(id, "loop", attributes));
    }
    run_thread(scene);
    executor_take_back(scene->executor);
    uint64_t kept = executor_pool_bytes(scene->executor);
    assert_true(kept >= QO_APPLY_POOL_ITEMS * (uint64_t)NOTE_BYTES);
    assert_true(kept < BURST * (uint64_t)NOTE_BYTES);
    buf_free(&note);
}

/* -- Backlogs ---------------------------------------------------------------------------------- */

/* Lets two entries for each of the orders wait, and executes them. Returns for how many entries the
 * store was read. */
static uint32_t
execute_backlog(struct scene *scene, uint32_t first, uint32_t orders)
{
    char id[16];
    scene->missing_entries = 0;
    for (uint32_t i = 0; i < 2 * orders; i++) {
        push(scene, transition_of(stored_id(first + i % orders, id), i < orders ? "go" : "back",
                                  BYTES_NONE));
    }
    executor_hurry(scene->executor);
    run_thread(scene);
    executor_take_back(scene->executor);
    assert_int_equal(scene->taken, scene->pushed);
    return scene->missing_entries;
}

static void
the_orders_of_a_long_backlog_are_read_at_once(void **state)
{
    enum { FEW = QO_READ_AHEAD_ENTRIES_MIN / 4, MANY = QO_READ_AHEAD_ENTRIES_MIN };
    struct scene *scene = *state;
    assert_int_equal(execute_backlog(scene, 0, FEW), FEW);
    /* The first entry shows that the cache is cold. All other orders are read before the second. */
    assert_int_equal(execute_backlog(scene, FEW, MANY), 2);
    assert_int_equal(execute_backlog(scene, FEW + MANY, MANY), 2);
}

static void
the_queue_has_a_limit_of_bytes(void **state)
{
    struct scene *scene = *state;
    push_heavy(scene);
    assert_true(executor_room(scene->executor, QUEUE_BYTES - scene->world.entry.size));
    assert_false(executor_room(scene->executor, QUEUE_BYTES));
    executor_hurry(scene->executor);
    run_thread(scene);
    executor_take_back(scene->executor);
    assert_true(executor_room(scene->executor, QUEUE_BYTES));
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(entries_are_executed_in_order, start, stop),
        cmocka_unit_test_setup_teardown(the_loop_executes_a_light_entry_and_stays_awake_for_it,
                                        start, stop),
        cmocka_unit_test_setup_teardown(the_loop_executes_a_few_light_entries_before_it_answers,
                                        start, stop),
        cmocka_unit_test_setup_teardown(the_loop_commits_an_entry_after_its_answer, start, stop),
        cmocka_unit_test_setup_teardown(the_loop_commits_an_entry_before_the_next_one, start, stop),
        cmocka_unit_test_setup_teardown(the_thread_executes_heavy_entries_and_those_behind_them,
                                        start, stop),
        cmocka_unit_test_setup_teardown(the_thread_finishes_an_entry_that_the_loop_has_begun, start,
                                        stop),
        cmocka_unit_test_setup_teardown(the_thread_is_woken_for_a_group, start, stop),
        cmocka_unit_test_setup_teardown(the_thread_is_woken_earlier_by_a_tick_or_a_request, start,
                                        stop),
        cmocka_unit_test_setup_teardown(no_result_is_missed_when_the_loop_starts_to_wait, start,
                                        stop),
        cmocka_unit_test_setup_teardown(buffers_of_a_large_entry_are_freed, start, stop),
        cmocka_unit_test_setup_teardown(the_orders_of_a_long_backlog_are_read_at_once, start, stop),
        cmocka_unit_test_setup_teardown(after_a_burst_only_the_pool_is_kept, start, stop),
        cmocka_unit_test_setup_teardown(the_queue_has_a_limit_of_bytes, start, stop),
    };
    return cmocka_run_group_tests_name("engine/executor", tests, NULL, NULL);
}
