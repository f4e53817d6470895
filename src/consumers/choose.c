/* See consumers/choose.h. store/consumer.h explains shards, positions, the stream and parked
 * orders. Thread: the one that began the view of the store. */
#include "consumers/choose.h"

#include "common/assert.h"
#include "consumers/state.h"
#include "store/activity.h"

/* The search for the next event reads the events of all shards. If it reads at least this many
 * without finding one to deliver, the positions of the free shards (is_free()) move past them, so
 * that they are not read again. Reading this many events is estimated to take less than a
 * millisecond. */
enum { PASS_EVENTS = 1000 };
/* The maximum number of events that one search for the next event of a parked order reads. */
enum { RESUME_EVENTS = 1000 };

/* The source of the next event: a parked order that is due, the stream of events, or a lease that
 * has expired. */
enum source { SOURCE_NONE, SOURCE_DUE, SOURCE_STREAM, SOURCE_EXPIRED };

struct choosing {
    struct consumer_state state;
    const struct choice_request *request;
    choice_event_fn each;
    void *context;
    struct choice *choice;
    /* The best candidate so far: the shard whose next event has waited longest, the source of that
     * event, and the time since which it has waited. */
    enum source source;
    int64_t since;
    uint8_t shard;
    uint64_t first_seq; /* For SOURCE_STREAM: the first event to deliver. */
    /* The search has found nothing to deliver from event `from_seq` up to, but not including, event
     * `passed`. */
    uint64_t from_seq, passed;
    bool
        mismatched[QO_SHARDS_MAX]; /* The filter `match` has rejected such an event of the shard. */
    /* The lease that is being built. */
    struct consumer_command lease;
    uint32_t limit;
    uint64_t last_seq;
    bool full; /* No room for more events. */
    struct buf events, moves, event_bytes;
    struct buf due_ids; /* The orders of the lease's due events; see conflicts_with_lease(). */
};

/* -- Shards -------------------------------------------------------------------------------- */

static bool
is_busy(const struct choosing *choosing, uint32_t shard)
{
    return (choosing->request->busy[shard / 64] >> (shard % 64) & 1) != 0;
}

static bool
has_expired(const struct choosing *choosing, uint32_t shard)
{
    const struct consumer_shard *state = &choosing->state.shards[shard];
    return state->leased && state->until < choosing->request->now;
}

/* Reports whether no worker has a lease of the shard, or is about to get one. */
static bool
is_free(const struct choosing *choosing, uint32_t shard)
{
    return !choosing->state.shards[shard].leased && !is_busy(choosing, shard);
}

/* Reports whether the consumer has reached its limit of parked orders (orders with a failed event).
 * At the limit, only events of parked orders are delivered. */
static bool
is_full(const struct choosing *choosing)
{
    return choosing->state.record.orders >= QO_CONSUMER_ORDERS_MAX;
}

static void
note_due(struct choosing *choosing, int64_t due)
{
    int64_t *earliest = &choosing->choice->due;
    if (due != 0 && (*earliest == 0 || due < *earliest)) {
        *earliest = due;
    }
}

/* Reports whether the consumer has as many leases as it may have. */
static bool
has_all_leases(struct choosing *choosing)
{
    uint32_t leases = 0, max = choosing->state.record.definition.max_leases;
    for (uint32_t i = 0; i < choosing->state.shards_count; i++) {
        const struct consumer_shard *shard = &choosing->state.shards[i];
        bool leased = shard->leased && !has_expired(choosing, i);
        leases += leased || is_busy(choosing, i);
        if (leased) {
            note_due(choosing, shard->until + 1);
        }
    }
    return leases >= (max == 0 ? choosing->state.shards_count : max);
}

/* -- The shard with the oldest event ------------------------------------------------------- */

static void
consider(struct choosing *choosing, enum source source, uint32_t shard, int64_t since)
{
    if (choosing->source == SOURCE_NONE || since < choosing->since) {
        choosing->source = source;
        choosing->shard = (uint8_t)shard;
        choosing->since = since;
    }
}

static void
consider_expired(struct choosing *choosing)
{
    for (uint32_t i = 0; i < choosing->state.shards_count; i++) {
        struct cursor events = cursor_of(choosing->state.shards[i].events);
        struct event_record event;
        const struct definition *definition;
        if (has_expired(choosing, i) && !is_busy(choosing, i)) {
            bool there = consumer_state_event(&choosing->state, consumer_seq_next(&events, 0),
                                              &choosing->event_bytes, &event, &definition);
            consider(choosing, SOURCE_EXPIRED, i, there ? event.at : 0);
        }
    }
}

/* A decoded CONSUMER_DUE row (store/consumer.h), which has the time at which the next event of a
 * parked order is due. */
struct due_row {
    int64_t due;
    uint64_t seq;
    bool resumes;
    uint8_t shard;
    struct bytes id;
};

static struct consumer_rows *
begin_due_rows(struct choosing *choosing)
{
    struct consumer_key prefix = consumer_key_of(CONSUMER_DUE, choosing->state.record.number);
    return store_consumer_rows_begin(store_view_store(choosing->state.view), choosing->state.view,
                                     &prefix, NULL);
}

/* Returns false if no more rows are due. */
static bool
next_due_row(struct choosing *choosing, struct consumer_rows *rows, struct due_row *row)
{
    struct bytes key, value;
    if (!store_consumer_rows_next(rows, &key, &value)) {
        return false;
    }
    if (key.size != 8 + 8 + 1 || value.size < 2) {
        qo_fatal(FATAL_CORRUPT, "a row of a consumer does not decode");
    }
    *row = (struct due_row){.due = (int64_t)get_be64(key.data),
                            .seq = get_be64(key.data + 8),
                            .resumes = key.data[16] != 0,
                            .shard = value.data[0],
                            .id = bytes_make(value.data + 1, value.size - 1)};
    if (row->due > choosing->request->now) {
        note_due(choosing, row->due);
        return false;
    }
    return true;
}

static void
consider_due(struct choosing *choosing)
{
    struct consumer_rows *rows = begin_due_rows(choosing);
    struct due_row row;
    while (next_due_row(choosing, rows, &row)) {
        if (is_free(choosing, row.shard)) {
            consider(choosing, SOURCE_DUE, row.shard, row.due);
            break;
        }
    }
    store_consumer_rows_end(rows);
}

static bool
is_parked(struct choosing *choosing, struct bytes id)
{
    struct consumer_order order;
    return consumer_state_order(&choosing->state, id, &order);
}

/* Ends the search at the first event that can be delivered and belongs to a free shard. */
static bool
find_first(void *context, const struct event_record *event, const struct definition *definition)
{
    struct choosing *choosing = context;
    uint32_t compared = choosing->state.compared;
    (void)definition;
    if (!is_free(choosing, event->shard) ||
        event->seq < choosing->state.shards[event->shard].position) {
        return true;
    }
    if (!consumer_state_selects(&choosing->state, event)) {
        choosing->mismatched[event->shard] |= choosing->state.compared != compared;
        return true;
    }
    if (is_parked(choosing, event->id)) {
        return true;
    }
    choosing->first_seq = event->seq;
    consider(choosing, SOURCE_STREAM, event->shard, event->at);
    return false;
}

/* Returns the first event from `from` on that the earlier choice has not ruled out. */
static uint64_t
first_unread(const struct choosing *choosing, uint64_t from)
{
    const struct choice_basis *earlier = &choosing->request->earlier;
    bool is_valid =
        earlier->is_complete &&
        !store_consumer_changed_after(store_view_store(choosing->state.view),
                                      choosing->request->name, earlier->consumer, earlier->index);
    return is_valid && earlier->passed > from ? earlier->passed : from;
}

static void
consider_stream(struct choosing *choosing)
{
    uint64_t from = UINT64_MAX;
    for (uint32_t i = 0; i < choosing->state.shards_count; i++) {
        uint64_t position = choosing->state.shards[i].position;
        from = is_free(choosing, i) && position < from ? position : from;
    }
    choosing->from_seq = from;
    choosing->passed = first_unread(choosing, from);
    uint32_t looked = 0;
    struct feed_page page = {.high_seq = store_view_applied(choosing->state.view)->seq};
    while (choosing->first_seq == 0 && choosing->passed <= page.high_seq && !page.lost &&
           looked < QO_FEED_LOOK_MAX) {
        struct feed_filter filter = consumer_feed_filter(&choosing->state, choosing->passed);
        page = feed_read(choosing->state.view, &filter, find_first, choosing);
        choosing->passed = page.next_seq;
        looked += page.looked;
    }
}

/* -- The events of the lease --------------------------------------------------------------- */

static bool
has_room(const struct choosing *choosing)
{
    return !choosing->full && choosing->lease.events_count < choosing->limit;
}

static bool
add_event(struct choosing *choosing, const struct event_record *event,
          const struct definition *definition, uint32_t attempt)
{
    choosing->full = !choosing->each(choosing->context, event, definition, attempt);
    if (choosing->full) {
        return false;
    }
    consumer_seq_put(&choosing->events, choosing->last_seq, event->seq);
    choosing->last_seq = event->seq;
    choosing->lease.events_count++;
    return true;
}

static bool
add_event_by_seq(struct choosing *choosing, uint64_t seq)
{
    struct event_record event;
    const struct definition *definition;
    struct consumer_failed failed = {0};
    (void)consumer_state_failed(&choosing->state, seq, &failed);
    if (!consumer_state_event(&choosing->state, seq, &choosing->event_bytes, &event, &definition) ||
        !add_event(choosing, &event, definition, failed.attempts + 1)) {
        return false;
    }
    if (choosing->state.record.letters > 0) {
        buf_put_bytes8(&choosing->due_ids, event.id);
    }
    return true;
}

/* Reports whether the lease already has a due event of this order. A second event must then wait
 * for the next lease. This happens only if one of the two is a retried dead letter that the order
 * has passed (`skip_dead`). If the first event failed, the worker would skip the second one, and
 * nothing would deliver it again, because such a letter neither parks its order nor waits for it.
 */
static bool
conflicts_with_lease(const struct choosing *choosing, struct bytes id)
{
    struct cursor ids = cursor_of(buf_bytes(&choosing->due_ids));
    while (ids.at != ids.end) {
        if (bytes_equal(cursor_bytes8(&ids), id)) {
            return true;
        }
    }
    return false;
}

struct resuming {
    struct choosing *choosing;
    uint64_t position;
    struct consumer_move *move;
    bool ended; /* The search has reached the next event, or `position`. */
};

static bool
find_next_of_order(void *context, const struct event_record *event,
                   const struct definition *definition)
{
    struct resuming *resuming = context;
    (void)definition;
    if (event->seq >= resuming->position) {
        resuming->move->seq = 0;
        resuming->ended = true;
        return false;
    }
    resuming->move->seq = event->seq;
    resuming->move->version = event->version;
    resuming->ended = consumer_state_selects(&resuming->choosing->state, event);
    return !resuming->ended;
}

/* Looks for the next event of a parked order. Only events before the position of the order's shard
 * count, because later ones are delivered from the stream. */
static struct consumer_move
resume_order(struct choosing *choosing, const struct due_row *row)
{
    struct consumer_order order = {0};
    bool parked = consumer_state_order(&choosing->state, row->id, &order);
    QO_ASSERT(parked && order.resumes);
    struct consumer_move move = {.id = row->id, .after = row->seq, .version = order.version};
    struct resuming resuming = {choosing, choosing->state.shards[row->shard].position, &move,
                                false};
    const struct feed_history history = {
        .id = row->id, .from_version = order.version + 1, .limit = RESUME_EVENTS};
    struct feed_history_page page;
    bool exists =
        feed_read_history(choosing->state.view, &history, find_next_of_order, &resuming, &page);
    move.resumes = exists && !resuming.ended && page.more;
    if (!exists || (!resuming.ended && !page.more)) {
        move.seq = 0;
    }
    return move;
}

/* Adds the due events of parked orders. Returns whether an order has caught up: it has no further
 * event before the position of its shard. */
static bool
add_due_events(struct choosing *choosing)
{
    struct consumer_rows *rows = begin_due_rows(choosing);
    struct due_row row;
    bool caught_up = false;
    while (has_room(choosing) && choosing->moves.size < QO_KIB(64u) &&
           next_due_row(choosing, rows, &row)) {
        if (row.shard != choosing->shard) {
            continue;
        }
        if (conflicts_with_lease(choosing, row.id)) {
            break;
        }
        if (!row.resumes) {
            (void)add_event_by_seq(choosing, row.seq);
            continue;
        }
        struct consumer_move move = resume_order(choosing, &row);
        if (move.seq == 0 || move.resumes || add_event_by_seq(choosing, move.seq)) {
            consumer_move_put(&choosing->moves, &move);
            caught_up = caught_up || move.seq == 0;
        }
    }
    store_consumer_rows_end(rows);
    choosing->lease.parked = choosing->lease.events_count;
    return caught_up;
}

static bool
add_streamed_event(void *context, const struct event_record *event,
                   const struct definition *definition)
{
    struct choosing *choosing = context;
    if (!consumer_state_selects(&choosing->state, event) || is_parked(choosing, event->id)) {
        return true;
    }
    return has_room(choosing) && !conflicts_with_lease(choosing, event->id) &&
           add_event(choosing, event, definition, 1);
}

static void
add_streamed_events(struct choosing *choosing)
{
    const uint32_t shard = choosing->shard;
    uint32_t looked = 0;
    struct feed_page page = {.high_seq = store_view_applied(choosing->state.view)->seq};
    while (has_room(choosing) && choosing->lease.next <= page.high_seq && !page.full &&
           !page.lost && looked < QO_FEED_LOOK_MAX) {
        struct feed_filter filter = consumer_feed_filter(&choosing->state, choosing->lease.next);
        filter.shards = &shard;
        filter.shards_count = 1;
        page = feed_read(choosing->state.view, &filter, add_streamed_event, choosing);
        choosing->lease.next = page.next_seq;
        looked += page.looked;
    }
}

static void
fill_lease(struct choosing *choosing)
{
    const struct consumer_shard *shard = &choosing->state.shards[choosing->shard];
    bool alone = choosing->state.record.blocked || shard->suspects > 0;
    choosing->limit = alone ? 1 : choosing->request->limit;
    choosing->lease.next =
        choosing->source == SOURCE_STREAM ? choosing->first_seq : shard->position;
    /* If an order has caught up, its next events are in the stream. This view still shows the order
     * as parked, so add_streamed_events() would skip them. They have to wait for the next lease. */
    if (add_due_events(choosing)) {
        choosing->lease.next = shard->position;
    } else if (!is_full(choosing)) {
        add_streamed_events(choosing);
    }
}

/* -- Commands ------------------------------------------------------------------------------ */

static struct consumer_command
make_command(const struct choosing *choosing, enum consumer_action action, uint8_t shard)
{
    return (struct consumer_command){.action = action,
                                     .name = choosing->request->name,
                                     .consumer = choosing->state.record.number,
                                     .shard = shard,
                                     .changes = choosing->state.shards[shard].changes};
}

static void
add_command(struct choosing *choosing, struct consumer_command command)
{
    struct choice *choice = choosing->choice;
    if (choice->commands == NULL) {
        choice->commands =
            arena_alloc(choosing->state.arena, (QO_SHARDS_MAX + 1) * sizeof choice->commands[0]);
    }
    choice->commands[choice->commands_count++] = command;
    choice->kind = CHOICE_COMMANDS;
}

static void
add_lease(struct choosing *choosing)
{
    struct arena *arena = choosing->state.arena;
    struct consumer_command *lease = &choosing->lease;
    *lease = make_command(choosing, CONSUMER_LEASE, choosing->shard);
    lease->request_id = choosing->request->request_id;
    lease->actor = choosing->request->actor;
    fill_lease(choosing);
    lease->events = arena_copy(arena, buf_bytes(&choosing->events));
    lease->moves = arena_copy(arena, buf_bytes(&choosing->moves));
    if (lease->events_count > 0 || lease->moves.size > 0) {
        choosing->choice->leases = lease->events_count > 0;
        choosing->choice->shard = choosing->shard;
        add_command(choosing, *lease);
    }
}

/* If the search has read many events without finding one to deliver, adds commands that move the
 * positions of the free shards past these events. A position moves past an event that `match` has
 * rejected at once. Otherwise a later change of its order would let the event through. */
static void
add_passes(struct choosing *choosing)
{
    bool many = choosing->passed - choosing->from_seq >= PASS_EVENTS;
    bool has_lease = choosing->choice->commands_count > 0;
    for (uint32_t i = 0; i < choosing->state.shards_count; i++) {
        bool leased = has_lease && choosing->shard == i;
        if ((many || choosing->mismatched[i]) && is_free(choosing, i) && !leased &&
            choosing->state.shards[i].position < choosing->passed) {
            struct consumer_command pass = make_command(choosing, CONSUMER_LEASE, (uint8_t)i);
            pass.next = choosing->passed;
            add_command(choosing, pass);
        }
    }
}

/* -- Requests ------------------------------------------------------------------------------ */

/* If an earlier request with the same id has a lease, chooses the events of this lease again and
 * returns true. */
static bool
find_repeat(struct choosing *choosing)
{
    struct bytes request_id = choosing->request->request_id;
    for (uint32_t i = 0; i < choosing->state.shards_count && request_id.data != NULL; i++) {
        const struct consumer_shard *shard = &choosing->state.shards[i];
        if (!shard->leased || !bytes_equal(shard->request_id, request_id)) {
            continue;
        }
        struct cursor events = cursor_of(shard->events);
        uint64_t seq = 0;
        for (uint32_t n = 0; n < shard->events_count; n++) {
            seq = consumer_seq_next(&events, seq);
            (void)add_event_by_seq(choosing, seq);
        }
        const struct consumer_lease lease = {shard->epoch, choosing->state.record.number,
                                             (uint8_t)i, shard->leases};
        (void)consumer_lease_print(&lease, choosing->choice->lease);
        choosing->choice->kind = CHOICE_REPEAT;
        choosing->choice->shard = (uint8_t)i;
        choosing->choice->until = shard->until;
        return true;
    }
    return false;
}

static bool
is_denied(struct choosing *choosing)
{
    const struct consumer_state *state = &choosing->state;
    if (choosing->request->principal != NULL) {
        choosing->choice->needs = consumer_denies(&state->record.definition, &state->filters,
                                                  &state->options, choosing->request->principal);
    }
    return choosing->choice->needs != NULL;
}

static void
choose(struct choosing *choosing)
{
    const struct consumer_record *record = &choosing->state.record;
    if (is_denied(choosing)) {
        choosing->choice->kind = CHOICE_DENIED;
        return;
    }
    if (record->stopped.data != NULL) {
        choosing->choice->kind = CHOICE_STOPPED;
        choosing->choice->stopped = record->stopped;
        return;
    }
    choosing->choice->kind = CHOICE_NONE;
    if (choosing->request->limit == 0 || find_repeat(choosing) || has_all_leases(choosing)) {
        return;
    }
    if (choosing->request->now < record->paused_until) {
        note_due(choosing, record->paused_until);
        return;
    }
    if (record->blocked && choosing->request->now < record->next_delivery) {
        note_due(choosing, record->next_delivery);
        return;
    }
    consider_expired(choosing);
    consider_due(choosing);
    if (!is_full(choosing)) {
        consider_stream(choosing);
    }
    if (choosing->source == SOURCE_EXPIRED) {
        add_command(choosing, make_command(choosing, CONSUMER_EXPIRE, choosing->shard));
        return;
    }
    if (choosing->source != SOURCE_NONE) {
        add_lease(choosing);
    }
    add_passes(choosing);
}

/* The first request for events fixes the start of a consumer, even if it finds none. Any
 * CONSUMER_LEASE does that, so this one changes nothing else. */
static void
fix_start(struct choosing *choosing)
{
    if (choosing->state.record.start_moves && choosing->choice->kind == CHOICE_NONE &&
        choosing->request->limit > 0) {
        struct consumer_command pass = make_command(choosing, CONSUMER_LEASE, 0);
        pass.next = choosing->state.shards[0].position;
        add_command(choosing, pass);
    }
}

static uint64_t
watched_machines(const struct consumer_state *state)
{
    const struct registry *registry = store_registry(store_view_store(state->view));
    const struct consumer_names *names = &state->filters.machines;
    uint64_t machines = names->present ? 0 : ACTIVITY_ALL_MACHINES;
    for (uint32_t i = 0; i < names->count; i++) {
        int32_t machine = registry_machine(registry, REGISTRY_PUBLISHED, names->names[i]);
        /* A machine that is not defined yet can get any number. */
        machines |= machine < 0 ? ACTIVITY_ALL_MACHINES : activity_machine_bit((uint16_t)machine);
    }
    return machines;
}

static struct choice_basis
basis_of(const struct choosing *choosing)
{
    const struct applied_point *applied = store_view_applied(choosing->state.view);
    struct choice_basis basis = {.index = applied->entry_index,
                                 .seq = applied->seq,
                                 .passed = choosing->passed,
                                 .machines = watched_machines(&choosing->state),
                                 .consumer = choosing->state.record.number,
                                 .due = choosing->choice->due,
                                 .is_complete = true};
    for (uint32_t i = 0; i < choosing->state.shards_count; i++) {
        basis.is_complete = basis.is_complete && !is_busy(choosing, i);
    }
    return basis;
}

bool
consumers_must_choose_again(const struct store *store, struct bytes name,
                            const struct choice_basis *basis, uint64_t seq, int64_t now)
{
    /* Retention stops a consumer that is far behind, even if it needs none of the events. So the
     * passes must keep up with the events of other machines, however fast these arrive. */
    static_assert(2 * PASS_EVENTS < QO_CONSUMER_REMOVED_MAX, "passes outrun retention");
    bool needs_pass = seq >= basis->seq + PASS_EVENTS;
    return !basis->is_complete || needs_pass || (basis->due != 0 && now >= basis->due) ||
           store_has_events_after(store, basis->machines, basis->index) ||
           store_consumer_changed_after(store, name, basis->consumer, basis->index);
}

void
consumers_choose(struct store_view *view, const struct choice_request *request, struct arena *arena,
                 choice_event_fn each, void *context, struct choice *choice)
{
    struct choosing choosing = {
        .request = request, .each = each, .context = context, .choice = choice};
    QO_PRE(request->limit <= QO_LIMIT_MAX);
    *choice = (struct choice){.kind = CHOICE_UNKNOWN};
    if (!consumer_state_begin(&choosing.state, view, arena, request->name)) {
        return;
    }
    choice->options = choosing.state.options;
    choose(&choosing);
    fix_start(&choosing);
    if (choice->kind == CHOICE_NONE) {
        choice->basis = basis_of(&choosing);
    }
    consumer_state_end(&choosing.state);
    buf_free(&choosing.events);
    buf_free(&choosing.moves);
    buf_free(&choosing.event_bytes);
    buf_free(&choosing.due_ids);
}
