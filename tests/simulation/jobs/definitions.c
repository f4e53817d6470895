/* See definitions.h. Thread: the simulator has only one. */
#include "jobs/definitions.h"

#include <stdio.h>

#include "machine/machine.h"
#include "story.h"

enum { SOURCE_MAX = 2048 };

static const char gate_source[] = "machine: gate\n"
                                  "version: 1\n"
                                  "initial: CLOSED\n"
                                  "states: {CLOSED: {}, OPEN: {}, OPEN_ONCE: {}}\n"
                                  "events:\n"
                                  "  open: {from: CLOSED, to: OPEN}\n"
                                  "  open_once: {from: CLOSED, to: OPEN_ONCE}\n"
                                  "  close: {from: OPEN, to: CLOSED}\n"
                                  "  pass: [{from: OPEN}, {from: OPEN_ONCE, to: CLOSED}]\n";

static struct command commands[JOB_VERSIONS + 1];

const char *
definitions_queue_name(uint32_t version)
{
    return version % 2 == 1 ? "WAITING" : "READY";
}

const char *
definitions_lane_name(uint32_t version)
{
    return version % 2 == 1 ? "lane" : "track";
}

static const char *
job_source(uint32_t version, bool has_start_times)
{
    const char *queue = definitions_queue_name(version), *lane = definitions_lane_name(version);
    char *source = mem_alloc(SOURCE_MAX), migrate[128] = "";
    if (version > 1) {
        (void)snprintf(
            migrate, sizeof migrate, "migrate: {states: {%s: %s}, attributes: {%s: %s}}\n",
            definitions_queue_name(version - 1), queue, definitions_lane_name(version - 1), lane);
    }
    (void)snprintf(
        source, SOURCE_MAX,
        "machine: job\n"
        "version: %u\n%s"
        "initial: %s\n"
        "attributes:\n"
        "  gate: {type: string}\n"
        "  goods: {type: counts}\n"
        "  held: {type: integer}\n"
        "  idle_until: {type: timestamp}\n"
        "  %s: {type: integer}\n"
        "resources: {stock: goods}\n"
        "states:\n"
        "  %s: {}\n"
        "  WORKING: {holds: [stock], timeout: {after: %dms, event: give_back}}\n"
        "  DONE: {}\n"
        "events:\n"
        "  take: {from: %s, to: WORKING, when: held = 0%s, then: [{order: gate, event: pass}]}\n"
        "  edit: {from: [%s, DONE], accepts: [gate, goods, held, idle_until, %s]}\n"
        "  cancel: {from: %s, to: DONE}\n"
        "  alive: {from: WORKING, restart: true}\n"
        "  give_back: {from: WORKING, to: %s}\n"
        "  postpone: {from: WORKING, to: %s}\n"
        "  finish: {from: WORKING, to: DONE, spends: [stock]}\n"
        "  restock: {from: DONE, supplies: {stock: goods}}\n"
        "  reopen: {from: DONE, to: %s}\n",
        version, migrate, queue, lane, queue, JOB_LEASE_MS, queue,
        has_start_times ? " and not now < idle_until" : "", queue, lane, queue, queue, queue,
        queue);
    return source;
}

void
definitions_compile(bool has_start_times)
{
    for (uint32_t version = 0; version <= JOB_VERSIONS; version++) {
        const struct bytes source =
            bytes_text(version == 0 ? gate_source : job_source(version, has_start_times));
        struct buf compiled = {0};
        struct machine_error error;
        enum qo_error status = machine_compile(source, &compiled, &error);
        EXPECT(status == QO_OK, "definition %u does not compile: line %u: %s", version, error.line,
               error.why);
        commands[version] = (struct command){
            .kind = COMMAND_DEFINITION, .compiled = buf_bytes(&compiled), .source = source};
    }
}

const struct command *
definitions_command(uint32_t version)
{
    return &commands[version];
}
