/* The command `order amend`, which sets the state, attributes or machine version directly instead
 * of sending an event. It changes one order, or all orders of a machine that are not in a final
 * state (amendments.h). Thread: main. */
#include <stdio.h>

#include "attributes.h"
#include "calls.h"
#include "commands.h"
#include "failures.h"
#include "orders/amendment.h"
#include "orders/amendments.h"
#include "orders/orders.h"

static int
amend_one(struct ctl *ctl, const struct qo_attributes *attributes)
{
    const char *state = ctl->states_count > 0 ? ctl->states[0] : NULL;
    struct qo_request *request = amendment_make(ctl, ctl->arguments[0], state, attributes);
    if (ctl->expect_version != 0) {
        (void)qo_request_set_integer(request, "expect_version", (int64_t)ctl->expect_version);
    }
    if (!ctl->dry_run) {
        ctl_make_request_id(ctl, "request id");
        (void)qo_request_set_text(request, "request_id", ctl->request_id);
    }
    struct qo_result *result = ctl_call(ctl, request);
    int status = ctl_check_result(ctl, result);
    if (status == EXIT_OK && ctl->dry_run) {
        orders_print(ctl, result);
    } else if (status == EXIT_OK) {
        orders_print_receipt(ctl, result);
    }
    qo_result_free(result);
    qo_request_free(request);
    return status;
}

/* Returns what is wrong with the combination of options, or NULL. */
static const char *
find_usage_error(const struct ctl *ctl)
{
    bool is_one = ctl->arguments_count == 1;
    if (is_one == (ctl->machines_count > 0)) {
        return "requires either an ID or --machine";
    }
    if (is_one && ctl->reason == NULL && !ctl->dry_run) {
        return "requires a --reason, which the history of the order shows";
    }
    if (is_one && (ctl->states_count > 1 || ctl->from_version != 0)) {
        return "accepts one --state and no --from-version with an ID";
    }
    if (!is_one && (ctl->machines_count > 1 || ctl->from_version == 0 || ctl->to_version == 0)) {
        return "requires one --machine, --from-version and --to-version for a migration";
    }
    if (!is_one && (ctl->expect_version != 0 || ctl->request_id != NULL)) {
        return "accepts --expect-version and --request-id only with an ID";
    }
    return NULL;
}

int
run_order_amend(struct ctl *ctl)
{
    struct qo_attributes *attributes = NULL;
    const char *error = find_usage_error(ctl);
    if (error != NULL) {
        fprintf(stderr, "quorderctl order amend %s.\n", error);
        return EXIT_USAGE;
    }
    ctl->subject_id = ctl->arguments_count == 1 ? ctl->arguments[0] : NULL;
    ctl->subject_machine = ctl->machines_count == 1 ? ctl->machines[0] : NULL;
    ctl->subject_version = ctl->to_version;
    if (!ctl_read_attributes(ctl, &attributes)) {
        return EXIT_USAGE;
    }
    int status =
        ctl->arguments_count == 1 ? amend_one(ctl, attributes) : amendments_run(ctl, attributes);
    qo_attributes_free(attributes);
    return status;
}
