/*
 * Goal: if the compiler accepts a definition, no order refuses the event of a timeout.
 * Method: random definitions, whose timeouts send events with random conditions and actions. If the
 * compiler accepts a definition, orders are created and changed with random attributes, and in each
 * state that they reach the timeout must succeed.
 */
#include "support/test.h"

#include "support/seed.h"
#include "unit/machine/author.h"
#include "unit/machine/support.h"

/* Values for the attributes that attributes() in author.h declares, sorted by name. */
static const struct {
    const char *name;
    struct {
        enum value_type type;
        const char *encoded;
    } values[2];
} samples[] = {
    {"back", {{VALUE_MAP, "\x81\xa1m\x05"}, {VALUE_NIL, "\xc0"}}},
    {"cents", {{VALUE_INTEGER, "\x07"}, {VALUE_NIL, "\xc0"}}},
    {"colour", {{VALUE_TEXT, "\xa3RED"}, {VALUE_NIL, "\xc0"}}},
    {"driver",
     {{VALUE_TEXT, "\xa3"
                   "d-7"},
      {VALUE_NIL, "\xc0"}}},
    {"items", {{VALUE_MAP, "\x81\xa1m\x02"}, {VALUE_MAP, "\x81\xa1m\x03"}}},
    {"list", {{VALUE_LIST, "\x91\xa3o-2"}, {VALUE_LIST, "\x90"}}},
    {"note", {{VALUE_TEXT, "\xa1n"}, {VALUE_NIL, "\xc0"}}},
    {"paid", {{VALUE_BOOLEAN, "\xc3"}, {VALUE_BOOLEAN, "\xc2"}}},
    {"total", {{VALUE_INTEGER, "\x07"}, {VALUE_INTEGER, "\x09"}}},
    {"tries", {{VALUE_INTEGER, "\x01"}, {VALUE_NIL, "\xc0"}}},
    {"until", {{VALUE_INTEGER, "\x64"}, {VALUE_NIL, "\xc0"}}},
};

/* Includes each attribute with a probability of `percent`. */
static struct bytes
some_attributes(uint64_t *prng, uint32_t percent, struct arena *arena)
{
    struct buf list = {0};
    struct attributes_builder builder = attributes_build(&list);
    for (size_t i = 0; i < sizeof samples / sizeof samples[0]; i++) {
        if (seed_below(prng, 100) < percent) {
            uint64_t which = seed_below(prng, 2);
            const char *encoded = samples[i].values[which].encoded;
            attributes_append(&builder, bytes_text(samples[i].name), samples[i].values[which].type,
                              bytes_text(encoded));
        }
    }
    struct bytes copy = arena_copy(arena, attributes_built(&builder));
    buf_free(&list);
    return copy;
}

static struct machine_command
command_of(struct bytes held, struct bytes brought, struct arena *arena)
{
    return (struct machine_command){.held = held,
                                    .brought = brought,
                                    .id = bytes_text("o-1"),
                                    .actor = bytes_text("eva"),
                                    .now = 1000000,
                                    .version = 2,
                                    .arena = arena};
}

/* Executes the timeout of the state, which must succeed. Returns false if the state has none. */
static bool
expect_timeout(const struct machine *machine, uint16_t state, struct bytes held,
               struct arena *arena, const char *source)
{
    int64_t after_us;
    struct buf out = {0};
    struct machine_step step;
    struct machine_refusal refusal = {.attribute = bytes_text("")};
    struct machine_command command = command_of(held, BYTES_NONE, arena);
    command.state = state;
    if (!machine_state_timeout(machine, state, &after_us, &command.event)) {
        return false;
    }
    command.actor = bytes_text("timer");
    if (machine_transition(machine, &command, &out, &step, &refusal) != QO_OK) {
        fail_msg("in %.*s the timeout is refused, %.*s %s: %s",
                 BYTES_FORMAT(machine_state_name(machine, state)), BYTES_FORMAT(refusal.attribute),
                 machine_why_text(refusal.why), source);
    }
    buf_free(&out);
    return true;
}

/* Sends random events to an order. Returns the number of timeouts that were tried. */
static uint32_t
send_random_events(const struct machine *machine, uint64_t *prng, struct arena *arena,
                   const char *source)
{
    enum { STEPS = 12 };
    struct buf out = {0};
    struct machine_step step;
    struct machine_refusal refusal;
    struct machine_command command =
        command_of(BYTES_NONE, some_attributes(prng, 80, arena), arena);
    uint32_t timeouts = 0;
    if (machine_create(machine, &command, &out, &step, &refusal) != QO_OK) {
        buf_free(&out);
        return 0;
    }
    uint16_t state = step.to;
    struct bytes held = arena_copy(arena, step.held);
    for (uint32_t i = 0; i < STEPS && !machine_state_final(machine, state); i++) {
        timeouts += expect_timeout(machine, state, held, arena, source);
        command = command_of(held, some_attributes(prng, i % 2 == 0 ? 0 : 30, arena), arena);
        command.state = state;
        command.event = (uint16_t)seed_below(prng, machine_event_count(machine));
        if (machine_transition(machine, &command, &out, &step, &refusal) == QO_OK) {
            state = step.to;
            held = arena_copy(arena, step.held);
        }
    }
    buf_free(&out);
    return timeouts;
}

static void
timeouts_of_accepted_definitions_are_never_refused(void **state)
{
    enum { ROUNDS = SEED_ROUNDS(6000), ORDERS = 100 };
    uint64_t prng = seed_init();
    uint32_t accepted = 0, timeouts = 0;
    struct arena arena = {0};
    (void)state;
    for (uint32_t round = 0; round < ROUNDS; round++) {
        struct author author = {.content = seed_next(&prng), .arena = &arena, .daring = true};
        const char *source = definition_text(&author);
        struct buf compiled = {0};
        struct machine_error error;
        if (machine_compile(bytes_text(source), &compiled, &error) == QO_OK) {
            struct machine *machine = machine_open(buf_bytes(&compiled));
            for (uint32_t i = 0; i < ORDERS; i++) {
                timeouts += send_random_events(machine, &prng, &arena, source);
            }
            machine_close(machine);
            accepted++;
        }
        buf_free(&compiled);
        arena_reset(&arena);
    }
    arena_free(&arena);
    if (accepted < ROUNDS / 50 || accepted > ROUNDS / 2 || timeouts < ROUNDS / 2) {
        fail_msg("%u of %u were accepted, with %u timeouts: this tests too little", accepted,
                 (unsigned)ROUNDS, timeouts);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(timeouts_of_accepted_definitions_are_never_refused),
    };
    return cmocka_run_group_tests_name("machine/timeouts", tests, NULL, NULL);
}
