/* See attributes.h and quorder.h. Thread: any, one at a time per list. */
#include "requests/attributes.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "common/attributes.h"
#include "common/level.h"
#include "common/limits.h"
#include "wire/reader.h"
#include "wire/writer.h"

struct qo_attributes {
    /* `list` has the attributes, in the format of common/attributes.h. add_value() builds the next
     * version in `spare`, and swaps the two buffers. */
    struct buf list, spare;
    /* Candidate values for one attribute, such as several drivers for `driver_id`. The cluster
     * chooses the first candidate whose resources are available. `first_of` has the same format as
     * `list`, and holds a single attribute whose value is the list of all candidates. */
    struct buf first_of;
    /* The encoded candidates that qo_attributes_offer_names() and qo_attributes_offer_counts() have
     * added, one after the other. */
    struct buf offers;
    uint32_t offers_count;          /* 0 if there are no candidates, or if they are strings. */
    uint64_t since;                 /* See qo_attributes_set_since(); 0 if it is not set. */
    struct buf value;               /* The value that is being added. */
    struct wire_decoder decoder;    /* For qo_attributes_add_raw(). */
    struct arena arena;             /* For qo_attributes_add_raw(). */
    char rejected[QO_NAME_MAX + 1]; /* The first rejected name, possibly truncated. */
    bool has_rejected;
    const char *rejected_why; /* See attributes_why(). */
};

struct qo_attributes *
qo_attributes_new(void)
{
    struct qo_attributes *attributes = mem_zalloc(sizeof *attributes);
    /* The cluster's feature level is not known here, so accept every value that the newest level
     * allows. The cluster checks the values again, against its actual level. */
    attributes->decoder.level = LEVEL_NEWEST;
    return attributes;
}

void
qo_attributes_free(struct qo_attributes *attributes)
{
    if (attributes == NULL) {
        return;
    }
    buf_free(&attributes->list);
    buf_free(&attributes->spare);
    buf_free(&attributes->first_of);
    buf_free(&attributes->offers);
    buf_free(&attributes->value);
    wire_decoder_free(&attributes->decoder);
    arena_free(&attributes->arena);
    mem_free(attributes);
}

static bool
reject_attribute(struct qo_attributes *attributes, const char *name)
{
    if (!attributes->has_rejected) {
        attributes->has_rejected = true;
        (void)snprintf(attributes->rejected, sizeof attributes->rejected, "%s",
                       name == NULL ? "" : name);
    }
    return false;
}

/* Adds an attribute, or replaces the one with the same name. Does not use attributes_merge(),
 * because that function drops nil values. A nil must reach the cluster, which then removes the
 * attribute from the order. */
static bool
add_value(struct qo_attributes *attributes, const char *name, enum value_type type,
          struct bytes value)
{
    size_t size = name == NULL ? 0 : strnlen(name, QO_NAME_MAX + 1);
    if (size < 1 || size > QO_NAME_MAX || value.size > QO_ATTRIBUTES_MAX ||
        attributes->list.size > (size_t)4 * QO_ATTRIBUTES_MAX) {
        return reject_attribute(attributes, name);
    }
    struct bytes key = bytes_make(name, size);
    buf_clear(&attributes->spare);
    struct attributes_builder builder = attributes_build(&attributes->spare);
    struct attributes_iterator old = attributes_begin(buf_bytes(&attributes->list));
    struct attribute one;
    bool placed = false;
    while (attributes_next(&old, &one)) {
        int order = bytes_compare(one.name, key);
        if (order >= 0 && !placed) {
            attributes_append(&builder, key, type, value);
            placed = true;
        }
        if (order != 0) {
            attributes_append(&builder, one.name, one.type, one.value);
        }
    }
    if (!placed) {
        attributes_append(&builder, key, type, value);
    }
    (void)attributes_built(&builder);
    struct buf list = attributes->list;
    attributes->list = attributes->spare;
    attributes->spare = list;
    return true;
}

static struct buf *
clear_value(struct qo_attributes *attributes)
{
    buf_clear(&attributes->value);
    return &attributes->value;
}

bool
qo_attributes_add_text(struct qo_attributes *attributes, const char *name, const char *text)
{
    if (text == NULL || strnlen(text, QO_ATTRIBUTES_MAX + 1) > QO_ATTRIBUTES_MAX) {
        return reject_attribute(attributes, name);
    }
    struct buf *value = clear_value(attributes);
    wire_put_text(value, bytes_text(text));
    return add_value(attributes, name, VALUE_TEXT, buf_bytes(value));
}

bool
qo_attributes_add_integer(struct qo_attributes *attributes, const char *name, int64_t integer)
{
    struct buf *value = clear_value(attributes);
    wire_put_integer(value, integer);
    return add_value(attributes, name, VALUE_INTEGER, buf_bytes(value));
}

bool
qo_attributes_add_timestamp(struct qo_attributes *attributes, const char *name, int64_t at_us)
{
    return qo_attributes_add_integer(attributes, name, at_us);
}

bool
qo_attributes_add_number(struct qo_attributes *attributes, const char *name, double number)
{
    if (!isfinite(number)) {
        return reject_attribute(attributes, name);
    }
    struct buf *value = clear_value(attributes);
    wire_put_number(value, number);
    return add_value(attributes, name, VALUE_NUMBER, buf_bytes(value));
}

bool
qo_attributes_add_boolean(struct qo_attributes *attributes, const char *name, bool boolean)
{
    struct buf *value = clear_value(attributes);
    wire_put_boolean(value, boolean);
    return add_value(attributes, name, VALUE_BOOLEAN, buf_bytes(value));
}

bool
qo_attributes_add_nil(struct qo_attributes *attributes, const char *name)
{
    struct buf *value = clear_value(attributes);
    wire_put_nil(value);
    return add_value(attributes, name, VALUE_NIL, buf_bytes(value));
}

static bool
is_resource_name(const char *text)
{
    return text != NULL && strnlen(text, QO_RESOURCE_NAME_MAX + 1) <= QO_RESOURCE_NAME_MAX;
}

static_assert(QO_COUNTS_MAX == 2048 && QO_NAMES_MAX == 256 && QO_RESOURCE_NAME_MAX == 128,
              "the limits are in the messages below");

/* Records the limit that the names exceed, if no attribute was rejected before. */
static void
explain_names(struct qo_attributes *attributes, const char *const *names, size_t count,
              size_t count_max)
{
    const char *why = count <= count_max           ? NULL
                      : count_max == QO_COUNTS_MAX ? "has too many names: at most 2048 are allowed"
                                                   : "has too many names: at most 256 are allowed";
    for (size_t i = 0; i < count && why == NULL; i++) {
        if (names[i] != NULL && !is_resource_name(names[i])) {
            why = "has a name that is too long: use 1 to 128 bytes";
        }
    }
    if (!attributes->has_rejected) {
        attributes->rejected_why = why;
    }
}

/* Appends the counts as a map. Returns false if there are too many or a name is invalid. */
static bool
put_counts(struct buf *map, const char *const *things, const int64_t *counts, size_t count)
{
    bool valid = count <= QO_COUNTS_MAX;
    wire_put_map(map, (uint32_t)count);
    for (size_t i = 0; i < count && valid; i++) {
        valid = is_resource_name(things[i]);
        wire_put_text(map, valid ? bytes_text(things[i]) : BYTES_NONE);
        wire_put_integer(map, counts[i]);
    }
    return valid;
}

bool
qo_attributes_add_counts(struct qo_attributes *attributes, const char *name,
                         const char *const *things, const int64_t *counts, size_t count)
{
    struct buf map = {0};
    bool valid = put_counts(&map, things, counts, count);
    explain_names(attributes, things, count, QO_COUNTS_MAX);
    valid = valid ? qo_attributes_add_raw(attributes, name, map.data, map.size)
                  : reject_attribute(attributes, name);
    buf_free(&map);
    return valid;
}

/* Appends a list of names. Returns false if there are too many or a name is invalid. */
static bool
put_names(struct buf *list, const char *const *names, size_t count)
{
    bool valid = count <= QO_NAMES_MAX;
    wire_put_array(list, (uint32_t)count);
    for (size_t i = 0; i < count && valid; i++) {
        valid = is_resource_name(names[i]);
        wire_put_text(list, valid ? bytes_text(names[i]) : BYTES_NONE);
    }
    return valid;
}

/* Replaces `first_of` by one attribute, whose value is the list in `attributes->value`. */
static void
set_first_of(struct qo_attributes *attributes, struct bytes name)
{
    buf_clear(&attributes->first_of);
    struct attributes_builder builder = attributes_build(&attributes->first_of);
    attributes_append(&builder, name, VALUE_LIST, buf_bytes(&attributes->value));
    (void)attributes_built(&builder);
}

bool
qo_attributes_add_first_of(struct qo_attributes *attributes, const char *name,
                           const char *const *texts, size_t count)
{
    size_t size = name == NULL ? 0 : strnlen(name, QO_NAME_MAX + 1);
    struct buf *value = clear_value(attributes);
    bool valid = size >= 1 && size <= QO_NAME_MAX && count >= 1 && count <= QO_FIRST_OF_MAX &&
                 attributes->first_of.size == 0;
    if (!valid || !put_names(value, texts, count)) {
        return reject_attribute(attributes, name);
    }
    set_first_of(attributes, bytes_make(name, size));
    return true;
}

/* Reports whether `first_of` can take one more candidate for the attribute `name`. */
static bool
accepts_offer(const struct qo_attributes *attributes, struct bytes name)
{
    struct attribute offered;
    return name.size >= 1 && name.size <= QO_NAME_MAX &&
           attributes->offers_count < QO_FIRST_OF_MAX &&
           (attributes->first_of.size == 0 ||
            (attributes->offers_count > 0 &&
             attributes_find(buf_bytes(&attributes->first_of), name, &offered)));
}

/* Appends `offer` to the candidates for the attribute `name`, and frees `offer`. */
static bool
add_offer(struct qo_attributes *attributes, const char *name, struct buf *offer, bool is_valid)
{
    struct bytes key = name == NULL ? BYTES_NONE : bytes_make(name, strnlen(name, QO_NAME_MAX + 1));
    struct buf *offers = &attributes->offers;
    /* With QO_ATTRIBUTES_MAX, the list and its header could exceed the 16 bits of a length. */
    is_valid = is_valid && accepts_offer(attributes, key) &&
               offers->size + offer->size <= QO_ATTRIBUTES_SMALL_MAX;
    if (is_valid) {
        buf_append(offers, offer->data, offer->size);
        attributes->offers_count++;
        struct buf *value = clear_value(attributes);
        wire_put_array(value, attributes->offers_count);
        buf_append(value, offers->data, offers->size);
        set_first_of(attributes, key);
    }
    buf_free(offer);
    return is_valid || reject_attribute(attributes, name);
}

bool
qo_attributes_offer_counts(struct qo_attributes *attributes, const char *name,
                           const char *const *things, const int64_t *counts, size_t count)
{
    struct buf offer = {0};
    bool is_valid = count <= QO_NAMES_MAX && put_counts(&offer, things, counts, count);
    explain_names(attributes, things, count, QO_NAMES_MAX);
    return add_offer(attributes, name, &offer, is_valid);
}

bool
qo_attributes_offer_names(struct qo_attributes *attributes, const char *name,
                          const char *const *things, size_t count)
{
    struct buf offer = {0};
    bool is_valid = put_names(&offer, things, count);
    explain_names(attributes, things, count, QO_NAMES_MAX);
    return add_offer(attributes, name, &offer, is_valid);
}

bool
qo_attributes_set_since(struct qo_attributes *attributes, int64_t since_us)
{
    if (since_us <= 0) {
        return false;
    }
    attributes->since = (uint64_t)since_us;
    return true;
}

bool
qo_attributes_add_raw(struct qo_attributes *attributes, const char *name, const void *raw,
                      size_t raw_size)
{
    enum value_type type;
    struct bytes value, object;
    struct wire_failure failure;
    if (raw == NULL || raw_size > QO_ATTRIBUTES_MAX) {
        return reject_attribute(attributes, name);
    }
    struct wire_reader reader = wire_reader_of(bytes_make(raw, raw_size));
    if (!wire_skip(&reader, &object) || !wire_reader_done(&reader)) {
        return reject_attribute(attributes, name);
    }
    arena_reset(&attributes->arena);
    if (!wire_canonical_value(&attributes->decoder, object, &attributes->arena, &type, &value,
                              &failure)) {
        return reject_attribute(attributes, name);
    }
    return add_value(attributes, name, type, value);
}

const char *
attributes_why(const struct qo_attributes *attributes)
{
    return attributes->rejected_why;
}

const char *
attributes_copy(const struct qo_attributes *attributes, struct arena *arena,
                struct wire_operation *operation)
{
    QO_PRE(arena != NULL && operation != NULL);
    if (attributes == NULL) {
        return NULL;
    }
    if (attributes->has_rejected) {
        char *field = arena_alloc(arena, sizeof "attributes." + QO_NAME_MAX);
        (void)snprintf(field, sizeof "attributes." + QO_NAME_MAX, "attributes.%s",
                       attributes->rejected);
        return field;
    }
    operation->attributes = arena_copy(arena, buf_bytes(&attributes->list));
    operation->first_of = arena_copy(arena, buf_bytes(&attributes->first_of));
    operation->since = attributes->since;
    return NULL;
}
