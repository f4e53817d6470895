/* The command `order refusals`. Thread: main. */
#include "calls.h"
#include "cli/pages.h"
#include "commands.h"
#include "tools/json.h"
#include "tools/results.h"

static const struct table_column columns[] = {
    {"AT", "at", TABLE_TIME},        {"ID", "id", TABLE_PLAIN},
    {"EVENT", "event", TABLE_PLAIN}, {"CODE", "code", TABLE_PLAIN},
    {"ACTOR", "actor", TABLE_PLAIN}, {"DETAILS", "details", TABLE_PLAIN},
};

static struct qo_request *
make_refusals_request(const struct ctl *ctl)
{
    struct qo_request *request = qo_request_new("order.refusals", QO_EFFECT_NONE);
    ctl_set_consistency(ctl, request);
    if (ctl->machines_count > 0) {
        (void)qo_request_set_text(request, "machine", ctl->machines[0]);
    }
    if (ctl->ids_count > 0) {
        (void)qo_request_set_text(request, "id", ctl->ids[0]);
    }
    if (ctl->codes_count > 0) {
        (void)qo_request_set_texts(request, "codes", ctl->codes, ctl->codes_count);
    }
    return request;
}

/* For a table, removes the details that add nothing: `code` has its own column, and `applied` is
 * always false. */
static json_t *
make_refusal_rows(const struct ctl *ctl, const struct qo_result *result)
{
    json_t *rows = json_of_key(result, "refusals");
    size_t index = 0;
    json_t *row = NULL;
    json_array_foreach(rows, index, row)
    {
        json_t *details = json_object_get(row, "details");
        if (ctl->format == FORMAT_TABLE) {
            (void)json_object_del(details, "code");
            (void)json_object_del(details, "applied");
        }
    }
    return rows;
}

int
run_order_refusals(struct ctl *ctl)
{
    if (ctl->machines_count > 1 || ctl->ids_count > 1) {
        fprintf(stderr, "quorderctl: order refusals accepts only one --machine and one --id.\n");
        return EXIT_USAGE;
    }
    struct pages pages = {.ctl = ctl,
                          .name = "refusals",
                          .option = "cursor",
                          .columns = columns,
                          .columns_count = sizeof columns / sizeof columns[0]};
    struct qo_request *request = make_refusals_request(ctl);
    ctl->subject_machine = ctl->machines_count > 0 ? ctl->machines[0] : NULL;
    int status = pages_fetch(&pages, request, make_refusal_rows);
    qo_request_free(request);
    return status;
}
