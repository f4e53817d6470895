/* See machine/match.h. Thread: any; pure. */
#include "machine/match.h"

#include <stdlib.h>

#include "lists.h"
#include "opened.h"
#include "wire/reader.h"
#include "wire/writer.h"

bool
match_has_parts(enum machine_type type)
{
    return type == MACHINE_LIST || type == MACHINE_COUNTS || type == MACHINE_AMOUNTS;
}

uint8_t
match_form(const struct machine *machine, uint16_t attribute)
{
    QO_PRE(attribute < machine->definition.attributes_count);
    const struct definition_attribute *declared = &machine->definition.attributes[attribute];
    if (declared->indexed && match_has_parts(declared->type)) {
        return declared->type == MACHINE_LIST ? MATCH_ITEMS : MATCH_NAMES;
    }
    return declared->loose ? MATCH_LOOSE : 0;
}

/* Returns the size of the character at the start of `text` if it is a space, or else 0. */
static size_t
space_size(const uint8_t *text, size_t size)
{
    if (text[0] == ' ') {
        return 1;
    }
    if (size >= 2 && text[0] == 0xc2 && text[1] == 0xa0) { /* U+00A0 */
        return 2;
    }
    return size >= 3 && text[0] == 0xe2 && text[1] == 0x80 && text[2] == 0xaf ? 3 : 0; /* U+202F */
}

/* Appends the string in lower case and without spaces. */
static void
fold_text(struct buf *out, struct bytes text, bool drops_punctuation)
{
    for (size_t at = 0; at < text.size;) {
        size_t space = space_size(text.data + at, text.size - at);
        uint8_t c = text.data[at];
        bool is_dropped = drops_punctuation && (c == '-' || c == '/' || c == '(' || c == ')');
        if (space == 0 && !is_dropped) {
            buf_put_u8(out, c >= 'A' && c <= 'Z' ? (uint8_t)(c - 'A' + 'a') : c);
        }
        at += space == 0 ? 1 : space;
    }
}

void
match_loosen(struct buf *out, struct bytes text)
{
    fold_text(out, text, true);
}

void
match_spelling(struct buf *out, struct bytes text)
{
    fold_text(out, text, false);
}

/* Appends the loose form of a string as MessagePack, and returns it. It is never longer than the
 * encoded string. */
static struct bytes
put_loose(struct buf *out, struct bytes text)
{
    struct buf loose = {0};
    size_t start = out->size;
    match_loosen(&loose, text);
    wire_put_text(out, loose.size == 0 ? bytes_text("") : buf_bytes(&loose));
    buf_free(&loose);
    return bytes_make(out->data + start, out->size - start);
}

struct bytes
match_key(uint8_t form, const struct attribute *wanted, struct buf *memory)
{
    buf_clear(memory);
    return (form & MATCH_LOOSE) != 0 && wanted->type == VALUE_TEXT
               ? put_loose(memory, value_text(wanted->value))
               : wanted->value;
}

/* Makes room for the loose forms of all strings in `value`, so that the memory never moves. */
static void
reserve_loose(uint8_t form, struct bytes value, struct match_values *values)
{
    enum { HEADER_MAX = 16 }; /* The writer may reserve more than it writes. */
    if ((form & MATCH_LOOSE) != 0) {
        (void)buf_reserve(&values->memory, value.size + HEADER_MAX);
    }
}

static void
add_items(uint8_t form, struct bytes list, struct match_values *values)
{
    struct list_items items = list_items_begin(list);
    reserve_loose(form, list, values);
    for (uint32_t strings = 0; strings < MACHINE_INDEXED_ITEMS_MAX && list_items_next(&items);) {
        if (items.text.data == NULL) {
            continue;
        }
        strings++;
        struct bytes value =
            (form & MATCH_LOOSE) != 0 ? put_loose(&values->memory, items.text) : items.encoded;
        if (!match_values_have(values, value)) {
            values->of[values->count++] = value;
        }
    }
}

/* The sequence of the names in a canonical map. Both values must be strings. */
static int
compare_names(const void *a, const void *b)
{
    return bytes_compare(value_text(*(const struct bytes *)a),
                         value_text(*(const struct bytes *)b));
}

/* Loosening changes the sequence of names, and can make two of them equal. */
static void
sort_distinct(struct match_values *values)
{
    uint32_t kept = 0;
    qsort(values->of, values->count, sizeof values->of[0], compare_names);
    for (uint32_t i = 0; i < values->count; i++) {
        if (kept == 0 || !bytes_equal(values->of[kept - 1], values->of[i])) {
            values->of[kept++] = values->of[i];
        }
    }
    values->count = kept;
}

/* Another version may have declared the attribute as a `map`, or as a loose string. */
static void
add_names(uint8_t form, struct bytes map, struct match_values *values)
{
    struct wire_reader reader = wire_reader_of(map);
    const uint32_t names = wire_read_map(&reader);
    values->count = names < QO_COUNTS_MAX ? names : QO_COUNTS_MAX;
    values->are_sorted = true;
    if (values->count > MACHINE_INDEXED_ITEMS_MAX) {
        values->of = mem_alloc(values->count * sizeof values->of[0]);
    }
    reserve_loose(form, map, values);
    for (uint32_t i = 0; i < values->count; i++) {
        struct bytes name, value;
        bool is_read = wire_skip(&reader, &name) && wire_skip(&reader, &value);
        QO_ASSERT(is_read);
        values->of[i] =
            (form & MATCH_LOOSE) != 0 ? put_loose(&values->memory, value_text(name)) : name;
    }
    if ((form & MATCH_LOOSE) != 0) {
        sort_distinct(values);
    }
}

void
match_values_read(uint8_t form, struct bytes attributes, struct bytes name,
                  struct match_values *values_out)
{
    struct attribute attribute;
    values_out->count = 0;
    values_out->of = values_out->few;
    values_out->are_sorted = false;
    values_out->memory = (struct buf){0};
    if (!attributes_find(attributes, name, &attribute) || attribute.type == VALUE_NIL) {
        return;
    }
    if ((form & MATCH_ITEMS) != 0 && attribute.type == VALUE_LIST) {
        add_items(form, attribute.value, values_out);
    } else if ((form & MATCH_NAMES) != 0 && attribute.type == VALUE_MAP) {
        add_names(form, attribute.value, values_out);
    } else {
        values_out->of[values_out->count++] = match_key(form, &attribute, &values_out->memory);
    }
}

bool
match_values_have(const struct match_values *values, struct bytes value)
{
    if (values->are_sorted) {
        return match_has_prefix(value, bytes_text("")) &&
               bsearch(&value, values->of, values->count, sizeof value, compare_names) != NULL;
    }
    for (uint32_t i = 0; i < values->count; i++) {
        if (bytes_equal(values->of[i], value)) {
            return true;
        }
    }
    return false;
}

void
match_values_free(struct match_values *values)
{
    buf_free(&values->memory);
    if (values->of != values->few) {
        mem_free(values->of);
    }
}

bool
match_finds(uint8_t form, struct bytes attributes, struct bytes name, struct bytes key)
{
    struct match_values values;
    match_values_read(form, attributes, name, &values);
    bool found = match_values_have(&values, key);
    match_values_free(&values);
    return found;
}

bool
match_is_between(struct bytes value, int64_t lowest, int64_t highest)
{
    struct wire_reader reader = wire_reader_of(value);
    struct wire_token token;
    return wire_next(&reader, &token) && token.kind == WIRE_INTEGER && token.integer >= lowest &&
           token.integer <= highest;
}

bool
match_has_prefix(struct bytes value, struct bytes prefix)
{
    struct wire_reader reader = wire_reader_of(value);
    struct wire_token token;
    return wire_next(&reader, &token) && token.kind == WIRE_STR &&
           token.bytes.size >= prefix.size &&
           bytes_equal(bytes_make(token.bytes.data, prefix.size), prefix);
}
