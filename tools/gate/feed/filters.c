/* See filters.h. Thread: any, one at a time. */
#include "filters.h"

#include <stdlib.h>

#include "common/assert.h"
#include "tools/json.h"

static const struct {
    const char *given;  /* The parameter's name in the query string of the HTTP request. */
    const char *asked;  /* Its name in feed.read. */
    bool splits_orders; /* It can select some events of an order and omit others. */
} kinds[] = {{"id", "ids", false},
             {"machine", "machines", false},
             {"state", "states", true},
             {"shard", "shards", false},
             {"resource", "resources", true}};
enum { KINDS = sizeof kinds / sizeof kinds[0] };

/* Converts a list to a set: a JSON object whose keys are the list's elements as strings. */
static json_t *
make_set(const json_t *list)
{
    json_t *set = json_object();
    size_t place = 0;
    json_t *item = NULL;
    json_array_foreach(list, place, item)
    {
        char digits[24];
        (void)snprintf(digits, sizeof digits, "%lld", (long long)json_integer_value(item));
        json_set(set, json_is_string(item) ? json_string_value(item) : digits, json_incref(item));
    }
    return set;
}

json_t *
filter_read_query(const json_t *given)
{
    json_t *wanted = json_object();
    for (size_t i = 0; i < KINDS; i++) {
        const json_t *list = json_object_get(given, kinds[i].given);
        if (list != NULL) {
            json_set(wanted, kinds[i].asked, make_set(list));
        }
    }
    if (json_object_get(given, "owner") != NULL) {
        json_set(wanted, "owner", json_copy(json_object_get(given, "owner")));
    }
    if (json_object_get(given, "match") != NULL) {
        json_set(wanted, "match", json_incref(json_object_get(given, "match")));
    }
    if (json_object_get(given, "match_names") != NULL) {
        json_set(wanted, "names", json_deep_copy(json_object_get(given, "match_names")));
    }
    if (json_object_get(given, "match_form") != NULL) {
        json_set(wanted, "form", json_incref(json_object_get(given, "match_form")));
    }
    return wanted;
}

struct qo_request *
filter_make_request(const json_t *wanted, uint32_t limit)
{
    struct qo_request *request = qo_request_new("feed.read", QO_EFFECT_NONE);
    (void)qo_request_set_integer(request, "limit", limit);
    const char *owner = json_string_value(json_object_get(wanted, "owner"));
    if (owner != NULL) {
        (void)qo_request_set_text(request, "owner", owner);
    }
    for (size_t i = 0; i < KINDS; i++) {
        json_t *set = json_object_get(wanted, kinds[i].asked);
        /* If the filter has `match`, which selects orders by the value of an attribute, the node
         * must send all events of an order. An unwanted event may still change that attribute, and
         * the gateway needs to see that change. */
        bool is_hidden = kinds[i].splits_orders && json_object_get(wanted, "match") != NULL;
        if (set != NULL && !is_hidden) {
            json_t *list = json_array();
            const char *name = NULL;
            json_t *value = NULL;
            struct buf raw = {0};
            json_object_foreach(set, name, value)
            {
                json_add(list, json_incref(value));
            }
            (void)json_to_messagepack(list, &raw);
            (void)qo_request_set_raw(request, kinds[i].asked, raw.data, raw.size);
            buf_free(&raw);
            json_decref(list);
        }
    }
    return request;
}

/* -- All filters ------------------------------------------------------------------------------ */

/* Returns the ids that the filter names, or NULL. */
static json_t *
ids_of(const struct filter *filter)
{
    return json_object_get(filter->wanted, "ids");
}

static bool
is_named(const struct filter *filter)
{
    return ids_of(filter) != NULL || filter->match != NULL || filter->owner != NULL;
}

static struct list *
list_of(struct filters *filters, const struct filter *filter)
{
    return is_named(filter) ? &filters->named : &filters->general;
}

static void
add_filter(struct filters *filters, struct filter *filter)
{
    const char *id = NULL;
    json_t *value = NULL;
    list_prepend(list_of(filters, filter), &filter->link);
    index_add(&filters->by_key, filter->key, filter);
    filters->general_count += is_named(filter) ? 0 : 1;
    if (filter->owner != NULL) {
        index_add(&filters->by_owner, filter->owner, filter);
        return;
    }
    if (filter->match != NULL) {
        for (size_t i = 0; i < filter->match->names_count; i++) {
            index_add(&filters->by_value, filter->match->names[i].key, filter);
        }
        filters->forms_count[filter->match->form]++;
        /* match_set() adds the matching orders to `by_id`. Ids in the query need no entries there,
         * because they only select among those orders. */
        return;
    }
    json_object_foreach(ids_of(filter), id, value)
    {
        index_add(&filters->by_id, id, filter);
    }
}

static void
remove_filter(struct filters *filters, struct filter *filter)
{
    const char *id = NULL;
    json_t *value = NULL;
    QO_ASSERT(filter->found_seq == 0);
    list_remove(list_of(filters, filter), &filter->link);
    index_remove(&filters->by_key, filter->key, filter);
    filters->general_count -= is_named(filter) ? 0 : 1;
    if (filter->owner != NULL) {
        index_remove(&filters->by_owner, filter->owner, filter);
        return;
    }
    if (filter->match != NULL) {
        for (size_t i = 0; i < filter->match->names_count; i++) {
            index_remove(&filters->by_value, filter->match->names[i].key, filter);
        }
        filters->forms_count[filter->match->form]--;
        match_free(filter->match, &filters->by_id, filter);
        return;
    }
    json_object_foreach(ids_of(filter), id, value)
    {
        index_remove(&filters->by_id, id, filter);
    }
}

static void
filter_free(struct filter *filter)
{
    free(filter->key);
    json_decref(filter->wanted);
    mem_free(filter);
}

/* Returns the machine of a filter with `match`. Such a filter names exactly one. */
static const char *
machine_of(const json_t *wanted)
{
    return json_object_iter_key(json_object_iter(json_object_get(wanted, "machines")));
}

/* Returns a string that the caller releases with free(). */
static char *
make_key(json_t *wanted, uint64_t epoch)
{
    json_t *parts = json_array();
    json_add(parts, json_incref(wanted));
    json_add(parts, json_natural(epoch));
    char *key = json_dumps(parts, JSON_SORT_KEYS | JSON_COMPACT);
    json_decref(parts);
    return key;
}

struct filter *
filter_join(struct filters *filters, const json_t *given, uint64_t epoch)
{
    json_t *wanted = filter_read_query(given);
    const json_t *match = json_object_get(wanted, "match");
    epoch = match != NULL ? epoch : 0;
    char *key = make_key(wanted, epoch);
    const struct index_entry *known = index_find(&filters->by_key, key);
    const json_t *ids = json_object_get(wanted, "ids");
    bool full = ids != NULL || match != NULL
                    ? filters->by_id.count + json_object_size(ids) > GATE_FILTER_IDS_ALL_MAX
                    : filters->general_count == GATE_FILTERS_MAX;
    struct filter *filter = known != NULL ? known->filter : NULL;
    if (filter != NULL || full) {
        free(key);
        json_decref(wanted);
    } else {
        filter = mem_zalloc(sizeof *filter);
        *filter = (struct filter){.key = key, .wanted = wanted, .epoch = epoch};
        filter->owner = json_string_value(json_object_get(wanted, "owner"));
        if (match != NULL) {
            uint8_t form = (uint8_t)json_integer_value(json_object_get(wanted, "form"));
            filter->match =
                match_new(machine_of(wanted), match, json_object_get(wanted, "names"), form);
        }
        add_filter(filters, filter);
    }
    if (filter != NULL) {
        filter->streams_count++;
    }
    return filter;
}

void
filter_leave(struct filters *filters, struct filter *filter)
{
    QO_PRE(filter->streams_count > 0);
    if (--filter->streams_count == 0) {
        remove_filter(filters, filter);
        filter_free(filter);
    }
}

/* -- Events ----------------------------------------------------------------------------------- */

bool
filter_fits_epoch(const struct filter *filter, uint64_t epoch)
{
    return filter->match == NULL || filter->epoch == epoch;
}

static bool
has_resource(const json_t *set, const struct frame *frame)
{
    for (const char *one = frame->resources; *one != '\0'; one += strlen(one) + 1) {
        if (json_object_get(set, one) != NULL) {
            return true;
        }
    }
    return frame->is_shortened;
}

bool
filter_matches(const struct filter *filter, const struct frame *frame)
{
    const char *const names[KINDS] = {frame->id, frame->machine, frame->to, frame->shard, NULL};
    if (filter->owner != NULL && frame_text_for(frame, filter->owner) == NULL) {
        return false;
    }
    for (size_t i = 0; i < KINDS; i++) {
        const json_t *set = json_object_get(filter->wanted, kinds[i].asked);
        if (set != NULL && (names[i] != NULL ? json_object_get(set, names[i]) == NULL
                                             : !has_resource(set, frame))) {
            return false;
        }
    }
    return filter->match == NULL || match_has(filter->match, frame);
}

void
filter_set_orders(struct filters *filters, struct filter *filter, const json_t *ids, uint64_t seq)
{
    for (size_t i = json_array_size(ids); i > 0; i--) {
        match_set(filter->match, &filters->by_id, filter,
                  json_string_value(json_array_get(ids, i - 1)), 0, MATCH_LASTS);
    }
    filter->match->known_seq = seq;
}

void
filter_learn(struct filters *filters, struct filter *filter, const struct frame *frame,
             uint64_t latest_seq)
{
    json_t *attributes = frame_read_attributes(frame);
    match_learn(filter->match, &filters->by_id, filter, frame, attributes, latest_seq);
    json_decref(attributes);
}

/* Applies an event to the filters that want the value which it gives to the attribute `name`, and
 * that compare in this form. */
static void
learn_value(struct filters *filters, const struct frame *frame, const json_t *attributes,
            const char *name, uint8_t form)
{
    json_t *values = match_print_values(json_object_get(attributes, name), form);
    for (void *at = json_object_iter(values); at != NULL; at = json_object_iter_next(values, at)) {
        char *key = match_make_key(frame->machine, name, json_object_iter_key(at));
        const struct index_entry *entry = index_find(&filters->by_value, key);
        for (; entry != NULL; entry = index_next(entry)) {
            struct filter *filter = entry->filter;
            if (filter->epoch == filters->epoch && filter->match->form == form) {
                match_learn(filter->match, &filters->by_id, filter, frame, attributes,
                            filters->latest_seq);
            }
        }
        mem_free(key);
    }
    json_decref(values);
}

/* Applies an event to the filters with `match` that it can affect: filters that already follow the
 * event's order, and filters whose attribute value the event sets. */
static void
learn_event(struct filters *filters, const struct frame *frame)
{
    json_t *attributes = frame_read_attributes(frame);
    const char *name = NULL;
    json_t *changed = NULL;
    uint64_t latest_seq = filters->latest_seq;
    const struct index_entry *entry = index_find(&filters->by_id, frame->id);
    for (; entry != NULL; entry = index_next(entry)) {
        /* The filter was found through `by_id`, so it already tracks this order. Therefore
         * match_learn() does not change `by_id` while this loop iterates over it. */
        if (entry->filter->match != NULL && entry->filter->epoch == filters->epoch) {
            match_learn(entry->filter->match, &filters->by_id, entry->filter, frame, attributes,
                        latest_seq);
        }
    }
    json_object_foreach(attributes, name, changed)
    {
        for (unsigned form = 0; form < MATCH_FORMS; form++) {
            if (filters->forms_count[form] > 0) {
                learn_value(filters, frame, attributes, name, (uint8_t)form);
            }
        }
    }
    json_decref(attributes);
}

static void
compare_event(struct filters *filters, struct filter *filter, const struct frame *frame)
{
    if (filter->found_seq == 0 && filter_matches(filter, frame)) {
        filter->found_seq = frame->seq;
        filter->next_found = filters->found;
        filters->found = filter;
    }
}

void
filters_find(struct filters *filters, const struct frame *frame, uint64_t epoch)
{
    if (epoch != filters->epoch) { /* A restored cluster reuses sequence numbers. */
        filters->epoch = epoch;
        filters->latest_seq = 0;
    }
    if (filters->by_value.count > 0) {
        learn_event(filters, frame);
    }
    filters->latest_seq = frame->seq > filters->latest_seq ? frame->seq : filters->latest_seq;
    const struct index_entry *entry = index_find(&filters->by_id, frame->id);
    for (; entry != NULL; entry = index_next(entry)) {
        compare_event(filters, entry->filter, frame);
    }
    for (const char *owner = frame->owners; *owner != '\0'; owner = frame_next_owner(owner)) {
        for (entry = index_find(&filters->by_owner, owner); entry != NULL;
             entry = index_next(entry)) {
            compare_event(filters, entry->filter, frame);
        }
    }
    LIST_EACH (struct filter, filter, &filters->general, link) {
        compare_event(filters, filter, frame);
    }
}

struct filter *
filters_next_found(struct filters *filters)
{
    struct filter *filter = filters->found;
    if (filter != NULL) {
        filters->found = filter->next_found;
        filter->next_found = NULL;
    }
    return filter;
}
