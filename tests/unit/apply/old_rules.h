/*
 * old_rules: the fixture for the tests of old log entries. Each test executes the same commands at
 * the level below a feature, and at the feature's level. Include support/test.h first.
 */
#ifndef APPLY_TEST_OLD_RULES_H
#define APPLY_TEST_OLD_RULES_H

#include "keep_support.h"

static inline struct world
world_at(uint8_t level)
{
    struct world world;
    world_open(&world, 0);
    (void)world_outcome(&world, &(struct command){.kind = COMMAND_LEVEL, .level = level});
    return world;
}

/* Starts a new epoch, as the first entry after a restore does. */
static inline void
start_epoch(struct world *world)
{
    const struct command command = {.kind = COMMAND_LEVEL,
                                    .level = apply_applied(world->apply)->level,
                                    .ends_epoch = EPOCH_ANY};
    (void)world_outcome(world, &command);
}

/* Executes one operation. Adds the reason that an amendment requires. */
static inline const struct outcome *
execute(struct world *world, struct operation operation)
{
    if (operation.kind == OPERATION_AMEND) {
        operation.reason = bytes_text("correction");
    }
    const struct command command = command_of(&operation, 1, NULL);
    return world_outcome(world, &command);
}

#endif
