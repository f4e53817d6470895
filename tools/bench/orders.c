/* See orders.h. Thread: main. */
#include "orders.h"

#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "common/clock.h"
#include "machine/machine.h"

struct preparation {
    struct orders *orders;
    const struct cycle *cycle;
    struct qo_client *client;
    char machine[QO_NAME_MAX + 1];
    uint64_t created;
    /* The current batch. `ids` has all its orders. For each order that does not exist yet,
     * `creations` has the operation that creates it, and `numbers` has the order's index in
     * `orders`. */
    char ids[QO_OPERATIONS_MAX][QO_ID_MAX + 1];
    struct qo_operation creations[QO_OPERATIONS_MAX];
    uint32_t numbers[QO_OPERATIONS_MAX];
};

size_t
orders_id(const struct orders *orders, uint32_t number, char out[QO_ID_MAX])
{
    size_t size = orders->prefix_size;
    memcpy(out, orders->prefix, size);
    out[size] = '-';
    for (size_t i = ORDERS_DIGITS; i > 0; i--, number /= 10) {
        out[size + i] = (char)('0' + number % 10);
    }
    return size + 1 + ORDERS_DIGITS;
}

/* Prints a message and returns false. */
static bool
report_problem(const char *what, const char *text)
{
    fprintf(stderr, "quorder-bench: %s: %s\n", what, text);
    return false;
}

/* Reads up to `count` orders with one request, starting at index `first`. Orders that do not exist
 * keep version 0. Returns the number of orders that it has read or found missing, or 0 after
 * printing a message. */
static uint32_t
read_bench_orders(struct preparation *preparation, uint32_t first, uint32_t count)
{
    const char *ids[QO_IDS_MAX];
    uint32_t index = first % QO_OPERATIONS_MAX;
    count = count < QO_IDS_MAX ? count : QO_IDS_MAX;
    for (uint32_t i = 0; i < count; i++) {
        char *id = preparation->ids[index + i];
        id[orders_id(preparation->orders, first + i, id)] = '\0';
        ids[i] = id;
    }
    struct qo_request request = {.method = QO_METHOD_GET_MANY, .ids = ids, .ids_count = count};
    struct qo_result *result = qo_call(preparation->client, &request);
    size_t got = 0;
    const struct qo_order *orders = qo_result_orders(result, &got);
    bool is_valid =
        got > 0 || report_problem("cannot read the orders", qo_result_failure(result)->message);
    for (size_t i = 0; i < got && is_valid; i++) {
        const struct qo_order *order = &orders[i];
        struct order *known = &preparation->orders->items[first + i];
        if (order->id == NULL) {
            continue;
        }
        int32_t state = machine_state_find(preparation->cycle->machine, bytes_text(order->state));
        if (strcmp(order->machine, preparation->machine) != 0 || state < 0) {
            is_valid = report_problem("this order belongs to another machine; use another --prefix",
                                      order->id);
        }
        *known =
            (struct order){.seq = order->seq, .version = order->version, .state = (uint16_t)state};
    }
    qo_result_free(result);
    return is_valid ? (uint32_t)got : 0;
}

/* Creates the missing orders of a batch. */
static bool
create_missing(struct preparation *preparation, uint32_t first, uint32_t count)
{
    uint32_t missing = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (preparation->orders->items[first + i].version == 0) {
            preparation->numbers[missing] = first + i;
            preparation->creations[missing++] =
                (struct qo_operation){.method = QO_METHOD_CREATE,
                                      .id = preparation->ids[i],
                                      .machine = preparation->machine};
        }
    }
    struct qo_request request = {.method = QO_METHOD_BATCH,
                                 .operations = preparation->creations,
                                 .operations_count = missing};
    struct qo_result *result = missing > 0 ? qo_call(preparation->client, &request) : NULL;
    const struct qo_failure *failure = result != NULL ? qo_result_failure(result) : NULL;
    size_t got = 0;
    const struct qo_item *items =
        failure == NULL && result != NULL ? qo_result_items(result, &got) : NULL;
    for (size_t i = 0; i < got && failure == NULL; i++) {
        failure = items[i].failure;
        if (failure == NULL) {
            preparation->orders->items[preparation->numbers[i]] =
                (struct order){.seq = items[i].receipt->seq,
                               .version = items[i].receipt->version,
                               .state = preparation->cycle->initial};
            preparation->created++;
        }
    }
    bool is_created = failure == NULL || report_problem("cannot create an order", failure->message);
    qo_result_free(result);
    return is_created;
}

static bool
prepare_batches(struct preparation *preparation, bool quiet)
{
    uint32_t total = preparation->orders->count;
    int64_t shown_us = clock_monotonic_us();
    for (uint32_t first = 0; first < total; first += QO_OPERATIONS_MAX) {
        uint32_t count = total - first < QO_OPERATIONS_MAX ? total - first : QO_OPERATIONS_MAX;
        for (uint32_t done = 0, got = 0; done < count; done += got) {
            got = read_bench_orders(preparation, first + done, count - done);
            if (got == 0) {
                return false;
            }
        }
        if (!create_missing(preparation, first, count)) {
            return false;
        }
        if (!quiet && clock_monotonic_us() - shown_us > 1000000) {
            shown_us = clock_monotonic_us();
            fprintf(stderr, "orders ready: %u of %u\n", first + count, total);
        }
    }
    return true;
}

bool
orders_prepare(struct orders *orders_out, const struct cycle *cycle, struct qo_client *client,
               const char *prefix, uint32_t count, bool quiet)
{
    QO_PRE(strlen(prefix) <= PREFIX_MAX && count <= ORDERS_MAX);
    *orders_out = (struct orders){.prefix = prefix,
                                  .prefix_size = strlen(prefix),
                                  .count = count,
                                  .items = mem_zalloc(count * sizeof(struct order))};
    struct preparation *preparation = mem_zalloc(sizeof *preparation);
    preparation->orders = orders_out;
    preparation->cycle = cycle;
    preparation->client = client;
    (void)snprintf(preparation->machine, sizeof preparation->machine, "%.*s",
                   BYTES_FORMAT(cycle->name));
    bool is_ready = prepare_batches(preparation, quiet);
    if (is_ready && !quiet) {
        fprintf(stderr, "orders ready: %u, %llu of them new\n", count,
                (unsigned long long)preparation->created);
    }
    mem_free(preparation);
    if (!is_ready) {
        orders_free(orders_out);
    }
    return is_ready;
}

void
orders_free(struct orders *orders)
{
    mem_free(orders->items);
    orders->items = NULL;
}
