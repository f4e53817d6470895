/* See actor.h. Thread: that of the HTTP request. */
#include "actor.h"

#include "http/route.h"
#include "tools/json.h"
#include "user.h"

static bool
set_actor(json_t *command, const char *actor)
{
    const json_t *named = json_object_get(command, "actor");
    if (named == NULL || json_is_null(named)) {
        json_set(command, "actor", json_text(actor));
        return true;
    }
    return json_is_string(named) && strcmp(json_string_value(named), actor) == 0;
}

bool
actor_enforce(struct exchange *exchange)
{
    const struct route *route = exchange->route;
    const json_t *operations = json_object_get(exchange->given, "operations");
    /* In consumer.take, `actor` only names a worker. */
    if (exchange->user == NULL || route->calls == WIRE_CONSUMER_TAKE) {
        return true;
    }
    const char *actor = exchange->user->actor;
    if (route_param_named(route, "actor") != NULL && !set_actor(exchange->given, actor)) {
        return false;
    }
    for (size_t i = 0; i < json_array_size(operations); i++) {
        json_t *operation = json_array_get(operations, i);
        if (json_is_object(operation) && !set_actor(operation, actor)) {
            return false;
        }
    }
    const char *header =
        MHD_lookup_connection_value(exchange->connection, MHD_HEADER_KIND, "Quorder-Actor");
    return operations == NULL || header == NULL || strcmp(header, actor) == 0;
}
