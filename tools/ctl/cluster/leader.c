/* The command `leader transfer`. Thread: main. */
#include <inttypes.h>
#include <stdio.h>

#include "calls.h"
#include "commands.h"
#include "failures.h"
#include "output.h"
#include "tools/json.h"
#include "tools/results.h"

int
run_leader_transfer(struct ctl *ctl)
{
    uint64_t to = 0;
    if (ctl->arguments_count > 0 && !parse_natural("ID", ctl->arguments[0], 1, UINT32_MAX, &to)) {
        return EXIT_USAGE;
    }
    struct qo_request *request = qo_request_new("leader.transfer", QO_EFFECT_WRITE);
    if (to != 0) {
        (void)qo_request_set_integer(request, "to", (int64_t)to);
    }
    struct qo_result *result = ctl_call(ctl, request);
    int status = ctl_check_result(ctl, result);
    if (status == EXIT_OK) {
        struct qo_value leader = {0};
        int64_t id = integer_of_key(result, "id");
        (void)qo_result_value(result, "leader", &leader);
        if (ctl->format == FORMAT_TABLE) {
            printf("Member %" PRId64 " (%s) leads now.\n", id, leader.text);
        } else {
            json_t *object = json_object();
            json_set(object, "leader", json_string(leader.text));
            json_set(object, "id", json_integer(id));
            ctl_print_json(ctl, object);
            json_decref(object);
        }
    }
    qo_result_free(result);
    qo_request_free(request);
    return status;
}
