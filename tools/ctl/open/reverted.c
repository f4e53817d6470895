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
 * Thread: main.
 */
#include <stdio.h>

#include "common/moment.h"
#include "open/opening.h"
#include "tools/json.h"

/* An event or an audit record. `at` is 0 if it was removed. */
struct item {
    json_int_t number, at, epoch;
};

enum match { MATCH_UNKNOWN, MATCH_SAME, MATCH_DIFFERENT };

struct history {
    struct opening *opening;
    json_int_t epoch;    /* Of the report. */
    json_int_t high_seq; /* The cluster's last event. */
};

/* -- The cluster's history --------------------------------------------------------------------- */

static struct item
read_event(const struct history *history, json_int_t seq)
{
    struct item item = {.number = seq};
    json_t *page = opening_find(history->opening, "feed.read",
                                json_pack("{s:I, s:i}", "from_seq", seq, "limit", 1));
    const json_t *event = json_array_get(json_object_get(page, "events"), 0);
    if (json_integer_at(event, "seq") == seq) {
        item.at = json_integer_at(event, "at");
        item.epoch = json_integer_at(event, "epoch");
    }
    json_decref(page);
    return item;
}

/* Binary search for the last event up to a time in the report's epoch. */
static struct item
find_last_event(const struct history *history, json_int_t time)
{
    struct item last = {0};
    for (json_int_t high = history->high_seq; last.number < high;) {
        const struct item event = read_event(history, high - (high - last.number) / 2);
        if (event.epoch <= history->epoch && event.at <= time) {
            last = event;
        } else {
            high = event.number - 1;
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
    json_int_t at = read_event(history, seq).at;
    return at == 0                               ? MATCH_UNKNOWN
           : at == json_integer_at(wanted, "at") ? MATCH_SAME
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

static json_t *
describe_new_events(json_int_t fork_seq, json_int_t last_seq)
{
    return last_seq <= fork_seq
               ? json_string("The cluster has written no event since the revert.")
               : json_sprintf("Between the revert and the recovery, the cluster has written the "
                              "events %lld to %lld. They reuse the ids of lost events, so "
                              "receivers may have dropped them as duplicates.",
                              fork_seq + 1, last_seq);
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
        (void)reject_report(opening, "the cluster has no write in common with the report's backup; "
                                     "check the endpoints, or restore that backup instead");
        return;
    }
    json_add(opening->obstacles,
             json_sprintf("The report does not begin at the last write that the cluster shares "
                          "with the backup. Restore the backup again with `--until %s`, and use "
                          "that report.",
                          text));
    json_add(opening->obstacles, describe_new_events(event.number, last_seq));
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
        return reject_report(opening,
                             "the report belongs to another cluster: this one has no write of its "
                             "epoch. Check the endpoints and the backup. If the snapshot is from "
                             "before a restore or a recovery, restore to its time");
    }
    if (audit_match == MATCH_DIFFERENT ||
        match_event(history, json_object_get(point, "event")) == MATCH_DIFFERENT) {
        advise_fork(history, json_integer_at(point, "at"), last.number);
        return false;
    }
    if (match_audit(history, json_object_get(point, "next_audit")) == MATCH_SAME ||
        match_event(history, json_object_get(point, "next_event")) == MATCH_SAME) {
        int64_t end = 0;
        (void)moment_read(opening_text(opening->report, "known_until"), &end);
        advise_fork(history, end, last.number);
        return false;
    }
    json_add(opening->notes, describe_new_events(json_integer_at(point, "seq"), last.number));
    return true;
}

bool
opening_check_reverted(struct opening *opening)
{
    const json_t *point = json_object_get(opening->report, "restore_point");
    struct history history = {.opening = opening, .epoch = json_integer_at(point, "epoch")};
    if (history.epoch == 0) {
        return reject_report(opening,
                             "--reverted needs the report of a restore of the backup, by this "
                             "release and without --skip-report");
    }
    if (opening->is_closed && opening->ctl->secret_file == NULL) {
        return reject_report(opening, "--reverted reads the events of the closed cluster; start "
                                      "the members with a secret, and add --secret-file");
    }
    json_t *feed = opening_call(opening, "feed.read", QO_EFFECT_NONE, NULL);
    bool is_recovered = json_integer_at(feed, "epoch") != history.epoch;
    history.high_seq = json_integer_at(feed, "high_seq");
    json_decref(feed);
    if (!is_recovered) {
        return reject_report(opening, "the cluster is still in the report's epoch; first run "
                                      "`quorderd recover --closed`, as "
                                      "docs/operate/runbooks/reverted-cluster.md describes");
    }
    return check_point(&history, point);
}
