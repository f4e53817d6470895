/* memory: finds out how much memory this process may use, which determines the default of its
 * budget (budget.h). Also configures the allocator. Thread: main. */
#ifndef SERVER_PROCESS_MEMORY_H
#define SERVER_PROCESS_MEMORY_H

#include <stdint.h>

/* Returns the memory of the host, or the lowest limit of the process's control group and its
 * parents if that is lower. */
uint64_t memory_limit(void);

/* Limits the free memory that malloc keeps. Call this before any thread starts. */
void memory_configure_allocator(void);

#endif
