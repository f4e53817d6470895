/*
 * rates: limits the requests of each client per second, minute or hour.
 *
 * A client is a confirmed token (callers.h), the subject of a JWT, or else an address. It may send
 * a whole period's allowance in one burst. An IPv6 client usually has a whole network of addresses,
 * so only the first 64 bits of its address count.
 *
 * Thread: any; there is one mutex.
 */
#ifndef GATE_HTTP_RATES_H
#define GATE_HTTP_RATES_H

#include <stdint.h>
#include <sys/socket.h>

struct rates;

/* Returns a hash of a client's address, for rates_count(). */
uint64_t rates_hash_address(const struct sockaddr *address);

/* 0 means no limit. Returns NULL if both are 0. */
struct rates *rates_new(uint32_t requests_per_s, uint32_t requests_per_minute);
struct rates *rates_new_hourly(uint32_t units_per_hour);
void rates_free(struct rates *rates);

/* Counts a request. `client` is a hash of its token or address. Returns 0 if the request is
 * allowed. Otherwise, returns the number of seconds until the next one is allowed. */
uint32_t rates_count(struct rates *rates, uint64_t client, int64_t now_us);

struct rates_use {
    uint64_t client;
    uint32_t units;
};
/* Like rates_count(), which spends one unit. */
uint32_t rates_spend(struct rates *rates, struct rates_use use, int64_t now_us);

#endif
