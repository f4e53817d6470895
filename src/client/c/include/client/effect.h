/* effect: distinguishes reads from writes, for Quorder's own tools. Thread: any. */
#ifndef CLIENT_EFFECT_H
#define CLIENT_EFFECT_H

#include "quorder.h"

/* For a request from qo_request_new(), returns the effect that its caller has declared. */
enum qo_effect effect_of(const struct qo_request *request);

#endif
