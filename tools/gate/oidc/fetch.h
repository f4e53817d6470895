/*
 * fetch: sends HTTP requests to the identity provider, and reads its answers as JSON. Requests run
 * side by side, so that one that hangs delays no other. Redirects are not followed.
 *
 * Thread: any; callbacks run on the fetcher's own thread. fetcher_end(), fetcher_free(): main.
 */
#ifndef GATE_OIDC_FETCH_H
#define GATE_OIDC_FETCH_H

#include <jansson.h>
#include <stdbool.h>

struct fetcher;

/* It is valid only during the callback. */
struct fetched {
    long status;       /* 0 if the provider has not answered. */
    json_t *json;      /* The body, whatever the status is. NULL if it is not JSON. */
    const char *error; /* NULL for status 200 with a JSON object. */
};
typedef void (*fetched_fn)(const struct fetched *fetched, void *context);

/* Reports whether the URL uses https, or http on loopback. */
bool fetch_url_is_safe(const char *url);

/* `ca_file` may be NULL. Returns NULL and sets errno if no thread can be started. */
struct fetcher *fetcher_new(const char *ca_file);
/* Sends `form` with POST, or a GET if it is NULL. Returns false, and does not call `callback`,
 * after fetcher_end() or if GATE_OIDC_POSTS_MAX forms are pending. */
bool fetcher_start(struct fetcher *fetcher, const char *url, const char *form, fetched_fn callback,
                   void *context);
/* Ends all requests with an error. */
void fetcher_end(struct fetcher *fetcher);
void fetcher_free(struct fetcher *fetcher);

#endif
