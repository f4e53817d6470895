/* See skip_lag.h. Thread: any, one at a time per request. */
#include "client/skip_lag.h"

#include <string.h>

#include "requests/named.h"

static const char key[] = "skip_lag";

void
skip_lag_ask(struct qo_request *request)
{
    (void)qo_request_set_boolean(request, key, true);
}

bool
skip_lag_withdraw(struct qo_request *request, const struct qo_result *result)
{
    if (result == NULL || qo_result_code(result) != QO_CODE_BAD_REQUEST) {
        return false;
    }
    const char *field = qo_result_failure(result)->field;
    return field != NULL && strcmp(field, key) == 0 && named_remove(request, key);
}
