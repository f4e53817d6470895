/* See naive.h. Thread: the simulator has only one. */
#include "jobs/naive.h"

#include "apply/take.h"
#include "common/attributes.h"
#include "jobs/definitions.h"
#include "jobs/oracle.h"
#include "story.h"

enum gate_state { GATE_ABSENT, GATE_CLOSED, GATE_OPEN, GATE_OPEN_ONCE };

static struct job jobs[JOBS];
static enum gate_state gates[JOB_GATES + 1];
static int64_t capacities[JOB_ARTICLES + 1];
static uint32_t definitions;
static uint8_t level;
static uint64_t seq;
static int64_t now;

static bool
is_named(struct bytes name, const char *text)
{
    return bytes_equal(name, bytes_text(text));
}

/* -- Eligibility ------------------------------------------------------------------------------- */

static int64_t
free_units(uint32_t article)
{
    int64_t units = capacities[article];
    for (uint32_t i = 0; i < JOBS; i++) {
        units -= jobs[i].state == JOB_WORKING && jobs[i].article == article ? jobs[i].units : 0;
    }
    return units;
}

static bool
is_in_backoff(const struct job *job, const struct job_query *query, int64_t time)
{
    uint32_t step = job->failures < query->retries_count ? job->failures : query->retries_count;
    return query->has_failed && step > 0 &&
           time < job->failed_at + query->retry_ms[step - 1] * INT64_C(1000);
}

enum job_obstacle
naive_obstacle(const struct job *job, const struct job_query *query, int64_t time)
{
    bool has_name = query->has_schedule || job->machine_version % 2 == query->names % 2;
    if (job->state != JOB_WAITING || !has_name || (query->lane != 0 && job->lane != query->lane)) {
        return JOB_UNWANTED;
    }
    if (job->is_held || time < job->idle_until) {
        return JOB_HELD;
    }
    if (is_in_backoff(job, query, time)) {
        return JOB_IN_BACKOFF;
    }
    if (job->gate != 0 && gates[job->gate] != GATE_OPEN && gates[job->gate] != GATE_OPEN_ONCE) {
        return JOB_GATED;
    }
    return job->article != 0 && free_units(job->article) < job->units ? JOB_OUT_OF_STOCK
                                                                      : JOB_ELIGIBLE;
}

/* -- Events ------------------------------------------------------------------------------------ */

static void
set_attributes(struct job *job, struct bytes list)
{
    struct attributes_iterator attributes = attributes_begin(list);
    struct attribute sent;
    while (attributes_next(&attributes, &sent)) {
        struct wire_reader value = wire_reader_of(sent.value);
        bool is_set = sent.type != VALUE_NIL;
        if (is_named(sent.name, "gate")) {
            job->gate = is_set ? model_number_of(wire_read_text(&value)) : 0;
        } else if (is_named(sent.name, "goods")) {
            is_set = is_set && wire_read_map(&value) == 1;
            job->article = is_set ? model_number_of(wire_read_text(&value)) : 0;
            job->units = is_set ? (uint32_t)wire_read_natural(&value) : 0;
        } else if (is_named(sent.name, "held")) {
            job->is_held = is_set;
        } else if (is_named(sent.name, "idle_until")) {
            job->idle_until = is_set ? (int64_t)wire_read_natural(&value) : 0;
        } else {
            job->lane = (uint32_t)wire_read_natural(&value);
        }
    }
}

static void
add_job_event(struct job *job, enum job_state to, struct bytes event)
{
    seq++;
    job->version++;
    if (to != job->state) {
        job->state = to;
        job->entered_version = job->version;
        job->entered_seq = seq;
        job->deadline = to == JOB_WORKING ? now + JOB_LEASE_MS * INT64_C(1000) : 0;
    }
    story_add(0, "event %llu: %.*s job-%d@%u, lane %u, held %d, gate %u, %u of article %u",
              (unsigned long long)seq, BYTES_FORMAT(event), (int)(job - jobs), job->machine_version,
              job->lane, job->is_held, job->gate, job->units, job->article);
}

/* Returns JOB_ABSENT if the state does not accept the event. */
static enum job_state
state_after(enum job_state from, struct bytes event)
{
    static const struct {
        const char *event;
        enum job_state from, to;
    } transitions[] = {
        {"edit", JOB_WAITING, JOB_WAITING},      {"edit", JOB_DONE, JOB_DONE},
        {"cancel", JOB_WAITING, JOB_DONE},       {"alive", JOB_WORKING, JOB_WORKING},
        {"give_back", JOB_WORKING, JOB_WAITING}, {"postpone", JOB_WORKING, JOB_WAITING},
        {"finish", JOB_WORKING, JOB_DONE},       {"restock", JOB_DONE, JOB_DONE},
        {"reopen", JOB_DONE, JOB_WAITING},
    };
    for (size_t i = 0; i < sizeof transitions / sizeof transitions[0]; i++) {
        if (transitions[i].from == from && is_named(event, transitions[i].event)) {
            return transitions[i].to;
        }
    }
    return JOB_ABSENT;
}

static void
send_job_event(struct job *job, struct bytes event, struct bytes attributes)
{
    enum job_state to = state_after(job->state, event);
    int64_t *capacity = &capacities[job->article];
    if (to == JOB_ABSENT) {
        return;
    }
    if (to != job->state) {
        job->failures = is_named(event, "give_back") ? job->failures + 1 : 0;
        job->failed_at = now;
    }
    if (is_named(event, "edit")) {
        set_attributes(job, attributes);
        job->edited_seq = seq + 1;
    } else if (is_named(event, "finish")) {
        *capacity = *capacity > job->units ? *capacity - job->units : 0;
    } else if (is_named(event, "restock")) {
        *capacity += job->units;
    } else if (is_named(event, "alive")) {
        job->deadline = now + JOB_LEASE_MS * INT64_C(1000);
    }
    add_job_event(job, to, event);
}

static void
change_job(const struct operation *operation)
{
    struct job *job = &jobs[model_number_of(operation->id)];
    if (operation->kind == OPERATION_TRANSITION) {
        send_job_event(job, operation->event, operation->attributes);
    } else if (operation->kind == OPERATION_CREATE && job->state == JOB_ABSENT) {
        job->machine_version = operation->machine_version;
        set_attributes(job, operation->attributes);
        add_job_event(job, JOB_WAITING, bytes_text("create"));
    } else if (operation->kind == OPERATION_MIGRATE &&
               job->machine_version < operation->machine_version) {
        job->machine_version = operation->machine_version;
        story->counts.jobs[JOBS_MIGRATED] += job->state == JOB_WAITING;
        add_job_event(job, job->state, bytes_text("migrate"));
    }
}

static void
change_gate(const struct operation *operation)
{
    enum gate_state *gate = &gates[model_number_of(operation->id)];
    enum gate_state from = GATE_ABSENT, to = GATE_CLOSED;
    if (is_named(operation->event, "close")) {
        from = GATE_OPEN;
    } else if (operation->kind == OPERATION_TRANSITION) {
        from = GATE_CLOSED;
        to = is_named(operation->event, "open") ? GATE_OPEN : GATE_OPEN_ONCE;
    }
    if (*gate == from) {
        *gate = to;
        seq++;
        story_add(0, "event %llu: %.*s is %s", (unsigned long long)seq, BYTES_FORMAT(operation->id),
                  to == GATE_CLOSED ? "closed" : "open");
    }
}

/* -- Commands ---------------------------------------------------------------------------------- */

static void
fire_timer(const struct command *command)
{
    struct job *job = &jobs[model_number_of(command->timer_id)];
    if (job->deadline == command->timer_deadline && now >= job->deadline &&
        job->entered_version == command->timer_entered_version) {
        send_job_event(job, bytes_text("give_back"), BYTES_NONE);
    }
}

/* Returns false if the take ends at this item. */
static bool
execute_take_item(struct job_take *take, const struct take_item *item, struct model_result *result)
{
    uint32_t number = model_number_of(item->name);
    if (item->kind == TAKE_UNLESS_FREE) {
        return free_units(number) <= (int64_t)item->number;
    }
    struct job *job = &jobs[number];
    struct job_query query = take->query;
    query.has_failed = false; /* Backoff is the leader's duty, which the oracle checks. */
    enum job_obstacle obstacle = naive_obstacle(job, &query, now);
    if (obstacle == JOB_UNWANTED || job->entered_seq != item->number) {
        return true;
    }
    if (item->kind == TAKE_UNLESS_WAITING || obstacle != JOB_ELIGIBLE) {
        return false;
    }
    oracle_check_choice(take, number);
    add_job_event(job, JOB_WORKING, bytes_text("take"));
    result->outcomes[result->count++].seq = seq;
    if (job->gate != 0) {
        seq++;
        gates[job->gate] = gates[job->gate] == GATE_OPEN ? GATE_OPEN : GATE_CLOSED;
    }
    (void)oracle_scan(now);
    return true;
}

static void
execute_take(const struct take *command, struct model_result *result)
{
    struct job_take *take = oracle_take_of(command->trace);
    struct cursor items = cursor_of(command->candidates);
    struct take_item item;
    EXPECT(take->taken_count == 0 && !take->is_answered, "take %u is executed after its result",
           take->number);
    story_add(0, "take %u is executed", take->number);
    while (result->count < command->limit && take_item_next(&items, &item) &&
           execute_take_item(take, &item, result)) {
    }
    story->counts.jobs[JOBS_FAILED_PROPOSALS] += result->count == 0;
}

/* The result has one outcome for each event that the command creates, without effects. */
static void
execute_command(const struct command *command, struct model_result *result)
{
    uint64_t seq_before = seq;
    result->kind = command->kind;
    result->request = model_number_of(command->request_id);
    if (command->kind == COMMAND_TAKE) {
        execute_take(command->take, result);
        return;
    }
    if (command->kind == COMMAND_GROUP) {
        (command->operations->id.data[0] == 'g' ? change_gate : change_job)(command->operations);
    } else if (command->kind == COMMAND_TIMER) {
        fire_timer(command);
    } else if (command->kind == COMMAND_RESOURCE) {
        capacities[model_number_of(command->resource_name)] = command->capacity;
        story_add(0, "%.*s has the capacity %d", BYTES_FORMAT(command->resource_name),
                  (int)command->capacity);
    } else if (command->kind == COMMAND_DEFINITION && definitions <= JOB_VERSIONS) {
        definitions += bytes_equal(command->source, definitions_command(definitions)->source);
    } else if (command->kind == COMMAND_LEVEL && command->level > level) {
        level = command->level;
    }
    result->count = seq > seq_before;
    result->outcomes[0].seq = seq;
    (void)oracle_scan(now);
}

static struct model_entry
execute_entry(uint64_t index, struct bytes entry, uint32_t count)
{
    static struct arena arena;
    struct model_entry expected = {0};
    struct cursor commands;
    if (entry.data != NULL) {
        bool opened = entry_open(entry, &expected.header, &commands);
        EXPECT(opened, "entry %llu does not decode", (unsigned long long)index);
        expected.header.count = count;
        expected.results = mem_zalloc((count + 1) * sizeof *expected.results);
        now = expected.header.time > now ? expected.header.time : now;
        for (uint32_t i = 0; i < count; i++) {
            struct command command;
            bool read = entry_next(&commands, &arena, &command);
            QO_ASSERT(read);
            execute_command(&command, &expected.results[i]);
        }
        arena_reset(&arena);
    }
    expected.seq = seq;
    expected.time = now;
    return expected;
}

static void
compare_result(unsigned id, uint64_t index, uint32_t number, const struct command_result *result,
               const struct model_result *expected)
{
    bool has_events = result->kind == COMMAND_GROUP || result->kind == COMMAND_TIMER ||
                      result->kind == COMMAND_TAKE;
    bool same = has_events ? expected->count == (result->failed ? 0 : result->outcomes_count)
                           : !result->failed;
    for (uint32_t i = 0; same && i < expected->count; i++) {
        same = result->outcomes[i].receipt.seq == expected->outcomes[i].seq;
    }
    EXPECT(same, "member %u: command %u of entry %llu differs from the model (%s)", id, number,
           (unsigned long long)index,
           result->failed ? error_code(result->outcomes[0].error) : "accepted");
}

const struct truth_model naive_model = {execute_entry, compare_result};

/* -- The current state ------------------------------------------------------------------------- */

const struct job *
naive_job(uint32_t number)
{
    return &jobs[number];
}

bool
naive_has_gate(uint32_t gate)
{
    return gates[gate] != GATE_ABSENT;
}

uint32_t
naive_definitions(void)
{
    return definitions;
}

uint8_t
naive_level(void)
{
    return level;
}

int64_t
naive_time(void)
{
    return now;
}

uint64_t
naive_seq(void)
{
    return seq;
}
