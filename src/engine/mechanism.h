/*
 * mechanism: a part of the engine that proposes commands when their time has come.
 *
 * Normally each mechanism looks for work on its own schedule. The manual clock
 * (engine/manual_clock.h) drives all of them through this interface. A new mechanism must be listed
 * in manual_clock.c.
 *
 * Thread: loop.
 */
#ifndef ENGINE_MECHANISM_H
#define ENGINE_MECHANISM_H

#include "engine/engine.h"

struct mechanism {
    /* Reports whether a search is in progress, or its commands have not been executed yet. May be
     * NULL if `run` searches without a background thread. */
    bool (*is_busy)(const struct engine *engine);
    /* Starts a search for the work that is due now. Called only while this mechanism is not busy.
     */
    void (*run)(struct engine *engine);
    /* Returns the earliest time at which `run` may find work, or `limit` if that is earlier. Called
     * after `run` has found nothing at `now`. A result that is too early costs only time. Reads the
     * store, and so may block. May be NULL if only commands make work due. */
    int64_t (*next_due)(struct engine *engine, int64_t now, int64_t limit);
};

extern const struct mechanism timers_mechanism, forgets_mechanism, keeping_mechanism,
    expiries_mechanism;

#endif
