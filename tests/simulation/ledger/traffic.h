/*
 * traffic: the random writes of a ledger run (ledger.h). Their senders ignore the responses, and
 * some writes arrive twice. Thread: the simulator has only one.
 */
#ifndef SIMULATION_LEDGER_TRAFFIC_H
#define SIMULATION_LEDGER_TRAFFIC_H

void traffic_send_any(void);
/* Sends an amendment that opens the journal, if it is closed. */
void traffic_open_journal(void);

#endif
