/*
 * outline: describes a machine to programs that draw it, list its parts or show users which events
 * they can send.
 *
 * A node does not need this module to execute commands: for that it calls machine_create() and
 * machine_transition().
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
    bool restart;   /* The state's timeout starts again. Set only if `to` equals `from`. */
    bool by_itself; /* A timeout of `from` sends this event. */
};

uint32_t machine_ways_count(const struct machine *machine);
/* All functions with a parameter `way` assert that it is less than machine_ways_count(). If an
 * event has several ways out of a state, these ways are in the sequence in which their conditions
 * are tried. */
struct machine_way machine_way(const struct machine *machine, uint32_t way);
/* Whether a command must send the attribute with this event. */
bool machine_way_requires(const struct machine *machine, uint32_t way, uint16_t attribute);
/* Whether a command may send the attribute, but need not. */
bool machine_way_accepts(const struct machine *machine, uint32_t way, uint16_t attribute);
/* Whether the event records each value that is sent, as it does with a payment. Other values, such
 * as the place of a scan, only replace the last one. */
bool machine_way_records(const struct machine *machine, uint32_t way, uint16_t attribute);
/* Whether any entry of the event has `set` for the attribute. */
bool machine_event_sets(const struct machine *machine, uint16_t event, uint16_t attribute);
/* The roles that may send an event. A client needs one of them. */
struct machine_roles {
    bool given; /* If false, every client may send the event. */
    const struct bytes *list;
    uint32_t count; /* If 0, no client may send the event. */
};
struct machine_roles machine_way_roles(const struct machine *machine, uint32_t way);

/* A short label for a way. `when` describes its conditions and `does` its actions. Long strings are
 * truncated. Both strings may be empty. */
struct machine_note {
    char when[96]; /* "[tries < 5]", "[else]" */
    char does[96]; /* "sets tries; payment: void" */
};
struct machine_note machine_way_note(const struct machine *machine, uint32_t way);

/* A *creation* is one of the entries listed under the event `create` in the definition. Creations
 * are numbered in the sequence in which their conditions are tried. If the definition has no such
 * entry, every order starts in the state machine_initial(). */
uint32_t machine_creations_count(const struct machine *machine);
uint16_t machine_creation_state(const struct machine *machine, uint32_t creation);
struct machine_note machine_creation_note(const struct machine *machine, uint32_t creation);
struct machine_roles machine_creation_roles(const struct machine *machine, uint32_t creation);

/* Whether a command that creates an order must send the attribute, whichever entry of `create`
 * applies. The command need not send an attribute that the entry itself sets. */
bool machine_creation_requires(const struct machine *machine, uint16_t attribute);
/* Whether some entry of `create` lets a command send the attribute. */
bool machine_creation_allows(const struct machine *machine, uint16_t attribute);

/* Whether the attribute is listed under `has` of the state. */
bool machine_state_has(const struct machine *machine, uint16_t state, uint16_t attribute);
/* Whether an order in `state` holds resources of the given kind. */
bool machine_state_holds(const struct machine *machine, uint16_t state, uint16_t kind);

/* The time of a state's timeout as a string. It is either a duration such as "30m", which starts
 * when the order enters the state, or a time such as "due_at + 4h". */
struct machine_time {
    bool at; /* The time is relative to an attribute. */
    char text[112];
};
struct machine_time machine_timeout_text(const struct machine *machine, uint16_t state,
                                         uint32_t timeout);
/* The times of all timeouts that send the event of a way, such as "after 20m, at due_at - 1h". The
 * string is empty if there are none. */
struct machine_times {
    char text[MACHINE_TIMEOUTS_MAX * (sizeof(struct machine_time) + sizeof ", after ")];
};
struct machine_times machine_way_times(const struct machine *machine, uint32_t way);

/* `description` of the definition; may be empty. */
struct bytes machine_description(const struct machine *machine);

/* machine_enum_count() returns the number of values of an enum attribute, or 0 for other types.
 * machine_enum_value() returns the value at a position in their sorted list. */
uint32_t machine_enum_count(const struct machine *machine, uint16_t attribute);
struct bytes machine_enum_value(const struct machine *machine, uint16_t attribute, uint32_t value);

/* `money` of an attribute: the name of an attribute, or else a currency code. May have no data. */
struct bytes machine_attribute_money(const struct machine *machine, uint16_t attribute);

/* `min` or `max` of an attribute. */
struct machine_bound {
    bool given;
    int32_t attribute; /* The attribute whose value is the bound, or -1 for a constant bound. */
    int64_t integer;
    double number; /* Used instead of `integer` for attributes of type number. */
};
struct machine_bound machine_attribute_min(const struct machine *machine, uint16_t attribute);
struct machine_bound machine_attribute_max(const struct machine *machine, uint16_t attribute);

/* A duration as definitions write it ("30m"), in the largest unit that gives a whole number. */
struct machine_duration {
    char text[32];
};
struct machine_duration machine_duration_text(int64_t us);

#endif
