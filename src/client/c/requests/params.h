/*
 * params: copies a caller's strings and lists to an arena, in the form that the wire module
 * encodes. Thread: any, one at a time per arena.
 */
#ifndef CLIENT_REQUESTS_PARAMS_H
#define CLIENT_REQUESTS_PARAMS_H

#include <stddef.h>

#include "common/arena.h"
#include "quorder.h"
#include "wire/request.h"

enum { PARAMS_ID_SIZE = 33 }; /* A generated request id: 32 hex digits and a NUL. */

/* Copies a NUL-terminated string. Returns BYTES_NONE for NULL. */
struct bytes params_text(struct arena *arena, const char *text);
/* Copies a list of names. If `names` is NULL, the result has `present` set to false. */
struct wire_names params_names(struct arena *arena, const char *const *names, size_t count);
/* Copies a filter for the feed into `request`. `filter` may be NULL. Returns NULL, or the name of
 * the field that exceeds its limit. */
const char *params_filter(struct arena *arena, const struct qo_filter *filter,
                          struct wire_request *request);
/* Looks up `key` in `pairs`, which must be valid MessagePack with alternating keys and values.
 * Returns false if the key is missing. `value_out` receives the encoded value. `pair_out`, which
 * may be NULL, receives the encoded key and value together. */
bool params_find(struct bytes pairs, const char *key, struct bytes *value_out,
                 struct bytes *pair_out);

#endif
