/*
 * auditor: checks that a snapshot of a member's store has all the money, and the orders and events
 * of the model (books.h). Thread: the simulator has only one.
 */
#ifndef SIMULATION_LEDGER_AUDITOR_H
#define SIMULATION_LEDGER_AUDITOR_H

#include <stdbool.h>

/* Does nothing if the member is down. With `verifies_chains`, also runs feed_verify_order(). */
void auditor_check(unsigned id, bool verifies_chains);

#endif
