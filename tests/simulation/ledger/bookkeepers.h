/*
 * bookkeepers: the workers of a consumer that adds each credit to the journal (machines.h), by
 * operations that they send with consumer.done. They keep no record of booked events. During the
 * faults they also die, outlast their lease, finish only a part of it, fail events, and repeat
 * acknowledgements. Thread: the simulator has only one.
 */
#ifndef SIMULATION_LEDGER_BOOKKEEPERS_H
#define SIMULATION_LEDGER_BOOKKEEPERS_H

void bookkeepers_start(void);

#endif
