/* faults: the ways in which a member can stop writes. Thread: the simulator has only one. */
#ifndef SIMULATION_OUTAGES_FAULTS_H
#define SIMULATION_OUTAGES_FAULTS_H

#include <stdint.h>

enum outage_fault {
    OUTAGE_FROZEN,
    OUTAGE_KILLED,
    OUTAGE_PARTITIONED,
    OUTAGE_STALLED_DISK,
    OUTAGE_FULL_DISK,
    OUTAGE_STALLED_STORE, /* The leader's log works, but its state thread does not. */
    OUTAGE_FAULTS,
};

const char *outage_fault_name(enum outage_fault fault);
/* Injects a fault into one member, and schedules its repair. */
void outage_inject(enum outage_fault fault, unsigned id, int64_t for_us);
/* Injects a fault into so many members that no write can commit. */
void outage_begin(enum outage_fault fault, int64_t for_us);

#endif
