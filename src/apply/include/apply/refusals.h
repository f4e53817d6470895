/*
 * refusals: the latest refused operations and lost effects, so that operators can look up why they
 * were refused.
 *
 * The store keeps the last QO_REFUSALS_MAX refusals, which are the same on every member
 * (store_view_get_refusal()). If a client repeats a successful request and gets the first answer
 * again, no refusal is recorded. Thread: any.
 */
#ifndef APPLY_REFUSALS_H
#define APPLY_REFUSALS_H

#include "apply/apply.h"

struct principal;
struct store_view;

struct refusal {
    int64_t at;
    /* `event` is `create` for a creation, `@amend` for an amendment. */
    struct bytes id, event;
    /* If set, `event` has happened, and only one of its optional effects was refused. This is the
     * event of that effect, or `create`. */
    struct bytes effect;
    struct bytes actor, request_id; /* `data` is NULL if the value is unknown. */
    /* The definition of the order `id`. NULL if the order or the machine does not exist, or if
     * another order has refused an effect below LEVEL_5. */
    const struct definition *definition;
    /* The outcome that the client received. render_failure() turns it into an error. */
    struct outcome outcome;
};

/* Decodes a refusal from the store. The strings point into `encoded`, except `outcome.what` and
 * `outcome.field`, which are copied to `arena`. Returns false if `encoded` is malformed. */
bool refusal_decode(struct bytes encoded, const struct registry *registry, struct arena *arena,
                    struct refusal *refusal_out);

/* Returns whether the order of the refusal has been removed because its machine keeps ended orders
 * for a limited time (`keep`). A refused creation has an order only if its own id
 * caused `already_exists`; with any other error, the result is false. */
bool refusal_is_of_removed(struct store_view *view, const struct refusal *refusal);

/* Replaces an outcome by `forbidden` if it shows the state, the version, the history or a unique
 * value of an order whose machine the principal may not use. Returns whether it has done so.
 * `principal` is NULL if no limits apply. */
bool outcome_conceal(const struct principal *principal, struct outcome *outcome);

#endif
