/*
 * Uses queued calls, and cancels a take: calls HOST:PORT MACHINE_FILE
 *
 * The node and the working directory are as secured() in check-programs describes. A failed
 * assertion or an alarm ends the program.
 */
#include <assert.h>
#include <semaphore.h>
#include <stdio.h>
#include <unistd.h>

#include <quorder.h>

static void
on_created(struct qo_result *result, void *done)
{
    assert(qo_result_receipt(result)->version == 1);
    qo_result_free(result);
    sem_post(done);
}

static void
on_taken(struct qo_result *result, void *done)
{
    qo_result_free(result);
    sem_post(done);
}

int
main(int argc, char **argv)
{
    static char source[8192];
    assert(argc == 3);
    alarm(50);
    struct qo_request put = {.method = QO_METHOD_MACHINE_PUT, .source = source};
    put.source_size = fread(source, 1, sizeof source, fopen(argv[2], "r"));
    struct qo_options options = {.endpoints = argv[1], .token_file = "kit.token"};
    struct qo_client *client = qo_client_open(&options);
    assert(qo_result_code(qo_call(client, &put)) == QO_CODE_OK);

    sem_t taken, created;
    sem_init(&taken, 0, 0);
    sem_init(&created, 0, 0);
    struct qo_request *take = qo_request_new("order.take", QO_EFFECT_WRITE);
    qo_request_set_text(take, "machine", "kit.bag");
    qo_request_set_text(take, "state", "ASIDE");
    qo_request_set_text(take, "event", "pack");
    qo_request_set_integer(take, "wait_ms", 60000); /* Longer than the alarm. */
    assert(qo_call_async(client, take, on_taken, &taken) == QO_CODE_OK);

    for (int i = 0; i < 2; i++) {
        struct qo_request create = {.method = QO_METHOD_CREATE, .machine = "kit.bag"};
        create.id = i == 0 ? "c-1" : "c-2";
        assert(qo_call_queued(client, &create, on_created, &created) == QO_CODE_OK);
    }
    qo_flush(client);
    sem_wait(&created);
    sem_wait(&created);

    assert(sem_trywait(&taken) != 0);
    qo_cancel_wait(client, &taken);
    sem_wait(&taken);
    qo_client_close(client);
    puts("8 checks, 0 faults");
    return 0;
}
