/*
 * observer: passes each command to the model (books.h) when the first member has executed it, and
 * compares their results. truth.h compares the other members with that one.
 *
 * The model does not predict whether a lease has ended, whether a timer's command is outdated, or
 * whether a changed timeout is a hazard. It adopts these three decisions, and checks their
 * consequences. Thread: the simulator has only one. Memory: entries are never freed.
 */
#ifndef SIMULATION_LEDGER_OBSERVER_H
#define SIMULATION_LEDGER_OBSERVER_H

#include "checks/truth.h"

extern const struct truth_model observer_model;

uint8_t observer_level(void);
/* Returns how many of the definitions of machines_command() are stored. */
uint32_t observer_definitions(void);

#endif
