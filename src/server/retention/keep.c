/* Handles keep.status, keep.hold and keep.release. Thread: reader; the holds on the loop.
 *
 * `keep` in a definition is a retention period: an order is removed this long after it has ended,
 * that is, reached a final state. An operator can place a hold (keep.hold), which prevents the
 * removal until it is released. */
#include "store/keep.h"
#include "common/assert.h"
#include "common/limits.h"
#include "machine/machine.h"
#include "process/log_time.h"
#include "requests/handler.h"
#include "requests/reading.h"
#include "requests/writes.h"

/* Returns the latest definition of a machine. */
static const struct definition *
latest_definition(const struct reading *reading, uint16_t machine)
{
    uint32_t at = registry_count(reading->registry, REGISTRY_PUBLISHED);
    while (at > 0) {
        const struct definition *definition =
            registry_get(reading->registry, REGISTRY_PUBLISHED, --at);
        if (definition->machine_number == machine) {
            return definition;
        }
    }
    assert_failed("precondition", "the machine exists", __FILE__, __LINE__);
}

/* A copy of engine_retention() for the reader thread. */
struct searched {
    uint32_t count;
    struct engine_retention machines[];
};

/* Appends the status of one machine, including the number of its ended orders that are old enough
 * to be removed. If `dry_run_us` is not 0, the count uses this period instead of the machine's
 * `keep`. The count stops at `until_us`. */
static void
append_kept(struct reading *reading, uint16_t machine, int64_t dry_run_us, int64_t until_us)
{
    const struct definition *latest = latest_definition(reading, machine);
    int64_t now = log_time_estimate(store_view_applied(reading->view)->time);
    int64_t period = dry_run_us > 0
                         ? dry_run_us
                         : keep_period(reading->registry, REGISTRY_PUBLISHED, machine, now);
    uint64_t first = keep_first(store_view_keep(reading->view), machine);
    struct wire_kept kept = {.machine = machine_name(latest->machine),
                             .first_seq = first == 0 ? 1 : first,
                             .complete = true};
    (void)machine_keep(latest->machine, &kept.keep);
    if (period > 0) {
        int64_t oldest;
        uint64_t end = keep_find_time(reading->view, first, now - period + 1, &oldest);
        kept.orders = keep_count_ended(reading->view, machine, end, QO_KEEP_COUNT_MAX, until_us,
                                       &kept.complete);
    }
    const struct searched *searched = reading->job->context;
    if (machine < searched->count) {
        kept.waits_for = bytes_text(searched->machines[machine].consumer);
        kept.waits_until = searched->machines[machine].deadline;
    }
    wire_put_kept(reading->out, &kept);
}

static void
append_holds(struct reading *reading)
{
    const struct store_keep *keep = store_view_keep(reading->view);
    wire_begin_holds(reading->out, keep->holds_count);
    for (uint32_t i = 0; i < keep->holds_count; i++) {
        const struct store_hold *hold = &keep->holds[i];
        const struct wire_hold wire = {
            .name = bytes_text(hold->name),
            .machine = hold->one_machine
                           ? machine_name(latest_definition(reading, hold->machine)->machine)
                           : BYTES_NONE,
            .seq = hold->seq};
        wire_put_hold(reading->out, &wire);
    }
}

static void
read_keep_status(struct reading *reading)
{
    const struct wire_request *wire = reading->wire;
    uint32_t machines = registry_machines_count(reading->registry, REGISTRY_PUBLISHED), first = 0;
    int64_t dry_run_us = 0;
    if (wire->keep.data != NULL && wire->machine.data == NULL) {
        reading_fail_field(reading, "machine", "`keep` needs a `machine`.");
        return;
    }
    if (wire->keep.data != NULL && !machine_read_keep(wire->keep, &dry_run_us)) {
        reading_fail_field(reading, "keep",
                           "`keep` must be a duration from 1s to 36500d, such as 30d.");
        return;
    }
    if (wire->machine.data != NULL) {
        int32_t machine = registry_machine(reading->registry, REGISTRY_PUBLISHED, wire->machine);
        if (machine < 0) {
            reading_fail_not_found(reading, "machine");
            return;
        }
        first = (uint32_t)machine;
        machines = first + 1;
    }
    wire_put_result(reading->out, wire->msgid);
    wire_begin_keep(reading->out, machines - first);
    int64_t until_us = reading_count_deadline_us(reading);
    for (uint32_t machine = first; machine < machines; machine++) {
        append_kept(reading, (uint16_t)machine, dry_run_us, until_us);
    }
    append_holds(reading);
}

/* Thread: loop. */
static void
start_keep_status(struct node *node, struct request *request, const struct wire_request *wire)
{
    struct read_job *job = read_job_copy(node, request, wire);
    if (job == NULL) {
        return;
    }
    uint32_t count;
    const struct engine_retention *machines = engine_retention(node->engine, &count);
    struct searched *searched =
        arena_alloc(&job->arena, sizeof *searched + count * sizeof *machines);
    searched->count = count;
    memcpy(searched->machines, machines, count * sizeof *machines);
    job->context = searched;
    job->run = read_keep_status;
    job->done = read_job_answer;
    read_job_dispatch(node, job, wire->class == WIRE_CLASS_LOCAL);
}

HANDLER(WIRE_KEEP_STATUS) = {.start = start_keep_status};

static void
write_hold(struct node *node, struct request *request, const struct wire_request *wire)
{
    const struct keep keep = {
        .action = (uint8_t)request->handler->action,
        .name = wire->name,
        .machine = wire->machine,
        .has_seq = wire->has_seq,
        .seq = wire->seq,
        .refuses_hazard = request->handler->action == KEEP_HOLD &&
                          write_refused_hazards(node, 1U << HAZARD_HOLD, &wire->accept) != 0};
    write_commands(node, request, &(struct command){.kind = COMMAND_KEEP, .keep = &keep}, 1);
}

static void
put_held(struct buf *out, const struct command_result *result)
{
    wire_put_held(out, result->outcomes->seq);
}

HANDLER(WIRE_KEEP_HOLD) = {.start = write_hold, .put_result = put_held, .action = KEEP_HOLD};
HANDLER(WIRE_KEEP_RELEASE) = {.start = write_hold, .action = KEEP_RELEASE};
