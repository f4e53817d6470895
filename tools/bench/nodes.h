/*
 * nodes: measures the CPU time and disk writes of the nodes' processes on this host.
 *
 * Thread: main.
 */
#ifndef BENCH_NODES_H
#define BENCH_NODES_H

#include <stdbool.h>
#include <stdint.h>

enum { NODES_MAX = 16 };

struct nodes {
    uint32_t count;
    int32_t pids[NODES_MAX];
};

/* Totals of each process, or the differences between two totals. The arrays are indexed like
 * `pids`. An unknown value is -1. */
struct nodes_usage {
    int64_t cpu_us[NODES_MAX];        /* User and system time of all threads. */
    int64_t system_us[NODES_MAX];     /* System time alone, at a resolution of 10 ms. */
    int64_t state_us[NODES_MAX];      /* CPU time of the state thread, at the same resolution. */
    int64_t written_bytes[NODES_MAX]; /* Bytes written to block devices. */
};

/* Reads a list such as "12,13,14". Returns false after printing a message. */
bool nodes_parse(struct nodes *nodes_out, const char *pids);
/* Reads the files node-N.pid that the script cluster/local writes. If there are none, prints a
 * message and returns false. */
bool nodes_read_directory(struct nodes *nodes_out, const char *directory);

struct nodes_usage nodes_usage(const struct nodes *nodes);
struct nodes_usage nodes_usage_between(const struct nodes_usage *before,
                                       const struct nodes_usage *after);

#endif
