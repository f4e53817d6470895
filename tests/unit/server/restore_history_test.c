/*
 * Goal: a restore to any event gives a prefix of the cluster's events, whatever commands share a
 * log entry. A log whose results differ from the cluster's digests is rejected. Method: random
 * entries with every kind of command are executed on a real store, and written to a backup
 * directory. Then this directory is restored into a new store, once for each event.
 */
#include "support/test.h"

#include <inttypes.h>

#include "apply/forget_due.h"
#include "backup/digest_file.h"
#include "backup/execute.h"
#include "common/level.h"
#include "common/log.h"
#include "common/right.h"
#include "support/seed.h"
#include "unit/consumers/worker.h"

enum {
    ENTRIES = 24,
    COMMANDS_MAX = 12, /* In one entry. */
    EVENTS_MAX = 1024,
    IDS = 5, /* The commands choose among this many of the newest orders. */
    SECOND = 1000000,
};

#define SALE                                                                                       \
    "keep: 6s\ninitial: NEW\n"                                                                     \
    "attributes: {name: {type: string, personal: true, indexed: true}, seat: {type: string},\n"    \
    "  parcel: {type: string}}\n"                                                                  \
    "resources: {seat: seat}\n"                                                                    \
    "states:\n"                                                                                    \
    "  NEW: {holds: [seat], timeout: {after: 1s, event: cancel}}\n"                                \
    "  PAID: {holds: [seat]}\n"                                                                    \
    "  SHIPPED: {final: true}\n"                                                                   \
    "  CANCELLED: {final: true}\n"                                                                 \
    "events:\n"                                                                                    \
    "  pay: {from: NEW, to: PAID}\n"                                                               \
    "  ship: {from: PAID, to: SHIPPED, then: [{create: parcel, id: parcel, optional: true}]}\n"    \
    "  cancel: {from: [NEW, PAID], to: CANCELLED}\n"

static const char parcel[] = "machine: parcel\nversion: 1\ninitial: SENT\n"
                             "states: {SENT: {}, HOME: {final: true}}\n"
                             "events: {deliver: {from: SENT, to: HOME}}\n";

/* The cluster after one log entry. Erasure changes old events, so each entry has all of them. */
struct moment {
    uint64_t seq;
    uint64_t events[EVENTS_MAX]; /* Hashes by seq. */
};

static struct {
    uint64_t seed;
    struct world cluster; /* The backup is in its directory too. */
    struct segment segment;
    struct arena arena; /* The commands of one entry. */
    uint32_t orders, version;
    char lease[CONSUMER_LEASE_MAX];
    struct moment moments[ENTRIES + 8]; /* By index. */
    bool begins_group[EVENTS_MAX];      /* By seq. */
    uint32_t kinds;                     /* A bit for each kind of command that was executed. */
} test;

static uint32_t
below(uint32_t bound)
{
    return (uint32_t)seed_below(&test.seed, bound);
}

static void *
keep_copy(const void *value, size_t size)
{
    return memcpy(arena_alloc(&test.arena, size), value, size);
}

static const char *
numbered(const char *prefix, uint32_t number)
{
    char text[64];
    int size = snprintf(text, sizeof text, "%s%u", prefix, number);
    return keep_copy(text, (size_t)size + 1);
}

static const char *
recent_id(void)
{
    return numbered("s-", test.orders - below(test.orders < IDS ? test.orders + 1 : IDS));
}

/* -- Commands ------------------------------------------------------------------------------ */

static struct operation
random_operation(void)
{
    static const char *const events[] = {"pay", "pay", "pay", "ship", "cancel"};
    char words[64];
    switch (below(6)) {
    case 0:
    case 1:
        test.orders++;
        (void)snprintf(words, sizeof words, "name=n%u parcel=p-%u seat=a%u", below(3), below(40),
                       below(8));
        return create_of(numbered("s-", test.orders), "sale", list_of(&test.arena, words));
    case 2:
        return (struct operation){.kind = OPERATION_AMEND,
                                  .id = bytes_text(recent_id()),
                                  .state = below(2) == 0 ? bytes_text("PAID") : BYTES_NONE,
                                  .reason = bytes_text("wrong")};
    default:
        return transition_of(recent_id(), events[below(5)], BYTES_NONE);
    }
}

static struct command
random_group(void)
{
    uint32_t count = below(5) == 0 ? 2 : 1;
    struct operation *operations = arena_alloc(&test.arena, count * sizeof operations[0]);
    for (uint32_t i = 0; i < count; i++) {
        operations[i] = random_operation();
    }
    return command_of(operations, count, below(2) == 0 ? numbered("r-", below(3)) : NULL);
}

static struct command
random_timer(void)
{
    struct order_record record = {.entered_version = 1, .deadline = 1};
    struct buf buf = {0};
    const char *id = recent_id();
    bool has_deadline = world_record(&test.cluster, id, &buf, &record) && record.deadline != 0;
    buf_free(&buf);
    return timer_of(id, record.entered_version, has_deadline ? record.deadline : 1);
}

static struct command
definition_of(const char *source)
{
    struct buf compiled = {0};
    struct machine_error error;
    if (machine_compile(bytes_text(source), &compiled, &error) != QO_OK) {
        fail_msg("%u:%u: %s", error.line, error.column, error.why);
    }
    const struct command command = {.kind = COMMAND_DEFINITION,
                                    .compiled = arena_copy(&test.arena, buf_bytes(&compiled)),
                                    .source = arena_copy(&test.arena, bytes_text(source))};
    buf_free(&compiled);
    return command;
}

static struct command
next_definition(void)
{
    char source[sizeof SALE + 64];
    bool can_forget = store_applied(test.cluster.store)->level >= LEVEL_6;
    (void)snprintf(source, sizeof source, "machine: sale\nversion: %u\n%s" SALE, ++test.version,
                   can_forget ? "forget: 2s\n" : "");
    return definition_of(source);
}

/* Returns a hold, its release, or a command that the leader would propose for old data. */
static struct command
random_keep(void)
{
    const struct registry *registry = store_registry(test.cluster.store);
    const struct definition *sale =
        registry_find(registry, REGISTRY_PUBLISHED, bytes_text("sale"), 0);
    uint32_t choice = below(8);
    struct keep keep = {.action = choice == 0 ? KEEP_HOLD : KEEP_RELEASE, .name = bytes_text("h")};
    if (choice >= 3) {
        struct store_view *view = store_view_begin(test.cluster.store);
        int64_t oldest;
        keep = (struct keep){
            .action = KEEP_REMOVE,
            .machine = bytes_text("sale"),
            .has_seq = true,
            .seq = keep_find_time(view, 1, test.cluster.time - INT64_C(6) * SECOND, &oldest),
            .definition = sale->number};
        struct forget_search search = {
            .now = test.cluster.time, .looks = EVENTS_MAX, .commands = &keep, .room = 1};
        if (choice >= 5) {
            forget_find_due(view, sale->machine_number, &search);
        }
        store_view_end(view);
    }
    return (struct command){.kind = COMMAND_KEEP, .keep = keep_copy(&keep, sizeof keep)};
}

static struct command
command_of_consumer(const struct consumer_command *consumer, uint32_t operations_count)
{
    struct buf encoded = {0};
    struct command command = {.kind = COMMAND_CONSUMER};
    consumer_command_encode(consumer, &encoded);
    command.consumer = arena_copy(&test.arena, buf_bytes(&encoded));
    buf_free(&encoded);
    if (operations_count > 0) {
        const struct operation operation = random_operation();
        command.operations = keep_copy(&operation, sizeof operation);
        command.operations_count = 1;
        command_seal(&command);
    }
    return command;
}

/* Ends the last lease with an operation, or returns the leader's command for the next one. */
static struct command
random_consumer(void)
{
    const struct bytes name = bytes_text("mail");
    if (test.lease[0] != '\0') {
        const struct consumer_command done = {
            .action = CONSUMER_DONE, .name = name, .lease = bytes_text(test.lease)};
        const struct command command = command_of_consumer(&done, 1);
        test.lease[0] = '\0';
        return command;
    }
    const struct choice_request request = {.name = name, .limit = 4, .now = test.cluster.time};
    const struct consumer_command start = {.action = CONSUMER_START, .name = name};
    struct taken taken = {0};
    struct choice choice;
    struct store_view *view = store_view_begin(test.cluster.store);
    consumers_choose(view, &request, &test.arena, note_taken_event, &taken, &choice);
    store_view_end(view);
    return command_of_consumer(choice.commands_count > 0 ? choice.commands : &start, 0);
}

static struct command
random_command(enum command_kind kind)
{
    static const struct caller root = {.principal = {(const uint8_t *)ACCESS_ROOT, 4},
                                       .right = RIGHT_ADMIN};
    const struct take take = {.machine = bytes_text("sale"),
                              .state = bytes_text(below(4) == 0 ? "NEW" : "PAID"),
                              .event = bytes_text(below(4) == 0 ? "cancel" : "ship"),
                              .limit = 1 + below(2)};
    const struct forget forget = {.id = bytes_text(recent_id()), .reason = bytes_text("request")};
    const struct access access = {
        .change = ACCESS_PUT, .name = bytes_text("eva"), .has_rights = true, .rights = 1};
    uint8_t level = store_applied(test.cluster.store)->level;
    switch (kind) {
    case COMMAND_GROUP:
        break;
    case COMMAND_TIMER:
        return random_timer();
    case COMMAND_DEFINITION:
        return next_definition();
    case COMMAND_LEVEL:
        return (struct command){.kind = kind, .level = level < LEVEL_NEWEST ? level + 1 : level};
    case COMMAND_MEMBER:
        return (struct command){
            .kind = kind, .member_change = MEMBER_GIVEN, .member = 2 + below(3)};
    case COMMAND_RESOURCE:
        return (struct command){.kind = kind,
                                .resource_kind = bytes_text("seat"),
                                .resource_name = bytes_text(numbered("a", below(8))),
                                .capacity = below(4)};
    case COMMAND_TAKE:
        return (struct command){.kind = kind, .take = keep_copy(&take, sizeof take)};
    case COMMAND_ACCESS:
        return (struct command){
            .kind = kind, .caller = &root, .access = keep_copy(&access, sizeof access)};
    case COMMAND_KEEP:
        return random_keep();
    case COMMAND_FORGET:
        return (struct command){.kind = kind, .forget = keep_copy(&forget, sizeof forget)};
    case COMMAND_CONSUMER:
        return random_consumer();
    case COMMAND_PAUSE:
        return (struct command){.kind = kind, .resumes = below(2) == 0};
    }
    return random_group();
}

/* -- The cluster and its backup ------------------------------------------------------------ */

static uint64_t
hash_of_event(struct store *store, uint64_t seq)
{
    struct buf event = {0};
    uint64_t hash = store_get_event(store, seq, &event) ? hash_xxh64(buf_bytes(&event)) : 0;
    buf_free(&event);
    return hash;
}

static void
append_to_backup(struct bytes bytes)
{
    struct buf log = {0};
    uint64_t index = test.cluster.index;
    journal_put(&log, &(struct journal_entry){index, test.cluster.term, bytes});
    assert_true(segment_append(&test.segment, buf_bytes(&log), index));
    buf_free(&log);

    struct moment *moment = &test.moments[index];
    moment->seq = store_applied(test.cluster.store)->seq;
    assert_true(moment->seq + 1 < EVENTS_MAX);
    for (uint64_t seq = 1; seq <= moment->seq; seq++) {
        moment->events[seq] = hash_of_event(test.cluster.store, seq);
    }
}

static void
submit(const struct command *commands, uint32_t count)
{
    const struct apply_results results = world_submit(&test.cluster, commands, count);
    for (uint32_t i = 0; i < count; i++) {
        const struct command_result *result = &results.commands[i];
        test.kinds |= result->failed ? 0 : 1u << result->kind;
        if (result->kind == COMMAND_GROUP && !result->failed) {
            test.begins_group[result->outcomes[0].receipt.seq] = true;
        }
        if (result->kind == COMMAND_CONSUMER && !result->failed &&
            result->consumer->lease[0] != '\0') {
            memcpy(test.lease, result->consumer->lease, sizeof test.lease);
        }
    }
    append_to_backup(buf_bytes(&test.cluster.entry));
    arena_reset(&test.arena);
}

static void
submit_random_entry(void)
{
    static const enum command_kind frequent[] = {COMMAND_TIMER,    COMMAND_TAKE, COMMAND_TAKE,
                                                 COMMAND_CONSUMER, COMMAND_KEEP, COMMAND_FORGET};
    static const enum command_kind rare[] = {COMMAND_DEFINITION, COMMAND_LEVEL,  COMMAND_MEMBER,
                                             COMMAND_RESOURCE,   COMMAND_ACCESS, COMMAND_PAUSE};
    struct command commands[COMMANDS_MAX];
    uint32_t count = 1 + below(COMMANDS_MAX);
    test.cluster.time += below(2 * SECOND);
    for (uint32_t i = 0; i < count; i++) {
        commands[i] = random_command(below(2) == 0 ? COMMAND_GROUP : frequent[below(6)]);
    }
    commands[below(count)] = random_command(rare[test.cluster.index % 6]);
    submit(commands, count);
}

static void
record_digest(bool is_true)
{
    const struct digest_record record = {.index = test.cluster.index,
                                         .seq = store_applied(test.cluster.store)->seq,
                                         .digest = is_true ? apply_digest(test.cluster.apply)
                                                           : (struct digest){{0}}};
    assert_true(digest_file_append(&test.segment, &record));
}

/* Starts a cluster at level 5, which its history raises, with a consumer and one of Raft's own
 * entries. */
static void
open_cluster(void)
{
    struct buf filters = {0};
    consumer_filters_encode(&(struct consumer_filters){0}, &filters);
    const struct consumer_command put = {.action = CONSUMER_PUT,
                                         .name = bytes_text("mail"),
                                         .definition = definition_of_consumer(),
                                         .filters = buf_bytes(&filters)};
    test.orders = test.version = 0;
    test.lease[0] = '\0';
    memset(test.begins_group, 0, sizeof test.begins_group);
    world_open(&test.cluster, 0);
    segment_place(&test.segment, test.cluster.directory, "apply-test", 0, 1);
    assert_true(segment_begin(&test.segment));
    submit(&(struct command){.kind = COMMAND_LEVEL, .level = LEVEL_5}, 1);
    apply_advance(test.cluster.apply, ++test.cluster.index, test.cluster.term);
    append_to_backup(BYTES_NONE);
    const struct command commands[] = {definition_of(parcel), next_definition(),
                                       command_of_consumer(&put, 0)};
    submit(commands, 3);
    buf_free(&filters);
}

static void
close_cluster(void)
{
    assert_true(segment_end(&test.segment));
    world_close(&test.cluster);
    arena_free(&test.arena);
}

/* -- Restores ------------------------------------------------------------------------------ */

struct restored {
    bool succeeded;
    uint64_t seq, confirmed_seq;
    char why[ARCHIVE_WHY_MAX];
};

/* The last entry may have been executed in part, so it may or may not have erased an event. */
static void
assert_prefix(struct store *store)
{
    const struct applied_point *point = store_applied(store);
    const struct moment *after = &test.moments[1];
    assert_true(point->seq <= store_applied(test.cluster.store)->seq);
    while (after->seq < point->seq) {
        after++;
    }
    const struct moment *before = after - 1;
    for (uint64_t seq = 1; seq <= point->seq; seq++) {
        uint64_t hash = hash_of_event(store, seq);
        if (hash != after->events[seq] && (seq > before->seq || hash != before->events[seq])) {
            fail_msg("event %" PRIu64 " differs after a restore to %" PRIu64, seq, point->seq);
        }
    }
}

static struct restored
restore(struct restore_until until)
{
    struct restored restored = {0};
    struct series series;
    struct world copy;
    assert_true(series_open(test.cluster.directory, &series, restored.why));
    world_open(&copy, 0);
    restored.succeeded =
        execute_log(copy.store, &series, until, 0, &restored.confirmed_seq, restored.why);
    restored.seq = store_applied(copy.store)->seq;
    if (restored.succeeded) {
        assert_prefix(copy.store);
    }
    world_close(&copy);
    series_close(&series);
    return restored;
}

static void
restore_every_event_of_a_history(void)
{
    uint64_t confirmed_seq = 0;
    open_cluster();
    for (uint32_t i = 1; i <= ENTRIES; i++) {
        submit_random_entry();
        if (i <= ENTRIES / 4 && i % 3 == 0) { /* Few, because a look-ahead takes long. */
            record_digest(true);
            confirmed_seq = store_applied(test.cluster.store)->seq;
        }
    }
    for (uint64_t seq = 1; seq <= store_applied(test.cluster.store)->seq; seq++) {
        const struct restored restored = restore((struct restore_until){.seq = seq});
        assert_string_equal(restored.why, "");
        assert_true(test.begins_group[seq + 1] ? restored.seq == seq : restored.seq >= seq);
        assert_int_equal(restored.confirmed_seq >= restored.seq, seq <= confirmed_seq);
    }
    close_cluster();
}

static void
every_event_of_random_histories_can_be_restored(void **state)
{
    const uint32_t all_kinds = (1u << (COMMAND_PAUSE + 1)) - 1 - (1u << 0) - (1u << 9);
    (void)state;
    for (uint32_t i = 0; i < 1 + SEED_ROUNDS(2) || test.kinds != all_kinds; i++) {
        assert_true(i < 10);
        restore_every_event_of_a_history();
    }
}

static void
submit_creation(void)
{
    struct operation create = create_of(numbered("s-", ++test.orders), "parcel", BYTES_NONE);
    const struct command command = command_of(&create, 1, NULL);
    test.cluster.time += SECOND;
    submit(&command, 1);
}

static void
another_digest_fails_every_restore_of_the_events_that_it_covers(void **state)
{
    (void)state;
    open_cluster();
    submit_creation();
    record_digest(true);
    submit_creation();
    const struct restore_until untils[] = {
        {.seq = 2}, {.seq = 3}, {.index = test.cluster.index}, {.time = test.cluster.time}, {0}};
    submit_creation();
    record_digest(false);
    for (size_t i = 0; i < sizeof untils / sizeof untils[0]; i++) {
        const struct restored restored = restore(untils[i]);
        assert_false(restored.succeeded);
        assert_non_null(
            strstr(restored.why, "does not reproduce the results that the cluster had"));
        assert_non_null(strstr(restored.why, "`--until 1` restores everything before that"));
    }
    assert_true(restore((struct restore_until){.seq = 1}).succeeded);
    close_cluster();
}

static void
a_digest_beyond_the_log_confirms_nothing(void **state)
{
    (void)state;
    open_cluster();
    submit_creation();
    const struct digest_record lost = {.index = test.cluster.index + 1, .seq = 2};
    assert_true(digest_file_append(&test.segment, &lost));
    const struct restored restored = restore((struct restore_until){0});
    assert_true(restored.succeeded && restored.seq == 1 && restored.confirmed_seq == 0);
    close_cluster();
}

static void
a_restore_can_end_at_an_entry_of_raft(void **state)
{
    (void)state;
    open_cluster();
    assert_true(restore((struct restore_until){.index = 2}).succeeded);
    close_cluster();
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_event_of_random_histories_can_be_restored),
        cmocka_unit_test(another_digest_fails_every_restore_of_the_events_that_it_covers),
        cmocka_unit_test(a_digest_beyond_the_log_confirms_nothing),
        cmocka_unit_test(a_restore_can_end_at_an_entry_of_raft),
    };
    test.seed = seed_init();
    log_set_level(LOG_WARN);
    return cmocka_run_group_tests_name("server/restore_history", tests, NULL, NULL);
}
