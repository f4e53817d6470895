/* See cluster.h. Thread: poll_members() and the functions that it calls run on a separate
 * thread. */
#include "cluster.h"

#include <errno.h>
#include <stdio.h>
#include <time.h>

#include "callers.h"
#include "common/assert.h"
#include "common/clock.h"
#include "tools/json.h"
#include "tools/pending.h"
#include "tools/results.h"

/* The sequence number of the latest event at a point in time. */
struct sample {
    int64_t at_us;
    uint64_t seq;
};

struct cluster {
    struct gate *gate;
    pthread_t thread;
    pthread_mutex_t mutex;
    pthread_cond_t changed;
    struct exchange *waiting;
    bool ending;
    bool warned;        /* About the missing access control. */
    json_t *status;     /* The latest result; NULL before the first request. */
    int64_t status_us;  /* The time of the result. */
    int64_t sampled_us; /* The time of the latest sample. */
    struct sample samples[GATE_RATE_SAMPLES];
    uint32_t samples_count; /* Samples taken so far. `samples` is a ring of the latest ones. */
};

/* -- Calls ----------------------------------------------------------------------------------- */

static struct qo_client *
client_of(const struct exchange *exchange)
{
    return exchange->caller != NULL ? caller_client(exchange->caller) : exchange->gate->client;
}

/* The status that each member reports about itself. A node of a later release may list more than
 * QO_MEMBERS_MAX members. The additional members are not asked, and are shown as unreachable. */
struct answers {
    struct pending items[QO_MEMBERS_MAX];
    size_t count;
};

/* Asks every member that `status` lists for its own status, and waits for all answers. */
static void
ask_members(struct gate *gate, struct qo_client *client, const struct qo_status *status,
            struct answers *answers)
{
    bool asked[QO_MEMBERS_MAX];
    answers->count =
        status->members_count < QO_MEMBERS_MAX ? status->members_count : QO_MEMBERS_MAX;
    for (size_t i = 0; i < answers->count; i++) {
        struct qo_request request = {.method = QO_METHOD_STATUS,
                                     .node = status->members[i].address,
                                     .timeout_ms = GATE_MEMBER_MS,
                                     .deadline_ms = GATE_MEMBER_MS};
        asked[i] =
            gate_call(gate, client, &request, pending_complete, &answers->items[i]) == QO_CODE_OK;
    }
    for (size_t i = 0; i < answers->count; i++) {
        if (asked[i]) {
            (void)pending_wait(&answers->items[i]);
        }
    }
}

static const struct qo_status *
status_of(const struct pending *answer)
{
    return answer->result != NULL ? qo_result_status(answer->result) : NULL;
}

static const struct qo_member *
member_of(const struct qo_status *status, uint64_t id)
{
    for (size_t i = 0; status != NULL && i < status->members_count; i++) {
        if (status->members[i].id == id) {
            return &status->members[i];
        }
    }
    return NULL;
}

static bool
is_leader(const struct qo_status *status)
{
    const struct qo_member *own = member_of(status, status->node_id);
    return own != NULL && own->state != NULL && strcmp(own->state, "leader") == 0;
}

/* Chooses the most recent view of the cluster: the answer with the highest term. Among answers with
 * the same term, prefers the leader's. */
static const struct qo_result *
choose_status(const struct answers *answers, const struct qo_result *first)
{
    const struct qo_result *chosen = first;
    for (size_t i = 0; i < answers->count; i++) {
        const struct qo_status *status = status_of(&answers->items[i]),
                               *best = qo_result_status(chosen);
        if (status != NULL &&
            (status->term > best->term ||
             (status->term == best->term && is_leader(status) && !is_leader(best)))) {
            chosen = answers->items[i].result;
        }
    }
    return chosen;
}

/* -- Merging --------------------------------------------------------------------------------- */

static json_t *
number_or_null(struct qo_number number)
{
    return number.known ? json_natural(number.value) : json_null();
}

/* Returns one of the sizes in bytes that a member reports under `store`, such as `disk_free`.
 * Returns JSON null if the status has no size called `name`. */
static json_t *
size_named(const struct qo_status *status, const char *name)
{
    for (size_t i = 0; status != NULL && i < status->store_count; i++) {
        if (strcmp(status->store[i].name, name) == 0) {
            return json_natural(status->store[i].bytes);
        }
    }
    return json_null();
}

/* Returns the status of one member. The state, indexes and disk sizes come from its own answer. If
 * it did not respond, the state is `unreachable`, and the numbers are null. */
static json_t *
merge_member(const struct qo_member *member, const struct qo_status *own_status,
             const struct qo_status *best)
{
    const struct qo_member *own = member_of(own_status, member->id);
    const struct qo_member *leader = member_of(best, best->node_id);
    const struct qo_number unknown = {false, 0};
    struct qo_number applied = own != NULL ? own->applied_index : unknown;
    bool comparable = applied.known && leader != NULL && leader->committed_index.known;
    uint64_t committed = comparable ? leader->committed_index.value : 0;
    json_t *object = json_object();
    json_set(object, "id", json_natural(member->id));
    json_set(object, "address", json_text(member->address));
    json_set(object, "role", json_text(member->role));
    json_set(object, "state", json_text(own != NULL ? own->state : "unreachable"));
    json_set(object, "applied_index", number_or_null(applied));
    json_set(object, "committed_index",
             number_or_null(own != NULL ? own->committed_index : unknown));
    json_set(object, "lag",
             comparable ? json_natural(committed > applied.value ? committed - applied.value : 0)
                        : json_null());
    json_set(object, "disk_free", size_named(own_status, "disk_free"));
    json_set(object, "disk_reserve", size_named(own_status, "disk_reserve"));
    return object;
}

static json_t *
merge_status(const struct answers *answers, const struct qo_result *first)
{
    const struct qo_result *chosen = choose_status(answers, first);
    const struct qo_status *best = qo_result_status(chosen);
    json_t *object = json_of_result(chosen);
    json_t *members = json_array();
    for (size_t i = 0; i < best->members_count; i++) {
        const struct qo_status *own = NULL;
        for (size_t j = 0; j < answers->count; j++) {
            const struct qo_status *status = status_of(&answers->items[j]);
            own = status != NULL && status->node_id == best->members[i].id ? status : own;
        }
        json_add(members, merge_member(&best->members[i], own, best));
    }
    json_set(object, "members", members);
    return object;
}

/* -- The thread ------------------------------------------------------------------------------ */

/* Asks all members for their status and merges the answers, on behalf of a waiting request. The
 * caller releases the result. */
static json_t *
read_status(const struct exchange *exchange)
{
    const struct qo_status *first = qo_result_status(exchange->result);
    struct answers answers = {.count = 0};
    ask_members(exchange->gate, client_of(exchange), first, &answers);
    json_t *status = merge_status(&answers, exchange->result);
    for (size_t i = 0; i < answers.count; i++) {
        qo_result_free(answers.items[i].result);
    }
    return status;
}

/* Only the thread uses the samples, so they need no mutex. */
static enum qo_code
collect_sample(struct cluster *cluster, struct qo_client *client)
{
    struct qo_request request = {.method = QO_METHOD_FEED_READ,
                                 .from_seq = QO_SEQ_NEXT,
                                 .limit = 1,
                                 .timeout_ms = GATE_MEMBER_MS,
                                 .deadline_ms = 2 * GATE_MEMBER_MS};
    struct qo_result *result = qo_call(client, &request);
    const struct qo_page *page = qo_result_page(result);
    enum qo_code code = qo_result_code(result);
    if (code == QO_CODE_OK && page != NULL) {
        cluster->sampled_us = clock_monotonic_us();
        cluster->samples[cluster->samples_count++ % GATE_RATE_SAMPLES] =
            (struct sample){cluster->sampled_us, page->high_seq};
    }
    qo_result_free(result);
    return code;
}

/* Samples without a token, which also shows whether access control is on. */
static void
sample_anonymously(struct cluster *cluster)
{
    enum qo_code code = collect_sample(cluster, cluster->gate->client);
    if (code == QO_CODE_OK || code == QO_CODE_UNAUTHORIZED) {
        atomic_store(&cluster->gate->access_on, code == QO_CODE_UNAUTHORIZED);
        atomic_store(&cluster->gate->is_access_known, true);
    }
    if (code == QO_CODE_OK && !cluster->warned && !cluster->gate->for_owners &&
        !cluster->gate->checks_hosts) {
        cluster->warned = true;
        fprintf(stderr,
                "quorder-gate: warning: the cluster has no access control, so everyone who can "
                "reach %s can read and change orders; run `quorderctl access on`, or listen on "
                "127.0.0.1. To keep out at least the web sites that they visit, list the gateway's "
                "names with --allow-host\n",
                cluster->gate->listen);
    }
}

/* Returns the events per second between the oldest and the newest sample, or JSON null if there are
 * fewer than two recent ones. The samples may come from different nodes, and a node may lag behind,
 * so a later sample may have a lower seq. */
static json_t *
event_rate(const struct cluster *cluster)
{
    uint32_t count = cluster->samples_count;
    uint32_t kept = count < GATE_RATE_SAMPLES ? count : GATE_RATE_SAMPLES;
    int64_t oldest_us = clock_monotonic_us() - GATE_RATE_AGE_MS * INT64_C(1000);
    while (kept > 0 && cluster->samples[(count - kept) % GATE_RATE_SAMPLES].at_us < oldest_us) {
        kept--;
    }
    if (kept < 2) {
        return json_null();
    }
    struct sample first = cluster->samples[(count - kept) % GATE_RATE_SAMPLES];
    struct sample last = cluster->samples[(count - 1) % GATE_RATE_SAMPLES];
    double events = last.seq > first.seq ? (double)(last.seq - first.seq) : 0;
    double seconds = (double)(last.at_us - first.at_us) / 1e6;
    QO_ASSERT(seconds > 0);
    return json_integer((json_int_t)(events / seconds + 0.5));
}

static void
resume_waiting(struct cluster *cluster)
{
    while (cluster->waiting != NULL) {
        struct exchange *exchange = cluster->waiting;
        cluster->waiting = exchange->next;
        exchange->kept = cluster->status != NULL ? json_deep_copy(cluster->status) : NULL;
        exchange_resume(exchange);
    }
}

static void *
poll_members(void *context)
{
    struct cluster *cluster = context;
    int64_t sampled_us = 0;
    pthread_mutex_lock(&cluster->mutex);
    while (!cluster->ending) {
        if (cluster->waiting != NULL) {
            const struct exchange *exchange = cluster->waiting; /* Suspended, so it stays valid. */
            pthread_mutex_unlock(&cluster->mutex);
            json_t *status = read_status(exchange);
            if (exchange->caller != NULL && atomic_load(&cluster->gate->access_on) &&
                clock_monotonic_us() - cluster->sampled_us >= 1000000) {
                (void)collect_sample(cluster, client_of(exchange));
            }
            pthread_mutex_lock(&cluster->mutex);
            json_decref(cluster->status);
            cluster->status = status;
            cluster->status_us = clock_monotonic_us();
            json_set(status, "transitions_per_s", event_rate(cluster));
            resume_waiting(cluster);
        }
        if (clock_monotonic_us() - sampled_us >= 1000000) {
            sampled_us = clock_monotonic_us();
            pthread_mutex_unlock(&cluster->mutex);
            sample_anonymously(cluster);
            pthread_mutex_lock(&cluster->mutex);
        }
        struct timespec until;
        (void)clock_gettime(CLOCK_REALTIME, &until);
        until.tv_sec += 1;
        while (cluster->waiting == NULL && !cluster->ending &&
               pthread_cond_timedwait(&cluster->changed, &cluster->mutex, &until) != ETIMEDOUT) {
        }
    }
    resume_waiting(cluster);
    pthread_mutex_unlock(&cluster->mutex);
    return NULL;
}

struct cluster *
cluster_new(struct gate *gate)
{
    struct cluster *cluster = mem_zalloc(sizeof *cluster);
    cluster->gate = gate;
    pthread_mutex_init(&cluster->mutex, NULL);
    pthread_cond_init(&cluster->changed, NULL);
    int error = pthread_create(&cluster->thread, NULL, poll_members, cluster);
    if (error != 0) {
        mem_free(cluster);
        errno = error;
        return NULL;
    }
    return cluster;
}

void
cluster_end(struct cluster *cluster)
{
    pthread_mutex_lock(&cluster->mutex);
    cluster->ending = true;
    pthread_cond_signal(&cluster->changed);
    pthread_mutex_unlock(&cluster->mutex);
    pthread_join(cluster->thread, NULL);
}

void
cluster_free(struct cluster *cluster)
{
    json_decref(cluster->status);
    pthread_cond_destroy(&cluster->changed);
    pthread_mutex_destroy(&cluster->mutex);
    mem_free(cluster);
}

/* -- Over HTTP ------------------------------------------------------------------------------- */

static enum MHD_Result
answer_gate_status(struct exchange *exchange)
{
    json_t *status = exchange->kept;
    exchange->kept = NULL;
    if (status == NULL) {
        return exchange_problem(exchange, MHD_HTTP_SERVICE_UNAVAILABLE,
                                qo_code_name(QO_CODE_UNREACHABLE), "No node responds.", 1);
    }
    return exchange_json(exchange, MHD_HTTP_OK, status);
}

/* Continues after a node has answered the caller's own request for the status. */
static enum MHD_Result
answer_if_admitted(struct exchange *exchange)
{
    struct cluster *cluster = exchange->gate->cluster;
    if (!exchange_succeeded(exchange)) {
        bool denied =
            exchange->result != NULL && qo_result_code(exchange->result) == QO_CODE_UNAUTHORIZED;
        return denied ? exchange_failed(exchange) : answer_gate_status(exchange);
    }
    pthread_mutex_lock(&cluster->mutex);
    bool fresh = cluster->status != NULL &&
                 clock_monotonic_us() - cluster->status_us < GATE_STATUS_FRESH_MS * INT64_C(1000);
    bool waits = !fresh && !cluster->ending;
    if (!waits) {
        exchange->kept = cluster->status != NULL ? json_deep_copy(cluster->status) : NULL;
    } else {
        exchange_suspend(exchange, answer_gate_status);
        exchange->next = cluster->waiting;
        cluster->waiting = exchange;
        pthread_cond_signal(&cluster->changed);
    }
    pthread_mutex_unlock(&cluster->mutex);
    return waits ? MHD_YES : answer_gate_status(exchange);
}

static void
receive_first_status(struct qo_result *result, void *context)
{
    struct exchange *exchange = context;
    exchange->result = result;
    exchange_resume(exchange);
}

enum MHD_Result
cluster_status(struct exchange *exchange)
{
    /* Unlike exchange_call(), leaves time to try a second node if the first one hangs. */
    const struct qo_request request = {.method = QO_METHOD_STATUS,
                                       .timeout_ms = GATE_MEMBER_MS,
                                       .deadline_ms = 2 * GATE_MEMBER_MS};
    exchange_suspend(exchange, answer_if_admitted);
    if (gate_call(exchange->gate, client_of(exchange), &request, receive_first_status, exchange) !=
        QO_CODE_OK) {
        exchange_resume(exchange);
    }
    return MHD_YES;
}
