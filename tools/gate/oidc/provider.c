/* See provider.h. Thread: receive_discovery() and receive_keys() run on the fetcher's thread. */
#include "provider.h"

#include <pthread.h>
#include <stdio.h>

#include "common/clock.h"
#include "common/log.h"
#include "gate_limits.h"
#include "key_file.h"

enum { SECOND_US = 1000000 };

struct provider {
    const char *issuer;
    struct buf discovery_url;
    struct fetcher *fetcher;
    _Atomic uint64_t generation;

    pthread_rwlock_t keys_lock;
    struct keys *keys; /* NULL before the first refresh has succeeded. */

    pthread_mutex_t mutex; /* Protects the following fields. */
    struct key_file file;  /* Its path is NULL without --oidc-key-file. */
    json_t *discovery;
    bool refreshing, failed;
    struct exchange *waiters;
    int64_t began_us;     /* The latest refresh, by the wall clock. */
    int64_t requested_us; /* The latest refresh that a request has caused. */
};

/* -- Refreshing ------------------------------------------------------------------------------ */

static void
replace_keys(struct provider *provider, struct keys *keys)
{
    pthread_rwlock_wrlock(&provider->keys_lock);
    keys_free(provider->keys);
    provider->keys = keys;
    provider->generation++;
    pthread_rwlock_unlock(&provider->keys_lock);
}

/* The mutex is held. */
static void
check_file(struct provider *provider)
{
    char why[INPUT_WHY_SIZE];
    struct keys *keys = key_file_check(&provider->file, why);
    if (keys != NULL) {
        fprintf(stderr, "quorder-gate: using the keys in %s: %u\n", provider->file.path,
                keys_count(keys));
        replace_keys(provider, keys);
    } else if (why[0] != '\0') {
        fprintf(stderr, "quorder-gate: warning: keeping the old keys: %s %s\n", provider->file.path,
                why);
    }
}

/* `error` is NULL after a success. */
static void
end_refresh(struct provider *provider, const char *document, const char *error)
{
    pthread_mutex_lock(&provider->mutex);
    if (error != NULL && !provider->failed) {
        fprintf(stderr, "quorder-gate: warning: cannot fetch %s of %s: %s; retrying\n", document,
                provider->issuer, error);
    } else if (error == NULL && provider->failed) {
        fprintf(stderr, "quorder-gate: fetched the keys of %s\n", provider->issuer);
    }
    provider->failed = error != NULL;
    provider->refreshing = false;
    while (provider->waiters != NULL) {
        struct exchange *exchange = provider->waiters;
        provider->waiters = exchange->next;
        exchange_resume(exchange);
    }
    pthread_mutex_unlock(&provider->mutex);
}

static void
receive_keys(const struct fetched *fetched, void *context)
{
    struct provider *provider = context;
    struct keys *keys = fetched->error == NULL ? keys_read(fetched->json) : NULL;
    if (keys == NULL) {
        end_refresh(provider, "the keys",
                    fetched->error != NULL ? fetched->error : "the response is not a key set");
        return;
    }
    bool is_empty = keys_count(keys) == 0;
    replace_keys(provider, keys);
    end_refresh(provider, "the keys",
                is_empty ? "it has no key for ES256, or of 2,048 bits for RS256 or PS256" : NULL);
}

static const char *
safe_url(const json_t *discovery, const char *name)
{
    const char *url = json_string_value(json_object_get(discovery, name));
    return url != NULL && fetch_url_is_safe(url) ? url : NULL;
}

static void
receive_discovery(const struct fetched *fetched, void *context)
{
    struct provider *provider = context;
    const char *issuer = json_string_value(json_object_get(fetched->json, "issuer"));
    const char *keys_url = safe_url(fetched->json, "jwks_uri");
    const char *error = fetched->error;
    char other[sizeof(struct log_text) + 64];
    if (error == NULL && (issuer == NULL || strcmp(issuer, provider->issuer) != 0)) {
        (void)snprintf(other, sizeof other, "its `issuer` is %s, unlike --oidc-issuer",
                       log_quote(bytes_text(issuer != NULL ? issuer : "")).text);
        error = other;
    } else if (error == NULL && keys_url == NULL) {
        error = "its `jwks_uri` must begin with https://";
    }
    if (error == NULL) {
        pthread_mutex_lock(&provider->mutex);
        json_decref(provider->discovery);
        provider->discovery = json_incref(fetched->json);
        pthread_mutex_unlock(&provider->mutex);
    }
    if (error != NULL ||
        !fetcher_start(provider->fetcher, keys_url, NULL, receive_keys, provider)) {
        end_refresh(provider, "the discovery document",
                    error != NULL ? error : "the gateway is stopping");
    }
}

/* The mutex is held. */
static void
begin_refresh(struct provider *provider)
{
    provider->began_us = clock_wall_us();
    provider->refreshing =
        fetcher_start(provider->fetcher, (const char *)provider->discovery_url.data, NULL,
                      receive_discovery, provider);
}

/* Uses the wall clock, which also counts while a host is suspended. If that clock is set back, the
 * time counts as over. */
static bool
has_passed(int64_t since_us, int64_t seconds)
{
    int64_t now_us = clock_wall_us();
    return now_us < since_us || now_us - since_us >= seconds * SECOND_US;
}

void
provider_tick(struct provider *provider)
{
    pthread_mutex_lock(&provider->mutex);
    if (provider->file.path != NULL) {
        check_file(provider);
    } else if (!provider->refreshing &&
               has_passed(provider->began_us,
                          provider->failed ? GATE_OIDC_PAUSE_S : GATE_OIDC_REFRESH_S)) {
        begin_refresh(provider);
    }
    pthread_mutex_unlock(&provider->mutex);
}

enum MHD_Result
provider_refresh(struct provider *provider, struct exchange *exchange, exchange_fn then)
{
    pthread_mutex_lock(&provider->mutex);
    if (provider->file.path != NULL) {
        check_file(provider);
    } else if (!provider->refreshing && has_passed(provider->requested_us, GATE_OIDC_PAUSE_S)) {
        begin_refresh(provider);
        provider->requested_us = provider->began_us;
    }
    bool waits = provider->refreshing;
    if (waits) {
        exchange_suspend(exchange, then);
        exchange->next = provider->waiters;
        provider->waiters = exchange;
    }
    pthread_mutex_unlock(&provider->mutex);
    return waits ? MHD_YES : then(exchange);
}

/* -- What is known --------------------------------------------------------------------------- */

enum jwt_verdict
provider_verify(struct provider *provider, const char *jwt, json_t **claims_out, uint64_t *key_out,
                const char **why_out)
{
    pthread_rwlock_rdlock(&provider->keys_lock);
    enum jwt_verdict verdict = keys_verify(provider->keys, jwt, claims_out, key_out, why_out);
    pthread_rwlock_unlock(&provider->keys_lock);
    return verdict;
}

bool
provider_has_key(struct provider *provider, uint64_t fingerprint)
{
    pthread_rwlock_rdlock(&provider->keys_lock);
    bool has = keys_have(provider->keys, fingerprint);
    pthread_rwlock_unlock(&provider->keys_lock);
    return has;
}

bool
provider_has_keys(struct provider *provider)
{
    pthread_rwlock_rdlock(&provider->keys_lock);
    /* A file without keys revokes them on purpose. */
    bool has = keys_count(provider->keys) > 0 || provider->file.path != NULL;
    pthread_rwlock_unlock(&provider->keys_lock);
    return has;
}

uint64_t
provider_generation(const struct provider *provider)
{
    return provider->generation;
}

json_t *
provider_url(struct provider *provider, const char *name)
{
    pthread_mutex_lock(&provider->mutex);
    const char *url = safe_url(provider->discovery, name);
    json_t *copy = url != NULL ? json_string(url) : NULL;
    pthread_mutex_unlock(&provider->mutex);
    return copy;
}

struct fetcher *
provider_fetcher(const struct provider *provider)
{
    return provider->fetcher;
}

/* -- Start and stop -------------------------------------------------------------------------- */

struct provider *
provider_new(const struct oidc_settings *settings)
{
    static const char path[] = "/.well-known/openid-configuration";
    struct fetcher *fetcher = fetcher_new(settings->ca_file);
    if (fetcher == NULL) {
        return NULL;
    }
    struct provider *provider = mem_zalloc(sizeof *provider);
    const char *issuer = settings->issuer;
    size_t size = strlen(issuer);
    provider->file.path = settings->key_file;
    provider->issuer = issuer;
    provider->fetcher = fetcher;
    buf_append(&provider->discovery_url, issuer, issuer[size - 1] == '/' ? size - 1 : size);
    buf_append(&provider->discovery_url, path, sizeof path);
    pthread_mutex_init(&provider->mutex, NULL);
    /* Otherwise, a steady stream of forged tokens could keep the keys from being replaced. */
    pthread_rwlockattr_t attributes;
    pthread_rwlockattr_init(&attributes);
    pthread_rwlockattr_setkind_np(&attributes, PTHREAD_RWLOCK_PREFER_WRITER_NONRECURSIVE_NP);
    pthread_rwlock_init(&provider->keys_lock, &attributes);
    pthread_rwlockattr_destroy(&attributes);
    provider_tick(provider);
    return provider;
}

void
provider_end(struct provider *provider)
{
    fetcher_end(provider->fetcher);
}

void
provider_free(struct provider *provider)
{
    fetcher_free(provider->fetcher);
    keys_free(provider->keys);
    json_decref(provider->discovery);
    buf_free(&provider->discovery_url);
    pthread_rwlock_destroy(&provider->keys_lock);
    pthread_mutex_destroy(&provider->mutex);
    mem_free(provider);
}
