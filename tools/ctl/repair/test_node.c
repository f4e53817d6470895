/* See test_node.h. Thread: main. */
#include "repair/test_node.h"

#include <stdlib.h>
#include <string.h>

#include "cli/failures.h"
#include "repair/reads.h"
#include "root.h"
#include "tools/json.h"

/* Never returns NULL, for which libquorder would use the cluster's setting. */
static const char *
read_variable(const char *name)
{
    const char *value = getenv(name);
    return value != NULL ? value : "";
}

bool
test_node_open(struct test_node *node, const struct ctl *ctl)
{
    struct ctl *side = node->side = mem_zalloc(sizeof *side);
    char root_path[ROOT_PATH_SIZE];
    if (ctl->from[0] != '\0' && !endpoints_parse(ctl->from, &side->endpoints)) {
        return false;
    }
    if (side->endpoints.count != 1) {
        fprintf(stderr, "--from must be one host:port, not '%s'.\n", ctl->from);
        return false;
    }
    /* The copy of a member may name the real cluster's leader, so no request follows a redirect. */
    side->node = side->endpoints.items[0];
    side->timeout_ms = ctl->timeout_ms;
    struct qo_options options = {.endpoints = side->node,
                                 .name = "quorderctl",
                                 .cluster = read_variable("QUORDER_FROM_CLUSTER"),
                                 .ca_file = read_variable("QUORDER_FROM_CA_FILE"),
                                 .cert_file = read_variable("QUORDER_FROM_CERT_FILE"),
                                 .key_file = read_variable("QUORDER_FROM_KEY_FILE"),
                                 .server_name = read_variable("QUORDER_FROM_SERVER_NAME")};
    if (ctl->from_secret_file != NULL) {
        side->root = root_open_private("--from-secret-file", ctl->from_secret_file, root_path);
        if (side->root == NULL) {
            return false;
        }
        options.token_file = root_path;
    } else if (read_variable("QUORDER_FROM_TOKEN")[0] == '\0' &&
               read_variable("QUORDER_FROM_TOKEN_FILE")[0] != '\0') {
        options.token_file = read_variable("QUORDER_FROM_TOKEN_FILE");
    } else {
        options.token = read_variable("QUORDER_FROM_TOKEN");
    }
    side->client = qo_client_open(&options);
    if (side->client == NULL) {
        fprintf(stderr, "--from: cannot open a client; check the QUORDER_FROM_ variables. A client "
                        "certificate needs its key and QUORDER_FROM_CA_FILE.\n");
    }
    return side->client != NULL;
}

void
test_node_close(struct test_node *node)
{
    if (node->side != NULL) {
        qo_client_close(node->side->client);
        root_close(node->side->root);
        mem_free(node->side);
    }
}

int
test_node_report(const struct ctl *side, const struct qo_result *result)
{
    const struct qo_failure *failure = qo_result_failure(result);
    fprintf(stderr,
            "--from: cannot read the test node %s (%s): %s\n"
            "Check that it runs, and that --from-secret-file has its secret. It does not use the "
            "cluster's token, TLS files or id: see `quorderctl order repair --help`.\n",
            side->node, qo_code_name(failure->code), failure->message);
    return ctl_exit_status(qo_result_outcome(result), failure->code);
}

json_t *
repair_read_versions(struct repair *run, struct ctl *side)
{
    json_t *list = repair_read(run, side, "machine.list", NULL), *versions = NULL;
    const json_t *machines = json_object_get(list, "machines");
    for (size_t i = 0; i < json_array_size(machines) && versions == NULL; i++) {
        if (repair_has_text(json_array_get(machines, i), "machine", run->machine)) {
            versions = json_incref(json_object_get(json_array_get(machines, i), "versions"));
        }
    }
    json_decref(list);
    return versions;
}

/* Only a copy has stored the same definitions in the same microsecond. A shared order would prove
 * the same, but retention may have removed all of those. */
static bool
shares_versions(const struct repair *run, const json_t *versions)
{
    bool is_shared = json_array_size(versions) > 0;
    for (size_t i = 0; i < json_array_size(versions) && is_shared; i++) {
        is_shared = json_equal(json_array_get(versions, i), json_array_get(run->versions, i)) != 0;
    }
    return is_shared;
}

/* Events do not show whether they are from before the restore. But a restored node starts paused,
 * and a copy that is in use has resumed its timeouts. Call this after a linearizable read. */
static void
require_pause(struct repair *run, struct ctl *side)
{
    json_t *status = repair_read(run, side, "cluster.status", NULL);
    if (run->status == EXIT_OK && !json_is_true(json_object_get(status, "timeouts_paused"))) {
        fprintf(stderr,
                "--from: the timeouts of %s are running, as in a staging cluster, so its orders "
                "may differ from the backup. Restore a new test node, without --open.\n",
                side->node);
        run->status = EXIT_USAGE;
    }
    json_decref(status);
}

void
test_node_verify(struct repair *run, const json_t *hello)
{
    struct ctl *side = run->test_node.side;
    json_t *own = repair_read(run, side, "hello", NULL);
    json_t *versions = repair_read_versions(run, side);
    if (run->status == EXIT_OK &&
        repair_has_text(own, "cluster_id", repair_text(hello, "cluster_id")) &&
        json_integer_at(own, "epoch") == json_integer_at(hello, "epoch")) {
        fprintf(stderr, "--from: %s is a member of the cluster itself; name a test node.\n",
                side->node);
        run->status = EXIT_USAGE;
    } else if (run->status == EXIT_OK && !shares_versions(run, versions)) {
        fprintf(stderr,
                "--from: %s is not a copy of this cluster's machine '%s'. Check the backup and the "
                "time that you have restored.\n",
                side->node, run->machine);
        run->status = EXIT_USAGE;
    }
    json_t *page = repair_read(run, side, "order.list",
                               json_pack("{s:s, s:i}", "machine", run->machine, "limit", 1));
    run->test_node.last_seq = (uint64_t)json_integer_at(page, "applied_seq");
    require_pause(run, side);
    json_decref(page);
    json_decref(versions);
    json_decref(own);
}
