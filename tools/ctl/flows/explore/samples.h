/*
 * samples: the actors, values of attributes and names of resources that the flows of the tested
 * files send.
 *
 * Thread: main.
 */
#ifndef CTL_EXPLORE_SAMPLES_H
#define CTL_EXPLORE_SAMPLES_H

#include <jansson.h>

#include "common/bytes.h"

/* A zeroed struct has no samples. Each list has the sequence of the files, without duplicates. */
struct samples {
    json_t *actors;    /* A list of strings. */
    json_t *values;    /* A list for each name of an attribute, of any machine. */
    json_t *resources; /* For each kind, the names in `put` lines. */
};

/* Adds the samples in the flows of a definition. */
void samples_add(struct samples *samples, struct bytes source);
void samples_free(struct samples *samples);

/* Appends a new reference to the value, unless it is nil or in the list already. */
void samples_add_once(json_t *list, json_t *value);

#endif
