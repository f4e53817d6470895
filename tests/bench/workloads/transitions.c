/*
 * Executes 10,000 transitions of 100 orders with src/apply, 8 in each log entry. The machine has
 * only states, attributes and a timeout. Prints the bytes and rows that a transition writes.
 * tests/bench/transitions counts the CPU instructions per transition and compares them between git
 * commits, so the program must compile with every version of Quorder since the first release.
 *
 *   transitions DIRECTORY [LEVEL [keep]]
 *
 *   DIRECTORY  a new directory for the store
 *   LEVEL      the level of the cluster; default: 1
 *   keep       give the machine a retention period, and remove some events before measuring
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "apply/apply.h"
#include "common/arena.h"
#include "common/assert.h"
#include "common/thread.h"
#include "machine/machine.h"
#if __has_include("store/keep.h") /* The first releases have no levels and no retention. */
#include "store/keep.h"
#define HAS_RETENTION
#endif

enum { ORDERS = 100, TRANSITIONS = 10000, PER_ENTRY = 8, ID_SIZE = 16 };

static const char keep_source[] = "keep: 1s\n";
static const char source[] = "machine: bench\n"
                             "version: 1\n"
                             "initial: A\n"
                             "attributes:\n"
                             "  note: {type: string}\n"
                             "states:\n"
                             "  A: {timeout: {after: 72h, event: go}}\n"
                             "  B: {}\n"
                             "events:\n"
                             "  go:   {from: A, to: B, accepts: [note]}\n"
                             "  back: {from: B, to: A, accepts: [note]}\n";

static struct store *store;
static struct apply *apply;
static struct arena arena;
static struct buf entry;
static uint64_t written;
static bool is_counted;

/* tests/bench/transitions counts the instructions of this function, so it must not be inlined. */
static __attribute__((noinline)) void
execute_counted(struct apply_results *results)
{
    apply_execute(apply, ++written, 1, buf_bytes(&entry), &arena, results);
}

static void
write_entry(const struct command *commands, uint32_t count)
{
    struct apply_results results;
    const struct entry_header header = {
        .name = {.node = 1, .incarnation = 1, .counter = written},
        .term = 1,
        .time = 1000000 * (int64_t)(written + 1),
        .count = count,
    };
    entry_begin(&entry);
    for (uint32_t i = 0; i < count; i++) {
        entry_add(&entry, &commands[i]);
    }
    entry_end(&entry, &header);
    arena_reset(&arena);
    if (is_counted) {
        execute_counted(&results);
    } else {
        apply_execute(apply, ++written, 1, buf_bytes(&entry), &arena, &results);
    }
    for (uint32_t i = 0; i < count; i++) {
        QO_ASSERT(!results.commands[i].failed);
    }
    apply_commit(apply);
}

/* Writes an entry in which each operation is a separate command with a request id. */
static void
write_operations(struct operation *operations, uint64_t number, uint32_t count)
{
    struct command commands[PER_ENTRY];
    char ids[PER_ENTRY][24];
    for (uint32_t i = 0; i < count; i++) {
        int size = snprintf(ids[i], sizeof ids[i], "r-%08llu", (unsigned long long)(number + i));
        commands[i] = (struct command){.kind = COMMAND_GROUP,
                                       .request_id = bytes_make(ids[i], (size_t)size),
                                       .operations_count = 1,
                                       .operations = &operations[i]};
        memcpy(commands[i].content.bytes, ids[i],
               sizeof commands[i].content.bytes < (size_t)size ? sizeof commands[i].content.bytes
                                                               : (size_t)size);
    }
    write_entry(commands, count);
}

static void
raise_level(uint8_t level)
{
#if defined(HAS_RETENTION)
    const struct command command = {.kind = COMMAND_LEVEL, .level = level};
    write_entry(&command, 1);
#endif
}

static void
put_machine(bool keeps)
{
    struct buf text = {0}, compiled = {0};
    struct machine_error error;
    buf_append(&text, source, strlen(source));
    if (keeps) {
        buf_append(&text, keep_source, strlen(keep_source));
    }
    enum qo_error result = machine_compile(buf_bytes(&text), &compiled, &error);
    QO_ASSERT(result == QO_OK);
    const struct command definition = {
        .kind = COMMAND_DEFINITION, .compiled = buf_bytes(&compiled), .source = buf_bytes(&text)};
    write_entry(&definition, 1);
    buf_free(&compiled);
    buf_free(&text);
}

static void
create_orders(char ids[ORDERS][ID_SIZE])
{
    for (uint32_t i = 0; i < ORDERS; i++) {
        (void)snprintf(ids[i], ID_SIZE, "o-%04u", i);
        struct operation operation = {
            .kind = OPERATION_CREATE, .id = bytes_text(ids[i]), .machine = bytes_text("bench")};
        write_operations(&operation, i, 1);
    }
}

/* Removes the events of the first half of the orders. */
static void
remove_events(void)
{
#if defined(HAS_RETENTION)
    const struct keep keep = {
        .action = KEEP_REMOVE, .machine = bytes_text("bench"), .has_seq = true, .seq = ORDERS / 2};
    const struct command command = {.kind = COMMAND_KEEP, .keep = &keep};
    write_entry(&command, 1);
    QO_ASSERT(store_first_kept(store, 0) == ORDERS / 2);
#endif
}

static void
execute_transitions(char ids[ORDERS][ID_SIZE])
{
    for (uint32_t i = 0; i < TRANSITIONS; i += PER_ENTRY) {
        struct operation operations[PER_ENTRY];
        for (uint32_t n = 0; n < PER_ENTRY; n++) {
            uint32_t order = (i + n) % ORDERS, round = (i + n) / ORDERS;
            operations[n] = (struct operation){.kind = OPERATION_TRANSITION,
                                               .id = bytes_text(ids[order]),
                                               .event = bytes_text(round % 2 == 0 ? "go" : "back")};
        }
        write_operations(operations, ORDERS + i, PER_ENTRY);
    }
}

int
main(int argc, char **argv)
{
    if (argc < 2 || argc > 4 || (argc == 4 && strcmp(argv[3], "keep") != 0)) {
        fprintf(stderr, "usage: transitions DIRECTORY [LEVEL [keep]]\n");
        return 2;
    }
    char ids[ORDERS][ID_SIZE];
    uint8_t level = argc > 2 ? (uint8_t)strtoul(argv[2], NULL, 10) : 1;
    struct store_options options = {.directory = argv[1], .cluster_id = "cost", .shards = 4};
    store = store_open(&options);
    apply = apply_open(store, NULL);
    if (level > 1) {
        raise_level(level);
    }
    put_machine(argc == 4);
    create_orders(ids);
    if (argc == 4) {
        remove_events();
    }
    struct store_counters before = store_counters(store);
    is_counted = true;
    execute_transitions(ids);
    struct store_counters after = store_counters(store);
    printf("bytes %.1f rows %.2f\n", (double)(after.bytes - before.bytes) / TRANSITIONS,
           (double)(after.puts + after.deletes - before.puts - before.deletes) / TRANSITIONS);
    apply_close(apply);
    store_close(store);
    buf_free(&entry);
    arena_free(&arena);
    return 0;
}
