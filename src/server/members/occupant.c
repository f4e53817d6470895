/* See occupant.h. Thread: loop; ask_node() on a thread of libuv's pool. */
#include "occupant.h"

#include <quorder.h>
#include <stdio.h>
#include <string.h>

#include "common/assert.h"

/* The loop does not read the results in `occupant` while `is_asking` is set. */
static void
ask_node(uv_work_t *work)
{
    struct occupant *occupant = work->data;
    const struct qo_options options = {.endpoints = occupant->address,
                                       .name = "quorderd",
                                       .deadline_ms = QO_OCCUPANT_MS,
                                       .cluster = ""};
    struct qo_client *client = qo_client_open(&options);
    if (client == NULL) {
        /* No thread or file descriptor is available. `node_id` stays 0, as if no node listened at
         * the address, so that this failure does not prevent the member's change of address. */
        return;
    }
    struct qo_request *request = qo_request_new("hello", QO_EFFECT_NONE);
    request->node = occupant->address;
    struct qo_result *result = qo_call(client, request);
    if (qo_result_outcome(result) == QO_OUTCOME_OK) {
        struct qo_value node_id = {0}, cluster_id = {.text = ""};
        (void)qo_result_value(result, "node_id", &node_id);
        (void)qo_result_value(result, "cluster_id", &cluster_id);
        occupant->node_id = (uint32_t)node_id.integer;
        (void)snprintf(occupant->cluster_id, sizeof occupant->cluster_id, "%s", cluster_id.text);
    }
    qo_result_free(result);
    qo_request_free(request);
    qo_client_close(client);
}

static void
on_answered(uv_work_t *work, int status)
{
    struct occupant *occupant = work->data;
    QO_ASSERT(status == 0 && occupant->is_asking); /* The work is never cancelled. */
    occupant->is_asking = false;
    occupant->is_known = true;
}

bool
occupant_find(struct occupant *occupant, uv_loop_t *loop, const char *address)
{
    QO_PRE(address[0] != '\0' && strlen(address) <= QO_ADDRESS_MAX);
    if (occupant->is_asking) {
        return false;
    }
    if (occupant->is_known && strcmp(occupant->address, address) == 0) {
        return true;
    }
    *occupant = (struct occupant){.is_asking = true, .work.data = occupant};
    (void)snprintf(occupant->address, sizeof occupant->address, "%s", address);
    int failed = uv_queue_work(loop, &occupant->work, ask_node, on_answered);
    QO_ASSERT(failed == 0);
    return false;
}

void
occupant_forget(struct occupant *occupant)
{
    occupant->is_known = false;
}
