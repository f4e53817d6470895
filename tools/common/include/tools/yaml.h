/*
 * yaml: converts JSON values to YAML text and back.
 *
 * A string is written without quotes only if every YAML parser reads it as the same string. The
 * reader treats an unquoted scalar as a number, true, false or null if JSON would do so. It also
 * reads `nil` and `~` as null. All other scalars are strings, even `no` and `007`. Thread: any.
 */
#ifndef TOOLS_YAML_H
#define TOOLS_YAML_H

#include <jansson.h>

#include "common/bytes.h"

/* Appends the value, followed by a line break. */
void yaml_put(struct buf *out, json_t *value);
/* Appends the value on one line, such as {id: o-1, items: {mug: 2}}, without a line break at the
 * end. Writes null as `nil`. */
void yaml_put_line(struct buf *out, json_t *value);

enum { YAML_WHY_SIZE = 160 };

/* Reads a value. Anchors, tags and duplicate keys are invalid. Returns NULL with the problem in
 * `why`, without a full stop. */
json_t *yaml_read(struct bytes text, char why[YAML_WHY_SIZE]);

#endif
