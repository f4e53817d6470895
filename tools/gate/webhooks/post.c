/* See post.h. Thread: the one that delivers webhooks (webhooks.h). */
#include "webhooks/post.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/assert.h"
#include "http/outgoing.h"
#include "tools/notice.h"
#include "traces/spans.h"

struct post {
    CURL *curl;
    struct pool **current_pool, *pool;
    struct curl_slist *headers;
    char *body;
    void *context;
    struct span *span;  /* May be NULL. */
    bool needs_public;  /* The address that libcurl dials must be public. */
    bool not_public;    /* open_socket() has rejected an address of the host. */
    size_t answer_size; /* Bytes of the response, which are discarded. */
};

/* -- The request ----------------------------------------------------------------------------- */

static void
add_header(struct post *post, const char *name, const char *value)
{
    struct buf line = {0};
    bool is_empty = value[strspn(value, " \t")] == '\0';
    buf_append(&line, name, strlen(name));
    buf_append(&line, is_empty ? ";" : ": ", is_empty ? 1 : 2); /* libcurl drops `NAME:`. */
    buf_append(&line, value, is_empty ? 0 : strlen(value));
    buf_put_u8(&line, 0);
    post->headers = curl_slist_append(post->headers, (const char *)line.data);
    buf_free(&line);
}

static void
add_headers(struct post *post, const struct post_options *options, const struct notice *notice)
{
    const char *id = notice->id, *name = NULL;
    const json_t *value = NULL;
    char seconds[32], signatures[SIGNATURES_SIZE];
    int64_t now_s = time(NULL); /* NOLINT: the receiver compares it with its clock. */
    (void)snprintf(seconds, sizeof seconds, "%lld", (long long)now_s);
    signing_sign(options->key, options->consumer, options->secret_version, id, now_s,
                 bytes_text(post->body), signatures);
    add_header(post, "Content-Type", "application/json");
    add_header(post, "webhook-id", id);
    add_header(post, "webhook-timestamp", seconds);
    add_header(post, "webhook-signature", signatures);
    if (notice->traceparent != NULL) {
        add_header(post, "traceparent",
                   post->span != NULL ? post->span->traceparent : notice->traceparent);
    }
    json_object_foreach(options->headers, name, value)
    {
        if (json_is_string(value)) {
            add_header(post, name, json_string_value(value));
        }
    }
    /* Removes the header `Expect`, with which libcurl would ask the receiver whether it wants a
     * large body, and wait for the answer. */
    post->headers = curl_slist_append(post->headers, "Expect:");
}

/* Opens the socket for an address to which libcurl has resolved the host. Rejects an address that
 * is not public, unless the operator has explicitly allowed the URL's origin (--webhook-allow). */
static curl_socket_t
open_socket(void *context, curlsocktype purpose, struct curl_sockaddr *address)
{
    struct post *post = context;
    if (purpose != CURLSOCKTYPE_IPCXN ||
        (post->needs_public && !address_is_public(&address->addr))) {
        post->not_public = true;
        return CURL_SOCKET_BAD;
    }
    return socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

/* Discards the body of the response. Aborts the transfer if the body is too long; the HTTP status,
 * which is all that matters, has arrived by then. */
static size_t
discard_answer(char *data, size_t size, size_t count, void *context)
{
    struct post *post = context;
    (void)data;
    post->answer_size += size * count;
    return post->answer_size <= GATE_WEBHOOK_ANSWER_MAX ? size * count : 0;
}

static void
set_options(struct post *post, const char *proxy)
{
    CURL *curl = post->curl;
    bool valid = curl_easy_setopt(curl, CURLOPT_PRIVATE, post) == CURLE_OK &&
                 /* The environment must neither add a proxy nor bypass one: either would evade the
                  * check of the address. */
                 curl_easy_setopt(curl, CURLOPT_PROXY, proxy != NULL ? proxy : "") == CURLE_OK &&
                 curl_easy_setopt(curl, CURLOPT_NOPROXY, "") == CURLE_OK &&
                 curl_easy_setopt(curl, CURLOPT_OPENSOCKETFUNCTION, open_socket) == CURLE_OK &&
                 curl_easy_setopt(curl, CURLOPT_OPENSOCKETDATA, post) == CURLE_OK &&
                 curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, discard_answer) == CURLE_OK &&
                 curl_easy_setopt(curl, CURLOPT_WRITEDATA, post) == CURLE_OK &&
                 curl_easy_setopt(curl, CURLOPT_HTTPHEADER, post->headers) == CURLE_OK &&
                 curl_easy_setopt(curl, CURLOPT_POSTFIELDS, post->body) == CURLE_OK;
    QO_ASSERT(valid); /* Fails only if memory or a feature of libcurl is missing. */
}

struct post *
post_start(CURLM *multi, const struct post_options *options, const struct qo_event *event,
           void *context)
{
    struct post *post = mem_zalloc(sizeof *post);
    QO_PRE(options->target != TARGET_REFUSED);
    post->curl = outgoing_new(options->url, GATE_WEBHOOK_MS,
                              (struct outgoing_trust){.also = options->targets->ca_file});
    post->current_pool = options->pool;
    post->pool = pool_attach(options->pool, post->curl);
    post->context = context;
    post->needs_public = options->target != TARGET_ALLOWED && options->targets->proxy == NULL;
    struct notice notice = notice_make(event);
    post->body = notice.body;
    post->span = span_begin_webhook(event, options->url);
    add_headers(post, options, &notice);
    set_options(post, options->targets->proxy);
    CURLMcode code = curl_multi_add_handle(multi, post->curl);
    QO_ASSERT(code == CURLM_OK);
    return post;
}

/* -- The result ------------------------------------------------------------------------------ */

void *
post_context(CURL *curl)
{
    char *post = NULL;
    (void)curl_easy_getinfo(curl, CURLINFO_PRIVATE, &post);
    return ((struct post *)(void *)post)->context;
}

static struct post_result
read_result(const struct post *post, CURLcode code)
{
    struct post_result result = {0};
    long status = 0, proxy_status = 0;
    curl_off_t retry_after_s = 0;
    (void)curl_easy_getinfo(post->curl, CURLINFO_RESPONSE_CODE, &status);
    (void)curl_easy_getinfo(post->curl, CURLINFO_RETRY_AFTER, &retry_after_s);
    (void)curl_easy_getinfo(post->curl, CURLINFO_HTTP_CONNECTCODE, &proxy_status);
    bool answered = status >= 200; /* Only the status counts, even if the body is broken. */
    result.status = answered ? (unsigned)status : 0;
    result.done = answered && status >= 200 && status < 300;
    result.gone = answered && status == 410;
    result.busy = status == 429 || status == 503;
    if (answered && retry_after_s > 0) {
        result.retry_after_ms = retry_after_s < GATE_WEBHOOK_RETRY_AFTER_S
                                    ? (uint64_t)retry_after_s * 1000
                                    : GATE_WEBHOOK_RETRY_AFTER_S * 1000ull;
    }
    if (answered) {
        (void)snprintf(result.error, sizeof result.error, "status %ld", status);
    } else if (proxy_status >= 300) {
        (void)snprintf(result.error, sizeof result.error, "status %ld of the proxy", proxy_status);
    } else if (post->not_public && code == CURLE_COULDNT_CONNECT) {
        (void)snprintf(result.error, sizeof result.error, "the host has no public address");
    } else {
        (void)snprintf(result.error, sizeof result.error, "%s", curl_easy_strerror(code));
    }
    return result;
}

struct post_result
post_end(CURLM *multi, struct post *post, CURLcode code)
{
    struct post_result result = read_result(post, code);
    span_end_webhook(post->span, result.status, result.error);
    (void)curl_multi_remove_handle(multi, post->curl);
    pool_detach(post->current_pool, post->pool, post->curl, code);
    curl_easy_cleanup(post->curl);
    curl_slist_free_all(post->headers);
    free(post->body);
    mem_free(post);
    return result;
}
