/* The commands `access` and `audit`. A principal is a service or a person with rights and tokens.
 * Thread: main. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "calls.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "cli/pages.h"
#include "cli/previous.h"
#include "commands.h"
#include "common/assert.h"
#include "common/entropy.h"
#include "common/hash.h"
#include "tools/json.h"
#include "tools/results.h"
#include "tools/text.h"

enum { TOKEN_BYTES = 32, TOKEN_TEXT_SIZE = 2 * TOKEN_BYTES + 1, RIGHTS_LISTED_MAX = 16 };

static const struct table_column principal_columns[] = {
    {"NAME", "name", TABLE_PLAIN},           {"MAY", "may", TABLE_PLAIN},
    {"ROLES", "roles", TABLE_PLAIN},         {"MACHINES", "machines", TABLE_PLAIN},
    {"TOKENS", "tokens_count", TABLE_PLAIN},
};
static const struct table_column change_columns[] = {{"CHANGED", "changed", TABLE_PLAIN}};
static const struct table_column audit_columns[] = {
    {"NUMBER", "number", TABLE_PLAIN},       {"AT", "at", TABLE_TIME},
    {"PRINCIPAL", "principal", TABLE_PLAIN}, {"METHOD", "method", TABLE_PLAIN},
    {"TARGET", "target", TABLE_PLAIN},       {"BEFORE", "capacity_before", TABLE_PLAIN},
    {"CAPACITY", "capacity", TABLE_PLAIN},
};
#define COUNT(columns) (uint32_t)(sizeof(columns) / sizeof(columns)[0])

/* Like ctl_check_result(), but also explains how to get the right `admin` without a token. */
static int
check_admin_result(struct ctl *ctl, const struct qo_result *result)
{
    int status = ctl_check_result(ctl, result);
    if (result != NULL && qo_result_code(result) == QO_CODE_UNAUTHORIZED && ctl->root == NULL) {
        fprintf(stderr, "This command needs an administrator, even while access control is off. "
                        "Without a token, add --secret-file with the nodes' secret. If the cluster "
                        "has no secret, set `secret_file` on all nodes first.\n");
    }
    return status;
}

/* -- Principals ------------------------------------------------------------------------------ */

/* Returns all principals, or NULL after an error. `enabled_out` gets whether access control is on,
 * and may be NULL. */
static json_t *
fetch_principals(struct ctl *ctl, bool *enabled_out, int *status_out)
{
    struct qo_request *request = qo_request_new("access.list", QO_EFFECT_NONE);
    json_t *all = json_array();
    (void)qo_request_set_integer(request, "limit", QO_LIMIT_MAX);
    for (bool more = true; more;) {
        struct qo_result *result = ctl_call(ctl, request);
        *status_out = check_admin_result(ctl, result);
        more = *status_out == EXIT_OK && pages_continue(request, result);
        if (*status_out == EXIT_OK) {
            json_t *enabled = json_of_key(result, "enabled");
            json_t *page = json_of_key(result, "principals");
            (void)json_array_extend(all, page);
            if (enabled_out != NULL) {
                *enabled_out = json_is_true(enabled);
            }
            json_decref(enabled);
            json_decref(page);
        }
        qo_result_free(result);
    }
    qo_request_free(request);
    if (*status_out != EXIT_OK) {
        json_decref(all);
        return NULL;
    }
    return all;
}

/* Returns the principal, or NULL if it does not exist or after an error. */
static json_t *
fetch_principal(struct ctl *ctl, const char *name, int *status_out)
{
    json_t *all = fetch_principals(ctl, NULL, status_out), *principal = NULL, *found = NULL;
    size_t index = 0;
    json_array_foreach(all, index, principal)
    {
        if (strcmp(json_string_value(json_object_get(principal, "name")), name) == 0) {
            found = json_incref(principal);
        }
    }
    json_decref(all);
    return found;
}

/* Makes a token, and adds its digest to `tokens`. */
static void
make_token(json_t *tokens, char token[TOKEN_TEXT_SIZE])
{
    char digest[2 * sizeof(struct sha256) + 1];
    entropy_hex(token, TOKEN_TEXT_SIZE);
    struct sha256 hash = hash_sha256(bytes_text(token));
    hash_hex(bytes_make(hash.bytes, sizeof hash.bytes), digest);
    (void)json_array_append_new(tokens, json_string(digest));
}

static void
set_tokens(struct qo_request *request, json_t *tokens)
{
    const char *texts[QO_PRINCIPAL_TOKENS_MAX + 1];
    size_t count = json_array_size(tokens);
    QO_PRE(count <= QO_PRINCIPAL_TOKENS_MAX + 1);
    for (size_t i = 0; i < count; i++) {
        texts[i] = json_string_value(json_array_get(tokens, i));
    }
    (void)qo_request_set_texts(request, "tokens", texts, count);
}

/* Sends a request that changes access control, and prints its result. If `token` is not NULL,
 * also prints this new token. The table format then has only the token, for a token file. */
static int
send_change(struct ctl *ctl, struct qo_request *request, const char *token)
{
    struct qo_result *result = ctl_call(ctl, request);
    int status = check_admin_result(ctl, result);
    if (status == EXIT_OK && token != NULL && ctl->format == FORMAT_TABLE) {
        fprintf(stderr, "The token is shown only once:\n");
        printf("%s\n", token);
    } else if (status == EXIT_OK) {
        json_t *object = json_object();
        json_set(object, "changed", json_of_key(result, "changed"));
        if (token != NULL) {
            json_set(object, "token", json_text(token));
        }
        ctl_print_object(ctl, object, change_columns, COUNT(change_columns));
        json_decref(object);
    }
    qo_result_free(result);
    qo_request_free(request);
    return status;
}

/* Sets a list in the request, and a copy in `sent`. */
static void
set_list(struct qo_request *request, json_t *sent, const char *key, const char *const texts[],
         size_t count)
{
    json_t *list = json_array();
    for (size_t i = 0; i < count; i++) {
        json_add(list, json_text(texts[i]));
    }
    json_set(sent, key, list);
    (void)qo_request_set_texts(request, key, texts, count);
}

/* Sets the rights from a comma-separated list. An empty string means no rights. */
static void
set_rights(struct qo_request *request, json_t *sent, const char *list)
{
    const char *texts[RIGHTS_LISTED_MAX];
    size_t count = 0;
    char *copy = strdup(list), *rest = NULL;
    QO_ASSERT(copy != NULL);
    for (char *word = strtok_r(copy, ", ", &rest); word != NULL && count < RIGHTS_LISTED_MAX;
         word = strtok_r(NULL, ", ", &rest)) {
        texts[count++] = word;
    }
    set_list(request, sent, "may", texts, count);
    free(copy);
}

/* `sent` has the lists that the command has replaced, or is NULL after a removal. The principal is
 * not read again, because the command may have revoked the caller's own access. */
static void
print_previous_principal(const struct ctl *ctl, const json_t *principal, json_t *sent)
{
    static const struct previous_field fields[] = {
        {"may", "--may", PREVIOUS_SET, NULL},
        {"roles", "--role", PREVIOUS_SET, NULL},
        {"machines", "--machine", PREVIOUS_SET, "all"},
        {"tokens", "tokens", PREVIOUS_TOKENS, NULL},
        {0},
    };
    if (principal == NULL) {
        return;
    }
    json_t *before = json_deep_copy(principal);
    if (json_array_size(json_object_get(before, "machines")) == 0) {
        json_set(before, "machines", json_null());
    }
    json_t *after = sent != NULL ? json_copy(before) : NULL;
    if (after != NULL) {
        (void)json_object_update(after, sent);
    }
    (void)previous_print("principal", ctl->arguments[0], fields, before, after);
    json_decref(before);
    json_decref(after);
}

/* If the user has repeated `access put NAME >FILE`, the shell has already emptied the file. */
static void
explain_missing_token(const char *name)
{
    struct buf quoted = {0};
    text_quote(&quoted, name);
    (void)fflush(stdout); /* main() reports a failed write. */
    fprintf(stderr,
            "No token was printed, because the principal already has one. If you have overwritten "
            "its file, `access token %.*s` prints a new one.\n",
            BYTES_FORMAT(quoted));
    buf_free(&quoted);
}

int
run_access_put(struct ctl *ctl)
{
    const char *name = ctl->arguments[0];
    char token[TOKEN_TEXT_SIZE];
    int status = EXIT_OK;
    json_t *principal = fetch_principal(ctl, name, &status);
    if (status != EXIT_OK) {
        return status;
    }
    bool needs_token = json_array_size(json_object_get(principal, "tokens")) == 0;
    json_t *sent = json_object();
    struct qo_request *request = qo_request_new("access.put", QO_EFFECT_WRITE);
    (void)qo_request_set_text(request, "name", name);
    if (ctl->may != NULL) {
        set_rights(request, sent, ctl->may);
    }
    if (ctl->roles_count > 0) {
        set_list(request, sent, "roles", ctl->roles, ctl->roles_count);
    }
    if (ctl->machines_count > 0) {
        set_list(request, sent, "machines", ctl->machines, ctl->machines_count);
    }
    if (needs_token) {
        json_t *tokens = json_array();
        make_token(tokens, token);
        set_tokens(request, tokens);
        json_decref(tokens);
    }
    status = send_change(ctl, request, needs_token ? token : NULL);
    if (status == EXIT_OK) {
        print_previous_principal(ctl, principal, sent);
    }
    if (status == EXIT_OK && !needs_token) {
        explain_missing_token(name);
    }
    json_decref(sent);
    json_decref(principal);
    return status;
}

/* Replaces the principal's tokens. `token` is the new one among them, or NULL. */
static int
send_tokens(struct ctl *ctl, const char *name, json_t *tokens, const char *token)
{
    struct qo_request *request = qo_request_new("access.put", QO_EFFECT_WRITE);
    (void)qo_request_set_text(request, "name", name);
    set_tokens(request, tokens);
    return send_change(ctl, request, token);
}

static int
add_token(struct ctl *ctl, const char *name, json_t *tokens)
{
    char token[TOKEN_TEXT_SIZE];
    if (ctl->given[KEY_ONLY]) {
        (void)json_array_clear(tokens);
    }
    if (json_array_size(tokens) >= QO_PRINCIPAL_TOKENS_MAX) {
        fprintf(stderr,
                "quorderctl: '%s' has %u tokens, the maximum. First use --revoke-old to keep only "
                "the newest, or add --only to replace them all with a new one.\n",
                name, QO_PRINCIPAL_TOKENS_MAX);
        return EXIT_ERROR;
    }
    make_token(tokens, token);
    return send_tokens(ctl, name, tokens, token);
}

/* `newest` is the digest of the newest token. It is not a string if the cluster does not know which
 * token that is. */
static int
revoke_old_tokens(struct ctl *ctl, const char *name, json_t *tokens, json_t *newest)
{
    if (json_array_size(tokens) > 1) {
        if (!json_is_string(newest)) {
            fprintf(stderr,
                    "quorderctl: cannot tell which token of '%s' is the newest, so none was "
                    "revoked. The cluster records this from level 6 on (cluster upgrade), for "
                    "tokens that are added one at a time. Create and distribute another token "
                    "first, or use --only.\n",
                    name);
            return EXIT_ERROR;
        }
        (void)json_array_clear(tokens);
        (void)json_array_append(tokens, newest);
    }
    return send_tokens(ctl, name, tokens, NULL);
}

int
run_access_token(struct ctl *ctl)
{
    const char *name = ctl->arguments[0];
    bool revokes_old = ctl->given[KEY_REVOKE_OLD];
    if (revokes_old && ctl->given[KEY_ONLY]) {
        fprintf(stderr, "quorderctl: --only and --revoke-old cannot be used together.\n");
        return EXIT_USAGE;
    }
    int status = EXIT_OK;
    json_t *principal = fetch_principal(ctl, name, &status);
    if (status != EXIT_OK) {
        return status;
    }
    if (principal == NULL) {
        fprintf(stderr, "quorderctl: there is no principal '%s'. Create it with access put.\n",
                name);
        return EXIT_ERROR;
    }
    json_t *sent = json_object(), *tokens = json_copy(json_object_get(principal, "tokens"));
    json_set(sent, "tokens", tokens);
    status = revokes_old
                 ? revoke_old_tokens(ctl, name, tokens, json_object_get(principal, "newest_token"))
                 : add_token(ctl, name, tokens);
    if (status == EXIT_OK) {
        print_previous_principal(ctl, principal, sent);
    }
    json_decref(sent);
    json_decref(principal);
    return status;
}

int
run_access_remove(struct ctl *ctl)
{
    int status = EXIT_OK;
    json_t *principal = fetch_principal(ctl, ctl->arguments[0], &status);
    if (status != EXIT_OK) {
        return status; /* The removal needs the same permission, and a leader too. */
    }
    struct qo_request *request = qo_request_new("access.remove", QO_EFFECT_WRITE);
    (void)qo_request_set_text(request, "name", ctl->arguments[0]);
    status = send_change(ctl, request, NULL);
    if (status == EXIT_OK) {
        print_previous_principal(ctl, principal, NULL);
    }
    json_decref(principal);
    return status;
}

static int
turn_access(struct ctl *ctl, bool on)
{
    struct qo_request *request = qo_request_new("access.set", QO_EFFECT_WRITE);
    (void)qo_request_set_boolean(request, "enabled", on);
    return send_change(ctl, request, NULL);
}

int
run_access_on(struct ctl *ctl)
{
    return turn_access(ctl, true);
}

int
run_access_off(struct ctl *ctl)
{
    return turn_access(ctl, false);
}

int
run_access_list(struct ctl *ctl)
{
    bool enabled = false;
    int status = EXIT_OK;
    size_t index = 0;
    json_t *all = fetch_principals(ctl, &enabled, &status), *principal = NULL;
    if (all == NULL) {
        return status;
    }
    if (ctl->format == FORMAT_JSON || ctl->format == FORMAT_YAML) {
        json_t *object = json_object();
        json_set(object, "enabled", json_boolean(enabled));
        json_set(object, "principals", all);
        ctl_print_json(ctl, object);
        json_decref(object);
        return status;
    }
    if (ctl->format == FORMAT_TABLE) {
        json_array_foreach(all, index, principal)
        {
            json_t *tokens = json_object_get(principal, "tokens");
            json_set(principal, "tokens_count", json_integer((json_int_t)json_array_size(tokens)));
        }
        fprintf(stderr, "Access control is %s.\n", enabled ? "on" : "off");
    }
    ctl_print_rows(ctl, all, principal_columns, COUNT(principal_columns));
    json_decref(all);
    return status;
}

/* -- Audit records --------------------------------------------------------------------------- */

int
run_audit_list(struct ctl *ctl)
{
    struct qo_request *request = qo_request_new("audit.read", QO_EFFECT_NONE);
    json_t *all = json_array();
    int status = EXIT_OK;
    (void)qo_request_set_integer(request, "limit", QO_LIMIT_MAX);
    for (bool more = true; more && status == EXIT_OK;) {
        struct qo_result *result = ctl_call(ctl, request);
        status = check_admin_result(ctl, result);
        more = false;
        if (status == EXIT_OK) {
            json_t *records = json_of_key(result, "records"), *next = json_of_key(result, "next");
            more = json_array_size(records) > 0;
            (void)json_array_extend(all, records);
            (void)qo_request_set_integer(request, "from", json_integer_value(next));
            json_decref(records);
            json_decref(next);
        }
        qo_result_free(result);
    }
    qo_request_free(request);
    if (status == EXIT_OK) {
        ctl_print_rows(ctl, all, audit_columns, COUNT(audit_columns));
    }
    json_decref(all);
    return status;
}
