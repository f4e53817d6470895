/* attributes: the attributes that a caller sends with a command. Thread: any, one at a time per
 * list. */
#ifndef CLIENT_REQUESTS_ATTRIBUTES_H
#define CLIENT_REQUESTS_ATTRIBUTES_H

#include "common/arena.h"
#include "quorder.h"
#include "wire/request.h"

/* Copies the attributes into the operation, together with the offered values (`first_of`) and the
 * time from qo_attributes_set_since(). The arena owns the copies. Returns NULL, or the name of the
 * first rejected attribute, such as "attributes.count". `attributes` may be NULL. */
const char *attributes_copy(const struct qo_attributes *attributes, struct arena *arena,
                            struct wire_operation *operation);

#endif
