/*
 * Goal: a connection is recognised as HTTP by its first bytes, and each request gets one complete
 * response.
 * Method: tables of requests; a page that returns the path that it was called with.
 */
#include "support/test.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "common/limits.h"
#include "sessions/http.h"

static void
recognises_http_by_its_first_bytes(void **state)
{
    static const struct {
        const char *first;
        enum http_opening opening;
    } cases[] = {
        {"G", HTTP_OPENING_MAYBE},
        {"GET", HTTP_OPENING_MAYBE},
        {"GET ", HTTP_OPENING_YES},
        {"GET /livez HTTP/1.1\r\n", HTTP_OPENING_YES},
        {"P", HTTP_OPENING_MAYBE},
        {"PO", HTTP_OPENING_MAYBE},
        {"POST ", HTTP_OPENING_YES},
        {"OPTIONS ", HTTP_OPENING_YES},
        {"GETS ", HTTP_OPENING_NO},
        {"get ", HTTP_OPENING_NO},
        {"\x94\x00\x01\xa4ping", HTTP_OPENING_NO},
        {"X", HTTP_OPENING_NO},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        if (http_opening(bytes_text(cases[i].first)) != cases[i].opening) {
            fail_msg("%s", cases[i].first);
        }
    }
}

/* `node` is not used, so the test passes NULL. */
static void
echo_path(struct node *node, struct bytes path, struct http_response *response)
{
    assert_null(node);
    http_append(response, "path=");
    buf_append(&response->body, path.data, path.size);
    if (bytes_equal(path, bytes_text("/missing"))) {
        response->status = "404 Not Found";
        response->type = "text/html";
    }
}

/* Checks the whole response. Its header must give the length of `body`, even if `sent` is false and
 * the body is omitted. */
static void
assert_response(const char *request, const char *status, const char *type, const char *body,
                bool sent)
{
    struct buf out = {0};
    char expected[1024];
    int size = snprintf(expected, sizeof expected,
                        "HTTP/1.1 %s\r\nContent-Type: %s; charset=utf-8\r\nContent-Length: %zu\r\n"
                        "Cache-Control: no-store\r\nConnection: close\r\n\r\n%s",
                        status, type, strlen(body), sent ? body : "");
    assert_in_range(size, 1, sizeof expected - 1);
    assert_true(http_answer(NULL, echo_path, false, bytes_text(request), &out));
    if (!bytes_equal(buf_bytes(&out), bytes_text(expected))) {
        fail_msg("%s: %.*s", request, BYTES_FORMAT(buf_bytes(&out)));
    }
    buf_free(&out);
}

static void
answers_get_and_head(void **state)
{
    (void)state;
    assert_response("GET /a HTTP/1.1\r\nHost: x\r\n\r\n", "200 OK", "text/plain", "path=/a", true);
    assert_response("GET /a?b=/c HTTP/1.1\r\n\r\n", "200 OK", "text/plain", "path=/a", true);
    assert_response("GET /a HTTP/1.0\n\n", "200 OK", "text/plain", "path=/a", true);
    assert_response("GET /a\r\n\r\n", "200 OK", "text/plain", "path=/a\r", true);
    assert_response("GET \r\n\r\n", "200 OK", "text/plain", "path=\r", true);
    assert_response("HEAD /a HTTP/1.1\r\n\r\n", "200 OK", "text/plain", "path=/a", false);
    assert_response("GET /missing HTTP/1.1\r\n\r\n", "404 Not Found", "text/html", "path=/missing",
                    true);
}

static void
rejects_other_methods(void **state)
{
    static const char *const requests[] = {"POST /a HTTP/1.1\r\n\r\n", "PUT /a HTTP/1.1\r\n\r\n",
                                           "DELETE /a HTTP/1.1\r\n\r\n"};
    static const char status[] = "HTTP/1.1 405 Method Not Allowed\r\n";
    (void)state;
    for (size_t i = 0; i < sizeof requests / sizeof requests[0]; i++) {
        struct buf out = {0};
        assert_true(http_answer(NULL, echo_path, false, bytes_text(requests[i]), &out));
        assert_memory_equal(out.data, status, sizeof status - 1);
        buf_put_u8(&out, 0);
        assert_non_null(strstr((const char *)out.data, "\r\nAllow: GET, HEAD\r\n"));
        buf_free(&out);
    }
}

static void
require_token(struct node *node, struct bytes path, struct http_response *response)
{
    (void)node;
    (void)path;
    if (!bytes_equal(response->bearer, bytes_text("t0ken"))) {
        response->status = "401 Unauthorized";
    }
}

static void
reads_a_bearer_token_or_asks_for_one(void **state)
{
    static const struct {
        const char *header;
        bool accepted;
    } cases[] = {
        {"Authorization: Bearer t0ken", true},
        {"authorization:bearer  t0ken ", true},
        {"Authorization: Bearert0ken", false},
        {"Authorization: Basic t0ken", false},
        {"Authorization: Bearer", false},
        {"Authorization:", false},
        {"Host: x", false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct buf out = {0};
        char request[128];
        (void)snprintf(request, sizeof request, "GET / HTTP/1.1\r\n%s\r\n\r\n", cases[i].header);
        assert_true(http_answer(NULL, require_token, false, bytes_text(request), &out));
        buf_put_u8(&out, 0);
        const char *challenge = strstr((const char *)out.data, "\r\nWWW-Authenticate: Bearer\r\n");
        assert_int_equal(challenge == NULL, cases[i].accepted);
        buf_free(&out);
    }
}

static void
waits_for_a_complete_head_up_to_the_limit(void **state)
{
    static const char start[] = "GET /a HTTP/1.1\r\nX: ";
    static const char too_large[] = "HTTP/1.1 431 ";
    static char request[QO_HTTP_HEAD_MAX + 2];
    struct buf out = {0};
    (void)state;
    memset(request, 'x', sizeof request);
    memcpy(request, start, sizeof start - 1);
    assert_false(http_answer(NULL, echo_path, false, bytes_make(request, sizeof start), &out));
    assert_false(http_answer(NULL, echo_path, false, bytes_make(request, QO_HTTP_HEAD_MAX), &out));
    assert_int_equal(out.size, 0);
    assert_true(
        http_answer(NULL, echo_path, false, bytes_make(request, QO_HTTP_HEAD_MAX + 1), &out));
    assert_memory_equal(out.data, too_large, sizeof too_large - 1);
    buf_free(&out);
}

static void
a_plain_connection_that_needs_tls_gets_health_only(void **state)
{
    static const struct {
        const char *request, *status;
    } cases[] = {
        {"GET /livez HTTP/1.1\r\n\r\n", "HTTP/1.1 200"},
        {"GET /readyz?x HTTP/1.1\r\n\r\n", "HTTP/1.1 200"},
        {"GET /metrics HTTP/1.1\r\n\r\n", "HTTP/1.1 403"},
        {"POST / HTTP/1.1\r\n\r\n", "HTTP/1.1 403"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct buf out = {0};
        assert_true(http_answer(NULL, echo_path, true, bytes_text(cases[i].request), &out));
        assert_memory_equal(out.data, cases[i].status, strlen(cases[i].status));
        buf_free(&out);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(recognises_http_by_its_first_bytes),
        cmocka_unit_test(answers_get_and_head),
        cmocka_unit_test(rejects_other_methods),
        cmocka_unit_test(reads_a_bearer_token_or_asks_for_one),
        cmocka_unit_test(waits_for_a_complete_head_up_to_the_limit),
        cmocka_unit_test(a_plain_connection_that_needs_tls_gets_health_only),
    };
    return cmocka_run_group_tests_name("server/http", tests, NULL, NULL);
}
