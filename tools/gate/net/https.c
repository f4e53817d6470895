/* See https.h. */
#include "https.h"

#include <errno.h>
#include <gnutls/abstract.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/socket.h>

#include "common/assert.h"
#include "common/clock.h"
#include "gate_limits.h"
#include "tls/issue.h"
#include "tls/watch.h"

/* The default ciphers of GnuTLS, without TLS 1.0 and 1.1 (RFC 8996). */
#define PRIORITIES "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2"

static struct tls_watch watch;
static gnutls_certificate_credentials_t credentials;
static gnutls_priority_t priorities;

/* Each handshake parses its own copy of `current`, so a certificate can be replaced at any time. */
static pthread_rwlock_t lock = PTHREAD_RWLOCK_INITIALIZER;
static struct tls_pair current;
static int64_t chain_expiry_s;

/* A certificate in the form of GnuTLS. */
struct parsed {
    gnutls_pcert_st *chain;
    unsigned count;
    gnutls_privkey_t key;
};

static void
free_parsed(struct parsed *parsed)
{
    for (unsigned i = 0; i < parsed->count; i++) {
        gnutls_pcert_deinit(&parsed->chain[i]);
    }
    gnutls_free(parsed->chain);
    gnutls_privkey_deinit(parsed->key);
}

/* Returns 0, or a negative error of GnuTLS. After an error, there is nothing to free. */
static int
parse_pair(const struct tls_pair *pair, struct parsed *out)
{
    const gnutls_datum_t cert = {pair->cert.data, (unsigned)pair->cert.size};
    const gnutls_datum_t key = {pair->key.data, (unsigned)pair->key.size};
    unsigned count = GATE_CHAIN_MAX;
    *out = (struct parsed){.chain = gnutls_calloc(count, sizeof *out->chain)};
    int error = gnutls_privkey_init(&out->key);
    QO_ASSERT(out->chain != NULL && error == 0);
    error = gnutls_pcert_list_import_x509_raw(out->chain, &count, &cert, GNUTLS_X509_FMT_PEM,
                                              GNUTLS_X509_CRT_LIST_SORT |
                                                  GNUTLS_X509_CRT_LIST_IMPORT_FAIL_IF_EXCEED);
    if (error >= 0) {
        out->count = count;
        error = gnutls_privkey_import_x509_raw(out->key, &key, GNUTLS_X509_FMT_PEM, NULL, 0);
    }
    if (error < 0) {
        free_parsed(out);
    }
    return error < 0 ? error : 0;
}

/* NOLINTBEGIN(readability-function-size): GnuTLS defines the parameters. */
static int
choose_certificate(gnutls_session_t session, const struct gnutls_cert_retr_st *info,
                   gnutls_pcert_st **chain_out, unsigned *count_out, gnutls_ocsp_data_st **ocsp_out,
                   unsigned *ocsp_count_out, gnutls_privkey_t *key_out, unsigned *flags_out)
{
    struct parsed parsed;
    (void)session;
    (void)info;
    pthread_rwlock_rdlock(&lock);
    int error = parse_pair(&current, &parsed);
    pthread_rwlock_unlock(&lock);
    if (error != 0) {
        return -1;
    }
    *chain_out = parsed.chain;
    *count_out = parsed.count;
    *ocsp_out = NULL;
    *ocsp_count_out = 0;
    *key_out = parsed.key;
    *flags_out = GNUTLS_CERT_RETR_DEINIT_ALL;
    return 0;
}
/* NOLINTEND(readability-function-size) */

static void
replace_current(struct tls_pair pair, int64_t expiry_s)
{
    pthread_rwlock_wrlock(&lock);
    tls_pair_free(&current);
    current = pair;
    chain_expiry_s = expiry_s;
    pthread_rwlock_unlock(&lock);
}

/* Returns whether the files have changed and are now in use. `why_out` is empty unless they are
 * invalid. */
static bool
use_changed_files(char *why_out)
{
    struct tls_context *context = tls_watch_check(&watch, why_out);
    if (context == NULL) {
        return false;
    }
    struct tls_pair pair = {0};
    struct parsed parsed;
    int64_t expiry_s = tls_context_expiry_s(context);
    tls_context_export(context, &pair);
    tls_context_free(context);
    int error = parse_pair(&pair, &parsed);
    if (error != 0) {
        (void)snprintf(why_out, TLS_WHY_MAX, "%.250s: cannot use this certificate: %s",
                       watch.files.cert, gnutls_strerror(error));
        tls_pair_free(&pair);
        return false;
    }
    free_parsed(&parsed);
    replace_current(pair, expiry_s);
    if (expiry_s <= clock_wall_us() / 1000000) {
        fprintf(stderr, "quorder-gate: the certificate in %s has expired; renew it\n",
                watch.files.cert);
    }
    return true;
}

bool
https_open(const char *cert_file, const char *key_file)
{
    char why[TLS_WHY_MAX];
    watch = (struct tls_watch){.files = {.cert = cert_file, .key = key_file}};
    if (!use_changed_files(why)) {
        fprintf(stderr, "quorder-gate: %s\n", why);
        return false;
    }
    int error = gnutls_priority_init(&priorities, PRIORITIES, NULL);
    error = error != 0 ? error : gnutls_certificate_allocate_credentials(&credentials);
    if (error != 0) {
        fprintf(stderr, "quorder-gate: cannot set up TLS: %s\n", gnutls_strerror(error));
        return false;
    }
    gnutls_certificate_set_retrieve_function3(credentials, choose_certificate);
    return true;
}

/* The session's user pointer holds the number of bytes since https_note_progress(). */
static ssize_t
pull_limited(gnutls_transport_ptr_t session, void *data, size_t size)
{
    uintptr_t pulled = (uintptr_t)gnutls_session_get_ptr(session);
    if (pulled + size > GATE_TLS_INPUT_BYTES_MAX) {
        errno = ENOBUFS;
        return -1;
    }
    gnutls_transport_ptr_t self = NULL, fd = NULL;
    gnutls_transport_get_ptr2(session, &self, &fd);
    ssize_t received = recv((int)(intptr_t)fd, data, size, 0);
    if (received > 0) {
        /* NOLINTNEXTLINE(performance-no-int-to-ptr): GnuTLS stores only pointers. */
        gnutls_session_set_ptr(session, (void *)(pulled + (size_t)received));
    }
    return received;
}

void
https_note_progress(gnutls_session_t session)
{
    gnutls_session_set_ptr(session, NULL);
}

gnutls_session_t
https_new_session(int fd)
{
    static unsigned char newer[] = "http/1.1", older[] = "http/1.0";
    const gnutls_datum_t protocols[] = {{newer, sizeof newer - 1}, {older, sizeof older - 1}};
    gnutls_session_t session = NULL;
    bool has_memory =
        gnutls_init(&session, GNUTLS_SERVER | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL) == 0 &&
        gnutls_priority_set(session, priorities) == 0 &&
        gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, credentials) == 0 &&
        gnutls_alpn_set_protocols(session, protocols, 2, 0) == 0;
    QO_ASSERT(has_memory);
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): GnuTLS stores only pointers. */
    gnutls_transport_set_ptr2(session, session, (void *)(intptr_t)fd);
    gnutls_transport_set_pull_function(session, pull_limited);
    return session;
}

void
https_tick(void)
{
    char why[TLS_WHY_MAX];
    if (use_changed_files(why)) {
        fprintf(stderr, "quorder-gate: using the new certificate in %s\n", watch.files.cert);
    } else if (why[0] != '\0') {
        fprintf(stderr, "quorder-gate: keeping the old certificate: %s\n", why);
    }
}

void
https_close(void)
{
    if (credentials != NULL) {
        gnutls_certificate_free_credentials(credentials);
        gnutls_priority_deinit(priorities);
    }
    replace_current((struct tls_pair){0}, 0);
}

int64_t
https_expiry_s(void)
{
    pthread_rwlock_rdlock(&lock);
    int64_t expiry_s = chain_expiry_s;
    pthread_rwlock_unlock(&lock);
    return expiry_s;
}
