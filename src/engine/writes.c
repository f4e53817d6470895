/* See writes.h. Thread: loop. */
#include "writes.h"

#include "common/assert.h"
#include "common/limits.h"
#include "common/log.h"
#include "leader_clock.h"
#include "parts.h"
#include "pending.h"
#include "window.h"

/* The commands of one proposer (pending.h) in an entry. */
struct slot {
    struct pending_part part;
    uint32_t first; /* The number of the first command, and of its result. */
    uint32_t at;    /* The position of the first command in the encoded entry. */
};

/* A proposed entry. */
struct batch {
    uint64_t counter; /* The last part of the entry's unique name (struct entry_name). */
    struct buf entry;
    bool has_cut_tag;
    bool is_in_doubt;                     /* It repeats the last entry's time (doubt.h). */
    uint32_t operations, bulk_operations; /* The second is a part of the first. */
    int64_t proposed_us;
    struct flight flight; /* The work in flight at `proposed_us`, including this entry. */
    /* Whether the outcome is open: this node stopped leading at `open_us`, and the next leader may
     * or may not commit the entry. */
    bool open;
    int64_t open_us;
    struct slot *slots; /* Has room for QO_ENTRY_COMMANDS_MAX items. */
    uint32_t slots_count;
    struct batch *next; /* The batch with the next higher counter, or the next one in the pool. */
};

struct writes {
    struct pending pending;
    struct batch *batches, **batches_end; /* Proposed and not executed, by rising counter. */
    struct batch *pool;
    uint32_t in_flight; /* Batches that are not `open`. */
    uint64_t in_flight_bytes;
    uint32_t in_flight_bulk;       /* The sum of `bulk_operations` of these batches. */
    uint32_t in_flight_light;      /* Their other operations. */
    int64_t bulk_limited_until_us; /* Light writes have arrived recently. */
    bool bulk_goes_first;          /* Light writes have left no room in the last entry. */
    struct window window;
    uint64_t counter;
    struct leader_clock clock;
    bool time_known; /* A majority of members have reported their clocks to this leader. */
    struct log_limit time_log;
    uint16_t cut_tag; /* apply_cut_tag() after the last executed entry. */
    bool expects_cut; /* The last entry of this node was cut. */
};

struct writes *
writes_open(struct engine *engine)
{
    struct writes *writes = mem_zalloc(sizeof *writes);
    /* The high bits count the starts of this node, so that no counter is reused after a restart. */
    writes->counter = engine->identity->boot << 40;
    writes->batches_end = &writes->batches;
    writes->cut_tag = executor_first_cut_tag(engine->executor);
    pending_open(&writes->pending);
    return writes;
}

/* -- Admission -------------------------------------------------------------------------------- */

bool
engine_admit(const struct engine *engine, const struct engine_request *request,
             enum admission_class class, uint32_t operations, struct engine_failure *failure_out)
{
    const struct writes *writes = engine->writes;
    uint64_t bytes = writes->pending.bytes + writes->in_flight_bytes;
    uint64_t bytes_max =
        engine->options.queue_bytes != 0 ? engine->options.queue_bytes : QO_PENDING_BYTES_MAX;
    bool is_light = pending_is_light(&writes->pending, request, operations);
    bool many = !is_light && operations > 1 &&
                writes->pending.operations + operations > QO_PENDING_BATCHED_MAX;
    if (class == ADMISSION_CREATE) {
        bytes_max = bytes_max / 100 * QO_PENDING_CREATE_PERCENT;
    }
    bytes_max += is_light ? QO_PENDING_LIGHT_BYTES : 0;
    if (class == ADMISSION_REMEDY ? engine->disk_exhausted : engine->disk_low) {
        /* If another member can lead, this node is about to transfer the leadership to it, so a
         * retry soon succeeds. Otherwise writes are refused until an operator frees space. */
        uint32_t wait_ms =
            consensus_should_yield(engine->consensus) ? QO_RETRY_AFTER_MS : 10 * QO_RETRY_AFTER_MS;
        *failure_out = (struct engine_failure){QO_OVERLOADED, wait_ms, "disk"};
        return false;
    }
    if (bytes >= bytes_max || many) {
        *failure_out = (struct engine_failure){QO_OVERLOADED, QO_RETRY_AFTER_MS, "queue"};
        return false;
    }
    return true;
}

bool
engine_write(struct engine *engine, struct engine_request *request, const struct command *commands,
             uint32_t count)
{
    QO_PRE(engine->view.ready && request->write);
    engine_enter(engine, request, STAGE_QUEUE);
    return pending_add(&engine->writes->pending, (struct proposer){.request = request}, commands,
                       count);
}

void
writes_add_own(struct engine *engine, const struct command *commands, uint32_t count,
               own_done_fn done)
{
    bool added =
        pending_add(&engine->writes->pending, (struct proposer){.done = done}, commands, count);
    /* The engine's own commands always fit in one entry: even QO_TIMERS_PER_ENTRY_MAX timers are
     * far below its size limit. */
    QO_ASSERT(added);
}

struct engine_barrier
engine_barrier(const struct engine *engine, const struct engine_request *request)
{
    const struct pending *pending = &engine->writes->pending;
    struct consensus_status status;
    consensus_status(engine->consensus, &status);
    uint32_t queue = engine_queue_of(request), mark = pending_mark(pending, queue);
    return (struct engine_barrier){
        .committed_index = status.committed_index,
        .index = pending_has_passed(pending, queue, mark) ? status.last_index : 0,
        .queue = queue,
        .mark = mark};
}

bool
engine_has_passed(const struct engine *engine, struct engine_barrier *barrier)
{
    if (!pending_has_passed(&engine->writes->pending, barrier->queue, barrier->mark)) {
        barrier->index = 0; /* A cut may have put the writes back. */
        return false;
    }
    if (barrier->index == 0) {
        struct consensus_status status;
        consensus_status(engine->consensus, &status);
        barrier->index = status.last_index;
    }
    return engine_applied_index(engine) >= barrier->index;
}

/* -- Time -------------------------------------------------------------------------------------- */

int64_t
writes_time(struct engine *engine)
{
    if (engine->manual_clock != NULL) {
        return engine->manual_time;
    }
    struct leader_clock *clock = &engine->writes->clock;
    int64_t now_us = engine->host->monotonic_us(engine->host->context);
    int64_t majority_us;
    if (!doubt_read_time(engine, &majority_us)) {
        majority_us = INT64_MIN;
    }
    int64_t time_us = leader_clock_read(clock, majority_us, now_us);
    /* An earlier leader may have used a later time, or an operator may have accepted one. */
    const int64_t last_us = engine->doubt.last.time;
    const int64_t floor_us = last_us > engine->view.time ? last_us : engine->view.time;
    if (time_us < floor_us) {
        time_us = floor_us;
        leader_clock_start(clock, time_us, now_us);
    }
    return time_us;
}

int64_t
engine_time(struct engine *engine)
{
    int64_t majority_us;
    if (engine->view.ready || engine->manual_clock != NULL) {
        return writes_time(engine);
    }
    bool known = doubt_read_time(engine, &majority_us);
    return known && majority_us > engine->view.time ? majority_us : engine->view.time;
}

int64_t
engine_time_ahead_us(struct engine *engine)
{
    int64_t majority_us;
    if (!engine->view.ready || engine->manual_clock != NULL ||
        !consensus_time(engine->consensus, &majority_us, NULL)) {
        return 0;
    }
    int64_t ahead_us = writes_time(engine) - majority_us;
    return ahead_us > 0 ? ahead_us : 0;
}

int64_t
writes_time_floor(struct engine *engine)
{
    /* An entry never has an earlier time than the entry before it. So entries in flight have at
     * least the time of the last executed entry. If none is in flight, the next entry gets the time
     * of its proposal, which is now or later. */
    return engine->writes->in_flight > 0 ? engine->view.time : writes_time(engine);
}

/* -- Entries ----------------------------------------------------------------------------------- */

static struct batch *
new_batch(struct writes *writes)
{
    struct batch *batch = writes->pool;
    if (batch == NULL) {
        batch = mem_zalloc(sizeof *batch);
        batch->slots = mem_zalloc(sizeof *batch->slots * QO_ENTRY_COMMANDS_MAX);
    } else {
        writes->pool = batch->next;
    }
    struct slot *slots = batch->slots;
    struct buf entry = batch->entry;
    *batch = (struct batch){.slots = slots, .entry = entry, .counter = writes->counter + 1};
    return batch;
}

static void
recycle_batch(struct writes *writes, struct batch *batch)
{
    if (batch->entry.capacity > (size_t)2 * QO_ENTRY_BYTES_TARGET) {
        buf_free(&batch->entry);
    }
    batch->next = writes->pool;
    writes->pool = batch;
}

/* Clients rely on refused requests never being executed. So a request must not be proposed after
 * its answer, after its deadline, or after its client has gone. */
static bool
may_propose(struct engine *engine, struct engine_request *request, int64_t now_us)
{
    if (!request->answered && now_us >= request->deadline_us) {
        engine_fail(engine, request, QO_TIMEOUT);
    }
#if defined(QO_MUTANT_PROPOSED_TOO_LATE)
    return true;
#else
    return engine_wanted(engine, request);
#endif
}

static void
fail_proposer(struct engine *engine, const struct proposer *proposer, enum qo_error error,
              const char *reason)
{
    if (proposer->request == NULL) {
        proposer->done(engine, false);
        return;
    }
    engine_fail_because(engine, proposer->request, error, reason);
    engine->client.done(engine->client.context, proposer->request);
}

/* Adds a command that removes old data (keeping.h) to batch->entry. It leaves room for few
 * operations, because the store must write all index rows of this entry at once
 * (store/lists/late.c). */
static void
add_removal(struct engine *engine, struct batch *batch, struct entry_header *header)
{
    const struct command removal = keeping_next_removal(engine);
    const struct proposer proposer = {.done = keeping_removal_executed};
    entry_add(&batch->entry, &removal);
    batch->slots[batch->slots_count++] =
        (struct slot){.part = {.proposer = proposer, .commands = 1}};
    header->count = 1;
    batch->operations = QO_KEEP_ORDERS_MAX;
}

static bool
has_room(const struct batch *batch, const struct pending_part *part)
{
    return batch->slots_count == 0 ||
           (batch->entry.size < QO_ENTRY_BYTES_TARGET &&
            batch->operations + part->operations <= QO_ENTRY_OPERATIONS_MAX &&
            batch->entry.size + part->size <= QO_REQUEST_ENTRY_BYTES_MAX);
}

/* A light write cannot overtake entries that are in flight, so these must not take long. */
static bool
bulk_must_wait(const struct writes *writes, const struct batch *batch,
               const struct pending_part *part, int64_t now_us)
{
    uint32_t bulk = writes->in_flight_bulk + batch->bulk_operations;
    return now_us < writes->bulk_limited_until_us &&
           (batch->bulk_operations >= QO_BULK_ENTRY_OPERATIONS ||
            !window_admits_bulk(&writes->window, bulk, part->operations));
}

/* Moves waiting commands of one class into batch->entry. Returns false if the entry is full. */
static bool
collect_class(struct engine *engine, enum pending_class kind, struct batch *batch,
              struct entry_header *header, int64_t now_us)
{
    struct writes *writes = engine->writes;
    struct pending_part part;
    while (pending_next(&writes->pending, kind, &part) &&
           !(kind == PENDING_BULK && bulk_must_wait(writes, batch, &part, now_us))) {
        struct engine_request *request = part.proposer.request;
        if (batch->is_in_doubt && part.needs_time) {
            pending_take(&writes->pending, kind, NULL);
            fail_proposer(engine, &part.proposer, QO_UNAVAILABLE, ENGINE_REASON_CLOCK);
            continue;
        }
        if (!has_room(batch, &part)) {
            return false;
        }
        size_t before = batch->entry.size;
        pending_take(&writes->pending, kind, &batch->entry);
        if (request != NULL && !may_propose(engine, request, now_us)) {
            batch->entry.size = before;
            engine->client.done(engine->client.context, request);
            continue;
        }
        QO_ASSERT(header->count + part.commands <= QO_ENTRY_COMMANDS_MAX);
        batch->slots[batch->slots_count++] = (struct slot){part, header->count, (uint32_t)before};
        header->count += part.commands;
        header->level = part.level > header->level ? part.level : header->level;
        batch->operations += part.operations;
        batch->bulk_operations += kind == PENDING_BULK ? part.operations : 0;
        if (request != NULL) {
            request->proposed = true;
            engine_enter(engine, request, STAGE_MAJORITY);
        }
    }
    return true;
}

/* Moves waiting commands into batch->entry, and fills the slots of `batch`. Also sets `count` and
 * `level` in the header. */
static void
collect_commands(struct engine *engine, struct batch *batch, struct entry_header *header)
{
    struct writes *writes = engine->writes;
    int64_t now_us = engine->host->monotonic_us(engine->host->context);
    uint64_t light_served = writes->pending.light_served;
    batch->proposed_us = now_us;
    header->level = engine->view.level;
    if (keeping_removal_due(engine) && !batch->is_in_doubt) {
        add_removal(engine, batch, header);
    }
    uint32_t of_removal = batch->operations;
    if (writes->bulk_goes_first) {
        (void)collect_class(engine, PENDING_BULK, batch, header, now_us);
    }
    (void)collect_class(engine, PENDING_LIGHT, batch, header, now_us);
    if (writes->pending.light_served != light_served) {
        writes->bulk_limited_until_us = now_us + QO_BULK_LIMITED_MS * INT64_C(1000);
    }
    bool is_full = !collect_class(engine, PENDING_BULK, batch, header, now_us);
    writes->bulk_goes_first = is_full && batch->bulk_operations == 0;
    batch->operations -= of_removal; /* Otherwise is_worth_an_entry() would delay other writes. */
    keeping_operations_proposed(engine, batch->operations);
}

static void
fail_batch(struct engine *engine, const struct batch *batch, enum qo_error error)
{
    for (uint32_t i = 0; i < batch->slots_count; i++) {
        fail_proposer(engine, &batch->slots[i].part.proposer, error, NULL);
    }
}

/* Proposes an entry with waiting commands. Returns false if no command may be proposed now, or if
 * the log accepts no entry. */
static bool
propose_entry(struct engine *engine)
{
    struct writes *writes = engine->writes;
    struct batch *batch = new_batch(writes);
    buf_clear(&batch->entry);
    entry_begin(&batch->entry);
    struct entry_header header = {
        .name = {engine->identity->node_id, engine->identity->incarnation, batch->counter},
        .term = engine->view.term,
        .time = writes_time(engine),
        .cut_tag = writes->cut_tag,
    };
    batch->is_in_doubt = engine->doubt.doubted_time != 0;
    header.time = batch->is_in_doubt ? engine->doubt.last.time : header.time;
    collect_commands(engine, batch, &header);
    if (header.count == 0) {
        recycle_batch(writes, batch);
        return false;
    }
    writes->counter = batch->counter;
    doubt_note_proposal(engine, &header);
    entry_end(&batch->entry, &header);
    if (consensus_propose(engine->consensus, buf_bytes(&batch->entry)) != QO_OK) {
        fail_batch(engine, batch, QO_UNAVAILABLE);
        recycle_batch(writes, batch);
        return false;
    }
    histogram_add(&engine->counts.batches, &histogram_counts, header.count);
    batch->has_cut_tag = header.cut_tag != 0;
    writes->in_flight++;
    writes->in_flight_bytes += batch->entry.size;
    writes->in_flight_bulk += batch->bulk_operations;
    writes->in_flight_light += batch->operations - batch->bulk_operations;
    batch->flight = (struct flight){writes->in_flight, writes->in_flight_bulk};
    batch->next = NULL;
    *writes->batches_end = batch;
    writes->batches_end = &batch->next;
    return true;
}

/* Reports whether a majority of members have reported their clocks, from which the leader computes
 * the time of its entries. Until then it proposes nothing, because it knows only the time of the
 * last entry, which may be long ago. */
static bool
knows_time(struct engine *engine)
{
    int64_t time_us;
    struct writes *writes = engine->writes;
    writes->time_known = writes->time_known || consensus_time(engine->consensus, &time_us, NULL);
    if (!writes->time_known) {
        log_limited(&writes->time_log, LOG_WARN, "time_unknown", "why=\"%s\"",
                    "too few members have reported their clocks; writes wait");
    }
    return writes->time_known;
}

static bool
has_commands(const struct engine *engine)
{
    return engine->writes->pending.count > 0 || keeping_removal_due(engine);
}

bool
writes_are_executed(const struct engine *engine)
{
    return engine->writes->batches == NULL && !has_commands(engine);
}

/* An entry costs each member as much as several operations. So under load, a few writes wait for
 * more, or for the end of an earlier entry. */
static bool
is_worth_an_entry(const struct writes *writes)
{
    return writes->in_flight_light < QO_GROUP_COMMIT_OPERATIONS_MIN ||
           2 * writes->pending.operations >= writes->in_flight_light;
}

static uint32_t
entries_allowed(const struct engine *engine)
{
    uint32_t entries = window_entries(&engine->writes->window);
    uint32_t chosen = engine->options.entries_in_flight;
    return engine->writes->expects_cut ? 1 : chosen > entries ? chosen : entries;
}

void
writes_flush(struct engine *engine)
{
    const struct writes *writes = engine->writes;
    if (!has_commands(engine) || !engine->view.ready ||
        consensus_is_transferring(engine->consensus) || !knows_time(engine)) {
        return;
    }
    /* The simulator raises the limit to test long pipelines, which waiting would interrupt. */
    bool never_waits = engine->options.entries_in_flight > QO_ENTRIES_IN_FLIGHT;
    uint32_t in_flight_max = entries_allowed(engine);
    while (has_commands(engine) && engine->view.ready && writes->in_flight < in_flight_max &&
           (never_waits || is_worth_an_entry(writes))) {
        if (!propose_entry(engine)) {
            return;
        }
    }
}

/* -- Results ---------------------------------------------------------------------------------- */

static struct batch *
remove_batch(struct writes *writes, struct batch **at)
{
    struct batch *batch = *at;
    *at = batch->next;
    if (*at == NULL) {
        writes->batches_end = at;
    }
    if (!batch->open) {
        QO_ASSERT(writes->in_flight > 0 && writes->in_flight_bytes >= batch->entry.size);
        writes->in_flight--;
        writes->in_flight_bytes -= batch->entry.size;
        writes->in_flight_bulk -= batch->bulk_operations;
        writes->in_flight_light -= batch->operations - batch->bulk_operations;
    }
    return batch;
}

/* Returns the link to the batch of an entry. Returns NULL if another member has proposed the entry,
 * or this one before its restart, or if writes_expire() has removed the batch. */
static struct batch **
find_batch(struct engine *engine, const struct entry_name *name)
{
    struct batch **at = &engine->writes->batches;
    while (*at != NULL && (*at)->counter != name->counter) {
        at = &(*at)->next;
    }
    bool is_own = name->node == engine->identity->node_id &&
                  name->incarnation == engine->identity->incarnation;
    return is_own && *at != NULL ? at : NULL;
}

void
writes_committed(struct engine *engine, struct bytes entry)
{
    struct entry_header header;
    struct cursor commands;
    if (engine->writes->batches == NULL || !entry_open(entry, &header, &commands)) {
        return;
    }
    struct batch **at = find_batch(engine, &header.name);
    for (uint32_t i = 0; at != NULL && i < (*at)->slots_count; i++) {
        struct engine_request *request = (*at)->slots[i].part.proposer.request;
        if (request != NULL) {
            engine_enter(engine, request, STAGE_EXECUTION);
        }
    }
}

/* Reports the results of the first `count` commands of a slot as its last ones. */
static void
finish_slot(struct engine *engine, const struct slot *slot, const struct apply_results *results,
            uint32_t count)
{
    struct engine_request *request = slot->part.proposer.request;
    uint32_t first = slot->first;
#if defined(QO_MUTANT_RESULT_OF_ANOTHER)
    first = 0; /* Deliberate bug: every request receives the result of the entry's first one. */
#endif
    if (request == NULL) {
        engine->own_executed++;
        slot->part.proposer.done(engine, true);
        return;
    }
    if (engine_wanted(engine, request)) {
        engine->client.decided(engine->client.context, request, results, first, count);
        request->answered = true;
    }
    engine->client.done(engine->client.context, request);
}

/* Lets the commands of a slot wait again, except for the first `executed` ones. */
static void
put_slot_back(struct engine *engine, const struct batch *batch, const struct slot *slot,
              uint32_t executed)
{
    const struct proposer *proposer = &slot->part.proposer;
    /* Since an open batch, later writes of its connections may have reached another leader. A
     * removal has no queue, so keeping.c retries it. */
    if (batch->open || proposer->done == keeping_removal_executed) {
        fail_proposer(engine, proposer, QO_UNAVAILABLE, NULL);
        return;
    }
    if (proposer->request != NULL) {
        proposer->request->proposed = proposer->request->begun;
        engine_enter(engine, proposer->request, STAGE_QUEUE);
    }
    pending_put_back(&engine->writes->pending, slot->part, batch->entry.data + slot->at, executed);
}

/* Puts the commands of all entries in flight back, because they follow a cut. */
static void
put_batches_back(struct engine *engine)
{
    struct writes *writes = engine->writes;
    struct batch *newest = NULL;
    /* A new leader may have proposed entries before it executed the step to LEVEL_8. */
    struct batch **at = &writes->batches;
    while (*at != NULL && !(*at)->has_cut_tag) {
        at = &(*at)->next;
    }
    while (*at != NULL) {
        struct batch *batch = remove_batch(writes, at);
        batch->next = newest;
        newest = batch;
    }
    while (newest != NULL) {
        struct batch *batch = newest;
        newest = batch->next;
        for (uint32_t i = batch->slots_count; i > 0; i--) {
            put_slot_back(engine, batch, &batch->slots[i - 1], 0);
        }
        recycle_batch(writes, batch);
    }
}

/* Reports the results before a cut within a slot. Returns whether the other commands are needed. */
static bool
report_progress(struct engine *engine, const struct slot *slot, const struct apply_results *results)
{
    struct engine_request *request = slot->part.proposer.request;
    if (request != NULL) {
        request->begun = engine_wanted(engine, request) &&
                         engine->client.progressed(engine->client.context, request,
                                                   &results->commands[slot->first],
                                                   results->commands_count - slot->first);
    }
    return request == NULL || request->begun;
}

/* Puts the commands after a cut back. Only the slots that are finished remain in `batch`. */
static void
put_rest_back(struct engine *engine, struct batch *batch, const struct apply_results *results)
{
    QO_PRE(results->commands_count > 0);
    const struct slot *slot = &batch->slots[batch->slots_count - 1];
    for (; slot->first >= results->commands_count; slot--, batch->slots_count--) {
        put_slot_back(engine, batch, slot, 0);
    }
    uint32_t executed = results->commands_count - slot->first;
    if (executed < slot->part.commands && report_progress(engine, slot, results)) {
        put_slot_back(engine, batch, slot, executed);
        batch->slots_count--;
    }
    if (!batch->open) {
        pending_postpone(&engine->writes->pending, slot->part.proposer);
    }
}

void
writes_executed(struct engine *engine, const struct executed *executed)
{
    struct writes *writes = engine->writes;
    const struct apply_results *results = executed->results;
    struct batch **at = results->skipped ? NULL : find_batch(engine, &results->header.name);
    struct batch *batch = at != NULL ? remove_batch(writes, at) : NULL;
    bool is_cut = writes->cut_tag != 0 && writes->cut_tag != executed->cut_tag;
    writes->cut_tag = executed->cut_tag;
    if (is_cut) {
        put_batches_back(engine);
    }
    if (batch == NULL) {
        return;
    }
    writes->expects_cut = is_cut;
    if (is_cut) {
        put_rest_back(engine, batch, results);
    }
    for (uint32_t i = 0; i < batch->slots_count; i++) {
        const struct slot *slot = &batch->slots[i];
        QO_ASSERT(slot->first < results->commands_count);
        uint32_t left = results->commands_count - slot->first;
        finish_slot(engine, slot, results, left < slot->part.commands ? left : slot->part.commands);
    }
    orders_decided(engine, results);
    int64_t now_us = engine->host->monotonic_us(engine->host->context);
    histogram_add(&engine->counts.answers, &histogram_us, now_us - executed->committed_us);
    window_measure(&writes->window, batch->flight, now_us - batch->proposed_us,
                   consensus_round_trip_ms(engine->consensus));
    recycle_batch(writes, batch);
}

/* -- Leadership -------------------------------------------------------------------------------- */

/* Fails all waiting commands with `unavailable`. They were never proposed, so it is certain that
 * they will not be executed. */
static void
refuse_pending(struct engine *engine)
{
    struct pending *pending = &engine->writes->pending;
    struct pending_part part;
    while (pending->count > 0) {
        for (enum pending_class kind = 0; kind < PENDING_CLASSES; kind++) {
            if (pending_next(pending, kind, &part)) {
                pending_take(pending, kind, NULL);
                fail_proposer(engine, &part.proposer, QO_UNAVAILABLE, NULL);
            }
        }
    }
}

/* Marks the outcome of all proposed entries as open: the next leader may or may not commit them. */
static void
mark_batches_open(struct engine *engine)
{
    struct writes *writes = engine->writes;
    uint32_t count = 0;
    for (struct batch *batch = writes->batches; batch != NULL; batch = batch->next) {
        if (!batch->open) {
            batch->open = true;
            batch->open_us = engine_now_us(engine);
            count++;
        }
    }
    QO_ASSERT(count == writes->in_flight);
    writes->in_flight = 0;
    writes->in_flight_bytes = 0;
    writes->in_flight_bulk = writes->in_flight_light = 0;
    if (count > 0) {
        log_line(LOG_WARN, "batch_open", "entries=%u", count);
    }
}

void
writes_leadership(struct engine *engine, bool ready)
{
    if (ready) {
        const struct host *host = engine->host;
        leader_clock_start(&engine->writes->clock, engine->view.time,
                           host->monotonic_us(host->context));
        engine->writes->time_known = false;
        engine->writes->window = (struct window){0};
        return;
    }
    mark_batches_open(engine);
    refuse_pending(engine);
}

void
writes_expire(struct engine *engine)
{
    struct writes *writes = engine->writes;
    int64_t since_us = engine_now_us(engine) - (int64_t)QO_UNKNOWN_GRACE_MS * 1000;
    while (writes->batches != NULL && writes->batches->open &&
           writes->batches->open_us <= since_us) {
        struct batch *batch = remove_batch(writes, &writes->batches);
        fail_batch(engine, batch, QO_UNKNOWN_OUTCOME);
        recycle_batch(writes, batch);
    }
}
