/*
 * Goal: once the store reports that its files are clean, neither a file nor a later backup contains
 *     erased or removed personal data, whatever has happened before. Cleanings lose no write, and
 *     do not stop the node.
 * Method: every personal value is a random marker (markers.h). The test runs random actions on a
 *     real store with tiny memtables: changes, erasures, retention, restarts, kills and cleanings
 *     with faults (faults.h). It follows which markers must be gone, and searches all files for
 *     them. The mutants in tests.cmake show that the test finds deliberate mistakes.
 *
 * To cover another place for personal data, add an action that writes a marker there.
 */
#include "support/test.h"

#include "apply/refusals.h"
#include "common/log.h"
#include "faults.h"
#include "markers.h"
#include "store/clean.h"
#include "store/forget.h"
#include "store/room.h"
#include "unit/apply/keep_support.h"
#include "unit/consumers/worker.h"

enum {
    STEPS = SEED_ROUNDS(2500),
    ORDERS_MAX = 4096,
    MEMTABLE_BYTES = 64 * 1024, /* RocksDB's minimum. The first level of `index` holds four. */
    PARCELS = 6500,             /* Enough for two levels of `index`. */
    RECENT = 40,                /* Actions choose among this many of the newest orders. */
    FULL_DISKS = 3,             /* RocksDB pauses for a second after each failed compaction. */
};

#define STATES                                                                                     \
    "initial: OPEN\n"                                                                              \
    "states: {OPEN: {}, DONE: {final: true}}\n"                                                    \
    "events:\n"                                                                                    \
    "  change: {from: OPEN, accepts: [value]}\n"                                                   \
    "  end: {from: OPEN, to: DONE}\n"

static const char *const sources[] = {
    "machine: visit\nversion: 1\nkeep: 10s\n" STATES
    "attributes: {value: {type: string, personal: true, indexed: true}}\n",
    "machine: account\nversion: 1\nkeep: 10s\n" STATES
    "attributes: {value: {type: string, personal: true, unique: true}}\n",
    "machine: parcel\nversion: 1\n" STATES "attributes: {value: {type: string, indexed: true}}\n",
    "machine: booking\nversion: 1\nkeep: 10s\ninitial: OPEN\n"
    "attributes: {value: {type: string}}\nresources: {seat: value}\n"
    "states: {OPEN: {holds: [seat]}, DONE: {final: true}}\nevents: {end: {from: OPEN, to: DONE}}\n",
};

struct order {
    char id[16];
    struct marker *value; /* NULL if the order has none. */
    uint64_t version;     /* At least this version was acknowledged. */
    bool indexed, ended, removed;
};

static struct {
    uint64_t seed;
    struct world world;
    struct markers markers;
    struct order orders[ORDERS_MAX];
    uint32_t orders_count;
    struct buf log;   /* All entries, each as bytes32, from index 1 on. */
    bool has_image;   /* image_save() was called. */
    bool drops_event; /* The next read of a removed event is followed by a compaction. */
    uint32_t cleanings, failed_cleanings, interrupted_flushes, dropped_events;
} test;

static bool
one_in(uint64_t count)
{
    return seed_below(&test.seed, count) == 0;
}

/* -- The log, and restarts ----------------------------------------------------------------- */

__typeof__(apply_execute) real_apply_execute __asm__("__real_apply_execute");
__typeof__(apply_execute) wrap_apply_execute __asm__("__wrap_apply_execute");
__typeof__(store_get_event) real_store_get_event __asm__("__real_store_get_event");
__typeof__(store_get_event) wrap_store_get_event __asm__("__wrap_store_get_event");

void
wrap_apply_execute(struct apply *apply, uint64_t index, uint64_t term, struct bytes entry,
                   struct arena *arena, struct apply_results *results)
{
    buf_put_bytes32(&test.log, entry);
    real_apply_execute(apply, index, term, entry, arena, results);
}

bool
wrap_store_get_event(struct store *store, uint64_t seq, struct buf *out)
{
    bool found = real_store_get_event(store, seq, out);
    if (found && test.drops_event && seq < store_first_kept(store, 0)) {
        test.drops_event = false;
        test.dropped_events++;
        store_flush(store);
        while (!store_clean_events(store, true)) {
        }
    }
    return found;
}

/* Opens the store, and executes the entries that it has lost, as a node does. */
static void
start_store(void)
{
    struct world *world = &test.world;
    const struct store_options options = {.directory = world->directory,
                                          .cluster_id = "apply-test",
                                          .shards = 4,
                                          .memtable_bytes = MEMTABLE_BYTES,
                                          .checks_room = true};
    const struct apply_options apply_options = {.cache_bytes = world->cache_bytes};
    world->store = store_open(&options);
    world->apply = apply_open(world->store, &apply_options);
    store_check_room(world->store, UINT64_MAX, 0);
    struct cursor log = cursor_of(buf_bytes(&test.log));
    for (uint64_t index = 1; index <= world->index; index++) {
        struct bytes entry = cursor_bytes32(&log);
        struct apply_results results;
        if (index > store_applied(world->store)->index) {
            real_apply_execute(world->apply, index, world->term, entry, &world->arena, &results);
            apply_commit(world->apply);
        }
    }
    store_find_unclean(world->store);
}

/* Reports whether the index leads from the order's value to the order. */
static bool
is_in_index(const struct order *order)
{
    struct store_view *view = store_view_begin(test.world.store);
    uint8_t value[1 + MARKER_SIZE] = {0xa0 | MARKER_SIZE};
    memcpy(value + 1, order->value->text, MARKER_SIZE);
    const struct store_indexed row = {.value = bytes_make(value, sizeof value)};
    struct store_matches *matches = store_matches_begin(view, &row, false);
    struct bytes id, record;
    uint32_t looks = 1;
    bool found =
        store_matches_next(matches, &looks, &id, &record) && bytes_equal(id, bytes_text(order->id));
    store_matches_end(matches);
    store_view_end(view);
    return found;
}

static void
check_recent_orders(void)
{
    for (uint32_t i = 1; i <= RECENT && i <= test.orders_count; i++) {
        const struct order *order = &test.orders[test.orders_count - i];
        if (exists(&test.world, order->id) == order->removed ||
            (!order->removed && world_numbers(&test.world, order->id).version < order->version)) {
            fail_msg("a write of order %s is lost", order->id);
        }
        if (order->indexed && order->value != NULL && !is_in_index(order)) {
            fail_msg("order %s is missing in its index", order->id);
        }
    }
}

/* Continues with the saved files if there are any. */
static void
restart(void)
{
    struct digest before = store_applied(test.world.store)->digest;
    world_stop(&test.world);
    if (test.has_image) {
        image_restore(test.world.directory);
        test.has_image = false;
    }
    start_store();
    check_recent_orders();
    assert_memory_equal(&store_applied(test.world.store)->digest, &before, sizeof before);
}

static void
save_image(void)
{
    image_save(test.world.store);
    test.has_image = true;
}

static void
kill_node(void)
{
    save_image();
    restart();
}

/* -- Changes ------------------------------------------------------------------------------- */

static struct marker *
new_marker(const struct order *order, const char *field)
{
    return marker_add(&test.markers, &test.seed, (uint32_t)(order - test.orders), field);
}

/* Returns a recent order that exists and has or has not ended, or NULL. */
static struct order *
choose_order(bool ended)
{
    for (uint32_t tries = 0; tries < RECENT; tries++) {
        uint64_t back = seed_below(&test.seed, RECENT);
        struct order *order =
            back < test.orders_count ? &test.orders[test.orders_count - 1 - back] : NULL;
        if (order != NULL && order->ended == ended && !order->removed) {
            return order;
        }
    }
    return NULL;
}

/* Executes the operation with markers as its actor and reason, and as its value if `sets_value`. */
static void
write_order(struct order *order, struct operation operation, bool sets_value)
{
    struct marker *actor = new_marker(order, "actor"), *reason = new_marker(order, "reason");
    struct marker *value = sets_value ? new_marker(order, "value") : NULL;
    struct arena arena = {0};
    char words[32];
    (void)snprintf(words, sizeof words, "value=%s", value != NULL ? value->text : "");
    operation.id = bytes_text(order->id);
    operation.actor = bytes_text(actor->text);
    operation.reason = bytes_text(reason->text);
    operation.attributes = list_of(&arena, value != NULL ? words : "");
    const struct outcome *outcome = submit_group(&test.world, &operation, 1, NULL).outcomes;
    arena_free(&arena);
    assert_applied(outcome);
    order->version = outcome->receipt.version;
    actor->last_seq = reason->last_seq = outcome->receipt.seq;
    if (value != NULL && order->value != NULL) {
        order->value->last_seq = outcome->receipt.seq;
    }
    order->value = value != NULL ? value : order->value;
}

static struct order *
create_order(const char *machine)
{
    assert_true(test.orders_count < ORDERS_MAX);
    struct order *order = &test.orders[test.orders_count];
    (void)snprintf(order->id, sizeof order->id, "o-%u", test.orders_count++);
    order->indexed = strcmp(machine, "visit") == 0;
    write_order(order, create_of("", machine, BYTES_NONE), true);
    return order;
}

static void
create_visit(void)
{
    (void)create_order("visit");
}

static void
change_visit(void)
{
    struct order *order = choose_order(false);
    if (order != NULL) {
        write_order(order, transition_of("", "change", BYTES_NONE), true);
    }
}

static void
end_visit(void)
{
    struct order *order = choose_order(false);
    if (order != NULL) {
        write_order(order, transition_of("", "end", BYTES_NONE), false);
        order->ended = true;
    }
}

/* Unique values exist only briefly, so that the last level usually has none. */
static void
use_account(void)
{
    struct order *order = create_order("account");
    write_order(order, transition_of("", "change", BYTES_NONE), true);
    write_order(order, transition_of("", "end", BYTES_NONE), false);
    order->ended = true;
}

/* The store keeps a record of the refusal, with its actor. */
static void
send_refused_event(void)
{
    struct order *order = choose_order(true);
    if (order != NULL) {
        struct operation operation = transition_of(order->id, "change", BYTES_NONE);
        operation.actor = bytes_text(new_marker(order, "actor of a refusal")->text);
        assert_true(submit_group(&test.world, &operation, 1, NULL).failed);
    }
}

/* The event can outlive its order, which is removed by the time of its end. */
static void
amend_ended_order(void)
{
    struct order *order = choose_order(true);
    if (order != NULL) {
        write_order(order, (struct operation){.kind = OPERATION_AMEND}, true);
    }
}

/* Retention stops a consumer whose failed events it removes. */
static void
reset_consumer(void)
{
    const struct consumer_command reset = {.action = CONSUMER_RESET,
                                           .name = bytes_text("mail"),
                                           .from_seq = store_applied(test.world.store)->seq};
    assert_false(world_consume(&test.world, &reset, NULL, 0).failed);
    assert_false(world_act(&test.world, CONSUMER_START, "mail").failed);
}

static bool
is_forget_event(uint64_t seq)
{
    struct buf encoded = {0};
    struct event_record event;
    world_event(&test.world, seq, &encoded, &event);
    buf_free(&encoded);
    return event.event == RECORD_FORGET;
}

/* A worker takes events, and reports that the first one has failed. */
static void
fail_delivery(void)
{
    struct taken taken = world_take(&test.world, "mail", TAKEN_MAX);
    if (taken.stopped[0] != '\0' && one_in(20)) {
        reset_consumer();
    }
    if (taken.count == 0) {
        return;
    }
    const struct order *order = &test.orders[strtoul(taken.events[0].id + 2, NULL, 10)];
    /* The event `@forget` has no personal data that a worker could quote. */
    bool quotes = !is_forget_event(taken.events[0].seq);
    const struct consumer_failure failure = {
        .seq = taken.events[0].seq,
        .error = bytes_text(quotes ? new_marker(order, "error of a consumer")->text : "no route"),
        .final = one_in(2)};
    struct buf failed = {0};
    consumer_failure_put(&failed, &failure);
    const struct consumer_command done = {.action = CONSUMER_DONE,
                                          .name = bytes_text("mail"),
                                          .lease = bytes_text(taken.lease),
                                          .failed = buf_bytes(&failed)};
    assert_false(world_consume(&test.world, &done, NULL, 0).failed);
    buf_free(&failed);
}

/* -- Erasure and retention ----------------------------------------------------------------- */

static void
erase_markers_of(struct order *order)
{
    order->value = NULL;
    for (uint32_t i = 0; i < test.markers.count; i++) {
        struct marker *marker = &test.markers.list[i];
        if (marker->state == MARKER_KEPT && &test.orders[marker->order] == order) {
            marker->state = MARKER_ERASED;
        }
    }
}

static void
forget_order(void)
{
    struct order *order = choose_order(!one_in(5));
    test.drops_event = one_in(2);
    if (order != NULL && forget(&test.world, order->id, "request").forget == FORGET_DONE) {
        erase_markers_of(order);
    }
    test.drops_event = false;
}

/* Continues the erasures that wait, as the leader does. */
static void
forget_waiting_orders(void)
{
    struct store_view *view = store_view_begin(test.world.store);
    struct store_forgets *waiting = store_forgets_begin(view, STORE_WAITING, BYTES_NONE);
    struct bytes id;
    char text[16];
    while (store_forgets_next(waiting, &id)) {
        (void)snprintf(text, sizeof text, "%.*s", BYTES_FORMAT(id));
        struct order *order = &test.orders[strtoul(text + 2, NULL, 10)];
        if (order->ended && forget(&test.world, order->id, NULL).forget == FORGET_DONE) {
            erase_markers_of(order);
        }
    }
    store_forgets_end(waiting);
    store_view_end(view);
}

static void
remove_expired_data(void)
{
    forget_waiting_orders();
    (void)remove_old(&test.world, "visit");
    (void)remove_old(&test.world, "account");
    for (struct order *order = test.orders; order < test.orders + test.orders_count; order++) {
        if (order->ended && !order->removed && !exists(&test.world, order->id)) {
            order->removed = true;
            erase_markers_of(order);
        }
    }
    for (uint32_t i = 0; i < test.markers.count; i++) {
        struct marker *marker = &test.markers.list[i];
        uint16_t machine = test.orders[marker->order].indexed ? 0 : 1;
        if (marker->state == MARKER_KEPT && marker->last_seq != 0 &&
            marker->last_seq < store_first_kept(test.world.store, machine)) {
            marker->state = MARKER_ERASED;
        }
    }
}

/* -- Cleanings and backups ----------------------------------------------------------------- */

/* The copy for a backup is in the store's directory, so the search includes it. */
static void
search_files_and_backup(void)
{
    char backup[QO_PATH_MAX + 1];
    struct applied_point applied;
    if (store_unclean_since(test.world.store) == 0) {
        markers_advance(&test.markers, MARKER_ERASED, MARKER_GONE);
        markers_advance(&test.markers, MARKER_COVERED, MARKER_GONE);
    }
    store_checkpoint_for(test.world.store, STORE_FOR_BACKUP, &applied, backup);
    markers_search(&test.markers, test.world.directory);
    assert_true(files_remove_all(backup));
}

static bool
is_of_removed(struct store_view *view, struct bytes encoded)
{
    struct arena arena = {0};
    struct refusal refusal;
    bool removed = refusal_decode(encoded, store_registry(test.world.store), &arena, &refusal) &&
                   refusal_is_of_removed(view, &refusal);
    arena_free(&arena);
    return removed;
}

static bool
rewrite_files(void)
{
    return store_clean(test.world.store, is_of_removed, &(struct store_clean_room){0});
}

/* Does the steps of store/clean.h that follow store_clean(). */
static void
finish_cleaning(void)
{
    struct store *store = test.world.store;
    struct applied_point applied;
    create_visit(); /* A snapshot of the log needs a new entry. */
    store_checkpoint(store, &applied);
    while (!store_cleaned(store)) {
    }
    test.cleanings++;
    markers_advance(&test.markers, MARKER_COVERED, MARKER_GONE);
    search_files_and_backup();
}

/* Orders may be created, changed or forgotten during the cleaning. */
static void
clean_files(void)
{
    void (*const changes[])(void) = {NULL, NULL, create_visit, change_visit};
    markers_advance(&test.markers, MARKER_ERASED, MARKER_COVERED);
    faults.before_flush = changes[seed_below(&test.seed, sizeof changes / sizeof changes[0])];
    while (!rewrite_files()) {
    }
    faults.before_flush = NULL;
    if (one_in(3)) {
        forget_order();
    }
    finish_cleaning();
}

/* On a quiet node, no other row of `index` takes the deletion markers down to the last level. */
static void
forget_account_alone(void)
{
    clean_files();
    use_account();
    struct order *account = &test.orders[test.orders_count - 1];
    assert_int_equal(forget(&test.world, account->id, "request").forget, FORGET_DONE);
    erase_markers_of(account);
    markers_advance(&test.markers, MARKER_ERASED, MARKER_COVERED);
    while (!rewrite_files()) {
    }
    finish_cleaning();
}

/* The name of a resource is removed with the last order that has held it. */
static void
remove_booking(void)
{
    struct order *booking = create_order("booking");
    write_order(booking, transition_of("", "end", BYTES_NONE), false);
    test.world.time += 11 * SECOND;
    (void)remove_old(&test.world, "booking");
    assert_false(exists(&test.world, booking->id));
    booking->ended = booking->removed = true;
    erase_markers_of(booking);
    clean_files();
}

static void
write_before_flush(void)
{
    if (!test.has_image) {
        create_visit();
        test.interrupted_flushes++;
    }
}

static void
kill_after_flush(void)
{
    if (!test.has_image) {
        save_image();
    }
}

/* Before the cleaning, only the family `meta` has new rows. */
static void
kill_during_cleaning(void)
{
    const struct command nothing = {.kind = COMMAND_LEVEL, .level = LEVEL_NEWEST};
    store_flush(test.world.store);
    (void)world_outcome(&test.world, &nothing);
    faults.before_flush = write_before_flush;
    faults.after_flush = kill_after_flush;
    (void)rewrite_files();
    faults.before_flush = faults.after_flush = NULL;
    restart();
}

static void
clean_on_full_disk(void)
{
    if (test.failed_cleanings == FULL_DISKS || store_unclean_since(test.world.store) == 0) {
        return;
    }
    markers_advance(&test.markers, MARKER_ERASED, MARKER_COVERED);
    faults.fills_disk = true;
    bool cleaned = rewrite_files();
    faults.fills_disk = false;
    if (!cleaned) {
        /* The store pauses its cleanings. A restart ends this pause. */
        assert_false(rewrite_files());
        test.failed_cleanings++;
        kill_node();
        assert_true(store_unclean_since(test.world.store) != 0);
        assert_true(rewrite_files());
    }
    finish_cleaning();
}

/* Reports whether RocksDB has logged that it delays or stops writes because of `orders`. */
static bool
orders_have_stalled(void)
{
    char path[CHECKPOINT_PATH_MAX], line[512];
    bool stalled = false;
    checkpoint_path(path, test.world.directory, STORE_DATABASE "/LOG");
    FILE *log = fopen(path, "re");
    assert_non_null(log);
    while (fgets(line, sizeof line, log) != NULL) {
        stalled =
            stalled || (strstr(line, "[orders] St") != NULL && strstr(line, "level-0") != NULL);
    }
    assert_int_equal(fclose(log), 0);
    return stalled;
}

/* Flushed files of orders pile up while the disk has no room to merge them. */
static void
run_short_of_room(void)
{
    restart();
    use_account();
    struct order *account = &test.orders[test.orders_count - 1];
    assert_int_equal(forget(&test.world, account->id, "request").forget, FORGET_DONE);
    erase_markers_of(account);
    markers_advance(&test.markers, MARKER_ERASED, MARKER_COVERED);
    store_check_room(test.world.store, 0, 0);
    for (uint32_t i = 0; i < ORDERS_FLUSHES_SLOWED; i++) {
        create_visit();
        store_flush(test.world.store);
    }
    struct store_clean_room room = {.kept_bytes = UINT64_MAX / 2};
    assert_false(store_clean(test.world.store, is_of_removed, &room));
    store_check_room(test.world.store, UINT64_MAX, 0);
    if (orders_have_stalled()) {
        fail_msg("writes wait when the disk has room again");
    }
    while (!rewrite_files()) {
    }
    finish_cleaning();
}

static void
take_checkpoint(void)
{
    struct applied_point applied;
    store_checkpoint(test.world.store, &applied);
}

/* -- The run ------------------------------------------------------------------------------- */

static const struct {
    void (*run)(void);
    uint32_t weight;
} actions[] = {
    {create_visit, 200},
    {change_visit, 230},
    {end_visit, 170},
    {use_account, 30},
    {send_refused_event, 30},
    {amend_ended_order, 30},
    {fail_delivery, 150},
    {forget_order, 70},
    {remove_expired_data, 50},
    {take_checkpoint, 5},
    {search_files_and_backup, 10},
    {restart, 5},
    {kill_node, 5},
    {clean_files, 6},
    {forget_account_alone, 3},
    {kill_during_cleaning, 3},
    {clean_on_full_disk, 2},
};

static void
run_random_action(void)
{
    uint64_t total = 0;
    size_t at = 0;
    for (size_t i = 0; i < sizeof actions / sizeof actions[0]; i++) {
        total += actions[i].weight;
    }
    for (uint64_t left = seed_below(&test.seed, total); left >= actions[at].weight; at++) {
        left -= actions[at].weight;
    }
    actions[at].run();
}

/* Fills the family `index` with rows that are not personal. */
static void
create_parcels(void)
{
    enum { PER_ENTRY = 500 };
    static struct operation operations[PER_ENTRY];
    static struct command commands[PER_ENTRY];
    static char ids[PER_ENTRY][MARKER_SIZE + 1];
    for (uint32_t created = 0; created < PARCELS; created += PER_ENTRY) {
        struct arena arena = {0};
        for (uint32_t i = 0; i < PER_ENTRY; i++) {
            char words[32] = "value=";
            random_letters(&test.seed, words + strlen(words));
            random_letters(&test.seed, ids[i]);
            operations[i] = create_of(ids[i], "parcel", list_of(&arena, words));
            commands[i] = command_of(&operations[i], 1, NULL);
        }
        assert_applied(world_submit(&test.world, commands, PER_ENTRY).commands->outcomes);
        arena_free(&arena);
    }
}

/* Version 1 has a plain index and collects the values. Version 2 adds the other indexes. */
#define CONTACT(version, value, values)                                                            \
    "machine: contact\nversion: " version "\nkeep: 10s\ninitial: OPEN\n"                           \
    "attributes:\n"                                                                                \
    "  value: {type: string, personal: true, indexed: " value "}\n"                                \
    "  values: {type: list, personal: true, indexed: " values "}\n"                                \
    "states: {OPEN: {}, DONE: {final: true}}\n"                                                    \
    "events:\n"                                                                                    \
    "  add: {from: OPEN, requires: [value], set: {values: values + value}}\n"                      \
    "  drop: {from: OPEN, set: {values: values - value}}\n"                                        \
    "  end: {from: OPEN, to: DONE}\n"

/* The suffix makes the loose form differ from the value. Both contain the marker. */
static void
add_contact_value(struct order *order)
{
    struct arena arena = {0};
    char words[32];
    const struct marker *marker = marker_add_cased(
        &test.markers, &test.seed, (uint32_t)(order - test.orders), "loose value or item", true);
    (void)snprintf(words, sizeof words, "value=%s-X", marker->text);
    struct operation add = transition_of(order->id, "add", list_of(&arena, words));
    assert_applied(submit_group(&test.world, &add, 1, NULL).outcomes);
    arena_free(&arena);
}

static struct order *
create_contact(void)
{
    struct order *order = &test.orders[test.orders_count];
    (void)snprintf(order->id, sizeof order->id, "o-%u", test.orders_count++);
    write_order(order, create_of("", "contact", BYTES_NONE), false);
    add_contact_value(order);
    add_contact_value(order);
    write_order(order, transition_of("", "drop", BYTES_NONE), false);
    add_contact_value(order);
    return order;
}

/* Erasure and retention delete the rows of loose and list indexes: those that were filled in, those
 * that are written, and those whose write is still delayed. */
static void
erase_contacts(void)
{
    assert_true(world_define(&test.world, CONTACT("1", "true", "false"))->changed);
    struct order *contacts[6] = {create_contact(), create_contact()};
    assert_true(world_define(&test.world, CONTACT("2", "loose", "true"))->changed);
    store_fill_indexes(test.world.store, UINT32_MAX);
    contacts[2] = create_contact();
    contacts[3] = create_contact();
    create_parcels(); /* Enough events for the delayed rows to be written. */
    contacts[4] = create_contact();
    contacts[5] = create_contact();
    for (size_t i = 0; i < 6; i++) {
        write_order(contacts[i], transition_of("", "end", BYTES_NONE), false);
        contacts[i]->ended = true;
    }
    for (size_t i = 0; i < 6; i += 2) {
        assert_int_equal(forget(&test.world, contacts[i]->id, "request").forget, FORGET_DONE);
        erase_markers_of(contacts[i]);
    }
    markers_advance(&test.markers, MARKER_ERASED, MARKER_COVERED);
    while (!rewrite_files()) {
    }
    finish_cleaning();
    test.world.time += 11 * SECOND;
    assert_true(remove_old(&test.world, "contact"));
    for (size_t i = 0; i < 6; i++) {
        assert_false(exists(&test.world, contacts[i]->id));
        contacts[i]->removed = true;
        erase_markers_of(contacts[i]);
    }
    kill_node();
    clean_files();
}

static void
create_store(void)
{
    const struct command raise = {.kind = COMMAND_LEVEL, .level = LEVEL_NEWEST};
    const struct consumer_definition mail = definition_of_consumer();
    world_open(&test.world, 0);
    restart();
    assert_true(world_outcome(&test.world, &raise)->changed);
    for (size_t i = 0; i < sizeof sources / sizeof sources[0]; i++) {
        assert_true(world_define(&test.world, sources[i])->changed);
    }
    create_parcels();
    assert_false(world_put_consumer(&test.world, "mail", &mail, "visit").failed);
    /* Afterwards a file of the last level spans the keys of unique values, without having any.
     * With 6,000 parcels, a file would end exactly before these keys. */
    const struct key no_limit = {.size = 0};
    assert_true(rocks_compact(test.world.store->rocks, FAMILY_INDEX, &no_limit, &no_limit));
}

/* Checks that the run has reached its rare moments, and that the search is not blind. */
static void
check_coverage(void)
{
    uint32_t gone = 0, values = 0, found = 0, errors = 0;
    for (uint32_t i = 0; i < test.markers.count; i++) {
        const struct marker *marker = &test.markers.list[i];
        bool is_value = test.orders[marker->order].value == marker;
        gone += marker->state == MARKER_GONE;
        errors += marker->state == MARKER_GONE && strstr(marker->field, "consumer") != NULL;
        values += is_value;
        found += is_value && marker->found;
    }
    print_message(
        "%u markers, %u gone, %u of them errors; %u cleanings, %u failed; %u interrupted flushes, "
        "%u events dropped after a read\n",
        test.markers.count, gone, errors, test.cleanings, test.failed_cleanings,
        test.interrupted_flushes, test.dropped_events);
    assert_true(gone > test.markers.count / 2 && errors > 0);
    assert_true(values > 0 && found >= values * 9 / 10);
    assert_true(test.failed_cleanings > 0 && atomic_load(&faults.failed_writes) > 0);
    assert_true(test.interrupted_flushes > 0 || real_atomic_flush() == NULL);
}

static void
erased_data_is_in_no_file(void **state)
{
    (void)state;
    test.seed = seed_init();
    create_store();
    forget_account_alone();
    remove_booking();
    for (uint32_t step = 0; step < STEPS; step++) {
        test.world.time += SECOND / 10;
        run_random_action();
    }
    run_short_of_room();
    use_account();
    test.world.time += 11 * SECOND;
    remove_expired_data();
    remove_expired_data(); /* Amended orders are forgotten first. */
    kill_during_cleaning();
    clean_on_full_disk();
    clean_files();
    check_coverage();
    erase_contacts();
    world_close(&test.world);
    buf_free(&test.log);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(erased_data_is_in_no_file)};
    log_set_level(LOG_ERROR);
    return cmocka_run_group_tests_name("store/markers", tests, NULL, NULL);
}
