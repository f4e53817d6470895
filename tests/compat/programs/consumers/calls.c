/*
 * Reads the roles of a refusal: calls HOST:PORT MACHINE_FILE
 *
 * The node and the working directory are as secured() in check-programs describes. Prints each
 * difference, then `N checks, N faults`. Exit status: 0 no fault, 1 some.
 */
#include <stdio.h>
#include <string.h>

#include <quorder.h>

#define CHECK(is) check((is), __LINE__, #is)

static unsigned checks, faults;

static bool
check(bool is, int line, const char *what)
{
    checks++;
    if (!is) {
        faults++;
        printf("calls.c:%d: false: %s\n", line, what);
    }
    return is;
}

static enum qo_code
code_of(struct qo_client *client, struct qo_request request)
{
    struct qo_result *result = qo_call(client, &request);
    enum qo_code code = qo_result_code(result);
    qo_result_free(result);
    return code;
}

int
main(int argc, char **argv)
{
    static char source[8192];
    FILE *file = argc == 3 ? fopen(argv[2], "r") : NULL;
    if (file == NULL) {
        return 2;
    }
    struct qo_request put = {.method = QO_METHOD_MACHINE_PUT, .source = source};
    put.source_size = fread(source, 1, sizeof source, file);
    struct qo_client *client =
        qo_client_open(&(struct qo_options){.endpoints = argv[1], .token_file = "kit.token"});
    struct qo_attributes *attributes = qo_attributes_new();
    qo_attributes_add_text(attributes, "customer", "c-1");
    qo_attributes_add_text(attributes, "shop", "NORTH");
    struct qo_request create = {
        .method = QO_METHOD_CREATE, .id = "c-1", .machine = "kit.basket", .attributes = attributes};
    CHECK(code_of(client, put) == QO_CODE_OK);
    CHECK(code_of(client, create) == QO_CODE_OK);

    struct qo_request inspect = {.method = QO_METHOD_TRANSITION, .id = "c-1", .event = "inspect"};
    struct qo_result *result = qo_call(client, &inspect);
    const struct qo_failure *failure = qo_result_failure(result);
    if (CHECK(failure != NULL && failure->roles_count == 1)) {
        CHECK(strcmp(failure->roles[0], "inspector") == 0);
    }
    qo_result_free(result);
    qo_attributes_free(attributes);
    qo_client_close(client);
    printf("%u checks, %u faults\n", checks, faults);
    return faults > 0;
}
