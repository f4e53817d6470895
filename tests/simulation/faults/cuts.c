/* See cuts.h. Thread: the simulator has only one. */
#include "faults/cuts.h"

#include "checks/model.h"
#include "cost.h"

static bool is_on;
static bool may_cut; /* The entry that is being executed has a cut tag. */

void
cuts_start(uint64_t seed)
{
    /* With access control, a group can be refused before it reaches group_execute(). */
    is_on = seed % 5 == 0 && !model_guards(seed);
}

bool
cuts_are_on(void)
{
    return is_on;
}

static bool
is_costly(const struct command *command)
{
    return is_on &&
           ((command->kind == COMMAND_GROUP && model_number_of(command->request_id) % 8 == 1) ||
            (command->kind == COMMAND_TIMER && model_number_of(command->timer_id) % 2 == 1));
}

uint32_t
cuts_count_executed(struct bytes entry)
{
    static uint16_t tag = 1;
    static struct arena arena;
    struct entry_header header;
    struct cursor cursor;
    struct command command;
    if (entry.data == NULL || !entry_open(entry, &header, &cursor)) {
        return 0;
    }
    if (header.cut_tag != tag) {
        return header.cut_tag == 0 ? header.count : 0;
    }
    arena_reset(&arena);
    for (uint32_t n = 1; n < header.count && entry_next(&cursor, &arena, &command); n++) {
        if (is_costly(&command)) {
            tag++;
            return n;
        }
    }
    return header.count;
}

void
cuts_prepare(struct bytes entry)
{
    struct entry_header header;
    struct cursor cursor;
    may_cut = is_on && entry_open(entry, &header, &cursor) && header.cut_tag != 0;
}

typedef void execute_fn(struct apply *apply, uint32_t number,
                        const struct prepared_command *prepared, struct command_result *result);
/* The linker chooses these names. NOLINTNEXTLINE(readability-identifier-naming) */
execute_fn __real_group_execute, __wrap_group_execute, __real_timer_execute, __wrap_timer_execute;

static void
charge_command(struct apply *apply, const struct command *command)
{
    cost_add(apply, may_cut && is_costly(command) ? QO_ENTRY_COST_MAX + 1 : 0);
}

void
__wrap_group_execute(struct apply *apply, uint32_t number, const struct prepared_command *prepared,
                     struct command_result *result)
{
    __real_group_execute(apply, number, prepared, result);
    if (result->kind != COMMAND_CONSUMER) { /* consumer.done runs its operations as a group. */
        charge_command(apply, &prepared->command);
    }
}

void
__wrap_timer_execute(struct apply *apply, uint32_t number, const struct prepared_command *prepared,
                     struct command_result *result)
{
    __real_timer_execute(apply, number, prepared, result);
    charge_command(apply, &prepared->command);
}
