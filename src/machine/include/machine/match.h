/*
 * match: the values by which an index finds an order, and the comparison of `match`.
 *
 * Thread: any; pure.
 */
#ifndef MACHINE_MATCH_H
#define MACHINE_MATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "common/attributes.h"
#include "common/bytes.h"
#include "machine/machine.h"

/* The *form* of an index is a set of these bits. With the form 0, it has each value as it is. */
enum {
    MATCH_ITEMS = 1, /* A list is found by each of its first MACHINE_INDEXED_ITEMS_MAX strings. */
    MATCH_LOOSE = 2, /* Strings have no upper-case ASCII letters, spaces, `-`, `/` or brackets. */
    MATCH_NAMES = 4, /* A map is found by each of its first QO_COUNTS_MAX names. */
    MATCH_FORMS = 8, /* The number of forms. */
};

/* Whether an index finds a value of this type by its items or names, and not as a whole. */
bool match_has_parts(enum machine_type type);
/* Returns the form that one version of a machine declares for an attribute. */
uint8_t match_form(const struct machine *machine, uint16_t attribute);

/* Appends the bytes of a string that an index with MATCH_LOOSE compares. */
void match_loosen(struct buf *out, struct bytes text);
/* Like match_loosen(), but keeps the punctuation: it ignores only case and spaces. */
void match_spelling(struct buf *out, struct bytes text);

/* Distinct values in canonical MessagePack. They point into `memory`, or into the attribute. The
 * struct must not be copied. */
struct match_values {
    uint32_t count;
    struct bytes *of; /* `few`, unless a map has more names. */
    bool are_sorted;
    struct bytes few[MACHINE_INDEXED_ITEMS_MAX];
    struct buf memory;
};

/* Finds the values that an index of this form has for the attribute `name` of a canonical list.
 * There are none if the attribute is absent or nil. The caller frees them. */
void match_values_read(uint8_t form, struct bytes attributes, struct bytes name,
                       struct match_values *values_out);
bool match_values_have(const struct match_values *values, struct bytes value);
void match_values_free(struct match_values *values);

/* Returns the value under which an index of this form has the value that a client looks for. The
 * result is `wanted->value`, or is in `memory`, which is cleared first. */
struct bytes match_key(uint8_t form, const struct attribute *wanted, struct buf *memory);

/* Whether `key` is among the values that match_values_read() finds. */
bool match_finds(uint8_t form, struct bytes attributes, struct bytes name, struct bytes key);

/* These test a value from match_values_read(), and return false if it has another type. Both bounds
 * are included. */
bool match_is_between(struct bytes value, int64_t lowest, int64_t highest);
bool match_has_prefix(struct bytes value, struct bytes prefix);

#endif
