/*
 * dates: finds out whether definitions depend on the absolute date. A search through their orders
 * compares times by their distance from now (rehearsal/situation.h), so it cannot be complete if
 * they do. A node does not use this module.
 *
 * A definition is independent of the date if moving all times by the same amount changes nothing
 * else. It may compare times with each other, subtract them, and add durations to them. An integer
 * attribute counts as a time if `set` or `with` assigns one to it.
 *
 * Thread: any; pure.
 */
#ifndef MACHINE_DATES_H
#define MACHINE_DATES_H

#include "machine/machine.h"

/* A definition whose orders can exchange effects with those of the other parties. */
struct dates_party {
    const struct machine *machine;
    const struct machine *latest;             /* The latest version of the machine. */
    bool is_live;                             /* Otherwise all its orders have ended. */
    bool is_time[QO_DECLARED_ATTRIBUTES_MAX]; /* By attribute; filled by dates_find_times(). */
};

/* A dependence on the date. */
struct dates_finding {
    const char *why; /* Such as "divides a time"; NULL if there is no dependence. */
    /* One of these has data: the event that depends on the date, or the attribute whose bounds
     * do. */
    struct bytes event, attribute;
};

/* Returns the name of the next machine whose orders an effect creates, or BYTES_NONE after the last
 * one. `*position` starts at 0. */
struct bytes dates_next_created(const struct machine *machine, uint32_t *position);

/* Fills `is_time` of all parties. Call it before the two functions below. */
void dates_find_times(struct dates_party *parties, uint32_t count);

/* Returns the first dependence in the definition of `parties[index]`. */
struct dates_finding dates_examine_party(const struct dates_party *parties, uint32_t count,
                                         uint32_t index);
/* Returns why a condition from probe_compile() depends on the date, or NULL. */
const char *dates_examine_condition(const struct dates_party *party, struct bytes code);

#endif
