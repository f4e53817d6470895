/*
 * stock: fills the stock of the shop workload (shop.h) before the load, and checks it afterwards.
 *
 * Thread: main.
 */
#ifndef BENCH_STOCK_H
#define BENCH_STOCK_H

#include <stdbool.h>

#include "quorder.h"
#include "shop.h"

/* Reads the stock into `shop->articles` and fills the articles that are missing or low. Returns
 * false after printing a message. */
bool stock_prepare(struct shop *shop, struct qo_client *client);

/* Reports whether the cluster has the stock in `shop->articles` (shop_explains()). Prints the
 * differences. */
bool stock_check(const struct shop *shop, struct qo_client *client);

#endif
