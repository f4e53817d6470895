/*
 * in: applies the messages of a broker to the cluster.
 *
 * The worker sends consecutive messages as one batch, and acknowledges them when their outcomes are
 * known. The cluster does not remember refusals, so a refused message must never be sent again
 * after a later message of its order. Three rules ensure this:
 *   - A batch has at most one message of each order.
 *   - After a refusal, the next batch waits until the broker has the acknowledgement.
 *   - After any delay, the broker must confirm that no other relay has got the messages.
 *
 * Thread: the worker.
 */
#include <stdio.h>
#include <string.h>

#include "common/clock.h"
#include "common/hash.h"
#include "common/source.h"
#include "in/relative_time.h"
#include "in/source.h"
#include "machines.h"
#include "metrics.h"
#include "tables/operations.h"
#include "tools/json.h"
#include "tools/options.h"
#include "wire/reader.h"

struct refusal {
    enum qo_code code; /* QO_CODE_OK if the message was applied. */
    json_t *error;     /* A string. */
    uint64_t seq;      /* With request_id_reused: the event that has the request id. */
};

struct in {
    struct relay *relay;
    const struct source *source;
    int status;         /* The exit status. The worker ends when it is not EXIT_OK. */
    uint64_t epoch;     /* The cluster's epoch at the start. */
    int64_t checked_us; /* When check_claim() last asked the broker. */
    struct machines machines;
    /* The last lookup of a latest version in this batch, because most creations name the same. */
    const struct machine *latest;
    struct incoming messages[IN_MESSAGES_MAX];
    size_t count;
    struct operations batch;
    struct refusal refusals[IN_MESSAGES_MAX]; /* One for each line of `batch`. */
};

/* -- Lookups for the types of attributes ----------------------------------------------------- */

static const struct machine *
find_machine(void *context, const char *name, uint64_t version)
{
    struct in *in = context;
    if (name == NULL || !wire_is_name(bytes_text(name)) || relay_is_stopping(in->relay)) {
        return NULL;
    }
    if (version != 0) {
        return machines_get(&in->machines, in->relay, name, version);
    }
    if (in->latest == NULL || !bytes_equal(machine_name(in->latest), bytes_text(name))) {
        in->latest = machines_get(&in->machines, in->relay, name, 0);
    }
    return in->latest;
}

static struct qo_result *
call_for_lookup(void *context, struct qo_request *request)
{
    struct in *in = context;
    return relay_call(in->relay, request);
}

/* -- Building a batch ------------------------------------------------------------------------ */

static bool
has_valid_size(const struct incoming *message)
{
    return message->body.size > 0 && message->body.size <= LINES_BYTES_MAX;
}

static struct item
parse_message(const struct incoming *message, char why[ITEM_WHY_SIZE])
{
    struct item item = {.size = message->body.size};
    json_error_t error = {.position = 0};
    if (!has_valid_size(message)) {
        return item;
    }
    struct bytes text = source_without_mark(message->body);
    item.value = json_loadb((const char *)text.data, text.size,
                            JSON_REJECT_DUPLICATES | JSON_DECODE_ANY, &error);
    if (item.value == NULL) {
        (void)snprintf(why, ITEM_WHY_SIZE, "is not valid JSON: column %d: %s", error.column,
                       error.text);
        item.problem = why;
    }
    return item;
}

static bool
has_order(const struct operations *batch, const char *id)
{
    for (uint32_t i = 0; id != NULL && i < batch->count; i++) {
        if (batch->items[i].id != NULL && strcmp(batch->items[i].id, id) == 0) {
            return true;
        }
    }
    return false;
}

static void
set_refusal(struct in *in, uint32_t index, enum qo_code code, const char *error)
{
    in->refusals[index] = (struct refusal){.code = code, .error = operations_shorten(error)};
}

/* Gives the last line the id of its message, or a hash of it if it is not a valid request id. */
static void
derive_request_id(struct in *in, const struct incoming *message)
{
    uint32_t index = in->batch.count - 1;
    struct line *line = &in->batch.lines[index];
    struct bytes id = bytes_make(message->id, message->id_size);
    if (id.size == 0) {
        set_refusal(in, index, QO_CODE_BAD_REQUEST,
                    "The message needs a `request_id` in its body, or the property `message_id`.");
    } else if (id.size <= QO_REQUEST_ID_MAX && wire_is_text(id)) {
        (void)snprintf(line->request_id, sizeof line->request_id, "%.*s", BYTES_FORMAT(id));
    } else {
        struct sha256 hash = hash_sha256(id);
        hash_hex(bytes_make(hash.bytes, sizeof hash.bytes), line->request_id);
    }
    in->batch.items[index].request_id = line->request_id;
}

/* Adds the messages from `first` on, as far as they fit into one batch. */
static void
fill_batch(struct in *in, size_t first)
{
    struct operations *batch = &in->batch;
    for (size_t i = first; i < in->count; i++) {
        const struct incoming *message = &in->messages[i];
        char why[ITEM_WHY_SIZE];
        struct item item = parse_message(message, why);
        if (has_order(batch, json_string_value(json_object_get(item.value, "id"))) ||
            (batch->count > 0 && batch->bytes + item.size > LINES_BYTES_MAX)) {
            json_decref(item.value);
            break;
        }
        operations_add(batch, &item);
        struct line *line = &batch->lines[batch->count - 1];
        line->now_us = message->sent_us;
        if (message->code != QO_CODE_OK) {
            set_refusal(in, batch->count - 1, message->code, message->error);
        } else if (!has_valid_size(message)) {
            (void)snprintf(why, sizeof why, "The body has %zu bytes, but must have 1 to %d.",
                           message->body.size, (int)LINES_BYTES_MAX);
            set_refusal(in, batch->count - 1, QO_CODE_BAD_REQUEST, why);
        } else if (line->problem == NULL && batch->items[batch->count - 1].request_id == NULL) {
            derive_request_id(in, message);
        }
    }
    in->latest = NULL;
    operations_convert(batch);
    for (uint32_t i = 0; i < batch->count; i++) {
        if (batch->lines[i].problem != NULL && in->refusals[i].code == QO_CODE_OK) {
            set_refusal(in, i, QO_CODE_BAD_REQUEST, batch->lines[i].problem);
        }
    }
}

static void
clear_batch(struct in *in)
{
    for (uint32_t i = 0; i < in->batch.count; i++) {
        json_decref(in->refusals[i].error);
        in->refusals[i] = (struct refusal){.code = QO_CODE_OK};
    }
    operations_clear(&in->batch);
}

/* -- The epoch, and the claim to the messages ------------------------------------------------ */

void
in_report_restore(const struct source *source, uint64_t old_epoch, uint64_t epoch)
{
    relay_log("the cluster was restored, or is another one: its epoch is %llu, but messages were "
              "applied in epoch %llu; %s",
              (unsigned long long)epoch, (unsigned long long)old_epoch, source->remedy_for_restore);
}

/* Waits for the cluster. Returns false if it was restored, or if the relay is stopping. */
static bool
check_epoch(struct in *in)
{
    const struct qo_request hello = {.method = QO_METHOD_HELLO};
    do {
        struct qo_result *result = relay_try(in->relay, &hello);
        if (result == NULL) {
            continue;
        }
        uint64_t epoch = qo_result_hello(result) != NULL ? qo_result_hello(result)->epoch : 0;
        qo_result_free(result);
        in->epoch = in->epoch != 0 ? in->epoch : epoch;
        if (epoch > in->epoch) {
            in_report_restore(in->source, in->epoch, epoch);
            in->status = EXIT_ERROR;
            return false;
        }
        if (epoch != 0 && epoch == in->epoch) {
            return true;
        }
        relay_problem(SUBJECT_CLUSTER, "waiting for the cluster: a node %s",
                      epoch == 0 ? "has no epoch yet, because it is new or restored"
                                 : "has an older epoch; it is outdated, or of another cluster");
        relay_pause(in->relay, RELAY_RETRY_MS);
    } while (!relay_is_stopping(in->relay));
    return false;
}

/* Reports whether the relay may send the messages that it holds. */
static bool
check_claim(struct in *in)
{
    if (clock_monotonic_us() - in->checked_us < IN_CHECK_MS * INT64_C(1000)) {
        return true;
    }
    if (!check_epoch(in)) {
        return false;
    }
    in->checked_us = clock_monotonic_us();
    return in->source->confirm(in->relay->connection);
}

/* -- Applying -------------------------------------------------------------------------------- */

/* Reports whether all operations took effect in `epoch`. A replayed receipt does not show the
 * cluster's present epoch, but that of its event. */
static bool
is_applied_in(const struct qo_result *result, uint64_t epoch)
{
    size_t count = 0;
    const struct qo_item *items = qo_result_items(result, &count);
    for (size_t i = 0; i < count; i++) {
        const struct qo_receipt *receipt = items[i].receipt;
        if (receipt == NULL || receipt->replayed || receipt->epoch != epoch) {
            return false;
        }
    }
    return count > 0;
}

/* Returns the final result from the relay's epoch, or NULL if the messages must be given up. */
static struct qo_result *
send_request(struct in *in, const struct qo_request *request)
{
    struct qo_result *result = NULL;
    while (result == NULL && !relay_is_stopping(in->relay) && check_claim(in)) {
        result = relay_try(in->relay, request);
    }
    /* The cluster may have been restored during the call. */
    if (result != NULL && !is_applied_in(result, in->epoch) && !check_epoch(in)) {
        qo_result_free(result);
        return NULL;
    }
    return result;
}

/* `indexes` has the line of each operation of the request. */
static void
store_refusals(struct in *in, const struct qo_result *result, const uint32_t *indexes, size_t count)
{
    size_t items_count = 0;
    const struct qo_item *items = qo_result_items(result, &items_count);
    for (size_t i = 0; i < count; i++) {
        const struct qo_failure *failure =
            i < items_count ? items[i].failure : qo_result_failure(result);
        if (failure != NULL) {
            set_refusal(in, indexes[i], failure->code, failure->message);
            in->refusals[indexes[i]].seq =
                failure->code == QO_CODE_REQUEST_ID_REUSED ? failure->seq : 0;
        }
    }
}

/* Sends the valid lines, and stores their refusals. Sends nothing after a signal, which may have
 * ended the lookups of fill_batch() and left attributes unconverted. */
static bool
apply_batch(struct in *in)
{
    struct qo_operation operations[IN_MESSAGES_MAX];
    uint32_t indexes[IN_MESSAGES_MAX];
    size_t count = 0;
    for (uint32_t i = 0; i < in->batch.count; i++) {
        if (in->refusals[i].code == QO_CODE_OK) {
            operations[count] = in->batch.items[i];
            indexes[count++] = i;
        }
    }
    for (size_t done = 0, size = count; done < count;) {
        const struct qo_request request = {
            .method = QO_METHOD_BATCH, .operations = operations + done, .operations_count = size};
        struct qo_result *result = send_request(in, &request);
        if (result == NULL) {
            return false;
        }
        relay_resolved(SUBJECT_CLUSTER, "the cluster is available");
        if (qo_result_failure(result) != NULL && size > 1) {
            size /= 2; /* One operation can make a node reject the whole request. */
        } else {
            store_refusals(in, result, indexes + done, size);
            done += size;
            size = count - done;
        }
        qo_result_free(result);
    }
    return true;
}

/* Gives messages that may be repeats the `now` of their originals, and applies the batch again. The
 * cluster then decides whether the whole content is the same. */
static bool
apply_repeats(struct in *in, size_t first)
{
    bool has_changed = false;
    for (uint32_t i = 0; i < in->batch.count; i++) {
        uint64_t seq = in->refusals[i].seq;
        int64_t now_us =
            seq != 0 ? relative_time_find_now(in->relay, in->batch.lines[i].json, seq) : 0;
        if (seq != 0 && relay_is_stopping(in->relay)) {
            return false;
        }
        if (now_us != 0) {
            in->messages[first + i].sent_us = now_us;
            has_changed = true;
        }
    }
    if (!has_changed) {
        return true;
    }
    clear_batch(in);
    fill_batch(in, first);
    return apply_batch(in);
}

/* Omits the error unless it is about rights, because it may quote personal data. */
static void
log_refusal(const struct relay *relay, const struct refusal *refusal)
{
    if (refusal->code == QO_CODE_FORBIDDEN) {
        relay_problem(SUBJECT_FORBIDDEN,
                      "refused a message as forbidden (%s); give the relay's principal the role, "
                      "machine or permission with `quorderctl access put` (also list those that it "
                      "has), and publish the copies in '%s' again",
                      json_string_value(refusal->error), relay->refused);
    } else {
        relay_problem(SUBJECT_REFUSED, "refused a message as %s; its copy in '%s' has the details",
                      qo_code_name(refusal->code), relay->refused);
    }
}

static bool
settle_batch(struct in *in, size_t first)
{
    void *connection = in->relay->connection;
    bool needs_confirm = first + in->batch.count == in->count;
    for (uint32_t i = 0; i < in->batch.count; i++) {
        const struct incoming *message = &in->messages[first + i];
        const struct refusal *refusal = &in->refusals[i];
        bool is_refused = refusal->code != QO_CODE_OK;
        if ((is_refused && !in->source->refuse(connection, message, refusal->code,
                                               json_string_value(refusal->error))) ||
            !in->source->acknowledge(connection, message)) {
            return false;
        }
        if (is_refused) {
            log_refusal(in->relay, refusal);
        }
        metrics_count(is_refused ? COUNTER_MESSAGES_REFUSED : COUNTER_MESSAGES_APPLIED, 1);
        needs_confirm = needs_confirm || is_refused;
    }
    if (needs_confirm && !in->source->confirm(connection)) {
        return false;
    }
    relay_resolved(SUBJECT_BROKER, "the broker delivers messages");
    return true;
}

/* Returns false if the connection must be closed. */
static bool
process_messages(struct in *in)
{
    bool continues = true;
    for (size_t first = 0; continues && first < in->count;) {
        fill_batch(in, first);
        continues = !relay_is_stopping(in->relay) && apply_batch(in) && apply_repeats(in, first) &&
                    settle_batch(in, first);
        first += in->batch.count;
        clear_batch(in);
    }
    return continues;
}

/* -- Receiving ------------------------------------------------------------------------------- */

static void
free_messages(struct in *in)
{
    while (in->count > 0) {
        in->source->free_message(in->messages[--in->count].message);
    }
}

/* Waits for one message, and adds those that have arrived with it. */
static bool
receive_messages(struct in *in)
{
    enum received received = RECEIVED_MESSAGE;
    size_t bytes = 0;
    while (received == RECEIVED_MESSAGE && in->count < IN_MESSAGES_MAX && bytes < LINES_BYTES_MAX) {
        struct incoming *message = &in->messages[in->count];
        received =
            in->source->receive(in->relay->connection, in->count == 0 ? RELAY_WAIT_MS : 0, message);
        if (received == RECEIVED_MESSAGE) {
            message->sent_us = message->sent_us > 0 ? message->sent_us : clock_wall_us();
            bytes += message->body.size;
            in->count++;
        }
    }
    if (received == RECEIVED_REVOKED) {
        free_messages(in);
    }
    return received != RECEIVED_FAILURE;
}

/* Opens the source, and applies its messages until the connection must be closed. */
static void
serve_connection(struct in *in)
{
    struct relay *relay = in->relay;
    relay->connection = in->source->open(relay, in->epoch);
    bool continues = relay->connection != NULL;
    while (continues && !relay_is_stopping(relay)) {
        continues =
            receive_messages(in) && (in->count > 0 ? process_messages(in) : check_epoch(in));
        if (continues && in->count == 0) {
            relay_resolved(SUBJECT_CLUSTER, "the cluster is available");
        }
        free_messages(in);
    }
    if (relay->connection != NULL && !in->source->close(relay->connection)) {
        in->status = EXIT_ERROR;
    }
    relay->connection = NULL;
    if (in->status == EXIT_OK) {
        /* The varying part separates relays that have asked for a queue at the same moment. */
        relay_pause(relay, RELAY_RETRY_MS + clock_monotonic_us() % RELAY_TICK_MS);
    }
}

int
in_run(struct relay *relay, const struct source *source)
{
    struct in *in = mem_zalloc(sizeof *in);
    in->relay = relay;
    in->source = source;
    in->batch.lookups = (struct operations_lookups){find_machine, call_for_lookup, in};
    relay->keep_alive = source->keep_alive;
    if (relay->replay_from_us != 0) {
        in->status = check_epoch(in) ? kafka_rewind(relay, in->epoch) : EXIT_ERROR;
    } else {
        while (in->status == EXIT_OK && !relay_is_stopping(relay) && check_epoch(in)) {
            serve_connection(in);
        }
    }
    int status = in->status;
    machines_clear(&in->machines);
    mem_free(in);
    return status;
}
