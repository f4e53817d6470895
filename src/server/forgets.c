/* See forgets.h. Thread: loop. */
#include "forgets.h"

#include "answers.h"
#include "apply/personal.h"
#include "common/assert.h"
#include "common/limits.h"
#include "reads/read_jobs.h"
#include "reads/readers.h"
#include "wire/response.h"
#include "writes.h"

struct forgetting {
    struct arena arena;   /* Memory of the strings. */
    struct bytes *orders; /* The ids of the orders whose data must still be erased. */
    uint32_t orders_count;
    /* True if the request selects orders with `match` instead of naming an `id`. In that case,
     * selected orders that no longer exist are skipped. */
    bool several;
    struct bytes actor, reason, cursor;
    /* The results so far. */
    uint32_t forgotten, waiting_count;
    struct wire_waiting *waiting;
    struct personal personal;
};

void
forgetting_free(struct forgetting *forgetting)
{
    arena_free(&forgetting->arena);
    mem_free(forgetting);
}

static struct bytes
copy_text(struct forgetting *forgetting, struct bytes text)
{
    return text.data == NULL ? BYTES_NONE : arena_copy(&forgetting->arena, text);
}

static struct forgetting *
new_forgetting(const struct wire_operation *wire, uint32_t orders_max)
{
    struct forgetting *forgetting = mem_zalloc(sizeof *forgetting);
    forgetting->actor = copy_text(forgetting, wire->actor);
    forgetting->reason = copy_text(forgetting, wire->reason);
    forgetting->orders = arena_alloc(&forgetting->arena, orders_max * sizeof(struct bytes));
    forgetting->waiting = arena_alloc(&forgetting->arena, orders_max * sizeof(struct wire_waiting));
    return forgetting;
}

/* Proposes one entry with a COMMAND_FORGET for each of the next orders in `orders`. */
static void
propose_orders(struct node *node, struct request *request)
{
    const struct forgetting *forgetting = request->forgetting;
    struct forget forgets[QO_FORGETS_PER_ENTRY_MAX];
    struct command commands[QO_FORGETS_PER_ENTRY_MAX];
    uint32_t count = 0;
    if (!node->view->ready) {
        request_refuse_for_now(node, request, QO_UNAVAILABLE);
        return;
    }
    for (; count < forgetting->orders_count && count < QO_FORGETS_PER_ENTRY_MAX; count++) {
        forgets[count] = (struct forget){.id = forgetting->orders[count],
                                         .actor = forgetting->actor,
                                         .reason = forgetting->reason};
        commands[count] = (struct command){.kind = COMMAND_FORGET, .forget = &forgets[count]};
    }
    write_commands(node, request, commands, count);
}

/* -- Orders that match ------------------------------------------------------------------------- */

static void
answer_result(struct node *node, struct request *request)
{
    const struct forgetting *forgetting = request->forgetting;
    const struct wire_forgotten result = {.forgotten = forgetting->forgotten,
                                          .waiting_count = forgetting->waiting_count,
                                          .personal_count = forgetting->personal.count,
                                          .waiting = forgetting->waiting,
                                          .personal = forgetting->personal.names,
                                          .erased = forgetting->personal.found,
                                          .cursor = forgetting->cursor};
    wire_put_forgotten(request_result_begin(node, request), &result);
    request_answer_end(node, request);
}

/* Stores in the request the ids of the orders that a reader thread has found. */
static void
take_found_orders(struct node *node, struct request *request, const struct read_job *job)
{
    const struct registry *registry = store_registry(node->store);
    int32_t machine = registry_machine(registry, REGISTRY_PUBLISHED, job->wire.machine);
    QO_ASSERT(machine >= 0);
    struct cursor ids = cursor_of(buf_bytes(&job->out));
    struct forgetting *forgetting = new_forgetting(job->wire.operations, job->wire.limit);
    while (job->out.size > 0 && !cursor_done(&ids)) {
        QO_ASSERT(forgetting->orders_count < job->wire.limit);
        forgetting->orders[forgetting->orders_count++] = copy_text(forgetting, cursor_bytes8(&ids));
        QO_ASSERT(!ids.failed);
    }
    forgetting->personal =
        personal_list(registry, REGISTRY_PUBLISHED, (uint16_t)machine, &forgetting->arena);
    forgetting->several = true;
    forgetting->cursor = copy_text(forgetting, job->cursor);
    request->forgetting = forgetting;
}

static void
orders_found(struct node *node, struct read_job *job)
{
    struct request *request = job->request;
    QO_PRE(request != NULL && request->method == WIRE_ORDER_FORGET);
    if (job->failed || job->wire.dry_run) {
        request_answer(node, request, buf_bytes(&job->out));
    } else if (!request->core.answered) {
        take_found_orders(node, request, job);
        if (request->forgetting->orders_count == 0) {
            answer_result(node, request);
        }
    }
    readers_free_job(node, job);
    if (request->core.answered) {
        request_release(node, request);
    } else {
        propose_orders(node, request);
    }
}

static void
find_orders(struct node *node, struct request *request, struct bytes message)
{
    struct read_job *job = readers_new_job(node, request, message.size);
    if (job != NULL) { /* Otherwise the request was rejected. */
        buf_append(&job->message, message.data, message.size);
        job->run = read_job_method;
        job->done = orders_found;
        engine_read(node->engine, &job->read);
    }
}

/* -- Requests ---------------------------------------------------------------------------------- */

void
forgets_order(struct node *node, struct request *request, struct bytes message,
              const struct wire_request *wire)
{
    QO_PRE(wire->method == WIRE_ORDER_FORGET && wire->operations_count == 1);
    if (wire->dry_run) {
        request->recorded = true; /* It changes nothing, so it needs no audit record. */
    }
    if (wire->operations->id.data == NULL || wire->dry_run) {
        find_orders(node, request, message);
        return;
    }
    request->forgetting = new_forgetting(wire->operations, 1);
    request->forgetting->orders[0] = copy_text(request->forgetting, wire->operations->id);
    request->forgetting->orders_count = 1;
    propose_orders(node, request);
}

/* Reports whether the order has disappeared since a reader found it. */
static bool
has_disappeared(const struct forgetting *forgetting, const struct command_result *result)
{
    return forgetting->several && result->failed && result->outcomes[0].error == QO_NOT_FOUND;
}

/* Counts the orders that are done, and keeps the others in `orders`. */
static void
count_results(struct forgetting *forgetting, const struct command_result *results, uint32_t count)
{
    uint32_t kept = 0;
    QO_PRE(count <= forgetting->orders_count);
    for (uint32_t i = 0; i < forgetting->orders_count; i++) {
        const struct command_result *result = i < count ? &results[i] : NULL;
        if (result != NULL && has_disappeared(forgetting, result)) {
            continue;
        }
        if (result != NULL && !result->failed) {
            personal_merge(&forgetting->personal, result->outcomes[0].personal, &forgetting->arena);
        }
        if (result == NULL || result->failed || result->outcomes[0].forget == FORGET_CONTINUES) {
            /* If the command for an order has failed, it is proposed again. This cannot repeat
             * forever: when the first command of an entry fails, the client receives that error
             * (forgets_decided()). */
            forgetting->orders[kept++] = forgetting->orders[i];
        } else if (result->outcomes[0].forget == FORGET_WAITS) {
            forgetting->waiting[forgetting->waiting_count++] = (struct wire_waiting){
                forgetting->orders[i], copy_text(forgetting, result->outcomes[0].state)};
        } else {
            forgetting->forgotten++;
        }
    }
    forgetting->orders_count = kept;
}

bool
forgets_decided(struct node *node, struct request *request, const struct command_result *results,
                uint32_t count)
{
    struct forgetting *forgetting = request->forgetting;
    if (request->method != WIRE_ORDER_FORGET ||
        (results[0].failed && !has_disappeared(forgetting, &results[0]))) {
        return false;
    }
    count_results(forgetting, results, count);
    struct request *renewed = forgetting->orders_count == 0 ? NULL : request_renew(node, request);
    if (forgetting->orders_count == 0) {
        answer_result(node, request);
    } else if (renewed == NULL) {
        request_fail_for_now(node, request, QO_OVERLOADED);
    } else {
        propose_orders(node, renewed);
    }
    return true;
}
