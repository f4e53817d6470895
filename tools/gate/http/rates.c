/* See rates.h. Thread: any. */
#include "rates.h"

#include <netinet/in.h>
#include <pthread.h>

#include "common/bytes.h"
#include "common/hash.h"
#include "limits.h"

enum { WAYS = 8, SECOND_US = 1000000 };

/* A token bucket for one client, stored as a single timestamp, `until_us`. Each request moves it
 * forward by `share_us`: one second, divided by the allowed requests per second. A request is
 * rejected if it would move `until_us` more than one second into the future. An `until_us` in the
 * past counts as the current time. Such an entry behaves like a new one, so replacing it loses
 * nothing. */
struct entry {
    uint64_t client; /* A hash of its token or address. */
    int64_t until_us;
};

struct rates {
    pthread_mutex_t mutex;
    int64_t share_us;
    struct entry entries[GATE_RATED_ADDRESSES];
};

struct rates *
rates_new(uint32_t requests_per_s)
{
    struct rates *rates = mem_zalloc(sizeof *rates);
    rates->share_us = SECOND_US / requests_per_s;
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
        oldest = entry->until_us < oldest->until_us ? entry : oldest;
    }
    *oldest = (struct entry){.client = client};
    return oldest;
}

uint32_t
rates_count(struct rates *rates, uint64_t client, int64_t now_us)
{
    pthread_mutex_lock(&rates->mutex);
    struct entry *entry = find_entry(rates, client);
    int64_t until_us = (entry->until_us > now_us ? entry->until_us : now_us) + rates->share_us;
    bool allowed = until_us <= now_us + SECOND_US;
    if (allowed) {
        entry->until_us = until_us;
    }
    pthread_mutex_unlock(&rates->mutex);
    return allowed ? 0 : (uint32_t)((until_us - now_us - 1) / SECOND_US);
}
