/*
 * events: simulated time, the events that happen in it, and random numbers.
 *
 * Time does not pass during an event, and then jumps to the time of the next event. Events that are
 * due in the same microsecond happen in the order in which they were planned. All random numbers
 * come from one splitmix64 stream, so the seed determines the whole run. Thread: the simulator has
 * only one.
 */
#ifndef SIMULATION_EVENTS_H
#define SIMULATION_EVENTS_H

#include <stdbool.h>
#include <stdint.h>

typedef void (*event_fn)(void *context);

void events_start(uint64_t seed);

/* Returns the simulated microseconds since the start of the run. */
int64_t events_now_us(void);

/* Schedules a call of `run` for `after_us` from now. `owner` is the member that the event belongs
 * to, or 0 for the simulator. A member's event is dropped if the member crashes before the event is
 * due, and is delayed while the member is paused (member_stop()). */
void event_plan(int64_t after_us, unsigned owner, event_fn run, void *context);

/* Runs the next event. If no event is due by `until_us`, advances the time to `until_us` and
 * returns false. */
bool event_next(int64_t until_us);

/* Returns a uniformly random number in [0, bound). `bound` must not be 0. */
uint64_t chance_below(uint64_t bound);
/* Returns a uniformly random number in [from, to]. */
int64_t chance_between(int64_t from, int64_t to);
/* Returns true with a probability of `permille` / 1000. */
bool chance_permille(uint32_t permille);
/* Returns the state of the random generator, for code that uses support/seed.h. */
uint64_t *events_chance(void);

#endif
