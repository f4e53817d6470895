/* commands: converts requests of clients to commands of the log. Thread: the simulator has only
 * one. */
#ifndef SIMULATION_COMMANDS_H
#define SIMULATION_COMMANDS_H

#include "apply/entry.h"
#include "server.h"

/* Compiles the state machine of the simulated orders, whose definition depends on the seed. Call it
 * before the other functions. */
void commands_start(uint64_t seed);

/* Returns the log command for a write request. Its pointers are valid until the next call. A client
 * may send a request several times, and `copy` is the number of this copy. commands_copy() reads
 * that number from the command. */
struct command commands_of(const struct request *request, uint32_t copy);

/* Returns the principal (user) that sends all creations and transitions once the cluster has
 * reached the feature level LEVEL_5 (common/level.h). */
const struct caller *commands_caller(void);

/* Returns the number of the copy that a command was made from, or 0 if commands_of() did not make
 * the command. */
uint32_t commands_copy(const struct command *command);

#endif
