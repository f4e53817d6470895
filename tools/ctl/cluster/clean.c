/* The command `keep clean`. Data that was erased from the store remains on a member's disk until
 * the member cleans (rewrites) its files. This command makes all members clean their files now.
 * Thread: main. */
#include <stdio.h>
#include <string.h>

#include "calls.h"
#include "cluster/members.h"
#include "commands.h"
#include "failures.h"
#include "output.h"
#include "tools/json.h"

enum {
    /* Each member gets two requests. This is the time limit of the first one, which only starts the
     * cleaning. The cleaning continues if the request times out. */
    START_MS = 1000,
    /* Time limit of the second request, which waits until the cleaning is done. The member may have
     * to read and write its whole store. */
    WAIT_MS = 12 * 60 * 60 * 1000,
};

/* Makes one member clean its files, and waits for up to `timeout_ms`. If the member is cleaning
 * them already, the request waits until that cleaning is done. */
static struct qo_result *
clean_member(struct ctl *ctl, const char *address, uint32_t timeout_ms)
{
    struct qo_request *request = qo_request_new("keep.clean", QO_EFFECT_NONE);
    request->node = address;
    ctl->timeout_ms = timeout_ms;
    struct qo_result *result = ctl_call(ctl, request);
    qo_request_free(request);
    return result;
}

/* Waits until a member has cleaned its files, and returns the exit status. If the member is down,
 * reports that at once, because a request would be retried silently for WAIT_MS. */
static int
await_member(struct ctl *ctl, const char *address)
{
    const char *node = ctl->node;
    ctl->node = address;
    int status = ctl_check_node(ctl);
    if (status == EXIT_OK) {
        struct qo_result *result = clean_member(ctl, address, WAIT_MS);
        status = ctl_check_result(ctl, result);
        qo_result_free(result);
    }
    ctl->node = node;
    return status;
}

/* Sends two requests to each member. The first ones start the cleaning on all members, so that they
 * work at the same time. The second ones wait until it is done. */
static int
clean_all(struct ctl *ctl, json_t *members)
{
    int status = EXIT_OK;
    for (int round = 0; round < 2; round++) {
        size_t index = 0;
        json_t *member = NULL;
        json_array_foreach(members, index, member)
        {
            const char *address = json_string_value(json_object_get(member, "address"));
            const char *role = json_string_value(json_object_get(member, "role"));
            if (address == NULL || (role != NULL && strcmp(role, "spare") == 0)) {
                continue; /* This member has no data yet. */
            }
            if (round == 0) {
                qo_result_free(clean_member(ctl, address, START_MS));
            } else {
                int one = await_member(ctl, address);
                status = one != EXIT_OK ? one : status;
            }
        }
    }
    return status;
}

int
run_keep_clean(struct ctl *ctl)
{
    int status = EXIT_OK;
    json_t *members = ctl->node != NULL ? json_array() : members_fetch(ctl, false, &status);
    if (ctl->node != NULL) {
        json_t *member = json_object();
        json_set(member, "address", json_string(ctl->node));
        json_add(members, member);
    }
    if (members == NULL) {
        return status;
    }
    status = clean_all(ctl, members);
    json_decref(members);
    if (status == EXIT_OK && ctl->format != FORMAT_TABLE) {
        json_t *result = json_object();
        ctl_print_json(ctl, result);
        json_decref(result);
    }
    return status;
}
