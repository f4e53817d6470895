/*
 * params: the parameters of a request, from its path, query, headers and JSON body.
 *
 * All of them end up in `exchange->given`, a JSON object whose keys are the parameter names of
 * Quorder's protocol. A parameter that is given in two places must have the same value in both.
 *
 * Thread: that of the HTTP request.
 */
#ifndef GATE_HTTP_PARAMS_H
#define GATE_HTTP_PARAMS_H

#include "exchange.h"
#include "wire/methods.h"

/* Why a request is invalid, for exchange_reject(). */
struct param_error {
    char field[160]; /* "" if no single parameter is the cause. */
    char message[200];
};

/* Fills an error; always returns false. */
bool param_fail(struct param_error *error, const char *field, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Reads path and query into `given`. */
bool params_read_head(struct exchange *exchange, struct param_error *error_out);
/* Adds the JSON body and the headers, and checks that no required parameter is missing. */
bool params_read_rest(struct exchange *exchange, struct param_error *error_out);

/* Copies the members of `object` into `given`, and converts times to microseconds. Fails if a
 * member is in neither of the two lists of allowed parameters, `params` and `more`. */
bool params_read_object(json_t *given, json_t *object, struct wire_params params,
                        struct wire_params more, struct param_error *error_out);

/* Returns the value of a string parameter, or NULL if the request does not have it. */
const char *param_text(const struct exchange *exchange, const char *name);

#endif
