/*
 * See store/store.h. Thread: the one that began the view.
 *
 * Lists the orders that are in given states. The store has one row for each time that an order
 * entered a state. A list uses one cursor for the rows of each state, and merges the cursors by
 * `entered_seq`: the seq of the event with which the order entered its state. When an order leaves
 * a state, its row there becomes stale (left.h). Stale rows are skipped, so each order appears
 * once. Neighbouring rows are stored together as a run (runs.h).
 *
 * The names of a renamed state share their rows. They also share one cursor, and
 * the record shows which name an order has.
 */
#include "store/store.h"

#include "common/assert.h"
#include "rows.h"
#include "runs.h"
#include "store_state.h"

/* A cursor over the rows of one state, currently at `row`. It skips the rows that are known to be
 * stale (left.h). */
struct list_cursor {
    const struct store_view *view;
    struct rocks_walk *runs; /* NULL: not started. */
    struct cursor run;       /* The rest of the current run. */
    uint64_t run_seq;        /* The seq of the run's first row. */
    struct list_key row;
    struct bytes id; /* The order id of `row`. Points into the run. */
    bool ended;
};

/* The listing includes the state; the state's own list has a cursor. */
enum { MARK_WANTED = 1, MARK_OPENED = 2 };

struct store_list {
    struct store_view *view;
    struct store_view *own_view; /* A view that is freed with the list, or NULL. */
    struct list_cursor *cursors;
    uint32_t cursors_count;
    uint8_t *marks; /* By the number of a state. */
    uint32_t marks_count;
    bool descending;
    bool is_narrowed; /* To `spans`. */
    struct store_spans spans;
    uint32_t looked, looked_max;
    uint64_t position;
    struct buf record;
    uint8_t id[QO_ID_MAX];
};

/* Returns the number of the order's state, or -1 if the row is stale. */
static int32_t
state_of_row(struct store_view *view, const struct list_key *row, struct bytes id,
             struct buf *bytes)
{
    if (left_known_stale(&view->store->left, row->entered_seq, view->applied.seq)) {
        return -1;
    }
    struct order_record record;
    if (!view_find_order(view, id, "is in a list", bytes, &record)) {
        return -1;
    }
    const struct definition *definition =
        registry_get(view->store->registry, REGISTRY_PUBLISHED, record.definition);
    if (definition == NULL || record.state >= QO_STATES_MAX) {
        qo_fatal(FATAL_CORRUPT,
                 "store: order '%.*s' refers to definition %u, state %u, which do not exist",
                 BYTES_FORMAT(id), (unsigned)record.definition, (unsigned)record.state);
    }
    uint16_t state = definition->state_numbers[record.state];
    bool is_alive = record.entered_seq == row->entered_seq &&
                    definition->machine_number == row->machine &&
                    registry_list_of(view->store->registry, row->machine, state) == row->state;
    return is_alive ? state : -1;
}

bool
list_row_alive(struct store_view *view, const struct list_key *row, struct bytes id,
               struct buf *bytes)
{
    return state_of_row(view, row, id, bytes) >= 0;
}

/* Opens the run at the current position of `cursor->runs`. `at_row` is false if the last move of
 * that iterator found no run; then the cursor ends. */
static void
cursor_open_run(struct list_cursor *cursor, bool at_row)
{
    cursor->ended = !at_row;
    if (cursor->ended) {
        return;
    }
    struct rocks_row row = rocks_row(cursor->runs);
    if (!key_list_decode(row.key, &cursor->row)) {
        qo_fatal(FATAL_CORRUPT, "store: a list row's key does not decode");
    }
    cursor->run_seq = cursor->row.entered_seq;
    cursor->run = run_open(row.value);
}

static bool
is_known_stale(const struct list_cursor *cursor, uint64_t entered_seq)
{
    return left_known_stale(&cursor->view->store->left, entered_seq, cursor->view->applied.seq);
}

/* Moves to the next row, in this run or a later one. */
static void
cursor_advance(struct list_cursor *cursor)
{
    uint32_t delta;
    do {
        while (!cursor->ended && !run_next_listed(&cursor->run, &delta, &cursor->id)) {
            cursor_open_run(cursor, rocks_next(cursor->runs));
        }
        if (!cursor->ended) {
            cursor->row.entered_seq = cursor->run_seq + delta;
        }
    } while (!cursor->ended && is_known_stale(cursor, cursor->row.entered_seq));
}

/* Returns a seq below which retention has removed all orders of a list (`Removed` in sweep.h). The
 * state thread's views have no snapshot, and begin at such a seq anyway. */
static uint64_t
first_kept_row(struct store_view *view, uint16_t machine, uint16_t state)
{
    const struct registry *registry = view->store->registry;
    bool is_removable = view->snapshot != NULL && atomic_load(&view->store->removes) &&
                        state < registry_states_count(registry, REGISTRY_PUBLISHED, machine) &&
                        registry_state_ends(registry, REGISTRY_PUBLISHED, machine, state);
    return is_removable ? keep_first(store_view_keep(view), machine) : 0;
}

static struct rocks_walk *
walk_runs(struct store_view *view, uint16_t machine, uint16_t state, uint64_t from_seq)
{
    uint64_t kept_seq = first_kept_row(view, machine, state);
    from_seq = from_seq > kept_seq ? from_seq : kept_seq;
    /* A run never spans two blocks. The blocks before this one may be full of deleted rows. */
    struct key begin = key_list(machine, state, from_seq - from_seq % SWEEP_BLOCK_SEQS);
    struct key end = key_list(machine, state, UINT64_MAX); /* No event has this seq. */
    const struct rocks_range range = {
        .family = FAMILY_INDEX, .snapshot = view->snapshot, .begin = &begin, .end = &end};
    return rocks_walk(view->store->rocks, &range);
}

/* Moves to the last run that begins at or before `seq`. Returns false if there is no such run. */
static bool
seek_run(struct rocks_walk *runs, uint16_t machine, uint16_t state, uint64_t seq)
{
    struct key at = key_list(machine, state, seq);
    return rocks_seek_back(runs, &at);
}

static void
cursor_begin(struct list_cursor *cursor, struct store_view *view, uint16_t machine, uint16_t state,
             uint64_t after_seq)
{
    cursor->ended = after_seq == UINT64_MAX;
    if (cursor->ended) {
        return;
    }
    struct key begin = key_list(machine, state, after_seq + 1);
    cursor->view = view;
    cursor->runs = walk_runs(view, machine, state, after_seq + 1);
    /* The run that contains the first row after `after_seq` may begin with earlier rows. */
    cursor_open_run(cursor, seek_run(cursor->runs, machine, state, after_seq + 1) ||
                                rocks_seek(cursor->runs, &begin));
    do {
        cursor_advance(cursor);
    } while (!cursor->ended && cursor->row.entered_seq <= after_seq);
}

/* Moves to the last row before `seq`, in this run or an earlier one. The run is read from its start
 * each time. This costs little: runs are short, and reading one takes less time than reading the
 * record of an order, which the caller does for each row. */
static void
cursor_retreat(struct list_cursor *cursor, uint64_t seq)
{
    bool found = false;
    while (!cursor->ended && !found) {
        struct cursor run = cursor->run;
        struct bytes id;
        uint32_t delta;
        while (run_next_listed(&run, &delta, &id) && cursor->run_seq + delta < seq) {
            if (!is_known_stale(cursor, cursor->run_seq + delta)) {
                cursor->row.entered_seq = cursor->run_seq + delta;
                cursor->id = id;
                found = true;
            }
        }
        if (!found) {
            cursor_open_run(cursor, cursor->run_seq > 0 &&
                                        seek_run(cursor->runs, cursor->row.machine,
                                                 cursor->row.state, cursor->run_seq - 1));
        }
    }
}

static void
cursor_begin_descending(struct list_cursor *cursor, struct store_view *view, uint16_t machine,
                        uint16_t state, uint64_t before_seq)
{
    cursor->ended = before_seq == 0;
    if (cursor->ended) {
        return;
    }
    cursor->view = view;
    cursor->runs = walk_runs(view, machine, state, 0);
    cursor_open_run(cursor, seek_run(cursor->runs, machine, state, before_seq - 1));
    cursor_retreat(cursor, before_seq);
}

struct store_list *
store_list_open(struct store_view *view, const struct store_listing *listing)
{
    struct store_list *list = mem_zalloc(sizeof *list);
    uint16_t machine = listing->machine;
    list->view = view;
    list->descending = listing->descending;
    list->looked_max = QO_LIST_LOOK_MAX;
    list->position = listing->behind_seq;
    uint32_t count = listing->states != NULL ? listing->states_count
                                             : registry_states_count(view->store->registry,
                                                                     REGISTRY_PUBLISHED, machine);
    list->cursors = mem_zalloc((count + 1) * sizeof list->cursors[0]);
    list->marks_count = count;
    for (uint32_t i = 0; listing->states != NULL && i < count; i++) {
        list->marks_count =
            listing->states[i] < list->marks_count ? list->marks_count : listing->states[i] + 1u;
    }
    list->marks = mem_zalloc(list->marks_count + 1);
    for (uint32_t i = 0; i < count; i++) {
        uint16_t wanted = listing->states != NULL ? listing->states[i] : (uint16_t)i;
        uint16_t state = registry_list_of(view->store->registry, machine, wanted);
        QO_ASSERT(state <= wanted);
        list->marks[wanted] |= MARK_WANTED;
        if ((list->marks[state] & MARK_OPENED) != 0) {
            continue;
        }
        list->marks[state] |= MARK_OPENED;
        struct list_cursor *cursor = &list->cursors[list->cursors_count++];
        if (list->descending) {
            cursor_begin_descending(cursor, view, machine, state, listing->behind_seq);
        } else {
            cursor_begin(cursor, view, machine, state, listing->behind_seq);
        }
    }
    return list;
}

struct store_list *
store_list_begin(struct store_view *view, uint16_t machine, uint16_t state, uint64_t after_seq)
{
    const struct store_listing listing = {.machine = machine,
                                          .states = state == RECORD_NONE ? NULL : &state,
                                          .states_count = 1,
                                          .behind_seq = after_seq};
    return store_list_open(view, &listing);
}

struct store_list *
list_open_committed(struct store *store, const struct store_listing *listing)
{
    struct store_view *now = mem_zalloc(sizeof *now);
    now->store = store;
    struct store_list *list = store_list_open(now, listing);
    list->own_view = now;
    list->looked_max = UINT32_MAX;
    return list;
}

/* Finds the first seq in the list's spans that is not before `seq` in the list's direction. Returns
 * false if there is none. */
static bool
find_in_spans(const struct store_list *list, uint64_t seq, uint64_t *found_out)
{
    const struct store_span *spans = list->spans.items;
    uint32_t low = 0, high = list->spans.count;
    while (low < high) { /* Finds the first span that does not end below `seq`. */
        uint32_t middle = low + (high - low) / 2;
        if (spans[middle].last < seq) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    if (low < list->spans.count && spans[low].first <= seq) {
        *found_out = seq;
    } else if (list->descending && low > 0) {
        *found_out = spans[low - 1].last;
    } else if (!list->descending && low < list->spans.count) {
        *found_out = spans[low].first;
    } else {
        return false;
    }
    return true;
}

/* Moves a cursor whose row is outside the list's spans to its next row inside them. */
static void
cursor_enter_spans(struct store_list *list, struct list_cursor *cursor)
{
    while (list->is_narrowed && !cursor->ended) {
        const struct list_key row = cursor->row;
        uint64_t seq = 0;
        cursor->ended = !find_in_spans(list, row.entered_seq, &seq);
        if (cursor->ended || seq == row.entered_seq) {
            return;
        }
        rocks_walk_end(cursor->runs);
        cursor->runs = NULL;
        if (list->descending) {
            cursor_begin_descending(cursor, list->view, row.machine, row.state, seq + 1);
        } else {
            cursor_begin(cursor, list->view, row.machine, row.state, seq - 1);
        }
    }
}

void
store_list_narrow(struct store_list *list, struct store_spans spans)
{
    list->is_narrowed = true;
    list->spans = spans;
    for (uint32_t i = 0; i < list->cursors_count; i++) {
        cursor_enter_spans(list, &list->cursors[i]);
    }
}

/* Returns the cursor that has the next row, or NULL if all cursors have ended. */
static struct list_cursor *
next_cursor(const struct store_list *list)
{
    struct list_cursor *first = NULL;
    for (uint32_t i = 0; i < list->cursors_count; i++) {
        struct list_cursor *cursor = &list->cursors[i];
        if (!cursor->ended && (first == NULL || (cursor->row.entered_seq <
                                                 first->row.entered_seq) != list->descending)) {
            first = cursor;
        }
    }
    return first;
}

bool
list_next_row(struct store_list *list, struct list_key *row_out, struct bytes *id_out)
{
    struct list_cursor *cursor = next_cursor(list);
    if (cursor == NULL) {
        return false;
    }
    if (cursor->id.size < 1 || cursor->id.size > QO_ID_MAX) {
        qo_fatal(FATAL_CORRUPT, "store: a list row does not decode");
    }
    memcpy(list->id, cursor->id.data, cursor->id.size);
    *id_out = bytes_make(list->id, cursor->id.size);
    *row_out = cursor->row;
    if (list->descending) {
        cursor_retreat(cursor, row_out->entered_seq);
    } else {
        cursor_advance(cursor);
    }
    cursor_enter_spans(list, cursor);
    list->position = row_out->entered_seq;
    return true;
}

bool
store_list_next_row(struct store_list *list, struct store_listed *row_out)
{
    struct list_key row;
    bool found = list_next_row(list, &row, &row_out->id);
    row_out->entered_seq = list->position;
    return found;
}

bool
store_list_next(struct store_list *list, struct bytes *id_out, struct bytes *record_out)
{
    struct list_key row;
    struct bytes id;
    while (list->looked < list->looked_max && list_next_row(list, &row, &id)) {
        list->looked++;
        int32_t state = state_of_row(list->view, &row, id, &list->record);
        if (state >= 0 && (uint32_t)state < list->marks_count &&
            (list->marks[state] & MARK_WANTED) != 0) {
            *id_out = id;
            *record_out = buf_bytes(&list->record);
            return true;
        }
    }
    return false;
}

uint64_t
store_list_position(const struct store_list *list, bool *end_out)
{
    *end_out = next_cursor(list) == NULL;
    return list->position;
}

void
store_list_end(struct store_list *list)
{
    for (uint32_t i = 0; i < list->cursors_count; i++) {
        if (list->cursors[i].runs != NULL) {
            rocks_walk_end(list->cursors[i].runs);
        }
    }
    mem_free(list->cursors);
    mem_free(list->marks);
    mem_free(list->own_view);
    buf_free(&list->record);
    mem_free(list);
}

uint32_t
store_get_listed(struct store *store, uint16_t machine, uint16_t state, uint64_t after_seq,
                 struct arena *arena, struct store_listed *rows_out, uint32_t max)
{
    QO_PRE(after_seq < UINT64_MAX);
    struct store_view now = {.store = store, .snapshot = NULL, .applied.seq = store->applied.seq};
    struct list_cursor cursor = {.ended = true};
    uint32_t count = 0;
    cursor_begin(&cursor, &now, machine, registry_list_of(store->registry, machine, state),
                 after_seq);
    while (!cursor.ended && count < max) {
        rows_out[count++] =
            (struct store_listed){cursor.row.entered_seq, arena_copy(arena, cursor.id)};
        cursor_advance(&cursor);
    }
    rocks_walk_end(cursor.runs);
    return count;
}
