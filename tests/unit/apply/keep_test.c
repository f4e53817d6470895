/*
 * Goal: one log entry removes the data whose retention period (`keep`) is over, and nothing else.
 *     No reader sees that data afterwards. All members keep the same state, whether or not they
 *     have deleted the removed data from their files yet.
 * Method: scenarios on a real store; then the same random commands on two stores. One of the stores
 *     is repeatedly reopened and deletes removed data from its files; the other does neither.
 */
#include "support/test.h"

#include "common/level.h"
#include "pages.h"
#include "store/files.h"
#include "store/index.h"
#include "store/keep.h"
#include "support.h"
#include "support/seed.h"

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

static void
open_world(struct world *world)
{
    const struct command raise = {.kind = COMMAND_LEVEL, .level = LEVEL_5};
    world_open(world, 0);
    assert_true(world_outcome(world, &raise)->changed);
    assert_true(world_define(world, job)->changed);
}

/* Executes the removal that the leader would propose now. Returns false if there is none. */
static bool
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

static bool
exists(struct world *world, const char *id)
{
    struct order_record record;
    struct buf buf = {0};
    bool found = world_record(world, id, &buf, &record);
    buf_free(&buf);
    return found;
}

static uint64_t
first_of_job(struct world *world)
{
    return store_first_kept(world->store, 0);
}

/* Checks that the index finds `count` orders with this value of `who`, and that the machine has
 * `count` orders, both in its lists and in its counters. */
static void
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

static void
removes_ended_orders_with_their_last_event(void **state)
{
    struct world world;
    (void)state;
    open_world(&world);
    assert_applied(world_create(&world, "ended", "job", "who=1", "r1"));
    assert_applied(world_send(&world, "ended", "lose", "", "r2"));
    assert_applied(world_create(&world, "live", "job", "who=1", "r3"));
    assert_applied(world_send(&world, "live", "start", "", "r4"));
    world.time += 10 * SECOND;
    /* The order ended exactly ten seconds ago, so its retention period is not over yet. */
    assert_false(remove_old(&world, "job"));
    assert_found(&world, 1, 2);
    world.time += 1;
    assert_true(remove_old(&world, "job"));
    assert_int_equal(first_of_job(&world), 5);
    assert_false(exists(&world, "ended"));
    assert_true(exists(&world, "live"));
    assert_found(&world, 1, 1);
    world_reopen(&world);
    assert_found(&world, 1, 1);
    assert_int_equal(first_of_job(&world), 5);

    /* The id of the removed order can be used again. A request id is remembered only as long as its
     * event exists. */
    assert_applied(world_create(&world, "ended", "job", "who=1", "r1"));
    assert_found(&world, 1, 2);
    assert_applied(world_send(&world, "live", "note", "size=1", "r4"));
    assert_replay_of(world_send(&world, "live", "note", "size=1", "r4"), 6, 3);
    world_close(&world);
}

static void
keeps_orders_that_the_same_entry_amends(void **state)
{
    struct world world;
    (void)state;
    open_world(&world);
    assert_applied(world_create(&world, "o", "job", "who=1", NULL));
    assert_applied(world_send(&world, "o", "lose", "", NULL));
    world.time += 11 * SECOND;
    struct operation amend = {
        .kind = OPERATION_AMEND, .id = bytes_text("o"), .reason = bytes_text("wrong")};
    const struct keep keep = {.action = KEEP_REMOVE,
                              .machine = bytes_text("job"),
                              .has_seq = true,
                              .seq = 3,
                              .definition = 0};
    const struct command commands[] = {{.kind = COMMAND_KEEP, .keep = &keep},
                                       command_of(&amend, 1, NULL)};
    struct apply_results results = world_submit(&world, commands, 2);
    assert_applied(results.commands[1].outcomes);
    assert_true(exists(&world, "o"));
    assert_int_equal(first_of_job(&world), 2); /* The event that ended the order is still there. */
    assert_true(remove_old(&world, "job"));
    assert_false(exists(&world, "o"));
    world_close(&world);
}

static void
removes_nothing_if_the_definition_has_changed(void **state)
{
    struct world world;
    (void)state;
    open_world(&world);
    assert_applied(world_create(&world, "o", "job", "who=1", NULL));
    assert_applied(world_send(&world, "o", "lose", "", NULL));
    assert_true(world_define(&world, "machine: job\nversion: 2\n" JOB_BODY)->changed);
    const struct keep keep = {.action = KEEP_REMOVE,
                              .machine = bytes_text("job"),
                              .has_seq = true,
                              .seq = 3,
                              .definition = 0};
    const struct command command = {.kind = COMMAND_KEEP, .keep = &keep};
    (void)world_outcome(&world, &command);
    assert_true(exists(&world, "o"));
    assert_int_equal(first_of_job(&world), 0);
    world_close(&world);
}

static void
removes_many_orders_in_steps(void **state)
{
    struct world world;
    char id[16];
    (void)state;
    open_world(&world);
    for (unsigned i = 0; i < QO_KEEP_ORDERS_MAX + 10; i++) {
        (void)snprintf(id, sizeof id, "o%u", i);
        assert_applied(world_create(&world, id, "job", "who=1", NULL));
        assert_applied(world_send(&world, id, "lose", "", NULL));
    }
    world.time += 11 * SECOND;
    assert_true(remove_old(&world, "job"));
    assert_int_equal(first_of_job(&world), 2 * QO_KEEP_ORDERS_MAX + 1);
    assert_found(&world, 1, 10);
    assert_true(remove_old(&world, "job"));
    assert_found(&world, 1, 0);
    assert_false(remove_old(&world, "job"));
    world_close(&world);
}

/* An order with more than 32 versions has separate rows for its older request ids. A later order
 * with the same id must not find these rows. */
static void
forgets_the_request_ids_of_long_orders(void **state)
{
    enum { VERSIONS = 100 };
    struct world world;
    char request_id[16];
    (void)state;
    open_world(&world);
    for (int life = 0; life < 2; life++) {
        assert_applied(world_create(&world, "o", "job", "who=1", "r"));
        assert_applied(world_send(&world, "o", "start", "", "s"));
        for (unsigned i = 0; i < VERSIONS; i++) {
            (void)snprintf(request_id, sizeof request_id, "n%u", i);
            assert_applied(world_send(&world, "o", "note", "size=1", request_id));
        }
        assert_true(world_send(&world, "o", "note", "size=1", "n3")->receipt.replayed);
        assert_applied(world_send(&world, "o", "finish", "", "f"));
        world.time += 11 * SECOND;
        assert_true(remove_old(&world, "job"));
        assert_false(exists(&world, "o"));
    }
    world_close(&world);
}

/* Adds PAGE_VERSIONS versions to the order "o", each with a new request id. */
static void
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

static void
remove_all_events(struct world *world)
{
    world->time += 11 * SECOND;
    assert_true(remove_old(world, "job"));
}

/* When an event is removed, the fingerprint (hash) of its request id remains. If a new request uses
 * the same id, a repeat of that request must be recognised despite the old fingerprint.
 * apply/request_ids.c explains how fingerprints move from pages to rows. */
static void
remembers_a_request_id_that_is_used_again(void **state)
{
    struct world world;
    (void)state;
    open_world(&world);
    for (int life = 0; life < 2; life++) {
        assert_applied(world_create(&world, "o", "job", "who=1", NULL));
        assert_applied(world_send(&world, "o", "start", "", "early"));
        assert_applied(world_send(&world, "o", "note", "", "late"));
        add_page_of_notes(&world);
        remove_all_events(&world);
        /* The old fingerprint of "early" is in a page when the id is used again. It moves to a row
         * before the new request is repeated. */
        assert_applied(world_send(&world, "o", "note", "", "early"));
        for (unsigned i = 0; i < QO_FINGERPRINT_PAGES; i++) {
            add_page_of_notes(&world);
        }
        assert_true(world_send(&world, "o", "note", "", "early")->receipt.replayed);
        /* The old fingerprint of "late" is already in a row. Requests whose events were removed do
         * not count towards QO_FINGERPRINT_SHARED_MAX. */
        for (unsigned i = 0; i <= QO_FINGERPRINT_SHARED_MAX; i++) {
            assert_applied(world_send(&world, "o", "note", "", "late"));
            assert_true(world_send(&world, "o", "note", "", "late")->receipt.replayed);
            remove_all_events(&world);
        }
        assert_applied(world_send(&world, "o", "finish", "", NULL));
        remove_all_events(&world);
        assert_false(exists(&world, "o"));
    }
    world_close(&world);
}

/* Deletes the removed events from the store's files. */
static void
drop_removed_events(struct world *world)
{
    world_reopen(world);
    while (!store_clean_events(world->store, true)) {
    }
}

/* A batch creates two orders, and the event of only one of them is removed. Another batch with the
 * same request id is refused, whether or not the files still contain the removed event. */
static void
refuses_a_reused_request_id_of_a_partly_removed_batch(void **state)
{
    struct world world;
    struct operation first[] = {create_of("a", "job", BYTES_NONE),
                                create_of("b", "loop", BYTES_NONE)};
    struct operation second[] = {transition_of("b", "go", BYTES_NONE),
                                 transition_of("b", "back", BYTES_NONE)};
    (void)state;
    open_world(&world);
    assert_true(world_define(&world, loop_source)->changed);
    assert_false(submit_group(&world, first, 2, "r").failed);
    remove_all_events(&world);
    assert_int_equal(submit_group(&world, second, 2, "r").outcomes->error, QO_REQUEST_ID_REUSED);
    drop_removed_events(&world);
    assert_int_equal(submit_group(&world, second, 2, "r").outcomes->error, QO_REQUEST_ID_REUSED);
    world_close(&world);
}

static struct outcome
forget(struct world *world, const char *id, const char *reason)
{
    const struct forget order = {.id = bytes_text(id), .reason = text_or_none(reason)};
    const struct command command = {.kind = COMMAND_FORGET, .forget = &order};
    return *world_outcome(world, &command);
}

/* Moves the order to a new version of `job`, in which the state OPEN is final. */
static void
end_by_migration(struct world *world, const char *id, const char *keep)
{
    char source[512];
    struct operation amend = {.kind = OPERATION_AMEND,
                              .id = bytes_text(id),
                              .machine_version = 2,
                              .reason = bytes_text("new rules")};
    (void)snprintf(source, sizeof source,
                   "machine: job\n"
                   "version: 2\n"
                   "%s"
                   "initial: NEW\n"
                   "attributes: {who: {type: integer, indexed: true}}\n"
                   "states: {NEW: {}, OPEN: {final: true}}\n"
                   "events: {open: {from: NEW, to: OPEN}}\n",
                   keep);
    assert_true(world_define(world, source)->changed);
    assert_applied(submit_group(world, &amend, 1, NULL).outcomes);
}

static void
removes_an_order_that_a_migration_has_ended(void **state)
{
    struct world world;
    (void)state;
    open_world(&world);
    assert_applied(world_create(&world, "o", "job", "who=1", NULL));
    remove_all_events(&world);
    end_by_migration(&world, "o", "keep: 10s\n");
    assert_found(&world, 1, 1);
    remove_all_events(&world);
    drop_removed_events(&world);
    assert_int_equal(forget(&world, "o", "GDPR").error, QO_NOT_FOUND);
    assert_found(&world, 1, 0);
    world_close(&world);

    /* At cluster level 4, such a migration does not count as entering the state again. So the order
     * keeps its `entered_seq`, which is its position in the state's list of orders. */
    const struct command raise = {.kind = COMMAND_LEVEL, .level = LEVEL_4};
    world_open(&world, 0);
    assert_true(world_outcome(&world, &raise)->changed);
    assert_true(world_define(&world, "machine: job\nversion: 1\n" JOB_BODY)->changed);
    assert_applied(world_create(&world, "o", "job", "who=1", NULL));
    end_by_migration(&world, "o", "");
    assert_int_equal(world_numbers(&world, "o").entered_seq, 1);
    world_close(&world);
}

/* To forget an order is to erase its personal data (apply/forget.c). An order "o" was removed while
 * it was waiting to be forgotten, so the leader may still propose COMMAND_FORGET for it. This
 * function creates and ends a new order "o", and executes that command before and after the order
 * ends. The new order must not be forgotten. */
static void
check_new_order_is_not_forgotten(struct world *world)
{
    assert_false(exists(world, "o"));
    assert_applied(world_create(world, "o", "job", "who=1", NULL));
    (void)forget(world, "o", NULL);
    assert_applied(world_send(world, "o", "lose", "", NULL));
    assert_int_equal(forget(world, "o", NULL).forget, FORGET_DONE);
    assert_int_equal(world_numbers(world, "o").version, 2);
    remove_all_events(world);
}

static void
does_not_forget_a_new_order_with_the_id_of_a_removed_one(void **state)
{
    struct world world;
    (void)state;
    open_world(&world);
    assert_applied(world_create(&world, "o", "job", "who=1", NULL));
    assert_int_equal(forget(&world, "o", "GDPR").forget, FORGET_WAITS);
    assert_applied(world_send(&world, "o", "lose", "", NULL));
    remove_all_events(&world);
    check_new_order_is_not_forgotten(&world);

    /* The order has too many events to be forgotten in one entry. The entry that begins to forget
     * it also removes it. */
    assert_applied(world_create(&world, "o", "job", "who=1", NULL));
    assert_applied(world_send(&world, "o", "start", "", NULL));
    add_page_of_notes(&world);
    assert_applied(world_send(&world, "o", "finish", "", NULL));
    const struct forget order = {.id = bytes_text("o"), .reason = bytes_text("GDPR")};
    const struct keep keep = {
        .action = KEEP_REMOVE, .machine = bytes_text("job"), .has_seq = true, .seq = UINT32_MAX};
    const struct command commands[] = {{.kind = COMMAND_FORGET, .forget = &order},
                                       {.kind = COMMAND_KEEP, .keep = &keep}};
    assert_int_equal(world_submit(&world, commands, 2).commands->outcomes->forget,
                     FORGET_CONTINUES);
    check_new_order_is_not_forgotten(&world);
    world_close(&world);
}

/* Ends the order "o". After its retention period, amends it with a reason that must be erased. */
static void
end_and_amend(struct world *world)
{
    struct operation amend = {
        .kind = OPERATION_AMEND, .id = bytes_text("o"), .reason = bytes_text("Ada has called")};
    assert_applied(world_send(world, "o", "lose", "", NULL));
    world->time += 11 * SECOND;
    assert_applied(submit_group(world, &amend, 1, NULL).outcomes);
}

static void
forgets_a_waiting_order_before_it_is_removed(void **state)
{
    struct world world;
    struct event_record event;
    struct buf buf = {0};
    (void)state;
    open_world(&world);
    assert_applied(world_create(&world, "o", "job", "who=1", NULL));
    assert_int_equal(forget(&world, "o", "GDPR").forget, FORGET_WAITS);
    end_and_amend(&world);
    assert_true(remove_old(&world, "job"));
    assert_int_equal(forget(&world, "o", NULL).error, QO_OK);
    assert_true(remove_old(&world, "job"));
    assert_false(exists(&world, "o"));
    world_event(&world, 3, &buf, &event);
    assert_int_equal(event.event, RECORD_AMEND);
    assert_null(event.reason.data);

    /* The entry that begins to forget an order with many events also tries to remove it. */
    assert_applied(world_create(&world, "o", "job", "who=1", NULL));
    assert_applied(world_send(&world, "o", "start", "", NULL));
    add_page_of_notes(&world);
    end_and_amend(&world);
    const struct forget order = {.id = bytes_text("o"), .reason = bytes_text("GDPR")};
    const struct keep keep = {.action = KEEP_REMOVE,
                              .machine = bytes_text("job"),
                              .has_seq = true,
                              .seq = world_numbers(&world, "o").seq};
    const struct command commands[] = {{.kind = COMMAND_FORGET, .forget = &order},
                                       {.kind = COMMAND_KEEP, .keep = &keep}};
    assert_int_equal(world_submit(&world, commands, 2).commands->outcomes->forget,
                     FORGET_CONTINUES);
    assert_true(exists(&world, "o"));
    while (forget(&world, "o", NULL).forget == FORGET_CONTINUES) {
    }
    world_event(&world, keep.seq, &buf, &event);
    assert_null(event.reason.data);
    buf_free(&buf);
    world_close(&world);
}

/* -- Filling a new index ------------------------------------------------------------------- */

/* store_fill_indexes() reads the orders, writes their index rows, and reads the orders again to
 * correct these rows. The two functions below change `world` once, at the end of the first or the
 * second reading. */
static struct {
    struct world *world;
    void (*after_reading)(struct world *world), (*after_rereading)(struct world *world);
} filling;

static void
interrupt_once(void (**interruption)(struct world *world))
{
    void (*change)(struct world * world) = *interruption;
    *interruption = NULL;
    if (change != NULL) {
        change(filling.world);
    }
}

void __real_store_events_end(struct store_events *events);
void __wrap_store_events_end(struct store_events *events);
bool __real_store_view_get_order(struct store_view *view, struct bytes id, struct buf *out);
bool __wrap_store_view_get_order(struct store_view *view, struct bytes id, struct buf *out);

void
__wrap_store_events_end(struct store_events *events)
{
    __real_store_events_end(events);
    interrupt_once(&filling.after_reading);
}

bool
__wrap_store_view_get_order(struct store_view *view, struct bytes id, struct buf *out)
{
    bool found = __real_store_view_get_order(view, id, out);
    interrupt_once(&filling.after_rereading);
    return found;
}

/* Adds an index of `size` and fills it. Returns the number of its rows with the value 1, including
 * stale ones. `found_out` gets the number of orders that these rows lead to. */
static uint32_t
fill_sizes(struct world *world, void (*interruption)(struct world *world), uint32_t *found_out)
{
    enum { LOOKS = 10 };
    const uint8_t size = 1;
    assert_true(world_define(world, "machine: job\n"
                                    "version: 2\n"
                                    "keep: 10s\n"
                                    "initial: OPEN\n"
                                    "attributes: {size: {type: integer, indexed: true}}\n"
                                    "states: {OPEN: {}, LOST: {final: true}}\n"
                                    "events: {lose: {from: OPEN, to: LOST}}\n")
                    ->changed);
    filling.world = world;
    filling.after_reading = interruption;
    store_fill_indexes(world->store, 100);
    assert_true(filling.after_reading == NULL && filling.after_rereading == NULL);

    struct store_view *view = store_view_begin(world->store);
    const struct machine_indexes *indexes =
        registry_indexes(store_registry(world->store), REGISTRY_PUBLISHED, 0);
    const struct store_indexed place = {.attribute = indexes->items[1].number,
                                        .value = bytes_make(&size, 1)};
    struct store_matches *matches = store_matches_begin(view, &place, false);
    struct bytes id, record;
    uint32_t looks = LOOKS; /* Each row that is read lowers it by one. */
    for (*found_out = 0; store_matches_next(matches, &looks, &id, &record); ++*found_out) {
    }
    assert_true(store_index_complete(view, 0, place.attribute));
    store_matches_end(matches);
    store_view_end(view);
    return LOOKS - looks;
}

static void
remove_and_reuse(struct world *world)
{
    remove_all_events(world);
    assert_applied(world_create(world, "reused", "job", "size=2", NULL));
}

static void
leaves_no_index_row_of_an_order_that_is_removed_during_filling(void **state)
{
    struct world world;
    uint32_t found;
    (void)state;
    open_world(&world);
    assert_applied(world_create(&world, "gone", "job", "size=1", NULL));
    assert_applied(world_send(&world, "gone", "lose", "", NULL));
    assert_applied(world_create(&world, "reused", "job", "size=1", NULL));
    assert_applied(world_send(&world, "reused", "lose", "", NULL));
    assert_applied(world_create(&world, "live", "job", "size=1", NULL));
    assert_int_equal(fill_sizes(&world, remove_and_reuse, &found), 1);
    assert_int_equal(found, 1);
    assert_false(exists(&world, "gone"));
    world_close(&world);
}

/* The removal makes the store write its delayed index rows (store/lists/late.h). */
static void
change_size(struct world *world)
{
    assert_applied(world_send(world, "o", "note", "size=2", NULL));
    remove_all_events(world);
}

static void
restore_size(struct world *world)
{
    assert_applied(world_send(world, "o", "note", "size=1", NULL));
    remove_all_events(world);
}

static void
change_size_and_restore_it_later(struct world *world)
{
    change_size(world);
    filling.after_rereading = restore_size;
}

static void
corrects_the_index_row_of_a_value_that_changes_during_filling(void **state)
{
    (void)state;
    for (uint32_t returns = 0; returns <= 1; returns++) {
        struct world world;
        uint32_t found;
        open_world(&world);
        assert_applied(world_create(&world, "o", "job", "size=1", NULL));
        assert_applied(world_send(&world, "o", "start", "", NULL));
        uint32_t rows =
            fill_sizes(&world, returns ? change_size_and_restore_it_later : change_size, &found);
        assert_int_equal(rows, returns);
        assert_int_equal(found, returns);
        world_close(&world);
    }
}

/* -- Holds --------------------------------------------------------------------------------- */

/* Sets the hold `name`, which prevents the removal of the events after `seq`. */
static struct outcome
hold(struct world *world, const char *name, const char *machine, int64_t seq)
{
    const struct keep keep = {.action = KEEP_HOLD,
                              .name = bytes_text(name),
                              .machine = text_or_none(machine),
                              .has_seq = seq >= 0,
                              .seq = seq >= 0 ? (uint64_t)seq : 0};
    const struct command command = {.kind = COMMAND_KEEP, .keep = &keep};
    return *world_outcome(world, &command);
}

static struct outcome
release(struct world *world, const char *name)
{
    const struct keep keep = {.action = KEEP_RELEASE, .name = bytes_text(name)};
    const struct command command = {.kind = COMMAND_KEEP, .keep = &keep};
    return *world_outcome(world, &command);
}

static void
holds_delay_removal(void **state)
{
    struct world world;
    (void)state;
    open_world(&world);
    for (int i = 0; i < 4; i++) {
        const char id[] = {(char)('a' + i), '\0'};
        assert_applied(world_create(&world, id, "job", "who=1", NULL));
        assert_applied(world_send(&world, id, "lose", "", NULL));
    }
    assert_int_equal(hold(&world, "archive", NULL, 4).seq, 4);
    world.time += 11 * SECOND;
    (void)remove_old(&world, "job");
    assert_int_equal(first_of_job(&world), 5);
    assert_false(exists(&world, "b"));
    assert_true(exists(&world, "c"));

    struct outcome lost = hold(&world, "archive", "job", 3);
    assert_string_equal(error_code(lost.error), "position_lost");
    assert_int_equal(lost.seq, 5);
    assert_int_equal(lost.receipt.seq, 8);

    /* This hold covers all remaining events, so nothing more can be removed. */
    assert_int_equal(hold(&world, "court", "job", -1).seq, 4);
    assert_int_equal(hold(&world, "archive", NULL, 8).seq, 8);
    world_reopen(&world);
    (void)remove_old(&world, "job");
    assert_int_equal(first_of_job(&world), 5);
    assert_int_equal(release(&world, "court").error, QO_OK);
    (void)remove_old(&world, "job");
    assert_int_equal(first_of_job(&world), 9);
    assert_found(&world, 1, 0);
    assert_string_equal(release(&world, "court").what, "hold");
    assert_string_equal(hold(&world, "x", "nothing", 9).what, "machine");
    world_close(&world);
}

static void
limits_the_number_of_holds(void **state)
{
    struct world world;
    char name[8];
    (void)state;
    open_world(&world);
    for (unsigned i = 0; i < QO_HOLDS_MAX; i++) {
        (void)snprintf(name, sizeof name, "h%u", i);
        assert_int_equal(hold(&world, name, NULL, -1).error, QO_OK);
    }
    struct outcome refused = hold(&world, "one-more", NULL, -1);
    assert_int_equal(refused.error, QO_BAD_REQUEST);
    assert_int_equal(refused.limit, QO_HOLDS_MAX);
    /* An existing hold can still be moved to another seq. */
    assert_int_equal(hold(&world, "h3", NULL, 7).error, QO_OK);
    world_close(&world);
}

/* -- Periods ------------------------------------------------------------------------------- */

static void
changes_periods_after_a_day(void **state)
{
    static const struct {
        const char *keep;
        int64_t at;
    } versions[] = {{"", 0},
                    {"keep: 30d\n", 1 * DAY},
                    {"keep: 30d\ndescription: x\n", 1 * DAY + 3600 * SECOND},
                    {"keep: 40d\n", 10 * DAY},
                    {"keep: 5s\n", 20 * DAY},
                    {"keep: 7d\n", 30 * DAY},
                    {"keep: 1d\n", 40 * DAY},
                    {"", 40 * DAY + 3600 * SECOND}};
    static const struct {
        int64_t at, period;
    } wanted[] = {
        /* A machine's first retention period takes effect after a day. A later version of the
         * definition with the same period does not restart this delay. */
        {1 * DAY, 0},
        {2 * DAY - 1, 0},
        {2 * DAY, 30 * DAY},
        /* A longer period takes effect at once. */
        {10 * DAY, 40 * DAY},
        /* A shorter period takes effect after a day, or after its own length if that is less. */
        {20 * DAY + 5 * SECOND - 1, 40 * DAY},
        {20 * DAY + 5 * SECOND, 5 * SECOND},
        {30 * DAY, 7 * DAY},
        /* The period of one day never takes effect, because the next version replaces it. */
        {40 * DAY + 1800 * SECOND, 7 * DAY},
        {42 * DAY, 0},
    };
    struct world world;
    (void)state;
    open_world(&world);
    int64_t start = world.time;
    for (unsigned i = 0; i < sizeof versions / sizeof versions[0]; i++) {
        char source[2048];
        (void)snprintf(source, sizeof source, "machine: m\nversion: %u\n%s" JOB_BODY, i + 1,
                       versions[i].keep);
        world.time = start + versions[i].at;
        assert_true(world_define(&world, source)->changed);
    }
    for (size_t i = 0; i < sizeof wanted / sizeof wanted[0]; i++) {
        assert_int_equal(
            keep_period(store_registry(world.store), REGISTRY_PUBLISHED, 1, start + wanted[i].at),
            wanted[i].period);
    }
    world_close(&world);
}

/* -- Two members --------------------------------------------------------------------------- */

enum { ROUNDS = 3000, ORDERS = 60 };

/* Sends a random command to an order, which may not exist. */
static void
do_one(struct world *world, uint64_t seed)
{
    static const char *const events[] = {"start", "note", "note", "finish", "lose"};
    char id[16], request_id[16];
    (void)snprintf(id, sizeof id, "o%u", (unsigned)seed_below(&seed, ORDERS));
    (void)snprintf(request_id, sizeof request_id, "r%u", (unsigned)seed_below(&seed, 3 * ORDERS));
    if (seed_below(&seed, 3) == 0) {
        (void)world_create(world, id, "job", "who=2", request_id);
    } else {
        (void)world_send(world, id, events[seed_below(&seed, 5)], "", request_id);
    }
}

/* At random, reopens the store, creates a checkpoint, or deletes outdated rows or removed events.
 * Called for only one of the two members. */
static void
disturb(struct world *world, uint64_t *seed)
{
    struct applied_point point;
    switch (seed_below(seed, 200)) {
    case 0:
        world_reopen(world);
        break;
    case 1:
    case 2:
        (void)store_sweep(world->store, 1000);
        break;
    case 3:
        store_checkpoint(world->store, &point);
        break;
    case 4:
        while (!store_clean_events(world->store, true)) {
        }
        break;
    default:
        break;
    }
}

static void
members_stay_equal(void **state)
{
    struct world one, other;
    uint64_t seed = seed_init();
    uint32_t removals = 0;
    (void)state;
    open_world(&one);
    open_world(&other);
    for (int i = 0; i < SEED_ROUNDS(ROUNDS); i++) {
        uint64_t choice = seed_next(&seed);
        one.time += (int64_t)seed_below(&seed, SECOND / 5);
        other.time = one.time;
        if (i % 50 == 49) {
            bool removed = remove_old(&one, "job");
            assert_int_equal(remove_old(&other, "job"), removed);
            removals += removed;
        } else {
            do_one(&one, choice);
            do_one(&other, choice);
        }
        disturb(&other, &seed);
        struct digest a = apply_digest(one.apply), b = apply_digest(other.apply);
        assert_memory_equal(&a, &b, sizeof a);
    }
    assert_true(removals > 0);
    struct store_view *view = store_view_begin(one.store);
    int64_t counts[8] = {0}, total = 0;
    store_view_count(view, 0, counts);
    store_view_end(view);
    for (size_t i = 0; i < sizeof counts / sizeof counts[0]; i++) {
        total += counts[i];
    }
    assert_found(&one, 2, (uint32_t)total);
    assert_found(&other, 2, (uint32_t)total);
    world_close(&one);
    world_close(&other);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(removes_ended_orders_with_their_last_event),
        cmocka_unit_test(keeps_orders_that_the_same_entry_amends),
        cmocka_unit_test(removes_nothing_if_the_definition_has_changed),
        cmocka_unit_test(removes_many_orders_in_steps),
        cmocka_unit_test(forgets_the_request_ids_of_long_orders),
        cmocka_unit_test(remembers_a_request_id_that_is_used_again),
        cmocka_unit_test(refuses_a_reused_request_id_of_a_partly_removed_batch),
        cmocka_unit_test(removes_an_order_that_a_migration_has_ended),
        cmocka_unit_test(does_not_forget_a_new_order_with_the_id_of_a_removed_one),
        cmocka_unit_test(forgets_a_waiting_order_before_it_is_removed),
        cmocka_unit_test(leaves_no_index_row_of_an_order_that_is_removed_during_filling),
        cmocka_unit_test(corrects_the_index_row_of_a_value_that_changes_during_filling),
        cmocka_unit_test(holds_delay_removal),
        cmocka_unit_test(limits_the_number_of_holds),
        cmocka_unit_test(changes_periods_after_a_day),
        cmocka_unit_test(members_stay_equal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
