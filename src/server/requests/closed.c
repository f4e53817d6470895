/* See closed.h. Thread: loop. */
#include "requests/closed.h"

#include "sessions/identity.h"

static bool
is_administrative(enum wire_method method)
{
    static const bool others[WIRE_METHODS_COUNT] = {
        [WIRE_ORDER_FORGET] = true,  [WIRE_ORDER_FORGOTTEN] = true, [WIRE_ORDER_AMEND] = true,
        [WIRE_MACHINE_GET] = true,   [WIRE_MACHINE_LIST] = true,    [WIRE_KEEP_STATUS] = true,
        [WIRE_CONSUMER_LIST] = true, [WIRE_RESOURCE_PUT] = true,
    };
    return (wire_method_right(method) & (RIGHT_OPERATE | RIGHT_ADMIN)) != 0 || others[method];
}

/* Returns the reason why a closed cluster rejects the request, or NULL. */
static const char *
find_objection(const struct node *node, const struct request *request)
{
    static const char closed[] =
        "The cluster is closed after a restore or recovery, until `quorderctl cluster open`.";
    if (wire_method_right(request->method) == RIGHT_NONE) {
        return NULL;
    }
    /* Otherwise an abandoned attempt would become the end of the continuous backup. */
    if (request->method == WIRE_BACKUP_LOG) {
        return closed;
    }
    if (node->options.secret.size == 0) {
        return is_administrative(request->method) ? NULL : closed;
    }
    return request->identity != NULL && request->identity->is_root
               ? NULL
               : "The cluster is closed after a restore or recovery. Until `quorderctl cluster "
                 "open`, it serves only `quorderctl --secret-file` with the members' secret.";
}

bool
closed_admits(struct node *node, struct request *request)
{
    const char *objection = node_is_closed(node) ? find_objection(node, request) : NULL;
    if (objection != NULL) {
        const struct wire_failure failure = {.error = QO_UNAVAILABLE,
                                             .message = bytes_text(objection),
                                             .reason = bytes_text(WIRE_REASON_CLOSED),
                                             .has_retry_after_ms = true,
                                             .retry_after_ms = QO_RETRY_AFTER_MS};
        request_refuse(node, request, &failure);
    }
    return objection == NULL;
}
