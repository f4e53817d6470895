/*
 * json: converts between MessagePack and JSON, and provides helpers for jansson.
 *
 * Converting attributes to JSON and back does not change them: jansson distinguishes reals from
 * integers, so that the number 2.0 does not become the integer 2.
 *
 * Thread: any, one at a time per value. Memory: the caller owns each json_t that is returned.
 */
#ifndef TOOLS_JSON_H
#define TOOLS_JSON_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

/* Returns the tree of the JSON that print_messagepack() (print.h) writes, or NULL if that fails. */
json_t *json_of_messagepack(struct bytes object);

/* Appends the value as one MessagePack object. Returns false and appends nothing if it is nested
 * too deeply. */
bool json_to_messagepack(json_t *value, struct buf *out);

/* Both return a JSON string; json_text() returns JSON null for NULL. Invalid UTF-8, which no node
 * sends, becomes "(not UTF-8)". */
json_t *json_text(const char *text);
json_t *json_bytes(struct bytes text);
json_t *json_natural(uint64_t value); /* INT64_MAX if the value is larger. */

/* Returns 0 if `object` is NULL, or has no integer at this key. */
json_int_t json_integer_at(const json_t *object, const char *key);

/* Returns the value as JSON text; free it with free(). Reals are printed with 15 significant
 * digits, so that 19.99 does not appear as 19.989999999999998. If any real in `value` would lose
 * precision that way, all are printed with 17. Control characters and invisible characters (text.h)
 * are escaped. The only `flags` with an effect are JSON_COMPACT and JSON_INDENT(). */
char *json_print(json_t *value, size_t flags);

/* An iterator over a list or an object; to start, set `container` and zero the other fields. Code
 * that visits a tree keeps one iterator for each level instead of recursing. */
struct json_place {
    json_t *container; /* Borrowed. */
    size_t index;      /* The index of the next value. */
    void *iterator;    /* Points to the current member of an object. */
};
/* Returns the next value and its key, or NULL at the end. Values of a list have no key, so
 * `key_out->data` is NULL for them. */
json_t *json_next(struct json_place *place, struct bytes *key_out);

/* Like json_object_set_new() and json_array_append_new(), but assert that the call succeeds. The
 * call fails if memory runs out, `value` is NULL or `key` is not UTF-8. Both functions take
 * ownership of `value`. */
void json_set(json_t *object, const char *key, json_t *value);
void json_add(json_t *array, json_t *value);

/* Replaces CRLF, which HTML forms and Windows write, by a line feed in all strings of `value`. The
 * protocol allows only the latter. `value` may be NULL. */
void json_normalize_line_breaks(json_t *value);

#endif
