/* Plans the revocations of an opening. They never grant anything. Thread: main. */
#include <string.h>

#include "open/opening.h"
#include "tools/json.h"

/* Returns the items of `list` that are in `others`, or with `is_shared` false, the rest. */
static json_t *
select_items(const json_t *list, const json_t *others, bool is_shared)
{
    json_t *selected = json_array();
    for (size_t i = 0; i < json_array_size(list); i++) {
        bool is_found = false;
        for (size_t k = 0; k < json_array_size(others) && !is_found; k++) {
            is_found = json_equal(json_array_get(list, i), json_array_get(others, k));
        }
        if (is_found == is_shared) {
            json_add(selected, json_incref(json_array_get(list, i)));
        }
    }
    return selected;
}

static void
describe_names(struct buf *text, const char *label, const json_t *names)
{
    for (size_t i = 0; i < json_array_size(names); i++) {
        buf_format(text, "%s%s", i == 0 ? label : ", ",
                   json_string_value(json_array_get(names, i)));
    }
}

/* Removes `revoked` from the principal's list `key`. Without a label, describes only a number. */
static void
revoke_items(json_t *principal, const char *key, const json_t *revoked, const char *label,
             struct buf *text)
{
    json_t *removed = select_items(json_object_get(principal, key), revoked, true);
    size_t count = json_array_size(removed);
    if (label != NULL) {
        describe_names(text, label, removed);
    } else if (count > 0) {
        buf_format(text, "; revoke %zu token%s", count, count == 1 ? "" : "s");
    }
    json_set(principal, key, select_items(json_object_get(principal, key), removed, false));
    json_decref(removed);
}

/* An empty list means all machines, so it cannot express an empty intersection. */
static void
limit_machines(json_t *principal, const json_t *allowed, struct buf *text)
{
    const json_t *own = json_object_get(principal, "machines");
    if (json_array_size(allowed) == 0) {
        return;
    }
    json_t *shared = select_items(json_array_size(own) > 0 ? own : allowed, allowed, true);
    if (json_array_size(shared) == 0) {
        revoke_items(principal, "may", json_object_get(principal, "may"),
                     "; it has lost all its machines, so revoke ", text);
    } else if (!json_equal(shared, own)) {
        describe_names(text, "; limit it to ", shared);
        json_set(principal, "machines", json_incref(shared));
    }
    json_decref(shared);
}

static void
plan_restriction(struct opening *opening, json_t *principal, const json_t *item)
{
    const char *name = opening_text(item, "name");
    struct buf text = {0};
    revoke_items(principal, "may", json_object_get(item, "may"), "; revoke ", &text);
    revoke_items(principal, "roles", json_object_get(item, "roles"), "; revoke the role ", &text);
    revoke_items(principal, "tokens", json_object_get(item, "tokens"), NULL, &text);
    limit_machines(principal, json_object_get(item, "machines"), &text);
    if (text.size > 0) {
        text.data[0] = ':';
        opening_add_step(opening, json_sprintf("principal %s%.*s", name, BYTES_FORMAT(text)),
                         "access.put",
                         json_pack("{s:s, s:O, s:O, s:O, s:O}", "name", name, "may",
                                   json_object_get(principal, "may"), "roles",
                                   json_object_get(principal, "roles"), "machines",
                                   json_object_get(principal, "machines"), "tokens",
                                   json_object_get(principal, "tokens")));
    }
    if (json_array_size(json_object_get(item, "tokens")) > 0 &&
        json_array_size(json_object_get(principal, "tokens")) == 0) {
        json_add(opening->notes, json_sprintf("Principal %s is left without a token. If it needs "
                                              "one, run `access token %s`.",
                                              name, name));
    }
    buf_free(&text);
}

static void
plan_principals(struct opening *opening, const json_t *items)
{
    json_t *principals = opening_list(opening, "access.list", json_object(), "principals");
    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        const char *name = opening_text(item, "name");
        json_t *principal = json_object_get(principals, name);
        if (principal != NULL && strcmp(opening_text(item, "change"), "removed") == 0) {
            opening_add_step(opening, json_sprintf("remove the principal %s", name),
                             "access.remove", json_pack("{s:s}", "name", name));
            json_object_del(principals, name);
        } else if (principal != NULL) {
            plan_restriction(opening, principal, item);
        }
    }
    json_decref(principals);
}

void
opening_plan_access(struct opening *opening)
{
    const json_t *items = opening_items(opening, RESTRICTION_ACCESS, "principals");
    bool turns_on = json_is_true(opening_items(opening, RESTRICTION_ACCESS, "access_on"));
    if (json_array_size(items) == 0 && !turns_on) {
        return;
    }
    if (opening->is_closed && opening->ctl->secret_file == NULL) {
        json_add(opening->obstacles,
                 json_string("Access was restricted later, and reapplying that needs the members' "
                             "secret. Start the members with a secret, and add --secret-file."));
        return;
    }
    plan_principals(opening, items);
    json_t *page =
        opening_call(opening, "access.list", QO_EFFECT_NONE, json_pack("{s:i}", "limit", 1));
    if (turns_on && !json_is_true(json_object_get(page, "enabled"))) {
        opening_add_step(opening, json_string("turn access control on"), "access.set",
                         json_pack("{s:b}", "enabled", true));
    }
    json_decref(page);
}
