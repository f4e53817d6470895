/* Reads a policy from a store. See policy.h. Thread: main. */
#include "policy.h"

#include "common/assert.h"
#include "machine/lineage.h"
#include "machine/machine.h"
#include "point.h"
#include "report.h"
#include "store/consumer.h"
#include "store/keep.h"

static json_t *
list_names(const struct bytes *names, uint32_t count)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < count; i++) {
        json_array_append_new(list, report_text(names[i]));
    }
    return list;
}

static json_t *
format_hash(struct sha256 hash)
{
    char hex[2 * sizeof hash.bytes + 1];
    hash_hex(bytes_make(hash.bytes, sizeof hash.bytes), hex);
    return json_string(hex);
}

static void
set_named(json_t *object, struct bytes name, json_t *value)
{
    int status = json_object_setn_new(object, (const char *)name.data, name.size, value);
    QO_POST(status == 0);
}

void
policy_add_options(json_t *words, const char *option, const json_t *values)
{
    for (size_t i = 0; i < json_array_size(values); i++) {
        json_array_append_new(words, json_string(option));
        json_array_append(words, json_array_get(values, i));
    }
}

void
policy_add_joined(json_t *words, const char *option, const json_t *values)
{
    struct buf joined = {0};
    for (size_t i = 0; i < json_array_size(values); i++) {
        const json_t *value = json_array_get(values, i);
        buf_append(&joined, json_string_value(value), json_string_length(value));
        buf_put_u8(&joined, ',');
    }
    if (joined.size > 0) {
        json_array_append_new(words, json_string(option));
        json_array_append_new(words, report_text(bytes_make(joined.data, joined.size - 1)));
    }
    buf_free(&joined);
}

/* -- Principals -------------------------------------------------------------------------------- */

static json_t *
describe_principal(const struct principal *principal)
{
    json_t *may = json_array(), *tokens = json_array();
    for (uint32_t right = 1; right <= RIGHTS_ALL; right <<= 1) {
        if ((principal->rights & right) != 0) {
            json_array_append_new(may, json_string(right_name((enum right)right)));
        }
    }
    for (uint32_t i = 0; i < principal->tokens_count; i++) {
        json_array_append_new(tokens, format_hash(principal->tokens[i]));
    }
    return json_pack("{s:o, s:o, s:o, s:o}", "may", may, "tokens", tokens, "roles",
                     list_names(principal->roles, principal->roles_count), "machines",
                     list_names(principal->machines, principal->machines_count));
}

static json_t *
read_principals(struct store *store)
{
    json_t *principals = json_object();
    const struct principal *principal = store_next_principal(store, BYTES_NONE);
    while (principal != NULL) {
        const struct principal *next = store_next_principal(store, principal->name);
        set_named(principals, principal->name, describe_principal(principal));
        principal_release(principal);
        principal = next;
    }
    return principals;
}

/* -- Consumers --------------------------------------------------------------------------------- */

struct consumer_settings {
    struct consumer_record record;
    struct consumer_filters filters;
    struct consumer_options options;
};

static void
add_option(json_t *words, const char *option, json_t *value)
{
    json_array_append_new(words, json_string(option));
    json_array_append_new(words, value);
}

static void
add_names(json_t *words, const char *option, struct consumer_names names)
{
    json_t *values = list_names(names.names, names.count);
    policy_add_options(words, option, values);
    json_decref(values);
}

/* `match` has attribute values, and headers have credentials. So both become placeholders that
 * quorderctl rejects. */
static json_t *
consumer_command(struct bytes name, const struct consumer_settings *consumer)
{
    const struct consumer_definition *definition = &consumer->record.definition;
    const struct consumer_options *options = &consumer->options;
    json_t *words = json_pack("[s, s, o]", "consumer", "put", report_text(name));
    json_t *include = list_names(options->include.names, options->include.count);
    json_t *retries = json_array();
    add_names(words, "--machine", consumer->filters.machines);
    add_names(words, "--state", consumer->filters.states);
    add_names(words, "--event", consumer->filters.events);
    add_names(words, "--enters", consumer->filters.enters);
    add_names(words, "--resource", consumer->filters.resources);
    add_names(words, "--worker", options->workers);
    policy_add_joined(words, "--include", include);
    if (consumer->filters.skip_imported) {
        json_array_append_new(words, json_string("--skip-imported"));
    }
    if (consumer->filters.match.data != NULL) {
        add_option(words, "--match", json_string("MATCH"));
    }
    if (definition->url.data != NULL) {
        add_option(words, "--url", report_text(definition->url));
    }
    if (options->headers.data != NULL) {
        add_option(words, "--header", json_string("HEADER"));
    }
    if (options->concurrency > 1) {
        add_option(words, "--concurrency", json_sprintf("%u", options->concurrency));
    }
    add_option(words, "--lease", json_sprintf("%ums", definition->lease_ms));
    for (uint32_t i = 0; i < definition->retries_count; i++) {
        json_array_append_new(retries, json_sprintf("%ums", definition->retry_ms[i]));
    }
    policy_add_joined(words, "--retry", retries);
    json_decref(retries);
    json_decref(include);
    return words;
}

static json_t *
hash_delivery(const struct consumer_settings *consumer)
{
    struct buf all = {0};
    struct consumer_options options = consumer->options;
    options.concurrency = 1;
    consumer_options_encode(&options, &all);
    consumer_filters_encode(&consumer->filters, &all);
    buf_put_le32(&all, consumer->record.number);
    buf_append(&all, consumer->record.definition.url.data, consumer->record.definition.url.size);
    const struct sha256 hash = hash_sha256(buf_bytes(&all));
    buf_free(&all);
    return format_hash(hash);
}

static json_t *
describe_consumer(struct store *store, struct bytes name, struct bytes row)
{
    struct consumer_settings consumer;
    struct buf filters = {0}, options = {0};
    struct arena arena = {0};
    bool is_decoded = consumer_record_decode(row, &consumer.record);
    QO_ASSERT(is_decoded);
    struct consumer_key key = consumer_key_of(CONSUMER_OPTIONS, consumer.record.number);
    bool has_options = store_get_consumer_row(store, &key, &options);
    key = consumer_key_of(CONSUMER_FILTERS, consumer.record.number);
    is_decoded = store_get_consumer_row(store, &key, &filters) &&
                 consumer_filters_decode(buf_bytes(&filters), &arena, &consumer.filters) &&
                 consumer_options_decode(has_options ? buf_bytes(&options) : BYTES_NONE, &arena,
                                         &consumer.options);
    QO_ASSERT(is_decoded);
    json_t *described =
        json_pack("{s:o, s:o, s:I, s:o}", "stopped", report_text(consumer.record.stopped),
                  "delivery", hash_delivery(&consumer), "secret_version",
                  (json_int_t)consumer.record.definition.secret_version, "command",
                  consumer_command(name, &consumer));
    arena_free(&arena);
    buf_free(&options);
    buf_free(&filters);
    return described;
}

static json_t *
read_consumers(struct store *store)
{
    const struct consumer_key prefix = consumer_key_kind(CONSUMER_MAIN);
    struct consumer_rows *rows = store_consumer_rows_begin(store, NULL, &prefix, NULL);
    struct bytes name, row;
    json_t *consumers = json_object();
    while (store_consumer_rows_next(rows, &name, &row)) {
        set_named(consumers, name, describe_consumer(store, name, row));
    }
    store_consumer_rows_end(rows);
    return consumers;
}

/* -- Machines and holds ------------------------------------------------------------------------ */

static const struct machine *
latest_of(const struct registry *registry, uint16_t machine)
{
    uint16_t first = registry_indexes(registry, REGISTRY_PUBLISHED, machine)->first;
    struct bytes name = machine_name(registry_get(registry, REGISTRY_PUBLISHED, first)->machine);
    return registry_find(registry, REGISTRY_PUBLISHED, name, 0)->machine;
}

/* Lists the attributes that any version marks as personal. */
static json_t *
list_marks(const struct machine *machine)
{
    json_t *names = json_array();
    for (; machine != NULL; machine = lineage_before(machine)) {
        for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
            json_t *name = report_text(machine_attribute_name(machine, i));
            if (machine_attribute_personal(machine, i) && !report_list_has(names, name)) {
                json_array_append(names, name);
            }
            json_decref(name);
        }
    }
    return names;
}

static json_t *
read_machines(struct store *store)
{
    const struct registry *registry = store_registry(store);
    json_t *machines = json_object();
    for (uint32_t i = 0; i < registry_machines_count(registry, REGISTRY_PUBLISHED); i++) {
        struct bytes text;
        const struct machine *latest = latest_of(registry, (uint16_t)i);
        set_named(machines, machine_name(latest),
                  json_pack("{s:I, s:I, s:I, s:o}", "first_kept",
                            (json_int_t)store_first_kept(store, (uint16_t)i), "keep",
                            (json_int_t)machine_keep(latest, &text), "forget",
                            (json_int_t)machine_forget(latest, &text), "personal",
                            list_marks(latest)));
    }
    return machines;
}

static json_t *
read_definitions(const struct registry *registry)
{
    json_t *definitions = json_array();
    for (uint32_t i = 0; i < registry_count(registry, REGISTRY_PUBLISHED); i++) {
        const struct definition *one = registry_get(registry, REGISTRY_PUBLISHED, i);
        json_array_append_new(definitions,
                              json_pack("{s:o, s:I, s:o}", "machine",
                                        report_text(machine_name(one->machine)), "version",
                                        (json_int_t)machine_version(one->machine), "source",
                                        report_text(one->source)));
    }
    return definitions;
}

static json_t *
read_holds(struct store *store)
{
    struct store_keep keep = {0};
    json_t *holds = json_object();
    store_get_keep(store, &keep);
    for (uint32_t i = 0; i < keep.holds_count; i++) {
        const struct store_hold *hold = &keep.holds[i];
        struct bytes machine = hold->one_machine
                                   ? machine_name(latest_of(store_registry(store), hold->machine))
                                   : BYTES_NONE;
        set_named(holds, bytes_text(hold->name),
                  json_pack("{s:o, s:I}", "machine", report_text(machine), "seq",
                            (json_int_t)(hold->everything ? 0 : hold->seq)));
    }
    keep_free(&keep);
    return holds;
}

json_t *
policy_read(struct store *store)
{
    const struct registry *registry = store_registry(store);
    return json_pack("{s:i, s:b, s:o, s:o, s:o, s:o, s:o, s:o}", "level",
                     store_applied(store)->level, "access_on", store_access_on(store), "principals",
                     read_principals(store), "holds", read_holds(store), "consumers",
                     read_consumers(store), "machines", read_machines(store), "definitions",
                     read_definitions(registry), "audit", point_last_audit(store));
}
