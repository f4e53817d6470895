/*
 * The commands `member remove`, `promote`, `demote`, `replace`, `move` and `rebuild`.
 *
 * A change can take a long time, for example until a new member has caught up. The leader works on
 * a change only while a client's request for it is pending, so these commands repeat their request
 * until the change is done.
 *
 * Thread: main.
 */
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "calls.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "cli/previous.h"
#include "cluster/members.h"
#include "commands.h"
#include "common/clock.h"
#include "tools/json.h"

enum {
    /* Time limit of one request, and interval of progress reports on a terminal. */
    REPEAT_MS = 1000,
    PROGRESS_MS = 10000, /* Interval of progress reports if stderr is not a terminal. */
    /* How long `member move` waits until the node listens at its new address, because a node that
     * was just started may not listen yet. */
    LISTEN_WAIT_MS = 2000,
};

struct change {
    const char *action;
    /* The end of the final message, which begins with "Member 4". `done` is used after a change,
     * and `was_done` if nothing had to be changed. */
    const char *done, *was_done;
    int64_t id;
    const char *address; /* NULL unless the action has one. */
};

/* -- Signals --------------------------------------------------------------------------------- */

/* Ends the program after a signal. */
static void
exit_by_signal(int number)
{
    static const char text[] = "\nquorderctl: interrupted. The change stops at its current step; "
                               "rerun the command to resume it.\n";
    ssize_t written = write(STDERR_FILENO, text, sizeof text - 1);
    (void)written;
    _exit(128 + number);
}

static void
handle_signals(void)
{
    const struct sigaction action = {.sa_handler = exit_by_signal};
    (void)sigaction(SIGINT, &action, NULL);
    (void)sigaction(SIGTERM, &action, NULL);
}

/* -- Progress -------------------------------------------------------------------------------- */

/* Finds the member that the change waits for. For a replacement, that is the new member. */
static json_t *
find_member(const struct change *change, json_t *members)
{
    size_t index = 0;
    json_t *member = NULL;
    bool is_replacement = strcmp(change->action, "replace") == 0;
    json_array_foreach(members, index, member)
    {
        const char *address = json_string_value(json_object_get(member, "address"));
        if (is_replacement ? address != NULL && strcmp(address, change->address) == 0
                           : json_integer_value(json_object_get(member, "id")) == change->id) {
            return member;
        }
    }
    return NULL;
}

static void
put_progress(const struct change *change, json_t *members, struct buf *out)
{
    json_t *member = find_member(change, members);
    const char *role = json_string_value(json_object_get(member, "role"));
    json_int_t id = json_integer_value(json_object_get(member, "id"));
    json_t *lag = json_object_get(member, "lag");
    if (member == NULL && change->address != NULL) {
        buf_format(out, "no member has joined at %s yet (quorderd join)", change->address);
    } else if (members_describe_fetch(member, out)) {
        return;
    } else if (role != NULL && strcmp(role, "spare") == 0) {
        buf_format(out, "member %" JSON_INTEGER_FORMAT " has no data yet", id);
    } else if (json_is_integer(lag) && json_integer_value(lag) > 0) {
        buf_format(out,
                   "member %" JSON_INTEGER_FORMAT " is %" JSON_INTEGER_FORMAT " entries behind", id,
                   json_integer_value(lag));
    } else {
        buf_format(out, "the change is not committed yet");
    }
}

/* Prints what the change waits for. On a terminal, each report overwrites the previous one.
 * Otherwise, prints a new line every PROGRESS_MS. `*logged_us` is the time of the last line, or
 * 0. */
static void
print_change_progress(const struct change *change, json_t *members, int64_t *logged_us)
{
    struct buf text = {0};
    int64_t now_us = clock_monotonic_us();
    put_progress(change, members, &text);
    if (isatty(STDERR_FILENO) == 1) {
        (void)dprintf(STDERR_FILENO, "\r\033[KWaiting: %.*s", BYTES_FORMAT(text));
    } else if (*logged_us == 0 || now_us - *logged_us >= PROGRESS_MS * INT64_C(1000)) {
        fprintf(stderr, "Waiting: %.*s.\n", BYTES_FORMAT(text));
        *logged_us = now_us;
    }
    buf_free(&text);
}

/* Prints the progress. Returns false if no node answers. */
static bool
update_progress(struct ctl *ctl, const struct change *change, int64_t *logged_us)
{
    int status = EXIT_OK;
    json_t *members = members_fetch(ctl, true, &status);
    if (members != NULL) {
        print_change_progress(change, members, logged_us);
    }
    json_decref(members);
    return members != NULL;
}

/* -- The change ------------------------------------------------------------------------------ */

static struct qo_result *
send_change(struct ctl *ctl, const struct change *change)
{
    struct qo_request *request = qo_request_new("member.change", QO_EFFECT_WRITE);
    (void)qo_request_set_text(request, "action", change->action);
    (void)qo_request_set_integer(request, "id", change->id);
    if (change->address != NULL) {
        (void)qo_request_set_text(request, "address", change->address);
    }
    if (ctl->given[KEY_FORCE]) {
        (void)qo_request_set_boolean(request, "force", true);
    }
    struct qo_result *result = ctl_call(ctl, request);
    qo_request_free(request);
    return result;
}

/* Returns whether the leader has rejected the change. libquorder reports an unknown outcome if an
 * earlier copy of the request had timed out. But all copies wait for the same change, so the
 * rejection applies to them too. */
static bool
is_rejected(const struct qo_result *result)
{
    return result != NULL && qo_result_outcome(result) != QO_OUTCOME_OK &&
           qo_result_failure(result)->code == QO_CODE_BAD_REQUEST;
}

/* Returns whether the change is neither done nor refused: it is in progress, or the cluster has no
 * leader. */
static bool
is_unfinished(const struct qo_result *result)
{
    if (result == NULL || qo_result_outcome(result) == QO_OUTCOME_OK || is_rejected(result)) {
        return false;
    }
    enum qo_code code = qo_result_failure(result)->code;
    return qo_result_outcome(result) == QO_OUTCOME_UNKNOWN || code == QO_CODE_TIMEOUT ||
           code == QO_CODE_NOT_LEADER || code == QO_CODE_UNAVAILABLE ||
           code == QO_CODE_OVERLOADED || code == QO_CODE_UNREACHABLE;
}

/* Returns whether the request reached a leader, which was still working on the change when the
 * request timed out. The result is then a timeout if it comes from the leader itself, or an unknown
 * outcome if it comes from a member that forwarded the request. */
static bool
had_leader(const struct qo_result *result)
{
    return qo_result_outcome(result) == QO_OUTCOME_UNKNOWN ||
           qo_result_failure(result)->code == QO_CODE_TIMEOUT;
}

/* Prints the result. `is_repeated` means that the request was sent several times. An earlier
 * attempt may then have made the change, so the change is printed as done even if the last answer
 * reports that nothing has changed. */
static void
print_done(const struct ctl *ctl, const struct change *change, const struct qo_result *result,
           bool is_repeated)
{
    struct qo_value changed = {0};
    (void)qo_result_value(result, "changed", &changed);
    changed.boolean = changed.boolean || is_repeated;
    if (ctl->format != FORMAT_TABLE) {
        json_t *object = json_object();
        json_set(object, "id", json_integer(change->id));
        json_set(object, "changed", json_boolean(changed.boolean));
        ctl_print_json(ctl, object);
        json_decref(object);
        return;
    }
    printf("Member %" PRId64 " %s%s%s.\n", change->id,
           changed.boolean ? change->done : change->was_done, change->address != NULL ? " " : "",
           change->address != NULL ? change->address : "");
}

/* Repeats the request until the change is done or refused, or until the cluster has had no leader
 * for the duration of --timeout. */
static int
make_change(struct ctl *ctl, const struct change *change)
{
    uint32_t timeout_ms = ctl->timeout_ms;
    int64_t led_us = clock_monotonic_us(), logged_us = 0;
    uint32_t copies = 0; /* How often the request was sent, including repeats by libquorder. */
    bool has_progress = false;
    ctl->timeout_ms = timeout_ms < REPEAT_MS ? timeout_ms : REPEAT_MS;
    struct qo_result *result = send_change(ctl, change);
    while (is_unfinished(result) && clock_monotonic_us() - led_us < (int64_t)timeout_ms * 1000) {
        copies += qo_result_copies(result);
        if (update_progress(ctl, change, &logged_us) && had_leader(result)) {
            led_us = clock_monotonic_us();
            has_progress = true;
        }
        qo_result_free(result);
        result = send_change(ctl, change);
    }
    ctl->timeout_ms = timeout_ms;
    if (has_progress && isatty(STDERR_FILENO) == 1) {
        (void)dprintf(STDERR_FILENO, "\r\033[K");
    }
    int status = is_rejected(result)
                     ? ctl_report_failure(ctl, QO_OUTCOME_REFUSED, qo_result_failure(result), NULL)
                     : ctl_check_result(ctl, result);
    if (status == EXIT_OK) {
        print_done(ctl, change, result, copies + qo_result_copies(result) > 1);
    }
    qo_result_free(result);
    return status;
}

/* Makes a change after which the member no longer has its address, and prints that address. */
static int
change_address(struct ctl *ctl, const struct change *change)
{
    static const struct previous_field fields[] = {{"address", "address", PREVIOUS_VALUE, NULL},
                                                   {0}};
    int ignored = EXIT_OK;
    json_t *members = members_fetch(ctl, true, &ignored);
    json_t *after =
        strcmp(change->action, "move") == 0 ? json_pack("{s:s}", "address", change->address) : NULL;
    int status = make_change(ctl, change);
    if (status == EXIT_OK && members == NULL) {
        previous_print_unknown("member", ctl->arguments[0], NULL);
    }
    for (size_t i = 0; status == EXIT_OK && i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);
        if (json_integer_at(member, "id") == change->id) {
            (void)previous_print("member", ctl->arguments[0], fields, member, after);
        }
    }
    json_decref(after);
    json_decref(members);
    return status;
}

static int
run_change(struct ctl *ctl, struct change change)
{
    uint64_t id = 0;
    if (!parse_natural("ID", ctl->arguments[0], 1, UINT32_MAX, &id)) {
        return EXIT_USAGE;
    }
    change.id = (int64_t)id;
    handle_signals();
    bool drops_address = change.address != NULL || strcmp(change.action, "remove") == 0;
    return drops_address ? change_address(ctl, &change) : make_change(ctl, &change);
}

/* Warns if only one voter is left, because the other members may not have its latest data. The
 * member `removed` is not counted: the list of members may come from this member itself, which may
 * not know yet that it was removed. */
static void
warn_of_one_voter(struct ctl *ctl, json_int_t removed)
{
    int status = EXIT_OK;
    size_t index = 0, voters = 0;
    json_t *members = members_fetch(ctl, true, &status), *member = NULL;
    json_array_foreach(members, index, member)
    {
        const char *role = json_string_value(json_object_get(member, "role"));
        bool is_other = json_integer_value(json_object_get(member, "id")) != removed;
        voters += is_other && role != NULL && strcmp(role, "voter") == 0 ? 1 : 0;
    }
    json_decref(members);
    if (voters == 1) {
        fprintf(stderr, "quorderctl: only one voter remains. If its host is lost, everything since "
                        "the last backup is lost too. Add members with quorderd join.\n");
    }
}

int
run_member_remove(struct ctl *ctl)
{
    int status =
        run_change(ctl, (struct change){"remove", "was removed", "was already removed", 0, NULL});
    if (status == EXIT_OK) {
        warn_of_one_voter(ctl, strtoll(ctl->arguments[0], NULL, 10));
    }
    return status;
}

int
run_member_promote(struct ctl *ctl)
{
    return run_change(ctl,
                      (struct change){"promote", "is now a voter", "is already a voter", 0, NULL});
}

int
run_member_demote(struct ctl *ctl)
{
    return run_change(
        ctl, (struct change){"demote", "no longer has a vote", "already had no vote", 0, NULL});
}

int
run_member_rebuild(struct ctl *ctl)
{
    return run_change(
        ctl, (struct change){"rebuild", "restarts from another member's snapshot", "", 0, NULL});
}

int
run_member_replace(struct ctl *ctl)
{
    if (ctl->with == NULL) {
        fprintf(
            stderr,
            "quorderctl: --with is missing; set it to the address where `quorderd join` runs.\n");
        return EXIT_USAGE;
    }
    return run_change(ctl, (struct change){"replace", "was replaced by the member at",
                                           "was already replaced by the member at", 0, ctl->with});
}

/* Waits until a process listens at the address. Returns 0, or the error after LISTEN_WAIT_MS. */
static int
await_listener(const char *address)
{
    int64_t end_us = clock_monotonic_us() + LISTEN_WAIT_MS * INT64_C(1000);
    int error;
    while ((error = endpoints_probe(address, PROBE_TIMEOUT_MS)) != 0 &&
           clock_monotonic_us() < end_us) {
        (void)poll(NULL, 0, LISTEN_WAIT_MS / 20);
    }
    return error;
}

/* Returns true, and prints an error, if a node other than member `id` answers at the address. The
 * leader makes the same check, but this computer may be able to reach an address that the leader
 * cannot. */
static bool
is_used_by_another_node(struct ctl *ctl, const char *address, const char *id)
{
    if (endpoints_probe(address, PROBE_TIMEOUT_MS) != 0) {
        return false;
    }
    struct qo_request request = {.method = QO_METHOD_STATUS, .node = address};
    struct qo_result *result = ctl_call(ctl, &request);
    const struct qo_status *status = result != NULL && qo_result_outcome(result) == QO_OUTCOME_OK
                                         ? qo_result_status(result)
                                         : NULL;
    bool is_other = status != NULL && status->node_id != strtoull(id, NULL, 10);
    if (is_other) {
        fprintf(stderr,
                "quorderctl: member %" PRIu64
                " of cluster %s already listens at %s; choose another address for member %s\n",
                status->node_id, status->cluster_id, address, id);
    }
    qo_result_free(result);
    return is_other;
}

int
run_member_move(struct ctl *ctl)
{
    const char *id = ctl->arguments[0], *address = ctl->arguments[1];
    if (is_used_by_another_node(ctl, address, id)) {
        return EXIT_ERROR;
    }
    int status =
        run_change(ctl, (struct change){"move", "is now at", "was already at", 0, address});
    (void)fflush(stdout); /* main() reports a failed write. */
    int error = status == EXIT_OK ? await_listener(address) : 0;
    if (error != 0) { /* The node may be about to restart, or the address is mistyped. */
        fprintf(stderr,
                "quorderctl: no process listens at %s: %s. The other members now expect member %s "
                "there: start it there, or rerun the command with the correct address.\n",
                address, endpoints_why(error), id);
    }
    return status;
}
