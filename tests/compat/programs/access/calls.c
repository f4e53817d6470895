/*
 * Uses TLS, tokens, choices of lists and generic requests: calls HOST:PORT MACHINE_FILE
 *
 * The node has TLS and access control. The working directory has the files that secured() in
 * check-programs describes. Prints each difference, then `N checks, N faults`. Exit status: 0 no
 * fault, 1 some.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <quorder.h>

#define CHECK(is) check((is), __LINE__, #is)
#define SAME(text, wanted) check((text) != NULL && strcmp((text), (wanted)) == 0, __LINE__, #text)
#define ASK(code, ...) ask(&(struct qo_request){__VA_ARGS__}, (code), __LINE__)
#define TOKEN "test-token-of-kit"

static unsigned checks, faults;
static struct qo_client *client;

static void
check(bool is, int line, const char *what)
{
    checks++;
    if (!is) {
        faults++;
        printf("calls.c:%d: false: %s\n", line, what);
    }
}

/* Sends a request and checks its code. The caller frees the result. */
static struct qo_result *
ask(const struct qo_request *request, enum qo_code code, int line)
{
    struct qo_result *result = qo_call(client, request);
    if (qo_result_code(result) != code && qo_result_failure(result) != NULL) {
        printf("calls.c:%d: %s\n", line, qo_result_failure(result)->message);
    }
    check(qo_result_code(result) == code, line, qo_code_name(code));
    return result;
}

/* Closes `opened`. Returns whether a node has accepted this client as `principal`, or, if that is
 * NULL, whether a read has ended with `code`. */
static bool
is_seen_as(struct qo_client *opened, const char *principal, enum qo_code code)
{
    struct qo_value value = {.type = QO_TYPE_NIL};
    if (opened == NULL) {
        return false;
    }
    struct qo_request request = {.method = principal ? QO_METHOD_HELLO : QO_METHOD_MACHINE_LIST};
    struct qo_result *result = qo_call(opened, &request);
    bool is = qo_result_code(result) == code &&
              (principal == NULL || (qo_result_value(result, "principal", &value) &&
                                     value.type == QO_TYPE_TEXT && !strcmp(value.text, principal)));
    qo_result_free(result);
    qo_client_close(opened);
    return is;
}

#define OPEN(...) qo_client_open(&(struct qo_options){.endpoints = address, __VA_ARGS__})

static void
test_options(const char *address)
{
    CHECK(is_seen_as(OPEN(.token = TOKEN), "kit", QO_CODE_OK));
    CHECK(
        is_seen_as(OPEN(.token_file = "kit.token", .ca_file = "certs/ca.pem"), "kit", QO_CODE_OK));
    CHECK(is_seen_as(OPEN(.ca_file = "certs/ca.pem", .cert_file = "certs/reader.pem",
                          .key_file = "certs/reader.key", .server_name = "node"),
                     "reader", QO_CODE_OK));
    CHECK(is_seen_as(OPEN(.token = ""), NULL, QO_CODE_UNAUTHORIZED));
    CHECK(is_seen_as(
        OPEN(.token = TOKEN, .ca_file = "certs/ca.pem", .server_name = "other", .deadline_ms = 500),
        NULL, QO_CODE_UNREACHABLE));
    /* A binding for another language passes the size itself. */
    struct qo_options options = {.endpoints = address, .token = TOKEN};
    CHECK(is_seen_as(qo_client_open_sized(&options, sizeof options), "kit", QO_CODE_OK));
}

static void
test_environment(const char *address)
{
    CHECK(setenv("QUORDER_ENDPOINTS", address, 1) == 0);
    CHECK(setenv("QUORDER_CA_FILE", "certs/ca.pem", 1) == 0);
    CHECK(setenv("QUORDER_CERT_FILE", "certs/reader.pem", 1) == 0);
    CHECK(setenv("QUORDER_KEY_FILE", "certs/reader.key", 1) == 0);
    CHECK(setenv("QUORDER_SERVER_NAME", "node", 1) == 0);
    CHECK(is_seen_as(OPEN(.name = "kit"), "reader", QO_CODE_OK));
    CHECK(setenv("QUORDER_TOKEN_FILE", "kit.token", 1) == 0);
    CHECK(is_seen_as(OPEN(.name = "kit"), "kit", QO_CODE_OK));
    CHECK(setenv("QUORDER_TOKEN", "test-token-of-reader", 1) == 0);
    CHECK(is_seen_as(qo_client_open(NULL), "reader", QO_CODE_OK));
}

static bool
is_raw(struct qo_value value, enum qo_type type, const char *raw)
{
    return value.type == type && value.raw_size == strlen(raw) &&
           memcmp(value.raw, raw, value.raw_size) == 0;
}

static void
test_offers(void)
{
    const char *const things[] = {"a", "b"};
    const int64_t counts[] = {9, 2};
    struct qo_request *put = qo_request_new("resource.put", QO_EFFECT_WRITE);
    CHECK(qo_request_set_text(put, "kind", "towel") && qo_request_set_text(put, "name", "*"));
    CHECK(qo_request_set_integer(put, "capacity", 2));
    qo_result_free(ask(put, QO_CODE_OK, __LINE__));
    qo_request_free(put);
    const struct qo_operation operations[] = {
        {.method = QO_METHOD_CREATE, .id = "v-1", .machine = "kit.visit", .request_id = "mine"},
        {.method = QO_METHOD_CREATE, .id = "v-2", .machine = "kit.visit"}};
    struct qo_result *result =
        ASK(QO_CODE_OK, .method = QO_METHOD_BATCH, .operations = operations, .operations_count = 2);
    SAME(qo_result_batch_request_id(result, 0), "mine");
    CHECK(qo_result_batch_request_id(result, 1) != NULL && !qo_result_batch_request_id(result, 2));
    qo_result_free(result);

    struct qo_attributes *towels = qo_attributes_new(), *rooms = qo_attributes_new();
    CHECK(qo_attributes_offer_counts(towels, "towels", things, counts, 2));
    CHECK(qo_attributes_offer_counts(towels, "towels", things + 1, counts + 1, 1));
    CHECK(qo_attributes_offer_names(rooms, "rooms", things, 2));
    CHECK(qo_attributes_offer_names(rooms, "rooms", things, 1));
    result = ASK(QO_CODE_OK, .method = QO_METHOD_TRANSITION, .id = "v-1", .event = "enter",
                 .attributes = towels);
    const struct qo_receipt *receipt = qo_result_receipt(result);
    CHECK(receipt && !receipt->chosen);
    CHECK(receipt && is_raw(receipt->chosen_value, QO_TYPE_MAP, "\201\241b\002"));
    qo_result_free(result);
    result = ASK(QO_CODE_OK, .method = QO_METHOD_TRANSITION, .id = "v-2", .event = "enter",
                 .attributes = rooms);
    receipt = qo_result_receipt(result);
    CHECK(receipt && is_raw(receipt->chosen_value, QO_TYPE_LIST, "\222\241a\241b"));
    qo_result_free(result);
    qo_attributes_free(towels);
    qo_attributes_free(rooms);
    result =
        ASK(QO_CODE_FORBIDDEN, .method = QO_METHOD_TRANSITION, .id = "v-2", .event = "inspect");
    CHECK(qo_result_failure(result) && !strcmp(qo_result_failure(result)->needs, "role"));
    qo_result_free(result);
}

/* Fails the first attempt for the order v-1. Counts the attempts in `context`. */
static bool
handle(const struct qo_event *event, void *context)
{
    struct qo_value attempt = {.type = QO_TYPE_NIL};
    CHECK(qo_event_value(event, "attempt", &attempt) && attempt.type == QO_TYPE_INTEGER);
    SAME(event->event, "enter");
    *(int64_t *)context += attempt.integer;
    return attempt.integer > 1 || strcmp(event->id, "v-1") != 0;
}

static void
test_consume(void)
{
    const char *const events[] = {"enter"};
    int64_t attempts = 0;
    struct qo_request *put = qo_request_new("consumer.put", QO_EFFECT_WRITE);
    CHECK(qo_request_set_text(put, "name", "c") && qo_request_set_integer(put, "from_seq", 1));
    CHECK(qo_request_set_texts(put, "events", events, 1));
    CHECK(qo_request_set_raw(put, "retry_ms", "\221\001", 2)); /* [1] */
    qo_result_free(ask(put, QO_CODE_OK, __LINE__));
    qo_request_free(put);
    CHECK(qo_consume(client, "c", handle, &attempts, 1500) == QO_CODE_OK);
    CHECK(attempts == 1 + 2 + 1);
    CHECK(qo_consume(client, "none", handle, &attempts, 1500) == QO_CODE_NOT_FOUND);
}

int
main(int count, char **values)
{
    static char source[65536];
    FILE *file = count == 3 ? fopen(values[2], "rb") : NULL;
    if (file == NULL) {
        fprintf(stderr, "usage: calls HOST:PORT MACHINE_FILE\n");
        return 2;
    }
    size_t size = fread(source, 1, sizeof source - 1, file);
    fclose(file);
    client = qo_client_open(&(struct qo_options){.endpoints = values[1], .token = TOKEN});
    qo_result_free(
        ASK(QO_CODE_OK, .method = QO_METHOD_MACHINE_PUT, .source = source, .source_size = size));
    test_options(values[1]);
    test_offers();
    test_consume();
    qo_client_close(client);
    test_environment(values[1]);
    printf("%u checks, %u faults\n", checks, faults);
    return faults == 0 ? 0 : 1;
}
