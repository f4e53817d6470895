/*
 * Goal: an order that migrates without a hazard behaves like its twin that was not migrated. The
 *     changes on the safe list have no hazard, and all others have one.
 * Method: version 2 has one mutation of mutations.h, plus random safe ones and random renames.
 *     Two real stores get the same random commands, and one migrates its order at a random moment.
 *     Their results, events, values, effects and stock must be equal.
 */
#include "support/test.h"

#include "apply/movements.h"
#include "keep_support.h"
#include "mutations.h"
#include "support/seed.h"

#include <ctype.h>
#include <inttypes.h>

enum { PLAIN, MIGRATING, TWINS };
enum { TEXT_SIZE = 4096, STEPS = 24, ARRIVAL_S = 45, TRIALS = 4 };
enum {
    SAFE = sizeof safe_mutations / sizeof safe_mutations[0],
    UNSAFE = sizeof unsafe_mutations / sizeof unsafe_mutations[0],
    RENAMABLE = sizeof renamable / sizeof renamable[0],
};

struct text {
    char of[TEXT_SIZE];
};

struct trial {
    struct world worlds[TWINS];
    struct text source; /* Of version 1. */
    uint32_t number;
    char id[16]; /* Also the name of the machine. */
};

enum verdict { VERDICT_HAZARD, VERDICT_EQUAL, VERDICT_DIFFERENT, VERDICTS };

static __attribute__((format(printf, 2, 3))) void
add(struct text *text, const char *format, ...)
{
    size_t size = strlen(text->of);
    va_list arguments;
    va_start(arguments, format);
    size += (size_t)vsnprintf(text->of + size, TEXT_SIZE - size, format, arguments);
    va_end(arguments);
    assert_true(size < TEXT_SIZE);
}

/* Replaces each occurrence, and reports whether there was one. */
static bool
replace(struct text *text, const char *old, const char *replacement)
{
    const struct text before = *text;
    const char *rest = before.of;
    text->of[0] = '\0';
    for (const char *at = strstr(rest, old); at != NULL; at = strstr(rest, old)) {
        add(text, "%.*s%s", (int)(at - rest), rest, replacement);
        rest = at + strlen(old);
    }
    add(text, "%s", rest);
    return rest != before.of;
}

static struct text
expand(const struct trial *trial, const char *pattern)
{
    struct text text = {""};
    add(&text, "%s", pattern);
    (void)replace(&text, "$", trial->id + strlen("stay"));
    (void)replace(&text, "@", "");
    return text;
}

/* -- Definitions ------------------------------------------------------------------------------- */

/* Returns false and changes nothing if an earlier mutation has removed a string that this needs. */
static bool
mutate(struct text *source, const struct mutation *mutation)
{
    struct text result = *source;
    for (int i = 0; i < MUTATION_STRINGS_MAX && mutation->edits[i] != NULL; i += 2) {
        if (!replace(&result, mutation->edits[i], mutation->edits[i + 1])) {
            return false;
        }
    }
    add(&result, "  %s\n", mutation->step != NULL ? mutation->step : "");
    *source = result;
    return true;
}

/* A new name has the prefix `z`, which changes its position in the compiled tables. */
static void
rename_some(struct text *source, uint64_t *seed)
{
    struct text states = {""};
    struct text attributes = {""};
    for (int i = 0; i < RENAMABLE; i++) {
        char old[16];
        char name[16];
        (void)snprintf(old, sizeof old, "@%s", renamable[i]);
        (void)snprintf(name, sizeof name, "z%s", renamable[i]);
        if (seed_below(seed, 3) == 0 && replace(source, old, name)) {
            add(isupper(old[1]) ? &states : &attributes, "%s: %s, ", renamable[i], name);
        }
    }
    add(source, "  states: {%s}\n  attributes: {%s}\n", states.of, attributes.of);
}

static void
define_versions(struct trial *trial, const struct mutation *mutation, uint64_t *seed)
{
    struct text first = {""};
    struct text second = {""};
    add(&first, "version: 1\n%s", trial->source.of);
    add(&second, "version: 2\n%smigrate:\n", trial->source.of);
    assert_true(mutate(&second, mutation));
    for (const struct mutation *safe = safe_mutations; safe < safe_mutations + SAFE; safe++) {
        bool fits = safe != mutation && (safe->step == NULL || mutation->step == NULL);
        if (fits && seed_below(seed, 6) == 0) {
            (void)mutate(&second, safe);
        }
    }
    rename_some(&second, seed);
    for (int twin = 0; twin < TWINS; twin++) {
        assert_true(world_define(&trial->worlds[twin], expand(trial, first.of).of)->changed);
        assert_true(world_define(&trial->worlds[twin], expand(trial, second.of).of)->changed);
    }
}

/* -- Observations ------------------------------------------------------------------------------ */

static const struct machine *
machine_of(struct world *world, uint16_t definition)
{
    return registry_get(store_registry(world->store), REGISTRY_PUBLISHED, definition)->machine;
}

static struct bytes
first_name(struct bytes name)
{
    return name.data[0] == 'z' ? bytes_make(name.data + 1, name.size - 1) : name;
}

/* Does not depend on the sequence of the names. */
static uint32_t
hash_values(struct bytes list)
{
    struct attributes_iterator iterator = attributes_begin(list);
    uint32_t sum = 0;
    for (struct attribute one; attributes_next(&iterator, &one);) {
        sum += (hash_crc32c(first_name(one.name)) | 1U) * hash_crc32c(one.value);
    }
    return sum;
}

static void
execute(struct world *world, struct command command, struct text *seen)
{
    uint64_t seq = apply_applied(world->apply)->seq;
    const struct command_result result = world_submit(world, &command, 1).commands[0];
    add(seen, "%s\n", result.failed ? error_code(result.outcomes->error) : "");
    while (seq < apply_applied(world->apply)->seq) {
        struct buf buf = {0};
        struct buf stock = {0};
        struct event_record event;
        world_event(world, ++seq, &buf, &event);
        if (event.movements.data != NULL) {
            movements_put(&stock, MOVEMENTS_RESOURCES, event.movements, seq);
        }
        struct bytes state = machine_state_name(machine_of(world, event.definition), event.to);
        add(seen, "%.*s %.*s %" PRId64 " %x %x\n", BYTES_FORMAT(event.id),
            BYTES_FORMAT(first_name(state)), event.deadline, hash_values(event.attributes),
            stock.size > 0 ? hash_crc32c(buf_bytes(&stock)) : 0);
        buf_free(&stock);
        buf_free(&buf);
    }
}

/* -- Commands ---------------------------------------------------------------------------------- */

static void
create_orders(const struct trial *trial, struct world *world)
{
    struct arena arena = {0};
    struct buf goods = {0};
    struct buf all = {0};
    struct text counts = {""};
    struct text words = {""};
    struct attributes_builder builder = attributes_build(&goods);
    add(&counts, "\x81%c%s\x02", (int)(0xa0 | strlen(trial->id)), trial->id); /* {stay7: 2} */
    attributes_append(&builder, bytes_text("goods"), VALUE_MAP, bytes_text(counts.of));
    add(&words, "arrival=%" PRId64 " bill=b$ cents=5 desk=front$ guest=g$ limit=8 room=attic$",
        world->time + ARRIVAL_S * SECOND);
    attributes_merge(&all, list_of(&arena, expand(trial, words.of).of), attributes_built(&builder));
    struct operation create = create_of(trial->id, trial->id, buf_bytes(&all));
    create.machine_version = 1;
    const struct command command = command_of(&create, 1, NULL);
    assert_applied(world_outcome(world, &command));
    assert_applied(world_create(world, expand(trial, "front$").of, "desk", "", NULL));
    buf_free(&all);
    buf_free(&goods);
    arena_free(&arena);
}

/* Lets time pass, and sends a random event. No order ends in the early steps. */
static struct text
take_step(struct world *world, const char *id, bool is_early, uint64_t choice)
{
    static const char *const events[] = {"edit",    "book", "book",   "wait", "refill",
                                         "invoice", "ring", "cancel", "leave"};
    struct text seen = {""};
    struct arena arena = {0};
    struct order_record record = world_numbers(world, id);
    world->time += SECOND * (int64_t)(1 + seed_below(&choice, is_early ? 2 : 5));
    for (; record.deadline != 0 && record.deadline <= world->time;
         record = world_numbers(world, id)) {
        execute(world, timer_of(id, record.entered_version, record.deadline), &seen);
    }
    char cents[16];
    bool is_renamed =
        machine_attribute_find(machine_of(world, record.definition), bytes_text("cents")) < 0;
    (void)snprintf(cents, sizeof cents, "%scents=%d", is_renamed ? "z" : "",
                   (int)seed_below(&choice, 10));
    uint64_t event = seed_below(&choice, sizeof events / sizeof events[0] - (is_early ? 2 : 0));
    struct operation operation =
        transition_of(id, events[event], event == 0 ? list_of(&arena, cents) : BYTES_NONE);
    execute(world, command_of(&operation, 1, NULL), &seen);
    arena_free(&arena);
    return seen;
}

/* Returns false if the order has a hazard. */
static bool
migrate(struct trial *trial)
{
    struct operation operation = {.kind = OPERATION_MIGRATE,
                                  .id = bytes_text(trial->id),
                                  .machine = bytes_text(trial->id),
                                  .machine_version = 2};
    const struct command command = command_of(&operation, 1, NULL);
    const struct outcome *outcome = world_outcome(&trial->worlds[MIGRATING], &command);
    assert_true((outcome->error == QO_OK) == (outcome->hazards == NULL));
    return outcome->error == QO_OK;
}

static enum verdict
play_trial(struct trial *trial, const struct mutation *mutation, uint64_t *seed)
{
    (void)snprintf(trial->id, sizeof trial->id, "stay%u", ++trial->number);
    define_versions(trial, mutation, seed);
    create_orders(trial, &trial->worlds[PLAIN]);
    create_orders(trial, &trial->worlds[MIGRATING]);
    for (uint64_t step = 0, moment = seed_below(seed, 5); step < STEPS; step++) {
        uint64_t choice = seed_next(seed);
        if (step == moment && !migrate(trial)) {
            return VERDICT_HAZARD;
        }
        if (strcmp(take_step(&trial->worlds[PLAIN], trial->id, step < moment, choice).of,
                   take_step(&trial->worlds[MIGRATING], trial->id, step < moment, choice).of) !=
            0) {
            return VERDICT_DIFFERENT;
        }
    }
    return VERDICT_EQUAL;
}

/* -- Rounds ------------------------------------------------------------------------------------ */

struct round {
    uint32_t verdicts[SAFE + UNSAFE][VERDICTS]; /* By mutation_at(). */
    uint64_t digest;                            /* The first bytes of the digest of all results. */
};

static const struct mutation *
mutation_at(int index)
{
    return index < SAFE ? &safe_mutations[index] : &unsafe_mutations[index - SAFE];
}

static void
open_worlds(struct trial *trial, uint8_t level)
{
    const struct command raise = {.kind = COMMAND_LEVEL, .level = level};
    add(&trial->source, "%s", stay_source);
    for (int twin = 0; twin < TWINS; twin++) {
        world_open(&trial->worlds[twin], 0);
        trial->worlds[twin].time = 100 * DAY;
        assert_true(world_outcome(&trial->worlds[twin], &raise)->changed);
        assert_true(world_define(&trial->worlds[twin], desk_source)->changed);
    }
}

static struct round
play_round(uint8_t level, uint64_t *seed)
{
    struct trial trial = {.number = 0};
    struct round round = {.digest = 0};
    open_worlds(&trial, level);
    for (int i = 0; i < TRIALS * (SAFE + UNSAFE); i++) {
        round.verdicts[i / TRIALS][play_trial(&trial, mutation_at(i / TRIALS), seed)]++;
    }
    round.digest = get_le64(apply_applied(trial.worlds[MIGRATING].apply)->digest.bytes);
    world_close(&trial.worlds[PLAIN]);
    world_close(&trial.worlds[MIGRATING]);
    return round;
}

static void
only_safe_changes_have_no_hazard(void **state)
{
    uint64_t seed = seed_init();
    (void)state;
    for (int rounds = 0; rounds <= SEED_ROUNDS(3); rounds++) {
        const struct round round = play_round(LEVEL_NEWEST, &seed);
        int failures = 0;
        for (int i = 0; i < SAFE + UNSAFE; i++) {
            const uint32_t *counts = round.verdicts[i];
            if (counts[i < SAFE ? VERDICT_EQUAL : VERDICT_HAZARD] != TRIALS) {
                printf("%s: %u with a hazard, %u equal, %u different\n", mutation_at(i)->name,
                       counts[VERDICT_HAZARD], counts[VERDICT_EQUAL], counts[VERDICT_DIFFERENT]);
                failures++;
            }
        }
        assert_int_equal(failures, 0);
    }
}

/* A second kind for `goods` would change the choices of `first_of`. */
static void
a_new_state_may_hold_a_kind_with_its_own_attribute(void **state)
{
    uint64_t seed = seed_init();
    struct trial trial = {.number = 0};
    struct mutation shared = held_kind_mutation;
    (void)state;
    shared.edits[MUTATION_STRINGS_MAX - 1] = "resources: {bins: @goods, ";
    open_worlds(&trial, LEVEL_NEWEST);
    assert_true(replace(&trial.source, "  spare:", "  tins: {type: counts}\n  spare:"));
    for (int is_supplied = 0; is_supplied <= 1; is_supplied++) {
        assert_int_equal(play_trial(&trial, &held_kind_mutation, &seed), VERDICT_EQUAL);
        assert_int_equal(play_trial(&trial, &shared, &seed), VERDICT_HAZARD);
        (void)replace(&trial.source, "refill: {supplies: {", "refill: {supplies: {bins: @goods, ");
    }
    world_close(&trial.worlds[PLAIN]);
    world_close(&trial.worlds[MIGRATING]);
}

/* Level 9 misses most changes, which shows that the comparison can fail. The digest is from a build
 * with the migrations of release 0.5.0. */
static void
level_9_keeps_its_results(void **state)
{
    uint64_t seed = 1;
    const struct round round = play_round(LEVEL_9, &seed);
    int missed = 0;
    (void)state;
    for (int i = SAFE; i < SAFE + UNSAFE; i++) {
        missed += round.verdicts[i][VERDICT_DIFFERENT] > 0;
    }
    assert_true(missed > UNSAFE / 2);
    assert_int_equal(round.digest, UINT64_C(0x11d680e06de53483));
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_safe_changes_have_no_hazard),
        cmocka_unit_test(a_new_state_may_hold_a_kind_with_its_own_attribute),
        cmocka_unit_test(level_9_keeps_its_results)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
