/* See tools/print.h. Thread: any. */
#include "tools/print.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"
#include "common/limits.h"
#include "tools/json.h"
#include "tools/results.h"
#include "wire/reader.h"

enum { USUAL_SIZE = 1000, DIGITS_MAX = 20 };

struct printer {
    struct buf out;
    bool needs_tree;
    bool is_ascii; /* No string has a character that json_escape_hidden() might replace. */
};

static inline void
print_raw(struct printer *printer, const char *json)
{
    buf_append(&printer->out, json, strlen(json));
}

static void
print_integer(struct printer *printer, int64_t value)
{
    char digits[DIGITS_MAX];
    size_t first = sizeof digits;
    uint64_t rest = value < 0 ? 0 - (uint64_t)value : (uint64_t)value;
    do {
        digits[--first] = (char)('0' + (rest % 10));
        rest /= 10;
    } while (rest > 0);
    if (value < 0) {
        digits[--first] = '-';
    }
    buf_append(&printer->out, digits + first, sizeof digits - first);
}

/* Prints the same number as json_natural(). */
static void
print_natural(struct printer *printer, uint64_t value)
{
    print_integer(printer, value > INT64_MAX ? INT64_MAX : (int64_t)value);
}

/* If one number needs more than 15 digits, json_print() prints all numbers with 17. */
static void
print_real(struct printer *printer, double value)
{
    char text[2 * DIGITS_MAX];
    (void)snprintf(text, sizeof text, "%.15g", value);
    printer->needs_tree |=
        text[strspn(text, "-.0123456789")] != '\0' || strtod(text, NULL) != value;
    print_raw(printer, text);
    if (strchr(text, '.') == NULL) {
        print_raw(printer, ".0");
    }
}

static void
print_string(struct printer *printer, struct bytes text)
{
    uint8_t *begin = buf_reserve(&printer->out, (2 * text.size) + 2);
    uint8_t *at = begin;
    bool is_plain = true;
    *at++ = '"';
    for (size_t i = 0; i < text.size; i++) {
        uint8_t byte = text.data[i];
        if (byte == '\n' || byte == '\t') {
            *at++ = '\\';
            byte = byte == '\n' ? 'n' : 't';
        } else if (byte == '"' || byte == '\\') {
            *at++ = '\\';
        } else if (byte < ' ' || byte > '~') {
            is_plain = false;
        }
        *at++ = byte;
    }
    *at++ = '"';
    printer->out.size += (size_t)(at - begin);
    if (!is_plain) {
        printer->is_ascii = false;
        printer->needs_tree |= !wire_is_text(bytes_make(begin, (size_t)(at - begin)));
    }
}

static void
print_text(struct printer *printer, const char *text)
{
    if (text == NULL) {
        print_raw(printer, "null");
    } else {
        print_string(printer, bytes_text(text));
    }
}

static void
print_scalar(struct printer *printer, const struct wire_token *token)
{
    if (token->kind == WIRE_STR) {
        print_string(printer, token->bytes);
    } else if (token->kind == WIRE_INTEGER) {
        print_integer(printer, token->integer);
    } else if (token->kind == WIRE_FLOAT) {
        print_real(printer, token->number);
    } else if (token->kind == WIRE_BOOLEAN) {
        print_raw(printer, token->boolean ? "true" : "false");
    } else if (token->kind == WIRE_NIL) {
        print_raw(printer, "null");
    } else {
        printer->needs_tree = true;
    }
}

/* An open list or map. The keys and the values of a map count as separate items. */
struct level {
    bool is_map;
    uint64_t items, done;
};

/* Prints a value that a node has sent. Its maps are canonical, so they have no duplicate keys. */
static void
print_value(struct printer *printer, const struct qo_value *value)
{
    struct level levels[QO_NESTING_MAX + 1] = {{.items = 1}};
    struct wire_reader reader = wire_reader_of(bytes_make(value->raw, value->raw_size));
    uint32_t depth = 0;
    while (!printer->needs_tree && (depth > 0 || levels[0].done == 0)) {
        struct level *level = &levels[depth];
        struct wire_token token;
        if (level->done == level->items) {
            buf_put_u8(&printer->out, level->is_map ? '}' : ']');
            depth--;
            continue;
        }
        bool is_key = level->is_map && level->done % 2 == 0;
        if (level->done++ > 0) {
            buf_put_u8(&printer->out, level->is_map && !is_key ? ':' : ',');
        }
        if (!wire_next(&reader, &token) || (is_key && token.kind != WIRE_STR)) {
            printer->needs_tree = true;
        } else if (token.kind == WIRE_MAP && depth < QO_NESTING_MAX) {
            levels[++depth] = (struct level){.is_map = true, .items = (uint64_t)token.count * 2};
            buf_put_u8(&printer->out, '{');
        } else if (token.kind == WIRE_ARRAY && depth < QO_NESTING_MAX) {
            levels[++depth] = (struct level){.items = token.count};
            buf_put_u8(&printer->out, '[');
        } else {
            print_scalar(printer, &token);
        }
    }
}

/* Starts an object with the three keys that orders and receipts share. */
static struct printer
begin_object(const char *id, const char *machine, uint64_t machine_version)
{
    struct printer printer = {.is_ascii = true};
    (void)buf_reserve(&printer.out, USUAL_SIZE);
    print_raw(&printer, "{\"id\":");
    print_text(&printer, id);
    print_raw(&printer, ",\"machine\":");
    print_text(&printer, machine);
    print_raw(&printer, ",\"machine_version\":");
    print_natural(&printer, machine_version);
    return printer;
}

static char *
end_object(struct printer *printer)
{
    if (printer->needs_tree) {
        buf_free(&printer->out);
        return NULL;
    }
    buf_append(&printer->out, "}", sizeof "}");
    char *text = (char *)printer->out.data;
    return printer->is_ascii ? text : json_escape_hidden(text);
}

static void
print_attributes(struct printer *printer, const struct qo_attribute *attributes, size_t count)
{
    print_raw(printer, ",\"attributes\":{");
    for (size_t i = 0; i < count; i++) {
        if (i > 0) {
            print_raw(printer, ",");
        }
        print_text(printer, attributes[i].name);
        print_raw(printer, ":");
        print_value(printer, &attributes[i].value);
    }
    print_raw(printer, "}");
}

char *
print_order(const struct qo_order *order, uint64_t applied_seq)
{
    struct printer printer = begin_object(order->id, order->machine, order->machine_version);
    print_raw(&printer, ",\"state\":");
    print_text(&printer, order->state);
    print_raw(&printer, ",\"version\":");
    print_natural(&printer, order->version);
    print_attributes(&printer, order->attributes, order->attributes_count);
    print_raw(&printer, ",\"created_at\":");
    print_integer(&printer, order->created_at_us);
    print_raw(&printer, ",\"updated_at\":");
    print_integer(&printer, order->updated_at_us);
    print_raw(&printer, ",\"entered_at\":");
    print_integer(&printer, order->entered_at_us);
    print_raw(&printer, ",\"seq\":");
    print_natural(&printer, order->seq);
    print_raw(&printer, order->is_final ? ",\"final\":true" : ",\"final\":false");
    print_raw(&printer, ",\"allowed\":[");
    for (size_t i = 0; i < order->allowed_count; i++) {
        if (i > 0) {
            print_raw(&printer, ",");
        }
        print_text(&printer, order->allowed[i]);
    }
    if (order->deadline_event == NULL) {
        print_raw(&printer, "],\"deadline\":null");
    } else {
        print_raw(&printer, "],\"deadline\":{\"at\":");
        print_integer(&printer, order->deadline_at_us);
        print_raw(&printer, ",\"event\":");
        print_text(&printer, order->deadline_event);
        print_raw(&printer, "}");
    }
    print_raw(&printer, ",\"applied_seq\":");
    print_natural(&printer, applied_seq);
    return end_object(&printer);
}

char *
print_receipt(const struct qo_receipt *receipt)
{
    struct printer printer = begin_object(receipt->id, receipt->machine, receipt->machine_version);
    print_raw(&printer, ",\"event\":");
    print_text(&printer, receipt->event);
    print_raw(&printer, ",\"from\":");
    print_text(&printer, receipt->from);
    print_raw(&printer, ",\"to\":");
    print_text(&printer, receipt->to);
    print_raw(&printer, ",\"version\":");
    print_natural(&printer, receipt->version);
    print_raw(&printer, ",\"seq\":");
    print_natural(&printer, receipt->seq);
    print_raw(&printer, ",\"at\":");
    print_integer(&printer, receipt->at_us);
    print_raw(&printer, ",\"epoch\":");
    print_natural(&printer, receipt->epoch);
    print_raw(&printer, receipt->replayed ? ",\"replayed\":true" : ",\"replayed\":false");
    if (receipt->chosen_value.type != QO_TYPE_NIL) {
        print_raw(&printer, ",\"chosen\":");
        print_value(&printer, &receipt->chosen_value);
    }
    return end_object(&printer);
}

static void
print_optional_keys(struct printer *printer, const struct qo_event *event)
{
    for (const char *const *key = event_optional_keys; *key != NULL; key++) {
        struct qo_value value;
        if (qo_event_value(event, *key, &value)) {
            print_raw(printer, ",");
            print_text(printer, *key);
            print_raw(printer, ":");
            print_value(printer, &value);
        }
    }
}

char *
print_event(const struct qo_event *event)
{
    struct printer printer = {.is_ascii = true};
    (void)buf_reserve(&printer.out, USUAL_SIZE);
    print_raw(&printer, "{\"seq\":");
    print_natural(&printer, event->seq);
    print_raw(&printer, ",\"kind\":");
    print_text(&printer, event->kind);
    print_raw(&printer, ",\"epoch\":");
    print_natural(&printer, event->epoch);
    print_raw(&printer, ",\"id\":");
    print_text(&printer, event->id);
    print_raw(&printer, ",\"machine\":");
    print_text(&printer, event->machine);
    print_raw(&printer, ",\"machine_version\":");
    print_natural(&printer, event->machine_version);
    print_raw(&printer, ",\"shard\":");
    print_natural(&printer, event->shard);
    print_raw(&printer, ",\"version\":");
    print_natural(&printer, event->version);
    print_raw(&printer, ",\"event\":");
    print_text(&printer, event->event);
    print_raw(&printer, ",\"from\":");
    print_text(&printer, event->from);
    print_raw(&printer, ",\"to\":");
    print_text(&printer, event->to);
    print_raw(&printer, ",\"at\":");
    print_integer(&printer, event->at_us);
    print_raw(&printer, ",\"actor\":");
    print_text(&printer, event->actor);
    print_raw(&printer, ",\"reason\":");
    print_text(&printer, event->reason);
    print_raw(&printer, ",\"request_id\":");
    print_text(&printer, event->request_id);
    print_raw(&printer, ",\"trace\":");
    print_text(&printer, event->trace);
    print_attributes(&printer, event->attributes, event->attributes_count);
    print_optional_keys(&printer, event);
    char *text = end_object(&printer);
    if (text == NULL) {
        json_t *tree = json_of_event(event);
        text = json_print(tree, JSON_COMPACT);
        json_decref(tree);
    }
    return text;
}
