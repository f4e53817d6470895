/*
 * host: clocks, random numbers, ticks, and threads for long work: everything that a node needs from
 * the operating system, apart from disk and network. host_uv.c is the real implementation; the
 * simulator has its own.
 *
 * Thread: the loop. No function calls back before it has returned.
 */
#ifndef CONSENSUS_HOST_H
#define CONSENSUS_HOST_H

#include <stdint.h>

/* A job that takes too long for the loop. The caller owns the struct, and must not change it before
 * `done`. */
struct host_work {
    void (*run)(struct host_work *work); /* Runs on another thread. */
    /* Runs on the loop after `run`. The host does not use the struct afterwards. */
    void (*done)(struct host_work *work);
    void *owner;
};

struct host {
    void *context;
    /* Returns a monotonic time. The value is cached, and stays the same while the loop handles one
     * event. */
    uint64_t (*now_ms)(void *context);
    /* Updates the cached value of now_ms(). Call it if the loop has spent a long time on the
     * current event. */
    void (*freshen)(void *context);
    /* Returns the current time in microseconds since the Unix epoch. May jump. */
    int64_t (*wall_us)(void *context);
    /* Reads the same clock as now_ms(), but without the cache and in microseconds. */
    int64_t (*monotonic_us)(void *context);
    /* Like monotonic_us(), but continues while the host is suspended. */
    int64_t (*uptime_us)(void *context);
    /* Returns a random number in [min, max), uniform and independent of other nodes. */
    int (*chance)(void *context, int min, int max);
    /* Calls `ticked` every `every_ms`. Ticks that were missed during a long pause are not made up
     * for. Call tick() at most once. */
    void (*tick)(void *context, unsigned every_ms, void (*ticked)(void *owner), void *owner);
    /* Calls `rang` once, when now_ms() has advanced by `after_ms`, unless cancel_alarm() is called
     * first. A host has only one alarm, which belongs to the consensus module. */
    void (*set_alarm)(void *context, unsigned after_ms, void (*rang)(void *owner), void *owner);
    void (*cancel_alarm)(void *context);
    /* Runs the work on another thread. */
    void (*work)(void *context, struct host_work *work);
};

/* -- The real host ----------------------------------------------------------------------------- */

struct uv_loop_s;

/* Returns a host that uses this loop and libuv's thread pool. */
struct host *host_uv_open(struct uv_loop_s *loop);

#endif
