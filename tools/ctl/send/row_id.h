/*
 * row_id: the request id of a row of `order send`: send-RUN-TIME-ORIGIN-ORDINAL[-CHECK].
 *
 * Request ids are never erased, and a later version can mark any attribute as personal. So the id
 * does not depend on the values that the event stores; repeats.h compares those directly.
 * Histories keep these ids, so their format and hashes must never change.
 *
 * Thread: any; pure.
 */
#ifndef CTL_SEND_ROW_ID_H
#define CTL_SEND_ROW_ID_H

#include "tables/records.h"

struct row_id {
    uint64_t run;     /* 0, or the hash of --run, an option of 0.9.0 and earlier. */
    int64_t time_us;  /* The row's `entered_at`, or 0. */
    uint32_t origin;  /* The hash of the row's order, state and time before any correction. */
    uint32_t ordinal; /* Numbers the rows with the same origin, from 1. */
    uint32_t check;   /* See row_id_check(). */
};

uint32_t row_id_origin(const struct record *record);
/* Hashes the attributes that `event` overwrites with `set`, because the history does not show the
 * values that were sent. Omits those that are personal up to the version `latest`. Returns 0 if
 * there are none. `attributes` has the names of `machine`. */
uint32_t row_id_check(const struct machine *latest, const struct machine *machine, uint16_t event,
                      json_t *attributes);

void row_id_format(const struct row_id *id, char out[QO_REQUEST_ID_MAX + 1]);
/* Returns the rest of `text`, or NULL if it does not begin with an id. `text` may be NULL. */
const char *row_id_parse(const char *text, struct row_id *out);

#endif
