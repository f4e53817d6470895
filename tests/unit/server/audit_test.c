/*
 * Goal: the log lines of a node show who requested each administrative change, and its result.
 * Other requests are logged only at level `debug`.
 * Method: read the log lines from standard error. The requests have a member as their origin
 * instead of a session, so that the test needs no connections.
 */
#include "support/test.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/log.h"
#include "requests/audit.h"
#include "requests/handler.h"
#include "wire/response.h"
#include "wire/writer.h"

static char text[4096];

/* Redirects standard error to a pipe, whose ends are returned. */
static void
capture_log(int ends[2], int *before_out)
{
    *before_out = dup(STDERR_FILENO);
    assert_int_equal(pipe(ends), 0);
    assert_true(dup2(ends[1], STDERR_FILENO) >= 0);
}

/* Restores standard error. Returns the captured lines without the time. */
static const char *
captured_log(const int ends[2], int before)
{
    assert_true(dup2(before, STDERR_FILENO) >= 0);
    assert_int_equal(close(ends[1]), 0);
    ssize_t size = read(ends[0], text, sizeof text - 1);
    assert_true(size >= 0);
    text[size] = '\0';
    assert_int_equal(close(ends[0]), 0);
    assert_int_equal(close(before), 0);
    const char *space = strchr(text, ' ');
    return space == NULL ? "" : space + 1;
}

static struct request
make_request(enum wire_method method)
{
    static const struct handler *const handlers[WIRE_METHODS_COUNT] = {
        [WIRE_MACHINE_PUT] = &WIRE_MACHINE_PUT_HANDLER,
        [WIRE_ORDER_CREATE] = &WIRE_ORDER_CREATE_HANDLER,
        [WIRE_MEMBER_CHANGE] = &WIRE_MEMBER_CHANGE_HANDLER};
    return (struct request){
        .core.origin.member = 2, .msgid = 7, .method = method, .handler = handlers[method]};
}

static void
logs_administrative_requests_and_results(void **state)
{
    struct request request = make_request(WIRE_MACHINE_PUT);
    const struct wire_request wire = {.method = WIRE_MACHINE_PUT, .msgid = 7};
    const struct wire_machine put = {.machine = bytes_text("a \"b\""),
                                     .version = 3,
                                     .checksum = bytes_text("00"),
                                     .changed = true};
    struct buf response = {0};
    int ends[2], before;
    (void)state;
    assert_true(audit_wants(&request));
    capture_log(ends, &before);
    audit_asked(NULL, &request, &wire);
    assert_string_equal(captured_log(ends, before),
                        "info asked member=2 method=machine.put msgid=7\n");
    wire_put_result(&response, 7);
    wire_put_machine_put(&response, &put);
    capture_log(ends, &before);
    audit_answered(NULL, &request, buf_bytes(&response));
    const char *line = captured_log(ends, before);
    assert_non_null(strstr(line, "info answered member=2 method=machine.put msgid=7 outcome=ok "));
    assert_non_null(
        strstr(line, " machine=\"a \\\"b\\\"\" version=3 checksum=\"00\" changed=true\n"));
    request.error = QO_INVALID_MACHINE;
    buf_clear(&response);
    wire_put_error(&response, 7, &(struct wire_failure){.error = QO_INVALID_MACHINE});
    capture_log(ends, &before);
    audit_answered(NULL, &request, buf_bytes(&response));
    assert_non_null(strstr(captured_log(ends, before), " outcome=invalid_machine took_us="));
    buf_free(&response);
    buf_free(&request.label);
}

static void
logs_other_requests_at_level_debug(void **state)
{
    struct request request = make_request(WIRE_ORDER_CREATE);
    struct wire_operation operation = {.id = bytes_text("o-1"), .request_id = bytes_text("r")};
    const struct wire_request wire = {
        .method = WIRE_ORDER_CREATE, .msgid = 7, .operations = &operation, .operations_count = 1};
    int ends[2], before;
    (void)state;
    assert_false(audit_wants(&request));
    capture_log(ends, &before);
    audit_asked(NULL, &request, &wire);
    log_set_level(LOG_DEBUG);
    assert_true(audit_wants(&request));
    audit_asked(NULL, &request, &wire);
    log_set_level(LOG_INFO);
    assert_string_equal(
        captured_log(ends, before),
        "debug asked member=2 method=order.create msgid=7 id=\"o-1\" request_id=\"r\"\n");
    buf_free(&request.label);
}

static void
logs_a_forwarded_change_on_the_clients_node_only(void **state)
{
    struct request request = make_request(WIRE_MEMBER_CHANGE);
    (void)state;
    assert_true(audit_wants(&request));
    request.peer = true;
    assert_false(audit_wants(&request));
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(logs_administrative_requests_and_results),
        cmocka_unit_test(logs_other_requests_at_level_debug),
        cmocka_unit_test(logs_a_forwarded_change_on_the_clients_node_only),
    };
    return cmocka_run_group_tests_name("server/audit", tests, NULL, NULL);
}
