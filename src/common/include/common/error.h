/*
 * error: the errors of the protocol (docs/reference/errors.md). Thread: any.
 */
#ifndef COMMON_ERROR_H
#define COMMON_ERROR_H

#include <stdint.h>

#define QO_ERROR_MAP(X)                                                                            \
    X(QO_BAD_REQUEST, 100, "bad_request")                                                          \
    X(QO_UNKNOWN_METHOD, 101, "unknown_method")                                                    \
    X(QO_UNAUTHORIZED, 102, "unauthorized")                                                        \
    X(QO_FORBIDDEN, 103, "forbidden")                                                              \
    X(QO_NOT_FOUND, 200, "not_found")                                                              \
    X(QO_ALREADY_EXISTS, 201, "already_exists")                                                    \
    X(QO_INVALID_TRANSITION, 202, "invalid_transition")                                            \
    X(QO_VERSION_CONFLICT, 203, "version_conflict")                                                \
    X(QO_INVALID_ATTRIBUTE, 204, "invalid_attribute")                                              \
    X(QO_NOT_UNIQUE, 205, "not_unique")                                                            \
    X(QO_REQUEST_ID_REUSED, 206, "request_id_reused")                                              \
    X(QO_RESOURCE_TAKEN, 207, "resource_taken")                                                    \
    X(QO_INSUFFICIENT, 208, "insufficient")                                                        \
    X(QO_INVALID_MACHINE, 209, "invalid_machine")                                                  \
    X(QO_POSITION_LOST, 210, "position_lost")                                                      \
    X(QO_NEEDS_CONSENT, 211, "needs_consent")                                                      \
    X(QO_NOT_LEADER, 300, "not_leader")                                                            \
    X(QO_UNAVAILABLE, 301, "unavailable")                                                          \
    X(QO_UNKNOWN_OUTCOME, 302, "unknown_outcome")                                                  \
    X(QO_TIMEOUT, 303, "timeout")                                                                  \
    X(QO_OVERLOADED, 400, "overloaded")                                                            \
    X(QO_INTERNAL, 500, "internal")

enum qo_error {
    QO_OK = 0,
#define X(name, number, code) name = (number),
    QO_ERROR_MAP(X)
#undef X
};

/* Returns the protocol's name of an error, "ok" for QO_OK. */
const char *error_code(enum qo_error error);

/* Returns the error with this number; QO_INTERNAL if the number is unknown. */
enum qo_error error_of_number(int64_t number);

#endif
