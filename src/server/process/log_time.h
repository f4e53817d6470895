/* log_time: the log's present time, for code that cannot ask the engine. Thread: any. */
#ifndef SERVER_PROCESS_LOG_TIME_H
#define SERVER_PROCESS_LOG_TIME_H

#include <stdint.h>

/* Declares that the node has a manual clock (engine/manual_clock.h). Call it before other threads
 * start. */
void log_time_set_manual(void);

/* Estimates the time that a new entry would get, from the time of the last executed one. */
int64_t log_time_estimate(int64_t last_entry_us);

#endif
