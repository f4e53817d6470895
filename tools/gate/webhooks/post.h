/*
 * post: sends one event to the URL of a consumer with libcurl. The HTTP request has the headers
 * that the Standard Webhooks specification defines.
 *
 * Thread: the one that delivers webhooks (webhooks.h).
 */
#ifndef GATE_WEBHOOKS_POST_H
#define GATE_WEBHOOKS_POST_H

#include <curl/curl.h>
#include <jansson.h>

#include "http/pool.h"
#include "quorder.h"
#include "tools/signing.h"
#include "webhooks/targets.h"

struct post; /* A request in progress. */

struct post_options {
    const struct signing_key *key;
    const struct targets *targets;
    const char *consumer; /* The consumer's name. */
    const char *url;
    json_t *headers; /* Those of the consumer: an object, or NULL. */
    uint32_t secret_version;
    enum target target; /* Must not be TARGET_REFUSED. */
    struct pool **pool; /* The consumer's. It must outlive the request. */
};

/* The result of a request. */
struct post_result {
    unsigned status; /* 0 without a response. */
    bool done, gone; /* `done`: status 2xx; `gone`: status 410. */
    bool busy;       /* Status 429 or 503. */
    /* The HTTP status, or the reason why no response arrived. Never contains the response body. */
    char error[QO_CONSUMER_ERROR_MAX + 1];
    /* The delay in the response's Retry-After header, at most GATE_WEBHOOK_RETRY_AFTER_S; or 0. */
    uint64_t retry_after_ms;
};

/* Starts a request. `context` is returned by post_context(). */
struct post *post_start(CURLM *multi, const struct post_options *options,
                        const struct qo_event *event, void *context);
/* Returns the `context` of a request that libcurl reports as complete. */
void *post_context(CURL *curl);
/* Reads the result and frees the request. */
struct post_result post_end(CURLM *multi, struct post *post, CURLcode code);

#endif
