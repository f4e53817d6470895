/*
 * Goal: the gateway finds the route of a method and path. Each row of its table of routes is
 * complete.
 * Method: a list of methods and paths with their routes; a walk over all routes.
 */
#include "support/test.h"

#include <stdlib.h>

#include "http/openapi.h"
#include "routes.h"

static void
paths_lead_to_their_routes(void **state)
{
    static const struct {
        const char *method, *path, *route, *methods;
    } table[] = {
        {"GET", "/orders/a%2Fb", "/orders/{id}", "GET, HEAD, OPTIONS"},
        {"HEAD", "/orders/a/history", "/orders/{id}/history", "GET, HEAD, OPTIONS"},
        {"POST", "/orders/a/events/pay", "/orders/{id}/events/{event}", "POST, OPTIONS"},
        {"POST", "/orders", "/orders", "POST, GET, HEAD, OPTIONS"},
        {"PUT", "/orders", NULL, "POST, GET, HEAD, OPTIONS"},
        {"GET", "/", "/", "GET, HEAD, OPTIONS"},
        {"GET", "/orders/", NULL, ""},
        {"GET", "/orders/a/b", NULL, ""},
        {"GET", "/orders//history", NULL, ""},
        {"GET", "", NULL, ""},
    };
    (void)state;
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        struct bytes words[PATH_WORDS_MAX];
        char methods[METHODS_SIZE];
        const struct route *route =
            route_find(routes, table[i].method, table[i].path, words, methods);
        assert_null(route_find(routes, "OPTIONS", table[i].path, words, methods));
        assert_string_equal(methods, table[i].methods);
        assert_string_equal(route != NULL ? route->path : "none",
                            table[i].route != NULL ? table[i].route : "none");
    }
}

static json_t *
load_document(void)
{
    char *text = openapi_make(routes, OPENAPI_DEFAULT);
    json_t *document = json_loads(text, 0, NULL);
    free(text);
    return document;
}

static json_t *
schemas_of(json_t *document)
{
    return json_object_get(json_object_get(document, "components"), "schemas");
}

static void
every_route_is_complete(void **state)
{
    json_t *document = load_document(), *schemas = schemas_of(document);
    (void)state;
    for (const struct route *route = routes; route->path != NULL; route++) {
        uint32_t words = 0;
        for (const char *at = route->path; (at = strchr(at, '{')) != NULL; at++) {
            assert_non_null(route_path_param(route, words++));
        }
        assert_null(route_path_param(route, words));
        assert_in_range(words, 0, PATH_WORDS_MAX);
        assert_true(route->about[0] != '\0');
        assert_true(route->calls != CALLS_NOTHING || route->begin != NULL);
        if (route_answers_json(route) && json_object_get(schemas, route->type) == NULL) {
            fail_msg("%s %s: schemas.json has no %s", route->method, route->path, route->type);
        }
    }
    json_decref(document);
}

/* Generated clients have a function for each name, such as createOrder(). */
static void
operations_have_different_names(void **state)
{
    (void)state;
    for (const struct route *route = routes; route->path != NULL; route++) {
        size_t size = strspn(route->name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ");
        assert_true(size > 0 && route->name[size] == '\0' && route->name[0] >= 'a');
        for (const struct route *other = routes; other != route; other++) {
            assert_string_not_equal(other->name, route->name);
        }
    }
}

static void
failed_events_have_their_own_schema(void **state)
{
    json_t *document = load_document(), *schemas = schemas_of(document);
    const char *item = NULL;
    (void)state;
    assert_int_equal(json_unpack(document, "{s:{s:{s:{s:{s:{s:{s:{s:{s:{s:{s:s}}}}}}}}}}}", "paths",
                                 "/consumers/{name}/done", "post", "requestBody", "content",
                                 "application/json", "schema", "properties", "failed", "items",
                                 "$ref", &item),
                     0);
    assert_string_equal(item, "#/components/schemas/Failure");
    assert_non_null(json_object_get(schemas, "Failure"));
    json_decref(document);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(paths_lead_to_their_routes),
        cmocka_unit_test(every_route_is_complete),
        cmocka_unit_test(operations_have_different_names),
        cmocka_unit_test(failed_events_have_their_own_schema),
    };
    return cmocka_run_group_tests_name("gate/route", tests, NULL, NULL);
}
