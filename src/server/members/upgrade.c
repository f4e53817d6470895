/* Handles cluster.upgrade. Thread: loop. */
#include <stdio.h>

#include "common/level.h"
#include "common/limits.h"
#include "requests/handler.h"
#include "requests/writes.h"
#include "wire/response.h"

/* Writes the ids of the members that do not support the newest cluster level yet to `out`, in the
 * form "1, 2 and 3". Returns their number. */
static uint32_t
list_old_members(struct node *node, char *out, size_t size)
{
    struct consensus_status status;
    uint32_t ids[QO_MEMBERS_MAX], count = 0;
    size_t used = 0;
    consensus_status(node->consensus, &status);
    for (uint32_t i = 0; i < status.members_count; i++) {
        if (consensus_level_of(node->consensus, status.members[i].id) < LEVEL_NEWEST) {
            ids[count++] = status.members[i].id;
        }
    }
    out[0] = '\0';
    for (uint32_t i = 0; i < count && used < size; i++) {
        const char *separator = i == 0 ? "" : i + 1 == count ? " and " : ", ";
        used += (size_t)snprintf(out + used, size - used, "%s%u", separator, ids[i]);
    }
    return count;
}

/* If a member does not support the newest level yet, rejects the request and returns false. The
 * node that receives the request makes this check, so it works even if the leader still runs the
 * previous release. */
static bool
prepare_upgrade(struct node *node, struct request *request, const struct wire_request *wire)
{
    char message[QO_ERROR_MESSAGE_MAX + 1], members[QO_ERROR_MESSAGE_MAX / 2];
    (void)wire;
    if (node->view->level == LEVEL_NEWEST || engine_level_lacks(node->engine) == 0) {
        return true;
    }
    if (node->view->epoch == 0) { /* The first entry of a new cluster is about to set the level. */
        request_refuse_for_now(node, request, QO_UNAVAILABLE);
        return false;
    }
    bool is_one = list_old_members(node, members, sizeof members) == 1;
    (void)snprintf(message, sizeof message,
                   is_one ? "Member %s does not run this release yet, or does not respond: start "
                            "it with this release first."
                          : "Members %s do not run this release yet, or do not respond: start them "
                            "with this release first.",
                   members);
    request_refuse_field(node, request, "level", message);
    return false;
}

static void
write_upgrade(struct node *node, struct request *request, const struct wire_request *wire)
{
    (void)wire;
    write_commands(node, request, &(struct command){.kind = COMMAND_LEVEL, .level = LEVEL_NEWEST},
                   1);
}

static void
put_upgrade(struct buf *out, const struct command_result *result)
{
    wire_put_upgrade(out, result->outcomes->level, result->outcomes->changed);
}

HANDLER(WIRE_CLUSTER_UPGRADE) = {
    .prepare = prepare_upgrade, .start = write_upgrade, .put_result = put_upgrade, .logged = true};
