/*
 * decode: functions for reading a compiled definition, which the decode*.c files and
 * additions.c share. They return false for bytes that the encoder never writes. This header also
 * declares the functions of encode.c that these files use. definition.h describes the format.
 *
 * Thread: any.
 */
#ifndef MACHINE_LANGUAGE_DECODE_H
#define MACHINE_LANGUAGE_DECODE_H

#include "definition.h"

/* Returns the first byte of the compiled form. */
uint8_t encode_format(const struct definition *definition);
/* Appends the tables and the additions, which hold every keyword of the language. */
void encode_content(struct buf *out, const struct definition *definition, bool has_additions);
/* Appends a set of attributes. */
void encode_set(struct buf *out, const struct attribute_set *set, uint16_t attributes_count);
/* Reads a sorted set of attributes. */
bool decode_set(struct cursor *cursor, uint16_t attributes_count, struct attribute_set *set_out);

/* Reads a valid name. It must sort after `last`, unless `last` has no data. */
bool decode_name(struct cursor *cursor, struct bytes last, struct bytes *name_out);

/* Reads a sorted list of names and appends them to the definition's `texts`. Sets `first_out` and
 * `count_out` to their range in `texts`. */
bool decode_texts(struct cursor *cursor, struct definition *definition, uint32_t *first_out,
                  uint32_t *count_out);

/* Reads the index of an attribute, and checks its type. `types` is a bit mask of the allowed values
 * of `enum code_type`. */
bool decode_attribute_of(struct cursor *cursor, const struct definition *definition, uint32_t types,
                         uint16_t *attribute_out);

/* Reads a bit mask with one bit for each kind of resource. Only kinds that the machine's orders can
 * hold are valid. */
bool decode_held_kinds(struct cursor *cursor, const struct definition *definition,
                       uint32_t *kinds_out);

bool decode_rule(struct cursor *cursor, struct definition *definition,
                 struct definition_rule *rule);

/* Reads one line of the rules of zones. The caller frees `transitions`, also after a failure. */
bool decode_zone(struct cursor *text, struct zone *zone_out);
/* Reads the rules of all zones, if there are any. The calendars must have been read. */
bool decode_zones(struct cursor *text, struct definition *definition);

#endif
