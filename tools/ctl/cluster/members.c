/* See members.h. Also contains the command `member list`. Thread: main. */
#include "cluster/members.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "calls.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "cluster/view.h"
#include "commands.h"
#include "tools/json.h"
#include "tools/results.h"

/* Asks `node` for its status. If `node` is NULL, asks the node that the option --node names, or any
 * node if the option is not given. */
static struct qo_result *
ask_status(struct ctl *ctl, const char *node)
{
    struct qo_request request = {.method = QO_METHOD_STATUS, .node = node};
    return ctl_call(ctl, &request);
}

/* Returns whether the answering node advertises `address`, which may be NULL. */
static bool
advertises(const struct qo_status *status, const char *address)
{
    for (size_t i = 0; i < status->members_count && address != NULL; i++) {
        if (status->members[i].id == status->node_id &&
            strcmp(status->members[i].address, address) == 0) {
            return true;
        }
    }
    return false;
}

static bool
reaches_member(struct ctl *ctl, const char *endpoint, const char *address)
{
    if (endpoints_probe(endpoint, PROBE_TIMEOUT_MS) != 0) {
        return false;
    }
    struct qo_request request = {.method = QO_METHOD_STATUS, .node = endpoint};
    struct qo_result *result = ctl_look_up(ctl, &request);
    bool reaches = result != NULL && advertises(qo_result_status(result), address);
    qo_result_free(result);
    return reaches;
}

const char *
members_locate(struct ctl *ctl, const char *address, uint32_t timeout_ms)
{
    const uint32_t given_ms = ctl->timeout_ms;
    ctl->timeout_ms = timeout_ms < given_ms ? timeout_ms : given_ms;
    const char *found = reaches_member(ctl, address, address) ? address : NULL;
    for (uint32_t i = 0; i < ctl->endpoints.count && found == NULL; i++) {
        const char *endpoint = ctl->endpoints.items[i];
        if (strcmp(endpoint, address) != 0 && reaches_member(ctl, endpoint, address)) {
            found = endpoint;
        }
    }
    ctl->timeout_ms = given_ms;
    return found;
}

/* Returns the leader's list of members, or with --node the list of that node. `first` is the answer
 * of the node that was asked first. If that node is cut off from the others, it may name no leader,
 * or a leader that no longer answers. In that case the function asks all members, and returns the
 * most recent list. `change_out` receives the pending membership change, if there is one. Only the
 * leader knows about it. */
static json_t *
find_newest_members(struct ctl *ctl, const struct qo_result *first, json_t **change_out)
{
    const struct qo_status *status = qo_result_status(first);
    const char *leader = status->leader;
    *change_out = json_of_key(first, "change");
    if (ctl->node != NULL || advertises(status, leader)) {
        return json_of_key(first, "members");
    }
    const char *endpoint = leader != NULL ? members_locate(ctl, leader, PROBE_TIMEOUT_MS) : NULL;
    struct qo_result *result = endpoint != NULL ? ask_status(ctl, endpoint) : NULL;
    bool is_ok = result != NULL && qo_result_outcome(result) == QO_OUTCOME_OK;
    json_t *members = is_ok ? json_of_key(result, "members") : view_members(ctl, first);
    if (is_ok) {
        json_decref(*change_out);
        *change_out = json_of_key(result, "change");
    }
    qo_result_free(result);
    return members;
}

static json_t *
fetch_with_change(struct ctl *ctl, bool quiet, int *status_out, json_t **change_out)
{
    json_t *members = NULL;
    struct qo_result *result = ask_status(ctl, NULL);
    bool is_ok = result != NULL && qo_result_outcome(result) == QO_OUTCOME_OK;
    *status_out = is_ok ? EXIT_OK : EXIT_ERROR;
    if (is_ok) {
        members = find_newest_members(ctl, result, change_out);
    } else if (result != NULL && quiet) {
        *status_out = ctl_exit_status(qo_result_outcome(result), qo_result_failure(result)->code);
    } else {
        *status_out = ctl_check_result(ctl, result);
    }
    qo_result_free(result);
    return members;
}

json_t *
members_fetch(struct ctl *ctl, bool quiet, int *status_out)
{
    json_t *change = NULL;
    json_t *members = fetch_with_change(ctl, quiet, status_out, &change);
    json_decref(change);
    return members;
}

/* -- Text ------------------------------------------------------------------------------------ */

void
size_to_text(int64_t bytes, char out[SIZE_TEXT_SIZE])
{
    static const char *const units[] = {"bytes", "KiB", "MiB", "GiB", "TiB"};
    double size = (double)bytes;
    size_t unit = 0;
    while (size >= 1024 && unit + 1 < sizeof units / sizeof units[0]) {
        size /= 1024;
        unit++;
    }
    (void)snprintf(out, SIZE_TEXT_SIZE, "%.*f %s", unit == 0 ? 0 : 1, size, units[unit]);
}

bool
members_describe_fetch(json_t *member, struct buf *out)
{
    char fetched_text[SIZE_TEXT_SIZE], total_text[SIZE_TEXT_SIZE], rate_text[SIZE_TEXT_SIZE];
    int64_t fetched = json_integer_at(member, "fetched"),
            total = json_integer_at(member, "fetching");
    int64_t rate = json_integer_at(member, "fetch_rate"); /* Bytes per second. */
    if (total == 0) {
        return false;
    }
    size_to_text(fetched, fetched_text);
    size_to_text(total, total_text);
    size_to_text(rate, rate_text);
    buf_format(out, "member %lld is fetching a snapshot: %s of %s, %s/s",
               json_integer_at(member, "id"), fetched_text, total_text, rate_text);
    if (rate > 0) {
        buf_format(out, ", %" PRId64 " s left", (total - fetched + rate - 1) / rate);
    }
    return true;
}

void
members_print_notes(json_t *members)
{
    size_t index = 0;
    json_t *member = NULL;
    json_array_foreach(members, index, member)
    {
        struct buf text = {0};
        if (members_describe_fetch(member, &text)) {
            printf("%.*s\n", BYTES_FORMAT(text));
        }
        if (json_is_true(json_object_get(member, "leads_last"))) {
            printf("member %lld leads only if no other voter can (leads_last)\n",
                   json_integer_at(member, "id"));
        }
        if (json_is_true(json_object_get(member, "damaged"))) {
            printf("member %lld has a damaged store: see docs/operate/runbooks/damaged-store.md\n",
                   json_integer_at(member, "id"));
        }
        buf_free(&text);
    }
}

/* -- member list ----------------------------------------------------------------------------- */

/* Returns a copy of the members that has only the documented keys of `member list`. A value that is
 * not known is null. */
static json_t *
select_keys(json_t *members)
{
    static const char *const keys[] = {"id",  "address", "role", "state",
                                       "lag", "version", "disk", "clock"};
    json_t *rows = json_array();
    size_t index = 0;
    json_t *member = NULL;
    json_array_foreach(members, index, member)
    {
        json_t *row = json_object();
        for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
            json_t *value = json_object_get(member, keys[i]);
            json_set(row, keys[i], value != NULL ? json_incref(value) : json_null());
        }
        if (json_is_true(json_object_get(member, "leads_last"))) {
            json_set(row, "leads_last", json_true());
        }
        if (json_is_true(json_object_get(member, "damaged"))) {
            json_set(row, "damaged", json_true());
        }
        json_add(rows, row);
    }
    return rows;
}

/* Adds units to the values of `disk` and `clock`. */
static void
format_rows(json_t *members, json_t *rows)
{
    size_t index = 0;
    json_t *row = NULL;
    json_array_foreach(rows, index, row)
    {
        char text[SIZE_TEXT_SIZE + 32], size[SIZE_TEXT_SIZE];
        json_t *member = json_array_get(members, index);
        if (json_is_integer(json_object_get(row, "disk"))) {
            bool is_low = json_integer_at(row, "disk") < json_integer_at(member, "disk_reserve");
            size_to_text(json_integer_at(row, "disk"), size);
            (void)snprintf(text, sizeof text, "%s free%s", size, is_low ? ", low" : "");
            json_set(row, "disk", json_text(text));
        }
        if (json_is_integer(json_object_get(row, "clock"))) {
            (void)snprintf(text, sizeof text, "%+lld ms", json_integer_at(row, "clock"));
            json_set(row, "clock", json_text(text));
        }
    }
}

static void
print_members(json_t *members, json_t *rows)
{
    static const struct table_column columns[] = {
        {"ID", "id", TABLE_PLAIN},     {"ADDRESS", "address", TABLE_PLAIN},
        {"ROLE", "role", TABLE_PLAIN}, {"STATE", "state", TABLE_STATE},
        {"LAG", "lag", TABLE_PLAIN},   {"VERSION", "version", TABLE_PLAIN},
        {"DISK", "disk", TABLE_PLAIN}, {"CLOCK", "clock", TABLE_PLAIN},
    };
    format_rows(members, rows);
    table_print(stdout, rows, columns, sizeof columns / sizeof columns[0]);
    members_print_notes(members);
}

static void
print_change(json_t *change)
{
    const char *address = json_string_value(json_object_get(change, "address"));
    if (json_is_object(change)) {
        printf("pending: %s member %lld%s%s, requested by %s\n",
               json_string_value(json_object_get(change, "action")), json_integer_at(change, "id"),
               address != NULL ? ", address " : "", address != NULL ? address : "",
               json_string_value(json_object_get(change, "client")));
    }
}

int
run_member_list(struct ctl *ctl)
{
    int status = EXIT_OK;
    json_t *change = NULL;
    json_t *members = fetch_with_change(ctl, false, &status, &change);
    if (members == NULL) {
        return status;
    }
    json_t *rows = select_keys(members);
    if (ctl->format == FORMAT_TABLE) {
        print_members(members, rows);
        print_change(change);
    } else if (ctl->format == FORMAT_JSONL) {
        ctl_print_rows(ctl, rows, NULL, 0);
    } else {
        json_t *object = json_object();
        json_set(object, "members", json_incref(rows));
        if (json_is_object(change)) {
            json_set(object, "change", json_incref(change));
        }
        ctl_print_json(ctl, object);
        json_decref(object);
    }
    json_decref(rows);
    json_decref(change);
    json_decref(members);
    return EXIT_OK;
}
