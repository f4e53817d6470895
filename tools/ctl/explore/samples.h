/*
 * samples: the actors and the values of attributes that the flows of the tested files send.
 *
 * Thread: main.
 */
#ifndef CTL_EXPLORE_SAMPLES_H
#define CTL_EXPLORE_SAMPLES_H

#include <jansson.h>

#include "common/bytes.h"

/* A zeroed struct has no samples. Each list has the sequence of the files, without duplicates. */
struct samples {
    json_t *actors; /* A list of strings. */
    json_t *values; /* A list for each name of an attribute, of any machine. */
};

/* Adds the samples in the flows of a definition. */
void samples_add(struct samples *samples, struct bytes source);
void samples_free(struct samples *samples);

#endif
