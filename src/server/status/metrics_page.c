/* See metrics_page.h. Thread: loop. */
#include "metrics_page.h"

#include <inttypes.h>
#include <stdio.h>

#include "access/exposure.h"
#include "backup/backups.h"
#include "common/assert.h"
#include "common/clock.h"
#include "common/histogram.h"
#include "consumers/gauges.h"
#include "feed/feeds.h"
#include "health.h"
#include "machine/machine.h"
#include "orders/ages.h"
#include "process/scrubber.h"
#include "queues/queue.h"
#include "requests/metrics.h"
#include "resources/sums.h"
#include "retention/cleans.h"
#include "sessions/certificate.h"
#include "sessions/session.h"
#include "store/damage.h"
#include "store/room.h"

/* Data that is collected once for all metrics. */
struct metrics_sources {
    struct node *node;
    struct buf *out;
    const char *name; /* The metric that is being written. */
    struct consensus_status log;
    struct feeds_status feeds;
    const struct engine_counts *counts;
    uint64_t memory;
};

/* -- Samples ----------------------------------------------------------------------------------- */

static void
sample_integer(const struct metrics_sources *r, uint64_t value)
{
    buf_format(r->out, "quorder_%s %" PRIu64 "\n", r->name, value);
}

static void
sample_seconds(const struct metrics_sources *r, int64_t value_us)
{
    buf_format(r->out, "quorder_%s %.6f\n", r->name, (double)value_us / 1e6);
}

/* `histogram` is NULL on a member that has no log yet, because it is still copying the state of
 * another member. */
static void
sample_durations(const struct metrics_sources *r, const struct histogram *histogram)
{
    if (histogram != NULL) {
        histogram_put(r->out, "quorder_", r->name, "", histogram, &histogram_us);
    }
}

/* -- Samples with labels ----------------------------------------------------------------------- */

static void
sample_member_lag(const struct metrics_sources *r)
{
    for (uint32_t i = 0; i < r->log.members_count; i++) {
        const struct consensus_member_status *member = &r->log.members[i];
        if (member->known && r->log.state == CONSENSUS_LEADER) {
            uint64_t lag = r->log.last_index > member->match_index
                               ? r->log.last_index - member->match_index
                               : 0;
            buf_format(r->out, "quorder_%s{member=\"%u\"} %" PRIu64 "\n", r->name, member->id, lag);
        }
    }
}

/* Writes all counters, even those that are 0, because Prometheus does not see an increase if a
 * counter first appears with the value 1. */
static void
sample_requests(const struct metrics_sources *r)
{
    const struct metrics *metrics = r->node->metrics;
    for (uint32_t method = 0; method < WIRE_METHODS_COUNT; method++) {
        struct bytes name = wire_method_name((enum wire_method)method);
        for (uint32_t i = 0; i < METRICS_ERRORS; i++) {
            buf_format(r->out, "quorder_%s{method=\"%.*s\",code=\"%s\"} %" PRIu64 "\n", r->name,
                       BYTES_FORMAT(name), error_code(metrics_error(i)),
                       metrics->answers[method][i]);
        }
    }
}

static void
sample_request_durations(const struct metrics_sources *r)
{
    for (uint32_t method = 0; method < WIRE_METHODS_COUNT; method++) {
        struct bytes name = wire_method_name((enum wire_method)method);
        const struct metrics *metrics = r->node->metrics;
        char label[64];
        bool asked = false;
        for (uint32_t i = 0; i < METRICS_ERRORS && !asked; i++) {
            asked = metrics->answers[method][i] > 0;
        }
        if (asked) {
            (void)snprintf(label, sizeof label, "method=\"%.*s\"", BYTES_FORMAT(name));
            histogram_put(r->out, "quorder_", r->name, label, &metrics->durations[method],
                          &histogram_us);
        }
    }
}

/* Writes a line for each row of the tally, a table of sums by machine and by event or state. The
 * first label is `machine`. `second` is the name of the second label: "event" or "state". The
 * labels' values contain no characters that would need escaping. */
static void
sample_tally(const struct metrics_sources *r, const struct tally *tally, const char *second)
{
    const struct tally_row *row;
    uint32_t place = 0;
    while (tally != NULL && (row = tally_next(tally, &place)) != NULL) {
        buf_format(r->out, "quorder_%s{machine=\"%.*s\",%s=\"%.*s\"", r->name,
                   BYTES_FORMAT(row->machine), second, BYTES_FORMAT(row->name));
        if (row->result != NULL) {
            buf_format(r->out, ",result=\"%s\"", row->result);
        }
        buf_format(r->out, "} %.0f\n", row->sum);
    }
}

static void
sample_attempts(const void *sources, struct bytes machine, struct bytes state, uint32_t attempts)
{
    const struct metrics_sources *r = sources;
    buf_format(r->out, "quorder_%s{machine=\"%.*s\",state=\"%.*s\"} %u\n", r->name,
               BYTES_FORMAT(machine), BYTES_FORMAT(state), attempts);
}

/* Writes how long orders stayed in each state, as a Prometheus summary without quantiles. The sum
 * divided by the count is the average time. */
static void
sample_stays(const struct metrics_sources *r)
{
    const struct tally *tally = engine_stays(r->node->engine);
    const struct tally_row *row;
    uint32_t place = 0;
    while ((row = tally_next(tally, &place)) != NULL) {
        bool counts = row->result == ENGINE_STAYS_COUNT;
        buf_format(r->out, "quorder_%s_%s{machine=\"%.*s\",state=\"%.*s\"} %.*f\n", r->name,
                   counts ? "count" : "sum", BYTES_FORMAT(row->machine), BYTES_FORMAT(row->name),
                   counts ? 0 : 6, row->sum * (counts ? 1 : 1e-6));
    }
}

static void
sample_state_ages(const struct metrics_sources *r)
{
    uint32_t count = 0;
    const struct state_age *ages = state_ages_get(r->node->state_ages, &count);
    int64_t now = engine_time(r->node->engine);
    for (uint32_t i = 0; i < count; i++) {
        int64_t age_us =
            ages[i].has_order && ages[i].entered_at < now ? now - ages[i].entered_at : 0;
        buf_format(r->out, "quorder_%s{machine=\"%.*s\",state=\"%.*s\"} %.3f\n", r->name,
                   BYTES_FORMAT(ages[i].machine), BYTES_FORMAT(ages[i].state),
                   (double)age_us / 1e6);
    }
}

enum resource_value { RESOURCES_HELD, RESOURCES_FREE, RESOURCES_EXHAUSTED };

static void
sample_resources(const struct metrics_sources *r, enum resource_value value)
{
    const struct registry *registry = store_registry(r->node->store);
    uint32_t kinds = 0;
    const struct resource_sum *sums = resource_sums_get(r->node->resource_sums, &kinds);
    for (uint32_t i = 0; i < kinds; i++) {
        double number = value == RESOURCES_HELD   ? sums[i].held
                        : value == RESOURCES_FREE ? sums[i].free
                                                  : (double)sums[i].exhausted;
        buf_format(r->out, "quorder_%s{kind=\"%.*s\"} %.0f\n", r->name,
                   BYTES_FORMAT(registry_kind_at(registry, (uint16_t)i)->name), number);
    }
}

enum consumer_gauge_kind {
    CONSUMER_GAUGE_LAG,
    CONSUMER_GAUGE_INCOMPLETE,
    CONSUMER_GAUGE_SECONDS,
    CONSUMER_GAUGE_PARKED,
    CONSUMER_GAUGE_DEAD,
    CONSUMER_GAUGE_LOST,
    CONSUMER_GAUGE_BLOCKED,
    CONSUMER_GAUGE_STOPPED,
};

static double
gauge_value(const struct metrics_sources *r, const struct consumer_gauge *gauge,
            enum consumer_gauge_kind kind)
{
    int64_t age_us = gauge->oldest_at == 0 ? 0 : engine_time(r->node->engine) - gauge->oldest_at;
    switch (kind) {
    case CONSUMER_GAUGE_LAG:
        return (double)gauge->lag;
    case CONSUMER_GAUGE_INCOMPLETE:
        return gauge->lag_incomplete;
    case CONSUMER_GAUGE_SECONDS:
        return age_us < 0 ? 0 : (double)age_us / 1e6;
    case CONSUMER_GAUGE_PARKED:
        return (double)gauge->parked;
    case CONSUMER_GAUGE_DEAD:
        return (double)gauge->dead;
    case CONSUMER_GAUGE_LOST:
        return (double)gauge->lost;
    case CONSUMER_GAUGE_BLOCKED:
        return gauge->blocked;
    case CONSUMER_GAUGE_STOPPED:
        break;
    }
    return gauge->stopped;
}

static void
sample_consumers(const struct metrics_sources *r, enum consumer_gauge_kind kind)
{
    uint32_t count = 0;
    const struct consumer_gauge *gauges = consumer_gauges_get(r->node->consumer_gauges, &count);
    for (uint32_t i = 0; i < count; i++) {
        buf_format(r->out, "quorder_%s{consumer=\"%s\"} %.*f\n", r->name, gauges[i].name,
                   kind == CONSUMER_GAUGE_SECONDS ? 3 : 0, gauge_value(r, &gauges[i], kind));
    }
}

/* Copies a label's value with the escapes of the text format. */
static void
escape_label(const char *value, char out[2 * QO_NAME_MAX + 1])
{
    for (; *value != '\0'; value++) {
        if (*value == '"' || *value == '\\' || *value == '\n') {
            *out++ = '\\';
        }
        *out++ = (char)(*value == '\n' ? 'n' : *value);
    }
    *out = '\0';
}

enum client_value {
    CLIENT_CONNECTIONS,
    CLIENT_REQUESTS,
    CLIENT_OPERATIONS,
    CLIENT_SECONDS,
    CLIENT_ANSWER_BYTES,
};

static void
sample_clients(const struct metrics_sources *r, enum client_value value)
{
    const struct accounts *accounts = sessions_accounts(r->node);
    for (uint32_t i = 0; i < accounts->count; i++) {
        const struct account *account = &accounts->items[i];
        const double values[] = {
            [CLIENT_CONNECTIONS] = account->connections,
            [CLIENT_REQUESTS] = (double)account->usage.requests,
            [CLIENT_OPERATIONS] = (double)account->usage.operations,
            [CLIENT_SECONDS] = (double)account->usage.time_us / 1e6,
            [CLIENT_ANSWER_BYTES] = (double)account->usage.answer_bytes,
        };
        char principal[2 * QO_NAME_MAX + 1], name[2 * QO_NAME_MAX + 1];
        escape_label(account->principal, principal);
        escape_label(account->name, name);
        buf_format(r->out, "quorder_%s{principal=\"%s\",name=\"%s\"} %.*f\n", r->name, principal,
                   name, value == CLIENT_SECONDS ? 6 : 0, values[value]);
    }
}

static void
sample_overdue(const struct metrics_sources *r)
{
    uint32_t count;
    const struct engine_retention *all = engine_retention(r->node->engine, &count);
    for (const struct engine_retention *one = all; one < all + count; one++) {
        if (one->definition != NULL) {
            buf_format(r->out, "quorder_%s{machine=\"%.*s\"} %.6f\n", r->name,
                       BYTES_FORMAT(machine_name(one->definition->machine)),
                       (double)one->overdue_us / 1e6);
        }
    }
}

static void
sample_keep_waits(const struct metrics_sources *r)
{
    uint32_t count;
    const struct engine_retention *all = engine_retention(r->node->engine, &count);
    for (const struct engine_retention *one = all; one < all + count; one++) {
        if (one->deadline != 0) {
            buf_format(r->out, "quorder_%s{machine=\"%.*s\",consumer=\"%s\"} %" PRId64 "\n",
                       r->name, BYTES_FORMAT(machine_name(one->definition->machine)), one->consumer,
                       one->deadline / 1000000);
        }
    }
}

static void
sample_backups(const struct metrics_sources *r)
{
    const struct metrics *metrics = r->node->metrics;
    buf_format(r->out, "quorder_%s{kind=\"full\"} %" PRIu64 "\n", r->name, metrics->full_backups);
    buf_format(r->out, "quorder_%s{kind=\"log\"} %" PRIu64 "\n", r->name, metrics->log_backups);
    buf_format(r->out, "quorder_%s{kind=\"copy\"} %" PRIu64 "\n", r->name, metrics->copies);
}

/* A time from a clock that was ahead would silence the alert until it has passed. */
static void
sample_proven_backup(const struct metrics_sources *r)
{
    const struct metrics *metrics = r->node->metrics;
    if (metrics->has_drill) {
        sample_seconds(r, metrics->proven_us <= clock_wall_us() ? metrics->proven_us : 0);
    }
}

static void
sample_damage(const struct metrics_sources *r)
{
    uint64_t table = store_damage(r->node->store);
    if (table != 0) {
        buf_format(r->out, "quorder_%s{file=\"" STORE_TABLE_FORMAT "\"} 1\n", r->name, table);
    } else {
        sample_integer(r, 0);
    }
}

static uint32_t
count_differences(const struct consensus_status *status)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < status->members_count; i++) {
        count += status->members[i].differs_at != 0;
    }
    return count;
}

static void
sample_clock_offset(const struct metrics_sources *r)
{
    int64_t majority_us;
    if (consensus_time(r->node->consensus, &majority_us, NULL)) {
        sample_seconds(r, clock_wall_us() - majority_us);
    }
}

static void
sample_certificate_expiry(const struct metrics_sources *r)
{
    const struct certificate *certificate = r->node->certificate;
    if (certificate != NULL) {
        buf_format(r->out, "quorder_%s %" PRId64 "\n", r->name,
                   tls_context_expiry_s(certificate_context(certificate)));
    }
}

/* -- The table --------------------------------------------------------------------------------- */

/* X(name, type, help, samples). `samples` is a statement that writes the metric's values. In it,
 * `r` points to the struct metrics_sources and `n` to the node. */
#define METRICS(X)                                                                                 \
    X("leader", "gauge", "1 while this node is the leader and accepts writes.",                    \
      sample_integer(r, n->view->ready))                                                           \
    X("ready", "gauge", "1 while /readyz of this node succeeds.",                                  \
      sample_integer(r, health_node_fault(n, &r->log) == NULL))                                    \
    X("term", "gauge", "Current Raft term.", sample_integer(r, r->log.term))                       \
    X("reigns_total", "counter", "Times that this node has become the leader.",                    \
      sample_integer(r, n->view->reigns))                                                          \
    X("committed_index", "gauge", "Index of the last log entry known to be committed.",            \
      sample_integer(r, r->log.committed_index))                                                   \
    X("commit_stalled_seconds", "gauge",                                                           \
      "How long log entries have been pending without any commit. Leader only.",                   \
      sample_seconds(r, r->log.state == CONSENSUS_LEADER ? n->commit_stall.ms * 1000 : 0))         \
    X("applied_index", "gauge", "Index of the last log entry that this node has executed.",        \
      sample_integer(r, engine_applied_index(n->engine)))                                          \
    X("member_lag_entries", "gauge",                                                               \
      "Entries of the leader's log that a member has not stored yet. Leader only.",                \
      sample_member_lag(r))                                                                        \
    X("needs_rebuild", "gauge",                                                                    \
      "1 while this node needs a snapshot, because the other members' logs no longer have the "    \
      "entries that it is missing.",                                                               \
      sample_integer(r, r->log.needs_rebuild))                                                     \
    X("log_bytes", "gauge", "Bytes of log since the last snapshot.",                               \
      sample_integer(r, r->log.log_bytes))                                                         \
    X("log_append_duration_seconds", "histogram",                                                  \
      "Duration of appends to the log on this node's disk.",                                       \
      sample_durations(r, consensus_appends(n->consensus)))                                        \
    X("batch_commands", "histogram", "Commands per log entry. Leader only.",                       \
      histogram_put(r->out, "quorder_", r->name, "", &r->counts->batches, &histogram_counts))      \
    X("commit_to_answer_duration_seconds", "histogram",                                            \
      "Time from the commit of an entry to the responses to its commands. Leader only.",           \
      sample_durations(r, &r->counts->answers))                                                    \
    X("requests_total", "counter", "Responses, by method and code.", sample_requests(r))           \
    X("request_duration_seconds", "histogram", "Request processing time on this node, by method.", \
      sample_request_durations(r))                                                                 \
    X("transitions_total", "counter",                                                              \
      "Decided creations, events, taken orders, timeouts and effects, by machine, event and "      \
      "result. Leader only.",                                                                      \
      sample_tally(r, engine_decided(n->engine), "event"))                                         \
    X("lost_effects_total", "counter",                                                             \
      "Refused optional effects that need attention, such as those of timeouts, by the machine "   \
      "and event that caused them, and result. Leader only.",                                      \
      sample_tally(r, engine_lost_effects(n->engine), "event"))                                    \
    X("orders", "gauge", "Orders by machine and state, including final states.",                   \
      sample_tally(r, engine_orders(n->engine), "state"))                                          \
    X("oldest_order_seconds", "gauge",                                                             \
      "Longest time that an order has been in a state that is not final; 0 without orders.",       \
      sample_state_ages(r))                                                                        \
    X("queue_attempts", "gauge",                                                                   \
      "Highest `attempt` that this node has delivered as the leader in the last 15 minutes, by "   \
      "machine and state. Omits takes with an empty `retry_ms`.",                                  \
      queues_each_attempts(n, sample_attempts, r))                                                 \
    X("state_duration_seconds", "summary",                                                         \
      "Time that orders spent in a state before leaving it, by machine and state. Leader only.",   \
      sample_stays(r))                                                                             \
    X("resources_held", "gauge", "Units of resources that orders hold, by kind.",                  \
      sample_resources(r, RESOURCES_HELD))                                                         \
    X("resources_free", "gauge",                                                                   \
      "Free units, by kind, of resources that are held or whose capacity was set.",                \
      sample_resources(r, RESOURCES_FREE))                                                         \
    X("resources_exhausted", "gauge", "Resources with no free units, by kind.",                    \
      sample_resources(r, RESOURCES_EXHAUSTED))                                                    \
    X("events_total", "counter", "Events in this node's state.", sample_integer(r, n->view->seq))  \
    X("keep_overdue_seconds", "gauge",                                                             \
      "How far the oldest data of a machine with `keep` is past its retention period.",            \
      sample_overdue(r))                                                                           \
    X("keep_wait_deadline_timestamp_seconds", "gauge",                                             \
      "When retention will remove an event that a consumer still needs, by machine and consumer.", \
      sample_keep_waits(r))                                                                        \
    X("feed_subscriptions", "gauge", "Subscriptions to the feed.",                                 \
      sample_integer(r, r->feeds.subscriptions))                                                   \
    X("feed_lag_events", "gauge", "Events that the slowest subscription has not received yet.",    \
      sample_integer(r, r->feeds.behind))                                                          \
    X("consumer_lag_events", "gauge",                                                              \
      "Events that a consumer has not processed, excluding those of parked orders, up to 10,000.", \
      sample_consumers(r, CONSUMER_GAUGE_LAG))                                                     \
    X("consumer_lag_incomplete", "gauge",                                                          \
      "1 if counting stopped early, so that consumer_lag_events may be too low.",                  \
      sample_consumers(r, CONSUMER_GAUGE_INCOMPLETE))                                              \
    X("consumer_lag_seconds", "gauge",                                                             \
      "Age of the oldest event that consumer_lag_events counts, or of the consumer's position if " \
      "counting stopped before it found one.",                                                     \
      sample_consumers(r, CONSUMER_GAUGE_SECONDS))                                                 \
    X("consumer_parked_orders", "gauge", "Orders of a consumer that wait for a retry.",            \
      sample_consumers(r, CONSUMER_GAUGE_PARKED))                                                  \
    X("consumer_dead_letters", "gauge",                                                            \
      "Dead letters of a consumer: events whose last retry has failed.",                           \
      sample_consumers(r, CONSUMER_GAUGE_DEAD))                                                    \
    X("consumer_lost_events_total", "counter",                                                     \
      "Failed events removed by retention or by the dead-letter limit.",                           \
      sample_consumers(r, CONSUMER_GAUGE_LOST))                                                    \
    X("consumer_blocked", "gauge",                                                                 \
      "1 while a consumer is throttled after too many consecutive failures or parked orders.",     \
      sample_consumers(r, CONSUMER_GAUGE_BLOCKED))                                                 \
    X("consumer_stopped", "gauge", "1 while a consumer is stopped.",                               \
      sample_consumers(r, CONSUMER_GAUGE_STOPPED))                                                 \
    X("timers_due", "gauge",                                                                       \
      "Timeouts that the leader has proposed and not executed, at most 256. 0 during a pause.",    \
      sample_integer(r, r->counts->timers_due))                                                    \
    X("timer_lateness_seconds", "histogram",                                                       \
      "Time from an order's deadline to the event of its timeout. Leader only.",                   \
      sample_durations(r, &r->counts->timers))                                                     \
    X("cache_hits_total", "counter", "Order lookups by commands that hit the cache.",              \
      sample_integer(r, r->counts->cache_hits))                                                    \
    X("cache_misses_total", "counter",                                                             \
      "Order lookups by commands that missed the cache and read the store.",                       \
      sample_integer(r, r->counts->cache_misses))                                                  \
    X("digest_comparisons_total", "counter",                                                       \
      "Digests of other members that this node has compared with its own.",                        \
      sample_integer(r, r->log.digest_comparisons))                                                \
    X("digest_differences", "gauge",                                                               \
      "Members whose state differed from this node's at their last comparison.",                   \
      sample_integer(r, count_differences(&r->log)))                                               \
    X("clock_offset_seconds", "gauge",                                                             \
      "How far this node's clock is ahead of the time that a majority's clocks have reached.",     \
      sample_clock_offset(r))                                                                      \
    X("clock_jumps_total", "counter", "Forward jumps of this node's clock by more than an hour.",  \
      sample_integer(r, engine_counts(n->engine)->clock_jumps))                                    \
    X("backup_clock_jumps_total", "counter",                                                       \
      "Forward jumps of the backup host's clock that `backup follow` has reported to this node.",  \
      sample_integer(r, n->metrics->backup_clock_jumps))                                           \
    X("time_ahead_seconds", "gauge",                                                               \
      "How far this leader's entry timestamps are ahead of a majority's clocks.",                  \
      sample_seconds(r, engine_time_ahead_us(n->engine)))                                          \
    X("time_doubted", "gauge", "1 while this leader doubts the time, so that no order changes.",   \
      sample_integer(r, engine_doubted_time(n->engine) != 0))                                      \
    X("keep_unclean_seconds", "gauge",                                                             \
      "Time since the oldest removal or erasure whose bytes may still be in this node's files, "   \
      "else 0.",                                                                                   \
      sample_seconds(r, cleans_unclean_us(n)))                                                     \
    X("keep_cleaning_period_seconds", "gauge", "The period of this node's automatic cleanings.",   \
      sample_seconds(r, cleans_period_us(n)))                                                      \
    X("tls_certificate_expiry_seconds", "gauge",                                                   \
      "Earliest expiry in the node's certificate chain, in Unix time. Only with tls_cert_file.",   \
      sample_certificate_expiry(r))                                                                \
    X("tls_rejected_certificates_total", "counter",                                                \
      "Connections that this node has rejected or closed because of the client's certificate.",    \
      sample_integer(r, n->rejected_certificates))                                                 \
    X("backups_total", "counter",                                                                  \
      "Backups by kind: `full` for a full backup that this node has sent, `log` each time that "   \
      "a restorable `backup follow` has caught up, and `copy` for each of its off-site copies.",   \
      sample_backups(r))                                                                           \
    X("backup_copy_reports_total", "counter",                                                      \
      "Requests from a `backup follow` with `--copy`. If it rises, copies are expected.",          \
      sample_integer(r, n->metrics->copy_reports))                                                 \
    X("backup_full_period_seconds", "gauge",                                                       \
      "The period of full backups that `backup follow` has reported to this node within the last " \
      "minute, else 0.",                                                                           \
      sample_seconds(r, backups_schedule(n->backups).period_ms *INT64_C(1000)))                    \
    X("backup_full_due", "gauge",                                                                  \
      "1 if `backup follow` reports that a full backup is due and has not finished.",              \
      sample_integer(r, backups_schedule(n->backups).is_due))                                      \
    X("backup_proven_timestamp_seconds", "gauge",                                                  \
      "Unix time up to which a drill has verified the backup; 0 if all drills have failed. "       \
      "Absent after a restart, until a drill reports to this node.",                               \
      sample_proven_backup(r))                                                                     \
    X("connections", "gauge", "Client connections.", sample_integer(r, sessions_count(n)))         \
    X("connection_buffer_bytes", "gauge",                                                          \
      "Unread responses and incomplete requests of all connections.",                              \
      sample_integer(r, sessions_buffered_bytes(n)))                                               \
    X("client_connections", "gauge",                                                               \
      "Connections by principal, or by the client's name if it has no principal.",                 \
      sample_clients(r, CLIENT_CONNECTIONS))                                                       \
    X("client_requests_total", "counter",                                                          \
      "Completed requests of the clients that are connected to this node, by principal or name.",  \
      sample_clients(r, CLIENT_REQUESTS))                                                          \
    X("client_operations_total", "counter",                                                        \
      "Like client_requests_total, but each operation of a batch counts.",                         \
      sample_clients(r, CLIENT_OPERATIONS))                                                        \
    X("client_request_seconds_total", "counter",                                                   \
      "Total duration of the requests in client_requests_total, except those with `wait_ms`.",     \
      sample_clients(r, CLIENT_SECONDS))                                                           \
    X("client_answer_bytes_total", "counter",                                                      \
      "Total size of the responses to the requests in client_requests_total.",                     \
      sample_clients(r, CLIENT_ANSWER_BYTES))                                                      \
    X("cluster_closed", "gauge", "1 while the cluster is closed after a restore or a recovery.",   \
      sample_integer(r, n->view->closure.term != 0))                                               \
    X("insecure", "gauge",                                                                         \
      "1 while this node listens on a network address without access control.",                    \
      sample_integer(r, exposure_is_open(n)))                                                      \
    X("timeouts_paused", "gauge", "1 while an operator has paused all timeouts.",                  \
      sample_integer(r, n->view->timeouts_paused))                                                 \
    X("disk_free_bytes", "gauge", "Free space on the disk with the data directory.",               \
      sample_integer(r, n->disk_free))                                                             \
    X("disk_size_bytes", "gauge", "Size of the disk with the data directory.",                     \
      sample_integer(r, n->disk_size))                                                             \
    X("disk_reserve_bytes", "gauge", "Free space below which writes are rejected.",                \
      sample_integer(r, n->disk_reserve))                                                          \
    X("disk_low", "gauge",                                                                         \
      "1 while free space is below the reserve. If this node leads, it rejects writes.",           \
      sample_integer(r, n->disk_low))                                                              \
    X("compaction_waits", "gauge",                                                                 \
      "1 while compaction of orders is suspended, because the disk has too little space.",         \
      sample_integer(r, store_lacks_room(n->store)))                                               \
    X("disk_slow", "gauge",                                                                        \
      "1 while this node's log appends take ten times as long as those of the other members.",     \
      sample_integer(r, r->log.disk_slow))                                                         \
    X("store_damaged", "gauge",                                                                    \
      "1 while a file of this node's store is damaged; `file` names one.", sample_damage(r))       \
    X("scrub_age_seconds", "gauge", "Time since the scrub last finished reading the whole store.", \
      sample_seconds(r, scrubber_age_us()))                                                        \
    X("memory_bytes", "gauge", "Resident memory of the process.", sample_integer(r, r->memory))    \
    X("start_time_seconds", "gauge", "Start of the process, in Unix time.",                        \
      sample_seconds(r, n->metrics->started_at_us))                                                \
    X("uptime_seconds", "gauge", "Time since the process started.",                                \
      sample_seconds(r, node_now_us(n) - n->started_us))

static uint64_t
resident_bytes(void)
{
    size_t bytes = 0;
    return uv_resident_set_memory(&bytes) == 0 ? bytes : 0;
}

static struct metrics_sources
collect_sources(struct node *node, struct buf *out)
{
    struct metrics_sources sources = {
        .node = node,
        .out = out,
        .feeds = feeds_status(node),
        .counts = engine_counts(node->engine),
        .memory = resident_bytes(),
    };
    consensus_status(node->consensus, &sources.log);
    return sources;
}

void
metrics_write(struct node *n, struct buf *out)
{
    struct metrics_sources sources = collect_sources(n, out), *r = &sources;
#define X(called, type, help, samples)                                                             \
    r->name = called;                                                                              \
    buf_format(out, "# HELP quorder_%s %s\n# TYPE quorder_%s %s\n", called, help, called, type);   \
    samples;
    METRICS(X)
#undef X
}
