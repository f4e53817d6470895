/* The commands `keep status`, `keep hold` and `keep release`. A hold prevents the removal of old
 * data. Thread: main. */
#include "machines/kept.h"

#include <stdio.h>
#include <string.h>

#include "calls.h"
#include "cli/consent.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "cli/previous.h"
#include "commands.h"
#include "tools/json.h"
#include "tools/results.h"

static const struct table_column machine_columns[] = {
    {"MACHINE", "machine", TABLE_PLAIN},
    {"KEEP", "keep", TABLE_PLAIN},
    {"FIRST SEQ", "first_seq", TABLE_PLAIN},
    {"ORDERS TO REMOVE", "orders", TABLE_PLAIN},
};
static const struct table_column hold_columns[] = {
    {"HOLD", "name", TABLE_PLAIN},
    {"MACHINE", "machine", TABLE_PLAIN},
    {"KEEPS EVENTS AFTER", "seq", TABLE_PLAIN},
};
static const struct table_column wait_columns[] = {
    {"WAITS FOR CONSUMER", "waits_for", TABLE_PLAIN},
    {"MACHINE", "machine", TABLE_PLAIN},
    {"REMOVES ITS EVENT AT", "waits_until", TABLE_TIME},
};
#define COLUMNS(table) (table), sizeof(table) / sizeof(table)[0]

/* Prints the machines, the holds and the waits. A plus after a number of orders means that the node
 * stopped counting, so there may be more. */
static void
print_tables(json_t *machines, json_t *holds)
{
    size_t index = 0;
    json_t *row = NULL, *waits = json_array();
    json_array_foreach(machines, index, row)
    {
        if (json_object_get(row, "waits_for") != NULL) {
            json_add(waits, json_incref(row));
        }
        if (!json_is_true(json_object_get(row, "complete"))) {
            char text[32];
            (void)snprintf(text, sizeof text, "%lld+",
                           (long long)json_integer_value(json_object_get(row, "orders")));
            json_set(row, "orders", json_text(text));
        }
    }
    table_print(stdout, machines, COLUMNS(machine_columns));
    if (json_array_size(holds) > 0) {
        puts("");
        table_print(stdout, holds, COLUMNS(hold_columns));
    }
    if (json_array_size(waits) > 0) {
        puts("");
        table_print(stdout, waits, COLUMNS(wait_columns));
    }
    json_decref(waits);
}

int
run_keep_status(struct ctl *ctl)
{
    struct qo_request *request = qo_request_new("keep.status", QO_EFFECT_NONE);
    ctl->subject_machine = ctl->arguments_count > 0 ? ctl->arguments[0] : NULL;
    if (ctl->arguments_count > 0) {
        (void)qo_request_set_text(request, "machine", ctl->arguments[0]);
    }
    if (ctl->arguments_count > 1) {
        (void)qo_request_set_text(request, "keep", ctl->arguments[1]);
    }
    struct qo_result *result = ctl_call(ctl, request);
    int status = ctl_check_result(ctl, result);
    if (status == EXIT_OK) {
        json_t *machines = json_of_key(result, "machines"), *holds = json_of_key(result, "holds");
        if (ctl->format == FORMAT_TABLE) {
            print_tables(machines, holds);
            json_decref(machines);
            json_decref(holds);
        } else {
            json_t *both = json_object();
            json_set(both, "machines", machines);
            json_set(both, "holds", holds);
            ctl_print_json(ctl, both);
            json_decref(both);
        }
    }
    qo_result_free(result);
    qo_request_free(request);
    return status;
}

struct qo_result *
kept_fetch_holds(struct ctl *ctl)
{
    struct qo_request *request = qo_request_new("keep.status", QO_EFFECT_NONE);
    struct qo_result *result = ctl_ask(ctl, request);
    qo_request_free(request);
    return result;
}

void
kept_print_previous_hold(const char *name, const struct qo_result *before, const json_t *after)
{
    static const struct previous_field fields[] = {
        {"machine", "--machine", PREVIOUS_VALUE, "all"},
        {"seq", "SEQ", PREVIOUS_VALUE, NULL},
        {0},
    };
    if (before == NULL || qo_result_code(before) != QO_CODE_OK) {
        previous_print_unknown("hold", name, before);
        return;
    }
    json_t *holds = json_of_key(before, "holds");
    for (size_t i = 0; i < json_array_size(holds); i++) {
        const json_t *hold = json_array_get(holds, i);
        const char *found = json_string_value(json_object_get(hold, "name"));
        if (found != NULL && strcmp(found, name) == 0) {
            (void)previous_print("hold", name, fields, hold, after);
        }
    }
    json_decref(holds);
}

int
run_keep_hold(struct ctl *ctl)
{
    uint64_t seq = 0;
    uint32_t accepted = 0;
    bool has_seq = ctl->arguments_count > 1;
    if (ctl->machines_count > 1) {
        fprintf(stderr, "quorderctl: a hold covers one machine or all of them.\n");
        return EXIT_USAGE;
    }
    if (!consent_read(ctl, 1U << HAZARD_HOLD, &accepted) ||
        (has_seq && !parse_natural("SEQ", ctl->arguments[1], 0, INT64_MAX, &seq))) {
        return EXIT_USAGE;
    }
    struct qo_request *request = qo_request_new("keep.hold", QO_EFFECT_WRITE);
    (void)qo_request_set_text(request, "name", ctl->arguments[0]);
    if (has_seq) {
        (void)qo_request_set_integer(request, "seq", (int64_t)seq);
    }
    if (ctl->machines_count > 0) {
        (void)qo_request_set_text(request, "machine", ctl->machines[0]);
    }
    struct qo_result *before = kept_fetch_holds(ctl);
    ctl->position_advice = "Nothing was changed. Omit SEQ to hold all remaining data.";
    struct qo_result *result = consent_call(ctl, request, accepted);
    int status = ctl_check_result(ctl, result);
    if (status == EXIT_OK) {
        static const struct table_column columns[] = {{"KEEPS EVENTS AFTER", "seq", TABLE_PLAIN}};
        json_t *object = json_object();
        json_set(object, "seq", json_of_key(result, "seq"));
        ctl_print_object(ctl, object, COLUMNS(columns));
        json_set(object, "machine", json_text(ctl->machines_count > 0 ? ctl->machines[0] : NULL));
        kept_print_previous_hold(ctl->arguments[0], before, object);
        json_decref(object);
    }
    qo_result_free(before);
    qo_result_free(result);
    qo_request_free(request);
    return status;
}

int
run_keep_release(struct ctl *ctl)
{
    struct qo_request *request = qo_request_new("keep.release", QO_EFFECT_WRITE);
    (void)qo_request_set_text(request, "name", ctl->arguments[0]);
    struct qo_result *before = kept_fetch_holds(ctl);
    struct qo_result *result = before != NULL ? ctl_call(ctl, request) : NULL;
    int status = ctl_check_result(ctl, result);
    if (status == EXIT_OK && ctl->format != FORMAT_TABLE) {
        json_t *empty = json_object();
        ctl_print_json(ctl, empty);
        json_decref(empty);
    }
    if (status == EXIT_OK) {
        kept_print_previous_hold(ctl->arguments[0], before, NULL);
    }
    qo_result_free(before);
    qo_result_free(result);
    qo_request_free(request);
    return status;
}
