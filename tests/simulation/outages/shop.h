/* shop: creates orders that expire, and pays them with retries. It reads their states from the
 * model, so it needs no responses. Thread: the simulator has only one. */
#ifndef SIMULATION_OUTAGES_SHOP_H
#define SIMULATION_OUTAGES_SHOP_H

#include <stdbool.h>
#include <stdint.h>

#include "checks/model.h"

/* All times are simulated times. */
struct sale {
    uint32_t order;
    int64_t deadline_us;
    int64_t first_attempt_us; /* 0 if the order is never paid. */
    /* The payer backs off until this time, and then retries quickly. */
    int64_t retry_us;
    struct operation payment;
    struct command command;
    char id[16], request_id[16];
};

/* Creates an order, and runs until it is acknowledged. The result is never freed. */
struct sale *shop_sell(void);
/* Schedules the first attempt to pay, and the retries. */
void shop_pay(struct sale *sale, int64_t first_attempt_us, int64_t retry_us);
enum model_state shop_state(const struct sale *sale);
/* Runs until the order is paid or has expired, but at most until `until_us`. Returns its state. */
enum model_state shop_await(const struct sale *sale, int64_t until_us);

#endif
