/*
 * shop: the workload that plays whole lives of order@2.yaml.
 *
 * A life has four steps: create (with goods and an address), pay, ship and deliver. The creation
 * reserves the goods, and shipping spends them. The goods of an order are calculated from its
 * number, so the workload stores nothing for an order. It only counts the units of each article
 * that the receipts confirm. stock.h compares these counts with the cluster.
 *
 * Thread: main.
 */
#ifndef BENCH_SHOP_H
#define BENCH_SHOP_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/limits.h"

#define SHOP_MACHINE "order"

enum shop_step { SHOP_CREATE, SHOP_PAY, SHOP_SHIP, SHOP_DELIVER, SHOP_STEPS };
enum { SHOP_ARTICLES_MAX = 10000, SHOP_NAME_SIZE = QO_ID_MAX + 1 };

struct article {
    int64_t capacity, held;
    int64_t maybe_reserved, maybe_shipped; /* Units of the steps that have no receipt. */
};

struct shop {
    const char *prefix; /* Article n has the name `<prefix>-<n>`. */
    uint64_t seed;
    uint32_t articles_count;
    struct article *articles; /* The stock that the cluster must have. */
    uint64_t unconfirmed;     /* Steps that have no receipt, and may have changed the stock. */
};

/* Returns the definition of the machine. */
struct bytes shop_source(void);
struct bytes shop_event(enum shop_step step);
/* Returns the state of an order after the step. */
struct bytes shop_state(enum shop_step step);

/* Writes the name of an article, with a NUL, and returns it. */
struct bytes shop_article_name(const struct shop *shop, uint32_t article, char out[SHOP_NAME_SIZE]);

/* Appends the map of attributes for a step of order number `life`. `reference` is a unique string,
 * which becomes the id of the payment or of the parcel. */
void shop_put_attributes(const struct shop *shop, uint64_t life, enum shop_step step,
                         struct bytes reference, struct buf *out);

/* Updates the expected stock after the cluster has confirmed a step. */
void shop_confirm(struct shop *shop, uint64_t life, enum shop_step step);
/* Allows for a step that has no receipt, and may or may not have been executed. */
void shop_allow(struct shop *shop, uint64_t life, enum shop_step step);
/* Reports whether the receipts, and some of the steps without one, can explain the stock `found`.
 */
bool shop_explains(const struct article *expected, const struct article *found);

#endif
