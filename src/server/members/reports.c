/* See reports.h. Thread: loop. */
#include "reports.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "common/log.h"
#include "consensus/parcels.h"
#include "process/build_version.h"

struct received_report {
    uint32_t id; /* The sender; 0 if the slot is free. */
    struct report report;
};

struct reports {
    struct node *node;
    struct received_report received[QO_MEMBERS_MAX];
    /* From the latest report of a leader: its id, the arrival time, and its view of each member. */
    uint32_t leader;
    int64_t leader_us;
    uint32_t views_count;
    struct {
        uint32_t id;
        struct reports_view view;
    } views[QO_MEMBERS_MAX];
    /* When each member gets its next report, in the same order as consensus_status.members. */
    int64_t next_us[QO_MEMBERS_MAX];
    int64_t next_progress_us; /* When the progress of a rebuild is logged next. */
    bool reported_abstaining;
};

static bool
is_fresh(struct node *node, int64_t told_us)
{
    return told_us != 0 && node_now_us(node) - told_us <= 3 * QO_REPORT_MS * INT64_C(1000);
}

/* A member that has started without a log knows the leader only from the leader's reports. */
uint32_t
reports_leader(struct node *node, const struct consensus_status *status)
{
    const struct reports *reports = node->reports;
    bool is_recent = status->needs_rebuild && is_fresh(node, reports->leader_us);
    return status->leader_id == 0 && is_recent ? reports->leader : status->leader_id;
}

/* -- Views of members -------------------------------------------------------------------------- */

static enum reports_state
own_state(const struct consensus_status *status)
{
    if (status->needs_rebuild) {
        return REPORTS_NEEDS_REBUILD;
    }
    return status->state == CONSENSUS_LEADER      ? REPORTS_LEADER
           : status->state == CONSENSUS_CANDIDATE ? REPORTS_CANDIDATE
                                                  : REPORTS_FOLLOWER;
}

/* A spare (joins.h) receives no entries, so only its reports show that it is reachable. */
static struct reports_view
view_of_follower(struct node *node, const struct consensus_status *status,
                 const struct consensus_member_status *member)
{
    const struct report *report = reports_of(node, member->id);
    bool reachable = member->reachable || (member->role == CONSENSUS_SPARE && report != NULL);
    bool lacks = member->needs_rebuild || (report != NULL && report->fetching > 0);
    struct reports_view view = {.role = member->role,
                                .state = !reachable ? REPORTS_UNREACHABLE
                                         : lacks    ? REPORTS_NEEDS_REBUILD
                                                    : REPORTS_FOLLOWER};
    if (member->match_index > 0) { /* The member has answered in this term. */
        uint64_t last = status->last_index;
        view.lag =
            (struct wire_known){true, last > member->match_index ? last - member->match_index : 0};
    }
    return view;
}

struct reports_view
reports_view(struct node *node, const struct consensus_status *status,
             const struct consensus_member_status *member)
{
    const struct reports *reports = node->reports;
    struct reports_view view = {.role = member->role};
    if (member->id == node->identity->node_id) {
        uint64_t applied = engine_applied_index(node->engine);
        uint64_t committed = status->committed_index;
        view.state = own_state(status);
        view.lag = (struct wire_known){true, committed > applied ? committed - applied : 0};
        return view;
    }
    if (status->state == CONSENSUS_LEADER) {
        return view_of_follower(node, status, member);
    }
    bool is_recent =
        is_fresh(node, reports->leader_us) && reports->leader == reports_leader(node, status);
    for (uint32_t i = 0; is_recent && i < reports->views_count; i++) {
        if (reports->views[i].id == member->id) {
            return reports->views[i].view;
        }
    }
    view.state = member->id == status->leader_id ? REPORTS_LEADER : REPORTS_UNKNOWN;
    return view;
}

/* -- Sending ----------------------------------------------------------------------------------- */

static void
describe_this_node(struct node *node, struct report *report)
{
    struct rebuild_progress progress = rebuild_progress(node->rebuild);
    *report = (struct report){
        .received_us = node_now_us(node),
        .disk_free = node->disk_free,
        .disk_reserve = node->disk_reserve,
        .fetched = progress.from != 0 ? progress.bytes : 0,
        .fetching = progress.from != 0 ? progress.bytes_total : 0,
        .fetch_rate = progress.from != 0 ? progress.rate : 0,
        .abstains = consensus_abstains(node->consensus),
    };
    (void)snprintf(report->version, sizeof report->version, "%s", build_version());
}

static void
append_views(struct node *node, const struct consensus_status *status, struct buf *out)
{
    bool leads = status->state == CONSENSUS_LEADER;
    buf_put_u8(out, (uint8_t)(leads ? status->members_count : 0));
    for (uint32_t i = 0; leads && i < status->members_count; i++) {
        struct reports_view view = reports_view(node, status, &status->members[i]);
        buf_put_le32(out, status->members[i].id);
        buf_put_u8(out, (uint8_t)view.role);
        buf_put_u8(out, (uint8_t)view.state);
        buf_put_le64(out, view.lag.known ? view.lag.value : UINT64_MAX);
    }
}

static void
append_report(struct node *node, const struct consensus_status *status, struct buf *out)
{
    struct report own;
    QO_PRE(out->size == 0);
    describe_this_node(node, &own);
    buf_put_bytes8(out, bytes_text(own.version));
    const uint64_t numbers[] = {own.disk_free, own.disk_reserve, own.fetched, own.fetching,
                                own.fetch_rate};
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        buf_put_le64(out, numbers[i]);
    }
    append_views(node, status, out);
    buf_put_u8(out, own.abstains ? 1 : 0);
    QO_POST(out->size > 0); /* send_reports() takes an empty buffer to mean "not built yet". */
    node->reports->reported_abstaining = own.abstains;
}

/* Sends a report to each member whose report is due, or to every member if `all` is set. If a
 * member is not connected, its report stays due and is sent at the first tick after it connects.
 * Until then, that member answers status requests with the last report that it has received from
 * this node, which may be from before a restart of this node. */
static void
send_reports(struct node *node, int64_t now_us, bool all)
{
    struct consensus_status status;
    struct buf out = {0};
    consensus_status(node->consensus, &status);
    for (uint32_t i = 0; i < status.members_count; i++) {
        uint32_t id = status.members[i].id;
        int64_t *next_us = &node->reports->next_us[i];
        if (id == node->identity->node_id || (!all && now_us < *next_us)) {
            continue;
        }
        if (out.size == 0) {
            append_report(node, &status, &out);
        }
        if (consensus_send_parcel(node->consensus, id, PARCEL_REPORT, buf_bytes(&out))) {
            *next_us = now_us + QO_REPORT_MS * INT64_C(1000);
        }
    }
    buf_free(&out);
}

/* -- Receiving --------------------------------------------------------------------------------- */

/* Returns the slot with the report of the member `id`. If there is none, returns the slot with the
 * oldest report, which the caller may overwrite. */
static struct received_report *
find_slot(struct reports *reports, uint32_t id)
{
    struct received_report *oldest = &reports->received[0];
    QO_PRE(id != 0);
    for (uint32_t i = 0; i < QO_MEMBERS_MAX; i++) {
        struct received_report *slot = &reports->received[i];
        if (slot->id == id) {
            return slot;
        }
        oldest = slot->report.received_us < oldest->report.received_us ? slot : oldest;
    }
    return oldest;
}

static void
read_views(struct reports *reports, uint32_t from, struct cursor *cursor)
{
    QO_PRE(from != 0 && from != reports->node->identity->node_id);
    uint32_t count = cursor_u8(cursor);
    if (count == 0 || count > QO_MEMBERS_MAX) {
        return;
    }
    reports->leader = from;
    reports->leader_us = node_now_us(reports->node);
    reports->views_count = count;
    for (uint32_t i = 0; i < count; i++) {
        reports->views[i].id = cursor_le32(cursor);
        uint8_t role = cursor_u8(cursor), state = cursor_u8(cursor);
        uint64_t lag = cursor_le64(cursor);
        reports->views[i].view = (struct reports_view){
            .role = role <= CONSENSUS_SPARE ? (enum consensus_role)role : CONSENSUS_SPARE,
            .state = state <= REPORTS_NEEDS_REBUILD ? (enum reports_state)state : REPORTS_UNKNOWN,
            .lag = {lag != UINT64_MAX, lag != UINT64_MAX ? lag : 0}};
    }
}

void
reports_parcel(struct node *node, uint32_t from, struct bytes body)
{
    struct reports *reports = node->reports;
    struct cursor cursor = cursor_of(body);
    struct bytes version = cursor_bytes8(&cursor);
    struct report report = {.received_us = node_now_us(node)};
    uint64_t *const numbers[] = {&report.disk_free, &report.disk_reserve, &report.fetched,
                                 &report.fetching, &report.fetch_rate};
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        *numbers[i] = cursor_le64(&cursor);
    }
    if (cursor.failed) {
        return;
    }
    (void)snprintf(report.version, sizeof report.version, "%.*s", BYTES_FORMAT(version));
    read_views(reports, from, &cursor);
    report.abstains = cursor_u8(&cursor) == 1;
    struct received_report *slot = find_slot(reports, from);
    *slot = (struct received_report){from, report};
}

const struct report *
reports_of(struct node *node, uint32_t id)
{
    struct received_report *slot = find_slot(node->reports, id);
    if (id == node->identity->node_id) {
        slot->id = id;
        describe_this_node(node, &slot->report);
    }
    return slot->id == id && is_fresh(node, slot->report.received_us) ? &slot->report : NULL;
}

/* -- Ticks ------------------------------------------------------------------------------------- */

static void
log_rebuild_progress(struct node *node)
{
    struct rebuild_progress progress = rebuild_progress(node->rebuild);
    if (progress.from == 0 || progress.bytes_total == 0) {
        return;
    }
    QO_ASSERT(progress.bytes <= progress.bytes_total);
    uint64_t left = progress.bytes_total - progress.bytes;
    log_line(LOG_INFO, "state_fetching",
             "member=%u bytes=%" PRIu64 " of=%" PRIu64 " bytes_a_second=%" PRIu64
             " seconds_left=%" PRIu64,
             progress.from, progress.bytes, progress.bytes_total, progress.rate,
             progress.rate > 0 ? (left + progress.rate - 1) / progress.rate : 0);
}

void
reports_tick(struct node *node, int64_t now_us)
{
    struct reports *reports = node->reports;
    bool begins_to_abstain = !reports->reported_abstaining && consensus_abstains(node->consensus);
    send_reports(node, now_us, begins_to_abstain);
    if (now_us >= reports->next_progress_us) {
        reports->next_progress_us = now_us + QO_REPORT_FETCH_MS * INT64_C(1000);
        log_rebuild_progress(node);
    }
}

struct reports *
reports_open(struct node *node)
{
    struct reports *reports = mem_zalloc(sizeof *reports);
    reports->node = node;
    return reports;
}
