/* See overview.h. Thread: main. */
#include "orders/overview.h"

#include <fnmatch.h>
#include <string.h>

#include "calls.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "common/clock.h"
#include "machine/lineage.h"
#include "orders/diagnosis.h"
#include "tools/json.h"
#include "tools/results.h"
#include "versions/catalog.h"

/* Orders examined at each end of a state. A failed job returns to the end of its queue, and reaches
 * the head during its backoff. */
enum { SAMPLE_ORDERS = 100 };

static const struct table_column columns[] = {
    {"MACHINE", "machine", TABLE_PLAIN}, {"STATE", "state", TABLE_PLAIN},
    {"ORDERS", "orders", TABLE_PLAIN},   {"OLDEST", "age", TABLE_SPAN},
    {"FAILING", "failing", TABLE_PLAIN}, {"DEAD LETTERS", "dead_letters", TABLE_PLAIN},
};

struct overview {
    struct ctl *ctl;
    json_t *rows;
    uint32_t hidden; /* Machines that the principal may not read. */
};

struct live_state {
    const struct machine *latest;
    const char *name;
    int64_t orders, oldest_us;
    bool is_dead, has_retries;
    json_t *examined; /* The keys are order ids. */
    int64_t failing;
    bool is_truncated;
};

static struct qo_request *
make_read(const struct ctl *ctl, const char *method, const struct machine *machine)
{
    char name[QO_NAME_MAX + 1];
    (void)snprintf(name, sizeof name, "%.*s", BYTES_FORMAT(machine_name(machine)));
    struct qo_request *request = qo_request_new(method, QO_EFFECT_NONE);
    ctl_set_consistency(ctl, request);
    (void)qo_request_set_text(request, "machine", name);
    return request;
}

/* -- One state ------------------------------------------------------------------------------- */

/* Sets `is_dead` and `has_retries`. Returns false if the state is final in every version. */
static bool
classify_state(struct live_state *state)
{
    bool is_live = false;
    state->is_dead = fnmatch("*DEAD", state->name, 0) == 0; /* As in the shipped alert. */
    for (const struct machine *version = state->latest; version != NULL;
         version = lineage_before(version)) {
        int32_t index =
            lineage_find(state->latest, LINEAGE_STATE, version, bytes_text(state->name));
        if (index >= 0 && !machine_state_final(version, (uint16_t)index)) {
            is_live = true;
            state->has_retries =
                state->has_retries ||
                (!state->is_dead && attempts_is_retry_state(version, (uint16_t)index));
        }
    }
    return is_live;
}

static void
count_if_failing(void *context, const struct qo_order *order, const struct diagnosis *diagnosis)
{
    struct live_state *state = context;
    (void)order;
    state->failing += diagnosis->attempts.is_failing ? 1 : 0;
}

static int
count_failing(struct ctl *ctl, struct live_state *state, const struct qo_order *orders,
              size_t count)
{
    const struct qo_order *candidates[SAMPLE_ORDERS];
    size_t found = 0;
    for (size_t i = 0; i < count && i < SAMPLE_ORDERS; i++) {
        if (json_object_get(state->examined, orders[i].id) != NULL) {
            state->is_truncated = false; /* The two samples overlap. */
        } else if (orders[i].version >= ATTEMPTS_VERSION_MIN) {
            candidates[found++] = &orders[i];
        }
        json_set(state->examined, orders[i].id, json_true());
    }
    return diagnosis_read_all(ctl, state->latest, candidates, found, count_if_failing, state);
}

static int
sample_state(struct ctl *ctl, struct live_state *state, bool newest)
{
    struct qo_request *request = make_read(ctl, "order.list", state->latest);
    (void)qo_request_set_text(request, "state", state->name);
    (void)qo_request_set_integer(request, "limit", SAMPLE_ORDERS);
    (void)qo_request_set_boolean(request, "descending", newest);
    struct qo_result *result = ctl_call(ctl, request);
    int status = ctl_check_result(ctl, result);
    size_t count = 0;
    const struct qo_order *orders = qo_result_orders(result, &count);
    for (size_t i = 0; i < count; i++) { /* Imported orders are not listed by age. */
        if (state->oldest_us == 0 || orders[i].entered_at_us < state->oldest_us) {
            state->oldest_us = orders[i].entered_at_us;
        }
    }
    if (count > 0 && !newest) {
        state->is_truncated = state->has_retries && qo_result_page(result)->cursor != NULL;
    }
    if (state->has_retries && status == EXIT_OK) {
        status = count_failing(ctl, state, orders, count);
    }
    qo_result_free(result);
    qo_request_free(request);
    return status;
}

static json_t *
make_state_row(const struct overview *overview, const struct live_state *state)
{
    bool is_table = overview->ctl->format == FORMAT_TABLE;
    json_t *row = json_object();
    json_set(row, "machine", json_bytes(machine_name(state->latest)));
    json_set(row, "state", json_text(state->name));
    json_set(row, "orders", json_integer(state->orders));
    json_set(row, "oldest_entered_at", json_integer(state->oldest_us));
    json_set(row, "failing",
             is_table && state->is_truncated ? json_sprintf("%lld+", (long long)state->failing)
                                             : json_integer(state->failing));
    json_set(row, "truncated", json_boolean(state->is_truncated));
    json_set(row, "dead_letters", json_integer(state->is_dead ? state->orders : 0));
    if (is_table) {
        int64_t age_us = clock_wall_us() - state->oldest_us;
        json_set(row, "age", json_integer(age_us > 0 ? age_us : 0));
    }
    return row;
}

static int
add_state(struct overview *overview, struct live_state *state)
{
    state->examined = json_object();
    int status = sample_state(overview->ctl, state, false);
    if (status == EXIT_OK && state->is_truncated) {
        status = sample_state(overview->ctl, state, true);
    }
    if (state->oldest_us != 0) { /* All orders may have left since the count. */
        json_add(overview->rows, make_state_row(overview, state));
    }
    json_decref(state->examined);
    return status;
}

/* -- All machines ---------------------------------------------------------------------------- */

/* Adds up the counts under all names of a renamed state, because lists combine them too. */
static json_t *
merge_counts(const struct machine *latest, const struct qo_result *result)
{
    json_t *counts = json_of_key(result, "states"), *merged = json_object(), *count = NULL;
    const char *state = NULL;
    json_object_foreach(counts, state, count)
    {
        json_t *name = json_bytes(lineage_last_name(latest, LINEAGE_STATE, bytes_text(state)));
        json_int_t sum =
            json_integer_at(merged, json_string_value(name)) + json_integer_value(count);
        json_set(merged, json_string_value(name), json_integer(sum));
        json_decref(name);
    }
    json_decref(counts);
    return merged;
}

static int
add_machine(struct overview *overview, const struct machine *latest)
{
    struct qo_request *request = make_read(overview->ctl, "order.count", latest);
    struct qo_result *result = ctl_call(overview->ctl, request);
    const struct qo_failure *failure = qo_result_failure(result);
    bool is_hidden =
        failure != NULL && failure->needs != NULL && strcmp(failure->needs, "machine") == 0;
    overview->hidden += is_hidden ? 1 : 0;
    int status = is_hidden ? EXIT_OK : ctl_check_result(overview->ctl, result);
    json_t *counts = failure == NULL ? merge_counts(latest, result) : NULL, *count = NULL;
    const char *name = NULL;
    json_object_foreach(counts, name, count)
    {
        struct live_state state = {
            .latest = latest, .name = name, .orders = json_integer_value(count)};
        if (status == EXIT_OK && classify_state(&state)) {
            status = add_state(overview, &state);
        }
    }
    json_decref(counts);
    qo_result_free(result);
    qo_request_free(request);
    return status;
}

int
overview_print(struct ctl *ctl)
{
    struct overview overview = {.ctl = ctl, .rows = json_array()};
    struct catalog catalog;
    int status = catalog_open(&catalog, ctl, NULL) ? EXIT_OK : catalog_report_failure(&catalog);
    for (uint32_t i = 0; i < catalog.stored && status == EXIT_OK; i++) {
        const struct machine *machine =
            registry_get(catalog.registry, REGISTRY_PUBLISHED, i)->machine;
        if (machine == catalog_latest(&catalog, machine_name(machine))) {
            status = add_machine(&overview, machine);
        }
    }
    if (status == EXIT_OK) {
        ctl_print_rows(ctl, overview.rows, columns, sizeof columns / sizeof columns[0]);
    }
    if (status == EXIT_OK && overview.hidden > 0) {
        (void)fflush(stdout);
        fprintf(stderr, "Machines that your token does not cover: %u.\n", overview.hidden);
    }
    json_decref(overview.rows);
    catalog_close(&catalog);
    return status;
}
