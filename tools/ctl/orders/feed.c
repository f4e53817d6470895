/*
 * The command `feed tail`.
 *
 * Thread: the main thread watches the connection and standard output. handle_batch() prints the
 * events on libquorder's own thread, called "the client's thread" below.
 */
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "calls.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "commands.h"
#include "common/clock.h"
#include "orders/feed_scan.h"
#include "orders/notes.h"
#include "tools/json.h"
#include "tools/results.h"

static const struct table_column columns[] = {
    {"SEQ", "seq", TABLE_PLAIN},
    {"AT", "at", TABLE_TIME},
    {"ID", "id", TABLE_PLAIN},
    {"VERSION", "version", TABLE_PLAIN},
    {"EVENT", "event", TABLE_PLAIN},
    {"FROM", "from", TABLE_PLAIN},
    {"TO", "to", TABLE_PLAIN},
    {"ACTOR", "actor", TABLE_PLAIN},
    {"ATTRIBUTES", "attributes", TABLE_PLAIN},
    {"", "notes", TABLE_PLAIN}, /* Only if an event has notes. */
};
enum { COLUMNS_COUNT = sizeof columns / sizeof columns[0] - 1 };

struct tail {
    struct ctl *ctl;
    uint64_t printed;
    /* Shared by main and the client's thread. */
    atomic_int status; /* The exit status, or STATUS_RUNNING. */
    /* The client's thread is printing. If the output blocks that thread, it cannot receive answers,
     * so pings time out although the connection works. */
    atomic_bool is_printing;
    _Atomic uint64_t batches; /* The number of printed batches. */
};

enum {
    STATUS_RUNNING = -1,
    POLL_EVERY_MS = 200,    /* How soon the program notices that its output was closed. */
    PING_EVERY_MS = 1000,   /* How soon it reports a lost connection. */
    PING_TIMEOUT_MS = 1000, /* A node that takes longer to answer counts as lost. */
    FIRST_ATTEMPT_MS = 300, /* Until the first message about an unreachable node. */
    FURTHER_ATTEMPT_MS = 1000,
};

/* -- Printing -------------------------------------------------------------------------------- */

static void
print_header(const struct ctl *ctl)
{
    for (uint32_t i = 0; ctl->format == FORMAT_TABLE && i < COLUMNS_COUNT; i++) {
        printf("%s%s", columns[i].title, i + 1 == COLUMNS_COUNT ? "\n" : "  ");
    }
}

/* Prints one line of JSON, one row of the table, or one item of a YAML list. */
static void
print_feed_event(const struct ctl *ctl, const struct qo_event *event)
{
    if (ctl->format == FORMAT_TABLE) {
        json_t *row = json_of_event(event);
        table_row(stdout, row, columns, COLUMNS_COUNT + (notes_set(row) ? 1 : 0));
        json_decref(row);
    } else if (ctl->format == FORMAT_YAML) {
        json_t *list = json_array();
        json_add(list, json_of_event(event));
        ctl_print_json(ctl, list);
        json_decref(list);
    } else {
        char *text = print_event(event);
        puts(text);
        free(text);
    }
}

/* A subscription of libquorder filters by ids or by resources. With both, --id is applied here. */
static bool
matches_ids(const struct ctl *ctl, const char *id)
{
    bool matches = ctl->ids_count == 0 || ctl->resources_count == 0;
    for (uint32_t i = 0; !matches && i < ctl->ids_count; i++) {
        matches = strcmp(ctl->ids[i], id) == 0;
    }
    return matches;
}

/* Returns false if the limit is reached, or if the output cannot be written. */
static bool
print_feed_events(struct tail *tail, const struct qo_event *events, size_t count)
{
    struct ctl *ctl = tail->ctl;
    bool skips_imported = ctl->given[KEY_SKIP_IMPORTED];
    for (size_t i = 0; i < count; i++) {
        if (ctl->limit > 0 && tail->printed == ctl->limit) {
            break;
        }
        if ((skips_imported && strcmp(events[i].event, "@import") == 0) ||
            !matches_ids(ctl, events[i].id)) {
            continue;
        }
        print_feed_event(ctl, &events[i]);
        tail->printed++;
    }
    bool is_written = ctl_flush_output();
    return is_written && (ctl->limit == 0 || tail->printed < ctl->limit);
}

/* A feed that is asked for its first event starts after the last removed event of its machines.
 * Prints a warning if this may skip events that another machine still keeps. */
static void
warn_about_late_start(struct ctl *ctl)
{
    if (ctl->from_seq > 1 || ctl->machines_count == 1) {
        return;
    }
    struct qo_request *request = qo_request_new("feed.read", QO_EFFECT_NONE);
    (void)qo_request_set_integer(request, "from_seq", 2); /* Position 1 is never lost. */
    (void)qo_request_set_integer(request, "limit", 1);
    if (ctl->machines_count > 0) {
        (void)qo_request_set_texts(request, "machines", ctl->machines, ctl->machines_count);
    }
    struct qo_result *result = ctl_call(ctl, request);
    if (result != NULL && qo_result_code(result) == QO_CODE_POSITION_LOST) {
        fprintf(stderr,
                "Warning: the feed starts at seq %llu, because retention has removed earlier "
                "events. To see all that are still kept, add --no-follow, or name one --machine.\n",
                (unsigned long long)qo_result_failure(result)->first_seq);
    }
    qo_result_free(result);
    qo_request_free(request);
}

/* -- Following ------------------------------------------------------------------------------- */

static bool
has_ended(struct tail *tail)
{
    return atomic_load(&tail->status) != STATUS_RUNNING;
}

/* Sets the exit status unless it is already set. */
static void
end_tail(struct tail *tail, int status)
{
    int running = STATUS_RUNNING;
    (void)atomic_compare_exchange_strong(&tail->status, &running, status);
}

/* The callback of the feed. Thread: the client's. */
static void
handle_batch(const struct qo_feed_batch *batch, void *context)
{
    struct tail *tail = context;
    if (has_ended(tail)) {
        return;
    }
    atomic_store(&tail->is_printing, true);
    bool wants_more = print_feed_events(tail, batch->events, batch->events_count);
    atomic_fetch_add(&tail->batches, 1);
    atomic_store(&tail->is_printing, false);
    if (!wants_more) {
        end_tail(tail, EXIT_OK);
    } else if (batch->failure != NULL) {
        end_tail(tail, ctl_report_failure(tail->ctl, QO_OUTCOME_FAILED, batch->failure, NULL));
    }
}

/* Sends a request without parameters, with its own time limit. */
static struct qo_result *
probe_cluster(struct ctl *ctl, enum qo_method method, uint32_t timeout_ms)
{
    struct qo_request request = {.method = method};
    uint32_t command_timeout_ms = ctl->timeout_ms;
    ctl->timeout_ms = timeout_ms;
    struct qo_result *result = ctl_call(ctl, &request);
    ctl->timeout_ms = command_timeout_ms;
    return result;
}

static bool
is_ok(const struct qo_result *result)
{
    return result != NULL && qo_result_outcome(result) == QO_OUTCOME_OK;
}

/* Prints "127.0.0.1:7401: Connection refused; trying again". */
static void
report_lost(const struct qo_result *result)
{
    const char *message = qo_result_failure(result)->message;
    size_t size = strlen(message);
    size -= size > 0 && message[size - 1] == '.' ? 1 : 0;
    fprintf(stderr, "%.*s; retrying\n", (int)size, message);
}

/* Waits until a node answers, for at most --timeout. Prints a message if the first attempt fails.
 * Without this check, the feed would wait forever and print nothing. Returns the exit status. */
static int
await_connection(struct ctl *ctl)
{
    int64_t end_us = clock_monotonic_us() + (int64_t)ctl->timeout_ms * 1000;
    uint32_t attempt_ms = FIRST_ATTEMPT_MS;
    bool is_reported = false;
    for (;;) {
        int64_t left_ms = (end_us - clock_monotonic_us()) / 1000;
        left_ms = left_ms > 1 ? left_ms : 1;
        bool is_last = left_ms <= attempt_ms;
        struct qo_result *result =
            probe_cluster(ctl, QO_METHOD_HELLO, is_last ? (uint32_t)left_ms : attempt_ms);
        bool is_unreachable = result != NULL && !is_ok(result) &&
                              (qo_result_code(result) == QO_CODE_UNREACHABLE ||
                               qo_result_code(result) == QO_CODE_TIMEOUT);
        if (!is_unreachable || is_last) {
            int status = ctl_check_result(ctl, result);
            if (is_reported && status == EXIT_OK) {
                fprintf(stderr, "%s: connected\n", qo_result_node(result));
            }
            qo_result_free(result);
            return status;
        }
        if (!is_reported) {
            report_lost(result);
            is_reported = true;
        }
        qo_result_free(result);
        attempt_ms = FURTHER_ATTEMPT_MS;
    }
}

/* Returns whether nothing is being printed now, and nothing has been printed since `tail->batches`
 * had the value `batches`. */
static bool
is_idle_since(struct tail *tail, uint64_t batches)
{
    return !atomic_load(&tail->is_printing) && atomic_load(&tail->batches) == batches;
}

/* Waits until the feed ends or the program that reads standard output closes it. Prints a message
 * when the connection is lost and when it is back, because libquorder reconnects the feed without
 * reporting either. */
static void
watch_connection(struct tail *tail)
{
    bool is_lost = false;
    uint64_t batches = 0;
    int64_t next_us = clock_monotonic_us() + PING_EVERY_MS * INT64_C(1000);
    while (!has_ended(tail)) {
        struct pollfd out = {.fd = STDOUT_FILENO};
        if (poll(&out, 1, POLL_EVERY_MS) > 0) { /* Only errors: POLLERR, POLLHUP, POLLNVAL. */
            end_tail(tail, EXIT_OK);
        }
        if (clock_monotonic_us() < next_us || has_ended(tail)) {
            continue;
        }
        if (!is_idle_since(tail, batches)) { /* The connection works, or the reader is slow. */
            batches = atomic_load(&tail->batches);
            continue;
        }
        struct qo_result *result = probe_cluster(tail->ctl, QO_METHOD_PING, PING_TIMEOUT_MS);
        if (!is_lost && result != NULL && !is_ok(result) && is_idle_since(tail, batches)) {
            report_lost(result);
            is_lost = true;
        } else if (is_lost && is_ok(result)) {
            fprintf(stderr, "%s: connected again\n", qo_result_node(result));
            is_lost = false;
        }
        qo_result_free(result);
        next_us = clock_monotonic_us() + PING_EVERY_MS * INT64_C(1000);
    }
}

static int
follow_feed(struct tail *tail)
{
    struct ctl *ctl = tail->ctl;
    const struct qo_filter filter = {
        .shards = ctl->shards_count > 0 ? ctl->shards : NULL,
        .shards_count = ctl->shards_count,
        .machines = ctl->machines_count > 0 ? ctl->machines : NULL,
        .machines_count = ctl->machines_count,
        .states = ctl->states_count > 0 ? ctl->states : NULL,
        .states_count = ctl->states_count,
    };
    bool has_start = ctl->given[KEY_FROM_SEQ];
    struct qo_feed_options options = {.from_seq = has_start ? ctl->from_seq : QO_SEQ_NEXT,
                                      .epoch = ctl->epoch,
                                      .filter = &filter,
                                      .node = ctl->node};
    int status = await_connection(ctl);
    if (status != EXIT_OK) {
        return status;
    }
    if (has_start) {
        warn_about_late_start(ctl);
    }
    print_header(ctl);
    struct qo_feed *feed =
        ctl->resources_count > 0
            ? qo_feed_open_resources(ctl->client, &options, ctl->resources, ctl->resources_count,
                                     handle_batch, tail)
            : qo_feed_open_orders(ctl->client, &options, ctl->ids_count > 0 ? ctl->ids : NULL,
                                  ctl->ids_count, handle_batch, tail);
    if (feed == NULL) {
        fprintf(stderr, "quorderctl: the filter or the position of the feed is invalid.\n");
        return EXIT_USAGE;
    }
    (void)fflush(stdout);
    watch_connection(tail);
    qo_feed_close(feed);
    return tail->status;
}

/* -- Reading once ---------------------------------------------------------------------------- */

static bool
print_scanned(void *context, const struct qo_event *events, size_t count)
{
    struct tail *tail = context;
    if (atomic_fetch_add(&tail->batches, 1) == 0) {
        print_header(tail->ctl);
    }
    return print_feed_events(tail, events, count);
}

int
run_feed_tail(struct ctl *ctl)
{
    struct tail tail = {.ctl = ctl, .status = STATUS_RUNNING};
    return ctl->given[KEY_NO_FOLLOW] ? feed_scan(ctl, print_scanned, &tail) : follow_feed(&tail);
}
