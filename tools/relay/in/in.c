/*
 * in: applies the messages of a broker to the cluster.
 *
 * The worker sends consecutive messages as one batch, and acknowledges them when their outcomes are
 * known. A batch has at most one message of each order. Otherwise a repeat after a failover could
 * apply a refused message after a later one that was accepted.
 *
 * Thread: the worker.
 */
#include <stdio.h>
#include <string.h>

#include "common/clock.h"
#include "common/hash.h"
#include "common/source.h"
#include "in/source.h"
#include "machines.h"
#include "tools/json.h"
#include "tools/operations.h"
#include "tools/options.h"
#include "wire/reader.h"

struct refusal {
    const char *code; /* NULL if the message was applied. */
    json_t *error;    /* A string. */
};

struct in {
    struct relay *relay;
    const struct source *source;
    struct machines machines;
    /* The last lookup of a latest version in this batch, because most creations name the same. */
    const struct machine *latest;
    struct incoming messages[RELAY_INCOMING_MAX];
    size_t count;
    struct operations batch;
    struct refusal refusals[RELAY_INCOMING_MAX]; /* One for each line of `batch`. */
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

static struct item
parse_message(const struct incoming *message, char why[ITEM_WHY_SIZE])
{
    struct item item = {.size = message->body.size, .problem = why};
    json_error_t error = {.position = 0};
    if (item.size == 0 || item.size > LINES_BYTES_MAX) {
        (void)snprintf(why, ITEM_WHY_SIZE, "must have 1 to %d bytes", (int)LINES_BYTES_MAX);
        return item;
    }
    struct bytes text = source_without_mark(message->body);
    item.value = json_loadb((const char *)text.data, text.size,
                            JSON_REJECT_DUPLICATES | JSON_DECODE_ANY, &error);
    if (item.value == NULL) {
        (void)snprintf(why, ITEM_WHY_SIZE, "is not valid JSON: column %d: %s", error.column,
                       error.text);
    } else {
        item.problem = NULL;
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
    in->refusals[index] = (struct refusal){qo_code_name(code), operations_shorten(error)};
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
        /* With the sender's time, `now` has the same value if the message is delivered again. */
        line->now_us = message->sent_us > 0 ? message->sent_us : clock_wall_us();
        if (line->problem == NULL && batch->items[batch->count - 1].request_id == NULL) {
            derive_request_id(in, message);
        }
    }
    in->latest = NULL;
    operations_convert(batch);
    for (uint32_t i = 0; i < batch->count; i++) {
        if (batch->lines[i].problem != NULL && in->refusals[i].code == NULL) {
            set_refusal(in, i, QO_CODE_BAD_REQUEST, batch->lines[i].problem);
        }
    }
}

static void
clear_batch(struct in *in)
{
    for (uint32_t i = 0; i < in->batch.count; i++) {
        json_decref(in->refusals[i].error);
        in->refusals[i] = (struct refusal){.code = NULL};
    }
    operations_clear(&in->batch);
}

/* -- Applying -------------------------------------------------------------------------------- */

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
        }
    }
}

/* Sends the valid lines, and stores their refusals. Returns false if the relay is stopping. */
static bool
apply_batch(struct in *in)
{
    struct qo_operation operations[RELAY_INCOMING_MAX];
    uint32_t indexes[RELAY_INCOMING_MAX];
    size_t count = 0;
    for (uint32_t i = 0; i < in->batch.count; i++) {
        if (in->refusals[i].code == NULL) {
            operations[count] = in->batch.items[i];
            indexes[count++] = i;
        }
    }
    for (size_t done = 0, size = count; done < count;) {
        const struct qo_request request = {
            .method = QO_METHOD_BATCH, .operations = operations + done, .operations_count = size};
        struct qo_result *result = relay_call(in->relay, &request);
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

static bool
settle_batch(struct in *in, size_t first)
{
    void *connection = in->relay->connection;
    for (uint32_t i = 0; i < in->batch.count; i++) {
        const struct incoming *message = &in->messages[first + i];
        const struct refusal *refusal = &in->refusals[i];
        if ((refusal->code != NULL && !in->source->refuse(connection, message, refusal->code,
                                                          json_string_value(refusal->error))) ||
            !in->source->acknowledge(connection, message)) {
            return false;
        }
    }
    relay_resolved(SUBJECT_BROKER, "the broker delivers messages");
    return true;
}

/* Returns false if the connection is broken or the relay is stopping. */
static bool
process_messages(struct in *in)
{
    bool continues = true;
    for (size_t first = 0; continues && first < in->count;) {
        fill_batch(in, first);
        /* A signal ends the lookups of fill_batch(), which leaves attributes unconverted. */
        continues = !relay_is_stopping(in->relay) && apply_batch(in) && settle_batch(in, first);
        first += in->batch.count;
        clear_batch(in);
    }
    return continues;
}

/* Waits for one message, and adds those that have arrived with it. */
static bool
receive_messages(struct in *in)
{
    size_t bytes = 0;
    while (in->count < RELAY_INCOMING_MAX && bytes < LINES_BYTES_MAX) {
        struct incoming *message = &in->messages[in->count];
        enum received received =
            in->source->receive(in->relay->connection, in->count == 0 ? RELAY_WAIT_MS : 0, message);
        if (received != RECEIVED_MESSAGE) {
            return received == RECEIVED_NOTHING;
        }
        bytes += message->body.size;
        in->count++;
    }
    return true;
}

int
in_run(struct relay *relay, const struct source *source)
{
    struct in *in = mem_zalloc(sizeof *in);
    in->relay = relay;
    in->source = source;
    in->batch.lookups = (struct operations_lookups){find_machine, call_for_lookup, in};
    relay->keep_alive = source->keep_alive;
    while (!relay_is_stopping(relay)) {
        relay->connection = source->open(relay);
        for (bool continues = relay->connection != NULL; continues && !relay_is_stopping(relay);) {
            continues = receive_messages(in) && process_messages(in);
            while (in->count > 0) {
                source->free_message(in->messages[--in->count].message);
            }
        }
        if (relay->connection != NULL) {
            source->close(relay->connection);
            relay->connection = NULL;
        }
        /* The varying part separates relays that have asked for a queue at the same moment. */
        relay_pause(relay, RELAY_RETRY_MS + clock_monotonic_us() % RELAY_TICK_MS);
    }
    machines_clear(&in->machines);
    mem_free(in);
    return EXIT_OK;
}
