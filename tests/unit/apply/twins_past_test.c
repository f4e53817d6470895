/*
 * Goal: an order whose only hazard is the changed definition does nothing that neither version
 *     allows. No timeout fires twice, none is lost, skipped or earlier than in both versions, and
 *     no value is missing.
 * Method: two random versions differ in their timeouts, and in how orders get the attribute `due`.
 *     Three orders get the same commands: one of each version, and one that migrates at a random
 *     moment. The test compares the timeouts that they have fired, and not restarted since.
 *     twins_test.c does the same for renames.
 */
#include "support/test.h"

#include "apply/hazards.h"
#include "common/attributes.h"
#include "keep_support.h"
#include "support/seed.h"

#include <inttypes.h>

enum { OLD, NEW, MIGRATING, TWINS };
enum { CHARGE, REMIND, END, EVENTS };
enum { MACHINES = 60, TRIALS = 4, SECONDS = 100, FIRINGS_MAX = 2 * MACHINE_TIMEOUTS_MAX };
enum due { DUE_UNDECLARED, DUE_ACCEPTED, DUE_REQUIRED, DUE_KINDS };

static const char *const event_names[EVENTS] = {"charge", "remind", "end"};

struct version {
    enum due due;
    uint32_t afters[EVENTS], ats[EVENTS]; /* The number of timeouts that send each event. */
};

struct firings {
    int64_t at[FIRINGS_MAX];
    bool restarts[FIRINGS_MAX]; /* The timeout has `after`. */
    uint32_t count;
};

struct trial {
    struct world *world;
    const struct version *versions; /* OLD and NEW. */
    char machine[16], ids[TWINS][32];
    struct firings fired[TWINS][EVENTS];
    bool was_pending[EVENTS]; /* At the migration, in the orders of both versions. */
    int64_t migrated_at;
};

struct tally {
    uint32_t clean, hazardous, moved_exactly;
    uint32_t twice, lost, skipped, early, inexact, missing; /* Faults. */
};

static __attribute__((format(printf, 2, 3))) void
add(struct buf *out, const char *format, ...)
{
    char text[512];
    va_list arguments;
    va_start(arguments, format);
    int size = vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    buf_append(out, text, (size_t)size);
}

/* -- Definitions ------------------------------------------------------------------------------- */

static void
add_timeout(struct buf *out, struct version *version, int event, uint64_t least, uint64_t *seed)
{
    bool is_at = version->due != DUE_UNDECLARED && seed_below(seed, 3) == 0;
    add(out, "{%s %" PRIu64 "s, event: %s}",
        is_at ? "at: due +" : "after:", least + 2 * seed_below(seed, 6), event_names[event]);
    (is_at ? version->ats : version->afters)[event]++;
}

/* In a machine with reminders, the order ends after all of them. */
static void
add_timeouts(struct buf *out, struct version *version, bool has_reminders, uint64_t *seed)
{
    uint64_t reminders = has_reminders ? seed_below(seed, MACHINE_TIMEOUTS_MAX) : 0;
    add(out, reminders > 0 ? "timeouts: [" : "timeout: ");
    for (uint64_t i = 0; i < reminders; i++) {
        add_timeout(out, version, (int)seed_below(seed, END), 2, seed);
        add(out, ", ");
    }
    add_timeout(out, version, END, has_reminders ? 50 : 6, seed);
    add(out, reminders > 0 ? "]" : "");
}

static struct buf
write_source(const char *name, int number, struct version *version, bool has_reminders,
             uint64_t *seed)
{
    static const char *const packs[DUE_KINDS] = {"", ", accepts: [due]", ", requires: [due]"};
    struct buf out = {0};
    *version = (struct version){.due = (enum due)seed_below(seed, DUE_KINDS)};
    add(&out, "machine: %s\nversion: %d\ninitial: NEW\nattributes: {%s}\n", name, number,
        version->due == DUE_UNDECLARED ? "" : "due: {type: timestamp}");
    add(&out, "states:\n  NEW: {}\n  DONE: {final: true}\n  OPEN: {");
    add_timeouts(&out, version, has_reminders, seed);
    add(&out,
        "}\nevents:\n  pack: {from: NEW, to: OPEN%s}\n  end: {from: OPEN, to: DONE}\n"
        "  again: {from: OPEN, restart: true}\n  note: {from: OPEN}\n"
        "  charge: {from: OPEN}\n  remind: {from: OPEN}\n",
        packs[version->due]);
    buf_put_u8(&out, 0);
    return out;
}

/* Stores a random version. The compiler rejects a few, such as those with a timeout twice. */
static void
define(struct trial *trial, int number, struct version *version, bool has_reminders, uint64_t *seed)
{
    struct machine_error error;
    bool is_valid = false;
    for (int tries = 0; !is_valid && tries < 100; tries++) {
        struct buf source = write_source(trial->machine, number, version, has_reminders, seed);
        struct buf compiled = {0};
        const char *text = (const char *)source.data;
        is_valid = machine_compile(bytes_text(text), &compiled, &error) == QO_OK;
        assert_true(!is_valid || world_define(trial->world, text)->changed);
        buf_free(&source);
        buf_free(&compiled);
    }
    if (!is_valid) {
        fail_msg("%s", error.why);
    }
}

/* -- Commands ---------------------------------------------------------------------------------- */

/* Fires the next timeout of an order, and notes it. */
static void
fire(struct trial *trial, int twin, const struct order_record *record)
{
    struct world *world = trial->world;
    const struct machine *machine =
        registry_get(store_registry(world->store), REGISTRY_PUBLISHED, record->definition)->machine;
    const struct machine_timeout timeout =
        machine_timeout(machine, record->state, record->next_timeout);
    const struct command timer =
        timer_of(trial->ids[twin], record->entered_version, record->deadline);
    assert_int_equal(world_submit(world, &timer, 1).events_count, 1);
    for (int i = 0; i < EVENTS; i++) {
        struct firings *firings = &trial->fired[twin][i];
        if (bytes_equal(machine_event_name(machine, timeout.event), bytes_text(event_names[i]))) {
            assert_true(firings->count < FIRINGS_MAX);
            firings->restarts[firings->count] = timeout.after_us != 0;
            firings->at[firings->count++] = world->time;
        }
    }
}

static void
pass_seconds(struct trial *trial, uint64_t seconds)
{
    struct order_record records[TWINS];
    for (int twin = 0; twin < TWINS; twin++) {
        records[twin] = world_numbers(trial->world, trial->ids[twin]);
    }
    for (uint64_t i = 0; i < seconds; i++) {
        trial->world->time += SECOND;
        for (int twin = 0; twin < TWINS; twin++) {
            while (records[twin].deadline != 0 && records[twin].deadline <= trial->world->time) {
                fire(trial, twin, &records[twin]);
                records[twin] = world_numbers(trial->world, trial->ids[twin]);
            }
        }
    }
}

static void
create_twins(struct trial *trial, uint64_t *seed)
{
    char due[32];
    bool sends = seed_below(seed, 3) > 0 || trial->versions[OLD].due == DUE_REQUIRED ||
                 trial->versions[NEW].due == DUE_REQUIRED;
    (void)snprintf(due, sizeof due, "due=%" PRId64,
                   trial->world->time + (int64_t)seed_below(seed, 8) * SECOND);
    for (int twin = 0; twin < TWINS; twin++) {
        const char *id = trial->ids[twin];
        bool has_due = sends && trial->versions[twin == NEW].due != DUE_UNDECLARED;
        struct operation create = create_of(id, trial->machine, BYTES_NONE);
        create.machine_version = twin == NEW ? 2 : 1;
        const struct command command = command_of(&create, 1, NULL);
        assert_int_equal(world_outcome(trial->world, &command)->error, QO_OK);
        assert_int_equal(world_send(trial->world, id, "pack", has_due ? due : "", NULL)->error,
                         QO_OK);
    }
}

/* A restart lets each timeout with `after` fire again. */
static void
forget_restarted(struct firings *firings)
{
    struct firings kept = {.count = 0};
    for (uint32_t i = 0; i < firings->count; i++) {
        if (!firings->restarts[i]) {
            kept.at[kept.count++] = firings->at[i];
        }
    }
    *firings = kept;
}

static void
send_to_twins(struct trial *trial, bool restarts)
{
    for (int twin = 0; twin < TWINS; twin++) {
        const char *event = restarts ? "again" : "note";
        bool is_live = world_send(trial->world, trial->ids[twin], event, "", NULL)->error == QO_OK;
        for (int i = 0; is_live && restarts && i < EVENTS; i++) {
            forget_restarted(&trial->fired[twin][i]);
        }
    }
}

/* Returns false if the order has a hazard, or has ended. */
static bool
migrate(struct trial *trial, struct tally *tally)
{
    struct operation operation = {.kind = OPERATION_MIGRATE,
                                  .id = bytes_text(trial->ids[MIGRATING]),
                                  .machine = bytes_text(trial->machine),
                                  .machine_version = 2,
                                  .accepted = 1U << HAZARD_ENTERS};
    const struct command command = command_of(&operation, 1, NULL);
    const struct outcome *outcome = world_outcome(trial->world, &command);
    trial->migrated_at = trial->world->time;
    tally->hazardous += outcome->error != QO_OK && outcome->hazards != NULL;
    tally->clean += outcome->error == QO_OK;
    for (int i = 0; i < EVENTS; i++) {
        trial->was_pending[i] = trial->fired[OLD][i].count + trial->fired[NEW][i].count +
                                    trial->fired[NEW][END].count ==
                                0;
    }
    return outcome->error == QO_OK;
}

/* -- Comparisons ------------------------------------------------------------------------------- */

static bool
is_earlier(const struct firings *own, const struct firings *other, uint32_t index)
{
    return index >= other->count || own->at[index] < other->at[index];
}

static bool
fires_after(const struct firings *firings, int64_t time)
{
    return firings->count > 0 && firings->at[firings->count - 1] > time;
}

static void
compare_firings(const struct trial *trial, int event, struct tally *tally)
{
    const struct firings *old = &trial->fired[OLD][event];
    const struct firings *now = &trial->fired[NEW][event];
    const struct firings *own = &trial->fired[MIGRATING][event];
    tally->twice += own->count > old->count && own->count > now->count;
    tally->lost += own->count < old->count && own->count < now->count;
    tally->skipped += fires_after(old, trial->migrated_at) &&
                      fires_after(now, trial->migrated_at) && !fires_after(own, trial->migrated_at);
    for (uint32_t i = 0; i < own->count && (i < old->count || i < now->count); i++) {
        tally->early += is_earlier(own, old, i) && is_earlier(own, now, i);
    }
    bool moves = trial->was_pending[event];
    for (int i = OLD; i <= NEW; i++) {
        moves =
            moves && trial->versions[i].afters[event] == 1 && trial->versions[i].ats[event] == 0;
    }
    if (moves) {
        bool is_exact = own->count == 1 && now->count == 1 && own->at[0] == now->at[0];
        tally->moved_exactly += is_exact;
        tally->inexact += !is_exact;
    }
}

static uint32_t
count_faults(const struct tally *tally)
{
    return tally->twice + tally->lost + tally->skipped + tally->early + tally->inexact;
}

static void
print_trial(const struct trial *trial, int event)
{
    for (uint32_t version = 1; version <= 2; version++) {
        const struct definition *definition =
            registry_find(store_registry(trial->world->store), REGISTRY_PUBLISHED,
                          bytes_text(trial->machine), version);
        printf("%.*s", BYTES_FORMAT(definition->source));
    }
    for (int twin = 0; twin < TWINS; twin++) {
        const struct firings *firings = &trial->fired[twin][event];
        printf("%s got `%s` at", trial->ids[twin], event_names[event]);
        for (uint32_t i = 0; i < firings->count; i++) {
            printf(" %" PRId64, firings->at[i] / SECOND);
        }
        printf("\n");
    }
}

static bool
holds_due(struct trial *trial)
{
    struct buf buf = {0};
    struct order_record record = {0};
    struct attribute due;
    assert_true(world_record(trial->world, trial->ids[MIGRATING], &buf, &record));
    bool has = attributes_find(record.attributes, bytes_text("due"), &due);
    buf_free(&buf);
    return has;
}

static void
play_trial(struct trial *trial, uint64_t *seed, struct tally *tally)
{
    memset(trial->fired, 0, sizeof trial->fired);
    for (int twin = 0; twin < TWINS; twin++) {
        (void)snprintf(trial->ids[twin], sizeof trial->ids[twin], "%d-%" PRIu64, twin,
                       trial->world->index);
    }
    create_twins(trial, seed);
    for (uint64_t commands = seed_below(seed, 3); commands > 0; commands--) {
        pass_seconds(trial, 1 + seed_below(seed, 4));
        send_to_twins(trial, seed_below(seed, 4) > 0);
    }
    pass_seconds(trial, seed_below(seed, 8));
    if (!migrate(trial, tally)) {
        return;
    }
    tally->missing += trial->versions[NEW].due == DUE_REQUIRED && !holds_due(trial);
    pass_seconds(trial, SECONDS);
    for (int event = 0; event < EVENTS; event++) {
        uint32_t faults = count_faults(tally);
        compare_firings(trial, event, tally);
        if (count_faults(tally) > faults && apply_applied(trial->world->apply)->level > LEVEL_9) {
            print_trial(trial, event);
        }
    }
}

/* Returns the first half of the digest of all results. */
static uint64_t
play_round(uint8_t level, uint64_t *seed, struct tally *tally)
{
    const struct command raise = {.kind = COMMAND_LEVEL, .level = level};
    struct world world;
    world_open(&world, 0);
    world.time = DAY;
    assert_true(world_outcome(&world, &raise)->changed);
    for (int machine = 0; machine < MACHINES; machine++) {
        struct version versions[2];
        struct trial trial = {.world = &world, .versions = versions};
        (void)snprintf(trial.machine, sizeof trial.machine, "twin%d", machine);
        define(&trial, 1, &versions[OLD], machine % 4 != 0, seed);
        define(&trial, 2, &versions[NEW], machine % 4 != 0, seed);
        for (int i = 0; i < TRIALS; i++) {
            play_trial(&trial, seed, tally);
        }
    }
    uint64_t digest = get_le64(apply_applied(world.apply)->digest.bytes);
    world_close(&world);
    return digest;
}

static void
migration_keeps_the_past(void **state)
{
    uint64_t seed = seed_init();
    struct tally tally = {0};
    (void)state;
    for (uint64_t round = 0; round < SEED_ROUNDS(10); round++) {
        (void)play_round(LEVEL_NEWEST, &seed, &tally);
    }
    assert_int_equal(tally.twice, 0);
    assert_int_equal(tally.lost, 0);
    assert_int_equal(tally.skipped, 0);
    assert_int_equal(tally.early, 0);
    assert_int_equal(tally.inexact, 0);
    assert_int_equal(tally.missing, 0);
    assert_true(tally.clean > 10 && tally.hazardous > 10 && tally.moved_exactly > 10);
}

static void
define_invoice(struct world *world, const char *name, uint32_t version, const char *timeouts)
{
    struct buf source = {0};
    add(&source,
        "machine: %s\nversion: %u\ninitial: OPEN\n"
        "states: {OPEN: {timeouts: [%s]}, DONE: {final: true}}\nevents:\n"
        "  end: {from: OPEN, to: DONE}\n  again: {from: OPEN, restart: true}\n"
        "  charge: {from: OPEN}\n",
        name, version, timeouts);
    buf_put_u8(&source, 0);
    assert_true(world_define(world, (const char *)source.data)->changed);
    buf_free(&source);
}

/* Restarts an order, fires `charge` after 7 seconds, and migrates the order through two versions.
 * Returns the time from the restart to the deadline. */
static int64_t
migrate_charged(struct world *world, const char *id, const char *second, const char *third)
{
    define_invoice(world, id, 1, "{after: 7s, event: charge}");
    assert_int_equal(world_create(world, id, id, "", NULL)->error, QO_OK);
    world->time += 5 * SECOND;
    assert_int_equal(world_send(world, id, "again", "", NULL)->error, QO_OK);
    const int64_t restart = world->time;
    const struct order_record record = world_numbers(world, id);
    const struct command timer = timer_of(id, record.entered_version, record.deadline);
    world->time = record.deadline;
    assert_int_equal(world_submit(world, &timer, 1).events_count, 1);
    for (uint32_t version = 2; version <= 3; version++) {
        define_invoice(world, id, version, version == 2 ? second : third);
        struct operation operation = {.kind = OPERATION_MIGRATE,
                                      .id = bytes_text(id),
                                      .machine = bytes_text(id),
                                      .machine_version = version,
                                      .accepted = 1U << HAZARD_ENTERS};
        const struct command command = command_of(&operation, 1, NULL);
        assert_int_equal(world_outcome(world, &command)->error, QO_OK);
    }
    return world_numbers(world, id).deadline - restart;
}

static void
fired_timeout_is_no_restart(void **state)
{
    const struct command raise = {.kind = COMMAND_LEVEL, .level = LEVEL_NEWEST};
    struct world world;
    (void)state;
    world_open(&world, 0);
    world.time = DAY;
    assert_true(world_outcome(&world, &raise)->changed);
    assert_int_equal(migrate_charged(&world, "same", "{after: 7s, event: charge}",
                                     "{after: 7s, event: charge}, {after: 30s, event: end}"),
                     30 * SECOND);
    /* The order has not waited for the 21 seconds of its current version. */
    assert_int_equal(migrate_charged(&world, "longer", "{after: 21s, event: charge}",
                                     "{after: 21s, event: charge}, {after: 30s, event: end}"),
                     30 * SECOND);
    world_close(&world);
}

/* Level 8 has each of the faults, which shows that the comparisons can fail. The digest is from a
 * build with the migrations of release 0.4.0. */
static void
level_8_keeps_its_results(void **state)
{
    uint64_t seed = 1;
    uint64_t digest = 0;
    struct tally tally = {0};
    (void)state;
    for (int round = 0; round < 3; round++) {
        digest ^= play_round(LEVEL_8, &seed, &tally);
    }
    assert_true(tally.twice > 0 && tally.lost > 0 && tally.early > 0 && tally.inexact > 0 &&
                tally.missing > 0);
    assert_int_equal(digest, UINT64_C(0x182b715f2baeea7a));
}

/* Level 9 pairs a fired timeout with a pending one. The digest is from a build with the migrations
 * of release 0.5.0. */
static void
level_9_keeps_its_results(void **state)
{
    uint64_t seed = 1;
    uint64_t digest = 0;
    struct tally tally = {0};
    (void)state;
    for (int round = 0; round < 3; round++) {
        digest ^= play_round(LEVEL_9, &seed, &tally);
    }
    assert_true(tally.skipped > 0);
    assert_int_equal(digest, UINT64_C(0xe20b6cbc0dd30bc2));
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(migration_keeps_the_past), cmocka_unit_test(fired_timeout_is_no_restart),
        cmocka_unit_test(level_8_keeps_its_results), cmocka_unit_test(level_9_keeps_its_results)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
