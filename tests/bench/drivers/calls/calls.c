/*
 * The driver for C; see features/clients.py. It uses only the public header, so that it also runs
 * with the shared library of another build.
 *
 * Thread: main, except for the callback of the feed.
 */
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <quorder.h>

enum { LINE_BYTES_MAX = 256, ID_BYTES_MAX = 64, BATCH_MAX = 1024 };
enum { ARRAY_OF_ONE = 0x91 }; /* In MessagePack. */

struct job {
    struct qo_client *client;
    struct qo_attributes *attributes; /* Of new orders. */
    const char *name, *argument;
    size_t count;
    size_t done; /* Items with the expected result. */
    sem_t has_feed;
};

static void
fail(const char *message)
{
    fprintf(stderr, "calls: %s\n", message);
    _Exit(1);
}

static struct qo_result *
call(const struct job *job, const struct qo_request *request)
{
    struct qo_result *result = qo_call(job->client, request);
    if (qo_result_outcome(result) != QO_OUTCOME_OK) {
        fail(qo_result_failure(result)->message);
    }
    return result;
}

static size_t
parse_number(const char *text)
{
    char *end;
    size_t number = strtoull(text, &end, 10);
    if (*end != '\0') {
        fail("invalid number");
    }
    return number;
}

static const char *
format_id(const struct job *job, size_t number, char out[static ID_BYTES_MAX])
{
    snprintf(out, ID_BYTES_MAX, "%s-%zu", job->name, number);
    return out;
}

static void
load_attributes(struct job *job)
{
    size_t count;
    struct qo_result *result =
        call(job, &(struct qo_request){.method = QO_METHOD_GET, .id = job->name});
    const struct qo_order *order = qo_result_orders(result, &count);
    qo_attributes_free(job->attributes);
    job->attributes = qo_attributes_new();
    for (size_t i = 0; i < order->attributes_count; i++) {
        const struct qo_attribute *one = &order->attributes[i];
        qo_attributes_add_raw(job->attributes, one->name, one->value.raw, one->value.raw_size);
    }
    job->done = count;
    qo_result_free(result);
}

static void
write_order(struct job *job, const struct qo_request *request, const char *state)
{
    struct qo_result *result = call(job, request);
    job->done += strcmp(qo_result_receipt(result)->to, state) == 0;
    qo_result_free(result);
}

static void
create_order(struct job *job, const char *id)
{
    struct qo_request request = {
        .method = QO_METHOD_CREATE, .id = id, .machine = job->name, .attributes = job->attributes};
    write_order(job, &request, "NEW");
}

static void
pay_order(struct job *job, const char *id)
{
    struct qo_attributes *payment = qo_attributes_new();
    qo_attributes_add_text(payment, "payment", id);
    struct qo_request request = {
        .method = QO_METHOD_TRANSITION, .id = id, .event = "pay", .attributes = payment};
    write_order(job, &request, "PAID");
    qo_attributes_free(payment);
}

static void
count_new_orders(struct job *job, const struct qo_result *result)
{
    size_t count;
    const struct qo_order *orders = qo_result_orders(result, &count);
    for (size_t i = 0; i < count; i++) {
        job->done += strcmp(orders[i].state, "NEW") == 0;
    }
}

static void
get_order(struct job *job, const char *id)
{
    struct qo_result *result = call(job, &(struct qo_request){.method = QO_METHOD_GET, .id = id});
    count_new_orders(job, result);
    qo_result_free(result);
}

static void
search_order(struct job *job, const char *id)
{
    struct qo_attributes *match = qo_attributes_new();
    qo_attributes_add_text(match, job->argument, id);
    struct qo_request *request = qo_request_new("order.list", QO_EFFECT_NONE);
    qo_request_set_text(request, "machine", job->name);
    qo_request_set_attributes(request, "match", match);
    struct qo_result *result = call(job, request);
    struct qo_value orders;
    job->done += qo_result_value(result, "orders", &orders) &&
                 *(const unsigned char *)orders.raw == ARRAY_OF_ONE;
    qo_result_free(result);
    qo_request_free(request);
    qo_attributes_free(match);
}

static void
list_orders(struct job *job)
{
    struct qo_request request = {.method = QO_METHOD_LIST, .machine = job->name};
    struct qo_result *previous = NULL; /* Owns the cursor. */
    do {
        struct qo_result *result = call(job, &request);
        count_new_orders(job, result);
        request.cursor = qo_result_page(result)->cursor;
        qo_result_free(previous);
        previous = result;
    } while (request.cursor != NULL);
    qo_result_free(previous);
}

static void
create_in_batches(struct job *job)
{
    static char ids[BATCH_MAX][ID_BYTES_MAX];
    static struct qo_operation operations[BATCH_MAX];
    size_t size = parse_number(job->argument);
    for (size_t next = 0; next < job->count;) {
        size_t count = 0;
        for (; count < size && count < BATCH_MAX && next < job->count; count++, next++) {
            operations[count] = (struct qo_operation){.method = QO_METHOD_CREATE,
                                                      .id = format_id(job, next, ids[count]),
                                                      .machine = job->name,
                                                      .attributes = job->attributes};
        }
        struct qo_request request = {
            .method = QO_METHOD_BATCH, .operations = operations, .operations_count = count};
        struct qo_result *result = call(job, &request);
        const struct qo_item *items = qo_result_items(result, &count);
        for (size_t i = 0; i < count; i++) {
            job->done += items[i].outcome == QO_OUTCOME_OK;
        }
        qo_result_free(result);
    }
}

static void
count_feed_batch(const struct qo_feed_batch *batch, void *context)
{
    struct job *job = context;
    if (batch->failure != NULL) {
        fail(batch->failure->message);
    }
    job->done += batch->events_count;
    if (batch->events_count > 0 && job->done >= job->count) {
        sem_post(&job->has_feed);
    }
}

static void
read_feed(struct job *job)
{
    struct qo_filter filter = {.machines = &job->name, .machines_count = 1};
    struct qo_feed_options options = {.from_seq = parse_number(job->argument), .filter = &filter};
    struct qo_feed *feed = qo_feed_open(job->client, &options, count_feed_batch, job);
    if (feed == NULL || sem_wait(&job->has_feed) != 0) {
        fail("cannot read the feed");
    }
    qo_feed_close(feed);
}

static bool
count_event(const struct qo_event *event, void *context)
{
    struct job *job = context;
    job->done += strcmp(event->machine, job->name) == 0;
    return true;
}

static void
consume_events(struct job *job)
{
    uint32_t idle_ms = (uint32_t)parse_number(job->argument);
    enum qo_code code = qo_consume(job->client, job->name, count_event, job, idle_ms);
    if (code != QO_CODE_OK) {
        fail(qo_code_name(code));
    }
}

/* Each operation has one of the two functions. */
static const struct operation {
    const char *name;
    void (*for_all)(struct job *job);
    void (*for_each)(struct job *job, const char *id);
} operations[] = {
    {.name = "load", .for_all = load_attributes},    {.name = "create", .for_each = create_order},
    {.name = "send", .for_each = pay_order},         {.name = "get", .for_each = get_order},
    {.name = "search", .for_each = search_order},    {.name = "list", .for_all = list_orders},
    {.name = "batch", .for_all = create_in_batches}, {.name = "feed", .for_all = read_feed},
    {.name = "consume", .for_all = consume_events},
};

static void
run_operation(struct job *job, const struct operation *operation)
{
    if (operation->for_all != NULL) {
        operation->for_all(job);
        return;
    }
    for (size_t number = 0; number < job->count; number++) {
        char id[ID_BYTES_MAX];
        operation->for_each(job, format_id(job, number, id));
    }
}

static const char *
next_word(char *line, char **rest)
{
    const char *word = strtok_r(line, " \n", rest);
    if (word == NULL) {
        fail("incomplete line");
    }
    return word;
}

int
main(void)
{
    struct job job = {.client = qo_client_open(NULL)};
    if (job.client == NULL || sem_init(&job.has_feed, 0, 0) != 0) {
        fail("cannot open a client");
    }
    char line[LINE_BYTES_MAX];
    while (fgets(line, sizeof line, stdin) != NULL) {
        char *rest;
        const char *name = next_word(line, &rest);
        job.name = next_word(NULL, &rest);
        job.count = parse_number(next_word(NULL, &rest));
        job.argument = next_word(NULL, &rest);
        job.done = 0;
        for (size_t i = 0; i < sizeof operations / sizeof operations[0]; i++) {
            if (strcmp(operations[i].name, name) == 0) {
                run_operation(&job, &operations[i]);
            }
        }
        printf("%zu\n", job.done);
        fflush(stdout);
    }
    qo_attributes_free(job.attributes);
    qo_client_close(job.client);
    return 0;
}
