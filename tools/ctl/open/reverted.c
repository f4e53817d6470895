/*
 * Checks the report of `cluster open --reverted`. A cluster that was reverted to a disk snapshot
 * shares its history with its backup up to the *fork*. The report must come from a restore to
 * exactly that point. A later one misses erasures. An earlier one misses the revocation of a token
 * that was issued between it and the fork.
 *
 * Events and audit records are identified by number and time, which erasure does not change. All
 * writes since the revert are later than the end of the backup, so the times also show where the
 * fork is. That result is only advice, because a reverted host's clock may have been wrong.
 *
 * An event that retention has removed could be from either history. So the report must begin at the
 * last shared write that the cluster still has, and may then list a few shared events as lost.
 * Retention resumes after the opening, and can remove that write too. So the opening marks its
 * report with the new epoch, and a rerun does not check a marked report again.
 *
 * Thread: main.
 */
#include <stdio.h>

#include "calls.h"
#include "cli/failures.h"
#include "common/moment.h"
#include "open/opening.h"
#include "tools/json.h"
#include "tools/older.h"

/* An event, or zeros. */
struct item {
    json_int_t number, at, epoch;
};

enum match { MATCH_UNKNOWN, MATCH_SAME, MATCH_DIFFERENT };

struct history {
    struct opening *opening;
    json_int_t epoch;    /* Of the report. */
    json_int_t high_seq; /* The cluster's last event. */
    json_t *machines;    /* Of keep.status. */
};

/* -- The cluster's history --------------------------------------------------------------------- */

/* Reads one page from `*from_in_out` on, and advances that position. */
static struct item
read_page(const struct history *history, uint64_t *from_in_out)
{
    struct opening *opening = history->opening;
    struct item item = {0};
    struct qo_request *read = qo_request_new("feed.read", QO_EFFECT_NONE);
    uint64_t end = older_select(history->machines, from_in_out, read);
    (void)qo_request_set_integer(read, "from_seq", (int64_t)*from_in_out);
    (void)qo_request_set_integer(read, "limit", 1);
    struct qo_result *page = ctl_call(opening->ctl, read);
    opening->status = ctl_check_result(opening->ctl, page);
    if (opening->status == EXIT_OK) {
        size_t count = 0;
        const struct qo_event *event = qo_result_events(page, &count);
        uint64_t next = qo_result_page(page)->next_seq;
        if (count > 0 && event->seq < end) {
            item = (struct item){(json_int_t)event->seq, event->at_us, (json_int_t)event->epoch};
        }
        *from_in_out = next <= *from_in_out ? UINT64_MAX : next < end ? next : end;
    }
    qo_result_free(page);
    qo_request_free(read);
    return item;
}

/* Returns the first event from `seq` on that retention has left. */
static struct item
read_event_from(const struct history *history, json_int_t seq)
{
    struct item item = {0};
    for (uint64_t from = (uint64_t)seq; item.number == 0 && from <= (uint64_t)history->high_seq &&
                                        history->opening->status == EXIT_OK;) {
        item = read_page(history, &from);
    }
    return item;
}

static bool
is_up_to(const struct history *history, struct item event, json_int_t time)
{
    return event.number != 0 && event.epoch <= history->epoch && event.at <= time;
}

/* Binary search for the last event up to a time in the report's epoch. */
static struct item
find_last_event(const struct history *history, json_int_t time)
{
    struct item last = {0};
    for (json_int_t high = history->high_seq; last.number < high;) {
        json_int_t middle = high - (high - last.number) / 2;
        const struct item event = read_event_from(history, middle);
        if (is_up_to(history, event, time)) {
            last = event;
        } else {
            high = middle - 1;
        }
    }
    return last;
}

/* Returns the time of the last audit record up to `time`, or 0. */
static json_int_t
find_last_audit(const struct history *history, json_int_t time)
{
    json_int_t found = 0, next = 0;
    do {
        json_t *page = opening_call(history->opening, "audit.read", QO_EFFECT_NONE,
                                    json_pack("{s:b, s:i, s:o*}", "descending", true, "limit",
                                              (int)QO_LIMIT_MAX, "from",
                                              next != 0 ? json_integer(next) : NULL));
        const json_t *records = json_object_get(page, "records");
        for (size_t i = 0; i < json_array_size(records) && found == 0; i++) {
            json_int_t at = json_integer_at(json_array_get(records, i), "at");
            found = at <= time ? at : 0;
        }
        next = json_integer_at(page, "next");
        json_decref(page);
    } while (found == 0 && next != 0);
    return found;
}

/* `wanted` is an item of the report's `restore_point`, and may be null. */
static enum match
match_event(const struct history *history, const json_t *wanted)
{
    json_int_t seq = json_integer_at(wanted, "number");
    if (seq <= 0 || seq > history->high_seq) {
        return seq <= 0 ? MATCH_UNKNOWN : MATCH_DIFFERENT;
    }
    const struct item event = read_event_from(history, seq);
    return event.number != seq                         ? MATCH_UNKNOWN
           : event.at == json_integer_at(wanted, "at") ? MATCH_SAME
                                                       : MATCH_DIFFERENT;
}

static enum match
match_audit(const struct history *history, const json_t *wanted)
{
    json_int_t number = json_integer_at(wanted, "number");
    if (number <= 0) {
        return MATCH_UNKNOWN;
    }
    json_t *page = opening_call(history->opening, "audit.read", QO_EFFECT_NONE,
                                json_pack("{s:I, s:i}", "from", number, "limit", 1));
    const json_t *record = json_array_get(json_object_get(page, "records"), 0);
    enum match match = json_integer_at(record, "number") > number ? MATCH_UNKNOWN
                       : json_integer_at(record, "at") == json_integer_at(wanted, "at")
                           ? MATCH_SAME
                           : MATCH_DIFFERENT;
    json_decref(page);
    return match;
}

/* -- The check --------------------------------------------------------------------------------- */

static bool
reject_report(struct opening *opening, const char *reason)
{
    if (opening->status == EXIT_OK) {
        fprintf(stderr, "quorderctl: %s.\n", reason);
        opening->status = EXIT_ERROR;
    }
    return false;
}

/* Describes the events after `fork_seq` in the report's epoch. `last_seq` is the last of that epoch
 * that retention has left. */
static json_t *
describe_new_events(const struct history *history, json_int_t fork_seq, json_int_t last_seq)
{
    json_int_t recovered = read_event_from(history, last_seq + 1).number;
    json_int_t end = recovered != 0 ? recovered - 1 : history->high_seq;
    if (end <= fork_seq) {
        return json_string("The cluster has written no event since the revert.");
    }
    json_int_t first = read_event_from(history, fork_seq + 1).number;
    first = first != 0 && first <= end ? first : end + 1;
    json_t *removed = json_sprintf(
        " Retention has removed the events before %lld, so they could not be compared. Some of "
        "them may predate the snapshot, and are then not lost, although the report lists them.",
        first);
    json_t *text =
        json_sprintf("Between the revert and the recovery, the cluster has written the "
                     "events %lld to %lld. They reuse the ids of lost events, so "
                     "receivers may have dropped them as duplicates.%s",
                     fork_seq + 1, end, first > fork_seq + 1 ? json_string_value(removed) : "");
    json_decref(removed);
    return text;
}

/* `time` is between the fork and the revert. */
static void
advise_fork(const struct history *history, json_int_t time, json_int_t last_seq)
{
    char text[MOMENT_TEXT_SIZE];
    struct opening *opening = history->opening;
    const struct item event = find_last_event(history, time);
    json_int_t fork = find_last_audit(history, time);
    fork = event.at > fork ? event.at : fork;
    moment_to_text(fork, text);
    if (fork == 0) {
        (void)reject_report(opening,
                            "the cluster has no write in common with the report's backup; check "
                            "the endpoints. If they are correct, restore the cluster from that "
                            "backup, as docs/operate/runbooks/back-up-and-restore.md describes");
        return;
    }
    json_add(opening->obstacles,
             json_sprintf("The report does not begin at the last write that the cluster shares "
                          "with the backup. Restore the backup again with `--until %s`, and use "
                          "that report.",
                          text));
    json_add(opening->obstacles, describe_new_events(history, event.number, last_seq));
}

/* Finds out whether the cluster has the last write of the restore point, and so all earlier ones.
 */
static enum match
match_point(const struct history *history, const json_t *point)
{
    const json_t *audit = json_object_get(point, "audit"), *event = json_object_get(point, "event");
    enum match audit_match = match_audit(history, audit), event_match = match_event(history, event);
    json_int_t audit_at = json_integer_at(audit, "at"), event_at = json_integer_at(event, "at");
    if (!json_is_object(event) && json_integer_at(point, "seq") > 0) {
        event_at = json_integer_at(point, "at"); /* The backup's retention has removed it. */
    }
    /* The events of one entry share their time, so any of them stands for a removed one. */
    if (event_match == MATCH_UNKNOWN && event_at != 0 &&
        find_last_event(history, event_at).at == event_at) {
        event_match = MATCH_SAME;
    }
    if (audit_match == MATCH_DIFFERENT || event_match == MATCH_DIFFERENT) {
        return MATCH_DIFFERENT;
    }
    bool has_last = (audit_match == MATCH_SAME && audit_at >= event_at) ||
                    (event_match == MATCH_SAME && event_at >= audit_at);
    return has_last ? MATCH_SAME : MATCH_UNKNOWN;
}

/* Reports whether the cluster has a write of the backup after the restore point. `end` is the time
 * at which the backup of that epoch ends. */
static bool
has_later_write(const struct history *history, const json_t *point, json_int_t end)
{
    enum match event_match = match_event(history, json_object_get(point, "next_event"));
    if (event_match == MATCH_UNKNOWN) {
        const struct item next = read_event_from(history, json_integer_at(point, "seq") + 1);
        event_match = is_up_to(history, next, end) ? MATCH_SAME : MATCH_DIFFERENT;
    }
    return event_match == MATCH_SAME ||
           match_audit(history, json_object_get(point, "next_audit")) == MATCH_SAME;
}

static bool
check_point(const struct history *history, const json_t *point)
{
    struct opening *opening = history->opening;
    const json_t *audit = json_object_get(point, "audit");
    enum match audit_match = match_audit(history, audit);
    const struct item last = find_last_event(history, INT64_MAX);
    /* A clone shares the earlier history, but not the epoch, whose number is its first second. */
    if (last.epoch != history->epoch &&
        (audit_match != MATCH_SAME || json_integer_at(audit, "at") / 1000000 < history->epoch)) {
        return reject_report(
            opening, "the report belongs to another cluster or epoch, or the cluster has no event "
                     "to compare with it; check the endpoints and the backup. If they are correct, "
                     "restore the backup again with --until set to the disk snapshot's time, and "
                     "use that report");
    }
    if (match_point(history, point) != MATCH_SAME) {
        advise_fork(history, json_integer_at(point, "at"), last.number);
        return false;
    }
    json_int_t end = json_integer_at(point, "epoch_end");
    if (has_later_write(history, point, end)) {
        advise_fork(history, end, last.number);
        return false;
    }
    if (!json_is_object(json_object_get(point, "next_event")) &&
        !json_is_object(json_object_get(point, "next_audit"))) {
        json_add(opening->notes,
                 json_string("The cluster has lost no write of this backup. If you have recovered "
                             "a member that was not reverted, the new writes are only in the old "
                             "directories of the reverted members: recover one of these instead."));
    }
    return true;
}

bool
opening_check_reverted(struct opening *opening)
{
    const json_t *point = json_object_get(opening->report, "restore_point");
    struct history history = {.opening = opening, .epoch = json_integer_at(point, "epoch")};
    if (history.epoch == 0) {
        return reject_report(opening,
                             "--reverted cannot use this report; create a new lost.json with this "
                             "release's `quorderd restore`, without --skip-report");
    }
    if (opening->is_closed && opening->ctl->secret_file == NULL) {
        return reject_report(opening, "--reverted reads the events of the closed cluster; start "
                                      "the members with a secret, and add --secret-file");
    }
    json_t *feed = opening_call(opening, "feed.read", QO_EFFECT_NONE, NULL);
    opening->epoch = json_integer_at(feed, "epoch");
    history.high_seq = json_integer_at(feed, "high_seq");
    json_decref(feed);
    if (opening->epoch == history.epoch) {
        return reject_report(opening, "the cluster is still in the report's epoch; first run "
                                      "`quorderd recover`, as "
                                      "docs/operate/runbooks/reverted-cluster.md describes");
    }
    const json_int_t marked = json_integer_at(opening->report, "applied_to_epoch");
    if (marked != 0 && marked != opening->epoch) {
        return reject_report(opening, "this report was applied before the cluster's last recovery, "
                                      "so it can miss later erasures; restore the backup again, "
                                      "and use that report");
    }
    json_t *retention = opening_call(opening, "keep.status", QO_EFFECT_NONE, NULL);
    history.machines = json_object_get(retention, "machines");
    const json_int_t last_seq = find_last_event(&history, INT64_MAX).number;
    bool is_accepted = (marked != 0 && !opening->is_closed) || check_point(&history, point);
    if (is_accepted) {
        json_add(opening->notes,
                 describe_new_events(&history, json_integer_at(point, "seq"), last_seq));
    }
    json_decref(retention);
    return is_accepted;
}
