/* See repeats.h. Thread: main. */
#include "send/repeats.h"

#include <math.h>
#include <string.h>

#include "common/assert.h"
#include "common/clock.h"
#include "machine/outline.h"
#include "machine/replaces.h"
#include "tools/json.h"

struct past_event {
    json_t *json;
    const struct machine *machine;
    struct row_id id; /* Zero unless `order send` has given the event a row's id. */
    int32_t event;    /* -1 unless a client has sent an event of `machine`. */
    int32_t from, to; /* States of the latest version, or -1. */
    bool is_claimed, is_undone;
};

struct candidate {
    struct row *row;
    json_t *attributes; /* NULL if the row is invalid. */
    const struct past_event *claimed;
};

struct matching {
    struct sending *sending;
    json_t *order;
    struct past_event *events, *events_end;
    struct candidate *rows, *rows_end;
    bool is_erased;
};

/* -- Values ---------------------------------------------------------------------------------- */

enum difference { DIFFERENCE_NONE, DIFFERENCE_PERSONAL, DIFFERENCE_OTHER };

/* Compares a value that an event of `machine` has stored with that of a row. */
static bool
is_same_value(const struct versions *versions, const struct machine *machine, struct bytes name,
              json_t *stored, json_t *value)
{
    if (json_is_string(stored) && json_is_string(value)) {
        struct bytes text = bytes_text(json_string_value(stored));
        for (uint32_t i = machine_version(machine) - versions->first + 1; i < versions->count;
             i++) {
            const struct machine *later = versions->list[i];
            int32_t index = lineage_find(versions->latest, LINEAGE_ATTRIBUTE, later, name);
            bool is_skipped = replaces_skips(machine_version(machine), versions->latest, later);
            text =
                index >= 0 && !is_skipped ? lineage_new_value(later, (uint16_t)index, text) : text;
        }
        return json_equal(stored, value) || bytes_equal(text, bytes_text(json_string_value(value)));
    }
    if (json_is_number(stored) && json_is_number(value) &&
        json_typeof(stored) != json_typeof(value)) {
        return !islessgreater(json_number_value(stored), json_number_value(value));
    }
    return json_equal(stored != NULL ? stored : json_null(), value != NULL ? value : json_null());
}

/* Tries each version that may have been the latest when the event was sent. */
static bool
has_same_check(const struct versions *versions, const struct past_event *event, json_t *sent)
{
    bool is_same = event->id.ordinal == 0;
    for (uint32_t i = machine_version(event->machine) - versions->first;
         i < versions->count && !is_same; i++) {
        is_same = event->id.check ==
                  row_id_check(versions->list[i], event->machine, (uint16_t)event->event, sent);
    }
    return is_same;
}

static enum difference
compare_values(const struct matching *matching, const struct candidate *candidate,
               const struct past_event *event)
{
    const struct versions *versions = &matching->sending->versions;
    const struct machine *machine = event->machine;
    if (candidate->attributes == NULL || event->event < 0 || event->to != candidate->row->state ||
        !sending_allows(matching->sending, machine_event_name(machine, (uint16_t)event->event))) {
        return DIFFERENCE_OTHER;
    }
    json_t *sent = versions_translate(versions, machine, candidate->attributes);
    json_t *all_stored = json_object_get(event->json, "attributes");
    enum difference found =
        has_same_check(versions, event, sent) ? DIFFERENCE_NONE : DIFFERENCE_OTHER;
    for (uint16_t i = 0; i < machine_attribute_count(machine) && found != DIFFERENCE_OTHER; i++) {
        struct bytes name = machine_attribute_name(machine, i);
        json_t *stored = json_object_getn(all_stored, (const char *)name.data, name.size);
        json_t *value = json_object_getn(sent, (const char *)name.data, name.size);
        if (is_same_value(versions, machine, name, stored, value) ||
            machine_event_sets(machine, (uint16_t)event->event, i) ||
            lineage_find(versions->latest, LINEAGE_ATTRIBUTE, versions->latest, name) < 0) {
            continue;
        }
        if (!lineage_is_personal(versions->latest, name)) {
            found = DIFFERENCE_OTHER;
        } else if (stored != NULL || !matching->is_erased) {
            found = DIFFERENCE_PERSONAL;
        }
    }
    json_decref(sent);
    return found;
}

/* -- Claims ---------------------------------------------------------------------------------- */

/* Histories have events that 0.9.0 or earlier has sent with --run. A row is compared with those of
 * all runs, so that their files are not booked again. Only a rejected row has a run of its own. */
static bool
shares_run(const struct row *row, const struct past_event *event)
{
    return event->id.ordinal != 0 && (row->id.run == 0 || row->id.run == event->id.run);
}

static bool
has_same_number(const struct row *row, const struct past_event *event)
{
    return row->id.origin == event->id.origin && row->id.ordinal == event->id.ordinal;
}

/* Spreadsheets drop the seconds when they save a file. */
static bool
has_same_time(const struct row *row, const struct past_event *event)
{
    int64_t time_us = event->id.time_us;
    return row->id.time_us == time_us || row->id.time_us == time_us - time_us % MINUTE_US;
}

static bool
is_equal_row(const struct matching *matching, const struct candidate *candidate,
             const struct past_event *event)
{
    return candidate->row->id.time_us == event->id.time_us && shares_run(candidate->row, event) &&
           compare_values(matching, candidate, event) == DIFFERENCE_NONE;
}

static bool
is_same_row(const struct matching *matching, const struct candidate *candidate,
            const struct past_event *event)
{
    return has_same_number(candidate->row, event) && is_equal_row(matching, candidate, event);
}

static bool
is_moved_row(const struct matching *matching, const struct candidate *candidate,
             const struct past_event *event)
{
    return !candidate->row->is_carried && is_equal_row(matching, candidate, event);
}

static bool
is_changed_row(const struct matching *matching, const struct candidate *candidate,
               const struct past_event *event)
{
    const struct row *row = candidate->row;
    if (!shares_run(row, event)) {
        return false;
    }
    if (row->is_carried) {
        return has_same_number(row, event);
    }
    if (!row_is_dated(row) && candidate->attributes != NULL) {
        return event->id.time_us == 0 &&
               compare_values(matching, candidate, event) == DIFFERENCE_PERSONAL;
    }
    return row->id.origin == event->id.origin ||
           (has_same_time(row, event) && (event->to == row->state || event->to < 0));
}

/* Also finds a row whose time has lost its seconds, before another row can claim its event. */
static bool
is_undone_row(const struct matching *matching, const struct candidate *candidate,
              const struct past_event *event)
{
    const struct row *row = candidate->row;
    if (row->is_carried || !event->is_undone || row->id.time_us == 0 ||
        !has_same_time(row, event)) {
        return false;
    }
    for (const struct past_event *later = event + 1; later < matching->events_end; later++) {
        if (later->is_claimed && later->id.origin == event->id.origin &&
            later->id.ordinal == event->id.ordinal &&
            compare_values(matching, candidate, later) == DIFFERENCE_NONE) {
            return false;
        }
    }
    return compare_values(matching, candidate, event) == DIFFERENCE_NONE;
}

static void
set_match(struct row *row, enum row_match match, const struct past_event *event)
{
    row->match = match;
    row->version = (uint64_t)json_integer_at(event->json, "version");
}

static void
claim_events(struct matching *matching, enum row_match match,
             bool (*fits)(const struct matching *, const struct candidate *,
                          const struct past_event *))
{
    for (struct candidate *one = matching->rows; one < matching->rows_end; one++) {
        for (struct past_event *event = matching->events;
             event < matching->events_end && one->claimed == NULL; event++) {
            if (!event->is_claimed && fits(matching, one, event)) {
                event->is_claimed = true;
                one->claimed = event;
                one->row->id.origin = event->id.origin;
                one->row->id.ordinal = event->id.ordinal;
                set_match(one->row, event->is_undone ? MATCH_UNDONE : match, event);
            }
        }
    }
}

/* Finds the undone rows that were sent again with --run. Without a time, that event may also be
 * the next instalment. */
static void
claim_resent_events(struct matching *matching)
{
    for (struct candidate *one = matching->rows; one < matching->rows_end; one++) {
        struct row *row = one->row;
        for (struct past_event *event = matching->events;
             event < matching->events_end && row->match == MATCH_UNDONE; event++) {
            if (event > one->claimed && !event->is_claimed && !event->is_undone &&
                event->id.ordinal != 0 && event->id.time_us == row->id.time_us &&
                compare_values(matching, one, event) == DIFFERENCE_NONE) {
                event->is_claimed = true;
                set_match(row, row->id.time_us != 0 ? MATCH_APPLIED : MATCH_SIMILAR, event);
            }
        }
    }
}

/* -- Ordinals -------------------------------------------------------------------------------- */

/* Returns the JSON integer that `counters` has for an origin and an ordinal. It starts at 0. */
static json_t *
find_counter(json_t *counters, uint32_t origin, uint32_t ordinal)
{
    char key[sizeof "ffffffff-ffffffff"];
    (void)snprintf(key, sizeof key, "%x-%x", origin, ordinal);
    if (json_object_get(counters, key) == NULL) {
        json_set(counters, key, json_integer(0));
    }
    return json_object_get(counters, key);
}

static uint32_t
count_up(json_t *counters, uint32_t origin, uint32_t ordinal)
{
    json_t *counter = find_counter(counters, origin, ordinal);
    (void)json_integer_set(counter, json_integer_value(counter) + 1);
    return (uint32_t)json_integer_value(counter);
}

/* Gives each row the ordinal that it gets if the order has no history. */
static void
number_by_position(struct row *first)
{
    json_t *counters = json_object();
    for (struct row *row = first; row != NULL; row = row->next) {
        row->id.ordinal = row->is_carried ? row->id.ordinal : count_up(counters, row->id.origin, 0);
    }
    for (struct row *row = first; row != NULL; row = row->next) {
        json_int_t count = json_integer_value(find_counter(counters, row->id.origin, 0));
        row->siblings = row->is_carried ? row->siblings : (uint32_t)count - 1;
    }
    json_decref(counters);
}

/* Gives the new rows the lowest free ordinals, so that a rerun assigns the same ones. */
static void
number_new_rows(struct matching *matching)
{
    json_t *counters = json_object();
    struct row *first = matching->rows->row;
    for (const struct past_event *event = matching->events; event < matching->events_end; event++) {
        if (event->id.ordinal != 0) {
            (void)count_up(counters, event->id.origin, event->id.ordinal);
        }
    }
    for (const struct row *row = first; row != NULL; row = row->next) {
        if (row->is_carried || row->match != MATCH_NONE) {
            (void)count_up(counters, row->id.origin, row->id.ordinal);
        }
    }
    for (struct row *row = first; row != NULL; row = row->next) {
        for (bool is_taken = row->match == MATCH_NONE && !row->is_carried; is_taken;) {
            row->id.ordinal = count_up(counters, row->id.origin, 0);
            is_taken = count_up(counters, row->id.origin, row->id.ordinal) > 1;
        }
    }
    json_decref(counters);
}

/* -- Rows without an event ------------------------------------------------------------------- */

/* Reports whether at most `steps` events can lead from one state to another. */
static bool
can_reach(const struct machine *machine, int32_t from, int32_t to, uint32_t steps)
{
    uint32_t rounds[QO_STATES_MAX] = {0}; /* One more than the distance, or 0. */
    bool has_grown = true;
    if (from < 0 || to < 0) {
        return true;
    }
    rounds[from] = 1;
    for (uint32_t round = 1; round <= steps && has_grown; round++) {
        has_grown = false;
        for (uint32_t i = 0; i < machine_ways_count(machine); i++) {
            struct machine_way way = machine_way(machine, i);
            if (rounds[way.from] == round && rounds[way.to] == 0) {
                rounds[way.to] = round + 1;
                has_grown = true;
            }
        }
    }
    return rounds[to] != 0;
}

static bool
has_entered(const struct matching *matching, int32_t state, const struct past_event *end)
{
    for (const struct past_event *event = matching->events; event < end; event++) {
        if (event->to == state && !event->is_undone) {
            return true;
        }
    }
    return false;
}

/* Reports whether the order was in or past the row's state before `next`, the event of a later row.
 * A skipped row leaves no event, but must not be sent now that the order has moved on. */
static bool
was_skipped(const struct matching *matching, const struct row *row, const struct past_event *next)
{
    return next != NULL && !row->is_carried && (!row_is_dated(row) || next->id.time_us != 0) &&
           (next->from == row->state ||
            (has_entered(matching, row->state, next) &&
             !can_reach(matching->sending->versions.latest, next->from, row->state, 1)));
}

/* Finds an equal event that may be the row under another id. For a refused row, that is one more
 * than the rest of its file explains. For a row that the order has overtaken, it is the event of
 * another client, such as a release without row ids. */
static const struct past_event *
find_similar(const struct matching *matching, const struct candidate *candidate)
{
    const struct row *row = candidate->row;
    bool is_overtaken =
        row->id.time_us != 0 && row->id.time_us <= json_integer_at(matching->order, "entered_at");
    uint32_t equal = 0;
    for (const struct past_event *event = matching->events; event < matching->events_end; event++) {
        equal += row->is_carried && is_equal_row(matching, candidate, event) ? 1 : 0;
        if (equal > row->siblings ||
            (is_overtaken && event->id.ordinal == 0 &&
             json_integer_at(event->json, "at") >= row->id.time_us &&
             compare_values(matching, candidate, event) == DIFFERENCE_NONE)) {
            return event;
        }
    }
    return NULL;
}

/* Returns the time before which retention may have removed events of the order, or 0. */
static int64_t
find_removal_time(const struct matching *matching)
{
    const struct versions *versions = &matching->sending->versions;
    json_t *first = matching->events < matching->events_end ? matching->events->json : NULL;
    int64_t removed = first != NULL ? json_integer_at(first, "version") - 1
                                    : json_integer_at(matching->order, "version");
    int64_t kept_us = first != NULL ? json_integer_at(first, "at")
                                    : json_integer_at(matching->order, "updated_at");
    int64_t expired_us = 0;
    for (uint32_t i = 0; i < versions->count && removed > 1; i++) { /* The creation is no row. */
        struct bytes text;
        int64_t keep_us = machine_keep(versions->list[i], &text);
        int64_t limit_us = keep_us != 0 ? clock_wall_us() - keep_us : 0;
        expired_us = limit_us > expired_us ? limit_us : expired_us;
    }
    return kept_us < expired_us ? kept_us : expired_us;
}

static const char *
string_at(json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

static bool
records_a_value(const struct machine *machine, uint32_t way, json_t *values)
{
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        struct bytes name = machine_attribute_name(machine, i);
        if (json_object_getn(values, (const char *)name.data, name.size) != NULL &&
            machine_way_records(machine, way, i)) {
            return true;
        }
    }
    return false;
}

static bool
books_repeatedly(const struct versions *versions, const struct machine *machine,
                 const struct row *row, json_t *attributes)
{
    int32_t state = lineage_find(versions->latest, LINEAGE_STATE, machine,
                                 machine_state_name(versions->latest, (uint16_t)row->state));
    json_t *values = versions_translate(versions, machine, attributes);
    bool is_found = false;
    for (uint32_t i = 0; i < machine_ways_count(machine) && !is_found; i++) {
        struct machine_way way = machine_way(machine, i);
        is_found = way.to == state && records_a_value(machine, i, values) &&
                   can_reach(machine, way.to, way.from, QO_STATES_MAX);
    }
    json_decref(values);
    return is_found;
}

/* Reports whether the row can be one of several bookings that lead to its state, as an instalment
 * is. Being in or past that state then does not show that the row was applied. The latest version
 * counts too, because the order can book the row after its migration. */
static bool
is_instalment(const struct matching *matching, const struct row *row, json_t *attributes)
{
    const struct versions *versions = &matching->sending->versions;
    const struct machine *own =
        versions_own(versions, matching->order) ? versions_of(versions, matching->order) : NULL;
    return own != NULL && (books_repeatedly(versions, own, row, attributes) ||
                           books_repeatedly(versions, versions->latest, row, attributes));
}

static void
judge_unclaimed_rows(struct matching *matching)
{
    const struct versions *versions = &matching->sending->versions;
    const struct past_event *next = NULL;
    int64_t removed_us = find_removal_time(matching);
    int32_t state = versions_state(versions, string_at(matching->order, "state"));
    for (struct candidate *one = matching->rows_end; one > matching->rows;) {
        struct row *row = (--one)->row;
        row->has_passed = has_entered(matching, row->state, matching->events_end);
        next = one->claimed != NULL ? one->claimed : next;
        row->must_apply = row->must_apply && one->claimed == NULL;
        if (one->claimed != NULL || one->attributes == NULL) {
            continue;
        }
        const struct past_event *similar = find_similar(matching, one);
        if (was_skipped(matching, row, next)) {
            set_match(row, MATCH_SKIPPED, next);
        } else if (similar != NULL) {
            set_match(row, MATCH_SIMILAR, similar);
        }
        if (removed_us != 0 && row->id.time_us <= removed_us && row->match == MATCH_NONE &&
            can_reach(versions->latest, row->state, state, QO_STATES_MAX)) {
            bool precedes_sent_row = next != NULL && row->id.time_us == 0;
            row->match =
                precedes_sent_row || row->id.time_us != 0 ? MATCH_REMOVED : MATCH_UNCHECKED;
        }
    }
}

/* Finds the rows with values that only seem to have been skipped. After a new row in the same
 * cycle, the order would have been in another state. */
static void
find_inserted_rows(const struct matching *matching)
{
    const struct machine *latest = matching->sending->versions.latest;
    const struct row *added = NULL;
    for (const struct candidate *one = matching->rows; one < matching->rows_end; one++) {
        struct row *row = one->row;
        if (row->match != MATCH_SKIPPED) {
            added = one->claimed == NULL && row->is_valid ? row : NULL;
        } else if (row->has_values && added != NULL && row->id.time_us != 0 &&
                   can_reach(latest, row->state, added->state, QO_STATES_MAX) &&
                   can_reach(latest, added->state, row->state, QO_STATES_MAX)) {
            row->match = MATCH_INSERTED;
        }
    }
}

/* -- Outdated files of refused rows ---------------------------------------------------------- */

static bool
are_equal_rows(const struct candidate *a, const struct candidate *b)
{
    return a->row->id.origin == b->row->id.origin && json_equal(a->attributes, b->attributes);
}

static void
count_equal_siblings(const struct matching *matching, const struct candidate *one)
{
    one->row->siblings = 0;
    for (const struct candidate *other = matching->rows; other < matching->rows_end; other++) {
        one->row->siblings += other != one && are_equal_rows(one, other);
    }
}

static void
check_for_surplus(const struct matching *matching, const struct candidate *one)
{
    uint32_t equal = 0;
    for (const struct candidate *earlier = matching->rows; earlier < one; earlier++) {
        equal += earlier->row->match == MATCH_NONE && are_equal_rows(one, earlier);
    }
    for (const struct past_event *event = matching->events; event < matching->events_end; event++) {
        if (!event->is_undone && has_same_time(one->row, event) &&
            compare_values(matching, one, event) == DIFFERENCE_NONE &&
            ++equal > one->row->siblings) {
            set_match(one->row, MATCH_SIMILAR, event);
        }
    }
}

/* Whatever other files have sent in the meantime, a dated refused row must not give its order more
 * equal events than its original file had rows. */
static void
limit_dated_rows(const struct matching *matching)
{
    for (const struct candidate *one = matching->rows; one < matching->rows_end; one++) {
        const struct row *row = one->row;
        if (row->id.time_us == 0) {
            continue;
        }
        if (row->is_carried && row->match == MATCH_NONE) {
            check_for_surplus(matching, one);
        } else if (!row->is_carried && row->match != MATCH_APPLIED) {
            count_equal_siblings(matching, one);
        }
    }
}

/* -- The order ------------------------------------------------------------------------------- */

/* Marks the loaded events from this seq on. 0 marks none. */
static void
mark_undone(const struct matching *matching, json_int_t seq)
{
    for (struct past_event *end = matching->events_end;
         seq != 0 && end > matching->events && json_integer_at(end[-1].json, "seq") >= seq; end--) {
        end[-1].is_undone = true;
    }
}

static void
load_events(struct matching *matching, json_t *history)
{
    const struct versions *versions = &matching->sending->versions;
    matching->events = mem_alloc((json_array_size(history) + 1) * sizeof *matching->events);
    matching->events_end = matching->events;
    for (size_t i = 0; i < json_array_size(history); i++) {
        json_t *json = json_array_get(history, i);
        const char *name = string_at(json, "event"), *request_id = string_at(json, "request_id");
        struct past_event event = {.json = json,
                                   .machine = versions_of(versions, json),
                                   .event = -1,
                                   .from = versions_state(versions, string_at(json, "from")),
                                   .to = versions_state(versions, string_at(json, "to"))};
        if (event.machine != NULL && request_id[0] != '\0') {
            event.event = machine_event_find(event.machine, bytes_text(name));
        }
        (void)row_id_parse(request_id, &event.id);
        matching->is_erased = matching->is_erased || strcmp(name, "@forget") == 0;
        mark_undone(matching, json_integer_at(json, "undoes"));
        *matching->events_end++ = event;
    }
}

static void
load_candidates(struct matching *matching, struct row *first)
{
    size_t count = 1;
    for (const struct row *row = first->next; row != NULL; row = row->next) {
        count++;
    }
    matching->rows = matching->rows_end = mem_alloc(count * sizeof *matching->rows);
    for (struct row *row = first; row != NULL; row = row->next) {
        struct record record = rows_record(&matching->sending->rows, row);
        row->must_apply = record.problem == NULL && row->state >= 0 &&
                          is_instalment(matching, row, record.attributes);
        bool is_valid =
            record.problem == NULL &&
            record_convert_money(&record, json_object_get(matching->order, "attributes"));
        row->match = MATCH_NONE;
        *matching->rows_end++ = (struct candidate){
            .row = row, .attributes = is_valid ? json_incref(record.attributes) : NULL};
        record_release(&record);
    }
}

/* Returns the latest time of a row that is in force, or INT64_MIN. */
static int64_t
find_latest_row(const struct matching *matching)
{
    int64_t latest_us = INT64_MIN;
    for (const struct past_event *event = matching->events; event < matching->events_end; event++) {
        if (!event->is_undone && event->id.time_us != 0 && event->id.time_us > latest_us) {
            latest_us = event->id.time_us;
        }
    }
    return latest_us;
}

/* If another client has moved the order into the state of a row, the rows before both are history.
 * Returns that time, or INT64_MIN. */
static int64_t
find_reached_row(const struct matching *matching)
{
    const struct past_event *entry = NULL;
    int64_t row_us = INT64_MIN, entered_us = json_integer_at(matching->order, "entered_at");
    for (const struct past_event *event = matching->events; event < matching->events_end; event++) {
        entry = event->from != event->to ? event : entry;
    }
    if (entry == NULL || entry->from < 0 || entry->id.ordinal != 0) {
        return INT64_MIN;
    }
    for (const struct candidate *one = matching->rows; one < matching->rows_end; one++) {
        const struct row *row = one->row;
        if (row->is_valid && row_is_dated(row) && row->state == entry->to) {
            row_us = row->id.time_us;
        }
    }
    return row_us < entered_us ? row_us : entered_us;
}

static void
mark_outdated_rows(const struct matching *matching)
{
    int64_t sent_us = find_latest_row(matching), reached_us = find_reached_row(matching);
    for (const struct candidate *one = matching->rows; one < matching->rows_end; one++) {
        struct row *row = one->row;
        row->is_outdated =
            row_is_dated(row) && (row->until_us <= sent_us || row->until_us <= reached_us);
    }
}

void
repeats_find(struct sending *sending, struct row *first, json_t *order, json_t *history)
{
    struct matching matching = {.sending = sending, .order = order};
    load_events(&matching, history);
    load_candidates(&matching, first);
    number_by_position(first);
    claim_events(&matching, MATCH_APPLIED, is_same_row);
    claim_events(&matching, MATCH_APPLIED, is_moved_row);
    claim_events(&matching, MATCH_UNDONE, is_undone_row);
    claim_events(&matching, MATCH_DIFFERENT, is_changed_row);
    claim_resent_events(&matching);
    number_new_rows(&matching);
    judge_unclaimed_rows(&matching);
    find_inserted_rows(&matching);
    limit_dated_rows(&matching);
    mark_outdated_rows(&matching);
    for (struct candidate *one = matching.rows; one < matching.rows_end; one++) {
        json_decref(one->attributes);
    }
    mem_free(matching.rows);
    mem_free(matching.events);
}
