/* Calls to the cluster, and the hold. See copy.h. Thread: the worker. */
#include <stdio.h>
#include <string.h>

#include "common/clock.h"
#include "postgres/copy.h"
#include "tools/options.h"
#include "tools/results.h"

/* Returns NULL if the relay is stopping, or if the cluster has been replaced. */
static struct qo_result *
call_until_final(struct copy *copy, const struct qo_request *request)
{
    do {
        struct qo_result *result = qo_call(copy->relay->client, request);
        if (qo_result_code(result) == QO_CODE_WRONG_CLUSTER) {
            relay_log("%s If the cluster was restored with a new id, start the relay again with "
                      "--start-over. That deletes the orders that the restore has lost, so first "
                      "follow the steps in docs/operate/postgres.md",
                      qo_result_failure(result)->message);
            qo_result_free(result);
            copy->status = EXIT_ERROR;
            return NULL;
        }
        result = relay_keep_final(result);
        if (result != NULL) {
            if (!copy->history.is_lagging) {
                relay_resolved(SUBJECT_CLUSTER, "the cluster is available");
            }
            return result;
        }
        relay_pause(copy->relay, RELAY_RETRY_MS);
    } while (!relay_is_stopping(copy->relay));
    return NULL;
}

/* Returns `result` if it is a success. Otherwise records the refusal, and frees it. */
static struct qo_result *
keep_success(struct copy *copy, const char *action, struct qo_result *result)
{
    if (result == NULL || qo_result_code(result) == QO_CODE_OK) {
        return result;
    }
    if (qo_result_code(result) == QO_CODE_POSITION_LOST) {
        copy->is_lost = true;
    } else {
        copy->status = relay_fail(copy->relay, action, result);
    }
    qo_result_free(result);
    return NULL;
}

struct qo_result *
cluster_call(struct copy *copy, const char *action, const struct qo_request *request)
{
    return keep_success(copy, action, call_until_final(copy, request));
}

struct qo_result *
cluster_read(struct copy *copy, const struct qo_request *request)
{
    struct qo_result *page = cluster_call(copy, "read the data for", request);
    if (page != NULL && !catalog_update(copy)) {
        qo_result_free(page);
        return NULL;
    }
    return page;
}

struct qo_result *
cluster_read_feed(struct copy *copy, const struct qo_request *request)
{
    enum history_result result = HISTORY_UNKNOWN;
    do {
        struct qo_result *page = cluster_read(copy, request);
        if (page == NULL) {
            return NULL;
        }
        result = history_check(&copy->history, copy->relay);
        if (result == HISTORY_INTACT) {
            return page;
        }
        qo_result_free(page);
    } while (result == HISTORY_UNKNOWN && !relay_is_stopping(copy->relay));
    if (result == HISTORY_REVERTED) {
        /* If only uncommitted events are lost, the next session can continue. */
        copy->is_lost = true;
        catalog_clear(&copy->catalog);
    }
    return NULL;
}

bool
cluster_identify(struct copy *copy, uint64_t *high_seq_out)
{
    const struct qo_request hello = {.method = QO_METHOD_HELLO};
    const struct qo_request read = {.method = QO_METHOD_FEED_READ, .from_seq = QO_SEQ_NEXT};
    struct qo_result *result = cluster_call(copy, "identify the cluster for", &hello);
    if (result == NULL) {
        return false;
    }
    (void)snprintf(copy->cluster_id, sizeof copy->cluster_id, "%s",
                   qo_result_hello(result)->cluster_id);
    qo_result_free(result);
    result = cluster_call(copy, "read the feed for", &read);
    if (result == NULL) {
        return false;
    }
    if (copy->epoch != qo_result_page(result)->epoch) {
        /* After a restore, the definitions and the hold are those of the backup. */
        catalog_clear(&copy->catalog);
        copy->holds_everything = false;
        copy->held_us = 0;
    }
    copy->epoch = qo_result_page(result)->epoch;
    *high_seq_out = qo_result_page(result)->high_seq;
    qo_result_free(result);
    return true;
}

json_t *
cluster_read_retention(struct copy *copy)
{
    struct qo_request *request = qo_request_new("keep.status", QO_EFFECT_NONE);
    struct qo_result *status = cluster_call(copy, "read the machines for", request);
    json_t *machines = status != NULL ? json_of_key(status, "machines") : NULL;
    qo_request_free(request);
    qo_result_free(status);
    return machines;
}

/* -- The hold -------------------------------------------------------------------------------- */

/* The cluster may have been reverted during an outage, so only a new session may retry. */
static struct qo_result *
try_once(struct copy *copy, const char *action, const struct qo_request *request)
{
    return keep_success(copy, action, relay_try(copy->relay, request));
}

/* The relay's hold covers all machines, so a hold for one machine has another purpose. */
static bool
check_hold_name(struct copy *copy)
{
    struct qo_request *request = qo_request_new("keep.status", QO_EFFECT_NONE);
    struct qo_result *status = try_once(copy, "read the hold", request);
    qo_request_free(request);
    if (status == NULL) {
        return false;
    }
    json_t *holds = json_of_key(status, "holds");
    for (size_t i = 0; i < json_array_size(holds); i++) {
        json_t *hold = json_array_get(holds, i);
        const char *name = json_string_value(json_object_get(hold, "name"));
        bool is_same = name != NULL && strcmp(name, copy->relay->name) == 0;
        if (is_same && json_is_string(json_object_get(hold, "machine"))) {
            relay_log("the hold '%s' exists, and covers only one machine; use another name", name);
            copy->status = EXIT_ERROR;
        } else if (is_same && copy->has_new_tables) {
            relay_log("warning: the hold '%s' exists, at seq %lld, and the relay will move it; if "
                      "it has another purpose, set it again under another name now",
                      name, (long long)json_integer_value(json_object_get(hold, "seq")));
        }
    }
    copy->has_new_tables = false;
    json_decref(holds);
    qo_result_free(status);
    return copy->status == EXIT_OK;
}

static bool
put_hold(struct copy *copy, bool holds_everything)
{
    if (copy->held_us == 0 && !check_hold_name(copy)) {
        return false;
    }
    struct qo_request *request = qo_request_new("keep.hold", QO_EFFECT_WRITE);
    (void)qo_request_set_text(request, "name", copy->relay->name);
    if (!holds_everything) {
        (void)qo_request_set_integer(request, "seq", (int64_t)copy->position_seq);
    }
    struct qo_result *result = try_once(copy, "set the hold", request);
    qo_request_free(request);
    if (result == NULL) {
        return false;
    }
    copy->holds_everything = holds_everything;
    copy->held_seq = (uint64_t)integer_of_key(result, "seq");
    copy->held_us = holds_everything ? 0 : clock_monotonic_us();
    qo_result_free(result);
    return true;
}

bool
cluster_hold_everything(struct copy *copy)
{
    /* Each call leaves an audit record, and a session may fail every second. */
    return copy->holds_everything || put_hold(copy, true);
}

bool
cluster_move_hold(struct copy *copy)
{
    return put_hold(copy, false);
}
