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

static json_t *
make_summary(struct machines *machines, const json_t *checksums)
{
    size_t count = json_array_size(checksums), found = 0;
    const struct machine **versions = (const struct machine **)mem_zalloc(count * sizeof *versions);
    json_t *summary = json_object(), *forms = json_object(), *renames = json_object();
    for (size_t i = count; i > 0; i--) {
        const struct machine *version =
            machines_find(machines, json_string_value(json_array_get(checksums, i - 1)));
        if (version != NULL) {
            versions[found++] = version;
            add_forms(forms, version);
            renames_add(renames, version);
        }
    }
    json_set(summary, "forms", forms);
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

enum MHD_Result
versions_summarize(struct exchange *exchange, exchange_fn then)
{
    size_t count = 0;
    const char *latest = qo_result_machines(exchange->result, &count)->checksum;
    json_t *known = machines_find_summary(exchange->gate->machines, latest);
    exchange->kept = known != NULL ? known : json_array();
    exchange->summarized = then;
    return known != NULL ? then(exchange) : add_version(exchange);
}
