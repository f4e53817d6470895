/* See wire/request.h, wire_encode_request(). Thread: any, one at a time per buffer. */
#include "common/assert.h"
#include "common/limits.h"
#include "record.h"
#include "wire/request.h"
#include "wire/writer.h"

/* Reports whether a parameter is sent. Missing values, and defaults of optional parameters, are
 * omitted. */
static bool
is_set(const struct wire_param *param, const uint8_t *at)
{
    switch (param->type) {
    case WIRE_TYPE_TEXT:
    case WIRE_TYPE_SOURCE:
    case WIRE_TYPE_NAME:
    case WIRE_TYPE_VALUE:
    case WIRE_TYPE_HEADERS:
        return ((const struct bytes *)(const void *)at)->data != NULL;
    case WIRE_TYPE_ATTRIBUTES:
    case WIRE_TYPE_MATCH:
    case WIRE_TYPE_FIRST_OF:
        return attributes_count(*(const struct bytes *)(const void *)at) > 0;
    case WIRE_TYPE_NATURAL:
    case WIRE_TYPE_INTEGER:
        return param->has == 0 || *(const bool *)(at - param->offset + param->has);
    case WIRE_TYPE_TIME:
        return param->has != 0 ? *(const bool *)(at - param->offset + param->has)
                               : *(const int64_t *)(const void *)at != 0;
    case WIRE_TYPE_RANGE_64:
        return param->has != 0 ? *(const bool *)(at - param->offset + param->has)
                               : param->required || *(const uint64_t *)(const void *)at != 0;
    case WIRE_TYPE_RANGE:
        return param->required || *(const uint32_t *)(const void *)at != 0;
    case WIRE_TYPE_BOOLEAN:
        return param->required || *(const bool *)at;
    case WIRE_TYPE_CONSISTENCY:
        return *(const enum wire_consistency *)(const void *)at != WIRE_LINEARIZABLE;
    case WIRE_TYPE_NAMES:
    case WIRE_TYPE_IDS:
        return ((const struct wire_names *)(const void *)at)->present;
    case WIRE_TYPE_SHARDS:
        return ((const struct wire_shards *)(const void *)at)->present;
    case WIRE_TYPE_SEQS:
    case WIRE_TYPE_DELAYS:
        return ((const struct wire_numbers *)(const void *)at)->present;
    case WIRE_TYPE_FAILED:
        return ((const struct wire_failed_events *)(const void *)at)->count > 0;
    case WIRE_TYPE_OPERATIONS:
        return *(struct wire_operation *const *)(const void *)at != NULL;
    case WIRE_TYPE_TEXTS:
    case WIRE_TYPE_KIND:
        break;
    }
    return true;
}

static void
put_shards(struct buf *buf, const struct wire_shards *shards)
{
    size_t opened = wire_open_array(buf);
    uint32_t count = 0;
    for (uint32_t shard = 0; shard < QO_SHARDS_MAX; shard++) {
        if ((shards->bits[shard / 64] >> (shard % 64) & 1) != 0) {
            wire_put_natural(buf, shard);
            count++;
        }
    }
    wire_close_array(buf, opened, count);
}

static void
put_numbers(struct buf *buf, const struct wire_numbers *numbers)
{
    wire_put_array(buf, numbers->count);
    for (uint32_t i = 0; i < numbers->count; i++) {
        wire_put_natural(buf, numbers->items[i]);
    }
}

static void
put_failed_events(struct buf *buf, const struct wire_failed_events *failed)
{
    wire_put_array(buf, failed->count);
    for (uint32_t i = 0; i < failed->count; i++) {
        const struct wire_failed_event *event = &failed->items[i];
        wire_put_map(buf, 1u + (event->error.data != NULL) + event->has_retry_ms + event->final);
        wire_put_key(buf, "seq");
        wire_put_natural(buf, event->seq);
        if (event->error.data != NULL) {
            wire_put_key(buf, "error");
            wire_put_text(buf, event->error);
        }
        if (event->has_retry_ms) {
            wire_put_key(buf, "retry_ms");
            wire_put_natural(buf, event->retry_ms);
        }
        if (event->final) {
            wire_put_key(buf, "final");
            wire_put_boolean(buf, true);
        }
    }
}

static void
put_param(struct buf *buf, const struct wire_param *param, const uint8_t *at)
{
    switch (param->type) {
    case WIRE_TYPE_TEXT:
    case WIRE_TYPE_SOURCE:
    case WIRE_TYPE_NAME:
        wire_put_text(buf, *(const struct bytes *)(const void *)at);
        break;
    case WIRE_TYPE_VALUE:
    case WIRE_TYPE_HEADERS:
        wire_put_object(buf, *(const struct bytes *)(const void *)at);
        break;
    case WIRE_TYPE_ATTRIBUTES:
    case WIRE_TYPE_MATCH:
    case WIRE_TYPE_FIRST_OF:
        wire_put_attributes(buf, *(const struct bytes *)(const void *)at);
        break;
    case WIRE_TYPE_NATURAL:
    case WIRE_TYPE_RANGE_64:
        wire_put_natural(buf, *(const uint64_t *)(const void *)at);
        break;
    case WIRE_TYPE_INTEGER:
    case WIRE_TYPE_TIME:
        wire_put_integer(buf, *(const int64_t *)(const void *)at);
        break;
    case WIRE_TYPE_RANGE:
        wire_put_natural(buf, *(const uint32_t *)(const void *)at);
        break;
    case WIRE_TYPE_BOOLEAN:
        wire_put_boolean(buf, *(const bool *)at);
        break;
    case WIRE_TYPE_CONSISTENCY: /* is_set() has excluded the default. */
        wire_put_key(buf, "local");
        break;
    case WIRE_TYPE_TEXTS:
        record_put_texts(buf, (const struct wire_texts *)(const void *)at);
        break;
    case WIRE_TYPE_NAMES:
    case WIRE_TYPE_IDS:
        record_put_texts(buf, &((const struct wire_names *)(const void *)at)->names);
        break;
    case WIRE_TYPE_SHARDS:
        put_shards(buf, (const struct wire_shards *)(const void *)at);
        break;
    case WIRE_TYPE_SEQS:
    case WIRE_TYPE_DELAYS:
        put_numbers(buf, (const struct wire_numbers *)(const void *)at);
        break;
    case WIRE_TYPE_FAILED:
        put_failed_events(buf, (const struct wire_failed_events *)(const void *)at);
        break;
    case WIRE_TYPE_KIND:
        wire_put_text(buf,
                      wire_operation_name(*(const enum wire_operation_kind *)(const void *)at));
        break;
    case WIRE_TYPE_OPERATIONS: /* wire_encode_request() writes them. */
        break;
    }
}

static const uint8_t *
const_at(const struct wire_param *param, const struct wire_request *request,
         const struct wire_operation *operation)
{
    return (const uint8_t *)(param->of_operation ? (const void *)operation
                                                 : (const void *)request) +
           param->offset;
}

/* Writes the parameters as a map, except for the parameter `operations`. If that parameter is set,
 * the map's header counts it, and the caller must append it as the last pair. */
static void
put_keys(struct buf *buf, struct wire_params params, const struct wire_request *request,
         const struct wire_operation *operation)
{
    uint32_t pairs = 0;
    for (uint32_t i = 0; i < params.count; i++) {
        QO_PRE(QO_IMPLIES(params.items[i].of_operation, operation != NULL));
        pairs += is_set(&params.items[i], const_at(&params.items[i], request, operation));
    }
    wire_put_map(buf, pairs);
    for (uint32_t i = 0; i < params.count; i++) {
        const struct wire_param *param = &params.items[i];
        const uint8_t *at = const_at(param, request, operation);
        if (param->type != WIRE_TYPE_OPERATIONS && is_set(param, at)) {
            wire_put_text(buf, bytes_make(param->name, param->name_size));
            put_param(buf, param, at);
        }
    }
}

void
wire_encode_request(struct buf *buf, const struct wire_request *request)
{
    QO_PRE(QO_IMPLIES(request->notification, request->method == WIRE_FEED_CREDIT));
    wire_put_array(buf, request->notification ? 3 : 4);
    wire_put_natural(buf, request->notification ? 2 : 0);
    if (!request->notification) {
        wire_put_natural(buf, request->msgid);
    }
    wire_put_text(buf, wire_method_name(request->method));
    wire_put_array(buf, 1);
    put_keys(buf, wire_method_params(request->method), request, request->operations);
    if ((request->method != WIRE_ORDER_BATCH && request->method != WIRE_CONSUMER_DONE) ||
        request->operations == NULL) {
        return;
    }
    /* The map's last pair: the operations. */
    wire_put_key(buf, "operations");
    wire_put_array(buf, request->operations_count);
    for (uint32_t i = 0; i < request->operations_count; i++) {
        const struct wire_operation *operation = &request->operations[i];
        put_keys(buf, wire_operation_params(operation->kind), request, operation);
    }
}
