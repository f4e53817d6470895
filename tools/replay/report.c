/* See report.h. Thread: main. */
#include "report.h"

#include <jansson.h>
#include <string.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "tools/json.h"
#include "tools/times.h"

/* The outcome of a row, which is one order of the input (rows.h). The row's status is the state in
 * which its order should end. Besides the cases below, the outcome is "open" if an event was not
 * sent, or if the order could not be read at the end. */
#define ENDING_MAP(X)                                                                              \
    X(ENDING_SMOOTH, "smooth")         /* Every event accepted; the order has the row's status. */ \
    X(ENDING_REFUSED, "refused")       /* An event was refused. */                                 \
    X(ENDING_BACKWARD, "backward")     /* The row's times lead past its status. */                 \
    X(ENDING_UNREADABLE, "unreadable") /* The row is invalid and was not replayed. */              \
    X(ENDING_OPEN, "open")             /* An event failed, or its outcome is unknown. */           \
    X(ENDING_WRONG, "wrong")           /* Answers contradict each other. */

enum ending {
#define X(name, text) name,
    ENDING_MAP(X)
#undef X
};
enum {
#define X(name, text) +1
    ENDINGS = 0 ENDING_MAP(X)
#undef X
};

static const char *
ending_name(enum ending ending)
{
    static const char *const names[] = {
#define X(name, text) text,
        ENDING_MAP(X)
#undef X
    };
    return names[ending];
}

struct totals {
    uint32_t endings[ENDINGS];
    uint32_t in_status, existed;
    uint32_t steps[STEP_UNKNOWN + 1]; /* By outcome. */
    uint32_t replayed;
};

/* Finds the steps (events) of a row. This needs an index because `struct steps` is sorted by time,
 * not by row. */
struct index {
    uint32_t (*of_row)[STEPS_OF_A_ROW_MAX]; /* Indexes of steps, sorted by time. */
    uint8_t *counts;
};

static struct index
index_make(const struct report *report)
{
    struct index index = {
        .of_row = mem_zalloc((report->rows->count + 1) * sizeof *index.of_row),
        .counts = mem_zalloc(report->rows->count + 1),
    };
    for (uint32_t i = 0; i < report->steps->count; i++) {
        uint32_t row = report->steps->items[i].row;
        QO_ASSERT(index.counts[row] < STEPS_OF_A_ROW_MAX);
        index.of_row[row][index.counts[row]++] = i;
    }
    return index;
}

static void
index_free(struct index *index)
{
    mem_free(index->of_row);
    mem_free(index->counts);
}

/* Returns the status of a row: the name of the state in which its order should end. */
static struct bytes
row_status(const struct report *report, uint32_t number)
{
    const struct rows *rows = report->rows;
    return machine_state_name(rows->machine, (uint16_t)rows->items[number].state);
}

static bool
has_status(const struct report *report, uint32_t number)
{
    return bytes_equal(bytes_text(report->states[number].final_state), row_status(report, number));
}

static enum ending
ending_of(const struct report *report, const struct index *index, uint32_t number)
{
    const struct record *row = &report->rows->items[number];
    const struct order_state *state = &report->states[number];
    bool refused = false;
    bool open = !state->is_read;
    if (row->problem != NULL) {
        return ENDING_UNREADABLE;
    }
    for (uint8_t i = 0; i < index->counts[number]; i++) {
        const struct step *step = &report->steps->items[index->of_row[number][i]];
        refused = refused || step->outcome == STEP_REFUSED;
        open = open || step->outcome == STEP_FAILED || step->outcome == STEP_UNKNOWN ||
               step->outcome == STEP_OPEN;
    }
    if (state->is_wrong) {
        return ENDING_WRONG;
    }
    if (open) {
        return ENDING_OPEN;
    }
    if (refused) {
        return ENDING_REFUSED;
    }
    return has_status(report, number) ? ENDING_SMOOTH : ENDING_BACKWARD;
}

static struct totals
count_totals(const struct report *report, const struct index *index)
{
    struct totals totals;
    memset(&totals, 0, sizeof totals);
    for (uint32_t i = 0; i < report->rows->count; i++) {
        const struct order_state *state = &report->states[i];
        enum ending ending = ending_of(report, index, i);
        totals.endings[ending]++;
        totals.in_status +=
            ending != ENDING_UNREADABLE && state->is_read && has_status(report, i) ? 1 : 0;
        totals.existed += state->existed ? 1 : 0;
    }
    for (uint32_t i = 0; i < report->steps->count; i++) {
        totals.steps[report->steps->items[i].outcome]++;
        totals.replayed += report->steps->items[i].replayed ? 1 : 0;
    }
    return totals;
}

bool
report_is_clean(const struct report *report)
{
    struct index index = index_make(report);
    struct totals totals = count_totals(report, &index);
    index_free(&index);
    return totals.endings[ENDING_UNREADABLE] + totals.endings[ENDING_OPEN] +
               totals.endings[ENDING_WRONG] ==
           0;
}

/* Finds two steps of a row whose times are in the wrong sequence. For example, if the delivery is
 * dated before the purchase, `*earlier_out` gets the delivery and `*later_out` the purchase. */
static bool
find_wrong_order(const struct record *row, enum row_time *earlier_out, enum row_time *later_out)
{
    for (int later = TIME_PURCHASED; later <= TIME_DELIVERED; later++) {
        for (int earlier = TIME_PURCHASED; earlier < later; earlier++) {
            int64_t earlier_us = row_time(row, (enum row_time)earlier);
            int64_t later_us = row_time(row, (enum row_time)later);
            if (earlier_us != ROW_NEVER && later_us != ROW_NEVER && later_us < earlier_us) {
                *earlier_out = (enum row_time)later;
                *later_out = (enum row_time)earlier;
                return true;
            }
        }
    }
    return false;
}

/* Looks for the cause of a refusal in the row's own data. Writes "" if the row does not explain
 * it. */
static void
explain_refusal(const struct report *report, const struct step *step, char *out, size_t size)
{
    const struct record *row = &report->rows->items[step->row];
    enum row_time earlier = TIME_PURCHASED;
    enum row_time later = TIME_PURCHASED;
    out[0] = '\0';
    if (find_wrong_order(row, &earlier, &later)) {
        (void)snprintf(out, size, "in the row %s comes before %s", row_time_name(earlier),
                       row_time_name(later));
    } else if (step->rank == ROW_STEPS) {
        (void)snprintf(out, size, "the row's times do not explain its status %.*s",
                       BYTES_FORMAT(row_status(report, step->row)));
    }
}

/* -- Table ----------------------------------------------------------------------------------- */

static void
print_row(FILE *out, const struct report *report, const struct index *index, uint32_t number,
          enum ending ending)
{
    const struct record *row = &report->rows->items[number];
    const struct order_state *state = &report->states[number];
    if (ending == ENDING_UNREADABLE) {
        fprintf(out, "line %llu: %s: not replayed: %s\n", (unsigned long long)row->line,
                row->id != NULL ? row->id : "", row->problem);
        return;
    }
    const char *ended = !state->is_read             ? "(unknown)"
                        : state->final_version == 0 ? "(no such order)"
                                                    : state->final_state;
    fprintf(out, "line %llu: %s: status %.*s, ended in %s\n", (unsigned long long)row->line,
            row->id, BYTES_FORMAT(row_status(report, number)), ended);
    for (uint8_t i = 0; i < index->counts[number]; i++) {
        const struct step *step = &report->steps->items[index->of_row[number][i]];
        static const char *const outcomes[] = {"not sent", "acknowledged", "refused", "failed",
                                               "unknown"};
        struct bytes event = step_event(report->rows->machine, step);
        char time[TIME_TEXT_SIZE];
        char reason[128];
        if (step->outcome == STEP_ACKNOWLEDGED) {
            continue;
        }
        if (step->outcome == STEP_OPEN) {
            fprintf(out, "    %.*s was not sent\n", BYTES_FORMAT(event));
            continue;
        }
        time_to_text(step->at_us, time);
        explain_refusal(report, step, reason, sizeof reason);
        fprintf(out, "    %.*s of %.16s %s: %s: %s%s%s\n", BYTES_FORMAT(event), time,
                outcomes[step->outcome], qo_code_name(step->code), step->why,
                reason[0] != '\0' ? " -- " : "", reason);
    }
    if (ending == ENDING_BACKWARD) {
        fprintf(out, "    the row's times lead beyond its status, and no event leads back\n");
    }
    if (state->why[0] != '\0') {
        fprintf(out, "    ! %s\n", state->why);
    }
}

void
report_table(FILE *out, const struct report *report)
{
    struct index index = index_make(report);
    struct totals totals = count_totals(report, &index);
    for (uint32_t i = 0; i < report->rows->count; i++) {
        enum ending ending = ending_of(report, &index, i);
        if (ending != ENDING_SMOOTH) {
            print_row(out, report, &index, i, ending);
        }
    }
    fprintf(out, "%s: %u orders, %u events by %u workers in %.1f s (%.0f per second)\n",
            report->source, report->rows->count, report->steps->count, report->options->workers,
            report->seconds,
            report->seconds > 0 ? (double)report->steps->count / report->seconds : 0.0);
    fprintf(out,
            "Events: %u acknowledged, %u of them as duplicates; %u refused, %u failed, %u with an "
            "unknown outcome.\n",
            totals.steps[STEP_ACKNOWLEDGED], totals.replayed, totals.steps[STEP_REFUSED],
            totals.steps[STEP_FAILED], totals.steps[STEP_UNKNOWN]);
    fprintf(out,
            "Orders: %u of %u ended in the status of their row.\n"
            "  %8u  every event was accepted\n"
            "  %8u  an event was refused\n"
            "  %8u  the row's times lead beyond its status\n"
            "  %8u  an event failed or was not sent\n"
            "  %8u  responses contradict each other\n"
            "  %8u  the row is invalid and was not replayed\n",
            totals.in_status, report->rows->count, totals.endings[ENDING_SMOOTH],
            totals.endings[ENDING_REFUSED], totals.endings[ENDING_BACKWARD],
            totals.endings[ENDING_OPEN], totals.endings[ENDING_WRONG],
            totals.endings[ENDING_UNREADABLE]);
    index_free(&index);
}

/* -- JSON ------------------------------------------------------------------------------------ */

static json_t *
json_of_row(const struct report *report, const struct index *index, uint32_t number,
            enum ending ending)
{
    const struct record *row = &report->rows->items[number];
    const struct order_state *state = &report->states[number];
    json_t *object = json_object();
    json_set(object, "line", json_natural(row->line));
    json_set(object, "order_id", json_text(row->id != NULL ? row->id : ""));
    json_set(object, "ending", json_text(ending_name(ending)));
    if (ending == ENDING_UNREADABLE) {
        json_set(object, "why", json_text(row->problem));
        return object;
    }
    json_set(object, "status", json_bytes(row_status(report, number)));
    json_set(object, "state",
             state->final_version > 0 ? json_text(state->final_state) : json_null());
    json_set(object, "version", state->is_read ? json_natural(state->final_version) : json_null());
    json_t *refusals = json_array();
    for (uint8_t i = 0; i < index->counts[number]; i++) {
        const struct step *step = &report->steps->items[index->of_row[number][i]];
        char reason[128];
        if (step->outcome == STEP_ACKNOWLEDGED || step->outcome == STEP_OPEN) {
            continue;
        }
        explain_refusal(report, step, reason, sizeof reason);
        json_t *refusal = json_object();
        json_set(refusal, "event", json_bytes(step_event(report->rows->machine, step)));
        json_set(refusal, "at", json_integer(step->at_us));
        json_set(refusal, "code", json_text(qo_code_name(step->code)));
        json_set(refusal, "applied", step->outcome == STEP_UNKNOWN ? json_null() : json_false());
        json_set(refusal, "why", json_text(step->why));
        json_set(refusal, "explained_by", reason[0] != '\0' ? json_text(reason) : json_null());
        json_add(refusals, refusal);
    }
    json_set(object, "refused", refusals);
    if (state->why[0] != '\0') {
        json_set(object, "why", json_text(state->why));
    }
    return object;
}

void
report_json(FILE *out, const struct report *report)
{
    struct index index = index_make(report);
    struct totals totals = count_totals(report, &index);
    json_t *object = json_object();
    json_t *endings = json_object();
    json_t *rows = json_array();
    for (int ending = 0; ending < ENDINGS; ending++) {
        json_set(endings, ending_name((enum ending)ending), json_natural(totals.endings[ending]));
    }
    for (uint32_t i = 0; i < report->rows->count; i++) {
        enum ending ending = ending_of(report, &index, i);
        if (ending != ENDING_SMOOTH) {
            json_add(rows, json_of_row(report, &index, i, ending));
        }
    }
    json_set(object, "source", json_text(report->source));
    json_set(object, "well", json_boolean(report_is_clean(report)));
    json_set(object, "orders", json_natural(report->rows->count));
    json_set(object, "orders_in_status", json_natural(totals.in_status));
    json_set(object, "orders_by_ending", endings);
    json_set(object, "events", json_natural(report->steps->count));
    json_set(object, "acknowledged", json_natural(totals.steps[STEP_ACKNOWLEDGED]));
    json_set(object, "replayed", json_natural(totals.replayed));
    json_set(object, "refused", json_natural(totals.steps[STEP_REFUSED]));
    json_set(object, "failed", json_natural(totals.steps[STEP_FAILED]));
    json_set(object, "unknown", json_natural(totals.steps[STEP_UNKNOWN]));
    json_set(object, "not_sent", json_natural(totals.steps[STEP_OPEN]));
    json_set(object, "workers", json_natural(report->options->workers));
    json_set(object, "seconds", json_real(report->seconds));
    json_set(object, "rows", rows);
    (void)json_dumpf(object, out, JSON_INDENT(2) | JSON_REAL_PRECISION(6));
    fputc('\n', out);
    json_decref(object);
    index_free(&index);
}
