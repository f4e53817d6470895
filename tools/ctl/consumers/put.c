/* `quorderctl consumer put` and `consumer update`. Both send consumer.put, which replaces the
 * definition, so an update repeats the stored settings. Thread: main. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "calls.h"
#include "cli/attributes.h"
#include "cli/consent.h"
#include "cli/delays.h"
#include "cli/failures.h"
#include "cli/previous.h"
#include "commands.h"
#include "consumers/consumers.h"
#include "consumers/url.h"
#include "tools/json.h"
#include "tools/results.h"

/* -- Options --------------------------------------------------------------------------------- */

static int
count_settings(const struct ctl *ctl)
{
    return ctl->given_count - ctl->given[KEY_ACCEPT];
}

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
set_match(struct ctl *ctl, const char *const machines[], uint32_t count, struct qo_request *request)
{
    struct qo_attributes *match = NULL;
    if (ctl->matches_count == 0) {
        return true;
    }
    if (!ctl_read_match_of(ctl, machines, count, &match)) {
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

/* Sets all options except --header, --match and --new-secret, which can depend on the stored
 * consumer. Returns false after printing which option is invalid. */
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
    if (ctl->given[KEY_SKIP_IMPORTED]) {
        consumer_set_json(request, "skip_imported", json_true());
    }
    if (ctl->given[KEY_CONCURRENCY]) {
        (void)qo_request_set_integer(request, "concurrency", (int64_t)ctl->concurrency);
    }
    if (ctl->given[KEY_FROM_SEQ]) {
        (void)qo_request_set_integer(request, "from_seq", (int64_t)ctl->from_seq);
    }
    return (ctl->retry == NULL || set_delays(ctl, request)) &&
           (ctl->lease == NULL || set_lease(ctl, request));
}

/* -- The stored consumer --------------------------------------------------------------------- */

/* Returns the result of consumer.list, like ctl_call(). `stored_out` is NULL after a failure. */
static struct qo_result *
fetch_stored(struct ctl *ctl, json_t **stored_out)
{
    struct qo_request *list = consumer_request(ctl, "consumer.list", QO_EFFECT_NONE);
    struct qo_result *result = consumers_call_without_lag(ctl, list);
    *stored_out = consumer_of_result(result);
    qo_request_free(list);
    return result;
}

/* The request names the number, so a retry after a lost response cannot skip a version. */
static void
set_next_secret(const json_t *stored, struct qo_request *request)
{
    (void)qo_request_set_integer(request, "secret_version",
                                 json_integer_at(stored, "secret_version") + 1);
}

/* Prints the settings that the command has replaced, and returns whether there were any. It reads
 * the consumer again, because the node decides the defaults, and which headers stay. */
static bool
print_replaced(struct ctl *ctl, const json_t *before)
{
    json_t *after = NULL;
    qo_result_free(fetch_stored(ctl, &after));
    bool has_replaced = consumer_print_previous(ctl, before, after);
    json_decref(after);
    return has_replaced;
}

enum put_outcome { PUT_UNCHANGED, PUT_CHANGED, PUT_CREATED };

/* Sends the request, and prints its result. Returns the exit status. */
static int
send_definition(struct ctl *ctl, struct qo_request *request, enum put_outcome *outcome_out)
{
    static const char *const keys[] = {"created", "changed", NULL};
    uint32_t accepted = 0;
    *outcome_out = PUT_UNCHANGED;
    if (!consent_read(ctl, 1U << HAZARD_FILTER, &accepted)) {
        return EXIT_USAGE;
    }
    struct qo_result *result = consent_call(ctl, request, accepted);
    struct qo_value created = {0}, changed = {0};
    int status = consumer_print_result(ctl, result, keys);
    if (status == EXIT_OK) {
        (void)qo_result_value(result, "created", &created);
        (void)qo_result_value(result, "changed", &changed);
    }
    *outcome_out = created.boolean ? PUT_CREATED : changed.boolean ? PUT_CHANGED : PUT_UNCHANGED;
    qo_result_free(result);
    (void)fflush(stdout);
    return status;
}

/* -- consumer update ------------------------------------------------------------------------- */

/* An empty string removes a filter or the URL: the option stays given, but has no value. */
static void
clear_empty_options(struct ctl *ctl)
{
    const struct {
        const char *const *values;
        uint32_t *count;
    } lists[] = {{ctl->machines, &ctl->machines_count},   {ctl->states, &ctl->states_count},
                 {ctl->events, &ctl->events_count},       {ctl->enters, &ctl->enters_count},
                 {ctl->resources, &ctl->resources_count}, {ctl->matches, &ctl->matches_count}};
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        if (is_removal(lists[i].values, *lists[i].count)) {
            *lists[i].count = 0;
        }
    }
    if (ctl->url != NULL && ctl->url[0] == '\0') {
        ctl->url = NULL;
    }
}

/* Repeats the settings that consumer.put would otherwise reset. The node keeps the secret, workers
 * and headers itself, so omitting them preserves a concurrent change. */
static void
copy_settings(const struct ctl *ctl, const json_t *stored, int64_t shards,
              struct qo_request *request)
{
    static const struct {
        const char *key;
        int option; /* 0 if the setting has none. */
    } settings[] = {
        {"machines", KEY_MACHINE},
        {"states", KEY_STATE},
        {"events", KEY_EVENT},
        {"enters", KEY_ENTERS},
        {"resources", KEY_RESOURCE},
        {"match", KEY_MATCH},
        {"skip_imported", KEY_SKIP_IMPORTED},
        {"include", KEY_INCLUDE},
        {"concurrency", KEY_CONCURRENCY},
        {"lease_ms", KEY_LEASE},
        {"retry_ms", KEY_RETRY},
        {"url", KEY_URL},
        {"max_failures", 0},
        {"skip_dead", 0},
    };
    for (size_t i = 0; i < sizeof settings / sizeof settings[0]; i++) {
        json_t *value = json_object_get(stored, settings[i].key);
        if (!ctl->given[settings[i].option] && value != NULL && !json_is_null(value)) {
            consumer_set_json(request, settings[i].key, json_incref(value));
        }
    }
    /* The default is listed as the number of shards. Storing that would count as a change. */
    if (json_integer_at(stored, "max_leases") != shards) {
        (void)qo_request_set_integer(request, "max_leases", json_integer_at(stored, "max_leases"));
    }
    if (ctl->given[KEY_NEW_SECRET]) {
        set_next_secret(stored, request);
    }
}

/* The values get their types from the machines that the consumer selects after the update. */
static bool
update_match(struct ctl *ctl, const json_t *stored, struct qo_request *request)
{
    if (ctl->given[KEY_MACHINE]) {
        return set_match(ctl, ctl->machines, ctl->machines_count, request);
    }
    const json_t *list = json_object_get(stored, "machines");
    uint32_t count = (uint32_t)json_array_size(list);
    const char **machines = (const char **)mem_alloc((count + 1) * sizeof *machines);
    for (uint32_t i = 0; i < count; i++) {
        machines[i] = json_string_value(json_array_get(list, i));
    }
    bool is_valid = set_match(ctl, machines, count, request);
    mem_free((void *)machines);
    return is_valid;
}

/* Reports whether --url has another host. Without a stored URL, the headers' host is unknown. */
static bool
changes_host(const struct ctl *ctl, const json_t *stored)
{
    const char *text = json_string_value(json_object_get(stored, "url"));
    struct consumer_url old, now;
    if (ctl->url == NULL || !consumer_url_parse(bytes_text(ctl->url), &now)) {
        return false; /* The node rejects an invalid URL. */
    }
    return text == NULL || !consumer_url_parse(bytes_text(text), &old) ||
           old.host.size != now.host.size ||
           strncasecmp((const char *)old.host.data, (const char *)now.host.data, now.host.size) !=
               0;
}

static bool
replaces_header(const struct ctl *ctl, const char *name)
{
    size_t size = strlen(name);
    for (uint32_t i = 0; i < ctl->headers_count; i++) {
        const char *given = ctl->headers[i];
        if (given[0] == '\0' || (strncasecmp(given, name, size) == 0 && given[size] == ':')) {
            return true;
        }
    }
    return false;
}

/* Adds the stored headers that no option replaces. They may be credentials, so another host never
 * inherits them. */
static bool
keep_headers(const struct ctl *ctl, const json_t *stored, json_t *headers)
{
    const char *name = NULL;
    json_t *value = NULL;
    bool is_valid = true;
    json_object_foreach(json_object_get(stored, "headers"), name, value)
    {
        /* A value is null only for a principal whose consumer.put is forbidden. */
        if (replaces_header(ctl, name) || json_is_null(value)) {
            continue;
        }
        if (changes_host(ctl, stored)) {
            fprintf(stderr,
                    "quorderctl: --url has a new host, which would receive the header %s; give it "
                    "again with --header, or remove the old headers with --header ''.\n",
                    name);
            is_valid = false;
        }
        json_set(headers, name, json_incref(value));
    }
    return is_valid;
}

static bool
merge_headers(const struct ctl *ctl, const json_t *stored, struct qo_request *request)
{
    json_t *given = json_object(), *headers = json_object(), *value = NULL;
    const char *name = NULL;
    bool is_valid = true;
    for (uint32_t i = 0; i < ctl->headers_count && is_valid; i++) {
        is_valid = ctl->headers[i][0] == '\0' || read_header(ctl->headers[i], given);
    }
    is_valid = is_valid && keep_headers(ctl, stored, headers);
    json_object_foreach(given, name, value)
    {
        if (json_string_length(value) > 0) {
            json_set(headers, name, json_incref(value));
        }
    }
    if (ctl->headers_count > 0) {
        consumer_set_json(request, "headers", json_incref(headers));
    }
    json_decref(given);
    json_decref(headers);
    return is_valid;
}

/* Completes the request from the stored consumer, and sends it. Returns the exit status. */
static int
update_stored(struct ctl *ctl, struct qo_request *request)
{
    struct qo_result *result = ctl_call(ctl, &(struct qo_request){.method = QO_METHOD_STATUS});
    int status = ctl_check_result(ctl, result);
    int64_t shards = status == EXIT_OK ? integer_of_key(result, "shards") : 0;
    qo_result_free(result);
    if (status != EXIT_OK) {
        return status;
    }

    json_t *stored = NULL;
    enum put_outcome outcome = PUT_UNCHANGED;
    result = fetch_stored(ctl, &stored);
    status = ctl_check_result(ctl, result);
    qo_result_free(result);
    if (status == EXIT_OK && stored == NULL) {
        fprintf(
            stderr,
            "quorderctl: the definition is too large to read; replace it with `consumer put`.\n");
        return EXIT_ERROR;
    }
    if (status == EXIT_OK) {
        copy_settings(ctl, stored, shards, request);
        status = merge_headers(ctl, stored, request) && update_match(ctl, stored, request)
                     ? send_definition(ctl, request, &outcome)
                     : EXIT_USAGE;
    }
    if (outcome == PUT_CREATED) {
        fprintf(stderr, "quorderctl: another client has just removed the consumer, and this update "
                        "has created a new one; remove it with `consumer remove`.\n");
        status = EXIT_ERROR;
    } else if (status == EXIT_OK) {
        (void)print_replaced(ctl, stored);
    }
    json_decref(stored);
    return status;
}

int
run_consumer_update(struct ctl *ctl)
{
    if (count_settings(ctl) == 0) {
        fprintf(stderr,
                "quorderctl: consumer update requires a setting, such as --concurrency 8.\n");
        return EXIT_USAGE;
    }
    clear_empty_options(ctl);
    struct qo_request *request = consumer_request(ctl, "consumer.put", QO_EFFECT_WRITE);
    int status = set_options(ctl, request) ? update_stored(ctl, request) : EXIT_USAGE;
    qo_request_free(request);
    return status;
}

/* -- consumer put ---------------------------------------------------------------------------- */

/* Sends the request, and reports the settings that it has dropped. Only --new-secret depends on the
 * read, because a principal can have `operate` without `read`. Returns the exit status. */
static int
replace_stored(struct ctl *ctl, struct qo_request *request)
{
    json_t *stored = NULL;
    enum put_outcome outcome = PUT_UNCHANGED;
    struct qo_result *result = fetch_stored(ctl, &stored);
    /* A new consumer gets a new secret anyway. */
    bool rotates =
        ctl->given[KEY_NEW_SECRET] && result != NULL && qo_result_code(result) != QO_CODE_NOT_FOUND;
    int status = result == NULL || rotates ? ctl_check_result(ctl, result) : EXIT_OK;
    if (status != EXIT_OK) {
        qo_result_free(result);
        return status;
    }
    if (rotates) {
        set_next_secret(stored, request);
    }
    status = send_definition(ctl, request, &outcome);
    if (stored == NULL && outcome == PUT_CHANGED) {
        previous_print_unknown("consumer", ctl->arguments[0], result);
    } else if (status == EXIT_OK && stored != NULL && print_replaced(ctl, stored)) {
        fprintf(stderr, "`consumer put` replaces the whole definition. To change individual "
                        "settings, or to set these again, use `consumer update`.\n");
    }
    qo_result_free(result);
    json_decref(stored);
    return status;
}

int
run_consumer_put(struct ctl *ctl)
{
    if (ctl->given[KEY_NEW_SECRET] && count_settings(ctl) == 1) {
        return run_consumer_update(ctl);
    }
    struct qo_request *request = consumer_request(ctl, "consumer.put", QO_EFFECT_WRITE);
    bool is_valid = set_options(ctl, request) &&
                    (ctl->headers_count == 0 || set_headers(ctl, request)) &&
                    set_match(ctl, ctl->machines, ctl->machines_count, request);
    int status = is_valid ? replace_stored(ctl, request) : EXIT_USAGE;
    qo_request_free(request);
    return status;
}
