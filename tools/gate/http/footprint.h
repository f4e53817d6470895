/* footprint: predicts the memory that a body needs, without allocating any. Thread: any. */
#ifndef GATE_HTTP_FOOTPRINT_H
#define GATE_HTTP_FOOTPRINT_H

#include "common/bytes.h"

/* Returns an upper bound of the bytes that parsing `text` allocates, also if it is invalid. The
 * bound leaves room for the MessagePack copies of a call. */
size_t footprint_of_json(struct bytes text);

/* The same for a body that is forwarded as one string. */
size_t footprint_of_string(size_t size);

#endif
