/*
 * Goal: COMMAND_FORGET erases the personal data of an order that has ended. Afterwards, no row of
 *     the store contains a personal value of the order, or a hash of such a value. The order's
 *     other data stays, and a repeat of an earlier request still gets the original receipt.
 * Method: orders for the guests of a hotel, on a real store. The rows are searched for the values.
 *     Each event has a hash that links it to the previous event. The command computes these hashes
 *     again, and feed_verify_order() checks them.
 */
#include "support/test.h"

#include "common/level.h"
#include "feed/feed.h"
#include "store/forget.h"
#include "support.h"

static const char *const first_source =
    "machine: stay\n"
    "version: 1\n"
    "initial: BOOKED\n"
    "attributes:\n"
    "  name: {type: string, required: true, immutable: true, personal: true, indexed: true}\n"
    "  phone: {type: string, personal: true, unique: true}\n"
    "  email: {type: string}\n"
    "  nights: {type: integer}\n"
    "states:\n"
    "  BOOKED: {}\n"
    "  LEFT: {final: true}\n"
    "events:\n"
    "  change: {from: BOOKED, accepts: [phone, email, nights]}\n"
    "  leave: {from: BOOKED, to: LEFT}\n";

/* In version 2, `email` is personal, too. */
static const char *const second_source = "machine: stay\n"
                                         "version: 2\n"
                                         "initial: BOOKED\n"
                                         "attributes:\n"
                                         "  email: {type: string, personal: true}\n"
                                         "  nights: {type: integer}\n"
                                         "states:\n"
                                         "  BOOKED: {}\n"
                                         "  LEFT: {final: true}\n"
                                         "events:\n"
                                         "  leave: {from: BOOKED, to: LEFT}\n";

static struct world
world_with_guests(void)
{
    struct world world;
    world_open(&world, 0);
    const struct command level = {.kind = COMMAND_LEVEL, .level = LEVEL_NEWEST};
    assert_true(world_outcome(&world, &level)->changed);
    assert_true(world_define(&world, first_source)->changed);
    return world;
}

static struct outcome
forget(struct world *world, const char *id, const char *reason)
{
    const struct forget forget = {bytes_text(id), bytes_text("clerk"), text_or_none(reason)};
    const struct command command = {.kind = COMMAND_FORGET, .forget = &forget};
    return *world_outcome(world, &command);
}

/* Sends an event with an actor, a reason and a trace, which must be erased, too. */
static void
send_as(struct world *world, const char *id, const char *event, const char *attributes)
{
    struct arena arena = {0};
    struct operation operation = transition_of(id, event, list_of(&arena, attributes));
    operation.actor = bytes_text("secret-actor");
    operation.reason = bytes_text("secret-reason");
    struct command command = command_of(&operation, 1, NULL);
    command.trace = bytes_text("secret-trace");
    assert_applied(world_outcome(world, &command));
    arena_free(&arena);
}

static bool
contains(struct bytes bytes, const char *text)
{
    size_t size = strlen(text);
    for (size_t i = 0; i + size <= bytes.size; i++) {
        if (memcmp(bytes.data + i, text, size) == 0) {
            return true;
        }
    }
    return false;
}

/* Reports whether `text` occurs in the order's record or in any event of the store. */
static bool
is_stored(struct world *world, const char *id, const char *text)
{
    struct store_view *view = store_view_begin(world->store);
    struct store_events *events = store_events_begin(view, 1, false);
    struct buf record = {0};
    struct bytes event;
    uint64_t seq;
    assert_true(store_view_get_order(view, bytes_text(id), &record));
    bool found = contains(buf_bytes(&record), text);
    while (store_events_next(events, &seq, &event)) {
        found = found || contains(event, text);
    }
    buf_free(&record);
    store_events_end(events);
    store_view_end(view);
    return found;
}

/* Counts the orders with this `name`, by the index of the attribute. */
static uint32_t
count_named(struct world *world, const char *text)
{
    struct store_view *view = store_view_begin(world->store);
    const struct machine_indexes *indexes =
        registry_indexes(store_registry(world->store), REGISTRY_PUBLISHED, 0);
    struct buf value = {0};
    buf_put_u8(&value, (uint8_t)(0xa0 | strlen(text)));
    buf_append(&value, text, strlen(text));
    const struct store_indexed of = {.attribute = indexes->items[0].number,
                                     .value = buf_bytes(&value)};
    struct store_matches *matches = store_matches_begin(view, &of, false);
    uint32_t looks = 100, count = 0;
    struct bytes id, record;
    while (store_matches_next(matches, &looks, &id, &record)) {
        count++;
    }
    store_matches_end(matches);
    store_view_end(view);
    buf_free(&value);
    return count;
}

static void
assert_verified(struct world *world, const char *id)
{
    char why[FEED_WHY_MAX];
    struct store_view *view = store_view_begin(world->store);
    if (!feed_verify_order(view, bytes_text(id), why)) {
        fail_msg("order %s: %s", id, why);
    }
    store_view_end(view);
}

static void
erases_an_ended_order(void **state)
{
    struct world world = world_with_guests();
    struct buf buf = {0};
    struct order_record record;
    struct event_record event;
    static const char *const secrets[] = {"Ada", "555-1", "555-2", "secret-"};
    (void)state;
    assert_applied(world_create(&world, "g-1", "stay", "name=Ada,nights=2,phone=555-1", "r-1"));
    assert_applied(world_create(&world, "g-2", "stay", "name=Bob", NULL));
    send_as(&world, "g-1", "change", "nights=3,phone=555-2");
    send_as(&world, "g-1", "leave", "");
    assert_int_equal(count_named(&world, "Ada"), 1);

    struct outcome outcome = forget(&world, "g-1", "GDPR");
    assert_int_equal(outcome.error, QO_OK);
    assert_int_equal(outcome.forget, FORGET_DONE);
    for (size_t i = 0; i < sizeof secrets / sizeof secrets[0]; i++) {
        assert_false(is_stored(&world, "g-1", secrets[i]));
    }
    assert_int_equal(count_named(&world, "Ada"), 0);
    assert_int_equal(count_named(&world, "Bob"), 1);
    assert_verified(&world, "g-1");
    assert_verified(&world, "g-2");

    assert_true(world_record(&world, "g-1", &buf, &record));
    assert_int_equal(record.version, 4);
    assert_int_equal(record.entered_version, 3);
    assert_int_equal(attributes_count(record.attributes), 1); /* Only `nights` remains. */
    world_event(&world, record.seq, &buf, &event);
    assert_int_equal(event.event, RECORD_FORGET);
    assert_int_equal(event.from, event.to);
    assert_true(bytes_equal(event.actor, bytes_text("clerk")));
    assert_true(bytes_equal(event.reason, bytes_text("GDPR")));
    /* The event `@forget`, which records the erasure, sets `name` and `phone` to nil. */
    assert_int_equal(attributes_count(event.attributes), 2);
    buf_free(&buf);
    world_close(&world);
}

static void
repeats_are_harmless(void **state)
{
    struct world world = world_with_guests();
    struct buf buf = {0};
    struct order_record record;
    (void)state;
    assert_applied(world_create(&world, "g-1", "stay", "email=a@b,name=Ada", "r-1"));
    assert_applied(world_send(&world, "g-1", "leave", "", "r-2"));
    assert_int_equal(forget(&world, "g-1", "GDPR").forget, FORGET_DONE);
    assert_int_equal(forget(&world, "g-1", "GDPR").forget, FORGET_DONE);
    assert_true(world_record(&world, "g-1", &buf, &record));
    assert_int_equal(record.version, 3);

    /* A repeated request gets the original receipt. Other attributes in the repeat are not noticed,
     * because the digest of the original request has been erased. */
    const struct outcome *outcome = world_create(&world, "g-1", "stay", "name=Eve", "r-1");
    assert_int_equal(outcome->error, QO_OK);
    assert_true(outcome->receipt.replayed);
    assert_int_equal(outcome->receipt.version, 1);

    /* Version 2 of the definition makes `email` personal, so forgetting again erases it. */
    assert_true(is_stored(&world, "g-1", "a@b"));
    assert_true(world_define(&world, second_source)->changed);
    assert_int_equal(forget(&world, "g-1", "GDPR").forget, FORGET_DONE);
    assert_false(is_stored(&world, "g-1", "a@b"));
    assert_true(world_record(&world, "g-1", &buf, &record));
    assert_int_equal(record.version, 4);
    assert_verified(&world, "g-1");

    struct outcome unknown = forget(&world, "g-9", "GDPR");
    assert_int_equal(unknown.error, QO_NOT_FOUND);
    assert_string_equal(unknown.what, "order");
    buf_free(&buf);
    world_close(&world);
}

static void
a_live_order_is_forgotten_after_it_ends(void **state)
{
    struct world world = world_with_guests();
    struct buf buf = {0};
    struct order_record record;
    struct event_record event;
    (void)state;
    assert_applied(world_create(&world, "g-1", "stay", "name=Ada", NULL));
    assert_int_equal(forget(&world, "g-1", "GDPR").forget, FORGET_WAITS);
    assert_int_equal(forget(&world, "g-1", "again").forget, FORGET_WAITS);
    assert_true(is_stored(&world, "g-1", "Ada"));
    world_reopen(&world);
    assert_applied(world_send(&world, "g-1", "leave", "", NULL));
    /* The commands above had to wait, because the order had not ended. In a cluster, the leader
     * proposes the following command once the order has ended. */
    assert_int_equal(forget(&world, "g-1", NULL).forget, FORGET_DONE);
    assert_false(is_stored(&world, "g-1", "Ada"));
    assert_true(world_record(&world, "g-1", &buf, &record));
    world_event(&world, record.seq, &buf, &event);
    assert_true(bytes_equal(event.reason, bytes_text("GDPR")));

    struct store_view *view = store_view_begin(world.store);
    struct store_forgets *waiting = store_forgets_begin(view, STORE_WAITING, BYTES_NONE);
    struct store_forgets *forgotten = store_forgets_begin(view, STORE_FORGOTTEN, BYTES_NONE);
    struct bytes id;
    assert_false(store_forgets_next(waiting, &id));
    assert_true(store_forgets_next(forgotten, &id));
    assert_true(bytes_equal(id, bytes_text("g-1")));
    assert_false(store_forgets_next(forgotten, &id));
    store_forgets_end(waiting);
    store_forgets_end(forgotten);
    store_view_end(view);
    buf_free(&buf);
    world_close(&world);
}

enum { CHANGES = 2 * QO_FORGET_EVENTS_MAX };

/* Writes to `text` the attributes that the order of many_events_take_several_entries() has after
 * change `number`. */
static const char *
change_attributes(int number, char text[64])
{
    (void)snprintf(text, 64, "name=Ada,nights=%d,phone=p%06d", number, number);
    return text;
}

/* Reads several past versions of an order whose erasure is still in progress. The order's n-th
 * change happened n seconds after `begun`. Personal attributes may be missing, but each attribute
 * that is present must have the value that it had at that time. Returns the number of missing
 * attributes. */
static uint32_t
read_half_erased(struct world *world, const char *id, int64_t begun)
{
    uint32_t omitted = 0;
    for (int number = 1; number <= CHANGES; number += 13) {
        char text[64];
        struct arena arena = {0};
        struct order_record record;
        struct attribute attribute, found;
        struct store_view *view = store_view_begin(world->store);
        int64_t at = begun + (int64_t)number * 1000000;
        assert_int_equal(feed_read_as_of(view, bytes_text(id), at, &arena, &record),
                         FEED_PAST_FOUND);
        struct attributes_iterator iterator =
            attributes_begin(list_of(&arena, change_attributes(number, text)));
        while (attributes_next(&iterator, &attribute)) {
            bool stands = attributes_find(record.attributes, attribute.name, &found);
            assert_true(stands ? bytes_equal(found.value, attribute.value)
                               : !bytes_equal(attribute.name, bytes_text("nights")));
            omitted += !stands;
        }
        store_view_end(view);
        arena_free(&arena);
    }
    return omitted;
}

static void
many_events_take_several_entries(void **state)
{
    struct world world = world_with_guests();
    char attributes[64];
    uint32_t entries = 1, omitted = 0;
    int64_t begun = world.time;
    (void)state;
    assert_applied(world_create(&world, "g-1", "stay", "name=Ada", "r-0"));
    for (int i = 1; i <= CHANGES; i++) {
        world.time = begun + (int64_t)i * 1000000;
        (void)snprintf(attributes, sizeof attributes, "nights=%d,phone=p%06d", i, i);
        assert_applied(world_send(&world, "g-1", "change", attributes, NULL));
    }
    assert_applied(world_send(&world, "g-1", "leave", "", NULL));
    while (forget(&world, "g-1", "GDPR").forget == FORGET_CONTINUES) {
        entries++;
        assert_int_equal(count_named(&world, "Ada"), 1); /* The record is erased last. */
        uint32_t now = read_half_erased(&world, "g-1", begun);
        assert_true(now > omitted);
        omitted = now;
        world_reopen(&world); /* A new process continues the erasure. */
    }
    assert_int_equal(entries, 3);
    assert_int_equal(count_named(&world, "Ada"), 0);
    assert_false(is_stored(&world, "g-1", "p000"));
    assert_false(is_stored(&world, "g-1", "Ada"));
    assert_verified(&world, "g-1");
    world_close(&world);
}

/* The events of a log entry reach the store only at the end of that entry. So the same entry cannot
 * erase them, and a second entry is needed. */
static void
forgetting_an_order_that_has_just_ended_needs_a_second_entry(void **state)
{
    struct world world = world_with_guests();
    struct operation leave = transition_of("g-1", "leave", BYTES_NONE);
    const struct forget order = {bytes_text("g-1"), BYTES_NONE, bytes_text("GDPR")};
    const struct command commands[] = {command_of(&leave, 1, NULL),
                                       {.kind = COMMAND_FORGET, .forget = &order}};
    (void)state;
    assert_applied(world_create(&world, "g-1", "stay", "name=Ada", NULL));
    struct apply_results results = world_submit(&world, commands, 2);
    assert_int_equal(results.commands[1].outcomes->forget, FORGET_CONTINUES);
    assert_int_equal(forget(&world, "g-1", "GDPR").forget, FORGET_DONE);
    assert_false(is_stored(&world, "g-1", "Ada"));
    assert_verified(&world, "g-1");
    world_close(&world);
}

/* Defines a version of `card` with `count` personal attributes, numbered from `first`. */
static enum qo_error
define_card(struct world *world, uint32_t version, uint32_t first, uint32_t count)
{
    char source[8192];
    size_t size = (size_t)snprintf(source, sizeof source,
                                   "machine: card\n"
                                   "version: %u\n"
                                   "initial: OPEN\n"
                                   "states: {OPEN: {}, OVER: {final: true}}\n"
                                   "events: {end: {from: OPEN, to: OVER}}\n"
                                   "attributes:\n",
                                   version);
    for (uint32_t i = first; i < first + count; i++) {
        size += (size_t)snprintf(source + size, sizeof source - size,
                                 "  p%u: {type: string, personal: true}\n", i);
    }
    return world_define(world, source)->error;
}

/* The event `@forget` lists the personal attributes of all versions, so a definition that makes
 * this list too long is rejected. */
static void
a_machine_has_a_limited_number_of_personal_names(void **state)
{
    enum { MOST = QO_DECLARED_ATTRIBUTES_MAX };
    struct world world = world_with_guests();
    (void)state;
    assert_int_equal(define_card(&world, 1, 0, MOST - 1), QO_OK);
    assert_int_equal(define_card(&world, 2, 1, MOST - 1), QO_OK);
    assert_int_equal(define_card(&world, 3, MOST, 1), QO_INVALID_MACHINE);
    assert_int_equal(define_card(&world, 3, 0, MOST), QO_OK);
    assert_applied(world_create(&world, "c", "card", "p0=Ada", NULL));
    assert_applied(world_send(&world, "c", "end", "", NULL));
    assert_int_equal(forget(&world, "c", "GDPR").forget, FORGET_DONE);
    world_close(&world);
}

#define CARD(version, name, more)                                                                  \
    "machine: card\nversion: " #version "\ninitial: NEW\n"                                         \
    "attributes:\n"                                                                                \
    "  " #name ": {type: string, required: true, personal: true}\n"                                \
    "  street: {type: string, personal: true}\n"                                                   \
    "  cents: {type: integer, required: true}\n"                                                   \
    "states: {NEW: {}, SENT: {final: true, has: [street]}, VOID: {final: true}}\n"                 \
    "events: {send: {from: NEW, to: SENT, requires: [street]}, void: {from: NEW, to: "             \
    "VOID}}\n" more

/* Returns the attribute for which the operation is refused, or "". */
static struct bytes
amend(struct world *world, struct operation operation, const char *attributes)
{
    struct arena arena = {0};
    operation.kind = OPERATION_AMEND;
    operation.id = bytes_text("c");
    operation.reason = bytes_text("correction");
    operation.attributes = list_of(&arena, attributes);
    const struct command command = command_of(&operation, 1, NULL);
    const struct outcome *outcome = world_outcome(world, &command);
    assert_true(outcome->error == QO_OK || outcome->error == QO_INVALID_ATTRIBUTE);
    arena_free(&arena);
    return outcome->error == QO_OK ? bytes_text("") : outcome->attribute;
}

#define assert_lacks(attribute, name) assert_true(bytes_equal(attribute, bytes_text(name)))

static void
an_amendment_need_not_supply_erased_values(void **state)
{
    const struct operation stay = {0}, revive = {.state = bytes_text("NEW")};
    struct command level = {.kind = COMMAND_LEVEL, .level = LEVEL_12};
    struct world world;
    (void)state;
    world_open(&world, 0);
    assert_true(world_outcome(&world, &level)->changed);
    assert_true(world_define(&world, CARD(1, name, ""))->changed);
    assert_applied(world_create(&world, "c", "card", "cents=5,name=Ada", NULL));
    assert_applied(world_send(&world, "c", "send", "street=Hill", NULL));
    assert_int_equal(forget(&world, "c", "GDPR").forget, FORGET_DONE);
    assert_lacks(amend(&world, stay, "cents=6"), "name");

    level.level = LEVEL_13;
    assert_true(world_outcome(&world, &level)->changed);
    assert_lacks(amend(&world, stay, "cents=6"), "");
    assert_lacks(amend(&world, stay, "cents=nil"), "cents");
    assert_lacks(amend(&world, revive, ""), "name");
    assert_true(
        world_define(&world, CARD(2, holder, "migrate: {attributes: {name: holder}}"))->changed);
    assert_lacks(amend(&world, (struct operation){.machine_version = 2, .is_migration = true}, ""),
                 "");
    assert_lacks(amend(&world, (struct operation){.state = bytes_text("VOID")}, ""), "");
    assert_lacks(amend(&world, revive, "holder=Ada"), "");
    assert_lacks(amend(&world, (struct operation){.state = bytes_text("VOID")}, "holder=nil"),
                 "holder");
    assert_verified(&world, "c");
    world_close(&world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(erases_an_ended_order),
        cmocka_unit_test(repeats_are_harmless),
        cmocka_unit_test(an_amendment_need_not_supply_erased_values),
        cmocka_unit_test(a_live_order_is_forgotten_after_it_ends),
        cmocka_unit_test(many_events_take_several_entries),
        cmocka_unit_test(forgetting_an_order_that_has_just_ended_needs_a_second_entry),
        cmocka_unit_test(a_machine_has_a_limited_number_of_personal_names),
    };
    return cmocka_run_group_tests_name("apply/forget", tests, NULL, NULL);
}
