/*
 * heap: returns free memory to the kernel after many connections have closed, or large bodies were
 * freed. malloc does not do that by itself while any later allocation is in use.
 *
 * Thread: any, except where noted.
 */
#ifndef GATE_NET_HEAP_H
#define GATE_NET_HEAP_H

#include <stdint.h>

/* Counts the bytes that the calling thread allocates for bodies, or has freed. Each thread has its
 * own malloc arena, so without trimming, each could keep as much as the whole budget. */
void heap_count_bodies(int64_t change);

/* `change` is 1 for a new connection or stream, and -1 for a closed one. */
void heap_count_connection(int change);

/* Returns the number of open connections and streams. */
int heap_connections(void);

/* Called once a second. Thread: main. */
void heap_tick(void);

#endif
