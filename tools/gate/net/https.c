/* See https.h. */
#include "https.h"

#include <errno.h>
#include <gnutls/abstract.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/socket.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "common/clock.h"
#include "gate_limits.h"
#include "tls/issue.h"
#include "tls/watch.h"

/* The default ciphers of GnuTLS, without TLS 1.0 and 1.1 (RFC 8996). */
#define PRIORITIES "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2"

static struct tls_watch watch;
static gnutls_certificate_credentials_t credentials;
static gnutls_priority_t priorities;

/* A parsed certificate, shared by `current` and the sessions that began while it was current. */
struct certificate {
    _Atomic unsigned references;
    gnutls_pcert_st chain[GATE_CHAIN_MAX];
    unsigned count;
    gnutls_privkey_t key;
    gnutls_datum_t ticket_key; /* Encrypts session tickets, so they end with the certificate. */
    int64_t expiry_s;
};

/* The user pointer of a session. */
struct session_state {
    struct certificate *certificate;
    int fd;
    size_t pulled; /* Bytes since https_note_progress(). */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct certificate *current; /* Guarded by `lock`. */

/* -- The certificate ------------------------------------------------------------------------- */

/* NULL is ignored. */
static void
release_certificate(struct certificate *certificate)
{
    if (certificate == NULL || atomic_fetch_sub(&certificate->references, 1) > 1) {
        return;
    }
    for (unsigned i = 0; i < certificate->count; i++) {
        gnutls_pcert_deinit(&certificate->chain[i]);
    }
    gnutls_privkey_deinit(certificate->key);
    gnutls_memset(certificate->ticket_key.data, 0, certificate->ticket_key.size);
    gnutls_free(certificate->ticket_key.data);
    mem_free(certificate);
}

static struct certificate *
acquire_current(void)
{
    pthread_mutex_lock(&lock);
    struct certificate *certificate = current;
    atomic_fetch_add(&certificate->references, 1);
    pthread_mutex_unlock(&lock);
    return certificate;
}

static void
replace_current(struct certificate *certificate)
{
    pthread_mutex_lock(&lock);
    struct certificate *old = current;
    current = certificate;
    pthread_mutex_unlock(&lock);
    release_certificate(old);
}

/* Returns NULL and fills `why_out` if GnuTLS cannot use the certificate of `context`. */
static struct certificate *
parse_certificate(const struct tls_context *context, char *why_out)
{
    struct tls_pair pair = {0};
    tls_context_export(context, &pair);
    const gnutls_datum_t cert = {pair.cert.data, (unsigned)pair.cert.size};
    const gnutls_datum_t key = {pair.key.data, (unsigned)pair.key.size};
    struct certificate *parsed = mem_alloc(sizeof *parsed);
    *parsed = (struct certificate){.references = 1, .expiry_s = tls_context_expiry_s(context)};
    bool has_keys = gnutls_privkey_init(&parsed->key) == 0 &&
                    gnutls_session_ticket_key_generate(&parsed->ticket_key) == 0;
    QO_ASSERT(has_keys);
    unsigned count = GATE_CHAIN_MAX;
    int error = gnutls_pcert_list_import_x509_raw(parsed->chain, &count, &cert, GNUTLS_X509_FMT_PEM,
                                                  GNUTLS_X509_CRT_LIST_SORT |
                                                      GNUTLS_X509_CRT_LIST_IMPORT_FAIL_IF_EXCEED);
    if (error >= 0) {
        parsed->count = count;
        error = gnutls_privkey_import_x509_raw(parsed->key, &key, GNUTLS_X509_FMT_PEM, NULL, 0);
    }
    tls_pair_free(&pair);
    if (error < 0) {
        (void)snprintf(why_out, TLS_WHY_MAX, "%.250s: cannot use this certificate: %s",
                       watch.files.cert, gnutls_strerror(error));
        release_certificate(parsed);
        return NULL;
    }
    return parsed;
}

static bool
has_expired(const struct certificate *certificate)
{
    return certificate->expiry_s <= clock_wall_us() / 1000000;
}

/* NOLINTBEGIN(readability-function-size): GnuTLS defines the parameters. */
static int
choose_certificate(gnutls_session_t session, const struct gnutls_cert_retr_st *info,
                   gnutls_pcert_st **chain_out, unsigned *count_out, gnutls_ocsp_data_st **ocsp_out,
                   unsigned *ocsp_count_out, gnutls_privkey_t *key_out, unsigned *flags_out)
{
    const struct session_state *state = gnutls_session_get_ptr(session);
    (void)info;
    *chain_out = state->certificate->chain;
    *count_out = state->certificate->count;
    *ocsp_out = NULL;
    *ocsp_count_out = 0;
    *key_out = state->certificate->key;
    *flags_out = 0;
    return 0;
}
/* NOLINTEND(readability-function-size) */

/* Returns whether the files have changed and are now in use. `why_out` is empty unless they are
 * invalid. */
static bool
use_changed_files(char *why_out)
{
    struct tls_context *context = tls_watch_check(&watch, why_out);
    if (context == NULL) {
        return false;
    }
    struct certificate *certificate = parse_certificate(context, why_out);
    tls_context_free(context);
    if (certificate == NULL) {
        return false;
    }
    if (has_expired(certificate)) {
        fprintf(stderr, "quorder-gate: the certificate in %s has expired; renew it\n",
                watch.files.cert);
    }
    replace_current(certificate);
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
    replace_current(NULL);
}

int64_t
https_expiry_s(void)
{
    pthread_mutex_lock(&lock);
    int64_t expiry_s = current != NULL ? current->expiry_s : 0;
    pthread_mutex_unlock(&lock);
    return expiry_s;
}

/* -- Sessions -------------------------------------------------------------------------------- */

static ssize_t
pull_limited(gnutls_transport_ptr_t pointer, void *data, size_t size)
{
    struct session_state *state = pointer;
    if (state->pulled + size > GATE_TLS_INPUT_BYTES_MAX) {
        errno = ENOBUFS;
        return -1;
    }
    ssize_t received = recv(state->fd, data, size, 0);
    if (received > 0) {
        state->pulled += (size_t)received;
    }
    return received;
}

void
https_note_progress(gnutls_session_t session)
{
    struct session_state *state = gnutls_session_get_ptr(session);
    state->pulled = 0;
}

gnutls_session_t
https_new_session(int fd)
{
    static unsigned char newer[] = "http/1.1", older[] = "http/1.0";
    const gnutls_datum_t protocols[] = {{newer, sizeof newer - 1}, {older, sizeof older - 1}};
    struct session_state *state = mem_alloc(sizeof *state);
    *state = (struct session_state){.certificate = acquire_current(), .fd = fd};
    /* A ticket of TLS 1.2 contains the session's keys, which would end forward secrecy. */
    const unsigned flags =
        GNUTLS_SERVER | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL | GNUTLS_NO_TICKETS_TLS12;
    gnutls_session_t session = NULL;
    bool has_memory =
        gnutls_init(&session, flags) == 0 && gnutls_priority_set(session, priorities) == 0 &&
        gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, credentials) == 0 &&
        gnutls_alpn_set_protocols(session, protocols, 2, 0) == 0 &&
        (has_expired(state->certificate) ||
         gnutls_session_ticket_enable_server(session, &state->certificate->ticket_key) == 0);
    QO_ASSERT(has_memory);
    gnutls_db_set_cache_expiration(session, GATE_TLS_TICKET_S);
    gnutls_session_set_ptr(session, state);
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): GnuTLS stores only pointers. */
    gnutls_transport_set_ptr2(session, state, (void *)(intptr_t)fd);
    gnutls_transport_set_pull_function(session, pull_limited);
    return session;
}

void
https_free_session(gnutls_session_t session)
{
    struct session_state *state = gnutls_session_get_ptr(session);
    gnutls_deinit(session);
    release_certificate(state->certificate);
    mem_free(state);
}
