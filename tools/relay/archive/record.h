/*
 * record: the epoch, seq and time in the last line of a file of JSON.
 *
 * The file .epoch has one such line, with the keys of an event, and `personal`. Older relays
 * write it back without the keys that they do not know. Thread: the worker.
 */
#ifndef RELAY_ARCHIVE_RECORD_H
#define RELAY_ARCHIVE_RECORD_H

#include "history.h"

struct record {
    uint64_t epoch;
    struct event_mark event;
    enum personal_choice personal;
    bool is_damaged; /* The other fields are then 0. */
};

/* Reads the whole file, which may be compressed, and closes it. */
struct record record_read_last(int file);
/* Sets errno after a failure. */
bool record_write(int file, uint64_t epoch, struct event_mark event, bool has_personal);

#endif
