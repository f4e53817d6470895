/*
 * provider: what the gateway knows about the identity provider: its addresses and its keys.
 *
 * A *refresh* fetches the discovery document, and then the keys that it names. These replace the
 * known keys. If a refresh fails, the known keys stay in use. With --oidc-key-file, a refresh
 * reads that file if it has changed, and the provider has no addresses.
 *
 * Thread: any; provider_new(), provider_tick(), provider_end() and provider_free(): main.
 */
#ifndef GATE_OIDC_PROVIDER_H
#define GATE_OIDC_PROVIDER_H

#include "fetch.h"
#include "http/exchange.h"
#include "keys.h"
#include "settings.h"

struct provider;

/* Begins the first refresh, and does not wait for it. Returns NULL and sets errno if no thread can
 * be started. */
struct provider *provider_new(const struct oidc_settings *settings);
/* Refreshes every GATE_OIDC_REFRESH_S, or GATE_OIDC_PAUSE_S after a failure. Checks a file with
 * keys on every call. */
void provider_tick(struct provider *provider);
void provider_end(struct provider *provider);
void provider_free(struct provider *provider);

/* Continues with `then` after a refresh. Requests cause at most one refresh in GATE_OIDC_PAUSE_S;
 * in between, they continue at once. */
enum MHD_Result provider_refresh(struct provider *provider, struct exchange *exchange,
                                 exchange_fn then);

/* Like keys_verify(), with the known keys. */
enum jwt_verdict provider_verify(struct provider *provider, const char *jwt, json_t **claims_out,
                                 uint64_t *key_out, const char **why_out);
bool provider_has_key(struct provider *provider, uint64_t fingerprint);
bool provider_has_keys(struct provider *provider);
/* Returns a number that grows whenever the keys are replaced. It is 0 before the first keys. */
uint64_t provider_generation(const struct provider *provider);

/* Returns a URL of the discovery document, such as `token_endpoint`, as a JSON string that the
 * caller releases. Returns NULL if it is unknown, or not safe (fetch_url_is_safe()). */
json_t *provider_url(struct provider *provider, const char *name);
struct fetcher *provider_fetcher(const struct provider *provider);

#endif
