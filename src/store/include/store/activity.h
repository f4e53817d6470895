/*
 * activity: remembers when each machine last had an event, and when each consumer last changed.
 *
 * The tables are in memory, and begin empty when the store opens. Machines, and consumers, can
 * share a slot, and a change is recorded before its batch is written. So the functions can report a
 * change too often or too early, but they never miss one.
 *
 * Thread: any, except store_note_event().
 */
#ifndef STORE_ACTIVITY_H
#define STORE_ACTIVITY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

struct store;

/* A set of machines is a uint64_t with a bit for each slot. */
enum { ACTIVITY_MACHINE_SLOTS = 64, ACTIVITY_CONSUMER_SLOTS = 4096 };
#define ACTIVITY_ALL_MACHINES UINT64_MAX

static inline uint64_t
activity_machine_bit(uint16_t machine)
{
    return UINT64_C(1) << (machine % ACTIVITY_MACHINE_SLOTS);
}

/* Records that the open batch has an event of the machine. Thread: state. */
void store_note_event(struct store *store, uint16_t machine);

/* Reports whether a log entry after `index` may have an event of one of the machines. */
bool store_has_events_after(const struct store *store, uint64_t machines, uint64_t index);
/* Reports whether a log entry after `index` may have changed a row of the consumer. */
bool store_consumer_changed_after(const struct store *store, struct bytes name, uint32_t number,
                                  uint64_t index);

#endif
