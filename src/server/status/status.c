/* Answers ping and cluster.status. Thread: loop; read_store_sizes() on a reader. */
#include "access/exposure.h"
#include "common/assert.h"
#include "common/clock.h"
#include "common/limits.h"
#include "members/members.h"
#include "members/reports.h"
#include "requests/closed.h"
#include "requests/handler.h"
#include "requests/readers.h"
#include "requests/reading.h"
#include "status/connections.h"
#include "store/index.h"
#include "wire/response.h"

enum { SIZES_MAX = 32 };

static void
answer_ping(struct node *node, struct request *request, const struct wire_request *wire)
{
    (void)wire;
    const struct wire_ping ping = {.at = node->view->time, .clock = clock_wall_us()};
    struct buf *out = request_result_begin(node, request);
    wire_put_ping(out, &ping);
    request_finish(node, request);
}

HANDLER(WIRE_PING) = {.start = answer_ping};

/* -- cluster.status ---------------------------------------------------------------------------- */

struct size_list {
    struct wire_store_size items[SIZES_MAX];
    uint32_t count;
};

static void
add_size(void *context, const char *name, uint64_t bytes)
{
    struct size_list *sizes = context;
    if (sizes->count < SIZES_MAX) {
        sizes->items[sizes->count++] = (struct wire_store_size){bytes_text(name), bytes};
    }
}

static void
read_store_sizes(struct reading *reading)
{
    store_sizes(reading->store, add_size, reading->job->context);
    const struct store_index_builds builds = store_index_builds(reading->view);
    add_size(reading->job->context, "index_builds", builds.count);
    add_size(reading->job->context, "index_backlog", builds.backlog);
}

static struct bytes
role_name(enum consensus_role role)
{
    switch (role) {
    case CONSENSUS_VOTER:
        return bytes_text("voter");
    case CONSENSUS_STANDBY:
        return bytes_text("standby");
    case CONSENSUS_SPARE:
        return bytes_text("spare");
    }
    return BYTES_NONE;
}

static struct bytes
state_name(enum reports_state state)
{
    switch (state) {
    case REPORTS_LEADER:
        return bytes_text("leader");
    case REPORTS_FOLLOWER:
        return bytes_text("follower");
    case REPORTS_CANDIDATE:
        return bytes_text("candidate");
    case REPORTS_UNREACHABLE:
        return bytes_text("unreachable");
    case REPORTS_NEEDS_REBUILD:
        return bytes_text("needs_rebuild");
    case REPORTS_UNKNOWN:
        break;
    }
    return BYTES_NONE;
}

static void
describe_report(const struct report *report, struct wire_member *out)
{
    out->version = bytes_text(report->version);
    out->disk = (struct wire_known){true, report->disk_free};
    out->disk_reserve = (struct wire_known){true, report->disk_reserve};
    out->fetches = report->fetching > 0;
    out->fetched = (int64_t)report->fetched;
    out->fetching = (int64_t)report->fetching;
    out->fetch_rate = (int64_t)report->fetch_rate;
}

static struct wire_member
describe_member(struct node *node, const struct consensus_status *status,
                const struct consensus_member_status *member)
{
    const struct reports_view view = reports_view(node, status, member);
    const struct report *report = reports_of(node, member->id);
    struct wire_member described = {
        .id = member->id,
        .address = bytes_text(member->address),
        .role = role_name(view.role),
        .state = state_name(view.state),
        .lag = view.lag,
        .clock = member->clock_off_ms,
        .has_clock = member->clock_known,
        .differs_at = (int64_t)member->differs_at,
        .differs = member->differs_at != 0,
        .leads_last = member->leads_last,
        .damaged = member->damaged,
    };
    if (member->id == node->identity->node_id) {
        described.applied_index = (struct wire_known){true, engine_applied_index(node->engine)};
        described.committed_index = (struct wire_known){true, status->committed_index};
    }
    if (report != NULL) {
        describe_report(report, &described);
    }
    return described;
}

static struct bytes
leader_address(struct node *node, const struct consensus_status *status)
{
    const struct consensus_member_status *leader =
        members_find(status, reports_leader(node, status));
    return leader != NULL ? bytes_text(leader->address) : node_leader_address(node);
}

static void
answer_status(struct node *node, struct read_job *job)
{
    struct size_list *sizes = job->context;
    struct consensus_status status;
    QO_PRE(sizes != NULL);
    struct wire_member members[QO_MEMBERS_MAX];
    char digest[2 * sizeof node->view->digest.bytes + 1], closure[CLOSURE_TEXT_SIZE];
    closure_to_text(node->view->closure.id, closure);
    add_size(sizes, "disk_free", node->disk_free);
    add_size(sizes, "disk_reserve", node->disk_reserve);
    consensus_status(node->consensus, &status);
    add_size(sizes, "log", status.log_bytes);
    for (uint32_t i = 0; i < status.members_count; i++) {
        members[i] = describe_member(node, &status, &status.members[i]);
    }
    hash_hex(bytes_make(node->view->digest.bytes, sizeof node->view->digest.bytes), digest);
    struct buf change = {0}, tools = {0};
    bool changes = members_describe_change(node, &change);
    const int64_t doubted_time = engine_doubted_time(node->engine);
    const struct wire_status answer = {
        .cluster_id = bytes_text(node->identity->cluster_id),
        .node_id = node->identity->node_id,
        .leader = leader_address(node, &status),
        .term = status.term,
        .epoch = node->view->epoch,
        .shards = node->identity->shards,
        .members = members,
        .members_count = status.members_count,
        .digest_index = node->view->index,
        .digest_value = bytes_text(digest),
        .store = sizes->items,
        .store_count = sizes->count,
        .level = node->view->level,
        .time_ahead_ms = (uint64_t)engine_time_ahead_us(node->engine) / 1000,
        .has_doubted_time = doubted_time != 0,
        .doubted_time = doubted_time,
        .uptime_s = (uint64_t)(node_now_us(node) - node->started_us) / 1000000,
        .change = changes ? buf_bytes(&change) : BYTES_NONE,
        .older_tools = connections_older_tools(node, job->request, &tools),
        .timeouts_paused = node->view->timeouts_paused,
        .insecure = exposure_is_open(node),
        .closed = node_is_closed(node) ? bytes_text(closure) : BYTES_NONE,
    };
    struct buf *out = request_result_begin(node, job->request);
    wire_put_status(out, &answer);
    request_answer_end(node, job->request);
    buf_free(&change);
    buf_free(&tools);
    read_job_drop(node, job);
}

static void
start_status(struct node *node, struct request *request, const struct wire_request *wire)
{
    (void)wire;
    struct read_job *job = read_job_new(node, request, 0);
    if (job == NULL) {
        return;
    }
    job->context = arena_zalloc(&job->arena, sizeof(struct size_list));
    job->run = read_store_sizes;
    job->done = answer_status;
    readers_submit(node, job);
}

HANDLER(WIRE_CLUSTER_STATUS) = {.start = start_status, .needs_principal = true};
