/* See flow.h. Thread: any. */
#include "flows/flow.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/source.h"
#include "tables/values.h"
#include "tools/json.h"
#include "tools/times.h"
#include "tools/yaml.h"
#include "wire/reader.h"

/* -- Finding lines --------------------------------------------------------------------------- */

/* Removes the first line from `*rest` and returns it. Lines end with LF, CRLF or CR. */
static struct bytes
cut_line(struct bytes *rest)
{
    size_t size = 0;
    while (size < rest->size && rest->data[size] != '\n' && rest->data[size] != '\r') {
        size++;
    }
    size_t end = size < rest->size ? size + 1 : size;
    if (end < rest->size && rest->data[size] == '\r' && rest->data[end] == '\n') {
        end++;
    }
    struct bytes line = bytes_make(rest->data, size);
    *rest = bytes_make(rest->data + end, rest->size - end);
    return line;
}

bool
flow_next(struct flow_reader *reader, struct bytes *text_out)
{
    if (reader->line == 0) {
        reader->rest = source_without_mark(reader->rest);
    }
    while (reader->rest.size > 0) {
        struct bytes line = cut_line(&reader->rest);
        bool is_in_flow = line.size >= 2 && line.data[0] == '#' && line.data[1] == '>';
        reader->line++;
        reader->flow += is_in_flow && !reader->is_in_flow ? 1 : 0;
        reader->is_in_flow = is_in_flow;
        if (is_in_flow) {
            *text_out = bytes_make(line.data + 2, line.size - 2);
            return true;
        }
    }
    return false;
}

/* -- Words ----------------------------------------------------------------------------------- */

enum form {
    FORM_PUT,
    FORM_WAIT,
    FORM_ORDER,
    FORM_RESOURCE,
    FORM_CREATE,
    FORM_EVENT,
    FORM_MIGRATE,
    FORM_NEVER,
    FORM_EXPLORE
};
static const char *const forms[] = {
    [FORM_PUT] = "put stock/mug 5",
    [FORM_WAIT] = "wait 30m, or wait 2026-03-01T12:00:00Z",
    [FORM_ORDER] = "o-1 = PAID {total_cents: 900}, or o-1 = nil",
    [FORM_RESOURCE] = "stock/mug = 3 free",
    [FORM_CREATE] =
        "o-1 create order {total_cents: 900} by eva -> CREATED, or !! invalid_attribute",
    [FORM_EVENT] = "o-1 pay {payment_id: p-7} by eva -> PAID, or !! invalid_transition",
    [FORM_MIGRATE] = "o-1 @migrate -> READY {phone: unknown}, or !! invalid_attribute",
    [FORM_NEVER] = "never o-1 = CANCELLED and p-1 where refunded > total",
    [FORM_EXPLORE] = "explore, or explore 5000 o-1 p-1 allow-traps",
};

/* The state of splitting a line into words. A map in braces is one word. */
struct words {
    struct bytes rest;
    struct bytes next; /* The next word; empty at the end of the line. */
    enum form form;    /* The presumed form of the line, for messages. */
    char *why;
};

static bool reject_flow_line(struct words *words, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static bool
reject_flow_line(struct words *words, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    int size = vsnprintf(words->why, FLOW_WHY_SIZE, format, arguments);
    va_end(arguments);
    if (size >= 0 && size < FLOW_WHY_SIZE) {
        (void)snprintf(words->why + size, FLOW_WHY_SIZE - (size_t)size, "; example: %s",
                       forms[words->form]);
    }
    return false;
}

/* Returns the length of the map in braces with which `text` begins, or the length of `text` if the
 * closing brace is missing. */
static size_t
measure_map(struct bytes text)
{
    uint32_t depth = 0;
    uint8_t quote = 0;
    bool is_value_start = true; /* A quote in the middle of a value is a plain character. */
    for (size_t i = 0; i < text.size; i++) {
        uint8_t letter = text.data[i];
        if (quote != 0) {
            i += letter == '\\' && quote == '"' ? 1 : 0;
            quote = letter == quote ? 0 : quote;
            continue;
        }
        if (is_value_start && (letter == '"' || letter == '\'')) {
            quote = letter;
        } else if (letter == '{' || letter == '[') {
            depth++;
        } else if ((letter == '}' || letter == ']') && --depth == 0) {
            return i + 1;
        }
        is_value_start = memchr("{[,: ", letter, 5) != NULL || letter == quote;
    }
    return text.size;
}

static bool
is_space(uint8_t letter)
{
    return letter == ' ' || letter == '\t';
}

static void
next_word(struct words *words)
{
    struct bytes rest = words->rest;
    size_t at = 0;
    while (at < rest.size && is_space(rest.data[at])) {
        at++;
    }
    rest = bytes_make(rest.data + at, rest.size - at);
    size_t size = 0;
    if (rest.size > 0 && rest.data[0] == '{') {
        size = measure_map(rest);
    } else if (rest.size > 0 && rest.data[0] != '#') {
        while (size < rest.size && !is_space(rest.data[size]) && rest.data[size] != '{') {
            size++;
        }
    }
    words->next = bytes_make(rest.data, size);
    words->rest = bytes_make(rest.data + size, rest.size - size);
}

/* Skips the next word if it is `word`, and returns whether it is. */
static bool
skip_word(struct words *words, const char *word)
{
    bool is_equal = bytes_equal(words->next, bytes_text(word));
    if (is_equal) {
        next_word(words);
    }
    return is_equal;
}

static bool
is_map(const struct words *words)
{
    return words->next.size > 0 && words->next.data[0] == '{';
}

static bool
is_sign(struct bytes word)
{
    return bytes_equal(word, bytes_text("=")) || bytes_equal(word, bytes_text("->")) ||
           bytes_equal(word, bytes_text("!!"));
}

bool
flow_is_plain_name(const char *name, bool is_id)
{
    return name[0] != '\0' && name[0] != '#' && strpbrk(name, " \t\n{") == NULL &&
           !is_sign(bytes_text(name)) &&
           !(is_id &&
             (strchr(name, '/') != NULL || strcmp(name, "put") == 0 || strcmp(name, "wait") == 0));
}

/* Reads a word that is not a keyword, such as an id or a state. `what` names it in messages. */
static bool
read_flow_word(struct words *words, const char *what, struct bytes *word_out)
{
    if (words->next.size == 0 || is_map(words) || is_sign(words->next)) {
        return reject_flow_line(words, "%s is missing", what);
    }
    *word_out = words->next;
    next_word(words);
    return true;
}

static bool
read_string(struct words *words, const char *what, json_t *params, const char *key)
{
    struct bytes word;
    if (!read_flow_word(words, what, &word)) {
        return false;
    }
    json_set(params, key, json_bytes(word));
    return true;
}

/* Reads an id or an actor: a word, or a map with only this key. */
static bool
read_name(struct words *words, const char *what, json_t *params, const char *key)
{
    char why[YAML_WHY_SIZE];
    json_t *map = is_map(words) ? yaml_read(words->next, why) : NULL;
    const char *name = json_string_value(json_object_get(map, key));
    bool is_in_map = json_object_size(map) == 1 && name != NULL && name[0] != '\0';
    if (is_in_map) {
        json_set(params, key, json_text(name));
        next_word(words);
    }
    json_decref(map);
    return is_in_map || read_string(words, what, params, key);
}

static bool
read_flow_number(struct words *words, const char *what, int64_t *number_out)
{
    char why[VALUE_WHY_SIZE];
    struct bytes word;
    if (!read_flow_word(words, what, &word)) {
        return false;
    }
    return value_read_integer(word, number_out, why) || reject_flow_line(words, "%s %s", what, why);
}

static bool
read_map(struct words *words, json_t **map_out)
{
    char why[YAML_WHY_SIZE];
    *map_out = yaml_read(words->next, why);
    if (*map_out == NULL) {
        return reject_flow_line(words, "invalid map: %s", why);
    }
    next_word(words);
    return true;
}

static bool
check_line_end(struct words *words)
{
    const struct bytes word = is_map(words) ? bytes_text("{...}") : words->next;
    return word.size == 0 || reject_flow_line(words, "unexpected '%.*s'", BYTES_FORMAT(word));
}

/* -- Lines ----------------------------------------------------------------------------------- */

static bool
set_resource(struct words *words, struct bytes resource, json_t *params)
{
    const uint8_t *slash = memchr(resource.data, '/', resource.size);
    size_t size = slash != NULL ? (size_t)(slash - resource.data) : 0;
    if (size == 0 || size + 1 == resource.size) {
        return reject_flow_line(words, "a resource must be KIND/NAME, not '%.*s'",
                                BYTES_FORMAT(resource));
    }
    json_set(params, "kind", json_bytes(bytes_make(resource.data, size)));
    json_set(params, "name", json_bytes(bytes_make(slash + 1, resource.size - size - 1)));
    return true;
}

static bool
read_put(struct words *words, struct flow_step *step)
{
    struct bytes resource;
    int64_t capacity = 0;
    words->form = FORM_PUT;
    step->kind = FLOW_PUT;
    step->method = "resource.put";
    if (!read_flow_word(words, "the resource", &resource) ||
        !set_resource(words, resource, step->params) ||
        !read_flow_number(words, "the capacity", &capacity)) {
        return false;
    }
    json_set(step->params, "capacity", json_integer(capacity));
    return check_line_end(words);
}

static bool
read_wait(struct words *words, struct flow_step *step)
{
    char why[TIME_WHY_SIZE];
    struct time_day day;
    struct bytes time;
    words->form = FORM_WAIT;
    step->kind = FLOW_WAIT;
    if (!read_flow_word(words, "the time", &time)) {
        return false;
    }
    if (time_read_span(time, &step->number)) {
        return step->number <= FLOW_WAIT_US_MAX
                   ? check_line_end(words)
                   : reject_flow_line(words, "a duration must be at most 3650d, not '%.*s'",
                                      BYTES_FORMAT(time));
    }
    step->kind = FLOW_WAIT_UNTIL;
    /* `why` is not shown, because it suggests relative times, which `wait` rejects. */
    if (!time_read_day(time, &day) || !time_read(time, &step->number, why)) {
        return reject_flow_line(words,
                                "`wait` needs a date, or a whole number with one unit (ms, s, m, "
                                "h, d or w), not '%.*s'",
                                BYTES_FORMAT(time));
    }
    return check_line_end(words);
}

static bool
read_resource(struct words *words, struct bytes resource, struct flow_step *step)
{
    words->form = FORM_RESOURCE;
    step->kind = FLOW_RESOURCE;
    if (!set_resource(words, resource, step->params) ||
        !read_flow_number(words, "the number", &step->number)) {
        return false;
    }
    return skip_word(words, "free") ? check_line_end(words)
                                    : reject_flow_line(words, "the word `free` is missing");
}

static bool
read_order_line(struct words *words, struct flow_step *step)
{
    struct bytes state;
    words->form = FORM_ORDER;
    step->kind = FLOW_ORDER;
    if (skip_word(words, "nil")) {
        return check_line_end(words);
    }
    if (!read_flow_word(words, "the state", &state)) {
        return false;
    }
    step->word = json_bytes(state);
    return (!is_map(words) || read_map(words, &step->map)) && check_line_end(words);
}

/* Reads `-> STATE {attributes}` or `!! code {details}`. */
static bool
read_result(struct words *words, struct flow_step *step)
{
    struct bytes word;
    step->is_refused = skip_word(words, "!!");
    if (!step->is_refused && !skip_word(words, "->")) {
        return words->next.size > 0 ? check_line_end(words)
                                    : reject_flow_line(words, "the result is missing");
    }
    if (!read_flow_word(words, step->is_refused ? "the error" : "the state", &word)) {
        return false;
    }
    step->word = json_bytes(word);
    return (!is_map(words) || read_map(words, &step->map)) && check_line_end(words);
}

static bool
read_role(struct words *words, struct flow_step *step)
{
    struct bytes role;
    if (!read_flow_word(words, "the role", &role)) {
        return false;
    }
    (void)snprintf(step->role, sizeof step->role, "%.*s", BYTES_FORMAT(role));
    return wire_is_name(role) || reject_flow_line(words, "`as` needs the name of one role");
}

/* Splits `order@3` into the machine and its version. */
static bool
read_machine_version(struct words *words, json_t *params)
{
    char why[VALUE_WHY_SIZE];
    int64_t version = 0;
    const char *name = json_string_value(json_object_get(params, "machine"));
    const char *at = strchr(name, '@');
    if (at == NULL) {
        return true;
    }
    if (!value_read_integer(bytes_text(at + 1), &version, why) || version < 1 ||
        version > UINT32_MAX) {
        return reject_flow_line(words, "a version must follow `@`, as in order@3");
    }
    json_set(params, "machine_version", json_integer(version));
    json_set(params, "machine", json_bytes(bytes_make(name, (size_t)(at - name))));
    return true;
}

static bool
read_migration_line(struct words *words, struct flow_step *step)
{
    words->form = FORM_MIGRATE;
    step->kind = FLOW_EVENT;
    step->method = "order.amend";
    json_set(step->params, "migration", json_true());
    json_set(step->params, "reason", json_text("flow"));
    return read_result(words, step);
}

static bool
read_event_line(struct words *words, struct flow_step *step)
{
    json_t *params = step->params;
    json_t *map = NULL;
    bool is_creation = skip_word(words, "create");
    bool is_like_rule = strcmp(json_string_value(json_object_get(params, "id")), "never") == 0;
    words->form = is_creation ? FORM_CREATE : is_like_rule ? FORM_NEVER : FORM_EVENT;
    step->kind = FLOW_EVENT;
    step->method = is_creation ? "order.create" : "order.transition";
    if (!read_string(words, is_creation ? "the machine" : "the event", params,
                     is_creation ? "machine" : "event") ||
        (is_creation && !read_machine_version(words, params))) {
        return false;
    }
    if (is_map(words)) {
        if (!read_map(words, &map)) {
            return false;
        }
        json_set(params, "attributes", map);
    }
    if (skip_word(words, "first_of")) {
        if (!is_map(words)) {
            return reject_flow_line(words, "{attribute: [values]} is missing after `first_of`");
        }
        if (!read_map(words, &map)) {
            return false;
        }
        json_set(params, "first_of", map);
    }
    if (skip_word(words, "by") && !read_name(words, "the actor", params, "actor")) {
        return false;
    }
    if (skip_word(words, "as") && !read_role(words, step)) {
        return false;
    }
    if (step->role[0] != '\0' && skip_word(words, "by")) {
        return reject_flow_line(words, "`by` must come before `as`");
    }
    return read_result(words, step);
}

/* -- `never` and `explore` ------------------------------------------------------------------- */

/* Returns the rest of the line from the next word on, without a comment and the spaces before it.
 * Unlike in other lines, `#` may be part of a quoted string. */
static struct bytes
rest_of_line(const struct words *words)
{
    const uint8_t *text = words->next.data;
    size_t size = words->next.size + words->rest.size, end = 0;
    uint8_t quote = 0;
    for (size_t i = 0; i < size && words->next.size > 0; i++) {
        if (quote == 0 && text[i] == '#' && is_space(text[i - 1])) {
            break;
        }
        if (text[i] == quote || (quote == 0 && (text[i] == '"' || text[i] == '`'))) {
            quote = quote == 0 ? text[i] : 0;
        }
        end = is_space(text[i]) ? end : i + 1;
    }
    return bytes_make(text, end);
}

static bool
read_never(struct words *words, struct flow_step *step)
{
    json_t *parts = json_array();
    words->form = FORM_NEVER;
    step->kind = FLOW_NEVER;
    json_set(step->params, "rule", json_bytes(rest_of_line(words)));
    json_set(step->params, "parts", parts);
    next_word(words);
    do {
        json_t *part = json_object();
        json_add(parts, part);
        if (!read_string(words, "the order", part, "id")) {
            return false;
        }
        if (skip_word(words, "where")) {
            json_set(part, "where", json_bytes(rest_of_line(words)));
            return words->next.size > 0 || reject_flow_line(words, "the expression is missing");
        }
        if (!skip_word(words, "=")) {
            bool is_joined = strchr(json_string_value(json_object_get(part, "id")), '=') != NULL ||
                             (words->next.size > 0 && words->next.data[0] == '=');
            return reject_flow_line(words, is_joined ? "write one `=` with spaces around it"
                                                     : "`=` or `where` is missing after the order");
        }
        if (!read_string(words, "the state", part, "state")) {
            return false;
        }
    } while (skip_word(words, "and"));
    return skip_word(words, "or") ? reject_flow_line(words, "unexpected 'or': write two rules")
                                  : check_line_end(words);
}

static bool
is_whole_number(struct bytes word)
{
    size_t at = word.size > 1 && word.data[0] == '-' ? 1 : 0;
    while (at < word.size && word.data[at] >= '0' && word.data[at] <= '9') {
        at++;
    }
    return at > 0 && at == word.size;
}

static bool
read_explore(struct words *words, struct flow_step *step)
{
    json_t *ids = json_array();
    struct bytes id;
    words->form = FORM_EXPLORE;
    step->kind = FLOW_EXPLORE;
    step->number = FLOW_BOUND_DEFAULT;
    json_set(step->params, "ids", ids);
    next_word(words);
    if (is_whole_number(words->next) && !read_flow_number(words, "the bound", &step->number)) {
        return false;
    }
    if (step->number < 1 || step->number > FLOW_BOUND_MAX) {
        return reject_flow_line(words, "the bound must be from 1 to %d", FLOW_BOUND_MAX);
    }
    while (words->next.size > 0) {
        if (skip_word(words, "allow-traps")) {
            json_set(step->params, "allow_traps", json_true());
            return words->next.size == 0 ||
                   reject_flow_line(words, "`allow-traps` must be the last word");
        }
        if (!read_flow_word(words, "the order", &id)) {
            return false;
        }
        json_add(ids, json_bytes(id));
    }
    return true;
}

/* Reports whether the line begins with the keyword. An order may have the same name, but its lines
 * have `=` as their second word, or a result. */
static bool
begins_with_keyword(struct words words, const char *keyword)
{
    if (!skip_word(&words, keyword) || skip_word(&words, "=")) {
        return false;
    }
    bool is_quoted = false, has_where = false; /* An expression may have a sign in a string. */
    for (; words.next.size > 0; next_word(&words)) {
        if (!is_quoted && (skip_word(&words, "->") || skip_word(&words, "!!"))) {
            return false;
        }
        is_quoted = is_quoted || (has_where && !is_map(&words) &&
                                  memchr(words.next.data, '"', words.next.size) != NULL);
        has_where = has_where || bytes_equal(words.next, bytes_text("where"));
    }
    return true;
}

/* -- Any line -------------------------------------------------------------------------------- */

static bool
read_line(struct words *words, struct flow_step *step)
{
    next_word(words);
    if (words->next.size == 0) {
        return true;
    }
    if (begins_with_keyword(*words, "never")) {
        return read_never(words, step);
    }
    if (begins_with_keyword(*words, "explore")) {
        return read_explore(words, step);
    }
    if (skip_word(words, "put")) {
        return read_put(words, step);
    }
    if (skip_word(words, "wait")) {
        return read_wait(words, step);
    }
    const struct bytes subject = words->next;
    if (is_map(words) || memchr(subject.data, '/', subject.size) == NULL) {
        return read_name(words, "the order", step->params, "id") &&
               (skip_word(words, "=")          ? read_order_line(words, step)
                : skip_word(words, "@migrate") ? read_migration_line(words, step)
                                               : read_event_line(words, step));
    }
    next_word(words);
    return skip_word(words, "=")
               ? read_resource(words, subject, step)
               : reject_flow_line(words, "the id of an order cannot contain a slash here: '%.*s'",
                                  BYTES_FORMAT(subject));
}

bool
flow_read(struct bytes text, struct flow_step *step_out, char why[FLOW_WHY_SIZE])
{
    struct words words = {.rest = text, .form = FORM_EVENT, .why = why};
    *step_out = (struct flow_step){.params = json_object()};
    if (!read_line(&words, step_out)) {
        flow_free(step_out);
        return false;
    }
    return true;
}

void
flow_free(struct flow_step *step)
{
    json_decref(step->params);
    json_decref(step->word);
    json_decref(step->map);
    *step = (struct flow_step){.params = NULL};
}
