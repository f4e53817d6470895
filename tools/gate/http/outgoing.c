/* See outgoing.h. Thread: any. */
#include "outgoing.h"

#include <stdlib.h>
#include <string.h>

#include "common/assert.h"
#include "gate_limits.h"
#include "tls/context.h"

/* NOLINTBEGIN(bugprone-easily-swappable-parameters): see curl.h. */
static CURLcode
add_authorities(CURL *curl, void *ssl_context, void *ca_file)
{
    const char *directory = NULL; /* libcurl's built-in one, whatever CURLOPT_CAPATH is. */
    if (curl_easy_getinfo(curl, CURLINFO_CAPATH, &directory) == CURLE_OK && directory != NULL) {
        tls_trust_directory(ssl_context, directory);
    }
    return ca_file == NULL || tls_trust_file(ssl_context, ca_file) ? CURLE_OK
                                                                   : CURLE_SSL_CACERT_BADFILE;
}
/* NOLINTEND(bugprone-easily-swappable-parameters) */

/* If libcurl knows of a directory of authorities, as on Debian, it turns its cache off and parses
 * the whole file of authorities for each connection. So the directory is given to OpenSSL directly.
 * With other TLS libraries, `also` can only replace the system's file. */
static void
set_authorities(CURL *curl, struct outgoing_trust trust)
{
    const char *library = curl_version_info(CURLVERSION_NOW)->ssl_version;
    /* libcurl ignores this variable, unlike OpenSSL and the program curl. */
    const char *file = trust.instead != NULL ? trust.instead : getenv("SSL_CERT_FILE");
    if (library != NULL && strncmp(library, "OpenSSL/", 8) == 0 &&
        curl_easy_setopt(curl, CURLOPT_SSL_CTX_FUNCTION, add_authorities) == CURLE_OK) {
        (void)curl_easy_setopt(curl, CURLOPT_SSL_CTX_DATA, trust.also);
        (void)curl_easy_setopt(curl, CURLOPT_CAPATH, NULL);
    } else if (trust.also != NULL) {
        file = trust.also;
    }
    if (file != NULL && file[0] != '\0') {
        (void)curl_easy_setopt(curl, CURLOPT_CAINFO, file);
    }
    (void)curl_easy_setopt(curl, CURLOPT_CA_CACHE_TIMEOUT, (long)GATE_AUTHORITIES_S);
}

CURL *
outgoing_new(const char *url, long timeout_ms, struct outgoing_trust trust)
{
    CURL *curl = curl_easy_init();
    bool valid =
        curl != NULL && curl_easy_setopt(curl, CURLOPT_URL, url) == CURLE_OK &&
        curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https") == CURLE_OK &&
        curl_easy_setopt(curl, CURLOPT_FOLLOWLOCATION, 0L) == CURLE_OK &&
        curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, timeout_ms) == CURLE_OK &&
        curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L) == CURLE_OK &&
        /* Otherwise, the end of a request waits for its name lookup, and so does its thread. */
        curl_easy_setopt(curl, CURLOPT_QUICK_EXIT, 1L) == CURLE_OK &&
        curl_easy_setopt(curl, CURLOPT_USERAGENT, "quorder-gate/" QO_TOOLS_VERSION) == CURLE_OK;
    QO_ASSERT(valid); /* Fails only if memory or a feature of libcurl is missing. */
    set_authorities(curl, trust);
    return curl;
}
