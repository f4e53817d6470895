/* See tools/target.h. Thread: main. */
#include "tools/target.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "common/limits.h"
#include "machine/machine.h"
#include "tools/input.h"
#include "tools/options.h"

enum { PUT_TIMEOUT_MS = 15000, PROBE_TIMEOUT_MS = 500, IDENTIFY_MS = 1000 };

bool
target_source(const char *path, struct bytes builtin, struct buf *out)
{
    if (path == NULL) {
        buf_append(out, builtin.data, builtin.size);
        return true;
    }
    char why[INPUT_WHY_SIZE];
    struct input *input = input_open(path, "UTF-8", why);
    bool is_read = input != NULL && input_read_all(input, QO_DEFINITION_SOURCE_MAX, out);
    if (input != NULL && !is_read) {
        (void)snprintf(why, sizeof why, "%s", input_failure(input));
    } else if (is_read && (out->size == 0 || out->size > QO_DEFINITION_SOURCE_MAX)) {
        (void)snprintf(why, sizeof why, "is empty or larger than 256 KiB");
        is_read = false;
    }
    if (!is_read) {
        fprintf(stderr, "--machine: '%s' %s.\n", path, why);
    }
    input_close(input);
    return is_read;
}

bool
target_identify(const char *program, const struct endpoints *endpoints)
{
    char listed[ENDPOINTS_MAX * ENDPOINT_SIZE];
    endpoints_text(endpoints, ",", listed, sizeof listed);
    char name[QO_NAME_MAX + 1];
    (void)snprintf(name, sizeof name, "%s/" QO_TOOLS_VERSION, program);
    const struct qo_options options = {
        .endpoints = listed, .name = name, .token = "", .deadline_ms = IDENTIFY_MS};
    struct qo_client *client = qo_client_open(&options);
    if (client == NULL) {
        return true; /* The service reports the reason when it opens its own client. */
    }
    struct qo_result *result = qo_call(client, &(struct qo_request){.method = QO_METHOD_HELLO});
    qo_client_close(client);
    bool is_wrong = qo_result_code(result) == QO_CODE_WRONG_CLUSTER;
    if (is_wrong) {
        fprintf(stderr, "%s: wrong_cluster: %s\n", program, qo_result_failure(result)->message);
    } else if (qo_result_hello(result) != NULL) {
        options_use_cluster(qo_result_hello(result)->cluster_id);
    }
    qo_result_free(result);
    return !is_wrong;
}

/* Version 0 means the latest one. */
static enum qo_code
get_machine(struct qo_client *client, const char *name, uint32_t version)
{
    struct qo_result *result = qo_call(client, &(struct qo_request){.method = QO_METHOD_MACHINE_GET,
                                                                    .machine = name,
                                                                    .machine_version = version});
    enum qo_code code = qo_result_code(result);
    qo_result_free(result);
    return code;
}

/* Reports whether the cluster has the machine of a valid definition, but not in that version. */
static bool
has_only_other_versions(struct qo_client *client, struct bytes source)
{
    struct buf compiled = {0};
    struct machine_error error;
    enum qo_error outcome = machine_compile(source, &compiled, &error);
    QO_ASSERT(outcome == QO_OK);
    struct machine *machine = machine_open(buf_bytes(&compiled));
    char name[QO_NAME_MAX + 1];
    (void)snprintf(name, sizeof name, "%.*s", BYTES_FORMAT(machine_name(machine)));
    uint32_t version = machine_version(machine);
    machine_close(machine);
    buf_free(&compiled);
    return get_machine(client, name, version) == QO_CODE_NOT_FOUND &&
           get_machine(client, name, 0) == QO_CODE_OK;
}

static int
put_machine(const char *program, struct qo_client *client, struct bytes source, bool is_builtin)
{
    struct qo_request request = {.method = QO_METHOD_MACHINE_PUT,
                                 .deadline_ms = PUT_TIMEOUT_MS,
                                 .source = (const char *)source.data,
                                 .source_size = source.size};
    struct qo_result *result = qo_call(client, &request);
    enum qo_code code = qo_result_code(result);
    if (is_builtin && code == QO_CODE_INVALID_MACHINE && has_only_other_versions(client, source)) {
        qo_result_free(result);
        return EXIT_OK;
    }
    if (qo_result_outcome(result) != QO_OUTCOME_OK) {
        fprintf(stderr, "%s: %s%s: %s\n", program,
                code == QO_CODE_WRONG_CLUSTER ? "" : "the cluster rejected the machine: ",
                qo_code_name(code), qo_result_failure(result)->message);
    }
    bool has_no_leader = code == QO_CODE_UNAVAILABLE || code == QO_CODE_NOT_LEADER;
    int status = qo_result_outcome(result) == QO_OUTCOME_OK ? EXIT_OK
                 : code == QO_CODE_UNREACHABLE              ? EXIT_UNREACHABLE
                 : has_no_leader                            ? EXIT_NO_LEADER
                                                            : EXIT_ERROR;
    qo_result_free(result);
    return status;
}

struct qo_client *
target_open(const char *program, const struct endpoints *endpoints, uint32_t deadline_ms,
            struct bytes source, bool is_builtin, int *status_out)
{
    char listed[ENDPOINTS_MAX * ENDPOINT_SIZE];
    /* Fails quickly if no node is reachable. libquorder would keep trying until the deadline. */
    int error = endpoints_probe_all(endpoints, PROBE_TIMEOUT_MS);
    if (error != 0) {
        endpoints_text(endpoints, ", ", listed, sizeof listed);
        fprintf(stderr,
                "%s: no node responds at %s (%s). Start a cluster (cluster/local start), or set "
                "its addresses with --endpoints.\n",
                program, listed, endpoints_why(error));
        *status_out = EXIT_UNREACHABLE;
        return NULL;
    }
    endpoints_text(endpoints, ",", listed, sizeof listed);
    char name[QO_NAME_MAX + 1];
    (void)snprintf(name, sizeof name, "%s/" QO_TOOLS_VERSION, program);
    struct qo_options options = {.endpoints = listed, .name = name, .deadline_ms = deadline_ms};
    struct qo_client *client = qo_client_open(&options);
    if (client == NULL) {
        fprintf(stderr, "%s: cannot open a client for %s: %s.\n", program, listed, strerror(errno));
        *status_out = EXIT_ERROR;
        return NULL;
    }
    *status_out = put_machine(program, client, source, is_builtin);
    if (*status_out != EXIT_OK) {
        qo_client_close(client);
        client = NULL;
    }
    return client;
}
