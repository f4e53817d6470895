/* See named.h and quorder.h. Thread: any, one at a time per request. */
#include "requests/named.h"

#include <stdio.h>
#include <string.h>

#include "client/effect.h"
#include "common/assert.h"
#include "common/entropy.h"
#include "requests/attributes.h"
#include "requests/params.h"
#include "requests/repeats.h"
#include "wire/reader.h"
#include "wire/writer.h"

/* The memory behind qo_request_new(). Callers see only the field `request`. `request.source` points
 * to the whole struct, so that the parameters are also found if the caller passes a copy of
 * `request`. */
struct named_request {
    struct qo_request request;
    char method[QO_NAME_MAX + 1]; /* "" if the name is invalid. */
    enum qo_effect effect;
    struct buf params; /* Keys and values, alternating. */
    uint32_t count;
    struct buf value; /* The value that is being set. */
    /* The first key for which a qo_request_set_*() function has failed, possibly truncated. */
    char rejected[sizeof "attributes." + QO_NAME_MAX];
    bool has_rejected;
};

struct qo_request *
qo_request_new(const char *method, enum qo_effect effect)
{
    struct named_request *named = mem_zalloc(sizeof *named);
    named->request.method = QO_METHOD_NAMED;
    named->request.source = (const char *)named;
    named->effect = effect;
    if (method != NULL && strnlen(method, QO_NAME_MAX + 1) <= QO_NAME_MAX) {
        memcpy(named->method, method, strlen(method) + 1);
    }
    return &named->request;
}

/* `request` must be the pointer that qo_request_new() has returned, not a copy of the struct. */
static struct named_request *
named_request_of(struct qo_request *request)
{
    QO_PRE(request != NULL && request->method == QO_METHOD_NAMED &&
           request->source == (const char *)request);
    return (struct named_request *)(void *)request;
}

void
qo_request_free(struct qo_request *request)
{
    if (request == NULL) {
        return;
    }
    struct named_request *named = named_request_of(request);
    buf_free(&named->params);
    buf_free(&named->value);
    mem_free(named);
}

enum qo_effect
effect_of(const struct qo_request *request)
{
    enum qo_method method = request->method;
    if (method == QO_METHOD_NAMED) {
        return ((const struct named_request *)(const void *)request->source)->effect;
    }
    bool is_write = method == QO_METHOD_CREATE || method == QO_METHOD_TRANSITION ||
                    method == QO_METHOD_BATCH || method == QO_METHOD_MACHINE_PUT;
    return is_write ? QO_EFFECT_WRITE : QO_EFFECT_NONE;
}

/* -- Parameters -------------------------------------------------------------------------------- */

static bool
reject_param(struct named_request *named, const char *key)
{
    if (!named->has_rejected) {
        named->has_rejected = true;
        (void)snprintf(named->rejected, sizeof named->rejected, "%s", key == NULL ? "" : key);
    }
    return false;
}

static struct buf *
clear_value(struct named_request *named)
{
    buf_clear(&named->value);
    return &named->value;
}

bool
named_remove(struct qo_request *request, const char *key)
{
    struct named_request *named = named_request_of(request);
    struct bytes value, pair;
    if (!params_find(buf_bytes(&named->params), key, &value, &pair)) {
        return false;
    }
    size_t at = (size_t)(pair.data - named->params.data);
    size_t after = at + pair.size;
    QO_PRE(named->count > 0 && after <= named->params.size);
    memmove(named->params.data + at, named->params.data + after, named->params.size - after);
    named->params.size -= pair.size;
    named->count--;
    return true;
}

/* Sets the parameter to `named->value`. */
static bool
set_param(struct named_request *named, const char *key)
{
    struct bytes name = bytes_make(key, key == NULL ? 0 : strnlen(key, QO_NAME_MAX + 1));
    if (!wire_is_name(name) || bytes_equal(name, bytes_text("trace")) ||
        bytes_equal(name, bytes_text("timeout_ms")) ||
        named->params.size + named->value.size > QO_MESSAGE_MAX) {
        return reject_param(named, key);
    }
    (void)named_remove(&named->request, key);
    wire_put_text(&named->params, name);
    wire_put_object(&named->params, buf_bytes(&named->value));
    named->count++;
    return true;
}

bool
qo_request_set_text(struct qo_request *request, const char *key, const char *text)
{
    struct named_request *named = named_request_of(request);
    if (text == NULL || strnlen(text, QO_MESSAGE_MAX) == QO_MESSAGE_MAX) {
        return reject_param(named, key);
    }
    wire_put_text(clear_value(named), bytes_text(text));
    return set_param(named, key);
}

bool
qo_request_set_integer(struct qo_request *request, const char *key, int64_t integer)
{
    struct named_request *named = named_request_of(request);
    wire_put_integer(clear_value(named), integer);
    return set_param(named, key);
}

bool
qo_request_set_boolean(struct qo_request *request, const char *key, bool boolean)
{
    struct named_request *named = named_request_of(request);
    wire_put_boolean(clear_value(named), boolean);
    return set_param(named, key);
}

bool
qo_request_set_texts(struct qo_request *request, const char *key, const char *const *texts,
                     size_t count)
{
    struct named_request *named = named_request_of(request);
    if (count > QO_MESSAGE_MAX || (texts == NULL && count > 0)) {
        return reject_param(named, key);
    }
    struct buf *value = clear_value(named);
    wire_put_array(value, (uint32_t)count);
    for (size_t i = 0; i < count; i++) {
        if (texts[i] == NULL || value->size + strnlen(texts[i], QO_MESSAGE_MAX) >= QO_MESSAGE_MAX) {
            return reject_param(named, key);
        }
        wire_put_text(value, bytes_text(texts[i]));
    }
    return set_param(named, key);
}

bool
qo_request_set_attributes(struct qo_request *request, const char *key,
                          const struct qo_attributes *attributes)
{
    struct named_request *named = named_request_of(request);
    struct arena arena = {0};
    struct wire_operation copied = {0};
    const char *field = attributes_copy(attributes, &arena, &copied);
    bool valid = false;
    if (field != NULL) {
        (void)reject_param(named, field);
    } else if (copied.first_of.size > 0 || copied.since > 0) {
        /* The protocol does not carry `first_of` and `since` inside the attributes. The caller must
         * set them as parameters of their own. */
        (void)reject_param(named, key);
    } else {
        wire_put_attributes(clear_value(named), copied.attributes);
        valid = set_param(named, key);
    }
    arena_free(&arena);
    return valid;
}

bool
qo_request_set_raw(struct qo_request *request, const char *key, const void *raw, size_t raw_size)
{
    struct named_request *named = named_request_of(request);
    struct wire_reader reader = wire_reader_of(bytes_make(raw, raw_size));
    struct bytes object;
    if (raw_size > QO_MESSAGE_MAX || !wire_skip(&reader, &object) || !wire_reader_done(&reader)) {
        return reject_param(named, key);
    }
    wire_put_object(clear_value(named), object);
    return set_param(named, key);
}

/* -- Sending ----------------------------------------------------------------------------------- */

static bool
is_subscription(enum wire_method method)
{
    return method == WIRE_FEED_SUBSCRIBE || method == WIRE_FEED_CREDIT ||
           method == WIRE_FEED_UNSUBSCRIBE;
}

/* Reads the parameters that affect how the client itself handles the call. */
static void
read_params(struct prepared *prepared, struct bytes params)
{
    struct bytes value;
    if (params_find(params, "request_id", &value, NULL)) {
        struct wire_reader reader = wire_reader_of(value);
        prepared->wire.request_id = arena_copy(&prepared->arena, wire_read_text(&reader));
    }
    if (params_find(params, "wait_ms", &value, NULL)) {
        struct wire_reader reader = wire_reader_of(value);
        uint64_t wait_ms = wire_read_natural(&reader);
        prepared->wire.wait_ms = wait_ms <= QO_WAIT_MS_MAX ? (uint32_t)wait_ms : 0;
    }
    if (params_find(params, "consistency", &value, NULL)) {
        struct wire_reader reader = wire_reader_of(value);
        bool local = bytes_equal(wire_read_text(&reader), bytes_text("local"));
        prepared->wire.consistency = local ? WIRE_LOCAL : WIRE_LINEARIZABLE;
    }
}

static bool
is_true(const struct named_request *from, const char *key)
{
    struct bytes value;
    if (!params_find(buf_bytes(&from->params), key, &value, NULL)) {
        return false;
    }
    struct wire_reader reader = wire_reader_of(value);
    return wire_read_boolean(&reader);
}

/* Copies the parameters and adds a request id if the method needs one and the caller gave none. */
static void
copy_params(struct prepared *prepared, const struct named_request *from, bool needs_id)
{
    struct buf params = {0};
    wire_put_object(&params, buf_bytes(&from->params));
    prepared->named.count = from->count;
    if (needs_id && prepared->wire.request_id.data == NULL) {
        char id[PARAMS_ID_SIZE];
        entropy_hex(id, sizeof id);
        prepared->wire.request_id = params_text(&prepared->arena, id);
        wire_put_key(&params, "request_id");
        wire_put_text(&params, prepared->wire.request_id);
        prepared->named.count++;
    }
    prepared->named.params = arena_copy(&prepared->arena, buf_bytes(&params));
    buf_free(&params);
}

const char *
named_prepare(const struct qo_request *request, struct prepared *prepared)
{
    const struct named_request *from = (const void *)request->source;
    if (from == NULL || !wire_is_name(bytes_text(from->method))) {
        return "method";
    }
    if (from->has_rejected) {
        return from->rejected;
    }
    /* If this library does not know the method's name, `method` keeps its initial value. That value
     * is only a placeholder: WIRE_CLUSTER_UPGRADE was chosen because none of the special cases
     * below applies to it. */
    enum wire_method method = WIRE_CLUSTER_UPGRADE;
    bool known = wire_find_method(bytes_text(from->method), &method);
    enum wire_class class = known                             ? wire_method_class(method)
                            : from->effect == QO_EFFECT_WRITE ? WIRE_CLASS_WRITE
                                                              : WIRE_CLASS_LINEARIZABLE;
    bool is_reserved = strncmp(from->method, "peer.", strlen("peer.")) == 0;
    if (is_subscription(method) || is_reserved) {
        return "method";
    }
    if (method == WIRE_ORDER_BATCH && !is_true(from, "atomic")) {
        return "atomic";
    }
    struct wire_request *wire = &prepared->wire;
    wire->method = method;
    prepared->named.method = params_text(&prepared->arena, from->method);
    /* `has_struct` means that the answer is decoded into the structs of the API. That is impossible
     * for a batch: read_items() (results/result.c) would need the request's operations, which exist
     * here only as MessagePack. */
    prepared->named.has_struct = known && method != WIRE_ORDER_BATCH;
    prepared->is_write = class == WIRE_CLASS_WRITE || from->effect == QO_EFFECT_WRITE;
    read_params(prepared, buf_bytes(&from->params));
    prepared->wants_leader =
        prepared->is_write || (class != WIRE_CLASS_LOCAL && wire->consistency == WIRE_LINEARIZABLE);
    copy_params(prepared, from, repeats_need_request_id(wire_method_repeat(method)));
    wire->dry_run = is_true(from, "dry_run");
    return NULL;
}
