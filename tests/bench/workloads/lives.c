/*
 * Executes whole lives of shop orders with src/apply, without a network and a log: create with
 * three articles and an address, pay, ship, deliver. Prints the processor time of the state thread
 * and of the whole process for one event, in microseconds. tests/bench/shop compares them between
 * git commits, so the program uses only functions that the last release has.
 *
 *   lives DIRECTORY MACHINE EVENTS PER_ENTRY ARTICLES
 *
 *   DIRECTORY  a new directory for the store
 *   MACHINE    the path of order@2.yaml
 *   PER_ENTRY  the number of commands in a log entry
 *   ARTICLES   the number of different articles, at least 3
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "apply/apply.h"
#include "common/arena.h"
#include "common/assert.h"
#include "common/attributes.h"
#include "common/hash.h"
#include "common/level.h"
#include "machine/machine.h"
#include "wire/writer.h"

enum { GOODS = 3, STEPS = 4, CUSTOMERS = 30000, ORDERS_IN_PROGRESS = 1024, TEXT_SIZE = 48 };

static struct apply *apply;
static struct arena arena;
static struct buf entry, attributes, value;
static uint32_t entry_count;
static uint64_t entries, articles;
static double state_us;

static double
cpu_us(clockid_t clock)
{
    struct timespec now;
    int failed = clock_gettime(clock, &now);
    QO_ASSERT(failed == 0);
    return (double)now.tv_sec * 1e6 + (double)now.tv_nsec / 1e3;
}

static void
add_command(const struct command *command)
{
    if (entry_count++ == 0) {
        entry_begin(&entry);
    }
    entry_add(&entry, command);
}

/* Not inlined, so that a profile can select it. */
static __attribute__((noinline)) void
execute_entry(void)
{
    struct apply_results results;
    const struct entry_header header = {.name = {.node = 1, .incarnation = 1, .counter = entries},
                                        .term = 1,
                                        .time = 1000 * (int64_t)(entries + 1),
                                        .count = entry_count};
    entry_end(&entry, &header);
    arena_reset(&arena);
    double begun_us = cpu_us(CLOCK_THREAD_CPUTIME_ID);
    apply_execute(apply, ++entries, 1, buf_bytes(&entry), &arena, &results);
    apply_commit(apply);
    state_us += cpu_us(CLOCK_THREAD_CPUTIME_ID) - begun_us;
    for (uint32_t i = 0; i < entry_count; i++) {
        QO_ASSERT(!results.commands[i].failed);
    }
    entry_count = 0;
}

static void
open_shop(const char *path)
{
    static uint8_t source[QO_DEFINITION_SOURCE_MAX];
    struct buf compiled = {0};
    struct machine_error error;
    FILE *file = fopen(path, "rb");
    QO_ASSERT(file != NULL);
    struct bytes text = bytes_make(source, fread(source, 1, sizeof source, file));
    (void)fclose(file);
    enum qo_error result = machine_compile(text, &compiled, &error);
    QO_ASSERT(result == QO_OK);
    add_command(&(struct command){.kind = COMMAND_LEVEL, .level = LEVEL_NEWEST});
    add_command(&(struct command){
        .kind = COMMAND_DEFINITION, .compiled = buf_bytes(&compiled), .source = text});
    execute_entry();
    for (uint64_t i = 0; i < articles; i++) {
        char name[TEXT_SIZE];
        (void)snprintf(name, sizeof name, "sku-%07" PRIu64, i);
        add_command(&(struct command){.kind = COMMAND_RESOURCE,
                                      .resource_kind = bytes_text("stock"),
                                      .resource_name = bytes_text(name),
                                      .capacity = 1000000000});
        execute_entry();
    }
    buf_free(&compiled);
}

static uint64_t
scatter(uint64_t order, uint64_t purpose)
{
    const uint64_t pair[] = {order, purpose};
    return hash_xxh64(bytes_make(pair, sizeof pair));
}

static void
append_value(struct attributes_builder *builder, const char *name, enum value_type type)
{
    attributes_append(builder, bytes_text(name), type, buf_bytes(&value));
    buf_clear(&value);
}

static void
append_id(struct attributes_builder *builder, const char *name, uint64_t number)
{
    char text[TEXT_SIZE];
    (void)snprintf(text, sizeof text, "%c-%016" PRIx64, name[0], number);
    wire_put_text(&value, bytes_text(text));
    append_value(builder, name, VALUE_TEXT);
}

static void
append_basket(struct attributes_builder *builder, uint64_t order)
{
    static const char *const address[] = {"city", "Sampletown", "street", "Example Street 12",
                                          "zip",  "12345"};
    wire_put_map(&value, sizeof address / sizeof address[0] / 2);
    for (size_t i = 0; i < sizeof address / sizeof address[0]; i++) {
        wire_put_text(&value, bytes_text(address[i]));
    }
    append_value(builder, "address", VALUE_MAP);
    wire_put_text(&value, bytes_text("EUR"));
    append_value(builder, "currency", VALUE_TEXT);
    append_id(builder, "customer_id", scatter(order, GOODS) % CUSTOMERS);
    wire_put_map(&value, GOODS);
    for (uint64_t i = 0; i < GOODS; i++) {
        char name[TEXT_SIZE];
        uint64_t share = articles / GOODS;
        (void)snprintf(name, sizeof name, "sku-%07" PRIu64, i * share + scatter(order, i) % share);
        wire_put_text(&value, bytes_text(name));
        wire_put_integer(&value, (int64_t)i + 1);
    }
    append_value(builder, "goods", VALUE_MAP);
    wire_put_integer(&value, 1999);
    append_value(builder, "total_cents", VALUE_INTEGER);
}

/* Adds the command for the event with this number. Orders in progress take turns. */
static void
add_event(uint64_t number)
{
    static const char *const events[STEPS] = {NULL, "pay", "ship", "deliver"};
    uint64_t place = number % ORDERS_IN_PROGRESS, round = number / ORDERS_IN_PROGRESS;
    uint64_t order = round / STEPS * ORDERS_IN_PROGRESS + place, step = round % STEPS;
    char id[TEXT_SIZE], request_id[TEXT_SIZE];
    (void)snprintf(id, sizeof id, "o-%012" PRIu64, order);
    (void)snprintf(request_id, sizeof request_id, "r-%016" PRIu64, number);
    struct operation operation = {.kind = OPERATION_TRANSITION, .id = bytes_text(id)};
    buf_clear(&attributes);
    struct attributes_builder builder = attributes_build(&attributes);
    if (step == 0) {
        operation.kind = OPERATION_CREATE;
        operation.machine = bytes_text("order");
        append_basket(&builder, order);
    } else {
        operation.event = bytes_text(events[step]);
    }
    if (step == 1 || step == 2) {
        append_id(&builder, step == 1 ? "payment_id" : "tracking_id", scatter(order, GOODS + step));
    }
    operation.attributes = attributes_built(&builder);
    add_command(&(struct command){.kind = COMMAND_GROUP,
                                  .request_id = bytes_text(request_id),
                                  .operations_count = 1,
                                  .operations = &operation});
}

int
main(int argc, char **argv)
{
    if (argc != 6) {
        (void)fprintf(stderr, "usage: lives DIRECTORY MACHINE EVENTS PER_ENTRY ARTICLES\n");
        return 2;
    }
    uint64_t events = strtoull(argv[3], NULL, 10), per_entry = strtoull(argv[4], NULL, 10);
    articles = strtoull(argv[5], NULL, 10);
    QO_ASSERT(events > 0 && per_entry > 0 && articles >= GOODS);
    struct store_options options = {.directory = argv[1], .cluster_id = "cost", .shards = 4};
    struct store *store = store_open(&options);
    apply = apply_open(store, NULL);
    open_shop(argv[2]);
    state_us = 0;
    double others_us = cpu_us(CLOCK_PROCESS_CPUTIME_ID) - cpu_us(CLOCK_THREAD_CPUTIME_ID);
    for (uint64_t number = 0; number < events; number++) {
        add_event(number);
        if (entry_count == per_entry || number + 1 == events) {
            execute_entry();
        }
    }
    apply_close(apply);
    store_close(store); /* Flushes the memtables, which is part of the work. */
    others_us = cpu_us(CLOCK_PROCESS_CPUTIME_ID) - cpu_us(CLOCK_THREAD_CPUTIME_ID) - others_us;
    printf("%.2f %.2f\n", state_us / (double)events, (state_us + others_us) / (double)events);
    buf_free(&entry);
    buf_free(&attributes);
    buf_free(&value);
    arena_free(&arena);
    return 0;
}
