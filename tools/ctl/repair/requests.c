/* See requests.h. Thread: main. */
#include "repair/requests.h"

#include <inttypes.h>
#include <string.h>

#include "machine/lineage.h"
#include "machine/match.h"
#include "repair/facts.h"
#include "repair/reads.h"
#include "tables/typed.h"
#include "tools/input.h"
#include "tools/json.h"

enum { PRINTED_LINES_MAX = 10 };

/* -- Keys ------------------------------------------------------------------------------------ */

/* Returns the attribute's last name. Unlike an index, this also follows a late mapping. */
static struct bytes
find_last_name(const struct repair *run, struct bytes name)
{
    name = lineage_last_name(run->latest, LINEAGE_ATTRIBUTE, name);
    for (const struct machine *version = run->latest; version != NULL;
         version = lineage_before(version)) {
        for (uint16_t i = 0; lineage_has_migration(version) && i < machine_attribute_count(version);
             i++) {
            const struct bytes source = lineage_late_source(version, i);
            if (source.data != NULL &&
                lineage_is_same(run->latest, LINEAGE_ATTRIBUTE, source, name)) {
                return lineage_last_name(run->latest, LINEAGE_ATTRIBUTE,
                                         machine_attribute_name(version, i));
            }
        }
    }
    return name;
}

static bool
is_ever_loose(const struct repair *run, struct bytes name)
{
    for (const struct machine *version = run->latest; version != NULL;
         version = lineage_before(version)) {
        const int32_t found = lineage_find(run->latest, LINEAGE_ATTRIBUTE, version, name);
        if (found >= 0 && (match_form(version, (uint16_t)found) & MATCH_LOOSE) != 0) {
            return true;
        }
    }
    return false;
}

/* Writes the key of a value: the name, a line break, which no id has, and the value as text. */
static void
make_key(const struct repair *run, const char *name, const json_t *value, struct buf *out)
{
    const struct bytes last = find_last_name(run, bytes_text(name));
    struct buf text = {0};
    if (json_is_string(value)) {
        buf_append(&text, json_string_value(value), json_string_length(value));
    } else if (json_is_integer(value)) {
        buf_format(&text, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
    } else if (json_is_real(value)) {
        buf_format(&text, "%.17g", json_real_value(value));
    } else if (json_is_boolean(value)) {
        buf_format(&text, "%s", json_is_true(value) ? "true" : "false");
    }
    buf_clear(out);
    buf_format(out, "%.*s\n", BYTES_FORMAT(last));
    (is_ever_loose(run, last) ? match_loosen : match_spelling)(out, buf_bytes(&text));
    buf_free(&text);
}

static void
add_key(struct repair_requests *requests, struct bytes key, uint64_t line)
{
    requests->keys = requests->keys != NULL ? requests->keys : json_object();
    (void)json_object_setn_new_nocheck(requests->keys, (const char *)key.data, key.size,
                                       json_natural(line));
}

static void
count_request(struct repair *run)
{
    if (++run->requests.count > REPAIR_REQUESTS_MAX && run->status == EXIT_OK) {
        fprintf(stderr,
                "quorderctl: too many erasure requests and pending erasures (limit %d). List only "
                "the requests since the mistake began.\n",
                REPAIR_REQUESTS_MAX);
        run->status = EXIT_USAGE;
    }
}

/* -- The file -------------------------------------------------------------------------------- */

/* Removes spaces, tabs, no-break spaces, and the byte-order marks of concatenated files. */
static struct bytes
trim_blanks(struct bytes text)
{
    static const char *const blanks[] = {" ", "\t", "\xc2\xa0", "\xef\xbb\xbf", "\xe2\x80\x8b"};
    for (size_t before = SIZE_MAX; text.size < before;) {
        before = text.size;
        for (size_t i = 0; i < sizeof blanks / sizeof blanks[0]; i++) {
            const size_t size = strlen(blanks[i]);
            if (text.size >= size && memcmp(text.data, blanks[i], size) == 0) {
                text = bytes_make(text.data + size, text.size - size);
            }
            if (text.size >= size && memcmp(text.data + text.size - size, blanks[i], size) == 0) {
                text.size -= size;
            }
        }
    }
    return text;
}

/* The message omits the line's text, which is personal data. */
static void
reject_line(struct repair *run, uint64_t line, const char *problem)
{
    fprintf(stderr, "--requests: line %" PRIu64 " %s. Nothing was changed.\n", line, problem);
    run->status = EXIT_USAGE;
}

/* Returns the newest version that has the attribute, or NULL. */
static const struct machine *
find_declaration(const struct repair *run, const char *name, uint16_t *attribute_out)
{
    for (const struct machine *version = run->latest; version != NULL;
         version = lineage_before(version)) {
        const int32_t found = repair_find_attribute(run, version, name);
        if (found >= 0) {
            *attribute_out = (uint16_t)found;
            return version;
        }
    }
    return NULL;
}

/* Parses the text after `=`. Returns NULL if it may be more than one value, or has a comment. */
static json_t *
parse_value(const struct machine *machine, uint16_t attribute, struct bytes text)
{
    char why[VALUE_WHY_SIZE];
    const bool is_quoted =
        text.size >= 2 && (text.data[0] == '"' || text.data[0] == '\'') &&
        memchr(text.data + 1, text.data[0], text.size - 1) == text.data + text.size - 1;
    if (is_quoted) {
        text = bytes_make(text.data + 1, text.size - 2);
    }
    for (size_t i = 0; i < text.size && !is_quoted; i++) {
        if (strchr("\t,;#=\"", text.data[i]) != NULL) {
            return NULL;
        }
    }
    const enum machine_type type = machine_attribute_type(machine, attribute);
    return text.size == 0 ? NULL
           : type == MACHINE_STRING || match_has_parts(type) || type == MACHINE_ENUM
               ? json_bytes(text)
               : typed_read_cell(machine, attribute, text, why);
}

/* Reads `NAME=VALUE` or `NAME:=JSON`. Returns false if the line does not begin with an attribute.
 */
static bool
read_pair(struct repair *run, struct bytes text, uint64_t line)
{
    const uint8_t *equals = memchr(text.data, '=', text.size);
    if (equals == NULL) {
        return false;
    }
    const size_t at = (size_t)(equals - text.data);
    const bool is_json = at > 0 && equals[-1] == ':';
    const struct bytes left = trim_blanks(bytes_make(text.data, at - is_json));
    const struct bytes right = trim_blanks(bytes_make(equals + 1, text.size - at - 1));
    char name[QO_NAME_MAX + 2];
    uint16_t attribute = 0;
    (void)snprintf(name, sizeof name, "%.*s", BYTES_FORMAT(left));
    const struct machine *machine = find_declaration(run, name, &attribute);
    if (machine == NULL) {
        return false;
    }
    json_t *value = is_json
                        ? json_loadb((const char *)right.data, right.size, JSON_DECODE_ANY, NULL)
                        : parse_value(machine, attribute, right);
    if (json_is_string(value) || json_is_number(value) || json_is_boolean(value)) {
        struct buf key = {0};
        make_key(run, name, value, &key);
        add_key(&run->requests, buf_bytes(&key), line);
        (void)json_object_setn_new_nocheck(run->requests.unmatched, (const char *)key.data,
                                           key.size, json_natural(line));
        buf_free(&key);
    } else {
        reject_line(run, line,
                    "must have one value of the attribute's type. Put the value in quotes if it "
                    "contains a comma, a semicolon, `#` or `=`");
    }
    json_decref(value);
    return true;
}

/* An unknown id may be a customer's id or a mistyped attribute, which would protect no order. */
static void
check_ids(struct repair *run, json_t *ids)
{
    json_t *now = repair_get_orders(run, run->ctl, ids);
    json_t *then = repair_get_orders(run, run->test_node.side, ids);
    for (size_t i = 0; i < json_array_size(ids) && run->status == EXIT_OK; i++) {
        const char *id = json_string_value(json_array_get(ids, i));
        if (!json_is_object(json_array_get(now, i)) && !json_is_object(json_array_get(then, i))) {
            reject_line(
                run, (uint64_t)json_integer_at(run->requests.keys, id),
                strchr(id, '=') != NULL
                    ? "names an attribute that the machine does not have"
                    : "is not the id of an order in the cluster or on the test node. For a "
                      "person, write NAME=VALUE, such as customer_id=c-7. If the order was created "
                      "after the test node's time, omit this line for this run only");
        }
    }
    json_decref(now);
    json_decref(then);
    (void)json_array_clear(ids);
}

static void
read_line(struct repair *run, struct bytes text, uint64_t line, json_t *ids)
{
    text = trim_blanks(text);
    if (text.size == 0) {
        return;
    }
    count_request(run);
    add_key(&run->requests, text, line); /* An id can look like NAME=VALUE. */
    if (read_pair(run, text, line)) {
        return;
    }
    bool is_id = text.size <= QO_ID_MAX;
    for (size_t i = 0; i < text.size; i++) {
        is_id &= text.data[i] >= ' ';
    }
    if (!is_id) {
        reject_line(run, line, "is neither an order id nor NAME=VALUE with a known attribute");
        return;
    }
    json_add(ids, json_bytes(text));
    if (json_array_size(ids) == QO_IDS_MAX) {
        check_ids(run, ids);
    }
}

void
repair_requests_read(struct repair *run, const char *path)
{
    char why[INPUT_WHY_SIZE];
    struct input *input = input_open(path, run->ctl->encoding, why);
    struct buf text = {0};
    json_t *ids = json_array();
    run->requests.unmatched = json_object();
    while (input != NULL && run->status == EXIT_OK && input_peek(input) != EOF) {
        const uint64_t line = input_line(input);
        buf_clear(&text);
        for (int byte = input_next(input);
             byte != EOF && byte != '\n' && text.size <= REPAIR_REQUEST_SIZE_MAX;
             byte = input_next(input)) {
            buf_put_u8(&text, (uint8_t)byte);
        }
        if (text.size > REPAIR_REQUEST_SIZE_MAX) {
            reject_line(run, line, "is too long");
        } else {
            read_line(run, buf_bytes(&text), line, ids);
        }
    }
    const char *failure = input == NULL ? why : input_failure(input);
    if (failure != NULL) {
        fprintf(stderr, "--requests: '%s' %s.\n", path, failure);
        run->status = EXIT_USAGE;
    }
    check_ids(run, ids);
    json_decref(ids);
    buf_free(&text);
    input_close(input);
}

/* -- Pending erasures ------------------------------------------------------------------------ */

/* Returns the first id from `*index` on that is not before `id`, or NULL. */
static const char *
seek_id(struct repair *run, struct repair_pages *pages, size_t *index, const char *id)
{
    while (pages->params != NULL) {
        const char *found = json_string_value(json_array_get(pages->orders, *index));
        if (found != NULL && strcmp(found, id) >= 0) {
            return found;
        }
        *index = found != NULL ? *index + 1 : 0;
        if (found == NULL) {
            (void)repair_next_page(run, pages);
        }
    }
    return NULL;
}

/* Subtracts one sorted list from the other, so that the erased orders need no memory. */
void
repair_requests_add_pending(struct repair *run)
{
    struct ctl *side = run->test_node.side;
    struct repair_pages all = {
        .side = side, .method = "order.forgotten", .params = json_pack("{s:b}", "waiting", true)};
    struct repair_pages erased = {
        .side = side, .method = "order.forgotten", .params = json_object()};
    size_t index = 0;
    run->requests.pending = json_object();
    while (repair_next_page(run, &all)) {
        for (size_t i = 0; i < json_array_size(all.orders); i++) {
            const char *id = json_string_value(json_array_get(all.orders, i));
            const char *next = seek_id(run, &erased, &index, id);
            if (next == NULL || strcmp(next, id) != 0) {
                count_request(run);
                json_set(run->requests.pending, id, json_true());
            }
        }
    }
    json_decref(erased.params);
    json_decref(erased.orders);
}

/* -- Orders ---------------------------------------------------------------------------------- */

/* Returns the items of a list, the names of a map, or else the value itself, as a new list. */
static json_t *
list_parts(json_t *value)
{
    if (!json_is_object(value)) {
        return json_is_array(value) ? json_incref(value) : json_pack("[O]", value);
    }
    json_t *names = json_array();
    for (void *at = json_object_iter(value); at != NULL; at = json_object_iter_next(value, at)) {
        json_add(names, json_text(json_object_iter_key(at)));
    }
    return names;
}

static bool
has_requested_value(struct repair *run, const json_t *order)
{
    struct repair_requests *requests = &run->requests;
    struct buf key = {0};
    const char *name = NULL;
    json_t *value = NULL;
    bool is_found = false;
    json_object_foreach(json_object_get(order, "attributes"), name, value)
    {
        json_t *parts = list_parts(value);
        for (size_t i = 0; i < json_array_size(parts); i++) {
            make_key(run, name, json_array_get(parts, i), &key);
            if (json_object_getn(requests->keys, (const char *)key.data, key.size) != NULL) {
                (void)json_object_deln(requests->unmatched, (const char *)key.data, key.size);
                is_found = true;
            }
        }
        json_decref(parts);
    }
    buf_free(&key);
    return is_found;
}

bool
repair_is_pending(const struct repair *run, const struct repair_candidate *order)
{
    return json_object_get(run->requests.pending, order->id) != NULL;
}

bool
repair_is_requested(struct repair *run, const struct repair_candidate *order)
{
    if (run->requests.keys == NULL) {
        return false;
    }
    const bool is_found_then = has_requested_value(run, order->then);
    const bool is_found_now = has_requested_value(run, order->now);
    return is_found_then || is_found_now || json_object_get(run->requests.keys, order->id) != NULL;
}

void
repair_requests_warn(const struct repair_requests *requests)
{
    const size_t count = json_object_size(requests->unmatched);
    size_t printed = 0;
    if (count == 0) {
        return;
    }
    fprintf(stderr, "Warning: no affected order matches line%s ", count == 1 ? "" : "s");
    for (void *at = json_object_iter(requests->unmatched);
         at != NULL && printed < PRINTED_LINES_MAX;
         at = json_object_iter_next(requests->unmatched, at)) {
        fprintf(stderr, "%s%" JSON_INTEGER_FORMAT, printed++ == 0 ? "" : ", ",
                json_integer_value(json_object_iter_value(at)));
    }
    if (count > printed) {
        fprintf(stderr, " and %zu more", count - printed);
    }
    fprintf(stderr, " of --requests. Check for typos, or the repair may restore data that must "
                    "stay erased. If there are none, ignore this warning.\n");
}

void
repair_requests_free(struct repair_requests *requests)
{
    json_decref(requests->keys);
    json_decref(requests->pending);
    json_decref(requests->unmatched);
}
