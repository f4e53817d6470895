/* The commands `cluster status`, `cluster upgrade` and `ping`. Thread: main. */
#include <stdio.h>
#include <string.h>

#include "calls.h"
#include "cli/consent.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "cluster/health.h"
#include "cluster/members.h"
#include "cluster/older_tools.h"
#include "cluster/view.h"
#include "commands.h"
#include "common/arena.h"
#include "common/clock.h"
#include "common/clock_guard.h"
#include "common/level.h"
#include "common/times.h"
#include "consumers/consumers.h"
#include "tools/json.h"
#include "tools/results.h"

enum { PING_TIMEOUT_MS = 2000 };

/* -- cluster status -------------------------------------------------------------------------- */

struct status {
    json_t *first;   /* The answer of the node that was asked first: --node, if given. */
    json_t *newest;  /* The answer with the most recent view of the cluster. */
    json_t *members; /* Merged from all answers, unless --node is given. */
    bool is_healthy;
    struct buf health; /* A sentence without a full stop. */
    bool has_warning;  /* The sentence names a problem that does not fail --check. */
};

/* Appends the names of the consumers that a restore has stopped, and returns their number. Errors
 * are ignored, because `cluster status` needs no right to read consumers. */
static size_t
put_restored_consumers(struct ctl *ctl, struct buf *names)
{
    size_t count = 0, index = 0;
    json_t *cursor = NULL, *consumer = NULL;
    do {
        struct qo_request *request = qo_request_new("consumer.list", QO_EFFECT_NONE);
        request->deadline_ms = PROBE_TIMEOUT_MS;
        if (cursor != NULL) {
            (void)qo_request_set_text(request, "cursor", json_string_value(cursor));
        }
        struct qo_result *result = consumers_call_without_lag(ctl, request);
        json_t *page = result != NULL ? json_of_key(result, "consumers") : NULL;
        json_array_foreach(page, index, consumer)
        {
            const char *stopped = json_string_value(json_object_get(consumer, "stopped"));
            if (stopped != NULL && strcmp(stopped, "restored") == 0) {
                buf_format(names, "%s%s", count++ == 0 ? "" : ", ",
                           json_string_value(json_object_get(consumer, "name")));
            }
        }
        json_decref(page);
        json_decref(cursor);
        cursor = result != NULL ? json_of_key(result, "cursor") : NULL;
        qo_result_free(result);
        qo_request_free(request);
    } while (json_is_string(cursor));
    json_decref(cursor);
    return count;
}

static void
add_differences(json_t *answers, struct status *status)
{
    struct buf clauses = {0};
    health_describe_differences(answers, &clauses);
    if (clauses.size > 0) {
        if (status->is_healthy) {
            buf_clear(&status->health);
            buf_format(&status->health, "degraded: responses may be wrong");
        }
        buf_append(&status->health, clauses.data, clauses.size);
        status->is_healthy = false;
    }
    buf_free(&clauses);
}

/* A node that has executed no entry does not know the level yet. */
static bool
is_below_floor(const json_t *answer)
{
    return json_integer_at(answer, "level") < LEVEL_FLOOR &&
           json_integer_at(json_object_get(answer, "digest"), "index") != 0;
}

/* Marks the cluster as unhealthy. The caller then appends the problem. */
static void
begin_problem(struct status *status)
{
    if (status->is_healthy) {
        buf_clear(&status->health);
    } else {
        buf_format(&status->health, "; ");
    }
    status->is_healthy = false;
}

static void
add_low_level(struct status *status)
{
    begin_problem(status);
    buf_format(&status->health,
               "level too low: nodes of this release serve no clients below level %d; upgrade "
               "the remaining members, or run `cluster upgrade` if the others run 0.9.0",
               (int)LEVEL_FLOOR);
}

static void
add_doubt(struct status *status)
{
    json_int_t time_us = json_integer_at(status->newest, "doubted_time");
    if (time_us != 0) {
        char text[TIME_TEXT_SIZE];
        time_to_short_text(time_us - time_us % 1000000, text);
        begin_problem(status);
        buf_format(&status->health,
                   "time in doubt: the clocks show %s, and no order changes until you correct "
                   "them, or run `clock accept`",
                   text);
    }
}

/* Stopped consumers and paused timeouts do not make a cluster unhealthy, because the check after a
 * restore comes before they are started. */
static void
describe_health(struct ctl *ctl, json_t *answers, struct status *status)
{
    struct buf names = {0};
    const char *leader = view_leader(status->newest);
    bool is_shown = ctl->format == FORMAT_TABLE || ctl->given[KEY_CHECK];
    status->is_healthy = health_describe(status->members, leader, &status->health);
    if (!is_below_floor(status->newest) && view_is_stalled(ctl, status->newest)) {
        buf_clear(&status->health);
        buf_format(&status->health, "stalled: no majority stores new entries, so writes time out; "
                                    "check the disks of the voters");
        status->is_healthy = false;
    }
    add_differences(answers, status);
    add_doubt(status);
    if (is_below_floor(status->newest)) {
        add_low_level(status);
        return;
    }
    if (json_object_get(status->newest, "closed") != NULL) {
        buf_format(&status->health, "; but the cluster is closed to clients, until `cluster open`");
        status->has_warning = true;
        return;
    }
    status->has_warning = is_shown && leader != NULL && put_restored_consumers(ctl, &names) > 0;
    if (status->has_warning) {
        buf_format(&status->health,
                   "; but a restore has stopped these consumers until `consumer start`: %.*s",
                   BYTES_FORMAT(names));
    }
    if (json_is_true(json_object_get(status->newest, "timeouts_paused"))) {
        buf_format(&status->health, "; %s all timeouts are paused, until `timeouts resume`",
                   status->has_warning ? "and" : "but");
        status->has_warning = true;
    }
    buf_free(&names);
}

/* Only a warning, because upgrades depend on --check, and the lead can last for years. */
static void
add_time_ahead(struct status *status)
{
    json_int_t ahead_ms = json_integer_at(status->newest, "time_ahead_ms");
    if (ahead_ms > CLOCK_JUMP_US / 1000) {
        buf_format(&status->health,
                   "; %s the cluster's time is %.1f hours ahead of the clocks, so deadlines "
                   "expire early: see \"Clock jumps\" in docs/operate/troubleshooting.md",
                   status->has_warning ? "and" : "but", (double)ahead_ms / 3600000);
        status->has_warning = true;
    }
}

static json_t *
format_size(json_int_t bytes)
{
    char text[SIZE_TEXT_SIZE];
    size_to_text(bytes, text);
    return json_text(text);
}

/* Prints the values of the cluster, such as its leader, from the newest answer. The values of a
 * node, such as its uptime, come from the node that was asked first. */
static void
print_summary(const struct status *status)
{
    static const struct table_column columns[] = {
        {"cluster", "cluster_id", TABLE_PLAIN},   {"health", "health", TABLE_HEALTH},
        {"leader", "leader", TABLE_PLAIN},        {"term", "term", TABLE_PLAIN},
        {"epoch", "epoch", TABLE_PLAIN},          {"level", "level", TABLE_PLAIN},
        {"node", "node_id", TABLE_PLAIN},         {"uptime", "up", TABLE_SPAN},
        {"disk used", "disk", TABLE_PLAIN},       {"disk free", "free", TABLE_PLAIN},
        {"disk reserve", "reserve", TABLE_PLAIN}, {"memory", "memory", TABLE_PLAIN},
    };
    static const char *const of_cluster[] = {"leader", "term", "epoch", "level"};
    json_t *summary = json_copy(status->first);
    json_t *store = json_object_get(summary, "store");
    for (size_t i = 0; i < sizeof of_cluster / sizeof of_cluster[0]; i++) {
        json_t *value = json_object_get(status->newest, of_cluster[i]);
        json_set(summary, of_cluster[i], value != NULL ? json_incref(value) : json_null());
    }
    json_set(summary, "health", json_bytes(buf_bytes(&status->health)));
    json_set(summary, "up", json_integer(json_integer_at(summary, "uptime_s") * 1000000));
    json_set(summary, "disk",
             format_size(json_integer_at(store, "sst") + json_integer_at(store, "log")));
    json_set(
        summary, "memory",
        format_size(json_integer_at(store, "memtables") + json_integer_at(store, "block_cache")));
    json_set(summary, "free", format_size(json_integer_at(store, "disk_free")));
    json_set(summary, "reserve", format_size(json_integer_at(store, "disk_reserve")));
    table_object(stdout, summary, columns, sizeof columns / sizeof columns[0]);
    json_decref(summary);
}

static void
print_status(const struct ctl *ctl, const struct status *status)
{
    static const struct table_column member_columns[] = {
        {"ID", "id", TABLE_PLAIN},
        {"ADDRESS", "address", TABLE_PLAIN},
        {"ROLE", "role", TABLE_PLAIN},
        {"STATE", "state", TABLE_STATE},
        {"APPLIED", "applied_index", TABLE_PLAIN},
        {"COMMITTED", "committed_index", TABLE_PLAIN},
        {"LAG", "lag", TABLE_PLAIN},
    };
    if (ctl->format != FORMAT_TABLE) {
        ctl_print_json(ctl, status->first);
        return;
    }
    print_summary(status);
    putchar('\n');
    table_print(stdout, status->members, member_columns,
                sizeof member_columns / sizeof member_columns[0]);
    members_print_notes(status->members);
}

static void
print_index_builds(const struct ctl *ctl, const json_t *answers)
{
    for (size_t i = 0; ctl->format == FORMAT_TABLE && i < json_array_size(answers); i++) {
        const json_t *answer = json_array_get(answers, i),
                     *store = json_object_get(answer, "store");
        json_int_t builds = json_integer_at(store, "index_builds");
        bool is_duplicate = false;
        for (size_t k = 0; k < i; k++) {
            is_duplicate |= json_integer_at(json_array_get(answers, k), "node_id") ==
                            json_integer_at(answer, "node_id");
        }
        if (builds > 0 && !is_duplicate) {
            printf("Member %lld is building %lld index%s, with %lld events left to scan.\n",
                   json_integer_at(answer, "node_id"), builds, builds == 1 ? "" : "es",
                   json_integer_at(store, "index_backlog"));
        }
    }
}

/* Returns the exit status of --check. With JSON output, prints the problem to standard error. */
static int
check_health(const struct ctl *ctl, const struct status *status)
{
    if ((!status->is_healthy || status->has_warning) && ctl->format != FORMAT_TABLE) {
        fprintf(stderr, "quorderctl: %.*s.\n", BYTES_FORMAT(status->health));
    }
    return status->is_healthy ? EXIT_OK : EXIT_ERROR;
}

int
run_cluster_status(struct ctl *ctl)
{
    struct qo_request request = {.method = QO_METHOD_STATUS};
    struct qo_result *result = ctl_call(ctl, &request);
    int exit_status = ctl_check_result(ctl, result);
    if (exit_status == EXIT_OK) {
        json_t *first = json_of_result(result);
        json_t *answers = ctl->node == NULL ? view_ask_all(ctl, first) : json_pack("[O]", first);
        struct status status = {.first = first,
                                .newest = view_newest(answers),
                                .members = json_object_get(first, "members")};
        if (ctl->node == NULL) {
            status.members = view_merge(answers);
            json_set(first, "members_asked", status.members);
        }
        describe_health(ctl, answers, &status);
        add_time_ahead(&status);
        print_status(ctl, &status);
        print_index_builds(ctl, answers);
        older_tools_print(answers);
        exit_status = ctl->given[KEY_CHECK] ? check_health(ctl, &status) : EXIT_OK;
        buf_free(&status.health);
        json_decref(answers);
        json_decref(first);
    }
    qo_result_free(result);
    return exit_status;
}

/* -- cluster upgrade ------------------------------------------------------------------------- */

static void
print_level(const struct ctl *ctl, const struct qo_result *result)
{
    struct qo_value changed = {0};
    int64_t level = integer_of_key(result, "level");
    (void)qo_result_value(result, "changed", &changed);
    if (ctl->format == FORMAT_TABLE) {
        printf(changed.boolean ? "The cluster is now at level %lld.\n"
                               : "The cluster is already at level %lld; nothing has changed.\n",
               (long long)level);
        return;
    }
    json_t *object = json_object();
    json_set(object, "level", json_integer(level));
    json_set(object, "changed", json_boolean(changed.boolean));
    ctl_print_json(ctl, object);
    json_decref(object);
}

/* Sends cluster.upgrade to `node`. If `node` is NULL, the request goes to the node given with
 * --node, or without that option to the leader. */
static struct qo_result *
request_upgrade(struct ctl *ctl, const char *node)
{
    struct qo_request *request = qo_request_new("cluster.upgrade", QO_EFFECT_WRITE);
    request->node = node;
    struct qo_result *result = ctl_call(ctl, request);
    qo_request_free(request);
    return result;
}

static bool
has_upgraded(const struct qo_result *result)
{
    struct qo_value changed = {0};
    return result != NULL && qo_result_outcome(result) == QO_OUTCOME_OK &&
           qo_result_value(result, "changed", &changed) && changed.boolean;
}

/* Called if the leader's answer, `result`, shows that the cluster was not upgraded. That answer can
 * be misleading: a leader that still runs an old release does not know the new feature level, and
 * reports that there is nothing to upgrade. So this function sends the request to each member. A
 * member that runs the new release refuses it, and names the members that still run an old one.
 * Returns the first such refusal, or `result` if there is none. */
static struct qo_result *
prefer_refusal(struct ctl *ctl, struct qo_result *result)
{
    int status = EXIT_OK;
    size_t index = 0;
    json_t *member = NULL, *members = members_fetch(ctl, true, &status);
    json_array_foreach(members, index, member)
    {
        const char *address = json_string_value(json_object_get(member, "address"));
        const char *endpoint =
            address != NULL ? members_locate(ctl, address, ctl->timeout_ms) : NULL;
        if (endpoint == NULL) {
            continue;
        }
        struct qo_result *other = request_upgrade(ctl, endpoint);
        if (other != NULL && qo_result_outcome(other) == QO_OUTCOME_REFUSED &&
            qo_result_failure(other)->code == QO_CODE_BAD_REQUEST) {
            qo_result_free(result);
            result = other;
            break;
        }
        qo_result_free(other);
    }
    json_decref(members);
    return result;
}

/* Reports whether the upgrade would raise the level of a cluster that is open to a network. */
static bool
raises_open_cluster(json_t *answers)
{
    size_t index = 0;
    json_t *answer = NULL;
    bool is_open = false, is_raised = false;
    json_array_foreach(answers, index, answer)
    {
        is_open |= json_is_true(json_object_get(answer, "insecure"));
        is_raised |= json_integer_at(answer, "level") >= LEVEL_NEWEST;
    }
    return is_open && !is_raised;
}

/* Returns EXIT_OK if the upgrade needs no consent, or has it. */
static int
check_upgrade_consent(struct ctl *ctl)
{
    uint32_t accepted = 0;
    if (!consent_read(ctl, 1U << HAZARD_OPEN, &accepted)) {
        return EXIT_USAGE;
    }
    struct qo_request request = {.method = QO_METHOD_STATUS};
    struct qo_result *result = ctl_call(ctl, &request);
    int status = ctl_check_result(ctl, result);
    if (status == EXIT_OK) {
        struct arena arena = {0};
        struct hazards hazards = {.arena = &arena};
        json_t *first = json_of_result(result), *answers = view_ask_all(ctl, first);
        if (raises_open_cluster(answers)) {
            hazards_add(
                &hazards, HAZARD_OPEN,
                "access control is off, so anyone who can reach a node over the network can "
                "read, change and erase all orders: see docs/operate/security.md");
        }
        status = consent_check(ctl, &hazards, accepted);
        json_decref(answers);
        json_decref(first);
        arena_free(&arena);
    }
    qo_result_free(result);
    return status;
}

int
run_cluster_upgrade(struct ctl *ctl)
{
    int status = check_upgrade_consent(ctl);
    if (status != EXIT_OK) {
        return status;
    }
    struct qo_result *result = request_upgrade(ctl, NULL);
    if (!has_upgraded(result) && ctl->node == NULL) {
        result = prefer_refusal(ctl, result);
    }
    status = ctl_check_result(ctl, result);
    if (status == EXIT_OK) {
        print_level(ctl, result);
        older_tools_check(ctl);
    }
    qo_result_free(result);
    return status;
}

/* -- ping ------------------------------------------------------------------------------------ */

/* Adds the row of one node. Sends two pings and measures the second one, because the first one may
 * include the time for connecting. */
static int
ping_node(struct ctl *ctl, const char *endpoint, json_t *rows)
{
    json_t *row = json_object();
    struct qo_result *result = NULL;
    int64_t began_us = 0;
    int error = endpoints_probe(endpoint, (int)ctl->timeout_ms);
    for (int i = 0;
         error == 0 && i < 2 && (result == NULL || qo_result_outcome(result) == QO_OUTCOME_OK);
         i++) {
        struct qo_request request = {.method = QO_METHOD_PING, .node = endpoint};
        qo_result_free(result);
        began_us = clock_monotonic_us();
        result = ctl_call(ctl, &request);
        if (result == NULL) {
            json_decref(row);
            return EXIT_ERROR;
        }
    }
    int64_t took_us = clock_monotonic_us() - began_us;
    const struct qo_ping *ping = result != NULL ? qo_result_ping(result) : NULL;
    json_set(row, "endpoint", json_text(endpoint));
    json_set(row, "answers", json_boolean(ping != NULL));
    json_set(row, "round_trip_us", ping != NULL ? json_integer(took_us) : json_null());
    json_set(row, "at", ping != NULL ? json_integer(ping->at_us) : json_null());
    json_set(row, "clock", ping != NULL ? json_integer(ping->clock_us) : json_null());
    json_add(rows, row);
    int status = ping != NULL ? EXIT_OK : EXIT_UNREACHABLE;
    if (result != NULL && qo_result_code(result) == QO_CODE_WRONG_CLUSTER) {
        fprintf(stderr, "quorderctl: wrong_cluster: %s\n", qo_result_failure(result)->message);
        status = EXIT_ERROR;
    } else if (ping == NULL) {
        const struct qo_failure *failure = result != NULL ? qo_result_failure(result) : NULL;
        enum qo_code code = QO_CODE_UNREACHABLE;
        if (failure != NULL && ctl_exit_status(QO_OUTCOME_REFUSED, failure->code) == EXIT_DENIED) {
            status = EXIT_DENIED;
            code = failure->code;
        }
        fprintf(stderr, "quorderctl: %s: %s: %s\n", qo_code_name(code), endpoint,
                failure != NULL ? failure->message : endpoints_why(error));
    }
    qo_result_free(result);
    return status;
}

int
run_ping(struct ctl *ctl)
{
    static const struct table_column columns[] = {
        {"ENDPOINT", "endpoint", TABLE_PLAIN},
        {"RESPONDS", "answers", TABLE_PLAIN},
        {"MICROSECONDS", "round_trip_us", TABLE_PLAIN},
        {"LAST ENTRY", "at", TABLE_TIME},
        {"CLOCK", "clock", TABLE_TIME},
    };
    json_t *rows = json_array();
    int status = EXIT_OK;
    if (ctl->timeout_ms > PING_TIMEOUT_MS) {
        ctl->timeout_ms = PING_TIMEOUT_MS;
    }
    if (ctl->node != NULL) {
        status = ping_node(ctl, ctl->node, rows);
    }
    for (uint32_t i = 0; ctl->node == NULL && i < ctl->endpoints.count; i++) {
        int one = ping_node(ctl, ctl->endpoints.items[i], rows);
        status = one != EXIT_OK ? one : status;
    }
    ctl_print_rows(ctl, rows, columns, sizeof columns / sizeof columns[0]);
    json_decref(rows);
    return status;
}
