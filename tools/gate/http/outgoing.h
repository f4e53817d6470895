/*
 * outgoing: the settings that all of the gateway's own HTTP requests share: webhooks, requests to
 * the identity provider, and exports of spans. Each caller sets its own rules for proxies.
 *
 * Thread: any, after curl_global_init().
 */
#ifndef GATE_HTTP_OUTGOING_H
#define GATE_HTTP_OUTGOING_H

#include <curl/curl.h>

/* Files of authorities. Each may be NULL, and must outlive the handle. By default, a handle trusts
 * the system's directory and the system's file, which SSL_CERT_FILE can name. */
struct outgoing_trust {
    const char *instead; /* Replaces the system's file. */
    const char *also;
};

/* Returns a handle for http and https that follows no redirects. The handles of a multi handle
 * share their authorities, so they must have the same `trust`. */
CURL *outgoing_new(const char *url, long timeout_ms, struct outgoing_trust trust);

#endif
