/* See matching.h. Thread: reader. */
#include "orders/matching.h"

#include "common/assert.h"
#include "common/attributes.h"
#include "machine/match.h"

/* A candidate is an order that has the requested value of one attribute. The search uses the
 * attribute with the fewest candidates. To find it, at most this many candidates are counted in
 * each index, which is estimated to take a millisecond. */
enum { CANDIDATES_MAX = 256 };

/* -- The attribute that selects the candidates ------------------------------------------------- */

/* Returns the newest index of an attribute that can find the wanted value, or NULL if this read's
 * snapshot of the store (`reading->view`) has none. Sets `has_items_out` if it skips an index
 * because that has items or names, and a whole list or map is wanted. */
static const struct machine_index *
find_index(const struct matching *matching, const struct attribute *wanted, bool *has_items_out)
{
    const struct reading *reading = matching->reading;
    const struct machine_indexes *indexes = matching->indexes;
    for (uint32_t i = atomic_load_explicit(&indexes->count, memory_order_acquire); i > 0; i--) {
        const struct machine_index *index = &indexes->items[i - 1];
        if (!index_has_name(index, wanted->name)) {
            continue;
        }
        /* The definition that added this index may be newer than the snapshot. In that case, the
         * snapshot has no rows of the index. */
        const struct definition *since =
            registry_get(reading->registry, REGISTRY_PUBLISHED, index->since);
        if ((wanted->type == VALUE_LIST && (index->form & MATCH_ITEMS) != 0) ||
            (wanted->type == VALUE_MAP && (index->form & MATCH_NAMES) != 0)) {
            *has_items_out = true;
        } else if (since != NULL && since->at <= store_view_applied(reading->view)->time) {
            return index;
        }
    }
    return NULL;
}

const struct machine_index *
matching_find_index(struct reading *reading, uint16_t machine, const struct attribute *wanted)
{
    const struct matching matching = {
        .reading = reading,
        .indexes = registry_indexes(reading->registry, REGISTRY_PUBLISHED, machine)};
    bool has_items = false;
    return find_index(&matching, wanted, &has_items);
}

/* Counts the orders that an index selects, up to CANDIDATES_MAX. */
static uint32_t
count_candidates(const struct reading *reading, const struct store_indexed *lead)
{
    uint32_t looks = CANDIDATES_MAX;
    struct bytes id, record;
    struct store_matches *rows = store_matches_begin(reading->view, lead, false);
    while (store_matches_next(rows, &looks, &id, &record)) {
    }
    store_matches_end(rows);
    QO_ASSERT(looks <= CANDIDATES_MAX);
    return CANDIDATES_MAX - looks;
}

/* Returns the number of the index, or of the unique attribute if `index` is NULL. If the attribute
 * is not unique either, makes the response an error and returns -1. */
static int32_t
number_of_lead(struct reading *reading, uint16_t machine, const struct machine_index *index,
               struct bytes name, bool has_items)
{
    int32_t number = index != NULL ? index->number
                                   : registry_attribute_number(reading->registry,
                                                               REGISTRY_PUBLISHED, machine, name);
    if (number < 0 && has_items) {
        reading_fail_field(
            reading, "match",
            "An indexed list is found by one of its items, and counts or amounts by one of "
            "their names: write a string in `match`.");
    } else if (number < 0) {
        const struct wire_failure failure = {.error = QO_NOT_FOUND,
                                             .what = bytes_text("attribute")};
        reading_fail_attribute(reading, &failure, machine, name,
                               "is not indexed; `match` needs attributes that the machine "
                               "declares as `indexed` or `unique`");
    }
    return number;
}

/* Chooses the attribute with the fewest candidates. If the request contains an attribute that is
 * neither unique nor indexed, makes the response an error and returns false. */
static bool
choose_lead(struct matching *matching, uint16_t machine)
{
    struct reading *reading = matching->reading;
    QO_PRE(attributes_count(reading->wire->match) > 0);
    bool alone = attributes_count(reading->wire->match) == 1;
    struct attributes_iterator iterator = attributes_begin(reading->wire->match);
    struct attribute wanted;
    uint32_t least = UINT32_MAX;
    while (attributes_next(&iterator, &wanted)) {
        bool has_items = false;
        const struct machine_index *index = find_index(matching, &wanted, &has_items);
        int32_t number = number_of_lead(reading, machine, index, wanted.name, has_items);
        if (number < 0) {
            buf_free(&matching->lead_key);
            return false;
        }
        struct buf key = {0};
        const struct store_indexed lead = {
            .machine = machine,
            .attribute = (uint16_t)number,
            .value = match_key(index == NULL ? 0 : index->form, &wanted, &key)};
        uint32_t candidates = index == NULL || alone ? 0 : count_candidates(reading, &lead) + 1;
        if (candidates < least) {
            least = candidates;
            matching->lead = lead;
            matching->unique = index == NULL;
            buf_free(&matching->lead_key);
            matching->lead_key = key;
        } else {
            buf_free(&key);
        }
    }
    return true;
}

/* -- Candidates -------------------------------------------------------------------------------- */

static bool
begin_search(struct matching *matching, struct reading *reading, uint16_t machine,
             const struct matching_place *from, bool descending)
{
    *matching = (struct matching){.reading = reading, .looks = QO_LIST_LOOK_MAX, .complete = true};
    matching->indexes = registry_indexes(reading->registry, REGISTRY_PUBLISHED, machine);
    if (!choose_lead(matching, machine)) {
        return false;
    }
    if (!matching->unique) {
        matching->lead.created_at = from->created_at;
        matching->lead.id = from->id;
        matching->rows = store_matches_begin(reading->view, &matching->lead, descending);
        matching->complete = store_index_complete(reading->view, machine, matching->lead.attribute);
    }
    return true;
}

bool
matching_begin(struct matching *matching, struct reading *reading, uint16_t machine,
               const struct matching_place *from)
{
    return begin_search(matching, reading, machine, from, reading->wire->descending);
}

bool
matching_begin_newest(struct matching *matching, struct reading *reading, uint16_t machine)
{
    const struct matching_place first = {.id = BYTES_NONE};
    return begin_search(matching, reading, machine, &first, true);
}

/* The first call returns the order that has the requested value of the unique attribute, if there
 * is one. Later calls return false. */
static bool
next_unique(struct matching *matching, struct bytes *id_out, struct order_record *record_out)
{
    const struct store_indexed *lead = &matching->lead;
    if (matching->looks == 0 ||
        !store_view_get_unique(matching->reading->view, lead->machine, lead->attribute, lead->value,
                               &matching->id)) {
        return false;
    }
    matching->looks = 0;
    *id_out = buf_bytes(&matching->id);
    bool there = reading_get_record(matching->reading, *id_out, record_out);
    QO_ASSERT(there);
    return true;
}

static bool
next_indexed(struct matching *matching, struct bytes *id_out, struct order_record *record_out)
{
    struct bytes encoded;
    if (!store_matches_next(matching->rows, &matching->looks, id_out, &encoded)) {
        return false;
    }
    reading_decode(*id_out, encoded, record_out);
    return true;
}

bool
matching_next(struct matching *matching, struct bytes *id_out, struct order_record *record_out)
{
    while (matching->unique ? next_unique(matching, id_out, record_out)
                            : next_indexed(matching, id_out, record_out)) {
        if (indexes_match(matching->indexes,
                          registry_count(matching->reading->registry, REGISTRY_PUBLISHED),
                          record_out->attributes, matching->reading->wire->match)) {
            return true;
        }
    }
    return false;
}

bool
matching_step(struct matching *matching, struct bytes *id_out, struct order_record *record_out)
{
    matching->looks = 1;
    return matching_next(matching, id_out, record_out);
}

bool
matching_place(const struct matching *matching, struct matching_place *place_out)
{
    struct store_indexed row;
    if (matching->unique) {
        return false;
    }
    bool more = store_matches_place(matching->rows, &row);
    *place_out = (struct matching_place){row.created_at, row.id};
    return more;
}

bool
matching_narrow(struct matching *matching, const struct store_listing *listing,
                const struct store_spans *spans, uint32_t looks)
{
    struct matching_place last;
    QO_PRE(matching->sieve == NULL);
    if (matching_place(matching, &last)) {
        matching->sieve = store_sieve_open(matching->reading->view, listing, spans);
    }
    if (matching->sieve == NULL) {
        return false;
    }
    store_matches_narrow(matching->rows, matching->sieve);
    matching->looks = looks;
    return true;
}

void
matching_end(struct matching *matching)
{
    if (matching->rows != NULL) {
        store_matches_end(matching->rows);
    }
    store_sieve_close(matching->sieve);
    buf_free(&matching->id);
    buf_free(&matching->lead_key);
}
