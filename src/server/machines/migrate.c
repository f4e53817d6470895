/* Handles order.migrate. Each order is a command of its own, so an entry can be cut between them.
 * Thread: loop. */
#include "common/hash.h"
#include "render/hazard_report.h"
#include "render/render.h"
#include "requests/handler.h"
#include "requests/writes.h"
#include "sessions/identity.h"
#include "wire/writer.h"

#include <string.h>

/* The state of a request. */
struct migrating {
    struct buf ids;          /* Each after its length. */
    struct cursor undecided; /* In `ids`. */
    uint64_t run;            /* A hash of principal, machine and `run`, or 0 without `run`. */
    uint32_t version;
    uint64_t migrated, left;
    struct hazard_report report;
    struct buf replaced; /* The ids with HAZARD_REPLACED, as MessagePack. */
    uint32_t replaced_count;
    struct outcome failure; /* An error that is no hazard, such as `forbidden`; or QO_OK. */
};

static void
free_migrating(struct node *node, void *state)
{
    struct migrating *migrating = state;
    (void)node;
    buf_free(&migrating->ids);
    buf_free(&migrating->replaced);
    hazard_report_free(&migrating->report);
    mem_free(migrating);
}

static struct migrating *
begin_migrating(const struct request *request, const struct wire_request *wire)
{
    struct migrating *migrating = mem_zalloc(sizeof *migrating);
    struct buf *out = &migrating->ids;
    if (wire->operations->request_id.data != NULL) {
        wire_put_text(out,
                      request->identity != NULL ? bytes_text(request->identity->name) : BYTES_NONE);
        wire_put_text(out, wire->machine);
        wire_put_natural(out, wire->operations->machine_version);
        wire_put_text(out, wire->operations->request_id);
        migrating->run = hash_xxh64(buf_bytes(out)) | 1U;
        buf_clear(out);
    }
    for (uint32_t i = 0; i < wire->ids.count; i++) {
        buf_put_bytes8(out, wire->ids.items[i]);
    }
    migrating->undecided = cursor_of(buf_bytes(out));
    return migrating;
}

static void
start_migrate(struct node *node, struct request *request, const struct wire_request *wire)
{
    const struct registry *registry = store_registry(node->store);
    struct operation operation = render_operation(wire->operations);
    if (registry_machine(registry, REGISTRY_PUBLISHED, wire->machine) < 0) {
        request_refuse(
            node, request,
            &(struct wire_failure){.error = QO_NOT_FOUND, .what = bytes_text("machine")});
        return;
    }
    operation.kind = OPERATION_MIGRATE;
    operation.machine = wire->machine;
    for (uint32_t i = 0; i < wire->accept.names.count; i++) {
        operation.accepted |= (uint8_t)(1U << hazard_find(wire->accept.names.items[i]));
    }

    struct migrating *migrating = request->state = begin_migrating(request, wire);
    struct command command = {.kind = COMMAND_GROUP,
                              .dry_run = wire->dry_run,
                              .request_id =
                                  wire->dry_run ? BYTES_NONE : wire->operations->request_id,
                              .trace = wire->trace,
                              .operations_count = 1};
    /* With the version and the ids as the content, a repeated request counts its orders again, but
     * another request of the same run does not. */
    const struct sha256 content = hash_sha256(buf_bytes(&migrating->ids));
    memcpy(command.content.bytes, content.bytes, sizeof command.content.bytes);
    put_le32(command.content.bytes, operation.machine_version);

    struct operation *operations = arena_alloc(&node->arena, wire->ids.count * sizeof *operations);
    struct command *commands = arena_alloc(&node->arena, wire->ids.count * sizeof *commands);
    for (uint32_t i = 0; i < wire->ids.count; i++) {
        operations[i] = operation;
        operations[i].id = wire->ids.items[i];
        commands[i] = command;
        commands[i].operations = &operations[i];
    }
    migrating->version = operation.machine_version;
    write_commands(node, request, commands, wire->ids.count);
}

/* Reports whether the order was ended, removed, or already migrated. */
static bool
had_nothing_to_do(const struct migrating *migrating, const struct outcome *outcome)
{
    return outcome->error == QO_VERSION_CONFLICT ||
           (outcome->error == QO_NOT_FOUND && strcmp(outcome->what, "order") == 0) ||
           (outcome->error == QO_REQUEST_ID_REUSED &&
            machine_version(outcome->receipt.definition->machine) >= migrating->version);
}

static bool
has_hazard(const struct outcome *outcome, enum hazard_kind kind)
{
    const struct hazard *hazard = outcome->hazards;
    while (hazard != NULL && hazard->kind != kind) {
        hazard = hazard->next;
    }
    return hazard != NULL;
}

static void
count_results(struct node *node, struct request *request, const struct command_result *results,
              uint32_t count)
{
    struct migrating *migrating = request->state;
    (void)node;
    for (uint32_t i = 0; i < count; i++) {
        const struct outcome *outcome = results[i].outcomes;
        struct bytes id = cursor_bytes8(&migrating->undecided);
        hazard_report_add(&migrating->report, id, outcome->hazards);
        if (has_hazard(outcome, HAZARD_REPLACED)) {
            wire_put_text(&migrating->replaced, id);
            migrating->replaced_count++;
        }
        if (!results[i].failed) {
            migrating->migrated++;
        } else if (outcome->hazards != NULL) {
            migrating->left++;
        } else if (!had_nothing_to_do(migrating, outcome)) {
            const struct hazard refused = {NULL, HAZARD_REFUSED,
                                           bytes_text(error_code(outcome->error))};
            hazard_report_add(&migrating->report, id, &refused);
            migrating->left++;
            /* Only the fields that outlive the entry. */
            migrating->failure =
                (struct outcome){.error = outcome->error,
                                 .what = outcome->what,
                                 .seq = outcome->seq,
                                 .receipt = {.definition = outcome->receipt.definition,
                                             .event = outcome->receipt.event,
                                             .at = outcome->receipt.at}};
        }
    }
}

/* Reports whether the run has an audit record, and otherwise notes that it gets one now. So a run
 * has one record for each leader, and cannot displace the rest of the audit log. */
static bool
was_audited(struct node *node, uint64_t run)
{
    for (uint32_t i = 0; run != 0 && i < QO_MIGRATION_RUNS_MAX; i++) {
        if (node->audited_runs[i] == run) {
            return true;
        }
    }
    node->audited_runs[node->audited_runs_count++ % QO_MIGRATION_RUNS_MAX] = run;
    return false;
}

static void
migrate_decided(struct node *node, struct request *request, const struct command_result *results,
                uint32_t count)
{
    struct migrating *migrating = request->state;
    count_results(node, request, results, count);
    /* An error means that nothing has changed. */
    if (migrating->failure.error != QO_OK && migrating->migrated == 0) {
        const struct command_result failed = {.kind = COMMAND_GROUP,
                                              .failed = true,
                                              .outcomes_count = 1,
                                              .outcomes = &migrating->failure};
        write_refused(node, request, &failed, RENDER_ALONE);
        return;
    }
    request->recorded =
        results->dry_run || migrating->migrated == 0 || was_audited(node, migrating->run);
    struct buf *out = request_result_begin(node, request);
    wire_put_map(out, migrating->replaced_count > 0 ? 4 : 3);
    wire_put_key(out, "migrated");
    wire_put_natural(out, migrating->migrated);
    wire_put_key(out, "left");
    wire_put_natural(out, migrating->left);
    wire_put_key(out, "hazards");
    hazard_report_put(out, &migrating->report);
    if (migrating->replaced_count > 0) {
        wire_put_key(out, "replaced");
        wire_put_array(out, migrating->replaced_count);
        buf_append(out, migrating->replaced.data, migrating->replaced.size);
    }
    request_answer_end(node, request);
}

HANDLER(WIRE_ORDER_MIGRATE) = {.start = start_migrate,
                               .progressed = count_results,
                               .decided = migrate_decided,
                               .free_state = free_migrating};
