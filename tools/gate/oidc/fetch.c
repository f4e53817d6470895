/* See fetch.h. Thread: only the fetcher's thread uses `running` and `pool`, and changes `multi`. */
#include "fetch.h"

#include <arpa/inet.h>
#include <curl/curl.h>
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <strings.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "common/list.h"
#include "gate_limits.h"
#include "http/outgoing.h"
#include "http/pool.h"

struct fetch {
    struct list_link link;
    CURL *curl;
    struct pool *pool;
    bool is_post;
    struct buf body;
    char error[CURL_ERROR_SIZE];
    fetched_fn callback;
    void *context;
};

struct fetcher {
    const char *ca_file;
    CURLM *multi;
    pthread_t thread;
    struct list running;
    struct pool *pool;
    pthread_mutex_t mutex; /* Protects the following fields. */
    struct list queued;
    uint32_t posts;
    bool ending;
};

/* -- URLs ------------------------------------------------------------------------------------ */

static bool
is_loopback_host(const char *host)
{
    struct in_addr address;
    return strcasecmp(host, "localhost") == 0 || strcmp(host, "[::1]") == 0 ||
           (inet_pton(AF_INET, host, &address) == 1 && ntohl(address.s_addr) >> 24 == 127);
}

/* Returns false if `url` is not a URL. */
static bool
read_url(const char *url, bool *is_loopback_out)
{
    char *host = NULL;
    CURLU *parts = curl_url();
    bool valid = curl_url_set(parts, CURLUPART_URL, url, 0) == CURLUE_OK &&
                 curl_url_get(parts, CURLUPART_HOST, &host, 0) == CURLUE_OK;
    *is_loopback_out = valid && is_loopback_host(host);
    curl_free(host);
    curl_url_cleanup(parts);
    return valid;
}

bool
fetch_url_is_safe(const char *url)
{
    bool is_loopback = false;
    return read_url(url, &is_loopback) && (strncasecmp(url, "https://", 8) == 0 ||
                                           (is_loopback && strncasecmp(url, "http://", 7) == 0));
}

/* -- One request ----------------------------------------------------------------------------- */

static size_t
receive_body(char *data, size_t size, size_t count, void *context)
{
    struct buf *body = context;
    if (body->size + size * count > GATE_OIDC_ANSWER_MAX) {
        return 0;
    }
    buf_append(body, data, size * count);
    return size * count;
}

static void
set_options(struct fetch *fetch, const char *url, const char *form)
{
    CURL *curl = fetch->curl;
    bool is_loopback = false;
    (void)read_url(url, &is_loopback);
    bool valid = curl_easy_setopt(curl, CURLOPT_PRIVATE, fetch) == CURLE_OK &&
                 curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, receive_body) == CURLE_OK &&
                 curl_easy_setopt(curl, CURLOPT_WRITEDATA, &fetch->body) == CURLE_OK &&
                 curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, fetch->error) == CURLE_OK &&
                 /* For other hosts, libcurl obeys the variables https_proxy and no_proxy. */
                 (!is_loopback || curl_easy_setopt(curl, CURLOPT_PROXY, "") == CURLE_OK) &&
                 (form == NULL || curl_easy_setopt(curl, CURLOPT_COPYPOSTFIELDS, form) == CURLE_OK);
    QO_ASSERT(valid); /* Fails only if memory or a feature of libcurl is missing. */
}

static void
finish(struct fetcher *fetcher, struct fetch *fetch, CURLcode code)
{
    struct fetched fetched = {.error = fetch->error};
    if (code == CURLE_OK) {
        (void)curl_easy_getinfo(fetch->curl, CURLINFO_RESPONSE_CODE, &fetched.status);
        fetched.json = json_loadb((const char *)fetch->body.data, fetch->body.size, 0, NULL);
        (void)snprintf(fetch->error, sizeof fetch->error, "status %ld%s", fetched.status,
                       json_is_object(fetched.json) ? "" : ", without a JSON object");
    } else if (code == CURLE_WRITE_ERROR) {
        fetched.error = "the response is too large";
    } else if (fetch->error[0] == '\0') {
        fetched.error = curl_easy_strerror(code);
    }
    if (fetched.status == 200 && json_is_object(fetched.json)) {
        fetched.error = NULL;
    }
    pthread_mutex_lock(&fetcher->mutex);
    fetcher->posts -= fetch->is_post;
    pthread_mutex_unlock(&fetcher->mutex);
    fetch->callback(&fetched, fetch->context);
    json_decref(fetched.json);
    list_remove(&fetcher->running, &fetch->link);
    (void)curl_multi_remove_handle(fetcher->multi, fetch->curl);
    pool_detach(&fetcher->pool, fetch->pool, fetch->curl, code);
    curl_easy_cleanup(fetch->curl);
    buf_free(&fetch->body);
    mem_free(fetch);
}

bool
fetcher_start(struct fetcher *fetcher, const char *url, const char *form, fetched_fn callback,
              void *context)
{
    QO_PRE(fetch_url_is_safe(url));
    pthread_mutex_lock(&fetcher->mutex);
    bool starts = !fetcher->ending && (form == NULL || fetcher->posts < GATE_OIDC_POSTS_MAX);
    if (starts) {
        struct fetch *fetch = mem_alloc(sizeof *fetch);
        const struct outgoing_trust trust = {.instead = fetcher->ca_file};
        *fetch = (struct fetch){.curl = outgoing_new(url, GATE_OIDC_FETCH_MS, trust),
                                .is_post = form != NULL,
                                .callback = callback,
                                .context = context};
        set_options(fetch, url, form);
        fetcher->posts += fetch->is_post;
        list_append(&fetcher->queued, &fetch->link);
        (void)curl_multi_wakeup(fetcher->multi);
    }
    pthread_mutex_unlock(&fetcher->mutex);
    return starts;
}

/* -- The thread ------------------------------------------------------------------------------ */

/* Returns false after fetcher_end(). */
static bool
start_queued(struct fetcher *fetcher)
{
    pthread_mutex_lock(&fetcher->mutex);
    LIST_EACH (struct fetch, fetch, &fetcher->queued, link) {
        list_remove(&fetcher->queued, &fetch->link);
        list_append(&fetcher->running, &fetch->link);
        fetch->pool = pool_attach(&fetcher->pool, fetch->curl);
        CURLMcode code = curl_multi_add_handle(fetcher->multi, fetch->curl);
        QO_ASSERT(code == CURLM_OK);
    }
    bool continues = !fetcher->ending;
    pthread_mutex_unlock(&fetcher->mutex);
    return continues;
}

static void *
run_fetches(void *context)
{
    struct fetcher *fetcher = context;
    while (start_queued(fetcher)) {
        int count = 0;
        const CURLMsg *message = NULL;
        (void)curl_multi_perform(fetcher->multi, &count);
        while ((message = curl_multi_info_read(fetcher->multi, &count)) != NULL) {
            char *fetch = NULL;
            (void)curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &fetch);
            finish(fetcher, (struct fetch *)(void *)fetch, message->data.result);
        }
        (void)curl_multi_poll(fetcher->multi, NULL, 0, GATE_OIDC_FETCH_MS, NULL);
    }
    LIST_EACH (struct fetch, fetch, &fetcher->running, link) {
        (void)snprintf(fetch->error, sizeof fetch->error, "the gateway is stopping");
        finish(fetcher, fetch, CURLE_ABORTED_BY_CALLBACK);
    }
    pool_retire(&fetcher->pool);
    return NULL;
}

struct fetcher *
fetcher_new(const char *ca_file)
{
    struct fetcher *fetcher = mem_zalloc(sizeof *fetcher);
    fetcher->ca_file = ca_file;
    (void)curl_global_init(CURL_GLOBAL_DEFAULT);
    fetcher->multi = curl_multi_init();
    QO_ASSERT(fetcher->multi != NULL);
    pthread_mutex_init(&fetcher->mutex, NULL);
    int error = pthread_create(&fetcher->thread, NULL, run_fetches, fetcher);
    if (error != 0) {
        fetcher_free(fetcher);
        errno = error;
        return NULL;
    }
    return fetcher;
}

void
fetcher_end(struct fetcher *fetcher)
{
    pthread_mutex_lock(&fetcher->mutex);
    fetcher->ending = true;
    (void)curl_multi_wakeup(fetcher->multi);
    pthread_mutex_unlock(&fetcher->mutex);
    pthread_join(fetcher->thread, NULL);
}

void
fetcher_free(struct fetcher *fetcher)
{
    (void)curl_multi_cleanup(fetcher->multi);
    curl_global_cleanup();
    pthread_mutex_destroy(&fetcher->mutex);
    mem_free(fetcher);
}
