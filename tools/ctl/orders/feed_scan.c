/* See feed_scan.h. Thread: main. */
#include "orders/feed_scan.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "bulk/report.h"
#include "calls.h"
#include "cli/failures.h"
#include "cluster/members.h"
#include "common/clock.h"
#include "tools/json.h"
#include "tools/older.h"
#include "tools/results.h"

struct scan {
    struct ctl *ctl;
    feed_scan_fn each;
    void *context;
    char node[ENDPOINT_SIZE];
    uint64_t epoch, next_seq;
    uint64_t last_seq;  /* The end of the feed at the first page; UINT64_MAX before it. */
    json_t *kept;       /* For older_select(). NULL until the scan meets a removal. */
    bool was_overtaken; /* Retention has removed unread events after the first page. */
    int64_t progress_us;
};

/* An export fails if events may be missing. A table only warns, because its reader may be
 * investigating an outage. */
static bool
is_export(const struct ctl *ctl)
{
    return ctl->format != FORMAT_TABLE;
}

/* -- The node -------------------------------------------------------------------------------- */

static struct qo_result *
say_hello(struct ctl *ctl)
{
    struct qo_request request = {.method = QO_METHOD_HELLO};
    return ctl_call(ctl, &request);
}

static bool
is_ok(const struct qo_result *result)
{
    return result != NULL && qo_result_outcome(result) == QO_OUTCOME_OK;
}

/* Finds the leader, whose feed contains every event that has been acknowledged. If the leader
 * accepts connections but does not answer, waits up to --timeout for a new leader. Returns NULL if
 * there is no reachable leader. */
static const char *
find_leader(struct ctl *ctl, char out[ENDPOINT_SIZE])
{
    int64_t end_us = clock_monotonic_us() + (int64_t)ctl->timeout_ms * 1000;
    bool listens, answers;
    do {
        struct qo_result *result = say_hello(ctl);
        const char *leader = is_ok(result) ? qo_result_hello(result)->leader : NULL;
        const char *endpoint = leader;
        listens = leader != NULL && endpoints_probe(leader, PROBE_TIMEOUT_MS) == 0;
        /* Pings first: without a valid token, members_locate() finds no member. */
        if (leader != NULL && !(listens && ctl_node_answers(ctl, leader))) {
            endpoint = members_locate(ctl, leader, PROBE_TIMEOUT_MS);
        }
        answers = endpoint != NULL;
        (void)snprintf(out, ENDPOINT_SIZE, "%s", answers ? endpoint : "");
        qo_result_free(result);
    } while (listens && !answers && clock_monotonic_us() < end_us);
    return answers ? out : NULL;
}

/* Waits until `node` has executed everything that was acknowledged before this call. After a
 * restart, a leader may still be executing its log, and its feed would end too early. */
static int
await_acknowledged(struct ctl *ctl, const char *node)
{
    static const char *const ids[] = {"any"};
    struct qo_request request = {
        .method = QO_METHOD_GET_MANY, .ids = ids, .ids_count = 1, .node = node};
    int status = EXIT_OK;
    /* Reads an arbitrary order twice. The first read is linearizable, and returns the seq of the
     * cluster's last event. But if `node` no longer leads, the new leader answers that read. So the
     * second read is local, and waits until `node` itself has that event. */
    for (int i = 0; i < 2 && status == EXIT_OK; i++) {
        struct qo_result *result = ctl_call(ctl, &request);
        status = ctl_check_result(ctl, result);
        if (status == EXIT_OK) {
            request.consistency = QO_LOCAL;
            request.min_seq = qo_result_page(result)->applied_seq;
        }
        qo_result_free(result);
    }
    return status;
}

/* A node silently omits the events of machines that the token does not cover. */
static int
check_token(struct ctl *ctl, const struct qo_result *hello)
{
    json_t *covered = json_of_key(hello, "machines");
    size_t count = json_array_size(covered);
    int status = EXIT_OK;
    if (count > 0 && ctl->machines_count == 0 && is_export(ctl)) {
        const struct qo_failure failure = {
            .code = QO_CODE_FORBIDDEN,
            .needs = "machine",
            .message = "This token is limited to some machines, so events would be missing. Name "
                       "the machines to export with --machine."};
        status = ctl_report_failure(ctl, QO_OUTCOME_FAILED, &failure, NULL);
    } else if (count > 0 && ctl->machines_count == 0) {
        fprintf(stderr, "Warning: this token is limited to some machines, so the events of all "
                        "others are omitted.\n");
    }
    for (uint32_t i = 0; count > 0 && i < ctl->machines_count && status == EXIT_OK; i++) {
        bool is_covered = false;
        for (size_t k = 0; k < count; k++) {
            is_covered |=
                strcmp(json_string_value(json_array_get(covered, k)), ctl->machines[i]) == 0;
        }
        if (!is_covered && !is_export(ctl)) {
            fprintf(stderr, "Warning: this token may not read machine `%s`.\n", ctl->machines[i]);
        } else if (!is_covered) {
            char message[QO_NAME_MAX + 64];
            (void)snprintf(message, sizeof message, "This token may not read machine `%s`.",
                           ctl->machines[i]);
            const struct qo_failure failure = {
                .code = QO_CODE_FORBIDDEN, .needs = "machine", .message = message};
            status = ctl_report_failure(ctl, QO_OUTCOME_FAILED, &failure, NULL);
        }
    }
    json_decref(covered);
    return status;
}

/* Sets `scan->node` to --node, or else, if possible, to a node that has every acknowledged
 * event. */
static int
choose_node(struct scan *scan)
{
    struct ctl *ctl = scan->ctl;
    struct qo_result *hello = say_hello(ctl);
    int status = ctl_check_result(ctl, hello);
    status = status == EXIT_OK ? check_token(ctl, hello) : status;
    bool has_leader =
        status == EXIT_OK && ctl->node == NULL && find_leader(ctl, scan->node) != NULL;
    if (status == EXIT_OK && !has_leader) {
        (void)snprintf(scan->node, sizeof scan->node, "%s",
                       ctl->node != NULL ? ctl->node : qo_result_node(hello));
    }
    qo_result_free(hello);
    if (status != EXIT_OK || ctl->node != NULL) {
        return status;
    }
    if (!has_leader && !is_export(ctl)) {
        fprintf(stderr, "quorderctl: no leader responds; the last events may be missing.\n");
        return EXIT_OK;
    }
    status = await_acknowledged(ctl, scan->node);
    if (status == EXIT_NO_LEADER && !has_leader) {
        fprintf(stderr,
                "To read without a leader, add --node %s; the last events may be missing.\n",
                scan->node);
    }
    return status;
}

/* -- Retention ------------------------------------------------------------------------------- */

static bool
selects_machine(const struct ctl *ctl, const char *name)
{
    bool selects = ctl->machines_count == 0;
    for (uint32_t i = 0; !selects && i < ctl->machines_count; i++) {
        selects = strcmp(ctl->machines[i], name) == 0;
    }
    return selects;
}

static void
add_kept(json_t *kept, const char *machine, json_int_t first_seq)
{
    json_add(kept, json_pack("{s:s,s:I}", "machine", machine, "first_seq", first_seq));
}

/* Handles a failure of keep.status, which needs a leader. */
static int
skip_older_events(struct ctl *ctl, const struct qo_result *failed, uint64_t first_seq, json_t *kept)
{
    int status = is_export(ctl) ? ctl_check_result(ctl, failed) : EXIT_OK;
    add_kept(kept, "", (json_int_t)first_seq); /* A single entry sets the start, but no filter. */
    fprintf(stderr,
            "Cannot determine which machines keep events before seq %llu. To read those without a "
            "leader, name one --machine.\n",
            (unsigned long long)first_seq);
    return status;
}

/* Appends the `first_seq` of each selected machine to `kept`. */
static int
fetch_kept(struct ctl *ctl, const struct qo_failure *lost, json_t *kept)
{
    if (ctl->machines_count == 1) { /* Unlike keep.status, this needs no leader. */
        add_kept(kept, ctl->machines[0], (json_int_t)lost->first_seq);
        return EXIT_OK;
    }
    struct qo_request *request = qo_request_new("keep.status", QO_EFFECT_NONE);
    struct qo_result *result = ctl_call(ctl, request);
    int status = is_ok(result) ? EXIT_OK : skip_older_events(ctl, result, lost->first_seq, kept);
    json_t *machines = is_ok(result) ? json_of_key(result, "machines") : NULL;
    for (size_t i = 0; i < json_array_size(machines); i++) {
        const json_t *machine = json_array_get(machines, i);
        const char *name = json_string_value(json_object_get(machine, "machine"));
        if (selects_machine(ctl, name)) {
            add_kept(kept, name, json_integer_at(machine, "first_seq"));
        }
    }
    json_decref(machines);
    qo_result_free(result);
    qo_request_free(request);
    return status;
}

static bool
may_skip_removed(const struct scan *scan, const struct qo_result *result)
{
    return scan->ctl->from_seq <= 1 && result != NULL &&
           qo_result_code(result) == QO_CODE_POSITION_LOST &&
           (scan->epoch == 0 || qo_result_failure(result)->epoch == scan->epoch);
}

/* Prepares a retry without the removed events. Each retry requires a further removal. */
static int
skip_removed(struct scan *scan, const struct qo_result *lost)
{
    json_t *kept = json_array();
    int status = fetch_kept(scan->ctl, qo_result_failure(lost), kept);
    if (status == EXIT_OK && json_equal(kept, scan->kept) != 0) {
        status = ctl_check_result(scan->ctl, lost);
    }
    json_decref(scan->kept);
    scan->kept = kept;
    scan->was_overtaken = scan->last_seq != UINT64_MAX;
    return status;
}

/* -- Pages ----------------------------------------------------------------------------------- */

/* Makes the request for a page. Its parameters are set by name, because `struct qo_request` cannot
 * filter a feed by ids. */
static struct qo_request *
make_feed_request(const struct scan *scan)
{
    const struct ctl *ctl = scan->ctl;
    struct qo_request *request = qo_request_new("feed.read", QO_EFFECT_NONE);
    request->node = scan->node;
    (void)qo_request_set_integer(request, "limit", QO_LIMIT_MAX);
    if (scan->epoch != 0) {
        (void)qo_request_set_integer(request, "epoch", (int64_t)scan->epoch);
    }
    if (ctl->machines_count > 0) {
        (void)qo_request_set_texts(request, "machines", ctl->machines, ctl->machines_count);
    }
    if (ctl->states_count > 0) {
        (void)qo_request_set_texts(request, "states", ctl->states, ctl->states_count);
    }
    if (ctl->ids_count > 0) {
        (void)qo_request_set_texts(request, "ids", ctl->ids, ctl->ids_count);
    }
    if (ctl->resources_count > 0) {
        (void)qo_request_set_texts(request, "resources", ctl->resources, ctl->resources_count);
    }
    if (ctl->shards_count > 0) {
        struct buf raw = {0};
        json_t *shards = json_array();
        for (uint32_t i = 0; i < ctl->shards_count; i++) {
            json_add(shards, json_integer(ctl->shards[i]));
        }
        (void)json_to_messagepack(shards, &raw);
        (void)qo_request_set_raw(request, "shards", raw.data, raw.size);
        json_decref(shards);
        buf_free(&raw);
    }
    return request;
}

/* Reads the next page, which is valid only for the events before `*end_seq_out`. */
static struct qo_result *
fetch_feed_page(struct scan *scan, uint64_t *end_seq_out)
{
    struct qo_request *request = make_feed_request(scan);
    *end_seq_out = older_select(scan->kept, &scan->next_seq, request);
    (void)qo_request_set_integer(request, "from_seq", (int64_t)scan->next_seq);
    struct qo_result *page = ctl_call(scan->ctl, request);
    if (scan->next_seq <= 1 && is_ok(page)) {
        /* Position 1 silently skips to the last removal, whereas position 2 reports it. */
        (void)qo_request_set_integer(request, "from_seq", 2);
        (void)qo_request_set_integer(request, "limit", 1);
        struct qo_result *probe = ctl_call(scan->ctl, request);
        bool is_valid = is_ok(probe);
        qo_result_free(is_valid ? probe : page);
        page = is_valid ? page : probe;
    }
    qo_request_free(request);
    return page;
}

/* Delivers the events before `end_seq`. Returns whether the scan continues. */
static bool
deliver_page(struct scan *scan, const struct qo_result *result, uint64_t end_seq)
{
    const struct qo_page *page = qo_result_page(result);
    size_t count = 0;
    const struct qo_event *events = qo_result_events(result, &count);
    scan->epoch = page->epoch;
    scan->last_seq = scan->last_seq == UINT64_MAX ? page->high_seq : scan->last_seq;
    end_seq = end_seq <= scan->last_seq ? end_seq : scan->last_seq + 1;
    while (count > 0 && events[count - 1].seq >= end_seq) {
        count--;
    }
    scan->next_seq = page->next_seq < end_seq ? page->next_seq : end_seq;
    if (isatty(STDOUT_FILENO) == 0) {
        bulk_progress(&scan->progress_us, "at event %llu of %llu",
                      (unsigned long long)scan->next_seq - 1, (unsigned long long)scan->last_seq);
    }
    return scan->each(scan->context, events, count) && scan->next_seq <= scan->last_seq;
}

/* Fails if the node has restarted, and has not yet executed the rest of the scan's events. */
static int
check_feed_page(const struct scan *scan, const struct qo_result *result)
{
    int status = ctl_check_result(scan->ctl, result);
    if (status == EXIT_OK && scan->last_seq != UINT64_MAX && scan->next_seq <= scan->last_seq &&
        qo_result_page(result)->next_seq <= scan->next_seq) {
        fprintf(stderr,
                "quorderctl: %s has fallen behind, so events are missing; run the command again.\n",
                scan->node);
        return EXIT_ERROR;
    }
    return status;
}

int
feed_scan(struct ctl *ctl, feed_scan_fn each, void *context)
{
    struct scan scan = {.ctl = ctl,
                        .each = each,
                        .context = context,
                        .epoch = ctl->epoch,
                        .next_seq = ctl->from_seq,
                        .last_seq = UINT64_MAX};
    int status = ctl_check_node(ctl);
    status = status == EXIT_OK ? choose_node(&scan) : status;
    for (bool more = true; more && status == EXIT_OK;) {
        uint64_t end_seq = 0;
        struct qo_result *result = fetch_feed_page(&scan, &end_seq);
        if (may_skip_removed(&scan, result)) {
            status = skip_removed(&scan, result);
        } else {
            status = check_feed_page(&scan, result);
            more = status == EXIT_OK && deliver_page(&scan, result, end_seq);
        }
        qo_result_free(result);
    }
    if (status == EXIT_OK && scan.was_overtaken) {
        fprintf(stderr, "Retention removed events before they were read. The output has all that "
                        "are still kept.\n");
    }
    json_decref(scan.kept);
    return status;
}
