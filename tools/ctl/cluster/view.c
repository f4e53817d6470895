/* See view.h. Thread: main. */
#include "cluster/view.h"

#include <poll.h>
#include <string.h>

#include "calls.h"
#include "common/assert.h"
#include "common/clock.h"
#include "common/limits.h"
#include "tools/json.h"
#include "tools/results.h"

enum { MEMBER_TIMEOUT_MS = 1000, STALL_POLL_MS = 20 };

/* Returns the answering node's own row in its list of members, or NULL. */
static json_t *
find_own_row(json_t *answer)
{
    size_t index = 0;
    json_t *row = NULL;
    json_array_foreach(json_object_get(answer, "members"), index, row)
    {
        if (json_integer_at(row, "id") == json_integer_at(answer, "node_id")) {
            return row;
        }
    }
    return NULL;
}

static bool
is_from_leader(json_t *answer)
{
    const char *state = json_string_value(json_object_get(find_own_row(answer), "state"));
    return state != NULL && strcmp(state, "leader") == 0;
}

const char *
view_leader(json_t *answer)
{
    return json_string_value(json_object_get(answer, "leader"));
}

/* Ranks the status answers of members in the same Raft term. The leader's own answer ranks highest,
 * followed by answers that name a leader. */
static int
rank_answer(json_t *answer)
{
    return is_from_leader(answer) ? 2 : view_leader(answer) != NULL ? 1 : 0;
}

json_t *
view_newest(json_t *answers)
{
    size_t index = 0;
    json_t *answer = NULL;
    json_t *newest = json_array_get(answers, 0);
    QO_PRE(newest != NULL);
    json_array_foreach(answers, index, answer)
    {
        json_int_t term = json_integer_at(answer, "term");
        json_int_t newest_term = json_integer_at(newest, "term");
        if (term > newest_term ||
            (term == newest_term && rank_answer(answer) > rank_answer(newest))) {
            newest = answer;
        }
    }
    return newest;
}

/* Returns the row in which member `id` describes itself, or NULL if that member has not
 * answered. */
static json_t *
find_answer_of(json_t *answers, json_int_t id)
{
    size_t index = 0;
    json_t *answer = NULL;
    json_array_foreach(answers, index, answer)
    {
        if (json_integer_at(answer, "node_id") == id) {
            return find_own_row(answer);
        }
    }
    return NULL;
}

/* Copies the value of a key from `own` to `row`. Sets it to null if `own` is NULL. */
static void
copy_own_value(json_t *row, json_t *own, const char *key)
{
    json_set(row, key, own != NULL ? json_incref(json_object_get(own, key)) : json_null());
}

json_t *
view_merge(json_t *answers)
{
    json_t *newest = view_newest(answers);
    json_int_t committed = json_integer_at(find_own_row(newest), "committed_index");
    json_t *rows = json_array();
    size_t index = 0;
    json_t *member = NULL;
    json_array_foreach(json_object_get(newest, "members"), index, member)
    {
        json_t *own = find_answer_of(answers, json_integer_at(member, "id"));
        json_t *row = json_copy(member);
        json_int_t lag = committed - json_integer_at(own, "applied_index");
        if (!json_is_string(json_object_get(row, "state"))) { /* Only a leader sends all states. */
            json_set(row, "state",
                     own != NULL ? json_incref(json_object_get(own, "state"))
                                 : json_string("unreachable"));
        }
        copy_own_value(row, own, "applied_index");
        copy_own_value(row, own, "committed_index");
        if (!is_from_leader(newest)) {
            json_set(row, "lag", json_null());
        } else if (own != NULL) {
            json_set(row, "lag", json_integer(lag > 0 ? lag : 0));
        }
        json_add(rows, row);
    }
    return rows;
}

/* -- Asking ---------------------------------------------------------------------------------- */

static void
add_addresses(struct endpoints *endpoints, json_t *answer)
{
    size_t index = 0;
    json_t *member = NULL;
    json_array_foreach(json_object_get(answer, "members"), index, member)
    {
        const char *address = json_string_value(json_object_get(member, "address"));
        if (address != NULL) {
            endpoints_add(endpoints, bytes_text(address));
        }
    }
}

json_t *
view_ask_all(struct ctl *ctl, json_t *first)
{
    struct endpoints endpoints = ctl->endpoints;
    json_t *answers = json_array();
    uint32_t timeout_ms = ctl->timeout_ms;
    ctl->timeout_ms = timeout_ms < MEMBER_TIMEOUT_MS ? timeout_ms : MEMBER_TIMEOUT_MS;
    json_add(answers, json_incref(first));
    add_addresses(&endpoints, first);
    for (uint32_t i = 0; i < endpoints.count; i++) { /* Each answer may add endpoints. */
        struct qo_request request = {.method = QO_METHOD_STATUS, .node = endpoints.items[i]};
        if (endpoints_probe(endpoints.items[i], MEMBER_TIMEOUT_MS) != 0) {
            continue;
        }
        struct qo_result *result = ctl_call(ctl, &request);
        if (result != NULL && qo_result_status(result) != NULL) {
            json_t *answer = json_of_result(result);
            add_addresses(&endpoints, answer);
            json_add(answers, answer);
        }
        qo_result_free(result);
    }
    ctl->timeout_ms = timeout_ms;
    return answers;
}

/* Reports whether `answer` is from a leader whose last entry no majority has stored. */
static bool
waits_for_majority(json_t *answer)
{
    size_t index = 0, voters = 0, behind = 0;
    json_t *member = NULL, *own = find_own_row(answer);
    json_array_foreach(json_object_get(answer, "members"), index, member)
    {
        const char *role = json_string_value(json_object_get(member, "role"));
        if (role != NULL && strcmp(role, "voter") == 0) {
            json_t *lag = json_object_get(member, "lag");
            voters++;
            behind += member != own && (!json_is_integer(lag) || json_integer_value(lag) > 0);
        }
    }
    return is_from_leader(answer) && voters - behind <= voters / 2;
}

static bool
still_waits(struct ctl *ctl, json_t *first)
{
    struct qo_request request = {
        .method = QO_METHOD_STATUS, .node = view_leader(first), .deadline_ms = MEMBER_TIMEOUT_MS};
    struct qo_result *result = ctl_look_up(ctl, &request);
    json_t *answer = result != NULL ? json_of_result(result) : NULL;
    bool waits =
        waits_for_majority(answer) && json_integer_at(find_own_row(answer), "committed_index") ==
                                          json_integer_at(find_own_row(first), "committed_index");
    json_decref(answer);
    qo_result_free(result);
    return waits;
}

bool
view_is_stalled(struct ctl *ctl, json_t *answer)
{
    int64_t until_us = clock_monotonic_us() + QO_COMMIT_STALL_MS * INT64_C(1000);
    bool waits = waits_for_majority(answer);
    while (waits && clock_monotonic_us() < until_us) {
        (void)poll(NULL, 0, STALL_POLL_MS);
        waits = still_waits(ctl, answer);
    }
    return waits;
}

json_t *
view_members(struct ctl *ctl, const struct qo_result *first)
{
    json_t *answer = json_of_result(first);
    json_t *answers = view_ask_all(ctl, answer);
    json_t *members = json_incref(json_object_get(view_newest(answers), "members"));
    json_decref(answers);
    json_decref(answer);
    return members;
}
