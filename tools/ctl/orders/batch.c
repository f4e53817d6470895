/*
 * The command `order batch`, which sends the operations of a JSON file, up to 1,024 with each
 * request.
 *
 * Without --atomic the operations are independent: an invalid one gets an error as its result, and
 * the others are applied. Each operation has its own request id: the one in the file or, if the
 * file has none, the request id of the command followed by the line number. So if the command is
 * repeated with the same file and --request-id, it has no second effect.
 *
 * libquorder sends amendments only in an atomic batch. So an independent one is a request of its
 * own, after the lines before it have finished.
 *
 * Thread: main.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "calls.h"
#include "cli/consent.h"
#include "cli/failures.h"
#include "cli/hints.h"
#include "cli/output.h"
#include "cli/repeat.h"
#include "commands.h"
#include "common/assert.h"
#include "common/entropy.h"
#include "machines/cache.h"
#include "tables/operations.h"
#include "tools/json.h"
#include "tools/results.h"

struct batch {
    struct ctl *ctl;
    struct machine_cache cache;
    struct operations list;
    bool is_numbered; /* A line may have several operations, so messages count items instead. */
    bool has_unprinted_id; /* The command's request id is generated, and no line has used it yet. */
    uint32_t accepted;     /* The hazards of --accept. */
    json_t *rows;
    bool has_unknown, has_refused, has_failed, has_hazard; /* Outcomes so far. */
};

/* -- Results --------------------------------------------------------------------------------- */

/* If a creation failed because attributes are missing, returns a message that names all of them,
 * since the node names only the first. Otherwise returns NULL, and the node's message is used. */
static json_t *
describe_missing(struct batch *batch, unsigned long index, const struct qo_failure *failure)
{
    const struct qo_operation *operation = &batch->list.items[index];
    json_t *line = batch->list.lines[index].json;
    struct buf text = {0};
    if (operation->method != QO_METHOD_CREATE || failure->code != QO_CODE_INVALID_ATTRIBUTE ||
        strcmp(failure->why, "missing") != 0) {
        return NULL;
    }
    json_t *brought = json_object();
    (void)json_object_update(brought, json_object_get(line, "attributes"));
    (void)json_object_update(brought, json_object_get(line, "first_of"));
    hint_missing_attributes(
        machine_cache_get(&batch->cache, operation->machine, operation->machine_version), brought,
        &text);
    json_decref(brought);
    json_t *message = text.size > 0 ? json_sprintf("%.*s.", BYTES_FORMAT(text)) : NULL;
    buf_free(&text);
    return message;
}

/* Gives a line its row, which has no result yet. */
static json_t *
begin_row(struct batch *batch, uint32_t index)
{
    json_t *row = json_object();
    struct line *line = &batch->list.lines[index];
    const struct qo_operation *operation = &batch->list.items[index];
    const char *request_id = operation->request_id;         /* NULL in an atomic batch. */
    QO_PRE(index < batch->list.count && line->row == NULL); /* One result for each line. */
    json_set(row, "line", json_natural(line->line));
    if (batch->is_numbered) {
        json_set(row, "item", json_natural(line->number));
    }
    json_set(row, "id", json_text(operation->id));
    if (!batch->ctl->dry_run) {
        json_set(row, "request_id",
                 json_text(request_id != NULL ? request_id : batch->ctl->request_id));
    }
    line->row = row;
    return row;
}

static void
set_row(struct batch *batch, uint32_t index, const struct qo_item *item)
{
    json_t *row = begin_row(batch, index);
    if (item->outcome == QO_OUTCOME_OK) {
        json_set(row, "receipt", json_of_receipt(item->receipt));
    } else {
        json_t *error = json_of_failure(item->failure);
        json_t *missing = describe_missing(batch, index, item->failure);
        json_set(error, "message",
                 missing != NULL ? missing : operations_shorten(item->failure->message));
        if (item->failure->field != NULL) {
            json_set(error, "field", operations_shorten(item->failure->field));
        }
        json_set(error, "applied",
                 item->outcome == QO_OUTCOME_UNKNOWN ? json_null() : json_false());
        json_set(row, "error", error);
    }
    batch->has_unknown = batch->has_unknown || item->outcome == QO_OUTCOME_UNKNOWN;
    if (item->outcome == QO_OUTCOME_REFUSED || item->outcome == QO_OUTCOME_FAILED) {
        bool is_refused = ctl_exit_status(item->outcome, item->failure->code) == EXIT_REFUSED;
        batch->has_refused = batch->has_refused || is_refused;
        batch->has_failed = batch->has_failed || !is_refused;
        batch->has_hazard = batch->has_hazard || item->failure->code == QO_CODE_NEEDS_CONSENT;
    }
}

/* Returns the index of the operation that caused a failure, or `count` if the failure does not
 * identify one. */
static unsigned long
find_failed_operation(const struct qo_failure *failure, uint32_t count)
{
    static const char prefix[] = "operations[";
    if (failure->has_index) {
        return failure->index;
    }
    if (failure->field == NULL || strncmp(failure->field, prefix, sizeof prefix - 1) != 0) {
        return count;
    }
    char *end;
    unsigned long index = strtoul(failure->field + sizeof prefix - 1, &end, 10);
    return *end == ']' ? index : count;
}

/* -- Amendments ------------------------------------------------------------------------------ */

static void
set_json_param(struct qo_request *request, const char *key, json_t *value)
{
    struct buf packed = {0};
    (void)json_to_messagepack(value, &packed); /* After a failure, the call reports the key. */
    (void)qo_request_set_raw(request, key, packed.data, packed.size);
    buf_free(&packed);
}

/* Sends an atomic batch that has amendments. */
static struct qo_result *
call_with_amendments(struct batch *batch, bool accepts_stock)
{
    json_t *operations = json_array();
    for (uint32_t i = 0; i < batch->list.count; i++) {
        json_t *params = operations_params(&batch->list.lines[i]);
        if (accepts_stock && operations_is_amendment(params)) {
            json_set(params, "accept", json_pack("[s]", hazard_name(HAZARD_STOCK)));
        }
        json_add(operations, params);
    }
    struct qo_request *request = qo_request_new("order.batch", QO_EFFECT_WRITE);
    (void)qo_request_set_boolean(request, "atomic", true);
    (void)qo_request_set_text(request, "request_id", batch->ctl->request_id);
    set_json_param(request, "operations", operations);
    struct qo_result *result = ctl_call(batch->ctl, request);
    qo_request_free(request);
    json_decref(operations);
    return result;
}

/* Reports whether the following lines would fail in the same way. */
static bool
is_general_failure(const struct qo_item *item)
{
    const struct qo_failure *failure = item->failure;
    bool is_foreign = failure->needs != NULL && strcmp(failure->needs, "machine") == 0;
    return ctl_exit_status(item->outcome, failure->code) != EXIT_REFUSED && !is_foreign &&
           failure->code != QO_CODE_BAD_REQUEST && failure->code != QO_CODE_NOT_FOUND;
}

/* Sends the only line of the list, which is a valid amendment. */
static int
send_amendment(struct batch *batch)
{
    struct ctl *ctl = batch->ctl;
    struct qo_request *request = qo_request_new("order.amend", QO_EFFECT_WRITE);
    json_t *params = operations_params(&batch->list.lines[0]), *value = NULL;
    const char *key = NULL;
    (void)json_object_del(params, "op");
    (void)json_object_del(params, "request_id");
    json_object_foreach(params, key, value)
    {
        set_json_param(request, key, value);
    }
    json_decref(params);
    if (ctl->dry_run) {
        (void)qo_request_set_boolean(request, "dry_run", true);
    } else {
        (void)qo_request_set_text(request, "request_id", batch->list.items[0].request_id);
    }
    struct qo_result *result = consent_call(ctl, request, batch->accepted);
    qo_request_free(request);
    if (result == NULL) {
        return EXIT_ERROR;
    }
    int status = EXIT_OK;
    const struct qo_item item = {.outcome = qo_result_outcome(result),
                                 .failure = qo_result_failure(result)};
    if (item.outcome == QO_OUTCOME_OK) {
        json_set(begin_row(batch, 0), ctl->dry_run ? "order" : "receipt", json_of_result(result));
    } else {
        set_row(batch, 0, &item);
        if (is_general_failure(&item)) {
            ctl_explain_failure(ctl, item.outcome, item.failure, ctl->request_id);
            status = ctl_exit_status(item.outcome, item.failure->code);
        }
    }
    qo_result_free(result);
    return status;
}

/* -- Sending --------------------------------------------------------------------------------- */

/* Reports the first invalid line of an atomic batch. A batch with such a line is not sent. */
static int
check_atomic(const struct batch *batch)
{
    for (uint32_t i = 0; i < batch->list.count; i++) {
        const struct line *line = &batch->list.lines[i];
        if (line->problem != NULL) {
            fprintf(stderr,
                    "quorderctl: %s %llu: %s\nNothing was changed, because the batch is atomic.\n",
                    batch->is_numbered ? "item" : "line", (unsigned long long)line->number,
                    line->problem);
            return EXIT_ERROR;
        }
    }
    return EXIT_OK;
}

static struct qo_result *
call_atomic(struct batch *batch)
{
    bool has_amendment = false;
    for (uint32_t i = 0; i < batch->list.count; i++) {
        has_amendment |= batch->list.items[i].method == QO_METHOD_NAMED;
    }
    if (!has_amendment) {
        return ctl_call(batch->ctl, &(struct qo_request){.method = QO_METHOD_BATCH,
                                                         .operations = batch->list.items,
                                                         .operations_count = batch->list.count,
                                                         .atomic = true,
                                                         .request_id = batch->ctl->request_id});
    }
    /* Like consent_call(), sends `accept` only on demand. */
    struct qo_result *result = call_with_amendments(batch, false);
    if (result != NULL && qo_result_code(result) == QO_CODE_NEEDS_CONSENT && batch->accepted != 0) {
        qo_result_free(result);
        result = call_with_amendments(batch, true);
    }
    return result;
}

static int
send_atomic(struct batch *batch)
{
    int status = check_atomic(batch);
    if (status != EXIT_OK) {
        return status;
    }
    struct qo_result *result = call_atomic(batch);
    if (result == NULL) {
        return EXIT_ERROR;
    }
    enum qo_outcome outcome = qo_result_outcome(result);
    if (outcome == QO_OUTCOME_OK) {
        json_t *results = json_of_key(result, "results");
        for (uint32_t i = 0; i < batch->list.count; i++) {
            (void)json_object_update(begin_row(batch, i), json_array_get(results, i));
        }
        json_decref(results);
    } else { /* One failure for the whole batch. */
        struct qo_failure failure = *qo_result_failure(result);
        unsigned long index = find_failed_operation(&failure, batch->list.count);
        bool is_found = outcome != QO_OUTCOME_UNKNOWN && index < batch->list.count;
        json_t *missing = is_found ? describe_missing(batch, index, &failure) : NULL;
        failure.message = missing != NULL ? json_string_value(missing) : failure.message;
        status = ctl_report_failure(batch->ctl, outcome, &failure, batch->ctl->request_id);
        json_decref(missing);
        if (is_found) {
            fprintf(stderr, "quorderctl: the error is in %s %llu; nothing was changed.\n",
                    batch->is_numbered ? "item" : "line",
                    (unsigned long long)batch->list.lines[index].number);
        }
    }
    qo_result_free(result);
    return status;
}

/* Sends the lines that have no result yet. Returns false if the node has rejected the whole request
 * because of one malformed line. In that case this line gets the error as its result, and the
 * caller must send the others again. */
static bool
send_remaining(struct batch *batch, int *status_out)
{
    static struct qo_operation operations[QO_OPERATIONS_MAX];
    uint32_t indexes[QO_OPERATIONS_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < batch->list.count; i++) {
        if (batch->list.lines[i].row == NULL) {
            operations[count] = batch->list.items[i];
            indexes[count++] = i;
        }
    }
    struct qo_request request = {
        .method = QO_METHOD_BATCH, .operations = operations, .operations_count = count};
    struct qo_result *result = count > 0 ? ctl_call(batch->ctl, &request) : NULL;
    *status_out = count > 0 && result == NULL ? EXIT_ERROR : EXIT_OK;
    if (result == NULL) {
        return true;
    }
    enum qo_outcome outcome = qo_result_outcome(result);
    const struct qo_item shared = {.outcome = outcome, .failure = qo_result_failure(result)};
    bool is_malformed = shared.failure != NULL && shared.failure->code == QO_CODE_BAD_REQUEST &&
                        outcome != QO_OUTCOME_UNKNOWN;
    unsigned long malformed = is_malformed ? find_failed_operation(shared.failure, count) : count;
    if (malformed < count) {
        set_row(batch, indexes[malformed], &shared);
        qo_result_free(result);
        return false;
    }
    size_t items_count = 0;
    const struct qo_item *items = qo_result_items(result, &items_count);
    for (uint32_t i = 0; i < count; i++) {
        /* Operations without a separate result get the result of the whole request. */
        set_row(batch, indexes[i], i < items_count ? &items[i] : &shared);
    }
    if (outcome != QO_OUTCOME_OK) {
        ctl_explain_failure(batch->ctl, outcome, shared.failure, batch->ctl->request_id);
        *status_out = ctl_exit_status(outcome, shared.failure->code);
    }
    qo_result_free(result);
    return true;
}

static int
send_independent(struct batch *batch)
{
    int status = EXIT_OK;
    for (uint32_t i = 0; i < batch->list.count; i++) {
        const char *problem = batch->list.lines[i].problem;
        if (problem == NULL && batch->ctl->dry_run &&
            batch->list.items[i].method != QO_METHOD_NAMED) {
            problem = "--dry-run can check only amendments.";
        }
        if (problem != NULL) {
            const struct qo_failure failure = {.code = QO_CODE_BAD_REQUEST, .message = problem};
            set_row(batch, i,
                    &(struct qo_item){.outcome = QO_OUTCOME_REFUSED, .failure = &failure});
        }
    }
    if (batch->list.items[0].method == QO_METHOD_NAMED && batch->list.lines[0].row == NULL) {
        return send_amendment(batch);
    }
    while (!send_remaining(batch, &status)) {
    }
    return status;
}

static void
print_rows(struct batch *batch)
{
    const struct table_column columns[] = {
        {batch->is_numbered ? "ITEM" : "LINE", batch->is_numbered ? "item" : "line", TABLE_PLAIN},
        {"ID", "id", TABLE_PLAIN},
        {"EVENT", "event", TABLE_PLAIN},
        {"TO", batch->ctl->dry_run ? "state" : "to", TABLE_PLAIN},
        {"VERSION", "version", TABLE_PLAIN},
        {"SEQ", "seq", TABLE_PLAIN},
        {"CODE", "code", TABLE_PLAIN},
        {"ERROR", "message", TABLE_PLAIN},
    };
    size_t index = 0;
    json_t *row = NULL;
    if (batch->ctl->format == FORMAT_TABLE) {
        /* Copies the keys of the result into the row, where the columns can find them. */
        json_array_foreach(batch->rows, index, row)
        {
            (void)json_object_update_missing(row, json_object_get(row, "receipt"));
            (void)json_object_update_missing(row, json_object_get(row, "order"));
            (void)json_object_update_missing(row, json_object_get(row, "error"));
        }
    }
    if (json_array_size(batch->rows) > 0) {
        ctl_print_rows(batch->ctl, batch->rows, columns, sizeof columns / sizeof columns[0]);
        json_array_clear(batch->rows);
    }
}

/* Sends the lines that have been read. If the result is not EXIT_OK, the command must end. */
static int
send_batch(struct batch *batch)
{
    if (batch->list.count == 0) {
        return EXIT_OK;
    }
    operations_convert(&batch->list);
    int status = batch->list.is_atomic ? send_atomic(batch) : send_independent(batch);
    for (uint32_t i = 0; i < batch->list.count; i++) {
        if (batch->list.lines[i].row != NULL) {
            json_add(batch->rows, json_incref(batch->list.lines[i].row));
        }
    }
    operations_clear(&batch->list);
    if (batch->ctl->format == FORMAT_JSONL) {
        print_rows(batch); /* Other formats are one document, printed at the end. */
    }
    return status;
}

/* Prints the generated request id before the first line that depends on it is sent. */
static void
add_batch_line(struct batch *batch, const struct item *item)
{
    const struct line *line = &batch->list.lines[batch->list.count];
    operations_add(&batch->list, item);
    if (batch->has_unprinted_id && line->request_id[0] != '\0') {
        fprintf(stderr,
                "to retry this batch, add --request-id %s\n"
                "correct lines only in place: if you add, remove or move one, others can be "
                "applied twice\n",
                batch->ctl->request_id);
        batch->has_unprinted_id = false;
    }
}

/* Reports whether the item cannot join the lines that have been read. */
static bool
needs_new_request(const struct operations *list, const struct item *item)
{
    return !list->is_atomic && list->count > 0 &&
           (list->count == QO_OPERATIONS_MAX || list->bytes + item->size > LINES_BYTES_MAX ||
            list->items[0].method == QO_METHOD_NAMED || operations_is_amendment(item->value));
}

static int
send_all(struct batch *batch, struct items *items)
{
    int status = EXIT_OK;
    struct item item;
    uint64_t items_count = 0;
    while (status == EXIT_OK && items_next(items, &item)) {
        batch->is_numbered = items_are_numbered(items);
        items_count++;
        if (batch->list.is_atomic && batch->list.count == QO_OPERATIONS_MAX) {
            fprintf(stderr,
                    "quorderctl: an atomic batch can have at most %u operations; split the file.\n",
                    QO_OPERATIONS_MAX);
            json_decref(item.value);
            return EXIT_USAGE;
        }
        if (needs_new_request(&batch->list, &item)) {
            status = send_batch(batch);
        }
        if (status == EXIT_OK) {
            add_batch_line(batch, &item);
        } else {
            fprintf(stderr, "quorderctl: stopped before %s %llu.\n",
                    batch->is_numbered ? "item" : "line", (unsigned long long)item.number);
            json_decref(item.value);
        }
    }
    const char *failure = items_failure(items);
    if (failure != NULL) {
        fprintf(stderr, "quorderctl: '%s' %s.\n", batch->ctl->arguments[0], failure);
    } else if (items_count == 0) {
        fprintf(stderr, "quorderctl: '%s' contains no operations.\n", batch->ctl->arguments[0]);
    }
    if (status == EXIT_OK && (failure == NULL || !batch->list.is_atomic)) {
        status = send_batch(batch);
    }
    return status == EXIT_OK && failure != NULL ? EXIT_ERROR : status;
}

/* Prints how to repeat the command if the outcome of an operation is unknown. Returns the exit
 * status for all operations. */
static int
print_batch_summary(struct batch *batch, int status)
{
    if (batch->has_hazard) {
        (void)fflush(stdout);
        fprintf(stderr, "Amendments with the hazard `stock` were refused. If you intend them, add "
                        "--accept stock\n");
    }
    if (status == EXIT_OK && batch->has_unknown) {
        struct buf command = {0};
        repeat_put_command(batch->ctl, batch->ctl->request_id, &command);
        fprintf(stderr,
                "quorderctl: the outcome of some operations is unknown. Run the command again with "
                "the unchanged file and the same request id:\n"
                "  %.*s\n",
                BYTES_FORMAT(command));
        buf_free(&command);
        return EXIT_UNKNOWN;
    }
    if (status == EXIT_OK) {
        status = batch->has_refused ? EXIT_REFUSED : batch->has_failed ? EXIT_ERROR : EXIT_OK;
    }
    return status;
}

static const struct machine *
find_batch_machine(void *context, const char *name, uint64_t version)
{
    struct batch *batch = context;
    return machine_cache_get(&batch->cache, name, version);
}

static struct qo_result *
call_for_batch(void *context, struct qo_request *request)
{
    struct batch *batch = context;
    return ctl_call(batch->ctl, request);
}

int
run_order_batch(struct ctl *ctl)
{
    char why[INPUT_WHY_SIZE];
    uint32_t accepted = 0;
    if (!consent_read(ctl, 1U << HAZARD_STOCK, &accepted)) {
        return EXIT_USAGE;
    }
    if (ctl->dry_run && ctl->given[KEY_ATOMIC]) {
        fprintf(stderr,
                "quorderctl order batch: --dry-run checks each line alone; omit --atomic.\n");
        return EXIT_USAGE;
    }
    struct input *input = input_open(ctl->arguments[0], ctl->encoding, why);
    if (input == NULL) {
        fprintf(stderr, "quorderctl: '%s' %s.\n", ctl->arguments[0], why);
        return EXIT_ERROR;
    }
    struct items *items = items_open(input);
    struct batch *batch = mem_zalloc(sizeof *batch);
    batch->ctl = ctl;
    batch->list.lookups = (struct operations_lookups){find_batch_machine, call_for_batch, batch};
    batch->cache.ctl = ctl;
    batch->list.is_atomic = ctl->given[KEY_ATOMIC];
    batch->list.allows_amendments = true;
    batch->accepted = accepted;
    batch->rows = json_array();
    if (batch->list.is_atomic) {
        ctl_make_request_id(ctl, "request id");
    } else if (ctl->request_id == NULL && !ctl->dry_run) {
        entropy_hex(ctl->request_id_made, sizeof ctl->request_id_made);
        ctl->request_id = ctl->request_id_made;
        batch->has_unprinted_id = true;
    }
    batch->list.request_id = ctl->request_id;
    int status = send_all(batch, items);
    operations_clear(&batch->list);
    print_rows(batch);
    status = print_batch_summary(batch, status);
    json_decref(batch->rows);
    machine_cache_free(&batch->cache);
    mem_free(batch);
    items_close(items);
    input_close(input);
    return status;
}
