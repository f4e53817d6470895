/* See parent.h. Thread: that of the HTTP request. */
#include "parent.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "gate.h"
#include "http/params.h"
#include "http/rates.h"
#include "login.h"
#include "tools/json.h"
#include "tools/notice.h"
#include "wire/reader.h"

bool
parent_header_is_ignored(const struct exchange *exchange, const char *text)
{
    bool is_storable = strlen(text) <= QO_TRACE_MAX && wire_is_text(bytes_text(text));
    return !is_storable || (!notice_is_traceparent(text) && param_text(exchange, "trace") != NULL);
}

bool
parent_is_sampled(const char *traceparent)
{
    return (strtoul(traceparent + TRACEPARENT_FLAGS, NULL, 16) & 1) != 0;
}

static const char *
if_valid(const char *text)
{
    return text != NULL && notice_is_traceparent(text) ? text : NULL;
}

static const char *
read_header(const struct exchange *exchange)
{
    return if_valid(
        MHD_lookup_connection_value(exchange->connection, MHD_HEADER_KIND, "traceparent"));
}

/* Counts a sampled request for its client, and then for the whole gateway. */
static bool
admits_sample(const struct exchange *exchange)
{
    enum { ALL_CLIENTS = 0 };
    const struct gate *gate = exchange->gate;
    uint64_t owner = login_hash(exchange);
    const struct rates_use use = {
        owner != 0 ? owner : proxies_hash_client(&gate->proxies, exchange->connection),
        GATE_OWNER_TRACES_SHARES};
    int64_t now_us = clock_monotonic_us();
    return rates_spend(gate->trace_rates, use, now_us) == 0 &&
           rates_count(gate->trace_rates, ALL_CLIENTS, now_us) == 0;
}

/* Copies only the ids, because a later version of the header may end with any string. */
static const char *
read_owners_header(const struct exchange *exchange, char copy[TRACEPARENT_SIZE])
{
    const char *header = read_header(exchange);
    if (header == NULL) {
        return NULL;
    }
    bool is_sampled = parent_is_sampled(header) && admits_sample(exchange);
    (void)snprintf(copy, TRACEPARENT_SIZE, "00-%.32s-%.16s-%s", header + TRACEPARENT_TRACE,
                   header + TRACEPARENT_SPAN, is_sampled ? "01" : "00");
    return copy;
}

void
parent_set_for_owner(struct exchange *exchange)
{
    char copy[TRACEPARENT_SIZE];
    if (read_owners_header(exchange, copy) != NULL) {
        json_set(exchange->given, "trace", json_text(copy));
    }
}

const char *
parent_find(const struct exchange *exchange, char copy[TRACEPARENT_SIZE])
{
    const char *param = if_valid(param_text(exchange, "trace"));
    if (exchange->gate->for_owners) { /* Only parent_set_for_owner() can have set the parameter. */
        return param != NULL ? param : read_owners_header(exchange, copy);
    }
    const char *header = read_header(exchange);
    return header != NULL ? header : param;
}
