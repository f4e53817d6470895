/*
 * Goal: a later version corrects the `migrate` of an earlier one, but only from level 9 on.
 * Method: migrate an order of version 1 through further versions, and read one of its values.
 */
#include "support/test.h"

#include "apply/hazards.h"
#include "common/attributes.h"
#include "keep_support.h"

enum { STEPS_MAX = 3, REFUSED = -1, NOT_STORED = -2 };

#define PRICE "price: {type: integer}"
#define COST "cost: {type: integer}"
#define FEE PRICE ", fee: {type: integer}"

struct step {
    const char *attributes, *migrate;
};

struct example {
    const char *name;
    struct step steps[STEPS_MAX]; /* The versions from 2 on. In version 1, `price` is 100. */
    const char *attribute;
    int64_t at_level_8, at_level_9;
    const char *hazard; /* A part of a message at level 9, or NULL if there is no hazard. */
};

static const struct example examples[] = {
    {"the latest default",
     {{FEE, "default: {fee: 5000}"}, {FEE, "default: {fee: 50}"}},
     "fee",
     5000,
     50,
     NULL},
    {"a default under a new name",
     {{FEE, "default: {fee: 5000}"},
      {PRICE ", tip: {type: integer}", "attributes: {fee: tip}, default: {tip: price / 2}"}},
     "tip",
     5000,
     50,
     NULL},
    {"a default that fails",
     {{FEE, "default: {fee: 1 / (price - 100)}"}, {FEE, "default: {fee: 50}"}},
     "fee",
     REFUSED,
     50,
     NULL},
    {"a default in a new unit",
     {{FEE, "default: {fee: 5}"}, {FEE, "set: {fee: fee * 100}"}, {FEE, "default: {fee: 450}"}},
     "fee",
     500,
     450,
     NULL},
    {"a value that the order has",
     {{FEE, "default: {price: 1}"}, {FEE, "default: {price: 2}"}},
     "price",
     100,
     100,
     NULL},
    {"a sum with a constant default",
     {{FEE, "default: {fee: 5000}, set: {price: price + fee}"}, {FEE, "default: {fee: 50}"}},
     "price",
     5100,
     150,
     "is replaced"},
    {"a sum with a computed default",
     {{FEE, "default: {fee: 5000}, set: {price: price + fee}"}, {FEE, "default: {fee: price / 2}"}},
     "price",
     5100,
     100,
     "before `fee` gets its latest `default`"},
    {"a forgotten rename",
     {{COST, ""}, {COST, "attributes: {price: cost}"}},
     "cost",
     NOT_STORED,
     100,
     NULL},
    {"a forgotten rename before other steps",
     {{COST, "default: {cost: 1}, set: {cost: cost * 3}"}, {COST, "attributes: {price: cost}"}},
     "cost",
     NOT_STORED,
     300,
     "`cost` is replaced"},
    {"a repeated rename",
     {{COST, "attributes: {price: cost}"}, {COST, "attributes: {price: cost}"}},
     "cost",
     NOT_STORED,
     100,
     NULL},
    {"a rename of an old name",
     {{COST, "attributes: {price: cost}"}, {"sum: {type: integer}", "attributes: {price: sum}"}},
     "sum",
     NOT_STORED,
     100,
     NULL},
    {"names of one version",
     {{FEE, ""},
      {"fee: {type: integer}", ""},
      {"fee: {type: integer}", "attributes: {price: fee}"}},
     "fee",
     NOT_STORED,
     NOT_STORED,
     NULL},
};

static bool
define(struct world *world, const char *name, uint32_t version, struct step step)
{
    char source[512];
    (void)snprintf(source, sizeof source,
                   "machine: %s\nversion: %u\ninitial: A\nattributes: {%s}\nmigrate: {%s}\n"
                   "states: {A: {}, B: {final: true}}\nevents: {end: {from: A, to: B}}\n",
                   name, version, step.attributes, step.migrate);
    return world_define(world, source)->error == QO_OK;
}

static void
assert_hazard(const struct hazard *hazard, const char *part)
{
    struct buf messages = {0};
    for (; hazard != NULL; hazard = hazard->next) {
        buf_append(&messages, hazard->message.data, hazard->message.size);
    }
    buf_put_u8(&messages, 0);
    if (part == NULL ? messages.size > 1 : strstr((const char *)messages.data, part) == NULL) {
        fail_msg("unexpected hazards: %s", (const char *)messages.data);
    }
    buf_free(&messages);
}

/* The machine and its order both have the name `id`. */
static int64_t
play(struct world *world, const char *id, const struct example *example)
{
    struct operation operation = {.kind = OPERATION_MIGRATE,
                                  .id = bytes_text(id),
                                  .machine = bytes_text(id),
                                  .machine_version = 1,
                                  .accepted = 1U << HAZARD_VALUES};
    assert_true(define(world, id, 1, (struct step){PRICE, ""}));
    assert_int_equal(world_create(world, id, id, "price=100", NULL)->error, QO_OK);
    for (int i = 0; i < STEPS_MAX && example->steps[i].attributes != NULL; i++) {
        if (!define(world, id, ++operation.machine_version, example->steps[i])) {
            return NOT_STORED;
        }
    }
    const struct command command = command_of(&operation, 1, NULL);
    const struct outcome *outcome = world_outcome(world, &command);
    if (outcome->error != QO_OK) {
        return REFUSED;
    }
    if (apply_applied(world->apply)->level == LEVEL_9) {
        assert_hazard(outcome->hazards, example->hazard);
    }
    struct buf buf = {0};
    struct order_record record = {0};
    struct attribute found = {0};
    assert_true(world_record(world, id, &buf, &record));
    assert_true(attributes_find(record.attributes, bytes_text(example->attribute), &found));
    int64_t value = value_integer(found.value);
    buf_free(&buf);
    return value;
}

static void
play_examples(struct world *world, uint8_t level)
{
    const struct command raise = {.kind = COMMAND_LEVEL, .level = level};
    assert_true(world_outcome(world, &raise)->changed);
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        char id[16];
        (void)snprintf(id, sizeof id, "m%u-%zu", level, i);
        int64_t value = play(world, id, &examples[i]);
        if (value != (level == LEVEL_8 ? examples[i].at_level_8 : examples[i].at_level_9)) {
            fail_msg("%s, level %u: %lld", examples[i].name, level, (long long)value);
        }
    }
}

static void
later_versions_correct_earlier_ones(void **state)
{
    struct world world;
    (void)state;
    world_open(&world, 0);
    play_examples(&world, LEVEL_8);
    play_examples(&world, LEVEL_9);
    world_reopen(&world); /* Links the versions again. */
    world_close(&world);
}

/* Migrates a new order in A, and returns its hazards. Version 1 has `price`, but no value for it.
 */
static const struct hazard *
migrate_immutable(struct world *world, const char *id, const char *events, const char *migrate)
{
    char source[512];
    (void)snprintf(source, sizeof source,
                   "machine: %s\nversion: 2\ninitial: NEW\nmigrate: {%s}\n"
                   "attributes: {price: {type: integer, immutable: true}}\n"
                   "states: {NEW: {}, A: {}, C: {}, B: {final: true}}\nevents: {%s}\n",
                   id, migrate, events);
    assert_true(define(world, id, 1, (struct step){PRICE, ""}));
    assert_int_equal(world_create(world, id, id, "", NULL)->error, QO_OK);
    assert_int_equal(world_define(world, source)->error, QO_OK);
    struct operation operation = {.kind = OPERATION_MIGRATE,
                                  .id = bytes_text(id),
                                  .machine = bytes_text(id),
                                  .machine_version = 2};
    const struct command command = command_of(&operation, 1, NULL);
    const struct outcome *outcome = world_outcome(world, &command);
    assert_true((outcome->error == QO_OK) == (outcome->hazards == NULL));
    return outcome->hazards;
}

#define EVENTS(start, end)                                                                         \
    "start: {from: NEW, to: A" start "}, go: {from: A, to: C}, end: {from: C, to: B" end "}"

static void
early_immutable_value_is_a_hazard(void **state)
{
    static const char blocked[] = "`price` gets a value, so `end` can no longer set it";
    static const struct {
        const char *events, *migrate, *hazard;
    } cases[] = {
        {EVENTS("", ", requires: [price]"), "default: {price: 0}", blocked},
        {EVENTS("", ", accepts: [price]"), "set: {price: price * 10}", blocked},
        {EVENTS("", ", set: {price: 5}"), "default: {price: 0}", blocked},
        {EVENTS("", ", requires: [price]"), "", NULL},
        {EVENTS(", accepts: [price]", ""), "default: {price: 0}", NULL},
        {EVENTS(", requires: [price]", ", accepts: [price]"), "default: {price: 0}", NULL}};
    struct world world;
    (void)state;
    world_open(&world, 0);
    for (uint8_t level = LEVEL_8; level <= LEVEL_9; level++) {
        const struct command raise = {.kind = COMMAND_LEVEL, .level = level};
        assert_true(world_outcome(&world, &raise)->changed);
        for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
            char id[32];
            (void)snprintf(id, sizeof id, "m%u-%zu", level, i);
            assert_hazard(migrate_immutable(&world, id, cases[i].events, cases[i].migrate),
                          level == LEVEL_9 ? cases[i].hazard : NULL);
        }
    }
    world_close(&world);
}

static void
renamed_values_need_level_9(void **state)
{
    static const char source[] =
        "machine: m\nversion: 2\ninitial: A\nattributes: {size: {type: enum, values: [SMALL]}}\n"
        "states: {A: {}, B: {final: true}}\nevents: {end: {from: A, to: B}}\n"
        "migrate: {values: {size: {S: SMALL}}}\n";
    struct buf compiled = {0};
    struct machine_error error;
    (void)state;
    assert_int_equal(machine_compile(bytes_text(source), &compiled, &error), QO_OK);
    assert_int_equal(machine_level(buf_bytes(&compiled)), LEVEL_9);
    for (size_t size = 0; size < compiled.size; size++) {
        assert_null(machine_open(bytes_make(compiled.data, size)));
    }
    compiled.data[0]--; /* The format of level 8. */
    assert_null(machine_open(buf_bytes(&compiled)));
    buf_free(&compiled);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(later_versions_correct_earlier_ones),
                                       cmocka_unit_test(early_immutable_value_is_a_hazard),
                                       cmocka_unit_test(renamed_values_need_level_9)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
