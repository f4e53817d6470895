/*
 * Goal: two ends of a TLS connection exchange data, and reject invalid certificates, plain text and
 * changed data.
 * Method: certificates from tls/issue.h, and two streams whose outputs are passed to each other in
 * memory, in pieces of different sizes.
 */
#include "support/test.h"

#include <openssl/pem.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/clock.h"
#include "tls/issue.h"
#include "tls/stream.h"

enum { YEAR_S = 366 * 24 * 3600 };

static char directory[] = "/tmp/quorder-tls-XXXXXX";
static struct tls_pair ca;

/* Returns the path of a file in the test's directory. The string stays valid during the next 15
 * calls. */
static const char *
path_of(const char *name)
{
    static char paths[16][64];
    static size_t used;
    char *path = paths[used++ % 16];
    (void)snprintf(path, sizeof paths[0], "%s/%s", directory, name);
    return path;
}

static void
write_file(const char *name, struct bytes contents)
{
    FILE *file = fopen(path_of(name), "wb");
    assert_non_null(file);
    assert_int_equal(fwrite(contents.data, 1, contents.size, file), contents.size);
    assert_int_equal(fclose(file), 0);
}

/* Writes NAME.pem and NAME.key. */
static void
write_pair(const char *name, struct tls_pair *pair)
{
    char file[32];
    (void)snprintf(file, sizeof file, "%s.pem", name);
    write_file(file, buf_bytes(&pair->cert));
    (void)snprintf(file, sizeof file, "%s.key", name);
    write_file(file, buf_bytes(&pair->key));
}

static void
issue(const struct tls_pair *authority, const char *file, const char *name, int64_t now_s)
{
    static const char *const hosts[] = {"db1.example", "127.0.0.1", "::1"};
    char why[TLS_WHY_MAX];
    struct tls_pair pair = {0};
    assert_true(tls_issue(authority, name, hosts, 3, now_s, &pair, why));
    write_pair(file, &pair);
    tls_pair_free(&pair);
}

/* Writes a key of another type than the keys from tls/issue.h. */
static void
write_ed25519_key(const char *name)
{
    EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "ED25519");
    FILE *file = fopen(path_of(name), "wb");
    assert_true(key != NULL && file != NULL);
    assert_int_equal(PEM_write_PrivateKey(file, key, NULL, NULL, 0, NULL, NULL), 1);
    assert_int_equal(fclose(file), 0);
    EVP_PKEY_free(key);
}

static int
create_files(void **state)
{
    struct tls_pair other = {0};
    int64_t now_s = clock_wall_us() / 1000000;
    (void)state;
    assert_non_null(mkdtemp(directory));
    tls_issue_ca(now_s, &ca);
    tls_issue_ca(now_s, &other);
    write_pair("ca", &ca);
    write_pair("other-ca", &other);
    issue(&ca, "node", "node", now_s);
    issue(&ca, "expired", "node", now_s - YEAR_S);
    issue(&ca, "billing", "billing", now_s);
    issue(&other, "stranger", "billing", now_s);
    write_file("marked.pem", bytes_text("\xef\xbb\xbf-----BEGIN CERTIFICATE-----\n"));
    write_file("wide.pem", bytes_make("\xff\xfe-\0-\0", 6));
    write_ed25519_key("ed25519.key");
    tls_pair_free(&other);
    return 0;
}

static int
remove_files(void **state)
{
    static const char *const names[] = {"ca",       "other-ca", "node", "expired", "billing",
                                        "stranger", "marked",   "wide", "ed25519"};
    char file[32];
    (void)state;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        (void)snprintf(file, sizeof file, "%s.pem", names[i]);
        (void)unlink(path_of(file));
        (void)snprintf(file, sizeof file, "%s.key", names[i]);
        (void)unlink(path_of(file));
    }
    tls_pair_free(&ca);
    return rmdir(directory);
}

static struct tls_context *
server_context(const char *name, const char *authority)
{
    char cert[32], key[32], why[TLS_WHY_MAX] = "";
    (void)snprintf(cert, sizeof cert, "%s.pem", name);
    (void)snprintf(key, sizeof key, "%s.key", name);
    const struct tls_files files = {path_of(cert), path_of(key),
                                    authority != NULL ? path_of(authority) : NULL};
    struct tls_context *context = tls_context_for_server(&files, why);
    assert_string_equal(why, "");
    assert_non_null(context);
    return context;
}

static struct tls_context *
client_context(const char *authority, const char *cert, const char *key)
{
    char why[TLS_WHY_MAX] = "";
    const struct tls_files files = {cert != NULL ? path_of(cert) : NULL,
                                    key != NULL ? path_of(key) : NULL, path_of(authority)};
    struct tls_context *context = tls_context_for_client(&files, why);
    assert_string_equal(why, "");
    assert_non_null(context);
    return context;
}

struct end {
    struct tls_stream *stream;
    struct buf sent, plain;
    enum tls_result result;
};
struct ends {
    struct end client, server;
};

/* Connects a client and a server. Frees their contexts at once, to check that the streams keep what
 * they need. */
static struct ends
connect_ends(struct tls_context *client, const char *host, struct tls_context *server)
{
    struct ends ends = {0};
    ends.server.stream = tls_accept(server);
    ends.client.stream = tls_dial(client, host, &ends.client.sent);
    tls_context_free(client);
    tls_context_free(server);
    return ends;
}

static void
pass_on(struct end *from, struct end *to, size_t piece)
{
    size_t at = 0;
    while (at < from->sent.size) {
        size_t size = from->sent.size - at < piece ? from->sent.size - at : piece;
        to->result =
            tls_receive(to->stream, bytes_make(from->sent.data + at, size), &to->plain, &to->sent);
        at += size;
    }
    buf_clear(&from->sent);
}

static void
exchange(struct ends *ends, size_t piece)
{
    while (ends->client.sent.size > 0 || ends->server.sent.size > 0) {
        pass_on(&ends->client, &ends->server, piece);
        pass_on(&ends->server, &ends->client, piece);
    }
}

static void
free_ends(struct ends *ends)
{
    struct end *both[] = {&ends->client, &ends->server};
    for (size_t i = 0; i < 2; i++) {
        tls_free(both[i]->stream);
        buf_free(&both[i]->sent);
        buf_free(&both[i]->plain);
    }
}

static void
carries_data_in_both_directions(void **state)
{
    enum { SIZE = 100000 };
    static const size_t pieces[] = {1, 1000, SIZE * 2};
    static uint8_t data[SIZE];
    uint8_t client_binding[TLS_BINDING_BYTES], server_binding[TLS_BINDING_BYTES];
    (void)state;
    for (size_t i = 0; i < SIZE; i++) {
        data[i] = (uint8_t)(i * 7 + i / 256);
    }
    for (size_t i = 0; i < 3; i++) {
        struct ends ends = connect_ends(client_context("ca.pem", NULL, NULL), "db1.example",
                                        server_context("node", NULL));
        assert_int_equal(ends.client.sent.data[0], TLS_FIRST_BYTE);
        exchange(&ends, pieces[i]);
        assert_true(tls_is_open(ends.client.stream) && tls_is_open(ends.server.stream));
        assert_string_equal(tls_peer_name(ends.client.stream), "node");
        assert_string_equal(tls_peer_name(ends.server.stream), "");
        tls_binding(ends.client.stream, client_binding);
        tls_binding(ends.server.stream, server_binding);
        assert_memory_equal(client_binding, server_binding, TLS_BINDING_BYTES);

        tls_send(ends.client.stream, bytes_make(data, SIZE), &ends.client.sent);
        tls_send(ends.server.stream, bytes_make(data, SIZE / 2), &ends.server.sent);
        exchange(&ends, pieces[i]);
        assert_int_equal(ends.server.plain.size, SIZE);
        assert_memory_equal(ends.server.plain.data, data, SIZE);
        assert_int_equal(ends.client.plain.size, SIZE / 2);
        assert_memory_equal(ends.client.plain.data, data, SIZE / 2);

        tls_finish(ends.client.stream, &ends.client.sent);
        exchange(&ends, pieces[i]);
        assert_int_equal(ends.server.result, TLS_ENDED);
        tls_send(ends.server.stream, bytes_make(data, 10), &ends.server.sent);
        exchange(&ends, pieces[i]);
        assert_int_equal(ends.client.plain.size, SIZE / 2 + 10);
        free_ends(&ends);
    }
}

static void
a_client_rejects_certificates(void **state)
{
    static const struct {
        const char *authority, *host, *server;
        const char *reason; /* NULL if the certificate is accepted. */
    } cases[] = {
        {"ca.pem", "127.0.0.1", "node", NULL},
        {"ca.pem", "::1", "node", NULL},
        {"ca.pem", "db2.example", "node", "hostname mismatch"},
        /* `node` is the certificate's common name, which does not count as a host name. */
        {"ca.pem", "node", "node", "hostname mismatch"},
        {"ca.pem", "127.0.0.2", "node", "IP address mismatch"},
        {"ca.pem", "db1.example", "expired", "certificate has expired"},
        {"other-ca.pem", "db1.example", "node", "unable to get local issuer certificate"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct ends ends = connect_ends(client_context(cases[i].authority, NULL, NULL),
                                        cases[i].host, server_context(cases[i].server, NULL));
        exchange(&ends, 10000);
        assert_int_equal(tls_is_open(ends.client.stream), cases[i].reason == NULL);
        if (cases[i].reason != NULL) {
            assert_int_equal(ends.client.result, TLS_FAILED);
            assert_true(tls_rejected_certificate(ends.client.stream));
            assert_non_null(strstr(tls_why(ends.client.stream), cases[i].reason));
            /* The client sends a TLS alert, so the server's end fails too. */
            assert_int_equal(ends.server.result, TLS_FAILED);
            assert_false(tls_rejected_certificate(ends.server.stream));
        }
        free_ends(&ends);
    }
}

static void
a_server_verifies_certificates_of_clients(void **state)
{
    static const struct {
        const char *cert, *key;
        const char *name; /* The name that the server sees; NULL if it rejects the certificate. */
    } cases[] = {
        {"billing.pem", "billing.key", "billing"},
        {NULL, NULL, ""},
        {"stranger.pem", "stranger.key", NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct ends ends = connect_ends(client_context("ca.pem", cases[i].cert, cases[i].key),
                                        "db1.example", server_context("node", "ca.pem"));
        exchange(&ends, 10000);
        assert_int_equal(tls_is_open(ends.server.stream), cases[i].name != NULL);
        if (cases[i].name != NULL) {
            assert_string_equal(tls_peer_name(ends.server.stream), cases[i].name);
        } else {
            assert_true(tls_rejected_certificate(ends.server.stream));
            assert_int_equal(ends.client.result, TLS_FAILED);
        }
        free_ends(&ends);
    }
}

static void
a_connected_client_is_verified_again(void **state)
{
    int64_t now_s = clock_wall_us() / 1000000;
    struct tls_context *same = server_context("node", "ca.pem"),
                       *other = server_context("node", "other-ca.pem");
    struct ends ends = connect_ends(client_context("ca.pem", "billing.pem", "billing.key"),
                                    "db1.example", server_context("node", "ca.pem"));
    struct tls_stream *stream = ends.server.stream;
    (void)state;
    assert_false(tls_client_needs_check(stream, same, now_s));
    exchange(&ends, 10000);
    assert_true(tls_client_needs_check(stream, same, now_s));
    assert_null(tls_check_client(stream, same, now_s));
    assert_false(tls_client_needs_check(stream, same, now_s));
    assert_true(tls_client_needs_check(stream, same, now_s + YEAR_S));
    assert_string_equal(tls_check_client(stream, same, now_s + YEAR_S), "certificate has expired");
    assert_true(tls_client_needs_check(stream, other, now_s));
    assert_non_null(tls_check_client(stream, other, now_s));
    free_ends(&ends);

    ends = connect_ends(client_context("ca.pem", NULL, NULL), "db1.example",
                        server_context("node", "ca.pem"));
    exchange(&ends, 10000);
    assert_false(tls_client_needs_check(ends.server.stream, other, now_s + YEAR_S));
    free_ends(&ends);
    tls_context_free(same);
    tls_context_free(other);
}

/* If a certificate is not verified against a certificate authority, it proves nothing, so its name
 * must not be used. */
static void
an_unverified_certificate_has_no_name(void **state)
{
    struct ends ends =
        connect_ends(tls_context_unverified(), NULL, server_context("expired", NULL));
    (void)state;
    exchange(&ends, 10000);
    assert_true(tls_is_open(ends.client.stream));
    assert_string_equal(tls_peer_name(ends.client.stream), "");
    free_ends(&ends);
}

static void
reports_plain_text_and_changed_data(void **state)
{
    static const char answer[] = "HTTP/1.1 400 Bad Request\r\n\r\n";
    (void)state;
    struct ends ends = connect_ends(client_context("ca.pem", NULL, NULL), "db1.example",
                                    server_context("node", NULL));
    assert_int_equal(
        tls_receive(ends.client.stream, bytes_text(answer), &ends.client.plain, &ends.client.sent),
        TLS_FAILED);
    assert_false(tls_rejected_certificate(ends.client.stream));
    free_ends(&ends);

    ends = connect_ends(client_context("ca.pem", NULL, NULL), "db1.example",
                        server_context("node", NULL));
    exchange(&ends, 10000);
    tls_send(ends.client.stream, bytes_text("pay"), &ends.client.sent);
    ends.client.sent.data[ends.client.sent.size - 1] ^= 1;
    pass_on(&ends.client, &ends.server, 10000);
    assert_int_equal(ends.server.result, TLS_FAILED);
    assert_int_equal(ends.server.plain.size, 0);
    free_ends(&ends);
}

static void
names_the_unusable_file(void **state)
{
    static const struct {
        const char *cert, *key, *ca, *reason;
    } cases[] = {
        {"none.pem", "node.key", NULL, "none.pem: cannot read a certificate: No such file"},
        {"node.key", "node.key", NULL, "node.key: cannot read a certificate: no start line"},
        {"marked.pem", "node.key", NULL, "begins with a byte-order mark: save it as ASCII"},
        {"node.pem", "node.key", "wide.pem", "it is UTF-16: save it as ASCII"},
        {"node.pem", "node.pem", NULL, "node.pem: cannot read a private key"},
        {"node.pem", "billing.key", NULL, "billing.key is not the private key of "},
        {"node.pem", "ed25519.key", NULL, "ed25519.key is not the private key of "},
        {"node.pem", "node.key", "node.key", "node.key: cannot read CA certificates"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char why[TLS_WHY_MAX] = "";
        const struct tls_files files = {path_of(cases[i].cert), path_of(cases[i].key),
                                        cases[i].ca != NULL ? path_of(cases[i].ca) : NULL};
        assert_null(tls_context_for_server(&files, why));
        if (strstr(why, cases[i].reason) == NULL) {
            fail_msg("'%s' instead of '%s'", why, cases[i].reason);
        }
    }
}

static void
reports_when_a_certificate_expires(void **state)
{
    int64_t now_s = clock_wall_us() / 1000000, day_s = (int64_t)24 * 3600;
    struct tls_context *context = server_context("node", NULL);
    (void)state;
    assert_in_range(tls_context_expiry_s(context), now_s + (TLS_VALID_DAYS - 1) * day_s,
                    now_s + TLS_VALID_DAYS * day_s);
    tls_context_free(context);
    context = server_context("expired", NULL);
    assert_in_range(tls_context_expiry_s(context), 1, now_s);
    tls_context_free(context);
}

static void
no_certificate_outlives_its_authority(void **state)
{
    struct tls_pair last = {0}, none = {0};
    char why[TLS_WHY_MAX];
    (void)state;
    assert_true(ca.expiry_s > clock_wall_us() / 1000000 + (int64_t)3650 * 24 * 3600);
    assert_true(tls_issue(&ca, "node", NULL, 0, ca.expiry_s - 60, &last, why));
    assert_int_equal(last.expiry_s, ca.expiry_s);
    assert_false(tls_issue(&ca, "node", NULL, 0, ca.expiry_s, &none, why));
    assert_non_null(strstr(why, "the CA has expired"));
    tls_pair_free(&last);
}

static void
issues_only_valid_names(void **state)
{
    static const char *const bad[] = {"db1,DNS:db2"};
    struct tls_pair pair = {0};
    char why[TLS_WHY_MAX], name[TLS_NAME_MAX + 2];
    (void)state;
    assert_false(tls_issue(&ca, "node", bad, 1, 0, &pair, why));
    assert_non_null(strstr(why, "neither a host name nor an IP address"));
    memset(name, 'n', sizeof name);
    name[sizeof name - 1] = '\0';
    assert_false(tls_issue(&ca, name, NULL, 0, 0, &pair, why));
    assert_false(tls_issue(&pair, "node", NULL, 0, 0, &pair, why));
    assert_false(tls_issue(&ca, "node", NULL, TLS_HOSTS_MAX + 1, 0, &pair, why));
    assert_int_equal(pair.cert.size, 0);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(carries_data_in_both_directions),
        cmocka_unit_test(a_client_rejects_certificates),
        cmocka_unit_test(a_server_verifies_certificates_of_clients),
        cmocka_unit_test(an_unverified_certificate_has_no_name),
        cmocka_unit_test(reports_plain_text_and_changed_data),
        cmocka_unit_test(names_the_unusable_file),
        cmocka_unit_test(reports_when_a_certificate_expires),
        cmocka_unit_test(a_connected_client_is_verified_again),
        cmocka_unit_test(no_certificate_outlives_its_authority),
        cmocka_unit_test(issues_only_valid_names),
    };
    return cmocka_run_group_tests(tests, create_files, remove_files);
}
