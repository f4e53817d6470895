/* See pool.h, which names the threads. */
#include "pool.h"

#include "common/assert.h"
#include "common/bytes.h"

struct pool {
    CURLSH *share;
    uint32_t references; /* One for each request, and one while the pool is current. */
    /* libcurl does not count a pool's connections, but each of these is an upper bound. */
    uint64_t connects, requests_peak;
};

static struct pool *
create_pool(void)
{
    struct pool *pool = mem_alloc(sizeof *pool);
    *pool = (struct pool){.share = curl_share_init(), .references = 1};
    QO_ASSERT(pool->share != NULL);
    CURLSHcode code = curl_share_setopt(pool->share, CURLSHOPT_SHARE, CURL_LOCK_DATA_CONNECT);
    QO_ASSERT(code == CURLSHE_OK);
    return pool;
}

static void
release_pool(struct pool *pool)
{
    if (--pool->references == 0) {
        CURLSHcode code = curl_share_cleanup(pool->share);
        QO_ASSERT(code == CURLSHE_OK);
        mem_free(pool);
    }
}

struct pool *
pool_attach(struct pool **current, CURL *curl)
{
    if (*current == NULL) {
        *current = create_pool();
    }
    CURLcode code = curl_easy_setopt(curl, CURLOPT_SHARE, (*current)->share);
    QO_ASSERT(code == CURLE_OK);
    uint32_t requests = (*current)->references++;
    if (requests > (*current)->requests_peak) {
        (*current)->requests_peak = requests;
    }
    return *current;
}

void
pool_detach(struct pool **current, struct pool *used, CURL *curl, CURLcode code)
{
    long connects = 0;
    (void)curl_easy_getinfo(curl, CURLINFO_NUM_CONNECTS, &connects);
    used->connects += (uint64_t)connects;
    (void)curl_easy_setopt(curl, CURLOPT_SHARE, NULL);
    if (code == CURLE_OPERATION_TIMEDOUT && used == *current) {
        *current = NULL;
        used->references--;
    }
    release_pool(used);
}

uint64_t
pool_estimate_idle(const struct pool *current)
{
    if (current == NULL) {
        return 0;
    }
    uint64_t unused = current->requests_peak - (current->references - 1);
    return current->connects < unused ? current->connects : unused;
}

void
pool_retire(struct pool **current)
{
    if (*current != NULL) {
        release_pool(*current);
        *current = NULL;
    }
}
