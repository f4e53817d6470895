/*
 * spellings: keeps order.forget from erasing the orders of another person.
 *
 * A loose index ignores punctuation, so it finds anna-lena@ for annalena@. That helps a search, but
 * an erasure cannot be undone. Two strings have the same *spelling* if they differ only in case and
 * spaces. For each attribute of `match` that has a loose index:
 *
 * - If the request's `spellings` has values of the attribute, only orders with one of these
 *   spellings are selected.
 * - Otherwise, all orders must have the spelling in `match`. If one does not, the attribute is
 *   *ambiguous*, and the caller must choose. A number (a string with a digit and without `@`) is
 *   ambiguous only if the orders differ from each other, because its punctuation is usually
 *   formatting.
 *
 * Thread: reader. Memory: the arena of the job.
 */
#ifndef SERVER_RETENTION_SPELLINGS_H
#define SERVER_RETENTION_SPELLINGS_H

#include "requests/reading.h"

struct spellings {
    struct reading *reading;
    const struct machine_indexes *indexes;
    uint32_t count; /* The attributes of `match` that have a loose index. */
    struct loose_attribute *attributes;
    struct buf left, right; /* Strings that are being compared. */
};

/* Returns false and makes the response an error if `match` cannot find one of the request's
 * `spellings`. In both cases, the caller must call spellings_end(). */
bool spellings_begin(struct spellings *spellings, struct reading *reading, uint16_t machine);
/* Notes the spellings of an order that passes `match`. Returns false if the request has chosen
 * other spellings. */
bool spellings_select(struct spellings *spellings, struct bytes attributes);
/* Returns the spellings of the ambiguous attributes, at most QO_FORGET_SPELLINGS_MAX. */
struct wire_texts spellings_ambiguous(const struct spellings *spellings);
/* Makes the response an error that asks the caller to choose among `ambiguous`. */
void spellings_fail(struct reading *reading, struct wire_texts ambiguous);
void spellings_end(struct spellings *spellings);

#endif
