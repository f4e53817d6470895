/*
 * Uses cluster ids, and a feed of resources: calls HOST:PORT MACHINE_FILE
 *
 * The node and the working directory are as secured() in check-programs describes. A failed
 * assertion or an alarm ends the program.
 */
#include <assert.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <quorder.h>

static void
on_batch(const struct qo_feed_batch *batch, void *seen)
{
    struct qo_value value;
    if (batch->events_count > 0) {
        assert(strcmp(batch->events[0].id, "mug") == 0);
        assert(qo_event_value(batch->events, "levels", &value));
        assert(qo_event_value(batch->events, NULL, &value) && value.type == QO_TYPE_MAP);
        sem_post(seen);
    }
}

int
main(int argc, char **argv)
{
    static char source[8192];
    assert(argc == 3);
    alarm(50);
    struct qo_request put = {.method = QO_METHOD_MACHINE_PUT, .source = source};
    put.source_size = fread(source, 1, sizeof source, fopen(argv[2], "r"));
    struct qo_options options = {.endpoints = argv[1], .token_file = "kit.token", .cluster = "no"};
    struct qo_client *client = qo_client_open(&options);
    assert(qo_result_code(qo_call(client, &put)) == QO_CODE_WRONG_CLUSTER);
    qo_client_close(client);
    options.cluster = "guarded";
    client = qo_client_open(&options);
    assert(qo_result_code(qo_call(client, &put)) == QO_CODE_OK);

    const char *names[] = {"tea", "mug"}, *mug = "kit.stock/mug";
    for (int i = 0; i < 2; i++) {
        struct qo_attributes *attributes = qo_attributes_new();
        qo_attributes_add_counts(attributes, "received", &names[i], &(int64_t){2}, 1);
        struct qo_request create = {.method = QO_METHOD_CREATE, .machine = "kit.stock"};
        create.id = names[i];
        create.attributes = attributes;
        assert(qo_result_receipt(qo_call(client, &create))->map.type == QO_TYPE_MAP);
    }
    sem_t seen;
    sem_init(&seen, 0, 0);
    assert(qo_feed_open_resources(client, &(struct qo_feed_options){0}, &mug, 1, on_batch, &seen));
    sem_wait(&seen);
    qo_client_close(client);
    puts("8 checks, 0 faults");
    return 0;
}
