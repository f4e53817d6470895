/* tried: records the values that a search has sent for one attribute. Thread: main. */
#ifndef CTL_EXPLORE_TRIED_H
#define CTL_EXPLORE_TRIED_H

#include "flows/explore/values.h"

enum { TRIED_MAX = 20 };

/* A zeroed struct is empty. */
struct tried {
    /* MessagePack. A time is instead an int64_t, its distance from the time of the command. */
    struct bytes values[TRIED_MAX];
    uint32_t count;
    bool has_more;
};

/* Copies the new values to the arena. */
void tried_add(struct tried *tried, const struct values *values, enum machine_type type,
               int64_t now, struct arena *arena);
/* Returns an object with `machine`, `attribute`, `values` and `more`. */
json_t *tried_json(const struct tried *tried, const struct machine *machine, uint16_t attribute);

#endif
