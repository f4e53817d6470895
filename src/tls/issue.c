/* See tls/issue.h. Thread: any. */
#include "tls/issue.h"

#include <arpa/inet.h>
#include <openssl/bio.h>
#include <openssl/bn.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "private.h"

enum { DAY_S = 24 * 3600, SERIAL_BITS = 127 };

void
tls_pair_free(struct tls_pair *pair)
{
    if (pair->key.data != NULL) {
        explicit_bzero(pair->key.data, pair->key.capacity);
    }
    buf_free(&pair->cert);
    buf_free(&pair->key);
}

/* Moves the contents of `bio` to `out`, and frees `bio`. */
static void
move_pem(BIO *bio, struct buf *out)
{
    char *data;
    long size = BIO_get_mem_data(bio, &data);
    QO_ASSERT(size > 0);
    buf_append(out, data, (size_t)size);
    OPENSSL_cleanse(data, (size_t)size);
    (void)BIO_free(bio);
}

void
tls_write_pair(X509 *certificate, const STACK_OF(X509) * chain, EVP_PKEY *key,
               struct tls_pair *pair_out)
{
    BIO *cert_pem = BIO_new(BIO_s_mem()), *key_pem = BIO_new(BIO_s_mem());
    int ok = PEM_write_bio_X509(cert_pem, certificate) == 1 &&
             PEM_write_bio_PrivateKey(key_pem, key, NULL, NULL, 0, NULL, NULL) == 1;
    for (int i = 0; i < sk_X509_num(chain); i++) {
        ok = ok && PEM_write_bio_X509(cert_pem, sk_X509_value(chain, i)) == 1;
    }
    QO_ASSERT(ok);
    pair_out->expiry_s = tls_expiry_with_issuers(certificate, NULL);
    move_pem(cert_pem, &pair_out->cert);
    move_pem(key_pem, &pair_out->key);
}

/* Adds an extension in the notation of OpenSSL's configuration files. */
static void
add_extension(X509 *certificate, X509 *issuer, int kind, const char *value)
{
    X509V3_CTX context;
    X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, &context, kind, value);
    QO_ASSERT(extension != NULL);
    int ok = X509_add_ext(certificate, extension, -1);
    QO_ASSERT(ok == 1);
    X509_EXTENSION_free(extension);
}

/* Returns an unsigned certificate with the fields that the CA, nodes and clients all need. */
static X509 *
new_certificate(EVP_PKEY *key, const char *name, int64_t now_s, int64_t expiry_s)
{
    X509 *certificate = X509_new();
    BIGNUM *serial = BN_new();
    QO_ASSERT(certificate != NULL && serial != NULL);
    int ok =
        X509_set_version(certificate, X509_VERSION_3) == 1 &&
        BN_rand(serial, SERIAL_BITS, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
        BN_to_ASN1_INTEGER(serial, X509_get_serialNumber(certificate)) != NULL &&
        ASN1_TIME_set(X509_getm_notBefore(certificate), now_s - DAY_S) != NULL &&
        ASN1_TIME_set(X509_getm_notAfter(certificate), expiry_s) != NULL &&
        X509_NAME_add_entry_by_NID(X509_get_subject_name(certificate), NID_commonName,
                                   MBSTRING_UTF8, (const unsigned char *)name, -1, -1, 0) == 1 &&
        X509_set_pubkey(certificate, key) == 1;
    QO_ASSERT(ok);
    BN_free(serial);
    return certificate;
}

static void
sign(X509 *certificate, EVP_PKEY *key)
{
    int size = X509_sign(certificate, key, EVP_sha256());
    QO_ASSERT(size > 0);
}

void
tls_issue_ca(int64_t now_s, struct tls_pair *ca_out)
{
    EVP_PKEY *key = EVP_EC_gen("P-256");
    QO_ASSERT(key != NULL);
    X509 *certificate =
        new_certificate(key, "Quorder CA", now_s, now_s + (int64_t)TLS_CA_VALID_DAYS * DAY_S);
    int ok = X509_set_issuer_name(certificate, X509_get_subject_name(certificate));
    QO_ASSERT(ok == 1);
    add_extension(certificate, certificate, NID_basic_constraints, "critical,CA:TRUE,pathlen:0");
    add_extension(certificate, certificate, NID_key_usage, "critical,keyCertSign,cRLSign");
    add_extension(certificate, certificate, NID_subject_key_identifier, "hash");
    sign(certificate, key);
    tls_write_pair(certificate, NULL, key, ca_out);
    X509_free(certificate);
    EVP_PKEY_free(key);
}

/* -- Certificates of nodes and clients --------------------------------------------------------- */

static bool
is_host_name(const char *host)
{
    size_t size = strlen(host);
    return size > 0 && size <= TLS_HOST_MAX &&
           host[strspn(
               host, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._*")] == '\0';
}

/* Appends the hosts as `DNS:name,IP:address`. */
static bool
list_hosts(const char *const *hosts, size_t count, struct buf *out, char *why_out)
{
    for (size_t i = 0; i < count; i++) {
        struct in6_addr address;
        bool is_address = inet_pton(AF_INET, hosts[i], &address) == 1 ||
                          inet_pton(AF_INET6, hosts[i], &address) == 1;
        if (!is_address && !is_host_name(hosts[i])) {
            (void)snprintf(why_out, TLS_WHY_MAX,
                           "'%.100s' is neither a host name nor an IP address", hosts[i]);
            return false;
        }
        const char *kind = is_address ? "IP:" : "DNS:";
        buf_append(out, i == 0 ? "" : ",", i == 0 ? 0 : 1);
        buf_append(out, kind, strlen(kind));
        buf_append(out, hosts[i], strlen(hosts[i]));
    }
    buf_put_u8(out, '\0');
    return true;
}

static BIO *
open_pem(const struct buf *pem)
{
    return BIO_new_mem_buf(pem->size > 0 ? (const void *)pem->data : "", (int)pem->size);
}

/* Parses the certificate and the key of the CA. Returns false if either is invalid, or if they do
 * not match. */
static bool
read_ca(const struct tls_pair *ca, X509 **certificate_out, EVP_PKEY **key_out, char *why_out)
{
    BIO *cert_pem = open_pem(&ca->cert), *key_pem = open_pem(&ca->key);
    QO_ASSERT(cert_pem != NULL && key_pem != NULL);
    static char no_passphrase[] = "";
    *certificate_out = PEM_read_bio_X509(cert_pem, NULL, NULL, NULL);
    *key_out = PEM_read_bio_PrivateKey(key_pem, NULL, NULL, no_passphrase);
    bool valid = *certificate_out != NULL && *key_out != NULL &&
                 X509_check_private_key(*certificate_out, *key_out) == 1;
    (void)BIO_free(cert_pem);
    (void)BIO_free(key_pem);
    if (!valid) {
        (void)snprintf(why_out, TLS_WHY_MAX, "%s",
                       *certificate_out == NULL ? "the CA certificate is not a PEM file"
                       : *key_out == NULL ? "the CA key is not a PEM file without a passphrase"
                                          : "the CA key does not match its certificate");
        X509_free(*certificate_out);
        EVP_PKEY_free(*key_out);
        ERR_clear_error();
    }
    return valid;
}

/* Returns when the authority expires. Its issuers count too, if its file has them. */
static int64_t
read_ca_expiry(const struct tls_pair *ca, X509 *authority)
{
    BIO *pem = open_pem(&ca->cert);
    STACK_OF(X509) *all = sk_X509_new_null();
    QO_ASSERT(pem != NULL && all != NULL);
    for (X509 *next; (next = PEM_read_bio_X509(pem, NULL, NULL, NULL)) != NULL;) {
        int count = sk_X509_push(all, next);
        QO_ASSERT(count > 0);
    }
    int64_t expiry_s = tls_expiry_with_issuers(authority, all);
    sk_X509_pop_free(all, X509_free);
    (void)BIO_free(pem);
    ERR_clear_error();
    return expiry_s;
}

/* `hosts` is from list_hosts(), and may be empty. */
static void
add_extensions_of_leaf(X509 *certificate, X509 *issuer, const char *hosts)
{
    add_extension(certificate, issuer, NID_basic_constraints, "critical,CA:FALSE");
    add_extension(certificate, issuer, NID_key_usage, "critical,digitalSignature");
    add_extension(certificate, issuer, NID_ext_key_usage, "serverAuth,clientAuth");
    add_extension(certificate, issuer, NID_subject_key_identifier, "hash");
    add_extension(certificate, issuer, NID_authority_key_identifier, "keyid");
    if (hosts[0] != '\0') {
        add_extension(certificate, issuer, NID_subject_alt_name, hosts);
    }
}

bool
tls_issue(const struct tls_pair *ca, const char *name, const char *const *hosts, size_t hosts_count,
          int64_t now_s, struct tls_pair *pair_out, char *why_out)
{
    X509 *issuer;
    EVP_PKEY *issuer_key;
    struct buf names = {0};
    size_t size = strlen(name);
    if (size == 0 || size > TLS_NAME_MAX) {
        (void)snprintf(why_out, TLS_WHY_MAX, "a name must have 1 to %d bytes", TLS_NAME_MAX);
        return false;
    }
    if (hosts_count > TLS_HOSTS_MAX) {
        (void)snprintf(why_out, TLS_WHY_MAX, "a certificate can have at most %d hosts",
                       TLS_HOSTS_MAX);
        return false;
    }
    if (!list_hosts(hosts, hosts_count, &names, why_out) ||
        !read_ca(ca, &issuer, &issuer_key, why_out)) {
        buf_free(&names);
        return false;
    }
    int64_t limit_s = read_ca_expiry(ca, issuer),
            wanted_s = now_s + (int64_t)TLS_VALID_DAYS * DAY_S;
    if (limit_s > now_s) {
        EVP_PKEY *key = EVP_EC_gen("P-256");
        QO_ASSERT(key != NULL);
        X509 *certificate =
            new_certificate(key, name, now_s, wanted_s < limit_s ? wanted_s : limit_s);
        int ok = X509_set_issuer_name(certificate, X509_get_subject_name(issuer));
        QO_ASSERT(ok == 1);
        add_extensions_of_leaf(certificate, issuer, (const char *)names.data);
        sign(certificate, issuer_key);
        tls_write_pair(certificate, NULL, key, pair_out);
        X509_free(certificate);
        EVP_PKEY_free(key);
    } else {
        (void)snprintf(
            why_out, TLS_WHY_MAX,
            "the CA has expired; create a new one in another directory with `quorderctl cert ca`");
    }
    buf_free(&names);
    X509_free(issuer);
    EVP_PKEY_free(issuer_key);
    return limit_s > now_s;
}

/* -- Hosts of an existing certificate ---------------------------------------------------------- */

/* Returns false unless `name` is a host name or an IP address. */
static bool
format_host(const GENERAL_NAME *name, char out[TLS_HOST_MAX + 1])
{
    if (name->type != GEN_DNS && name->type != GEN_IPADD) {
        return false;
    }
    const ASN1_STRING *value = GENERAL_NAME_get0_value(name, NULL);
    const unsigned char *data = ASN1_STRING_get0_data(value);
    int size = ASN1_STRING_length(value);
    if (name->type == GEN_IPADD) {
        return (size == 4 || size == 16) &&
               inet_ntop(size == 4 ? AF_INET : AF_INET6, data, out, TLS_HOST_MAX + 1) != NULL;
    }
    return size > 0 && size <= TLS_HOST_MAX &&
           snprintf(out, TLS_HOST_MAX + 1, "%.*s", size, (const char *)data) == size &&
           is_host_name(out);
}

bool
tls_read_hosts(const struct buf *pem, struct tls_hosts *hosts_out)
{
    BIO *source = open_pem(pem);
    QO_ASSERT(source != NULL);
    X509 *certificate = PEM_read_bio_X509(source, NULL, NULL, NULL);
    bool is_valid = certificate != NULL;
    GENERAL_NAMES *names =
        is_valid ? X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL) : NULL;
    *hosts_out = (struct tls_hosts){0};
    for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
        GENERAL_NAME *name = sk_GENERAL_NAME_value(names, i);
        if (hosts_out->count < TLS_HOSTS_MAX &&
            format_host(name, hosts_out->items[hosts_out->count])) {
            hosts_out->count++;
        } else {
            BIO *text = BIO_new(BIO_s_mem());
            QO_ASSERT(text != NULL);
            (void)BIO_puts(text, " ");
            (void)GENERAL_NAME_print(text, name);
            move_pem(text, &hosts_out->others);
        }
    }
    GENERAL_NAMES_free(names);
    X509_free(certificate);
    (void)BIO_free(source);
    ERR_clear_error();
    return is_valid;
}

void
tls_hosts_free(struct tls_hosts *hosts)
{
    buf_free(&hosts->others);
}
