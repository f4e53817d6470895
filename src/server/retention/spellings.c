/* See spellings.h. Thread: reader. */
#include "retention/spellings.h"

#include "machine/match.h"
#include "wire/reader.h"

struct loose_attribute {
    struct bytes name, wanted; /* As in `match`. */
    bool is_chosen;            /* The request's `spellings` has a value of this attribute. */
    bool differs;              /* An order has another spelling than `wanted`. */
    uint32_t found_count;
    struct bytes found[QO_FORGET_SPELLINGS_MAX]; /* The first value of each spelling. */
};

/* -- Comparing --------------------------------------------------------------------------------- */

typedef void (*fold_fn)(struct buf *out, struct bytes text);

static bool
folds_alike(struct spellings *spellings, fold_fn fold, struct bytes left, struct bytes right)
{
    buf_clear(&spellings->left);
    buf_clear(&spellings->right);
    fold(&spellings->left, left);
    fold(&spellings->right, right);
    return bytes_equal(buf_bytes(&spellings->left), buf_bytes(&spellings->right));
}

/* Reports whether one of `texts` has the spelling of `text`. */
static bool
has_spelling(struct spellings *spellings, struct wire_texts texts, struct bytes text)
{
    bool has = false;
    for (uint32_t i = 0; i < texts.count && !has; i++) {
        has = folds_alike(spellings, match_spelling, texts.items[i], text);
    }
    return has;
}

static bool
is_number(struct bytes text)
{
    bool has_digit = false;
    for (size_t i = 0; i < text.size; i++) {
        has_digit = has_digit || (text.data[i] >= '0' && text.data[i] <= '9');
    }
    return has_digit && memchr(text.data, '@', text.size) == NULL;
}

/* -- The request ------------------------------------------------------------------------------- */

static bool
has_loose_index(const struct machine_indexes *indexes, struct bytes name)
{
    uint32_t count = atomic_load_explicit(&indexes->count, memory_order_acquire);
    bool has = false;
    for (uint32_t i = 0; i < count && !has; i++) {
        has =
            (indexes->items[i].form & MATCH_LOOSE) != 0 && index_has_name(&indexes->items[i], name);
    }
    return has;
}

/* Marks the attributes whose value in `match` finds the chosen spelling. Returns false if there is
 * none. An attribute without a loose index finds only its own value, and needs no mark. */
static bool
mark_chosen(struct spellings *spellings, struct bytes chosen)
{
    struct attributes_iterator match = attributes_begin(spellings->reading->wire->match);
    struct attribute wanted;
    bool is_found = false;
    while (attributes_next(&match, &wanted)) {
        if (wanted.type != VALUE_TEXT ||
            !folds_alike(spellings, match_loosen, value_text(wanted.value), chosen)) {
            continue;
        }
        is_found = is_found || bytes_equal(value_text(wanted.value), chosen);
        for (uint32_t i = 0; i < spellings->count; i++) {
            if (bytes_equal(spellings->attributes[i].name, wanted.name)) {
                spellings->attributes[i].is_chosen = is_found = true;
            }
        }
    }
    return is_found;
}

bool
spellings_begin(struct spellings *spellings, struct reading *reading, uint16_t machine)
{
    const struct wire_request *wire = reading->wire;
    const struct machine_indexes *indexes =
        registry_indexes(reading->registry, REGISTRY_PUBLISHED, machine);
    struct attributes_iterator match = attributes_begin(wire->match);
    struct attribute wanted;
    *spellings = (struct spellings){
        .reading = reading,
        .indexes = indexes,
        .attributes = arena_alloc(&reading->job->arena,
                                  attributes_count(wire->match) * sizeof *spellings->attributes)};
    while (attributes_next(&match, &wanted)) {
        if (wanted.type == VALUE_TEXT && has_loose_index(indexes, wanted.name)) {
            spellings->attributes[spellings->count++] =
                (struct loose_attribute){.name = wanted.name, .wanted = value_text(wanted.value)};
        }
    }
    for (uint32_t i = 0; i < wire->spellings.names.count; i++) {
        if (!mark_chosen(spellings, wire->spellings.names.items[i])) {
            reading_fail_field(reading, "spellings",
                               "`match` cannot find one of the `spellings`: choose among those "
                               "that a dry run lists.");
            return false;
        }
    }
    return true;
}

void
spellings_end(struct spellings *spellings)
{
    buf_free(&spellings->left);
    buf_free(&spellings->right);
}

/* -- Orders ------------------------------------------------------------------------------------ */

/* Notes the spelling of one string of an order. Returns whether the string selects the order. */
static bool
select_text(struct spellings *spellings, struct loose_attribute *attribute, struct bytes text)
{
    const struct wire_texts found = {attribute->found, attribute->found_count};
    if (!folds_alike(spellings, match_loosen, attribute->wanted, text)) {
        return false; /* Another item of a list. */
    }
    if (attribute->is_chosen) {
        return has_spelling(spellings, spellings->reading->wire->spellings.names, text);
    }
    if (found.count < QO_FORGET_SPELLINGS_MAX && !has_spelling(spellings, found, text)) {
        attribute->found[attribute->found_count++] =
            arena_copy(&spellings->reading->job->arena, text);
        attribute->differs =
            attribute->differs || !folds_alike(spellings, match_spelling, attribute->wanted, text);
    }
    return true;
}

/* The value is a string, or a list or a map if another version of the machine declares it so. */
static bool
select_value(struct spellings *spellings, struct loose_attribute *attribute,
             const struct attribute *held)
{
    struct wire_reader reader = wire_reader_of(held->value);
    bool selects = false;
    const uint32_t count = held->type == VALUE_LIST  ? wire_read_array(&reader)
                           : held->type == VALUE_MAP ? wire_read_map(&reader)
                                                     : 1;
    for (uint32_t i = 0; i < count; i++) {
        enum wire_kind kind;
        if (wire_peek(&reader, &kind) && kind == WIRE_STR) {
            selects = select_text(spellings, attribute, wire_read_text(&reader)) || selects;
        } else {
            (void)wire_skip(&reader, NULL);
        }
        if (held->type == VALUE_MAP) {
            (void)wire_skip(&reader, NULL);
        }
    }
    return selects;
}

/* Reports whether the order passes the attributes that are chosen, or else those that are not. */
static bool
select_attributes(struct spellings *spellings, struct bytes attributes, bool chosen)
{
    bool selects = true;
    for (uint32_t i = 0; i < spellings->count && selects; i++) {
        struct loose_attribute *attribute = &spellings->attributes[i];
        struct attribute held;
        if (attribute->is_chosen == chosen) {
            selects = indexes_find_value(spellings->indexes, attributes, attribute->name, &held) &&
                      select_value(spellings, attribute, &held);
        }
    }
    return selects;
}

bool
spellings_select(struct spellings *spellings, struct bytes attributes)
{
    /* The choice comes first, so that an order that it excludes makes nothing ambiguous. */
    return select_attributes(spellings, attributes, true) &&
           select_attributes(spellings, attributes, false);
}

/* -- The result -------------------------------------------------------------------------------- */

struct wire_texts
spellings_ambiguous(const struct spellings *spellings)
{
    struct bytes *texts =
        arena_alloc(&spellings->reading->job->arena, QO_FORGET_SPELLINGS_MAX * sizeof *texts);
    uint32_t count = 0;
    for (uint32_t i = 0; i < spellings->count; i++) {
        const struct loose_attribute *attribute = &spellings->attributes[i];
        bool is_ambiguous =
            attribute->found_count > 1 || (attribute->differs && !is_number(attribute->wanted));
        for (uint32_t n = 0;
             is_ambiguous && n < attribute->found_count && count < QO_FORGET_SPELLINGS_MAX; n++) {
            texts[count++] = attribute->found[n];
        }
    }
    return (struct wire_texts){texts, count};
}

static void
append_text(struct buf *out, const char *text)
{
    buf_append(out, text, strlen(text));
}

void
spellings_fail(struct reading *reading, struct wire_texts ambiguous)
{
    static const char more[] = " and more (see a dry run)";
    const struct principal *principal = reading->job->principal;
    struct buf message = {0};
    append_text(&message, "Other spellings may be other people, so choose with `spellings`:");
    if (principal != NULL && (principal->rights & RIGHT_READ) == 0) {
        append_text(&message, " a dry run, which needs the permission `read`, lists them");
        ambiguous.count = 0;
    }
    for (uint32_t i = 0; i < ambiguous.count; i++) {
        struct bytes text = ambiguous.items[i];
        if (message.size + sizeof ", ``" + text.size + sizeof more > QO_ERROR_MESSAGE_MAX) {
            append_text(&message, i == 0 ? " a dry run lists them" : more);
            break;
        }
        append_text(&message, i == 0 ? " `" : ", `");
        buf_append(&message, text.data, text.size);
        append_text(&message, "`");
    }
    append_text(&message, ".");
    const struct wire_failure failure = {
        .error = QO_BAD_REQUEST, .field = bytes_text("spellings"), .message = buf_bytes(&message)};
    reading_fail(reading, &failure);
    buf_free(&message);
}
