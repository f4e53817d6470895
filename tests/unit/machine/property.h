/*
 * property: the compiler either rejects a text, with a position and a reason that can be shown to a
 * client, or compiles it. If it compiles, machine_open() accepts the result, the machine can decide
 * events, and a second compilation gives the same bytes.
 */
#ifndef UNIT_MACHINE_PROPERTY_H
#define UNIT_MACHINE_PROPERTY_H

#include "support/test.h"

#include <string.h>

#include "common/arena.h"
#include "common/limits.h"
#include "machine/machine.h"

static inline void
expect_showable(const struct machine_error *error)
{
    size_t size = strnlen(error->why, sizeof error->why);
    assert_true(error->line >= 1 && error->column >= 1);
    assert_in_range(size, 1, QO_ERROR_MESSAGE_MAX);
    for (size_t i = 0; i < size; i++) {
        assert_true((uint8_t)error->why[i] >= 0x20);
    }
}

/* Tries every event in every state, without attributes. The event must be refused as an invalid
 * transition if, and only if, machine_allowed() does not list it. */
static inline void
expect_decidable(const struct machine *machine)
{
    struct buf out = {0};
    struct arena arena = {0};
    uint16_t allowed[QO_EVENTS_MAX];
    for (uint16_t state = 0; state < machine_state_count(machine); state++) {
        uint32_t count = machine_allowed(machine, state, allowed), next = 0;
        for (uint16_t event = 0; event < machine_event_count(machine); event++) {
            struct machine_command command = {.state = state,
                                              .event = event,
                                              .id = bytes_text("o-1"),
                                              .actor = bytes_text("timer"),
                                              .now = 1,
                                              .version = 2,
                                              .arena = &arena};
            struct machine_step step;
            struct machine_refusal refusal = {.when = BYTES_NONE};
            enum qo_error error = machine_transition(machine, &command, &out, &step, &refusal);
            bool listed = next < count && allowed[next] == event;
            assert_int_equal(error == QO_INVALID_TRANSITION && refusal.when.data == NULL, !listed);
            next += listed;
        }
        assert_int_equal(next, count);
    }
    buf_free(&out);
    arena_free(&arena);
}

/* Checks the property for one text. Returns whether the text is a valid definition. */
static inline bool
expect_rejected_or_usable(struct bytes text)
{
    struct buf compiled = {0}, again = {0};
    struct machine_error error;
    bool usable = machine_compile(text, &compiled, &error) == QO_OK;
    if (usable) {
        struct machine *machine = machine_open(buf_bytes(&compiled));
        assert_non_null(machine);
        assert_int_equal(machine_compile(text, &again, &error), QO_OK);
        assert_true(bytes_equal(buf_bytes(&compiled), buf_bytes(&again)));
        expect_decidable(machine);
        machine_close(machine);
    } else {
        expect_showable(&error);
        assert_int_equal(compiled.size, 0);
    }
    buf_free(&compiled);
    buf_free(&again);
    return usable;
}

#endif
