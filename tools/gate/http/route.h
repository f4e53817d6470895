/*
 * route: an HTTP method and path that the gateway serves, and the parameters that its requests
 * take.
 *
 * A route takes the parameters of the protocol method that it calls (wire/methods.h). For POST and
 * PUT they are in a JSON body, otherwise in the query. The table of all routes is in routes.c.
 * params.c uses it to read requests, openapi.c to make /openapi.json, and routes_print() to print
 * it for people.
 *
 * Thread: any; routes are constant.
 */
#ifndef GATE_HTTP_ROUTE_H
#define GATE_HTTP_ROUTE_H

#include "exchange.h"
#include "wire/methods.h"

#define CALLS_NOTHING ((enum wire_method)WIRE_METHODS_COUNT)

struct route {
    const char *method, *path; /* `{id}` in a path is the parameter `id`. */
    const char *name;       /* The OpenAPI `operationId`: a function name in generated clients. */
    enum wire_method calls; /* The protocol method, or CALLS_NOTHING. */
    const char *type;  /* The response: a type of results.txt or schemas.txt, or a media type. */
    const char *about; /* One sentence for documentation. */
    /* The following fields are optional. */
    exchange_fn begin;     /* Default: named_call(), which calls the method. */
    exchange_fn answer;    /* Responds with the result of named_call(). Default: named_answer(). */
    unsigned status;       /* The HTTP status on success. Default: 200. */
    const char *name_is;   /* The parameter that `{name}` stands for. Default: `name`. */
    const char *generated; /* A required parameter that the gateway makes if it is missing. */
    /* Parameters that the gateway handles itself. The list ends with an entry without a name. */
    const struct wire_param *own;
    /* If not NULL, the only parameters of the protocol method that are accepted, separated by
     * spaces. `times` is not accepted then either. */
    const char *opens;
    bool only_own;      /* Only `own` is accepted, not the parameters of the protocol method. */
    bool yaml;          /* The body is a definition in YAML. */
    bool can_stream;    /* A parameter turns the response into server-sent events. */
    bool any_query;     /* The query is ignored. */
    bool ignores_token; /* It also works with an invalid token, and never uses a valid one. */
    bool unlimited;     /* Rate limits do not apply to this route. */
};

/* Returns the route for an HTTP method and a URL-encoded path, or NULL if there is none. HEAD uses
 * the route of GET. `routes` ends with a route without a path. For each placeholder such as {id},
 * `words_out` gets the matching segment of `path`, still encoded. Without a route, `methods_out`
 * gets the HTTP methods of the path, formatted for the header Allow, or "" if no route has the
 * path. */
enum { METHODS_SIZE = 64 };
const struct route *route_find(const struct route *routes, const char *method, const char *path,
                               struct bytes words_out[PATH_WORDS_MAX],
                               char methods_out[METHODS_SIZE]);

/* Returns the parameters of the route's protocol method, or none if it has no method. */
struct wire_params route_method_params(const struct route *route);
struct wire_params route_own_params(const struct route *route);
/* Returns the route's parameter number `index`, or NULL after the last one. In addition to these,
 * every route accepts `times` (`route_times`) in the query, which selects the format of times in
 * the response. */
const struct wire_param *route_param(const struct route *route, uint32_t index);
const struct wire_param *route_param_named(const struct route *route, const char *name);
/* Returns the parameter for a placeholder such as {id} in the path, or NULL after the last one.
 * `index` counts the placeholders from 0. */
const struct wire_param *route_path_param(const struct route *route, uint32_t index);
extern const struct wire_param route_times;
/* Reports whether `text` is one of the words, which are separated by spaces. */
bool route_is_word(const char *words, const char *text);

bool route_is_in_path(const struct route *route, const struct wire_param *param);
/* Reports whether a request must give the parameter. */
bool route_requires(const struct route *route, const struct wire_param *param);
/* Reports whether parameters are in a JSON body and not in the query. */
bool route_has_json_body(const struct route *route);
/* Reports whether the response is JSON with a schema. */
bool route_answers_json(const struct route *route);
/* Reports whether the response has times, so that `route_times` has an effect. */
bool route_has_times(const struct route *route);
/* Reports whether the route calls the cluster with the caller's token. */
bool route_takes_token(const struct route *route);
unsigned route_status(const struct route *route);

/* Returns the name of the HTTP header that can also set the parameter, or NULL. */
const char *param_header(const struct wire_param *param);

/* The form of a parameter in JSON. */
enum json_form {
    FORM_STRING,
    FORM_NUMBER,
    FORM_TIME, /* Microseconds since 1970, or a string such as 2026-12-24T18:00:00Z. */
    /* A bound of `by`. It stays a string until machines_convert_values() knows its type. */
    FORM_BOUND,
    FORM_BOOLEAN,
    FORM_ATTRIBUTES,
    FORM_FIRST_OF,
    FORM_OPERATIONS,
    FORM_FAILURES, /* Events that a worker could not process. */
};
/* Returns the form of a parameter. For a list, sets `*is_list_out` and returns the form of its
 * elements. In a query `match` is a list of strings such as `customer_id=c-7`; in a body it is an
 * object. */
enum json_form param_form(const struct wire_param *param, bool in_body, bool *is_list_out);

/* Prints the table of --routes, in Markdown. */
void routes_print(const struct route *routes);

#endif
