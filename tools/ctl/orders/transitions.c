/* See transitions.h. Thread: main. */
#include "orders/transitions.h"

#include <string.h>

#include "bulk/report.h"
#include "bulk/selection.h"
#include "bulk/tally.h"
#include "bulk/window.h"
#include "calls.h"
#include "cli/attributes.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "common/hash.h"
#include "orders/diagnosis.h"
#include "orders/preview.h"
#include "tools/json.h"
#include "tools/results.h"

enum { SUFFIX_BYTES = 4, RUN_ID_MAX = (int)QO_REQUEST_ID_MAX - 1 - 2 * SUFFIX_BYTES };

static const struct table_column columns[] = {
    {"ORDERS", "orders", TABLE_PLAIN}, {"MACHINE", "machine", TABLE_PLAIN},
    {"EVENT", "event", TABLE_PLAIN},   {"FROM", "from", TABLE_PLAIN},
    {"TO", "to", TABLE_PLAIN},
};

static const struct qo_failure undone = {.code = QO_CODE_REQUEST_ID_REUSED, .reason = "undone"};

struct transitions {
    struct ctl *ctl;
    struct qo_attributes *attributes;
    struct selection selection;
    struct bulk_window reads, window; /* Each order is read, and then gets the event. */
    struct bulk_skips skips;
    struct tally events;   /* Only a dry run includes effects. */
    struct tally not_done; /* Optional effects that a dry run has found to be refused. */
    uint64_t sent, already_sent;
    int64_t omitted; /* Effects that previews did not show. */
    int64_t progress_us;
    int status; /* Nothing more is sent unless it is EXIT_OK. */
};

/* The use of the run's request id in an order's history. */
enum repeat { REPEAT_UNKNOWN, REPEAT_NONE, REPEAT_SENT, REPEAT_UNDONE, REPEAT_REUSED };

struct sent_order {
    struct selected_order order;
    bool awaits_history; /* The window returns the history first, and then the event's result. */
    enum repeat repeat;
};

/* Appends a hash of the order's id to --request-id. Otherwise, `order undo` would take neighbouring
 * events for one atomic batch. */
static void
make_transition_id(const struct ctl *ctl, const char *order, char out[QO_REQUEST_ID_MAX + 1])
{
    char suffix[2 * SUFFIX_BYTES + 1];
    const struct bytes id = bytes_text(order);
    struct sha256 hash = hash_sha256_parts(&id, 1);
    hash_hex(bytes_make(hash.bytes, SUFFIX_BYTES), suffix);
    (void)snprintf(out, QO_REQUEST_ID_MAX + 1, "%s-%s", ctl->request_id, suffix);
}

/* -- Results --------------------------------------------------------------------------------- */

static void
skip_order(struct transitions *all, const struct selected_order *order,
           const struct qo_failure *failure)
{
    const char *message = failure->message;
    if (failure->code == QO_CODE_VERSION_CONFLICT) {
        message = "The order has changed since it was listed.";
    } else if (failure->code == QO_CODE_REQUEST_ID_REUSED && failure->reason != NULL) {
        message = "The event was undone; to resend it, use a new list and a new --request-id.";
    } else if (failure->code == QO_CODE_REQUEST_ID_REUSED) {
        message = "An earlier event has this --request-id; to send another one, use a new id.";
    }
    json_t *row =
        json_pack("{s:s,s:o,s:s,s:o}", "id", order->id, "version", json_natural(order->version),
                  "code", qo_code_name(failure->code), "message", json_text(message));
    bulk_skip(&all->skips, row, "%s: %s", order->id, message);
}

static void
count_event(struct transitions *all, json_t *event)
{
    static const char *const keys[] = {"machine", "event", "from", "to"};
    json_t *row = json_object();
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        (void)json_object_set(row, keys[i], json_object_get(event, keys[i]));
    }
    tally_add(&all->events, row);
    json_t *effects = json_object_get(event, "not_done");
    for (size_t i = 0; i < json_array_size(effects); i++) {
        json_t *effect = json_array_get(effects, i);
        tally_add(&all->not_done, json_pack("{s:O,s:O}", "event", json_object_get(effect, "event"),
                                            "code", json_object_get(effect, "code")));
    }
}

static void
count_receipt(struct transitions *all, const struct qo_result *result)
{
    json_t *receipt = json_of_result(result), *preview = json_object_get(receipt, "preview");
    json_t *events = json_object_get(preview, "events");
    bool is_replayed = json_is_true(json_object_get(receipt, "replayed"));
    all->already_sent += is_replayed ? 1 : 0;
    all->sent += is_replayed ? 0 : 1;
    all->omitted += json_integer_at(preview, "omitted");
    for (size_t i = 0; i < json_array_size(events); i++) {
        count_event(all, json_array_get(events, i));
    }
    if (preview == NULL && !is_replayed) {
        count_event(all, receipt);
    }
    json_decref(receipt);
}

static struct qo_request
make_history_request(const struct selected_order *order)
{
    return (struct qo_request){
        .method = QO_METHOD_HISTORY, .id = order->id, .descending = true, .limit = QO_LIMIT_MAX};
}

/* Looks for the request id in the order's newest events, because a node ignores it in a dry run,
 * and replays an undone receipt below FEATURE_UNDONE_REQUESTS. */
static enum repeat
find_repeat(const struct ctl *ctl, const struct selected_order *order,
            const struct qo_result *history)
{
    char request_id[QO_REQUEST_ID_MAX + 1];
    make_transition_id(ctl, order->id, request_id);
    size_t count = 0;
    const struct qo_event *events = qo_result_events(history, &count);
    uint64_t undone_seq = 0;
    for (size_t i = 0; i < count; i++) {
        bool is_undone = diagnosis_is_undone(&events[i], &undone_seq);
        if (events[i].request_id != NULL && strcmp(events[i].request_id, request_id) == 0) {
            bool is_same = events[i].version == order->version + 1 &&
                           strcmp(events[i].event, ctl->arguments[0]) == 0;
            return is_undone ? REPEAT_UNDONE : is_same ? REPEAT_SENT : REPEAT_REUSED;
        }
    }
    /* In a real run, the event may be newer than this history: the client retries requests. */
    return ctl->dry_run && count > 0 ? REPEAT_NONE : REPEAT_UNKNOWN;
}

/* Returns true if the order's history has the request id, and the order is counted. */
static bool
count_repeat(struct transitions *all, const struct selected_order *order, enum repeat repeat)
{
    if (repeat == REPEAT_UNKNOWN) {
        struct qo_request request = make_history_request(order);
        struct qo_result *result = bulk_call(all->ctl, &request);
        if (qo_result_code(result) != QO_CODE_NOT_FOUND) {
            all->status = ctl_check_result(all->ctl, result);
        }
        repeat = find_repeat(all->ctl, order, result);
        qo_result_free(result);
    }
    if (repeat == REPEAT_UNDONE) {
        skip_order(all, order, &undone);
    } else if (repeat == REPEAT_SENT) {
        all->already_sent++;
    } else if (repeat == REPEAT_REUSED) {
        skip_order(all, order, &(struct qo_failure){.code = QO_CODE_REQUEST_ID_REUSED});
    }
    return repeat != REPEAT_UNKNOWN && repeat != REPEAT_NONE;
}

/* Roles can differ between orders, whereas a missing right would reject them all. */
static bool
concerns_one_order(const struct qo_result *result)
{
    const char *needs = qo_result_failure(result)->needs;
    enum qo_outcome outcome = qo_result_outcome(result);
    enum qo_code code = qo_result_code(result);
    int status = ctl_exit_status(outcome, code);
    return status == EXIT_REFUSED || (status == EXIT_ERROR && code == QO_CODE_NOT_FOUND) ||
           (status == EXIT_DENIED && needs != NULL && strcmp(needs, "role") == 0);
}

static void
count_outcome(struct transitions *all, const struct sent_order *sent,
              const struct qo_result *result)
{
    const struct selected_order *order = &sent->order;
    struct ctl *ctl = all->ctl;
    const struct qo_receipt *receipt = qo_result_receipt(result);
    bool may_repeat = ctl->dry_run ? ctl->request_id != NULL : receipt != NULL && receipt->replayed;
    if (may_repeat && all->status == EXIT_OK && count_repeat(all, order, sent->repeat)) {
        return;
    }
    if (qo_result_outcome(result) == QO_OUTCOME_OK) {
        count_receipt(all, result);
    } else if (concerns_one_order(result)) {
        skip_order(all, order, qo_result_failure(result));
    } else if (all->status == EXIT_OK) { /* A rerun needs the user's id, without the suffix. */
        all->status = ctl_report_failure(ctl, qo_result_outcome(result), qo_result_failure(result),
                                         ctl->request_id);
    }
}

static uint64_t
count_finished(const struct transitions *all)
{
    return all->sent + all->already_sent + all->skips.count;
}

static void
finish_transition(void *context, void *item, const struct qo_result *result)
{
    struct transitions *all = context;
    struct sent_order *sent = item;
    if (sent->awaits_history) {
        sent->awaits_history = false;
        sent->repeat = find_repeat(all->ctl, &sent->order, result);
        return;
    }
    count_outcome(all, sent, result);
    bulk_progress(&all->progress_us, "%llu of %llu orders, %llu skipped",
                  (unsigned long long)count_finished(all), (unsigned long long)all->selection.count,
                  (unsigned long long)all->skips.count);
    mem_free(sent);
}

/* -- Output ---------------------------------------------------------------------------------- */

static void
print_totals(const struct transitions *all, FILE *out)
{
    uint64_t count = all->selection.count;
    fprintf(out, "%llu order%s: %llu %s, %llu already sent, %llu skipped\n",
            (unsigned long long)count, count == 1 ? "" : "s", (unsigned long long)all->sent,
            all->ctl->dry_run ? "can be sent" : "sent", (unsigned long long)all->already_sent,
            (unsigned long long)all->skips.count);
    (void)fflush(out);
}

static void
print_not_done(const json_t *groups)
{
    for (size_t i = 0; i < json_array_size(groups); i++) {
        json_t *group = json_array_get(groups, i);
        fprintf(stderr, "Optional effects `%s` that will not happen (%s): %lld.\n",
                json_string_value(json_object_get(group, "event")),
                json_string_value(json_object_get(group, "code")),
                (long long)json_integer_at(group, "orders"));
    }
}

static void
print_summary(struct transitions *all)
{
    const struct ctl *ctl = all->ctl;
    json_t *events = tally_finish(&all->events), *not_done = tally_finish(&all->not_done);
    if (all->status != EXIT_OK) {
        print_totals(all, stderr);
        fprintf(
            stderr,
            "The other orders are not confirmed. Fix the error, and run the same command again.\n");
    } else if (ctl->format == FORMAT_TABLE) {
        if (json_array_size(events) > 0) {
            ctl_print_rows(ctl, events, columns, sizeof columns / sizeof columns[0]);
        }
        print_totals(all, stdout);
    } else {
        json_t *sums = json_object();
        json_set(sums, "orders", json_natural(all->selection.count));
        json_set(sums, "sent", json_natural(all->sent));
        json_set(sums, "already_sent", json_natural(all->already_sent));
        json_set(sums, "skipped", json_natural(all->skips.count));
        json_set(sums, "events", json_incref(events));
        json_set(sums, "dry_run", json_boolean(ctl->dry_run));
        ctl_print_json(ctl, sums);
        json_decref(sums);
    }
    print_not_done(not_done);
    if (ctl->dry_run) {
        preview_print_end(all->omitted);
    }
    if (ctl->dry_run && all->sent > 1) {
        fprintf(stderr, "Each order was checked separately. If they compete, for example for "
                        "stock, fewer may succeed.\n");
    }
    json_decref(not_done);
    json_decref(events);
}

/* -- The command ----------------------------------------------------------------------------- */

static void
send_transition(struct transitions *all, const struct selected_order *order, bool has_changed)
{
    const struct ctl *ctl = all->ctl;
    struct sent_order *copy = mem_alloc(sizeof *copy);
    *copy = (struct sent_order){
        .order = *order, .awaits_history = ctl->dry_run ? ctl->request_id != NULL : has_changed};
    if (copy->awaits_history) {
        struct qo_request request = make_history_request(order);
        bulk_send(&all->window, &request, copy);
    }
    if (ctl->dry_run) {
        struct qo_request *request =
            preview_make_request(ctl, order->id, ctl->arguments[0], order->version);
        bulk_send(&all->window, request, copy);
        qo_request_free(request);
        return;
    }
    char request_id[QO_REQUEST_ID_MAX + 1];
    make_transition_id(ctl, order->id, request_id);
    struct qo_request request = {.method = QO_METHOD_TRANSITION,
                                 .id = order->id,
                                 .event = ctl->arguments[0],
                                 .expect_version = order->version,
                                 .expect_state = ctl->expect_state,
                                 .attributes = all->attributes,
                                 .actor = ctl->actor,
                                 .reason = ctl->reason,
                                 .request_id = request_id,
                                 .trace = ctl->trace};
    bulk_send(&all->window, &request, copy);
}

/* After retention has removed an order, a new one can have its id and its version. */
static void
send_unless_replaced(void *context, void *item, const struct qo_result *result)
{
    struct transitions *all = context;
    struct selected_order *order = item;
    size_t count = 0;
    const struct qo_order *current = qo_result_orders(result, &count);
    if (all->status == EXIT_OK && qo_result_code(result) != QO_CODE_NOT_FOUND) {
        all->status = ctl_check_result(all->ctl, result);
    }
    if (count > 0 && order->created_at_us != 0 && current->created_at_us != order->created_at_us) {
        skip_order(all, order, &(struct qo_failure){.code = QO_CODE_VERSION_CONFLICT});
    } else if (all->status == EXIT_OK) {
        send_transition(all, order, count > 0 && current->version != order->version);
    }
    mem_free(order);
}

static void
read_selected(struct transitions *all, const struct selected_order *order)
{
    struct selected_order *copy = mem_alloc(sizeof *copy);
    *copy = *order;
    bulk_send(&all->reads, &(struct qo_request){.method = QO_METHOD_GET, .id = order->id}, copy);
}

static bool
check_selection_options(const struct ctl *ctl)
{
    if (ctl->expect_version != 0) {
        fprintf(stderr,
                "quorderctl: --selection has each order's version; remove --expect-version.\n");
        return false;
    }
    if (ctl->request_id != NULL &&
        (ctl->request_id[0] == '\0' || strlen(ctl->request_id) > RUN_ID_MAX)) {
        fprintf(stderr, "quorderctl: with --selection, --request-id must have 1 to %d bytes.\n",
                RUN_ID_MAX);
        return false;
    }
    if (!ctl->dry_run && (ctl->reason == NULL || ctl->request_id == NULL)) {
        fprintf(stderr,
                "quorderctl: --selection requires --reason, and a --request-id such as incident-7, "
                "which makes reruns safe. Preview first with --dry-run.\n");
        return false;
    }
    return true;
}

static int
open_transitions(struct transitions *all)
{
    struct ctl *ctl = all->ctl;
    if (!selection_open(&all->selection, ctl->selection)) {
        return EXIT_ERROR;
    }
    /* Reports a wrong address after --timeout, and not after the window's longer deadline. */
    struct qo_result *result = ctl_call(ctl, &(struct qo_request){.method = QO_METHOD_PING});
    int status = ctl_check_result(ctl, result);
    qo_result_free(result);
    ctl->subject_id = all->selection.first.id; /* Its machine has the types for -a. */
    if (status == EXIT_OK && !ctl_read_attributes(ctl, &all->attributes)) {
        status = EXIT_USAGE;
    }
    ctl->subject_id = NULL;
    return status == EXIT_OK && !bulk_skips_open(&all->skips, ctl, "skipped orders", ctl->selection)
               ? EXIT_ERROR
               : status;
}

int
transitions_run(struct ctl *ctl)
{
    if (!check_selection_options(ctl)) {
        return EXIT_USAGE;
    }
    struct transitions *all = mem_alloc(sizeof *all);
    *all =
        (struct transitions){.ctl = ctl,
                             .reads = {.ctl = ctl, .finish = send_unless_replaced, .context = all},
                             .window = {.ctl = ctl, .finish = finish_transition, .context = all}};
    all->status = open_transitions(all);
    if (all->status == EXIT_OK) {
        struct selected_order order;
        while (all->status == EXIT_OK && selection_next(&all->selection, &order)) {
            read_selected(all, &order);
        }
        bulk_drain(&all->reads);
        bulk_drain(&all->window);
        if (all->status == EXIT_OK && count_finished(all) != all->selection.count) {
            fprintf(stderr, "--selection: '%s' has changed during the run.\n", ctl->selection);
            all->status = EXIT_ERROR;
        }
        print_summary(all);
    }
    bool is_complete = bulk_skips_close(&all->skips) && all->skips.count == 0;
    int status = all->status == EXIT_OK && !is_complete ? EXIT_ERROR : all->status;
    selection_close(&all->selection);
    qo_attributes_free(all->attributes);
    mem_free(all);
    return status;
}
