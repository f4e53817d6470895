/* The simulated server of a member, which passes requests of clients to the real engine. See
 * server.h. Thread: the simulator has only one. Called inside member_run(). */
#include "server.h"

#include <string.h>

#include "apply/apply.h"
#include "checks/lines.h"
#include "checks/truth.h"
#include "clients.h"
#include "commands.h"
#include "common/assert.h"
#include "common/attributes.h"
#include "common/level.h"
#include "consensus/parcels.h"
#include "engine/engine.h"
#include "faults/cuts.h"
#include "faults/upgrade.h"
#include "faults/wrong.h"
#include "media/media.h"
#include "member.h"
#include "node/connections.h"
#include "node/real_node.h"
#include "rebuild/rebuild.h"
#include "store/forget.h"
#include "store/store.h"
#include "story.h"
#include "wire/writer.h"

struct server {
    unsigned id;
    struct engine *engine;
    struct store *store;
    struct rebuild *rebuild;
    /* The number of committed entries that the simulated state thread has yet to execute. */
    uint32_t to_execute;
    bool executing, waking;
    struct node *node;                /* NULL if the run has no real nodes. */
    struct engine_client node_client; /* The node's callbacks. */
};

/* A request in progress on this member. */
struct asked {
    /* This field is first, so that the engine's pointer to it is also a pointer to this struct. */
    struct engine_request core;
    struct engine_read read;
    struct server *server;
    struct request request;
    /* A client may send a request several times. Each copy that arrives gets its own number. */
    uint32_t copy;
};

/* The messages between a member that forwards a request and the leader that replies to it. */
struct forwarded {
    struct request request;
    uint32_t copy;
    int64_t until_us; /* The request's deadline in simulated time. */
};
struct reply {
    uint32_t copy;
    struct answer answer;
};

static struct server *servers[MEMBERS_MAX + 1];
static int64_t state_us_min[MEMBERS_MAX + 1], state_us_max[MEMBERS_MAX + 1];
static uint32_t copies_count;
static struct engine_grace_record grace_files[MEMBERS_MAX + 1];

struct server *
server_of(unsigned id)
{
    return servers[id];
}

struct engine *
server_engine(const struct server *server)
{
    return server->engine;
}

bool
server_leads(const struct server *server)
{
    return engine_leads(server->engine, true);
}

bool
server_rebuilds(const struct server *server)
{
    return rebuild_progress(server->rebuild).from != 0;
}

void
server_slow_state(unsigned id, int64_t us_min, int64_t us_max)
{
    state_us_min[id] = us_min;
    state_us_max[id] = us_max;
}

/* -- The state thread -------------------------------------------------------------------------- */

static void execute(void *context);

static void
plan_execution(struct server *server)
{
    int64_t us_max = state_us_max[server->id];
    if (!server->executing && server->to_execute > 0) {
        server->executing = true;
        event_plan(us_max == 0 ? chance_between(10, 300)
                               : chance_between(state_us_min[server->id], us_max),
                   server->id, execute, server);
    }
}

static void
execute(void *context)
{
    struct server *server = context;
    server->executing = false;
    server->to_execute--;
    member_skip_turn();
    engine_execute(server->engine);
    plan_execution(server);
}

static void
wake_state(void *context, uint32_t count)
{
    struct server *server = context;
    server->to_execute += count;
    plan_execution(server);
}

static void
woken(void *context)
{
    struct server *server = context;
    server->waking = false;
    engine_take_executed(server->engine);
}

static void
wake_loop(void *context)
{
    struct server *server = context;
    if (!server->waking) {
        server->waking = true;
        event_plan(chance_between(5, 200), server->id, woken, server);
    }
}

static void
check_execution(struct apply *apply, const struct apply_results *results, uint64_t cost_before)
{
    truth_executed(member_running(), results, apply_applied(apply));
    truth_charged(member_running(), results->index, apply_counters(apply).cost - cost_before);
}

/* The linker redirects the engine's calls of apply_execute() to __wrap_apply_execute(). So every
 * execution on every member is checked, even if its result is never sent. */
void __real_apply_execute(struct apply *apply, uint64_t index, uint64_t term, struct bytes entry,
                          struct arena *arena, struct apply_results *results_out);
void __wrap_apply_execute(struct apply *apply, uint64_t index, uint64_t term, struct bytes entry,
                          struct arena *arena, struct apply_results *results_out);
void
__wrap_apply_execute(struct apply *apply, uint64_t index, uint64_t term, struct bytes entry,
                     struct arena *arena, struct apply_results *results_out)
{
    if (member_running() == wrong_member()) {
        __real_apply_execute(apply, index, term, wrong_alter_entry(entry), arena, results_out);
        wrong_hide_results(results_out);
        return;
    }
    uint64_t cost_before = apply_counters(apply).cost;
    cuts_prepare(entry);
    __real_apply_execute(apply, index, term, entry, arena, results_out);
    check_execution(apply, results_out, cost_before);
}

/* The same checks for the loop's path. The entry stays valid until it is resumed. */
static struct bytes tried_entries[MEMBERS_MAX + 1];
__typeof__(apply_try) __real_apply_try, __wrap_apply_try;
bool
__wrap_apply_try(struct apply *apply, uint64_t index, uint64_t term, struct bytes entry,
                 struct arena *arena, struct apply_results *results_out)
{
    member_check_committed(member_running());
    if (member_running() == wrong_member()) { /* apply_light() has not seen the altered entry. */
        __wrap_apply_execute(apply, index, term, entry, arena, results_out);
        return true;
    }
    uint64_t cost_before = apply_counters(apply).cost;
    tried_entries[member_running()] = entry;
    cuts_prepare(entry);
    bool is_complete = __real_apply_try(apply, index, term, entry, arena, results_out);
    if (is_complete) {
        check_execution(apply, results_out, cost_before);
    }
    return is_complete;
}

__typeof__(apply_resume) __real_apply_resume, __wrap_apply_resume;
void
__wrap_apply_resume(struct apply *apply, struct apply_results *results)
{
    uint64_t cost_before = apply_counters(apply).cost; /* It changes at the end of an entry. */
    cuts_prepare(tried_entries[member_running()]);
    __real_apply_resume(apply, results);
    check_execution(apply, results, cost_before);
}

void __real_apply_advance(struct apply *apply, uint64_t index, uint64_t term);
void __wrap_apply_advance(struct apply *apply, uint64_t index, uint64_t term);
void
__wrap_apply_advance(struct apply *apply, uint64_t index, uint64_t term)
{
    __real_apply_advance(apply, index, term);
    truth_executed(member_running(), NULL, apply_applied(apply));
}

/* -- Answers ----------------------------------------------------------------------------------- */

static bool
is_of_node(const struct server *server, const struct engine_request *request)
{
    return server->node != NULL && real_node_owns(server->node, request);
}

static bool
present(void *context, const struct engine_request *request)
{
    const struct server *server = context;
    return !is_of_node(server, request) || server->node_client.present(server->node, request);
}

/* Answers the client, or the member that has forwarded the request. */
static void
answer(const struct server *server, const struct asked *asked, const struct answer *answer)
{
    if (asked->core.origin.member == 0) {
        clients_answer(server->id, &asked->request, answer);
    } else {
        const struct reply reply = {asked->copy, *answer};
        (void)engine_reply(server->engine, &asked->core, bytes_make(&reply, sizeof reply));
    }
}

static void
relayed(void *context, struct engine_request *core, struct bytes bytes)
{
    const struct server *server = context;
    if (is_of_node(server, core)) {
        server->node_client.relayed(server->node, core, bytes);
        return;
    }
    const struct asked *asked = (const struct asked *)core;
    struct reply reply;
    QO_ASSERT(bytes.size == sizeof reply);
    memcpy(&reply, bytes.data, sizeof reply);
    EXPECT(reply.copy == asked->copy, "member %u answers copy %u with the answer to copy %u",
           server->id, asked->copy, reply.copy);
    clients_answer(server->id, &asked->request, &reply.answer);
}

static void
decided(void *context, struct engine_request *core, const struct apply_results *results,
        uint32_t first, uint32_t count)
{
    const struct server *server = context;
    if (is_of_node(server, core)) {
        server->node_client.decided(server->node, core, results, first, count);
        return;
    }
    const struct asked *asked = (const struct asked *)core;
    const struct command_result *result = &results->commands[first];
    const struct outcome *outcome = &result->outcomes[result->outcomes_count - 1];
    struct truth_answer about = {.member = server->id,
                                 .floor = asked->request.floor,
                                 .index = results->index,
                                 .request = asked->request.number,
                                 .command = first};
    QO_ASSERT(count == 1);
    truth_answered(&about);
    /* order.forget has not erased all events of the order yet. A real node would propose the
     * command again. This server makes the client repeat it. */
    if (outcome->forget == FORGET_CONTINUES) {
        answer(server, asked, &(struct answer){.error = QO_UNAVAILABLE});
        return;
    }
    answer(server, asked,
           &(struct answer){
               .error = outcome->error, .decided = true, .version = outcome->receipt.version});
}

static void
request_failed(void *context, struct engine_request *core, const struct engine_failure *failure)
{
    const struct server *server = context;
    if (is_of_node(server, core)) {
        server->node_client.failed(server->node, core, failure);
        return;
    }
    const struct asked *asked = (const struct asked *)core;
    if (failure->error != QO_UNKNOWN_OUTCOME && asked->request.kind == REQUEST_WRITE) {
        truth_refused(server->id, asked->copy);
    }
    answer(server, asked, &(struct answer){.error = failure->error});
}

static void
end_request(void *context, struct engine_request *core)
{
    const struct server *server = context;
    if (is_of_node(server, core)) {
        server->node_client.done(server->node, core);
        return;
    }
    engine_end(server->engine, core);
    mem_free(core);
}

static void
flush_answers(void *context)
{
    const struct server *server = context;
    if (server->node != NULL) {
        connections_flush(server->node);
    }
    /* The member may crash after it has sent answers, and before the store has their effects. */
    member_may_die(server->id);
}

/* -- Reads ------------------------------------------------------------------------------------- */

/* Returns whether order.forget still has to erase events of this order. Until then,
 * feed_verify_order() may fail: the hash of an event covers the earlier events of the order too,
 * and the hashes of events that are not erased yet are outdated. */
static bool
is_half_erased(struct store_view *view, struct bytes order)
{
    bool waits = false;
    struct bytes id;
    struct store_forgets *waiting = store_forgets_begin(view, STORE_WAITING, BYTES_NONE);
    while (!waits && store_forgets_next(waiting, &id)) {
        waits = bytes_equal(id, order);
    }
    store_forgets_end(waiting);
    return waits;
}

/* The cut-off is at 20:00 on the local day after the creation. */
static void
check_cutoff(unsigned member, const char *id, const struct order_record *record)
{
    const int64_t second = 1000000, day = 86400 * second, offset = MODEL_ZONE_OFFSET * second;
    const int64_t tomorrow = ((record->created_at + offset) / day + 1) * day - offset;
    struct buf expected = {0};
    struct attribute cutoff;
    wire_put_integer(&expected, tomorrow + day * 20 / 24);
    EXPECT(attributes_find(record->attributes, bytes_text("cutoff"), &cutoff) &&
               bytes_equal(cutoff.value, buf_bytes(&expected)),
           "member %u: %s has a wrong cut-off", member, id);
    buf_free(&expected);
}

static struct truth_read
look_at_order(struct server *server, struct store_view *view, uint32_t order)
{
    struct truth_read read = {.order = order};
    struct buf encoded = {0};
    char id[16], why[FEED_WHY_MAX];
    model_order_id(order, id);
    if (store_view_get_order(view, bytes_text(id), &encoded)) {
        struct order_record record;
        struct attribute note;
        bool decoded = order_record_decode(buf_bytes(&encoded), &record);
        EXPECT(decoded, "member %u: the record of %s does not decode", server->id, id);
        const struct definition *definition =
            registry_get(store_registry(server->store), REGISTRY_PUBLISHED, record.definition);
        read.found = true;
        read.version = record.version;
        read.seq = record.seq;
        read.state = machine_state_name(definition->machine, record.state);
        if (attributes_find(record.attributes, bytes_text("note"), &note)) {
            read.note = note.value.data[0];
        }
        if (model_has_lines() && server->id != wrong_member()) {
            lines_check(server->id, view, definition, order, record.attributes);
            check_cutoff(server->id, id, &record);
        }
        EXPECT(!chance_permille(20) || is_half_erased(view, bytes_text(id)) ||
                   feed_verify_order(view, bytes_text(id), why),
               "member %u: %s: %s", server->id, id, why);
    }
    buf_free(&encoded);
    return read;
}

/* In a real node, this runs on a reader thread. */
static void
read_order(void *context)
{
    struct asked *asked = context;
    struct server *server = asked->server;
    if (!asked->core.answered) {
        struct store_view *view = store_view_begin(server->store);
        struct truth_read read = look_at_order(server, view, asked->request.wishes[0].order);
        struct truth_answer about = {.member = server->id,
                                     .floor = asked->request.floor,
                                     .index = store_view_applied(view)->index,
                                     .command = UINT32_MAX};
        truth_read(&about, &read);
        store_view_end(view);
        answer(server, asked, &(struct answer){.decided = true, .version = read.version});
    }
    end_request(server, &asked->core);
}

static void
begin_read(void *context, struct engine_read *read)
{
    const struct server *server = context;
    if (is_of_node(server, read->request)) {
        server->node_client.read(server->node, read);
    } else {
        event_plan(chance_between(1, 200), server->id, read_order, read->request);
    }
}

static void
dropped(void *context, struct engine_read *read)
{
    const struct server *server = context;
    if (is_of_node(server, read->request)) {
        server->node_client.dropped(server->node, read);
    } else {
        end_request(context, read->request);
    }
}

/* -- Requests ---------------------------------------------------------------------------------- */

static struct asked *
begin_request(struct server *server, const struct request *request)
{
    struct asked *asked = mem_zalloc(sizeof *asked);
    asked->server = server;
    asked->request = *request;
    asked->core.write = request->kind != REQUEST_READ;
    asked->core.connection = request->connection;
    asked->read.request = &asked->core;
    engine_begin(server->engine, &asked->core);
    return asked;
}

static void
reject_request(struct server *server, struct asked *asked, const struct engine_failure *failure)
{
    request_failed(server, &asked->core, failure);
    end_request(server, &asked->core);
}

/* Returns whether the cluster's feature level permits the request. */
static bool
is_permitted(const struct server *server, enum request_kind kind)
{
    bool newer = kind == REQUEST_ACCESS || kind == REQUEST_FORGET;
    return kind == REQUEST_UPGRADE ? engine_level_lacks(server->engine) == 0
                                   : !newer || engine_view(server->engine)->level >= LEVEL_5;
}

static void
execute_request(struct server *server, struct asked *asked)
{
    const struct request *request = &asked->request;
    struct engine_failure failure;
    if (asked->core.write &&
        !engine_admit(server->engine, &asked->core, ADMISSION_ORDINARY, request->count, &failure)) {
        reject_request(server, asked, &failure);
    } else if (!is_permitted(server, request->kind)) {
        answer(server, asked, &(struct answer){.error = QO_BAD_REQUEST, .decided = true});
        end_request(server, &asked->core);
    } else if (asked->core.write) {
        struct command command = commands_of(request, asked->copy);
        if (command.kind == COMMAND_GROUP && engine_view(server->engine)->level >= LEVEL_5) {
            command.caller = commands_caller();
        }
        bool taken = engine_write(server->engine, &asked->core, &command, 1);
        QO_ASSERT(taken);
    } else {
        engine_read(server->engine, &asked->read);
    }
}

void
server_ask(struct server *server, const struct request *request)
{
    struct asked *asked = begin_request(server, request);
    asked->copy = ++copies_count;
    asked->core.deadline_us = engine_now_us(server->engine) + request->timeout_us;
    if (engine_leads(server->engine, asked->core.write)) {
        execute_request(server, asked);
        /* Half of the requests are not forwarded, so the client must find the leader itself. */
    } else if (chance_permille(500)) {
        reject_request(server, asked, &(struct engine_failure){.error = QO_NOT_LEADER});
    } else {
        const struct forwarded forwarded = {*request, asked->copy,
                                            events_now_us() +
                                                member_true_us(server->id, request->timeout_us)};
        engine_forward(server->engine, &asked->core, bytes_make(&forwarded, sizeof forwarded));
    }
}

/* How much later than its deadline a forwarded request may be executed. Two members convert the
 * deadline between their clocks. The clocks differ in speed by up to a thousandth, and were last
 * compared some seconds ago. */
enum { LATE_US_MAX = 30000 };

static bool
forwarded(void *context, const struct engine_origin *origin, int64_t deadline_us,
          struct bytes message)
{
    struct server *server = context;
    /* A struct forwarded begins with a small enum. A message of the protocol begins with the head
     * of a MessagePack array, or with a mark, and all of those are at least 0x80. */
    if (message.data[0] >= 0x80) {
        return server->node_client.forwarded(server->node, origin, deadline_us, message);
    }
    struct forwarded forwarded;
    QO_ASSERT(message.size == sizeof forwarded);
    memcpy(&forwarded, message.data, sizeof forwarded);
    struct asked *asked = begin_request(server, &forwarded.request);
    asked->copy = forwarded.copy;
    asked->core.origin = *origin;
    asked->core.deadline_us = deadline_us;
    int64_t left_us = member_true_us(server->id, deadline_us - engine_now_us(server->engine));
    EXPECT(events_now_us() + left_us <= forwarded.until_us + LATE_US_MAX,
           "member %u may execute copy %u %lld us too late", server->id, asked->copy,
           (long long)(events_now_us() + left_us - forwarded.until_us));
    EXPECT(engine_leads(server->engine, asked->core.write),
           "member %u receives a forwarded request but does not lead", server->id);
    execute_request(server, asked);
    return true;
}

static void
parcel(void *context, uint32_t from, uint8_t kind, struct bytes body)
{
    const struct server *server = context;
    if (kind == PARCEL_REBUILD) {
        rebuild_parcel(server->rebuild, from, body);
    }
}

/* -- The loop ---------------------------------------------------------------------------------- */

static void
tick_server(void *context)
{
    struct server *server = context;
    engine_tick(server->engine);
    if (server->node != NULL) {
        real_node_tick(server->node);
    }
    rebuild_tick(server->rebuild);
    event_plan(member_true_us(server->id, QO_TICK_MS * 1000), server->id, tick_server, server);
}

void
server_turn(struct server *server)
{
    if (server->node != NULL) {
        real_node_turn(server->node);
        return;
    }
    engine_take_executed(server->engine);
    (void)engine_turn(server->engine);
    engine_before_wait(server->engine, false);
    (void)engine_turn(server->engine);
    engine_wait_begins(server->engine);
}

static void
behind(void *context, uint64_t first_index)
{
    const struct server *server = context;
    rebuild_begin(server->rebuild, first_index);
}

/* Called when the member has fetched the state of another member. The member restarts to install
 * it, as a real node does. */
static void
restart_with_state(void *context)
{
    (void)context;
    member_die("it has fetched a state and restarts");
}

static void
save_grace(void *context, const struct engine_grace_record *record)
{
    const struct server *server = context;
    grace_files[server->id] = *record;
}

struct server *
server_make(unsigned id)
{
    struct server *server = mem_zalloc(sizeof *server);
    const struct engine_options options = {
        .floor = upgrade_is_pending(id) ? LEVEL_1 : LEVEL_FLOOR,
        .client = {.context = server,
                   .present = present,
                   .decided = decided,
                   .failed = request_failed,
                   .done = end_request,
                   .read = begin_read,
                   .dropped = dropped,
                   .behind = behind,
                   .flush = flush_answers,
                   .relayed = relayed,
                   .forwarded = forwarded,
                   .parcel = parcel,
                   .save_grace = save_grace},
        .worker = {.context = server, .wake = wake_state, .wake_loop = wake_loop},
        .cache_bytes = 64 * 1024,
        .entries_in_flight = members_options()->in_flight_max,
        .queue_entries = members_options()->queue_max,
        .timeout_grace_ms = members_options()->timeout_grace_ms,
    };
    server->id = id;
    server->engine = engine_make(&options);
    servers[id] = server;
    return server;
}

struct consensus_client
server_consensus_client(struct server *server)
{
    return engine_consensus_client(server->engine);
}

void
server_open(struct server *server, struct consensus *consensus, struct store *store)
{
    server->store = store;
    const struct rebuild_options rebuild = {.directory = media_directory(server->id),
                                            .consensus = consensus,
                                            .store = store,
                                            .ready = restart_with_state};
    engine_open(server->engine, consensus, store);
    engine_load_grace(server->engine, &grace_files[server->id]);
    server->rebuild = rebuild_open(&rebuild);
    if (members_options()->real_nodes) {
        server->node = real_node_open(server->engine, consensus, store);
        server->node_client = real_node_client(server->node);
    }
}

void
server_start(struct server *server)
{
    engine_start(server->engine);
    event_plan(chance_between(1, QO_TICK_MS * 1000), server->id, tick_server, server);
}
