/* See counts.h. Thread: that of the HTTP request. */
#include "counts.h"

#include "gate.h"
#include "http/named.h"
#include "http/params.h"
#include "machines.h"
#include "tools/json.h"
#include "tools/results.h"
#include "versions.h"

/* Responds with the number of orders in each state. The response lists all states of the
 * definition, even those without orders, and the states of older versions that still have orders.
 * call_count() has stored the states of the definition in `exchange->kept`, each with a count of
 * 0. */
enum MHD_Result
counts_answer(struct exchange *exchange)
{
    json_t *answer = json_pack("{s:s}", "machine", param_text(exchange, "machine"));
    (void)json_object_update_new(answer, json_of_result(exchange->result));
    (void)json_object_update(exchange->kept, json_object_get(answer, "states"));
    json_set(answer, "states", json_incref(exchange->kept));
    return exchange_json(exchange, MHD_HTTP_OK, answer);
}

/* Continues counts_call() once the machine's definition has arrived from the cluster. */
static enum MHD_Result
call_count(struct exchange *exchange)
{
    struct param_error error = {"", ""};
    if (machines_has_unknown_names(exchange) && versions_are_unread(exchange)) {
        return versions_summarize(exchange, counts_call);
    }
    if (!machines_convert_values(exchange, &error)) {
        return exchange_reject(exchange, error.field, error.message);
    }
    const struct machine *machine = machines_open(exchange->gate->machines, exchange->result);
    json_decref(exchange->kept);
    exchange->kept = json_object();
    for (uint16_t i = 0; machine != NULL && i < machine_state_count(machine); i++) {
        struct bytes name = machine_state_name(machine, i);
        (void)json_object_setn_new(exchange->kept, (const char *)name.data, name.size,
                                   json_integer(0));
    }
    return named_call(exchange);
}

enum MHD_Result
counts_call(struct exchange *exchange)
{
    return machines_call(exchange, call_count);
}
