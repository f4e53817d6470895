/*
 * Goal: after a plan without hazards, no effect between two machines is refused, whichever versions
 *     their orders have.
 * Method: two real stores get the same random commands for bags, which send events to payments and
 *     create refunds. One keeps the first versions. The other gets each random change in which
 *     links_check() finds no fault, and migrates orders at random moments. Their results and the
 *     amounts that arrive must be equal. Fixed cases show which names are translated.
 */
#include "support/test.h"

#include "common/level.h"
#include "machine/lineage.h"
#include "machine/links.h"
#include "support.h"
#include "support/seed.h"

enum { SLOTS = 4, STEPS = 500, NAMES = 3, SOURCE_SIZE = 1024 };
enum { BAG, PAYMENT, MACHINES };
enum { PLAIN, CHANGING, TWINS };
enum { BOTH = 3 };

static const char *const machine_names[] = {"bag", "payment"};
static const char *const amount_names[NAMES] = {"amount", "cents", "sum_due"};
/* By a set of two bits. */
static const char *const kind_lists[] = {NULL, "CARD", "CASH", "CARD, CASH"};
static const char *const event_names[] = {NULL, "settle", "capture"};

/* A version of either machine. A bag has only one of the events, which it sends. */
struct shape {
    uint32_t version, amount, events, kinds, max;
    const char *step; /* Under `migrate`, for the amount. */
};

struct round {
    struct world worlds[TWINS];
    struct shape shapes[MACHINES];
    char ids[MACHINES][SLOTS][16];
    const struct machine *live[MACHINES * SLOTS]; /* Their versions, during a plan. */
    uint32_t orders, faults;
};

static uint64_t plans_with_faults, uploads, translations;

static struct world
world_at(uint8_t level)
{
    struct world world;
    world_open(&world, 0);
    (void)world_outcome(&world, &(struct command){.kind = COMMAND_LEVEL, .level = level});
    return world;
}

/* -- Definitions ------------------------------------------------------------------------------- */

static void
write_bag(char *out, const struct shape *own)
{
    const char *amount = amount_names[own->amount];
    (void)snprintf(out, SOURCE_SIZE,
                   "machine: bag\nversion: %u\ninitial: A\nattributes:\n"
                   "  total: {type: integer, required: true, max: %u}\n"
                   "  kind: {type: enum, required: true, values: [%s]}\n"
                   "  payment: {type: string}\n  refund: {type: string}\n"
                   "states: {A: {timeout: {after: 1s, event: lapse}}, B: {final: true}}\nevents:\n"
                   "  charge: {from: A, then: [{order: payment, event: %s, "
                   "with: {%s: total, kind: kind}}]}\n"
                   "  lapse: {from: A, to: B, then: [{create: payment, id: refund, optional: true, "
                   "with: {%s: total}}]}\n",
                   own->version, own->max, kind_lists[own->kinds], event_names[own->events], amount,
                   amount);
}

static void
write_payment(char *out, const struct shape *own, const struct shape *before)
{
    const char *amount = amount_names[own->amount];
    int size = snprintf(out, SOURCE_SIZE,
                        "machine: payment\nversion: %u\ninitial: A\nattributes:\n"
                        "  %s: {type: integer, max: %u, indexed: true, personal: true}\n"
                        "  kind: {type: enum, values: [%s]}\n"
                        "states: {A: {}, B: {final: true}}\nevents:\n  close: {from: A, to: B}\n",
                        own->version, amount, own->max, kind_lists[own->kinds]);
    for (uint32_t event = 1; event <= 2; event++) {
        if ((own->events & event) != 0) {
            size += snprintf(out + size, SOURCE_SIZE - (size_t)size,
                             "  %s: {from: A, when: %s > 0, requires: [%s, kind]}\n",
                             event_names[event], amount, amount);
        }
    }
    size += snprintf(out + size, SOURCE_SIZE - (size_t)size, "migrate:\n  attributes: {%s: %s}\n",
                     amount_names[before->amount], amount);
    if (own->step != NULL) {
        bool sets = strcmp(own->step, "set") == 0;
        (void)snprintf(out + size, SOURCE_SIZE - (size_t)size, "  %s%s%s\n",
                       sets ? "set: {" : "drop: [", amount, sets ? ": 1}" : "]");
    }
}

static void
write_source(char *out, int machine, const struct shape *own, const struct shape *before)
{
    if (machine == BAG) {
        write_bag(out, own);
    } else {
        write_payment(out, own, before);
    }
}

static void
define(struct world *world, int machine, const struct shape *own, const struct shape *before)
{
    char source[SOURCE_SIZE];
    write_source(source, machine, own, before);
    assert_true(world_define(world, source)->changed);
}

static struct shape
change_shape(int machine, struct shape shape, uint64_t *seed)
{
    uint32_t choice = (uint32_t)seed_below(seed, 6);
    shape.version++;
    shape.step = seed_below(seed, 40) != 0 ? NULL : seed_below(seed, 2) ? "set" : "drop";
    switch (seed_below(seed, 5)) {
    case 0:
        shape.events = 1 + choice % (machine == BAG ? 2 : BOTH);
        break;
    case 1:
        shape.kinds = 1 + choice % BOTH;
        break;
    case 2:
        shape.max = choice % 2 == 0 ? 9 : 99;
        break;
    default:
        shape.amount = choice % NAMES;
    }
    return shape;
}

/* -- Plans ------------------------------------------------------------------------------------- */

static const struct machine *
latest_of(struct world *world, struct bytes name)
{
    return registry_find(store_registry(world->store), REGISTRY_PUBLISHED, name, 0)->machine;
}

static const struct machine *
machine_of(struct world *world, uint16_t definition)
{
    return registry_get(store_registry(world->store), REGISTRY_PUBLISHED, definition)->machine;
}

static bool
is_wanted(void *context, const struct machine *sender, const struct machine *receiver)
{
    (void)context;
    (void)sender;
    (void)receiver;
    return true;
}

static bool
is_stored(void *context, const struct machine *version)
{
    struct round *round = context;
    return machine_version(version) <=
           machine_version(latest_of(&round->worlds[CHANGING], machine_name(version)));
}

/* Refunds are omitted: they neither send nor receive effects. */
static bool
has_live_orders(void *context, const struct machine *version)
{
    struct round *round = context;
    for (int i = 0; i < MACHINES * SLOTS; i++) {
        if (round->live[i] == version) {
            return true;
        }
    }
    return false;
}

static void
count_fault(void *context, const struct link_fault *fault)
{
    (void)fault;
    ((struct round *)context)->faults++;
}

static struct machine *
open_planned(int machine, const struct shape *own, const struct shape *before,
             const struct machine *stored)
{
    char source[SOURCE_SIZE];
    struct buf compiled = {0};
    struct machine_error error;
    write_source(source, machine, own, before);
    struct machine *planned = machine_compile(bytes_text(source), &compiled, &error) == QO_OK
                                  ? machine_open(buf_bytes(&compiled))
                                  : NULL;
    buf_free(&compiled);
    if (planned == NULL || !lineage_link(planned, stored, &error)) {
        fail_msg("%s%s", source, error.why);
    }
    return planned;
}

/* Changes one machine or both, if the plan has no fault. */
static void
try_change(struct round *round, uint64_t *seed)
{
    struct world *world = &round->worlds[CHANGING];
    const uint64_t changed = 1 + seed_below(seed, BOTH);
    struct machine *planned[MACHINES] = {NULL, NULL};
    const struct machine *latest[MACHINES];
    struct shape next[MACHINES];
    for (int i = 0; i < MACHINES; i++) {
        latest[i] = latest_of(world, bytes_text(machine_names[i]));
        next[i] = change_shape(i, round->shapes[i], seed);
        if ((changed >> i & 1) != 0) {
            latest[i] = planned[i] = open_planned(i, &next[i], &round->shapes[i], latest[i]);
        }
    }
    for (int i = 0; i < MACHINES * SLOTS; i++) {
        const char *id = round->ids[i / SLOTS][i % SLOTS];
        round->live[i] = machine_of(world, world_numbers(world, id).definition);
    }
    round->faults = 0;
    links_check(&(struct links){latest, MACHINES, round, is_wanted, is_stored, has_live_orders,
                                count_fault});
    plans_with_faults += round->faults > 0;
    for (int i = 0; i < MACHINES; i++) {
        if (planned[i] != NULL && round->faults == 0) {
            define(world, i, &next[i], &round->shapes[i]);
            round->shapes[i] = next[i];
            uploads++;
        }
        machine_close(planned[i]);
    }
}

/* -- Commands ---------------------------------------------------------------------------------- */

struct arrival {
    struct bytes name;
    int64_t amount;
};

/* Returns the amount that the last event has brought to a payment, or -1. */
static struct arrival
last_arrival(struct world *world)
{
    struct buf buf = {0};
    struct event_record event;
    struct arrival arrival = {.amount = -1};
    world_event(world, apply_applied(world->apply)->seq, &buf, &event);
    for (int i = 0; i < NAMES; i++) {
        struct attribute one;
        if (attributes_find(event.attributes, bytes_text(amount_names[i]), &one)) {
            arrival = (struct arrival){bytes_text(amount_names[i]), value_integer(one.value)};
        }
    }
    buf_free(&buf);
    return arrival;
}

static void
count_translation(struct world *world, const char *bag)
{
    struct arrival arrival = last_arrival(world);
    const struct definition *sender = registry_get(store_registry(world->store), REGISTRY_PUBLISHED,
                                                   world_numbers(world, bag).definition);
    char sent[32];
    (void)snprintf(sent, sizeof sent, "{%.*s: total", BYTES_FORMAT(arrival.name));
    struct bytes wanted = bytes_text(sent);
    bool is_same = false;
    for (size_t at = 0; at + wanted.size <= sender->source.size; at++) {
        is_same = is_same || bytes_equal(bytes_make(sender->source.data + at, wanted.size), wanted);
    }
    translations += !is_same;
}

static void
charge_bag(struct round *round, const char *id)
{
    enum qo_error error = world_send(&round->worlds[PLAIN], id, "charge", "", NULL)->error;
    assert_int_equal(world_send(&round->worlds[CHANGING], id, "charge", "", NULL)->error, error);
    if (error == QO_OK) { /* Otherwise the payment has ended. */
        assert_int_equal(last_arrival(&round->worlds[CHANGING]).amount,
                         last_arrival(&round->worlds[PLAIN]).amount);
        count_translation(&round->worlds[CHANGING], id);
    }
}

static void
end_order(struct round *round, int machine, const char *id)
{
    for (struct world *world = round->worlds; world < round->worlds + TWINS; world++) {
        if (machine == PAYMENT) {
            assert_applied(world_send(world, id, "close", "", NULL));
            continue;
        }
        struct order_record record = world_numbers(world, id);
        const struct command timer = timer_of(id, record.entered_version, record.deadline);
        world->time = record.deadline > world->time ? record.deadline : world->time;
        assert_int_equal(world_submit(world, &timer, 1).events_count, 2);
    }
    assert_int_equal(last_arrival(&round->worlds[CHANGING]).amount,
                     last_arrival(&round->worlds[PLAIN]).amount);
}

static void
create_order(struct round *round, int machine, uint64_t slot, uint64_t *seed)
{
    const struct shape *bag = &round->shapes[BAG];
    char *id = round->ids[machine][slot];
    char values[64] = "";
    (void)snprintf(id, sizeof round->ids[0][0], "o%u", round->orders++);
    if (machine == BAG) {
        (void)snprintf(values, sizeof values, "kind=%s,payment=%s,total=%u",
                       kind_lists[bag->kinds == BOTH ? 1 + seed_below(seed, 2) : bag->kinds],
                       round->ids[PAYMENT][seed_below(seed, SLOTS)],
                       1 + (uint32_t)seed_below(seed, bag->max));
    }
    for (int i = 0; i < TWINS; i++) {
        assert_applied(world_create(&round->worlds[i], id, machine_names[machine], values, NULL));
    }
}

/* An order that does not satisfy the latest version stays. */
static void
migrate_order(struct round *round, int machine, const char *id)
{
    struct operation operation = {.kind = OPERATION_MIGRATE,
                                  .id = bytes_text(id),
                                  .machine = bytes_text(machine_names[machine]),
                                  .machine_version = round->shapes[machine].version};
    const struct command command = command_of(&operation, 1, NULL);
    (void)world_outcome(&round->worlds[CHANGING], &command);
}

static void
take_step(struct round *round, uint64_t *seed)
{
    int machine = (int)seed_below(seed, MACHINES);
    uint64_t slot = seed_below(seed, SLOTS);
    uint64_t action = seed_below(seed, 10);
    if (action == 0) {
        try_change(round, seed);
    } else if (action < 3) {
        migrate_order(round, machine, round->ids[machine][slot]);
    } else if (action < (machine == BAG ? 6 : 4)) {
        end_order(round, machine, round->ids[machine][slot]);
        create_order(round, machine, slot, seed);
    } else {
        charge_bag(round, round->ids[BAG][slot]);
    }
}

static void
play_round(uint64_t *seed)
{
    struct round round = {.worlds = {world_at(LEVEL_NEWEST), world_at(LEVEL_NEWEST)},
                          .shapes = {{1, 0, 1, BOTH, 99, NULL}, {1, 0, BOTH, BOTH, 99, NULL}}};
    for (int machine = MACHINES - 1; machine >= 0; machine--) {
        for (int i = 0; i < TWINS; i++) {
            define(&round.worlds[i], machine, &round.shapes[machine], &round.shapes[machine]);
        }
        for (uint64_t slot = 0; slot < SLOTS; slot++) {
            create_order(&round, machine, slot, seed);
        }
    }
    for (int step = 1; step <= STEPS; step++) {
        take_step(&round, seed);
        if (step == STEPS / 2) {
            world_reopen(&round.worlds[CHANGING]);
        }
    }
    for (int i = 0; i < TWINS; i++) {
        world_close(&round.worlds[i]);
    }
}

static void
no_effect_is_refused_after_a_clean_plan(void **state)
{
    uint64_t seed = seed_init();
    (void)state;
    for (int round = 0; round < SEED_ROUNDS(20); round++) {
        play_round(&seed);
    }
    assert_true(plans_with_faults > 0 && uploads > 0 && translations > 0);
}

/* -- Fixed cases ------------------------------------------------------------------------------- */

/* The payment has three versions, each given by the name of its amount and its step. */
struct translation {
    uint8_t level, names[3];
    const char *steps[3];
    uint32_t sent, receiver; /* A name and a version. */
    bool arrives;
};

static void
check_translation(const struct translation *one)
{
    struct world world = world_at(one->level);
    struct shape before = {0, 0, 1, BOTH, 99, NULL};
    for (uint32_t v = 0; v < 3; v++) {
        const struct shape own = {v + 1, one->names[v], 1, BOTH, 99, one->steps[v]};
        define(&world, PAYMENT, &own, &before);
        before = own;
        if (own.version == one->receiver) {
            assert_applied(world_create(&world, "p", "payment", "", NULL));
        }
    }
    define(&world, BAG, &(struct shape){1, one->sent, 1, BOTH, 99, NULL}, NULL);
    assert_applied(world_create(&world, "b", "bag", "kind=CARD,payment=p,total=7", NULL));
    enum qo_error error = world_send(&world, "b", "charge", "", NULL)->error;
    assert_int_equal(error, one->arrives ? QO_OK : QO_INVALID_ATTRIBUTE);
    assert_int_equal(last_arrival(&world).amount, one->arrives ? 7 : -1);
    world_close(&world);
}

static void
names_are_translated_only_if_the_unit_stays(void **state)
{
    static const struct translation cases[] = {
        {LEVEL_9, {0, 1, 2}, {NULL}, 0, 3, true},
        {LEVEL_9, {0, 1, 2}, {NULL}, 2, 1, true},
        {LEVEL_8, {0, 1, 2}, {NULL}, 0, 3, false},
        {LEVEL_9, {0, 1, 2}, {NULL, "set"}, 0, 3, false},
        {LEVEL_9, {0, 1, 2}, {NULL, "drop"}, 2, 1, false},
        {LEVEL_9, {0, 1, 2}, {NULL, "set"}, 1, 3, true},
        {LEVEL_9, {0, 1, 2}, {NULL, NULL, "set"}, 0, 2, true},
        {LEVEL_9, {0, 1, 1}, {NULL, NULL, "set"}, 1, 1, false}, /* The name has had two units. */
        {LEVEL_9, {0, 0, 1}, {NULL, "set"}, 0, 3, false},
        {LEVEL_9, {0, 0, 1}, {NULL, "set"}, 0, 2, true}, /* A known name always arrives. */
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        check_translation(&cases[i]);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_are_translated_only_if_the_unit_stays),
        cmocka_unit_test(no_effect_is_refused_after_a_clean_plan),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
