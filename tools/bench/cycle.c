/* See cycle.h. Thread: main. */
#include "cycle.h"

#include <stdio.h>

#include "builtin.h"
#include "common/arena.h"
#include "common/attributes.h"
#include "machine/machine.h"
#include "machine/zones.h"

struct bytes
cycle_builtin(void)
{
    return bytes_make(builtin_machine, sizeof builtin_machine);
}

/* Finds an event that leads to another state and accepts the attribute `note`. If there are
 * several, returns the first one in alphabetical order. */
static struct cycle_step
find_step(const struct machine *machine, uint16_t state, struct bytes note, struct arena *arena,
          struct buf *scratch)
{
    uint16_t events[QO_EVENTS_MAX];
    uint32_t count = machine_allowed(machine, state, events);
    for (uint32_t i = 0; i < count; i++) {
        struct machine_command command = {
            .state = state, .event = events[i], .brought = note, .arena = arena};
        struct machine_step step;
        struct machine_refusal refusal;
        buf_clear(scratch);
        if (machine_transition(machine, &command, scratch, &step, &refusal) == QO_OK &&
            !step.stays) {
            return (struct cycle_step){.exists = true,
                                       .to = step.to,
                                       .event = machine_event_name(machine, events[i]),
                                       .from_name = machine_state_name(machine, state),
                                       .to_name = machine_state_name(machine, step.to)};
        }
    }
    return (struct cycle_step){.exists = false, .from_name = machine_state_name(machine, state)};
}

/* Checks that orders can be created without attributes. */
static bool
can_create(const struct cycle *cycle, struct arena *arena, struct buf *scratch)
{
    struct machine_step created;
    struct machine_refusal refusal;
    const struct machine_command command = {.arena = arena};
    if (machine_create(cycle->machine, &command, scratch, &created, &refusal) == QO_OK) {
        return true;
    }
    fprintf(stderr,
            "quorder-bench: machine '%.*s' is unsuitable, because its orders need attributes. Omit "
            "--machine to use the built-in one.\n",
            BYTES_FORMAT(cycle->name));
    return false;
}

/* Finds the event to send in each state. Returns false after printing the reason if the machine is
 * unsuitable (cycle.h). */
static bool
find_steps(struct cycle *cycle, struct buf *scratch)
{
    struct buf list = {0};
    struct attributes_builder builder = attributes_build(&list);
    uint8_t text[] = {0xa1, 'x'};
    attributes_append(&builder, bytes_text(CYCLE_ATTRIBUTE), VALUE_TEXT,
                      bytes_make(text, sizeof text));
    struct bytes note = attributes_built(&builder);
    struct arena arena = {0};
    bool is_suitable = can_create(cycle, &arena, scratch);
    uint16_t states = machine_state_count(cycle->machine);
    for (uint16_t state = 0; is_suitable && state < states; state++) {
        cycle->steps[state] = find_step(cycle->machine, state, note, &arena, scratch);
    }
    /* Follows the steps from the initial state. After as many steps as there are states, the order
     * must have returned to an earlier state, so all states that it can reach have been checked. */
    uint16_t state = cycle->initial;
    for (uint16_t i = 0; is_suitable && i < states; i++) {
        is_suitable = cycle->steps[state].exists;
        if (!is_suitable) {
            fprintf(stderr,
                    "quorder-bench: machine '%.*s' is unsuitable, because no event leads from %.*s "
                    "to another state with only the string attribute '" CYCLE_ATTRIBUTE
                    "'. Omit --machine to use the built-in one.\n",
                    BYTES_FORMAT(cycle->name), BYTES_FORMAT(cycle->steps[state].from_name));
        }
        state = cycle->steps[state].to;
    }
    buf_free(&list);
    arena_free(&arena);
    return is_suitable;
}

bool
cycle_make(struct cycle *cycle_out, struct bytes source)
{
    struct buf compiled = {0};
    struct machine_error error;
    *cycle_out = (struct cycle){.source = source};
    if (zones_compile_local(source, &compiled, &error) != QO_OK) {
        fprintf(stderr, "quorder-bench: invalid machine: line %u, column %u: %s\n", error.line,
                error.column, error.why);
        buf_free(&compiled);
        return false;
    }
    cycle_out->machine = machine_open(buf_bytes(&compiled));
    cycle_out->name = machine_name(cycle_out->machine);
    cycle_out->initial = machine_initial(cycle_out->machine);
    buf_clear(&compiled);
    bool is_suitable = find_steps(cycle_out, &compiled);
    buf_free(&compiled);
    if (!is_suitable) {
        cycle_free(cycle_out);
    }
    return is_suitable;
}

void
cycle_free(struct cycle *cycle)
{
    machine_close(cycle->machine);
    cycle->machine = NULL;
}
