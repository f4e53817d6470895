/* The filters, options and secret versions of a consumer: see consumers.h. Thread: state. */
#include "apply/hazards.h"
#include "common/assert.h"
#include "common/attributes.h"
#include "consumers/consumers.h"
#include "machine/lineage.h"
#include "orders/orders.h"

/* A request is signed with the secret of its version, and with that of the version before. */
enum { SIGNING_VERSIONS = 2 };

/* -- Filters ------------------------------------------------------------------------------- */

struct bytes
consumer_filters_load(const struct consumer *consumer)
{
    struct consumer_key key = consumer_key_of(CONSUMER_FILTERS, consumer->record.number);
    return consumer_row_get(consumer->apply, &key);
}

struct consumer_filters
consumer_filters_of(const struct consumer *consumer, struct bytes encoded)
{
    struct consumer_filters filters;
    if (!consumer_filters_decode(encoded, &consumer->apply->scratch, &filters)) {
        qo_fatal(FATAL_CORRUPT, "the filters of consumer '%.*s' do not decode",
                 BYTES_FORMAT(consumer->name));
    }
    return filters;
}

/* Reports whether `match` has the attribute, under any name that a selected machine has given it.
 */
static bool
matches_attribute(const struct registry *registry, const struct consumer_filters *filters,
                  struct bytes name)
{
    struct attribute one;
    if (attributes_find(filters->match, name, &one)) {
        return true;
    }
    for (uint32_t i = 0; i < registry_count(registry, REGISTRY_STATE); i++) {
        const struct machine *machine = registry_get(registry, REGISTRY_STATE, i)->machine;
        bool is_selected = consumer_names_accept(&filters->machines, machine_name(machine));
        struct attributes_iterator match = attributes_begin(filters->match);
        while (is_selected && attributes_next(&match, &one)) {
            if (lineage_is_same(machine, LINEAGE_ATTRIBUTE, name, one.name)) {
                return true;
            }
        }
    }
    return false;
}

const struct hazard *
consumer_find_lost_filter(const struct consumer *consumer, struct bytes encoded)
{
    static const char harm[] = "so the consumer would receive more events: repeat the filter";
    const struct consumer_filters old =
        consumer_filters_of(consumer, consumer_filters_load(consumer));
    const struct consumer_filters now = consumer_filters_of(consumer, encoded);
    struct arena *arena = consumer->apply->results;
    struct attribute matched;
    for (struct attributes_iterator match = attributes_begin(old.match);
         attributes_next(&match, &matched);) {
        if (!matches_attribute(consumer->apply->registry, &now, matched.name)) {
            return hazard_new(arena, HAZARD_FILTER, "this removes `%.*s` from `match`, %s",
                              BYTES_FORMAT(matched.name), harm);
        }
    }
    const char *lost = old.machines.present && !now.machines.present     ? "machines"
                       : old.states.present && !now.states.present       ? "states"
                       : old.events.present && !now.events.present       ? "events"
                       : old.enters.present && !now.enters.present       ? "enters"
                       : old.resources.present && !now.resources.present ? "resources"
                       : old.skip_imported && !now.skip_imported         ? "skip_imported"
                                                                         : NULL;
    return lost == NULL
               ? NULL
               : hazard_new(arena, HAZARD_FILTER, "this removes the filter `%s`, %s", lost, harm);
}

/* Reports whether the event's order still exists and passes `match`. */
static bool
order_matches(struct apply *apply, const struct consumer_filters *filters,
              const struct event_record *event)
{
    struct order_record record;
    return event_find_order(apply, event, &record) &&
           consumer_matches(filters, apply->registry, REGISTRY_STATE, &record);
}

bool
consumer_selects(const struct consumer *consumer, const struct consumer_filters *filters,
                 const struct event_record *event)
{
    struct apply *apply = consumer->apply;
    if (!consumer_accepts(filters, apply->registry, REGISTRY_STATE, event)) {
        return false;
    }
    return filters->match.data == NULL ||
           consumer_seqs_have(consumer_shard_load(consumer, event->shard).matched, event->seq) ||
           order_matches(apply, filters, event);
}

/* -- Options ------------------------------------------------------------------------------- */

static struct consumer_options
decode_options(const struct consumer *consumer, struct bytes encoded)
{
    struct consumer_options options;
    if (!consumer_options_decode(encoded, &consumer->apply->scratch, &options)) {
        qo_fatal(FATAL_CORRUPT, "the options of consumer '%.*s' do not decode",
                 BYTES_FORMAT(consumer->name));
    }
    return options;
}

static struct consumer_options
load_options(const struct consumer *consumer)
{
    struct consumer_key key = consumer_key_of(CONSUMER_OPTIONS, consumer->record.number);
    return decode_options(consumer, consumer_row_get(consumer->apply, &key));
}

/* Fills in the values that the request has omitted, and drops those that it has emptied. */
static void
keep_omitted(const struct consumer_options *before, struct consumer_options *options)
{
    if (!options->workers.present) {
        options->workers = before->workers;
    }
    options->workers.present = options->workers.count > 0;
    bool other_host = options->host.data != NULL && before->host.data != NULL &&
                      !bytes_equal(options->host, before->host);
    if (options->headers.data == NULL && !other_host) {
        options->headers = before->headers;
        options->host = options->host.data != NULL ? options->host : before->host;
    }
    if (options->headers.size <= 1) { /* An empty MessagePack map has one byte. */
        options->headers = options->host = BYTES_NONE;
    }
}

bool
consumer_options_put(const struct consumer *consumer, struct bytes encoded)
{
    struct consumer_key key = consumer_key_of(CONSUMER_OPTIONS, consumer->record.number);
    const struct consumer_options before = load_options(consumer);
    struct consumer_options options = decode_options(consumer, encoded);
    struct buf *both = &consumer->apply->encoded;
    keep_omitted(&before, &options);
    buf_clear(both);
    consumer_options_encode(&before, both);
    size_t size = both->size;
    consumer_options_encode(&options, both);
    struct bytes row = bytes_make(both->data + size, both->size - size);
    bool changes = !bytes_equal(bytes_make(both->data, size), row);
    if (changes) {
        consumer_row_put(consumer->apply, &key, row);
    }
    return changes;
}

const char *
consumer_denies_caller(const struct consumer *consumer)
{
    const struct apply *apply = consumer->apply;
    if (apply->principal == NULL || apply->applied.level < FEATURE_WORKER_RIGHTS) {
        return NULL;
    }
    const struct consumer_filters filters =
        consumer_filters_of(consumer, consumer_filters_load(consumer));
    const struct consumer_options options = load_options(consumer);
    return consumer_denies(&consumer->record.definition, &filters, &options, apply->principal);
}

/* -- Secret versions ----------------------------------------------------------------------- */

/* Returns 0 if no version was retired under the consumer's name. */
static uint32_t
load_retired(const struct consumer *consumer)
{
    struct consumer_key key = consumer_key_secret(consumer->name);
    struct bytes row = consumer_row_get(consumer->apply, &key);
    QO_ASSERT(row.data == NULL || row.size == 4);
    return row.data == NULL ? 0 : get_le32(row.data);
}

uint32_t
consumer_secret_unused(const struct consumer *consumer)
{
    uint32_t retired = load_retired(consumer);
    if (retired == 0) {
        return 1;
    }
    return retired > UINT32_MAX - SIGNING_VERSIONS ? 0 : retired + SIGNING_VERSIONS;
}

void
consumer_secret_retire(const struct consumer *consumer)
{
    struct consumer_key key = consumer_key_secret(consumer->name);
    uint32_t version = consumer->record.definition.secret_version;
    uint8_t value[4];
    if (consumer->apply->applied.level >= FEATURE_CONSUMER_OPTIONS &&
        version > load_retired(consumer)) {
        put_le32(value, version);
        consumer_row_put(consumer->apply, &key, bytes_make(value, sizeof value));
    }
}
