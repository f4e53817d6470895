/* clock_jumps: starts the node's clock guard (common/clock_guard.h), and logs its events. Thread:
 * main, before other threads start. */
#ifndef SERVER_PROCESS_CLOCK_JUMPS_H
#define SERVER_PROCESS_CLOCK_JUMPS_H

void clock_jumps_watch(void);

#endif
