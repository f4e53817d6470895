/* `quorderctl consumer put`. Thread: main. */
#include <stdio.h>
#include <string.h>

#include "calls.h"
#include "cli/attributes.h"
#include "cli/delays.h"
#include "cli/failures.h"
#include "commands.h"
#include "consumers/consumers.h"
#include "tools/json.h"
#include "tools/results.h"

/* -- Options --------------------------------------------------------------------------------- */

static json_t *
trimmed(const char *text, size_t size)
{
    size_t start = 0;
    while (start < size && (text[start] == ' ' || text[start] == '\t')) {
        start++;
    }
    while (size > start && (text[size - 1] == ' ' || text[size - 1] == '\t')) {
        size--;
    }
    return json_bytes(bytes_make(text + start, size - start));
}

/* Reads names such as "shop,email". An empty string is an empty list. */
static json_t *
read_names(const char *text)
{
    json_t *names = json_array();
    while (*text != '\0') {
        size_t size = strcspn(text, ",");
        json_add(names, trimmed(text, size));
        text += size + (text[size] == ',');
    }
    return names;
}

/* The messages do not repeat the option, since it may contain a key. */
static bool
read_header(const char *text, json_t *headers)
{
    const char *colon = strchr(text, ':');
    json_t *whole = json_string(text);
    bool is_valid = whole != NULL && colon != NULL;
    json_decref(whole);
    if (!is_valid) {
        fprintf(stderr, "quorderctl: --header must have the form 'NAME: VALUE', in UTF-8.\n");
        return false;
    }
    json_t *name = json_stringn(text, (size_t)(colon - text));
    is_valid = json_object_get(headers, json_string_value(name)) == NULL;
    if (is_valid) {
        json_set(headers, json_string_value(name), trimmed(colon + 1, strlen(colon + 1)));
    } else {
        fprintf(stderr, "quorderctl: --header has the same name twice; remove one of them.\n");
    }
    json_decref(name);
    return is_valid;
}

/* Returns whether an option was given once, with an empty string. That removes a kept value. */
static bool
is_removal(const char *const values[], uint32_t count)
{
    return count == 1 && values[0][0] == '\0';
}

static bool
set_headers(const struct ctl *ctl, struct qo_request *request)
{
    json_t *headers = json_object();
    uint32_t count = is_removal(ctl->headers, ctl->headers_count) ? 0 : ctl->headers_count;
    bool is_valid = true;
    for (uint32_t i = 0; i < count && is_valid; i++) {
        is_valid = read_header(ctl->headers[i], headers);
    }
    consumer_set_json(request, "headers", headers);
    return is_valid;
}

static bool
set_delays(const struct ctl *ctl, struct qo_request *request)
{
    json_t *delays = json_array();
    bool is_valid = delays_read(ctl->retry, delays);
    consumer_set_json(request, "retry_ms", delays);
    return is_valid;
}

static bool
set_lease(const struct ctl *ctl, struct qo_request *request)
{
    uint64_t ms = 0;
    if (!parse_duration_ms("--lease", ctl->lease, QO_CONSUMER_LEASE_MS_MAX, &ms)) {
        return false;
    }
    if (ms < QO_CONSUMER_LEASE_MS_MIN) {
        fprintf(stderr, "quorderctl: --lease must be at least %ums\n", QO_CONSUMER_LEASE_MS_MIN);
        return false;
    }
    (void)qo_request_set_integer(request, "lease_ms", (int64_t)ms);
    return true;
}

static bool
set_match(struct ctl *ctl, struct qo_request *request)
{
    struct qo_attributes *match = NULL;
    if (!ctl_read_match_of(ctl, ctl->machines, ctl->machines_count, &match)) {
        return false;
    }
    (void)qo_request_set_attributes(request, "match", match);
    qo_attributes_free(match);
    return true;
}

static void
set_names(struct qo_request *request, const char *key, const char *const names[], uint32_t count)
{
    if (count > 0) {
        (void)qo_request_set_texts(request, key, names, count);
    }
}

/* Returns false after printing which option is invalid. */
static bool
set_options(struct ctl *ctl, struct qo_request *request)
{
    set_names(request, "machines", ctl->machines, ctl->machines_count);
    set_names(request, "states", ctl->states, ctl->states_count);
    set_names(request, "events", ctl->events, ctl->events_count);
    set_names(request, "enters", ctl->enters, ctl->enters_count);
    set_names(request, "resources", ctl->resources, ctl->resources_count);
    if (is_removal(ctl->workers, ctl->workers_count)) {
        consumer_set_json(request, "workers", json_array());
    } else {
        set_names(request, "workers", ctl->workers, ctl->workers_count);
    }
    if (ctl->url != NULL) {
        (void)qo_request_set_text(request, "url", ctl->url);
    }
    if (ctl->include != NULL) {
        consumer_set_json(request, "include", read_names(ctl->include));
    }
    if ((ctl->given & OWN(KEY_SKIP_IMPORTED)) != 0) {
        consumer_set_json(request, "skip_imported", json_true());
    }
    if ((ctl->given & OWN(KEY_CONCURRENCY)) != 0) {
        (void)qo_request_set_integer(request, "concurrency", (int64_t)ctl->concurrency);
    }
    if ((ctl->given & OWN(KEY_FROM_SEQ)) != 0) {
        (void)qo_request_set_integer(request, "from_seq", (int64_t)ctl->from_seq);
    }
    return (ctl->retry == NULL || set_delays(ctl, request)) &&
           (ctl->lease == NULL || set_lease(ctl, request)) &&
           (ctl->headers_count == 0 || set_headers(ctl, request)) &&
           (ctl->matches_count == 0 || set_match(ctl, request));
}

/* -- A new secret ---------------------------------------------------------------------------- */

/* Repeats the parts of a definition that consumer.put would otherwise reset. */
static void
copy_definition(json_t *consumer, struct qo_request *request)
{
    static const char *const keys[] = {"machines", "states",      "events",        "lease_ms",
                                       "retry_ms", "max_leases",  "max_failures",  "skip_dead",
                                       "url",      "enters",      "skip_imported", "match",
                                       "include",  "concurrency", "resources"};
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        json_t *value = json_object_get(consumer, keys[i]);
        if (value != NULL && !json_is_null(value)) {
            consumer_set_json(request, keys[i], json_incref(value));
        }
    }
}

/* Sets the next secret version. The request names the number, so repeating it after a lost answer
 * cannot skip a version. A consumer that the request creates gets a new secret anyway. */
static int
set_new_secret(struct ctl *ctl, struct qo_request *request)
{
    bool is_alone = ctl->given == OWN(KEY_NEW_SECRET);
    struct qo_request *list = consumer_request(ctl, "consumer.list", QO_EFFECT_NONE);
    struct qo_result *result = consumers_call_without_lag(ctl, list);
    bool creates = !is_alone && result != NULL && qo_result_code(result) == QO_CODE_NOT_FOUND;
    int status = creates ? EXIT_OK : ctl_check_result(ctl, result);
    if (status == EXIT_OK && !creates) {
        json_t *consumers = json_of_key(result, "consumers"),
               *consumer = json_array_get(consumers, 0);
        json_int_t version = json_integer_value(json_object_get(consumer, "secret_version"));
        (void)qo_request_set_integer(request, "secret_version", version + 1);
        if (is_alone) {
            copy_definition(consumer, request);
        }
        json_decref(consumers);
    }
    qo_result_free(result);
    qo_request_free(list);
    return status;
}

int
run_consumer_put(struct ctl *ctl)
{
    static const char *const keys[] = {"created", "changed", NULL};
    struct qo_request *request = consumer_request(ctl, "consumer.put", QO_EFFECT_WRITE);
    int status = set_options(ctl, request) ? EXIT_OK : EXIT_USAGE;
    if (status == EXIT_OK && (ctl->given & OWN(KEY_NEW_SECRET)) != 0) {
        status = set_new_secret(ctl, request);
    }
    if (status != EXIT_OK) {
        qo_request_free(request);
        return status;
    }
    return consumer_call(ctl, request, keys);
}
