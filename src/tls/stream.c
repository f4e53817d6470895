/* See tls/stream.h. Thread: any, one at a time per stream. */
#include "tls/stream.h"

#include <arpa/inet.h>
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "private.h"

struct tls_stream {
    SSL *ssl;
    /* Valid only during a call: the received bytes not read yet, and the buffer for bytes to send.
     */
    struct bytes received;
    struct buf *out;
    bool open, failed, rejected;
    /* The other side's certificate was verified with the context that has this serial number. The
     * result holds until `trusted_until_s`, which is 0 if no certificate was verified. */
    uint64_t verified_with;
    int64_t trusted_until_s;
    char peer_name[TLS_NAME_MAX + 1];
    char why[TLS_WHY_MAX];
};

/* -- OpenSSL's input and output, instead of a socket ------------------------------------------- */

static int
read_received(BIO *bio, char *out, int size)
{
    struct tls_stream *stream = BIO_get_data(bio);
    size_t got = stream->received.size < (size_t)size ? stream->received.size : (size_t)size;
    BIO_clear_retry_flags(bio);
    if (got == 0) {
        BIO_set_retry_read(bio);
        return -1;
    }
    memcpy(out, stream->received.data, got);
    stream->received.data += got;
    stream->received.size -= got;
    return (int)got;
}

static int
append_output(BIO *bio, const char *data, int size)
{
    struct tls_stream *stream = BIO_get_data(bio);
    QO_ASSERT(stream->out != NULL && size >= 0);
    buf_append(stream->out, data, (size_t)size);
    return size;
}

static long
control(BIO *bio, int command, long number, void *pointer)
{
    (void)bio;
    (void)number;
    (void)pointer;
    return command == BIO_CTRL_FLUSH; /* Flush is a no-op; all other commands fail. */
}

static BIO_METHOD *method;
static pthread_once_t method_once = PTHREAD_ONCE_INIT;

static void
create_method(void)
{
    method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "quorder");
    QO_ASSERT(method != NULL);
    int ok = BIO_meth_set_read(method, read_received) == 1 &&
             BIO_meth_set_write(method, append_output) == 1 &&
             BIO_meth_set_ctrl(method, control) == 1;
    QO_ASSERT(ok);
}

/* -- Creating ---------------------------------------------------------------------------------- */

static struct tls_stream *
new_stream(const struct tls_context *context)
{
    struct tls_stream *stream = mem_zalloc(sizeof *stream);
    (void)pthread_once(&method_once, create_method);
    stream->ssl = SSL_new(context->ssl);
    stream->verified_with = context->serial;
    BIO *bio = BIO_new(method);
    QO_ASSERT(stream->ssl != NULL && bio != NULL);
    BIO_set_data(bio, stream);
    BIO_set_init(bio, 1);
    SSL_set_bio(stream->ssl, bio, bio);
    return stream;
}

struct tls_stream *
tls_accept(const struct tls_context *context)
{
    struct tls_stream *stream = new_stream(context);
    SSL_set_accept_state(stream->ssl);
    return stream;
}

/* Makes the handshake fail unless the server's certificate is issued for `host`. A host name is
 * also sent to the server (SNI), which may have a certificate for each of its names. */
static void
expect_host(struct tls_stream *stream, const char *host)
{
    struct in6_addr address;
    int ok;
    union {
        const char *borrowed;
        char *parameter; /* OpenSSL's macro takes a pointer without const, but only reads. */
    } name = {.borrowed = host};
    SSL_set_hostflags(stream->ssl,
                      X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS | X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
    if (inet_pton(AF_INET, host, &address) == 1 || inet_pton(AF_INET6, host, &address) == 1) {
        ok = X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(stream->ssl), host);
    } else {
        ok = SSL_set1_host(stream->ssl, host) &&
             SSL_set_tlsext_host_name(stream->ssl, name.parameter);
    }
    /* Fails if the name cannot be in a certificate, for example because it is too long. */
    stream->failed = !ok;
    if (!ok) {
        stream->rejected = true;
        (void)snprintf(stream->why, sizeof stream->why, "'%.100s' is not a valid host name", host);
    }
}

static enum tls_result shake_hands(struct tls_stream *stream);

struct tls_stream *
tls_dial(const struct tls_context *context, const char *host, struct buf *out)
{
    struct tls_stream *stream = new_stream(context);
    QO_PRE((host == NULL) == (SSL_get_verify_mode(stream->ssl) == SSL_VERIFY_NONE));
    SSL_set_connect_state(stream->ssl);
    if (host != NULL) {
        expect_host(stream, host);
    }
    if (!stream->failed) {
        stream->out = out;
        (void)shake_hands(stream);
        stream->out = NULL;
    }
    return stream;
}

void
tls_free(struct tls_stream *stream)
{
    if (stream != NULL) {
        SSL_free(stream->ssl);
        mem_free(stream);
    }
}

/* -- The handshake ----------------------------------------------------------------------------- */

static enum tls_result
fail(struct tls_stream *stream)
{
    unsigned long error = ERR_peek_error();
    long verified = SSL_get_verify_result(stream->ssl);
    const char *reason = ERR_reason_error_string(error);
    stream->failed = true;
    stream->rejected = ERR_GET_LIB(error) == ERR_LIB_SSL &&
                       ERR_GET_REASON(error) == SSL_R_CERTIFICATE_VERIFY_FAILED;
    if (stream->rejected) {
        (void)snprintf(stream->why, sizeof stream->why, "the certificate was rejected: %s",
                       X509_verify_cert_error_string(verified));
    } else {
        (void)snprintf(stream->why, sizeof stream->why, "TLS failed: %s",
                       reason != NULL ? reason : "the connection was interrupted");
    }
    ERR_clear_error();
    return TLS_FAILED;
}

/* Reads the expiry and the common name of the other side's certificate, if it was verified. */
static void
read_peer(struct tls_stream *stream)
{
    const X509 *certificate = SSL_get0_peer_certificate(stream->ssl);
    if (certificate == NULL || SSL_get_verify_mode(stream->ssl) == SSL_VERIFY_NONE ||
        SSL_get_verify_result(stream->ssl) != X509_V_OK) {
        return;
    }
    stream->trusted_until_s = tls_earliest_expiry(SSL_get0_verified_chain(stream->ssl), NULL);
    const X509_NAME *subject = X509_get_subject_name(certificate);
    int place = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
    if (place < 0) {
        return;
    }
    unsigned char *name = NULL;
    int size =
        ASN1_STRING_to_UTF8(&name, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, place)));
    if (size > 0 && size <= TLS_NAME_MAX && memchr(name, '\0', (size_t)size) == NULL) {
        memcpy(stream->peer_name, name, (size_t)size);
    }
    OPENSSL_free(name);
}

static enum tls_result
shake_hands(struct tls_stream *stream)
{
    ERR_clear_error();
    int result = SSL_do_handshake(stream->ssl);
    if (result == 1) {
        stream->open = true;
        read_peer(stream);
        return TLS_CONTINUES;
    }
    return SSL_get_error(stream->ssl, result) == SSL_ERROR_WANT_READ ? TLS_CONTINUES : fail(stream);
}

/* -- Data -------------------------------------------------------------------------------------- */

/* Empties OpenSSL's error queue, as SSL_get_error() requires. ERR_clear_error() alone would reset
 * each slot of an empty queue too. */
static void
clear_errors(void)
{
    if (ERR_peek_last_error() != 0) {
        ERR_clear_error();
    }
}

/* Decrypts all of `received`. Stops when no input is left, because another SSL_read() would only
 * allocate and free a buffer. */
static enum tls_result
read_data(struct tls_stream *stream, struct buf *plain)
{
    do {
        uint8_t *room = buf_reserve(plain, TLS_RECORD_BYTES);
        clear_errors();
        int got = SSL_read(stream->ssl, room, TLS_RECORD_BYTES);
        if (got > 0) {
            plain->size += (size_t)got;
            continue;
        }
        switch (SSL_get_error(stream->ssl, got)) {
        case SSL_ERROR_WANT_READ:
            QO_ASSERT(stream->received.size == 0);
            return TLS_CONTINUES;
        case SSL_ERROR_ZERO_RETURN:
            return TLS_ENDED;
        default:
            return fail(stream);
        }
    } while (stream->received.size > 0 || SSL_has_pending(stream->ssl) != 0);
    return TLS_CONTINUES;
}

enum tls_result
tls_receive(struct tls_stream *stream, struct bytes received, struct buf *plain, struct buf *out)
{
    enum tls_result result = TLS_CONTINUES;
    if (stream->failed) {
        return TLS_FAILED;
    }
    stream->received = received;
    stream->out = out;
    if (!stream->open) {
        result = shake_hands(stream);
    }
    if (stream->open && result == TLS_CONTINUES) {
        result = read_data(stream, plain);
    }
    stream->received = BYTES_NONE;
    stream->out = NULL;
    return result;
}

bool
tls_is_open(const struct tls_stream *stream)
{
    return stream->open && !stream->failed;
}

void
tls_send(struct tls_stream *stream, struct bytes plain, struct buf *out)
{
    QO_PRE(stream->open);
    stream->out = out;
    while (plain.size > 0 && !stream->failed) {
        int size = plain.size < TLS_RECORD_BYTES ? (int)plain.size : (int)TLS_RECORD_BYTES;
        clear_errors();
        if (SSL_write(stream->ssl, plain.data, size) != size) {
            (void)fail(stream);
            break;
        }
        plain.data += size;
        plain.size -= (size_t)size;
    }
    stream->out = NULL;
}

void
tls_finish(struct tls_stream *stream, struct buf *out)
{
    if (tls_is_open(stream)) {
        stream->out = out;
        ERR_clear_error();
        (void)SSL_shutdown(stream->ssl);
        ERR_clear_error();
        stream->out = NULL;
    }
}

/* -- The other side ---------------------------------------------------------------------------- */

const char *
tls_why(const struct tls_stream *stream)
{
    QO_PRE(stream->failed);
    return stream->why;
}

bool
tls_rejected_certificate(const struct tls_stream *stream)
{
    return stream->rejected;
}

const char *
tls_peer_name(const struct tls_stream *stream)
{
    return stream->peer_name;
}

bool
tls_client_needs_check(const struct tls_stream *stream, const struct tls_context *context,
                       int64_t now_s)
{
    return stream->trusted_until_s != 0 &&
           (now_s >= stream->trusted_until_s || stream->verified_with != context->serial);
}

const char *
tls_check_client(struct tls_stream *stream, const struct tls_context *context, int64_t now_s)
{
    QO_PRE(stream->trusted_until_s != 0 && SSL_is_server(stream->ssl));
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    int ok = check != NULL &&
             X509_STORE_CTX_init(check, SSL_CTX_get_cert_store(context->ssl),
                                 SSL_get0_peer_certificate(stream->ssl),
                                 SSL_get_peer_cert_chain(stream->ssl)) == 1 &&
             X509_STORE_CTX_set_default(check, "ssl_client") == 1 &&
             X509_VERIFY_PARAM_set1(X509_STORE_CTX_get0_param(check),
                                    SSL_CTX_get0_param(context->ssl)) == 1;
    QO_ASSERT(ok);
    X509_STORE_CTX_set_time(check, 0, (time_t)now_s);
    const char *reason = NULL;
    if (X509_verify_cert(check) == 1) {
        stream->verified_with = context->serial;
        stream->trusted_until_s = tls_earliest_expiry(X509_STORE_CTX_get0_chain(check), NULL);
    } else {
        reason = X509_verify_cert_error_string(X509_STORE_CTX_get_error(check));
    }
    X509_STORE_CTX_free(check);
    ERR_clear_error();
    return reason;
}

void
tls_binding(const struct tls_stream *stream, uint8_t out[TLS_BINDING_BYTES])
{
    static const char label[] = "EXPORTER-quorder-link";
    QO_PRE(stream->open);
    int ok = SSL_export_keying_material(stream->ssl, out, TLS_BINDING_BYTES, label,
                                        sizeof label - 1, NULL, 0, 0);
    QO_ASSERT(ok == 1);
}
