/* See match.h. Thread: any, one at a time. */
#include "match.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "machine/match.h"
#include "tools/json.h"

static char *
duplicate_text(const char *text)
{
    size_t size = strlen(text) + 1;
    return memcpy(mem_alloc(size), text, size);
}

char *
match_make_key(const char *machine, const char *name, const char *value)
{
    size_t size = strlen(machine) + strlen(name) + strlen(value) + 3;
    char *key = mem_alloc(size);
    /* The key is unambiguous, because names of machines and attributes contain neither `/` nor
     * `=`. */
    (void)snprintf(key, size, "%s/%s=%s", machine, name, value);
    return key;
}

/* Returns a scalar as a string, which the caller releases with mem_free(). Returns NULL for a list,
 * a map and nil. */
static char *
print_value(const json_t *value, uint8_t form)
{
    char digits[40];
    if (json_is_string(value) && (form & MATCH_LOOSE) != 0) {
        struct buf loose = {0};
        match_loosen(&loose, bytes_text(json_string_value(value)));
        buf_put_u8(&loose, 0);
        char *text = duplicate_text((const char *)loose.data);
        buf_free(&loose);
        return text;
    }
    if (json_is_string(value)) {
        return duplicate_text(json_string_value(value));
    }
    if (json_is_boolean(value)) {
        return duplicate_text(json_is_true(value) ? "true" : "false");
    }
    if (!json_is_number(value)) {
        return NULL;
    }
    double number = json_number_value(value);
    if (json_is_integer(value) || (trunc(number) == number && fabs(number) < 0x1p53)) {
        json_int_t integer =
            json_is_integer(value) ? json_integer_value(value) : (json_int_t)number;
        (void)snprintf(digits, sizeof digits, "%lld", (long long)integer);
    } else {
        (void)snprintf(digits, sizeof digits, "%.17g", number);
    }
    return duplicate_text(digits);
}

static void
add_value(json_t *values, const json_t *value, uint8_t form)
{
    char *text = print_value(value, form);
    if (text != NULL) {
        json_set(values, text, json_true());
    }
    mem_free(text);
}

static void
add_names(json_t *values, json_t *map, uint8_t form)
{
    void *at = json_object_iter(map);
    for (uint32_t i = 0; at != NULL && i < QO_COUNTS_MAX;
         i++, at = json_object_iter_next(map, at)) {
        json_t *name = json_text(json_object_iter_key(at));
        add_value(values, name, form);
        json_decref(name);
    }
}

json_t *
match_print_values(const json_t *value, uint8_t form)
{
    json_t *values = json_object();
    size_t count = (form & MATCH_ITEMS) != 0 ? json_array_size(value) : 0;
    add_value(values, value, form);
    if ((form & MATCH_NAMES) != 0) {
        add_names(values, (json_t *)(uintptr_t)value, form);
    }
    for (size_t i = 0, strings = 0; i < count && strings < MACHINE_INDEXED_ITEMS_MAX; i++) {
        if (json_is_string(json_array_get(value, i))) {
            add_value(values, json_array_get(value, i), form);
            strings++;
        }
    }
    return values;
}

struct match *
match_new(const char *machine, const json_t *match, json_t *names, uint8_t form)
{
    void *only = json_object_iter((json_t *)(uintptr_t)match);
    QO_PRE(only != NULL);
    struct match *made = mem_zalloc(sizeof *made);
    made->form = form;
    made->value = print_value(json_object_iter_value(only), form);
    QO_ASSERT(made->value != NULL);
    made->names = mem_alloc((json_object_size(names) + 1) * sizeof made->names[0]);
    for (void *at = names != NULL ? json_object_iter(names) : only; at != NULL;
         at = json_object_iter_next(names, at)) {
        const char *name = json_object_iter_key(at);
        made->names[made->names_count++] =
            (struct match_name){duplicate_text(name), match_make_key(machine, name, made->value)};
    }
    made->orders = json_object();
    return made;
}

static void
remove_oldest(struct match *match, struct index *by_id, struct filter *filter)
{
    const char *id = json_object_iter_key(json_object_iter(match->orders));
    index_remove(by_id, id, filter);
    (void)json_object_del(match->orders, id);
}

void
match_free(struct match *match, struct index *by_id, struct filter *filter)
{
    while (json_object_size(match->orders) > 0) {
        remove_oldest(match, by_id, filter);
    }
    json_decref(match->orders);
    for (size_t i = 0; i < match->names_count; i++) {
        mem_free(match->names[i].name);
        mem_free(match->names[i].key);
    }
    mem_free(match->names);
    mem_free(match->value);
    mem_free(match);
}

/* A range of an order's events belongs to the match. Returns the seq at which this range begins
 * (`place` 0) or ends (`place` 1). Returns 0 if the order is not in `match->orders`. */
static json_int_t
seq_of(const struct match *match, const char *id, size_t place)
{
    return json_integer_value(json_array_get(json_object_get(match->orders, id), place));
}

void
match_set(struct match *match, struct index *by_id, struct filter *filter, const char *id,
          json_int_t first_seq, json_int_t last_seq)
{
    json_t *known = json_object_get(match->orders, id);
    if (known != NULL) {
        (void)json_integer_set(json_array_get(known, 0), first_seq);
        (void)json_integer_set(json_array_get(known, 1), last_seq);
        return;
    }
    size_t count = json_object_size(match->orders);
    if (count == GATE_MATCH_ORDERS_MAX || (count > 0 && by_id->count >= GATE_FILTER_IDS_ALL_MAX)) {
        remove_oldest(match, by_id, filter);
    }
    json_t *seqs = json_array();
    json_add(seqs, json_integer(first_seq));
    json_add(seqs, json_integer(last_seq));
    json_set(match->orders, id, seqs);
    /* The index does not copy its keys, so give it the copy of `id` that `orders` owns. */
    index_add(by_id, json_object_iter_key(json_object_iter_at(match->orders, id)), filter);
}

/* Records that an order had another value between two events. A stream may not have passed these
 * events yet when the order gets the wanted value again. */
static void
add_gap(struct match *match, const char *id, json_int_t left_seq, json_int_t returned_seq)
{
    json_t *seqs = json_object_get(match->orders, id);
    if (json_array_size(seqs) == 2 + 2 * GATE_MATCH_GAPS_MAX) {
        (void)json_array_remove(seqs, 2);
        (void)json_array_remove(seqs, 2);
    }
    json_add(seqs, json_integer(left_seq));
    json_add(seqs, json_integer(returned_seq));
}

void
match_learn(struct match *match, struct index *by_id, struct filter *filter,
            const struct frame *frame, const json_t *attributes, uint64_t latest_seq)
{
    const json_t *changed = NULL;
    for (size_t i = 0; i < match->names_count; i++) {
        /* A migration has null under the old name, and the value under the new one. */
        const json_t *value = json_object_get(attributes, match->names[i].name);
        changed = value != NULL && (changed == NULL || json_is_null(changed)) ? value : changed;
    }
    if (changed == NULL) {
        return;
    }
    json_t *values = match_print_values(changed, match->form);
    bool has_value = json_object_get(values, match->value) != NULL;
    bool is_known = json_object_get(match->orders, frame->id) != NULL;
    json_int_t seq = (json_int_t)frame->seq;
    json_int_t first_seq = seq_of(match, frame->id, 0);
    json_int_t last_seq = seq_of(match, frame->id, 1);
    uint64_t known_seq = match->known_seq > latest_seq ? match->known_seq : latest_seq;
    bool is_past = frame->seq <= known_seq;
    json_decref(values);
    /* A stream that is behind may pass an old event (`is_past`). Such an event must not undo the
     * changes that later events have made to the match. */
    if (has_value) {
        if (is_known && !is_past && last_seq < seq) {
            add_gap(match, frame->id, last_seq, seq);
        }
        json_int_t past_seq = last_seq > (json_int_t)known_seq ? last_seq : (json_int_t)known_seq;
        match_set(match, by_id, filter, frame->id, is_known && first_seq < seq ? first_seq : seq,
                  is_past ? past_seq : MATCH_LASTS);
    } else if (is_known && first_seq <= seq && seq < last_seq &&
               (!is_past || last_seq != MATCH_LASTS)) {
        match_set(match, by_id, filter, frame->id, first_seq, seq);
    }
    match->known_seq = known_seq > frame->seq ? known_seq : frame->seq;
}

bool
match_has(const struct match *match, const struct frame *frame)
{
    json_int_t seq = (json_int_t)frame->seq;
    size_t count = json_array_size(json_object_get(match->orders, frame->id));
    for (size_t place = 2; place < count; place += 2) {
        if (seq_of(match, frame->id, place) < seq && seq < seq_of(match, frame->id, place + 1)) {
            return false;
        }
    }
    return seq_of(match, frame->id, 0) <= seq && seq <= seq_of(match, frame->id, 1);
}
