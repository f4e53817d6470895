/* See routes.h. Thread: that of the HTTP request. */
#include "owners/routes.h"

#include "feed/streams.h"
#include "health.h"
#include "http/allowance.h"
#include "http/named.h"
#include "http/openapi.h"
#include "oidc/user.h"
#include "owners/admit.h"
#include "owners/answers.h"
#include "resources.h"
#include "tools/json.h"
#include "traces/parent.h"
#include "versions.h"

static enum MHD_Result
read_as_owner(struct exchange *exchange)
{
    json_set(exchange->given, "owner", json_text(exchange->user->actor));
    return named_call(exchange);
}

static enum MHD_Result
list_with_summary(struct exchange *exchange)
{
    if (json_object_get(exchange->kept, "old_names") == NULL) {
        return exchange_problem(exchange, MHD_HTTP_SERVICE_UNAVAILABLE, "unavailable", NULL, 0);
    }
    return read_as_owner(exchange);
}

static enum MHD_Result
summarize_for_list(struct exchange *exchange)
{
    return versions_summarize(exchange, list_with_summary);
}

static enum MHD_Result
list_as_owner(struct exchange *exchange)
{
    const char *machine = json_string_value(json_object_get(exchange->given, "machine"));
    if (machine == NULL || !json_is_true(json_object_get(exchange->given, "new_names"))) {
        return read_as_owner(exchange);
    }
    struct qo_request request = {.method = QO_METHOD_MACHINE_GET, .machine = machine};
    return exchange_call(exchange, &request, summarize_for_list);
}

static enum MHD_Result
send_as_owner(struct exchange *exchange)
{
    uint32_t retry_after_s = allowance_count_write(exchange);
    if (retry_after_s > 0) {
        return exchange_problem(exchange, MHD_HTTP_TOO_MANY_REQUESTS, "overloaded", NULL,
                                retry_after_s);
    }
    json_set(exchange->given, "actor", json_text(exchange->user->actor));
    json_set(exchange->given, "as_owner", json_true());
    parent_set_for_owner(exchange);
    return named_call(exchange);
}

static enum MHD_Result
follow_as_owner(struct exchange *exchange)
{
    json_t *machines = json_array();
    json_add(machines, json_incref(json_object_get(exchange->given, "machine")));
    json_set(exchange->given, "machine", machines);
    json_set(exchange->given, "owner", json_text(exchange->user->actor));
    return feed_follow(exchange);
}

static const struct wire_param list_params[] = {
    {.name = "new_names",
     .type = WIRE_TYPE_BOOLEAN,
     .about = "Older orders also show their values under the new names of renamed attributes."},
    {.name = NULL},
};

static const struct wire_param feed_params[] = {
    {.name = "machine",
     .type = WIRE_TYPE_NAME,
     .required = true,
     .about = "The name of the machine."},
    {.name = "id", .type = WIRE_TYPE_IDS, .about = "Only events of these orders."},
    FEED_NOTICES_PARAM,
    {.name = OWNER_TOKEN_PARAM,
     .type = WIRE_TYPE_TEXT,
     .about = "The JWT, for a browser's stream, which cannot send the header Authorization."},
    {.name = NULL},
};

const struct route owner_routes[] = {
    {.method = "GET",
     .path = "/orders",
     .name = "listOrders",
     .calls = WIRE_ORDER_LIST,
     .opens = "machine state states descending limit cursor",
     .own = list_params,
     .begin = list_as_owner,
     .answer = owner_answer_orders,
     .type = "OwnOrders",
     .about = "List your orders, sorted by the time of their creation."},
    {.method = "GET",
     .path = "/orders/{id}",
     .name = "getOrder",
     .calls = WIRE_ORDER_GET,
     .opens = "id",
     .begin = read_as_owner,
     .answer = owner_answer_order,
     .type = "OwnOrder",
     .about = "Read one of your orders."},
    {.method = "GET",
     .path = "/orders/{id}/history",
     .name = "getOrderHistory",
     .calls = WIRE_ORDER_HISTORY,
     .opens = "id from_version limit descending",
     .begin = read_as_owner,
     .answer = owner_answer_history,
     .type = "OwnHistory",
     .about = "Read the events of one of your orders."},
    {.method = "POST",
     .path = "/orders/{id}/events/{event}",
     .name = "sendEvent",
     .calls = WIRE_ORDER_TRANSITION,
     .opens = "id event attributes expect_state expect_version request_id",
     .begin = send_as_owner,
     .answer = owner_answer_receipt,
     .type = "OwnReceipt",
     .about = "Send an event to one of your orders. The body may be empty."},
    {.method = "GET",
     .path = "/feed",
     .name = "followEvents",
     .calls = WIRE_FEED_SUBSCRIBE,
     .opens = "from_seq epoch",
     .own = feed_params,
     .begin = follow_as_owner,
     .type = "text/event-stream",
     .about = "Follow the events of your orders over a WebSocket or as server-sent events."},
    {.method = "GET",
     .path = "/resources/{kind}",
     .name = "watchResources",
     .calls = WIRE_RESOURCE_LIST,
     .opens = "kind",
     .own = resources_watch_params,
     .begin = owner_admit_watch,
     .ignores_token = true,
     .type = "text/event-stream",
     .about = "Watch the available amounts of public resources. This needs no JWT."},
    {.method = "GET",
     .path = "/livez",
     .name = "checkGateway",
     .calls = CALLS_NOTHING,
     .begin = health_answer_live,
     .any_query = true,
     .unlimited = true,
     .type = "text/plain",
     .about = "Check that the gateway responds."},
    {.method = "GET",
     .path = "/readyz",
     .name = "checkCluster",
     .calls = CALLS_NOTHING,
     .begin = health_answer_ready,
     .any_query = true,
     .unlimited = true,
     .type = "text/plain",
     .about = "Check that this gateway can verify JWTs, and that the cluster serves its reads."},
    {.method = "GET",
     .path = "/openapi.json",
     .name = "getOpenApi",
     .calls = CALLS_NOTHING,
     .opens = "",
     .begin = openapi_get,
     .type = "application/json",
     .about = "Read the OpenAPI 3.1 description of these routes."},
    {.path = NULL},
};
