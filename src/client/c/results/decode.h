/*
 * decode: turns structs of the wire module into structs of the API, whose strings end with a NUL.
 *
 * Thread: any, one at a time per arena. Memory: the arena owns everything returned. Results can
 * point into a `body`, the client's copy of the encoded answer (body.h), so the body must outlive
 * them. All other input may be freed after the call.
 */
#ifndef CLIENT_RESULTS_DECODE_H
#define CLIENT_RESULTS_DECODE_H

#include "common/arena.h"
#include "quorder.h"
#include "results/body.h"
#include "wire/response.h"
#include "wire/types.h"

/* Returns a NUL-terminated copy, or NULL for BYTES_NONE. */
const char *decode_text(struct arena *arena, struct bytes text);

/* Each of these functions reads one object. They return NULL if the object has another type. For
 * decode_receipt(), `reader` must point into `body->raw`. `*unknown_effect_out` is set if the node
 * does not know whether the request took effect. */
struct qo_receipt *decode_receipt(struct arena *arena, const struct body *body,
                                  struct wire_reader *reader);
struct qo_failure *decode_failure(struct arena *arena, struct wire_reader *reader,
                                  bool *unknown_effect_out);
struct qo_status *decode_status(struct arena *arena, struct wire_reader *reader);
struct qo_hello *decode_hello(struct arena *arena, struct wire_reader *reader);

/* Each of these functions reads a list in `body->raw`. They return false if an element is invalid.
 * A node sends nil for an order that does not exist, which becomes a zeroed `struct qo_order`. */
bool decode_orders(struct arena *arena, const struct body *body, const struct wire_page *page,
                   struct qo_order **orders_out);
bool decode_events(struct arena *arena, const struct body *body, const struct wire_page *page,
                   struct qo_event **events_out);
/* Reads the answer of machine.list. Each version of a machine becomes one element. */
bool decode_machines(struct arena *arena, const struct wire_page *page,
                     struct qo_machine **machines_out, size_t *count_out);

/* Makes a failure that the client itself reports. */
struct qo_failure *decode_own_failure(struct arena *arena, enum qo_code code, const char *message);

#endif
