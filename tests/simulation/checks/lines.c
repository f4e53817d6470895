/* See lines.h. Thread: the simulator has only one. */
#include "checks/lines.h"

#include <string.h>

#include "checks/model.h"
#include "machine/match.h"
#include "store/index.h"
#include "store/registry.h"
#include "story.h"
#include "wire/writer.h"

enum { NAMES = 4 };
static const char *const names[NAMES] = {"brie", "ham", "mug", "tea"};

/* Returns the number of one name in a map, or 0 if the map does not have the name. */
typedef int64_t line_value(uint32_t note, uint32_t name);

/* Successive notes add names, remove names, or change only quantities. */
static int64_t
quantity_of(uint32_t note, uint32_t name)
{
    return (note >> name & 1) != 0 ? note + name : 0;
}

static int64_t
rate_of(uint32_t note, uint32_t name)
{
    (void)note;
    return 199 + 151 * (int64_t)name;
}

static int64_t
gross_of(uint32_t note, uint32_t name)
{
    const int64_t net = quantity_of(note, name) * rate_of(note, name);
    return net + (net * 19 + 50) / 100;
}

static void
encode_lines(line_value *value, uint32_t note, struct buf *out)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < NAMES; i++) {
        count += value(note, i) != 0;
    }
    wire_put_map(out, count);
    for (uint32_t i = 0; i < NAMES; i++) {
        if (value(note, i) != 0) {
            wire_put_text(out, bytes_text(names[i]));
            wire_put_integer(out, value(note, i));
        }
    }
}

static void
append_map(struct attributes_builder *builder, const char *attribute, line_value *value,
           uint32_t note)
{
    struct buf map = {0};
    encode_lines(value, note, &map);
    attributes_append(builder, bytes_text(attribute), VALUE_MAP, buf_bytes(&map));
    buf_free(&map);
}

void
lines_append(struct attributes_builder *builder, uint32_t note)
{
    append_map(builder, "lines", quantity_of, note);
}

void
lines_append_rates(struct attributes_builder *builder)
{
    append_map(builder, "rates", rate_of, 0);
}

/* Returns the note that determines the attribute, or 0 if there is none. */
static uint32_t
note_in_model(struct store_view *view, uint32_t order, const char *attribute)
{
    const struct model_version *version = model_order_at(order, store_view_applied(view)->index);
    return version == NULL                   ? 0
           : strcmp(attribute, "gross") == 0 ? version->priced_note
                                             : version->note;
}

static bool
has_lines(struct bytes attributes, const char *attribute, line_value *value, uint32_t note)
{
    struct attribute held;
    if (!attributes_find(attributes, bytes_text(attribute), &held)) {
        return note == 0;
    }
    struct buf expected = {0};
    encode_lines(value, note, &expected);
    const bool is_equal = bytes_equal(held.value, buf_bytes(&expected));
    buf_free(&expected);
    return is_equal;
}

/* Counts how often a search finds each order. Like a node, it skips stale rows. */
static void
search_name(struct store_view *view, const struct definition *definition, struct bytes attribute,
            uint32_t name, uint32_t found[MODEL_ORDERS])
{
    const struct machine_index *index = definition->indexes->items;
    while (!bytes_equal(index->name, attribute)) {
        index++;
    }
    struct buf key = {0};
    wire_put_text(&key, bytes_text(names[name]));
    const struct store_indexed row = {.machine = definition->machine_number,
                                      .attribute = index->number,
                                      .value = buf_bytes(&key)};
    struct store_matches *matches = store_matches_begin(view, &row, false);
    struct bytes id, encoded;
    for (uint32_t looks = UINT32_MAX; store_matches_next(matches, &looks, &id, &encoded);) {
        struct order_record record;
        found[model_number_of(id)] +=
            order_record_decode(encoded, &record) &&
            match_finds(index->form, record.attributes, attribute, row.value);
    }
    store_matches_end(matches);
    buf_free(&key);
}

static void
check_search(unsigned member, struct store_view *view, const struct definition *definition,
             const char *attribute, uint32_t name)
{
    uint32_t found[MODEL_ORDERS] = {0};
    search_name(view, definition, bytes_text(attribute), name, found);
    for (uint32_t order = 0; order < MODEL_ORDERS; order++) {
        const uint32_t expected = quantity_of(note_in_model(view, order, attribute), name) != 0;
        EXPECT(found[order] == expected, "member %u: %s=%s finds order %u %u times, not %u", member,
               attribute, names[name], order, found[order], expected);
    }
}

void
lines_check(unsigned member, struct store_view *view, const struct definition *definition,
            uint32_t order, struct bytes attributes)
{
    static const struct {
        const char *name;
        line_value *value;
    } maps[] = {{"lines", quantity_of}, {"gross", gross_of}};
    for (size_t i = 0; i < sizeof maps / sizeof maps[0]; i++) {
        const uint32_t note = note_in_model(view, order, maps[i].name);
        EXPECT(has_lines(attributes, maps[i].name, maps[i].value, note),
               "member %u: `%s` of order %u does not fit the note %u", member, maps[i].name, order,
               note);
        check_search(member, view, definition, maps[i].name, order % NAMES);
    }
}
