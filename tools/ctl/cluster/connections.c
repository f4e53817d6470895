/* The command `cluster connections`. Thread: main. */
#include <stdio.h>

#include "calls.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "commands.h"
#include "tools/json.h"
#include "tools/results.h"

static const struct table_column columns[] = {
    {"NODE", "node_id", TABLE_PLAIN},        {"ADDRESS", "address", TABLE_PLAIN},
    {"NAME", "name", TABLE_PLAIN},           {"PRINCIPAL", "principal", TABLE_PLAIN},
    {"AGE", "age_us", TABLE_SPAN},           {"IDLE", "idle_us", TABLE_SPAN},
    {"REQUESTS", "requests", TABLE_PLAIN},   {"OPERATIONS", "operations", TABLE_PLAIN},
    {"TIME", "time_us", TABLE_SPAN},         {"IN FLIGHT", "in_flight", TABLE_PLAIN},
    {"UNREAD", "unread_bytes", TABLE_PLAIN}, {"VERSION", "version", TABLE_PLAIN},
};

/* Adds the durations in microseconds, which TABLE_SPAN needs. */
static void
add_spans(json_t *connection)
{
    static const char *const keys[][2] = {
        {"age_ms", "age_us"}, {"idle_ms", "idle_us"}, {"time_ms", "time_us"}};
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        json_int_t ms = json_integer_value(json_object_get(connection, keys[i][0]));
        json_set(connection, keys[i][1], json_integer(ms * 1000));
    }
}

static void
print_connections(struct ctl *ctl, const struct qo_result *result)
{
    json_t *connections = json_of_key(result, "connections");
    json_t *missing = json_of_key(result, "missing");
    for (size_t i = 0; ctl->format == FORMAT_TABLE && i < json_array_size(connections); i++) {
        add_spans(json_array_get(connections, i));
    }
    ctl_print_rows(ctl, connections, columns, sizeof columns / sizeof columns[0]);
    for (size_t i = 0; i < json_array_size(missing); i++) {
        fprintf(stderr,
                "quorderctl: member %lld has not reported recently; its connections are missing.\n",
                (long long)json_integer_value(json_array_get(missing, i)));
    }
    json_decref(connections);
    json_decref(missing);
}

int
run_cluster_connections(struct ctl *ctl)
{
    struct qo_request *request = qo_request_new("cluster.connections", QO_EFFECT_NONE);
    if (ctl->given[KEY_LIMIT]) {
        (void)qo_request_set_integer(request, "limit", (int64_t)ctl->limit);
    }
    struct qo_result *result = ctl_call(ctl, request);
    int status = ctl_check_result(ctl, result);
    if (status == EXIT_OK) {
        print_connections(ctl, result);
    }
    qo_result_free(result);
    qo_request_free(request);
    return status;
}
