/* See rates.h. Thread: any. */
#include "rates.h"

#include <netinet/in.h>
#include <pthread.h>

#include "common/bytes.h"
#include "common/hash.h"
#include "gate_limits.h"

enum { WAYS = 8, SECOND_US = 1000000 };
enum { SECOND, MINUTE, HOUR, PERIODS };

static const int64_t periods_us[PERIODS] = {
    [SECOND] = SECOND_US, [MINUTE] = INT64_C(60) * SECOND_US, [HOUR] = INT64_C(3600) * SECOND_US};

/* A token bucket for one client and each period, stored as a single timestamp, `until_us`. Each
 * request moves it forward by `share_us`: the period, divided by the allowed requests. A request is
 * rejected if it would move `until_us` more than one period into the future. An `until_us` in the
 * past counts as the current time. Such an entry behaves like a new one, so replacing it loses
 * nothing. */
struct entry {
    uint64_t client; /* A hash of its token or address. */
    int64_t until_us[PERIODS];
};

struct rates {
    pthread_mutex_t mutex;
    int64_t share_us[PERIODS]; /* 0: no limit. */
    struct entry entries[GATE_RATED_ADDRESSES];
};

struct rates *
rates_new(uint32_t requests_per_s, uint32_t requests_per_minute)
{
    if (requests_per_s == 0 && requests_per_minute == 0) {
        return NULL;
    }
    struct rates *rates = mem_zalloc(sizeof *rates);
    rates->share_us[SECOND] = requests_per_s > 0 ? periods_us[SECOND] / requests_per_s : 0;
    rates->share_us[MINUTE] =
        requests_per_minute > 0 ? periods_us[MINUTE] / requests_per_minute : 0;
    pthread_mutex_init(&rates->mutex, NULL);
    return rates;
}

struct rates *
rates_new_hourly(uint32_t units_per_hour)
{
    struct rates *rates = mem_zalloc(sizeof *rates);
    rates->share_us[HOUR] = periods_us[HOUR] / units_per_hour;
    pthread_mutex_init(&rates->mutex, NULL);
    return rates;
}

void
rates_free(struct rates *rates)
{
    if (rates != NULL) {
        pthread_mutex_destroy(&rates->mutex);
        mem_free(rates);
    }
}

uint64_t
rates_hash_address(const struct sockaddr *address)
{
    if (address->sa_family == AF_INET6) {
        const struct in6_addr *ip =
            &((const struct sockaddr_in6 *)(const void *)address)->sin6_addr;
        /* Hashes only the first 8 bytes, so that all addresses of a /64 network count as one
         * client. An IPv4-mapped address is hashed completely, because its IPv4 address is in the
         * last bytes. */
        return hash_xxh64(bytes_make(ip, IN6_IS_ADDR_V4MAPPED(ip) ? sizeof *ip : 8));
    }
    const struct in_addr *ip = &((const struct sockaddr_in *)(const void *)address)->sin_addr;
    return hash_xxh64(bytes_make(ip, sizeof *ip));
}

static int64_t
later(int64_t a_us, int64_t b_us)
{
    return a_us > b_us ? a_us : b_us;
}

static int64_t
idle_from_us(const struct entry *entry)
{
    return later(entry->until_us[SECOND], later(entry->until_us[MINUTE], entry->until_us[HOUR]));
}

/* Returns the entry of a client. The hash `client` selects a group of WAYS entries, and the entry
 * can only be in this group. If the group does not have it, a new entry replaces the one with the
 * earliest `until_us`, whose client is most likely to be idle. */
static struct entry *
find_entry(struct rates *rates, uint64_t client)
{
    struct entry *first = &rates->entries[client % (GATE_RATED_ADDRESSES / WAYS) * WAYS];
    struct entry *oldest = first;
    for (struct entry *entry = first; entry < first + WAYS; entry++) {
        if (entry->client == client) {
            return entry;
        }
        oldest = idle_from_us(entry) < idle_from_us(oldest) ? entry : oldest;
    }
    *oldest = (struct entry){.client = client};
    return oldest;
}

uint32_t
rates_count(struct rates *rates, uint64_t client, int64_t now_us)
{
    return rates_spend(rates, (struct rates_use){client, 1}, now_us);
}

uint32_t
rates_spend(struct rates *rates, struct rates_use use, int64_t now_us)
{
    pthread_mutex_lock(&rates->mutex);
    struct entry *entry = find_entry(rates, use.client);
    struct entry next = *entry;
    int64_t wait_us = 0;
    for (size_t i = 0; i < PERIODS; i++) {
        next.until_us[i] = later(next.until_us[i], now_us) + rates->share_us[i] * use.units;
        wait_us = later(wait_us, next.until_us[i] - now_us - periods_us[i]);
    }
    if (wait_us == 0) {
        *entry = next;
    }
    pthread_mutex_unlock(&rates->mutex);
    return (uint32_t)((wait_us + SECOND_US - 1) / SECOND_US);
}
