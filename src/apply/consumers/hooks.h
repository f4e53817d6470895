/*
 * hooks: the functions of consumers that the rest of the module calls.
 *
 * Thread: state.
 */
#ifndef APPLY_CONSUMERS_HOOKS_H
#define APPLY_CONSUMERS_HOOKS_H

#include "state.h"

/* Called before the events of a machine with a seq below `end` are removed. A consumer skips a
 * removed event that it has tried and failed to process. If any other event is removed before the
 * consumer has processed it, the consumer is stopped. None of the events precedes `from`. */
void consumers_before_removal(struct apply *apply, uint16_t machine, uint64_t from, uint64_t end);
/* A worker's error text may quote personal data, so it is erased with the failed event.
 * consumers_list_failing() returns the consumers that have failed events, in scratch memory.
 * consumers_erase_error() erases their errors for one event. */
struct failing_consumer;
const struct failing_consumer *consumers_list_failing(struct apply *apply);
void consumers_erase_error(struct apply *apply, const struct failing_consumer *failing,
                           uint64_t seq);
/* Erases the errors that order.forget has left at level 5. */
void consumers_erase_old_errors(struct apply *apply);
/* Stops all consumers and ends their leases. */
void consumers_stop_all(struct apply *apply, const char *reason);
void consumer_execute(struct apply *apply, uint32_t number, const struct prepared_command *prepared,
                      struct command_result *result);

#endif
