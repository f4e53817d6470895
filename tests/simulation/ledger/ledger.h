/*
 * ledger: a *ledger run* (`--ledger`), in which effects move money, a consumer books each credit,
 * and operators amend and migrate orders. It has the usual faults, but its own machines
 * (machines.h) and model (books.h). README.md lists the invariants.
 * Thread: the simulator has only one.
 */
#ifndef SIMULATION_LEDGER_LEDGER_H
#define SIMULATION_LEDGER_LEDGER_H

#include <stdbool.h>

/* Call it before the members start. */
void ledger_start(void);
/* Ends the random writes, and the faults of the bookkeepers. */
void ledger_stop(void);
/* Checks that every timeout fires and every credit is booked, and audits each member again. */
void ledger_check_end(bool clocks_jumped);

#endif
