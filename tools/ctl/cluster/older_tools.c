/* See older_tools.h. Thread: main. */
#include "cluster/older_tools.h"

#include <stdio.h>

#include "calls.h"
#include "cluster/view.h"
#include "common/limits.h"
#include "tools/results.h"

/* Returns the first answer of the member `id`, or NULL. */
static json_t *
find_answer(json_t *answers, json_t *id)
{
    for (size_t i = 0; i < json_array_size(answers); i++) {
        if (json_equal(json_object_get(json_array_get(answers, i), "node_id"), id)) {
            return json_array_get(answers, i);
        }
    }
    return NULL;
}

static void
print_tools(long long member, json_t *tools)
{
    for (size_t i = 0; i < json_array_size(tools); i++) {
        json_t *tool = json_array_get(tools, i);
        const char *version = json_string_value(json_object_get(tool, "version"));
        fprintf(stderr, "quorderctl: warning: %s %s is connected to member %lld from %s.\n",
                json_string_value(json_object_get(tool, "name")),
                version != NULL ? version : "0.3.0 or older", member,
                json_string_value(json_object_get(tool, "address")));
    }
    if (json_array_size(tools) >= QO_OLDER_TOOLS_MAX) {
        fprintf(stderr, "quorderctl: warning: member %lld may have more outdated clients.\n",
                member);
    }
}

void
older_tools_print(json_t *answers)
{
    bool has_found = false;
    for (size_t i = 0; i < json_array_size(answers); i++) {
        json_t *answer = json_array_get(answers, i);
        json_t *id = json_object_get(answer, "node_id");
        json_t *tools = json_object_get(answer, "older_tools");
        if (tools != NULL && find_answer(answers, id) == answer) {
            print_tools(json_integer_value(id), tools);
            has_found = true;
        }
    }
    if (has_found) {
        fprintf(stderr, "Upgrade these programs before you use new features: they can drop new "
                        "event keys and ignore new access rules.\n");
    }
}

static void
print_unchecked(json_t *answers)
{
    json_t *members = json_object_get(view_newest(answers), "members");
    for (size_t i = 0; i < json_array_size(members); i++) {
        json_t *id = json_object_get(json_array_get(members, i), "id");
        if (find_answer(answers, id) == NULL) {
            fprintf(stderr,
                    "quorderctl: warning: member %lld does not respond, so the versions of its "
                    "clients are unknown.\n",
                    (long long)json_integer_value(id));
        }
    }
}

void
older_tools_check(struct ctl *ctl)
{
    struct qo_result *result = ctl_call(ctl, &(struct qo_request){.method = QO_METHOD_STATUS});
    if (result != NULL && qo_result_status(result) != NULL) {
        json_t *first = json_of_result(result);
        json_t *answers = view_ask_all(ctl, first);
        older_tools_print(answers);
        print_unchecked(answers);
        json_decref(answers);
        json_decref(first);
    } else {
        fprintf(stderr, "quorderctl: warning: cannot check the versions of clients; run "
                        "`quorderctl cluster status`.\n");
    }
    qo_result_free(result);
}
