/*
 * player: makes calls of libquorder for the tests of clients. Each line of standard input is a
 * question: a JSON object that describes one call. The program writes the result of each call as an
 * answer (src/client/scenarios.md).
 *
 *     player ENDPOINTS COPY_MS CALL_MS
 *
 * A client may send several copies of a request. COPY_MS is the time limit of each copy, and
 * CALL_MS is the time limit of the whole call.
 *
 * The main thread reads questions and starts calls; the client's thread writes the answers.
 */
#include <jansson.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <quorder.h>

#include "common/bytes.h"
#include "tools/json.h"

enum { NAMES_MAX = 16, OPERATIONS_MAX = 64 };

/* A question whose answer is not written yet. */
struct question {
    struct qo_client *client;
    json_t *said;  /* The question itself. */
    json_t *found; /* The results of previous pages, or events of the feed. */
    struct qo_request request;
    /* If it is not NULL, the call uses `named` instead of `request`. */
    const struct by_name *by_name;
    struct qo_request *named;
    struct qo_operation operations[OPERATIONS_MAX];
    struct qo_attributes *attributes[OPERATIONS_MAX];
    struct qo_feed *feed;
    size_t count;
};

/* -- Questions --------------------------------------------------------------------------------- */

static const char *
text(const json_t *map, const char *key)
{
    return json_string_value(json_object_get(map, key));
}

static uint64_t
number(const json_t *map, const char *key)
{
    return (uint64_t)json_integer_value(json_object_get(map, key));
}

static void
add_container(struct qo_attributes *made, const char *name, json_t *value)
{
    struct buf raw = {0};
    (void)json_to_messagepack(value, &raw);
    (void)qo_attributes_add_raw(made, name, raw.data, raw.size);
    buf_free(&raw);
}

static struct qo_attributes *
attributes(json_t *map)
{
    const char *name;
    json_t *value;
    struct qo_attributes *made = qo_attributes_new();
    json_object_foreach(map, name, value)
    {
        if (json_is_string(value)) {
            (void)qo_attributes_add_text(made, name, json_string_value(value));
        } else if (json_is_integer(value)) {
            (void)qo_attributes_add_integer(made, name, json_integer_value(value));
        } else if (json_is_real(value)) {
            (void)qo_attributes_add_number(made, name, json_real_value(value));
        } else if (json_is_boolean(value)) {
            (void)qo_attributes_add_boolean(made, name, json_is_true(value));
        } else if (json_is_object(value) || json_is_array(value)) {
            add_container(made, name, value);
        } else {
            (void)qo_attributes_add_nil(made, name);
        }
    }
    return made;
}

static size_t
names(const json_t *said, const char *key, const char *found[NAMES_MAX])
{
    size_t i, count = 0;
    json_t *name;
    json_array_foreach(json_object_get(said, key), i, name)
    {
        if (count < NAMES_MAX) {
            found[count++] = json_string_value(name);
        }
    }
    return count;
}

/* Adds the alternative values that `first_of` lists for the attribute `name`. They are strings, or
 * maps of counts. */
static void
offer_values(struct qo_attributes *made, const json_t *first_of, const char *name)
{
    const char *values[NAMES_MAX], *thing;
    int64_t counts[NAMES_MAX];
    size_t i;
    json_t *value, *number;
    if (json_is_string(json_array_get(json_object_get(first_of, name), 0))) {
        (void)qo_attributes_add_first_of(made, name, values, names(first_of, name, values));
        return;
    }
    json_array_foreach(json_object_get(first_of, name), i, value)
    {
        size_t count = 0;
        json_object_foreach(value, thing, number)
        {
            values[count] = thing;
            counts[count++] = json_integer_value(number);
        }
        (void)qo_attributes_offer_counts(made, name, values, counts, count);
    }
}

static struct qo_operation
operation(struct question *question, size_t place, const json_t *said, bool create)
{
    json_t *first_of = json_object_get(said, "first_of");
    const char *name = json_object_iter_key(json_object_iter(first_of));
    question->attributes[place] = attributes(json_object_get(said, "attributes"));
    if (name != NULL) {
        offer_values(question->attributes[place], first_of, name);
    }
    return (struct qo_operation){
        .method = create ? QO_METHOD_CREATE : QO_METHOD_TRANSITION,
        .id = text(said, "id"),
        .machine = text(said, "machine"),
        .event = text(said, "event"),
        .expect_version = number(said, "expect_version"),
        .expect_state = text(said, "expect_state"),
        .attributes = question->attributes[place],
        .actor = text(said, "actor"),
        .reason = text(said, "reason"),
        .request_id = text(said, "request_id"),
    };
}

static void
prepare_batch(struct question *question)
{
    size_t i;
    json_t *one;
    struct qo_request *request = &question->request;
    request->method = QO_METHOD_BATCH;
    request->atomic = json_is_true(json_object_get(question->said, "atomic"));
    request->operations = question->operations;
    json_array_foreach(json_object_get(question->said, "operations"), i, one)
    {
        if (i == OPERATIONS_MAX) {
            break;
        }
        question->operations[i] =
            operation(question, i, one, strcmp(text(one, "op"), "create") == 0);
        request->operations_count = i + 1;
    }
}

/* Returns false if the action is unknown. */
static bool
prepare(struct question *question)
{
    const json_t *said = question->said;
    const char *what = text(said, "do");
    bool create = strcmp(what, "create") == 0;
    struct qo_request *request = &question->request;
    *request = (struct qo_request){
        .deadline_ms = (uint32_t)number(said, "call_ms"),
        .trace = text(said, "trace"),
        .id = text(said, "id"),
        .machine = text(said, "machine"),
        .request_id = text(said, "request_id"),
        .min_seq = number(said, "min_seq"),
        .limit = 10, /* Small, so that answers have several pages. */
    };
    const char *consistency = text(said, "consistency");
    if (consistency != NULL && strcmp(consistency, "local") == 0) {
        request->consistency = QO_LOCAL;
    }
    if (create || strcmp(what, "send") == 0) {
        struct qo_operation one = operation(question, 0, said, create);
        request->method = one.method;
        request->event = one.event;
        request->expect_version = one.expect_version;
        request->expect_state = one.expect_state;
        request->attributes = one.attributes;
        request->actor = one.actor;
        request->reason = one.reason;
    } else if (strcmp(what, "batch") == 0) {
        prepare_batch(question);
    } else if (strcmp(what, "get") == 0) {
        request->method = QO_METHOD_GET;
    } else if (strcmp(what, "history") == 0) {
        request->method = QO_METHOD_HISTORY;
    } else {
        return false;
    }
    return true;
}

/* struct qo_request has no members for the parameters of these actions. So their requests are built
 * from the name of the method and the names of the parameters. */
static const struct by_name {
    const char *what, *method;
    enum qo_effect effect;
    /* The keys of the result that are copied to the answer. If the first key holds a list, the
     * lists of all pages are concatenated. */
    const char *told[6];
} by_names[] = {
    {"amend",
     "order.amend",
     QO_EFFECT_WRITE,
     {"event", "to", "state", "version", "attributes", "replayed"}},
    {"orders", "order.list", QO_EFFECT_NONE, {"orders", "complete"}},
    {"count", "order.count", QO_EFFECT_NONE, {"states", "total", "complete"}},
    {"take", "order.take", QO_EFFECT_WRITE, {"orders"}},
    {"refusals", "order.refusals", QO_EFFECT_NONE, {"refusals"}},
    {"put_resource", "resource.put", QO_EFFECT_WRITE, {"capacity", "held"}},
    {"get_resources", "resource.get", QO_EFFECT_NONE, {"resources"}},
};

static void
set_param(struct qo_request *request, const char *key, json_t *value)
{
    struct buf raw = {0};
    (void)json_to_messagepack(value, &raw);
    (void)qo_request_set_raw(request, key, raw.data, raw.size);
    buf_free(&raw);
}

/* Prepares `named` for an action in `by_names`. Returns false for other actions. */
static bool
prepare_named(struct question *question)
{
    const char *key;
    json_t *value;
    for (size_t i = 0; i < sizeof by_names / sizeof by_names[0]; i++) {
        if (strcmp(by_names[i].what, text(question->said, "do")) == 0) {
            question->by_name = &by_names[i];
        }
    }
    if (question->by_name == NULL) {
        return false;
    }
    question->named = qo_request_new(question->by_name->method, question->by_name->effect);
    question->named->deadline_ms = (uint32_t)number(question->said, "call_ms");
    json_object_foreach(question->said, key, value)
    {
        if (strcmp(key, "do") != 0 && strcmp(key, "n") != 0 && strcmp(key, "call_ms") != 0) {
            set_param(question->named, key, value);
        }
    }
    return true;
}

/* -- Answers ----------------------------------------------------------------------------------- */

static const char *const outcomes[] = {"ok", "refused", "failed", "unknown"};

static void
put(json_t *map, const char *key, json_t *value)
{
    (void)json_object_set_new(map, key, value);
}

static void
put_text(json_t *map, const char *key, const char *value)
{
    put(map, key, value == NULL ? json_null() : json_string(value));
}

static void
put_number(json_t *map, const char *key, uint64_t value)
{
    put(map, key, json_integer((json_int_t)value));
}

static void
put_receipt(json_t *map, const struct qo_receipt *receipt)
{
    put_text(map, "id", receipt->id);
    put_text(map, "event", receipt->event);
    put_text(map, "to", receipt->to);
    put_number(map, "version", receipt->version);
    put_number(map, "seq", receipt->seq);
    put(map, "replayed", json_boolean(receipt->replayed));
    const struct qo_value *chosen = &receipt->chosen_value;
    if (chosen->type != QO_TYPE_NIL) {
        put(map, "chosen", json_of_messagepack(bytes_make(chosen->raw, chosen->raw_size)));
    }
}

static void
put_failure(json_t *map, const struct qo_failure *failure)
{
    const struct {
        const char *key, *value;
    } texts[] = {
        {"state", failure->state}, {"attribute", failure->attribute}, {"why", failure->why},
        {"what", failure->what},   {"held_by", failure->held_by},     {"field", failure->field},
    };
    put_text(map, "code", qo_code_name(failure->code));
    put_text(map, "message", failure->message);
    put_number(map, "version", failure->version);
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        put_text(map, texts[i].key, texts[i].value);
    }
    if (failure->has_index) {
        put_number(map, "index", failure->index);
    }
    json_t *allowed = json_array();
    for (size_t i = 0; i < failure->allowed_count; i++) {
        (void)json_array_append_new(allowed, json_string(failure->allowed[i]));
    }
    put(map, "allowed", allowed);
}

static json_t *
event_of(const struct qo_event *event)
{
    json_t *map = json_object();
    put_number(map, "seq", event->seq);
    put_text(map, "id", event->id);
    put_number(map, "version", event->version);
    put_text(map, "event", event->event);
    put_text(map, "to", event->to);
    put_text(map, "actor", event->actor);
    put_text(map, "reason", event->reason);
    put_text(map, "request_id", event->request_id);
    put_text(map, "trace", event->trace);
    return map;
}

static void
put_order(json_t *map, const struct qo_order *order)
{
    json_t *held = json_object();
    for (size_t i = 0; i < order->attributes_count; i++) {
        const struct qo_value *value = &order->attributes[i].value;
        put(held, order->attributes[i].name,
            json_of_messagepack(bytes_make(value->raw, value->raw_size)));
    }
    put_text(map, "id", order->id);
    put_text(map, "state", order->state);
    put_number(map, "version", order->version);
    put(map, "attributes", held);
}

static json_t *
results_of(const struct qo_result *result)
{
    size_t count;
    const struct qo_item *items = qo_result_items(result, &count);
    json_t *all = json_array();
    for (size_t i = 0; i < count; i++) {
        json_t *one = json_object();
        put_text(one, "outcome", outcomes[items[i].outcome]);
        if (items[i].receipt != NULL) {
            put_receipt(one, items[i].receipt);
        } else {
            put_failure(one, items[i].failure);
        }
        (void)json_array_append_new(all, one);
    }
    return all;
}

/* Writes the answer and frees the question. */
static void
write_answer(struct question *question, json_t *answer)
{
    put_number(answer, "n", number(question->said, "n"));
    char *line = json_dumps(answer, JSON_COMPACT);
    (void)printf("%s\n", line);
    (void)fflush(stdout);
    free(line);
    json_decref(answer);
    json_decref(question->said);
    json_decref(question->found);
    qo_request_free(question->named);
    free(question);
}

/* -- Calls ------------------------------------------------------------------------------------- */

static void take_result(struct qo_result *result, void *context);

static void
start_call(struct question *question)
{
    const struct qo_request *request =
        question->named != NULL ? question->named : &question->request;
    enum qo_code code = qo_call_async(question->client, request, take_result, question);
    if (code != QO_CODE_OK) {
        write_answer(question,
                     json_pack("{s:s, s:s}", "outcome", "failed", "code", qo_code_name(code)));
    }
}

/* Adds a page of a history to the answer. Returns true if it has requested the next page. */
static bool
add_page(struct question *question, const struct qo_result *result, json_t *answer)
{
    size_t count;
    const struct qo_event *events = qo_result_events(result, &count);
    for (size_t i = 0; i < count; i++) {
        (void)json_array_append_new(question->found, event_of(&events[i]));
        question->request.from_version = events[i].version + 1;
    }
    if (qo_result_page(result)->more) {
        start_call(question);
        return true;
    }
    put(answer, "events", json_incref(question->found));
    return false;
}

static json_t *
value_of(const struct qo_result *result, const char *key)
{
    struct qo_value value;
    return qo_result_value(result, key, &value)
               ? json_of_messagepack(bytes_make(value.raw, value.raw_size))
               : NULL;
}

/* Like add_page(), for the actions in `by_names`. */
static bool
add_named_page(struct question *question, const struct qo_result *result, json_t *answer)
{
    for (size_t i = 0; i < sizeof question->by_name->told / sizeof(char *); i++) {
        const char *key = question->by_name->told[i];
        json_t *value = key == NULL ? NULL : value_of(result, key);
        if (json_is_array(value)) {
            (void)json_array_extend(question->found, value);
            json_decref(value);
            value = json_incref(question->found);
        }
        if (value != NULL) {
            put(answer, key, value);
        }
    }
    json_t *cursor = value_of(result, "cursor");
    bool more = json_is_string(cursor);
    if (more) {
        set_param(question->named, "cursor", cursor);
        start_call(question);
    }
    json_decref(cursor);
    return more;
}

/* Thread: the client's. */
static void
take_result(struct qo_result *result, void *context)
{
    struct question *question = context;
    json_t *answer = json_object();
    size_t count;
    put_text(answer, "outcome", outcomes[qo_result_outcome(result)]);
    if (qo_result_failure(result) != NULL) {
        put_failure(answer, qo_result_failure(result));
    } else if (qo_result_receipt(result) != NULL) {
        put_receipt(answer, qo_result_receipt(result));
    } else if (question->request.method == QO_METHOD_BATCH) {
        put(answer, "results", results_of(result));
    } else if (question->request.method == QO_METHOD_GET) {
        put_order(answer, qo_result_orders(result, &count));
    } else if (question->named != NULL ? add_named_page(question, result, answer)
                                       : add_page(question, result, answer)) {
        json_decref(answer);
        answer = NULL;
    }
    qo_result_free(result);
    if (answer != NULL) {
        write_answer(question, answer);
    }
}

/* Locked while a feed is opened, because its first events may arrive before `feed` is set. */
static pthread_mutex_t opening = PTHREAD_MUTEX_INITIALIZER;

/* Thread: the client's. */
static void
take_events(const struct qo_feed_batch *batch, void *context)
{
    struct question *question = context;
    (void)pthread_mutex_lock(&opening);
    (void)pthread_mutex_unlock(&opening);
    for (size_t i = 0;
         i < batch->events_count && json_array_size(question->found) < question->count; i++) {
        (void)json_array_append_new(question->found, event_of(&batch->events[i]));
    }
    bool full = json_array_size(question->found) == question->count;
    if (!full && batch->failure == NULL) {
        return;
    }
    json_t *answer = json_object();
    bool closed = !full && batch->failure->code == QO_CODE_CLOSED;
    bool failed = !full && batch->failure->code >= QO_CODE_NOT_LEADER;
    put_text(answer, "outcome", full ? "ok" : failed ? "failed" : "refused");
    if (full) {
        put(answer, "events", json_incref(question->found));
    } else {
        put_failure(answer, batch->failure);
    }
    if (!closed) {
        qo_feed_close(question->feed);
    }
    write_answer(question, answer);
}

static void
start_feed(struct question *question)
{
    const json_t *said = question->said;
    const char *machines[NAMES_MAX], *states[NAMES_MAX], *ids[NAMES_MAX];
    const struct qo_filter filter = {
        .machines = json_object_get(said, "machines") == NULL ? NULL : machines,
        .machines_count = names(said, "machines", machines),
        .states = json_object_get(said, "states") == NULL ? NULL : states,
        .states_count = names(said, "states", states),
    };
    const struct qo_feed_options options = {
        .from_seq = number(said, "from_seq"), .epoch = number(said, "epoch"), .filter = &filter};
    question->count = number(said, "count");
    (void)pthread_mutex_lock(&opening);
    question->feed = qo_feed_open_orders(question->client, &options,
                                         json_object_get(said, "ids") == NULL ? NULL : ids,
                                         names(said, "ids", ids), take_events, question);
    (void)pthread_mutex_unlock(&opening);
}

/* Handles an event for the action `consume`. Thread: the one that runs consume(). */
static bool
handle_event(const struct qo_event *event, void *context)
{
    struct question *question = context;
    const char *fail = text(question->said, "fail"), *wait_for = text(question->said, "wait_for");
    struct qo_value attempt = {0};
    FILE *file = fopen(text(question->said, "file"), "a");
    bool counted = file != NULL && qo_event_value(event, "attempt", &attempt);
    if (!counted || fprintf(file, "%llu %s %llu %lld\n", (unsigned long long)event->seq, event->id,
                            (unsigned long long)event->version, (long long)attempt.integer) < 0) {
        abort();
    }
    (void)fclose(file);
    (void)json_array_append_new(question->found, json_integer((json_int_t)event->seq));
    /* This file is a FIFO, so fopen() blocks until the test opens it for writing. */
    FILE *gate = wait_for == NULL ? NULL : fopen(wait_for, "r");
    if (gate != NULL) {
        (void)fclose(gate);
    }
    return fail == NULL || strcmp(event->event, fail) != 0 || attempt.integer > 1;
}

static void *
consume(void *context)
{
    struct question *question = context;
    uint64_t wait_ms = number(question->said, "wait_ms");
    enum qo_code code = qo_consume(question->client, text(question->said, "name"), handle_event,
                                   question, wait_ms == 0 ? 1 : (uint32_t)wait_ms);
    json_t *answer = json_object();
    put_text(answer, "outcome",
             code == QO_CODE_OK          ? "ok"
             : code < QO_CODE_NOT_LEADER ? "refused"
                                         : "failed");
    put_text(answer, "code", qo_code_name(code));
    put(answer, "seqs", json_incref(question->found));
    write_answer(question, answer);
    return NULL;
}

static void
start_consuming(struct question *question)
{
    pthread_t thread;
    if (pthread_create(&thread, NULL, consume, question) != 0 || pthread_detach(thread) != 0) {
        abort();
    }
}

static void
start_question(struct qo_client *client, json_t *said)
{
    struct question *question = calloc(1, sizeof *question);
    question->client = client;
    question->said = said;
    question->found = json_array();
    if (strcmp(text(said, "do"), "feed") == 0) {
        start_feed(question);
    } else if (strcmp(text(said, "do"), "consume") == 0) {
        start_consuming(question);
    } else if (prepare_named(question)) {
        start_call(question);
    } else if (prepare(question)) {
        struct qo_attributes *made[OPERATIONS_MAX]; /* start_call() may free `question`. */
        memcpy(made, question->attributes, sizeof made);
        start_call(question);
        for (size_t i = 0; i < OPERATIONS_MAX; i++) {
            qo_attributes_free(made[i]);
        }
    } else {
        (void)fprintf(stderr, "player: unknown action `%s`\n", text(said, "do"));
        exit(2);
    }
}

int
main(int argc, char **argv)
{
    if (argc != 4) {
        (void)fprintf(stderr, "usage: player ENDPOINTS COPY_MS CALL_MS\n");
        return 2;
    }
    const struct qo_options options = {
        .endpoints = argv[1],
        .timeout_ms = (uint32_t)strtoul(argv[2], NULL, 10),
        .deadline_ms = (uint32_t)strtoul(argv[3], NULL, 10),
    };
    struct qo_client *client = qo_client_open(&options);
    if (client == NULL) {
        perror("player");
        return 1;
    }
    char *line = NULL;
    size_t size = 0;
    while (getline(&line, &size, stdin) > 0) {
        json_t *said = json_loads(line, 0, NULL);
        if (!json_is_object(said) || text(said, "do") == NULL) {
            (void)fprintf(stderr, "player: invalid question: %s", line);
            return 2;
        }
        start_question(client, said);
    }
    free(line);
    qo_client_close(client);
    /* exit() flushes without waiting for a consumer's thread, and would repeat its last answer. */
    flockfile(stdout);
    funlockfile(stdout);
    return 0;
}
