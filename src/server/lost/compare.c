/* Compares two policies. See policy.h. Thread: main. */
#include <string.h>

#include "common/level.h"
#include "policy.h"
#include "report.h"

/* One principal, hold, consumer or machine in both policies. Either side may be NULL. */
struct pair {
    const char *name;
    const json_t *before, *after;
};

static json_int_t
number_of(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

static bool
differs(struct pair pair, const char *key)
{
    return !json_equal(json_object_get(pair.before, key), json_object_get(pair.after, key));
}

/* Returns the items of the list `key` that only `one` has. */
static json_t *
subtract(const json_t *one, const json_t *other, const char *key)
{
    const json_t *list = json_object_get(one, key);
    json_t *rest = json_array();
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (!report_list_has(json_object_get(other, key), json_array_get(list, i))) {
            json_array_append(rest, json_array_get(list, i));
        }
    }
    return rest;
}

static bool
has_more(const json_t *one, const json_t *other, const char *key)
{
    json_t *rest = subtract(one, other, key);
    bool any = json_array_size(rest) > 0;
    json_decref(rest);
    return any;
}

/* -- Principals -------------------------------------------------------------------------------- */

/* An empty list of machines means all of them. */
static bool
has_more_machines(const json_t *one, const json_t *other)
{
    return json_array_size(json_object_get(other, "machines")) > 0 &&
           (json_array_size(json_object_get(one, "machines")) == 0 ||
            has_more(one, other, "machines"));
}

static bool
may_more(const json_t *one, const json_t *other)
{
    return has_more(one, other, "may") || has_more(one, other, "roles") ||
           has_more_machines(one, other);
}

static void
report_grant(struct pair pair, json_t *report)
{
    const json_t *machines = json_object_get(pair.after, "machines");
    if (json_array_size(machines) == 0 && has_more_machines(pair.after, pair.before)) {
        /* `access put` has no option that lifts the limit. */
        report_add(report, "commands", json_pack("[s, s, s]", "access", "remove", pair.name));
    }
    json_t *words = json_pack("[s, s, s]", "access", "put", pair.name);
    policy_add_joined(words, "--may", json_object_get(pair.after, "may"));
    policy_add_options(words, "--role", json_object_get(pair.after, "roles"));
    policy_add_options(words, "--machine", machines);
    report_add(report, "commands", words);
}

static void
compare_principal(struct pair pair, json_t *report)
{
    const json_t *before = pair.before, *after = pair.after;
    if (after == NULL ||
        (before != NULL && (may_more(before, after) || has_more(before, after, "tokens")))) {
        report_add(report, "principals",
                   json_pack("{s:s, s:s, s:o, s:o, s:o, s:o}", "name", pair.name, "change",
                             after == NULL ? "removed" : "restricted", "may",
                             subtract(before, after, "may"), "roles",
                             subtract(before, after, "roles"), "tokens",
                             subtract(before, after, "tokens"), "machines",
                             subtract(after, NULL, "machines")));
    }
    if (after != NULL && (before == NULL || may_more(after, before))) {
        report_grant(pair, report);
    }
    if (before != NULL && has_more(after, before, "tokens")) {
        report_add(report, "commands", json_pack("[s, s, s]", "access", "token", pair.name));
    }
}

/* -- Holds, consumers and machines ------------------------------------------------------------- */

static void
compare_hold(struct pair pair, json_t *report)
{
    if (pair.after == NULL) {
        report_add(report, "commands", json_pack("[s, s, s]", "keep", "release", pair.name));
    } else if (pair.before == NULL ||
               number_of(pair.after, "seq") < number_of(pair.before, "seq") ||
               (differs(pair, "machine") &&
                !json_is_null(json_object_get(pair.before, "machine")))) {
        report_add(report, "holds",
                   json_pack("{s:s, s:O}", "name", pair.name, "machine",
                             json_object_get(pair.after, "machine")));
    }
}

static void
report_consumer(json_t *report, const char *name, const char *change)
{
    report_add(report, "consumers", json_pack("{s:s, s:s}", "name", name, "change", change));
}

static void
compare_consumer(struct pair pair, json_t *report)
{
    const char *stopped = json_string_value(json_object_get(pair.after, "stopped"));
    bool is_rotated = pair.before != NULL && differs(pair, "secret_version");
    bool is_changed = is_rotated || (pair.before != NULL && differs(pair, "delivery"));
    if (pair.after == NULL) {
        report_consumer(report, pair.name, "removed");
        report_add(report, "commands", json_pack("[s, s, s]", "consumer", "remove", pair.name));
        return;
    }
    if (is_changed) {
        report_consumer(report, pair.name, "changed");
    } else if (pair.before != NULL && stopped != NULL && strcmp(stopped, "restored") != 0 &&
               differs(pair, "stopped")) {
        report_consumer(report, pair.name, "stopped");
    }
    if (is_changed || differs(pair, "command")) {
        json_t *words = json_copy(json_object_get(pair.after, "command"));
        if (is_rotated) {
            json_array_append_new(words, json_string("--new-secret"));
        }
        report_add(report, "commands", words);
    }
}

static bool
is_longer(struct pair pair, const char *period)
{
    json_int_t before = number_of(pair.before, period), after = number_of(pair.after, period);
    return before != 0 && (after == 0 || after > before);
}

static void
compare_machine(struct pair pair, json_t *report)
{
    if (pair.before == NULL || pair.after == NULL) {
        return;
    }
    if (is_longer(pair, "keep") || is_longer(pair, "forget")) {
        report_add(report, "periods",
                   json_pack("{s:s, s:I, s:I}", "machine", pair.name, "keep_us",
                             number_of(pair.after, "keep"), "forget_us",
                             number_of(pair.after, "forget")));
    }
    if (number_of(pair.after, "first_kept") > number_of(pair.before, "first_kept")) {
        report_add(report, "removals", json_string(pair.name));
    }
    if (has_more(pair.after, pair.before, "personal")) {
        report_add(report, "personal",
                   json_pack("{s:s, s:o}", "machine", pair.name, "attributes",
                             subtract(pair.after, pair.before, "personal")));
    }
}

/* -- Policies ---------------------------------------------------------------------------------- */

static void
compare_all(struct pair policies, const char *key, void (*compare)(struct pair, json_t *),
            json_t *report)
{
    json_t *before = json_object_get(policies.before, key);
    json_t *after = json_object_get(policies.after, key), *names = json_copy(before);
    json_object_update(names, after);
    for (void *at = json_object_iter(names); at != NULL; at = json_object_iter_next(names, at)) {
        const char *name = json_object_iter_key(at);
        compare((struct pair){name, json_object_get(before, name), json_object_get(after, name)},
                report);
    }
    json_decref(names);
}

void
policy_compare(const json_t *before, const json_t *after, json_t *report)
{
    const struct pair policies = {.before = before, .after = after};
    /* The restored cluster rises to the floor by itself, and `cluster upgrade` would go further. */
    if (number_of(after, "level") > number_of(before, "level") &&
        number_of(after, "level") > LEVEL_FLOOR) {
        report_add(report, "commands", json_pack("[s, s]", "cluster", "upgrade"));
    }
    if (differs(policies, "access_on") && json_is_true(json_object_get(after, "access_on"))) {
        json_object_set_new(report, "access_on", json_true());
    } else if (differs(policies, "access_on")) {
        report_add(report, "commands", json_pack("[s, s]", "access", "off"));
    }
    compare_all(policies, "principals", compare_principal, report);
    compare_all(policies, "holds", compare_hold, report);
    compare_all(policies, "consumers", compare_consumer, report);
    compare_all(policies, "machines", compare_machine, report);
    json_t *definitions = subtract(after, before, "definitions");
    for (size_t i = 0; i < json_array_size(definitions); i++) {
        report_add(report, "definitions", json_incref(json_array_get(definitions, i)));
    }
    json_decref(definitions);
}

static void
report_if_idle(struct pair pair, json_t *report)
{
    if (json_is_string(json_object_get(pair.before, "stopped"))) {
        report_consumer(report, pair.name, "idle");
    }
}

void
policy_report_idle(const json_t *policy, json_t *report)
{
    compare_all((struct pair){.before = policy, .after = policy}, "consumers", report_if_idle,
                report);
}
