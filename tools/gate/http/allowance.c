/* See allowance.h. Thread: that of the HTTP request. */
#include "allowance.h"

#include "common/clock.h"
#include "gate.h"
#include "login.h"
#include "rates.h"
#include "route.h"

enum { OPEN_RETRY_S = 1 };

/* Returns false if the request's owner has too many open requests. */
static bool
count_open_request(struct exchange *exchange)
{
    struct gate *gate = exchange->gate;
    if (!gate->for_owners || exchange->user == NULL || exchange->route == NULL ||
        !route_answers_json(exchange->route)) {
        return true;
    }
    uint64_t key = ~login_hash(exchange); /* The hash itself counts the owner's streams. */
    pthread_mutex_lock(&gate->addresses_mutex);
    bool is_admitted = addresses_add(&gate->addresses, key, GATE_OWNER_OPEN_REQUESTS_MAX);
    pthread_mutex_unlock(&gate->addresses_mutex);
    exchange->is_open_for_owner = is_admitted;
    return is_admitted;
}

void
allowance_release(const struct exchange *exchange)
{
    struct gate *gate = exchange->gate;
    if (exchange->is_open_for_owner) {
        uint64_t key = ~login_hash(exchange);
        pthread_mutex_lock(&gate->addresses_mutex);
        addresses_remove(&gate->addresses, key);
        pthread_mutex_unlock(&gate->addresses_mutex);
    }
}

uint32_t
allowance_count_request(struct exchange *exchange)
{
    const struct gate *gate = exchange->gate;
    if (exchange->route != NULL && exchange->route->unlimited) {
        return 0;
    }
    uint64_t address = proxies_hash_client(&gate->proxies, exchange->connection);
    uint32_t wait_s = gate->address_rates != NULL
                          ? rates_count(gate->address_rates, address, clock_monotonic_us())
                          : 0;
    if (wait_s > 0) {
        return wait_s;
    }
    login_identify(exchange);
    if (!count_open_request(exchange)) {
        return OPEN_RETRY_S;
    }
    if (gate->rates == NULL) {
        return 0;
    }
    /* If unconfirmed tokens counted, a client could invent a new one for each request. */
    uint64_t login = login_hash(exchange);
    return rates_count(gate->rates, login != 0 ? login : address, clock_monotonic_us());
}

uint32_t
allowance_count_write(const struct exchange *exchange)
{
    uint32_t attempts = exchange->versions.count > 0 ? exchange->versions.count : 1;
    const struct rates_use use = {
        login_hash(exchange), attempts + (uint32_t)(exchange->body.size / GATE_OWNER_WRITE_UNIT)};
    return rates_spend(exchange->gate->write_rates, use, clock_monotonic_us());
}

bool
allowance_admits_page(const struct exchange *exchange)
{
    /* The complement gives pages their own count, so that they never cause status 429. */
    return !exchange->gate->for_owners ||
           rates_count(exchange->gate->rates, ~login_hash(exchange), clock_monotonic_us()) == 0;
}
