/*
 * Goal: the gateway reads from a query, from cookies and from entity tags exactly what the client
 * has written, or rejects the request.
 * Method: random requests go through a pair of sockets to libmicrohttpd, whose handler calls the
 * parsers. Simpler decoders and regular expressions are the references.
 */
#include "support/test.h"

#include <ctype.h>
#include <netinet/in.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "gate.h"
#include "generate.h"
#include "http/params.h"
#include "http/url.h"
#include "routes.h"
#include "session.h"

enum { ROUNDS = SEED_ROUNDS(5000), COOKIES = 5, COOKIE_BYTES_MAX = 4096 };

static uint64_t prng;
static struct MHD_Daemon *server;

/* The handler's findings about the latest request. */
static struct {
    bool is_handled;
    json_t *given; /* NULL if the query was rejected. */
    json_t *token;
} seen;
static const char *next_token = ""; /* The handler sets the cookies for this token. */
static json_t *jar;                 /* The cookies of a browser, by name. */

static enum MHD_Result
store_cookie(void *context, enum MHD_ValueKind kind, const char *header, const char *line)
{
    (void)context;
    (void)kind;
    if (strcmp(header, "Set-Cookie") == 0) {
        size_t name = strcspn(line, "="), pair = strcspn(line, ";");
        assert_in_range(strlen(line), 1, COOKIE_BYTES_MAX);
        if (strstr(line, "; Max-Age=0") != NULL) {
            (void)json_object_deln(jar, line, name);
        } else {
            (void)json_object_setn_new(jar, line, name, json_stringn(line, pair));
        }
    }
    return MHD_YES;
}

/* libmicrohttpd dictates the parameters.
 * NOLINTBEGIN(readability-function-size, readability-non-const-parameter) */
static enum MHD_Result
handle(void *context, struct MHD_Connection *connection, const char *path, const char *method,
       const char *version, const char *data, size_t *size, void **request_out)
{
    static struct gate gate;
    struct bytes words[PATH_WORDS_MAX];
    char methods[METHODS_SIZE];
    struct param_error error = {"", ""};
    struct exchange exchange = {.gate = &gate,
                                .connection = connection,
                                .route = route_find(routes, method, path, words, methods)};
    (void)context, (void)version, (void)data, (void)size, (void)request_out;
    bool valid = params_read_head(&exchange, &error);
    assert_true(valid || error.message[0] != '\0');
    seen.is_handled = true;
    seen.given = valid ? json_incref(exchange.given) : NULL;
    seen.token = json_text(session_read(&exchange));
    struct MHD_Response *response = session_make_response();
    session_write(&exchange, response, next_token);
    (void)MHD_get_response_headers(response, store_cookie, NULL);
    MHD_destroy_response(response);
    json_decref(exchange.given);
    buf_free(&exchange.session);
    return MHD_NO;
}
/* NOLINTEND(readability-function-size, readability-non-const-parameter) */

static size_t
leave_encoded(void *context, struct MHD_Connection *connection, char *text)
{
    (void)context;
    (void)connection;
    return strlen(text);
}

/* Sends GET /feed with the query and the cookies of `jar`, and fills `seen`. */
static void
send_request(const char *query)
{
    const struct sockaddr_in address = {.sin_family = AF_INET};
    const char *name = NULL;
    json_t *cookie = NULL;
    int pair[2];
    json_decref(seen.given);
    json_decref(seen.token);
    seen.is_handled = false;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, pair), 0);
    (void)dprintf(pair[0], "GET /feed?%s HTTP/1.1\r\nHost: gate\r\nCookie: other=1", query);
    json_object_foreach(jar, name, cookie)
    {
        (void)dprintf(pair[0], "; %s", json_string_value(cookie));
    }
    (void)dprintf(pair[0], "\r\n\r\n");
    assert_int_equal(
        MHD_add_connection(server, pair[1], (const struct sockaddr *)&address, sizeof address),
        MHD_YES);
    for (uint32_t turn = 0; !seen.is_handled; turn++) {
        assert_in_range(turn, 0, 100);
        (void)MHD_run(server);
    }
    close(pair[0]);
}

/* Appends a string as some client might encode it. */
static void
put_encoded(struct buf *out, const char *text)
{
    for (const uint8_t *at = (const uint8_t *)text; *at != 0; at++) {
        if (seed_below(&prng, 2) == 0 && (*at == ' ' || (isgraph(*at) && !strchr("%&+#", *at)))) {
            buf_put_u8(out, *at == ' ' ? '+' : *at);
        } else {
            buf_format(out, seed_below(&prng, 2) == 0 ? "%%%02x" : "%%%02X", *at);
        }
    }
}

static void
queries_arrive_unchanged(void **state)
{
    struct buf query = {0}, text = {0}, damaged = {0};
    uint32_t rejected = 0;
    (void)state;
    for (uint32_t round = 0; round < ROUNDS; round++) {
        json_int_t seq = (json_int_t)(seed_next(&prng) >> (1 + seed_below(&prng, 63)));
        json_t *want = json_pack("{sI s[ii] s[]}", "from_seq", seq, "shard", 1, 0, "id");
        buf_clear(&query);
        buf_format(&query, "from_seq=%lld&shard=1,0", seq);
        for (uint64_t left = 1 + seed_below(&prng, 3); left > 0; left--) {
            json_add(json_object_get(want, "id"), json_string(generate_text(&prng, 6, &text)));
            buf_format(&query, "&id=");
            put_encoded(&query, (const char *)text.data);
        }
        (void)generate_damage(&prng, buf_bytes(&query), "%&=,+-0fx\xc3", &damaged);
        buf_put_u8(&query, 0);
        send_request((const char *)query.data);
        assert_true(json_equal(seen.given, want));
        send_request((const char *)damaged.data);
        rejected += seen.given == NULL ? 1 : 0;
        json_decref(want);
    }
    assert_in_range(rejected, ROUNDS / 10, ROUNDS - (ROUNDS / 10));
    buf_free(&query);
    buf_free(&text);
    buf_free(&damaged);
}

static void
url_decode_agrees_with_libmicrohttpd(void **state)
{
    struct buf text = {0}, encoded = {0}, damaged = {0};
    regex_t valid;
    (void)state;
    assert_int_equal(regcomp(&valid, "^([^%]|%[0-9a-fA-F]{2})*$", REG_EXTENDED | REG_NOSUB), 0);
    for (uint32_t round = 0; round < ROUNDS; round++) {
        buf_clear(&encoded);
        buf_put_u8(&encoded, 'a');
        url_encode(&encoded, generate_text(&prng, 4, &text));
        const char *input = generate_damage(&prng, buf_bytes(&encoded), "%0Ffg+", &damaged);
        char *got = url_decode(bytes_text(input));
        assert_int_equal(got != NULL,
                         regexec(&valid, input, 0, NULL, 0) == 0 && strstr(input, "%00") == NULL);
        if (got != NULL) {
            (void)MHD_http_unescape((char *)damaged.data);
            assert_string_equal(got, (const char *)damaged.data);
        }
        mem_free(got);
    }
    regfree(&valid);
    buf_free(&text);
    buf_free(&encoded);
    buf_free(&damaged);
}

/* One browser logs in again and again, with tokens of any length, or logs out. */
static void
cookies_return_the_latest_token(void **state)
{
    static const size_t edges[] = {
        0, 1, 3899, 3900, 3901, 7799, 7800, 7801, 15600, 15601, GATE_JWT_BYTES_MAX};
    static char token[GATE_JWT_BYTES_MAX + 1];
    (void)state;
    next_token = token;
    for (uint32_t round = 0; round < ROUNDS / 10; round++) {
        size_t size = round % 2 == 0 ? PICK(&prng, edges) : seed_below(&prng, sizeof token);
        for (size_t i = 0; i < size; i++) {
            token[i] = "abcXYZ019-_.="[seed_below(&prng, 13)];
        }
        token[size] = '\0';
        send_request("");
        assert_in_range(json_object_size(jar), size > 0 ? 1 : 0, size > 0 ? COOKIES : 0);
        send_request("");
        assert_string_equal(size > 0 ? json_string_value(seen.token) : "", token);
        assert_int_equal(json_is_null(seen.token), size == 0);
    }
    next_token = "";
}

static void
entity_tags_follow_their_grammar(void **state)
{
    static const char grammar[] =
        "^ *(\\*|[, ]*(W/)?\"[^\" ]*\" *(,[, ]*(W/)?\"[^\" ]*\" *)*(,[, ]*)?)$";
    struct buf text = {0}, damaged = {0};
    struct etags etags;
    regex_t valid;
    (void)state;
    assert_int_equal(regcomp(&valid, grammar, REG_EXTENDED | REG_NOSUB), 0);
    for (uint32_t round = 0; round < ROUNDS; round++) {
        unsigned long long strong = 2 + (seed_next(&prng) >> (1 + seed_below(&prng, 63)));
        buf_clear(&text);
        buf_format(&text, "W/\"1\", \"%llu\",\"x\"", strong);
        const char *input = generate_damage(&prng, buf_bytes(&text), "W/\", *0", &damaged);
        assert_int_equal(etags_read(input, &etags), regexec(&valid, input, 0, NULL, 0) == 0);
        buf_put_u8(&text, 0);
        assert_true(etags_read((const char *)text.data, &etags));
        assert_true(etags.count == 2 && etags_have(&etags, 1) && etags_have(&etags, strong));
    }
    regfree(&valid);
    buf_free(&text);
    buf_free(&damaged);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(queries_arrive_unchanged),
        cmocka_unit_test(url_decode_agrees_with_libmicrohttpd),
        cmocka_unit_test(cookies_return_the_latest_token),
        cmocka_unit_test(entity_tags_follow_their_grammar),
    };
    prng = seed_init();
    jar = json_object();
    server = MHD_start_daemon(MHD_USE_NO_LISTEN_SOCKET, 0, NULL, NULL, handle, NULL,
                              MHD_OPTION_UNESCAPE_CALLBACK, leave_encoded, NULL,
                              MHD_OPTION_CONNECTION_MEMORY_LIMIT,
                              (size_t)GATE_LOGIN_CONNECTION_BYTES, MHD_OPTION_END);
    int failed = cmocka_run_group_tests_name("gate/request_input", tests, NULL, NULL);
    MHD_stop_daemon(server);
    return failed;
}
