/* attributes: the attributes that a caller sends with a command. Thread: any, but only one at a
 * time for each `struct qo_attributes`. */
#ifndef CLIENT_REQUESTS_ATTRIBUTES_H
#define CLIENT_REQUESTS_ATTRIBUTES_H

#include "common/arena.h"
#include "quorder.h"
#include "wire/request.h"

/* Copies the attributes into the operation, together with the candidates from
 * qo_attributes_add_first_of() and the time from qo_attributes_set_since(). The arena owns the
 * copies. Returns NULL on success. If an attribute was rejected when the caller added it, copies
 * nothing and returns the name of the first such attribute, such as "attributes.count".
 * `attributes` may be NULL. */
const char *attributes_copy(const struct qo_attributes *attributes, struct arena *arena,
                            struct wire_operation *operation);
/* Returns the limit that the first rejected attribute exceeds, as the end of a sentence, or NULL if
 * it is not known. The string is static. */
const char *attributes_why(const struct qo_attributes *attributes);

#endif
