/* Uses the audit log to tell which objects a later epoch has changed. See policy.h. Thread: main.
 */
#include <string.h>

#include "apply/audit.h"
#include "policy.h"
#include "report.h"

/* Returns the key of the policy that a method changes, or NULL. */
static const char *
section_of(struct bytes method)
{
    static const char *const sections[][2] = {
        {"access.put", "principals"},   {"access.remove", "principals"},
        {"keep.hold", "holds"},         {"keep.release", "holds"},
        {"consumer.put", "consumers"},  {"consumer.remove", "consumers"},
        {"consumer.stop", "consumers"}, {"consumer.start", "consumers"},
        {"machine.put", "machines"},
    };
    for (size_t i = 0; i < sizeof sections / sizeof sections[0]; i++) {
        if (bytes_equal(method, bytes_text(sections[i][0]))) {
            return sections[i][1];
        }
    }
    return NULL;
}

/* Gives the target of an audit record its value in `policy`. */
static void
copy_target(const struct audit *audit, const json_t *policy, json_t *baseline)
{
    const char *section = section_of(audit->method), *name = (const char *)audit->target.data;
    if (bytes_equal(audit->method, bytes_text("access.set"))) {
        json_object_set(baseline, "access_on", json_object_get(policy, "access_on"));
    }
    if (section == NULL || name == NULL) {
        return;
    }
    const char *version =
        strcmp(section, "machines") == 0 ? memchr(name, '@', audit->target.size) : NULL;
    size_t size = version != NULL ? (size_t)(version - name) : audit->target.size;
    json_t *value = json_object_getn(json_object_get(policy, section), name, size);
    if (value != NULL) {
        json_object_setn(json_object_get(baseline, section), name, size, value);
    } else {
        json_object_deln(json_object_get(baseline, section), name, size);
    }
}

/* Copies the targets of the audit records that `own` has and `other` never had. */
static void
copy_unshared(struct store_view *own, struct store_view *other, const json_t *policy,
              json_t *baseline)
{
    struct audit_reader records, others;
    audit_reader_open(&records, own, 0, false);
    audit_reader_open(&others, other, 0, false);
    const struct audit *twin = audit_reader_next(&others);
    for (const struct audit *audit; (audit = audit_reader_next(&records)) != NULL;) {
        while (twin != NULL && twin->number < audit->number) {
            twin = audit_reader_next(&others);
        }
        /* If the number is higher, newer records have displaced this one. */
        if (twin == NULL || (twin->number == audit->number && twin->at != audit->at)) {
            copy_target(audit, policy, baseline);
        }
    }
    audit_reader_close(&others);
    audit_reader_close(&records);
}

json_t *
policy_baseline(struct store *restored, struct store *later)
{
    struct store_view *restored_view = store_view_begin(restored);
    struct store_view *later_view = store_view_begin(later);
    json_t *restored_policy = policy_read(restored), *later_policy = policy_read(later);
    json_t *baseline = json_deep_copy(restored_policy);
    copy_unshared(restored_view, later_view, later_policy, baseline);
    copy_unshared(later_view, restored_view, restored_policy, baseline);
    json_decref(later_policy);
    json_decref(restored_policy);
    store_view_end(later_view);
    store_view_end(restored_view);
    return baseline;
}

static bool
has_word(const json_t *words, size_t at, struct bytes word)
{
    const char *own = json_string_value(json_array_get(words, at));
    return own != NULL && bytes_equal(bytes_text(own), word);
}

static bool
supersedes(const struct audit *audit, const json_t *words)
{
    static const char *const nouns[][2] = {
        {"access.put", "access"},     {"access.remove", "access"},     {"keep.hold", "keep"},
        {"consumer.put", "consumer"}, {"consumer.remove", "consumer"},
    };
    for (size_t i = 0; i < sizeof nouns / sizeof nouns[0]; i++) {
        if (bytes_equal(audit->method, bytes_text(nouns[i][0]))) {
            return has_word(words, 0, bytes_text(nouns[i][1])) && has_word(words, 2, audit->target);
        }
    }
    return bytes_equal(audit->method, bytes_text("access.set")) &&
           has_word(words, 1, bytes_text("off"));
}

/* Reports whether the list `key` of `result` has exactly the items that the other two share. */
static bool
is_intersection(const json_t *result, const json_t *one, const json_t *other, const char *key)
{
    result = json_object_get(result, key);
    one = json_object_get(one, key);
    other = json_object_get(other, key);
    if (strcmp(key, "machines") == 0) { /* An empty list means all machines. */
        one = json_array_size(one) > 0 ? one : other;
        other = json_array_size(other) > 0 ? other : one;
    }
    size_t shared = 0;
    for (size_t i = 0; i < json_array_size(one); i++) {
        bool is_shared = report_list_has(other, json_array_get(one, i));
        if (is_shared != report_list_has(result, json_array_get(one, i))) {
            return false;
        }
        shared += is_shared;
    }
    return shared == json_array_size(result);
}

/* Returns, as keys, the principals that have the permissions that `cluster open` would leave them.
 * The audit log does not distinguish its access.put from an operator's. */
static json_t *
find_reapplied(struct store *restored, const json_t *previous, struct store *later)
{
    json_t *restored_policy = policy_read(restored), *later_policy = policy_read(later);
    json_t *all = json_object_get(later_policy, "principals"), *names = json_object();
    for (void *at = json_object_iter(all); at != NULL; at = json_object_iter_next(all, at)) {
        const char *name = json_object_iter_key(at);
        const json_t *result = json_object_iter_value(at);
        const json_t *one = json_object_get(json_object_get(restored_policy, "principals"), name);
        const json_t *other = json_object_get(json_object_get(previous, "principals"), name);
        if (one != NULL && other != NULL && is_intersection(result, one, other, "may") &&
            is_intersection(result, one, other, "roles") &&
            is_intersection(result, one, other, "machines")) {
            json_object_set_new(names, name, json_true());
        }
    }
    json_decref(later_policy);
    json_decref(restored_policy);
    return names;
}

void
policy_move_superseded(struct store *restored, const json_t *previous, struct store *later,
                       json_t *report)
{
    json_t *reapplied = find_reapplied(restored, previous, later);
    json_t *commands = json_object_get(report, "commands");
    struct store_view *view = store_view_begin(later);
    struct audit_reader records;
    int64_t start = (int64_t)store_applied(later)->epoch * 1000000; /* Epochs count seconds. */
    const json_t *last = json_object_get(previous, "audit");
    json_int_t last_number = json_integer_value(json_object_get(last, "number"));
    json_int_t last_at = json_integer_value(json_object_get(last, "at"));
    audit_reader_open(&records, view, 0, false);
    for (const struct audit *audit; (audit = audit_reader_next(&records)) != NULL;) {
        /* After a revert, the later history begins before its epoch, and reuses numbers. */
        if ((json_int_t)audit->number <= last_number && audit->at > last_at && audit->at < start) {
            start = audit->at;
        }
        /* Skips only a principal's first access.put: a second may have revoked the grant again. */
        if (audit->at < start || (bytes_equal(audit->method, bytes_text("access.put")) &&
                                  json_object_deln(reapplied, (const char *)audit->target.data,
                                                   audit->target.size) == 0)) {
            continue;
        }
        for (size_t i = 0; i < json_array_size(commands);) {
            if (supersedes(audit, json_array_get(commands, i))) {
                report_add(report, "superseded", json_incref(json_array_get(commands, i)));
                json_array_remove(commands, i);
            } else {
                i++;
            }
        }
    }
    audit_reader_close(&records);
    store_view_end(view);
    json_decref(reapplied);
}
