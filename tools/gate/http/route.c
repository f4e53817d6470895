/* See route.h. Thread: any. */
#include "route.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "common/assert.h"

/* -- Finding a route ------------------------------------------------------------------------- */

/* Reports whether `path` matches `pattern`. For each placeholder in the pattern, such as {id},
 * stores the matching segment of `path` in `words_out`. */
static bool
match_path(const char *pattern, const char *path, struct bytes words_out[PATH_WORDS_MAX])
{
    uint32_t count = 0;
    while (*pattern != '\0') {
        if (*pattern != '{') {
            if (*pattern++ != *path++) {
                return false;
            }
            continue;
        }
        size_t size = strcspn(path, "/");
        if (size == 0) {
            return false;
        }
        QO_ASSERT(count < PATH_WORDS_MAX);
        words_out[count++] = bytes_make(path, size);
        path += size;
        pattern = strchr(pattern, '}') + 1;
    }
    return *path == '\0';
}

/* Appends to the list of methods, if there is room. */
static void
add_method(char methods[METHODS_SIZE], const char *method)
{
    size_t used = strlen(methods);
    size_t size = strlen(method) + 1;
    if (used + strlen(", ") + size <= METHODS_SIZE) {
        if (used > 0) {
            methods[used++] = ',';
            methods[used++] = ' ';
        }
        memcpy(methods + used, method, size);
    }
}

const struct route *
route_find(const struct route *routes, const char *method, const char *path,
           struct bytes words_out[PATH_WORDS_MAX], char methods_out[METHODS_SIZE])
{
    const char *wanted = strcmp(method, "HEAD") == 0 ? "GET" : method;
    methods_out[0] = '\0';
    for (const struct route *route = routes; route->path != NULL; route++) {
        struct bytes words[PATH_WORDS_MAX] = {BYTES_NONE, BYTES_NONE};
        if (!match_path(route->path, path, words)) {
            continue;
        }
        if (strcmp(route->method, wanted) == 0) {
            memcpy(words_out, words, sizeof words);
            return route;
        }
        add_method(methods_out, route->method);
        if (strcmp(route->method, "GET") == 0) {
            add_method(methods_out, "HEAD");
        }
    }
    if (methods_out[0] != '\0') {
        add_method(methods_out, "OPTIONS");
    }
    return NULL;
}

/* -- Parameters ------------------------------------------------------------------------------ */

const struct wire_param route_times = {
    .name = "times",
    .type = WIRE_TYPE_NAME,
    .words = "us iso",
    .about = "`iso`: return times as strings, except those in attributes.",
};

struct wire_params
route_method_params(const struct route *route)
{
    return route->calls != CALLS_NOTHING ? wire_method_params(route->calls)
                                         : (struct wire_params){NULL, 0};
}

struct wire_params
route_own_params(const struct route *route)
{
    struct wire_params params = {route->own, 0};
    while (route->own != NULL && route->own[params.count].name != NULL) {
        params.count++;
    }
    return params;
}

bool
route_is_word(const char *words, const char *text)
{
    size_t size = strlen(text);
    for (const char *at = words; at != NULL; at = strchr(at, ' ')) {
        at += *at == ' ' ? 1 : 0;
        if (strcspn(at, " ") == size && memcmp(at, text, size) == 0) {
            return true;
        }
    }
    return false;
}

const struct wire_param *
route_param(const struct route *route, uint32_t index)
{
    struct wire_params params = route_method_params(route);
    uint32_t count = route->only_own ? 0 : params.count;
    if (route->opens != NULL) {
        count = 0;
        for (uint32_t i = 0; i < params.count; i++) {
            if (route_is_word(route->opens, params.items[i].name) && count++ == index) {
                return &params.items[i];
            }
        }
    } else if (index < count) {
        return &params.items[index];
    }
    struct wire_params own = route_own_params(route);
    return index - count < own.count ? &own.items[index - count] : NULL;
}

const struct wire_param *
route_param_named(const struct route *route, const char *name)
{
    const struct wire_param *param = NULL;
    for (uint32_t i = 0; (param = route_param(route, i)) != NULL; i++) {
        if (strcmp(param->name, name) == 0) {
            return param;
        }
    }
    return NULL;
}

const struct wire_param *
route_path_param(const struct route *route, uint32_t index)
{
    char name[32];
    const char *at = strchr(route->path, '{');
    for (; at != NULL && index > 0; index--) {
        at = strchr(at + 1, '{');
    }
    if (at == NULL) {
        return NULL;
    }
    size_t size = strcspn(at + 1, "}");
    QO_ASSERT(size < sizeof name);
    memcpy(name, at + 1, size);
    name[size] = '\0';
    bool renamed = strcmp(name, "name") == 0 && route->name_is != NULL;
    const struct wire_param *param = route_param_named(route, renamed ? route->name_is : name);
    QO_POST(param != NULL);
    return param;
}

bool
route_is_in_path(const struct route *route, const struct wire_param *param)
{
    const struct wire_param *in_path = NULL;
    for (uint32_t i = 0; (in_path = route_path_param(route, i)) != NULL; i++) {
        if (in_path == param) {
            return true;
        }
    }
    return false;
}

bool
route_requires(const struct route *route, const struct wire_param *param)
{
    bool is_generated = route->generated != NULL && strcmp(route->generated, param->name) == 0;
    return param->required && !is_generated && !route->yaml;
}

bool
route_has_json_body(const struct route *route)
{
    return !route->yaml &&
           (strcmp(route->method, "POST") == 0 || strcmp(route->method, "PUT") == 0);
}

bool
route_answers_json(const struct route *route)
{
    /* `type` is either the name of a JSON schema, which begins with a capital letter, or a media
     * type such as text/event-stream. */
    return isupper((unsigned char)route->type[0]) != 0;
}

bool
route_has_times(const struct route *route)
{
    return route->opens == NULL &&
           (route_answers_json(route) || strcmp(route->type, "text/event-stream") == 0);
}

bool
route_takes_token(const struct route *route)
{
    return route->calls != CALLS_NOTHING && !route->ignores_token;
}

unsigned
route_status(const struct route *route)
{
    return route->status != 0 ? route->status : MHD_HTTP_OK;
}

const char *
param_header(const struct wire_param *param)
{
    static const struct {
        const char *name, *header;
    } headers[] = {
        {"actor", "Quorder-Actor"},        {"expect_version", "If-Match"},
        {"request_id", "Idempotency-Key"}, {"timeout_ms", "Prefer"},
        {"trace", "traceparent"},
    };
    for (size_t i = 0; i < sizeof headers / sizeof headers[0]; i++) {
        if (strcmp(headers[i].name, param->name) == 0) {
            return headers[i].header;
        }
    }
    return NULL;
}

enum json_form
param_form(const struct wire_param *param, bool in_body, bool *is_list_out)
{
    static const struct {
        enum json_form form;
        bool is_list;
    } forms[] = {
        [WIRE_TYPE_TEXT] = {FORM_STRING, false},
        [WIRE_TYPE_SOURCE] = {FORM_STRING, false},
        [WIRE_TYPE_NAME] = {FORM_STRING, false},
        [WIRE_TYPE_NATURAL] = {FORM_NUMBER, false},
        [WIRE_TYPE_INTEGER] = {FORM_BOUND, false},
        [WIRE_TYPE_TIME] = {FORM_TIME, false},
        [WIRE_TYPE_RANGE] = {FORM_NUMBER, false},
        [WIRE_TYPE_RANGE_64] = {FORM_NUMBER, false},
        [WIRE_TYPE_BOOLEAN] = {FORM_BOOLEAN, false},
        [WIRE_TYPE_CONSISTENCY] = {FORM_STRING, false},
        [WIRE_TYPE_ATTRIBUTES] = {FORM_ATTRIBUTES, false},
        [WIRE_TYPE_MATCH] = {FORM_ATTRIBUTES, false},
        [WIRE_TYPE_FIRST_OF] = {FORM_FIRST_OF, false},
        [WIRE_TYPE_VALUE] = {FORM_STRING, false},
        [WIRE_TYPE_TEXTS] = {FORM_STRING, true},
        [WIRE_TYPE_NAMES] = {FORM_STRING, true},
        [WIRE_TYPE_IDS] = {FORM_STRING, true},
        [WIRE_TYPE_SHARDS] = {FORM_NUMBER, true},
        [WIRE_TYPE_SEQS] = {FORM_NUMBER, true},
        [WIRE_TYPE_DELAYS] = {FORM_NUMBER, true},
        [WIRE_TYPE_FAILED] = {FORM_FAILURES, false},
        [WIRE_TYPE_HEADERS] = {FORM_ATTRIBUTES, false},
        [WIRE_TYPE_KIND] = {FORM_STRING, false},
        [WIRE_TYPE_OPERATIONS] = {FORM_OPERATIONS, false},
    };
    if (param->type == WIRE_TYPE_MATCH && !in_body) {
        *is_list_out = true;
        return FORM_STRING;
    }
    *is_list_out = forms[param->type].is_list;
    return forms[param->type].form;
}

/* -- The table of --routes ------------------------------------------------------------------- */

/* The table omits `trace` and `timeout_ms`: every method accepts them, and the manual describes
 * them. */
static bool
is_common(const struct wire_param *param)
{
    return strcmp(param->name, "trace") == 0 || strcmp(param->name, "timeout_ms") == 0;
}

/* Prints the required parameters if `required` is set, otherwise the optional ones, each followed
 * by `?`. Returns the separator to print before the next parameter. */
static const char *
print_params(const struct route *route, bool required, const char *separator)
{
    const struct wire_param *param = NULL;
    for (uint32_t i = 0; (param = route_param(route, i)) != NULL; i++) {
        if (route_requires(route, param) == required && !is_common(param) &&
            !route_is_in_path(route, param) && !(route->yaml && param->type == WIRE_TYPE_SOURCE)) {
            printf("%s`%s`%s", separator, param->name, required ? "" : "?");
            separator = ", ";
        }
    }
    return separator;
}

void
routes_print(const struct route *routes)
{
    printf("| request | parameters | method | what it does |\n| --- | --- | --- | --- |\n");
    for (const struct route *route = routes; route->path != NULL; route++) {
        struct bytes name =
            route->calls != CALLS_NOTHING ? wire_method_name(route->calls) : bytes_text("");
        const char *quote = name.size > 0 ? "`" : "";
        printf("| `%s %s` | %s", route->method, route->path, route->yaml ? "the definition" : "");
        (void)print_params(route, false, print_params(route, true, route->yaml ? ", " : ""));
        printf(" | %s%.*s%s | %s |\n", quote, BYTES_FORMAT(name), quote, route->about);
    }
}
