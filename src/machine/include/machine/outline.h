/*
 * outline: describes a machine to programs that draw it, list its parts or show users which events
 * they can send.
 *
 * A node does not need this: it decides with machine_create() and machine_transition().
 *
 * Words    way: a transition from one state to one state by one event. Ways are sorted by state,
 *          then by event. States, events and attributes are indexes, as in machine/machine.h.
 * Thread   any. Memory: names belong to the machine.
 */
#ifndef MACHINE_OUTLINE_H
#define MACHINE_OUTLINE_H

#include "machine/machine.h"

struct machine_way {
    uint16_t from, event, to;
    bool restart;   /* Only if `to` equals `from`: the timeout starts again. */
    bool by_itself; /* The timeout of `from` sends this event. */
};

uint32_t machine_ways_count(const struct machine *machine);
/* `way` must be less than machine_ways_count(), also in the next functions (asserted). If an event
 * has several ways out of a state, these ways are in the sequence in which their conditions are
 * tried. */
struct machine_way machine_way(const struct machine *machine, uint32_t way);
/* Whether a command must send the attribute with this event. */
bool machine_way_requires(const struct machine *machine, uint32_t way, uint16_t attribute);
/* Whether a command may send the attribute, but need not. */
bool machine_way_accepts(const struct machine *machine, uint32_t way, uint16_t attribute);
/* A client needs one of these roles to send an event. */
struct machine_roles {
    bool given; /* If false, every client may send the event. */
    const struct bytes *list;
    uint32_t count; /* If 0, no client may send the event. */
};
struct machine_roles machine_way_roles(const struct machine *machine, uint32_t way);

/* The conditions and actions of a way in a few words, truncated if they are long. Both strings may
 * be empty. */
struct machine_note {
    char when[96]; /* "[tries < 5]", "[else]" */
    char does[96]; /* "sets tries; payment: void" */
};
struct machine_note machine_way_note(const struct machine *machine, uint32_t way);

/* A *creation* is one of the entries listed under the event `create` in the definition. Creations
 * are numbered in the sequence in which their conditions are tried. Without any entry, every order
 * starts in machine_initial(). */
uint32_t machine_creations_count(const struct machine *machine);
uint16_t machine_creation_state(const struct machine *machine, uint32_t creation);
struct machine_note machine_creation_note(const struct machine *machine, uint32_t creation);
struct machine_roles machine_creation_roles(const struct machine *machine, uint32_t creation);

/* Whether every creation must send the attribute. A creation need not send an attribute that its
 * entry of `create` sets. */
bool machine_creation_requires(const struct machine *machine, uint16_t attribute);

/* Whether an order in the state holds resources of the kind. */
bool machine_state_holds(const struct machine *machine, uint16_t state, uint16_t kind);

/* The time of a state's timeout as a string. It is either a duration such as "30m", which starts
 * when the order enters the state, or a time such as "due_at + 4h". The string is empty if the
 * state has no timeout. */
struct machine_time {
    bool at; /* The time is relative to an attribute. */
    char text[112];
};
struct machine_time machine_timeout_text(const struct machine *machine, uint16_t state);

/* `description` of the definition; may be empty. */
struct bytes machine_description(const struct machine *machine);

/* Return the number of values of an enum (0 for other types), and the value at a given position.
 * The values are sorted. */
uint32_t machine_enum_count(const struct machine *machine, uint16_t attribute);
struct bytes machine_enum_value(const struct machine *machine, uint16_t attribute, uint32_t value);

/* `min` or `max` of an attribute. */
struct machine_bound {
    bool given;
    int32_t attribute; /* The attribute that is the bound, or -1 if it is a constant. */
    int64_t integer;
    double number; /* Replaces `integer` for attributes of type number. */
};
struct machine_bound machine_attribute_min(const struct machine *machine, uint16_t attribute);
struct machine_bound machine_attribute_max(const struct machine *machine, uint16_t attribute);

/* A duration as definitions write it ("30m"), in the largest unit that gives a whole number. */
struct machine_duration {
    char text[32];
};
struct machine_duration machine_duration_text(int64_t us);

#endif
