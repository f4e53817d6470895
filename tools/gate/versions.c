/* See versions.h. While versions are being read, `exchange->kept` lists their checksums, latest
 * first. Thread: that of the HTTP request. */
#include "versions.h"

#include "gate.h"
#include "machine/match.h"
#include "machines.h"
#include "tools/json.h"
#include "tools/old_names.h"
#include "tools/renames.h"

static void
add_forms(json_t *forms, const struct machine *machine)
{
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        if (match_form(machine, i) != 0) {
            json_t *name = json_bytes(machine_attribute_name(machine, i));
            json_int_t known = json_integer_at(forms, json_string_value(name));
            json_set(forms, json_string_value(name), json_integer(known | match_form(machine, i)));
            json_decref(name);
        }
    }
}

static bool
is_matched_as_string(enum machine_type type)
{
    return type != MACHINE_INTEGER && type != MACHINE_TIMESTAMP && type != MACHINE_NUMBER &&
           type != MACHINE_BOOLEAN;
}

/* A removed attribute that has ever had strings is searched for strings, as in earlier releases. */
static void
add_types(json_t *types, const struct machine *machine, bool is_latest)
{
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        const struct bytes name = machine_attribute_name(machine, i);
        const enum machine_type type = machine_attribute_type(machine, i);
        const json_t *earlier = json_object_getn(types, (const char *)name.data, name.size);
        if (is_latest || earlier == NULL || is_matched_as_string(type) ||
            !is_matched_as_string((enum machine_type)json_integer_value(earlier))) {
            (void)json_object_setn_new(types, (const char *)name.data, name.size,
                                       json_integer(type));
        }
    }
}

/* Describes the indexed attributes that the latest version no longer indexes under any name. Omits
 * those for which a query's values are converted to another type. */
static json_t *
find_old_indexes(const struct machine *const *versions, size_t count, const json_t *renames,
                 const json_t *types)
{
    json_t *found = json_array(), *seen = json_object();
    for (size_t v = count; v > 0; v--) {
        const struct machine *version = versions[v - 1];
        for (uint16_t i = 0; i < machine_attribute_count(version); i++) {
            struct bytes name = machine_attribute_name(version, i);
            if (!machine_attribute_indexed(version, i) ||
                json_object_getn(seen, (const char *)name.data, name.size) != NULL) {
                continue;
            }
            (void)json_object_setn_new(seen, (const char *)name.data, name.size, json_true());
            const json_t *type = json_object_getn(types, (const char *)name.data, name.size);
            if (v < count && json_integer_value(type) == machine_attribute_type(version, i)) {
                json_add(found, machine_describe_attribute(version, i));
            }
        }
        renames_complete(renames, machine_name(version), seen);
    }
    json_decref(seen);
    return found;
}

static bool
is_live_in_any(const struct machine *const *versions, size_t count, struct bytes name)
{
    for (size_t v = 0; v < count; v++) {
        int32_t state = machine_state_find(versions[v], name);
        if (state >= 0 && !machine_state_final(versions[v], (uint16_t)state)) {
            return true;
        }
    }
    return false;
}

static json_t *
find_old_live_states(const struct machine *const *versions, size_t count)
{
    json_t *found = json_array();
    for (uint16_t i = 0; count > 0 && i < machine_state_count(versions[count - 1]); i++) {
        struct bytes name = machine_state_name(versions[count - 1], i);
        if (machine_state_final(versions[count - 1], i) && is_live_in_any(versions, count, name)) {
            json_add(found, json_bytes(name));
        }
    }
    return found;
}

static json_t *
make_summary(struct machines *machines, const json_t *checksums)
{
    size_t count = json_array_size(checksums), found = 0;
    const struct machine **versions = (const struct machine **)mem_zalloc(count * sizeof *versions);
    json_t *summary = json_object(), *forms = json_object(), *renames = json_object();
    json_t *types = json_object();
    for (size_t i = count; i > 0; i--) {
        const struct machine *version =
            machines_find(machines, json_string_value(json_array_get(checksums, i - 1)));
        if (version != NULL) {
            versions[found++] = version;
            add_forms(forms, version);
            add_types(types, version, i == 1);
            renames_add(renames, version);
        }
    }
    json_set(summary, "forms", forms);
    json_set(summary, "types", types);
    json_set(summary, "old_indexes", find_old_indexes(versions, found, renames, types));
    json_set(summary, "old_live_states", find_old_live_states(versions, found));
    json_set(summary, "renames", renames);
    if (found == count) {
        json_set(summary, "old_names", old_names_find(versions, count, NULL));
    }
    mem_free((void *)versions);
    return summary;
}

static enum MHD_Result
add_version(struct exchange *exchange)
{
    struct machines *machines = exchange->gate->machines;
    json_t *checksums = exchange->kept;
    if (exchange_succeeded(exchange)) {
        size_t count = 0;
        const struct qo_machine *read = qo_result_machines(exchange->result, &count);
        (void)machines_open(machines, exchange->result);
        json_add(checksums, json_text(read->checksum));
        if (read->version > 1) {
            json_t *name = json_text(read->machine); /* The next call frees the result. */
            struct qo_request request = {.method = QO_METHOD_MACHINE_GET,
                                         .machine = json_string_value(name),
                                         .machine_version = read->version - 1};
            enum MHD_Result queued = exchange_try(exchange, &request, add_version);
            json_decref(name);
            return queued;
        }
    } else if (exchange->result == NULL || qo_result_code(exchange->result) != QO_CODE_NOT_FOUND) {
        return exchange_failed(exchange);
    }
    exchange->kept = make_summary(machines, checksums);
    machines_keep_summary(machines, json_string_value(json_array_get(checksums, 0)),
                          exchange->kept);
    json_decref(checksums);
    return exchange->summarized(exchange);
}

json_t *
versions_find_summary(const struct exchange *exchange)
{
    size_t count = 0;
    const char *latest = qo_result_machines(exchange->result, &count)->checksum;
    return machines_find_summary(exchange->gate->machines, latest);
}

bool
versions_are_unread(const struct exchange *exchange)
{
    size_t count = 0;
    if (exchange->summarized != NULL ||
        qo_result_machines(exchange->result, &count)->version == 1) {
        return false;
    }
    json_t *known = versions_find_summary(exchange);
    bool is_unread = known == NULL;
    json_decref(known);
    return is_unread;
}

enum MHD_Result
versions_summarize(struct exchange *exchange, exchange_fn then)
{
    json_t *known = versions_find_summary(exchange);
    json_decref(exchange->kept);
    exchange->kept = known != NULL ? known : json_array();
    exchange->summarized = then;
    return known != NULL ? then(exchange) : add_version(exchange);
}
