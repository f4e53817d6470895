/* See writes.h. Thread: the simulator has only one. */
#include "jobs/writes.h"

#include <stdio.h>

#include "apply/hazards.h"
#include "clients.h"
#include "common/attributes.h"
#include "common/level.h"
#include "jobs/definitions.h"
#include "jobs/naive.h"
#include "member.h"
#include "wire/writer.h"

enum { TIMEOUT_US = 1000000, START_US_MAX = 1500000, UNITS_MAX = 3, CAPACITY_MAX = 8 };

static struct arena arena; /* Never reset, because a command may be in flight for any time. */
static uint32_t requests_count;
/* The run's mix of jobs. */
static uint32_t jobs_count, gated_permille, stocked_permille, timed_permille;

void
job_writes_start(void)
{
    jobs_count = (uint32_t)chance_between(4, JOBS);
    gated_permille = (uint32_t)chance_below(600);
    stocked_permille = (uint32_t)chance_below(1000);
    timed_permille = chance_permille(250) ? 300 : 0;
    definitions_compile(timed_permille > 0);
}

static struct bytes
numbered(const char *prefix, uint64_t number)
{
    char text[32];
    (void)snprintf(text, sizeof text, "%s-%u", prefix, (unsigned)number);
    return arena_copy(&arena, bytes_text(text));
}

/* -- Sending ----------------------------------------------------------------------------------- */

/* A pending write would keep a deposed leader from giving a stale response to a take. */
static bool
is_good_target(unsigned id)
{
    return member_up(id) && member_leads(id) && id != clients_parted_member();
}

static void
send_command(const struct command *command, int64_t delay_us)
{
    struct command *copy = arena_alloc(&arena, sizeof *copy);
    *copy = *command;
    const struct request request = {.kind = REQUEST_COMMAND,
                                    .command = copy,
                                    .number = model_number_of(command->request_id),
                                    .count = 1,
                                    .floor = truth_floor(),
                                    .timeout_us = TIMEOUT_US};
    unsigned id = 1 + (unsigned)chance_below(members_count());
    for (unsigned i = 0; i < members_count(); i++, id = id % members_count() + 1) {
        if (is_good_target(id)) {
            clients_send(id, &request, delay_us + chance_between(30, 2000));
            return;
        }
    }
}

static void
send_operation(const struct operation *operation, int64_t delay_us)
{
    struct operation *copy = arena_alloc(&arena, sizeof *copy);
    *copy = *operation;
    send_command(&(struct command){.kind = COMMAND_GROUP,
                                   .request_id = numbered("r", ++requests_count),
                                   .operations_count = 1,
                                   .operations = copy},
                 delay_us);
}

void
job_writes_send_event(uint32_t job, const char *event, int64_t delay_us)
{
    send_operation(&(struct operation){.kind = OPERATION_TRANSITION,
                                       .id = numbered("job", job),
                                       .event = bytes_text(event)},
                   delay_us);
}

/* -- Random changes ---------------------------------------------------------------------------- */

struct draft {
    struct attributes_builder builder;
    struct buf value;
    bool is_edit;
};

/* Appends the draft's value with this probability. An edit appends nil otherwise, and also leaves
 * half of the attributes unchanged. */
static void
draw_attribute(struct draft *draft, const char *name, enum value_type type, uint32_t permille)
{
    bool is_set = chance_permille(permille);
    if (!is_set) {
        buf_clear(&draft->value);
        wire_put_nil(&draft->value);
    }
    if (draft->is_edit ? chance_permille(500) : is_set) {
        attributes_append(&draft->builder, bytes_text(name), is_set ? type : VALUE_NIL,
                          buf_bytes(&draft->value));
    }
    buf_clear(&draft->value);
}

static struct bytes
draw_attributes(uint32_t version, bool is_edit)
{
    static struct buf list;
    buf_clear(&list);
    struct draft draft = {.builder = attributes_build(&list), .is_edit = is_edit};
    wire_put_text(&draft.value, numbered("gate", 1 + chance_below(JOB_GATES)));
    draw_attribute(&draft, "gate", VALUE_TEXT, gated_permille);
    wire_put_map(&draft.value, 1);
    wire_put_text(&draft.value, numbered("article", 1 + chance_below(JOB_ARTICLES)));
    wire_put_natural(&draft.value, 1 + chance_below(UNITS_MAX));
    draw_attribute(&draft, "goods", VALUE_MAP, stocked_permille);
    wire_put_natural(&draft.value, 1);
    draw_attribute(&draft, "held", VALUE_INTEGER, 200);
    wire_put_natural(&draft.value, (uint64_t)naive_time() + chance_below(START_US_MAX));
    draw_attribute(&draft, "idle_until", VALUE_INTEGER, timed_permille);
    wire_put_natural(&draft.value, 1 + chance_below(JOB_LANES));
    draw_attribute(&draft, definitions_lane_name(version), VALUE_INTEGER, 1000);
    (void)attributes_built(&draft.builder);
    buf_free(&draft.value);
    return arena_copy(&arena, buf_bytes(&list));
}

static void
send_job_change(void)
{
    uint32_t number = (uint32_t)chance_below(jobs_count), latest = naive_definitions() - 1;
    const struct job *job = naive_job(number);
    struct operation operation = {.kind = OPERATION_TRANSITION, .id = numbered("job", number)};
    if (job->state == JOB_ABSENT) {
        operation.kind = OPERATION_CREATE;
        operation.attributes = draw_attributes(latest, false);
    } else if (job->machine_version < latest && chance_permille(300)) {
        operation.kind = OPERATION_MIGRATE;
        operation.accepted = 1U << HAZARD_TIMEOUT;
    } else if (job->state == JOB_WORKING) {
        operation.event = bytes_text("alive");
    } else if (job->state == JOB_DONE && chance_permille(850)) {
        operation.event = bytes_text(chance_permille(750) ? "reopen" : "restock");
    } else if (chance_permille(100)) {
        operation.event = bytes_text("cancel");
    } else {
        operation.event = bytes_text("edit");
        operation.attributes = draw_attributes(job->machine_version, true);
    }
    if (operation.kind != OPERATION_TRANSITION) {
        operation.machine = bytes_text("job");
        operation.machine_version = latest;
    }
    send_operation(&operation, 0);
}

static void
send_gate_change(void)
{
    static const char *const events[] = {"open", "open_once", "close", "close"};
    uint32_t gate = 1 + (uint32_t)chance_below(JOB_GATES);
    struct operation operation = {.id = numbered("gate", gate)};
    if (naive_has_gate(gate)) {
        operation.kind = OPERATION_TRANSITION;
        operation.event = bytes_text(events[chance_below(sizeof events / sizeof events[0])]);
    } else {
        operation.kind = OPERATION_CREATE;
        operation.machine = bytes_text("gate");
    }
    send_operation(&operation, 0);
}

static void
send_capacity(void)
{
    struct command command = {.kind = COMMAND_RESOURCE, .resource_kind = bytes_text("stock")};
    command.resource_name = numbered("article", 1 + chance_below(JOB_ARTICLES));
    command.capacity = chance_between(0, CAPACITY_MAX);
    send_command(&command, 0);
}

void
job_writes_send_any(void)
{
    uint32_t next = naive_definitions();
    if (naive_level() < LEVEL_NEWEST) {
        send_command(&(struct command){.kind = COMMAND_LEVEL, .level = LEVEL_NEWEST}, 0);
    } else if (next <= 1 || (next <= JOB_VERSIONS && chance_permille(4))) {
        send_command(definitions_command(next), 0);
    } else if (chance_permille(150)) {
        send_gate_change();
    } else if (chance_permille(120)) {
        send_capacity();
    } else {
        send_job_change();
    }
}
