/* The `consumer` commands, except `consumer run`. A consumer is a named position in the feed, whose
 * events the cluster shares among workers. Thread: main. */
#include <stdio.h>
#include <string.h>

#include "calls.h"
#include "commands.h"
#include "failures.h"
#include "output.h"
#include "tools/json.h"
#include "tools/results.h"
#include "tools/signing.h"

static const struct table_column columns[] = {
    {"NAME", "name", TABLE_PLAIN},       {"STATE", "state", TABLE_PLAIN},
    {"LAG", "lag", TABLE_PLAIN},         {"OLDEST", "oldest_at", TABLE_TIME},
    {"PARKED", "parked", TABLE_PLAIN},   {"DEAD", "dead", TABLE_PLAIN},
    {"WORKERS", "workers", TABLE_PLAIN},
};
static const struct table_column failed_columns[] = {
    {"SEQ", "seq", TABLE_PLAIN},           {"ORDER", "id", TABLE_PLAIN},
    {"ATTEMPTS", "attempts", TABLE_PLAIN}, {"RETRY AT", "retry_at", TABLE_TIME},
    {"ERROR", "error", TABLE_PLAIN},
};
enum {
    COLUMNS = sizeof columns / sizeof columns[0],
    FAILED_COLUMNS = sizeof failed_columns / sizeof failed_columns[0],
    RETRY_TEXT_MAX = 512,
};

static struct qo_request *
make_request(const struct ctl *ctl, const char *method, enum qo_effect effect)
{
    struct qo_request *request = qo_request_new(method, effect);
    if (ctl->arguments_count > 0) {
        (void)qo_request_set_text(request, "name", ctl->arguments[0]);
    }
    return request;
}

/* Sends the request, and prints an object with those keys of the result that `keys` lists. If
 * `keys` is empty, the object is empty, and the table format prints nothing. Frees the request. */
static int
call_and_print(struct ctl *ctl, struct qo_request *request, const char *const keys[])
{
    struct qo_result *result = ctl_call(ctl, request);
    int status = ctl_check_result(ctl, result);
    json_t *object = json_object();
    struct table_column shown[2] = {0};
    uint32_t count = 0;
    for (; status == EXIT_OK && keys[count] != NULL; count++) {
        json_set(object, keys[count], json_of_key(result, keys[count]));
        shown[count] = (struct table_column){keys[count], keys[count], TABLE_PLAIN};
    }
    if (status == EXIT_OK && (count > 0 || ctl->format != FORMAT_TABLE)) {
        ctl_print_object(ctl, object, shown, count);
    }
    json_decref(object);
    qo_result_free(result);
    qo_request_free(request);
    return status;
}

static void
set_raw(struct qo_request *request, const char *key, json_t *value)
{
    struct buf raw = {0};
    (void)json_to_messagepack(value, &raw);
    (void)qo_request_set_raw(request, key, raw.data, raw.size);
    buf_free(&raw);
    json_decref(value);
}

/* -- Definitions ----------------------------------------------------------------------------- */

/* Reads delays such as "1s,10s". */
static bool
read_delays(const char *text, json_t *delays)
{
    char copy[RETRY_TEXT_MAX], *rest = copy;
    if (strlen(text) >= sizeof copy) {
        fprintf(stderr, "quorderctl: --retry is too long.\n");
        return false;
    }
    (void)snprintf(copy, sizeof copy, "%s", text);
    while (rest != NULL) {
        uint64_t ms = 0;
        char *delay = strsep(&rest, ",");
        if (!parse_duration_ms("--retry", delay, QO_CONSUMER_RETRY_MS_MAX, &ms)) {
            return false;
        }
        json_add(delays, json_natural(ms));
    }
    return true;
}

int
run_consumer_put(struct ctl *ctl)
{
    static const char *const keys[] = {"created", "changed", NULL};
    struct qo_request *request = make_request(ctl, "consumer.put", QO_EFFECT_WRITE);
    json_t *delays = json_array();
    if (ctl->retry != NULL && !read_delays(ctl->retry, delays)) {
        json_decref(delays);
        qo_request_free(request);
        return EXIT_USAGE;
    }
    if (ctl->machines_count > 0) {
        (void)qo_request_set_texts(request, "machines", ctl->machines, ctl->machines_count);
    }
    if (ctl->states_count > 0) {
        (void)qo_request_set_texts(request, "states", ctl->states, ctl->states_count);
    }
    if (ctl->events_count > 0) {
        (void)qo_request_set_texts(request, "events", ctl->events, ctl->events_count);
    }
    if (ctl->url != NULL) {
        (void)qo_request_set_text(request, "url", ctl->url);
    }
    if ((ctl->given & OWN(KEY_FROM_SEQ)) != 0) {
        (void)qo_request_set_integer(request, "from_seq", (int64_t)ctl->from_seq);
    }
    if (ctl->retry != NULL) {
        set_raw(request, "retry_ms", json_incref(delays));
    }
    json_decref(delays);
    return call_and_print(ctl, request, keys);
}

/* -- Lists ----------------------------------------------------------------------------------- */

/* Adds two keys for the table: `state`, with the reason if the consumer is stopped, and `workers`,
 * the number of leases. A worker has a lease while it handles events. */
static void
add_summary(json_t *consumer)
{
    const char *stopped = json_string_value(json_object_get(consumer, "stopped"));
    char state[QO_CONSUMER_REASON_MAX + 16];
    (void)snprintf(state, sizeof state, "%s%s",
                   stopped != NULL                                      ? "stopped: "
                   : json_is_true(json_object_get(consumer, "blocked")) ? "blocked"
                                                                        : "running",
                   stopped != NULL ? stopped : "");
    json_set(consumer, "state", json_text(state));
    json_set(consumer, "workers",
             json_natural(json_array_size(json_object_get(consumer, "leases"))));
}

/* Sends and frees the request. Returns the consumers in its result, or NULL after a failure. Sets
 * the exit status. */
static json_t *
fetch_consumers(struct ctl *ctl, struct qo_request *request, int *status_out)
{
    ctl_set_consistency(ctl, request);
    struct qo_result *result = ctl_call(ctl, request);
    *status_out = ctl_check_result(ctl, result);
    json_t *consumers = *status_out == EXIT_OK ? json_of_key(result, "consumers") : NULL;
    size_t index = 0;
    json_t *consumer = NULL;
    json_array_foreach(consumers, index, consumer)
    {
        if (ctl->format == FORMAT_TABLE) {
            add_summary(consumer);
        }
    }
    qo_result_free(result);
    qo_request_free(request);
    return consumers;
}

int
run_consumer_list(struct ctl *ctl)
{
    int status = EXIT_OK;
    json_t *consumers =
        fetch_consumers(ctl, make_request(ctl, "consumer.list", QO_EFFECT_NONE), &status);
    if (consumers != NULL) {
        ctl_print_rows(ctl, consumers, columns, COLUMNS);
        json_decref(consumers);
    }
    return status;
}

int
run_consumer_status(struct ctl *ctl)
{
    int status = EXIT_OK;
    json_t *consumers =
        fetch_consumers(ctl, make_request(ctl, "consumer.list", QO_EFFECT_NONE), &status);
    if (consumers == NULL) {
        return status;
    }
    struct qo_request *request = make_request(ctl, "consumer.parked", QO_EFFECT_NONE);
    ctl_set_consistency(ctl, request);
    struct qo_result *result = ctl_call(ctl, request);
    status = ctl_check_result(ctl, result);
    if (status == EXIT_OK) {
        json_t *consumer = json_array_get(consumers, 0), *failed = json_of_key(result, "parked");
        if (ctl->format != FORMAT_TABLE) {
            json_set(consumer, "failed", json_incref(failed));
        }
        ctl_print_object(ctl, consumer, columns, COLUMNS);
        if (ctl->format == FORMAT_TABLE && json_array_size(failed) > 0) {
            printf("\n");
            ctl_print_rows(ctl, failed, failed_columns, FAILED_COLUMNS);
        }
        json_decref(failed);
    }
    qo_result_free(result);
    qo_request_free(request);
    json_decref(consumers);
    return status;
}

int
run_consumer_secret(struct ctl *ctl)
{
    struct signing_key key;
    char text[SIGNING_SECRET_SIZE];
    int status = EXIT_OK;
    if (ctl->key_path == NULL) {
        fprintf(stderr, "quorderctl: consumer secret requires --key.\n");
        return EXIT_USAGE;
    }
    if (!signing_key_read("quorderctl", ctl->key_path, &key)) {
        return EXIT_ERROR;
    }
    json_t *consumers =
        fetch_consumers(ctl, make_request(ctl, "consumer.list", QO_EFFECT_NONE), &status);
    if (consumers == NULL) {
        return status;
    }
    json_t *version = json_object_get(json_array_get(consumers, 0), "secret_version");
    struct sha256 secret =
        signing_secret(&key, ctl->arguments[0], (uint32_t)json_integer_value(version));
    signing_secret_text(&secret, text);
    json_decref(consumers);
    if (ctl->format == FORMAT_TABLE) {
        printf("%s\n", text);
    } else {
        static const struct table_column column = {"SECRET", "secret", TABLE_PLAIN};
        json_t *object = json_pack("{s:s}", "secret", text);
        ctl_print_object(ctl, object, &column, 1);
        json_decref(object);
    }
    return EXIT_OK;
}

/* -- Operation ------------------------------------------------------------------------------- */

/* Calls the method for the events whose seqs follow the consumer's name on the command line. If
 * there are none, the parameter `seqs` is omitted, which means all failed events. */
static int
handle_events(struct ctl *ctl, const char *method)
{
    static const char *const keys[] = {"count", NULL};
    struct qo_request *request = make_request(ctl, method, QO_EFFECT_WRITE);
    json_t *seqs = json_array();
    for (int i = 1; i < ctl->arguments_count; i++) {
        uint64_t seq = 0;
        if (!parse_natural("SEQ", ctl->arguments[i], 1, INT64_MAX, &seq)) {
            json_decref(seqs);
            qo_request_free(request);
            return EXIT_USAGE;
        }
        json_add(seqs, json_natural(seq));
    }
    if (ctl->arguments_count > 1) {
        set_raw(request, "seqs", json_incref(seqs));
    }
    json_decref(seqs);
    return call_and_print(ctl, request, keys);
}

int
run_consumer_retry(struct ctl *ctl)
{
    return handle_events(ctl, "consumer.retry");
}

int
run_consumer_skip(struct ctl *ctl)
{
    return handle_events(ctl, "consumer.skip");
}

static const char *const no_keys[] = {NULL};

int
run_consumer_reset(struct ctl *ctl)
{
    if ((ctl->given & OWN(KEY_FROM_SEQ)) == 0) {
        fprintf(stderr, "quorderctl: consumer reset requires --from-seq.\n");
        return EXIT_USAGE;
    }
    struct qo_request *request = make_request(ctl, "consumer.reset", QO_EFFECT_WRITE);
    (void)qo_request_set_integer(request, "from_seq", (int64_t)ctl->from_seq);
    return call_and_print(ctl, request, no_keys);
}

int
run_consumer_stop(struct ctl *ctl)
{
    struct qo_request *request = make_request(ctl, "consumer.stop", QO_EFFECT_WRITE);
    if (ctl->reason != NULL) {
        (void)qo_request_set_text(request, "reason", ctl->reason);
    }
    return call_and_print(ctl, request, no_keys);
}

int
run_consumer_start(struct ctl *ctl)
{
    return call_and_print(ctl, make_request(ctl, "consumer.start", QO_EFFECT_WRITE), no_keys);
}

int
run_consumer_remove(struct ctl *ctl)
{
    return call_and_print(ctl, make_request(ctl, "consumer.remove", QO_EFFECT_WRITE), no_keys);
}
