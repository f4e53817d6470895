/*
 * timelines: the orders of a chunk of steps, each with the part of its history that is needed.
 *
 * Thread: main. Memory: timelines are valid until the next timelines_load().
 */
#ifndef CTL_UNDO_TIMELINES_H
#define CTL_UNDO_TIMELINES_H

#include "ctl.h"
#include "undo/step.h"

enum {
    CHUNK_EVENTS = 4096, /* A chunk ends with the step that reaches this number. */
    TIMELINES_MAX = CHUNK_EVENTS + STEP_EVENTS_MAX,
    TIMELINE_SLOTS = 2 * TIMELINES_MAX,
    /* The reach into a history, counted from the step. Undos do not count as later events, because
     * a run would otherwise push its own steps out of reach. */
    LATER_EVENTS_MAX = 10000,
    EARLIER_EVENTS_MAX = 10000,
};

struct timeline {
    const char *id;
    uint64_t loaded_version;   /* The version of `events[0]`, or 0 if the order is missing. */
    struct wire_event *events; /* Newest first, with canonical attribute lists. */
    uint32_t count, capacity;
    bool is_exhausted;               /* No older event exists. */
    const struct wire_event *newest; /* The order's newest event in the chunk. */

    /* These fields follow the undos of the chunk. */
    uint32_t top;            /* The events before this index are undos, or undone. */
    struct bytes attributes; /* The attributes after `events[top]`. */
    uint64_t version;
    bool is_counted; /* The summary has the order under the state of `events[top]`. */
    bool is_busy;    /* An amendment is in flight. */
};

/* Set `ctl`, and zero the rest. */
struct timelines {
    struct ctl *ctl;
    int status;
    struct arena arena;
    size_t history_bytes; /* The memory that timeline_event() has added. */
    struct buf scratch;
    uint32_t count;
    struct timeline all[TIMELINES_MAX], *slots[TIMELINE_SLOTS];
};

/* Reads the orders of the open steps. Returns `status`. */
int timelines_load(struct timelines *timelines, struct step *const *steps, uint32_t count);
struct timeline *timelines_get(struct timelines *timelines, struct bytes id);
void timelines_free(struct timelines *timelines);

/* Returns `events[index]`, and reads it if necessary. Returns NULL if it does not exist, or with
 * `status`. */
const struct wire_event *timeline_event(struct timelines *timelines, struct timeline *timeline,
                                        uint64_t index);
/* Replaces the attributes after `events[index]` by those before it. Returns false if an earlier
 * value is not available. */
bool timeline_rewind(struct timelines *timelines, struct timeline *timeline, uint32_t index,
                     struct bytes *attributes);

#endif
