/*
 * forecast: predicts whether orders accept the event of a take, and if not, what blocks them.
 *
 * It runs the code that executes the log, but on a view of the store, and writes nothing. So a
 * refusal costs neither a log entry nor time of the state thread. An accepted order can be
 * *assumed* to be taken: later predictions then see its claims and effects, as later commands will.
 *
 * Thread: the one that began the view.
 */
#ifndef APPLY_FORECAST_H
#define APPLY_FORECAST_H

#include "apply/entry.h"
#include "store/principals.h"
#include "store/store.h"

struct forecast;

struct forecast_question {
    const struct take *take;           /* `actor` must be the one that the event would record. */
    const struct principal *principal; /* NULL if access control is off. */
    struct bytes id;
    const struct order_record *record; /* As in the view. */
    bool assumes;                      /* If the order accepts, it is assumed to be taken. */
};

/* The cause of a refusal. A change of the order itself can lift each of them. */
enum obstacle {
    OBSTACLE_NONE,
    OBSTACLE_ITSELF,
    OBSTACLE_RESOURCE,   /* Too few units of the resource `name` are free. */
    OBSTACLE_ORDER,      /* The order `name` refuses an effect, or has a unique value. */
    OBSTACLE_ASSUMPTION, /* An assumed take has changed the order itself. */
    OBSTACLE_UNKNOWN,
};

enum { FORECAST_CLAIMS_MAX = 16 };

struct prediction {
    enum obstacle obstacle;
    /* For a refusal. `name` is valid until the next prediction. */
    struct bytes name;
    uint16_t resource_kind;
    int64_t shortfall; /* For OBSTACLE_RESOURCE: a lower bound of the missing units, at least 1. */
    /* For OBSTACLE_ORDER: a hash of what the order needs, such as one driver's consent to one
     * event. If an order is refused for a need, so are all others with that need. It is 0 if the
     * refusal depends on the values that the order sends. */
    uint64_t need;
    bool is_assumed; /* An assumed take has changed the order `name`. */
    bool may_lapse;  /* The time, a third order or a new definition may lift it too. */
    /* For an accepted order. */
    bool competes; /* It has claims or effects, which can make other orders refuse. */
    uint64_t claims[FORECAST_CLAIMS_MAX]; /* resource_hash() of its first resources. */
    uint32_t claims_count;
};

struct forecast *forecast_begin(struct store_view *view, int64_t now);
void forecast_end(struct forecast *forecast);

void forecast_take(struct forecast *forecast, const struct forecast_question *question,
                   struct prediction *prediction_out);

struct free_units {
    int64_t count;
    bool is_assumed; /* An assumed take has changed the resource. */
};
struct free_units forecast_free_units(struct forecast *forecast, uint16_t kind, struct bytes name);
/* Returns the units that are free if all assumed takes fail. */
int64_t forecast_stored_units(struct forecast *forecast, uint16_t kind, struct bytes name);

/* Return the cost (src/apply/cost.h) of all predictions, and of the assumed takes. Only the latter
 * keep their memory. */
uint64_t forecast_cost(const struct forecast *forecast);
uint64_t forecast_assumed_cost(const struct forecast *forecast);

#endif
